package floorplan_test

import (
	"slices"
	"strconv"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
)

func TestASectionWithTooManyZonesHasOneColour(t *testing.T) {
	for rows, want := range map[int][]holdfast.TierIndex{6: {0, 1, 0, 1, 0, 1}, 7: {1}} {
		section := eventspec.Section{Name: "Stalls", Tier: eventspec.TierOf(1)}
		for i := range rows {
			tier := eventspec.TierOf(holdfast.TierIndex(i % 2))
			section.Rows = append(section.Rows, eventspec.Row{Label: strconv.Itoa(i + 1), First: 1, Seats: 4, Tier: tier})
		}
		spec := eventspec.Spec{Tiers: make([]eventspec.Tier, 2), Sections: []eventspec.Section{section}}
		var got []holdfast.TierIndex
		for _, zone := range floorplan.New(&spec, spec.FreshLayout()).Sections[0].Zones {
			got = append(got, zone.Tier)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%d rows of alternating prices have the zones %v, want %v", rows, got, want)
		}
	}
}
