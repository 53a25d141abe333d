package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

// This file handles the orders of an event that is cancelled or postponed: it refunds them, or tells their buyers.

// startOrderSweep checks whether the event's new spec cancels or postpones it. If so, it starts a
// gradual pass over all orders that notifies their buyers and, for a cancellation, refunds them.
func (m *Machine) startOrderSweep(e *event, old *eventspec.Spec) {
	switch {
	case old.Status == eventspec.StatusCancelled:
		return
	case e.spec.Status == eventspec.StatusCancelled:
		m.setSaleState(e, holdfast.SaleClosed)
		for unit := range holdfast.SeatIndex(e.units.Len()) {
			if s := e.units.State(unit); s == holdfast.Held || s == holdfast.Paying {
				// The event is cancelled, so end the hold even if its buyer is paying. A payment that completes later
				// is refunded.
				m.endHold(e.units.Owner(unit), holdfast.HoldReleased)
			}
		}
	case e.spec.Postponed == old.Postponed:
		return
	}
	e.orderSweep = orderSweep{}
	if e.isCancelledOrPostponed() && e.orderCount > 0 {
		e.orderSweep, m.orderSweepRunning = orderSweep{1, uint32(m.state.orders.Slots()) + 1}, true
	}
}

// isCancelledOrPostponed reports whether the event was cancelled or postponed. Only for such an event do snapshots
// include e.orderSweep, the progress of notifying and refunding its buyers.
func (e *event) isCancelledOrPostponed() bool {
	return e.spec.Status == eventspec.StatusCancelled || e.spec.Postponed.FromMs != 0
}

// orderSweepMayContinue reports whether more buyers can be notified of the event's cancellation or postponement now.
// This work pauses while the event has too many due effects in the outbox. It never pauses for an event without a
// payment provider, because there may be no worker that executes such an event's effects.
func (e *event) orderSweepMayContinue() bool {
	return e.orderSweep.running() && (e.dueEffectCount < orderSweepBacklogMax || !e.paymentRules.Enabled())
}

// continueOrderSweeps processes the next batch of orders of cancelled or postponed events. It notifies the buyers
// and, if the event is cancelled, refunds them.
func (m *Machine) continueOrderSweeps() {
	if !m.orderSweepRunning {
		return
	}
	m.orderSweepRunning = false
	changed, scanned := 0, 0
	for _, e := range m.state.events {
		for a := &e.orderSweep; e.orderSweepMayContinue() && changed < orderSweepChangesMax && scanned < orderSweepScansMax; a.next++ {
			if scanned++; m.state.orders.Has(a.next) && m.notifyOrRefund(e, a.next) {
				changed++
			}
		}
		m.orderSweepRunning = m.orderSweepRunning || e.orderSweep.running()
	}
}

// notifyOrRefund notifies one order's buyer of the postponement or cancellation, and refunds the order if the event is
// cancelled. It returns false if the order has no valid tickets for the event.
func (m *Machine) notifyOrRefund(e *event, order uint32) bool {
	o := *m.state.orders.At(order)
	h := m.state.holds.At(o.Hold)
	switch {
	case h.Event != e.index || m.unrefundedUnits(&o) == 0:
		return false
	case e.spec.Status != eventspec.StatusCancelled:
		m.notify(order, holdfast.NotificationPostponed)
		return true
	}
	// Record the refund even if the payment is disputed. In that case the refund waits for the bank's decision, and is
	// not paid out if a chargeback returns the money.
	m.refundWholeOrder(order, false)
	m.notify(order, holdfast.NotificationEventCancelled)
	return true
}

// returnOrder refunds an order for a postponed event, at the request of a buyer who cannot attend on the new date.
// Orders not paid through the provider, such as invoiced ones, must be refunded by the organizer instead.
func (m *Machine) returnOrder(c *command.ReturnOrder) holdfast.Outcome {
	e, slot, outcome := m.findOrder(c.Event, c.Order)
	if outcome != holdfast.OK {
		return outcome
	}
	o := m.state.orders.At(m.state.holds.At(slot).Order)
	switch {
	case m.unrefundedUnits(o) == 0:
		return holdfast.OK
	case m.state.wallMs >= e.spec.Postponed.RefundUntilMs, o.Payment == 0 && m.state.detailsOf(o).RemainingMinor > 0:
		return holdfast.ReturnNotAllowed
	case o.Payment != 0 && m.state.payments.At(o.Payment).Dispute == holdfast.DisputeOpened:
		return holdfast.OrderDisputed
	}
	m.refundWholeOrder(m.state.holds.At(slot).Order, true)
	return holdfast.OK
}
