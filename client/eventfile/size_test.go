package eventfile

import (
	"runtime"
	"strings"
	"testing"
)

// Organizers upload event files to a frontend, so a few lines must not stand for gigabytes.
func TestRangesAreLimitedBeforeTheyAreExpanded(t *testing.T) {
	const head = "name: a\ncurrency: eur\ntiers: [{name: t, price: 1}]\nsections:\n- {name: S, tier: t, "
	for _, c := range []struct{ text, field, message string }{
		{`at: [0, 0], rows: "1-60000 x 4000"}`, "sections[0]", "seats in total"},
		{`rows: "` + strings.Repeat("1-60000 x 1, ", 500) + `A x 1"}`, "sections[0]", "rows in total"},
		{`at: [0, 0], rows: "A x many"}`, "sections[0].rows", "not a number"},
		{`rows: "1-1000 x 1"}` + "\nallocations: [{name: x, seats: [" + strings.Repeat("{section: S}, ", 9000) + "]}]",
			"allocations[0].seats[65]", "ranges of seats"},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := Parse("a.yaml", []byte(head+c.text))
		runtime.ReadMemStats(&after)
		all := Errors(err)
		if len(all) != 1 || all[0].Field != c.field ||
			!strings.Contains(all[0].Message, c.message) {
			t.Errorf("%.40s: %v", c.text, err)
		}
		if used := (after.TotalAlloc - before.TotalAlloc) >> 20; used > 300 {
			t.Errorf("%.40s: %d MiB", c.text, used)
		}
	}
}
