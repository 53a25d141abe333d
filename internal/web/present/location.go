package present

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// Location draws where some seats are in the venue. It returns nil if none of them is a numbered seat.
func Location(p *server.PageRequest, seats []holdfast.SeatIndex) *page.Location {
	plan := p.View.Geometry.Plan
	if plan == nil {
		return nil
	}
	var dots, stage []byte
	own := map[int]bool{}
	for _, seat := range seats {
		at, known := p.View.Event.Layout.SeatLocation(seat)
		if !known || int(at.Section) >= len(plan.Sections) {
			continue
		}
		own[int(at.Section)] = true
		for _, row := range plan.Sections[at.Section].Rows {
			if i := slices.Index(row.Indexes, seat); i >= 0 {
				dots = eventcache.AppendPolygon(dots, row.At[i:i+1])
			}
		}
	}
	if dots == nil {
		return nil
	}
	outlines := p.View.Geometry.Outlines
	if outlines == "" { // in a large venue, only the buyer's own sections are drawn
		outlines = eventcache.Outlines(plan, func(section int) bool { return own[section] })
	}
	for _, shape := range plan.Shapes {
		if shape.Stage {
			stage = eventcache.AppendPolygon(stage, shape.Outline)
		}
	}
	box := plan.Box
	return &page.Location{ViewBox: fmt.Sprint(box.Min.X, box.Min.Y, box.Dx(), box.Dy()), Sections: outlines,
		Stage: string(stage), Seats: string(dots)}
}
