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

func (inv *Inventory) isReturned(u holdfast.SeatIndex) bool {
	_, found := slices.BinarySearch(inv.returned, u)
	return found
}

// HasDayLimits reports whether some day of the event has a capacity.
func (inv *Inventory) HasDayLimits() bool { return inv.geometry.days.Any() }

// Stock returns the counts of each tier on which the days' places depend.
func (inv *Inventory) Stock() []eventspec.TierStock {
	stock := make([]eventspec.TierStock, inv.geometry.tierCount)
	for tier := range stock {
		stock[tier].Taken = int(inv.TakenInTier(holdfast.TierIndex(tier)))
	}
	from, to := inv.geometry.zonesFor(holdfast.Public, holdfast.AnySection)
	for i := from; i < to; i++ {
		stock[inv.geometry.zones[i].tier].Free += int(inv.zoneCounts[i][holdfast.Free])
	}
	for _, u := range inv.returned {
		switch {
		case inv.IsTaken(u):
		case inv.State(u) == holdfast.Free && inv.Allocation(u) == holdfast.Public:
			stock[inv.Tier(u)].Returned++
		default:
			stock[inv.Tier(u)].Withheld++
		}
	}
	return stock
}

// Sellable is OnSale without the free units for which the days have no room.
func (inv *Inventory) Sellable() Counts {
	counts := inv.OnSale()
	if inv.HasDayLimits() {
		_, blocked := inv.geometry.days.Available(inv.Stock())
		counts[holdfast.Free] -= uint32(blocked)
	}
	return counts
}

// CheckDays returns OK if the days have room for a hold or order to exchange the units current for next. Otherwise it
// returns NotEnough if they would once other buyers' holds end, and else SoldOut.
func (inv *Inventory) CheckDays(next, current []holdfast.SeatIndex) holdfast.Outcome {
	limits := &inv.geometry.days
	if !limits.Any() {
		return holdfast.OK
	}
	inv.steps += len(inv.geometry.zones) + holdfast.DaysMax*len(limits.Days) + len(inv.returned)
	var added, heldByOthers [holdfast.DaysMax]int
	count := func(byDay *[holdfast.DaysMax]int, tier holdfast.TierIndex, n int) {
		for day := range limits.Days[tier].All() {
			byDay[day] += n
		}
	}
	for tier, counts := range inv.sums.byTier {
		count(&heldByOthers, holdfast.TierIndex(tier), int(counts[holdfast.Held]+counts[holdfast.Paying]))
	}
	for _, u := range next {
		if !inv.IsTaken(u) && !inv.isReturned(u) {
			count(&added, inv.Tier(u), 1)
		}
	}
	for _, u := range current {
		if inv.IsTaken(u) && !inv.isReturned(u) && !slices.Contains(next, u) {
			count(&added, inv.Tier(u), -1)
		}
		if inv.IsTaken(u) && inv.State(u) != holdfast.Sold {
			count(&heldByOthers, inv.Tier(u), -1)
		}
	}
	used := limits.Used(inv.Stock())
	outcome := holdfast.OK
	for day, capacity := range limits.Capacity {
		switch excess := used[day] + added[day] - int(capacity); {
		case added[day] <= 0 || excess <= 0:
		case excess > heldByOthers[day]:
			return holdfast.SoldOut
		default:
			outcome = holdfast.NotEnough
		}
	}
	return outcome
}

// addsEnded reports whether the units add one whose days are over to the request's hold.
func (inv *Inventory) addsEnded(units []holdfast.SeatIndex, req *Request) bool {
	return slices.ContainsFunc(units, func(u holdfast.SeatIndex) bool {
		return req.EndedTiers.Has(inv.Tier(u)) && !slices.Contains(req.CurrentUnits, u)
	})
}

// pickReturned appends up to count free places of a section that wait for their resale. They come first in an event with
// day limits, because the days may have room for no others.
func (inv *Inventory) pickReturned(
	units []holdfast.SeatIndex, a holdfast.AllocationIndex, s holdfast.SectionIndex, count uint32,
) []holdfast.SeatIndex {
	inv.steps += len(inv.returned)
	for _, u := range inv.returned {
		if count > 0 && inv.free.has(uint32(u)) && inv.Section(u) == s && inv.Allocation(u) == a {
			inv.free.clear(uint32(u))
			units = append(units, u)
			count--
		}
	}
	return units
}

// limitByDays lowers the free counts of VisibleCounts to what the days have room for.
func (inv *Inventory) limitByDays(spec *eventspec.Spec, total *Counts, bySection, byTier, byAllocation []Counts) {
	stock := inv.Stock()
	_, blockedInPublic := inv.geometry.days.Available(stock)
	for tier := range byTier {
		stock[tier].Free = int(byTier[tier][holdfast.Free]) // with those of allocations
	}
	available, blocked := inv.geometry.days.Available(stock)
	total[holdfast.Free] -= uint32(blocked)
	for tier := range byTier {
		byTier[tier][holdfast.Free] = uint32(available[tier])
	}
	byAllocation[holdfast.Public][holdfast.Free] -= min(uint32(blockedInPublic), byAllocation[holdfast.Public][holdfast.Free])
	for i := range byAllocation {
		byAllocation[i][holdfast.Free] = min(byAllocation[i][holdfast.Free], total[holdfast.Free])
	}
	for i := range bySection {
		free := &bySection[i][holdfast.Free]
		*free = min(*free, byTier[spec.Sections[i].Tier.Index()][holdfast.Free])
	}
}
