package eventspec

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// venueSpec returns an event that was built up in stages, and the order in which its seats were added: first one row
// and two standing tickets, then a second row, two more standing tickets and another section.
func venueSpec() (*Spec, []Growth) {
	return &Spec{Sections: []Section{
		{
			Name: "Stalls",
			Tier: TierOf(0),
			Rows: []Row{{Label: "A", First: 1, Seats: 3}, {Label: "B", First: 101, Seats: 2}},
		},
		{Name: "Floor", Tier: TierOf(0), Capacity: 4},
		{Name: "Box", Tier: TierOf(0), Rows: []Row{{Label: "1", First: 1, Seats: 1}}},
	}}, []Growth{{0, 1}, {1, 2}, {0, 1}, {1, 2}, {2, 1}}
}

func TestLayoutNamesEveryUnitAndFindsItAgain(t *testing.T) {
	spec, grown := venueSpec()
	l, err := NewLayout(spec, grown)
	if err != nil {
		t.Fatal(err)
	}
	for unit, label := range []string{
		"Stalls, row A, seat 1", "Stalls, row A, seat 2", "Stalls, row A, seat 3", "Floor", "Floor",
		"Stalls, row B, seat 101", "Stalls, row B, seat 102", "Floor", "Floor", "Box, row 1, seat 1",
	} {
		u := holdfast.SeatIndex(unit)
		if got := l.Label(u); got != label {
			t.Errorf("unit %d is %q, want %q", unit, got, label)
		}
		p, ok := l.SeatLocation(u)
		if back, found := l.Unit(p); !ok || !found || back != u {
			t.Errorf("unit %d is at %+v, where the layout has unit %d (%v)", unit, p, back, found)
		}
	}
	if got := l.Label(10); got != "unit 10" {
		t.Errorf("an unknown unit has the name %q, want %q", got, "unit 10")
	}
	if _, ok := l.Unit(SeatLocation{Section: 0, Row: 2}); ok {
		t.Error("an unknown row has a seat")
	}
}

func TestLayoutRefusesWhatDoesNotAddUp(t *testing.T) {
	spec, grown := venueSpec()
	for name, g := range map[string][]Growth{
		"too little":      grown[:4],
		"too many rows":   append(append([]Growth{}, grown...), Growth{0, 1}),
		"unknown section": append(append([]Growth{}, grown...), Growth{3, 1}),
		"too many units":  append(append([]Growth{}, grown...), Growth{1, 1}),
		"growth by zero":  append(append([]Growth{}, grown...), Growth{1, 0}),
		"a sum that overflows to the correct total": append(append([]Growth{}, grown...), Growth{1, 1 << 31}, Growth{1, 1 << 31}),
	} {
		if _, err := NewLayout(spec, g); err == nil {
			t.Errorf("%s: accepted; got err = %v, want an error", name, err)
		}
	}
}
