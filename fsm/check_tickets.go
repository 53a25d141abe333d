package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file checks tickets, ledgers and order codes (I13).

// checkTickets checks the tickets, the ledger and the code of each order.
func (c *checker) checkTickets() {
	s := &c.state
	tickets := 0
	entries := 0
	history := 0
	receipts := make([][]issued, len(s.events))
	for slot, o := range s.orders.All() {
		if !s.holds.Has(o.Hold) || !s.hasEvent(s.holds.At(o.Hold).Event) ||
			o.Details != 0 && !s.orderDetails.Has(o.Details) || o.Payment != 0 && !s.payments.Has(o.Payment) {
			return // other checks report the broken reference
		}
		h := s.holds.At(o.Hold)
		details := s.detailsOf(o)
		if o.Code == 0 || o.Code > holdfast.OrderCodeMax || c.findOrderByCode(h.Event, o.Code) != slot {
			c.require(false, RuleIndex, "the code %q does not lead to %s", o.Code, h.ID.Order())
		}
		tickets += c.checkTicketsOf(o, h, &details)
		entries = entries + int(details.EntryCount)
		history = history + int(details.HistoryCount)
		c.checkLedgerOf(o, h, &details)
		c.checkSaleKindOf(o, h, &details)
		receipts[h.Event] = c.checkReceiptsOf(o, &details, receipts[h.Event])
	}
	for i, e := range s.events {
		if e == nil {
			continue
		}
		c.checkSeries(e, receipts[i])
	}
	c.checkIssuedAmounts()
	c.require(tickets == s.tickets.Len() && entries == s.entries.Len(), RulePrice,
		"the orders have %d tickets and %d ledger entries, but %d and %d are stored",
		tickets, entries, s.tickets.Len(), s.entries.Len())
	c.require(history == s.history.Len(), RuleIndex, "the orders have %d entries in their histories, but %d are stored",
		history, s.history.Len())
}

// checkTicketsOf checks that an order's tickets add up to the order, and have the seats that it owns. It returns their
// number.
func (c *checker) checkTicketsOf(o *orderRecord, h *holdRecord, details *orderDetails) (count int) {
	e := c.state.events[h.Event]
	q := &details.Quote
	id := h.ID.Order()
	sum := q.AmountsOf(q.OrderFee())
	unit := h.FirstUnit
	seatsMatch := true
	for index, t := range c.state.ticketsOf(o) {
		count = count + 1
		sum = sum.Plus(q.AmountsOf(t.Line))
		if min(t.DiscountMinor, t.PriceMinor-t.DiscountMinor, t.FeeMinor, t.FeeTaxMinor, t.TaxMinor-t.FeeTaxMinor) < 0 {
			c.require(false, RulePrice, "ticket %d of %s has a negative part: %+v", index+1, id, t.Line)
		}
		if !details.Returned.has(index) {
			if seatsMatch = seatsMatch && unit == t.Seat && int(unit) < e.units.Len(); seatsMatch {
				unit = e.units.Next(unit)
			}
		}
	}
	if sum != q.Amounts() || sum.Total()+q.DonationMinor != q.TotalMinor {
		c.require(false, RulePrice, "the lines of %s add up to %+v, but it was sold for %+v", id, sum, *q)
	}
	if !seatsMatch || unit != NoSeat {
		c.require(false, RulePrice, "the tickets of %s have other seats than it owns", id)
	}
	if !details.Refunded.with(details.Returned).without(c.state.allTickets(o)).isEmpty() ||
		!details.RefundedWithEvent.without(details.Refunded).isEmpty() ||
		!details.Returned.without(details.Refunded).without(details.ForResale).without(details.Exchanged).isEmpty() &&
			o.State != holdfast.OrderCancelled {
		c.require(false, RulePrice, "%s has %d tickets, of which %b are refunded and %b returned",
			id, count, details.Refunded, details.Returned)
	}
	return count
}

// checkLedgerOf checks that an order's ledger adds up to what the order is worth, and to the books of its payment.
func (c *checker) checkLedgerOf(o *orderRecord, h *holdRecord, details *orderDetails) {
	s := &c.state
	id := h.ID.Order()
	v := c.state.valueOf(o)
	if v.remaining < 0 || v.remaining > v.lines.Total() ||
		slices.ContainsFunc(v.kept[:], func(kept taxedSum) bool { return min(kept.Minor, kept.TaxMinor) < 0 }) {
		c.require(false, RulePrice, "%s has %d remaining of %d, and kept fees of %+v",
			id, v.remaining, v.lines.Total(), v.kept)
	}
	c.require(v.donation >= 0 && v.donation <= v.quote.DonationMinor && h.DonationMinor == 0, RulePrice,
		"%s has %d left of a donation of %d", id, v.donation, v.quote.DonationMinor)
	sum := details.Quote.Amounts()
	sum.PriceMinor += details.Quote.DonationMinor
	booked := s.allTickets(o)
	chargedBack := int64(0)
	records := s.entriesOf(details)
	for _, r := range s.refundsOf(o) {
		if r.Entry != 0 && (int(r.Entry) > len(records) || records[r.Entry-1].Kind != holdfast.LedgerRefund) {
			c.require(false, RulePrice, "refund %d of %s names the ledger entry %d, which is no refund", r.Number, id, r.Entry)
		}
	}
	for _, record := range records {
		unrounded := *record // rounding is no part of what the order is worth
		clear(unrounded.Rounding[:])
		entry := s.entryView(o, &details.Quote, &unrounded).Amounts()
		sum = sum.Plus(entry)
		booked = booked.differing(record.Tickets)
		switch record.Kind {
		case holdfast.LedgerSale, holdfast.LedgerRefund, holdfast.LedgerExchange:
			c.require(max(entry.Total(), -entry.Total()) == record.AmountMinor, RulePrice,
				"%s has a %s of %d whose parts add up to %d", id, record.Kind, record.AmountMinor, entry.Total())
		case holdfast.LedgerChargeback:
			chargedBack += record.AmountMinor
		case holdfast.LedgerChargebackReversed:
			chargedBack -= record.AmountMinor
		}
	}
	if !slices.IsSortedFunc(records, func(a, b *entryRecord) int { return int(a.AtMs - b.AtMs) }) ||
		len(records) > 0 && (records[0].AtMs < o.SoldAtMs || records[len(records)-1].AtMs > s.wallMs) {
		c.require(false, RulePrice, "the ledger of %s is not in the order of time", id)
	}
	if o.State == holdfast.OrderUnpaid {
		v = orderValue{}
	}
	worth := v.remainingAmounts().Plus(v.kept.total().fees(&v.quote)).Plus(v.kept.total().price(&v.quote))
	worth.PriceMinor += v.donation
	if sum != worth || booked != v.open {
		c.require(false, RulePrice, "the ledger of %s adds up to %+v for the tickets %b, but it is worth %+v for %b",
			id, sum, booked, worth, v.open)
	}
	if o.Payment != 0 {
		p := s.ledgerOf(s.payments.At(o.Payment))
		earned := p.Captured + p.Capturing + p.ChargebackLoss - p.Owed - p.Refunded - p.ChargedBack - p.Exchanged
		if sum.Total() != earned || chargedBack != p.ChargedBack && !s.isLedgerFull(o) && s.creditOf(o) == 0 {
			c.require(false, RulePrice,
				"the ledger of %s adds up to %d after chargebacks of %d, but its payment has %+v",
				id, sum.Total(), chargedBack, p)
		}
	}
}

// checkSaleKindOf checks what follows from how an order was sold.
func (c *checker) checkSaleKindOf(o *orderRecord, h *holdRecord, details *orderDetails) {
	wrong := ""
	wasDue := func(p orderPayment) bool { return p.AmountMinor != p.SurplusMinor }
	switch {
	case int(o.Cashier) > len(c.state.events[h.Event].Cashiers),
		o.Cashier != 0 && !o.Kind.ByStaff() && o.Kind != holdfast.SoldByPayment && o.Kind != holdfast.SoldElsewhere &&
			o.Kind != holdfast.SoldByVoucher && c.state.changeThatMade(o).Origin == 0:
		wrong = "an invalid cashier"
	case c.state.isInvoiced(details) && o.Kind != holdfast.SoldByInvoice && o.Kind != holdfast.SoldByTransfer,
		!o.Kind.ByStaff() && !c.state.isInvoiced(details) && slices.ContainsFunc(c.state.manualPaymentsOf(o), wasDue):
		wrong = "payments that it cannot have"
	case (o.Kind == holdfast.SoldComplimentary || o.Kind == holdfast.SoldElsewhere) && details.Quote.TotalMinor != 0:
		wrong = "a total above 0"
	default:
		return
	}
	c.require(false, RuleMoney, "%s, sold by %s, has %s", h.ID.Order(), o.Kind, wrong)
}
