package venue

import (
	"cmp"
	"fmt"
	"image"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
)

// This file puts the rows and sections of a drawing in the order in which the best seats are sold. An editor of plans
// writes them as they were drawn.

// equallyNearTenths is how much further from the stage than another a section may be, and still count as equally near.
const equallyNearTenths = 4 * 10 * floorplan.RowPitch

// SortByStage puts the rows of each section, and then the sections, in the order of their nearest seat's distance from
// the stage. Of sections that are about equally near, the one nearest to the stage's middle comes first, so a rink's corners
// follow its sides. Every row must have points. General admission comes last. It reports whether the plan has a stage.
func SortByStage(spec *eventspec.Spec) bool {
	at := slices.IndexFunc(spec.Shapes, func(s eventspec.Shape) bool { return floorplan.IsStage(s.Text) })
	if at < 0 {
		return false
	}
	stage := boxOf(spec.Shapes[at].Points)
	compareRows := func(a, b eventspec.Row) int { return cmp.Compare(distance(stage, a.Points), distance(stage, b.Points)) }
	for _, section := range spec.Sections {
		slices.SortStableFunc(section.Rows, compareRows)
	}
	front := func(s eventspec.Section) eventspec.Row {
		if s.General() {
			return eventspec.Row{}
		}
		return s.Rows[0]
	}
	slices.SortStableFunc(spec.Sections, func(a, b eventspec.Section) int { return compareRows(front(a), front(b)) })

	middle := stage.Min.Add(stage.Max).Div(2)
	offCentre := func(s eventspec.Section) float64 {
		return distance(image.Rectangle{Min: middle, Max: middle}, front(s).Points)
	}
	for rest := spec.Sections; len(rest) > 0; {
		limit := distance(stage, front(rest[0]).Points) + equallyNearTenths
		n := 1
		for n < len(rest) && distance(stage, front(rest[n]).Points) <= limit {
			n++
		}
		slices.SortStableFunc(rest[:n], func(a, b eventspec.Section) int { return cmp.Compare(offCentre(a), offCentre(b)) })
		rest = rest[n:]
	}
	return true
}

// Faults returns a sentence for each fault of a finished seating plan, whatever its source: seats on top of each other, a box
// that no order has room for, and best available seats that are much further from the stage than others.
func Faults(stored *eventspec.Spec) []string {
	spec := stored.WithoutRemoved()
	return slices.DeleteFunc([]string{eventfile.Overlaps(&spec), largeBox(&spec), outOfOrder(&spec)},
		func(text string) bool { return text == "" })
}

func largeBox(spec *eventspec.Spec) string {
	limit := int(spec.HoldRules.WithDefaults().SeatsPerHold)
	for i := range spec.Sections {
		if seats := spec.Sections[i].BoxSeats(); seats > limit {
			return fmt.Sprintf("only the box office can sell %q: it has %d seats, and an order at most %d", spec.Sections[i].Name, seats, limit)
		}
	}
	return ""
}

// outOfOrder finds a section that sells before one with the same price category which is less than half as far from the stage.
func outOfOrder(spec *eventspec.Spec) string {
	const marginTenths = 2 * 10 * floorplan.RowPitch
	at := slices.IndexFunc(spec.Shapes, func(s eventspec.Shape) bool { return floorplan.IsStage(s.Text) })
	if at < 0 {
		return ""
	}
	type front struct {
		section  string
		distance float64
	}
	furthest := map[eventspec.TierRef]front{}
	for _, section := range spec.Sections {
		if section.General() || len(section.Rows[0].Points) == 0 {
			continue
		}
		tier := cmp.Or(section.Rows[0].Tier, section.Tier)
		own := front{section.Name, distance(boxOf(spec.Shapes[at].Points), section.Rows[0].Points)}
		if before := furthest[tier]; before.distance > own.distance+max(own.distance+marginTenths, equallyNearTenths) {
			return fmt.Sprintf("best available sells section %q before %q, which is much nearer the stage: "+
				"tick “Nearest to the stage” in the plan editor to sort them", before.section, own.section)
		} else if own.distance > before.distance {
			furthest[tier] = own
		}
	}
	return ""
}

func boxOf(outline []eventspec.Point) image.Rectangle {
	first := image.Pt(int(outline[0].X), int(outline[0].Y))
	box := image.Rectangle{Min: first, Max: first}
	for _, p := range outline {
		box.Min = image.Pt(min(box.Min.X, int(p.X)), min(box.Min.Y, int(p.Y)))
		box.Max = image.Pt(max(box.Max.X, int(p.X)), max(box.Max.Y, int(p.Y)))
	}
	return box
}

// distance returns how far the nearest of some seats is from the edge of the stage.
func distance(stage image.Rectangle, seats []eventspec.Point) float64 {
	nearest := math.Inf(1)
	for _, p := range seats {
		dx := max(stage.Min.X-int(p.X), int(p.X)-stage.Max.X, 0)
		dy := max(stage.Min.Y-int(p.Y), int(p.Y)-stage.Max.Y, 0)
		nearest = min(nearest, math.Hypot(float64(dx), float64(dy)))
	}
	return nearest
}
