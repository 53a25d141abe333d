package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file adds up the orders of a purchase to what buyers and staff see: one status, one balance and one price breakdown.

// answerPurchase may show orders of other dates than c.Event. Those belong to the same show, and so to the same organization.
func answerPurchase(m *Machine, c *query.Call, q query.OrderRequest) (holdfast.Purchase, error) {
	p, ok := m.PurchaseView(c.Event, q.Order)
	if ok {
		if link, date := m.state.linkOfPurchase(m.state.holds.At(m.findHold(q.Order.Hold())).Order); link != nil {
			p.PaymentLink = new(m.expectedView(c, date, link))
		}
	}
	return p, found(ok, "order", q.Order)
}

// PurchaseView returns the purchase to which an order belongs. ok is false if the event has no such order.
func (m *Machine) PurchaseView(event holdfast.EventID, id holdfast.OrderID) (p holdfast.Purchase, ok bool) {
	_, hold, outcome := m.findOrder(event, id)
	if outcome != holdfast.OK {
		return p, false
	}
	s := &m.state
	p.Status = holdfast.StatusCancelled // the last in the list
	slots := s.ordersOfPurchase(s.orders.At(s.holds.At(hold).Order))
	for _, slot := range slots {
		order := s.orderView(slot)
		if len(slots) > fewLinks+1 { // the answer would grow with the square of the orders
			order.Links = withoutRelatives(order.Links)
		}
		if order.Status != holdfast.StatusExchanged {
			p.Status = min(p.Status, order.Status)
		}
		addToBalance(&p.Balance, &order.Balance)
		s.addToBreakdown(&p.Breakdown, s.orders.At(slot), &order)
		p.Orders = append(p.Orders, order)
	}
	p.ID = p.Orders[0].ID
	p.Code = p.Orders[0].Code
	p.Breakdown.Total = m.event(event).money(p.Balance.TotalMinor)
	return p, true
}

// withoutRelatives returns the first link, which leads to the purchase's first order, and those that are no holdfast.Relative.
func withoutRelatives(links []holdfast.OrderLink) []holdfast.OrderLink {
	others := slices.DeleteFunc(links[1:], func(link holdfast.OrderLink) bool { return link.Relation == holdfast.Relative })
	return slices.Concat(links[:1], others)
}

// addToBalance adds the balance of an order to that of its purchase.
func addToBalance(sum, b *holdfast.Balance) {
	sum.TotalMinor += b.TotalMinor
	sum.KeptMinor += b.KeptMinor
	sum.DonationMinor += b.DonationMinor
	sum.PaidMinor += b.PaidMinor
	sum.DueMinor += b.DueMinor
	sum.RefundedMinor += b.RefundedMinor
	sum.RefundPendingMinor += b.RefundPendingMinor
	sum.RefundDueMinor += b.RefundDueMinor
	sum.RefundFailedMinor += b.RefundFailedMinor
	sum.ChargedBackMinor += b.ChargedBackMinor
	sum.UnassignedMinor += b.UnassignedMinor
}

// addToBreakdown adds what an order is worth now. view is its orderView.
func (s *state) addToBreakdown(b *holdfast.Breakdown, o *orderRecord, view *holdfast.Order) {
	e := s.eventOf(o)
	e.spec.Itemize(b, e.id, view.Tickets, view.OrderFee)

	value := s.valueOf(o)
	tickets, _ := s.sumLines(o, &value.quote, value.open, false)
	b.RefundedFeesMinor -= value.refundedFees.minor()
	left, _ := s.sumLeft(o, &value, value.open)
	b.GamesMinor -= left.Total()
	b.OrderFeeMinor += value.lines.Total() + value.refundedFees.minor() + left.Total() - tickets.Total()

	kept := value.kept.total()
	b.KeptMinor += kept.Minor
	b.DonationMinor += value.donation

	credit := value.lines.Total() - value.remaining
	chargedBack := min(credit, view.Balance.ChargedBackMinor)
	b.ChargedBackMinor -= chargedBack
	b.RefundedMinor -= credit - chargedBack

	remaining := value.remainingAmounts()
	b.FeesMinor += remaining.FeesMinor + kept.fees(&value.quote).FeesMinor
	b.RefundableFeesMinor += value.refundableFees()
	b.TaxMinor += remaining.Tax() + kept.TaxMinor
}
