package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file sends tickets to the attendees that their buyer has named at the checkout. An attendee is the friend of a transfer
// that is accepted from the start: see ticket_transfer.go. The event's rules for transfers do not apply, because the buyer has
// named them before paying.

func init() { handle((*Machine).assignTickets, nil) }

func (m *Machine) assignTickets(c *command.AssignTickets) holdfast.Outcome {
	s := &m.state
	var tickets []namedTicket
	for i := range c.Tickets {
		t, outcome := m.findNamedTicket(c.Event, c.Order, c.Tickets[i].Ticket)
		if outcome == holdfast.OK {
			outcome = m.checkAssignment(c, i, &t)
		}
		if outcome != holdfast.OK {
			return outcome
		}
		tickets = append(tickets, t)
	}

	order := tickets[0].order
	isBuyer := c.EmailHash == s.purchaseOf(s.orders.At(order)).EmailHash
	var changed ticketSet
	for i, t := range tickets {
		if isBuyer && s.transferIn(&t.details, t.index, holdfast.TransferAccepted) == 0 {
			continue
		}
		changed.add(ticketAt(t.index))
		m.takeFromHolder(&t) // their address does not work, so they get no email
		if !isBuyer {
			m.addAttendee(&t, c.EmailHash, c.Tickets[i])
		}
	}
	switch {
	case !isBuyer:
		m.record(order, changeTransferred.withoutEmail().of(changed, 0))
	case !changed.isEmpty():
		m.record(order, changeRecalled.of(changed, 0))
	}
	return holdfast.OK
}

// checkAssignment returns OK if c.Tickets[i], which names t, can go to an attendee.
func (m *Machine) checkAssignment(c *command.AssignTickets, i int, t *namedTicket) holdfast.Outcome {
	s := &m.state
	asked := c.Tickets[i]
	earlier, _ := m.findTransferByID(asked.Transfer)
	isRepeated := slices.ContainsFunc(c.Tickets[:i], func(other command.AssignedTicket) bool {
		return other.Ticket == asked.Ticket || other.Transfer == asked.Transfer
	})
	transfers := slices.DeleteFunc(s.transfersOf(&t.details), func(x *transferRecord) bool { return int(x.Index) != t.index })
	switch {
	case isRepeated, earlier != 0, asked.Transfer.Hold().Event() != c.Event, m.findPerson(asked.Transfer.Hold()) != 0:
		return holdfast.CommandReused
	case s.tickets.At(t.slot).Version != asked.Version:
		return holdfast.TicketChanged
	case !t.e.spec.EmailsAttendees, len(transfers) > 0 && !transfers[len(transfers)-1].awaitsCorrection():
		return holdfast.TransferNotAllowed
	case len(transfers) >= s.limits.TransfersPerTicketMax:
		return holdfast.TransferLimit
	}
	return m.checkUsable(t)
}

// awaitsCorrection reports whether an attendee holds the ticket, but has not got it.
func (x *transferRecord) awaitsCorrection() bool {
	return x.State == holdfast.TransferAccepted && x.HasBounced
}

// addAttendee gives a ticket, whose version was just raised, to an attendee.
func (m *Machine) addAttendee(t *namedTicket, address holdfast.EmailHash, to command.AssignedTicket) {
	s := &m.state
	x := transferRecord{ID: to.Transfer, EmailHash: address, StartedMs: s.wallMs, AcceptedMs: s.wallMs,
		Version: s.tickets.At(t.slot).Version, Index: uint8(t.index), State: holdfast.TransferAccepted, IsAssigned: true}
	if len(to.Person) > 0 {
		x.Person = m.setPerson(x.ID.Hold(), to.Person)
	}
	s.changeAddresses(t.order, func() { s.appendTransfer(m.editDetails(t.order), x) })
	m.orderByTransfer.Add(container.HashID(m.hashSeed, x.ID), t.order)
	m.emailFriend(t.order, &x, holdfast.NotificationTicketReceived)
}

// markAttendeeBounced records that the email with an attendee's tickets has failed. Other emails do not count: their reader may
// have the tickets, which the buyer must not take away.
func (m *Machine) markAttendeeBounced(order orderSlot, address holdfast.EmailHash, reason holdfast.NotificationReason) {
	s := &m.state
	if reason != holdfast.NotificationTicketReceived || address == (holdfast.EmailHash{}) {
		return
	}
	for slot := s.detailsOf(s.orders.At(order)).NewestTransfer; slot != 0; slot = s.transfers.At(slot).Older {
		x := s.transfers.At(slot)
		if x.IsAssigned && x.State == holdfast.TransferAccepted && x.EmailHash == address && !x.HasBounced {
			s.transfers.Edit(slot).HasBounced = true
			m.orderChanged(order)
		}
	}
}

// markFriendEmailFailed is markAttendeeBounced for an effect that has failed for good. It ignores other effects.
func (m *Machine) markFriendEmailFailed(effect *effectRecord) {
	if effect.Kind != holdfast.EffectReceipt || effect.Reason != holdfast.NotificationTicketReceived {
		return
	}
	if slot, order := m.findTransferByID(effect.Subject.transfer()); order != 0 {
		m.markAttendeeBounced(order, m.state.transfers.At(slot).EmailHash, effect.Reason)
	}
}
