package refmodel

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the rules of the box office: see docs/organizers/box-office.md.

func (m *model) staffHold(e *modelEvent, c *command.StaffHold) holdfast.Outcome {
	badType := func(t holdfast.PriceTypeIndex) bool {
		return int(t) >= e.priceTypeCount() || t > 0 && e.spec.Prices.Types[t].Removed
	}
	switch count := ticketsRequested(c.Selections); {
	case e.over, e.isCancelled(), e.isDeleted(), e.sale == holdfast.SaleClosed && e.spec.EndMs() == 0:
		return holdfast.EventClosed
	case !e.isVisible() && e.sale == holdfast.SaleClosed:
		return holdfast.EventClosed
	case !e.isVisible():
		return holdfast.EventNotOpen
	case e.sale == holdfast.SalePaused, m.suspended:
		return holdfast.EventPaused
	case !e.validSelections(c.Allocation, c.Selections), count == 0, len(c.Types) > count,
		slices.ContainsFunc(c.Types, badType):
		return holdfast.SelectionInvalid
	}
	h := e.newHold(holdfast.HoldID(c.ID), holdfast.BuyerID(c.ID))
	if !c.Hold.IsZero() {
		var outcome holdfast.Outcome
		if h, outcome = m.openHold(e, c.Hold, holdfast.BuyerID(c.Hold)); outcome != holdfast.OK {
			return outcome
		}
	}
	req := e.staffRequest(c, h.units)
	var extras []command.SeatSelection
	req.selections, extras = splitSelections(c.Selections)
	pick := e.pickAll(req, extras)
	if pick.outcome != holdfast.OK {
		return pick.outcome
	}
	next := h.clone()
	next.units = pick.units
	for i, u := range next.units {
		next.setType(u, 0)
		if i < len(c.Types) {
			next.setType(u, c.Types[i])
		}
	}
	m.price(next, h)
	deadline := max(h.deadline, m.clock.Add(ms(e.rules().HoldTTLMs)))
	if c.Hold.IsZero() {
		m.addHold(next, deadline)
		return holdfast.OK
	}
	e.setUnits(filter(h.units, func(u holdfast.SeatIndex) bool { return !next.has(u) }), nil, holdfast.Free)
	*h = *next
	e.setUnits(h.units, h, holdfast.Held)
	m.setDeadline(h, deadline)
	return holdfast.OK
}

func (e *modelEvent) staffRequest(c *command.StaffHold, own []holdfast.SeatIndex) seatRequest {
	return seatRequest{allocation: e.allocationFor(c.Allocation, holdfast.AccessCode{}), selections: c.Selections,
		ownSeats: own, byStaff: true}
}

func (m *model) fillStaffHold(e *modelEvent, c *command.StaffHold, r *command.Result) {
	switch r.Outcome {
	case holdfast.OK:
		if e != nil {
			m.addHoldToResult(e, cmp.Or(c.Hold, holdfast.HoldID(c.ID)), r)
		}
	case holdfast.SeatRestricted, holdfast.SeatSold, holdfast.SeatInPayment, holdfast.SeatHeld:
		var own []holdfast.SeatIndex
		if h, _ := m.findHold(e, c.Hold); h != nil {
			own = h.units
		}
		if e != nil && e.validSelections(c.Allocation, c.Selections) {
			r.Unavailable = e.unavailableSeats(e.staffRequest(c, own))
		}
	}
}

// saleBill returns the totals of a sale without the provider.
func (h *modelHold) saleBill(c *command.Sell) modelBill {
	b := h.bill(c.Promo)
	if c.SaleKind == holdfast.SoldComplimentary {
		return modelBill{price: b.price, discount: b.price, extras: b.extras, extrasDiscount: b.extras,
			ticketBps: b.ticketBps, extraBps: b.extraBps, feeBps: b.feeBps, taxIncluded: b.taxIncluded}
	}
	return b
}

// invoiceDue returns what the buyer has yet to pay of an invoice. The invoice is open while that is above 0.
func (o *modelOrder) invoiceDue() int64 {
	if !o.onCredit {
		return 0
	}
	return o.remaining + o.kept.sum()
}

func (m *model) openInvoice(e *modelEvent, id holdfast.OrderID) (*modelHold, holdfast.Outcome) {
	switch h := m.findOrder(e, id); {
	case h == nil:
		return nil, holdfast.OrderUnknown
	case h.order.invoiceDue() == 0:
		return nil, holdfast.InvoiceNotOpen
	default:
		return h, holdfast.OK
	}
}

func (m *model) markInvoicePaid(e *modelEvent, c *command.MarkInvoicePaid) holdfast.Outcome {
	h, outcome := m.openInvoice(e, c.Order)
	if outcome == holdfast.OK && c.ExpectedMinor != 0 && c.ExpectedMinor != h.order.invoiceDue() {
		return holdfast.AmountMismatch
	}
	if outcome == holdfast.OK {
		m.book(h.order, holdfast.LedgerInvoicePaid, h.order.invoiceDue())
		h.order.onCredit = false
		h.order.invoicePaidBy = cmp.Or(c.Way, holdfast.ByTransfer)
		m.callWebhook(h, modelEffect{reason: holdfast.NotificationInvoicePaid})
	}
	return outcome
}

func (m *model) cancelInvoice(e *modelEvent, c *command.CancelInvoice) holdfast.Outcome {
	h, outcome := m.openInvoice(e, c.Order)
	if outcome == holdfast.OK && !c.EvenIfUsed && slices.ContainsFunc(h.order.openTickets(), (*modelTicket).isUsed) {
		return holdfast.TicketUsed
	}
	if outcome == holdfast.OK {
		due := h.order.invoiceDue()
		m.cancelUnpaid(h)
		h.order.kept = nil
		m.book(h.order, holdfast.LedgerInvoiceCancelled, due)
	}
	return outcome
}
