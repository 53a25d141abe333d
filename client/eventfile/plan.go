package eventfile

import (
	"fmt"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// This file reads and writes the details of a seating plan: accessible seats, per-seat tiers, and positions on the map.

// Point is an x, y position on the seat map. For scale, neighbouring seats are about 25 apart.
type Point [2]float64

// Shape is an area in the drawing of the venue that is no seat, such as the stage.
type Shape struct {
	// What is written in it. The name of a general-admission section shows where that section is.
	Text string `yaml:"text,omitempty" example:"Stage"`
	// Corners of its outline, or two opposite corners of a rectangle.
	Points []Point `yaml:"points,flow" jsonschema:"required,minItems=1" max:"ShapePointsMax" example:"[[200, 0], [600, 60]]"`
}

// Accessible says how wheelchair spaces and companion seats are sold.
type Accessible struct {
	// Others can buy these seats when all other seats are sold: in the house, in the section, or in the price
	// category. Seats that are blocked or kept back in an allocation do not count.
	Release string `yaml:"release,omitempty" enum:"house section tier never" default:"house" example:"section"`
	// How many wheelchair spaces an order may have. It may have three companion seats for each, and none without one.
	PerOrder uint8 `yaml:"per_order,omitempty" max:"UnitsPerHoldMax" default:"SpacesPerOrderDefault" example:"1"`
}

func (f *Accessible) links(spec any) []link {
	s := spec.(*eventspec.Accessible)
	return []link{{&f.Release, &s.Release}, {&f.PerOrder, &s.SpacesPerOrder}}
}

// planRow builds a row from the file's description of its seats. The caller sets the row's label.
func (f *reader) planRow(in *Row, field string) eventspec.Row {
	row, ok := f.plainRow(in.Seats, field+".seats")
	if !ok {
		seats, err := in.Seats.seats()
		if err != nil || len(seats) == 0 {
			f.addError(field+".seats", "%v", err)
			return eventspec.Row{}
		}
		row = eventspec.NewRow("", eventspec.TierRef{}, seats)
	}
	if in.Wheelchair != "" || in.Companion != "" || in.RestrictedView != "" || in.Blocked != "" || len(in.SeatTiers) > 0 {
		seats := row.SeatList()
		change := func(labels Labels, name string, set func(*eventspec.Seat)) {
			if labels == "" {
				return
			}
			list, err := labels.seats()
			for _, s := range list {
				if i, found := row.FindSeat(s.Label); found {
					set(&seats[i])
				} else if err == nil {
					err = fmt.Errorf("the row has no seat %q", s.Label)
				}
			}
			if err != nil {
				f.addError(field+"."+name, "%v", err)
			}
		}
		change(in.Wheelchair, "wheelchair", func(s *eventspec.Seat) { s.Access = eventspec.WheelchairSpace })
		change(in.Companion, "companion", func(s *eventspec.Seat) { s.Access = eventspec.CompanionSeat })
		change(in.RestrictedView, "restricted_view", func(s *eventspec.Seat) { s.RestrictedView = true })
		change(in.Blocked, "blocked", func(s *eventspec.Seat) { s.Blocked = true })
		for name, labels := range in.SeatTiers {
			tier := f.tierNamed(name, field+".seat_tiers")
			change(labels, "seat_tiers", func(s *eventspec.Seat) { s.Tier = eventspec.TierOf(tier) })
		}
		row = eventspec.NewRow("", eventspec.TierRef{}, seats)
	}
	row.Points = f.positions(in.Positions, int(row.Seats), field+".positions")
	return row
}

// positions returns the position of each seat. If the file gives only two points, the seats are spaced evenly between
// them.
func (f *reader) positions(in []Point, seats int, field string) []eventspec.Point {
	if len(in) == 2 && seats > 2 {
		return pointsOnLine(in[0].inTenths(), in[1].inTenths(), seats)
	}
	if len(in) != 0 && len(in) != seats {
		f.addError(field, "%d positions for %d seats: give one for each seat, or those of the first and the last seat",
			len(in), seats)
		return nil
	}
	return pointsInTenths(in)
}

// inTenths converts p to a eventspec.Point, whose unit is a tenth of the event file's.
func (p Point) inTenths() eventspec.Point {
	tenths := func(v float64) int32 {
		return int32(math.Round(max(min(v*10, eventspec.CoordinateMax+1), -eventspec.CoordinateMax-1)))
	}
	return eventspec.Point{X: tenths(p[0]), Y: tenths(p[1])}
}

func pointsInTenths(in []Point) (out []eventspec.Point) {
	for _, p := range in {
		out = append(out, p.inTenths())
	}
	return out
}

// pointsOnLine returns n evenly spaced points on the line from first to last.
func pointsOnLine(first, last eventspec.Point, n int) []eventspec.Point {
	at := func(a, b int32, i int) int32 {
		return a + int32(math.Round(float64(b-a)*float64(i)/float64(n-1)))
	}
	points := make([]eventspec.Point, n)
	for i := range points {
		points[i] = eventspec.Point{X: at(first.X, last.X, i), Y: at(first.Y, last.Y, i)}
	}
	return points
}

func formatPoints(in []eventspec.Point) (out []Point) {
	if n := len(in); n > 2 && slices.Equal(in, pointsOnLine(in[0], in[n-1], n)) {
		in = []eventspec.Point{in[0], in[n-1]}
	}
	for _, p := range in {
		out = append(out, Point{float64(p.X) / 10, float64(p.Y) / 10})
	}
	return out
}

func (f *reader) readShapes(in []Shape) {
	for _, s := range in {
		points := pointsInTenths(s.Points)
		if len(points) == 2 { // two points are shorthand for a rectangle with these opposite corners
			a := points[0]
			b := points[1]
			points = []eventspec.Point{a, {X: b.X, Y: a.Y}, b, {X: a.X, Y: b.Y}}
		}
		f.spec.Shapes = append(f.spec.Shapes, eventspec.Shape{Text: s.Text, Points: points})
	}
}

func formatShapes(in []eventspec.Shape) (out []Shape) {
	for _, s := range in {
		shape := Shape{Text: s.Text}
		for _, p := range s.Points {
			shape.Points = append(shape.Points, Point{float64(p.X) / 10, float64(p.Y) / 10})
		}
		out = append(out, shape)
	}
	return out
}

// readAccessible keeps wheelchair spaces and companion seats out of the public sale, by putting them into an allocation
// (a reserved group of seats). It becomes the event's first allocation.
func (f *reader) readAccessible(in *Accessible) {
	spans := f.spec.AccessibleSpans()
	if len(spans) == 0 {
		if in != nil {
			f.addError("accessible", "no row has wheelchair spaces")
		}
		return
	}
	f.spec.Accessible.Allocation = 1
	f.spec.Allocations = append([]eventspec.Allocation{{Name: eventspec.AccessibleName, Spans: spans}}, f.spec.Allocations...)
}
