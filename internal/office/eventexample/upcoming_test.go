package eventexample

import (
	"regexp"
	"testing"
	"time"
)

func TestExamplesAreAlwaysStillToCome(t *testing.T) {
	date := regexp.MustCompile(`(?m)^[^#\n]*?(\d{4}-\d\d-\d\d)`)
	for now := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC); now.Year() < 2031; now = now.AddDate(0, 0, 11) {
		dates := date.FindAllSubmatch(append(upcoming(arena, now), upcoming(theatre, now)...), -1)
		if len(dates) < 8 {
			t.Fatalf("only %d dates, want at least 8", len(dates))
		}
		for _, found := range dates {
			if today := now.Format(time.DateOnly); string(found[1]) <= today {
				t.Fatalf("on %s an example has the date %s", today, found[1])
			}
		}
	}
}
