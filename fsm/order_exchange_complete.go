package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file completes a change, if its difference is the one that was agreed to.

func init() { handle((*Machine).changeOrder, nil) }

// sellChange is sell for the hold of a change. payment is the slot of its current attempt, or 0.
func (m *Machine) sellChange(e *event, slot holdSlot, payment paymentSlot, c *command.Sell) holdfast.Outcome {
	h := m.state.holds.At(slot)
	if c.SaleKind.ByStaff() || c.Promo != (holdfast.PromoCode{}) {
		return holdfast.ChangeNotAllowed
	}
	if c.SaleKind == holdfast.SoldWithoutCharge {
		plan, outcome := m.planBuyersChange(e, h)
		switch {
		case h.State != holdfast.HoldHeld:
			return holdfast.HoldInPayment
		case outcome != holdfast.OK:
			return outcome
		case plan.difference() > 0:
			return holdfast.PaymentRequired
		case plan.difference() != -c.RefundMinor:
			return holdfast.AmountMismatch
		}
		m.completeChange(e, slot, &plan, holdfast.SoldWithoutCharge, 0)
		return holdfast.OK
	}
	if outcome := m.checkSale(e, h, c, payment, new(m.quoteOfSale(e, h, payment, c))); outcome != holdfast.OK {
		return outcome
	}
	m.state.payments.Edit(payment).Traits[holdfast.Card] = c.Traits[holdfast.Card]
	m.attachRef(payment, c.Payment)
	refusal := m.completePaidChange(e, slot, payment)
	if refusal != holdfast.OK {
		m.state.payments.Edit(payment).Refusal = refusal
		m.cancelAttempt(e, slot)
	}
	return refusal
}

// completePaidChange completes a change whose difference the provider has charged, if that is still its difference.
func (m *Machine) completePaidChange(e *event, slot holdSlot, payment paymentSlot) holdfast.Outcome {
	plan, outcome := m.planBuyersChange(e, m.state.holds.At(slot))
	p := m.state.payments.At(payment)
	if outcome != holdfast.OK || plan.difference() != p.chargeMinor() {
		return holdfast.ChangeNotAllowed
	}
	if outcome := m.gateCheckoutOfChange(e, &plan, p.Traits[holdfast.Card]); outcome != holdfast.OK {
		return outcome
	}
	m.completeChange(e, slot, &plan, holdfast.SoldByPayment, payment)
	return holdfast.OK
}

// changeOrder completes a change at the box office.
func (m *Machine) changeOrder(c *command.ChangeOrder) holdfast.Outcome {
	e, slot, outcome := m.findCommandHold(c.Event, c.Hold)
	if outcome != holdfast.OK {
		return outcome
	}
	h := m.state.holds.At(slot)
	if outcome := m.checkMayChange(h, c.Hold.StaffBuyer()); outcome != holdfast.OK {
		return outcome
	}
	r, ok := m.pendingChangeOf(c.Hold)
	if !ok || !r.byStaff || m.state.orderID(r.order) != c.Order {
		return holdfast.ChangeNotAllowed
	}
	if outcome := m.checkPromo(e, c.Discount.Promo, 0); outcome != holdfast.OK {
		return outcome
	}
	r.discount = c.Discount
	r.waive = c.Waive
	r.method = c.Method
	plan, outcome := m.planChangeOfHold(e, h, r)
	kind := holdfast.SoldWithoutCharge
	switch {
	case outcome != holdfast.OK:
		return outcome
	case plan.difference() != c.DifferenceMinor:
		return holdfast.AmountMismatch
	case plan.difference() <= 0 && c.Waive:
		kind = holdfast.SoldComplimentary
	case plan.difference() <= 0:
	case c.Method == holdfast.InCash:
		kind = holdfast.SoldForCash
	case c.Method == holdfast.ByCard:
		kind = holdfast.SoldByCard
	default:
		return holdfast.PaymentRequired
	}
	m.completeChange(e, slot, &plan, kind, 0)
	return holdfast.OK
}

// completeChange ends the old tickets, and makes the hold in a slot a linked order of the same buyer. kind says how the
// difference was paid. payment is the slot of that payment at the provider, or 0.
func (m *Machine) completeChange(
	e *event, slot holdSlot, plan *changePlan, kind holdfast.SaleKind, payment paymentSlot,
) {
	s := &m.state
	id := s.holds.At(slot).ID
	m.endChange(id)
	origin := *s.orders.At(plan.order)
	details := orderDetails{Quote: plan.quote, Promo: plan.promo}
	var cashier uint16
	isAtCounter := plan.byStaff && payment == 0 // otherwise see settleExpected
	if isAtCounter {
		cashier = m.state.cashierNumber(e, m.author)
	}
	if !plan.tickets.isEmpty() {
		m.endExchangedTickets(plan)
		m.takeSeatsInPlace(e, slot, plan)
		if plan.difference() <= 0 {
			kind = holdfast.SoldByExchange
		}
	}
	ref := ""
	if payment != 0 {
		ref = string(s.payments.At(payment).ref())
	}
	sold := orderRecord{Purchase: s.storePurchase(plan.order), Cashier: cashier, Kind: kind, State: holdfast.OrderPaid}
	if isAtCounter && plan.discount.Promo != (holdfast.PromoCode{}) && plan.promo == plan.discount.Promo {
		m.incrementPromo(e.index, plan.promo)
		sold.CountsPromo = true
	}
	order := m.makeOrder(e, slot, sold, details, ref)
	if !plan.tickets.isEmpty() && s.clusterVersion >= 2 {
		s.setLines(s.orders.At(order), plan.billLines(s, e))
	}
	if plan.waiver == waivedByStaff && plan.newMinor > plan.oldMinor {
		s.markAsGifts(s.orders.At(order))
	}
	s.continueTickets(&origin, plan.tickets, s.orders.At(order))
	m.giveOrderTo(e, slot, s.buyerIDOf(plan.order))
	m.joinPurchase(order, plan)
	if payment != 0 && e.units.TicketsAmong(plan.units) > 0 {
		m.addCard(order, s.payments.At(payment).Traits[holdfast.Card])
	}
	m.grantRefunds(order, plan.refunds, noTickets)
	if payment != 0 {
		m.attachPaymentToOrder(order, payment)
	}
	m.noteResalesOf(order)
	if plan.tickets.isEmpty() {
		m.record(plan.order, changeAddOnsBought.of(noTickets, plan.quote.TotalMinor))
		m.record(order, changeSold.of(noTickets, 0))
		return
	}
	m.record(plan.order, changeExchanged.of(plan.tickets, plan.old.owed))
	m.record(order, changeReplaces.of(s.allTickets(s.orders.At(order)), plan.old.owed))
	if len(plan.refunds) > 0 {
		m.record(order, refundGranted(noTickets, -plan.difference(), plan.refunds))
	}
	m.sendRefunds(plan.refunds)
	m.requireBalance(origin.Payment)
}

// endExchangedTickets takes the old tickets of a change out of their order and its ledger, and releases their seats.
func (m *Machine) endExchangedTickets(plan *changePlan) {
	hold := m.state.orders.At(plan.order).Hold
	m.cancelTransfers(plan.order, plan.tickets)
	m.editDetails(plan.order).Exchanged.add(plan.tickets)
	plan.old.entry.setTenders(plan.refunds, holdfast.TenderExchange)
	m.book(plan.order, plan.old.entry)
	m.setValue(plan.order, &plan.old.after)
	m.returnSeats(hold, plan.tickets)
	m.updateEndedOrder(hold)
}

// takeSeatsInPlace gives the hold of a change the seats that stay, which the old tickets have just released. Offers are made
// only between commands, so no other buyer can get them.
func (m *Machine) takeSeatsInPlace(e *event, slot holdSlot, plan *changePlan) {
	m.assignUnits(e, slot, plan.units)
	h := m.state.holds.Edit(slot)
	h.Amount = plan.quote.SeatsMinor
	for _, t := range m.state.ticketsIn(plan.order, plan.inPlace.Tickets) {
		price := plan.prices[slices.Index(plan.units, t.Seat)]
		e.units.SetPrice(t.Seat, price.Type, price.AmountMinor)
		if h.State != holdfast.HoldHeld {
			m.transitionUnit(e, t.Seat, holdfast.Held, holdfast.Paying, slot)
		}
		m.state.buyers.Edit(h.Buyer).Tickets++
	}
}

// giveOrderTo makes the order of a staff hold that of a buyer, so that its tickets count towards the buyer's limit.
func (m *Machine) giveOrderTo(e *event, slot holdSlot, buyer holdfast.BuyerID) {
	slotOfBuyer := m.findBuyer(e, buyer)
	if slotOfBuyer == 0 {
		slotOfBuyer = m.addBuyer(e, buyer)
	}
	h := m.state.holds.Edit(slot)
	m.state.buyers.Edit(h.Buyer).Tickets -= e.ticketCount(h)
	m.orderCounts.decrement(h.Buyer)
	h.Buyer = slotOfBuyer
	m.state.buyers.Edit(h.Buyer).Tickets += e.ticketCount(h)
	m.orderCounts.increment(h.Buyer)
	if limit := uint32(e.rules.SeatsPerBuyer); limit > 0 && m.state.buyers.At(slotOfBuyer).Tickets > limit {
		m.changeTerms(e) // staff may exceed the limit, which the audit must then not expect of the buyer's other orders
	}
}
