package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file works through all orders of an event after a change: it notifies their buyers, and refunds them if the
// event is cancelled. It handles a few orders in each log entry, and continues even if the organizer's client exits
// (docs/internals/design.md). It handles all orders of a purchase when it reaches the first, so that their buyer gets one email.

const (
	orderSweepChangesMax = 256    // orders changed per log entry
	orderSweepScansMax   = 16_384 // orders scanned per log entry, including those of other events
	// An order sweep, which notifies or refunds all buyers of an event, pauses while the event has orderSweepBacklogMax
	// effects due in the outbox. Without this limit, the refunds and emails of other events could be delayed for hours.
	orderSweepBacklogMax = 1024
)

// An orderSweep tracks a pass over the orders of an event. The pass takes many log entries. The orders still to be
// handled are those in the slot range [next, end).
type orderSweep struct{ next, end orderSlot }

func (a orderSweep) running() bool { return a.next < a.end }

// sweepReasons lists what an event's sweeps tell the buyers, in the order in which they run.
var sweepReasons = [...]holdfast.NotificationReason{holdfast.NotificationEventCancelled, holdfast.NotificationPostponed,
	holdfast.NotificationVenueChanged, holdfast.NotificationEventChanged, holdfast.NotificationBanned,
	holdfast.NotificationBanLifted, holdfast.NotificationMessage}

// orderSweeps has a sweep for each of sweepReasons.
type orderSweeps [len(sweepReasons)]orderSweep

func (all *orderSweeps) running() bool { return slices.ContainsFunc(all[:], orderSweep.running) }

// refunding reports whether a sweep is running that refunds orders.
func (all *orderSweeps) refunding() bool {
	cancelled := slices.Index(sweepReasons[:], holdfast.NotificationEventCancelled)
	banned := slices.Index(sweepReasons[:], holdfast.NotificationBanned)
	return all[cancelled].running() || all[banned].running()
}

// possibleSweeps returns the sweeps that a snapshot stores. Only an event with messages can have the last one.
func (e *event) possibleSweeps() []orderSweep {
	if len(e.Notices.Messages) == 0 {
		return e.orderSweeps[:len(e.orderSweeps)-1]
	}
	return e.orderSweeps[:]
}

// await reports whether a sweep has yet to reach an order.
func (all *orderSweeps) await(order orderSlot) bool {
	return slices.ContainsFunc(all[:], func(a orderSweep) bool { return a.next <= order && order < a.end })
}

// nextOrderSlot returns the slot in state.orders that the next order will get.
func (m *Machine) nextOrderSlot() orderSlot { return m.state.orders.Last() + 1 }

// startOrderSweep begins a pass over the event's orders before the slot end. It replaces a pass with the same reason.
func (m *Machine) startOrderSweep(e *event, reason holdfast.NotificationReason, end orderSlot) {
	if m.state.hasHolders(e) {
		e.orderSweeps[slices.Index(sweepReasons[:], reason)] = orderSweep{1, end}
		m.orderSweepRunning = true
	}
}

// orderSweepMayContinue reports whether more buyers can be notified of a change of the event now.
// This work pauses while the event has too many due effects in the outbox. It never pauses for an event without a
// payment provider, because there may be no worker that executes such an event's effects.
func (m *Machine) orderSweepMayContinue(e *event) bool {
	if !e.orderSweeps.running() {
		return false
	}
	backlog := e.dueEffectCount
	emails := e.dueEmailCount
	for _, link := range e.seasons { // a game's sweep adds effects to them too
		backlog += m.state.events[link.season].dueEffectCount
		emails += m.state.events[link.season].dueEmailCount
	}
	if e.orderSweeps.refunding() { // refunds must not wait for a slow email server
		backlog -= emails
	}
	return backlog < m.state.limits.OrderSweepBacklogMax || !e.paymentRules.Enabled()
}

// A dateSweep is a running sweep with its date and its reason.
type dateSweep struct {
	*orderSweep
	date   *event
	reason holdfast.NotificationReason
}

// sharesEmailWith reports whether one command can start both sweeps: an edit, a decision or a cancellation for all dates
// of a show, or the correction of one date's postponement.
func (lead dateSweep) sharesEmailWith(other dateSweep) bool {
	isEdit := other.reason == holdfast.NotificationVenueChanged || other.reason == holdfast.NotificationEventChanged
	switch lead.reason {
	case holdfast.NotificationEventCancelled: // an email has one text of the organizer
		return other.reason == lead.reason && other.date.Notices.CancellationText == lead.date.Notices.CancellationText
	case holdfast.NotificationPostponed:
		return isEdit && other.date == lead.date
	case holdfast.NotificationVenueChanged, holdfast.NotificationEventChanged:
		return isEdit
	case holdfast.NotificationBanned: // the orders of a cancelled date are refunded by its own sweep
		return other.reason == lead.reason && other.date.spec.Status != eventspec.StatusCancelled
	case holdfast.NotificationBanLifted:
		return other.reason == lead.reason
	}
	return false
}

// sweepsInStep returns a sweep, and those that share its emails and have come as far. They advance together.
func (s *state) sweepsInStep(lead dateSweep) []dateSweep {
	group := []dateSweep{lead}
	for _, date := range s.showOf(lead.date) {
		for i, reason := range sweepReasons {
			other := dateSweep{&date.orderSweeps[i], date, reason}
			isInStep := other != lead && other.running() && other.next == lead.next
			if isInStep && lead.sharesEmailWith(other) {
				group = append(group, other)
			}
		}
	}
	return group
}

// sweepBudget is the number of orders that the sweeps may still change and scan in the current log entry.
type sweepBudget struct{ changes, scans int }

func (b *sweepBudget) remains() bool { return b.changes > 0 && b.scans > 0 }

// continueOrderSweeps processes the next batch of orders of all running sweeps.
func (m *Machine) continueOrderSweeps() {
	if !m.orderSweepRunning {
		return
	}
	m.finishRetiring()
	budget := sweepBudget{changes: m.state.limits.OrderSweepChangesMax, scans: m.state.limits.OrderSweepScansMax}
	for e := range m.state.eachEvent {
		for i, reason := range sweepReasons {
			if lead := (dateSweep{&e.orderSweeps[i], e, reason}); lead.running() && budget.remains() {
				m.advanceSweeps(m.state.sweepsInStep(lead), &budget)
			}
		}
		e.finishMessage()
	}
	m.orderSweepRunning = m.state.hasEventThat(func(e *event) bool { return e.orderSweeps.running() })
}

// advanceSweeps runs sweeps that are in step until they end, one must pause, or the budget is used up.
func (m *Machine) advanceSweeps(group []dateSweep, budget *sweepBudget) {
	mustPause := func(a dateSweep) bool { return !m.orderSweepMayContinue(a.date) }
	for len(group) > 0 && budget.remains() && !slices.ContainsFunc(group, mustPause) {
		budget.scans -= len(group)
		order := group[0].next
		if m.state.orders.Has(order) {
			budget.changes -= m.sweepPurchase(group, order)
		}
		next := cmp.Or(orderSlot(container.SlotsOf(&m.state.orders).After(uint32(order))), m.nextOrderSlot()) // past any gap
		for _, a := range group {
			a.next = min(max(next, order+1), a.end)
		}
		group = slices.DeleteFunc(group, func(a dateSweep) bool { return !a.running() })
	}
}

// sweepPurchase applies sweeps to the purchase that begins with an order, if any, as one action. It returns the number of changes.
func (m *Machine) sweepPurchase(group []dateSweep, first orderSlot) (changes int) {
	s := &m.state
	o := s.orders.At(first)
	e := group[0].date
	isInShow := s.eventOf(o) == e || slices.Contains(e.otherDates, s.eventOf(o).index)
	if !isInShow || s.purchaseOf(o).First != first {
		return 0
	}
	m.beginAction()
	for _, order := range s.ordersOfPurchase(o) {
		date := s.eventOf(s.orders.At(order))
		for _, a := range group {
			switch {
			case order >= a.end:
			case a.date == date && m.notifyOrRefund(date, order, a.reason), a.date != date && m.sweepSeasonOrder(a.date, order, a.reason):
				changes++
			}
		}
	}
	return changes
}

// notifyOrRefund notifies one order's buyer of a change of the event, and refunds the order if the event or
// its group is cancelled. It returns false if the change does not concern the order.
func (m *Machine) notifyOrRefund(e *event, order orderSlot, reason holdfast.NotificationReason) bool {
	o := *m.state.orders.At(order)
	switch {
	case reason == holdfast.NotificationBanLifted:
		return m.announceLiftedBan(e, order)
	case m.state.openTickets(&o).isEmpty() && reason == holdfast.NotificationEventCancelled:
		plans := m.returnDonation(order)
		for i := range plans {
			m.notifyOfRefundWithoutMoney(&plans[i])
		}
		return len(plans) > 0
	case m.state.openTickets(&o).isEmpty():
		return false
	case reason == holdfast.NotificationBanned:
		return m.cancelIfBanned(e, order)
	case reason == holdfast.NotificationMessage:
		m.emailMessage(e, order, everyTicket)
		return true
	case reason != holdfast.NotificationEventCancelled:
		m.record(order, changeOfEvent(reason).of(noTickets, 0))
		return true
	}
	// Record the refund even if the payment is disputed. In that case the refund waits for the bank's decision, and is
	// not paid out if a chargeback returns the money.
	m.refundInFull(order, m.state.openTickets(&o), false)
	m.returnDonation(order)
	m.record(order, changeOfEvent(reason).of(noTickets, 0))
	return true
}

// Affected counts the orders of an event, which must exist, that notifyOrRefund would reach now. allDates is as in
// command.CancelEvent.
func (sv *StateView) Affected(id holdfast.EventID, allDates bool) (a holdfast.Affected) {
	s := &sv.state
	var orders []orderSlot
	dates := s.datesToCancel(sv.event(id), allDates)
	for _, date := range dates {
		a.Dates = append(a.Dates, date.id)
		for slot := range s.ordersOf(date) {
			orders = append(orders, slot)
		}
	}
	holders := map[holdfast.EmailHash]bool{}
	buyers := map[purchaseSlot]bool{}
	var refunds refundForecast
	for _, slot := range orders {
		o := s.orders.At(slot)
		if s.openTickets(o).isEmpty() {
			continue
		}
		a.Orders++
		used, _ := s.usedTickets(o)
		a.Entered += int64(used.among(s.openTickets(o)).count())
		if len(buyers) == 0 {
			a.Example = s.holds.At(o.Hold).ID.Order()
		}
		if s.purchaseOf(o).EmailHash != (holdfast.EmailHash{}) {
			buyers[o.Purchase] = true
		}
		for address := range s.holdersOf(o) {
			holders[address] = true
		}
		refunds.add(s, o, s.openTickets(o))
	}
	refunds.sums(s, &a)
	s.addDonationsToAffected(&a, orders, &refunds)
	s.addSeasonTicketsToAffected(&a, dates, holders, buyers)
	a.Emails = int64(len(buyers))
	a.Holders = int64(len(holders))
	return a
}
