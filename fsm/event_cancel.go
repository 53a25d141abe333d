package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file cancels an event, or the coming dates of a show. order_sweep.go then refunds their orders.

func init() { handleChange((*Machine).cancelEvent) }

func (e *event) isCancelled() bool { return e.spec.Status == eventspec.StatusCancelled }

// datesToCancel returns e and, with allDates, the other published dates of its show that have not started.
func (s *state) datesToCancel(e *event, allDates bool) []*event {
	return slices.DeleteFunc(s.showOf(e), func(date *event) bool {
		starts := date.spec.Details.Starts
		hasStarted := date.Life.Over || starts.IsSet() && starts.UnixMs <= s.wallMs
		isComing := date.isPublished() && !date.isCancelled() && !hasStarted
		return date != e && !(allDates && isComing)
	})
}

// cancelEvent cancels all its dates for good, or none.
func (m *Machine) cancelEvent(e *event, c *command.CancelEvent) holdfast.Outcome {
	dates := slices.DeleteFunc(m.state.datesToCancel(e, c.AllDates), (*event).isCancelled)
	played := m.state.checkCancellation(e)
	switch {
	case len(dates) == 0:
		return holdfast.OK
	case played != nil:
		return e.refuse(c, played)
	case e.spec.Vouchers.Enabled:
		return e.refuse(c, conflict("status", "a voucher shop cannot be cancelled, because its vouchers stay valid: pause its sale"))
	case e.spec.Status == eventspec.StatusDraft:
		return e.refuse(c, conflict("status", "the event is a draft that buyers have not seen: delete it instead"))
	case c.AllDates && e.spec.IsOver(m.state.wallMs):
		return e.refuse(c, conflict("all-dates", "this date is over, and would be refunded too: name a coming date of the show"))
	case !c.Confirm && slices.ContainsFunc(dates, m.state.hasHolders):
		text := "all their orders are refunded"
		if e.scans.Len() > 0 {
			text += ", including checked-in tickets"
		}
		if len(e.seasons) > 0 {
			text += ", and season tickets get their shares back"
		}
		return e.refuse(c, needsConfirmation([]view.Impact{{Field: "status", Text: text}}))
	}

	m.cancelLinksOfTicketHolders(dates)
	for _, date := range dates {
		if c.CreditDays > 0 && !date.spec.Vouchers.Enabled {
			date.Life.CreditChoiceUntilMs = m.state.wallMs + int64(c.CreditDays)*24*3_600_000
		}
		m.cancelDate(date, c.Text)
	}
	return holdfast.OK
}

func (m *Machine) cancelDate(e *event, text string) {
	next := *e.spec
	next.Status = eventspec.StatusCancelled
	m.tellWaitlistOfCancellation(e)
	m.takeBackBallotOffers(e)
	m.setSpec(e, &next)
	if e.Life.Over {
		e.Life.SaleAtEnd = holdfast.SaleClosed
	}
	m.closeAndEndHolds(e, holdfast.HoldReleased)
	e.orderSweeps = orderSweeps{}
	e.finishMessage()
	e.Notices.CancellationText = text
	e.Life.CancelledMs = m.state.wallMs
	e.Deductions = nil // they were the costs of a date that takes place
	m.startOrderSweep(e, holdfast.NotificationEventCancelled, m.nextOrderSlot())
	m.announce(e)
}
