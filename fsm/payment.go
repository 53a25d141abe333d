package fsm

import (
	"bytes"
	"encoding/binary"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file maintains the table of payments. For events that take payments through a provider, it has one record for
// each attempt to pay. It also records unmatched payments: money reported by the provider that belongs to no order.
// docs/concepts/payments.md describes the protocol, and testdata/payment-transitions.md has every transition.

// ref returns the payment's ID at the provider. It is empty until that ID is known.
func (p *paymentRecord) ref() []byte { return p.Ref[:p.RefBytes] }

// chargeMinor returns what the provider is to charge.
func (p *paymentRecord) chargeMinor() int64 { return p.Quote.TotalMinor - p.VoucherMinor }

// costsNothing reports whether nothing is to be charged, in which case the provider is not involved.
func (p *paymentRecord) costsNothing() bool { return p.chargeMinor() == 0 }

// isOpen reports whether the payment attempt is still in progress, and so can still lead to a sale.
func (p *paymentRecord) isOpen() bool { return p.State == holdfast.PaymentBegun }

// capturedOrCapturing returns the amount that has been charged to the buyer, or is about to be.
func (p *paymentRecord) capturedOrCapturing() int64 {
	if p.State == holdfast.PaymentCapturing {
		return p.chargeMinor()
	}
	return p.Captured
}

// retentionMs is how long the record of a finished payment is kept, on the wall clock. It is longer than providers keep
// retrying webhooks (three days for Stripe), so a repeated webhook always finds its payment.
const retentionMs = 4 * 86_400_000

// findPaymentByRef looks up a payment by its ID at the provider. It returns the slot, or 0 if not
// found.
func (m *Machine) findPaymentByRef(ref []byte) paymentSlot {
	if len(ref) == 0 {
		return 0
	}
	return m.paymentByProviderPaymentID.Find(container.Hash(m.hashSeed, ref), func(slot paymentSlot) bool {
		return bytes.Equal(m.state.payments.At(slot).ref(), ref)
	})
}

// findAttempt returns the slot of one attempt to pay for a hold, or 0 if not found. Events that use
// no payment provider have no payment records.
func (m *Machine) findAttempt(hold holdfast.HoldID, attempt holdfast.Attempt) paymentSlot {
	return m.paymentByAttempt.Find(m.hashAttempt(hold, attempt), func(slot paymentSlot) bool {
		p := m.state.payments.At(slot)
		return p.Attempt == attempt && p.Hold == hold
	})
}

func (m *Machine) hashAttempt(hold holdfast.HoldID, attempt holdfast.Attempt) uint64 {
	return container.HashID(m.hashSeed+uint64(attempt), hold)
}

// currentPayment returns the slot of the hold's current payment attempt, or 0 if there is none. A
// hold in state HoldHeld has none, because any earlier attempt was cancelled.
func (m *Machine) currentPayment(h *holdRecord) paymentSlot {
	// The last condition only saves time: a shard without payment records can skip the lookup.
	if h.Attempt == 0 || h.State == holdfast.HoldHeld || m.paymentByAttempt.Len() == 0 {
		return 0
	}
	return m.findAttempt(h.ID, h.Attempt)
}

// addPayment stores and indexes a new payment, and returns its position in state.payments.
func (m *Machine) addPayment(p paymentRecord) paymentSlot {
	p.RestoreEpoch = m.state.restoreEpoch
	p.StartedMs = m.state.wallMs
	slot := m.state.payments.Add(p)
	m.indexPayment(slot)
	return slot
}

func (m *Machine) indexPayment(slot paymentSlot) {
	p := m.state.payments.At(slot)
	m.state.paymentLists.Add(&m.state.events[p.Event].payments, slot)
	if !p.Unmatched {
		m.paymentByAttempt.Add(m.hashAttempt(p.Hold, p.Attempt), slot)
	}
	if p.RefBytes > 0 {
		m.paymentByProviderPaymentID.Add(container.Hash(m.hashSeed, p.ref()), slot)
	}
}

// dropPayment deletes a payment record. No order or effect may still refer to it.
func (m *Machine) dropPayment(slot paymentSlot) {
	p := m.state.payments.At(slot)
	invariant.Require(p.Order == 0 && p.Effect == 0 && !p.CountsPromo,
		"a payment with an order or an effect cannot be deleted")
	if !p.Unmatched {
		m.paymentByAttempt.Remove(m.hashAttempt(p.Hold, p.Attempt), slot)
	}
	if p.RefBytes > 0 {
		m.paymentByProviderPaymentID.Remove(container.Hash(m.hashSeed, p.ref()), slot)
	}
	dropChunks(&m.state.chunks, p.Seats)
	m.state.refunds.Replace(&m.state.payments.Edit(slot).Refunds, nil)
	m.state.events[p.Event].problems.disputes.put(slot, false)
	m.state.paymentLists.Remove(&m.state.events[p.Event].payments, slot)
	m.state.payments.Remove(slot)
}

// attachRef stores ref as the payment's ID at the provider. It does nothing if the payment has an ID already, or if
// ref is empty or belongs to another payment.
func (m *Machine) attachRef(slot paymentSlot, ref string) {
	if ref == "" || m.state.payments.At(slot).RefBytes > 0 || m.findPaymentByRef([]byte(ref)) != 0 {
		return
	}
	p := m.state.payments.Edit(slot)
	p.RefBytes = uint8(copy(p.Ref[:], ref))
	m.paymentByProviderPaymentID.Add(container.Hash(m.hashSeed, p.ref()), slot)
}

// canAttachRef reports whether ref can be stored as the payment's ID at the provider. It cannot if the payment already
// has a different ID, or if ref belongs to another payment.
func (m *Machine) canAttachRef(slot paymentSlot, ref string) bool {
	p := m.state.payments.At(slot)
	return ref == "" || string(p.ref()) == ref || p.RefBytes == 0 && m.findPaymentByRef([]byte(ref)) == 0
}

// setPaymentState changes a payment's state, and stores the time if that is a final state.
func (m *Machine) setPaymentState(slot paymentSlot, state holdfast.PaymentState) {
	p := m.state.payments.Edit(slot)
	p.State = state
	p.EndedMs = 0
	switch state {
	case holdfast.PaymentVoided, holdfast.PaymentFailed, holdfast.PaymentReturned:
		p.EndedMs = m.state.wallMs
	}
}

// voidAttempt ends a payment attempt that did not lead to an order. It adds an effect to cancel the payment at the
// provider.
func (m *Machine) voidAttempt(slot paymentSlot) {
	p := m.state.payments.At(slot)
	invariant.Require(p.isOpen(), "an ended payment attempt cannot be voided")
	m.removePromoUse(slot)
	m.dropEffect(p.Effect)
	if p.costsNothing() {
		m.dropPayment(slot)
		return
	}
	m.setPaymentState(slot, holdfast.PaymentVoidPending)
	m.enqueueEffect(slot, holdfast.EffectVoid, false)
}

// ledgerBalanced reports whether the money charged for a payment is fully accounted for by sales, fees, refunds and
// chargebacks. The type Ledger documents the equation.
func (s *state) ledgerBalanced(slot paymentSlot, p *paymentRecord) bool {
	if p.Order != 0 && s.orders.At(p.Order).Payment != slot {
		return false
	}
	l := s.ledgerOf(p)
	mayHaveAmounts := p.State == holdfast.PaymentCapturing || p.State == holdfast.PaymentCaptured ||
		p.State == holdfast.PaymentReturned
	for _, part := range [...]int64{l.NetSales, l.Captured, l.RetainedFees, l.Owed, l.Refunded, l.ChargedBack, l.ChargebackLoss} {
		if part < 0 || part > 0 && !mayHaveAmounts {
			return false
		}
	}
	lost := int64(0)
	for _, d := range p.disputes() {
		if d.State == holdfast.DisputeLost {
			lost += d.AmountMinor
		}
	}
	return lost == l.ChargedBack &&
		l.Captured+l.Capturing+l.ChargebackLoss == l.NetSales+l.RetainedFees+l.Owed+l.Refunded+l.ChargedBack+l.Exchanged
}

// requireBalance panics if the payment's ledger does not add up. Call it after each change to the amounts.
func (m *Machine) requireBalance(slot paymentSlot) {
	if slot == 0 {
		return
	}
	if p := m.state.payments.At(slot); !m.state.ledgerBalanced(slot, p) {
		invariant.Fail("payment %q of %s, attempt %d, does not add up: %+v", p.ref(), p.Hold, p.Attempt, m.state.ledgerOf(p))
	}
}

// sweepPayments retires payments that ended more than retentionMs ago. To spread the work, it examines only a few
// records per log entry.
func (m *Machine) sweepPayments(commandCount int) {
	payments := &m.state.payments
	for range min(sweepPerEntry+sweepPerCommand*commandCount, int(payments.Last())) {
		m.state.paymentSweepCursor++
		if m.state.paymentSweepCursor > payments.Last() {
			m.state.paymentSweepCursor = 1
		}
		if slot := m.state.paymentSweepCursor; m.state.hasPayment(slot) && m.state.paymentExpired(payments.At(slot)) &&
			!m.isCurrentAttempt(payments.At(slot)) {
			m.retirePayment(slot)
		}
	}
}

// retirePayment deletes a payment that has expired. If money has moved, it deletes only what identifies the buyer.
func (m *Machine) retirePayment(slot paymentSlot) {
	switch p := m.state.payments.At(slot); {
	case p.Captured == 0 || m.state.clusterVersion < 2:
		m.dropPayment(slot)
	case p.EmailHash != holdfast.EmailHash{} || p.Traits != holdfast.Traits{}:
		p = m.state.payments.Edit(slot)
		p.EmailHash = holdfast.EmailHash{}
		p.Traits = holdfast.Traits{}
	}
}

func (s *state) paymentExpired(p *paymentRecord) bool {
	return p.EndedMs != 0 && p.EndedMs+retentionMs <= s.wallMs && p.Order == 0 && p.Effect == 0 && !p.CountsPromo &&
		s.ledgerOf(p).ManuallyRefunded == 0
}

// isCurrentAttempt reports whether p is still the current payment attempt of a hold or an unpaid order.
func (m *Machine) isCurrentAttempt(p *paymentRecord) bool {
	slot := m.findHold(p.Hold)
	if slot == 0 {
		return false
	}
	h := m.state.holds.At(slot)
	return h.Attempt == p.Attempt && !p.Unmatched &&
		(h.State != holdfast.HoldSold || m.state.orders.At(h.Order).State == holdfast.OrderUnpaid)
}

// attemptSeats returns the seats that a payment attempt was for, their price types, and any pricesToChooseAgain.
func (s *state) attemptSeats(p *paymentRecord) (units []holdfast.SeatIndex, types []holdfast.PriceTypeIndex, prices []int64) {
	if p.Seats == 0 {
		return nil, nil, nil
	}
	b := readChunks(&s.chunks, p.Seats, p.seatBytes(), nil)
	for range p.SeatCount {
		word := binary.LittleEndian.Uint32(b)
		units = append(units, holdfast.SeatIndex(word&0xFF_FFFF))
		types = append(types, holdfast.PriceTypeIndex(word>>24))
		b = b[4:]
	}
	for ; len(b) > 0; b = b[8:] {
		prices = append(prices, int64(binary.LittleEndian.Uint64(b)))
	}
	return units, types, prices
}

// encodeSeats packs units for putChunks, four bytes each: 24 bits for the unit and 8 for its price type. Any
// pricesToChooseAgain follow, eight bytes each.
func (e *event) encodeSeats(units []holdfast.SeatIndex) (b []byte, hasPrices bool) {
	for _, u := range units {
		b = binary.LittleEndian.AppendUint32(b, uint32(u)|uint32(e.units.PriceType(u))<<24)
	}
	prices := e.pricesToChooseAgain(units)
	for _, minor := range prices {
		b = binary.LittleEndian.AppendUint64(b, uint64(minor))
	}
	return b, len(prices) > 0
}

// seatBytes returns the length of the list in Seats.
func (p *paymentRecord) seatBytes() int {
	if p.HasPrices {
		return (4 + 8) * int(p.SeatCount)
	}
	return 4 * int(p.SeatCount)
}

// An order's fees, discounts and refunds are stored in an orderDetails record. To save memory, the record is omitted if
// it would equal defaultDetails. This optimization is not visible in snapshots or command results.

// amountOf returns the price of a hold or order. The second argument is the index of the hold's current payment, or 0.
func (s *state) amountOf(h *holdRecord, payment paymentSlot) int64 {
	switch {
	case h.State == holdfast.HoldSold:
		return s.detailsOf(s.orders.At(h.Order)).Quote.TotalMinor
	case payment != 0:
		return s.payments.At(payment).chargeMinor()
	}
	return h.Amount
}
