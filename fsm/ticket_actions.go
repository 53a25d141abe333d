package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file says what can be done to each ticket, so that no page has to guess. The commands apply the same predicates.

// takesReturns reports whether the event's tickets can be returned for resale at a time of the wall clock.
func (e *event) takesReturns(wallMs int64) bool {
	return e.spec.ResaleRules().IsOpen(e.spec, wallMs) && e.saleState != holdfast.SaleClosed
}

// mayResell reports whether the event and the order's money allow a ticket to be returned for resale. One game of a season ticket
// can be returned by anyone who holds it, however it was paid: its seat would otherwise stay empty.
func (s *state) mayResell(o *orderRecord, details *orderDetails, index int, t *ticketRecord) bool {
	return s.eventOf(o).takesReturns(s.wallMs) && int(t.Returns) < s.limits.ReturnsPerTicketMax &&
		(!s.transferred(details).has(index) && s.refundsOnline(o) || s.isDetached(o))
}

// returnableTickets returns the tickets that the buyer can return now because of a postponement.
func (s *state) returnableTickets(order orderSlot) ticketSet {
	o := s.orders.At(order)
	if s.wallMs >= s.returnUntilMs(s.eventOf(o), order) {
		return noTickets
	}
	used, _ := s.usedTickets(o)
	return s.returnableInTime(o, used)
}

// returnableInTime is returnableTickets before the deadline, if these tickets count as used.
func (s *state) returnableInTime(o *orderRecord, used ticketSet) ticketSet {
	if !s.refundsOnline(o) {
		return noTickets
	}
	return s.openTickets(o).without(s.transferred(new(s.detailsOf(o)))).without(used)
}

// isCalledOff reports whether the event is over or cancelled, so that no ticket gets another seat.
func (e *event) isCalledOff() bool { return e.Life.Over || e.spec.Status == eventspec.StatusCancelled }

// addActionsToView sets the actions of an order's view, which has its tickets and transfers, and their deadlines.
func (s *state) addActionsToView(order orderSlot, details *orderDetails, v *holdfast.Order) {
	o := s.orders.At(order)
	e := s.eventOf(o)
	open := s.openTickets(o)
	returnable := s.returnableTickets(order)
	refundsWait := s.refundsWait(o)
	hasValidTicket := false
	for index, t := range s.ticketsOf(o) {
		ticket := &v.Tickets[index]
		allow := func(action holdfast.TicketActions, isAllowed bool) {
			if isAllowed {
				ticket.Actions |= action
			}
		}
		isUsable := ticket.Valid() && !e.wasUsed(t)
		isExchangeable := isUsable && s.checkExchange(o, ticketAt(index)) == holdfast.OK
		hasValidTicket = hasValidTicket || ticket.Valid() && !t.AddOn
		allow(holdfast.MayTransfer, isUsable && e.spec.TransferRules().IsOpen(e.spec, s.wallMs))
		allow(holdfast.MayResell, isUsable && s.mayResell(o, details, index, t) && !e.units.IsInBox(t.Seat))
		allow(holdfast.MayWithdrawResale, details.ForResale.has(index) && !e.isCalledOff())
		allow(holdfast.MayReturn, returnable.has(index) && !refundsWait)
		allow(holdfast.MayExchange, isExchangeable && e.spec.Exchanges.IsOpen(e.spec, s.wallMs) &&
			s.hasChangeHoldsLeft(o))
		allow(holdfast.StaffMayExchange, isExchangeable)
		allow(holdfast.StaffMayReseat, open.without(details.ForResale).has(index) && !t.AddOn && !e.isCalledOff() &&
			!e.spec.Vouchers.Enabled)
		allow(holdfast.StaffMayRefund, open.has(index) && !refundsWait)
	}
	v.MayBuyAddOns = hasValidTicket && slices.ContainsFunc(e.spec.Tiers, func(t eventspec.Tier) bool { return t.AddOn }) &&
		s.hasChangeHoldsLeft(o) && s.isOpenTo(e, pathLaterAddOns) &&
		s.checkExchange(o, noTickets) == holdfast.OK
	v.TransferUntil = holdfast.WallTime(e.spec.TransferRules().EndMs(e.spec))
	v.ResaleUntil = holdfast.WallTime(e.spec.ResaleRules().EndMs(e.spec))
	v.ExchangeUntil = holdfast.WallTime(e.spec.Exchanges.EndMs(e.spec))
}
