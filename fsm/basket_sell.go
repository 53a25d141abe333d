package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file sells a basket: one purchase, with an order for each date.
//
// The first order has the payment at the provider and the vouchers. Each other order gets its part of that money as a fund, like the
// order of an exchange, so refunds, disputes and chargebacks need no rules of their own. What staff take is a payment of each order,
// so that each date's cash report has its part.
//
// An order that has given its money away must never return to unpaid. So the provider must charge a basket at once, and no invoice,
// payment link or bank transfer can pay for one. Such a payment has no Machine.SaleRecord, and names no seats: if it is late, or a
// restore has lost its sale, all of it is refunded.

// checkCheckoutOf returns OK if a hold is in no basket, or is the first of one that can be sold.
func (m *Machine) checkCheckoutOf(h *holdRecord) holdfast.Outcome {
	switch {
	case !m.isInBasket(h.ID):
		return holdfast.OK
	case m.firstOfBasket(h.ID) != h.ID:
		return holdfast.HoldInBasket
	case h.State != holdfast.HoldHeld: // it has passed when its payment began
		return holdfast.OK
	}
	return m.checkBasketWith(m.basketOf(h.ID))
}

// askGateOfCheckout is askGate for the checkout of a hold. Each date of its basket judges the tickets of all.
func (m *Machine) askGateOfCheckout(e *event, h *holdRecord, r *gateRequest) holdfast.Outcome {
	if !m.isInBasket(h.ID) {
		return m.askGate(e, *r)
	}
	all := m.unitsOfBasket(m.basketOf(h.ID))
	for _, d := range all {
		request := *r
		request.rules = rulesOfPath[pathCheckout]
		request.tickets = 0
		for _, other := range all {
			if d.date.countsTicketsOf(other.date) {
				request.tickets += other.date.units.TicketsAmong(other.units)
			}
		}
		request.givenUp = request.tickets
		if d.date.limitsTiers {
			request.chosen = d.withSameTiersIn(all)
		}
		if outcome := m.askGate(d.date, request); outcome != holdfast.OK {
			return outcome
		}
	}
	return holdfast.OK
}

// A basketSale is a basket that is being sold. Its holds are in no basket any more.
type basketSale struct {
	dates  []basketDate
	quotes []eventspec.Quote
}

// beginBasketSale returns nil unless a hold is in a basket. The discount applies if no payment is in progress.
func (m *Machine) beginBasketSale(hold holdfast.HoldID, discount holdfast.Discount) *basketSale {
	if !m.isInBasket(hold) {
		return nil
	}
	quotes := m.currentQuotes(m.basketOf(hold), discount)
	return &basketSale{m.dissolveBasket(hold), quotes}
}

// sellRestOfBasket makes the orders of the other dates, once the first hold is an order. isOnline says that the provider has charged
// what the vouchers have left. sale may be nil.
func (m *Machine) sellRestOfBasket(sale *basketSale, first orderSlot, isOnline bool) {
	if sale == nil {
		return
	}
	s := &m.state
	model := *s.orders.At(first)
	sold := s.detailsOf(&model)
	vouchersMinor, _ := s.paidByVouchers(&sold)
	vouchersMinor -= s.voucherShareOf(&model, &sold)
	tickets := s.allTickets(&model).count()
	for i := 1; i < len(sale.dates); i++ {
		e := sale.dates[i].date
		slot := sale.dates[i].slot
		details := orderDetails{Quote: sale.quotes[i]}
		made := changeRecord{Origin: first, IsOfBasket: true, VoucherMinor: min(vouchersMinor, details.Quote.TotalMinor)}
		vouchersMinor -= made.VoucherMinor
		switch {
		case e.paymentRules.Promo(sold.Promo) != nil:
			details.Promo = sold.Promo
		case model.Kind != holdfast.SoldComplimentary:
			made.StaffDiscountMinor = details.Quote.DiscountMinor
		}
		o := orderRecord{Purchase: s.storePurchase(first), Kind: model.Kind, State: holdfast.OrderPaid}
		if model.Kind.ByStaff() {
			o.Cashier = s.cashierNumber(e, m.author)
		}
		m.deletePerson(s.holds.At(slot).ID) // a purchase has one buyer
		made.Order = m.makeOrder(e, slot, o, details, "")
		if buyer := s.buyerIDOf(first); buyer != s.buyerIDOf(made.Order) {
			m.giveOrderTo(e, slot, buyer)
		}
		tickets = s.numberInBasket(made.Order, tickets)
		m.joinPurchaseOfBasket(made, isOnline)
	}
	m.purchaseChanged(first)
}

// numberInBasket gives the tickets of an order the numbers under which the buyer's answers are stored: those that follow the
// tickets of the earlier dates. It returns how many tickets have a number afterwards.
func (s *state) numberInBasket(order orderSlot, numbered int) int {
	for slot := s.orders.At(order).Tickets; slot != 0; slot = s.tickets.At(slot).Next {
		numbered++
		s.tickets.Edit(slot).Original = holdfast.TicketNumber(numbered)
	}
	return numbered
}

// joinPurchaseOfBasket lists an order of a basket in its purchase, and gives it its part of the first order's money.
func (m *Machine) joinPurchaseOfBasket(made changeRecord, isOnline bool) {
	s := &m.state
	quote := s.detailsOf(s.orders.At(made.Order)).Quote
	p := m.editPurchase(made.Order)
	s.changes.Append(&p.Changes, made)
	if quote.OrderFeeMinor > 0 {
		p.FeeOrder = made.Order
	}
	share := fund{payer: made.Origin, minor: made.VoucherMinor}
	if isOnline {
		share.minor = quote.TotalMinor
	}
	if share.minor > 0 {
		m.passFunds(made.Origin, made.Order, []fund{share})
	}
	s.issueSale(made.Order)
	s.indexSale(&s.orderIndex, s.orders.At(made.Order))
}

// announceBasket records the sale of each order but the first. All go into one email. sale may be nil.
func (m *Machine) announceBasket(sale *basketSale) {
	if sale == nil {
		return
	}
	for _, d := range sale.dates[1:] {
		order := m.state.holds.At(d.slot).Order
		m.noteResalesOf(order)
		m.record(order, changeSold.of(noTickets, 0))
	}
}

// isOfBasket reports whether an order was sold with the first order of its purchase.
func (s *state) isOfBasket(o *orderRecord) bool {
	return o.Purchase != 0 && s.purchases.At(o.Purchase).Changes != 0 && s.changeThatMade(o).IsOfBasket
}

// voucherShareOf returns what vouchers have paid of an order's sale. In a basket they pay for one date after the other.
func (s *state) voucherShareOf(o *orderRecord, details *orderDetails) int64 {
	if s.isOfBasket(o) {
		return s.changeThatMade(o).VoucherMinor
	}
	minor, _ := s.paidByVouchers(details)
	return min(minor, details.Quote.TotalMinor-details.Quote.DonationMinor)
}

// exchangeCreditOf returns what an order has got for the tickets that it replaces.
func (s *state) exchangeCreditOf(o *orderRecord) int64 {
	if s.isOfBasket(o) {
		return 0
	}
	return s.creditOf(o)
}

// paidThroughBasket returns what an order has got of its basket's payments or, with a negative sign, has passed on of them.
func (s *state) paidThroughBasket(o *orderRecord) (minor int64) {
	if s.isOfBasket(o) {
		return s.creditOf(o)
	}
	for _, other := range s.restOfBasket(o) {
		minor -= s.creditOf(s.orders.At(other))
	}
	return minor
}

// restOfBasket returns the orders that were sold together with the first order of a purchase. It returns none for another order.
func (s *state) restOfBasket(first *orderRecord) (orders []orderSlot) {
	for c := range s.changes.Backward(s.purchaseOf(first).Changes) {
		if c.IsOfBasket && c.Origin == s.slotOf(first) {
			orders = append(orders, c.Order)
		}
	}
	slices.Reverse(orders)
	return orders
}

// hasPaymentRef reports whether the order is indexed by the provider's id of its payment. In a basket, only the first order is.
func (o *orderRecord) hasPaymentRef() bool { return o.Kind == holdfast.SoldByPayment && o.RefBytes > 0 }
