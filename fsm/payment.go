package fsm

import (
	"bytes"
	"encoding/binary"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/container"
	"github.com/holdfast-db/holdfast/fsm/faultinject"
	"github.com/holdfast-db/holdfast/fsm/invariant"
)

// The table of payments: one record for each payment attempt of an event with Checkout rules, and for each unmatched
// payment that was reported. docs/payments.md describes the transitions.

// ref returns the provider's reference; empty while it is unknown.
func (p *paymentRecord) ref() []byte { return p.Ref[:p.RefBytes] }

// refundedByProvider returns the amount refunded through the provider, which excludes manual refunds.
func (p *paymentRecord) refundedByProvider() int64 { return p.Refunded - p.ManuallyRefunded }

// isFree reports whether the total is 0: then the provider is not involved.
func (p *paymentRecord) isFree() bool { return p.Quote.TotalMinor == 0 }

// isOpen reports whether the attempt can still buy the seats.
func (p *paymentRecord) isOpen() bool { return p.State == holdfast.PaymentBegun }

// capturedOrCapturing returns the money that was captured or will be.
func (p *paymentRecord) capturedOrCapturing() int64 {
	if p.State == holdfast.PaymentCapturing {
		return p.Quote.TotalMinor
	}
	return p.Captured
}

// retentionMs is how long an ended payment is remembered, on the wall clock. Providers repeat their messages for a
// shorter time (Stripe: three days), so a repeated message about a payment is always recognised.
const retentionMs = 4 * 86_400_000

// findPaymentByRef returns the slot of the payment with a reference; 0 if there is none.
func (m *Machine) findPaymentByRef(ref []byte) uint32 {
	if len(ref) == 0 {
		return 0
	}
	return m.byRef.Find(container.Hash(m.seed, ref), func(slot uint32) bool { return bytes.Equal(m.state.payments.At(slot).ref(), ref) })
}

// findAttempt returns the slot of an attempt's payment; 0 if there is none, for example without Checkout rules.
func (m *Machine) findAttempt(hold holdfast.HoldID, attempt holdfast.Attempt) uint32 {
	return m.byAttempt.Find(m.hashAttempt(hold, attempt), func(slot uint32) bool {
		p := m.state.payments.At(slot)
		return p.Attempt == attempt && p.Hold == hold
	})
}

func (m *Machine) hashAttempt(hold holdfast.HoldID, attempt holdfast.Attempt) uint64 {
	return container.HashID(m.seed+uint64(attempt), hold)
}

// currentPayment returns the slot of the payment of the hold's current attempt; 0 if there is none. An open hold has no
// current attempt: its last one was cancelled.
func (m *Machine) currentPayment(h *holdRecord) uint32 {
	// The byAttempt test is a shortcut: a shard without payment records can skip the lookup.
	if h.Attempt == 0 || h.State == holdfast.HoldOpen || m.byAttempt.Len() == 0 {
		return 0
	}
	return m.findAttempt(h.ID, h.Attempt)
}

// addPayment adds a payment to the table.
func (m *Machine) addPayment(p paymentRecord) uint32 {
	p.RestoreEpoch, p.BegunMs = m.state.restoreEpoch, m.state.wallMs
	slot := m.state.payments.Add(p)
	m.indexPayment(slot)
	return slot
}

// indexPayment adds a payment to the indexes.
func (m *Machine) indexPayment(slot uint32) {
	p := m.state.payments.At(slot)
	if !p.Unmatched {
		m.byAttempt.Add(m.hashAttempt(p.Hold, p.Attempt), slot)
	}
	if p.RefBytes > 0 {
		m.byRef.Add(container.Hash(m.seed, p.ref()), slot)
	}
}

// dropPayment deletes a payment, which must have no order and no effect.
func (m *Machine) dropPayment(slot uint32) {
	p := m.state.payments.At(slot)
	invariant.Require(p.Order == 0 && p.Effect == 0 && !p.CountsPromo, "a payment with an order or an effect cannot be deleted")
	if !p.Unmatched {
		m.byAttempt.Remove(m.hashAttempt(p.Hold, p.Attempt), slot)
	}
	if p.RefBytes > 0 {
		m.byRef.Remove(container.Hash(m.seed, p.ref()), slot)
	}
	m.state.dropChunks(p.Seats)
	m.state.payments.Remove(slot)
}

// attachRef stores the payment's reference. It returns false if the payment already has a different reference, or
// another payment has this one.
func (m *Machine) attachRef(slot uint32, ref string) bool {
	p := m.state.payments.At(slot)
	switch {
	case ref == "" || string(p.ref()) == ref:
		return true
	case p.RefBytes > 0 || m.findPaymentByRef([]byte(ref)) != 0:
		return false
	}
	p = m.state.payments.Edit(slot)
	p.RefBytes = uint8(copy(p.Ref[:], ref))
	m.byRef.Add(container.Hash(m.seed, p.ref()), slot)
	return true
}

// canAttachRef returns what attachRef would return, and changes nothing.
func (m *Machine) canAttachRef(slot uint32, ref string) bool {
	p := m.state.payments.At(slot)
	return ref == "" || string(p.ref()) == ref || p.RefBytes == 0 && m.findPaymentByRef([]byte(ref)) == 0
}

// setPaymentState changes a payment's state, and stores the time if that is a final state.
func (m *Machine) setPaymentState(slot uint32, state holdfast.PaymentState) {
	p := m.state.payments.Edit(slot)
	p.State, p.EndedMs = state, 0
	switch state {
	case holdfast.PaymentVoided, holdfast.PaymentFailed, holdfast.PaymentReturned:
		p.EndedMs = m.state.wallMs
	}
}

// voidAttempt ends an attempt that did not lead to an order, and enqueues the void at the provider.
func (m *Machine) voidAttempt(slot uint32) {
	p := m.state.payments.At(slot)
	invariant.Require(p.isOpen(), "an ended payment attempt cannot be voided")
	m.removePromoUse(slot)
	m.dropEffect(p.Effect)
	if p.isFree() {
		m.dropPayment(slot)
		return
	}
	m.setPaymentState(slot, holdfast.PaymentVoidPending)
	if faultinject.Active(faultinject.VoidForgotten) {
		return
	}
	m.enqueueEffect(slot, holdfast.EffectVoid, false)
}

// ledgerBalanced reports whether the payment's ledger adds up: see the equation at the type Ledger.
func (s *state) ledgerBalanced(slot uint32, p *paymentRecord) bool {
	live := int64(0)
	if p.Order != 0 {
		o := s.orders.At(p.Order)
		if o.Payment != slot {
			return false
		}
		live = s.totalsOf(o).Remaining
	}
	moneyIsHere := p.State == holdfast.PaymentCapturing || p.State == holdfast.PaymentCaptured || p.State == holdfast.PaymentReturned
	for _, part := range [...]int64{live, p.Captured, p.Kept, p.Owed, p.Refunded, p.ChargedBack, p.Overdrawn} {
		if part < 0 || part > 0 && !moneyIsHere {
			return false
		}
	}
	return p.capturedOrCapturing()+p.Overdrawn == live+p.Kept+p.Owed+p.Refunded+p.ChargedBack
}

// requireBalance stops the machine if the ledger of a changed payment does not add up.
func (m *Machine) requireBalance(slot uint32) {
	if slot == 0 {
		return
	}
	if p := m.state.payments.At(slot); !m.state.ledgerBalanced(slot, p) {
		invariant.Fail("payment %q of %s, attempt %d, does not add up: %+v", p.ref(), p.Hold, p.Attempt, *p)
	}
}

// sweepPayments checks a few payments in each entry, like sweepBuyers, and deletes those that ended longer than
// retentionMs ago.
func (m *Machine) sweepPayments(commands int) {
	payments := &m.state.payments
	for range min(sweepPerEntry+sweepPerCommand*commands, payments.Slots()) {
		if m.state.sweepPayment++; int(m.state.sweepPayment) > payments.Slots() {
			m.state.sweepPayment = 1
		}
		if slot := m.state.sweepPayment; payments.Has(slot) && m.state.paymentExpired(payments.At(slot)) && !m.isCurrentAttempt(payments.At(slot)) {
			m.dropPayment(slot)
		}
	}
}

func (s *state) paymentExpired(p *paymentRecord) bool {
	return p.EndedMs != 0 && p.EndedMs+retentionMs <= s.wallMs && p.Order == 0 && p.Effect == 0 && !p.CountsPromo && p.ManuallyRefunded == 0
}

// isCurrentAttempt reports whether a hold or unpaid order still refers to this attempt.
func (m *Machine) isCurrentAttempt(p *paymentRecord) bool {
	slot := m.findHold(p.Hold)
	if slot == 0 {
		return false
	}
	h := m.state.holds.At(slot)
	return h.Attempt == p.Attempt && !p.Unmatched && (h.State != holdfast.HoldSold || m.state.orders.At(h.Order).State == holdfast.OrderUnpaid)
}

// putChunks stores bytes and returns the slot of the first chunk; 0 for no bytes.
func (s *state) putChunks(b []byte) (first uint32) {
	if len(b) == 0 {
		return 0
	}
	for at := (len(b) - 1) / chunkBytes * chunkBytes; at >= 0; at -= chunkBytes {
		c := chunkRecord{Next: first}
		copy(c.Bytes[:], b[at:])
		first = s.chunks.Add(c)
	}
	return first
}

// readChunks reads n bytes from the linked chunks that start at slot first, and appends them to the given slice.
func (s *state) readChunks(first uint32, n int, to []byte) []byte {
	for at := first; n > 0; at = s.chunks.At(at).Next {
		take := min(n, chunkBytes)
		to = append(to, s.chunks.At(at).Bytes[:take]...)
		n -= take
	}
	return to
}

func (s *state) dropChunks(first uint32) {
	for at := first; at != 0; {
		next := s.chunks.At(at).Next
		s.chunks.Remove(at)
		at = next
	}
}

// attemptSeats returns the units of a payment and their price types.
func (s *state) attemptSeats(p *paymentRecord) (units []holdfast.SeatIndex, types []holdfast.PriceTypeIndex) {
	if p.Seats == 0 {
		return nil, nil
	}
	for b := s.readChunks(p.Seats, 4*int(p.SeatCount), nil); len(b) > 0; b = b[4:] {
		word := binary.LittleEndian.Uint32(b)
		units, types = append(units, holdfast.SeatIndex(word&0xFF_FFFF)), append(types, holdfast.PriceTypeIndex(word>>24))
	}
	return units, types
}

// encodeSeats packs units and their price types for putChunks.
func (e *event) encodeSeats(units []holdfast.SeatIndex) (b []byte) {
	for _, u := range units {
		b = binary.LittleEndian.AppendUint32(b, uint32(u)|uint32(e.units.PriceType(u))<<24)
	}
	return b
}

// setRestoreEpoch starts a new epoch after a restore, which suspends holds and payments, or ends this suspension.
func (m *Machine) setRestoreEpoch(c *command.SetRestoreEpoch) holdfast.Outcome {
	switch {
	case c.RestoreEpoch < m.state.restoreEpoch, c.RestoreEpoch > m.state.restoreEpoch && c.Reconciled:
		return holdfast.RestoreEpochStale
	case c.RestoreEpoch == m.state.restoreEpoch:
		if m.state.awaitingReconciliation && c.Reconciled {
			m.state.awaitingReconciliation = false
			for _, e := range m.state.events {
				m.markOffersDue(e)
			}
		}
		return holdfast.OK
	}

	m.state.restoreEpoch, m.state.awaitingReconciliation = c.RestoreEpoch, true
	for slot := range m.state.effects.All() {
		m.deadLetter(slot)
	}
	return holdfast.OK
}

// abandonAttempt ends the hold's current attempt, because the hold ends unsold or another attempt begins. If the
// payment could still buy the seats, the same log entry puts its void into the outbox.
func (m *Machine) abandonAttempt(h *holdRecord) {
	slot := m.currentPayment(h)
	if slot == 0 {
		return
	}
	switch p := m.state.payments.At(slot); {
	case p.isOpen():
		m.voidAttempt(slot)
	case p.Order == 0:
		m.removePromoUse(slot)
	}
}

// sweepEffects deletes dead-lettered receipts and notifications after retentionMs. Effects that move money are never
// deleted.
func (m *Machine) sweepEffects(commands int) {
	effects := &m.state.effects
	for range min(sweepPerEntry+sweepPerCommand*commands, effects.Slots()) {
		if m.state.sweepEffect++; int(m.state.sweepEffect) > effects.Slots() {
			m.state.sweepEffect = 1
		}
		if slot := m.state.sweepEffect; effects.Has(slot) {
			if x := effects.At(slot); x.Payment == 0 && x.State == holdfast.EffectDeadLettered && x.LatestMs+retentionMs <= m.state.wallMs {
				m.dropEffect(slot)
			}
		}
	}
}

// The amounts of an order are in its orderTotals. Most orders need no such record: see defaultTotals. Whether a record
// exists has no effect on snapshots and results.

// defaultTotals returns the totals of a simple order: one with no fees, contact address or refunds. Such an order needs
// no orderTotals record, because everything follows from its hold's amount. Returning units changes that amount, so
// editTotals must create a record first.
func defaultTotals(amount int64) orderTotals {
	return orderTotals{Quote: command.Quote{SeatsMinor: amount, TotalMinor: amount}, Remaining: amount}
}

// totalsOf returns an order's totals.
func (s *state) totalsOf(o *orderRecord) orderTotals {
	if o.Totals != 0 {
		return *s.totals.At(o.Totals)
	}
	return defaultTotals(s.holds.At(o.Hold).Amount)
}

// setTotals stores the totals of a new order if they differ from the default. amount is the price of the hold.
func (s *state) setTotals(o *orderRecord, b *orderTotals, amount int64) {
	if *b != defaultTotals(amount) {
		o.Totals = s.totals.Add(*b)
	}
}

// editTotals returns a writable pointer to an order's totals, creating the record if needed. The pointer is valid until
// the next order is created.
func (m *Machine) editTotals(order uint32) *orderTotals {
	if o := m.state.orders.At(order); o.Totals == 0 {
		totals := m.state.totals.Add(m.state.totalsOf(o))
		m.state.orders.Edit(order).Totals = totals
	}
	return m.state.totals.Edit(m.state.orders.At(order).Totals)
}

// amountOf returns the price of a hold or order. payment is the slot of the hold's current payment.
func (s *state) amountOf(h *holdRecord, payment uint32) int64 {
	switch {
	case h.State == holdfast.HoldSold:
		return s.totalsOf(s.orders.At(h.Order)).Quote.TotalMinor
	case payment != 0:
		return s.payments.At(payment).Quote.TotalMinor
	}
	return h.Amount
}

// The use of a promotion code is counted in the same command that grants the discount, so that its limit is never
// exceeded. A payment attempt counts one use. The use becomes free again if the attempt ends without an order; a refund
// does not free it.

func (m *Machine) findPromo(event uint16, code holdfast.PromoCode) uint32 {
	return m.byPromo.Find(m.hashPromo(event, code), func(slot uint32) bool {
		p := m.state.promos.At(slot)
		return p.Code == code && p.Event == event
	})
}

func (m *Machine) hashPromo(event uint16, code holdfast.PromoCode) uint64 {
	return container.HashID(m.seed+uint64(event), code)
}

// promoUses returns the number of uses of a code.
func (m *Machine) promoUses(event uint16, code holdfast.PromoCode) uint32 {
	if slot := m.findPromo(event, code); slot != 0 {
		return m.state.promos.At(slot).Uses
	}
	return 0
}

// canUsePromo reports whether a code may be used once more. mine means that the hold's current attempt already uses the
// code; the new attempt then takes over that use.
func (m *Machine) canUsePromo(e *event, p *command.Promo, mine bool) bool {
	uses := m.promoUses(e.index, p.Code)
	if mine {
		uses--
	}
	return p.UsesMax == 0 || uses < p.UsesMax
}

// addPromoUse counts a use of the payment's code, if it has one.
func (m *Machine) addPromoUse(payment uint32) {
	p := m.state.payments.At(payment)
	if p.CountsPromo || p.Promo == (holdfast.PromoCode{}) {
		return
	}
	m.incrementPromo(p.Event, p.Promo)
	m.state.payments.Edit(payment).CountsPromo = true
}

func (m *Machine) incrementPromo(event uint16, code holdfast.PromoCode) {
	slot := m.findPromo(event, code)
	if slot == 0 {
		slot = m.state.promos.Add(promoRecord{Code: code, Event: event})
		m.byPromo.Add(m.hashPromo(event, code), slot)
	}
	m.state.promos.Edit(slot).Uses++
}

// removePromoUse releases the payment's use of a promotion code, if any.
func (m *Machine) removePromoUse(payment uint32) {
	p := *m.state.payments.At(payment)
	if !p.CountsPromo {
		return
	}
	m.state.payments.Edit(payment).CountsPromo = false
	m.decrementPromo(p.Event, p.Promo)
}

func (m *Machine) decrementPromo(event uint16, code holdfast.PromoCode) {
	slot := m.findPromo(event, code)
	if m.state.promos.Edit(slot).Uses--; m.state.promos.At(slot).Uses == 0 {
		m.byPromo.Remove(m.hashPromo(event, code), slot)
		m.state.promos.Remove(slot)
	}
}
