package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file keeps the seats of first rights.
//
// A reservation is a hold of one seat, so that all other rules see the seat as taken: updates of the event, the days of a festival,
// and the games of a season. It has no price and no deadline, and it is in no index and no buyer's list, so no command can name it.

// reservationBuyer has all reservations of an event.
var reservationBuyer = holdfast.ReservationID(0, 0).StaffBuyer()

// reserve holds the seat of a right, which must be available.
func (m *Machine) reserve(e *event, position uint32) {
	buyer := m.findBuyer(e, reservationBuyer)
	if buyer == 0 {
		buyer = m.addBuyer(e, reservationBuyer)
	}
	m.state.buyers.Edit(buyer).Tickets++
	slot := m.state.holds.Add(holdRecord{ID: holdfast.ReservationID(e.id, position), Buyer: buyer, Event: e.index, State: holdfast.HoldHeld})
	m.assignUnits(e, slot, []holdfast.SeatIndex{e.renewal.rights.At(position).Seat})
}

// endReservation is endHold for a reservation.
func (m *Machine) endReservation(slot holdSlot) {
	h := m.state.holds.At(slot)
	m.state.buyers.Edit(h.Buyer).Tickets--
	m.transitionUnits(m.state.events[h.Event], slot, holdfast.Held, holdfast.Available)
	m.state.holds.Remove(slot)
}

// isReserved reports whether a reservation has the unit.
func (s *state) isReserved(e *event, unit holdfast.SeatIndex) bool {
	owner := e.units.Owner(unit)
	return owner != 0 && s.holds.At(owner).ID.IsReservation()
}

// endReservations makes those of the units available that are reserved. Unless the command takes them, they are reserved again.
func (m *Machine) endReservations(e *event, units ...holdfast.SeatIndex) {
	for _, unit := range units {
		if m.state.isReserved(e, unit) {
			m.endReservation(e.units.Owner(unit))
		}
	}
}

// keepsSeat reports whether a right has the unit, in its reservation or in a claim. r may be nil.
func (r *renewal) keepsSeat(unit holdfast.SeatIndex) bool {
	if r == nil {
		return false
	}
	_, isOfRight := r.bySeat[unit]
	return isOfRight
}

// dropSeat ends a right's title to its seat.
func (r *renewal) dropSeat(position uint32) {
	right := r.rights.Edit(position)
	right.KeepsSeat = false
	delete(r.bySeat, right.Seat)
}

// noteLooseSeat is called when a unit of an event with a renewal has become available. The command may yet give it to a claim, so
// reserveLooseSeats decides afterwards.
func (e *event) noteLooseSeat(unit holdfast.SeatIndex) {
	if e.renewal.keepsSeat(unit) {
		e.looseSeats = append(e.looseSeats, unit)
	}
}

// reserveLooseSeats returns seats to their rights, as after an abandoned checkout. It must run before any waitlist gets offers,
// because the seat of a season is also that of its games.
func (m *Machine) reserveLooseSeats(e *event) {
	r := e.renewal
	for _, unit := range e.looseSeats {
		position, isOfRight := r.bySeat[unit]
		switch {
		case !isOfRight || e.units.Owner(unit) != 0:
		case r.State >= holdfast.RenewalReleasing:
			r.dropSeat(position)
		case m.state.canReserveAgain(e, unit):
			m.reserve(e, position)
		default:
			r.dropSeat(position)
			if right := r.rights.Edit(position); right.Answer == rightUnanswered {
				right.Answer = rightLost
			}
		}
	}
	e.looseSeats = nil
}

// canReserveAgain reports whether a unit without an owner can go back to its right, whatever allocation a game has put it in.
func (s *state) canReserveAgain(e *event, unit holdfast.SeatIndex) bool {
	if e.season == nil {
		return e.units.State(unit) == holdfast.Available
	}
	for g := range e.season.Open.All() {
		if _, isFree := s.findMark(e.season.links[g], unit, holdfast.Available); !isFree {
			return false
		}
	}
	return e.season.sellsSeats() && e.units.OwnState(unit) == holdfast.Available
}

// markClaimed answers the rights whose seats a new order has.
func (m *Machine) markClaimed(e *event, o *orderRecord) {
	r := e.renewal
	for _, unit := range e.unitsOf(m.state.holds.At(o.Hold), nil) {
		position, isOfRight := r.bySeat[unit]
		if !isOfRight {
			continue
		}
		r.dropSeat(position)
		if right := r.rights.Edit(position); right.Answer == rightUnanswered {
			right.Answer = rightClaimed
			right.Order = o.Code
			r.countAnswer(rightClaimed)
		}
	}
}
