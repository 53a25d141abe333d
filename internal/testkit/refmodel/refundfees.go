package refmodel

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file refunds the booking fees alone: see "Refunds" in docs/concepts/money.md.

func (m *model) refundFees(e *modelEvent, c *command.Refund) holdfast.Outcome {
	orders, outcome := m.ordersWithFees(e, c)
	for _, h := range orders {
		m.refundBy(h, h.feeTerms(c))
	}
	return outcome
}

// feeTerms returns the refund of one order's fees.
func (h *modelHold) feeTerms(c *command.Refund) refundTerms {
	_, _, fees := h.order.lines(h.order.openTickets(), true)
	return refundTerms{onlyFees: true, amount: min(fees.sum(), h.order.remaining), tells: true,
		how: modelPayout{byStaff: true, manual: c.IsManual(), method: c.Method, reference: c.ManualReference}}
}

// ordersWithFees returns the orders whose fees a command refunds, or why it is refused.
func (m *model) ordersWithFees(e *modelEvent, c *command.Refund) ([]*modelHold, holdfast.Outcome) {
	named := m.findOrder(e, c.Order)
	if named == nil {
		return nil, holdfast.OrderUnknown
	}
	orders := filter(named.order.orders, func(h *modelHold) bool { return h.feeTerms(c).amount > 0 })
	for _, h := range orders {
		switch o := h.order; {
		case o.state == holdfast.OrderUnpaid,
			c.IsManual() && (o.state == holdfast.OrderCapturing || o.invoiceDue() > 0 && len(h.funds()) == 0):
			return nil, holdfast.OrderNotPaid
		case h.refundsWait():
			return nil, holdfast.OrderDisputed
		}
	}
	if len(orders) == 0 {
		return nil, holdfast.NoFeesToRefund
	}
	return orders, holdfast.OK
}
