package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file has the invariants of holds, seats, buyers, orders and events.

// checkHolds checks the id, seats and deadline of each hold and order.
func (c *checker) checkHolds() {
	for slot, h := range c.state.holds.All() {
		if !c.state.hasEvent(h.Event) || !c.state.buyers.Has(h.Buyer) {
			c.require(false, RuleHold, "%s has the invalid event %d or buyer %d", h.ID, h.Event, h.Buyer)
			continue
		}
		e := c.state.events[h.Event]
		if h.ID.IsReservation() { // see checkRenewals
			c.checkHoldUnits(e, slot, h)
			continue
		}
		c.require(c.findHold(h.ID) == slot, RuleIndex, "%s is in slot %d, but the index says %d",
			h.ID, slot, c.findHold(h.ID))
		c.checkHoldUnits(e, slot, h)
		buyer := c.state.buyers.At(h.Buyer)
		c.require(buyer.Event == h.Event, RuleHold, "%s is of event %d, but its buyer of event %d",
			h.ID, h.Event, buyer.Event)
		if h.Deadline != 0 {
			c.require(h.Deadline > c.state.clock, RuleOverdue, "%s should have ended at %d, and the clock is at %d",
				h.ID, h.Deadline, c.state.clock)
		}
		if h.State == holdfast.HoldSold {
			c.require(c.state.orders.Has(h.Order) && c.state.orders.At(h.Order).Hold == slot, RuleHold,
				"%s is sold, but order %d belongs to another hold", h.ID, h.Order)
			c.require(h.Newer == 0 && h.Older == 0, RuleHold,
				"%s is sold, but still in the buyer's list of holds", h.ID)
			continue
		}
		c.require((h.Deadline == 0) == (h.State == holdfast.HoldCancelling), RuleOverdue, "%s is %s with deadline %d",
			h.ID, h.State, h.Deadline)
		c.require(h.Order == 0, RuleHold, "%s is %s, but has order %d", h.ID, h.State, h.Order)
		c.require(h.State == holdfast.HoldHeld || h.Attempt != 0, RuleHold, "%s is %s with payment attempt %d",
			h.ID, h.State, h.Attempt)
	}
}

// checkHoldUnits checks each seat in a hold's linked list of seats. Each seat must point back to this hold, which
// proves that no seat is in two holds.
func (c *checker) checkHoldUnits(e *event, slot holdSlot, h *holdRecord) {
	state, ok := unitStateFor(h.State)
	isEmpty := h.UnitCount == 0 && h.State != holdfast.HoldSold && !c.state.isChangeInPlace(slot)
	c.require(ok && !isEmpty && h.UnitCount <= holdfast.UnitsPerOrderMax,
		RuleHold, "%s is in state %d with %d units", h.ID, h.State, h.UnitCount)
	amount := int64(0)
	seen := []holdfast.SeatIndex(nil)
	unit := h.FirstUnit
	for range h.UnitCount {
		if int(unit) >= e.units.Len() || slices.Contains(seen, unit) {
			c.require(false, RuleOwner, "%s has the invalid next unit %d after %v", h.ID, unit, seen)
			return
		}
		seen = append(seen, unit)
		unitState := e.units.State(unit)
		holder := e.units.Owner(unit)
		if unitState != state || holder != slot {
			c.require(false, RuleOwner,
				"%s in slot %d is %s, but its unit %d is %s with owner %d", h.ID, slot, h.State, unit, unitState, holder)
		}
		amount += e.units.Price(unit)
		unit = e.units.Next(unit)
	}
	c.require(unit == NoSeat, RuleOwner, "%s has the extra unit %d after %v", h.ID, unit, seen)
	c.require(amount == h.Amount, RuleHold, "%s has the amount %d, but its units cost %d", h.ID, h.Amount, amount)
}

// checkUnits recounts all seats and standing tickets, and compares the results with the stored counters and the holds.
func (c *checker) checkUnits() {
	unitsInHolds := make([]uint32, len(c.state.events)) // for each event, the total number of seats in its holds
	for _, h := range c.state.holds.All() {
		if int(h.Event) < len(unitsInHolds) {
			unitsInHolds[h.Event] += uint32(h.UnitCount)
		}
	}
	for e := range c.state.eachEvent {
		count := newRecount(e)
		owned := uint32(0)
		for unit := range holdfast.SeatIndex(e.units.Len()) {
			s := e.units.State(unit)
			holder := e.units.Owner(unit)
			if s >= holdfast.SeatStateCount || (belongsToHold(s) && !e.units.IsMarked(unit)) != (holder != 0) {
				c.require(false, RuleOwner,
					"%s: unit %d is %s with owner %d", e.id, unit, s, holder)
			}
			if s < holdfast.SeatStateCount {
				count.add(&e.units, unit, s)
			}
			if holder != 0 {
				owned++
			}
		}
		c.require(owned == unitsInHolds[e.index], RuleOwner, "%s: %d units have an owner, but its holds have %d units",
			e.id, owned, unitsInHolds[e.index])
		total := e.units.Total()
		c.require(total == count.total, RuleConservation, "%s: counters %v, recount %v", e.id, total, count.total)
		for _, counter := range []struct {
			what          string
			have, recount []seating.Counts
		}{{"sections", e.units.BySection(), count.sections}, {"tiers", e.units.ByTier(), count.tiers}, {"allocations", e.units.ByAllocation(), count.allocations}} {
			c.require(slices.Equal(counter.have, counter.recount), RuleConservation, "%s: %s counters %v, recount %v",
				e.id, counter.what, counter.have, counter.recount)
		}
		limits := e.spec.DayLimits()
		used := limits.Used(e.units.Stock())
		twice := c.ticketsCountedTwice(e, &limits)
		for day, capacity := range limits.Capacity {
			c.require(used[day]-twice[day] <= int(capacity), RuleInventory, "%s: day %d is oversold: %d tickets for a capacity of %d",
				e.id, day, used[day], capacity)
		}
		for _, wrong := range e.units.Check() {
			c.require(false, RuleInventory, "%s: %s", e.id, wrong)
		}
	}
}

// A recount is the set of an event's seat counts, recomputed from scratch.
type recount struct {
	total                        seating.Counts
	sections, tiers, allocations []seating.Counts
}

func newRecount(e *event) *recount {
	return &recount{
		sections: make([]seating.Counts, len(e.spec.Sections)), tiers: make([]seating.Counts, len(e.spec.Tiers)),
		allocations: make([]seating.Counts, len(e.units.ByAllocation())),
	}
}

func (t *recount) add(v *seating.Inventory, unit holdfast.SeatIndex, s holdfast.SeatState) {
	t.total[s]++
	t.sections[v.Section(unit)][s]++
	t.tiers[v.Tier(unit)][s]++
	if !v.IsAddOn(unit) {
		t.allocations[v.Allocation(unit)][s]++
	}
}

// checkBuyers checks each buyer's ticket count and linked list of holds against the hold records.
func (c *checker) checkBuyers() {
	tickets := map[buyerSlot]uint32{}
	unsold := map[buyerSlot]int{}
	for _, h := range c.state.holds.All() {
		if c.state.hasEvent(h.Event) {
			tickets[h.Buyer] += c.state.events[h.Event].ticketCount(h)
		}
		if h.State != holdfast.HoldSold && !h.ID.IsReservation() {
			unsold[h.Buyer]++
		}
	}
	for slot, b := range c.state.buyers.All() {
		if !c.state.hasEvent(b.Event) {
			c.require(false, RuleBuyer, "%s has the invalid event %d", b.ID, b.Event)
			continue
		}
		found := c.findBuyer(c.state.events[b.Event], b.ID)
		c.require(found == slot, RuleIndex, "%s is in slot %d, but the index says %d", b.ID, slot, found)
		c.require(b.Tickets == tickets[slot], RuleBuyer, "%s has %d units, but its holds and orders have %d",
			b.ID, b.Tickets, tickets[slot])
		listed := 0
		newer := holdSlot(0)
		for at := b.NewestHold; at != 0 && listed <= unsold[slot]; listed++ {
			if !c.state.holds.Has(at) || c.state.holds.At(at).Buyer != slot || c.state.holds.At(at).Newer != newer {
				break
			}
			newer = at
			at = c.state.holds.At(at).Older
		}
		c.require(listed == unsold[slot], RuleBuyer, "%s has %d holds, but %d in its list", b.ID, unsold[slot], listed)
	}
}

// checkOrders checks that each order and its hold refer to each other, and that no payment belongs to more than one
// order.
func (c *checker) checkOrders() {
	detailsInUse := map[detailsSlot]bool{}
	for slot, o := range c.state.orders.All() {
		if o.Details != 0 {
			c.require(c.state.orderDetails.Has(o.Details) && !detailsInUse[o.Details], RuleHold,
				"order %d has the totals in slot %d, which are missing or belong to another order", slot, o.Details)
			detailsInUse[o.Details] = true
		}
		c.require(c.state.holds.Has(o.Hold) && c.state.holds.At(o.Hold).Order == slot, RuleHold,
			"order %d has the hold in slot %d, which has another order", slot, o.Hold)
		c.require(o.Kind.Valid(), RuleHold, "order %d has the unknown kind %d", slot, o.Kind)
		if o.hasPaymentRef() {
			found := c.findOrderByPayment(o.ref())
			c.require(found == slot, RulePayment, "payment %q belongs to order %d, but the index says %d",
				o.ref(), slot, found)
		}
	}
	c.require(len(detailsInUse) == c.state.orderDetails.Len(), RuleHold, "%d orders have totals, but there are %d",
		len(detailsInUse), c.state.orderDetails.Len())
}

// checkImages checks that an event of its organization names each stored image.
func (c *checker) checkImages() {
	unused := c.state.images
	for e := range c.state.eachEvent {
		for _, key := range imageKeys(e.spec) {
			unused.Remove(key)
		}
	}
	c.require(unused.Len() == 0, RuleEvent, "%d images belong to no event of their organization", unused.Len())
}

// checkEvents checks that each event's units and state agree with its spec and its holds.
func (c *checker) checkEvents() {
	for i, e := range c.state.events {
		if e == nil {
			continue
		}
		c.require(c.event(e.id) == e && int(e.index) == i, RuleIndex, "%s exists twice, or has a wrong index", e.id)
		c.require(e.units.Len() == e.spec.Units(), RuleEvent, "%s has %d units, but its description has %d",
			e.id, e.units.Len(), e.spec.Units())
		c.require(e.Life.Over == isDue(e.endMs(), c.state.wallMs) && e.topicRecords.areConsistent() && e.topicRecords.withinLimits(), RuleEvent,
			"%s ends at %d, and is over: %t", e.id, e.endMs(), e.Life.Over)
		c.require(!e.Life.Over || e.saleState == holdfast.SaleClosed && e.holdCount == 0, RuleEvent,
			"%s is over, but its sale is %s with %d holds", e.id, e.saleState, e.holdCount)
		c.require(e.saleState <= holdfast.SaleClosed && e.version > 0, RuleEvent, "%s is %s with version %d",
			e.id, e.saleState, e.version)
	}
}

// checkDedupTable checks the deduplication table.
func (c *checker) checkDedupTable() {
	stale, lost := c.state.commandOutcomes.Check(c.state.clock)
	staleRequests, lostRequests := c.state.requestOutcomes.Check(c.state.clock)
	stale = append(stale, staleRequests...)
	lost = append(lost, lostRequests...)
	for _, wrong := range stale {
		c.require(false, RuleDedup, "%s", wrong)
	}
	for _, wrong := range lost {
		c.require(false, RuleIndex, "%s", wrong)
	}
}
