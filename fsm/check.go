package fsm

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/seating"
)

// Violation is a broken invariant. Rule is its name, which tests and the fault injection compare.
type Violation struct {
	Rule   string
	Detail string
}

func (v Violation) String() string { return v.Rule + ": " + v.Detail }

// The rules that Check verifies. Numbered rules are the invariants of docs/invariants.md, to the extent that they can
// be checked within one shard.
const (
	RuleOwner        = "I1 one owner"               // each taken unit belongs to one hold, in a matching state
	RuleConservation = "I2 conservation"            // the counters equal a recount
	RuleOverdue      = "I4 time-boxed"              // no deadline is in the past
	RuleDedup        = "I7 memory within validity"  // the deduplication table has only outcomes of valid ids
	RulePayment      = "I8 one order a payment"     // a payment reference belongs to one order
	RuleMoney        = "I8 money equals seats"      // every ledger adds up, and the states of order and payment fit together
	RuleOutbox       = "outbox"                     // the outbox has exactly the effects that the payments' states need
	RulePromo        = "promotion uses"             // the uses of promotion codes are counted correctly
	RuleCodes        = "access code uses"           // each use of a code has its hold or order, and is counted
	RulePerson       = "known while needed"         // personal data is deleted with its hold
	RuleHold         = "hold record"                // amount, count and state of each hold fit its units, event and order
	RuleBuyer        = "buyer record"               // units and holds of each buyer are those in the hold records
	RuleEvent        = "event record"               // rules, prices and counts of an event fit its description and holds
	RuleIndex        = "index equals records"       // every record is found by its key; the indexes have nothing else
	RuleWheel        = "wheel equals records"       // the timing wheel has exactly the holds and orders with a deadline
	RuleInventory    = "inventory equals its units" // the index of free units equals a recomputed one
)

// violationsMax limits how many violations Check returns, because one bug can cause many.
const violationsMax = 100

// Check recomputes everything that can be computed from the records, and returns the differences. It takes about 0.1 s
// for a million units.
func (m *Machine) Check() []Violation {
	c := &checker{Machine: m}
	c.checkHolds()
	c.checkUnits()
	c.checkBuyers()
	c.checkOrders()
	c.checkPayments()
	c.checkEvents()
	c.checkDedupTable()
	c.checkQueues()
	for _, wrong := range c.state.codes.Check(func(id holdfast.HoldID) bool {
		slot := c.findHold(id)
		return slot != 0 && c.state.holds.At(slot).UsesCode
	}) {
		c.require(false, RuleCodes, "%s", wrong)
	}
	return c.found
}

type checker struct {
	*Machine
	found []Violation
}

// require reports a violation unless ok.
func (c *checker) require(ok bool, rule, format string, args ...any) {
	if !ok && len(c.found) < violationsMax {
		c.found = append(c.found, Violation{rule, fmt.Sprintf(format, args...)})
	}
}

// checkHolds checks the id, units and deadline of each hold and order.
func (c *checker) checkHolds() {
	timed := 0
	for slot, h := range c.state.holds.All() {
		if int(h.Event) >= len(c.state.events) || !c.state.buyers.Has(h.Buyer) {
			c.require(false, RuleHold, "%s has the invalid event %d or buyer %d", h.ID, h.Event, h.Buyer)
			continue
		}
		e := c.state.events[h.Event]
		c.require(c.findHold(h.ID) == slot, RuleIndex, "%s is in slot %d, but the index says %d", h.ID, slot, c.findHold(h.ID))
		c.checkChain(e, slot, h)
		buyer := c.state.buyers.At(h.Buyer)
		c.require(buyer.Event == h.Event, RuleHold, "%s is of event %d, but its buyer of event %d", h.ID, h.Event, buyer.Event)
		if h.Deadline != 0 {
			timed++
			c.require(h.Deadline > c.state.clock, RuleOverdue, "%s should have ended at %d, and the clock is at %d", h.ID, h.Deadline, c.state.clock)
			c.require(c.deadlines.Has(slot) && c.deadlines.Deadline(slot) == h.Deadline, RuleWheel, "%s has the deadline %d, but the wheel has another or none", h.ID, h.Deadline)
		}
		if h.State == holdfast.HoldSold {
			c.require(c.state.orders.Has(h.Order) && c.state.orders.At(h.Order).Hold == slot, RuleHold, "%s is sold, but order %d belongs to another hold", h.ID, h.Order)
			c.require(h.Newer == 0 && h.Older == 0, RuleHold, "%s is sold, but still in the buyer's list of holds", h.ID)
			continue
		}
		c.require((h.Deadline == 0) == (h.State == holdfast.HoldCancelling), RuleOverdue, "%s is %s with deadline %d", h.ID, h.State, h.Deadline)
		c.require(h.Order == 0, RuleHold, "%s is %s, but has order %d", h.ID, h.State, h.Order)
		c.require(h.State == holdfast.HoldOpen || h.Attempt != 0, RuleHold, "%s is %s with payment attempt %d", h.ID, h.State, h.Attempt)
	}
	c.require(c.byHold.Len() == c.state.holds.Len(), RuleIndex, "%d holds and orders, but %d in the index", c.state.holds.Len(), c.byHold.Len())
	c.require(c.deadlines.Len() == timed, RuleWheel, "%d holds and orders with a deadline, but %d in the wheel", timed, c.deadlines.Len())
}

// checkChain follows the linked list of a hold's units and checks them. Each unit stores the slot of its hold, so no
// unit can be in two lists.
func (c *checker) checkChain(e *event, slot uint32, h *holdRecord) {
	state, ok := unitState(h.State)
	c.require(ok && (h.Count > 0 || h.State == holdfast.HoldSold) && h.Count <= holdfast.UnitsPerHoldMax, RuleHold, "%s is in state %d with %d units", h.ID, h.State, h.Count)
	if int(h.Prices) >= len(e.prices) {
		c.require(false, RuleHold, "%s has price list %d of %d", h.ID, h.Prices, len(e.prices))
		return
	}
	amount, seen, unit := int64(0), []holdfast.SeatIndex(nil), h.First
	for range h.Count {
		if int(unit) >= e.units.Len() || slices.Contains(seen, unit) {
			c.require(false, RuleOwner, "%s has the invalid next unit %d after %v", h.ID, unit, seen)
			return
		}
		seen = append(seen, unit)
		is, holder := e.units.State(unit), e.units.Owner(unit)
		c.require(is == state && holder == slot, RuleOwner, "%s in slot %d is %s, but its unit %d is %s with owner %d", h.ID, slot, h.State, unit, is, holder)
		amount += e.unitPrice(h.Prices, unit)
		unit = e.units.Next(unit)
	}
	c.require(unit == NoSeat, RuleOwner, "%s has the extra unit %d after %v", h.ID, unit, seen)
	c.require(amount == h.Amount, RuleHold, "%s has the amount %d, but its units cost %d", h.ID, h.Amount, amount)
}

// unitState returns the state that the units of a hold must have.
func unitState(h holdfast.HoldState) (s holdfast.SeatState, ok bool) {
	switch h {
	case holdfast.HoldOpen:
		return holdfast.Held, true
	case holdfast.HoldPaying, holdfast.HoldClosing, holdfast.HoldCancelling:
		return holdfast.Paying, true
	case holdfast.HoldSold:
		return holdfast.Sold, true
	}
	return 0, false
}

// checkUnits recounts all units by state and owner.
func (c *checker) checkUnits() {
	inChains := make([]uint32, len(c.state.events)) // units of all holds, by event
	for _, h := range c.state.holds.All() {
		if int(h.Event) < len(inChains) {
			inChains[h.Event] += uint32(h.Count)
		}
	}
	for _, e := range c.state.events {
		count := newRecount(e)
		owned := uint32(0)
		for unit := range holdfast.SeatIndex(e.units.Len()) {
			s, holder := e.units.State(unit), e.units.Owner(unit)
			c.require(s < holdfast.SeatStates && belongsToHold(s) == (holder != 0), RuleOwner, "%s: unit %d is %s with owner %d", e.id, unit, s, holder)
			if s < holdfast.SeatStates {
				count.add(&e.units, unit, s)
			}
			if holder != 0 {
				owned++
			}
		}
		c.require(owned == inChains[e.index], RuleOwner, "%s: %d units have an owner, but its holds have %d units", e.id, owned, inChains[e.index])
		view := e.view()
		c.require(view.Total == count.total, RuleConservation, "%s: counters %v, recount %v", e.id, view.Total, count.total)
		for _, kept := range []struct {
			what          string
			have, recount []seating.Counts
		}{{"sections", view.Sections, count.sections}, {"tiers", view.Tiers, count.tiers}, {"allocations", e.units.ByAllocation(), count.allocations}} {
			c.require(slices.Equal(kept.have, kept.recount), RuleConservation, "%s: %s counters %v, recount %v", e.id, kept.what, kept.have, kept.recount)
		}
		for _, wrong := range e.units.Check() {
			c.require(false, RuleInventory, "%s: %s", e.id, wrong)
		}
	}
}

// recount holds an event's unit counts, recomputed from scratch.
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
	if !v.IsExtra(unit) {
		t.allocations[v.Allocation(unit)][s]++
	}
}

// checkBuyers recounts the units of each buyer and follows the list of holds.
func (c *checker) checkBuyers() {
	units, live, orders := map[uint32]uint32{}, map[uint32]int{}, map[uint32]uint32{} // keyed by the buyer's slot
	for _, h := range c.state.holds.All() {
		if int(h.Event) < len(c.state.events) {
			units[h.Buyer] += c.state.events[h.Event].tickets(h)
		}
		if h.State != holdfast.HoldSold {
			live[h.Buyer]++
		} else {
			orders[h.Buyer]++
		}
	}
	for slot, b := range c.state.buyers.All() {
		if int(b.Event) >= len(c.state.events) {
			c.require(false, RuleBuyer, "%s has the invalid event %d", b.ID, b.Event)
			continue
		}
		found := c.findBuyer(c.state.events[b.Event], b.ID)
		c.require(found == slot, RuleIndex, "%s is in slot %d, but the index says %d", b.ID, slot, found)
		c.require(b.Units == units[slot], RuleBuyer, "%s has %d units, but its holds and orders have %d", b.ID, b.Units, units[slot])
		c.require(c.orderCounts.get(slot) == orders[slot], RuleBuyer, "%s has %d orders, but the counter says %d", b.ID, orders[slot], c.orderCounts.get(slot))
		chained, newer := 0, uint32(0)
		for at := b.NewestHold; at != 0 && chained <= live[slot]; chained++ {
			if !c.state.holds.Has(at) || c.state.holds.At(at).Buyer != slot || c.state.holds.At(at).Newer != newer {
				break
			}
			newer, at = at, c.state.holds.At(at).Older
		}
		c.require(chained == live[slot], RuleBuyer, "%s has %d holds, but %d in its list", b.ID, live[slot], chained)
	}
	c.require(c.byBuyer.Len() == c.state.buyers.Len(), RuleIndex, "%d buyers, but %d in the index", c.state.buyers.Len(), c.byBuyer.Len())
}

// checkOrders checks that each order has its hold, and each payment at most one order.
func (c *checker) checkOrders() {
	paid, billed := 0, map[uint32]bool{}
	for slot, o := range c.state.orders.All() {
		if o.Totals != 0 {
			c.require(c.state.totals.Has(o.Totals) && !billed[o.Totals], RuleHold, "order %d has the totals in slot %d, which are missing or belong to another order", slot, o.Totals)
			billed[o.Totals] = true
		}
		c.require(c.state.holds.Has(o.Hold) && c.state.holds.At(o.Hold).Order == slot, RuleHold, "order %d has the hold in slot %d, which has another order", slot, o.Hold)
		c.require(o.Kind >= command.SoldByPayment && o.Kind <= command.SoldByInvoice, RuleHold, "order %d has the unknown kind %d", slot, o.Kind)
		if o.Kind == command.SoldByPayment {
			paid++
			found := c.findOrderByPayment(o.ref())
			c.require(found == slot, RulePayment, "payment %q belongs to order %d, but the index says %d", o.ref(), slot, found)
		}
	}
	c.require(len(billed) == c.state.totals.Len(), RuleHold, "%d orders have totals, but there are %d", len(billed), c.state.totals.Len())
	c.require(c.byPayment.Len() == paid, RuleIndex, "%d paid orders, but %d payments in the index", paid, c.byPayment.Len())
}

// checkEvents checks each event against its description.
func (c *checker) checkEvents() {
	holds, orders := make([]uint32, len(c.state.events)), make([]uint32, len(c.state.events))
	for _, h := range c.state.holds.All() {
		switch {
		case int(h.Event) >= len(holds):
		case h.State == holdfast.HoldSold:
			orders[h.Event]++
		default:
			holds[h.Event]++
		}
	}
	for i, e := range c.state.events {
		place, ok := c.eventIndex[e.id]
		c.require(ok && int(place) == i && e.index == place, RuleIndex, "%s has the index %d, but the map says %d", e.id, i, place)
		c.require(e.units.Len() == e.spec.Units(), RuleEvent, "%s has %d units, but its description has %d", e.id, e.units.Len(), e.spec.Units())
		rules, _ := e.spec.RulesIn(e.phase)
		c.require(e.rules == rules.WithDefaults() && e.checkout.Mode == e.spec.Checkout.Mode, RuleEvent, "%s has the wrong rules %v", e.id, e.rules)
		c.require(int(e.currentPrices) < len(e.prices) && slices.Equal(e.prices[e.currentPrices], e.spec.NormalPrices()), RuleEvent, "%s uses price list %d of %v", e.id, e.currentPrices, e.prices)
		c.require(e.holds == holds[i] && e.orders == orders[i], RuleEvent, "%s counts %d holds and %d orders, but there are %d and %d", e.id, e.holds, e.orders, holds[i], orders[i])
		c.require(e.sale <= holdfast.SaleClosed && e.version > 0, RuleEvent, "%s is %s with version %d", e.id, e.sale, e.version)
	}
	c.require(len(c.eventIndex) == len(c.state.events), RuleIndex, "%d events, but %d in the map", len(c.state.events), len(c.eventIndex))
}

// checkDedupTable checks the deduplication table.
func (c *checker) checkDedupTable() {
	stale, lost := c.state.outcomes.Check(c.state.clock)
	staleRequests, lostRequests := c.state.requests.Check(c.state.clock)
	stale, lost = append(stale, staleRequests...), append(lost, lostRequests...)
	for _, wrong := range stale {
		c.require(false, RuleDedup, "%s", wrong)
	}
	for _, wrong := range lost {
		c.require(false, RuleIndex, "%s", wrong)
	}
}

// The queue rules that Check verifies.
const (
	RuleQueue    = "I9 fair queue"               // the draw can be recomputed, and the numbers of entries add up
	RuleSession  = "sessions equal records"      // the timing wheel has exactly the sessions without a hold
	RuleWaitlist = "waiting list equals records" // each waitlist entry is in the list once, in the order of the queue
)

// checkQueues checks every queue and the queue entry of every buyer.
func (c *checker) checkQueues() {
	tallies := make([]queueRecount, len(c.state.events))
	for i := range tallies {
		tallies[i].numbers = map[holdfast.QueueNumber]bool{}
	}
	for slot, b := range c.state.buyers.All() {
		if int(b.Event) < len(tallies) {
			c.checkQueueEntry(slot, b, &tallies[b.Event])
		}
	}
	waiting := 0
	for i, e := range c.state.events {
		c.require(e.needsSession == e.queueSpec.Enabled && e.phase == e.spec.PhaseAt(c.state.wallMs), RuleEvent, "%s requires a session: %t", e.id, e.needsSession)
		c.checkWaitlist(e)
		waiting += len(e.waitlist)
		if e.queue == nil {
			continue
		}
		c.checkDraw(e)
		l, t := e.queue, &tallies[i]
		c.require(l.counts == t.counts && l.idleSessions == t.idleSessions, RuleQueue, "%s counts the entries %v and %d idle sessions, recount %v and %d", e.id, l.counts, l.idleSessions, t.counts, t.idleSessions)
		known := l.purged
		for _, n := range l.counts {
			known += n
		}
		c.require(known <= l.joined, RuleQueue, "%s has %d entries, but knows the state of %d", e.id, l.joined, known)
		sum := uint32(0)
		for _, n := range l.countEntries(l.expectedArrivals(c.state.clock, e.queueRules().CallMs)) {
			sum += n
		}
		c.require(sum == l.joined, RuleQueue, "%s has %d entries, but the counts by state add up to %d", e.id, l.joined, sum)
		c.require(!l.changed && !e.offersDue, RuleQueue, "%s has an unpublished change", e.id)
	}
	c.require(waiting == c.state.waitlist.Len(), RuleWaitlist, "%d waitlist entries, but %d in the lists", c.state.waitlist.Len(), waiting)
	browsing := uint32(0)
	for i := range tallies {
		browsing += tallies[i].idleSessions
	}
	c.require(c.idleSessions.Len() == int(browsing), RuleSession, "%d sessions without a hold, but %d in the wheel", browsing, c.idleSessions.Len())
}

// queueRecount holds an event's queue entry counts, recomputed from scratch.
type queueRecount struct {
	counts       [holdfast.QueueEntryStates]uint32
	idleSessions uint32
	numbers      map[holdfast.QueueNumber]bool
}

// checkQueueEntry checks the queue entry of one buyer.
func (c *checker) checkQueueEntry(slot uint32, b *buyerRecord, t *queueRecount) {
	e := c.state.events[b.Event]
	c.require(b.Waitlist == 0 || c.state.waitlist.Has(b.Waitlist) && c.state.waitlist.At(b.Waitlist).Buyer == slot, RuleWaitlist, "%s has the invalid waitlist entry %d", b.ID, b.Waitlist)
	state, ok := b.queueState()
	if !ok {
		c.require(b.SessionEnds == 0 && b.IdleEnds == 0, RuleQueue, "%s has no queue entry, but a session", b.ID)
		return
	}
	if e.queue == nil || state >= holdfast.EntryPurged {
		c.require(false, RuleQueue, "%s is %s, but the event has no queue", b.ID, state)
		return
	}
	t.counts[state]++
	c.require(uint32(b.Number) < e.queue.joined && !t.numbers[b.Number], RuleQueue, "%s has the entry %d of %d, which is invalid or used twice", b.ID, b.Number, e.queue.joined)
	t.numbers[b.Number] = true
	c.require(b.Position < max(e.queue.tail, 1), RuleQueue, "%s has position %d, but the queue ends at %d", b.ID, b.Position, e.queue.tail)
	looks := state == holdfast.EntryAdmitted && b.NewestHold == 0
	if looks {
		t.idleSessions++
		c.require(b.sessionDeadline() > c.state.clock, RuleOverdue, "the session of %s should have ended at %d, and the clock is at %d", b.ID, b.sessionDeadline(), c.state.clock)
	}
	c.require(c.idleSessions.Has(slot) == looks && (!looks || c.idleSessions.Deadline(slot) <= b.sessionDeadline()), RuleSession, "the session of %s, %s, ends at %d, but the wheel has another time or none", b.ID, state, b.sessionDeadline())
	c.require(state == holdfast.EntryAdmitted || b.SessionEnds == 0 && b.IdleEnds == 0, RuleSession, "%s is %s, but has a session", b.ID, state)
	c.require(state != holdfast.EntryOffered || b.NewestHold != 0, RuleQueue, "%s has an offer without a hold", b.ID)
}

// checkDraw recomputes the draw of a queue and compares the results.
func (c *checker) checkDraw(e *event) {
	l := e.queue
	issued, chain := uint32(0), draw.Start(e.id)
	for i := range uint32(l.headers.Len()) {
		h := l.headers.At(i)
		c.require(uint32(h.Base) == issued && h.Count > 0, RuleQueue, "%s: header %d has %d entries from %d, expected from %d", e.id, i, h.Count, h.Base, issued)
		if !l.frozen || issued < l.cohort {
			chain = draw.Extend(chain, h)
		}
		issued += h.Count
	}
	c.require(issued == l.joined && l.headers.Len() <= holdfast.JoinBatchesMax, RuleQueue, "%s has %d entries, but its %d headers have %d", e.id, l.joined, l.headers.Len(), issued)
	c.require(chain == l.chain && l.cohort <= issued, RuleQueue, "%s: the hash chain of the %d participants differs", e.id, l.cohort)
	c.require(l.commitment == draw.Commitment(e.id, l.secret), RuleQueue, "%s: the commitment does not fit the secret", e.id)
	if l.drawn {
		c.require(l.seed == draw.Seed(l.secret, l.chain, l.cohort, l.beaconRound()), RuleQueue, "%s was drawn from another seed", e.id)
	}
	drawn := l.drawn
	c.require((l.state != holdfast.QueueDrawn || drawn) && (l.state >= holdfast.QueueDrawn || !drawn) && (l.state <= holdfast.QueueOpen) == !l.frozen || l.state == holdfast.QueueOver,
		RuleQueue, "%s has a queue in state %s, frozen at %d, drawn at %d", e.id, l.state, l.frozenMs, l.drawnMs)
	c.require(l.calledUpTo <= l.tail && uint32(l.tail) >= l.joined && (drawn || l.calledUpTo == 0), RuleQueue, "%s has called %d of %d positions for %d entries", e.id, l.calledUpTo, l.tail, l.joined)
	before := l.history.expiredBefore
	for i, call := range l.history.calls {
		c.require(call.endPosition > before, RuleQueue, "%s: call %d ends at position %d, after %d", e.id, i, call.endPosition, before)
		before = call.endPosition
	}
	c.require(before == l.calledUpTo && len(l.history.calls) <= callsMax, RuleQueue, "%s has called %d positions, but its last call ends at %d", e.id, l.calledUpTo, before)
}

// checkWaitlist compares an event's waitlist with the records.
func (c *checker) checkWaitlist(e *event) {
	var want []uint32
	for slot, r := range c.state.waitlist.All() {
		if r.Event == e.index {
			want = append(want, slot)
			c.require(c.state.buyers.Has(r.Buyer) && c.state.buyers.At(r.Buyer).Waitlist == slot, RuleWaitlist, "%s: waitlist entry %d belongs to a buyer who has another", e.id, slot)
		}
	}
	slices.SortFunc(want, c.compareWaitlist)
	c.require(slices.Equal(want, e.waitlist), RuleWaitlist, "%s: the waitlist is %v, the records say %v", e.id, e.waitlist, want)
}
