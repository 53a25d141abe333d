package eventinfo

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

func TestAStartWithoutATimeNeverShowsMidnight(t *testing.T) {
	for _, zone := range []string{"Europe/Berlin", "America/Havana"} { // Havana has no midnight on that day
		spec := hamlet()
		spec.TimeZone.Name = zone
		spec.Details.Doors = eventspec.LocalTime{}
		var err error
		if spec.Details.Starts, err = timezone.ParseStart("2027-03-14", zone); err != nil {
			t.Fatal(err)
		}
		for l, want := range map[*locale.Locale]string{
			locale.English:    "Sunday, 14 March 2027, time to be announced",
			locale.Find("de"): "Sonntag, 14. März 2027, Uhrzeit folgt",
		} {
			if got := When(spec, l); got != want {
				t.Errorf("%s, %s: %q, want %q", zone, l.Tag, got, want)
			}
		}
		if got := StructuredData(spec, "", "", nil)["startDate"]; got != "2027-03-14" {
			t.Errorf("%s: startDate is %v, want the day alone", zone, got)
		}
		file := string(Calendar(CalendarEntries(spec), "", time.Unix(0, 0), locale.English))
		if !strings.Contains(file, "DTSTART;VALUE=DATE:20270314\r\n") || strings.Contains(file, "DTEND") {
			t.Errorf("%s: the entry is not for the whole day:\n%s", zone, file)
		}
		if days := spec.DayEnds(); days != nil {
			t.Errorf("%s: the doors count the days %v, want none", zone, days)
		}
	}
}
