package eventfile

import (
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// Overlaps returns a sentence about the seats that lie on others in the drawing, or "" if there are none.
func Overlaps(spec *eventspec.Spec) string {
	var o overlaps
	for i := range spec.Sections {
		o.add(&spec.Sections[i])
	}
	return o.String()
}

const (
	// overlapDistance is in tenths. Neighbouring seats are 250 apart, and one that is nearer than this hides the other.
	overlapDistance = 100
	// overlapSeatsMax limits the memory. Further seats are only compared with these.
	overlapSeatsMax = 150_000
)

// overlaps finds seats at almost the same point, with a grid whose cells are overlapDistance wide.
type overlaps struct {
	cells    map[eventspec.Point]placedSeat // the first seat in each
	sections []string
	count    int
	example  string
}

type placedSeat struct {
	at      eventspec.Point
	section int32
}

func (o *overlaps) add(section *eventspec.Section) {
	if o.cells == nil {
		o.cells = map[eventspec.Point]placedSeat{}
	}
	o.sections = append(o.sections, section.Name)
	for i := range section.Rows {
		for _, at := range section.Rows[i].Points {
			cell := eventspec.Point{X: at.X / overlapDistance, Y: at.Y / overlapDistance}
			other, found := o.near(at, cell)
			if _, isTaken := o.cells[cell]; !found && !isTaken && len(o.cells) < overlapSeatsMax {
				o.cells[cell] = placedSeat{at, int32(len(o.sections) - 1)}
			}
			if found && o.count == 0 {
				o.example = fmt.Sprintf("row %s of section %q on section %q", section.Rows[i].Label, section.Name, o.sections[other.section])
			}
			if found {
				o.count++
			}
		}
	}
}

func (o *overlaps) near(at, cell eventspec.Point) (placedSeat, bool) {
	for i := range int32(9) {
		other, ok := o.cells[eventspec.Point{X: cell.X + i%3 - 1, Y: cell.Y + i/3 - 1}]
		dx := int64(other.at.X - at.X)
		dy := int64(other.at.Y - at.Y)
		if ok && dx*dx+dy*dy < overlapDistance*overlapDistance {
			return other, true
		}
	}
	return placedSeat{}, false
}

func (o *overlaps) String() string {
	if o.count == 0 {
		return ""
	}
	return fmt.Sprintf("seats overlap others on the seat map (%d), such as %s: move them apart in the plan's file", o.count, o.example)
}
