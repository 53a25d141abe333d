package fsm

import (
	"math/bits"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

// This file implements refunds.

// refund records a refund for some or all seats of an order. If c.ReturnSeats is set, the seats go back on sale
// immediately, without waiting for the money to reach the buyer.
func (m *Machine) refund(c *command.Refund) holdfast.Outcome {
	e, slot, outcome := m.findOrder(c.Event, c.Order)
	if outcome != holdfast.OK {
		return outcome
	}
	h := m.state.holds.At(slot)
	o := m.state.orders.At(h.Order)
	if o.State == holdfast.OrderCancelled ||
		c.ManualReference != "" && (o.State == holdfast.OrderCapturing || o.State == holdfast.OrderUnpaid) {
		return holdfast.OrderNotPaid
	}
	if o.Payment != 0 && m.state.payments.At(o.Payment).Dispute == holdfast.DisputeOpened {
		return holdfast.OrderDisputed
	}
	chosen, ok := m.selectRefundUnits(e, h, o, c)
	// Refuse a manual refund of individual seats if the event was cancelled: the amount that the organizer owes is then
	// stored as one sum for the whole order.
	if !ok || c.ManualReference != "" && len(c.Seats) > 0 && m.state.detailsOf(o).ManualRefundDue > 0 {
		return holdfast.SeatNotInOrder
	}

	if owed := m.refundUnits(e, slot, chosen, c.Reason); c.ManualReference != "" {
		m.recordManualRefund(h.Order, owed, c.ManualReference)
	}
	if c.ReturnSeats {
		m.releaseOrderUnits(slot, func(index int) bool { return chosen>>index&1 != 0 })
	}
	m.updateRefundedOrder(slot)
	return holdfast.OK
}

func (m *Machine) fillRefundResult(c *command.Refund, o holdfast.Outcome) {
	if o != holdfast.EventUnknown && o != holdfast.OrderUnknown {
		m.addHoldToResult(c.Event, c.Order.Hold())
	}
}

// selectRefundUnits returns the seats to refund as a bitmask, in which bit i stands for the order's i-th seat. The
// command may list a seat that is already refunded, in order to put it back on sale.
func (m *Machine) selectRefundUnits(e *event, h *holdRecord, o *orderRecord, c *command.Refund) (chosen uint64, ok bool) {
	m.holdSeats = e.unitsOf(h, m.holdSeats[:0])
	refunded := m.state.detailsOf(o).RefundedUnits
	if len(c.Seats) == 0 {
		if all := ^uint64(0) >> (64 - len(m.holdSeats)); len(m.holdSeats) > 0 {
			chosen = all &^ refunded
			if c.ReturnSeats {
				chosen = all
			}
		}
		return chosen, true
	}
	for _, unit := range c.Seats {
		index := slices.Index(m.holdSeats, unit)
		if index < 0 || chosen>>index&1 != 0 || refunded>>index&1 != 0 && !c.ReturnSeats {
			return 0, false
		}
		chosen |= 1 << index
	}
	return chosen, true
}

// refundUnits marks the chosen seats as refunded, and returns the amount that the buyer gets back. Each seat's refund
// is a share of the order's remaining value, proportional to the seat's price. Shares are rounded half up to an amount
// that card networks accept (11.840 KWD, not 11.837 KWD), and the last seat gets exactly what is left. Call
// selectRefundUnits first, to set m.holdSeats.
func (m *Machine) refundUnits(e *event, slot uint32, chosen uint64, reason holdfast.RefundReason) int64 {
	h := m.state.holds.At(slot)
	details := m.editDetails(h.Order)
	o := m.state.orders.At(h.Order)
	unrefundedPrice := int64(0) // total price of the units that are not refunded
	for index, unit := range m.holdSeats {
		if details.RefundedUnits>>index&1 == 0 {
			unrefundedPrice += e.unitPrice(h.PriceList, unit)
		}
	}
	unitsLeft, owed, keptFees := m.unrefundedUnits(o), int64(0), int64(0)
	currency, _ := e.spec.Currency.Rule()
	for index, unit := range m.holdSeats {
		if chosen>>index&1 == 0 || details.RefundedUnits>>index&1 != 0 {
			continue
		}
		price := e.unitPrice(h.PriceList, unit)
		amount, fee := details.RemainingMinor, details.RemainingFeeMinor
		if unitsLeft > 1 {
			amount = roundedShare(details.RemainingMinor-details.RemainingFeeMinor, price, unrefundedPrice, currency.ChargeStep)
			fee = roundedShare(details.RemainingFeeMinor, price, unrefundedPrice, currency.ChargeStep)
			amount += fee
		}
		details.RemainingMinor, details.RemainingFeeMinor = details.RemainingMinor-amount, details.RemainingFeeMinor-fee
		if reason == holdfast.RefundBuyer && e.paymentRules.KeepFees {
			keptFees, amount = keptFees+fee, amount-fee
		}
		owed += amount
		details.RefundedUnits |= 1 << index
		unrefundedPrice -= price
		unitsLeft--
	}
	if o.Payment != 0 {
		p := m.state.payments.Edit(o.Payment)
		p.Owed, p.RetainedFees = p.Owed+owed, p.RetainedFees+keptFees
	}
	return owed
}

// roundedShare returns amount × part / whole, rounded to the nearest multiple of step. If amount itself is not a
// multiple of step, the result is rounded to the nearest integer instead.
func roundedShare(amount, part, whole, step int64) int64 {
	if amount%step != 0 {
		step = 1
	}
	return proportionalShare(amount/step, part, whole) * step
}

// proportionalShare returns amount × part / whole, rounded half up; 0 if whole is 0. The product may need 128 bits.
func proportionalShare(amount, part, whole int64) int64 {
	if whole == 0 {
		return 0
	}
	hi, lo := bits.Mul64(uint64(amount), uint64(part))
	lo, carry := bits.Add64(lo, uint64(whole)/2, 0)
	q, _ := bits.Div64(hi+carry, lo, uint64(whole))
	return int64(q)
}

// updateRefundedOrder updates the order's state after a refund, and adds an effect that asks the payment provider
// to return the money.
func (m *Machine) updateRefundedOrder(slot uint32) {
	h := *m.state.holds.At(slot)
	o := m.state.orders.Edit(h.Order)
	if m.unrefundedUnits(o) == 0 {
		switch o.State {
		case holdfast.OrderPaid:
			o.State = holdfast.OrderRefunded
		case holdfast.OrderUnpaid:
			o.State = holdfast.OrderRefunded
			m.abandonAttempt(&h)
			m.holdTimers.Remove(slot)
			m.state.holds.Edit(slot).Deadline = 0
		}
	} else if o.State == holdfast.OrderUnpaid {
		m.voidOutdatedAttempt(&h)
	}
	if o.Payment != 0 {
		m.enqueueRefund(o.Payment)
		m.requireBalance(o.Payment)
	}
}

// voidOutdatedAttempt cancels any payment that is in progress for an unpaid order. It is called after a refund has
// changed the amount due.
func (m *Machine) voidOutdatedAttempt(h *holdRecord) {
	if slot := m.currentPayment(h); slot != 0 && m.state.payments.At(slot).isOpen() {
		m.voidAttempt(slot)
	}
}

// enqueueRefund adds an effect that refunds what is owed on a payment. It does nothing while the provider has not
// yet answered the payment's capture or an earlier refund request. It does not wait for an earlier refund to reach the
// buyer, because a bank can take weeks for that.
func (m *Machine) enqueueRefund(payment uint32) {
	p := m.state.payments.At(payment)
	if p.State != holdfast.PaymentCaptured || p.Dispute == holdfast.DisputeOpened {
		return
	}
	if p.Effect != 0 {
		x := m.state.effects.At(p.Effect)
		// A refund counts as answered once the provider has reported that it is pending at the bank (DeadlineMs is set)
		// or that it failed.
		answered := x.Kind == holdfast.EffectRefund && (x.DeadlineMs != 0 || x.State == holdfast.EffectDeadLettered)
		if answered && p.Owed > p.EarlierRefunds+x.Amount {
			p = m.state.payments.Edit(payment)
			p.Effect, p.EarlierRefunds = 0, p.EarlierRefunds+x.Amount
		}
	}
	if p.Owed > p.EarlierRefunds && p.Effect == 0 {
		m.enqueueEffect(payment, holdfast.EffectRefund, false)
	}
}

// The functions below handle failed refunds. The buyer must still get the money, either through another refund at the
// provider (RetryEffect) or by other means, such as a bank transfer (MarkRefunded).

// reportRefunds compares the refunds recorded for a payment with the refunded total that the provider reports. If the
// provider's total is lower, a refund that seemed complete has failed, and is dead-lettered for an operator to handle.
// If the total is higher, someone made a refund directly at the provider: the order's value is reduced, but its tickets
// stay valid.
func (m *Machine) reportRefunds(c *command.ReportRefunds) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot := m.findPaymentByRef([]byte(c.Payment))
	found := slot != 0 && m.state.payments.At(slot).Event == e.index
	switch {
	case found && (c.Refunded.Currency != e.spec.Currency || c.RecordedMinor != m.state.payments.At(slot).refundedByProvider() ||
		c.Refunded.AmountMinor > m.state.payments.At(slot).capturedOrCapturing()):
		return holdfast.AmountMismatch
	case !found:
		return holdfast.PaymentUnknown
	}
	p := m.state.payments.At(slot)
	difference := c.Refunded.AmountMinor - c.RecordedMinor
	switch {
	case p.State != holdfast.PaymentCaptured && p.State != holdfast.PaymentReturned:
		return holdfast.OrderNotPaid
	case difference > 0 && p.Owed > 0:
		// The provider reports a larger refunded amount than the shard has recorded. The difference may be a refund
		// that the shard requested and that is still pending, so wait for that refund's result.
		return holdfast.RefundPending
	}

	if difference < 0 {
		m.reopenRefund(slot, -difference, c.ErrorCode)
	} else if difference > 0 {
		m.state.payments.Edit(slot).Refunded += difference
		m.deductFromPayment(slot, difference)
	}
	m.requireBalance(slot)
	return holdfast.OK
}

// deductFromPayment records money that went back to the buyer without a request from holdfast, such as a chargeback. It
// deducts the amount first from the order's value, then from fees retained on earlier refunds, and then from refunds
// not yet sent to the provider. Any remainder is recorded as ChargebackLoss.
func (m *Machine) deductFromPayment(payment uint32, amount int64) {
	p := m.state.payments.Edit(payment)
	take := func(from *int64, limit int64) {
		n := min(amount, limit)
		*from, amount = *from-n, amount-n
	}
	if p.Order != 0 {
		details := m.editDetails(p.Order)
		take(&details.RemainingMinor, details.RemainingMinor)
		details.RemainingFeeMinor = min(details.RemainingFeeMinor, details.RemainingMinor)
	}
	take(&p.RetainedFees, p.RetainedFees)
	sentToProvider := p.EarlierRefunds
	if p.Effect != 0 {
		sentToProvider += m.state.effects.At(p.Effect).Amount
	}
	take(&p.Owed, p.Owed-sentToProvider)
	p.ChargebackLoss += amount
}

// reopenRefund handles a refund that was reported as completed and later failed.
func (m *Machine) reopenRefund(payment uint32, amount int64, code string) {
	p := m.state.payments.Edit(payment)
	chargedBack := min(amount, p.ChargebackLoss) // a chargeback has already returned this part to the buyer
	stillOwed := amount - chargedBack
	p.Refunded, p.ChargebackLoss, p.Owed = p.Refunded-amount, p.ChargebackLoss-chargedBack, p.Owed+stillOwed
	if stillOwed == 0 {
		return
	}
	// The buyer is owed money again, so undo the state PaymentReturned that the refund may have caused.
	m.setPaymentState(payment, holdfast.PaymentCaptured)
	m.addFailedRefund(payment, stillOwed, code)
}

// addFailedRefund adds a refund to the outbox as dead-lettered, that is, failed and waiting for an operator. This
// refund does not delay other refunds of the payment.
func (m *Machine) addFailedRefund(payment uint32, amount int64, code string) {
	p := m.state.payments.Edit(payment)
	x := effectRecord{Payment: payment, Order: p.Order, Event: p.Event, Kind: holdfast.EffectRefund, Amount: amount, State: holdfast.EffectDeadLettered}
	x.CodeBytes = uint8(copy(x.Code[:], code))
	effect := m.addEffect(x)
	if p = m.state.payments.Edit(payment); p.Effect == 0 {
		p.Effect = effect
	} else {
		p.EarlierRefunds += amount
	}
}

func (m *Machine) addManualRefund(payment uint32, amount int64, reference string) {
	m.state.manualRefunds = append(m.state.manualRefunds, manualRefund{Payment: payment, AtMs: m.state.wallMs,
		AmountMinor: amount, Author: m.author, Reference: strings.Clone(reference)})
	m.state.payments.Edit(payment).ManuallyRefunded += amount
}

// recordManualRefund records a refund that the organizer paid outside the provider. If the event was cancelled, any
// amount still due to the buyer for the cancellation is recorded as paid too.
func (m *Machine) recordManualRefund(order uint32, amount int64, reference string) {
	o := m.state.orders.At(order)
	if amount += m.state.detailsOf(o).ManualRefundDue; amount == 0 {
		return
	}
	if payment := o.Payment; payment != 0 {
		m.addManualRefund(payment, amount, reference)
		p := m.state.payments.Edit(payment)
		p.Owed, p.Refunded = p.Owed-amount, p.Refunded+amount
	} else {
		m.state.manualRefunds = append(m.state.manualRefunds, manualRefund{Order: order, AtMs: m.state.wallMs,
			AmountMinor: amount, Author: m.author, Reference: strings.Clone(reference)})
		details := m.editDetails(order)
		details.ManuallyRefunded, details.ManualRefundDue = details.ManuallyRefunded+amount, 0
	}
	m.notify(order, holdfast.NotificationRefunded)
}

// unrefundedUnits returns the number of units that are not refunded.
func (m *Machine) unrefundedUnits(o *orderRecord) int {
	n := int(m.state.holds.At(o.Hold).UnitCount)
	if o.Details != 0 {
		n -= bits.OnesCount64(m.state.orderDetails.At(o.Details).RefundedUnits)
	}
	return n
}
