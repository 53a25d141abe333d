package refmodel

import (
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the steps of an event's life: see docs/reference/rules.md. description.go has the rules for PutEvent.

// modelPostponement says which orders were bought for an earlier date, and until when they can be returned.
type modelPostponement struct {
	orders        int // how many the event had
	atMs, untilMs int64
}

func (e *modelEvent) isCancelled() bool { return e.spec.Status == eventspec.StatusCancelled }
func (e *modelEvent) isDeleted() bool   { return e.spec.Status == eventspec.StatusDeleted }

// isVisible reports whether visitors can see the event.
func (e *modelEvent) isVisible() bool {
	s := &e.spec
	sale := e.sale
	if e.over {
		sale = e.saleAtEnd
	}
	if s.Status != eventspec.StatusUnset {
		return s.Status == eventspec.StatusPublished || e.isCancelled()
	}
	return sale != holdfast.SaleDraft || len(s.Phases) > 0
}

func (m *model) isOver(e *modelEvent) bool {
	d := e.spec.Details
	if d.Ends.IsSet() {
		return d.Ends.UnixMs <= m.wallMs
	}
	return d.Starts.IsSet() && d.Starts.UnixMs+dayMs <= m.wallMs
}

// followEnd closes the sale when the event is over, and restores it if the end moves into the future.
func (m *model) followEnd(e *modelEvent) {
	switch over := e.isVisible() && m.isOver(e); {
	case over && !e.over:
		e.over = true
		e.saleAtEnd = e.sale
		m.endSale(e, holdfast.HoldExpired)
	case !over && e.over:
		e.over = false
		if e.saleAtEnd != holdfast.SaleClosed {
			m.changeSale(e, e.saleAtEnd)
		}
	}
}

// endSale closes the sale and ends all holds, in the order of their seats.
func (m *model) endSale(e *modelEvent, reason holdfast.Outcome) {
	m.changeSale(e, holdfast.SaleClosed)
	for u := range e.units {
		switch h := e.units[u].hold; {
		case h == nil:
		case h.order == nil:
			m.endHold(h, reason)
		case h.order.state == holdfast.OrderUnpaid && reason == holdfast.HoldExpired:
			m.abandonAttempt(h)
		}
	}
	withoutSeats := filter(m.holdsIn(e), func(h *modelHold) bool { return h.order == nil })
	slices.SortFunc(withoutSeats, func(a, b *modelHold) int { return slices.Compare(a.id[:], b.id[:]) })
	for _, h := range withoutSeats {
		m.endHold(h, reason)
	}
}

// publishDraft publishes a draft whose sale opens.
func (e *modelEvent) publishDraft() {
	if e.spec.Status == eventspec.StatusDraft {
		e.spec.Status = eventspec.StatusPublished
		e.version++
	}
}

// essentials reports for each thing that buyers must know whether the description has it.
func essentials(s *eventspec.Spec) []bool {
	return []bool{s.Title != "", s.Details.Venue.Name != "", s.TimeZone.Name != "", s.Details.Starts.IsSet()}
}

func (m *model) publishEvent(e *modelEvent, _ *command.PublishEvent) holdfast.Outcome {
	switch {
	case e.spec.Status == eventspec.StatusPublished:
		return holdfast.OK
	case e.isCancelled():
		return holdfast.EventConflict
	case slices.Contains(essentials(&e.spec), false), m.isOver(e):
		return holdfast.EventInvalid
	}
	e.spec.Status = eventspec.StatusPublished
	m.specChanged(e)
	return holdfast.OK
}

func (m *model) postponeEvent(e *modelEvent, c *command.PostponeEvent) holdfast.Outcome {
	next := e.spec
	old := e.spec.Details
	until := c.RefundUntilMs
	next.Details.Doors = c.Doors
	next.Details.Starts = c.Starts
	next.Details.Ends = c.Ends
	next.Days = c.ApplyTo(e.spec.Days)
	sameStart := c.Starts == old.Starts
	sameDeadline := until == e.spec.Postponed.RefundUntilMs
	times := filter([]int64{c.Doors.UnixMs, c.Starts.UnixMs, c.Ends.UnixMs}, func(ms int64) bool { return ms != 0 })
	switch {
	case e.spec.Status == eventspec.StatusDraft, e.isCancelled():
		return holdfast.EventConflict
	case len(e.postponements) > 0 && sameStart && sameDeadline && c.Doors == old.Doors && c.Ends == old.Ends:
		return holdfast.OK
	case c.ExpectedVersion != 0 && c.ExpectedVersion != e.version:
		return holdfast.EventChanged
	case !old.Starts.IsSet(), c.Starts.UnixMs <= m.wallMs, sameStart && len(e.postponements) == 0,
		old.Doors.IsSet() && !c.Doors.IsSet(), old.Ends.IsSet() && !c.Ends.IsSet(),
		until != 0 && (until <= m.wallMs || until > c.Starts.UnixMs), !slices.IsSorted(times),
		len(next.Days) > 0 && next.Validate() != nil:
		return holdfast.EventInvalid
	case len(e.orders) > 0 && !c.Confirm:
		return holdfast.ConfirmationRequired
	}
	p := modelPostponement{len(e.orders), m.wallMs, until}
	if sameStart { // a correction of the latest postponement
		latest := e.postponements[len(e.postponements)-1]
		p.orders = latest.orders
		p.atMs = latest.atMs
	} else {
		m.cancelBankTransfers(e)
		if next.Postponed.FirstMs == 0 {
			next.Postponed.FirstMs = next.Postponed.FromMs
		}
		next.Postponed.FromMs = old.Starts.UnixMs
		if times[0] > m.wallMs+dayMs/4 {
			m.sendGuestsHome(e)
		}
	}
	next.Postponed.RefundUntilMs = until
	e.postponements = append(filter(e.postponements, func(p modelPostponement) bool { return p.untilMs > m.wallMs }), p)
	e.spec = next
	m.touchRecord(e)
	m.specChanged(e)
	return holdfast.OK
}

// returnUntilMs returns until when the order can be returned because of a postponement, or 0.
func (h *modelHold) returnUntilMs() (until int64) {
	e := h.event
	for _, p := range e.postponements {
		if h.isBoughtBefore(p) {
			until = max(until, p.untilMs)
		}
	}
	return min(until, e.spec.Details.Starts.UnixMs)
}

func (h *modelHold) isBoughtBefore(p modelPostponement) bool {
	payment := h.order.payment
	return slices.Index(h.event.orders, h) < p.orders || payment != nil && payment.startedMs < p.atMs
}

func (m *model) returnOrder(e *modelEvent, c *command.ReturnOrder) holdfast.Outcome {
	h := m.findOrder(e, c.Order)
	if h == nil {
		return holdfast.OrderUnknown
	}
	switch {
	case len(h.order.openTickets()) == 0:
		return holdfast.OK
	case len(m.returnable(h)) == 0:
		return holdfast.ReturnNotAllowed
	case h.refundsWait():
		return holdfast.OrderDisputed
	}
	for _, other := range h.order.orders {
		if other.event == e && len(m.returnable(other)) > 0 && !other.refundsWait() {
			m.refundTickets(other, refundTerms{tickets: m.returnable(other), most: math.MaxInt64, returnsSeats: true})
		}
	}
	return holdfast.OK
}

func (m *model) changeVenue(e *modelEvent, c *command.ChangeVenue) holdfast.Outcome {
	next := e.spec
	next.Details.Venue = c.Venue
	switch {
	case e.isCancelled():
		return holdfast.EventConflict
	case c.Venue == e.spec.Details.Venue:
		return holdfast.OK

	}
	e.spec = next
	if e.overrides != nil {
		e.overrides.Venue = c.Venue
	}
	m.touchRecord(e)
	m.specChanged(e)
	return holdfast.OK
}

// withComingDates returns an event, and the other published dates of its show that have not started.
func (m *model) withComingDates(e *modelEvent) []*modelEvent {
	return append([]*modelEvent{e}, filter(m.datesOf(e), func(date *modelEvent) bool {
		starts := date.spec.Details.Starts
		isComing := !date.over && !date.isCancelled() && (!starts.IsSet() || m.wallMs < starts.UnixMs)
		return date != e && date.isVisible() && isComing
	})...)
}

func (m *model) cancelEvent(e *modelEvent, c *command.CancelEvent) holdfast.Outcome {
	dates := []*modelEvent{e}
	if c.AllDates {
		dates = m.withComingDates(e)
	}
	if e.isCancelled() {
		dates = dates[1:]
	}
	switch {
	case len(dates) == 0:
		return holdfast.OK
	case e.spec.Status == eventspec.StatusDraft, c.AllDates && m.isOver(e):
		return holdfast.EventConflict
	case !c.Confirm && slices.ContainsFunc(dates, func(date *modelEvent) bool { return len(date.orders) > 0 }):
		return holdfast.ConfirmationRequired
	}
	for _, date := range dates {
		date.spec.Status = eventspec.StatusCancelled
		date.cancelText = c.Text
		date.cancelledMs = m.wallMs
		date.saleAtEnd = holdfast.SaleClosed
		m.endSale(date, holdfast.HoldReleased)
		clear(date.toSweep)
		date.toSweep[holdfast.NotificationEventCancelled] = len(date.orders)
		m.specChanged(date)
	}
	return holdfast.OK
}

func (m *model) deleteEvent(e *modelEvent, _ *command.DeleteEvent) holdfast.Outcome {
	switch {
	case e.isDeleted():
		return holdfast.OK
	case !m.isUnused(e) || e.isVisible():
		return holdfast.EventConflict
	}
	m.touchRecord(e)
	e.overrides = nil
	clear(e.decisions)
	e.pool = nil
	e.setAside = nil
	next := e.spec.Deleted()
	e.codes, _ = e.codesAfter(&next, true)
	e.sale = holdfast.SaleClosed
	e.units = nil
	e.rows = nil
	e.setSpec(next)
	m.specChanged(e)
	return holdfast.OK
}

// sweepOrders refunds the orders of a cancelled event, and of cancelled groups. It does so for all such dates at once.
func (m *model) sweepOrders(e *modelEvent) {
	if len(e.toSweep) == 0 {
		return
	}
	show := m.datesOf(e)
	withSameText := filter(show, func(date *modelEvent) bool { return date.cancelText == e.cancelText })
	m.sweep(e, withSameText, holdfast.NotificationEventCancelled, func(h *modelHold) {
		if len(h.order.openTickets()) > 0 {
			m.refundTickets(h, refundTerms{tickets: h.order.openTickets(), most: math.MaxInt64})
		}
		m.returnDonation(h.order.modelPurchase)
	})
	m.sweep(e, show, holdfast.NotificationBanned, m.cancelIfBanned)
	clear(e.toSweep)
}

// sweep visits the orders of some dates purchase by purchase, if the event has any to sweep for this reason.
func (m *model) sweep(e *modelEvent, dates []*modelEvent, reason holdfast.NotificationReason, visit func(*modelHold)) {
	if e.toSweep[reason] == 0 {
		return
	}
	for _, h := range slices.Concat(m.purchasesInShow(e)...) {
		if slices.Contains(dates, h.event) && slices.Contains(h.event.orders[:h.event.toSweep[reason]], h) {
			visit(h)
		}
	}
	for _, date := range dates {
		delete(date.toSweep, reason)
	}
}

// purchasesInShow returns the orders of each purchase. Both are sorted by age.
func (m *model) purchasesInShow(e *modelEvent) (all [][]*modelHold) {
	byAge := func(a, b *modelHold) int { return a.order.numberInShow - b.order.numberInShow }
	for _, h := range slices.SortedFunc(slices.Values(m.ordersInShow(e)), byAge) {
		if orders := h.order.orders; orders[0] == h {
			all = append(all, orders)
		}
	}
	return all
}

// returnable returns the tickets that the buyer can return because of a postponement.
func (m *model) returnable(h *modelHold) []*modelTicket {
	return filter(h.order.openTickets(), func(t *modelTicket) bool {
		return t.Holder.IsZero() && t.Door == "" && m.wallMs < h.returnUntilMs() && h.refundsOnline()
	})
}
