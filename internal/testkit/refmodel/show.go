package refmodel

// This file has the rules for the dates of a show: see "Shows" in docs/reference/rules.md, and "Moving tickets to
// another date" in docs/concepts/money.md.

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// modelDateMove is what an order remembers of tickets that have left it, or that it has paid for.
type modelDateMove struct {
	to      *modelHold
	tickets []*modelTicket
	atMs    int64
}

func sameShow(a, b *modelEvent) bool {
	return a == b || !a.isDeleted() && !b.isDeleted() && a.spec.Organization == b.spec.Organization &&
		cmp.Or(a.spec.Details.Show, a.spec.Name) == cmp.Or(b.spec.Details.Show, b.spec.Name)
}

// datesOf returns the dates of the event's show that are in memory, with the event itself.
func (m *model) datesOf(e *modelEvent) []*modelEvent {
	return filter(m.arrived, func(other *modelEvent) bool { return sameShow(e, other) })
}

// coldDatesOf returns the ids of the show's offloaded dates.
func (m *model) coldDatesOf(e *modelEvent) (ids []holdfast.EventID) {
	for id, cold := range m.cold {
		if sameShow(e, cold.parcel.event) {
			ids = append(ids, id)
		}
	}
	return ids
}

// firstDateOf returns the event with which the show of a new event began, or 0 if the show is new too.
func (m *model) firstDateOf(e *modelEvent) holdfast.EventID {
	dates := m.datesOf(e)
	for _, id := range slices.Sorted(slices.Values(m.coldDatesOf(e))) {
		dates = append(dates, m.cold[id].parcel.event)
	}
	if len(dates) == 0 {
		return 0
	}
	return cmp.Or(dates[0].firstDate, dates[0].id)
}

// holdsInShow returns the holds and orders of all dates.
func (m *model) holdsInShow(e *modelEvent) (all []*modelHold) {
	for _, date := range m.datesOf(e) {
		all = append(all, m.holdsIn(date)...)
	}
	return all
}

// ticketsInShow is ticketCount for all dates.
func (m *model) ticketsInShow(e *modelEvent, buyer holdfast.BuyerID) (n int) {
	for _, date := range m.datesOf(e) {
		n += m.ticketCount(date, buyer)
	}
	return n
}

// needsColdDates reports whether a command must wait for the offloaded dates of its event's show.
func (m *model) needsColdDates(e *modelEvent, c command.Command) bool {
	if e == nil || len(m.coldDatesOf(e)) == 0 {
		return false
	}
	hasMoves := slices.ContainsFunc(e.orders, func(h *modelHold) bool {
		return h.payer() != h || len(h.order.moves) > 0
	})
	return e.sale != holdfast.SaleClosed || hasMoves && !command.KindOfCommand(c).IsShopping()
}

// refundResalesOfShow is refundResales for all dates, because a move sells seats of another date. e may be nil.
func (m *model) refundResalesOfShow(e *modelEvent) {
	if e != nil {
		for _, date := range m.datesOf(e) {
			m.refundResales(date)
		}
	}
}

// payer returns the order that has paid for this order's tickets.
func (h *modelHold) payer() *modelHold { return cmp.Or(h.order.paidBy, h) }

// paidTickets returns, for each ticket, the one that has its money.
func paidTickets(tickets []*modelTicket) (paid []*modelTicket) {
	for _, t := range tickets {
		paid = append(paid, cmp.Or(t.paid, t))
	}
	return paid
}

// ownTickets returns the open tickets that have not moved to another date.
func (o *modelOrder) ownTickets() []*modelTicket {
	return filter(o.openTickets(), func(t *modelTicket) bool { return !t.moved })
}

// voidMoved ends tickets whose payer has refunded them. It does nothing if the order has paid for them itself.
func (m *model) voidMoved(h *modelHold, tickets []*modelTicket) {
	if h.payer() != h {
		m.refundTickets(h, tickets, 0, false)
		m.afterRefund(h)
	}
}

func (m *model) moveTickets(e *modelEvent, c *command.MoveTickets) holdfast.Outcome {
	date := e
	if held := m.holds[c.To]; held != nil {
		if date = held.event; date == e || !sameShow(e, date) {
			return holdfast.HoldUnknown
		}
	}
	held, outcome := m.openHold(date, c.To, holdfast.BuyerID(c.To))
	h := m.findOrder(e, c.Order)
	switch {
	case held == nil:
		return outcome
	case h == nil:
		return holdfast.OrderUnknown
	case h.order.state == holdfast.OrderCapturing, h.order.state == holdfast.OrderUnpaid,
		h.order.state == holdfast.OrderCancelled, h.order.invoiceDue() > 0:
		return holdfast.OrderNotPaid
	}
	var tickets []*modelTicket
	for _, number := range c.Tickets {
		_, t, outcome := m.ticketNumbered(e, c.Order, number)
		if t == nil {
			return outcome
		}
		if outcome := h.mayChangeHands(t); outcome != holdfast.OK {
			return outcome
		}
		tickets = append(tickets, t)
	}
	fits := func(t *modelTicket, u holdfast.SeatIndex) bool {
		return t.Extra == date.isExtra(u) && t.Holder.IsZero()
	}
	if !slices.EqualFunc(tickets, held.units, fits) || date.spec.Currency != e.spec.Currency {
		return holdfast.MoveNotAllowed
	}

	h.endOffers(tickets)
	for _, t := range tickets {
		t.moved = true
	}
	m.returnSeats(h, tickets)
	for u, price := range held.prices {
		held.prices[u] = holdfast.SeatPrice{Type: price.Type}
	}
	o := &modelOrder{kind: holdfast.SoldByMove, mail: c.MailHash, traits: h.order.traits, paidBy: h.payer()}
	m.makeOrder(held, o, held.bill(holdfast.PromoCode{}))
	date.holdsOf[held.buyer] = without(date.holdsOf[held.buyer], held)
	date.holdsOf[h.buyer] = append(date.holdsOf[h.buyer], held)
	held.buyer = h.buyer
	for i, t := range paidTickets(tickets) {
		o.tickets[i].paid = t
	}
	h.order.moves = append(h.order.moves, modelDateMove{held, tickets, m.wallMs})
	if o.paidBy != h {
		o.paidBy.order.moves = append(o.paidBy.order.moves, modelDateMove{held, paidTickets(tickets), m.wallMs})
	}
	m.callWebhook(h, modelEffect{reason: holdfast.NotificationDateChanged, tickets: numbersOf(tickets)})
	m.notify(held, modelEffect{reason: holdfast.NotificationDateChanged})
	return holdfast.OK
}
