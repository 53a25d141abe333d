package seating

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file picks the units for a seat wish, as a series of ordinary selections. The first of the wish's sections that
// has all the tickets wins:
//
//   - A section of seats gives its best available seats, and a general-admission section its first available units.
//   - "Any section" gives the best available seats of the event, or else the units of the first general-admission
//     section that has enough.
//   - A party with wheelchairs gets adjacent accessible seats with exactly the wished number of spaces. If it accepts
//     separate seats, it can instead get each space with one companion seat, and the section's best ordinary seats for
//     the others.
//
// Prices are not known here. The caller keeps to a wish's maximum price with Request.SkippedTiers.

var everywhere = []holdfast.SectionIndex{holdfast.AnySection}

// pickWish appends the units for a wish to p.Units, or returns WishUnmet.
func (p *Picker) pickWish(inv *Inventory, req *Request, wish *command.SeatSelection) holdfast.Outcome {
	sections := wish.Wish.Sections
	if len(sections) == 0 {
		sections = everywhere
	}
	for _, section := range sections {
		sel := command.SeatSelection{Kind: command.SelectBest, Section: section, Tier: holdfast.AnyTier,
			Count: wish.Count, Adjacent: wish.Adjacent}
		if spaces := wish.Wish.Wheelchairs; spaces > 0 {
			if p.pickAccessible(inv, req, sel, spaces) {
				return holdfast.OK
			}
		} else if p.keepIfAll(inv, inv.pickBestOnSale(p.Units, req, &sel), sel.Count) || p.pickStanding(inv, req, &sel) {
			return holdfast.OK
		} else if units, _ := inv.pickBox(p.Units, req, &sel); p.keepIfAll(inv, units, sel.Count) {
			return holdfast.OK
		}
	}
	return holdfast.WishUnmet
}

// keepIfAll takes units, which is p.Units with newly picked units appended. If there are count new ones, it stores them
// and returns true. Otherwise it makes them available to the next search.
func (p *Picker) keepIfAll(inv *Inventory, units []holdfast.SeatIndex, count uint8) bool {
	before := len(p.Units)
	if len(units)-before == int(count) {
		p.Units = units
		return true
	}
	inv.steps += lookupSteps * (len(units) - before)
	inv.treatAsAvailable(units[before:])
	p.Units = units[:before]
	return false
}

// pickStanding picks the units of the first general-admission section in sel.Section that has enough.
func (p *Picker) pickStanding(inv *Inventory, req *Request, sel *command.SeatSelection) bool {
	from, to := inv.geometry.zonesFor(req.Allocation, sel.Section)
	inv.steps += lookupSteps
	for i := from; i < to && !inv.outOfSteps(); i++ {
		inv.steps++
		z := &inv.geometry.zones[i]
		if !z.isGeneralAdmission || req.SkippedTiers.Has(z.tier) {
			continue
		}
		units := inv.pickInSection(p.Units, req, req.Allocation, z.section, uint32(sel.Count))
		if len(units) > len(p.Units) && inv.CheckDays(units, req.CurrentUnits) != holdfast.OK {
			inv.treatAsAvailable(units[len(p.Units):])
		} else if p.keepIfAll(inv, units, sel.Count) {
			return true
		}
	}
	return false
}

// pickAccessible picks the seats of a party that needs the given number of wheelchair spaces.
func (p *Picker) pickAccessible(inv *Inventory, req *Request, sel command.SeatSelection, spaces uint8) bool {
	if p.keepIfAll(inv, inv.pickWheelchair(p.Units, req, &sel, uint32(spaces)), sel.Count) {
		return true
	}
	zones := inv.geometry.zones
	from, to := inv.geometry.zonesFor(req.Allocation, sel.Section)
	for i := from; i < to && !sel.Adjacent && !inv.outOfSteps(); i++ {
		inv.steps++
		if i > from && zones[i].section == zones[i-1].section {
			continue
		}
		sel.Section = zones[i].section
		if p.keepIfAll(inv, inv.pickApart(p.Units, req, sel, spaces), sel.Count) {
			return true
		}
	}
	return false
}

// pickApart appends wheelchair spaces of one section to units, each with a companion seat while the party has people
// left, and then ordinary seats for the others. It stops at the first that it cannot find.
func (inv *Inventory) pickApart(
	units []holdfast.SeatIndex, req *Request, sel command.SeatSelection, spaces uint8,
) []holdfast.SeatIndex {
	others := sel.Count - spaces
	for range spaces {
		before := len(units)
		companions := min(others, 1)
		sel.Count = 1 + companions
		others = others - companions
		if units = inv.pickWheelchair(units, req, &sel, 1); len(units) == before {
			return units
		}
	}
	if req.Ordinary == req.Allocation { // the buyer's code is for accessible seats only
		return units
	}
	sel.Count = others
	return inv.pickBest(units, &Request{Allocation: req.Ordinary, AvoidOrphans: req.avoidsOrphans(),
		SkippedTiers: req.SkippedTiers}, &sel)
}

// HasTogether reports whether some section has count adjacent seats, or standing tickets, of one of the tiers. Their states
// do not matter.
func (inv *Inventory) HasTogether(count uint32, tiers holdfast.TierSet, isWished func(holdfast.SectionIndex) bool) bool {
	g := inv.geometry
	for i := range g.zones {
		z := &g.zones[i]
		if z.allocation == AddOns || !tiers.Has(z.tier) || !isWished(z.section) {
			continue
		}
		for _, s := range g.searchOrder[z.from:z.to] {
			if z.isGeneralAdmission || g.segmentEnd(s)-g.segments[s].first >= count {
				return true
			}
		}
	}
	return false
}
