package planeditor

// This file opens templates and uploaded plans.

import (
	"embed"
	"errors"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/venue"
)

//go:embed templates
var templates embed.FS

// Template returns the drawing of a file in the folder templates, by its name without the extension.
func Template(name string) (*Drawing, error) {
	text, err := templates.ReadFile("templates/" + name + ".yaml")
	if err != nil {
		return nil, errors.New("there is no such template")
	}
	d, _, err := Import(venue.YAML, text, "")
	if err == nil {
		d.ByStage = true
	}
	return d, err
}

// GrowthBytesMax is the memory for the seats that Import or Change can make of a few bytes.
const GrowthBytesMax = SeatsMax * 200

// ImportBytes estimates the memory that Import needs.
func ImportBytes(data []byte) int64 {
	return venue.ConvertBytes(data) + eventfile.ParseBytes(data) + GrowthBytesMax
}

// Import returns the drawing of a file, and what the import has dropped or guessed. The arguments are those of venue.Convert.
// No section of the drawing continues a stored one, unless it has its name.
func Import(format string, data []byte, encoding string) (d *Drawing, warnings []string, err error) {
	text, warnings, err := venue.Convert(format, data, encoding)
	if err != nil {
		return nil, nil, err
	}
	plan, err := eventfile.ParsePlan("the plan", text)
	if err != nil {
		return nil, nil, err
	}
	if err := validate(&plan.Spec); err != nil {
		return nil, nil, err
	}
	if d, err = Open(&plan.Spec); err != nil {
		return nil, nil, err
	}
	for i := range d.Items {
		d.Items[i].Was = ""
	}
	d.EachSeat(func(_ eventspec.SeatName, marks *Marks) { *marks = marks.with(BlockChanged, *marks&Blocked != 0) })
	return d, warnings, nil
}
