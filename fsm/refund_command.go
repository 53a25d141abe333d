package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the refund that staff ask for, and its preview.

func init() { handle((*Machine).refund, (*Machine).fillRefundResult) }

// refund refunds tickets, an amount, the fees or the donation of a purchase, on all its orders or on none. The seats go back on sale at once,
// without waiting for the money to reach the buyer, or else are blocked.
func (m *Machine) refund(c *command.Refund) holdfast.Outcome {
	s := &m.state
	plans, outcome := m.checkRefund(c)
	if outcome != holdfast.OK {
		return outcome
	}
	for _, plan := range plans {
		if used, _ := s.usedTickets(s.orders.At(plan.order)); used.overlaps(plan.tickets) && !c.EvenIfUsed {
			return holdfast.TicketUsed
		}
	}
	m.applyStaffRefund(plans, c.ReturnSeats)
	return holdfast.OK
}

// applyStaffRefund applies a refund whose payouts are planned. It blocks the seats of guests who are inside and, unless
// returnSeats is set, the others too.
func (m *Machine) applyStaffRefund(plans refundPlans, returnSeats bool) {
	s := &m.state
	for _, plan := range plans {
		o := *s.orders.At(plan.order)
		_, toBlock := s.usedTickets(&o)
		if !returnSeats {
			toBlock = plan.tickets
		}
		toBlock = toBlock.among(plan.tickets.without(s.detailsOf(&o).Returned))

		m.applyRefund(&plan, !plan.tickets.isEmpty())
		m.notifyOfRefundWithoutMoney(&plan)
		for _, t := range s.ticketsIn(plan.order, toBlock) {
			m.transitionUnit(s.eventOf(&o), t.Seat, holdfast.Available, holdfast.Blocked, 0)
		}
	}
}

// checkRefund computes a refund, or returns why it is refused.
func (m *Machine) checkRefund(c *command.Refund) (plans refundPlans, _ holdfast.Outcome) {
	s := &m.state
	amount := c.Amount.AmountMinor
	e, hold, outcome := m.findOrder(c.Event, c.Order)
	if e != nil && amount != 0 {
		if rule, _ := e.spec.Currency.Rule(); c.Amount.Currency != e.spec.Currency || amount%rule.ChargeStep != 0 {
			return nil, holdfast.AmountMismatch
		}
	}
	if outcome != holdfast.OK {
		return nil, outcome
	}
	named := s.holds.At(hold).Order
	switch {
	case c.OnlyFees:
		plans, outcome = s.planRefundOfFees(named)
	case c.OnlyDonation:
		if plans = s.planDonationRefund(s.orders.At(named), c.IsManual()); len(plans) == 0 {
			outcome = holdfast.NoDonationToRefund
		}
	default:
		plans, outcome = s.planRequestedRefund(named, c)
	}
	if outcome != holdfast.OK {
		return nil, outcome
	}
	for _, plan := range plans {
		o := s.orders.At(plan.order)
		if outcome := s.checkMayRefund(o, c); outcome != holdfast.OK {
			return nil, outcome
		}
		if outcome := s.checkVoucherRefund(&plan, c); outcome != holdfast.OK {
			return nil, outcome
		}
		isGoodwill := amount != 0 && plan.tickets.isEmpty() && !plan.entry.OrderFee
		if isGoodwill && s.isLedgerFull(o) {
			return nil, holdfast.LedgerFull
		}
	}

	refunds := plans.payOut(s, payoutChoice{byStaff: true, manual: c.IsManual(), asCredit: c.AsCredit, method: c.Method,
		reference: c.ManualReference})
	if outcome := s.checkCredit(s.orders.At(named), refunds); c.AsCredit && outcome != holdfast.OK {
		return nil, outcome
	}
	isAsPreviewed := c.ExpectedMinor == plans.owed() && c.ExpectedMethod == holdfast.ManualMethodOf(s.payoutViews(refunds))
	if c.ExpectedMinor != 0 && !isAsPreviewed {
		return nil, holdfast.AmountMismatch
	}
	return plans, holdfast.OK
}

// planRefundOfFees computes the refund of the fees of an order's whole purchase.
func (s *state) planRefundOfFees(named orderSlot) (plans refundPlans, _ holdfast.Outcome) {
	for _, order := range s.ordersOfPurchase(s.orders.At(named)) {
		if plan := s.planFeeRefund(order); plan.owed > 0 {
			plans = append(plans, plan)
		}
	}
	if len(plans) == 0 {
		return nil, holdfast.NoFeesToRefund
	}
	return plans, holdfast.OK
}

// planRequestedRefund computes the refund of the tickets and the amount of a command.
func (s *state) planRequestedRefund(named orderSlot, c *command.Refund) (refundPlans, holdfast.Outcome) {
	o := s.orders.At(named)
	scope := []orderSlot{named}
	if c.WholePurchase {
		scope = append(scope, slices.DeleteFunc(s.ordersOfPurchase(o), func(order orderSlot) bool { return order == named })...)
	}
	// From version 2 on, WholePurchase changes nothing for a purchase of one order, so a client need not read which it is.
	isOfOneOrder := !c.WholePurchase || len(scope) == 1 && s.clusterVersion >= 2
	if outcome := s.checkMayRefund(o, c); outcome != holdfast.OK && isOfOneOrder && len(c.LinkedTickets) == 0 {
		return nil, outcome
	}
	selected, ok := s.selectForRefund(scope, c)
	if !ok {
		return nil, holdfast.SeatNotInOrder
	}
	lines := s.linesToRefund(o, selected)
	var others []refundLines
	for _, order := range scope {
		others = append(others, refundLines{order: order})
	}
	if !c.IsManual() { // what staff pay out really leaves
		s.addUnassigned(lines)
		s.addUnassigned(others)
	}
	switch {
	case c.Amount.AmountMinor != 0:
		return s.divideAmount(c.Amount.AmountMinor, lines, others)
	case c.IsManual() && !c.NamesTickets() && slices.ContainsFunc(scope, s.onlyAwaitsPayout): // staff mean that payout
		return nil, holdfast.RefundOwed
	case len(lines) > 0:
		return s.withKeptByExchanges(s.planRefunds(lines, c.Reason)), holdfast.OK
	case o.State == holdfast.OrderExchanged && !c.WholePurchase: // staff mean the tickets of another order
		return nil, holdfast.TicketNotValid
	}
	return nil, holdfast.OK // all is refunded already
}

// onlyAwaitsPayout reports whether an order has no ticket left, and a refund that staff can pay out.
func (s *state) onlyAwaitsPayout(order orderSlot) bool {
	o := s.orders.At(order)
	return s.openTickets(o).isEmpty() && slices.ContainsFunc(s.refundViews(o), func(r holdfast.Refund) bool { return r.State.CanBePaidOut() })
}

// selectForRefund returns the tickets that a command names or, if it names none, those of the orders in scope. The first of
// these is the command's own. ok is false if a named ticket is not an open one of the purchase.
func (s *state) selectForRefund(scope []orderSlot, c *command.Refund) (_ ticketsByOrder, ok bool) {
	selected := ticketsByOrder{}
	if !c.NoTickets && !c.NamesTickets() {
		for _, order := range scope {
			selected[order] = s.openTickets(s.orders.At(order))
		}
	}
	named := s.orders.At(scope[0])
	if len(c.Seats) > 0 {
		if selected[scope[0]], ok = s.selectTickets(named, c.Seats); !ok {
			return nil, false
		}
	}
	orders := s.ordersOfPurchase(named)
	for _, id := range c.LinkedTickets {
		at := slices.IndexFunc(orders, func(order orderSlot) bool { return s.orderID(order) == id.Order })
		if at < 0 || id.Order == c.Order || !slices.Contains(s.openTickets(s.orders.At(orders[at])).numbers(), id.Number) {
			return nil, false
		}
		selected[orders[at]] = selected[orders[at]].with(ticketAt(id.Number - 1))
	}
	return selected, true
}

// checkMayRefund returns OK if the money of an order can go back as the command says.
func (s *state) checkMayRefund(o *orderRecord, c *command.Refund) holdfast.Outcome {
	hasNoMoney := o.State == holdfast.OrderUnpaid || o.State == holdfast.OrderCapturing ||
		s.invoiceDue(o, new(s.detailsOf(o))) > 0 && len(s.fundsOf(o)) == 0
	namesMoney := c.Amount.AmountMinor != 0 || c.OnlyFees
	switch {
	case o.State == holdfast.OrderCancelled, o.State == holdfast.OrderUnpaid && namesMoney, hasNoMoney && c.IsManual():
		return holdfast.OrderNotPaid
	case s.refundsWait(o):
		return holdfast.OrderDisputed
	}
	return holdfast.OK
}

// PreviewRefund returns what a refund would do now, or why it would be refused.
func (m *Machine) PreviewRefund(c *command.Refund) holdfast.RefundPreview {
	s := &m.state
	plans, outcome := m.checkRefund(c)
	if outcome != holdfast.OK {
		return holdfast.RefundPreview{Refused: outcome}
	}
	preview := holdfast.RefundPreview{AmountMinor: plans.owed(), Currency: m.event(c.Event).spec.Currency}
	var refunds []refundRecord
	for _, plan := range plans {
		o := s.orders.At(plan.order)
		used, inside := s.usedTickets(o)
		preview.Orders = append(preview.Orders, holdfast.OrderRefund{
			Order:       s.idOf(o),
			Entry:       s.entryView(o, &plan.after.quote, &plan.entry),
			Tickets:     plan.tickets.numbers(),
			Used:        plan.tickets.among(used).numbers(),
			Inside:      plan.tickets.among(inside).numbers(),
			Transferred: plan.tickets.among(s.transferred(new(s.detailsOf(o)))).numbers(),
		})
		preview.KeptMinor += plan.kept
		for _, number := range plan.tickets.numbers() {
			preview.ImportedMinor += s.externalOf(o, int(number)-1).Import.PriceMinor
		}
		refunds = append(refunds, plan.refunds...)
	}
	preview.Payouts = s.payoutViews(refunds)
	return preview
}

func (m *Machine) fillRefundResult(c *command.Refund, o holdfast.Outcome) {
	if o != holdfast.EventUnknown && o != holdfast.OrderUnknown {
		m.addHoldToResult(c.Event, c.Order.Hold())
	}
}
