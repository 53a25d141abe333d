package seating

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

// Accessible seats are wheelchair spaces and the companion seats beside them. They have their own allocation, and are
// reserved for buyers who ask for them. They go on general sale only while all ordinary seats are sold (not merely
// held). The event's spec says which ordinary seats count: those of the whole venue, of the same section, or of the
// same tier.

// isOnGeneralSale reports whether the given wheelchair spaces and companion seats are currently on sale to everyone.
func (inv *Inventory) isOnGeneralSale(accessibleZone *zone) bool {
	scope := inv.geometry.accessible.Release
	if scope == eventspec.ReleaseNever {
		return false
	}
	// Count the ordinary (not accessible) seats. "In scope" means in the same section or tier as accessibleZone,
	// depending on the event's setting.
	unsoldInVenue, unsoldInScope, totalInScope := 0, 0, 0
	countSeats := func(z *zone, units, sold int) {
		unsoldInVenue += units - sold
		if scope == eventspec.ReleaseSection && z.section == accessibleZone.section || scope == eventspec.ReleaseTier && z.tier == accessibleZone.tier {
			unsoldInScope, totalInScope = unsoldInScope+units-sold, totalInScope+units
		}
	}
	for i := range inv.geometry.zones {
		if z := &inv.geometry.zones[i]; z.allocation != accessibleZone.allocation && z.allocation != Extras {
			countSeats(z, int(z.unitCount), int(inv.zoneCounts[i][holdfast.Sold]))
		}
	}
	for z, units := range inv.geometry.removedUnits {
		countSeats(&z, -units, 0) // subtract them: the loop above counted them as unsold
	}
	if totalInScope > 0 {
		return unsoldInScope <= 0
	}
	// Release the accessible seats once all ordinary seats in the venue are sold. This applies if the event is set up
	// that way, or if this section or tier has no ordinary seats.
	return unsoldInVenue <= 0
}

// mayCrossAllocation reports whether a request may take a unit outside its own allocation. A request for accessible
// seats may take public ones. A public request may take accessible seats while those are on general sale.
func (inv *Inventory) mayCrossAllocation(req *Request, u holdfast.SeatIndex) bool {
	accessible, unitAllocation := inv.geometry.accessible.Allocation, inv.geometry.allocation(u)
	switch {
	case accessible == holdfast.Public: // the event has no accessible seats
		return false
	case req.Allocation == accessible:
		return unitAllocation == holdfast.Public
	}
	return req.Allocation == holdfast.Public && unitAllocation == accessible && inv.isOnGeneralSale(&inv.geometry.zones[inv.geometry.zoneOf(u)])
}

// pickWheelchair finds sel.Count adjacent free seats that include a wheelchair space, and appends them to units. If
// there are no such seats, it appends nothing. It uses the first section that has a match. Within that section it picks
// the match with the fewest wheelchair spaces; on a tie, the one nearest the front.
func (inv *Inventory) pickWheelchair(units []holdfast.SeatIndex, req *Request, sel *command.SeatSelection) []holdfast.SeatIndex {
	g, count := inv.geometry, uint32(sel.Count)
	// fewestWheelchairs starts at the impossible value count+1, which means that no seats have been found yet.
	bestFirst, fewestWheelchairs, bestSection := uint32(0), count+1, holdfast.AnySection
	from, to := g.zonesFor(req.Allocation, sel.Section)
	for i := from; i < to; i++ {
		z := &g.zones[i]
		if fewestWheelchairs <= count && z.section != bestSection {
			break // an earlier section had a match, and earlier sections are preferred
		}
		if !z.matches(sel) {
			continue
		}
		for _, s := range g.searchOrder[z.from:z.to] {
			first, wheelchairs := inv.wheelchairRun(s, count)
			if wheelchairs < fewestWheelchairs || wheelchairs == fewestWheelchairs && fewestWheelchairs <= count && first < bestFirst {
				bestFirst, fewestWheelchairs, bestSection = first, wheelchairs, z.section
			}
		}
	}
	for u := bestFirst; u < bestFirst+count && fewestWheelchairs <= count; u++ {
		inv.free.clear(u)
		units = append(units, holdfast.SeatIndex(u))
	}
	return units
}

// wheelchairRun searches one stretch of a row (segment s) for count adjacent free seats that include a wheelchair
// space. It prefers the group with the fewest wheelchair spaces, and returns that group's first seat and its number of
// wheelchair spaces. If there is no such group, it returns wheelchairs = count+1.
func (inv *Inventory) wheelchairRun(s, count uint32) (first, wheelchairs uint32) {
	wheelchairs = count + 1
	end := inv.geometry.segmentEnd(s)
	for u := inv.geometry.segments[s].first; u+count <= end; u++ {
		n := uint32(0)
		for i := u; i < u+count; i++ {
			if !inv.free.has(i) {
				n = count + 1
				break
			}
			if inv.geometry.wheelchairs.has(i) {
				n++
			}
		}
		if n > 0 && n < wheelchairs {
			first, wheelchairs = u, n
		}
	}
	return first, wheelchairs
}
