package fsm

import (
	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/seating"
	"slices"
)

// reportUnmatchedPayment handles money at the provider that has no order. The payment's reference identifies it, so
// each payment is handled once, and the payment of an order is never touched.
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
	case !e.checkout.Enabled() || c.Mode != e.checkout.Mode || c.Account != e.checkout.Account:
		return holdfast.PaymentAccountMismatch
	case payment != 0 && m.isMatched(payment):
		return holdfast.PaymentInUse
	}

	if payment == 0 {
		payment = m.addPayment(m.unmatchedPayment(e, c))
	}
	m.attachRef(payment, c.Payment)
	switch p := m.state.payments.At(payment); {
	case p.State == holdfast.PaymentCaptured || p.State == holdfast.PaymentReturned: // handled before
	case c.Captured:
		m.captureUnmatched(payment, c.Amount.AmountMinor)
	case p.State != holdfast.PaymentVoidPending:
		m.setPaymentState(payment, holdfast.PaymentVoidPending)
		m.enqueueEffect(payment, holdfast.EffectVoid, false)
	}
	return holdfast.OK
}

// unmatchedPayment returns the record of a payment that no attempt began.
func (m *Machine) unmatchedPayment(e *event, c *command.ReportUnmatchedPayment) paymentRecord {
	return paymentRecord{Hold: c.Hold, Attempt: c.Attempt, Event: e.index, Unmatched: true, State: holdfast.PaymentVoided, Capture: holdfast.CaptureManual,
		Quote: command.Quote{TotalMinor: c.Amount.AmountMinor}}
}

func (m *Machine) fillUnmatchedPaymentResult(c *command.ReportUnmatchedPayment, o holdfast.Outcome) {
	if payment := m.findUnmatched(c); payment != 0 && o == holdfast.OK {
		if p := m.state.payments.At(payment); p.Effect != 0 {
			m.output.result.Effect = m.state.effects.At(p.Effect).ID
		}
		m.fillHold(c.Hold)
	}
}

// findUnmatched finds the reported payment: by its reference, or by its attempt if that has no reference yet.
func (m *Machine) findUnmatched(c *command.ReportUnmatchedPayment) uint32 {
	if slot := m.findPaymentByRef([]byte(c.Payment)); slot != 0 {
		return slot
	}
	if slot := m.findAttempt(c.Hold, c.Attempt); slot != 0 && m.state.payments.At(slot).RefBytes == 0 && !m.state.payments.At(slot).isFree() {
		return slot
	}
	return 0
}

// isMatched reports whether the payment has an order or can still get one.
func (m *Machine) isMatched(payment uint32) bool {
	p := m.state.payments.At(payment)
	return p.isOpen() || p.Order != 0
}

// captureUnmatched records captured money without an order. It sells the same seats if possible, otherwise it enqueues
// a refund.
func (m *Machine) captureUnmatched(payment uint32, amount int64) {
	p := *m.state.payments.At(payment)
	m.dropEffect(p.Effect)
	m.state.payments.Edit(payment).Captured = amount
	m.setPaymentState(payment, holdfast.PaymentCaptured)
	if !p.Unmatched { // a hold waits only for payments of its own attempts
		m.expireWaitingHold(p.Hold, p.Attempt)
	}
	if m.sellFromLatePayment(payment) {
		return
	}
	m.deleteUnneededPerson(p.Hold)
	m.state.payments.Edit(payment).Owed = amount
	m.requireBalance(payment)
	m.enqueueRefund(payment)
}

// sellFromLatePayment sells the seats of a payment that arrived after its hold had ended, if all conditions of a new
// hold are met: the sale is open, the seats are free and the event's rules allow this choice of seats, the buyer's
// limit is not exceeded, and the amount is correct. The cool-down does not apply, since it is meant for holds without
// payment.
func (m *Machine) sellFromLatePayment(payment uint32) bool {
	p := *m.state.payments.At(payment)
	e := m.state.events[p.Event]
	if p.Seats == 0 || p.Captured != p.Quote.TotalMinor || m.findHold(p.Hold) != 0 || e.sale != holdfast.SaleOpen || e.audience != command.ForEveryone {
		return false
	}
	seats, types := m.state.attemptSeats(&p)
	if slices.ContainsFunc(types, e.needsCode) { // the use of the code ended with the hold
		return false
	}
	selections, tickets := e.units.Reselect(seats), e.units.Tickets(seats)
	allocation := e.units.Allocation(seats[0])
	buyer := m.findBuyer(e, p.Buyer)
	if o := m.checkBuyer(e, buyer, tickets); o != holdfast.OK && o != holdfast.BuyerCoolingDown {
		return false
	}
	if buyer != 0 && tickets > e.remainingLimit(m.state.buyers.At(buyer).Units) {
		return false
	}
	if promo := e.checkout.Promo(p.Promo); p.Promo != (holdfast.PromoCode{}) && (promo == nil || !m.canUsePromo(e, promo, false)) {
		return false
	}
	if m.picker.Pick(&e.units, &seating.Request{Allocation: allocation, Selections: selections, NoOrphans: e.rules.NoOrphans}) != holdfast.OK {
		return false
	}

	copy(seats, m.picker.Units) // extras may be other units of the same kind
	for i, unit := range seats {
		e.units.SetPriceType(unit, types[i])
	}
	if buyer == 0 {
		buyer = m.addBuyer(e, p.Buyer)
	}
	slot := m.addHold(holdRecord{
		ID: p.Hold, Deadline: m.state.clock + 1, Amount: e.price(p.Prices, seats), Buyer: buyer, Event: e.index, Prices: p.Prices,
		Attempt: p.Attempt, Count: p.SeatCount, State: holdfast.HoldOpen,
	})
	m.assignUnits(e, slot, seats)
	m.state.buyers.Edit(buyer).Units += tickets
	m.addPromoUse(payment)
	order := m.makeOrder(e, slot, orderRecord{Kind: command.SoldByPayment}, totalsOfPayment(&p), string(p.ref()))
	m.state.payments.Edit(payment).Order = order
	m.state.orders.Edit(order).Payment = payment
	m.requireBalance(payment)
	m.markPaid(order)
	return true
}

// dispute records a chargeback. While it is open the ticket is suspended and refunds wait. A lost amount is taken from
// the order's value first, then from kept fees, then from pending refunds that are not in progress.
func (m *Machine) dispute(c *command.Dispute) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot := m.findPaymentByRef([]byte(c.Payment))
	known := slot != 0 && m.state.payments.At(slot).Event == e.index
	switch {
	case known && (c.Amount.Currency != e.spec.Currency || c.Amount.AmountMinor > m.state.payments.At(slot).capturedOrCapturing()):
		return holdfast.AmountMismatch
	case !known:
		return holdfast.PaymentUnknown
	}
	p := m.state.payments.At(slot)
	if p.State != holdfast.PaymentCaptured && p.State != holdfast.PaymentReturned {
		return holdfast.OrderNotPaid
	}
	if p.Dispute == holdfast.DisputeLost || p.Dispute == c.State {
		return holdfast.OK
	}

	m.state.payments.Edit(slot).Dispute = c.State
	if effect := p.Effect; effect != 0 {
		if c.State == holdfast.DisputeOpened {
			m.deadLetter(effect)
		} else {
			m.requeueEffect(effect)
		}
	}
	if c.State == holdfast.DisputeLost {
		m.recordChargeback(slot, c.Amount.AmountMinor)
	}
	if p := m.state.payments.At(slot); p.Order != 0 && c.State == holdfast.DisputeOpened {
		m.notify(p.Order, holdfast.NotificationDisputed)
	}
	m.enqueueRefund(slot)
	m.requireBalance(slot)
	return holdfast.OK
}

func (m *Machine) fillDisputeResult(c *command.Dispute, o holdfast.Outcome) {
	if slot := m.findPaymentByRef([]byte(c.Payment)); slot != 0 && o == holdfast.OK {
		m.fillHold(m.state.payments.At(slot).Hold)
	}
}

// recordChargeback records the amount that a bank reversed.
func (m *Machine) recordChargeback(payment uint32, amount int64) {
	m.state.payments.Edit(payment).ChargedBack += amount
	m.deductFromPayment(payment, amount)
}

// deductFromPayment subtracts money that the buyer got back without a decision of the shard: from the order's value, then
// from kept fees, then from refunds that are not requested yet. The rest is overdrawn.
func (m *Machine) deductFromPayment(payment uint32, amount int64) {
	p := m.state.payments.Edit(payment)
	take := func(from *int64, most int64) {
		n := min(amount, most)
		*from, amount = *from-n, amount-n
	}
	if p.Order != 0 {
		totals := m.editTotals(p.Order)
		take(&totals.Remaining, totals.Remaining)
		totals.Fee = min(totals.Fee, totals.Remaining)
	}
	take(&p.Kept, p.Kept)
	onItsWay := p.EarlierRefunds
	if p.Effect != 0 {
		onItsWay += m.state.effects.At(p.Effect).Amount
	}
	take(&p.Owed, p.Owed-onItsWay)
	p.Overdrawn += amount
}
