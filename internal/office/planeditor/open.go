package planeditor

// This file makes the drawing of a seating plan.

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
	"github.com/holdfast-db/holdfast/internal/input/venue"
)

// Blank returns a drawing without items.
func Blank() *Drawing { return &Drawing{Tiers: []Tier{{"Standard"}}, Items: []Item{}, ByStage: true} }

// Open returns the drawing of a valid event or plan as it is written. What has no position gets that of the buyers' map.
func Open(spec *eventspec.Spec) (*Drawing, error) {
	seats := 0
	for _, section := range spec.Sections {
		for _, row := range section.Rows {
			seats += int(row.Seats)
		}
	}
	if seats > SeatsMax {
		return nil, ErrTooLarge
	}
	d := draw(spec)
	for i := range d.Items {
		if it := &d.Items[i]; len(it.Rows) > 0 {
			it.measure()
		}
	}
	sorted := d.spec(true)
	venue.SortByStage(sorted)
	d.ByStage = eventspec.Equal(sorted, d.spec(true))
	return d, nil
}

// draw is Open without forms and without ByStage.
func draw(spec *eventspec.Spec) *Drawing {
	d := &Drawing{}
	refs := make([]eventspec.TierRef, 1+len(spec.Tiers))
	for i, tier := range spec.Tiers {
		if !tier.AddOn {
			d.Tiers = append(d.Tiers, Tier{tier.Name})
			refs[i+1].Number = uint8(len(d.Tiers))
		}
	}
	plan := eventspec.Spec{Tiers: make([]eventspec.Tier, len(d.Tiers)), Sections: spec.Plan().Sections, Shapes: spec.Shapes}
	plan.EditTiers(func(t *eventspec.TierRef) { *t = refs[t.Number] })
	drawn := floorplan.New(&plan, plan.FreshLayout())

	isOutline := make([]bool, len(plan.Shapes))
	for i := range plan.Sections {
		section := &plan.Sections[i]
		it := itemOf(section, &drawn.Sections[i])
		if section.General() {
			at := slices.IndexFunc(plan.Shapes, func(s eventspec.Shape) bool { return s.Text == section.Name })
			it.IsGuessed = at < 0
			if at >= 0 {
				isOutline[at] = true
				it.OutlineIndex = at
				it.Outline = flatten(plan.Shapes[at].Points)
			}
		}
		d.Items = append(d.Items, it)
	}
	for i, shape := range plan.Shapes {
		if !isOutline[i] {
			d.Items = append(d.Items, Item{Kind: Shape, Name: shape.Text, Outline: flatten(shape.Points), Rows: []Row{}})
		}
	}
	if len(plan.Shapes) == 0 {
		for _, shape := range drawn.Shapes {
			d.Items = append(d.Items, Item{Kind: Shape, Name: shape.Text, Outline: inTenths(shape.Outline), IsGuessed: true, Rows: []Row{}})
		}
	}
	return d
}

func itemOf(section *eventspec.Section, drawn *floorplan.Section) Item {
	it := Item{Kind: Standing, Name: section.Name, Was: section.Name, ID: section.ID, Tier: section.Tier.Number,
		Whole: section.Whole, Capacity: section.Capacity, FollowsDays: section.FollowsDays, Outline: inTenths(drawn.Outline),
		Rows: []Row{}}
	for j := range section.Rows {
		stored := &section.Rows[j]
		row := Row{Label: stored.Label, Tier: stored.Tier.Number, At: flatten(stored.Points), IsGuessed: len(stored.Points) == 0}
		if row.IsGuessed {
			row.At = inTenths(drawn.Rows[j].At)
		}
		for _, seat := range stored.SeatList() {
			row.Seats = append(row.Seats, seat.Label)
			row.Marks = append(row.Marks, marksOf(seat))
		}
		it.Rows = append(it.Rows, row)
	}
	if slices.ContainsFunc(it.Rows, func(r Row) bool { return !isRing(vectors(r.At)) }) {
		it.Kind = Rows
	} else if len(it.Rows) > 0 {
		it.Kind = Tables
	}
	return it
}
