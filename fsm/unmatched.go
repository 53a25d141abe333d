package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/seating"
)

// This file handles unmatched payments: money at the provider that no Sell has turned into an order.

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

	if payment == 0 {
		payment = m.addPayment(m.unmatchedPayment(e, c))
	}
	m.attachRef(payment, c.Payment)
	switch p := m.state.payments.At(payment); {
	case p.State == holdfast.PaymentCaptured || p.State == holdfast.PaymentReturned: // already recorded; nothing to do
	case c.Captured:
		m.captureUnmatched(payment, c.Amount.AmountMinor)
	case p.State != holdfast.PaymentVoidPending:
		m.setPaymentState(payment, holdfast.PaymentVoidPending)
		m.enqueueEffect(payment, holdfast.EffectVoid, false)
	}
	return holdfast.OK
}

// unmatchedPayment builds the record for a payment that belongs to no known attempt.
func (m *Machine) unmatchedPayment(e *event, c *command.ReportUnmatchedPayment) paymentRecord {
	return paymentRecord{Hold: c.Hold, Attempt: c.Attempt, Event: e.index, Unmatched: true, State: holdfast.PaymentVoided, Capture: holdfast.CaptureManual,
		Quote: eventspec.Quote{TotalMinor: c.Amount.AmountMinor}}
}

func (m *Machine) fillUnmatchedPaymentResult(c *command.ReportUnmatchedPayment, o holdfast.Outcome) {
	if payment := m.findUnmatched(c); payment != 0 && o == holdfast.OK {
		if p := m.state.payments.At(payment); p.Effect != 0 {
			m.output.result.Effect = m.state.effects.At(p.Effect).ID
		}
		m.addHoldToResult(c.Event, c.Hold)
	}
}

// findUnmatched returns the index in state.payments of the payment that command c reports, or 0 if there is none. It
// first searches by the provider's id for the payment. If that fails, it looks for a payment with the same hold and
// attempt number that has no provider id yet.
func (m *Machine) findUnmatched(c *command.ReportUnmatchedPayment) uint32 {
	if slot := m.findPaymentByRef([]byte(c.Payment)); slot != 0 {
		return slot
	}
	if slot := m.findAttempt(c.Hold, c.Attempt); slot != 0 && m.state.payments.At(slot).RefBytes == 0 && !m.state.payments.At(slot).costsNothing() {
		return slot
	}
	return 0
}

// isMatched reports whether the payment belongs to an order, or is still open and so may lead to one.
func (m *Machine) isMatched(payment uint32) bool {
	p := m.state.payments.At(payment)
	return p.isOpen() || p.Order != 0
}

// captureUnmatched records that the provider charged a buyer who has no order. If possible, it sells the buyer the
// seats that they paid for. Otherwise it enqueues a refund.
func (m *Machine) captureUnmatched(payment uint32, amount int64) {
	p := *m.state.payments.At(payment)
	m.dropEffect(p.Effect)
	m.state.payments.Edit(payment).Captured = amount
	m.setPaymentState(payment, holdfast.PaymentCaptured)
	// If the shard knew of this payment attempt, its hold may still be waiting for the result. End that hold.
	if !p.Unmatched {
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

// sellFromLatePayment handles a payment that arrived after its hold had ended. It sells the hold's seats if the buyer
// could hold them again now: the sale is open, the seats are free, the event's rules allow this choice of seats, the
// buyer's ticket limit is not exceeded, and the amount is correct. The buyer's cool-down (a forced wait between holds)
// is ignored, because it is meant for buyers who do not pay.
func (m *Machine) sellFromLatePayment(payment uint32) bool {
	p := *m.state.payments.At(payment)
	e := m.state.events[p.Event]
	if p.Seats == 0 || p.Captured != p.Quote.TotalMinor || m.findHold(p.Hold) != 0 || e.saleState != holdfast.SaleOpen || e.audience != eventspec.ForEveryone {
		return false
	}
	seats, types := m.state.attemptSeats(&p)
	// Refuse the sale if a ticket's price type needs an access code, because the hold gave up its code when it ended.
	if slices.ContainsFunc(types, e.needsCode) {
		return false
	}
	price := int64(0)
	for i, unit := range seats {
		price += e.priceLists[p.PriceList][int(e.units.Tier(unit))*e.priceTypeCount+int(types[i])]
	}
	// Do not sell if the seats' price differs from the price that the buyer was quoted. This happens when seats have
	// moved to another tier.
	if price != p.Quote.SeatsMinor {
		return false
	}
	selections, tickets := e.units.Reselect(seats), e.units.TicketsAmong(seats)
	allocation := e.units.Allocation(seats[0])
	buyerSlot := m.findBuyer(e, p.Buyer)
	if o := m.checkMayHold(e, buyerSlot, tickets); o != holdfast.OK && o != holdfast.BuyerCoolingDown {
		return false
	}
	if buyerSlot != 0 && tickets > e.remainingLimit(m.state.buyers.At(buyerSlot).Tickets) {
		return false
	}
	if promo := e.paymentRules.Promo(p.Promo); p.Promo != (holdfast.PromoCode{}) && (promo == nil || !m.canUsePromo(e, promo, false)) {
		return false
	}
	if m.picker.Pick(&e.units, &seating.Request{Allocation: allocation, Selections: selections, NoOrphans: e.rules.NoOrphans}) != holdfast.OK {
		return false
	}

	// Sell the units that m.picker has just selected. Numbered seats are the same as in the original hold, but for an
	// extra such as parking, the picker may have chosen another free parking space.
	copy(seats, m.picker.Units)
	for i, unit := range seats {
		e.units.SetPriceType(unit, types[i])
	}
	if buyerSlot == 0 {
		buyerSlot = m.addBuyer(e, p.Buyer)
	}
	// Only a hold can become an order, so recreate the hold that has ended. It is sold at once, so any future deadline
	// will do.
	slot := m.addHold(holdRecord{
		ID: p.Hold, Deadline: m.state.clock + 1, Amount: e.totalPrice(p.PriceList, seats), Buyer: buyerSlot, Event: e.index, PriceList: p.PriceList,
		Attempt: p.Attempt, UnitCount: p.SeatCount, State: holdfast.HoldHeld,
	})
	m.assignUnits(e, slot, seats)
	m.state.buyers.Edit(buyerSlot).Tickets += tickets
	m.addPromoUse(payment)
	order := m.makeOrder(e, slot, orderRecord{Kind: holdfast.SoldByPayment}, detailsFromPayment(&p), string(p.ref()))
	m.state.payments.Edit(payment).Order = order
	m.state.orders.Edit(order).Payment = payment
	m.requireBalance(payment)
	m.markPaid(order)
	return true
}
