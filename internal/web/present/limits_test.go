package present

import (
	"image"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

func TestTheLocationInALargeVenueHasOnlyTheOwnSection(t *testing.T) {
	rows := []eventspec.Row{{Label: "A", First: 1, Seats: 2}}
	spec := eventspec.Spec{Tiers: make([]eventspec.Tier, 1), Sections: []eventspec.Section{
		{Name: "Left", Tier: eventspec.TierOf(0), Rows: rows},
		{Name: "Right", Tier: eventspec.TierOf(0), Rows: rows},
	}}
	layout := spec.FreshLayout()
	plan := floorplan.New(&spec, layout)
	p := &server.PageRequest{}
	p.View.Event = &view.Event{Layout: layout}
	other := &plan.Sections[0]
	own := &plan.Sections[1]
	ownPath := string(eventcache.AppendPolygon(nil, own.Outline))
	sections := func() string {
		p.View.Geometry = &eventcache.Geometry{Plan: plan, Outlines: eventcache.VenueOutlines(plan)}
		return string(Location(p, own.Rows[0].Indexes).Sections)
	}

	other.Outline = make([]image.Point, eventcache.OutlineCornersMax-len(own.Outline))
	if got := sections(); got != `<path d="`+string(eventcache.AppendPolygon(nil, other.Outline))+ownPath+`"/>` {
		t.Errorf("at the limit, the sections are %.100q, want both", got)
	}
	other.Outline = append(other.Outline, image.Point{})
	if got := sections(); got != `<path d="`+ownPath+`"/>` {
		t.Errorf("beyond the limit, the sections are %.100q, want %q", got, ownPath)
	}
}
