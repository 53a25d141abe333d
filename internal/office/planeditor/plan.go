package planeditor

// This file makes the seating plan of a drawing.

import (
	"cmp"
	"errors"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/venue"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
)

// Plan returns the sections, the shapes and the tiers' names of a drawing, or the first problem that makes them invalid. A
// drawing that has not changed since Open gives the plan that was opened.
//
// Guessed positions are left out as long as the buyers' map would guess the same.
func (d *Drawing) Plan() (*eventspec.Spec, error) {
	drawn := d.sorted()
	if bare := d.spec(false); !eventspec.Equal(bare, drawn) && validate(bare) == nil && eventspec.Equal(draw(bare).spec(true), drawn) {
		return bare, nil
	}
	if refusals := d.refusals(); len(refusals) > 0 {
		return nil, errors.New(refusals[0].Text)
	}
	return drawn, nil
}

// Renamed returns the new names of the stored sections, by their old ones.
func (d *Drawing) Renamed() map[string]string {
	names := map[string]string{}
	for _, it := range d.Items {
		if it.Was != "" {
			names[it.Was] = it.Name
		}
	}
	return names
}

func validate(plan *eventspec.Spec) error {
	saved := organization.SavedPlan{Sections: plan.Sections, Shapes: plan.Shapes}
	for _, tier := range plan.Tiers {
		saved.Tiers = append(saved.Tiers, tier.Name)
	}
	return saved.Validate()
}

// sorted returns the plan in its selling order, with all positions.
func (d *Drawing) sorted() *eventspec.Spec {
	plan := d.spec(true)
	if d.ByStage {
		venue.SortByStage(plan)
	}
	return plan
}

// spec returns the plan in the order of the items. It may be invalid.
func (d *Drawing) spec(withGuesses bool) *eventspec.Spec {
	plan := &eventspec.Spec{}
	for _, tier := range d.Tiers {
		plan.Tiers = append(plan.Tiers, eventspec.Tier{Name: tier.Name})
	}
	var areas []*Item
	for i := range d.Items {
		it := &d.Items[i]
		if it.Kind != Shape {
			plan.Sections = append(plan.Sections, it.section(withGuesses))
		}
		switch {
		case it.IsGuessed && !withGuesses:
		case it.Kind == Shape:
			plan.Shapes = append(plan.Shapes, it.shape())
		case it.Kind == Standing:
			areas = append(areas, it)
		}
	}
	slices.SortStableFunc(areas, func(a, b *Item) int { return cmp.Compare(a.OutlineIndex, b.OutlineIndex) })
	for _, area := range areas {
		at := min(max(area.OutlineIndex, 0), len(plan.Shapes))
		// The first shape with a section's name is its outline.
		if other := slices.IndexFunc(plan.Shapes[:at], func(s eventspec.Shape) bool { return s.Text == area.Name }); other >= 0 {
			at = other
		}
		plan.Shapes = slices.Insert(plan.Shapes, at, area.shape())
	}
	return plan
}

func (it *Item) shape() eventspec.Shape {
	return eventspec.Shape{Text: it.Name, Points: it.Outline.pairs()}
}

func (it *Item) section(withGuesses bool) eventspec.Section {
	section := eventspec.Section{Name: it.Name, ID: it.ID, Tier: eventspec.TierRef{Number: it.Tier}, Whole: it.Whole,
		Capacity: it.Capacity, FollowsDays: it.FollowsDays}
	for i := range it.Rows {
		row := it.Rows[i].stored()
		if it.Rows[i].IsGuessed && !withGuesses {
			row.Points = nil
		}
		section.Rows = append(section.Rows, row)
	}
	return section
}
