package refmodel

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the rules of the box office: see docs/organizers/box-office.md.

func (m *model) staffHold(e *modelEvent, c *command.StaffHold) holdfast.Outcome {
	next, outcome := m.planStaffHold(e, c)
	if outcome != holdfast.OK {
		return outcome
	}
	deadline := max(next.deadline, m.clock.Add(ms(e.rules().HoldTTLMs)))
	if next.change != nil {
		defer m.beginChange(next)
	}
	if c.Hold.IsZero() {
		m.addHold(next, deadline)
		return holdfast.OK
	}
	h := m.holds[c.Hold]
	e.setUnits(filter(h.units, func(u holdfast.SeatIndex) bool { return !next.has(u) }), nil, holdfast.Available)
	*h = *next
	e.setUnits(h.units, h, holdfast.Held)
	m.setDeadline(h, deadline)
	return holdfast.OK
}

// planStaffHold returns the hold as the command would leave it, or why that is refused. It changes nothing.
func (m *model) planStaffHold(e *modelEvent, c *command.StaffHold) (*modelHold, holdfast.Outcome) {
	code, access := m.checkEnteredCode(e, c.Allocation, c.Code, m.codeOf(e, c.Hold))
	switch count := ticketsRequested(c.Selections); {
	case e.over, e.isCancelled(), e.isDeleted(), e.sale == holdfast.SaleClosed && e.spec.EndMs() == 0:
		return nil, holdfast.EventClosed
	case !e.isVisible() && e.sale == holdfast.SaleClosed:
		return nil, holdfast.EventClosed
	case !e.isVisible():
		return nil, holdfast.EventNotOpen
	case e.sale == holdfast.SalePaused, m.suspended:
		return nil, holdfast.EventPaused
	case c.Change.IsSet():
		return m.planStaffChange(e, c)
	case access != holdfast.OK:
		return nil, access
	case !e.validSelections(c.Allocation, c.Selections), count == 0, len(c.Types) > count, slices.ContainsFunc(c.Types, e.lacksType):
		return nil, holdfast.SelectionInvalid
	}
	h := e.newHold(holdfast.HoldID(c.ID), holdfast.BuyerID(c.ID))
	outcome := holdfast.OK
	if !c.Hold.IsZero() {
		h, outcome = m.swappableHold(e, c.Hold, holdfast.BuyerID(c.Hold))
	}
	if outcome != holdfast.OK {
		return nil, outcome
	}
	req := e.staffRequest(c, h.units)
	if c.Allocation == holdfast.Public {
		req.allocation = e.allocationFor(c.Allocation, code)
	}
	var addOns []command.SeatSelection
	req.selections, addOns = splitSelections(c.Selections)
	pick := e.pickAll(req, addOns)
	if pick.outcome != holdfast.OK {
		return nil, pick.outcome
	}
	next := h.clone()
	next.units = pick.units
	for i, u := range next.units {
		next.setType(u, 0)
		if isChosen(c.Types, i) {
			next.setType(u, c.Types[i])
		}
	}
	next.code = code
	for i, u := range e.withoutAddOns(next.units) {
		if t := next.typeFromCode(u); !isChosen(c.Types, i) && next.canGet(u, t) {
			next.setType(u, t)
		}
	}
	m.price(next, h)
	if c.Price.IsSet && !next.choosePriceOfStaff(c.Price.AmountMinor) {
		return nil, holdfast.PriceOutOfRange
	}
	if !next.donate(c.Donation) {
		return nil, holdfast.DonationNotAllowed
	}
	return next, outcome
}

// checkEnteredCode is checkAccess for staff, who need no code.
func (m *model) checkEnteredCode(
	e *modelEvent, asked holdfast.AllocationIndex, code, own holdfast.AccessCode,
) (holdfast.AccessCode, holdfast.Outcome) {
	if code == (holdfast.AccessCode{}) {
		return code, holdfast.OK
	}
	return m.checkAccess(e, asked, code, own)
}

func isChosen(types []holdfast.PriceTypeIndex, i int) bool {
	return i < len(types) && types[i] != command.KeepPriceType
}

func (e *modelEvent) lacksType(t holdfast.PriceTypeIndex) bool {
	return t != command.KeepPriceType && (int(t) >= e.priceTypeCount() || t > 0 && e.spec.Prices.Types[t].Removed)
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
	b := h.discountedBill(c.Discount())
	if c.SaleKind == holdfast.SoldComplimentary {
		return modelBill{price: b.price, discount: b.price, addOns: b.addOns, addOnsDiscount: b.addOns,
			ticketBps: b.ticketBps, addOnBps: b.addOnBps, feeBps: b.feeBps, taxIncluded: b.taxIncluded}
	}
	return b
}

// invoiceDue returns what the buyer has yet to pay of an invoice. The invoice is open while that is above 0.
func (o *modelOrder) invoiceDue() int64 {
	if !o.invoiced {
		return 0
	}
	return o.worth() - (o.paid() - sumOf(filter(o.refunds, (*modelRefund).counts)) - o.exchanged)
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

func (m *model) recordPayment(e *modelEvent, c *command.RecordPayment) holdfast.Outcome {
	if e.hasHadPart(c) {
		return holdfast.OK
	}
	if l := m.transferWithoutOrder(e, c.Order); l != nil {
		return m.receiveBankTransfer(e, l, c)
	}
	h := m.findOrder(e, c.Order)
	if h == nil {
		return holdfast.OrderUnknown
	}
	o := h.order
	due := o.invoiceDue()
	amount := cmp.Or(c.AmountMinor, due)
	surplus := max(amount-due, 0)
	if c.IsReturnedRefund {
		surplus = amount
	}
	isTyped := c.BankEntry == holdfast.BankEntryID{}
	switch {
	case !isTyped && slices.ContainsFunc(o.payments, func(p holdfast.OrderPayment) bool { return p.BankEntry == c.BankEntry }):
		return holdfast.OK
	case due == 0 && (amount == 0 || !c.EvenIfPaid):
		return holdfast.InvoiceNotOpen
	case o.state == holdfast.OrderCapturing || o.state == holdfast.OrderUnpaid:
		return holdfast.OrderNotPaid
	case e.isMistaken(c, due):
		return holdfast.AmountMismatch
	case due > 0 && amount-surplus == due:
	case len(o.allPayments()) >= m.limits.PaymentsPerOrderMax:
		return holdfast.LedgerFull
	}
	m.takeMoney(h, holdfast.OrderPayment{Method: cmp.Or(c.Method, holdfast.ByBankTransfer), AmountMinor: amount, Reference: c.Reference,
		Author: m.author, IsReturnedRefund: c.IsReturnedRefund, BankEntry: c.BankEntry, BookedOn: holdfast.WallTime(c.BookedMs)})
	return holdfast.OK
}

// isMistaken reports whether staff have expected another amount to be due, or have typed one that cannot be right.
func (e *modelEvent) isMistaken(c *command.RecordPayment, due int64) bool {
	currency, _ := e.spec.Currency.Rule()
	amount := cmp.Or(c.AmountMinor, due)
	surplus := amount - due
	if c.IsReturnedRefund {
		surplus = amount
	}
	isMistyped := c.BankEntry == holdfast.BankEntryID{} && amount != due && amount%currency.ChargeStep != 0
	return cmp.Or(c.ExpectedDueMinor, due) != due || surplus > 1<<40 || isMistyped
}

func (m *model) correctPayment(e *modelEvent, c *command.CorrectPayment) holdfast.Outcome {
	if l := m.transferWithoutOrder(e, c.Order); l != nil {
		return l.transfer.reversePart(c)
	}
	h := m.findOrder(e, c.Order)
	if h == nil {
		return holdfast.OrderUnknown
	}
	o := h.order
	at := slices.IndexFunc(o.payments, func(p holdfast.OrderPayment) bool { return p.Number == c.Payment && p.CanBeCorrected() })
	if at < 0 {
		return holdfast.PaymentFixed
	}
	wrong := o.payments[at]
	surplus := first(o.refunds, func(r *modelRefund) bool { return r.IsSurplus && r.Payment == o.original(wrong).Number })
	isSettled := !o.invoiced || slices.ContainsFunc(o.refunds, func(r *modelRefund) bool { return !r.IsSurplus }) ||
		slices.ContainsFunc(o.tickets, func(t *modelTicket) bool { return t.exchanged })
	switch {
	case c.Method == 0 && (wrong.PaysForOrder() && isSettled || surplus != nil && surplus.State == holdfast.RefundIsPaid):
		return holdfast.PaymentFixed
	case wrong.Method == c.Method:
		return holdfast.OK
	case len(o.allPayments()) > m.limits.PaymentsPerOrderMax-2:
		return holdfast.LedgerFull
	}
	o.payments[at].Reversed = true
	m.addPayment(o, holdfast.OrderPayment{Method: wrong.Method, AmountMinor: -wrong.AmountMinor, SurplusMinor: -wrong.SurplusMinor,
		Corrects: c.Payment, Author: m.author})
	switch {
	case surplus == nil || surplus.State != holdfast.RefundIsDue:
	case c.Method == 0:
		surplus.State = holdfast.RefundIsVoid
	default:
		surplus.Method = c.Method
	}
	if c.Method != 0 {
		wrong.Method = c.Method
		wrong.Corrects = c.Payment
		wrong.Author = m.author
		m.addPayment(o, wrong)
	}
	return holdfast.OK
}

func (m *model) cancelInvoice(e *modelEvent, c *command.CancelInvoice) holdfast.Outcome {
	h, outcome := m.openInvoice(e, c.Order)
	if outcome == holdfast.OK && !c.EvenIfUsed && slices.ContainsFunc(h.order.openTickets(), (*modelTicket).isUsed) {
		return holdfast.TicketUsed
	}
	if outcome == holdfast.OK {
		due := h.order.worth()
		m.grant(h, h.funds(), nil, modelPayout{})
		m.cancelUnpaid(h)
		h.order.kept = nil
		h.order.donation = 0
		m.book(h.order, holdfast.LedgerInvoiceCancelled, due)
	}
	return outcome
}
