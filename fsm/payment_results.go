package fsm

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file handles what the payment provider and the workers report: failed payments, and the results of effects.

// The functions below handle reports of failed payments, and the results of effects. An effect is a task outside the
// cluster, such as a capture, a refund or an email.

func init() {
	handleWithHold((*Machine).failPayment)
	handle((*Machine).ackEffect, (*Machine).fillAckEffectResult)
	handle((*Machine).retryEffect, (*Machine).fillRetryEffectResult)
}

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
func (m *Machine) markPaymentFailed(slot paymentSlot) {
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
	if c.Sending {
		return m.beginSending(slot)
	}
	effect := *m.state.effects.At(slot)
	movedMoney := c.Result == holdfast.EffectDone &&
		(effect.Kind == holdfast.EffectCapture || effect.Kind == holdfast.EffectRefund)
	switch {
	case movedMoney && c.Amount != e.money(effect.Amount),
		c.Amount.AmountMinor != 0 && c.Amount.Currency != e.spec.Currency:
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
	if effect.Kind == holdfast.EffectRefund {
		m.noteProviderAnswer(slot, c.Result)
	}
	switch c.Result {
	case holdfast.EffectDone:
		m.completeEffect(slot)
	case holdfast.EffectFailed:
		m.failEffect(slot, c)
	case holdfast.EffectRetry:
		m.repeatEffect(slot, c)
	case holdfast.EffectInProgress:
		m.awaitProvider(slot, c)
	case holdfast.EffectPostponed:
		m.postponeEffect(slot, c.ErrorCode)
	}
	if effect.Kind == holdfast.EffectRefund {
		if m.findEffect(c.Effect) != 0 { // a worker may report after its account was disconnected
			m.failIfDisconnected(slot)
			hasResumed := effect.State == holdfast.EffectDeadLettered && m.state.effects.At(slot).State != effect.State
			if hasResumed {
				m.emailRefunds(m.state.refundsIn(slot))
			}
		}
		// A payment's refunds are requested one at a time, so start the next one if any is waiting.
		m.enqueueRefund(effect.Payment)
	}
	return holdfast.OK
}

// awaitProvider handles an effect whose work is pending at the provider. If that is the payment of a shortened hold, the hold
// gets its whole pay window or, on credit, ends as if the buyer had not tried.
func (m *Machine) awaitProvider(slot effectSlot, c *command.AckEffect) {
	switch effect := m.state.effects.At(slot); {
	case effect.Kind != holdfast.EffectCheckStatus || !m.hasTimeWithheld(effect.Payment):
		m.pollEffect(slot, c.ErrorCode)
	case !m.resumePayment(effect.Payment):
		m.failEffect(slot, c)
	}
}

func (m *Machine) fillAckEffectResult(c *command.AckEffect, _ holdfast.Outcome) {
	m.output.result.Effect = c.Effect
}

// repeatEffect schedules another try of an effect. If a part of a refund was made directly at the provider, only the rest is
// tried, at once.
func (m *Machine) repeatEffect(slot effectSlot, c *command.AckEffect) {
	effect := *m.state.effects.At(slot)
	isPart := c.Amount.AmountMinor > 0 && c.Amount.AmountMinor < effect.Amount
	if effect.Kind != holdfast.EffectRefund || !isPart {
		m.retryLater(slot, c.ErrorCode)
		return
	}
	m.coverRefunds(effect.Payment, m.state.refundsIn(slot), c.Amount.AmountMinor)
	m.requireBalance(effect.Payment)
}

// completeEffect removes a successful effect, such as a capture or refund, from the outbox and updates its payment.
func (m *Machine) completeEffect(slot effectSlot) {
	effect := *m.state.effects.At(slot)
	var refunds []refundRecord
	if effect.Kind == holdfast.EffectRefund {
		refunds = m.state.refundsIn(slot)
	}
	m.dropEffect(slot)
	if effect.Kind == holdfast.EffectVoucher {
		m.state.events[effect.Event].deleteVoucherUse(&effect)
	}
	m.addEmailToHistory(&effect, true)
	m.restartOffer(&effect)
	if effect.Payment == 0 {
		return
	}
	p := m.editPayment(effect.Payment)
	switch effect.Kind {
	case holdfast.EffectCapture:
		p.Captured = effect.Amount
		m.setPaymentState(effect.Payment, holdfast.PaymentCaptured)
		m.markPaid(p.Order)
		m.record(p.Order, changeCaptured.of(noTickets, effect.Amount))
		m.enqueueRefund(effect.Payment)
	case holdfast.EffectVoid:
		wasAbandoned := p.State == holdfast.PaymentVoidPending
		m.setPaymentState(effect.Payment, holdfast.PaymentVoided)
		if !wasAbandoned {
			m.expireWaitingHold(p.Hold, p.Attempt)
		}
		m.deletePersonAfter(p)
	case holdfast.EffectRefund:
		for _, r := range refunds {
			m.markRefundPaid(effect.Payment, &r)
			m.announceRefund(&r, changeRefundPaid.emailedIfStopped(&effect))
		}
		m.enqueueRefund(effect.Payment)
		m.closeReturnedPayment(effect.Payment)
	}
	m.requireBalance(effect.Payment)
}

// closeReturnedPayment sets a payment's state to PaymentReturned if it has no order and has been refunded in full.
func (m *Machine) closeReturnedPayment(payment paymentSlot) {
	if p := m.state.payments.At(payment); p.Order == 0 && p.State == holdfast.PaymentCaptured && m.state.ledgerOf(p).Owed == 0 {
		m.setPaymentState(payment, holdfast.PaymentReturned)
	}
}

// failEffect handles an effect that failed permanently. If the effect was a check of a payment's status, failure
// means that the buyer never tried to pay. A failed refund is dead-lettered (set aside for an operator), and the money
// is still owed to the buyer. A void (the cancellation of an authorisation) is also dead-lettered if it failed for an
// unknown reason.
func (m *Machine) failEffect(slot effectSlot, c *command.AckEffect) {
	switch effect := *m.state.effects.At(slot); {
	case effect.Kind == holdfast.EffectCheckStatus:
		m.dropEffect(slot)
		m.endGraceEarly(effect.Payment)
	case effect.Kind.IsOfVoucher():
		m.retryLater(slot, c.ErrorCode)
	case effect.Kind == holdfast.EffectCapture:
		m.markPaymentFailed(effect.Payment)
	case effect.Kind == holdfast.EffectVoid && c.Amount.AmountMinor > 0:
		m.handleCaptureBeforeVoid(effect.Payment, c.Amount.AmountMinor, c.Card)
	case effect.Kind == holdfast.EffectRefund && m.state.payments.At(effect.Payment).ChargebackLoss > 0:
		m.settleByChargeback(slot)
	default:
		m.recordTry(slot, c.ErrorCode)
		m.giveUp(slot)
	}
}

// endGraceEarly ends a hold that is in its grace period, the extra time allowed for a late payment. It is called when
// it turns out that the buyer never tried to pay. It does nothing if the hold was sold in the meantime.
func (m *Machine) endGraceEarly(payment paymentSlot) {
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
func (m *Machine) settleByChargeback(slot effectSlot) {
	payment := m.state.effects.At(slot).Payment
	p := m.editPayment(payment)
	covered := min(m.state.effects.At(slot).Amount, p.ChargebackLoss)
	p.ChargebackLoss -= covered
	m.setRefundState(payment, m.takeRefunds(payment, m.state.refundsIn(slot), covered), refundOffset, 0)
	m.setRefundState(payment, m.state.refundsIn(slot), refundDue, 0)
	m.allocateExcessRefunds(payment)
	m.dropEffect(slot)
	m.enqueueRefund(payment)
	m.closeReturnedPayment(payment)
	m.requireBalance(payment)
}

// handleCaptureBeforeVoid handles a payment that could not be voided because the buyer had already been charged. If the
// hold still has its seats, and the buyer may have them, they are sold. Otherwise captureUnmatched handles the money.
func (m *Machine) handleCaptureBeforeVoid(payment paymentSlot, amount int64, card holdfast.Trait) {
	p := m.state.payments.Edit(payment)
	p.Traits[holdfast.Card] = cmp.Or(card, p.Traits[holdfast.Card])
	slot := m.findHold(p.Hold)
	e := m.state.events[p.Event]
	switch {
	case !p.isOpen() || amount != p.chargeMinor() || slot == 0 || m.state.holds.At(slot).State != holdfast.HoldCancelling:
	case m.isForChange(p.Hold):
		if m.completePaidChange(e, slot, payment) == holdfast.OK {
			return
		}
	case m.checkTraitsOfHold(e, m.state.holds.At(slot), &p.Traits) == holdfast.OK:
		m.sellPaid(e, slot, payment, string(p.ref()))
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
	if p := m.state.effects.At(slot).Payment; p != 0 && m.state.payments.At(p).refundsWait() {
		return holdfast.OrderDisputed
	}

	switch {
	case m.state.effects.At(slot).Kind != holdfast.EffectRefund:
		m.requeueEffect(slot)
	case m.state.lacksAccount(e):
		return holdfast.AccountDisconnected
	default:
		m.retryRefund(slot)
	}
	return holdfast.OK
}

func (m *Machine) retryRefund(slot effectSlot) {
	retried := changeRefundRetried.emailedIfStopped(m.state.effects.At(slot))
	m.requeueEffect(slot)
	for _, r := range m.state.refundsIn(slot) {
		m.announceRefund(&r, retried)
	}
}

func (m *Machine) fillRetryEffectResult(c *command.RetryEffect, _ holdfast.Outcome) {
	m.output.result.Effect = c.Effect
}
