package seating

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// Accessible seats are wheelchair spaces and the companion seats beside them. They have their own allocation, and are
// reserved for buyers who ask for them. They go on general sale only while the ordinary seats are sold: see
// eventspec.Accessible.Released.

// isOnGeneralSale reports whether the given wheelchair spaces and companion seats are currently on sale to everyone.
func (inv *Inventory) isOnGeneralSale(z *zone) bool {
	s := &inv.sums
	return inv.geometry.accessible.Released(s.ordinary.Public(), s.ordinaryBySection[z.section].Public(),
		s.ordinaryByTier[z.tier].Public())
}

// releasesAccessible reports whether the zone's seats must be sold before accessible seats go on general sale. Those are
// the public seats, and the seats in no allocation if the current phase does not sell them.
func (g *geometry) releasesAccessible(z *zone) bool {
	if g.accessible.Allocation == holdfast.Public {
		return false
	}
	return z.allocation == holdfast.Public || g.soldAs != nil && z.allocation == g.soldAs[holdfast.Public]
}

// MayTake reports whether a request for seats of the allocation may take the seat, if it is available.
func (inv *Inventory) MayTake(allocation holdfast.AllocationIndex, u holdfast.SeatIndex) bool {
	return inv.geometry.allocation(u) == allocation || inv.mayCrossAllocation(allocation, u)
}

// mayCrossAllocation reports whether a request may take a unit outside its own allocation. A request for accessible
// seats may take public ones. A public request may take accessible seats while those are on general sale.
func (inv *Inventory) mayCrossAllocation(allocation holdfast.AllocationIndex, u holdfast.SeatIndex) bool {
	switch accessible := inv.geometry.accessible.Allocation; {
	case accessible == holdfast.Public: // the event has no accessible seats
		return false
	case allocation == accessible:
		return inv.geometry.allocation(u) == holdfast.Public
	}
	return allocation == holdfast.Public && inv.IsReleased(u)
}

// Access returns whether a unit is a wheelchair space, a companion seat, or neither.
func (inv *Inventory) Access(u holdfast.SeatIndex) eventspec.SeatAccess {
	switch g := inv.geometry; {
	case g.accessible.Allocation == holdfast.Public || g.allocation(u) != g.accessible.Allocation:
		return eventspec.OrdinarySeat
	case g.wheelchairs.has(uint32(u)):
		return eventspec.WheelchairSpace
	}
	return eventspec.CompanionSeat
}

// IsReleased reports whether a unit is a wheelchair space or companion seat that anyone may buy now.
func (inv *Inventory) IsReleased(u holdfast.SeatIndex) bool {
	return inv.Access(u) != eventspec.OrdinarySeat && inv.isOnGeneralSale(&inv.geometry.zones[inv.geometry.zoneOf(u)])
}

// OnSale returns the number of seats in each state that a buyer without a code can get: the public ones, and the
// accessible ones that are on general sale.
func (inv *Inventory) OnSale() Counts {
	g := inv.geometry
	sum := inv.sums.public
	if g.accessible.Allocation == holdfast.Public {
		return sum
	}
	from, to := g.zonesFor(g.accessible.Allocation, holdfast.AnySection)
	for i := from; i < to; i++ {
		if inv.isOnGeneralSale(&g.zones[i]) {
			sum.add(&inv.zoneCounts[i])
		}
	}
	return sum
}

// isOnSale reports whether OnSale counts the zone.
func (inv *Inventory) isOnSale(z *zone) bool {
	return z.allocation == holdfast.Public || z.allocation == inv.geometry.accessible.Allocation && inv.isOnGeneralSale(z)
}

// HasReleasedSeats reports whether some available accessible seats are on general sale.
func (inv *Inventory) HasReleasedSeats() bool {
	return inv.OnSale()[holdfast.Available] > inv.sums.public[holdfast.Available]
}

// anySpaces asks pickWheelchair for at least one wheelchair space.
const anySpaces = 0

// pickWheelchair finds sel.Count adjacent available seats that include a wheelchair space, and appends them to units. If
// there are no such seats, it appends nothing. It uses the first section that has a match. Within that section it picks
// the match with the fewest wheelchair spaces; on a tie, the one nearest the front. Unless spaces is anySpaces, a
// match has exactly that many.
func (inv *Inventory) pickWheelchair(
	units []holdfast.SeatIndex, req *Request, sel *command.SeatSelection, spaces uint32,
) []holdfast.SeatIndex {
	g := inv.geometry
	count := uint32(sel.Count)
	// fewestWheelchairs starts at the impossible value count+1, which means that no seats have been found yet.
	bestFirst := uint32(0)
	fewestWheelchairs := count + 1
	bestSection := holdfast.AnySection
	from, to := g.zonesFor(req.Allocation, sel.Section)
	inv.steps += lookupSteps
	for i := from; i < to && !inv.outOfSteps(); i++ {
		z := &g.zones[i]
		inv.steps += zoneSteps
		if fewestWheelchairs <= count && z.section != bestSection {
			break // an earlier section had a match, and earlier sections are preferred
		}
		if !z.matches(sel) || req.SkippedTiers.Has(z.tier) {
			continue
		}
		for _, s := range g.searchOrder[z.from:z.to] {
			if inv.outOfSteps() {
				break
			}
			first, wheelchairs := inv.wheelchairRun(s, count, spaces)
			if wheelchairs < fewestWheelchairs ||
				wheelchairs == fewestWheelchairs && fewestWheelchairs <= count && first < bestFirst {
				bestFirst = first
				fewestWheelchairs = wheelchairs
				bestSection = z.section
			}
		}
	}
	for u := bestFirst; u < bestFirst+count && fewestWheelchairs <= count; u++ {
		inv.available.clear(u)
		units = append(units, holdfast.SeatIndex(u))
	}
	return units
}

// wheelchairRun searches one stretch of a row (segment s) for count adjacent available seats that include a wheelchair
// space. It prefers the group with the fewest wheelchair spaces, and returns that group's first seat and its number of
// wheelchair spaces. If there is no such group, it returns wheelchairs = count+1.
func (inv *Inventory) wheelchairRun(s, count, spaces uint32) (first, wheelchairs uint32) {
	wheelchairs = count + 1
	end := inv.geometry.segmentEnd(s)
	inv.steps += runSteps
	for u := inv.geometry.segments[s].first; u+count <= end; u++ {
		n := uint32(0)
		for i := u; i < u+count; i++ {
			inv.steps++
			if !inv.available.has(i) {
				n = count + 1
				break
			}
			if inv.geometry.wheelchairs.has(i) {
				n++
			}
		}
		if n > 0 && n < wheelchairs && (spaces == anySpaces || n == spaces) {
			first = u
			wheelchairs = n
		}
	}
	return first, wheelchairs
}
