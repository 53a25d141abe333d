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
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// seatMap is a form control for marking numbered seats, drawn by the template "seatmap". Each seat is a checkbox, which
// request.markedSeats reads. It works without JavaScript; seatmap.js adds dragging, whole rows and the arrow keys.
type seatMap struct {
	drawing // its Box, shapes and labels
	Rows    []mapRow
	// Parts names the parts of a seating plan that is too large for one map. Their links set the query parameter "part".
	Parts []string
	Part  int
	Date  string // if set, the links also set the query parameter "date"
}

type mapRow struct {
	Section string
	Label   label
	Seats   []mapSeat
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

// seatingPlanRow is a row with its section.
type seatingPlanRow struct {
	section *floorplan.Section
	*floorplan.Row
}

// newSeatMap draws the seating plan, or the part that the request names. It has no Rows if the seating plan has only standing room.
func (req *request) newSeatMap(
	spec *eventspec.Spec, layout *eventspec.Layout, look func(holdfast.SeatIndex) seatLook,
) (*seatMap, error) {
	var plan *floorplan.Plan
	if err := req.draw(spec, func() { plan = floorplan.New(spec, layout) }); err != nil {
		return nil, err
	}
	m := &seatMap{}
	parts := splitSeatingPlan(seatingPlanRows(plan))
	if len(parts) == 0 {
		return m, nil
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
	} else {
		m.addShapes(plan)
	}
	for len(rows) > 0 {
		n := slices.IndexFunc(rows, func(r seatingPlanRow) bool { return r.section != rows[0].section })
		if n < 0 {
			n = len(rows)
		}
		m.addSection(rows[:n], layout, look)
		rows = rows[n:]
	}
	m.Box = m.Box.Inset(-seatWidth / 2)
	return m, nil
}

func (m *seatMap) addSection(rows []seatingPlanRow, layout *eventspec.Layout, look func(holdfast.SeatIndex) seatLook) {
	var box image.Rectangle
	for _, row := range rows {
		out := mapRow{Section: row.section.Name, Label: label{Text: row.Label, Point: beforeRow(row.At)}}
		for position, seat := range row.Indexes {
			out.Seats = append(out.Seats, mapSeat{look(seat), seat, layout.Label(seat), seatBox(row.At[position])})
			box = box.Union(seatBox(row.At[position]))
		}
		m.Rows = append(m.Rows, out)
		box = box.Union(seatBox(out.Label.Point))
	}
	m.Box = m.Box.Union(box)
	box.Max.Y = box.Min.Y
	box.Min.Y -= seatWidth
	m.Labels = append(m.Labels, label{Text: rows[0].section.Name, Point: box.Min.Add(box.Max).Div(2)})
	m.Box = m.Box.Union(box)
}

// beforeRow returns the point one seat before the first one.
func beforeRow(points []image.Point) image.Point {
	step := cmp.Or(points[min(1, len(points)-1)].Sub(points[0]), image.Pt(1, 0))
	return points[0].Sub(step.Mul(seatWidth).Div(int(math.Hypot(float64(step.X), float64(step.Y)))))
}

// seatingPlanRows returns the rows of all sections.
func seatingPlanRows(plan *floorplan.Plan) (rows []seatingPlanRow) {
	for i := range plan.Sections {
		for j := range plan.Sections[i].Rows {
			rows = append(rows, seatingPlanRow{&plan.Sections[i], &plan.Sections[i].Rows[j]})
		}
	}
	return rows
}

// splitSeatingPlan returns all rows as one part if they fit on one map. Otherwise each section has one part or more.
func splitSeatingPlan(rows []seatingPlanRow) (parts [][]seatingPlanRow) {
	total := 0
	inPart := 0
	for _, row := range rows {
		total += len(row.Indexes)
	}
	for i, row := range rows {
		inPart += len(row.Indexes)
		if i == 0 || inPart > mapSeatsMax || total > mapSeatsMax && row.section != rows[i-1].section {
			parts = append(parts, nil)
			inPart = len(row.Indexes)
		}
		parts[len(parts)-1] = append(parts[len(parts)-1], row)
	}
	return parts
}

// partWith returns the number of the part of the map that has a seat, or 0.
func partWith(e *view.Event, seat holdfast.SeatIndex) int {
	return max(0, slices.IndexFunc(splitSeatingPlan(seatingPlanRows(floorplan.New(&e.Spec, e.Layout))), func(part []seatingPlanRow) bool {
		return slices.ContainsFunc(part, func(row seatingPlanRow) bool { return slices.Contains(row.Indexes, seat) })
	}))
}

// markedSeats returns the seats that are marked on a submitted seat map, in ascending order.
func (req *request) markedSeats(layout *eventspec.Layout) (seats []holdfast.SeatIndex, err error) {
	req.PostFormValue("seat") // parses the form
	for _, text := range req.PostForm["seat"] {
		n, err := strconv.ParseUint(text, 10, 31)
		if _, exists := layout.SeatLocation(holdfast.SeatIndex(n)); err != nil || !exists {
			return nil, apierror.Invalid("seat", "the seating plan has no such seat; nothing was changed")
		}
		seats = append(seats, holdfast.SeatIndex(n))
	}
	slices.Sort(seats)
	return slices.Compact(seats), nil
}
