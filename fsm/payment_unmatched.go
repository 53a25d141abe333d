package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file handles unmatched payments: money at the provider that no Sell has turned into an order.

func init() { handle((*Machine).reportUnmatchedPayment, (*Machine).fillUnmatchedPaymentResult) }

// reportUnmatchedPayment handles a payment that exists at the provider but has no order. Payments are identified by the
// provider's reference, so a repeated report is harmless, and a payment that does have an order is left alone.
func (m *Machine) reportUnmatchedPayment(c *command.ReportUnmatchedPayment) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	payment := m.findUnmatched(c)
	switch {
	case c.Amount.Currency != e.spec.Currency:
		return holdfast.AmountMismatch
	case payment != 0 && m.state.payments.At(payment).Event != e.index:
		return holdfast.PaymentReused
	case !e.paymentRules.Enabled() || c.Mode != e.paymentRules.Mode || c.Account != e.paymentRules.Account:
		return holdfast.PaymentAccountMismatch
	case payment != 0 && m.isMatched(payment):
		return holdfast.PaymentInUse
	}

	if payment == 0 && m.recoverSale(e, c) {
		return holdfast.OK
	}
	if payment == 0 {
		payment = m.addPayment(m.unmatchedPayment(e, c))
	}
	m.attachRef(payment, c.Payment)
	switch p := m.state.payments.At(payment); {
	case p.State == holdfast.PaymentCaptured || p.State == holdfast.PaymentReturned: // already recorded; nothing to do
	case c.Captured:
		if p.Seats != 0 { // it may still buy them
			m.state.payments.Edit(payment).Traits[holdfast.Card] = c.Card
		}
		m.captureUnmatched(payment, c.Amount.AmountMinor)
	case p.State != holdfast.PaymentVoidPending:
		m.setPaymentState(payment, holdfast.PaymentVoidPending)
		m.enqueueEffect(payment, holdfast.EffectVoid, false)
	}
	return holdfast.OK
}

// unmatchedPayment builds the record for a payment that belongs to no known attempt.
func (m *Machine) unmatchedPayment(e *event, c *command.ReportUnmatchedPayment) paymentRecord {
	return paymentRecord{
		Hold:      c.Hold,
		Attempt:   c.Attempt,
		Event:     e.index,
		Unmatched: true,
		State:     holdfast.PaymentVoided,
		Capture:   holdfast.CaptureManual,
		Quote:     eventspec.Quote{TotalMinor: c.Amount.AmountMinor},
	}
}

func (m *Machine) fillUnmatchedPaymentResult(c *command.ReportUnmatchedPayment, o holdfast.Outcome) {
	if payment := m.findUnmatched(c); payment != 0 && o == holdfast.OK {
		if p := m.state.payments.At(payment); p.Effect != 0 {
			m.output.result.Effect = m.state.effects.At(p.Effect).ID
		}
		m.addHoldToResult(c.Event, c.Hold)
	}
}

// findUnmatched returns the slot of the payment that command c reports, or 0 if there is none. It
// first searches by the provider's id for the payment. If that fails, it looks for a payment with the same hold and
// attempt number that has no provider id yet.
func (m *Machine) findUnmatched(c *command.ReportUnmatchedPayment) paymentSlot {
	if slot := m.findPaymentByRef([]byte(c.Payment)); slot != 0 {
		return slot
	}
	slot := m.findAttempt(c.Hold, c.Attempt)
	if slot != 0 && m.state.payments.At(slot).RefBytes == 0 &&
		!m.state.payments.At(slot).costsNothing() {
		return slot
	}
	return 0
}

// isMatched reports whether the payment belongs to an order, or is still open and so may lead to one.
func (m *Machine) isMatched(payment paymentSlot) bool {
	p := m.state.payments.At(payment)
	return p.isOpen() || p.Order != 0
}

// captureUnmatched records that the provider charged a buyer who has no order. If possible, it sells the buyer the
// seats that they paid for. Otherwise it enqueues a refund, and an email that explains it.
func (m *Machine) captureUnmatched(payment paymentSlot, amount int64) {
	p := *m.state.payments.At(payment)
	m.dropEffect(p.Effect)
	m.editPayment(payment).Captured = amount
	m.setPaymentState(payment, holdfast.PaymentCaptured)
	// If the shard knew of this payment attempt, its hold may still be waiting for the result. End that hold.
	if !p.Unmatched {
		m.expireWaitingHold(p.Hold, p.Attempt)
	}
	if m.sellFromLatePayment(payment) {
		return
	}
	if !p.Unmatched && m.resolvePerson(p.Hold) != 0 {
		m.addEffect(effectRecord{Kind: holdfast.EffectReceipt, Reason: holdfast.NotificationPaymentReturned,
			Subject: aboutUnsoldHold(p.Hold), Amount: amount, Event: p.Event, State: holdfast.EffectPending})
	}
	m.storeRefund(payment, m.state.newProviderRefund(payment, 0, amount))
	m.deletePersonAfter(&p) // a rehearsal has no emails
	m.requireBalance(payment)
	m.enqueueRefund(payment)
}

// sellFromLatePayment handles a payment that arrived after its hold had ended. It sells the hold's seats if the buyer
// could hold them again now, without an access code and for the price that was paid. The buyer's cool-down (a forced
// wait between holds) is ignored, because it is meant for buyers who do not pay. So is a suspension after a restore:
// no payment can begin during it, so this one is from before, and its buyer comes before those who will hold afterwards.
func (m *Machine) sellFromLatePayment(payment paymentSlot) bool {
	p := *m.state.payments.At(payment)
	e := m.state.events[p.Event]
	if p.Seats == 0 || p.Captured != p.chargeMinor() || m.findHold(p.Hold) != 0 || !m.allowsLateSale(e, p.Hold) {
		return false
	}
	promo := e.paymentRules.Promo(p.Promo)
	if p.Promo != (holdfast.PromoCode{}) &&
		(promo == nil || !m.canUsePromo(e, promo, false)) {
		return false
	}
	seats, types, prices := m.state.attemptSeats(&p)
	slot := m.holdForLateSale(e, p.Hold, gateRequest{buyer: p.Buyer, traits: p.Traits}, seats, types, prices, &p.Quote)
	if slot == 0 {
		return false
	}
	m.state.holds.Edit(slot).Attempt = p.Attempt
	m.sellCaptured(e, slot, payment)
	return true
}

// holdForLateSale makes an ended hold anew, because only a hold can become an order. It returns 0 if the buyer of the request
// could not have those units now for the quoted prices. The caller must sell the hold at once.
func (m *Machine) holdForLateSale(e *event, id holdfast.HoldID, request gateRequest, units []holdfast.SeatIndex,
	types []holdfast.PriceTypeIndex, prices []int64, quote *eventspec.Quote) holdSlot {
	request.rules = rulesOfPath[pathLatePayment]
	request.countsFor = request.traits[holdfast.Network]
	plan := m.planAgain
	isClaim := m.isLateClaim(e, id, units)
	if isClaim {
		plan = m.planLateClaim
	}
	if plan(e, request, units, types) != holdfast.OK {
		return 0
	}
	for i, minor := range prices {
		m.plan.choosePrice(e, i, minor) // a unit that refuses keeps today's price
	}
	if m.plan.amount != quote.SeatsMinor {
		return 0
	}
	var basket eventspec.Basket
	for i, unit := range m.plan.units {
		basket.Add(m.plan.prices[i], e.units.IsAddOn(unit))
	}
	if basket.AddOnsMinor != quote.AddOnsMinor { // the same sum of other prices would have another tax
		return 0
	}

	buyer := m.plan.buyerSlot
	if buyer == 0 {
		buyer = m.addBuyer(e, request.buyer)
	}
	m.endReservations(e, m.plan.units...)
	slot := m.addPlannedHold(e, id, buyer, m.state.clock+1)
	if isClaim {
		m.state.holds.Edit(slot).TermsVersion = 0
	}
	return slot
}

// sellCaptured turns a hold that was made again into the paid order of a captured payment.
func (m *Machine) sellCaptured(e *event, slot holdSlot, payment paymentSlot) {
	m.addPromoUse(payment)
	p := *m.state.payments.At(payment)
	order := m.makePaidOrder(e, slot, &p, string(p.ref()))
	m.editPayment(payment).Order = order
	m.state.orders.Edit(order).Payment = payment
	m.requireBalance(payment)
	m.markPaid(order)
	m.record(order, changeSold.of(noTickets, 0))
}
