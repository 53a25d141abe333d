package refmodel

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the rules for orders and tickets, apart from refunds.

// modelOrder is what a hold gains when it is sold.
type modelOrder struct {
	feesRefunded bool // those of its open tickets

	*modelPurchase

	event    *modelEvent
	kind     holdfast.SaleKind
	state    holdfast.OrderState
	ref      string
	payment  *modelPayment // nil if the provider has no money for it
	promo    holdfast.PromoCode
	soldMs   int64
	cashier  string
	invoiced bool // sold with an open invoice

	origin       *modelChange // that has made it, or nil
	numberInShow int          // how many orders of the show are older

	bill                   modelBill
	tickets                []*modelTicket
	transfers              []*holdfast.Transfer
	orderFee               holdfast.Amounts
	feeStays               bool // without tickets, for those of the purchase's other orders
	remaining              int64
	unassigned             int64 // of the credit: refunded at the provider, and staff have not said for what
	donation, lostDonation int64 // what is left of it, and what chargebacks have taken
	kept                   byRate
	lostFees               byRate // what chargebacks have taken from kept
	entries                []holdfast.LedgerEntry
	booked                 map[ledgerKey]holdfast.LedgerPart // the revenue at the last entry

	payments  []holdfast.OrderPayment // without that at the provider
	refunds   []*modelRefund
	credits   []*modelCredit
	exchanged int64 // what it has given to the orders that replace its tickets

}

type modelTicket struct {
	holdfast.Ticket       // without its Status
	feeTax          int64 // the part of the tax that is on the fees
	withEvent       bool  // it was refunded after the event had been cancelled
	returns         int   // how often it was returned for resale

	forGuest bool // at its sale, it was free by a price type that needed a code
	reseated bool
	past     []pastTicket // what it was at the end of each earlier millisecond in which it changed

	exchanged bool

	cameUnpaid bool // it was suspended at the end of the millisecond of its import, or its transfer has bought nothing
	codes      []holdfast.ExternalCode
}

func (h *modelHold) statusOf(t *modelTicket) holdfast.TicketStatus {
	switch o := h.order; {
	case t.exchanged:
		return holdfast.TicketExchanged
	case t.Refunded && !t.withEvent:
		return holdfast.TicketRefunded
	case h.event.isCancelled():
		return holdfast.TicketEventCancelled
	case h.awaitsResale(t):
		return holdfast.TicketReturned
	case h.isSuspended():
		return holdfast.TicketDisputed
	case o.state == holdfast.OrderUnpaid || o.state == holdfast.OrderCancelled, t.Import.State == holdfast.ImportSuspended:
		return holdfast.TicketUnpaid
	case o.kind == holdfast.SoldByTransfer && o.invoiceDue() > 0:
		return holdfast.TicketUnpaid
	}
	return holdfast.TicketValid
}

// ticketFor returns the ticket that has a seat, or waits for its resale; nil if there is none.
func (o *modelOrder) ticketFor(seat holdfast.SeatIndex) *modelTicket {
	return first(o.tickets, func(t *modelTicket) bool {
		return t.Seat == seat && (!t.SeatReturned || !t.Refunded && !t.exchanged && o.state != holdfast.OrderCancelled)
	})
}

func numbersOf(tickets []*modelTicket) (numbers []holdfast.TicketNumber) {
	for _, t := range tickets {
		numbers = append(numbers, t.Number)
	}
	slices.Sort(numbers)
	return numbers
}

func (m *model) makeOrder(h *modelHold, o *modelOrder, bill modelBill) {
	e := h.event
	if l := e.paymentLink(h.id); l != nil {
		l.State = holdfast.PaymentLinkPaid
		o.cashier = l.Cashier
		if l.discount.Promo != (holdfast.PromoCode{}) {
			o.promo = l.discount.Promo
			h.usesPromo = o.promo
		}
	}
	o.event = e
	o.state = holdfast.OrderPaid
	o.soldMs = m.wallMs
	o.bill = bill
	o.remaining = bill.totals().Total()
	o.donation = bill.donation
	h.donation = 0
	o.tickets, o.orderFee = bill.split(h)
	for _, t := range o.tickets {
		t.forGuest = t.Amounts.PriceMinor == 0 && t.Type != 0 && e.spec.Prices.Types[t.Type].NeedsCode
	}
	h.order = o
	o.orders = append(o.orders, h)
	h.state = holdfast.HoldSold
	h.deadline = 0
	m.book(o, holdfast.LedgerSale, o.worth())
	due := o.worth()
	for _, c := range o.credits {
		due -= c.got
	}
	method := map[holdfast.SaleKind]holdfast.PaymentMethod{holdfast.SoldForCash: holdfast.InCash, holdfast.SoldByCard: holdfast.ByCard}[o.kind]
	if due > 0 && !o.invoiced && (o.kind != holdfast.SoldByPayment || !e.takesPayments()) {
		m.addPayment(o, holdfast.OrderPayment{Method: cmp.Or(method, holdfast.External), AmountMinor: due,
			Author: o.cashier})
	}
	o.numberInShow = len(m.ordersInShow(e))
	e.orders = append(e.orders, h)
	if o.kind == holdfast.SoldByPayment {
		e.paidWith[o.ref] = true
	}
	e.setUnits(h.units, h, holdfast.Sold)
}

// orderPaid records that the money has arrived. All tickets may have been refunded meanwhile.
func (m *model) orderPaid(h *modelHold) {
	h.order.state = holdfast.OrderRefunded
	if len(h.order.openTickets()) > 0 {
		h.order.state = holdfast.OrderPaid
	}
}

// captureFailed takes a payment away from its order, and gives the buyer time to pay again.
func (m *model) captureFailed(p *modelPayment) {
	h := p.order
	o := p.order.order
	p.order = nil
	setState(p.refunded, holdfast.RefundIsVoid, nil)
	o.payment = nil
	o.state = holdfast.OrderUnpaid
	o.kept = nil
	o.donation = 0
	m.book(o, holdfast.LedgerCaptureFailed, p.total)
	if len(o.openTickets()) == 0 {
		o.state = holdfast.OrderRefunded
		if p.promo == h.usesPromo {
			h.usesPromo = holdfast.PromoCode{}
		}
		return
	}
	m.setDeadline(h, m.clock.Add(ms(cmp.Or(h.event.spec.PaymentRules.PayAgainMs, eventspec.PayAgainMsDefault))))
}

// paidAgain gives an unpaid order the id and the email address of its new payment.
func (m *model) paidAgain(h *modelHold, p *modelPayment) {
	o := h.order
	delete(h.event.paidWith, o.ref)
	h.event.paidWith[p.ref] = true
	o.ref = p.ref
	o.traits = p.traits
	o.state = holdfast.OrderCapturing
	h.deadline = 0
	if o.corrections == 0 {
		o.mail = cmp.Or(p.mail, o.mail)
	}
	m.book(o, holdfast.LedgerSale, p.total)
}

// cancelUnpaid ends an order whose buyer has not paid again in time.
func (m *model) cancelUnpaid(h *modelHold) {
	m.abandonAttempt(h)
	inside := filter(h.order.tickets, func(t *modelTicket) bool { return t.Inside && !t.SeatReturned })
	m.returnSeats(h, h.order.tickets)
	h.deadline = 0
	h.usesPromo = holdfast.PromoCode{}
	h.order.state = holdfast.OrderCancelled
	h.order.remaining = 0
	h.order.feeStays = false
	for _, t := range inside {
		h.event.keepSeatOfGuest(t)
	}
}

// returnSeats puts the seats of tickets back on sale.
func (m *model) returnSeats(h *modelHold, tickets []*modelTicket) {
	for _, t := range tickets {
		if !t.SeatReturned {
			t.SeatReturned = true
			h.units = without(h.units, t.Seat)
			h.event.setUnits([]holdfast.SeatIndex{t.Seat}, nil, holdfast.Available)
		}
	}
}

func (m *model) findOrder(e *modelEvent, id holdfast.OrderID) *modelHold {
	if h := m.holds[id.Hold()]; h != nil && h.event == e && h.order != nil {
		return h
	}
	return nil
}

func (h *modelHold) hasAddress() bool { return h.order.mail != holdfast.EmailHash{} }

func (m *model) emailOrder(e *modelEvent, c *command.EmailOrder) holdfast.Outcome {
	h := m.findOrder(e, c.Order)
	given := c.EmailHash != holdfast.EmailHash{}
	switch {
	case h == nil:
		return holdfast.OrderUnknown
	case !h.hasAddress() && !given:
		return holdfast.OrderWithoutEmail
	}
	if given && h.order.mail != c.EmailHash {
		m.changeAddress(h, c.EmailHash)
	}
	return holdfast.OK
}

func (m *model) changeAddress(h *modelHold, mail holdfast.EmailHash) {
	o := h.order
	if o.pending != nil {
		m.endHold(o.pending, holdfast.HoldReleased)
	}
	for _, each := range o.orders {
		var own []*modelTicket
		if h.hasAddress() {
			own = filter(each.order.tickets, func(t *modelTicket) bool { return t.Holder.IsZero() })
		}
		for _, t := range own {
			t.Version++
		}
		each.endTransfers(own...)
	}
	if h.hasAddress() {
		o.corrections++
	}
	o.mail = mail
}

func (m *model) reseatOrder(e *modelEvent, c *command.ReseatOrder) holdfast.Outcome {
	h := m.findOrder(e, c.Order)
	switch {
	case e.isCancelled(), e.over:
		return holdfast.EventClosed
	case !e.areSeats(c.From) || !e.areSeats(c.To):
		return holdfast.SelectionInvalid

	case h == nil:
		return holdfast.OrderUnknown
	}
	var tickets []*modelTicket
	for _, seat := range c.From {
		t := h.order.ticketFor(seat)
		if t == nil || t.Refunded || t.SeatReturned {
			return holdfast.SeatNotInOrder
		}
		tickets = append(tickets, t)
	}
	if !slices.EqualFunc(c.From, c.To, func(a, b holdfast.SeatIndex) bool { return e.daysOf(a) == e.daysOf(b) }) {
		return holdfast.ReseatChangesDays
	}
	if len(e.takenDestinations(c)) > 0 || h.hasReturnedAny(e, c.To) {
		return holdfast.SeatTaken
	}
	e.setUnits(c.From, nil, holdfast.Available)
	if c.Block {
		e.setUnits(filter(c.From, func(u holdfast.SeatIndex) bool { return !slices.Contains(c.To, u) }), nil,
			holdfast.Blocked)
	}
	e.setUnits(c.To, h, holdfast.Sold)
	for _, t := range h.order.tickets {
		if i := slices.Index(tickets, t); i >= 0 && t.Seat != c.To[i] {
			t.Seat = c.To[i]
			t.reseated = true
			t.Version = t.Version + 1
		}
	}
	h.units = nil
	for _, t := range h.order.tickets {
		if !t.SeatReturned {
			h.units = append(h.units, t.Seat)
		}
	}
	return holdfast.OK
}

// areSeats reports whether the units exist, differ from each other, and are not add-ons.
func (e *modelEvent) areSeats(units []holdfast.SeatIndex) bool {
	return e.validSelections(holdfast.Public, []command.SeatSelection{{Kind: command.SelectSeats, Seats: units}}) &&
		!slices.ContainsFunc(units, e.isAddOn)
}

func (e *modelEvent) takenDestinations(c *command.ReseatOrder) []holdfast.SeatIndex {
	return filter(c.To, func(u holdfast.SeatIndex) bool {
		return (e.units[u].state != holdfast.Available || e.checkDays(c.To, c.From) != holdfast.OK) && !slices.Contains(c.From, u)
	})
}
