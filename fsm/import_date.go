package fsm

import (
	"encoding/binary"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file keeps an imported ticket in its purchase when its seller moves it to another date. An order is for one date, so the
// ticket gets another one, as in an exchange. The buyer, the notes and an erasure belong to the purchase. Add-ons that were bought
// here follow the last ticket that leaves their date, in an exchange for which nothing is paid or refunded.

// planJoin says whether a line's new order can join the purchase of its former ticket. earlier has the order's lines so far.
func (d *dateRun) planJoin(step *command.ImportStep, line *newLine, earlier []newLine) ([]addOnMove, query.ImportRefusal) {
	s := &d.m.state
	former := line.former
	switch {
	case former == nil, len(earlier) > 0 && earlier[0].former.order != former.order:
		return nil, query.ImportMisfit
	case !former.Transfer.IsZero(), len(step.Person) > 0 && s.checkCorrection(former, step) != 0:
		return nil, query.ImportOutdated
	case !s.hasRoomForChange(s.orders.At(former.order)):
		return nil, query.ImportAtLimit
	}
	var leaving ticketSet
	for _, other := range earlier {
		leaving.add(other.former.set())
	}
	return d.planAddOnMoves(former, leaving, 1)
}

// addToPurchase is makeImportedOrder for an order that joins the purchase of origin.
func (m *Machine) addToPurchase(e *event, step *command.ImportStep, origin orderSlot, sale *fixedSale) orderSlot {
	slot := m.holdImportedSale(e, step.Order, m.state.buyerIDOf(origin), sale)
	order := m.sellImportedHold(e, slot, m.state.storePurchase(origin), step.Reference)
	m.joinPurchase(order, &changePlan{changeRequest: changeRequest{order: origin}})
	return order
}

// addOnMove is the exchange of some add-ons of one order. It has claimed their units on the new date.
type addOnMove struct {
	changeRequest
	units  []holdfast.SeatIndex
	prices []holdfast.SeatPrice
}

// planAddOnMoves returns the add-ons that follow a ticket to this date. leaving has the other tickets of its order that come too, and
// newOrders counts those that the purchase gets for the tickets.
func (d *dateRun) planAddOnMoves(former *importedTicket, leaving ticketSet, newOrders int) (moves []addOnMove, _ query.ImportRefusal) {
	s := &d.m.state
	orders := s.ordersOfPurchase(s.orders.At(former.order))
	if former.isAddOn || s.keepsTicketOnDate(former.order, leaving.with(former.set())) {
		return nil, 0
	}
	for _, order := range orders {
		addOns := s.addOnsToMove(order, former.e)
		if addOns.isEmpty() {
			continue
		}
		move, isPossible := d.claimAddOns(order, addOns)
		if !isPossible {
			return nil, query.ImportAddOnsStuck
		}
		moves = append(moves, move)
	}
	if len(moves) > 0 && len(orders)-1+newOrders+len(moves) > s.linksPerOrderMax() {
		return nil, query.ImportAtLimit
	}
	return moves, 0
}

// keepsTicketOnDate reports whether the purchase of an order has a ticket on that order's date, apart from some of the order's.
func (s *state) keepsTicketOnDate(order orderSlot, leaving ticketSet) bool {
	return slices.ContainsFunc(s.ordersOfPurchase(s.orders.At(order)), func(each orderSlot) bool {
		staying := s.openTickets(s.orders.At(each))
		if each == order {
			staying = staying.without(leaving)
		}
		isTicket := func(t ticketRecord) bool { return !t.AddOn }
		return s.dateOf(each) == s.dateOf(order) && slices.ContainsFunc(s.ticketsIn(each, staying), isTicket)
	})
}

// addOnsToMove returns the open add-ons of an order that were bought here for a date, and are not redeemed.
func (s *state) addOnsToMove(order orderSlot, date *event) (addOns ticketSet) {
	o := s.orders.At(order)
	if o.Kind == holdfast.SoldElsewhere || s.eventOf(o) != date {
		return noTickets
	}
	open := s.openTickets(o)
	for index, t := range s.ticketsOf(o) {
		if open.has(index) && t.AddOn && !date.wasUsed(t) {
			addOns.add(ticketAt(index))
		}
	}
	return addOns
}

// claimAddOns finds the add-ons of the same names on this date. They keep their prices.
func (d *dateRun) claimAddOns(order orderSlot, addOns ticketSet) (move addOnMove, isPossible bool) {
	s := &d.m.state
	from := s.dateOf(order)
	move.changeRequest = changeRequest{order: order, tickets: addOns, byStaff: true, waive: true}
	if s.checkExchange(s.orders.At(order), addOns) != holdfast.OK || from.spec.Currency != d.e.spec.Currency {
		return move, false
	}
	for _, t := range s.ticketsIn(order, addOns) {
		first, exists := d.firstUnitOfAddOn(from.spec.Sections[from.units.Section(t.Seat)].Name)
		if !exists {
			return move, false
		}
		unit, refusal := d.claim(&command.ImportLine{Seat: first, AnyInSection: true}, move.units, nil)
		if refusal != 0 {
			return move, false
		}
		move.units = append(move.units, unit)
		move.prices = append(move.prices, holdfast.SeatPrice{AmountMinor: t.PriceMinor})
	}
	plan := changePlan{changeRequest: move.changeRequest, units: move.units, prices: move.prices}
	plan.price(s, d.e)
	return move, plan.difference() == 0
}

func (d *dateRun) firstUnitOfAddOn(name string) (_ holdfast.SeatIndex, exists bool) {
	for r := range d.seatLayout().Ranges() {
		if r.Count > 0 && d.e.spec.IsAddOn(r.At.Section) && d.e.spec.Sections[r.At.Section].Name == name {
			return r.First, true
		}
	}
	return 0, false
}

// moveAddOns makes the exchanges, once their purchase has a ticket on this date.
func (d *dateRun) moveAddOns(moves []addOnMove) {
	m := d.m
	for _, move := range moves {
		plan := changePlan{changeRequest: move.changeRequest, units: move.units, prices: move.prices}
		plan.price(&m.state, d.e)
		plan.credit = takeFunds(m.state.fundsOf(m.state.orders.At(move.order)), plan.old.owed, false)
		id := d.unusedOrderID(m.state.orderID(move.order))
		sale := fixedSale{buyer: id.Hold().StaffBuyer(), units: move.units, seatsMinor: plan.quote.SeatsMinor}
		for i, unit := range move.units {
			d.take(unit)
			sale.prices = append(sale.prices, move.prices[i].AmountMinor)
		}
		m.completeChange(d.e, m.holdFixedSale(d.e, id.Hold(), &sale), &plan, holdfast.SoldByExchange, 0)
	}
}

// unusedOrderID returns an id for this date. It takes its random bytes from another id.
func (d *dateRun) unusedOrderID(other holdfast.OrderID) holdfast.OrderID {
	for {
		serial := other[len(other)-4:]
		binary.BigEndian.PutUint32(serial, binary.BigEndian.Uint32(serial)+1)
		id := holdfast.NewImportedOrderID(d.e.id, holdfast.WallTime(d.m.state.wallMs), other)
		if d.m.findHold(id.Hold()) == 0 && d.m.findPerson(id.Hold()) == 0 {
			return id
		}
	}
}
