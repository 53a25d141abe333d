package refmodel

import (
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file divides a refund among the orders of a purchase: see "Refunds" in docs/concepts/money.md.

func (m *model) refund(e *modelEvent, c *command.Refund) holdfast.Outcome {
	parts, outcome := m.planRefund(e, c)
	m.refundAsStaff(parts, c.ReturnSeats)
	return outcome
}

func (m *model) refundAsStaff(parts []refundTerms, returnsSeats bool) {
	for _, terms := range parts {
		toBlock := filter(terms.tickets, func(t *modelTicket) bool { return !t.SeatReturned && (t.Inside || !returnsSeats) })
		m.refundBy(terms)
		for _, t := range toBlock {
			terms.h.event.setUnits([]holdfast.SeatIndex{t.Seat}, nil, holdfast.Blocked)
		}
	}
}

// refundTickets makes a refund that staff have not asked for.
func (m *model) refundTickets(h *modelHold, whole refundTerms) {
	parts := h.order.byOrder(whole)
	var gets int64
	for _, part := range parts {
		gets += part.value()
	}
	if gets > whole.most {
		payInTurn(parts, whole.most)
	}
	if isResale := whole.keepFees; !isResale {
		parts = withKeptInExchanges(parts)
	}
	for _, part := range parts {
		m.refundBy(part)
	}
}

// ticketsLeft returns the open tickets of all orders.
func (p *modelPurchase) ticketsLeft() (tickets []*modelTicket) {
	for _, h := range p.orders {
		tickets = append(tickets, h.order.openTickets()...)
	}
	return tickets
}

// byOrder returns the terms for each order that loses tickets or its fee. Fees are kept only where the event says so too.
func (p *modelPurchase) byOrder(whole refundTerms) (parts []refundTerms) {
	isChosen := func(t *modelTicket) bool { return slices.Contains(whole.tickets, t) }
	endsAll := len(filter(p.ticketsLeft(), isChosen)) == len(p.ticketsLeft())
	var fee []refundTerms
	for _, h := range p.orders {
		o := h.order
		part := whole
		part.h = h
		part.tickets = filter(o.openTickets(), isChosen)
		part.keepFees = whole.keepFees && h.event.spec.PaymentRules.KeepFees
		canStay := o.state == holdfast.OrderPaid && o.orderFee.Total() > 0 && !o.feesRefunded
		part.orderFee = endsAll || len(part.tickets) == len(o.openTickets()) && !canStay
		if len(part.tickets) > 0 {
			parts = append(parts, part)
		} else if o.feeStays && endsAll {
			fee = append(fee, part)
		}
	}
	return append(parts, fee...)
}

// value returns what the buyer gets if no amount is given.
func (terms refundTerms) value() int64 {
	_, lines, fees := terms.h.order.lines(terms.tickets, terms.orderFee)
	value := min(lines.sum(), terms.h.order.remaining+terms.unassigned)
	if terms.keepFees {
		return max(value-fees.sum(), 0)
	}
	return value
}

// payInTurn gives each part its value while an amount lasts, and returns the rest.
func payInTurn(parts []refundTerms, amount int64) (rest int64) {
	for i := range parts {
		parts[i].keepFees = false
		parts[i].amount = min(amount, parts[i].value())
		parts[i].most = parts[i].amount
		amount -= parts[i].amount
	}
	return amount
}

func (o *modelOrder) refundableFees() int64 {
	_, _, fees := o.lines(o.openTickets(), true)
	return min(fees.sum(), o.remaining)
}

// planRefund returns the terms of a refund, or why it is refused. It changes nothing.
func (m *model) planRefund(e *modelEvent, c *command.Refund) ([]refundTerms, holdfast.Outcome) {
	h := m.findOrder(e, c.Order)
	amount := c.Amount.AmountMinor
	currency, _ := e.spec.Currency.Rule()
	hasOthers := c.WholePurchase && h != nil && len(h.order.orders) > 1
	isAboutOneOrder := !c.OnlyFees && !c.OnlyDonation && !hasOthers && len(c.LinkedTickets) == 0
	switch {
	case amount > 0 && (c.Amount.Currency != e.spec.Currency || amount%currency.ChargeStep != 0):
		return nil, holdfast.AmountMismatch
	case h == nil:
		return nil, holdfast.OrderUnknown
	case isAboutOneOrder && h.mayRefund(c) != holdfast.OK:
		return nil, h.mayRefund(c)
	}
	parts, outcome := h.partsOfRefund(c)
	hasUsed := false
	for i, part := range parts {
		switch {
		case part.h.mayRefund(c) != holdfast.OK:
			return nil, part.h.mayRefund(c)
		case amount > 0 && len(part.tickets) == 0 && !part.orderFee && part.h.order.ledgerIsFull():
			return nil, holdfast.LedgerFull
		}
		hasUsed = hasUsed || slices.ContainsFunc(part.tickets, (*modelTicket).isUsed)
		parts[i].how = modelPayout{byStaff: true, manual: c.IsManual(), method: c.Method, reference: c.ManualReference}
	}
	if hasUsed && !c.EvenIfUsed {
		return nil, holdfast.TicketUsed
	}
	return parts, outcome
}

func (h *modelHold) mayRefund(c *command.Refund) holdfast.Outcome {
	switch o := h.order; {
	case o.state == holdfast.OrderCancelled,
		o.state == holdfast.OrderUnpaid && (c.Amount.AmountMinor > 0 || c.OnlyFees || c.IsManual()),
		c.IsManual() && (o.state == holdfast.OrderCapturing || o.invoiceDue() > 0 && len(h.funds()) == 0):
		return holdfast.OrderNotPaid
	case h.refundsWait():
		return holdfast.OrderDisputed
	}
	return holdfast.OK
}

func (h *modelHold) partsOfRefund(c *command.Refund) (parts []refundTerms, _ holdfast.Outcome) {
	if c.OnlyDonation {
		if parts = h.order.donationRefund(c.IsManual()); len(parts) == 0 {
			return nil, holdfast.NoDonationToRefund
		}
		return parts, holdfast.OK
	}
	if c.OnlyFees {
		for _, each := range filter(h.order.orders, func(h *modelHold) bool { return h.order.refundableFees() > 0 }) {
			parts = append(parts, refundTerms{h: each, onlyFees: true, amount: each.order.refundableFees()})
		}
		if len(parts) == 0 {
			return nil, holdfast.NoFeesToRefund
		}
		return parts, holdfast.OK
	}
	tickets, ok := h.ticketsNamedBy(c)
	scope := append([]*modelHold{h}, filter(h.order.orders, func(other *modelHold) bool { return c.WholePurchase && other != h })...)
	owes := func(h *modelHold) bool {
		return len(h.order.openTickets()) == 0 &&
			slices.ContainsFunc(h.order.refunds, func(r *modelRefund) bool { return r.view().State.CanBePaidOut() })
	}
	parts = h.order.byOrder(refundTerms{tickets: tickets, most: math.MaxInt64, returnsSeats: true, keepFees: c.Reason == holdfast.RefundBuyer})
	if c.Amount.AmountMinor > 0 {
		parts = withOrders(parts, scope)
	}
	for i := range parts {
		if !c.IsManual() {
			parts[i].unassigned = parts[i].h.order.unassigned
		}
	}
	switch {
	case !ok:
		return nil, holdfast.SeatNotInOrder
	case c.Amount.AmountMinor > 0:
		return withAmount(parts, c.Amount.AmountMinor)
	case !c.NamesTickets() && c.IsManual() && slices.ContainsFunc(scope, owes):
		return nil, holdfast.RefundOwed
	case len(parts) == 0 && h.order.state == holdfast.OrderExchanged && !c.WholePurchase:
		return nil, holdfast.TicketNotValid
	}
	return withKeptInExchanges(parts), holdfast.OK
}

// withOrders adds a part without tickets for each of some orders that has no part yet.
func withOrders(parts []refundTerms, orders []*modelHold) []refundTerms {
	for _, h := range orders {
		if !slices.ContainsFunc(parts, func(part refundTerms) bool { return part.h == h }) {
			parts = append(parts, refundTerms{h: h})
		}
	}
	return parts
}

// comesFrom reports whether an order is another one, or has replaced its tickets in any number of exchanges.
func (h *modelHold) comesFrom(other *modelHold) bool {
	made := h.order.origin
	return h == other || made != nil && len(made.tickets) > 0 && made.from.comesFrom(other)
}

// withKeptInExchanges also refunds what was kept in each exchange whose last tickets end.
func withKeptInExchanges(parts []refundTerms) []refundTerms {
	if len(parts) == 0 {
		return parts
	}
	orders := parts[0].h.order.orders
	for _, made := range orders[1:] {
		var open []*modelTicket
		ending := 0
		for _, h := range filter(orders, func(h *modelHold) bool { return h.comesFrom(made) }) {
			open = append(open, h.order.openTickets()...)
		}
		for _, part := range parts {
			ending += len(filter(part.tickets, func(t *modelTicket) bool { return slices.Contains(open, t) }))
		}
		c := made.order.origin
		if kept := min(c.price.old-c.price.moves, c.from.order.kept.sum()); kept > 0 && ending > 0 && ending == len(open) {
			parts = withOrders(parts, []*modelHold{c.from})
			parts[slices.IndexFunc(parts, func(part refundTerms) bool { return part.h == c.from })].ofKept += kept
		}
	}
	return parts
}

// withAmount divides an amount among some parts: first for their tickets, and then for what else their orders are worth.
func withAmount(parts []refundTerms, amount int64) ([]refundTerms, holdfast.Outcome) {
	rest := payInTurn(parts, amount)
	for i, part := range parts {
		more := min(rest, part.h.order.worth()-part.h.order.donation+part.unassigned-part.amount)
		parts[i].amount += more
		rest -= more
	}
	if rest > 0 {
		return nil, holdfast.RefundTooLarge
	}
	return filter(parts, func(part refundTerms) bool { return len(part.tickets) > 0 || part.orderFee || part.amount > 0 }), holdfast.OK
}

// ticketsNamedBy returns the tickets that a refund is about.
func (h *modelHold) ticketsNamedBy(c *command.Refund) (tickets []*modelTicket, ok bool) {
	switch {
	case c.NoTickets, c.NamesTickets():
	case c.WholePurchase:
		return h.order.ticketsLeft(), true
	default:
		return h.order.openTickets(), true
	}
	for _, seat := range c.Seats {
		t := h.order.ticketFor(seat)
		if t == nil || slices.Contains(tickets, t) || t.Refunded {
			return nil, false
		}
		tickets = append(tickets, t)
	}
	for _, id := range c.LinkedTickets {
		other := first(h.order.orders, func(other *modelHold) bool { return other != h && other.id.Order() == id.Order })
		if other == nil {
			return nil, false
		}
		tickets = append(tickets, first(other.order.openTickets(), func(t *modelTicket) bool { return t.Number == id.Number }))
	}
	return tickets, !slices.Contains(tickets, nil)
}
