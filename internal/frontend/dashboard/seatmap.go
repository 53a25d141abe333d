package dashboard

import (
	"cmp"
	"image"
	"math"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/frontend/apierror"
)

// seatMap is a form control for marking numbered seats, drawn by the template "seatmap". Each seat is a checkbox, which
// request.markedSeats reads. It works without JavaScript; seatmap.js adds dragging, whole rows and the arrow keys.
type seatMap struct {
	drawing // its Box, shapes and labels
	Rows    []mapRow
	// Parts names the parts of a hall that is too large for one map. Their links set the query parameter "part".
	Parts []string
	Part  int
	Date  string // if set, the links also set the query parameter "date"
}

type mapRow struct {
	Label label
	Seats []mapSeat
}

// seatLook is how the map shows a seat. Class is a CSS class that sets --paint, and Note is read after the seat's name.
type seatLook struct {
	Class, Note      string
	Marked, Disabled bool
}

type mapSeat struct {
	seatLook
	Index holdfast.SeatIndex
	Name  string
	Box   image.Rectangle
}

// mapSeatsMax is how many seats one map has, unless a single row has more.
const mapSeatsMax = 3000

// hallRow is a row as the organizer wrote it, with the index of the seat at each position.
type hallRow struct {
	section *eventspec.Section
	*eventspec.Row
	seats []holdfast.SeatIndex
}

// newSeatMap draws the hall, or the part that the request names. It has no Rows if the hall has only standing room.
func (req *request) newSeatMap(
	spec *eventspec.Spec,
	layout *eventspec.Layout,
	look func(holdfast.SeatIndex) seatLook,
) *seatMap {
	m, parts := &seatMap{}, splitHall(hallRows(spec, layout))
	if len(parts) == 0 {
		return m
	}
	if part, _ := strconv.Atoi(req.FormValue("part")); part > 0 && part < len(parts) {
		m.Part = part
	}
	rows := parts[m.Part]
	if len(parts) > 1 {
		for i, part := range parts {
			name := part[0].section.Name
			if i > 0 && parts[i-1][0].section == part[0].section {
				name += " from row " + part[0].Label
			}
			m.Parts = append(m.Parts, name)
		}
	} else if slices.ContainsFunc(rows, func(r hallRow) bool { return len(r.Points) > 0 }) {
		m.addShapes(spec.Shapes)
	}
	// Rows without coordinates go below all others.
	slices.SortStableFunc(rows, func(a, b hallRow) int { return min(len(b.Points), 1) - min(len(a.Points), 1) })
	for len(rows) > 0 {
		n := slices.IndexFunc(rows, func(r hallRow) bool { return r.section != rows[0].section })
		if n < 0 {
			n = len(rows)
		}
		m.addSection(rows[:n], layout, look)
		rows = rows[n:]
	}
	m.Box = m.Box.Inset(-seatWidth / 2)
	return m
}

func (m *seatMap) addSection(rows []hallRow, layout *eventspec.Layout, look func(holdfast.SeatIndex) seatLook) {
	var box image.Rectangle
	below := image.Pt((m.Box.Min.X+m.Box.Max.X)/2, m.Box.Max.Y+3*seatWidth)
	for i, row := range rows {
		points := row.positions(below.Add(image.Pt(0, i*seatWidth*6/5)))
		out := mapRow{Label: label{row.Label, beforeRow(points)}}
		for position, seat := range row.seats {
			out.Seats = append(out.Seats, mapSeat{look(seat), seat, layout.Label(seat), seatBox(points[position])})
			box = box.Union(seatBox(points[position]))
		}
		m.Rows, box = append(m.Rows, out), box.Union(seatBox(out.Label.Point))
	}
	m.Box = m.Box.Union(box)
	box.Min.Y, box.Max.Y = box.Min.Y-seatWidth, box.Min.Y
	m.addLabel(rows[0].section.Name, box)
}

// positions returns where the row's seats are drawn. A row without coordinates is centred on middle.
func (r hallRow) positions(middle image.Point) (points []image.Point) {
	for _, p := range r.Points {
		points = append(points, pointOf(p))
	}
	if points != nil {
		return points
	}
	x := 0
	for _, seat := range r.SeatList() {
		if x += seatWidth; seat.Aisle {
			x += seatWidth
		}
		points = append(points, image.Pt(x, 0))
	}
	for i := range points {
		points[i] = points[i].Add(middle).Sub(image.Pt((x+seatWidth)/2, 0))
	}
	return points
}

// beforeRow returns the point one seat before the first one.
func beforeRow(points []image.Point) image.Point {
	step := cmp.Or(points[min(1, len(points)-1)].Sub(points[0]), image.Pt(1, 0))
	return points[0].Sub(step.Mul(seatWidth).Div(int(math.Hypot(float64(step.X), float64(step.Y)))))
}

// hallRows returns the rows of all sections, without the seats that were removed during the sale.
func hallRows(spec *eventspec.Spec, layout *eventspec.Layout) []hallRow {
	sections, indexes := make([][]hallRow, len(spec.Sections)), make([][]int, len(spec.Sections))
	for i := range spec.Sections {
		var written []eventspec.Row
		written, indexes[i] = spec.WrittenRows(holdfast.SectionIndex(i))
		for j := range written {
			seats := make([]holdfast.SeatIndex, written[j].Seats)
			sections[i] = append(sections[i], hallRow{&spec.Sections[i], &written[j], seats})
		}
	}
	for seat := range holdfast.SeatIndex(spec.Units()) {
		at, _ := layout.SeatLocation(seat)
		if section := &spec.Sections[at.Section]; !section.General() {
			if position, kept := section.Rows[at.Row].Position(at.Seat); kept && indexes[at.Section][at.Row] >= 0 {
				sections[at.Section][indexes[at.Section][at.Row]].seats[position] = seat
			}
		}
	}
	return slices.Concat(sections...)
}

// splitHall returns all rows as one part if they fit on one map. Otherwise each section has one part or more.
func splitHall(rows []hallRow) (parts [][]hallRow) {
	total, inPart := 0, 0
	for _, row := range rows {
		total += len(row.seats)
	}
	for i, row := range rows {
		inPart += len(row.seats)
		if i == 0 || inPart > mapSeatsMax || total > mapSeatsMax && row.section != rows[i-1].section {
			parts, inPart = append(parts, nil), len(row.seats)
		}
		parts[len(parts)-1] = append(parts[len(parts)-1], row)
	}
	return parts
}

// partWith returns the number of the part of the map that has a seat, or 0.
func partWith(e *view.Event, seat holdfast.SeatIndex) int {
	return max(0, slices.IndexFunc(splitHall(hallRows(&e.Spec, e.Layout)), func(part []hallRow) bool {
		return slices.ContainsFunc(part, func(row hallRow) bool { return slices.Contains(row.seats, seat) })
	}))
}

// markedSeats returns the seats that are marked on a submitted seat map, in ascending order.
func (req *request) markedSeats(layout *eventspec.Layout) (seats []holdfast.SeatIndex, err error) {
	req.PostFormValue("seat") // parses the form
	for _, text := range req.PostForm["seat"] {
		n, err := strconv.ParseUint(text, 10, 31)
		if _, exists := layout.SeatLocation(holdfast.SeatIndex(n)); err != nil || !exists {
			return nil, apierror.Invalid("seat", "the hall has no such seat; nothing was changed")
		}
		seats = append(seats, holdfast.SeatIndex(n))
	}
	slices.Sort(seats)
	return slices.Compact(seats), nil
}
