package seating

import (
	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// Accessible seats are wheelchair spaces and the companion seats beside them. They are reserved for buyers who ask for
// them. They go on general sale only when all ordinary seats are sold (not merely held) in the venue, section or tier,
// depending on the event's setting. If an ordinary seat becomes free again, they are reserved again.

// released reports whether a zone's accessible seats are currently on general sale.
func (v *Inventory) released(req *Request, c *zone) bool {
	scope := v.geometry.accessible.Release
	if scope == command.ReleaseNever {
		return false
	}
	// Count the ordinary (not accessible) seats. unsoldInHall is the number unsold in the whole venue, and part is the number
	// unsold in c's section or tier. ordinarySeats is the total number in that section or tier.
	unsoldInHall, part, ordinarySeats := 0, 0, 0
	add := func(z *zone, units, sold int) {
		unsoldInHall += units - sold
		if scope == command.ReleaseSection && z.section == c.section || scope == command.ReleaseTier && z.tier == c.tier {
			part, ordinarySeats = part+units-sold, ordinarySeats+units
		}
	}
	for i := range v.geometry.zones {
		if z := &v.geometry.zones[i]; z.allocation != c.allocation && z.allocation != Extras {
			add(z, int(z.units), int(v.zoneCounts[i][holdfast.Sold]))
		}
	}
	if req.ignoreRemoved {
		for z, units := range v.geometry.removed {
			add(&z, -units, 0)
		}
	}
	if ordinarySeats > 0 {
		return part <= 0
	}
	return unsoldInHall <= 0
}

// mayCrossAllocation reports whether a request may take a unit outside its own allocation. A request for accessible
// seats may take public ones. A public request may take accessible seats once they are released for general sale.
func (v *Inventory) mayCrossAllocation(req *Request, u holdfast.SeatIndex) bool {
	accessible, has := v.geometry.accessible.Allocation, v.geometry.allocation(u)
	switch {
	case accessible == holdfast.Public:
		return false
	case req.Allocation == accessible:
		return has == holdfast.Public
	}
	return req.Allocation == holdfast.Public && has == accessible && v.released(req, &v.geometry.zones[v.geometry.zoneOf(u)])
}

// pickWheelchair picks count seats, front row first: a free wheelchair space and adjacent companion seats. It picks all
// or none, and prefers seats that leave other wheelchair spaces free.
func (v *Inventory) pickWheelchair(units []holdfast.SeatIndex, req *Request, sel *command.SeatSelection) []holdfast.SeatIndex {
	g, count := v.geometry, uint32(sel.Count)
	best, minLength, section := uint32(0), count+1, holdfast.AnySection
	from, to := g.zonesFor(req.Allocation, sel.Section)
	for c := from; c < to; c++ {
		z := &g.zones[c]
		if minLength <= count && z.section != section {
			break // an earlier section had a match, and earlier sections are preferred
		}
		if !z.matches(sel) {
			continue
		}
		for _, s := range g.order[z.from:z.to] {
			first, wheelchairs := v.wheelchairRun(s, count)
			if wheelchairs < minLength || wheelchairs == minLength && minLength <= count && first < best {
				best, minLength, section = first, wheelchairs, z.section
			}
		}
	}
	for u := best; u < best+count && minLength <= count; u++ {
		v.free.clear(u)
		units = append(units, holdfast.SeatIndex(u))
	}
	return units
}

// wheelchairRun searches row segment s for count adjacent free seats that include at least one wheelchair space, but as
// few as possible. It returns the first of these seats and the number of wheelchair spaces among them. If nothing is
// found, it returns wheelchairs > count.
func (v *Inventory) wheelchairRun(s, count uint32) (first, wheelchairs uint32) {
	wheelchairs = count + 1
	end := v.geometry.segmentEnd(s)
	for u := v.geometry.segments[s].first; u+count <= end; u++ {
		n := uint32(0)
		for i := u; i < u+count; i++ {
			if !v.free.has(i) {
				n = count + 1
				break
			}
			if v.geometry.wheelchairs.has(i) {
				n++
			}
		}
		if n > 0 && n < wheelchairs {
			first, wheelchairs = u, n
		}
	}
	return first, wheelchairs
}
