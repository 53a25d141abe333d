package present

import (
	"fmt"
	"image"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// locationCornersMax limits the drawing of a venue. In a larger one, only the buyer's own sections are drawn.
const locationCornersMax = 1500

// Location draws where some seats are in the venue. It returns nil if none of them is a numbered seat.
func Location(p *server.PageRequest, seats []holdfast.SeatIndex) *page.Location {
	plan := p.View.Geometry.Plan
	if plan == nil {
		return nil
	}
	var dots, outlines, stage []byte
	own := map[int]bool{}
	for _, seat := range seats {
		at, known := p.View.Event.Layout.SeatLocation(seat)
		if !known || int(at.Section) >= len(plan.Sections) {
			continue
		}
		own[int(at.Section)] = true
		for _, row := range plan.Sections[at.Section].Rows {
			if i := slices.Index(row.Indexes, seat); i >= 0 {
				dots = appendPolygon(dots, row.At[i:i+1])
			}
		}
	}
	if dots == nil {
		return nil
	}
	corners := 0
	for _, section := range plan.Sections {
		corners += len(section.Outline)
	}
	for i, section := range plan.Sections {
		if corners <= locationCornersMax || own[i] {
			outlines = appendPolygon(outlines, section.Outline)
		}
	}
	for _, shape := range plan.Shapes {
		if shape.Stage {
			stage = appendPolygon(stage, shape.Outline)
		}
	}
	box := plan.Box
	return &page.Location{ViewBox: fmt.Sprint(box.Min.X, box.Min.Y, box.Dx(), box.Dy()), Sections: string(outlines),
		Stage: string(stage), Seats: string(dots)}
}

func appendPolygon(path []byte, corners []image.Point) []byte {
	if len(corners) == 0 {
		return path
	}
	path = append(path, 'M')
	for _, corner := range corners {
		path = append(strconv.AppendInt(path, int64(corner.X), 10), ' ')
		path = append(strconv.AppendInt(path, int64(corner.Y), 10), ' ')
	}
	return append(path, 'Z')
}
