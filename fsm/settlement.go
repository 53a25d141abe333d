package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/faultinject"
	"github.com/holdfast-db/holdfast/internal/seating"
)

// This file handles what the payment provider and the workers report: unmatched payments, disputes, failed payments,
// and the results of effects. An unmatched payment is money at the provider that no Sell has turned into an order.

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

// dispute records that a buyer disputes a payment with their bank. While the dispute is open, the ticket is suspended
// and refunds are delayed. If the organizer loses the dispute, the disputed amount is deducted first from the order's
// value, then from fees retained on earlier refunds, and last from refunds that have not started yet.
func (m *Machine) dispute(c *command.Dispute) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot := m.findPaymentByRef([]byte(c.Payment))
	found := slot != 0 && m.state.payments.At(slot).Event == e.index
	switch {
	case found && (c.Amount.Currency != e.spec.Currency || c.Amount.AmountMinor > m.state.payments.At(slot).capturedOrCapturing()):
		return holdfast.AmountMismatch
	case !found:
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
		m.addHoldToResult(c.Event, m.state.payments.At(slot).Hold)
	}
}

// recordChargeback records the amount that a bank reversed.
func (m *Machine) recordChargeback(payment uint32, amount int64) {
	m.state.payments.Edit(payment).ChargedBack += amount
	m.deductFromPayment(payment, amount)
}

// The functions below handle reports of failed payments, and the results of effects. An effect is a task outside the
// cluster, such as a capture, a refund or an email.

// failPayment records that a payment attempt has failed, so the provider will not charge the buyer for it.
func (m *Machine) failPayment(c *command.FailPayment) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot := m.findAttempt(c.Hold, c.Attempt)
	found := slot != 0 && m.state.payments.At(slot).Event == e.index
	switch {
	case found && !m.canAttachRef(slot, c.Payment):
		return holdfast.PaymentReused
	case !found:
		return holdfast.PaymentUnknown
	}

	switch p := m.state.payments.At(slot); p.State {
	case holdfast.PaymentCaptured, holdfast.PaymentReturned:
		return holdfast.PaymentInUse
	case holdfast.PaymentVoided, holdfast.PaymentFailed:
		return holdfast.OK
	}
	m.attachRef(slot, c.Payment)
	m.markPaymentFailed(slot)
	return holdfast.OK
}

// markPaymentFailed records that a payment has failed. If a hold was only waiting for the payment's result, the hold
// ends. If the seats were already sold, the order becomes unpaid.
func (m *Machine) markPaymentFailed(slot uint32) {
	p := *m.state.payments.At(slot)
	m.dropEffect(p.Effect)
	m.setPaymentState(slot, holdfast.PaymentFailed)
	if p.State == holdfast.PaymentCapturing {
		m.markUnpaid(slot)
		return
	}
	m.expireWaitingHold(p.Hold, p.Attempt)
	m.deleteUnneededPerson(p.Hold)
}

// expireWaitingHold ends a hold that has run out of time and was kept only to await the result of the given payment
// attempt.
func (m *Machine) expireWaitingHold(hold holdfast.HoldID, attempt holdfast.Attempt) {
	slot := m.findHold(hold)
	if slot == 0 {
		return
	}
	h := m.state.holds.At(slot)
	if h.Attempt == attempt && (h.State == holdfast.HoldClosing || h.State == holdfast.HoldCancelling) {
		m.expireHold(slot)
	}
}

// ackEffect records the result that a worker reports for an outbox task (an effect), such as a capture or refund.
// Finished effects are deleted, so a repeated report is refused.
func (m *Machine) ackEffect(c *command.AckEffect) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot := m.findEffect(c.Effect)
	if slot == 0 || m.state.effects.At(slot).Event != e.index {
		return holdfast.EffectNotFound
	}
	effect := *m.state.effects.At(slot)
	movedMoney := c.Result == holdfast.EffectDone && (effect.Kind == holdfast.EffectCapture || effect.Kind == holdfast.EffectRefund)
	switch {
	case movedMoney && c.Amount != e.money(effect.Amount), c.Amount.AmountMinor != 0 && c.Amount.Currency != e.spec.Currency:
		return holdfast.AmountMismatch
	case effect.Payment != 0 && !m.canAttachRef(effect.Payment, c.Payment):
		return holdfast.PaymentReused
	case effect.Kind == holdfast.EffectVoid && c.Amount.AmountMinor > 0 && c.Payment == "" && m.state.payments.At(effect.Payment).RefBytes == 0:
		// The worker tried to cancel (void) the payment, but the buyer had already been charged. The shard cannot
		// record the charge without the provider's id for the payment, and neither the command nor the shard has that
		// id.
		return holdfast.PaymentUnknown
	}

	if effect.Payment != 0 {
		m.attachRef(effect.Payment, c.Payment)
	}
	switch c.Result {
	case holdfast.EffectDone:
		m.completeEffect(slot)
	case holdfast.EffectFailed:
		m.failEffect(slot, c)
	case holdfast.EffectRetry:
		m.retryLater(slot, c.ErrorCode)
	case holdfast.EffectInProgress:
		m.pollEffect(slot, c.ErrorCode)
	}
	if effect.Kind == holdfast.EffectRefund {
		// A payment's refunds are requested one at a time, so start the next one if any is waiting.
		m.enqueueRefund(effect.Payment)
	}
	return holdfast.OK
}

func (m *Machine) fillAckEffectResult(c *command.AckEffect, _ holdfast.Outcome) {
	m.output.result.Effect = c.Effect
}

// completeEffect removes a successful effect, such as a capture or refund, from the outbox and updates its payment.
func (m *Machine) completeEffect(slot uint32) {
	effect := *m.state.effects.At(slot)
	m.dropEffect(slot)
	if effect.Payment == 0 {
		return
	}
	p := m.state.payments.Edit(effect.Payment)
	switch effect.Kind {
	case holdfast.EffectCapture:
		p.Captured = effect.Amount
		m.setPaymentState(effect.Payment, holdfast.PaymentCaptured)
		m.markPaid(p.Order)
		if faultinject.Active(faultinject.RefundLost) {
			break
		}
		m.enqueueRefund(effect.Payment)
	case holdfast.EffectVoid:
		wasAbandoned := p.State == holdfast.PaymentVoidPending
		m.setPaymentState(effect.Payment, holdfast.PaymentVoided)
		if !wasAbandoned {
			m.expireWaitingHold(p.Hold, p.Attempt)
		}
		m.deleteUnneededPerson(p.Hold)
	case holdfast.EffectRefund:
		p.Owed, p.Refunded = p.Owed-effect.Amount, p.Refunded+effect.Amount
		if p.Order != 0 {
			m.notify(p.Order, holdfast.NotificationRefunded)
		}
		m.enqueueRefund(effect.Payment)
		m.closeReturnedPayment(effect.Payment)
	}
	m.requireBalance(effect.Payment)
}

// closeReturnedPayment sets a payment's state to PaymentReturned if it has no order and has been refunded in full.
func (m *Machine) closeReturnedPayment(payment uint32) {
	if p := m.state.payments.At(payment); p.Order == 0 && p.Owed == 0 && p.State == holdfast.PaymentCaptured {
		m.setPaymentState(payment, holdfast.PaymentReturned)
	}
}

// failEffect handles an effect that failed permanently. If the effect was a check of a payment's status, failure
// means that the buyer never tried to pay. A failed refund is dead-lettered (set aside for an operator), and the money
// is still owed to the buyer. A void (the cancellation of an authorisation) is also dead-lettered if it failed for an
// unknown reason.
func (m *Machine) failEffect(slot uint32, c *command.AckEffect) {
	switch effect := *m.state.effects.At(slot); {
	case effect.Kind == holdfast.EffectCheckStatus:
		m.dropEffect(slot)
		m.endGraceEarly(effect.Payment)
	case effect.Kind == holdfast.EffectCapture:
		m.markPaymentFailed(effect.Payment)
	case effect.Kind == holdfast.EffectVoid && c.Amount.AmountMinor > 0:
		m.handleCaptureBeforeVoid(effect.Payment, c.Amount.AmountMinor)
	case effect.Kind == holdfast.EffectRefund && m.state.payments.At(effect.Payment).ChargebackLoss > 0:
		m.settleByChargeback(slot)
	default:
		m.recordTry(slot, c.ErrorCode)
		m.deadLetter(slot)
	}
}

// endGraceEarly ends a hold that is in its grace period, the extra time allowed for a late payment. It is called when
// it turns out that the buyer never tried to pay. It does nothing if the hold was sold in the meantime.
func (m *Machine) endGraceEarly(payment uint32) {
	p := m.state.payments.At(payment)
	slot := m.findHold(p.Hold)
	if slot == 0 {
		return
	}
	if h := m.state.holds.At(slot); h.Attempt == p.Attempt && h.State == holdfast.HoldClosing {
		m.endGrace(slot)
	}
}

// settleByChargeback handles a refund that the provider refused because of a chargeback. The chargeback has already
// returned money to the buyer, so that amount is no longer owed.
func (m *Machine) settleByChargeback(slot uint32) {
	payment := m.state.effects.At(slot).Payment
	p := m.state.payments.Edit(payment)
	covered := min(m.state.effects.At(slot).Amount, p.ChargebackLoss)
	p.Owed, p.ChargebackLoss = p.Owed-covered, p.ChargebackLoss-covered
	m.dropEffect(slot)
	m.enqueueRefund(payment)
	m.closeReturnedPayment(payment)
	m.requireBalance(payment)
}

// handleCaptureBeforeVoid handles a payment that could not be voided because the buyer had already been charged. If the
// hold still has its seats, they are sold to the buyer. Otherwise captureUnmatched handles the money.
func (m *Machine) handleCaptureBeforeVoid(payment uint32, amount int64) {
	p := m.state.payments.At(payment)
	slot := m.findHold(p.Hold)
	if p.isOpen() && amount == p.Quote.TotalMinor && slot != 0 && m.state.holds.At(slot).State == holdfast.HoldCancelling {
		m.sellPaid(m.state.events[p.Event], slot, payment, string(p.ref()))
		return
	}
	m.captureUnmatched(payment, amount)
}

// retryEffect schedules an effect, such as a failed refund, to be tried again immediately.
func (m *Machine) retryEffect(c *command.RetryEffect) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot := m.findEffect(c.Effect)
	if slot == 0 || m.state.effects.At(slot).Event != e.index {
		return holdfast.EffectNotFound
	}
	if p := m.state.effects.At(slot).Payment; p != 0 && m.state.payments.At(p).Dispute == holdfast.DisputeOpened {
		return holdfast.OrderDisputed
	}

	m.requeueEffect(slot)
	return holdfast.OK
}

func (m *Machine) fillRetryEffectResult(c *command.RetryEffect, _ holdfast.Outcome) {
	m.output.result.Effect = c.Effect
}

// markRefunded marks a failed refund as done, after the organizer has returned the money by other means.
func (m *Machine) markRefunded(c *command.MarkRefunded) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot := m.findEffect(c.Effect)
	if slot == 0 || m.state.effects.At(slot).Event != e.index || m.state.effects.At(slot).Kind != holdfast.EffectRefund {
		return holdfast.EffectNotFound
	}
	effect := *m.state.effects.At(slot)
	if m.state.payments.At(effect.Payment).Dispute == holdfast.DisputeOpened {
		return holdfast.OrderDisputed
	}
	if effect.State != holdfast.EffectDeadLettered {
		return holdfast.RefundPending
	}

	m.addManualRefund(effect.Payment, effect.Amount, c.Reference)
	m.completeEffect(slot)
	return holdfast.OK
}

func (m *Machine) fillMarkRefundedResult(c *command.MarkRefunded, _ holdfast.Outcome) {
	m.output.result.Effect = c.Effect
}
