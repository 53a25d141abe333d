package eventfile

import (
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
)

// Overlaps returns a sentence about the seats that lie on others in the drawing, or "" if there are none.
func Overlaps(spec *eventspec.Spec) string {
	var o overlaps
	for i := range spec.Sections {
		o.add(&spec.Sections[i])
	}
	return o.String()
}

// overlaps counts such seats, section by section.
type overlaps struct {
	finder   floorplan.Overlaps
	sections []string
	count    int
	example  string
}

func (o *overlaps) add(section *eventspec.Section) {
	o.sections = append(o.sections, section.Name)
	o.finder.Add(section, func(row *eventspec.Row, _ eventspec.Point, other int) {
		if o.count == 0 {
			o.example = fmt.Sprintf("row %s of section %q on section %q", row.Label, section.Name, o.sections[other])
		}
		o.count++
	})
}

func (o *overlaps) String() string {
	if o.count == 0 {
		return ""
	}
	return fmt.Sprintf("seats overlap others on the seat map (%d), such as %s: move them apart in the plan's file", o.count, o.example)
}
