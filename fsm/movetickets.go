package fsm

// This file moves tickets to another date of their show. No money moves: the ticket's amounts stay in the ledger of the
// order that paid for it, the payer. The other date gets an order of its own that costs nothing, and refunds of that
// order come from the payer. docs/concepts/money.md has the rules in words.
//
// Orders of different dates refer to each other by id, because each date is offloaded and reloaded by itself.

import (
	"bytes"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/invariant"
)

// dateMove links one of an event's orders to an order of another date. The first link of an order of the kind SoldByMove
// leads to its payer. All other links lead to orders that got tickets from this one, or that this one has paid for.
type dateMove struct {
	Order holdfast.OrderID `cbor:"1,keyasint"`
	Event holdfast.EventID `cbor:"2,keyasint"` // of the other order, like the next two fields
	Other holdfast.OrderID `cbor:"3,keyasint"`

	OtherCode holdfast.OrderCode `cbor:"4,keyasint"`
	// Tickets[i] is the number that ticket i+1 of the later order has in the earlier order.
	Tickets []holdfast.TicketNumber `cbor:"5,keyasint"`
	AtMs    int64                   `cbor:"6,keyasint"`
}

// dateMovesMax limits an event's links. Each move copies the list.
const dateMovesMax = 20_000

// dateMoveBytesMax limits an encoded dateMove.
const dateMoveBytesMax = 72 + holdfast.UnitsPerHoldMax

// movesOf returns the links of one of the event's orders, oldest first, and the index of the first in e.life.Moves.
func (e *event) movesOf(order holdfast.OrderID) (links []dateMove, from int) {
	all := e.life.Moves
	from, _ = slices.BinarySearchFunc(all, order,
		func(x dateMove, id holdfast.OrderID) int { return bytes.Compare(x.Order[:], id[:]) })
	to := from
	for to < len(all) && all[to].Order == order {
		to++
	}
	return all[from:to], from
}

// link records, for the order in the slot `own`, a link to the order in the slot `other`.
func (m *Machine) link(own, other uint32, tickets []holdfast.TicketNumber) {
	s := &m.state
	h := s.holds.At(s.orders.At(own).Hold)
	otherHold := s.holds.At(s.orders.At(other).Hold)
	e := s.events[h.Event]
	links, from := e.movesOf(h.ID.Order())
	x := dateMove{Order: h.ID.Order(), Event: s.events[otherHold.Event].id, Other: otherHold.ID.Order(),
		OtherCode: s.orders.At(other).Code, Tickets: slices.Clone(tickets), AtMs: s.wallMs}
	e.life.Moves = slices.Insert(slices.Clip(e.life.Moves), from+len(links), x)
	m.orderChanged(own)
}

// payerOf returns the order that has paid for tickets of an order, and those tickets in it. Unless the order came from a
// move, they are the arguments.
func (m *Machine) payerOf(order uint32, tickets ticketSet) (payer uint32, paid ticketSet) {
	o := m.state.orders.At(order)
	if o.Kind != holdfast.SoldByMove {
		return order, tickets
	}
	id, paid := m.state.paidIn(o, tickets)
	slot := m.findHold(id.Hold())
	invariant.Require(slot != 0, "the order that has paid for moved tickets is not in memory")
	return m.state.holds.At(slot).Order, paid
}

// paidIn is like payerOf, but returns the id of the order. It needs no index, so views can use it.
func (s *state) paidIn(o *orderRecord, tickets ticketSet) (payer holdfast.OrderID, paid ticketSet) {
	if o.Kind != holdfast.SoldByMove {
		return s.holds.At(o.Hold).ID.Order(), tickets
	}
	link := s.linkToPayer(o)
	for index, number := range link.Tickets {
		if tickets.has(index) {
			paid |= 1 << (number - 1)
		}
	}
	return link.Other, paid
}

// linkToPayer returns the first link of an order of the kind SoldByMove.
func (s *state) linkToPayer(o *orderRecord) *dateMove {
	h := s.holds.At(o.Hold)
	links, _ := s.events[h.Event].movesOf(h.ID.Order())
	return &links[0]
}

// moveTickets turns a staff hold for another date into an order, and voids the tickets that it replaces.
func (m *Machine) moveTickets(c *command.MoveTickets) holdfast.Outcome {
	moved, outcome := m.checkMove(c)
	if outcome != holdfast.OK {
		return outcome
	}
	slot := m.findHold(c.Order.Hold())
	newSlot := m.findHold(c.To)
	order := m.state.holds.At(slot).Order
	to := m.state.events[m.state.holds.At(newSlot).Event]
	payer, _ := m.payerOf(order, 0)

	m.withdrawOffers(order, moved)
	m.returnSeats(slot, moved)
	m.editDetails(order).Moved |= moved

	h := m.state.holds.Edit(newSlot)
	h.Amount = 0
	for _, unit := range to.unitsOf(h, nil) {
		to.units.SetPrice(unit, to.units.PriceType(unit), 0)
	}
	newOrder := m.makeOrder(to, newSlot, orderRecord{Kind: holdfast.SoldByMove, State: holdfast.OrderPaid},
		orderDetails{Quote: m.quote(to, h, nil), MailHash: c.MailHash, Traits: *m.state.traitsOf(m.state.orders.At(order))}, "")
	first := m.state.orders.At(payer)
	m.editDetails(newOrder).PayerByHand = first.Payment == 0 && m.state.detailsOf(first).Quote.TotalMinor > 0
	m.giveOrderTo(to, newSlot, m.state.buyers.At(m.state.holds.At(slot).Buyer).ID)

	m.link(order, newOrder, c.Tickets)
	paid := slices.Clone(c.Tickets)
	if payer != order {
		for i, number := range c.Tickets {
			paid[i] = m.state.linkToPayer(m.state.orders.At(order)).Tickets[number-1]
		}
		m.link(payer, newOrder, paid)
	}
	m.link(newOrder, payer, paid)

	m.record(order, changeMovedOut.of(moved, 0))
	m.record(newOrder, changeMovedIn.of(1<<len(c.Tickets)-1, 0))
	return holdfast.OK
}

// checkMove returns the tickets that a command moves, or why it is refused.
func (m *Machine) checkMove(c *command.MoveTickets) (moved ticketSet, _ holdfast.Outcome) {
	e, slot, orderOutcome := m.findOrder(c.Event, c.Order)
	if e == nil {
		return 0, orderOutcome
	}
	newSlot := m.findHold(c.To)
	if newSlot == 0 {
		_, outcome := m.findEventHold(e, c.To)
		return 0, outcome
	}
	h := m.state.holds.At(newSlot)
	if !slices.Contains(e.otherDates, h.Event) {
		return 0, holdfast.HoldUnknown
	}
	if outcome := m.checkMayChange(h, c.To.StaffBuyer()); outcome != holdfast.OK {
		return 0, outcome
	}
	if orderOutcome != holdfast.OK {
		return 0, orderOutcome
	}
	order := m.state.holds.At(slot).Order
	to := m.state.events[h.Event]
	o := m.state.orders.At(order)
	// The payer's state must never return to unpaid, or its moved tickets would have to follow.
	if o.State != holdfast.OrderPaid && o.State != holdfast.OrderRefunded || m.state.detailsOf(o).InvoiceOpen {
		return 0, holdfast.OrderNotPaid
	}
	units := to.unitsOf(h, nil)
	allowed := len(units) == len(c.Tickets) && to.spec.Currency == e.spec.Currency
	for i, number := range c.Tickets {
		t, outcome := m.findNamedTicket(c.Event, c.Order, number)
		if outcome == holdfast.OK {
			outcome = m.checkUsable(&t)
		}
		if outcome != holdfast.OK {
			return 0, outcome
		}
		allowed = allowed && to.units.IsExtra(units[i]) == m.state.tickets.At(t.slot).Extra &&
			!m.state.passedOn(&t.details).has(t.index)
		moved |= 1 << t.index
	}
	payer, _ := m.payerOf(order, 0)
	for _, date := range []*event{e, to, m.state.events[m.state.holds.At(m.state.orders.At(payer).Hold).Event]} {
		allowed = allowed && len(date.life.Moves)+2 <= dateMovesMax // a move back to the payer's date adds two links
	}
	if !allowed {
		return 0, holdfast.MoveNotAllowed
	}
	return moved, holdfast.OK
}

// giveOrderTo makes the order of a staff hold that of a buyer, so that its tickets count towards the buyer's limit.
func (m *Machine) giveOrderTo(e *event, slot uint32, buyer holdfast.BuyerID) {
	buyerSlot := m.findBuyer(e, buyer)
	if buyerSlot == 0 {
		buyerSlot = m.addBuyer(e, buyer)
	}
	h := m.state.holds.Edit(slot)
	m.state.buyers.Edit(h.Buyer).Tickets -= e.ticketCount(h)
	m.orderCounts[h.Buyer]--
	h.Buyer = buyerSlot
	m.state.buyers.Edit(h.Buyer).Tickets += e.ticketCount(h)
	m.orderCounts.increment(h.Buyer)
	if limit := uint32(e.rules.SeatsPerBuyer); limit > 0 && m.state.buyers.At(buyerSlot).Tickets > limit {
		m.changeTerms(e) // staff may exceed the limit, which the audit must then not expect of the buyer's other orders
	}
}

// voidMovedTickets marks tickets of an order that came from a move as refunded, after their payer has refunded them.
func (m *Machine) voidMovedTickets(order uint32, tickets ticketSet, returnSeats bool) {
	plan := m.state.planRefund(order, tickets, 0, false)
	slot := m.state.orders.At(order).Hold
	m.applyRefund(&plan, false)
	if returnSeats {
		m.returnSeats(slot, tickets)
	}
	m.updateRefundedOrder(slot)
}

// shareDispute suspends the tickets that an order has paid for on other dates while its payment is disputed, and makes
// them valid again afterwards.
func (m *Machine) shareDispute(payer uint32, kind changeKind) {
	for _, order := range m.ordersPaidBy(payer) {
		m.editDetails(order).PayerDisputed = m.state.isDisputed(m.state.orders.At(payer))
		m.record(order, kind.withoutMail().of(0, 0)) // the payer's buyer has the mail
		if kind.options&mailsFriends != 0 {
			m.mailHolders(order, kind.topic, ^ticketSet(0))
		}
	}
}

// ordersPaidBy returns the slots of the orders on other dates that have got tickets of an order that has paid.
func (m *Machine) ordersPaidBy(payer uint32) (orders []uint32) {
	h := m.state.holds.At(m.state.orders.At(payer).Hold)
	links, _ := m.state.events[h.Event].movesOf(h.ID.Order())
	for _, link := range links {
		slot := m.findHold(link.Other.Hold())
		invariant.Require(slot != 0, "an order with moved tickets is not in memory")
		orders = append(orders, m.state.holds.At(slot).Order)
	}
	return orders
}

// ownTickets returns the tickets of an order that are neither refunded nor moved to another date.
func (s *state) ownTickets(o *orderRecord) ticketSet {
	return s.valueOf(o).open &^ s.detailsOf(o).Moved
}

// addMovesToView sets the fields of an order's view that its links decide.
func (e *event) addMovesToView(v *holdfast.Order) {
	links, _ := e.movesOf(v.ID)
	for i, x := range links {
		move := holdfast.DateMove{Event: x.Event, Order: x.Other, Code: x.OtherCode, Tickets: slices.Clone(x.Tickets),
			At: holdfast.WallTime(x.AtMs)}
		if i == 0 && v.SaleKind == holdfast.SoldByMove {
			v.PaidBy = &move
		} else {
			v.MovedTo = append(v.MovedTo, move)
		}
	}
}

// validateMoves checks that an order's links name tickets that it can have. Its hold must be valid.
func (s *state) validateMoves(o *orderRecord) bool {
	h := s.holds.At(o.Hold)
	links, _ := s.events[h.Event].movesOf(h.ID.Order())
	for _, x := range links {
		if slices.ContainsFunc(x.Tickets, func(n holdfast.TicketNumber) bool {
			return n < 1 || n > holdfast.UnitsPerHoldMax
		}) {
			return false
		}
	}
	return o.Kind != holdfast.SoldByMove || len(links) > 0 && s.allTickets(o) == 1<<len(links[0].Tickets)-1
}
