package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the invariants of payments, the outbox and promotion codes.

// checkPayments checks that each payment's amounts add up, and that the outbox has exactly the captures, voids and
// refunds that the payments need.
func (c *checker) checkPayments() {
	for slot, p := range c.state.payments.All() {
		if !c.state.hasEvent(p.Event) || p.Order != 0 && !c.state.orders.Has(p.Order) ||
			p.Effect != 0 && !c.state.effects.Has(p.Effect) {
			c.require(false, RuleMoney, "payment %q has the invalid event %d, order %d or effect %d",
				p.ref(), p.Event, p.Order, p.Effect)
			continue
		}
		if !c.state.ledgerBalanced(slot, p) {
			c.require(false, RuleMoney, "the ledger of payment %q of %s does not add up: %+v",
				p.ref(), p.Hold, c.state.ledgerOf(p))
		}
		c.require(p.Order != 0 || p.State != holdfast.PaymentCapturing, RuleMoney,
			"payment %q is capturing, but has no order", p.ref())
		c.checkOutbox(p)
		if !p.Unmatched {
			found := c.findAttempt(p.Hold, p.Attempt)
			c.require(found == slot, RuleIndex, "attempt %d of %s is in slot %d, but the index says %d",
				p.Attempt, p.Hold, slot, found)
		}
		if p.RefBytes > 0 {
			found := c.findPaymentByRef(p.ref())
			c.require(found == slot, RulePayment, "payment %q is in slot %d, but the index says %d",
				p.ref(), slot, found)
		}
	}
	c.checkEffects()
	c.checkVoucherUses()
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
		isDue := slices.ContainsFunc(c.state.refundsFrom(p), func(r refundRecord) bool { return r.Stage == refundDue })
		ok = kind == holdfast.EffectRefund || kind == 0 && (!isDue || p.refundsWait())
		ok = ok && !slices.ContainsFunc(c.state.refundsFrom(p), func(r refundRecord) bool {
			if r.Stage != refundSent {
				return false
			}
			owner := c.state.effects.At(r.Effect).Payment // 0 if the effect is gone
			return owner == 0 || c.state.payments.At(owner) != p
		})
		ok = ok && (p.Order != 0 || c.state.ledgerOf(p).Owed > 0)
	case holdfast.PaymentVoided, holdfast.PaymentFailed, holdfast.PaymentReturned:
		ok = kind == 0 && p.EndedMs > 0 && p.Order == 0
	}
	if !ok {
		c.require(false, RuleOutbox, "payment %q of %s, attempt %d, is %s; its hold is %s and its effect %s",
			p.ref(), p.Hold, p.Attempt, p.State, hold, kind)
	}
}

// checkEffects checks each effect in the outbox.
func (c *checker) checkEffects() {
	for slot, x := range c.state.effects.All() {
		found := c.findEffect(x.ID)
		c.require(found == slot, RuleIndex, "%s is in slot %d, but the index says %d", x.ID, slot, found)
		aboutMoney := x.Kind >= holdfast.EffectCheckStatus && x.Kind <= holdfast.EffectRefund
		c.require(aboutMoney == (x.Payment != 0) && x.ID <= c.state.lastEffectID, RuleOutbox,
			"%s is a %s of payment %d", x.ID, x.Kind, x.Payment)
		if !x.Subject.isZero() && x.Subject.kind != x.subjectKind() {
			c.require(false, RuleOutbox, "%s has a subject that does not fit the reason %s", x.ID, x.Reason)
		}
		if x.Payment != 0 {
			owns := c.state.payments.Has(x.Payment) && c.state.payments.At(x.Payment).Effect == slot
			if !owns && x.Kind == holdfast.EffectRefund {
				owns = c.state.payments.Has(x.Payment)
			}
			c.require(owns, RuleOutbox, "%s belongs to a payment that has another effect", x.ID)
			if owns && x.Kind == holdfast.EffectRefund {
				p := c.state.payments.At(x.Payment)
				sent := sumOfRefunds(c.state.refundsIn(slot))
				c.require(x.Amount > 0 && x.Amount == sent && p.Order == x.Order, RuleMoney,
					"%s refunds %d, but its records have %d", x.ID, x.Amount, sent)
				isUnsent := c.state.stateOfRefundEffect(x) == holdfast.RefundIsPending && !x.Undecided
				c.require(!isUnsent || !c.state.lacksAccount(c.state.events[x.Event]),
					RuleOutbox, "%s is pending, but its account is disconnected", x.ID)
				c.require(!x.Undecided || !c.state.hasFailed(x), RuleMoney, "%s can be paid out, but the provider may pay it", x.ID)
			}
			if owns && x.Kind == holdfast.EffectCapture {
				p := c.state.payments.At(x.Payment)
				c.require(x.Amount == p.chargeMinor() && p.Order == x.Order, RuleMoney,
					"%s captures %d, but the order's total is %d", x.ID, x.Amount, p.chargeMinor())
			}
		}
	}
}

// checkOrderMoney checks that the amounts and state of each order match its seats and its payment.
func (c *checker) checkOrderMoney() {
	for slot, o := range c.state.orders.All() {
		if !c.state.holds.Has(o.Hold) || !c.state.hasEvent(c.state.holds.At(o.Hold).Event) {
			continue // skip orders with a broken reference; checkOrders reports them
		}
		h := c.state.holds.At(o.Hold)
		hasPaymentRules := c.state.events[h.Event].paymentRules.Enabled()
		c.require(o.State >= holdfast.OrderCapturing && o.State <= holdfast.OrderExchanged, RuleMoney,
			"%s is in the unknown state %d", h.ID.Order(), o.State)
		if o.Details != 0 && !c.state.orderDetails.Has(o.Details) {
			continue // checkOrders reports the missing details record
		}
		details := c.state.detailsOf(o)
		unrefunded := c.state.openTickets(o).count()
		c.require(unrefunded > 0 || details.FeeStays || details.RemainingMinor == 0, RuleMoney, "%s has no units left, but the value %d",
			h.ID.Order(), details.RemainingMinor)
		state := holdfast.PaymentState(0)
		if o.Payment != 0 && c.state.payments.Has(o.Payment) && c.state.payments.At(o.Payment).Order == slot {
			state = c.state.payments.At(o.Payment).State
		}
		paid := hasPaymentRules && o.hasPaymentRef()
		ok := false
		switch o.State {
		case holdfast.OrderCapturing:
			ok = paid && state == holdfast.PaymentCapturing
		case holdfast.OrderPaid:
			ok = unrefunded > 0 && (paid && state == holdfast.PaymentCaptured || !paid && o.Payment == 0)
		case holdfast.OrderUnpaid:
			ok = paid && o.Payment == 0 && unrefunded > 0 && h.Deadline > 0
		case holdfast.OrderRefunded, holdfast.OrderExchanged:
			ok = unrefunded == 0 && (o.State == holdfast.OrderExchanged) == (!details.Exchanged.isEmpty()) &&
				(state == holdfast.PaymentCaptured || o.Payment == 0)
		case holdfast.OrderCancelled:
			ok = o.Payment == 0 && h.UnitCount == 0 && details.RemainingMinor == 0
		}
		if !ok {
			c.require(false, RuleMoney, "%s is %s with %d units left, kind %d, and payment %d, which is %s",
				h.ID.Order(), o.State, unrefunded, o.Kind, o.Payment, state)
		}
		c.require((h.Deadline > 0) == (o.State == holdfast.OrderUnpaid), RuleHold, "%s is %s with deadline %d",
			h.ID.Order(), o.State, h.Deadline)
	}
}

// checkPromos recounts the uses of promotion codes. It also checks that personal data is kept only while it is needed,
// and that no storage chunks for personal data or seat lists have leaked.
func (c *checker) checkPromos() {
	uses := map[promoRecord]uint32{} // this map is never iterated, so the check stays deterministic
	c.checkExpected(uses)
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
		c.require(p.Uses > 0 && uses[promoRecord{Code: p.Code, Event: p.Event}] == p.Uses, RulePromo,
			"%s counts %d uses, but there are %d", p.Code, p.Uses, uses[promoRecord{Code: p.Code, Event: p.Event}])
	}
	c.require(len(uses) == c.state.promos.Len(), RulePromo,
		"%d codes are in use, but %d have a record", len(uses), c.state.promos.Len())
	chunks := 0
	waiting := c.state.transferIDs()
	topics := 0
	for _, x := range c.state.effects.All() {
		topics += len(c.state.emailTopics.Values(x.Also))
	}
	c.require(topics == c.state.emailTopics.Len(), RuleIndex, "the emails have %d further topics, but %d are stored",
		topics, c.state.emailTopics.Len())
	for _, r := range c.state.waitlist.All() {
		waiting[r.Offer] = true
	}
	for slot, p := range c.state.persons.All() {
		found := c.findPerson(p.Hold)
		c.require(found == slot, RuleIndex, "the personal data of %s is in slot %d, but the index says %d",
			p.Hold, slot, found)
		c.require(c.findHold(p.Hold) != 0 || c.eventNeedingPerson(p.Hold) != nil || waiting[p.Hold],
			RulePerson, "there is personal data of %s, which has ended for good", p.Hold)
		chunks += chunksFor(int(p.Bytes))
	}
	for _, p := range c.state.purchases.All() {
		chunks += chunksFor(int(p.Metadata.Bytes))
	}
	for _, note := range c.state.allNotes() {
		chunks += chunksFor(note.size())
	}
	for _, p := range c.state.payments.All() {
		if p.Seats != 0 {
			chunks += chunksFor(p.seatBytes())
		}
	}
	c.require(chunks == c.state.chunks.Len(), RuleIndex,
		"%d chunks, but %d are used", c.state.chunks.Len(), chunks)
}
