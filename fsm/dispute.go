package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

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
	if c.UnlessWon && p.Dispute == holdfast.DisputeWon && c.State == holdfast.DisputeOpened {
		return holdfast.DisputeAlreadyWon
	}

	m.editPayment(slot).Dispute = c.State
	if effect := p.Effect; effect != 0 {
		if c.State == holdfast.DisputeOpened {
			m.deadLetter(effect)
		} else {
			m.requeueEffect(effect)
		}
	}
	switch c.State {
	case holdfast.DisputeOpened:
		m.bookNote(p.Order, holdfast.LedgerDisputeOpened, c.Amount.AmountMinor)
	case holdfast.DisputeWon:
		m.bookNote(p.Order, holdfast.LedgerDisputeWon, c.Amount.AmountMinor)
	case holdfast.DisputeLost:
		m.recordChargeback(slot, c.Amount.AmountMinor)
	}
	if order := m.state.payments.At(slot).Order; order != 0 {
		m.record(order, changeDisputed[c.State].of(0, c.Amount.AmountMinor))
		m.shareDispute(order, changeDisputed[c.State])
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
	m.editPayment(payment).ChargedBack += amount
	m.deductFromPayment(payment, holdfast.LedgerChargeback, amount)
}
