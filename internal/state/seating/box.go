package seating

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// A box is a section that is sold only whole: a request gets all of its seats that are not blocked, or none. The search for
// adjacent seats passes over boxes. If it finds nothing, a free box of exactly the wanted size is taken instead.

// findBoxes lists the units of each box.
func (g *geometry) findBoxes(spec *eventspec.Spec) {
	for _, r := range g.rows {
		if !spec.Sections[r.section].Whole {
			continue
		}
		if g.boxes == nil {
			g.boxes = make([][]holdfast.SeatIndex, len(spec.Sections))
		}
		for u := range uint32(r.count) {
			g.boxes[r.section] = append(g.boxes[r.section], holdfast.SeatIndex(r.first+u))
		}
	}
}

func (g *geometry) isBox(s holdfast.SectionIndex) bool { return g.boxes != nil && g.boxes[s] != nil }

// IsInBox reports whether a unit is a seat of a box.
func (inv *Inventory) IsInBox(u holdfast.SeatIndex) bool {
	return inv.geometry.boxes != nil && inv.geometry.isBox(inv.geometry.section(u))
}

// splitsBox reports whether the units have some seats of a box, but not all.
func (inv *Inventory) splitsBox(units []holdfast.SeatIndex) bool {
	checked := holdfast.AnySection
	for _, u := range units {
		section := inv.geometry.section(u)
		if section == checked {
			continue
		}
		checked = section
		for _, other := range inv.geometry.boxes[section] {
			inv.steps += len(units)
			if inv.State(other) != holdfast.Blocked && !slices.Contains(units, other) {
				return true
			}
		}
	}
	return false
}

// pickBox appends the seats of the first free box that matches a selection and has its size. If it appends nothing, hasOtherSize
// says whether only the size was wrong.
func (inv *Inventory) pickBox(
	units []holdfast.SeatIndex, req *Request, sel *command.SeatSelection,
) (_ []holdfast.SeatIndex, hasOtherSize bool) {
	for section, box := range inv.geometry.boxes {
		if box == nil || sel.Section != holdfast.AnySection && int(sel.Section) != section {
			continue
		}
		inv.steps += lookupSteps * len(box)
		if inv.outOfSteps() {
			break
		}
		withBox := inv.appendFreeBox(units, box, req, sel.Tier)
		if size := len(withBox) - len(units); size == int(sel.Count) {
			inv.treatAsTaken(withBox[len(units):])
			return withBox, false
		} else if size > 0 {
			hasOtherSize = true
		}
	}
	return units, hasOtherSize
}

// appendFreeBox appends the seats of a box if the request can have them all, and otherwise nothing.
func (inv *Inventory) appendFreeBox(units, box []holdfast.SeatIndex, req *Request, tier holdfast.TierIndex) []holdfast.SeatIndex {
	before := len(units)
	for _, u := range box {
		switch has := inv.Tier(u); {
		case inv.State(u) == holdfast.Blocked:
		case !inv.available.has(uint32(u)), !inv.MayTake(req.Allocation, u), req.SkippedTiers.Has(has),
			tier != holdfast.AnyTier && tier != has:
			return units[:before]
		default:
			units = append(units, u)
		}
	}
	return units
}

// hasOnlyBoxes reports whether a selection asks for a box, by its section or its tier.
func (inv *Inventory) hasOnlyBoxes(req *Request, sel *command.SeatSelection) bool {
	g := inv.geometry
	from, to := g.zonesFor(req.Allocation, sel.Section)
	inv.steps += zoneSteps * (to - from)
	return !slices.ContainsFunc(g.zones[from:to], func(z zone) bool { return z.matches(sel) && !g.isBox(z.section) })
}
