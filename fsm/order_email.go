package fsm

import (
	"math"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file emails an order again, changes its address, and records that the address has failed.

func init() {
	handle((*Machine).emailOrder, nil)
	handle((*Machine).reportBounce, nil)
}

// hasAddress reports whether an order's buyer has given an email address.
func (m *Machine) hasAddress(o *orderRecord) bool {
	return m.state.purchaseOf(o).EmailHash != holdfast.EmailHash{}
}

// emailOrder adds an email about the order's current state to the outbox. If the command has a new email address, the
// address of the purchase is replaced with it, and the previous address gets a notice.
func (m *Machine) emailOrder(c *command.EmailOrder) holdfast.Outcome {
	e, slot, outcome := m.findOrder(c.Event, c.Order)
	if outcome != holdfast.OK {
		return outcome
	}
	order := m.state.holds.At(slot).Order
	o := m.state.orders.At(order)
	if !m.hasAddress(o) && c.EmailHash == (holdfast.EmailHash{}) {
		return holdfast.OrderWithoutEmail
	}

	if old := m.state.purchaseOf(o).EmailHash; c.EmailHash != (holdfast.EmailHash{}) && c.EmailHash != old {
		m.changeBuyersAddress(order, c.EmailHash)
		if old != (holdfast.EmailHash{}) {
			m.addEffect(effectRecord{Kind: holdfast.EffectReceipt, Order: order, Event: e.index,
				Reason: holdfast.NotificationAddressChanged, State: holdfast.EffectPending})
		}
	}
	m.emailAgain(order)
	return holdfast.OK
}

// emailAgain sends one email that describes the purchase of an order as it is now.
func (m *Machine) emailAgain(named orderSlot) {
	s := &m.state
	m.beginEmailRound(named)
	m.addHistory(named, historyRecord{Kind: holdfast.HistoryEmailRequested})
	order := s.orderToEmailAgain(s.ordersOfPurchase(s.orders.At(named)))
	o := s.orders.At(order)
	m.emailBuyer(order, unlisted(s.reasonToEmailAgain(s.eventOf(o), o), 0).of(noTickets, 0))
}

// orderToEmailAgain returns the order whose state matters most to the buyer of a purchase: the oldest with a valid ticket,
// or else with one that may become valid, or else the newest.
func (s *state) orderToEmailAgain(orders []orderSlot) orderSlot {
	for _, order := range orders {
		if s.hasValidTicket(s.orders.At(order)) {
			return order
		}
	}
	for _, order := range orders {
		if !s.openTickets(s.orders.At(order)).isEmpty() {
			return order
		}
	}
	return orders[len(orders)-1]
}

// beginEmailRound clears the mark of a failed email from an order's purchase, and makes the bounces of earlier emails stale.
func (m *Machine) beginEmailRound(order orderSlot) {
	p := m.editPurchase(order)
	p.EmailRound++
	p.EmailFailed = false
	m.purchaseChanged(order)
}

// markEmailFailed records that an order's buyer has not got an email. It reports whether that changes the order.
func (m *Machine) markEmailFailed(order orderSlot) bool {
	if o := m.state.orders.At(order); !m.hasAddress(o) || m.state.purchaseOf(o).EmailFailed {
		return false
	}
	m.editPurchase(order).EmailFailed = true
	m.purchaseChanged(order)
	return true
}

// isEmailToBuyer reports whether an effect is an email to the current address of an order's buyer.
func (x *effectRecord) isEmailToBuyer() bool {
	isAboutOrder := x.Kind == holdfast.EffectReceipt && x.Order != 0
	return isAboutOrder && x.Subject.transfer().IsZero() && x.Reason != holdfast.NotificationAddressChanged
}

// reportBounce marks an order whose email has come back. That can happen before the worker reports the email as sent, so a
// sent email does not clear the mark.
func (m *Machine) reportBounce(c *command.ReportBounce) holdfast.Outcome {
	_, hold, outcome := m.findOrder(c.Event, c.Order)
	if outcome != holdfast.OK {
		return outcome
	}
	order := m.state.holds.At(hold).Order
	if c.Friend != (holdfast.EmailHash{}) {
		m.markAttendeeBounced(order, c.Friend, c.Reason)
		return holdfast.OK
	}
	if m.state.purchaseOf(m.state.orders.At(order)).EmailRound != c.Round {
		return holdfast.OK
	}
	if m.markEmailFailed(order) {
		m.addHistory(order, historyRecord{Kind: holdfast.HistoryEmailBounced, Detail: uint8(c.Reason)})
	}
	return holdfast.OK
}

// changeBuyersAddress gives an order's purchase another address. If it had one, its links and codes end.
func (m *Machine) changeBuyersAddress(order orderSlot, mail holdfast.EmailHash) {
	m.releasePendingChange(order) // its hold may have the old address
	o := m.state.orders.At(order)
	reissues := m.hasAddress(o) && m.state.purchaseOf(o).TicketVersion < math.MaxUint16
	m.setEmailHash(order, mail)
	if reissues {
		m.editPurchase(order).TicketVersion++
	}
	for _, each := range m.state.ordersOfPurchase(m.state.orders.At(order)) {
		var reissued ticketSet
		if reissues {
			reissued = m.reissueTickets(each)
		}
		m.record(each, changeAddress.of(reissued, 0))
	}
}

// reasonToEmailAgain returns the email that describes an order as it is now.
func (s *state) reasonToEmailAgain(e *event, o *orderRecord) holdfast.NotificationReason {
	payment := o.Payment
	if s.isOfBasket(o) {
		payment = s.paymentOf(s.purchaseOf(o).First)
	}
	switch {
	case e.spec.Status == eventspec.StatusCancelled:
		return holdfast.NotificationEventCancelled
	case payment != 0 && s.payments.At(payment).hasDispute(holdfast.DisputeLost):
		return holdfast.NotificationDisputeLost
	case s.isDisputed(o):
		return holdfast.NotificationDisputed
	case o.State == holdfast.OrderPaid && s.invoiceDue(o, new(s.detailsOf(o))) > 0:
		return holdfast.NotificationInvoiced
	}
	return emailReasons[o.State]
}

// emailReasons maps each order state to the email that is sent for it.
var emailReasons = map[holdfast.OrderState]holdfast.NotificationReason{
	holdfast.OrderCapturing: holdfast.NotificationPaid,
	holdfast.OrderPaid:      holdfast.NotificationPaid,
	holdfast.OrderUnpaid:    holdfast.NotificationUnpaid,
	holdfast.OrderRefunded:  holdfast.NotificationRefunded,
	holdfast.OrderCancelled: holdfast.NotificationCancelled,
}
