package refmodel

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file books the money of a bank transfer until it has an order: see the table under "Bank transfers" in
// docs/concepts/money.md.

func (x *modelBankTransfer) liveParts() []holdfast.OrderPayment {
	return filter(x.parts, func(p holdfast.OrderPayment) bool { return !p.Reversed })
}

// missing returns what a transfer without an order needs to buy its seats.
func (l *modelPaymentLink) missing() int64 {
	if l.State == holdfast.PaymentLinkCancelled {
		return 0
	}
	due := l.Amount.AmountMinor
	for _, p := range l.transfer.liveParts() {
		due -= p.AmountMinor
	}
	return due
}

// transferWithoutOrder returns the confirmed transfer that would make an order, or nil.
func (m *model) transferWithoutOrder(e *modelEvent, id holdfast.OrderID) *modelPaymentLink {
	if l := e.paymentLink(id.Hold()); l != nil && l.isConfirmedTransfer() && m.findOrder(e, id) == nil {
		return l
	}
	return nil
}

// hasHadPart reports whether a command's entry of a statement was once a part of its transfer.
func (e *modelEvent) hasHadPart(c *command.RecordPayment) bool {
	l := e.paymentLink(c.Order.Hold())
	return l != nil && !l.isLink() && c.BankEntry != holdfast.BankEntryID{} &&
		slices.ContainsFunc(l.transfer.parts, func(p holdfast.OrderPayment) bool { return p.BankEntry == c.BankEntry })
}

func (m *model) receiveBankTransfer(e *modelEvent, l *modelPaymentLink, c *command.RecordPayment) holdfast.Outcome {
	x := l.transfer
	due := l.missing()
	p := holdfast.OrderPayment{Method: cmp.Or(c.Method, holdfast.ByBankTransfer), AmountMinor: cmp.Or(c.AmountMinor, due),
		Reference: cmp.Or(c.Reference, x.reference.String()), Author: m.author, BankEntry: c.BankEntry, BookedOn: holdfast.WallTime(c.BookedMs)}
	isPart := l.State == holdfast.PaymentLinkOpen && p.AmountMinor < due
	switch {
	case c.IsReturnedRefund:
		return holdfast.OrderUnknown
	case due == 0 && (p.AmountMinor == 0 || !c.EvenIfPaid):
		return holdfast.InvoiceNotOpen
	case e.isMistaken(c, due), isPart && p.Method != holdfast.ByBankTransfer:
		return holdfast.AmountMismatch
	case m.suspended:
		return holdfast.PaymentsPaused
	case isPart && len(x.parts) >= m.limits.PaymentsPerOrderMax-1:
		return holdfast.LedgerFull
	}

	if h := m.holds[l.Hold]; h != nil && h.state != holdfast.HoldHeld { // the money overtakes a payment by card
		m.cancelAttempt(h)
	}
	h := m.holds[l.Hold]
	switch {
	case h != nil && isPart:
		p.Number = uint16(len(x.parts) + 1)
		p.At = holdfast.WallTime(m.wallMs)
		x.parts = append(x.parts, p)
		return holdfast.OK
	case h != nil && m.checkPersonOf(h, x.traits) != holdfast.OK:
		m.endHold(h, holdfast.HoldReleased)
	case h == nil && p.AmountMinor >= due && x.late != nil:
		x.late.traits = x.traits
		m.holdAgain(x.late)
	}
	switch h = m.holds[l.Hold]; {
	case h == nil:
		h = m.makeOrderOfNothing(e, l)
	case h.order == nil:
		m.makeOrder(h, &modelOrder{kind: holdfast.SoldByTransfer, invoiced: true, modelPurchase: h.newPurchase(x.mail, x.traits)}, l.bill)
		m.takeMoney(h, x.liveParts()...)
	}
	m.takeMoney(h, p)
	return holdfast.OK
}

// takeMoney adds payments to an order. What is not due of each becomes a refund.
func (m *model) takeMoney(h *modelHold, payments ...holdfast.OrderPayment) {
	for _, p := range payments {
		p.SurplusMinor = max(p.AmountMinor-h.order.invoiceDue(), 0)
		if p.IsReturnedRefund {
			p.SurplusMinor = p.AmountMinor
		}
		m.addPayment(h.order, p)
		if p.SurplusMinor > 0 {
			r := m.addRefund(nil, h, p.SurplusMinor)
			r.payer = h
			r.Method = p.Method
			r.Payment = uint16(len(h.order.allPayments()))
			r.IsSurplus = true
		}
	}
}

func (x *modelBankTransfer) reversePart(c *command.CorrectPayment) holdfast.Outcome {
	at := slices.IndexFunc(x.parts, func(p holdfast.OrderPayment) bool { return p.Number == c.Payment && !p.Reversed })
	if at < 0 || c.Method != 0 {
		return holdfast.PaymentFixed
	}
	x.parts[at].Reversed = true
	return holdfast.OK
}

// endBankTransfer follows the end of its unsold hold.
func (m *model) endBankTransfer(e *modelEvent, l *modelPaymentLink) {
	if !l.isConfirmedTransfer() {
		e.paymentLinks = without(e.paymentLinks, l)
	} else if parts := l.transfer.liveParts(); len(parts) > 0 {
		m.takeMoney(m.makeOrderOfNothing(e, l), parts...)
	}
}

// makeOrderOfNothing returns a cancelled order without a price, for the money of an ended transfer. Its tickets name the seats
// that the buyer had wanted.
func (m *model) makeOrderOfNothing(e *modelEvent, l *modelPaymentLink) *modelHold {
	h := e.newHold(l.Hold, l.Hold.StaffBuyer())
	h.state = holdfast.HoldSold
	o := &modelOrder{event: e, kind: holdfast.SoldByTransfer, state: holdfast.OrderCancelled, soldMs: m.wallMs,
		modelPurchase: h.newPurchase(l.transfer.mail, l.transfer.traits), numberInShow: len(m.ordersInShow(e))}
	var parts []holdfast.LedgerPart
	for i, u := range l.transfer.units {
		t := holdfast.Ticket{Number: holdfast.TicketNumber(i + 1), Seat: u, Tier: e.units[u].tier, AddOn: e.isAddOn(u), SeatReturned: true}
		o.tickets = append(o.tickets, &modelTicket{Ticket: t, cameUnpaid: true})
		parts = append(parts, holdfast.LedgerPart{Kind: holdfast.PartTicket, Ticket: t.Number})
	}
	for _, kind := range []holdfast.LedgerEntryKind{holdfast.LedgerSale, holdfast.LedgerInvoiceCancelled} {
		o.entries = append(o.entries, holdfast.LedgerEntry{Kind: kind, At: holdfast.WallTime(m.wallMs), Parts: parts})
	}
	o.orders = append(o.orders, h)
	h.order = o
	m.holds[h.id] = h
	e.holdsOf[h.buyer] = append(e.holdsOf[h.buyer], h)
	e.orders = append(e.orders, h)
	l.forgetBuyer()
	return h
}
