package page

import (
	"fmt"
	"image"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
)

// This file draws the venue for browsers without JavaScript. With it, map.js draws the same plan.

// venueSectionsMax is the number of sections above which the page lists them without a drawing.
const venueSectionsMax = 100

// venue is a drawing of the venue as SVG.
type venue struct {
	ViewBox          string
	Shapes, Sections []venueArea
}

type venueArea struct {
	Section Section // not set for a shape
	Zones   []venueZone
	Text    string
	image.Point
	FontSize int // 0 if the text does not fit
}

type venueZone struct {
	Tier holdfast.TierIndex
	Path string
}

// newVenue draws the given sections of a plan. It returns nil if there is no plan, or too many sections.
func newVenue(plan *floorplan.Plan, sections []Section) *venue {
	if plan == nil || len(sections) > venueSectionsMax {
		return nil
	}
	box := plan.Box.Inset(-floorplan.SeatPitch)
	v := &venue{ViewBox: fmt.Sprint(box.Min.X, box.Min.Y, box.Dx(), box.Dy())}
	area := func(a floorplan.Area, text string, zones ...floorplan.Zone) venueArea {
		out := venueArea{Text: text, Point: a.Label, FontSize: plan.FontSize(a, text)}
		for _, z := range zones {
			out.Zones = append(out.Zones, venueZone{z.Tier, floorplan.Path(z.Outline)})
		}
		return out
	}
	for _, s := range plan.Shapes {
		v.Shapes = append(v.Shapes, area(s.Area, s.Text, floorplan.Zone{Outline: s.Outline}))
	}
	for _, s := range sections {
		drawn := &plan.Sections[s.Index]
		out := area(drawn.Area, s.Name, drawn.Zones...)
		out.Section = s
		v.Sections = append(v.Sections, out)
	}
	return v
}
