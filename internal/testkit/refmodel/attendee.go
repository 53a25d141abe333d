package refmodel

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the rule that gives tickets to attendees. The model knows no bounces, and so no corrections.

func (m *model) assignTickets(e *modelEvent, c *command.AssignTickets) holdfast.Outcome {
	for i, asked := range c.Tickets {
		h, t, outcome := m.ticketNumbered(e, c.Order, asked.Ticket)
		isRepeated := slices.ContainsFunc(c.Tickets[:i], func(other command.AssignedTicket) bool {
			return other.Ticket == asked.Ticket || other.Transfer == asked.Transfer
		})
		isInUse := slices.ContainsFunc(e.orders, func(h *modelHold) bool { return h.order.transfer(asked.Transfer) != nil })
		switch {
		case t == nil:
			return outcome
		case isRepeated, isInUse, asked.Transfer.Hold().Event() != e.id:
			return holdfast.CommandReused
		case t.Version != asked.Version:
			return holdfast.TicketChanged
		case !e.spec.EmailsAttendees, len(h.order.transfersOf(t)) > 0:
			return holdfast.TransferNotAllowed
		case h.mayChangeHands(t) != holdfast.OK:
			return h.mayChangeHands(t)
		}
	}
	h := m.findOrder(e, c.Order)
	if c.EmailHash == h.order.mail {
		return holdfast.OK
	}
	for _, asked := range c.Tickets {
		t := h.order.tickets[asked.Ticket-1]
		h.takeBack(t)
		t.TransferredVersion = t.Version
		t.Holder = asked.Transfer
		now := holdfast.WallTime(m.wallMs)
		h.order.transfers = append(h.order.transfers, &holdfast.Transfer{ID: asked.Transfer, Ticket: t.Number,
			State: holdfast.TransferAccepted, EmailHash: c.EmailHash, StartedAt: now, AcceptedAt: now, IsAssigned: true})
	}
	return holdfast.OK
}
