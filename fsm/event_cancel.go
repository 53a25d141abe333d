package fsm

import (
	"math/bits"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file cancels an event, and refunds the orders of an event that is cancelled or postponed.

// cancelEvent cancels the event for good. An order sweep then refunds its orders.
func (m *Machine) cancelEvent(e *event, c *command.CancelEvent) holdfast.Outcome {
	switch {
	case e.spec.Status == eventspec.StatusCancelled:
		return holdfast.OK
	case e.spec.Status == eventspec.StatusDraft:
		return e.refuse(c, conflict("status", "the event is a draft that buyers have not seen: delete it instead"))
	case len(e.orders) > 0 && !c.Confirm:
		text := "all their orders are refunded"
		if e.scans.Len() > 0 {
			text += ", including checked-in tickets"
		}
		return e.refuse(c, needsConfirmation([]view.Impact{{Field: "status", Text: text}}))
	}

	next := *e.spec
	next.Status = eventspec.StatusCancelled
	m.takeBackBallotOffers(e)
	m.setSpec(e, &next)
	if e.Life.Over {
		e.Life.SaleAtEnd = holdfast.SaleClosed
	}
	m.closeAndEndHolds(e, holdfast.HoldReleased)
	e.orderSweeps = orderSweeps{}
	e.finishMessage()
	e.Notices.CancellationText = c.Text
	e.Life.CancelledMs = m.state.wallMs
	m.startOrderSweep(e, holdfast.NotificationEventCancelled, m.nextOrderSlot())
	m.announce(e)
	return holdfast.OK
}

// notifyOrRefund notifies one order's buyer of a change of the event, and refunds the order if the event or
// its group is cancelled. It returns false if the order has no valid tickets for the event.
func (m *Machine) notifyOrRefund(e *event, order orderSlot, reason holdfast.NotificationReason) bool {
	o := *m.state.orders.At(order)
	h := m.state.holds.At(o.Hold)
	switch {
	case h.Event != e.index || m.state.openTickets(&o) == 0:
		return false
	case reason == holdfast.NotificationBanned:
		return m.cancelIfBanned(e, order)
	case reason == holdfast.NotificationMessage:
		m.emailMessage(e, order)
		return true
	case reason != holdfast.NotificationEventCancelled:
		m.record(order, changeOfEvent(reason).of(0, 0))
		return true
	}
	// Record the refund even if the payment is disputed. In that case the refund waits for the bank's decision, and is
	// not paid out if a chargeback returns the money.
	m.refundInFull(order, m.state.openTickets(&o), false)
	m.record(order, changeOfEvent(reason).of(0, 0))
	return true
}

// Affected counts the orders of an event, which must exist, that notifyOrRefund would reach now.
func (sv *StateView) Affected(id holdfast.EventID) (a holdfast.Affected) {
	s := &sv.state
	e := sv.event(id)
	holders := map[holdfast.EmailHash]bool{}
	for slot, o := range s.ordersOf(e) {
		if s.openTickets(o) == 0 {
			continue
		}
		a.Orders++
		used, _ := s.usedTickets(o)
		a.Entered += int64(bits.OnesCount64(uint64(used & s.openTickets(o))))
		if a.Emails == 0 {
			a.Example = s.holds.At(o.Hold).ID.Order()
		}
		if s.detailsOf(o).EmailHash != (holdfast.EmailHash{}) {
			a.Emails++
		}
		for address := range s.holdersOf(o) {
			holders[address] = true
		}
		plan := s.planRefund(slot, s.openTickets(o), 0, false)
		plan.payOut(s, s.fundsOf(o), payoutChoice{})
		for _, r := range plan.refunds {
			if r.waitsForStaff() {
				a.ManualMinor += r.AmountMinor
			} else {
				a.RefundMinor += r.AmountMinor
			}
		}
	}
	a.Holders = int64(len(holders))
	return a
}

// returnOrder refunds an order for a postponed event, at the request of a buyer who cannot attend on the new date.
// Orders not paid through the provider, such as invoiced ones, must be refunded by the organizer instead. Tickets that
// friends hold, and those that were used at a door, stay valid.
func (m *Machine) returnOrder(c *command.ReturnOrder) holdfast.Outcome {
	_, slot, outcome := m.findOrder(c.Event, c.Order)
	if outcome != holdfast.OK {
		return outcome
	}
	order := m.state.holds.At(slot).Order
	o := m.state.orders.At(order)
	tickets := m.state.returnableTickets(order)
	switch {
	case m.state.openTickets(o) == 0:
		return holdfast.OK
	case tickets == 0:
		return holdfast.ReturnNotAllowed
	case m.state.refundsWait(o):
		return holdfast.OrderDisputed
	}
	plan := m.refundInFull(order, tickets, true)
	m.notifyOfRefundWithoutMoney(&plan)
	return holdfast.OK
}
