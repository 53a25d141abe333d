package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
)

// This file ends holds whose time has run out.

// expireHolds processes all deadlines up to now, ordered by time and then by id, so that all replicas publish the same
// changes:
//
//   - A hold whose time was shortened may get the rest: see restoreDeadline.
//   - An open hold expires, unless it is an offer whose email is still queued, or a transfer whose statement is missing.
//   - A hold whose payment is still in progress gets a grace period, in which a payment that was authorised in time can
//     still buy the seats.
//   - At the end of the grace period the hold ends.
//   - An order whose capture failed, and whose buyer has not paid again, is cancelled.
//   - While sales are suspended after a restore, the deadline moves instead.
func (m *Machine) expireHolds() {
	now := m.state.clock
	m.dueHolds = m.holdTimers.Due(now, m.dueHolds[:0], func(slot holdSlot) [16]byte {
		return m.state.holds.At(slot).ID
	})
	if len(m.basketByHold) > 0 {
		m.dueHolds = slices.DeleteFunc(m.dueHolds, m.followsInBasket)
	}
	for _, slot := range m.dueHolds {
		if m.state.pausedAfterRestore {
			m.setDeadline(slot, now+clockFromMs(suspendedHoldExtensionMs))
			m.alignBasket(slot)
			continue
		}
		if m.awaitsItsEmail(slot) {
			m.setDeadline(slot, now+clockFromMs(offerRecheckMs))
			continue
		}
		if m.restoreDeadline(slot) || m.awaitStatement(slot) {
			continue
		}
		h := m.state.holds.At(slot)
		switch h.State {
		case holdfast.HoldHeld:
			m.expireHold(slot)
		case holdfast.HoldPaying:
			m.beginGrace(slot)
		case holdfast.HoldClosing:
			m.endGrace(slot)
		case holdfast.HoldSold:
			m.cancelUnpaidOrder(slot)
		default:
			invariant.Fail("hold %s has a deadline, but it is %s", h.ID, h.State)
		}
	}
}

// beginGrace starts a grace period for a hold that has reached its payment deadline. The buyer may have paid at the
// last moment, so the seats stay reserved while the provider is asked for the payment's state. If the payment attempt
// has already ended, the hold expires at once.
func (m *Machine) beginGrace(slot holdSlot) {
	h := *m.state.holds.At(slot)
	payment := m.currentPayment(&h)
	if payment != 0 && !m.state.payments.At(payment).isOpen() {
		m.expireHold(slot)
		return
	}
	m.setDeadline(slot, h.Deadline.Add(holdfast.PaymentGracePeriod))
	m.state.holds.Edit(slot).State = holdfast.HoldClosing
	m.alignBasket(slot)
	if payment != 0 && !m.state.payments.At(payment).costsNothing() {
		m.enqueueEffect(payment, holdfast.EffectCheckStatus, true)
	}
}

// endGrace runs when a hold's grace period for late payments is over. Normally it voids the payment attempt and releases
// the seats. But if the payment method captures immediately, the buyer may already have been charged. In that case the
// seats stay reserved until the provider has answered the request to void the payment.
func (m *Machine) endGrace(slot holdSlot) {
	payment := m.currentPayment(m.state.holds.At(slot))
	if payment == 0 || m.state.payments.At(payment).Capture != holdfast.CaptureAutomatic ||
		m.state.payments.At(payment).costsNothing() {
		m.expireHold(slot)
		return
	}
	m.holdTimers.Remove(slot)
	h := m.state.holds.Edit(slot)
	h.State = holdfast.HoldCancelling
	h.Deadline = 0
	m.alignBasket(slot)
	m.dropEffect(m.state.payments.At(payment).Effect)
	m.enqueueEffect(payment, holdfast.EffectVoid, true)
}

// expireHold ends a hold whose time has run out. It also starts the buyer's cool-down, a waiting time before the next
// hold, so that a buyer cannot keep seats forever by holding them again and again.
func (m *Machine) expireHold(slot holdSlot) {
	h := *m.state.holds.At(slot)
	if m.isInBasket(h.ID) {
		for _, d := range m.dissolveBasket(h.ID) {
			m.expireHold(d.slot)
		}
		return
	}
	chooser := m.chooserOf(&h)
	m.endHold(slot, holdfast.HoldExpired)
	m.expiredHoldCount++
	// The buyer's cool-down (the wait before the next hold) normally starts at the hold's deadline. If an answer from
	// the payment provider ended the hold instead, the cool-down starts now.
	if h.Deadline == 0 || h.Deadline > m.state.clock {
		h.Deadline = m.state.clock
	}
	m.coolDownAfterExpiry(m.state.events[h.Event], chooser, h.Deadline)
}
