package eventfile

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// listOf returns a list of n entries, in which # is the entry's number and @ a date that follows the one before.
func listOf(n int, entry string) string {
	var entries []string
	for i := 1; i <= n; i++ {
		date := time.Date(2027, 5, i, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
		entries = append(entries, strings.NewReplacer("#", strconv.Itoa(i), "@", date).Replace(entry))
	}
	return "[" + strings.Join(entries, ", ") + "]"
}

func TestFilesCanHaveExactlyWhatTheLimitsAllow(t *testing.T) {
	const (
		head     = "name: gala\ncurrency: eur\nvenue: {time_zone: Europe/Berlin}\n"
		tiers    = "tiers: [{name: all, price: 10}]\n"
		sections = "sections: [{name: Floor, tier: all, capacity: 100}]\n"
		whole    = head + tiers + sections
		ballot   = "phases: [{name: a, opens: 2027-01-12 10:00, ballot: {closes: 2027-01-19 22:00}}]\n"
	)
	// Each file has the %s once: for a list of that many entries, or else for the number itself.
	for name, c := range map[string]struct {
		limit       int
		file, entry string
	}{
		"phases":      {eventspec.PhasesMax, whole + "phases: %s", "{name: p#, opens: @ 10:00}"},
		"days":        {holdfast.DaysMax, whole + "days: %s", "{name: d#, starts: @ 10:00, ends: @ 20:00}"},
		"dates":       {eventspec.DatesMax, whole + "dates: %s", "{starts: @ 20:00}"},
		"entrances":   {eventspec.EntrancesMax, whole + "entrances: %s", "{name: e#}"},
		"sites":       {eventspec.EmbedSitesMax, whole + "embed: %s", "'https://s#.example.org'"},
		"performers":  {eventspec.PerformersMax, whole + "performers: %s", "p#"},
		"price types": {eventspec.PriceTypesMax, whole + "price_types: %s", "{name: t#}"},
		"questions":   {eventspec.QuestionsMax, whole + "questions: %s", "{name: q#, label: Why, type: text}"},
		"allocations": {eventspec.AllocationsMax, whole + "allocations: %s",
			"{name: a#, seats: [{section: Floor, units: #-#}]}"},
		"price steps": {eventspec.PriceStepsMax, head + sections + "tiers: [{name: all, price: 10, steps: %s}]",
			"{name: s#, price: 5, until: @ 10:00}"},
		"promotion codes": {eventspec.PromosMax, whole + "checkout: {mode: test, account: acct, promos: %s}",
			"{code: CODE#, percent: 10}"},
		"add-ons of an order": {eventspec.AddOnsPerOrderMax,
			whole + "add_ons: [{name: Parking, price: 5, stock: 100, per_order: %s}]", ""},
		"seats of a ballot": {eventspec.BallotUnitsMax,
			head + tiers + ballot + "sections: [{name: Floor, tier: all, capacity: %s}]", ""},
	} {
		for n := c.limit - 1; n <= c.limit+1; n++ {
			value := strconv.Itoa(n)
			if c.entry != "" {
				value = listOf(n, c.entry)
			}
			_, err := Parse("event.yaml", fmt.Appendf(nil, c.file, value))
			switch {
			case n <= c.limit && err != nil:
				t.Errorf("%d %s are refused: %.300v", n, name, err)
			case n > c.limit && (err == nil || !strings.Contains(err.Error(), strconv.Itoa(c.limit))):
				t.Errorf("%d %s: %.300v, want an error that names the limit of %d", n, name, err, c.limit)
			}
		}
	}
}

func TestAFileOfTheLargestSizeIsRead(t *testing.T) {
	text := smallest + "#" + strings.Repeat("x", BytesMax-len(smallest)-1)
	_, err := Parse("event.yaml", []byte(text))
	must(t, err)
	if _, err := Parse("event.yaml", []byte(text+"x")); err == nil {
		t.Error("a file with one byte more is read too")
	}
}

func TestOnlyTheFirstErrorsAreListed(t *testing.T) {
	for _, n := range []int{errorsMax - 1, errorsMax, errorsMax + 1, errorsKeptMax + 1} {
		text := smallest
		for i := range n {
			text += fmt.Sprintf("unknown%d: 1\n", i)
		}
		_, err := Parse("event.yaml", []byte(text))
		if listed := strings.Count(fmt.Sprint(err), "no such field"); listed != min(n, errorsMax) {
			t.Errorf("%d of %d errors are listed, want %d", listed, n, min(n, errorsMax))
		}
	}
}
