package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file maintains the table of holds and orders. Every hold is indexed by its ID. An unsold hold also has a timer
// in Machine.holdTimers, and is in its buyer's linked list of holds. Only linkHold and unlinkHold change that list.
//
// The states of a hold:
//
//	held        the buyer can change the seats, or begin to pay
//	paying      a payment is in progress, and must finish by the payment deadline
//	closing     that deadline has passed; the seats stay reserved for a grace period of 15 s, in case the result is late
//	cancelling  the grace period is over, but the buyer may have been charged, so the hold waits for the provider's answer
//	sold        the hold is an order: see order.go
//
// The transitions of a unit. Its state is "paying" in all three hold states between held and sold.
//
//	available → held       Hold, StaffHold, Swap (a hold changes its seats), or an offer to the waitlist
//	held      → available  Release, Swap, or the hold expires
//	held      → paying     BeginPayment
//	held      → sold       Sell, if the order costs nothing or is sold by staff
//	paying    → held       the buyer cancels the payment before its deadline
//	paying    → sold       the provider has authorised or charged the payment
//	paying    → available  the payment fails, or the provider's result does not arrive in time
//	sold      → available  Refund with return of the seats, or the capture fails and the buyer does not pay again
//	sold      ↔ available  ReturnTicket and WithdrawReturn
//	available → sold       the buyer was charged after the hold had ended; if the seats are gone, the money is refunded
//	available → blocked    Block
//	blocked   → available  Unblock
//
// A buyer has at most one hold that is not sold, unless the event allows more. A buyer who lets a hold expire must wait
// for a while, the cool-down, before holding seats again.

// addHold stores and indexes a new hold, and returns its slot. The caller assigns the units afterwards.
func (m *Machine) addHold(h holdRecord) holdSlot {
	slot := m.state.holds.Add(h)
	m.holdByID.Add(container.HashID(m.hashSeed, h.ID), slot)
	m.linkHold(slot)
	return slot
}

// linkHold starts a hold's expiry timer and adds the hold to the list of its buyer's holds.
func (m *Machine) linkHold(slot holdSlot) {
	h := m.state.holds.Edit(slot)
	buyer := m.state.buyers.Edit(h.Buyer)
	h.Older = buyer.NewestHold
	if h.Older != 0 {
		m.state.holds.Edit(h.Older).Newer = slot
	}
	buyer.NewestHold = slot
	if buyer.QueueEntryState != notInQueue {
		m.stopIdleTimer(m.state.events[h.Event], h.Buyer)
	}
	m.holdTimers.Add(slot, h.Deadline)
	m.state.events[h.Event].holdCount++
}

// unlinkHold stops a hold's expiry timer and removes the hold from its buyer's linked list. It is called when the hold
// ends or is sold.
func (m *Machine) unlinkHold(slot holdSlot) {
	h := m.state.holds.Edit(slot)
	if h.Older != 0 {
		m.state.holds.Edit(h.Older).Newer = h.Newer
	}
	if h.Newer != 0 {
		m.state.holds.Edit(h.Newer).Older = h.Older
	} else {
		m.state.buyers.Edit(h.Buyer).NewestHold = h.Older
	}
	h.Newer = 0
	h.Older = 0
	if m.holdTimers.Has(slot) { // false in state HoldCancelling, which has no deadline
		m.holdTimers.Remove(slot)
	}
	m.state.events[h.Event].holdCount--
}

// endHold releases the hold's seats and deletes its record. It stores endReason in state.endedHolds, so that the answer to
// a later command can say why the hold is gone. The other holds of its basket end too.
func (m *Machine) endHold(slot holdSlot, endReason holdfast.Outcome) {
	h := *m.state.holds.At(slot)
	if h.ID.IsReservation() {
		m.endReservation(slot)
		return
	}
	if m.isInBasket(h.ID) {
		for _, d := range m.dissolveBasket(h.ID) {
			m.endHold(d.slot, endReason)
		}
		return
	}
	from, _ := unitStateFor(h.State)

	m.abandonAttempt(&h)
	e := m.state.events[h.Event]
	m.chargeDefault(e, &h, e.ticketCount(&h))
	expected := m.state.expectedOf(&h)
	if expected != nil {
		m.endExpected(e, expected, endReason)
	} else { // the dashboard counts abandoned baskets
		e.activity.DropOuts.Add(endReason == holdfast.HoldExpired, h.Attempt > 0)
	}
	m.endChange(h.ID)
	m.endVoucherUses(e, h.ID, 0)
	if h.UsesCode {
		m.state.accessCodes.Release(h.ID)
	}
	m.unlinkHold(slot)
	m.state.buyers.Edit(h.Buyer).Tickets -= m.state.events[h.Event].ticketCount(&h)
	m.transitionUnits(m.state.events[h.Event], slot, from, holdfast.Available)
	m.holdByID.Remove(container.HashID(m.hashSeed, h.ID), slot)
	m.deleteUnneededPerson(h.ID)
	m.state.holds.Remove(slot)
	m.state.endedHolds.Add(h.ID, endReason)
	m.updateEntriesAfterHold(&h, endReason)
	if expected != nil {
		m.refundParts(e, h.ID)
	}
}

// setDeadline changes a hold's deadline.
func (m *Machine) setDeadline(slot holdSlot, deadline holdfast.Clock) {
	m.holdTimers.Remove(slot)
	m.state.holds.Edit(slot).Deadline = deadline
	m.holdTimers.Add(slot, deadline)
}

// assignUnits gives the hold exactly these units, in this order. It may own some of them already.
func (m *Machine) assignUnits(e *event, slot holdSlot, units []holdfast.SeatIndex) {
	for _, unit := range units {
		if e.units.Owner(unit) != slot {
			m.transitionUnit(e, unit, holdfast.Available, holdfast.Held, slot)
		}
	}
	e.units.Link(units)
	h := m.state.holds.Edit(slot)
	h.FirstUnit = NoSeat
	if len(units) > 0 { // see inPlaceTickets
		h.FirstUnit = units[0]
	}
	h.UnitCount = uint8(len(units))
}

// transitionUnits changes the state of all units of a hold.
func (m *Machine) transitionUnits(e *event, slot holdSlot, from, to holdfast.SeatState) {
	h := m.state.holds.At(slot)
	unit := h.FirstUnit
	for range h.UnitCount {
		next := e.units.Next(unit)
		m.transitionUnit(e, unit, from, to, slot)
		unit = next
	}
	invariant.Require(unit == NoSeat, "a hold has more units than its count")
}

// transitionUnit changes the state of one unit, tells watchers, and keeps seasons and their games in step. slot is the hold that takes, keeps or gives up the
// unit, or 0 for blocking and unblocking.
func (m *Machine) transitionUnit(e *event, unit holdfast.SeatIndex, from, to holdfast.SeatState, slot holdSlot) {
	e.units.Transition(unit, from, to, slot)
	e.revision++
	if slot != 0 {
		e.countTransition(m.state.holds.At(slot).Network, unit, from, to)
	}
	// A sale or a block can release the accessible seats.
	if to == holdfast.Available || to != holdfast.Held && e.spec.Accessible.Allocation != holdfast.Public {
		m.queueOffers(e)
		if e.renewal != nil && to == holdfast.Available {
			e.noteLooseSeat(unit)
		}
		if e.hasBallotPhase && (to == holdfast.Available || e.units.HasReleasedSeats()) {
			m.restartBallotOffers(e, unit)
		}
	}
	if len(m.resales) > 0 && (to == holdfast.Sold || to == holdfast.Blocked) {
		m.noteResale(e, unit)
	}
	m.output.changes = append(m.output.changes, Change{
		Event:    e.id,
		Revision: e.revision,
		Seat:     unit,
		State:    to,
		Sale:     e.saleState,
	})
	if e.sharesSeats {
		m.spreadTransition(e, unit, from, to, slot)
	}
}

// unitsOf appends the hold's seats and add-ons to the given slice, in the order in which they were assigned.
func (e *event) unitsOf(h *holdRecord, to []holdfast.SeatIndex) []holdfast.SeatIndex {
	unit := h.FirstUnit
	for range h.UnitCount {
		to = append(to, unit)
		unit = e.units.Next(unit)
	}
	return to
}

// This line compiles only if the payment grace period is longer than the largest clock step of one log entry. Otherwise
// a single entry could skip a hold's whole grace period.
const _ = uint(holdfast.PaymentGracePeriod - holdfast.ClockDeltaMax - 1)

// unitStateFor returns the state that the units of a hold in state h must have. ok is false if h is invalid.
func unitStateFor(h holdfast.HoldState) (s holdfast.SeatState, ok bool) {
	switch h {
	case holdfast.HoldHeld:
		return holdfast.Held, true
	case holdfast.HoldPaying, holdfast.HoldClosing, holdfast.HoldCancelling:
		return holdfast.Paying, true
	case holdfast.HoldSold:
		return holdfast.Sold, true
	}
	return 0, false
}
