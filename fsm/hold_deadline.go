package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file shortens the time of a hold that is not being paid for while others wait: one on credit (see hold_network.go), and
// one whose payment was only begun. holdRecord.UsualDeadline remembers the time that it would have had.
//
// The buyer is always told the earlier deadline. If the reason is gone by then, or the payment is at the bank, the hold goes on.

const (
	creditTimeDivisor  = 2 // a hold on credit gets this part of the hold time
	paymentTimeDivisor = 5 // a payment gets this part of the pay window to reach the bank
)

// shortenIfOnCredit shortens the time of an open hold that has just got the tickets of m.plan.
func (m *Machine) shortenIfOnCredit(e *event, slot holdSlot) {
	h := m.state.holds.At(slot)
	if m.plan.tickets <= m.plan.ticketsBefore || m.ticketsOnCredit(e, h.Network) == 0 || !e.hasTicketOnSale(m.plan.units) {
		return
	}
	short := m.state.clock + max(clockFromMs(e.rules.HoldTTLMs)/creditTimeDivisor, 1)
	m.setDeadlines(slot, min(short, h.Deadline), max(h.Deadline, h.UsualDeadline))
}

// setDeadlines gives a hold and its basket a deadline, and remembers the usual one if that is later.
func (m *Machine) setDeadlines(slot holdSlot, deadline, usual holdfast.Clock) {
	m.setDeadline(slot, deadline)
	if usual <= deadline {
		usual = 0
	}
	m.state.holds.Edit(slot).UsualDeadline = usual
	m.alignBasket(slot)
}

// startPayWindow sets the deadline of a hold whose first payment attempt has begun.
func (m *Machine) startPayWindow(e *event, slot holdSlot, windowMs uint32) {
	h := m.state.holds.At(slot)
	usual := max(m.state.clock+clockFromMs(windowMs), h.Deadline, h.UsualDeadline)
	short := max(m.state.clock+clockFromMs(e.rules.PayWindowMs)/paymentTimeDivisor, h.Deadline)
	// Only a provider can say that a payment is at the bank.
	mayShorten := e.paymentRules.Enabled() && h.State != holdfast.HoldSold && m.state.paymentLinkOf(h) == nil
	if short >= usual || !mayShorten || !m.mustHurry(e, h) {
		m.setDeadlines(slot, usual, 0)
		return
	}
	m.setDeadlines(slot, short, usual)
	m.state.holds.Edit(slot).Extended = false // a buyer who types slowly can ask once more
}

// mustHurry reports whether there is a reason to shorten the time of a hold.
func (m *Machine) mustHurry(e *event, h *holdRecord) bool {
	return m.anyInBasket(e, h, func(m *Machine, e *event, h *holdRecord) bool {
		return h.Attempt > 0 && m.isOversubscribed(e) || m.isOnCredit(e, h)
	})
}

func (m *Machine) isOnCredit(e *event, h *holdRecord) bool {
	return m.ticketsOnCredit(e, h.Network) > 0
}

// isOversubscribed reports whether the people who wait for a date will probably want more tickets than it has available.
func (m *Machine) isOversubscribed(e *event) bool {
	wanted := e.networks.waitlistedTotal
	available := e.units.Sellable(e.spec.EndedTiers(m.state.wallMs))[holdfast.Available]
	if room := m.state.roomOf(e); room.isCalling() {
		q := room.queue
		wanted += int(q.admission.ticketsPerOrder.scale(room.queued(m.state.clock) + q.idleSessions))
		available = m.state.stockOfRoom(room)[holdfast.Available]
	}
	return wanted > int(available)
}

// restoreDeadline gives a hold whose shortened time is over its usual deadline, unless it must still hurry. It reports whether
// it did. A hold in its grace period gets it if the provider has not said that the buyer never tried to pay.
func (m *Machine) restoreDeadline(slot holdSlot) bool {
	h := m.state.holds.At(slot)
	if h.UsualDeadline <= m.state.clock {
		return false
	}
	switch {
	case h.State == holdfast.HoldClosing:
		payment := m.currentPayment(h)
		return payment != 0 && m.resumePayment(payment)
	case m.mustHurry(m.state.events[h.Event], h):
		return false
	}
	m.setDeadlines(slot, h.UsualDeadline, 0)
	return true
}

// resumePayment ends the grace period of a shortened hold whose payment is still being checked, and gives it the whole pay
// window. It reports whether it did. A hold on credit gets no more time, because a script can send a payment to a bank too.
func (m *Machine) resumePayment(payment paymentSlot) bool {
	p := m.state.payments.At(payment)
	slot := m.findHold(p.Hold)
	h := m.state.holds.At(slot)
	if p.Effect == 0 || !m.hasTimeWithheld(payment) || m.anyInBasket(m.state.events[h.Event], h, (*Machine).isOnCredit) {
		return false
	}
	m.dropEffect(p.Effect)
	m.state.holds.Edit(slot).State = holdfast.HoldPaying
	m.setDeadlines(slot, m.state.holds.At(slot).UsualDeadline, 0)
	return true
}

// hasTimeWithheld reports whether the usual deadline of a payment's hold is still to come. The hold must be in its grace period.
func (m *Machine) hasTimeWithheld(payment paymentSlot) bool {
	return m.state.holds.At(m.findHold(m.state.payments.At(payment).Hold)).UsualDeadline > m.state.clock
}

// isShortPayment reports whether a hold has less than the pay window, and is not yet in its grace period.
func (h *holdRecord) isShortPayment() bool {
	return h.Attempt > 0 && h.UsualDeadline != 0 && (h.State == holdfast.HoldHeld || h.State == holdfast.HoldPaying)
}

// checkExtension returns OK if the buyer of a hold can get more time now.
func (m *Machine) checkExtension(e *event, h *holdRecord, buyer holdfast.BuyerID) holdfast.Outcome {
	outcome := m.checkMayChange(h, buyer)
	switch {
	case outcome != holdfast.OK && !(outcome == holdfast.HoldInPayment && h.isShortPayment()):
		return outcome
	case h.Extended, m.anyInBasket(e, h, (*Machine).forbidsExtension):
		return holdfast.HoldNotExtendable
	}
	return holdfast.OK
}

func (m *Machine) forbidsExtension(e *event, h *holdRecord) bool {
	return e.rules.NoExtension && !h.isShortPayment() || m.isOnCredit(e, h)
}

// extendDeadline adds the extension to a hold. In a payment it adds no more than the rest of the pay window.
func (m *Machine) extendDeadline(e *event, slot holdSlot) {
	h := m.state.holds.Edit(slot)
	h.Extended = true
	extension := clockFromMs(e.rules.ExtensionMs)
	if h.isShortPayment() {
		m.setDeadlines(slot, max(min(h.Deadline+extension, h.UsualDeadline), h.Deadline), h.UsualDeadline)
	} else {
		m.setDeadlines(slot, max(h.Deadline, h.UsualDeadline)+extension, 0)
	}
}
