package dashboard

import (
	"fmt"
	"image"
	"math"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
)

// drawing is an SVG image of the seating plan, in the units of floorplan.
type drawing struct {
	Box      image.Rectangle
	Outlines []outline // of sections, the stage and other shapes
	Labels   []label
	DotSize  int

	dots [view.HeatLevels][]byte      // SVG path of each colour
	last [view.HeatLevels]image.Point // the last dot of each colour
}

type outline struct{ Path, Title string }

type label struct {
	Text string
	image.Point
	Size int // of the font; 0 if the text has no room
}

const (
	seatWidth = floorplan.SeatPitch
	// A seating plan with more than dotsMax seats is too large to draw every seat. It then shows every second or third seat of
	// every second or third row, and so on. Standing room shows a sample of at most sampleMax places.
	dotsMax   = 20_000
	sampleMax = 1500
)

// add draws one seat as a dot. In SVG, the dot is a zero-length line with round caps. Its position is written relative
// to the previous dot of the same colour, because such small, repeating numbers compress well.
func (d *drawing) add(at image.Point, heat view.Heat) {
	move := at.Sub(d.last[heat])
	d.dots[heat] = fmt.Appendf(d.dots[heat], "m%d %dh0", move.X, move.Y)
	d.last[heat] = at
}

// Dots returns one SVG path for each colour of the heat map. Each path draws the seats of that colour.
func (d *drawing) Dots() (paths []string) {
	for _, path := range d.dots {
		paths = append(paths, string(path))
	}
	return paths
}

func seatBox(p image.Point) image.Rectangle {
	return image.Rectangle{Min: p, Max: p}.Inset(-seatWidth / 2)
}

// renderSeatingPlan draws a heat map of the venue. Each seat is a dot whose colour shows how early the seat was sold
// (view.Heat). Sections say how much of them is sold, if s has their counts.
func renderSeatingPlan(s *view.Sales) *drawing {
	plan := floorplan.New(&s.Event.Spec, s.Event.Layout)
	seats := 0
	for _, row := range seatingPlanRows(plan) {
		seats += len(row.At)
	}
	step := max(int(math.Ceil(math.Sqrt(float64(seats)/dotsMax))), 1)
	d := &drawing{Box: plan.Box.Inset(-seatWidth), DotSize: step * seatWidth * 21 / 25}
	d.addShapes(plan)
	for i := range plan.Sections {
		section := &plan.Sections[i]
		title := plan.Sections[i].Name
		if section.Outline == nil {
			continue
		}
		if i < len(s.Event.Sections) {
			n := s.Event.Sections[i]
			title = fmt.Sprintf("%s: %s of %s sold", title, count(n.Sold), count(n.Sold+n.Held+n.Paying+s.Event.AvailableIn(holdfast.SectionIndex(i))))
		}
		d.addArea(plan, section.Area, section.Name, title)
		for j := 0; j < len(section.Rows); j += step {
			row := &section.Rows[j]
			for k := min(step/2, len(row.At)-1); k < len(row.At); k += step {
				d.add(row.At[k], s.Seats[row.Indexes[k]])
			}
		}
		grid := standingGrid(section, step*seatWidth)
		for k, at := range grid {
			d.add(at, s.Seats[section.Places[k*len(section.Places)/len(grid)]])
		}
	}
	return d
}

// standingGrid returns evenly spaced points in a section with standing tickets, at least pitch apart.
func standingGrid(s *floorplan.Section, pitch int) (grid []image.Point) {
	if len(s.Places) == 0 {
		return nil
	}
	box := s.Bounds()
	dots := min(len(s.Places), sampleMax)
	pitch = max(pitch, int(math.Sqrt(float64(box.Dx())*float64(box.Dy())/float64(dots))),
		max(box.Dx(), box.Dy())/sampleMax)
	first := func(length int) int { return (length - (max(length/pitch, 1)-1)*pitch) / 2 }
	for y := box.Min.Y + first(box.Dy()); y < box.Max.Y; y += pitch {
		for x := box.Min.X + first(box.Dx()); x < box.Max.X; x += pitch {
			if at := image.Pt(x, y); s.Contains(at) && len(grid) < len(s.Places) {
				grid = append(grid, at)
			}
		}
	}
	return grid
}

func (d *drawing) addShapes(plan *floorplan.Plan) {
	for _, shape := range plan.Shapes {
		d.addArea(plan, shape.Area, shape.Text, "")
	}
}

func (d *drawing) addArea(plan *floorplan.Plan, a floorplan.Area, name, title string) {
	d.Outlines = append(d.Outlines, outline{floorplan.Path(a.Outline), title})
	d.Labels = append(d.Labels, label{name, a.Label, plan.FontSize(a, name)})
	d.Box = d.Box.Union(a.Bounds())
}
