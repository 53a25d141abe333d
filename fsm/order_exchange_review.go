package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has what buyers and staff review before they agree to a change.

// PreviewChange returns what a change at the box office would cost now, or why it would be refused. It holds nothing, but
// uses the machine's scratch memory, so no other read may run at the same time.
func (m *Machine) PreviewChange(event holdfast.EventID, q *query.ChangeRequest) holdfast.ChangeQuote {
	e := m.event(event)
	if e == nil {
		return holdfast.ChangeQuote{Refused: holdfast.EventUnknown}
	}
	r, units, prices, outcome := m.changeToPreview(e, q)
	plan := changePlan{changeRequest: r}
	if outcome == holdfast.OK {
		outcome = m.checkPromo(e, q.Discount.Promo, 0)
	}
	if outcome == holdfast.OK {
		r.waive = q.Waive
		r.method = q.Method
		r.discount = q.Discount
		plan, outcome = m.planChange(e, r, units, prices)
	}
	return m.changeView(e, &plan, outcome)
}

// changeToPreview returns the change that a request names, and what its hold has or would have.
func (m *Machine) changeToPreview(e *event, q *query.ChangeRequest) (
	changeRequest, []holdfast.SeatIndex, []holdfast.SeatPrice, holdfast.Outcome,
) {
	if q.Held.IsZero() {
		r, outcome := m.planChoice(e, choiceOfStaff(&q.Hold), m.pick)
		if outcome != holdfast.OK {
			return r, nil, nil, outcome
		}
		return r, m.plan.units, m.plan.seatPrices(), holdfast.OK
	}
	slot, _ := m.findEventHold(e, q.Held)
	r, _ := m.pendingChangeOf(q.Held)
	if slot == 0 || !r.byStaff {
		return changeRequest{}, nil, nil, holdfast.HoldUnknown
	}
	h := m.state.holds.At(slot)
	return r, e.unitsOf(h, nil), e.seatPrices(h), holdfast.OK
}

func (m *Machine) changeView(e *event, plan *changePlan, outcome holdfast.Outcome) holdfast.ChangeQuote {
	v := holdfast.ChangeQuote{Order: m.state.orderID(plan.order), Tickets: plan.tickets.numbers(), Currency: e.spec.Currency}
	if outcome != holdfast.OK {
		v.Refused = outcome
		return v
	}
	v.Seats = plan.units
	v.Prices = plan.prices
	v.DiscountMinor = plan.discountMinor
	v.Notices = slices.Concat(m.noticesOfEndingTickets(e, plan), m.noticesOfOtherTickets(e, plan))
	v.NewMinor = plan.newMinor
	v.OldMinor = plan.oldMinor
	v.DifferenceMinor = plan.difference()
	v.Payouts = m.state.payoutViews(plan.refunds)
	return v
}

// billView returns the tickets of the new order, and its fee.
func (p *changePlan) billView(s *state, e *event) (tickets []holdfast.Ticket, orderFee holdfast.Amounts) {
	lines := p.billLines(s, e)
	for i, unit := range p.units {
		t := e.newTicket(unit, lines[i])
		t.Type = p.prices[i].Type
		tickets = append(tickets, t.view(i, &p.quote))
	}
	return tickets, p.quote.AmountsOf(p.quote.OrderFee())
}

type changeNotices []holdfast.ChangeNotice

func (all *changeNotices) addIf(applies bool, kind holdfast.ChangeNoticeKind, t *ticketRecord) {
	if applies {
		*all = append(*all, holdfast.ChangeNotice{Kind: kind, Seat: t.Seat, Type: t.Type, AddOn: t.AddOn})
	}
}

// noticesOfEndingTickets says what a change does not keep.
func (m *Machine) noticesOfEndingTickets(e *event, plan *changePlan) (all changeNotices) {
	s := &m.state
	from := s.dateOf(plan.order)
	details := s.detailsOf(s.orders.At(plan.order))
	endsDiscount := plan.discountMinor == 0 && plan.waiver == notWaived
	next := 0
	for index, t := range s.ticketsOf(s.orders.At(plan.order)) {
		if !plan.tickets.has(index) {
			continue
		}
		if !t.AddOn {
			all.addLosses(from, t, e, plan.units[next], plan.prices[next].Type)
			next++
		}
		all.addIf(endsDiscount && t.DiscountMinor > 0, holdfast.DiscountEnds, t)
		transfer := s.findTransfer(&details, func(x *transferRecord) bool {
			return int(x.Index) == index && x.State == holdfast.TransferPending && !x.hasExpired(s.wallMs)
		})
		all.addIf(transfer != 0, holdfast.TransferEnds, t)
	}
	if ending := s.ticketsIn(plan.order, plan.tickets); len(ending) > 0 && plan.waiver == notWaived {
		cost, _, _ := s.worthOfLines(s.orders.At(plan.order), &plan.old.after, plan.tickets, plan.old.entry.OrderFee)
		all.addIf(plan.oldMinor+plan.refundedMinor < cost.Total(), holdfast.RefundDeducted, &ending[0])
	}
	return all
}

// addLosses compares a ticket with the seat and the price type of its successor.
func (all *changeNotices) addLosses(
	from *event, t *ticketRecord, to *event, seat holdfast.SeatIndex, priceType holdfast.PriceTypeIndex,
) {
	loses := func(access eventspec.SeatAccess) bool {
		return from.units.Access(t.Seat) == access && to.units.Access(seat) != access
	}
	all.addIf(loses(eventspec.WheelchairSpace), holdfast.WheelchairSpaceEnds, t)
	all.addIf(loses(eventspec.CompanionSeat), holdfast.CompanionSeatEnds, t)
	onlyDateChanges := from != to && from.spec.Tiers[from.units.Tier(t.Seat)].ID == to.spec.Tiers[to.units.Tier(seat)].ID
	isOtherSeat := from.units.SeatName(from.spec, t.Seat) != to.units.SeatName(to.spec, seat)
	all.addIf(onlyDateChanges && isOtherSeat, holdfast.SeatDiffers, t)
	all.addIf(t.Type != 0 && from.samePriceType(to, priceType) != t.Type, holdfast.PriceTypeEnds, t)
}

// noticesOfOtherTickets says what a change leaves behind of its purchase.
func (m *Machine) noticesOfOtherTickets(e *event, plan *changePlan) (all changeNotices) {
	from := m.state.dateOf(plan.order)
	left := m.ticketsKeptOn(from, plan.order, plan.tickets)
	leavesDate := from != e && !plan.tickets.isEmpty()
	leavesNoTicket := leavesDate && from.units.TicketsAmong(seatsOfTickets(left)) == 0
	leavesCompanion := m.leavesCompanionAlone(e, plan.order, plan.tickets, plan.units)
	for _, t := range left {
		all.addIf(leavesCompanion && from.units.Access(t.Seat) == eventspec.CompanionSeat, holdfast.CompanionLeftAlone, &t)
		all.addIf(leavesNoTicket, holdfast.AddOnLeftAlone, &t)
		all.addIf(leavesDate && !leavesNoTicket, holdfast.TicketStays, &t)
	}
	return all
}
