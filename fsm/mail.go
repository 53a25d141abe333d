package fsm

import (
	"math"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file mails an order again, and changes its address.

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
		m.changeBuyersAddress(e, order, c.MailHash)
	}
	m.addHistory(order, historyRecord{Kind: holdfast.HistoryMailRequested})
	reason := m.state.reasonToMailAgain(e, m.state.orders.At(order))
	m.addEffect(effectRecord{
		Kind:   holdfast.EffectReceipt,
		Order:  order,
		Event:  e.index,
		Reason: reason,
		State:  holdfast.EffectPending,
	})
	return holdfast.OK
}

// changeBuyersAddress gives an order another address. If it had one, its links and codes end, and that address is told.
func (m *Machine) changeBuyersAddress(e *event, order uint32, mail holdfast.MailHash) {
	corrected := m.hasAddress(m.state.orders.At(order))
	m.setMailHash(order, mail)
	var reissued ticketSet
	if details := m.editDetails(order); corrected && details.TicketVersion < math.MaxUint16 {
		details.TicketVersion++
		reissued = m.reissueTickets(order)
	}
	m.record(order, changeAddress.of(reissued, 0))
	if corrected {
		m.addEffect(effectRecord{Kind: holdfast.EffectReceipt, Order: order, Event: e.index,
			Reason: holdfast.NotificationAddressChanged, State: holdfast.EffectPending})
	}
}

// reasonToMailAgain returns the mail that describes an order as it is now.
func (s *state) reasonToMailAgain(e *event, o *orderRecord) holdfast.NotificationReason {
	switch {
	case e.spec.Status == eventspec.StatusCancelled:
		return holdfast.NotificationEventCancelled
	case o.Payment != 0 && s.payments.At(o.Payment).hasDispute(holdfast.DisputeLost):
		return holdfast.NotificationDisputeLost
	case s.isDisputed(o):
		return holdfast.NotificationDisputed
	case o.State == holdfast.OrderPaid && s.detailsOf(o).InvoiceOpen:
		return holdfast.NotificationInvoiced
	}
	return mailReasons[o.State]
}

// mailReasons maps each order state to the email that is sent for it.
var mailReasons = map[holdfast.OrderState]holdfast.NotificationReason{
	holdfast.OrderCapturing: holdfast.NotificationPaid,
	holdfast.OrderPaid:      holdfast.NotificationPaid,
	holdfast.OrderUnpaid:    holdfast.NotificationUnpaid,
	holdfast.OrderRefunded:  holdfast.NotificationRefunded,
	holdfast.OrderCancelled: holdfast.NotificationCancelled,
}
