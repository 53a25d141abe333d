package command_test

import (
	"reflect"
	"testing"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// house has two sections with rows and 100 places.
func house() command.EventSpec {
	row := func(label string) command.Row {
		return command.Row{Label: label, First: 1, Seats: 10, Tier: holdfast.AnyTier}
	}
	return command.EventSpec{Name: "house", Currency: "eur", Tiers: []command.Tier{{Name: "all"}},
		Sections: []command.Section{
			{Name: "left", Rows: []command.Row{row("A"), row("B"), row("C")}}, {Name: "right", Rows: []command.Row{row("A"), row("B")}}, {Name: "floor", Capacity: 100},
		},
		Allocations: []command.Allocation{{Name: "guests", Spans: []command.Span{{Section: 0, Row: 2, Last: 3}, {Section: 2, Last: 9}}}},
	}
}

func TestSmallerEventsKeepTheirUnits(t *testing.T) {
	old := house()
	if same := house().KeepingUnits(&old); !reflect.DeepEqual(same, old) {
		t.Errorf("an unchanged event: %+v", same)
	}

	// Remove row B of the left section and the whole right section, add row D and a box, and shrink the floor by 30
	// places.
	next := house()
	rows := next.Sections[0].Rows
	rows[1] = rows[2]
	rows[2].Label = "D"
	next.Sections = []command.Section{{Name: "box", Capacity: 4}, next.Sections[2], next.Sections[0]}
	next.Sections[1].Capacity = 70
	next.Allocations[0].Spans = []command.Span{{Section: 2, Row: 1, Last: 3}, {Section: 1, Last: 9}} // still row C, and the floor
	merged := next.KeepingUnits(&old)
	if err := merged.Validate(); err != nil {
		t.Fatal(err)
	}
	if field, reason := old.FixedField(&merged); field != "" {
		t.Errorf("%s: %s", field, reason)
	}
	if want := []command.Removal{{Section: 0, Row: 1, Units: 10}, {Section: 1, Row: 0, Units: 10}, {Section: 1, Row: 1, Units: 10}, {Section: 2, Units: 30}}; !reflect.DeepEqual(merged.Removed, want) {
		t.Errorf("removed %+v\nwant    %+v", merged.Removed, want)
	}
	if want := (command.Span{Section: 0, Row: 2, Last: 3}); merged.Allocations[0].Spans[0] != want {
		t.Errorf("the allocation has %+v, want %+v", merged.Allocations[0].Spans[0], want)
	}

	// Reapplying the description that the organizer sees must change nothing.
	visible := merged.WithoutRemoved()
	if visible.Units() != next.Units() || len(visible.Sections) != 3 || visible.Sections[1].Capacity != 70 {
		t.Errorf("without the removed units: %+v", visible.Sections)
	}
	if again := visible.KeepingUnits(&merged); !reflect.DeepEqual(again, merged) {
		t.Errorf("applied again: %+v\nwant %+v", again, merged)
	}
	if again := next.KeepingUnits(&merged); !reflect.DeepEqual(again, merged) {
		t.Errorf("the file applied again: %+v\nwant %+v", again, merged)
	}

	// Applying the original description restores the removed units.
	back := house().KeepingUnits(&merged)
	if want := []command.Removal{{Section: 0, Row: 3, Units: 10}, {Section: 3, Units: 4}}; !reflect.DeepEqual(back.Removed, want) {
		t.Errorf("back to the old file: removed %+v, want %+v", back.Removed, want)
	}
}
