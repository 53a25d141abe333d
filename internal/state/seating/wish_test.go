package seating

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func TestWishes(t *testing.T) {
	type sections = []holdfast.SectionIndex
	const unmet = "[]"
	for what, c := range map[string]struct {
		count, wheelchairs uint8
		apart              bool
		sections           sections
		skipped            holdfast.TierSet
		onlyAccessible     bool
		sold               []holdfast.SeatIndex
		want               string
	}{
		"seats come before standing tickets": {count: 4, want: "[0 1 2 3]"},
		"the first of the wished sections":   {count: 1, sections: sections{1, 0}, want: "[14]"},
		"the next if it has too few":         {count: 4, apart: true, sections: sections{1, 0}, want: "[0 1 2 3]"},
		"no row is long enough":              {count: 5, want: "[17 18 19 20 21]"},
		"the first floor with room":          {count: 2, skipped: holdfast.TierSet(0).With(0).With(1), want: "[15 16]"},
		"the floors are too expensive":       {count: 5, skipped: holdfast.TierSet(0).With(2), want: unmet},
		"seats are no standing tickets":      {count: 5, sections: sections{0}, want: unmet},

		"a wheelchair":                      {count: 2, wheelchairs: 1, want: "[4 5]"},
		"no two spaces side by side":        {count: 4, wheelchairs: 2, want: unmet},
		"each space with a companion":       {count: 4, wheelchairs: 2, apart: true, want: "[4 5 8 9]"},
		"one companion for two":             {count: 3, wheelchairs: 2, apart: true, want: "[4 5 8]"},
		"the others get ordinary seats":     {count: 8, wheelchairs: 2, apart: true, want: "[0 1 2 3 4 5 8 9]"},
		"not with a code for spaces only":   {count: 8, wheelchairs: 2, apart: true, onlyAccessible: true, want: unmet},
		"the spaces are in one section":     {count: 3, wheelchairs: 3, apart: true, want: unmet},
		"the second section, if it must be": {count: 3, wheelchairs: 1, apart: true, sold: []holdfast.SeatIndex{4, 8, 12}, want: "[10 11 14]"},
	} {
		spec := accessibleVenue(0)
		spec.Tiers = append(spec.Tiers, eventspec.Tier{Name: "floor"})
		spec.Sections = append(spec.Sections,
			eventspec.Section{Name: "Pit", Tier: eventspec.TierOf(2), Capacity: 2},
			eventspec.Section{Name: "Floor", Tier: eventspec.TierOf(2), Capacity: 6})
		wish := command.SeatSelection{Kind: command.SelectWish, Count: c.count, Adjacent: !c.apart,
			Wish: &command.Wish{Sections: c.sections, Wheelchairs: c.wheelchairs}}
		req := Request{Selections: []command.SeatSelection{wish}, SkippedTiers: c.skipped}
		if c.wheelchairs > 0 {
			req.Allocation = spec.Accessible.Allocation
		}
		if c.onlyAccessible {
			req.Ordinary = req.Allocation
		}
		var p Picker
		inv := newInventory(t, spec)
		for _, u := range c.sold {
			putInState(inv, u, holdfast.Sold, 1)
		}
		outcome := p.Pick(inv, &req)
		got := fmt.Sprint(slices.Sorted(slices.Values(p.Units)))
		if got != c.want || (outcome == holdfast.WishUnmet) != (c.want == unmet) {
			t.Errorf("%s: %s, %s; want %s", what, outcome, got, c.want)
		}
	}
}
