package fsm

import (
	"math"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file adds mails and webhooks to the outbox.

// notify adds the messages about an order to the outbox: a mail to the buyer, if their address is known, and a webhook
// call to the organizer, if the event has Spec.Notify set. Friends who hold its tickets get a mail too.
func (m *Machine) notify(order uint32, reason holdfast.NotificationReason) {
	m.notifyAbout(order, reason, 0, 0)
	m.mailHolders(order, reason, ^ticketSet(0))
}

// notifyAbout is like notify, for messages that are about some of the order's tickets or about an amount. It mails only
// the buyer.
func (m *Machine) notifyAbout(order uint32, reason holdfast.NotificationReason, tickets ticketSet, amount int64) {
	m.orderChanged(order)
	if o := m.state.orders.At(order); m.hasAddress(o) {
		m.addEffect(effectRecord{Kind: holdfast.EffectReceipt, Order: order, Event: m.state.holds.At(o.Hold).Event,
			Reason: reason, State: holdfast.EffectPending, Tickets: tickets, Amount: amount})
	}
	m.callWebhook(order, reason, tickets, amount)
}

// callWebhook is the organizer's part of notifyAbout.
func (m *Machine) callWebhook(order uint32, reason holdfast.NotificationReason, tickets ticketSet, amount int64) {
	if e := m.state.events[m.state.holds.At(m.state.orders.At(order).Hold).Event]; e.spec.Notify {
		m.addEffect(effectRecord{Kind: holdfast.EffectNotify, Order: order, Event: e.index, Reason: reason,
			State: holdfast.EffectPending, Tickets: tickets, Amount: amount})
	}
}

// hasAddress reports whether an order's buyer has given an email address.
func (m *Machine) hasAddress(o *orderRecord) bool {
	return m.state.detailsOf(o).MailHash != holdfast.MailHash{}
}

// mailOrder adds an email about the order's current state to the outbox. If the command has a new email address, the
// order's address is replaced with it, and the previous address gets a notice.
func (m *Machine) mailOrder(c *command.MailOrder) holdfast.Outcome {
	e, slot, outcome := m.findOrder(c.Event, c.Order)
	if outcome != holdfast.OK {
		return outcome
	}
	order := m.state.holds.At(slot).Order
	o := m.state.orders.At(order)
	if !m.hasAddress(o) && c.MailHash == (holdfast.MailHash{}) {
		return holdfast.OrderWithoutMail
	}

	if c.MailHash != (holdfast.MailHash{}) && c.MailHash != m.state.detailsOf(o).MailHash {
		m.addHistory(order, historyRecord{Kind: holdfast.HistoryAddressChanged})
		o = m.state.orders.At(order)
	}
	if c.MailHash != (holdfast.MailHash{}) {
		corrected := m.hasAddress(o) && m.state.detailsOf(o).MailHash != c.MailHash
		m.setMailHash(order, c.MailHash)
		details := m.editDetails(order)
		if corrected && details.TicketVersion < math.MaxUint16 {
			details.TicketVersion++
			m.reissueTickets(order)
		}
		if corrected {
			m.addEffect(effectRecord{Kind: holdfast.EffectReceipt, Order: order, Event: e.index,
				Reason: holdfast.NotificationAddressChanged, State: holdfast.EffectPending})
		}
	}
	m.addHistory(order, historyRecord{Kind: holdfast.HistoryMailRequested})
	reason := mailReasons[o.State]
	switch {
	case e.spec.Status == eventspec.StatusCancelled:
		reason = holdfast.NotificationEventCancelled
	case o.Payment != 0 && m.state.payments.At(o.Payment).Dispute == holdfast.DisputeOpened:
		reason = holdfast.NotificationDisputed
	}
	m.addEffect(effectRecord{
		Kind:   holdfast.EffectReceipt,
		Order:  order,
		Event:  e.index,
		Reason: reason,
		State:  holdfast.EffectPending,
	})
	return holdfast.OK
}

// mailReasons maps each order state to the email that is sent for it.
var mailReasons = map[holdfast.OrderState]holdfast.NotificationReason{
	holdfast.OrderCapturing: holdfast.NotificationPaid,
	holdfast.OrderPaid:      holdfast.NotificationPaid,
	holdfast.OrderUnpaid:    holdfast.NotificationUnpaid,
	holdfast.OrderRefunded:  holdfast.NotificationRefunded,
	holdfast.OrderCancelled: holdfast.NotificationCancelled,
}
