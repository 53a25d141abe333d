package page

import (
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/internal/input/floorplan"
)

func TestAVenueWithTooManySectionsIsNotDrawn(t *testing.T) {
	plan := &floorplan.Plan{Sections: make([]floorplan.Section, 1)}
	sections := slices.Repeat([]Section{{Name: "Box"}}, venueSectionsMax+1)
	if v := newVenue(plan, sections[1:]); v == nil || len(v.Sections) != venueSectionsMax {
		t.Error("the drawing lacks sections at the limit")
	}
	if newVenue(plan, sections) != nil {
		t.Error("there is a drawing beyond the limit")
	}
}
