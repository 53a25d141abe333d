package eventspec

import (
	"reflect"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// seatsOf parses a space-separated list of seat labels, in which "|" marks an aisle.
func seatsOf(labels string) (seats []Seat) {
	aisle := false
	for _, label := range strings.Fields(labels) {
		if label == "|" {
			aisle = true
			continue
		}
		seats = append(seats, Seat{Label: label, Aisle: aisle})
		aisle = false
	}
	return seats
}

func TestRowsHaveAnyLabels(t *testing.T) {
	// Each key is a row's seat labels. The value is the expected number of SeatRuns, the ranges in which the labels are
	// stored. A consecutively numbered row needs none.
	for labels, runs := range map[string]int{
		"5 6 7":                               0,
		"7":                                   0,
		"1 2 3 4 5 6 7 8 9 10 11 13 15 17 19": 2, // a real arena's row with wheelchair spaces
		"5 3 1 | 2 4 6":                       2, // odd numbers left of the aisle, even ones right
		"11 12 12A 13":                        3,
		"L2 L1 | M | R1 R2":                   3,
		"08 09 10 11":                         2,
		"99999 100000":                        2, // numbers above 65535 are stored as text, one run each
		"I II III":                            3,
	} {
		seats := seatsOf(labels)
		row := NewRow("A", TierRef{}, seats)
		if len(row.Runs) != runs {
			t.Errorf("%s: %d runs, want %d", labels, len(row.Runs), runs)
		}
		if got := row.SeatList(); !reflect.DeepEqual(got, seats) {
			t.Errorf("%s: the row has %v, want %+v", labels, got, seats)
		}
		for i, s := range seats {
			if at, ok := row.FindSeat(s.Label); !ok || int(at) != i || row.SeatLabel(at) != s.Label {
				t.Errorf("%s: seat %s is found at %d (%v)", labels, s.Label, at, ok)
			}
		}
		spec := Spec{
			Name:     "e",
			Currency: "eur",
			Tiers:    []Tier{{Name: "t"}},
			Sections: []Section{{Name: "s", Tier: TierOf(0), Rows: []Row{row}}},
		}
		if got, err := Decode(spec.Append(nil)); err != nil || !reflect.DeepEqual(got, spec) {
			t.Errorf("%s: packed and decoded: %+v, %v, want %+v", labels, got, err, spec)
		}
	}
}

func TestPlansRefuseWhatCannotBeSold(t *testing.T) {
	for field, change := range map[string]func(*Spec){
		"sections[0].rows[0].seats":  func(s *Spec) { s.Sections[0].Rows[0] = NewRow("A", TierRef{}, seatsOf("1 2 | 2 3")) },
		"sections[0].rows[0].points": func(s *Spec) { s.Sections[0].Rows[0].Points = make([]Point, 3) },
		"sections[0].rows[0]": func(s *Spec) {
			s.Sections[0].Rows[0].Runs = []SeatRun{{Seats: 2, First: 1, Step: 1, Access: WheelchairSpace}}
			s.Sections[0].Rows[0].First = 0
		},
		"shapes[0].points": func(s *Spec) { s.Shapes = []Shape{{Text: "Stage"}} },
		"accessible":       func(s *Spec) { s.Accessible.Allocation = 1 },
	} {
		spec := Spec{
			Name:     "e",
			Currency: "eur",
			Tiers:    []Tier{{Name: "t"}},
			Sections: []Section{{Name: "s", Tier: TierOf(0), Rows: []Row{{Label: "A", First: 1, Seats: 2}}}},
		}
		if err := spec.Validate(); err != nil {
			t.Fatal(err)
		}
		change(&spec)
		var e *holdfast.Error
		if err := spec.Validate(); err == nil {
			t.Errorf("%s: accepted; got err = %v, want an error", field, err)
		} else if e, _ = err.(*holdfast.Error); e.Field != field {
			t.Errorf("%v, want an error for %s", err, field)
		}
	}
}

// TestUpdatesKeepSeats: an update of an event cannot rename or reorder the seats of a row, but can add an aisle between
// them.
func TestUpdatesKeepSeats(t *testing.T) {
	section := func(labels string) *Section {
		return &Section{Name: "s", Tier: TierOf(0), Rows: []Row{NewRow("A", TierRef{}, seatsOf(labels))}}
	}
	for next, allowed := range map[string]bool{"1 2 | 3 4": true, "1 2 3 4": true, "1 2 3 5": false, "4 3 2 1": false} {
		if field, _ := section("1 2 3 4").forbiddenChange(section(next)); (field == "") != allowed {
			t.Errorf("%s: allowed %v, want %v", next, field == "", allowed)
		}
	}
}

func TestFindSeatIsTheInverseOfSeatLabel(t *testing.T) {
	for _, row := range []Row{
		{Seats: 5, First: 3},
		{Seats: 9, Runs: []SeatRun{{Seats: 3, First: 9, Step: -2}, {Seats: 1, Prefix: "A1"}, {Seats: 3, Prefix: "A", First: 2, Step: 1},
			{Seats: 2, Prefix: "A", First: 10, Step: 5}}},
	} {
		for position := range uint32(row.Seats) {
			if found, ok := row.FindSeat(row.SeatLabel(position)); !ok || found != position {
				t.Errorf("seat %q is at %d, %v; want %d", row.SeatLabel(position), found, ok, position)
			}
		}
		for _, label := range []string{"", "2", "8", "05", "+5", "-1", "A", "A11", "A20", "B2"} {
			if found, ok := row.FindSeat(label); ok {
				t.Errorf("%q is found at %d", label, found)
			}
		}
	}
}
