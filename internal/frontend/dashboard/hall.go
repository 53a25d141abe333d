package dashboard

import (
	"fmt"
	"image"
	"math"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/sales"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// hall is a heat map of the venue. Each seat is a dot whose colour shows how early the seat was sold (sales.Heat).
type hall struct {
	Plan  *drawing  // one drawing of all sections whose seats have coordinates; nil if there are none
	Tiles []drawing // one drawing for each remaining section
}

// drawing is an SVG image of the hall or of one section. Neighbouring seats are drawn seatWidth units apart.
type drawing struct {
	Name           string
	Sold, Capacity int
	Box            image.Rectangle
	Outlines       []string // outlines of the stage and other shapes
	Labels         []label

	dots [sales.HeatLevels][]byte      // SVG path of each colour
	last [sales.HeatLevels]image.Point // the last dot of each colour
}

type label struct {
	Text string
	image.Point
}

const (
	seatWidth = 25
	// A hall with more than dotsMax seats is too large to draw every seat. Each section's tile then shows an evenly
	// spaced sample of at most sampleMax seats. Standing room is always sampled.
	dotsMax   = 30_000
	sampleMax = 384

	largeTilesMax = 6 // with more tiles than this, all are drawn small: see overview.html
)

// add draws one seat as a dot. In SVG, the dot is a zero-length line with round caps. Its position is written relative
// to the previous dot of the same colour, because such small, repeating numbers compress well.
func (d *drawing) add(at image.Point, heat sales.Heat) {
	move := at.Sub(d.last[heat])
	d.dots[heat], d.last[heat] = fmt.Appendf(d.dots[heat], "m%d %dh0", move.X, move.Y), at
	d.Box = d.Box.Union(seatBox(at))
}

// Dots returns one SVG path for each colour of the heat map. Each path draws the seats of that colour.
func (d drawing) Dots() (paths []string) {
	for _, path := range d.dots {
		paths = append(paths, string(path))
	}
	return paths
}

// FontSize returns a size that is legible however large the hall is.
func (d drawing) FontSize() int { return max(d.Box.Dx(), d.Box.Dy()) / 42 }

func (d *drawing) addLabel(text string, in image.Rectangle) {
	d.Labels, d.Box = append(d.Labels, label{text, in.Min.Add(in.Max).Div(2)}), d.Box.Union(in)
}

func seatBox(p image.Point) image.Rectangle {
	return image.Rectangle{Min: p, Max: p}.Inset(-seatWidth / 2)
}
func pointOf(p eventspec.Point) image.Point { return image.Pt(int(p.X/10), int(p.Y/10)) }

func renderHall(s *view.Sales) (h hall) {
	e, plan := &s.Event, &drawing{Name: "The hall"}
	units := make([][]holdfast.SeatIndex, len(e.Spec.Sections))
	for unit := range holdfast.SeatIndex(len(s.Seats)) {
		at, _ := e.Layout.SeatLocation(unit)
		units[at.Section] = append(units[at.Section], unit)
	}
	for i, n := range e.Sections {
		section := &e.Spec.Sections[i]
		tile := drawing{Name: section.Name, Sold: n.Sold, Capacity: n.Sold + n.Held + n.Paying + n.Free}
		switch {
		case tile.Capacity+n.Blocked == 0, len(units[i]) == 0,
			e.Spec.IsExtra(holdfast.SectionIndex(i)):
			// Removed sections are not drawn. Neither are extras such as parking.
		case section.General() || len(s.Seats) > dotsMax || len(units) > largeTilesMax && isStrip(section):
			dots := min(len(units[i]), sampleMax, dotsMax/len(units))
			columns := int(math.Ceil(math.Sqrt(1.5 * float64(dots))))
			for dot := range dots {
				tile.add(image.Pt(dot%columns, dot/columns).Mul(seatWidth), s.Seats[units[i][dot*len(units[i])/dots]])
			}
		default:
			renderSeats(s, units[i], plan, &tile)
		}
		if !tile.Box.Empty() {
			// Pad narrow tiles to five seat widths, so that a single seat is not scaled up to fill the tile.
			tile.Box = tile.Box.Inset(min(tile.Box.Dx()-5*seatWidth, 0) / 2)
			h.Tiles = append(h.Tiles, tile)
		}
	}
	if plan.Box.Empty() {
		return h
	}
	plan.addShapes(e.Spec.Shapes)
	h.Plan = plan
	return h
}

func (d *drawing) addShapes(shapes []eventspec.Shape) {
	for _, shape := range shapes {
		outline, box := "M", image.Rectangle{}
		for _, p := range shape.Points {
			outline, box = fmt.Sprintf("%s %d %d", outline, pointOf(p).X, pointOf(p).Y), box.Union(seatBox(pointOf(p)))
		}
		d.Outlines = append(d.Outlines, outline+"z")
		d.addLabel(shape.Text, box)
	}
}

// isStrip reports whether a section would be drawn as a thin strip: it has no seat coordinates, and is more than twice
// as wide as it is deep. In a small tile, such a section is drawn as a compact grid instead.
func isStrip(s *eventspec.Section) bool {
	return len(s.Rows[0].Points) == 0 && int(s.Rows[0].Seats) > 2*len(s.Rows)
}

// renderSeats draws the seats of one section. Seats with coordinates go on the plan of the whole hall. Seats without
// them go in centred rows on tile, a separate drawing of this section.
func renderSeats(s *view.Sales, units []holdfast.SeatIndex, plan, tile *drawing) {
	var box image.Rectangle
	first, _ := s.Event.Layout.SeatLocation(units[0])
	rows, indexes := s.Event.Spec.WrittenRows(first.Section)
	for _, unit := range units {
		at, _ := s.Event.Layout.SeatLocation(unit)
		position, kept := s.Event.Spec.Sections[at.Section].Rows[at.Row].Position(at.Seat)
		if at.Row, at.Seat = indexes[at.Row], position; !kept || at.Row < 0 {
			continue
		}
		if row := &rows[at.Row]; len(row.Points) > 0 {
			plan.add(pointOf(row.Points[at.Seat]), s.Seats[unit])
			box = box.Union(seatBox(pointOf(row.Points[at.Seat])))
		} else {
			tile.add(image.Pt(int(at.Seat)*seatWidth-int(row.Seats)*seatWidth/2, at.Row*seatWidth), s.Seats[unit])
		}
	}
	if !box.Empty() {
		box.Min.Y, box.Max.Y = box.Min.Y-5*seatWidth/4, box.Min.Y // place the section's label above its first row
		plan.addLabel(tile.Name, box)
	}
}
