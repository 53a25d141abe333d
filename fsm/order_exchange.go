package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file plans the changes of a purchase: exchanges of tickets, and later add-ons. The files beside it have the steps: the
// hold, its seats, the price, the review and the completion. docs/concepts/money.md has the rules in words.
//
// A change begins as a hold for what is new, which the purchase has as its pending change. Nothing else happens to the order until
// the difference is settled. Then one command ends the old tickets and makes the hold a linked order. The order can have
// changed meanwhile, so each step plans the change anew.

// changeRequest says which order changes, and how.
type changeRequest struct {
	order    orderSlot
	tickets  ticketSet // those that end
	inPlace  inPlaceTickets
	byStaff  bool
	waive    bool
	discount holdfast.Discount      // that staff give
	method   holdfast.PaymentMethod // see command.ChangeOrder
}

// inPlaceTickets are those of a change's ending tickets whose successors get the same seats, as for another price type. Their
// seats stay sold until the change is complete, so its hold does not have them, and may be empty.
type inPlaceTickets struct {
	Tickets ticketSet
	Types   [holdfast.UnitsPerOrderMax]holdfast.PriceTypeIndex // of the successors, by the index of the old ticket
}

// A changePlan is a change that is computed, but not yet made.
type changePlan struct {
	changeRequest
	units              []holdfast.SeatIndex // of the new order: one for each ending ticket, by its number, and then the add-ons
	prices             []holdfast.SeatPrice // of the units
	promo              holdfast.PromoCode   // the promotion that the new order keeps, or zero
	discountMinor      int64                // what that, or staff's discount, takes off the prices
	staffDiscountMinor int64                // see changeRecord
	goodwillMinor      int64                // see changeRecord
	refundedMinor      int64                // the goodwill refunds on the old order that newMinor is lowered by
	newMinor, oldMinor int64                // see holdfast.ChangeQuote
	quote              eventspec.Quote      // of the new order
	old                refundPlan           // what leaves the old order
	credit             []fund               // the same, as money
	refunds            []refundRecord       // what the new order does not need of the credit
	waiver             waiver

	seasonTicket holdfast.TicketNumber // see changeRecord
}

// difference returns what the buyer pays or, if it is negative, gets back.
func (p *changePlan) difference() int64 { return p.quote.TotalMinor - p.old.owed }

// isTooSmallToCharge reports whether the buyer owes a difference that cannot be paid online for the date e.
func (p *changePlan) isTooSmallToCharge(e *event) bool {
	return p.difference() > 0 && p.difference() < e.smallestCharge()
}

// findOrderToChange looks for the order on all dates of the show of e, which is the date of the new seats.
func (m *Machine) findOrderToChange(e *event, c *changeChoice) (changeRequest, holdfast.Outcome) {
	r := changeRequest{byStaff: c.byStaff}
	hold := m.findHold(c.Order.Hold())
	if hold == 0 {
		return r, holdfast.OrderUnknown
	}
	h := m.state.holds.At(hold)
	if h.State != holdfast.HoldSold || h.Event != e.index && !slices.Contains(e.otherDates, h.Event) {
		return r, holdfast.OrderUnknown
	}
	if h.Event != e.index && (e.season != nil || m.state.events[h.Event].season != nil) {
		return r, holdfast.ChangeNotAllowed
	}
	r.order = h.Order
	for _, number := range c.Tickets {
		r.tickets.add(ticketAt(number - 1))
	}
	if !r.tickets.without(m.state.allTickets(m.state.orders.At(r.order))).isEmpty() {
		return r, holdfast.SeatNotInOrder
	}
	if c.isWish {
		return r, m.state.checkBegunExchange(r.order, r.tickets)
	}
	return r, m.state.checkExchange(m.state.orders.At(r.order), r.tickets)
}

// checkBegunExchange is checkExchange, but also accepts unused season tickets. Only a renewal's ballot begins their exchange.
func (s *state) checkBegunExchange(order orderSlot, tickets ticketSet) holdfast.Outcome {
	if s.hasAllGamesAhead(order, tickets) {
		return s.checkOrderForChange(s.orders.At(order), tickets)
	}
	return s.checkExchange(s.orders.At(order), tickets)
}

// checkExchange returns OK if the order can take another change, and can give up these tickets in it.
func (s *state) checkExchange(o *orderRecord, tickets ticketSet) holdfast.Outcome {
	// A season ticket would be credited in full, although some of its games may be over or detached.
	if s.eventOf(o).spec.Vouchers.Enabled || s.eventOf(o).season != nil && !tickets.isEmpty() {
		return holdfast.ChangeNotAllowed
	}
	return s.checkOrderForChange(o, tickets)
}

// checkOrderForChange is the part of checkExchange that is the same for all kinds of events.
func (s *state) checkOrderForChange(o *orderRecord, tickets ticketSet) holdfast.Outcome {
	details := s.detailsOf(o)
	// An order that gives its money away must never return to unpaid.
	isUnsettled := o.State == holdfast.OrderCapturing || o.State == holdfast.OrderUnpaid || s.invoiceDue(o, &details) > 0
	if !tickets.isEmpty() && isUnsettled {
		return holdfast.OrderNotPaid
	}
	for index, t := range s.ticketsOf(o) {
		switch {
		case !tickets.has(index):
		case s.ticketStatus(o, &details, index) != holdfast.TicketValid:
			return holdfast.TicketNotValid
		case s.eventOf(o).wasUsed(t):
			return holdfast.TicketUsed
		case s.eventOf(o).units.IsInBox(t.Seat): // nobody could buy a seat that it leaves
			return holdfast.ChangeNotAllowed
		}
	}
	// The price of an imported ticket is with its seller, so it cannot pay for another.
	if tickets.overlaps(s.transferred(&details)) || !tickets.isEmpty() && o.Kind == holdfast.SoldElsewhere || !s.hasRoomForChange(o) {
		return holdfast.ChangeNotAllowed
	}
	return holdfast.OK
}

func (s *state) dateOf(order orderSlot) *event { return s.eventOf(s.orders.At(order)) }

// ticketsKeptOn returns the valid tickets and add-ons that an order's purchase has on the date e, without those that end.
func (m *Machine) ticketsKeptOn(e *event, order orderSlot, ending ticketSet) (kept []ticketRecord) {
	s := &m.state
	for _, slot := range s.ordersOfPurchase(s.orders.At(order)) {
		o := s.orders.At(slot)
		details := s.detailsOf(o)
		for index, t := range s.ticketsOf(o) {
			ends := slot == order && ending.has(index)
			if s.eventOf(o) == e && !ends && s.ticketStatus(o, &details, index) == holdfast.TicketValid {
				kept = append(kept, *t)
			}
		}
	}
	return kept
}

// planChange computes a change whose hold has these units of the date e at these prices, or returns why it is refused.
func (m *Machine) planChange(e *event, r changeRequest, units []holdfast.SeatIndex, prices []holdfast.SeatPrice) (
	changePlan, holdfast.Outcome,
) {
	s := &m.state
	o := s.orders.At(r.order)
	plan := changePlan{changeRequest: r, units: slices.Clone(units), prices: prices}
	plan.addSeatsInPlace(s, e)
	if outcome := s.checkBegunExchange(r.order, r.tickets); outcome != holdfast.OK {
		return plan, outcome
	}
	tickets := e.units.TicketsAmong(plan.units) + e.units.TicketsAmong(seatsOfTickets(m.ticketsKeptOn(e, r.order, r.tickets)))
	if tickets == 0 || e.spec.Currency != s.eventOf(o).spec.Currency {
		return plan, holdfast.ChangeNotAllowed
	}
	if !r.tickets.isEmpty() && m.hasReturnedAny(r.order, e, units) {
		return plan, holdfast.ChangeNotAllowed
	}
	plan.price(s, e)
	how := payoutChoice{byStaff: r.byStaff, manual: r.method != 0, method: r.method}
	plan.credit = takeFunds(m.state.fundsOf(o), plan.old.owed, how.manual)
	back := takeFunds(plan.credit, max(-plan.difference(), 0), how.manual)
	plan.refunds = s.planPayouts(back, how, nil)
	if r.byStaff {
		return plan, holdfast.OK
	}
	if !s.areOnline(back) || plan.difference() > 0 && (!e.paymentRules.Enabled() || s.lacksAccount(e)) {
		return plan, holdfast.ChangeNotAllowed
	}
	return plan, m.gateCheckoutOfChange(e, &plan, holdfast.Trait{})
}

// addSeatsInPlace inserts the seats that stay among those of the hold. As in a swap, a seat keeps its price unless it gets
// another price type.
func (p *changePlan) addSeatsInPlace(s *state, e *event) {
	at := 0
	for index, t := range s.ticketsOf(s.orders.At(p.order)) {
		if p.inPlace.Tickets.has(index) {
			price := holdfast.SeatPrice{Type: p.inPlace.Types[index], AmountMinor: t.PriceMinor}
			tier := e.units.Tier(t.Seat)
			if price.Type != t.Type {
				price.AmountMinor = e.spec.Price(tier, price.Type, s.wallMs, max(e.units.TakenInTier(tier), 1)-1)
			}
			p.units = slices.Insert(p.units, at, t.Seat)
			p.prices = slices.Insert(p.prices, at, price)
		}
		if p.tickets.has(index) && !t.AddOn {
			at++
		}
	}
}

// gateCheckoutOfChange takes a buyer's step of a change through the gate. card pays the difference, or is zero. Reads call it
// too, so it leaves Machine.plan alone.
func (m *Machine) gateCheckoutOfChange(e *event, plan *changePlan, card holdfast.Trait) holdfast.Outcome {
	p := ticketPlan{units: plan.units}
	p.rules = rulesOfPath[pathCheckoutOfChange]
	if plan.byStaff {
		p.rules = rulesOfPath[pathPaymentLink]
	}
	p.tickets = e.units.TicketsAmong(plan.units)
	m.describePurchase(e, &p.gateRequest, plan.order, plan.tickets)
	p.traits[holdfast.Card] = cmp.Or(card, p.traits[holdfast.Card])
	p.chosen = plan.units
	return m.gate(e, &p, allRules)
}

// planChangeOfHold is planChange for the units of a pending change.
func (m *Machine) planChangeOfHold(e *event, h *holdRecord, r changeRequest) (changePlan, holdfast.Outcome) {
	return m.planChange(e, r, e.unitsOf(h, nil), e.seatPrices(h))
}

// planBuyersChange plans the pending change of a hold for a step of its buyer. Staff's change needs a payment link
// for its difference.
func (m *Machine) planBuyersChange(e *event, h *holdRecord) (changePlan, holdfast.Outcome) {
	r, _ := m.pendingChangeOf(h.ID)
	link := m.state.paymentLinkOf(h)
	if r.byStaff && link == nil {
		return changePlan{}, holdfast.ChangeNotAllowed
	}
	plan, outcome := m.planChangeOfHold(e, h, r)
	if outcome != holdfast.OK || link == nil {
		return plan, outcome
	}
	if plan.difference() != link.Quote.TotalMinor || m.gateCheckoutOfChange(e, &plan, holdfast.Trait{}) != holdfast.OK {
		return plan, holdfast.ChangeNotAllowed
	}
	return plan, holdfast.OK
}
