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

// paymentRecord is one payment attempt with its ledger. The record of an order's payment is never deleted; others are
// deleted some time after they ended: see retentionMs.
type paymentRecord struct {
	Hold    holdfast.HoldID
	Buyer   holdfast.BuyerID
	Promo   holdfast.PromoCode // the promotion code; counts as used while CountsPromo is set
	Contact holdfast.ContactID

	Quote command.Quote // fixed at the start; an unmatched payment has only the total

	// The ledger, in minor units: see ledgerBalanced.
	Captured    int64
	Kept        int64 // fees retained on refunds
	Owed        int64 // refunds that are not completed
	Refunded    int64
	ChargedBack int64
	Overdrawn   int64 // loss: chargebacks in excess of the payment's remaining value

	// EarlierRefunds is the part of Owed that belongs to refunds requested before the current one (Effect). They are
	// still pending at the bank, or have failed: see enqueueRefund. Derived from the effects; not stored in snapshots.
	EarlierRefunds int64

	FailedRefunds    int64 // part of Owed in dead-lettered refunds. Computed; not in snapshots.
	ManuallyRefunded int64 // part of Refunded that the organizer returned by other means. Computed; not in snapshots.

	BegunMs int64 // wall clock at the start of the payment
	EndedMs int64 // wall-clock time at which the payment ended, or 0

	Order        uint32 // slot in orders; 0: the payment has no order
	Effect       uint32 // slot in effects of the outstanding effect; 0: none, except for EarlierRefunds
	Seats        uint32 // slot of the first chunk with the units; only if the method captures at once
	Attempt      holdfast.Attempt
	RestoreEpoch holdfast.RestoreEpoch // epoch in which the payment began

	Event       uint16 // index in state.events
	Prices      uint16 // index in the event's price lists
	SeatCount   uint8  // number of units
	State       holdfast.PaymentState
	Capture     holdfast.CaptureMethod
	Dispute     holdfast.DisputeState // 0: none
	Unmatched   bool                  // not started by this shard; known only by its reference
	CountsPromo bool                  // the payment counts as one use of Promo
	RefBytes    uint8
	_           [5]uint8
	Ref         [holdfast.PaymentRefBytesMax]byte
}

// ref returns the provider's reference; empty while it is unknown.
func (p *paymentRecord) ref() []byte { return p.Ref[:p.RefBytes] }

// refundedByProvider returns the completed refunds that the provider made.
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
	if h.Attempt == 0 || h.State == holdfast.HoldOpen || m.byAttempt.Len() == 0 { // fast path without Checkout rules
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

// chunkRecord is a link of a chain that stores data of variable length: the units of a payment, or personal data.

type chunkRecord struct {
	Next  uint32 // slot of the next chunk; 0: none
	Bytes [chunkBytes]byte
}

const chunkBytes = 124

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

// readChunks appends n bytes from a chain.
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
		if m.state.suspended && c.Reconciled {
			m.state.suspended = false
			for _, e := range m.state.events {
				m.markOffersDue(e)
			}
		}
		return holdfast.OK
	}

	m.state.restoreEpoch, m.state.suspended = c.RestoreEpoch, true
	for slot := range m.state.effects.All() {
		m.deadLetter(slot)
	}
	return holdfast.OK
}
