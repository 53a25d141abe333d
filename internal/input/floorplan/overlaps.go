package floorplan

import "github.com/holdfast-db/holdfast/fsm/eventspec"

// Distances between two seats, in the tenths of eventspec.Point.
const (
	HidingDistance   = 100 // one seat hides the other
	TouchingDistance = 190
)

// overlapSeatsMax limits the memory of Overlaps. Further seats are only compared with these.
const overlapSeatsMax = 150_000

// Overlaps finds seats at almost the same point, with a grid whose cells are Distance wide.
type Overlaps struct {
	Distance int32 // 0 means HidingDistance

	cells    map[eventspec.Point]placedSeat // the first seat in each
	sections int32
}

type placedSeat struct {
	at      eventspec.Point
	section int32
}

// Add adds the next section, and calls found for each of its seats that is too near to an earlier one. other is the section
// of that seat, counted from 0 in the order of the calls.
func (o *Overlaps) Add(section *eventspec.Section, found func(row *eventspec.Row, at eventspec.Point, other int)) {
	if o.cells == nil {
		o.cells = map[eventspec.Point]placedSeat{}
	}
	if o.Distance == 0 {
		o.Distance = HidingDistance
	}
	for i := range section.Rows {
		for _, at := range section.Rows[i].Points {
			// Division rounds towards 0, so negative positions would make the cells at 0 twice as wide.
			cell := eventspec.Point{X: (at.X + eventspec.CoordinateMax) / o.Distance, Y: (at.Y + eventspec.CoordinateMax) / o.Distance}
			if other, isNear := o.near(at, cell); isNear {
				found(&section.Rows[i], at, int(other.section))
			} else if _, isTaken := o.cells[cell]; !isTaken && len(o.cells) < overlapSeatsMax {
				o.cells[cell] = placedSeat{at, o.sections}
			}
		}
	}
	o.sections++
}

func (o *Overlaps) near(at, cell eventspec.Point) (placedSeat, bool) {
	for i := range int32(9) {
		other, ok := o.cells[eventspec.Point{X: cell.X + i%3 - 1, Y: cell.Y + i/3 - 1}]
		dx := int64(other.at.X - at.X)
		dy := int64(other.at.Y - at.Y)
		if ok && dx*dx+dy*dy < int64(o.Distance)*int64(o.Distance) {
			return other, true
		}
	}
	return placedSeat{}, false
}
