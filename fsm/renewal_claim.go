package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has what a holder does with first rights. A claim is an ordinary hold, so the checkout needs to know little of it.

func init() {
	handle((*Machine).claimRights, (*Machine).fillClaimRightsResult)
	handleChange((*Machine).declineRights)
	handleChange((*Machine).emailRights)
}

func (m *Machine) claimRights(c *command.ClaimRights) holdfast.Outcome {
	id := holdfast.HoldID(c.ID)
	e := m.event(c.Event)
	switch {
	case m.findHold(id) != 0:
		return holdfast.CommandExpired
	case e == nil:
		return holdfast.EventUnknown
	}
	path := pathFirstRight
	if c.Buyer == (holdfast.BuyerID{}) {
		path = pathStaffHold
	}
	p := m.beginPlan(e, gateRequest{rules: rulesOfPath[path], buyer: cmp.Or(c.Buyer, id.StaffBuyer())}, 0, holdfast.Public)
	if outcome := m.gate(e, p, saleRules); outcome != holdfast.OK {
		return outcome
	}
	positions, replaced, outcome := m.findOpenRights(e, c.Tickets)
	if outcome != holdfast.OK {
		return outcome
	}
	if path == pathFirstRight && e.splitsOwnBox(positions) {
		return holdfast.BoxIsWhole
	}
	buyer := m.findBuyer(e, p.buyer)
	if own := m.replaceableClaimOf(e, buyer); own != 0 {
		p.rules &^= ruleOneHold
		replaced = appendNew(replaced, own)
	}
	p.units = nil
	for i, position := range positions {
		right := e.renewal.rights.At(position)
		p.units = append(p.units, right.Seat)
		p.types[i] = e.priceTypeOf(right)
	}
	if !m.fitsGames(e, p.units) {
		return holdfast.SoldOut
	}
	if outcome := m.checkPlan(e); outcome != holdfast.OK {
		return outcome
	}

	for _, slot := range replaced {
		m.endHold(slot, holdfast.HoldReleased)
	}
	m.endReservations(e, p.units...)
	if buyer == 0 {
		buyer = m.addBuyer(e, p.buyer)
	}
	slot := m.addPlannedHold(e, id, buyer, m.state.clock+clockFromMs(e.rules.HoldTTLMs))
	m.state.holds.Edit(slot).TermsVersion = 0
	for _, position := range positions {
		e.renewal.rights.Edit(position).Claim = claimMark(id)
	}
	return holdfast.OK
}

func (m *Machine) fillClaimRightsResult(c *command.ClaimRights, outcome holdfast.Outcome) {
	if e := m.event(c.Event); e != nil && outcome == holdfast.OK {
		m.addHoldToResult(c.Event, holdfast.HoldID(c.ID))
		m.addBillToResult(e, holdfast.HoldID(c.ID))
	}
}

func claimMark(id holdfast.HoldID) [4]byte { return [4]byte(id[len(id)-4:]) }

// priceTypeOf returns the price type of a right, or the default if that has been removed since.
func (e *event) priceTypeOf(right *rightRecord) holdfast.PriceTypeIndex {
	if e.lacksPriceType(right.Type) {
		return 0
	}
	return right.Type
}

// appendNew appends an element unless the list has it.
func appendNew[T comparable](list []T, element T) []T {
	if slices.Contains(list, element) {
		return list
	}
	return append(list, element)
}

// findOpenRights returns the positions of the tickets' rights, each once, and the earlier claims that have some of their seats.
func (m *Machine) findOpenRights(e *event, tickets []holdfast.TicketID) (positions []uint32, claims []holdSlot, _ holdfast.Outcome) {
	r := e.renewal
	if !r.isOpen() {
		return nil, nil, holdfast.RenewalNotOpen
	}
	outcome := holdfast.OK
	for _, ticket := range tickets {
		position, exists := r.byTicket[ticket]
		if !exists || r.rights.At(position).Answer != rightUnanswered || !r.rights.At(position).KeepsSeat {
			return nil, nil, holdfast.RightNotOpen
		}
		positions = appendNew(positions, position)
		switch seat := r.rights.At(position).Seat; {
		case m.state.isReserved(e, seat):
		case m.state.isFixed(e.units.Owner(seat)):
			outcome = holdfast.RightInPayment
		default:
			claims = appendNew(claims, e.units.Owner(seat))
		}
	}
	return positions, claims, outcome
}

// splitsOwnBox reports whether the rights at some positions have a part of their holder's open rights in a box. Holders who share
// a box each answer for their own seats.
func (e *event) splitsOwnBox(positions []uint32) bool {
	r := e.renewal
	var checked []uint32
	for _, position := range positions {
		seat := r.rights.At(position).Seat
		if !e.units.IsInBox(seat) || slices.Contains(checked, position) {
			continue
		}
		first := position
		for first > 0 && r.rights.At(first).SameHolder {
			first--
		}
		for other := first; other == first || other < r.count() && r.rights.At(other).SameHolder; other++ {
			right := r.rights.At(other)
			if right.Answer != rightUnanswered || !right.KeepsSeat || e.units.Section(right.Seat) != e.units.Section(seat) {
				continue
			}
			if !slices.Contains(positions, other) {
				return true
			}
			checked = append(checked, other)
		}
	}
	return false
}

// isFixed reports whether money may be on its way for an unsold hold.
func (s *state) isFixed(slot holdSlot) bool {
	h := s.holds.At(slot)
	return h.State != holdfast.HoldHeld || s.expectedOf(h) != nil
}

// replaceableClaimOf returns the buyer's newest hold if that is a claim and is not being paid for, or else 0. buyer may be 0.
func (m *Machine) replaceableClaimOf(e *event, buyer buyerSlot) holdSlot {
	if buyer == 0 {
		return 0
	}
	slot := m.state.buyers.At(buyer).NewestHold
	if slot == 0 || m.state.isFixed(slot) || !e.isClaim(m.state.holds.At(slot)) {
		return 0
	}
	return slot
}

// isClaim reports whether each ticket of a hold is the seat of a first right.
func (e *event) isClaim(h *holdRecord) bool {
	return e.renewal != nil && e.ticketCount(h) > 0 && !slices.ContainsFunc(e.unitsOf(h, nil), func(unit holdfast.SeatIndex) bool {
		return !e.renewal.keepsSeat(unit) && !e.units.IsAddOn(unit)
	})
}

// isLateClaim reports whether a hold that has ended with these units was the latest claim of their rights, and could be made again.
func (m *Machine) isLateClaim(e *event, id holdfast.HoldID, units []holdfast.SeatIndex) bool {
	r := e.renewal
	return r.isOpen() && m.fitsGames(e, units) && !slices.ContainsFunc(units, func(unit holdfast.SeatIndex) bool {
		isAvailable := e.units.State(unit) == holdfast.Available
		if e.units.IsAddOn(unit) {
			return !isAvailable
		}
		position, isOfRight := r.bySeat[unit]
		if !isOfRight || !isAvailable && !m.state.isReserved(e, unit) {
			return true
		}
		right := r.rights.At(position)
		return right.Claim != claimMark(id) || right.Answer != rightUnanswered
	})
}

// planLateClaim is planAgain for a hold of which isLateClaim is true.
func (m *Machine) planLateClaim(e *event, r gateRequest, units []holdfast.SeatIndex, types []holdfast.PriceTypeIndex) holdfast.Outcome {
	r.rules = ruleBoxOffice | ruleBan
	r.countsFor = holdfast.Trait{}
	p := m.beginPlan(e, r, 0, holdfast.Public)
	p.units = units
	copy(p.types, types)
	return m.checkPlan(e)
}

func (m *Machine) declineRights(e *event, c *command.DeclineRights) holdfast.Outcome {
	r := e.renewal
	isDeclined := func(ticket holdfast.TicketID) bool {
		if r == nil {
			return false
		}
		position, exists := r.byTicket[ticket]
		return exists && r.rights.At(position).Answer == rightDeclined
	}
	tickets := slices.DeleteFunc(slices.Clone(c.Tickets), isDeclined)
	switch {
	case len(tickets) == 0:
		return holdfast.OK
	case m.state.pausedAfterRestore: // the holder may have paid in the lost time
		return holdfast.EventPaused
	}
	positions, claims, outcome := m.findOpenRights(e, tickets)
	if outcome != holdfast.OK {
		return outcome
	}
	if e.splitsOwnBox(positions) {
		return holdfast.BoxIsWhole
	}
	for _, slot := range claims {
		m.endHold(slot, holdfast.HoldReleased)
	}
	for _, position := range positions {
		r.rights.Edit(position).Answer = rightDeclined
		r.countAnswer(rightDeclined)
		if r.Wishes == holdfast.NoWishes { // otherwise the seat waits for the ballot
			r.dropSeat(position)
			m.endReservations(e, r.rights.At(position).Seat)
		}
	}
	return holdfast.OK
}

func (m *Machine) emailRights(e *event, c *command.EmailRights) holdfast.Outcome {
	if !e.isPublished() {
		return holdfast.EventNotOpen
	}
	positions, _, outcome := m.findOpenRights(e, []holdfast.TicketID{c.Ticket})
	if outcome == holdfast.OK {
		m.emailHolderOf(e, positions[0], holdfast.NotificationFirstRight)
	}
	return outcome
}
