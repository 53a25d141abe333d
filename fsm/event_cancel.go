package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file cancels an event. order_sweep.go then refunds its orders.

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
