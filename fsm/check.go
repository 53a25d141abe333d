package fsm

import (
	"math/bits"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/container"
)

// Check verifies the machine's invariants: it recomputes counters and indexes from the records, and returns every
// violation. It takes about 0.1 s for a million seats.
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
	for _, wrong := range c.state.accessCodes.Check(func(id holdfast.HoldID) bool {
		slot := c.findHold(id)
		return slot != 0 && c.state.holds.At(slot).UsesCode
	}) {
		c.require(false, RuleCodes, "%s", wrong)
	}
	return c.found
}

// checkPayments checks that each payment's amounts add up, and that the outbox has exactly the captures, voids and
// refunds that the payments need.
func (c *checker) checkPayments() {
	unmatched, refs := 0, 0
	for slot, p := range c.state.payments.All() {
		if int(p.Event) >= len(c.state.events) || p.Order != 0 && !c.state.orders.Has(p.Order) || p.Effect != 0 && !c.state.effects.Has(p.Effect) {
			c.require(false, RuleMoney, "payment %q has the invalid event %d, order %d or effect %d", p.ref(), p.Event, p.Order, p.Effect)
			continue
		}
		c.require(c.state.ledgerBalanced(slot, p), RuleMoney, "the ledger of payment %q of %s does not add up: %+v", p.ref(), p.Hold, c.state.ledgerOf(p))
		c.require(p.Order != 0 || p.State != holdfast.PaymentCapturing, RuleMoney, "payment %q is capturing, but has no order", p.ref())
		c.checkOutbox(p)
		if p.Unmatched {
			unmatched++
		} else {
			found := c.findAttempt(p.Hold, p.Attempt)
			c.require(found == slot, RuleIndex, "attempt %d of %s is in slot %d, but the index says %d", p.Attempt, p.Hold, slot, found)
		}
		if p.RefBytes > 0 {
			refs++
			found := c.findPaymentByRef(p.ref())
			c.require(found == slot, RulePayment, "payment %q is in slot %d, but the index says %d", p.ref(), slot, found)
		}
	}
	c.require(c.paymentByAttempt.Len() == c.state.payments.Len()-unmatched, RuleIndex, "%d attempts, but %d in the index", c.state.payments.Len()-unmatched, c.paymentByAttempt.Len())
	c.require(c.paymentByProviderPaymentID.Len() == refs, RuleIndex, "%d references, but %d in the index", refs, c.paymentByProviderPaymentID.Len())
	c.checkEffects()
	c.checkOrderMoney()
	c.checkPromos()
}

// checkOutbox checks that the payment's pending effect, such as a capture or void, matches the payment's state.
func (c *checker) checkOutbox(p *paymentRecord) {
	kind := holdfast.EffectKind(0)
	if p.Effect != 0 {
		kind = c.state.effects.At(p.Effect).Kind
	}
	hold := holdfast.HoldState(0)
	if slot := c.findHold(p.Hold); slot != 0 && !p.Unmatched && c.state.holds.At(slot).Attempt == p.Attempt {
		hold = c.state.holds.At(slot).State
	}
	ok := false
	switch p.State {
	case holdfast.PaymentBegun:
		current := hold != 0
		switch hold {
		case holdfast.HoldClosing:
			ok = kind == holdfast.EffectCheckStatus || kind == 0
		case holdfast.HoldCancelling:
			ok = kind == holdfast.EffectVoid && p.Capture == holdfast.CaptureAutomatic
		case holdfast.HoldHeld: // ok stays false: an open hold must not have a payment in progress
		default:
			ok = kind == 0 && current
		}
	case holdfast.PaymentVoidPending:
		ok = kind == holdfast.EffectVoid
	case holdfast.PaymentCapturing:
		ok = kind == holdfast.EffectCapture
	case holdfast.PaymentCaptured:
		ok = kind == holdfast.EffectRefund && p.Owed > 0 || kind == 0 && (p.Owed == p.EarlierRefunds || p.Dispute == holdfast.DisputeOpened)
		ok = ok && (p.Order != 0 || p.Owed > 0)
	case holdfast.PaymentVoided, holdfast.PaymentFailed, holdfast.PaymentReturned:
		ok = kind == 0 && p.EndedMs > 0 && p.Order == 0
	}
	c.require(ok, RuleOutbox, "payment %q of %s, attempt %d, is %s; its hold is %s and its effect %s", p.ref(), p.Hold, p.Attempt, p.State, hold, kind)
}

// checkEffects checks each effect in the outbox, and that the due effects are sorted correctly.
func (c *checker) checkEffects() {
	deadLettered, earlierRefunds, failedRefunds, manualByPayment := 0, map[uint32]int64{}, map[uint32]int64{}, map[uint32]int64{}
	for slot, x := range c.state.effects.All() {
		found := c.findEffect(x.ID)
		c.require(found == slot, RuleIndex, "%s is in slot %d, but the index says %d", x.ID, slot, found)
		aboutMoney := x.Kind >= holdfast.EffectCheckStatus && x.Kind <= holdfast.EffectRefund
		c.require(aboutMoney == (x.Payment != 0) && x.ID <= c.state.lastEffectID, RuleOutbox, "%s is a %s of payment %d", x.ID, x.Kind, x.Payment)
		if x.Payment != 0 {
			owns := c.state.payments.Has(x.Payment) && c.state.payments.At(x.Payment).Effect == slot
			if !owns && x.Kind == holdfast.EffectRefund {
				earlierRefunds[x.Payment] += x.Amount
				owns = c.state.payments.Has(x.Payment)
			}
			c.require(owns, RuleOutbox, "%s belongs to a payment that has another effect", x.ID)
			if owns && x.Kind == holdfast.EffectRefund {
				p := c.state.payments.At(x.Payment)
				c.require(x.Amount > 0 && x.Amount <= p.Owed && p.Order == x.Order, RuleMoney, "%s refunds %d, but %d are pending", x.ID, x.Amount, p.Owed)
			}
			if owns && x.Kind == holdfast.EffectCapture {
				p := c.state.payments.At(x.Payment)
				c.require(x.Amount == p.Quote.TotalMinor && p.Order == x.Order, RuleMoney, "%s captures %d, but the order's total is %d", x.ID, x.Amount, p.Quote.TotalMinor)
			}
		}
		if x.State == holdfast.EffectDeadLettered {
			deadLettered++
			if x.Kind == holdfast.EffectRefund {
				failedRefunds[x.Payment] += x.Amount
			}
		}
		c.require(x.State == holdfast.EffectDeadLettered || x.NotBefore <= c.state.clock || c.delayedEffects.Has(slot) && c.delayedEffects.Deadline(slot) == x.NotBefore,
			RuleOutbox, "%s is delayed until %d, but the wheel has another time or none", x.ID, x.NotBefore)
	}
	manualByOrder := map[uint32]int64{}
	for _, r := range c.state.manualRefunds {
		manualByPayment[r.Payment] += r.AmountMinor
		manualByOrder[r.Order] += r.AmountMinor
	}
	for slot, o := range c.state.orders.All() {
		if c.state.orderDetails.Has(o.Details) {
			details := c.state.detailsOf(o)
			c.require(details.ManuallyRefunded == manualByOrder[slot] && details.ManualRefundDue >= 0, RuleMoney,
				"order %d has manual refunds of %d and owes %d, but the records have %d",
				slot, details.ManuallyRefunded, details.ManualRefundDue, manualByOrder[slot])
		}
	}
	for slot, p := range c.state.payments.All() {
		c.require(p.FailedRefunds == failedRefunds[slot] && p.ManuallyRefunded == manualByPayment[slot] && manualByPayment[slot] <= p.Refunded, RuleMoney,
			"payment %q has failed refunds of %d and manual ones of %d, but the records have %d and %d", p.ref(), p.FailedRefunds, p.ManuallyRefunded, failedRefunds[slot], manualByPayment[slot])
		c.require(p.EarlierRefunds == earlierRefunds[slot] && p.EarlierRefunds <= p.Owed, RuleOutbox, "payment %q has earlier refunds of %d, but their effects have %d, and %d are pending",
			p.ref(), p.EarlierRefunds, earlierRefunds[slot], p.Owed)
	}
	ready, last := 0, container.Priority{}
	c.dueEffects.All(func(slot uint32) bool {
		if !c.state.effects.Has(slot) {
			c.require(false, RuleOutbox, "slot %d is due, but has no effect", slot)
			return false
		}
		x := c.state.effects.At(slot)
		r := effectPriority(x)
		c.require(x.State == holdfast.EffectPending && x.NotBefore <= c.state.clock, RuleOutbox, "%s is due, but it is %s until %d", x.ID, x.State, x.NotBefore)
		c.require(ready == 0 || last.Before(r), RuleOutbox, "%s is out of order among the due effects", x.ID)
		last = r
		ready++
		return true
	})
	c.require(deadLettered == c.deadLetterCount && ready == c.dueEffects.Len() && deadLettered+ready+c.delayedEffects.Len() == c.state.effects.Len(), RuleOutbox,
		"%d effects: %d due, %d delayed, %d dead-lettered, but the counter says %d", c.state.effects.Len(), ready, c.delayedEffects.Len(), deadLettered, c.deadLetterCount)
}

// checkOrderMoney checks that the amounts and state of each order match its seats and its payment.
func (c *checker) checkOrderMoney() {
	for slot, o := range c.state.orders.All() {
		if !c.state.holds.Has(o.Hold) || int(c.state.holds.At(o.Hold).Event) >= len(c.state.events) {
			continue // skip orders with a broken reference; checkOrders reports them
		}
		h := c.state.holds.At(o.Hold)
		hasPaymentRules := c.state.events[h.Event].paymentRules.Enabled()
		c.require(o.State >= holdfast.OrderCapturing && o.State <= holdfast.OrderCancelled, RuleMoney, "%s is in the unknown state %d", h.ID.Order(), o.State)
		if o.Details != 0 && !c.state.orderDetails.Has(o.Details) {
			continue // checkOrders reports the missing details record
		}
		details := c.state.detailsOf(o)
		unrefunded := int(h.UnitCount) - bits.OnesCount64(details.RefundedUnits)
		c.require(details.RemainingFeeMinor >= 0 && details.RemainingFeeMinor <= details.RemainingMinor && bits.Len64(details.RefundedUnits) <= int(h.UnitCount), RuleMoney, "%s has the value %d with fees %d, and refunded units %b of %d", h.ID.Order(), details.RemainingMinor, details.RemainingFeeMinor, details.RefundedUnits, h.UnitCount)
		c.require(unrefunded > 0 || details.RemainingMinor == 0, RuleMoney, "%s has no units left, but the value %d", h.ID.Order(), details.RemainingMinor)
		state := holdfast.PaymentState(0)
		if o.Payment != 0 && c.state.payments.Has(o.Payment) && c.state.payments.At(o.Payment).Order == slot {
			state = c.state.payments.At(o.Payment).State
		}
		paid, ok := hasPaymentRules && o.Kind == holdfast.SoldByPayment, false
		switch o.State {
		case holdfast.OrderCapturing:
			ok = paid && state == holdfast.PaymentCapturing
		case holdfast.OrderPaid:
			ok = unrefunded > 0 && (paid && state == holdfast.PaymentCaptured || !paid && o.Payment == 0)
		case holdfast.OrderUnpaid:
			ok = paid && o.Payment == 0 && unrefunded > 0 && h.Deadline > 0
		case holdfast.OrderRefunded:
			ok = unrefunded == 0 && (state == holdfast.PaymentCaptured || o.Payment == 0)
		case holdfast.OrderCancelled:
			ok = o.Payment == 0 && h.UnitCount == 0 && details.RemainingMinor == 0
		}
		c.require(ok, RuleMoney, "%s is %s with %d units left, kind %d, and payment %d, which is %s", h.ID.Order(), o.State, unrefunded, o.Kind, o.Payment, state)
		c.require((h.Deadline > 0) == (o.State == holdfast.OrderUnpaid), RuleHold, "%s is %s with deadline %d", h.ID.Order(), o.State, h.Deadline)
	}
}

// checkPromos recounts the uses of promotion codes. It also checks that personal data is kept only while it is needed,
// and that no storage chunks for personal data or seat lists have leaked.
func (c *checker) checkPromos() {
	uses := map[promoRecord]uint32{} // this map is never iterated, so the check stays deterministic
	for _, p := range c.state.payments.All() {
		if p.CountsPromo {
			uses[promoRecord{Code: p.Promo, Event: p.Event}]++
		}
	}
	for _, o := range c.state.orders.All() {
		if o.CountsPromo && c.state.holds.Has(o.Hold) && (o.Details == 0 || c.state.orderDetails.Has(o.Details)) {
			uses[promoRecord{Code: c.state.detailsOf(o).Promo, Event: c.state.holds.At(o.Hold).Event}]++
		}
	}
	for slot, p := range c.state.promos.All() {
		found := c.findPromo(p.Event, p.Code)
		c.require(found == slot, RuleIndex, "%s is in slot %d, but the index says %d", p.Code, slot, found)
		c.require(p.Uses > 0 && uses[promoRecord{Code: p.Code, Event: p.Event}] == p.Uses, RulePromo, "%s counts %d uses, but there are %d",
			p.Code, p.Uses, uses[promoRecord{Code: p.Code, Event: p.Event}])
	}
	c.require(len(uses) == c.state.promos.Len() && c.promoByCode.Len() == c.state.promos.Len(), RulePromo, "%d codes are in use, but %d have a record", len(uses), c.state.promos.Len())
	chunks, waiting := 0, map[holdfast.HoldID]bool{}
	for _, r := range c.state.waitlist.All() {
		waiting[r.Offer] = true
	}
	for slot, p := range c.state.persons.All() {
		found := c.findPerson(p.Hold)
		c.require(found == slot, RuleIndex, "the personal data of %s is in slot %d, but the index says %d", p.Hold, slot, found)
		c.require(c.findHold(p.Hold) != 0 || c.findLateCapture(p.Hold) != 0 || waiting[p.Hold],
			RulePerson, "there is personal data of %s, which has ended for good", p.Hold)
		chunks += chunksFor(int(p.Bytes))
	}
	for _, p := range c.state.payments.All() {
		if p.Seats != 0 {
			chunks += chunksFor(4 * int(p.SeatCount))
		}
	}
	c.require(chunks == c.state.chunks.Len() && c.personByHold.Len() == c.state.persons.Len(), RuleIndex, "%d chunks, but %d are used", c.state.chunks.Len(), chunks)
}

// The invariants of the waiting room that Check verifies.
const (
	RuleQueue    = "I9 fair queue"               // the draw can be recomputed, and the entry counters are correct
	RuleSession  = "sessions equal records"      // exactly the sessions without a hold have an expiry timer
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
		c.require(e.needsSession == e.queueSpec.Enabled && e.phaseIndex == e.spec.PhaseAt(c.state.wallMs), RuleEvent, "%s requires a session: %t", e.id, e.needsSession)
		c.checkWaitlist(e)
		waiting += len(e.waitlist)
		if e.queue == nil {
			continue
		}
		c.checkDraw(e)
		q, t := e.queue, &tallies[i]
		c.require(q.entriesByState == t.counts && q.idleSessions == t.idleSessions, RuleQueue, "%s counts the entries %v and %d idle sessions, recount %v and %d", e.id, q.entriesByState, q.idleSessions, t.counts, t.idleSessions)
		tracked := q.purgedCount
		for _, n := range q.entriesByState {
			tracked += n
		}
		c.require(tracked <= q.entryCount, RuleQueue, "%s has %d entries, but knows the state of %d", e.id, q.entryCount, tracked)
		sum := uint32(0)
		for _, n := range q.countEntries(q.expectedArrivals(c.state.clock, e.queueRules().CallMs)) {
			sum += n
		}
		c.require(sum == q.entryCount, RuleQueue, "%s has %d entries, but the counts by state add up to %d", e.id, q.entryCount, sum)
		c.require(!q.changed && !e.offersDue, RuleQueue, "%s has an unpublished change", e.id)
	}
	c.require(waiting == c.state.waitlist.Len(), RuleWaitlist, "%d waitlist entries, but %d in the lists", c.state.waitlist.Len(), waiting)
	browsing := uint32(0)
	for i := range tallies {
		browsing += tallies[i].idleSessions
	}
	c.require(c.sessionTimers.Len() == int(browsing), RuleSession, "%d sessions without a hold, but %d in the wheel", browsing, c.sessionTimers.Len())
}

// queueRecount holds an event's queue entry counts, recomputed from scratch.
type queueRecount struct {
	counts       [holdfast.QueueEntryStateCount]uint32
	idleSessions uint32
	numbers      map[holdfast.QueueNumber]bool
}

func (c *checker) checkQueueEntry(slot uint32, b *buyerRecord, tally *queueRecount) {
	e := c.state.events[b.Event]
	c.require(b.WaitlistSlot == 0 || c.state.waitlist.Has(b.WaitlistSlot) && c.state.waitlist.At(b.WaitlistSlot).Buyer == slot, RuleWaitlist, "%s has the invalid waitlist entry %d", b.ID, b.WaitlistSlot)
	state, ok := b.queueState()
	if !ok {
		c.require(b.SessionEnds == 0 && b.IdleEnds == 0, RuleQueue, "%s has no queue entry, but a session", b.ID)
		return
	}
	if e.queue == nil || state >= holdfast.EntryPurged {
		c.require(false, RuleQueue, "%s is %s, but the event has no queue", b.ID, state)
		return
	}
	tally.counts[state]++
	c.require(uint32(b.QueueNumber) < e.queue.entryCount && !tally.numbers[b.QueueNumber], RuleQueue, "%s has the entry %d of %d, which is invalid or used twice", b.ID, b.QueueNumber, e.queue.entryCount)
	tally.numbers[b.QueueNumber] = true
	c.require(b.QueuePosition < max(e.queue.tail, 1), RuleQueue, "%s has position %d, but the queue ends at %d", b.ID, b.QueuePosition, e.queue.tail)
	idle := state == holdfast.EntryAdmitted && b.NewestHold == 0
	if idle {
		tally.idleSessions++
		c.require(b.sessionDeadline() > c.state.clock, RuleOverdue, "the session of %s should have ended at %d, and the clock is at %d", b.ID, b.sessionDeadline(), c.state.clock)
	}
	c.require(c.sessionTimers.Has(slot) == idle && (!idle || c.sessionTimers.Deadline(slot) <= b.sessionDeadline()), RuleSession, "the session of %s, %s, ends at %d, but the wheel has another time or none", b.ID, state, b.sessionDeadline())
	c.require(state == holdfast.EntryAdmitted || b.SessionEnds == 0 && b.IdleEnds == 0, RuleSession, "%s is %s, but has a session", b.ID, state)
	c.require(state != holdfast.EntryOffered || b.NewestHold != 0, RuleQueue, "%s has an offer without a hold", b.ID)
}

// checkDraw recomputes the waiting room's lottery for event e, and compares the result with the stored one.
func (c *checker) checkDraw(e *event) {
	q := e.queue
	issued, chain := uint32(0), draw.EmptyChain(e.id)
	for i := range uint32(q.batches.Len()) {
		batch := q.batches.At(i)
		c.require(uint32(batch.Base) == issued && batch.Count > 0, RuleQueue, "%s: batch %d has %d entries from %d, expected from %d", e.id, i, batch.Count, batch.Base, issued)
		if leaves := q.listedJoins.Batch(batch.Base); leaves != nil {
			c.require(len(leaves) == int(batch.Count) && draw.Root(leaves) == batch.Root, RuleQueue, "%s: batch %d does not match its list", e.id, i)
		}
		if !q.pastCutOff || issued < q.drawSize {
			chain = draw.ExtendChain(chain, batch)
		}
		issued += batch.Count
	}
	c.require(issued == q.entryCount && q.batches.Len() <= holdfast.JoinBatchesMax, RuleQueue, "%s has %d entries, but its %d batches have %d", e.id, q.entryCount, q.batches.Len(), issued)
	c.require(chain == q.batchChain && q.drawSize <= issued, RuleQueue, "%s: the hash chain of the %d participants differs", e.id, q.drawSize)
	c.require(q.commitment == draw.Commitment(e.id, q.secret), RuleQueue, "%s: the commitment does not fit the secret", e.id)
	if q.drawn {
		c.require(q.seed == draw.Seed(q.secret, q.batchChain, q.drawSize, q.beaconRound()), RuleQueue, "%s was drawn from another seed", e.id)
	}
	drawn := q.drawn
	c.require((q.state != holdfast.QueueDrawn || drawn) && (q.state >= holdfast.QueueDrawn || !drawn) && (q.state <= holdfast.QueueOpen) == !q.pastCutOff || q.state == holdfast.QueueOver,
		RuleQueue, "%s has a queue in state %s, frozen at %d, drawn at %d", e.id, q.state, q.cutOffMs, q.drawnMs)
	c.require(q.calledUpTo <= q.tail && uint32(q.tail) >= q.entryCount && (drawn || q.calledUpTo == 0), RuleQueue, "%s has called %d of %d positions for %d entries", e.id, q.calledUpTo, q.tail, q.entryCount)
	groupStart := q.admission.expiredBefore
	for i, group := range q.admission.calledGroups {
		c.require(group.endPosition > groupStart, RuleQueue, "%s: call %d ends at position %d, after %d", e.id, i, group.endPosition, groupStart)
		groupStart = group.endPosition
	}
	c.require(groupStart == q.calledUpTo && len(q.admission.calledGroups) <= calledGroupsMax, RuleQueue, "%s has called %d positions, but its last call ends at %d", e.id, q.calledUpTo, groupStart)
}

// checkWaitlist checks that e.waitlist lists exactly the event's waitlist records, in the right order.
func (c *checker) checkWaitlist(e *event) {
	var want []uint32
	for slot, r := range c.state.waitlist.All() {
		if r.Event == e.index {
			want = append(want, slot)
			c.require(c.state.buyers.Has(r.Buyer) && c.state.buyers.At(r.Buyer).WaitlistSlot == slot, RuleWaitlist, "%s: waitlist entry %d belongs to a buyer who has another", e.id, slot)
		}
	}
	slices.SortFunc(want, c.compareWaitlist)
	c.require(slices.Equal(want, e.waitlist), RuleWaitlist, "%s: the waitlist is %v, the records say %v", e.id, e.waitlist, want)
}
