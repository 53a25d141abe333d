package refmodel

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// This file computes from the model what a machine must answer about seats, money and entry. A function that takes the
// machine's answer v returns it with the model's values in the fields that the model knows.

// modelFor returns the model of an empty machine with the given configuration.
func modelFor(cfg fsm.Config) *model {
	return newModel(cfg.Shard, cmp.Or(cfg.Limits, fsm.DefaultLimits()))
}

// counts returns how many of some units are in each state. Removed seats are blocked, and do not count.
func (e *modelEvent) counts(of func(u holdfast.SeatIndex) bool) holdfast.Counts {
	var n [holdfast.SeatStateCount]int
	for _, u := range e.unitsWhere(of) {
		n[e.units[u].state]++
	}
	for _, r := range e.spec.Removed {
		if of(e.row(int(r.Section), int(r.Row))[0]) {
			n[holdfast.Blocked] -= int(r.Units)
		}
	}
	return holdfast.Counts{Available: n[holdfast.Available], Held: n[holdfast.Held], Paying: n[holdfast.Paying],
		Sold: n[holdfast.Sold], Blocked: n[holdfast.Blocked]}
}

// fullPrice returns what a ticket costs alone in an order, or an add-on beside tickets.
func (e *modelEvent) fullPrice(tier holdfast.TierIndex, price int64) int64 {
	alone := &modelEvent{units: []modelUnit{{tier: tier}}}
	alone.spec.Tiers = e.spec.Tiers
	alone.spec.Currency = e.spec.Currency
	h := &modelHold{event: alone, units: []holdfast.SeatIndex{0},
		prices: map[holdfast.SeatIndex]holdfast.SeatPrice{0: {AmountMinor: price}}}
	rules := e.spec.PaymentRules
	if e.spec.Tiers[tier].AddOn {
		rules.FeePerOrderMinor = 0
	}
	return h.billBy(rules, 0).totals().Total()
}

// holdView is for a hold that is not sold.
func (m *model) holdView(h *modelHold, v holdfast.Hold) holdfast.Hold {
	v.ID = h.id
	v.Buyer = h.buyer
	v.State = h.state
	v.Seats = h.units
	v.Prices = mapped(h.units, func(u holdfast.SeatIndex) holdfast.SeatPrice { return h.prices[u] })
	v.Amount = h.amount()
	v.Deadline = h.deadline
	v.Attempt = h.attempt
	v.Extended = h.extended
	v.HasPaymentLink = h.hasPaymentLink()
	v.HasBankTransfer = h.hasBankTransfer()
	v.OffersBankTransfer = h.openLink() == nil && m.offersBankTransfer(h)
	bill := h.bill(holdfast.PromoCode{})
	if p := h.attemptInProgress(); p != nil {
		bill = p.bill
	}
	if h.change != nil {
		price, outcome := m.priceChange(h, false)
		bill = price.bill
		if outcome == holdfast.OK && v.Change != nil {
			v.Change = new(*v.Change)
			v.Change.Refused = 0
			v.Change.NewMinor = price.full
			v.Change.OldMinor = price.old
			v.Change.DifferenceMinor = price.difference()
		}
	}
	tickets, orderFee := bill.split(h.withSeatsInPlace())
	v.Tickets = ticketViews(tickets, v.Tickets)
	v.OrderFee = orderFee
	v.DonationMinor = bill.donation
	return v
}

// quoteOf returns what a buyer would pay now, and why they cannot, or 0.
func (m *model) quoteOf(h *modelHold, d holdfast.Discount) (total int64, refusal holdfast.Outcome) {
	e := h.event
	total = h.discountedBill(d).total()
	switch promo, known := e.promo(d.Promo); {
	case !known, h.change != nil && promo != nil:
		return 0, holdfast.PromoUnknown
	case h.change != nil:
		price, outcome := m.priceBuyersChange(h)
		if outcome != holdfast.OK {
			return 0, outcome
		}
		total = max(price.difference(), 0)
	case isOrder(h):
		total = h.order.remaining
	case m.promoUsedUp(h, promo):
		return 0, holdfast.PromoUsedUp
	}
	switch {
	case m.suspended && total > 0:
		return total, holdfast.PaymentsPaused
	case e.tooSmall(total) && h.change == nil:
		return total, holdfast.AmountTooSmall
	}
	return total, 0
}

func ticketViews(tickets []*modelTicket, machines []holdfast.Ticket) []holdfast.Ticket {
	views := make([]holdfast.Ticket, len(tickets))
	copy(views, machines)
	for i, t := range tickets {
		v := &views[i]
		v.Number = t.Number
		v.Seat = t.Seat
		v.AddOn = t.AddOn
		v.Tier = t.Tier
		v.Type = t.Type
		v.Amounts = t.Amounts
		v.TaxBps = t.TaxBps
		v.Refunded = t.Refunded
		v.SeatReturned = t.SeatReturned
		v.Continues = t.Continues
		v.Original = t.Original

		v.Version = t.Version
		v.Holder = t.Holder
		v.TransferredVersion = t.TransferredVersion
		v.Import = t.Import
		v.ExternalCode = t.currentCode()
		v.Days = t.Days
		v.DaysEntered = t.DaysEntered
		v.Inside = t.Inside
		v.Door = t.Door
		v.ScannedAt = t.ScannedAt
	}
	return views
}

func orderView(h *modelHold, v holdfast.Order) holdfast.Order {
	o := h.order
	v.ID = h.id.Order()
	v.Code = h.shortCode()
	v.Buyer = h.buyer
	v.Seats = h.units
	v.State = o.state
	v.Deadline = h.deadline
	v.SoldAt = holdfast.WallTime(o.soldMs)
	v.ReturnUntil = holdfast.WallTime(h.returnUntilMs())
	v.Transfers = mapped(o.transfers, func(x *holdfast.Transfer) holdfast.Transfer { return *x })
	v.Tickets = ticketViews(o.tickets, v.Tickets)
	v.ExternalCodes = map[holdfast.TicketNumber][]holdfast.ExternalCode{}
	for i, t := range o.tickets {
		v.Tickets[i].Status = h.statusOf(t)
		v.Tickets[i].Ended = !slices.Contains(o.openTickets(), t)
		if len(t.codes) > 0 {
			v.ExternalCodes[t.Number] = t.codes
		}
	}

	v.SaleKind = o.kind
	v.Cashier = o.cashier
	v.Promo = o.promo
	v.Amount = h.amount()
	v.Amounts = o.bill.totals()
	v.OrderFee = o.orderFee
	v.DonatedMinor = o.bill.donation
	v.RemainingMinor = o.remaining
	v.Entries = o.entries
	v.Payment = o.ref
	v.Attempt = h.attempt
	v.Payments = o.allPayments()
	v.InvoiceOpen = o.invoiceDue() > 0
	v.Disputed = h.isSuspended()
	v.Refunds = mapped(o.refunds, (*modelRefund).view)
	v.Ledger = holdfast.Ledger{}
	if o.payment != nil {
		v.Ledger = o.payment.books()
	}
	v.Balance = balanceView(h, &v)
	return v
}

func balanceView(h *modelHold, v *holdfast.Order) holdfast.Balance {
	o := h.order
	sum := func(states ...holdfast.RefundState) (minor int64) {
		for _, r := range v.RefundsIn(states...) {
			minor += r.AmountMinor
		}
		return minor
	}
	b := holdfast.Balance{TotalMinor: o.worth(), KeptMinor: o.kept.sum(), PaidMinor: o.paid(), DueMinor: o.invoiceDue(),
		UnassignedMinor: o.unassigned, DonationMinor: o.donation,
		ExchangedMinor: o.exchanged, RefundedMinor: sum(holdfast.RefundIsPaid), RefundFailedMinor: sum(holdfast.RefundHasFailed),
		RefundPendingMinor: sum(holdfast.RefundIsPending, holdfast.RefundIsAtBank),
		RefundDueMinor:     sum(holdfast.RefundIsDue, holdfast.RefundIsOnHold)}
	if o.state == holdfast.OrderUnpaid {
		b.DueMinor = o.remaining
	}
	// What banks have taken from its payment stays with it, unless linked orders have lost that money.
	lostBy := func(other, payer *modelHold) int64 {
		c := other.order.creditOf(payer)
		offset := filter(other.order.refunds, func(r *modelRefund) bool { return r.payer == payer && r.State == holdfast.RefundIsOffset })
		return c.chargedBack + sumOf(offset)
	}
	for _, c := range o.credits {
		b.CreditMinor += c.got
		b.ChargedBackMinor += lostBy(h, c.payer)
	}
	if p := o.payment; p != nil {
		b.ChargedBackMinor += p.ledger.ChargedBack
		for _, other := range p.paidFor() {
			b.ChargedBackMinor -= lostBy(other, h)
		}
	}
	return b
}

func paymentView(p *modelPayment, v holdfast.Payment) holdfast.Payment {
	v.Hold = p.hold
	v.Attempt = p.attempt
	v.Ref = p.ref
	v.State = p.state
	v.CaptureMethod = p.capture
	v.Amount = p.event.money(p.total)
	v.Ledger = p.books()
	v.StartedAt = holdfast.WallTime(p.startedMs)
	v.Unmatched = p.unmatched
	v.RestoreEpoch = p.epoch
	v.Disputes = mapped(p.disputes, func(d *modelDispute) holdfast.Dispute { return d.Dispute })
	v.Order = holdfast.OrderID{}
	if p.order != nil {
		v.Order = p.hold.Order()
	}
	v.Effect = 0
	v.DeadLettered = false
	if p.current != nil {
		v.Effect = p.current.id
		v.DeadLettered = p.current.dead
	}
	return v
}

func ledgerView(e *modelEvent) (sum holdfast.Ledger) {
	total := reflect.ValueOf(&sum).Elem()
	for _, p := range e.payments {
		part := reflect.ValueOf(p.books())
		for i := range part.NumField() {
			total.Field(i).SetInt(total.Field(i).Int() + part.Field(i).Int())
		}
	}
	for _, h := range e.orders {
		if o := h.order; o.state == holdfast.OrderUnpaid {
			sum.Unpaid += o.remaining
		} else if o.payment == nil {
			sum.PaidElsewhere += o.worth()
		}
	}
	return sum
}

// isTaskOf reports whether one of the machine's effects does the same to the same payment.
func (x *modelEffect) isTaskOf(v holdfast.Effect) bool {
	p := x.payment
	isSamePayment := v.Event.ID == x.event.id && v.Hold == p.hold && v.Attempt == p.attempt && v.Payment == p.ref
	return v.Kind == x.kind && isSamePayment && v.Amount.AmountMinor == cmp.Or(x.amount, p.total)
}

func effectView(x *modelEffect, v holdfast.Effect) holdfast.Effect {
	e := x.event
	p := x.payment
	v.Kind = x.kind
	v.Hold = p.hold
	v.Attempt = p.attempt
	v.Payment = p.ref
	v.Amount = e.money(cmp.Or(x.amount, p.total))
	v.Tickets = x.tickets
	v.Mode = e.spec.PaymentRules.Mode
	v.Account = e.spec.PaymentRules.Account
	v.CaptureMethod = p.capture
	v.RestoreEpoch = p.epoch
	v.StartedAt = holdfast.WallTime(p.startedMs)
	v.NotBefore = x.notBefore
	v.Deadline = holdfast.WallTime(x.deadlineMs)
	v.BlocksSeats = x.urgent
	v.Tries = x.tries
	v.Code = x.code
	v.State = holdfast.EffectPending
	if x.dead {
		v.State = holdfast.EffectDeadLettered
	}
	v.Order = holdfast.OrderID{}
	if x.order != nil {
		v.Order = x.order.id.Order()
	}
	v.RefundedMinor = p.refundedByProvider()
	for _, other := range e.effects {
		if other != x && isRefund(other) && other.payment == p {
			v.RefundedMinor += other.amount
		}
	}
	return v
}

// dueEffects returns the effects that workers should do now, the most urgent first.
func (m *model) dueEffects() []*modelEffect {
	rank := func(x *modelEffect) (class int, deadlineMs int64) {
		switch {
		case x.kind == holdfast.EffectCheckStatus:
			return -1, 0

		case x.urgent:
			return 0, 0
		case x.kind == holdfast.EffectCapture:
			return 1, x.deadlineMs
		}
		return int(x.kind), 0
	}
	due := filter(m.allEffects(), func(x *modelEffect) bool { return !x.dead && x.notBefore <= m.clock })
	slices.SortStableFunc(due, func(a, b *modelEffect) int {
		classA, deadlineA := rank(a)
		classB, deadlineB := rank(b)
		return cmp.Or(cmp.Compare(classA, classB), cmp.Compare(deadlineA, deadlineB))
	})
	return due
}

// fateOf returns the kind of the latest ledger entry about a ticket, or with the number 0 about the fee per order. It
// returns 0 if the money for it has never come.
func (o *modelOrder) fateOf(ticket holdfast.TicketNumber) (fate holdfast.LedgerEntryKind) {
	isIt := func(part holdfast.LedgerPart) bool {
		return part.Ticket == ticket && (ticket != 0 || part.Kind == holdfast.PartOrderFee)
	}
	for _, entry := range o.entries {
		if slices.ContainsFunc(entry.Parts, isIt) {
			fate = entry.Kind
		}
	}
	if fate == holdfast.LedgerCaptureFailed || fate == holdfast.LedgerInvoiceCancelled {
		return 0
	}
	return fate
}

// bookedSum adds up the order's ledger entries of some kinds, or of all, without a donation.
func (o *modelOrder) bookedSum(kinds ...holdfast.LedgerEntryKind) (sum holdfast.Amounts) {
	for _, entry := range o.entries {
		for _, part := range entry.Parts {
			if part.Kind != holdfast.PartDonation && (len(kinds) == 0 || slices.Contains(kinds, entry.Kind)) {
				sum = sum.Plus(part.Amounts)
			}
		}
	}
	return sum
}

// netFees returns the fees in what a paid order is worth, without their tax.
func (o *modelOrder) netFees() (fees int64) {
	var left byRate
	_, open, _ := o.lines(o.openTickets(), true)
	left.addAll(open, +1)
	left.addAll(o.partOf(open, open.sum()-o.remaining, priceFirst), -1)
	left.addAll(o.kept, +1)
	for _, sum := range left {
		fees += sum.fees - sum.feeTax
	}
	return fees
}

// proceedsOf starts from the tickets and from what each order is worth now. The refunds are what is left between.
func proceedsOf(e *modelEvent) (all view.Proceeds) {
	for _, h := range e.orders {
		o := h.order
		for _, t := range filter(o.tickets, func(t *modelTicket) bool { return o.fateOf(t.Number) != 0 }) {
			all.GrossSalesMinor += t.Amounts.Total()
		}
		if o.fateOf(0) != 0 {
			all.GrossSalesMinor += o.orderFee.Total()
		}
		if o.state != holdfast.OrderUnpaid && o.state != holdfast.OrderCancelled {
			all.GrossMinor += o.worth() - o.donation
			all.BookingFeesMinor -= o.netFees()
		}
		all.ExchangesMinor -= o.exchanged
		all.ChargebacksMinor += o.bookedSum(holdfast.LedgerChargeback, holdfast.LedgerChargebackReversed).Total()
		all.TaxMinor -= o.bookedSum().Tax()
	}
	all.RefundsMinor = all.GrossMinor - all.GrossSalesMinor - all.ExchangesMinor - all.ChargebacksMinor
	all.NetMinor = all.GrossMinor + all.BookingFeesMinor + all.TaxMinor
	return all
}
