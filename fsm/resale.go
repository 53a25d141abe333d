package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file returns single tickets for resale. The seat is free at once, and is sold like any other: to the waitlist
// first. The ticket stays open in its order's ledger until the seat is sold and paid for, or the organizer blocks it.
// Only an order that is paid can return a ticket, so no seat has two returns. docs/concepts/money.md has the rules in words.

// resaleSeat is the key of Machine.resales.
type resaleSeat struct {
	event uint16
	seat  holdfast.SeatIndex
}

// returnTicket puts a ticket's seat back on sale, without a refund yet.
func (m *Machine) returnTicket(c *command.ReturnTicket) holdfast.Outcome {
	t, outcome := m.findNamedTicket(c.Event, c.Order, c.Ticket)
	if outcome != holdfast.OK || t.details.ForResale.has(t.index) {
		return outcome
	}
	o := m.state.orders.At(t.order)
	ticket := m.state.tickets.At(t.slot)
	switch {
	case !t.e.spec.Resale.IsOpen(t.e.spec, m.state.wallMs), t.e.saleState == holdfast.SaleClosed,
		o.Kind == holdfast.SoldByMove,
		o.Payment == 0 && t.details.RemainingMinor+t.details.Kept.minor() > 0, // the provider could not refund it
		m.state.passedOn(&t.details).has(t.index), ticket.Returns >= holdfast.ReturnsPerTicketMax:
		return holdfast.ReturnNotAllowed
	case ticket.Version != c.Version:
		return holdfast.TicketChanged
	}
	if outcome := m.checkUsable(&t); outcome != holdfast.OK {
		return outcome
	}
	if o.State != holdfast.OrderPaid {
		return holdfast.ReturnTooEarly
	}

	m.withdrawOffers(t.order, 1<<t.index)
	m.returnSeats(o.Hold, 1<<t.index)
	m.editDetails(t.order).ForResale |= 1 << t.index
	m.state.tickets.Edit(t.slot).Returns++
	m.resales[resaleSeat{t.e.index, ticket.Seat}] = t.order
	m.addHistory(t.order, historyRecord{Kind: holdfast.HistoryReturned, Tickets: 1 << t.index})
	m.notifyAbout(t.order, holdfast.NotificationReturned, 1<<t.index, 0)
	return holdfast.OK
}

// withdrawReturn gives a returned ticket its seat again. The event's deadline does not apply, so that a ticket that
// nobody has bought can still be used.
func (m *Machine) withdrawReturn(c *command.WithdrawReturn) holdfast.Outcome {
	t, outcome := m.findNamedTicket(c.Event, c.Order, c.Ticket)
	switch e := m.event(c.Event); {
	case e != nil && m.state.pausedAfterRestore: // the seat may have been sold in the lost time
		return holdfast.EventPaused
	case e != nil && (e.life.Over || e.spec.Status == eventspec.StatusCancelled):
		return holdfast.EventClosed
	case outcome != holdfast.OK:
		return outcome
	}
	o := m.state.orders.At(t.order)
	ticket := *m.state.tickets.At(t.slot)
	hold := o.Hold
	buyer := m.state.holds.At(o.Hold).Buyer
	switch {
	case (t.details.Refunded | t.details.Moved).has(t.index):
		return holdfast.TicketNotValid
	case !t.details.ForResale.has(t.index): // a repeated request
		return holdfast.OK
	case !ticket.Extra && m.remainingLimit(t.e, m.state.buyers.At(buyer).ID, m.state.buyers.At(buyer).Tickets) == 0:
		return holdfast.BuyerOverLimit
	case t.e.units.State(ticket.Seat) != holdfast.Free:
		return holdfast.SeatTaken
	}

	m.endResales(t.order, 1<<t.index)
	details := m.editDetails(t.order)
	details.Returned &^= 1 << t.index
	var units []holdfast.SeatIndex
	for index, other := range m.state.ticketsOf(m.state.orders.At(t.order)) {
		if !details.Returned.has(index) {
			units = append(units, other.Seat)
		}
	}
	m.assignUnits(t.e, hold, units)
	t.e.units.SetPrice(ticket.Seat, ticket.Type, ticket.PriceMinor)
	m.transitionUnit(t.e, ticket.Seat, holdfast.Held, holdfast.Sold, hold)
	h := m.state.holds.Edit(hold)
	h.Amount = h.Amount + ticket.PriceMinor
	h.TermsVersion = 0
	if !ticket.Extra {
		m.state.buyers.Edit(buyer).Tickets++
	}
	m.addHistory(t.order, historyRecord{Kind: holdfast.HistoryReturnWithdrawn, Tickets: 1 << t.index})
	m.notifyAbout(t.order, holdfast.NotificationReturnWithdrawn, 1<<t.index, 0)
	return holdfast.OK
}

// endResales forgets that these tickets wait for a buyer.
func (m *Machine) endResales(order uint32, tickets ticketSet) {
	details := m.editDetails(order)
	o := m.state.orders.At(order)
	for index, t := range m.state.ticketsOf(o) {
		if (tickets & details.ForResale).has(index) {
			delete(m.resales, resaleSeat{m.state.holds.At(o.Hold).Event, t.Seat})
		}
	}
	details.ForResale &^= tickets
}

// isResold reports whether the return of a seat is to be refunded: the seat is blocked, or belongs to an order whose
// payment can no longer fail. The refunds of a cancelled event are left to its order sweep.
func (s *state) isResold(e *event, seat holdfast.SeatIndex) bool {
	if e.spec.Status == eventspec.StatusCancelled {
		return false
	}
	if e.units.State(seat) != holdfast.Sold {
		return e.units.State(seat) == holdfast.Blocked
	}
	state := s.orders.At(s.holds.At(e.units.Owner(seat)).Order).State
	return state == holdfast.OrderPaid || state == holdfast.OrderRefunded
}

// noteResale makes refundResales look at a seat, if it was returned.
func (m *Machine) noteResale(e *event, seat holdfast.SeatIndex) {
	if key := (resaleSeat{e.index, seat}); m.resales[key] != 0 && e.spec.Status != eventspec.StatusCancelled {
		m.resalesDue = append(m.resalesDue, key)
	}
}

// noteResalesOf calls noteResale for the seats of an order whose state has changed.
func (m *Machine) noteResalesOf(order uint32) {
	if len(m.resales) == 0 {
		return
	}
	h := m.state.holds.At(m.state.orders.At(order).Hold)
	e := m.state.events[h.Event]
	unit := h.FirstUnit
	for range h.UnitCount {
		m.noteResale(e, unit)
		unit = e.units.Next(unit)
	}
}

// refundResales refunds the returned tickets whose seats the last command has sold or blocked. It runs between commands,
// when all records are consistent. If the old payment is disputed, the money waits for the bank's decision.
func (m *Machine) refundResales() {
	due := m.resalesDue
	slices.SortFunc(due, func(a, b resaleSeat) int {
		return cmp.Or(cmp.Compare(a.event, b.event), cmp.Compare(a.seat, b.seat))
	})
	m.resalesDue = nil
	for _, key := range due {
		e := m.state.events[key.event]
		order := m.resales[key]
		if order == 0 || !m.state.isResold(e, key.seat) {
			continue
		}
		o := m.state.orders.At(order)
		forResale := m.state.detailsOf(o).ForResale
		ticket := ticketSet(0)
		for index, t := range m.state.ticketsOf(o) {
			if forResale.has(index) && t.Seat == key.seat {
				ticket = 1 << index
			}
		}
		plan := m.state.planRefund(order, ticket, 0, e.paymentRules.KeepFees)
		m.applyRefund(&plan, "")
		m.notifyOfRefundWithoutMoney(&plan)
		m.updateRefundedOrder(o.Hold)
	}
}

// indexResales recomputes Machine.resales.
func (m *Machine) indexResales() {
	m.resales = map[resaleSeat]uint32{}
	for slot, o := range m.state.orders.All() {
		if o.Details == 0 || m.state.orderDetails.At(o.Details).ForResale == 0 {
			continue
		}
		for index, t := range m.state.ticketsOf(o) {
			if m.state.orderDetails.At(o.Details).ForResale.has(index) {
				m.resales[resaleSeat{m.state.holds.At(o.Hold).Event, t.Seat}] = slot
			}
		}
	}
}
