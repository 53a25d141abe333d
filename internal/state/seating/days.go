package seating

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file keeps the tickets of a festival within the capacity of its days: see eventspec.DayLimits. The places in use
// follow from the tiers' counters, so there is nothing more to keep in step.

// SetReturned records whether a ticket with this unit waits for its resale. Snapshots do not store this.
func (inv *Inventory) SetReturned(u holdfast.SeatIndex, returned bool) {
	switch at, found := slices.BinarySearch(inv.returned, u); {
	case returned && !found:
		inv.returned = slices.Insert(inv.returned, at, u)
	case !returned && found:
		inv.returned = slices.Delete(inv.returned, at, at+1)
	}
}

// AvailableReturned returns the units that wait for their resale, and are available.
func (inv *Inventory) AvailableReturned() (units []holdfast.SeatIndex) {
	for _, u := range inv.returned {
		if inv.State(u) == holdfast.Available {
			units = append(units, u)
		}
	}
	return units
}

func (inv *Inventory) isReturned(u holdfast.SeatIndex) bool {
	_, found := slices.BinarySearch(inv.returned, u)
	return found
}

// HasDayLimits reports whether some day of the event has a capacity.
func (inv *Inventory) HasDayLimits() bool { return inv.geometry.days.Any() }

// Stock returns the counts of each tier, as buyers of the public sale see them.
func (inv *Inventory) Stock() []eventspec.TierStock {
	g := inv.geometry
	stock := make([]eventspec.TierStock, g.tierCount)
	for tier := range stock {
		stock[tier].Taken = int(inv.TakenInTier(holdfast.TierIndex(tier)))
	}
	for i := range g.zones {
		z := &g.zones[i]
		switch available := int(inv.zoneCounts[i][holdfast.Available]); {
		case z.allocation == holdfast.Public:
			stock[z.tier].Unsold += available
		case g.reserves(z.allocation):
			stock[z.tier].Reserved += available
		}
	}
	for _, u := range inv.returned {
		n := &stock[inv.Tier(u)]
		switch isAvailable := inv.State(u) == holdfast.Available; {
		case inv.IsTaken(u):
		case isAvailable && inv.Allocation(u) == holdfast.Public:
			n.Returned++
		case isAvailable && g.reserves(inv.Allocation(u)):
			n.Reserved--
			n.Withheld++
		default:
			n.Withheld++
		}
	}
	return stock
}

// reserves reports whether the units that are sold as part of an allocation keep their days for its buyers. Those of the
// public sale do not, even while a presale keeps them back.
func (g *geometry) reserves(soldAs holdfast.AllocationIndex) bool {
	return soldAs != holdfast.Public && int(soldAs) <= g.specAllocationCount
}

// Sellable is OnSale without the unsold units of ended tiers, and without those for which the days have no room.
func (inv *Inventory) Sellable(ended holdfast.TierSet) Counts {
	g := inv.geometry
	counts := inv.OnSale()
	if inv.HasDayLimits() {
		counts[holdfast.Available] = uint32(g.days.Availability(inv.Stock(), ended).Total.Tickets)
		return counts
	}
	for i := 0; ended != 0 && i < len(g.zones); i++ {
		if z := &g.zones[i]; ended.Has(z.tier) && inv.isOnSale(z) {
			counts[holdfast.Available] -= inv.zoneCounts[i][holdfast.Available]
		}
	}
	return counts
}

// CheckDays returns OK if the days have room for a hold or order to exchange the units current for next. Otherwise it
// returns NotEnough if they would once other buyers' holds end, and else SoldOut. Units of an allocation need room among
// those in use. Others also leave room for all that the allocations have not sold.
func (inv *Inventory) CheckDays(next, current []holdfast.SeatIndex) holdfast.Outcome {
	g := inv.geometry
	limits := &g.days
	if !limits.Any() {
		return holdfast.OK
	}
	inv.steps += len(g.zones) + holdfast.DaysMax*len(limits.Days) + len(inv.returned)
	var added, heldByOthers byDay
	for i := range g.zones {
		counts := &inv.zoneCounts[i]
		heldByOthers.add(g, &g.zones[i], int(counts[holdfast.Held]+counts[holdfast.Paying]))
	}
	for _, u := range next {
		if !inv.IsTaken(u) && !inv.isReturned(u) {
			added.add(g, &g.zones[g.zoneOf(u)], 1)
		}
	}
	for _, u := range current {
		if inv.IsTaken(u) && !inv.isReturned(u) && !slices.Contains(next, u) {
			added.add(g, &g.zones[g.zoneOf(u)], -1)
		}
		if inv.IsTaken(u) && inv.State(u) != holdfast.Sold {
			heldByOthers.add(g, &g.zones[g.zoneOf(u)], -1)
		}
	}
	stock := inv.Stock()
	used := limits.Used(stock)
	room := limits.Room(stock)
	outcome := holdfast.OK
	for day, capacity := range limits.Capacity {
		for _, n := range [...]struct{ added, room, heldByOthers int }{
			{added.all[day], int(capacity) - used[day], heldByOthers.all[day]},
			{added.unreserved[day], room[day], heldByOthers.unreserved[day]},
		} {
			switch excess := n.added - n.room; {
			case n.added <= 0 || excess <= 0:
			case excess > n.heldByOthers:
				return holdfast.SoldOut
			default:
				outcome = holdfast.NotEnough
			}
		}
	}
	return outcome
}

// byDay counts units on each day that has a capacity: all of them, and those outside the allocations.
type byDay struct{ all, unreserved [holdfast.DaysMax]int }

func (n *byDay) add(g *geometry, z *zone, units int) {
	if units == 0 {
		return
	}
	for day := range g.days.Days[z.tier].All() {
		n.all[day] += units
		if !g.reserves(z.allocation) {
			n.unreserved[day] += units
		}
	}
}

// addsEnded reports whether the units add one whose days are over to the request's hold.
func (inv *Inventory) addsEnded(units []holdfast.SeatIndex, req *Request) bool {
	return slices.ContainsFunc(units, func(u holdfast.SeatIndex) bool {
		return req.EndedTiers.Has(inv.Tier(u)) && !slices.Contains(req.CurrentUnits, u)
	})
}

// pickReturned appends up to count available places of a section that wait for their resale. They come first in an event with
// day limits, because the days may have room for no others.
func (inv *Inventory) pickReturned(
	units []holdfast.SeatIndex, a holdfast.AllocationIndex, s holdfast.SectionIndex, count uint32,
) []holdfast.SeatIndex {
	inv.steps += len(inv.returned)
	for _, u := range inv.returned {
		if count > 0 && inv.available.has(uint32(u)) && inv.Section(u) == s && inv.Allocation(u) == a {
			inv.available.clear(uint32(u))
			units = append(units, u)
			count--
		}
	}
	return units
}

// Availability returns what staff can still sell at a Unix time in milliseconds, from the public sale and the allocations
// together, and how much of that each allocation has. counts are those of VisibleCounts.
func (inv *Inventory) Availability(spec *eventspec.Spec, tiers, allocations []holdfast.Counts, nowMs int64) (
	all eventspec.Availability, byAllocation []int) {
	stock := inv.Stock()
	kept := make([]eventspec.TierStock, len(stock)) // as the allocations' buyers see it
	for _, u := range inv.returned {
		if inv.State(u) == holdfast.Available && inv.geometry.reserves(inv.Allocation(u)) {
			kept[inv.Tier(u)].Returned++
		}
	}
	for tier, n := range stock {
		kept[tier].Unsold = n.Reserved + kept[tier].Returned
		kept[tier].Taken = n.Taken + n.Returned + n.Withheld - kept[tier].Returned
		stock[tier].Unsold = tiers[tier].Available - kept[tier].Unsold
	}
	all = spec.Availability(stock, nowMs)
	reserved := spec.Availability(kept, nowMs)
	for i, n := range allocations {
		limit := all.Total.Tickets
		if soldAs := inv.geometry.soldAs; soldAs == nil && i > 0 || soldAs != nil && inv.geometry.reserves(soldAs[i]) {
			limit = reserved.Total.Tickets
		}
		byAllocation = append(byAllocation, min(n.Available, limit))
	}
	add := func(to *eventspec.Available, more eventspec.Available) {
		if more.Tickets > 0 {
			*to = eventspec.Available{Tickets: to.Tickets + more.Tickets}
		}
	}
	add(&all.Total, reserved.Total)
	for tier := range all.Tiers {
		add(&all.Tiers[tier], reserved.Tiers[tier])
	}
	return all, byAllocation
}
