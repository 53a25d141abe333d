package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file returns single tickets for resale. The seat is available at once, and is sold like any other: to the waitlist
// first. The ticket stays open in its order's ledger until the seat is sold and paid for, or the organizer blocks it.
// Only an order that is paid can return a ticket, so no seat has two returns. docs/concepts/money.md has the rules in words.

func init() {
	handle((*Machine).returnTicket, nil)
	handle((*Machine).withdrawReturn, nil)
}

// resaleSeat is the key of Machine.resales.
type resaleSeat struct {
	event eventIndex
	seat  holdfast.SeatIndex
}

// returnTicket puts a ticket's seat back on sale, without a refund yet.
func (m *Machine) returnTicket(c *command.ReturnTicket) holdfast.Outcome {
	t, outcome := m.checkReturn(c)
	if outcome != holdfast.OK || t.details.ForResale.has(t.index) {
		return outcome
	}

	m.cancelTransfers(t.order, ticketAt(t.index))
	m.returnSeats(m.state.orders.At(t.order).Hold, ticketAt(t.index))
	m.editDetails(t.order).ForResale.add(ticketAt(t.index))
	ticket := m.state.tickets.Edit(t.slot)
	ticket.Returns++
	ticket.WantsCredit = c.AsCredit && m.state.friendWith(&t) == nil
	m.resales[resaleSeat{t.e.index, ticket.Seat}] = t.order
	t.e.units.SetReturned(ticket.Seat, true)
	m.recordForHolder(&t, changeReturned)
	return holdfast.OK
}

// checkReturn returns OK if the ticket can be returned, or is returned already. It changes nothing.
func (m *Machine) checkReturn(c *command.ReturnTicket) (namedTicket, holdfast.Outcome) {
	t, outcome := m.findNamedTicket(c.Event, c.Order, c.Ticket)
	if outcome != holdfast.OK || t.details.ForResale.has(t.index) {
		return t, outcome
	}
	o := m.state.orders.At(t.order)
	ticket := m.state.tickets.At(t.slot)
	switch {
	case !m.state.mayResell(o, &t.details, t.index, ticket):
		return t, holdfast.ReturnNotAllowed
	case ticket.Version != c.Version:
		return t, holdfast.TicketChanged
	}
	switch outcome := m.checkUsable(&t); {
	case outcome != holdfast.OK:
		return t, outcome
	case o.State != holdfast.OrderPaid:
		return t, holdfast.ReturnTooEarly
	case !m.canBeSoldAgain(&t):
		return t, holdfast.ReturnUnsellable
	}
	return t, holdfast.OK
}

// canBeSoldAgain reports whether a buyer without a code could get the seat of a ticket.
func (m *Machine) canBeSoldAgain(t *namedTicket) bool {
	hasReturnedSpace := false
	for index, other := range m.state.ticketsOf(m.state.orders.At(t.order)) {
		hasReturnedSpace = hasReturnedSpace || t.details.ForResale.has(index) && t.e.units.Access(other.Seat) == eventspec.WheelchairSpace
	}
	return m.canSellSeatAgain(t.e, m.state.tickets.At(t.slot).Seat, hasReturnedSpace)
}

// canSellSeatAgain is canBeSoldAgain for a seat of e. hasReturnedSpace says that its order has returned a wheelchair space.
func (m *Machine) canSellSeatAgain(e *event, seat holdfast.SeatIndex, hasReturnedSpace bool) bool {
	units := &e.units
	allocation := units.SpecAllocation(seat)
	if units.IsAddOn(seat) { // it is sold with any ticket
		allocation = holdfast.Public
	}
	// An earlier return of the seat is still open if its guest had entered: see refundResales.
	if m.resales[resaleSeat{e.index, seat}] != 0 || !e.spec.SellsToEveryone(allocation, m.state.wallMs) || units.IsInBox(seat) {
		return false
	}
	if units.Access(seat) != eventspec.CompanionSeat || e.spec.Accessible.Allocation == holdfast.Public {
		return true
	}
	// A companion's seat is sold only with a wheelchair space, so that must be returned first.
	return hasReturnedSpace || units.IsReleased(seat)
}

// withdrawReturn gives a returned ticket its seat again. The event's deadline does not apply, so that a ticket that
// nobody has bought can still be used.
func (m *Machine) withdrawReturn(c *command.WithdrawReturn) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	p := m.beginPlan(e, gateRequest{rules: rulesOfPath[pathWithdrawnReturn]}, 0, holdfast.Public)
	if outcome := m.gate(e, p, saleRules); outcome != holdfast.OK {
		return outcome
	}
	t, outcome := m.findNamedTicket(c.Event, c.Order, c.Ticket)
	switch {
	case outcome != holdfast.OK:
		return outcome
	case t.details.Refunded.with(t.details.Exchanged).has(t.index):
		return holdfast.TicketNotValid
	case !t.details.ForResale.has(t.index): // a repeated request
		return holdfast.OK
	}
	seat := m.state.tickets.At(t.slot).Seat
	m.describePurchase(e, &p.gateRequest, t.order, noTickets)
	p.units = []holdfast.SeatIndex{seat}
	p.chosen = p.units
	p.countsFor = m.state.holds.At(m.state.orders.At(t.order).Hold).Network
	p.tickets = e.units.TicketsAmong(p.units)
	if m.state.isDetached(m.state.orders.At(t.order)) { // no limit applies to a game of a season ticket
		p.rules &= ruleBan
	}
	switch outcome := m.gate(e, p, allRules); {
	case outcome == holdfast.MailboxOverLimit, outcome == holdfast.CardOverLimit: // their advice is for a checkout
		return holdfast.BuyerOverLimit
	case outcome != holdfast.OK:
		return outcome
	case e.units.State(seat) != holdfast.Available:
		return holdfast.SeatTaken
	}

	m.takeBackReturn(&t)
	return holdfast.OK
}

// takeBackReturn makes a returned ticket valid again. Its seat must be available.
func (m *Machine) takeBackReturn(t *namedTicket) {
	ticket := *m.state.tickets.At(t.slot)
	hold := m.state.orders.At(t.order).Hold
	buyer := m.state.holds.At(hold).Buyer
	m.endResales(t.order, ticketAt(t.index))
	details := m.editDetails(t.order)
	details.Returned = details.Returned.without(ticketAt(t.index))
	var units []holdfast.SeatIndex
	for index, other := range m.state.ticketsOf(m.state.orders.At(t.order)) {
		if !details.Returned.has(index) {
			units = append(units, other.Seat)
		}
	}
	m.assignUnits(t.e, hold, units)
	t.e.units.SetPrice(ticket.Seat, ticket.Type, ticket.PriceMinor)
	m.transitionUnit(t.e, ticket.Seat, holdfast.Held, holdfast.Sold, hold)
	h := m.state.holds.Edit(hold)
	h.Amount = h.Amount + ticket.PriceMinor
	h.TermsVersion = 0
	if !ticket.AddOn {
		m.state.buyers.Edit(buyer).Tickets++
	}
	m.recordForHolder(t, changeReturnWithdrawn)
}

// recordForHolder announces a change of one ticket whose email is for the person who holds it.
func (m *Machine) recordForHolder(t *namedTicket, kind changeKind) {
	if m.state.friendWith(t) != nil {
		m.tellHolder(t, kind)
		kind = kind.withoutEmail()
	}
	m.record(t.order, kind.of(ticketAt(t.index), 0))
}

// endResales forgets that these tickets wait for a buyer.
func (m *Machine) endResales(order orderSlot, tickets ticketSet) {
	details := m.editDetails(order)
	o := m.state.orders.At(order)
	e := m.state.events[m.state.holds.At(o.Hold).Event]
	for index, t := range m.state.ticketsOf(o) {
		if tickets.among(details.ForResale).has(index) {
			delete(m.resales, resaleSeat{e.index, t.Seat})
			e.units.SetReturned(t.Seat, false)
			if e.units.HasDayLimits() { // other ticket types may use its capacity now
				m.markOffersDue(e)
			}
		}
	}
	details.ForResale = details.ForResale.without(tickets)
}

// hasReturnedAny reports whether the purchase of an order has returned one of some seats of the date e. Moving another of
// its tickets there would refund the return, although nothing was sold.
func (m *Machine) hasReturnedAny(order orderSlot, e *event, seats []holdfast.SeatIndex) bool {
	return slices.ContainsFunc(seats, func(seat holdfast.SeatIndex) bool {
		seller := m.resales[resaleSeat{e.index, seat}]
		return seller != 0 && m.state.isSamePurchase(seller, order)
	})
}

// isResold reports whether the return of a seat is to be refunded: the seat is blocked, or belongs to an order whose
// payment can no longer fail. The refunds of a cancelled event are left to its order sweep.
func (s *state) isResold(e *event, seat holdfast.SeatIndex) bool {
	if e.spec.Status == eventspec.StatusCancelled {
		return false
	}
	if e.units.State(seat) != holdfast.Sold {
		return e.units.State(seat) == holdfast.Blocked
	}
	if e.units.IsMarked(seat) { // the organizer has sold it as part of a season
		return true
	}
	state := s.orders.At(s.holds.At(e.units.Owner(seat)).Order).State
	return state == holdfast.OrderPaid || state == holdfast.OrderRefunded || state == holdfast.OrderExchanged
}

// noteResale makes refundResales look at a seat, if it was returned.
func (m *Machine) noteResale(e *event, seat holdfast.SeatIndex) {
	if key := (resaleSeat{e.index, seat}); m.resales[key] != 0 && e.spec.Status != eventspec.StatusCancelled {
		m.resalesDue = append(m.resalesDue, key)
	}
}

// noteResalesOf calls noteResale for the seats of an order whose state has changed.
func (m *Machine) noteResalesOf(order orderSlot) {
	if len(m.resales) == 0 {
		return
	}
	h := m.state.holds.At(m.state.orders.At(order).Hold)
	e := m.state.events[h.Event]
	unit := h.FirstUnit
	for range h.UnitCount {
		m.noteResale(e, unit)
		unit = e.units.Next(unit)
	}
}

// refundResales refunds the returned tickets whose seats the last command has sold or blocked. It runs between commands,
// when all records are consistent. If the old payment is disputed, the money waits for the bank's decision. A ticket
// that turns out to have entered is left to staff.
func (m *Machine) refundResales() {
	due := m.resalesDue
	slices.SortFunc(due, func(a, b resaleSeat) int {
		return cmp.Or(cmp.Compare(a.event, b.event), cmp.Compare(a.seat, b.seat))
	})
	m.resalesDue = nil
	for _, key := range due {
		e := m.state.events[key.event]
		order := m.resales[key]
		if order == 0 || !m.state.isResold(e, key.seat) {
			continue
		}
		o := m.state.orders.At(order)
		index, t := m.state.ticketAt(o, key.seat, m.state.detailsOf(o).ForResale)
		if e.wasUsed(t) {
			continue
		}
		plans := m.state.planResale(e, order, index, t)
		m.applyRefundsAs(payoutChoice{asCredit: t.WantsCredit}, plans, false)
		m.notifyOfRefundWithoutMoney(&plans[0])
	}
}

// ticketAt returns the ticket with this seat among some tickets of an order. There must be one.
func (s *state) ticketAt(o *orderRecord, seat holdfast.SeatIndex, among ticketSet) (int, *ticketRecord) {
	for index, t := range s.ticketsOf(o) {
		if among.has(index) && t.Seat == seat {
			return index, t
		}
	}
	invariant.Fail("an order lacks the ticket for seat %d", seat)
	return 0, nil
}

// planResale computes the refund of a returned ticket whose seat is sold or blocked. It is at most what the next buyer has
// paid for the seat. If the organizer has taken the seat instead, to block it, give it away or reseat someone to it, the
// refund is not lowered. Nor is it by a discount that staff give or fees that they waive, which sellers cannot give themselves.
func (s *state) planResale(e *event, order orderSlot, index int, t *ticketRecord) refundPlans {
	selected := ticketsByOrder{order: ticketAt(index)}
	lines := s.linesToRefund(s.orders.At(order), selected)
	plans := s.planRefunds(lines, holdfast.RefundBuyer)
	if e.units.State(t.Seat) != holdfast.Sold || e.units.IsMarked(t.Seat) {
		return plans
	}
	next := s.orders.At(s.holds.At(e.units.Owner(t.Seat)).Order)
	details := s.detailsOf(next)
	_, sold := s.ticketAt(next, t.Seat, everyTicket.without(details.Returned))
	isPaidByPromo := sold.PriceMinor > 0 && sold.DiscountMinor == sold.PriceMinor
	hasStaffDiscount := s.staffDiscountOf(next) > 0 || s.changeThatMade(next).GoodwillMinor > 0
	if sold.IsGift || (isPaidByPromo || hasStaffDiscount) && sold.PriceMinor >= t.PriceMinor {
		return plans
	}
	earned := details.Quote.AmountsOf(sold.Line).Total()
	if isPaidByPromo {
		earned += sold.PriceMinor
	}
	withOrderFee := s.endsPurchase(s.orders.At(order), selected) // the fee per order goes back too
	if withOrderFee {
		earned += details.Quote.AmountsOf(details.Quote.OrderFee()).Total()
	}
	if hasStaffDiscount || s.isWithoutFees(next) || s.changeThatMade(next).WithoutFees {
		promo := eventspec.Promo{}
		if !hasStaffDiscount {
			promo.AmountMinor = sold.DiscountMinor
		}
		earned = max(earned, e.onlineTotal(sold, &promo, withOrderFee))
	}
	if plans.owed() > earned {
		plans, _ = s.divideAmount(earned, lines, nil) // less than they are worth
	}
	return plans
}

// onlineTotal returns what a ticket alone would cost in the shop at its price, with today's fees and tax, in minor units.
func (e *event) onlineTotal(t *ticketRecord, promo *eventspec.Promo, withOrderFee bool) int64 {
	rules := e.paymentRules
	if !withOrderFee {
		rules.FeePerOrderMinor = 0
	}
	basket := eventspec.Basket{Currency: e.spec.Currency}
	basket.Add(t.PriceMinor, t.AddOn)
	return rules.Quote(basket, promo).TotalMinor
}

// indexResales adds the returned seats of an order that has details to Machine.resales.
func (m *Machine) indexResales(slot orderSlot, o *orderRecord) {
	forResale := m.state.orderDetails.At(o.Details).ForResale
	if forResale.isEmpty() {
		return
	}
	e := m.state.eventOf(o)
	for index, t := range m.state.ticketsOf(o) {
		if forResale.has(index) {
			m.resales[resaleSeat{e.index, t.Seat}] = slot
			e.units.SetReturned(t.Seat, true)
		}
	}
}
