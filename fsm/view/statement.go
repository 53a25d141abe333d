package view

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Statement is a settlement statement: what one date, or several, has earned at the box office. It is a sum of the
// orders' ledgers, in minor units. Amounts that lower the result are negative, so each subtotal is the sum of the
// amounts above it, beginning with the previous subtotal.
type Statement struct {
	// Prices lists what was sold at face value, without orders that were never paid. Complimentary tickets have the price 0.
	Prices []PriceLine `json:"prices"`

	FaceValueMinor  int64 `json:"face_value_minor"`  // subtotal of the prices
	DiscountsMinor  int64 `json:"discounts_minor"`   // promotion codes, and waived differences of exchanges
	FeesAddedMinor  int64 `json:"fees_added_minor"`  // booking fees
	TaxAddedMinor   int64 `json:"tax_added_minor"`   // tax that the prices and fees did not include
	GrossSalesMinor int64 `json:"gross_sales_minor"` // subtotal: what buyers were charged

	RefundsMinor     int64 `json:"refunds_minor"`
	ExchangesMinor   int64 `json:"exchanges_minor"` // tickets given in exchange; those that replace them are sales
	ChargebacksMinor int64 `json:"chargebacks_minor"`
	GrossMinor       int64 `json:"gross_minor"` // subtotal: the revenue

	BookingFeesMinor int64 `json:"booking_fees_minor"` // those left in the gross, without their tax
	TaxMinor         int64 `json:"tax_minor"`          // all tax in the gross, on prices and on fees
	NetMinor         int64 `json:"net_minor"`          // net box office

	// These count tickets, and no add-ons: Paid + Comps − Refunded − Exchanged = Tickets.
	Paid      int `json:"paid"`
	Comps     int `json:"comps"` // tickets that cost nothing
	Refunded  int `json:"refunded"`
	Exchanged int `json:"exchanged"`
	Tickets   int `json:"tickets"`

	OpenInvoicesMinor int64 `json:"open_invoices_minor"` // the part of the gross that buyers have yet to pay
}

// PriceLine counts the tickets or add-ons of one kind and price.
type PriceLine struct {
	AddOn       bool   `json:"add_on,omitempty"`
	Tier        string `json:"tier"`
	PriceType   string `json:"price_type,omitempty"`
	PriceMinor  int64  `json:"price_minor"`
	Count       int    `json:"count"`
	AmountMinor int64  `json:"amount_minor"`
}

func comparePriceLines(a, b PriceLine) int {
	return cmp.Or(compareModes(a.AddOn, b.AddOn), cmp.Compare(b.PriceMinor, a.PriceMinor), cmp.Compare(a.Tier, b.Tier),
		cmp.Compare(a.PriceType, b.PriceType))
}

func (s *Statement) addLine(line PriceLine) {
	at, found := slices.BinarySearchFunc(s.Prices, line, comparePriceLines)
	if !found {
		s.Prices = slices.Insert(s.Prices, at, line)
		return
	}
	s.Prices[at].Count += line.Count
	s.Prices[at].AmountMinor += line.AmountMinor
	if s.Prices[at].Count == 0 {
		s.Prices = slices.Delete(s.Prices, at, at+1)
	}
}

// AddOrder adds an order of the event that spec describes.
func (s *Statement) AddOrder(o *holdfast.Order, spec *eventspec.Spec) {
	var sum Statement
	for _, entry := range o.Entries {
		for _, part := range entry.Parts {
			sum.addPart(o, entry.Kind, part, spec)
		}
	}
	if o.InvoiceOpen {
		sum.OpenInvoicesMinor = o.Balance.DueMinor
	}
	s.Add(&sum)
}

// addPart leaves the subtotals to Add.
func (s *Statement) addPart(o *holdfast.Order, kind holdfast.LedgerEntryKind, part holdfast.LedgerPart,
	spec *eventspec.Spec) {
	amounts := part.Amounts
	s.TaxMinor -= amounts.Tax()
	s.BookingFeesMinor -= part.NetFeesMinor(o.Amounts.TaxIncludedMinor != 0)
	isTicket := part.Kind == holdfast.PartTicket && !o.Tickets[part.Ticket-1].AddOn
	switch kind {
	case holdfast.LedgerSale:
		s.addSale(o, part, +1, spec)
	case holdfast.LedgerCaptureFailed, holdfast.LedgerInvoiceCancelled:
		s.addSale(o, part, -1, spec)
	case holdfast.LedgerChargeback, holdfast.LedgerChargebackReversed:
		s.ChargebacksMinor += amounts.Total()
	case holdfast.LedgerExchange:
		s.ExchangesMinor += amounts.Total()
		if isTicket {
			s.Exchanged++
		}
	default:
		s.RefundsMinor += amounts.Total()
		if isTicket {
			s.Refunded++
		}
	}
}

// addSale adds a part of a sale, or with the count -1 one that takes a sale back.
func (s *Statement) addSale(o *holdfast.Order, part holdfast.LedgerPart, count int, spec *eventspec.Spec) {
	amounts := part.Amounts
	if part.Kind != holdfast.PartTicket && part.Kind != holdfast.PartOrderFee {
		// A refund has booked this first. A failed payment takes it back, and the next payment books it again.
		s.RefundsMinor += amounts.Total()
		return
	}
	s.FeesAddedMinor += amounts.FeesMinor
	s.TaxAddedMinor += amounts.TaxMinor
	if part.Kind == holdfast.PartOrderFee {
		s.DiscountsMinor += amounts.DiscountMinor
		return
	}
	t := o.Tickets[part.Ticket-1]
	line := PriceLine{AddOn: t.AddOn, Tier: spec.Tiers[t.Tier].Name, Count: count}
	if !t.AddOn && int(t.Type) < len(spec.Prices.Types) {
		line.PriceType = spec.Prices.Types[t.Type].Name
	}
	isComp := t.Amounts.Total() == 0
	if !isComp {
		line.PriceMinor = t.Amounts.PriceMinor
		line.AmountMinor = amounts.PriceMinor
		s.DiscountsMinor += amounts.DiscountMinor
	}
	s.addLine(line)
	switch {
	case t.AddOn:
	case isComp:
		s.Comps += count
	default:
		s.Paid += count
	}
}

// Add adds another statement of the same currency.
func (s *Statement) Add(other *Statement) {
	for _, line := range other.Prices {
		s.addLine(line)
		s.FaceValueMinor += line.AmountMinor
	}
	s.DiscountsMinor += other.DiscountsMinor
	s.FeesAddedMinor += other.FeesAddedMinor
	s.TaxAddedMinor += other.TaxAddedMinor
	s.GrossSalesMinor = s.FaceValueMinor + s.DiscountsMinor + s.FeesAddedMinor + s.TaxAddedMinor

	s.RefundsMinor += other.RefundsMinor
	s.ExchangesMinor += other.ExchangesMinor
	s.ChargebacksMinor += other.ChargebacksMinor
	s.GrossMinor = s.GrossSalesMinor + s.RefundsMinor + s.ExchangesMinor + s.ChargebacksMinor

	s.BookingFeesMinor += other.BookingFeesMinor
	s.TaxMinor += other.TaxMinor
	s.NetMinor = s.GrossMinor + s.BookingFeesMinor + s.TaxMinor

	s.Paid += other.Paid
	s.Comps += other.Comps
	s.Refunded += other.Refunded
	s.Exchanged += other.Exchanged
	s.Tickets = s.Paid + s.Comps - s.Refunded - s.Exchanged
	s.OpenInvoicesMinor += other.OpenInvoicesMinor
}
