package eventspec_test

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

type lookup struct {
	index int
	err   error
}

func looked[I ~uint8 | ~uint16 | ~int](i I, err error) lookup { return lookup{int(i), err} }

func TestFindByName(t *testing.T) {
	s := eventspec.Spec{
		Tiers: []eventspec.Tier{{Name: "old", Removed: true}, {Name: "gold"}},
		Sections: []eventspec.Section{
			{Name: "stalls", Tier: eventspec.TierOf(1), Rows: []eventspec.Row{{Label: "A", First: 1, Seats: 4}}},
			{Name: "floor", Tier: eventspec.TierOf(1), Capacity: 9},
		},
		Allocations: []eventspec.Allocation{{Name: "press"}, {Name: "Press"}},
	}
	s.AddAddOn("parking", 800, 40, 1)
	for i, c := range []struct {
		got   lookup
		index int
		err   string
	}{
		{looked(s.FindTier("gold")), 1, ""},
		{looked(s.FindTier(" GOLD")), 1, ""},
		{looked(s.FindAllocation("Press")), 2, ""},
		{looked(s.FindAllocation("PRESS")), 0, `allocation: "PRESS" fits both "press" and "Press"`},
		{looked(s.FindTier("glod")), 0, `tier: the event has no tier "glod" (it has "gold"); did you mean "gold"?`},
		{looked(s.FindTier("old")), 0, `no tier "old"`},
		{looked(s.FindTier("parking")), 0, `no tier "parking"`},
		{looked(s.FindSection("floor")), 1, ""},
		{looked(s.FindSection("parking")), 0, `(it has "stalls", "floor")`},
		{looked(s.FindGeneral("")), 1, ""},
		{looked(s.FindGeneral("stalls")), 0, `section: the event has no ticket type "stalls"`},
		{looked(s.FindAddOn("parking", 1)), 2, ""},
		{looked(s.FindAddOn("parking", 2)), 0, `add_ons: the count of "parking" is 2, but must be 0 to 1`},
		{looked(s.FindAllocation("public")), 0, ""},
		{looked(s.FindAllocation("press")), 1, ""},
		{looked(s.FindAllocation("")), 0, `(it has "public", "press", "Press")`},
		{looked(s.FindPriceType("child")), 0, `price_type: the event has no price type "child" (it has none)`},
		{looked(s.FindPhase("presale")), 0, `phase: the event has no phase`},
	} {
		if c.err == "" && (c.got.err != nil || c.got.index != c.index) ||
			c.err != "" && (!errors.Is(c.got.err, holdfast.Invalid) || !strings.Contains(c.got.err.Error(), c.err)) {
			t.Errorf("case %d: got %d, %v", i, c.got.index, c.got.err)
		}
	}

	for i := range 30 {
		s.Sections = append(s.Sections, eventspec.Section{
			Name:     strconv.Itoa(i),
			Tier:     eventspec.TierOf(1),
			Capacity: 1,
		})
	}
	if _, err := s.FindGeneral(""); err == nil || !strings.Contains(err.Error(), `"18", and 11 more)`) {
		t.Errorf("no name, with 31 sections to choose from: %v, want an error with %q", err, `"18", and 11 more)`)
	}
}
