package planeditor

// This file reports on a drawing while it is edited.

import (
	"cmp"
	"errors"
	"fmt"
	"image"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
	"github.com/holdfast-db/holdfast/internal/input/venue"
)

// Report describes a drawing. It refers to items by their indexes.
type Report struct {
	Capacity []int     `json:"capacity"` // of each tier
	Order    []int     `json:"order"`    // the sections, as best available sells them
	Stage    int       `json:"stage"`    // -1 if there is none
	Problems []Problem `json:"problems"`
}

// Problem is a mistake in a drawing.
type Problem struct {
	Text    string `json:"text"`
	Refuses bool   `json:"refuses"` // the plan cannot be saved with it
	Items   []int  `json:"items"`
	At      Points `json:"at"` // some of the seats that it concerns
}

const (
	problemsMax      = 10 // of each kind
	problemPointsMax = 400
)

// Check returns the report of a drawing.
func (d *Drawing) Check() Report {
	r := Report{Capacity: make([]int, len(d.Tiers)), Order: []int{}}
	r.Stage = slices.IndexFunc(d.Items, func(it Item) bool { return it.Kind == Shape && floorplan.IsStage(it.Name) })
	for _, it := range d.Items {
		if it.Kind == Standing {
			r.Capacity[it.Tier-1] += int(it.Capacity)
		}
		for _, row := range it.Rows {
			for _, marks := range row.Marks {
				r.Capacity[cmp.Or(marks.tier(), row.Tier, it.Tier)-1]++
			}
		}
	}
	plan := d.spec(true)
	items := d.sectionItems()
	r.Problems = append([]Problem{}, slices.Concat(d.refusals(), d.overlaps(plan, items), d.seatsInAreas(r.Stage))...)
	for i := range plan.Sections {
		plan.Sections[i].ID = strconv.Itoa(items[i]) // names may be repeated
	}
	if d.ByStage {
		venue.SortByStage(plan)
	}
	for _, section := range plan.Sections {
		item, _ := strconv.Atoi(section.ID)
		r.Order = append(r.Order, item)
	}
	return r
}

// sectionItems returns the index of each section's item.
func (d *Drawing) sectionItems() (items []int) {
	for i := range d.Items {
		if d.Items[i].Kind != Shape {
			items = append(items, i)
		}
	}
	return items
}

// refusals returns what makes the plan invalid. Validation stops at its first error, so it is repeated without the section
// that has that error.
func (d *Drawing) refusals() (all []Problem) {
	plan := d.spec(true)
	items := d.sectionItems()
	if len(items) == 0 {
		return []Problem{{Text: "the plan needs seats or a standing area", Refuses: true, Items: []int{}, At: Points{}}}
	}
	for len(all) < problemsMax && len(items) > 0 {
		invalid, isInvalid := errors.AsType[*holdfast.Error](validate(plan))
		if !isInvalid {
			break
		}
		p := Problem{Text: invalid.Message, Refuses: true, Items: []int{}, At: Points{}}
		var section, row int
		// The field is a path such as sections[2].rows[5].label. An error only says where its indexes end.
		indexes, _ := fmt.Sscanf(invalid.Field, "sections[%d].rows[%d]", &section, &row)
		if indexes == 0 {
			d.locateOutsideSections(&p, plan, invalid.Field)
			return append(all, p)
		}
		it := &d.Items[items[section]]
		p.Text = cmp.Or(it.Name, "A section without a name") + ": " + p.Text
		p.Items = d.itemsNamed(it.Name, false)
		if indexes == 2 {
			p.At = it.Rows[row].At
		}
		all = append(all, p)
		plan.Sections = slices.Delete(plan.Sections, section, section+1)
		items = slices.Delete(items, section, section+1)
	}
	return all
}

func (d *Drawing) locateOutsideSections(p *Problem, plan *eventspec.Spec, field string) {
	var index int
	if _, err := fmt.Sscanf(field, "shapes[%d]", &index); err == nil {
		p.Text = "a shape: " + p.Text
		p.Items = d.itemsNamed(plan.Shapes[index].Text, true)
	} else if _, err := fmt.Sscanf(field, "tiers[%d]", &index); err == nil {
		p.Text = "the name of a price category: " + p.Text
	} else {
		p.Text = "the plan is past a limit: " + p.Text
	}
}

func (d *Drawing) itemsNamed(name string, withShapes bool) []int {
	items := []int{}
	for i := range d.Items {
		if d.Items[i].Name == name && (withShapes || d.Items[i].Kind != Shape) {
			items = append(items, i)
		}
	}
	return items
}

// overlaps returns a problem for each pair of sections whose seats touch.
func (d *Drawing) overlaps(plan *eventspec.Spec, items []int) (all []Problem) {
	finder := floorplan.Overlaps{Distance: floorplan.TouchingDistance}
	for i := range plan.Sections {
		finder.Add(&plan.Sections[i], func(_ *eventspec.Row, at eventspec.Point, other int) {
			pair := slices.Compact([]int{items[i], items[other]})
			known := slices.IndexFunc(all, func(p Problem) bool { return slices.Equal(p.Items, pair) })
			if known < 0 && len(all) < problemsMax {
				known = len(all)
				all = append(all, d.overlapOf(pair))
			}
			if known >= 0 && len(all[known].At) < 2*problemPointsMax {
				all[known].At = append(all[known].At, at.X, at.Y)
			}
		})
	}
	return all
}

func (d *Drawing) overlapOf(items []int) Problem {
	other := "each other"
	if len(items) > 1 {
		other = d.Items[items[1]].Name
	}
	return Problem{Text: fmt.Sprintf("seats of %s overlap %s", d.Items[items[0]].Name, other), Items: items}
}

// seatsInAreas returns a problem for each section that reaches into the stage or a standing area. It looks at the ends and
// the middle of each row.
func (d *Drawing) seatsInAreas(stage int) (all []Problem) {
	const testsMax = 200_000 // bounds the time for a drawing with very many areas
	tests := 0
	for a := range d.Items {
		if a != stage && d.Items[a].Kind != Standing {
			continue
		}
		var area floorplan.Area
		for _, p := range d.Items[a].Outline[:min(len(d.Items[a].Outline), 2*eventspec.ShapePointsMax)].pairs() {
			area.Outline = append(area.Outline, image.Pt(int(p.X), int(p.Y)))
		}
		box := area.Bounds()
		for i := 0; i < len(d.Items) && len(all) < problemsMax && tests < testsMax; i++ {
			p := d.overlapOf([]int{i, a})
			for _, row := range d.Items[i].Rows {
				tests++
				for _, seat := range slices.Compact([]int{0, len(row.Seats) / 2, len(row.Seats) - 1}) {
					at := image.Pt(int(row.At[2*seat]), int(row.At[2*seat+1]))
					if len(p.At) < 2*problemPointsMax && at.In(box) && area.Contains(at) {
						p.At = append(p.At, row.At[2*seat:2*seat+2]...)
					}
				}
			}
			tests++
			if len(p.At) > 0 {
				all = append(all, p)
			}
		}
	}
	return all
}
