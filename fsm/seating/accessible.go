package seating

import (
	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// Accessible seats are wheelchair spaces and the companion seats beside them. They have their own allocation, which any
// buyer who needs them may request. Other buyers get them only while all other seats in the venue, section or tier are
// sold; held seats do not count, because they may be released. If a sold seat is returned, the accessible seats are
// reserved again.

// released reports whether a zone's accessible seats are currently on general sale.
func (v *Inventory) released(a *Request, c *zone) bool {
	scope := v.geometry.accessible.Release
	if scope == command.ReleaseNever {
		return false
	}
	// Count the non-accessible seats. house: unsold in the venue. part: unsold in c's section or tier. others: all in
	// that section or tier.
	house, part, others := 0, 0, 0
	add := func(z *zone, units, sold int) {
		house += units - sold
		if scope == command.ReleaseSection && z.section == c.section || scope == command.ReleaseTier && z.tier == c.tier {
			part, others = part+units-sold, others+units
		}
	}
	for i := range v.geometry.zones {
		if z := &v.geometry.zones[i]; z.allocation != c.allocation && z.allocation != Extras {
			add(z, int(z.units), int(v.zoneCounts[i][holdfast.Sold]))
		}
	}
	if a.ignoreRemoved {
		for z, units := range v.geometry.removed {
			add(&z, -units, 0)
		}
	}
	if others > 0 {
		return part <= 0
	}
	return house <= 0
}

// mayCrossAllocation reports whether a request may take a unit outside its own allocation. A request for accessible
// seats may take public ones. A public request may take accessible seats once they are released for general sale.
func (v *Inventory) mayCrossAllocation(a *Request, u holdfast.SeatIndex) bool {
	accessible, has := v.geometry.accessible.Allocation, v.geometry.allocation(u)
	switch {
	case accessible == holdfast.Public:
		return false
	case a.Allocation == accessible:
		return has == holdfast.Public
	}
	return a.Allocation == holdfast.Public && has == accessible && v.released(a, &v.geometry.zones[v.geometry.zoneOf(u)])
}

// pickWheelchair picks count seats, front row first: a free wheelchair space and adjacent companion seats. It picks all
// or none, and prefers seats that leave other wheelchair spaces free.
func (v *Inventory) pickWheelchair(units []holdfast.SeatIndex, a *Request, w *command.SeatSelection) []holdfast.SeatIndex {
	g, count := v.geometry, uint32(w.Count)
	best, least, section := uint32(0), count+1, holdfast.AnySection
	from, to := g.zonesFor(a.Allocation, w.Section)
	for c := from; c < to; c++ {
		z := &g.zones[c]
		if least <= count && z.section != section {
			break // an earlier section had a match, and earlier sections are preferred
		}
		if !z.matches(w) {
			continue
		}
		for _, s := range g.order[z.from:z.to] {
			first, wheelchairs := v.wheelchairRun(s, count)
			if wheelchairs < least || wheelchairs == least && least <= count && first < best {
				best, least, section = first, wheelchairs, z.section
			}
		}
	}
	for u := best; u < best+count && least <= count; u++ {
		v.free.clear(u)
		units = append(units, holdfast.SeatIndex(u))
	}
	return units
}

// wheelchairRun searches segment s for count adjacent free seats that include a wheelchair space. It returns the start
// of the first run that uses the fewest such spaces, and their number. If there is no run, wheelchairs is greater than
// count.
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
