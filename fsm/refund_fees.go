package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file refunds the booking fees of a purchase, and leaves its tickets valid. From then on each ticket is worth only its
// price: see state.worthOfLines.

// refundFees is refund for a command with OnlyFees.
func (m *Machine) refundFees(c *command.Refund) holdfast.Outcome {
	orders, preview := m.checkFeeRefund(c)
	if preview.Refused != 0 {
		return preview.Refused
	}

	for _, order := range orders {
		plan := m.planFeeRefund(order, c) // anew, because the orders can share a payment
		m.applyRefund(&plan, false)
		m.notifyOfRefundWithoutMoney(&plan)
	}
	return holdfast.OK
}

// checkFeeRefund returns the orders of the purchase that have fees to refund, oldest first, and the sum of their refunds.
func (m *Machine) checkFeeRefund(c *command.Refund) (orders []orderSlot, sum holdfast.RefundPreview) {
	s := &m.state
	e, slot, outcome := m.findOrder(c.Event, c.Order)
	if outcome != holdfast.OK {
		return nil, holdfast.RefundPreview{Refused: outcome}
	}
	sum.Currency = e.spec.Currency
	sum.Entry = holdfast.LedgerEntry{Kind: holdfast.LedgerRefund, At: holdfast.WallTime(s.wallMs)}
	var refunds []refundRecord
	for _, order := range s.ordersOfPurchase(s.orders.At(s.holds.At(slot).Order)) {
		o := s.orders.At(order)
		if value := s.valueOf(o); value.refundableFees() == 0 {
			continue
		}
		if outcome := s.checkMayRefund(o, c); outcome != holdfast.OK {
			return nil, holdfast.RefundPreview{Refused: outcome}
		}
		plan := m.planFeeRefund(order, c)
		orders = append(orders, order)
		refunds = append(refunds, plan.refunds...)
		sum.Entry.AmountMinor += plan.owed
		sum.Entry.Parts = append(sum.Entry.Parts, s.entryParts(o, &plan.after.quote, &plan.entry)...)
	}
	sum.Payouts = s.payoutViews(refunds)
	switch {
	case len(orders) == 0:
		return nil, holdfast.RefundPreview{Refused: holdfast.NoFeesToRefund}
	case !isAsExpected(c, sum.Entry.AmountMinor, sum.Payouts):
		return nil, holdfast.RefundPreview{Refused: holdfast.AmountMismatch}
	}
	return orders, sum
}

// refundableFees returns the fees of the open tickets and of the order, with their tax, as far as the order still has the money.
func (v *orderValue) refundableFees() int64 { return min(v.lines.taxed.total().FeesMinor, v.remaining) }

// planFeeRefund computes the refund of one order's fees. Earlier credit then counts against the prices alone.
func (m *Machine) planFeeRefund(order orderSlot, c *command.Refund) refundPlan {
	s := &m.state
	o := s.orders.At(order)
	before := s.valueOf(o)
	plan := refundPlan{order: order, after: before}
	plan.owed = plan.after.takeRemaining(before.refundableFees())
	plan.after.feesRefunded = true
	s.sumOpenLines(o, &plan.after)
	plan.entry = s.newEntry(order, holdfast.LedgerRefund, plan.owed, &before, &plan.after)
	plan.payOut(s, s.fundsOf(o), payoutChoiceOf(c))
	return plan
}
