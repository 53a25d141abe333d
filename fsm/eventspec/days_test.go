package eventspec

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// inBerlin returns a local time at which the clocks there are some hours ahead of UTC.
func inBerlin(local string, ahead time.Duration) LocalTime {
	wall, _ := time.Parse("2006-01-02 15:04", local)
	return LocalTime{Local: local, UnixMs: wall.Add(-ahead * time.Hour).UnixMilli()}
}

func TestALongEventHasANewDayEveryMorning(t *testing.T) {
	ms := func(local string) int64 { return inBerlin(local, 2).UnixMs }
	for ends, want := range map[string]holdfast.DayEnds{
		"2027-07-03 09:00": nil, // one long night
		"2027-07-04 23:00": {ms("2027-07-03 06:00"), ms("2027-07-04 06:00"), ms("2027-07-04 23:00")},
		"2027-09-30 18:00": nil, // an exhibition, whose tickets enter once
	} {
		s := Spec{Details: Details{Starts: inBerlin("2027-07-02 14:00", 2), Ends: inBerlin(ends, 2)}}
		if got := s.DayEnds(); !slices.Equal(got, want) {
			t.Errorf("until %s: %v, want %v", ends, got, want)
		}
	}
}

func TestAPassIsAsScarceAsItsFullestDay(t *testing.T) {
	s := Spec{Days: []Day{{Capacity: 5}, {Capacity: 3}}, Tiers: []Tier{{}, {Days: 0b01}, {Days: 0b10}, {AddOn: true, Days: 0b11}}}
	limits := s.DayLimits()
	for _, c := range []struct {
		stock []TierStock
		want  []int
	}{
		{[]TierStock{{Unsold: 9}, {Unsold: 4}, {Unsold: 9}, {Unsold: 9}}, []int{3, 4, 3, 9}},
		{[]TierStock{{Unsold: 9, Taken: 1}, {Unsold: 9}, {Unsold: 9, Taken: 2}, {Unsold: 9, Taken: 9}}, []int{0, 4, 0, 9}},
		{[]TierStock{{Unsold: 9, Taken: 2, Returned: 1}, {Unsold: 9}, {Unsold: 9}, {}}, []int{1, 2, 0, 0}},
		{[]TierStock{{Unsold: 9, Taken: 2, Withheld: 1}, {Unsold: 9}, {Unsold: 9}, {}}, []int{0, 2, 0, 0}},
		{[]TierStock{{Unsold: 9, Reserved: 1}, {Unsold: 9, Reserved: 3}, {Unsold: 9}, {Unsold: 1, Reserved: 9}}, []int{1, 1, 2, 1}},
	} {
		var got []int
		for _, tier := range limits.Availability(c.stock, 0).Tiers {
			got = append(got, tier.Tickets)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v: %v, want %v", c.stock, got, c.want)
		}
	}
}

func TestCalendarDaysAgreeWithPackageTime(t *testing.T) {
	start := time.Date(1970, 1, 1, 9, 8, 7, 0, time.UTC)
	first, _, _ := LocalTime{Local: start.Format(time.DateOnly)}.wallClock()
	for n := range 160_000 {
		at := start.AddDate(0, 0, n)
		day, ms, ok := LocalTime{Local: at.Format(time.DateTime)}.wallClock()
		if !ok || day != first+int64(n) || ms != start.UnixMilli() {
			t.Fatalf("%v is day %d, at %d ms", at, day-first, ms)
		}
	}
}

// Calendars know a day by its identity, so it must outlast any series of edits.
func TestADayKeepsItsIdentity(t *testing.T) {
	edits := map[string]func([]Day){
		"nothing": func([]Day) {},
		"rename":  func(days []Day) { days[0].Name += " night" },
		"swap":    func(days []Day) { days[0].Name, days[1].Name = days[1].Name, days[0].Name },
		"postpone": func(days []Day) {
			for i := range days {
				days[i].Starts.UnixMs += 7 * 24 * hourMs
				days[i].Ends.UnixMs += 7 * 24 * hourMs
			}
		},
	}
	day := func(name string, hour int64) Day {
		return Day{Name: name, Starts: LocalTime{UnixMs: hour * hourMs}, Ends: LocalTime{UnixMs: (hour + 12) * hourMs}}
	}
	for first := range edits {
		for second := range edits {
			spec := Spec{Days: []Day{day("Friday", 24), day("Saturday", 48)}}
			for _, edit := range []string{first, second, "nothing"} {
				next := Spec{Days: slices.Clone(spec.Days)}
				for i := range next.Days {
					next.Days[i].FirstName = "" // as in an event file
				}
				edits[edit](next.Days)
				next.FollowDays(&spec)
				spec = next
			}
			if got := spec.Days[0].Identity() + " " + spec.Days[1].Identity(); got != "Friday Saturday" || len(spec.CalledOff) > 0 {
				t.Errorf("after %s and %s, the days are %q and %v are called off; want the first names, and none",
					first, second, got, spec.CalledOff)
			}
		}
	}
}
