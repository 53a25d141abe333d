package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file gives an event a new date, and lets buyers return their orders because of that.

func init() {
	handleChange((*Machine).postponeEvent)
	handle((*Machine).returnOrder, nil)
}

// postponementsMax limits the earlier postponements whose deadlines for returns are still running.
const postponementsMax = 32

// delayMsMax is the longest wait for the new doors during which the guests who are inside are taken to stay.
const delayMsMax = 6 * 3_600_000

// A postponement says which orders were bought for an earlier date, and until when they can be returned.
type postponement struct {
	_         struct{}  `cbor:",toarray"`
	OrdersEnd orderSlot // the orders before this slot of state.orders were sold earlier
	AtMs      int64     // wall clock of the command
	UntilMs   int64     // deadline for returns; 0: there are none
}

// A postponementPlan says what a command changes. The command and its preview both use it.
type postponementPlan struct {
	next          eventspec.Spec // with the new times
	corrects      bool           // the start stays
	emptiesHouse  bool           // see emptyHouse
	postponements []postponement // those that matter afterwards; the command's own is the last
}

func (m *Machine) planPostponement(e *event, c *command.PostponeEvent, nowMs int64) (plan postponementPlan) {
	plan.next = *e.spec
	next := &plan.next
	next.Details.Doors = c.Doors
	next.Details.Starts = c.Starts
	next.Details.Ends = c.Ends
	next.Days = c.ApplyTo(e.spec.Days)
	next.ResolveTimes()
	m.keepPastTimes(e, next)
	next.Postponed.RefundUntilMs = c.RefundUntilMs
	plan.corrects = next.Details.Starts.UnixMs == e.spec.Details.Starts.UnixMs
	plan.emptiesHouse = !plan.corrects && cmp.Or(c.Doors.UnixMs, c.Starts.UnixMs)-nowMs > delayMsMax
	latest := postponement{OrdersEnd: m.nextOrderSlot(), AtMs: nowMs, UntilMs: c.RefundUntilMs}
	if n := len(e.Life.Postponements); plan.corrects && n > 0 {
		latest.OrdersEnd = e.Life.Postponements[n-1].OrdersEnd
		latest.AtMs = e.Life.Postponements[n-1].AtMs
	} else {
		next.Postponed.FromMs = e.spec.Details.Starts.UnixMs
		next.Postponed.FromDayOnly = e.spec.Details.Starts.DayOnly
		next.Postponed.FirstMs = cmp.Or(e.spec.Postponed.FirstMs, e.spec.Postponed.FromMs)
	}
	// The new postponement covers the orders of all earlier ones, so only those with a later deadline still matter.
	earlier := slices.DeleteFunc(slices.Clone(e.Life.Postponements), func(p postponement) bool {
		return p.UntilMs <= max(nowMs, latest.UntilMs)
	})
	plan.postponements = append(earlier, latest)
	return plan
}

// postponeEvent gives the event a new date, or corrects the latest postponement if the start stays.
func (m *Machine) postponeEvent(e *event, c *command.PostponeEvent) holdfast.Outcome {
	old := e.spec
	now := m.state.wallMs
	plan := m.planPostponement(e, c, now)
	next := plan.next
	earlier := plan.postponements[:len(plan.postponements)-1]
	latest := plan.postponements[len(earlier)]
	switch {
	case e.season != nil:
		return e.refuse(c, conflict("starts", "a season lasts from its first game to its last: postpone a game"))
	case old.Status == eventspec.StatusDraft:
		return e.refuse(c, conflict("starts", "the event is a draft: change the date in its file instead"))
	case old.Status == eventspec.StatusCancelled:
		return e.refuse(c, conflict("starts", "the event is cancelled"))
	case old.Postponed.FromMs != 0 && next.Postponed == old.Postponed && eventspec.Equal(next.Details, old.Details):
		return holdfast.OK
	case c.ExpectedVersion != 0 && c.ExpectedVersion != e.version:
		return holdfast.EventChanged
	}
	r := refusalOf(holdfast.EventInvalid, cmp.Or(old.CheckNewDate(&next, now), next.CheckStructure()))
	written := next // as the next edit will describe it, without the times that were kept
	written.ResolveTimes()
	if r == nil && !eventspec.Equal(written.SaleTimes(), next.SaleTimes()) {
		r = refusalOf(holdfast.EventInvalid, written.CheckStructure())
	}
	r = cmp.Or(r, m.state.checkNewStart(e, &next))
	switch {
	case r != nil:
		return e.refuse(c, r)
	case len(earlier) > postponementsMax:
		return e.refuse(c,
			invalid("refund-until", "%d earlier deadlines are still running: choose a later one", len(earlier)))
	case m.state.hasHolders(e) && !c.Confirm:
		return e.refuse(c, needsConfirmation([]view.Impact{{Field: "starts", Text: "they are for another date"}}))
	}

	if plan.corrects {
		m.notifyOf(e, m.state.impactsOf(e, &next))
	} else {
		m.cancelBankTransfers(e)
	}
	if !plan.corrects || next.Postponed != old.Postponed {
		e.Notices.PostponementText = c.Text
		m.startOrderSweep(e, holdfast.NotificationPostponed, latest.OrdersEnd)
	}
	e.Life.Postponements = plan.postponements
	if plan.emptiesHouse {
		m.emptyHouse(e)
	}
	m.setSpec(e, &next)
	m.state.touchRecord(e)
	m.announce(e)
	m.renameTiers(e, c.Tiers)
	return holdfast.OK
}

// renameTiers edits a festival, unless that edit is refused, for example because a ballot's entries use the names.
func (m *Machine) renameTiers(e *event, tiers []command.TierName) {
	if len(tiers) == 0 || len(e.spec.Days) == 0 {
		return
	}
	names := map[string]string{}
	for _, tier := range tiers {
		names[tier.ID] = tier.Name
	}
	written := new(e.spec.WithoutRemoved()).WithTierNames(names)
	if written.CheckStructure() != nil {
		return
	}
	if u := m.planUpdate(e, &written); u.refusal == nil && !u.same {
		m.applyUpdate(e, u)
	}
}

// answerPostponementPreview does not check whether the shard would accept the postponement.
func answerPostponementPreview(m *Machine, c *query.Call, q query.PostponementRequest) (query.Returns, error) {
	e, slot, outcome := m.findOrder(c.Event, q.Order)
	if outcome != holdfast.OK {
		return query.Returns{}, query.NotFound("order", q.Order)
	}
	s := &m.state
	order := s.holds.At(slot).Order
	o := s.orders.At(order)
	nowMs := max(s.wallMs, q.NowMs)
	plan := m.planPostponement(e, &q.Postponement, nowMs)
	untilMs := s.returnUntilMsAfter(plan.postponements, plan.next.Details.Starts.UnixMs, order)
	var used ticketSet
	if !plan.emptiesHouse {
		used, _ = s.usedTickets(o)
	}
	returns := query.Returns{UntilMs: untilMs}
	if nowMs < untilMs && !s.refundsWait(o) {
		returns.Tickets = s.returnableInTime(o, used).numbers()
	}
	return returns, nil
}

// returnUntilMs returns until when the buyer may return the order because of a postponement, or 0 if no postponement
// allows it. The time may have passed.
func (s *state) returnUntilMs(e *event, order orderSlot) int64 {
	return s.returnUntilMsAfter(e.Life.Postponements, e.spec.Details.Starts.UnixMs, order)
}

// returnUntilMsAfter is returnUntilMs for an event with these postponements and this start.
func (s *state) returnUntilMsAfter(postponements []postponement, startsMs int64, order orderSlot) (untilMs int64) {
	payment := s.orders.At(order).Payment
	for _, p := range postponements {
		if order < p.OrdersEnd || payment != 0 && s.payments.At(payment).StartedMs < p.AtMs {
			untilMs = max(untilMs, p.UntilMs)
		}
	}
	return min(untilMs, startsMs)
}

// returnOrder refunds an order for a postponed event, at the request of a buyer who cannot attend on the new date.
// Orders not paid through the provider, such as invoiced ones, must be refunded by the organizer instead. Tickets that
// friends hold, and those that were used at a door, stay valid. The purchase's other orders for the date go along.
func (m *Machine) returnOrder(c *command.ReturnOrder) holdfast.Outcome {
	_, slot, outcome := m.findOrder(c.Event, c.Order)
	if outcome != holdfast.OK {
		return outcome
	}
	order := m.state.holds.At(slot).Order
	o := m.state.orders.At(order)
	switch {
	case c.AsCredit && m.state.eventOf(o).spec.Vouchers.Enabled:
		return holdfast.VoucherNotAccepted
	case c.OnlyRefunds:
		return m.chooseRefunds(o, c)
	case m.state.openTickets(o).isEmpty():
		return holdfast.OK
	case m.state.returnableTickets(order).isEmpty():
		return holdfast.ReturnNotAllowed
	case m.state.refundsWait(o):
		return holdfast.OrderDisputed
	}
	for _, each := range m.state.ordersOfPurchase(o) {
		other := m.state.orders.At(each)
		tickets := m.state.returnableTickets(each)
		if m.state.eventOf(other).id == c.Event && !tickets.isEmpty() && !m.state.refundsWait(other) {
			plans := m.state.planInFull(other, ticketsByOrder{each: tickets})
			m.applyRefundsAs(payoutChoice{asCredit: c.AsCredit}, plans, true)
			m.notifyOfRefundWithoutMoney(&plans[0])
		}
	}
	return holdfast.OK
}
