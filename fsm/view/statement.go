package view

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Statement is a settlement statement: what one date, or several, has earned. It is a sum of the orders' ledgers, in minor
// units. Amounts that lower the result are negative.
type Statement struct {
	// Proceeds are those of the box office: tickets, and the money that belongs to no add-on, such as fees per order.
	Proceeds
	AddOns       Proceeds `json:"add_ons"`
	RevenueMinor int64    `json:"revenue_minor"` // the gross of the box office and of the add-ons
	// OpenInvoicesMinor is the part of the revenue that buyers have yet to pay.
	OpenInvoicesMinor int64     `json:"open_invoices_minor"`
	Taxes             []TaxLine `json:"taxes,omitempty"` // the revenue by tax rate, the highest first

	Deductions  []DeductionLine `json:"deductions,omitempty"`
	SettleMinor int64           `json:"settle_minor"` // the net box office after the deductions

	Capacity int        `json:"capacity"` // seats and standing tickets; 0 for a cancelled date
	Blocked  int        `json:"blocked"`
	Holds    []HoldLine `json:"holds,omitempty"`   // the allocations, without that of accessible seats
	Imported Imported   `json:"imported,omitzero"` // no other amount includes its money

	Season SeasonSums `json:"season,omitzero" cbor:",omitzero"`

	// These count tickets, and no add-ons: Paid + Comps − Refunded − Exchanged + Imported.Tickets = Tickets.
	Paid      int `json:"paid"`
	Comps     int `json:"comps"` // tickets that cost nothing
	Refunded  int `json:"refunded"`
	Exchanged int `json:"exchanged"`
	Tickets   int `json:"tickets"`
	Valid     int `json:"valid"`    // tickets that admit someone: none that is disputed, returned, or for a cancelled date
	Attended  int `json:"attended"` // tickets that were checked in
}

// Proceeds lead from the face value to the net. Each subtotal is the sum of the amounts above it, beginning with the previous
// subtotal.
type Proceeds struct {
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
	GrossMinor       int64 `json:"gross_minor"` // subtotal

	BookingFeesMinor int64 `json:"booking_fees_minor"` // those left in the gross, without their tax
	TaxMinor         int64 `json:"tax_minor"`          // all tax in the gross, on prices and on fees
	NetMinor         int64 `json:"net_minor"`          // subtotal
}

// Imported counts what other sellers have sold, without the tickets that have ended. They have its money.
type Imported struct {
	Tickets     int   `json:"tickets"` // without add-ons
	AmountMinor int64 `json:"amount_minor"`
	// RefundedMinor is the price of those that staff have refunded here, or that have ended with a cancelled date. holdfast has paid
	// nothing for them.
	RefundedMinor int64 `json:"refunded_minor"`
}

// Add adds another count of the same currency.
func (i *Imported) Add(other Imported) {
	i.Tickets += other.Tickets
	i.AmountMinor += other.AmountMinor
	i.RefundedMinor += other.RefundedMinor
}

// AddOrder adds the imported tickets of an order.
func (i *Imported) AddOrder(o *holdfast.Order) {
	for _, t := range o.Tickets {
		switch {
		case t.Import.ID == "" || t.Import.State == holdfast.ImportCancelled:
		case t.Ended:
			i.RefundedMinor += t.Import.PriceMinor
		case t.AddOn:
			i.AmountMinor += t.Import.PriceMinor
		default:
			i.Add(Imported{Tickets: 1, AmountMinor: t.Import.PriceMinor})
		}
	}
}

// PriceLine counts the tickets or add-ons of one kind and price.
type PriceLine struct {
	Tier        string `json:"tier"`
	PriceType   string `json:"price_type,omitempty"`
	PriceMinor  int64  `json:"price_minor"`
	Count       int    `json:"count"`
	AmountMinor int64  `json:"amount_minor"`
}

// TaxLine is the part of the revenue that has one tax rate.
type TaxLine struct {
	TaxBps     uint16 `json:"tax_bps"` // in basis points
	GrossMinor int64  `json:"gross_minor"`
	TaxMinor   int64  `json:"tax_minor"` // included in the gross
}

// DeductionLine is a holdfast.Deduction with what it comes to. In a sum of dates whose terms differ, it has only the latter.
type DeductionLine struct {
	Name           string `json:"name"`
	FixedMinor     int64  `json:"fixed_minor,omitempty"`
	Bps            uint16 `json:"bps,omitempty"` // of the net box office, in basis points
	PerTicketMinor int64  `json:"per_ticket_minor,omitempty"`
	AmountMinor    int64  `json:"amount_minor"`
}

// HoldLine counts the tickets of an allocation.
type HoldLine struct {
	Name   string `json:"name"`
	Held   int    `json:"held"`   // unsold, and off public sale
	Issued int    `json:"issued"` // sold or given away, before any release
	// Released counts those that were given back since the event was published, or went on sale at the allocation's release.
	Released int `json:"released"`
}

// addTo adds a line to the one that compares equal in a sorted list, with the function add.
func addTo[T any](lines []T, line T, compare func(a, b T) int, add func(sum *T) (isEmpty bool)) []T {
	at, found := slices.BinarySearchFunc(lines, line, compare)
	switch {
	case !found:
		return slices.Insert(lines, at, line)
	case add(&lines[at]):
		return slices.Delete(lines, at, at+1)
	}
	return lines
}

func (p *Proceeds) addLine(line PriceLine) {
	p.FaceValueMinor += line.AmountMinor
	p.Prices = addTo(p.Prices, line, func(a, b PriceLine) int {
		return cmp.Or(cmp.Compare(b.PriceMinor, a.PriceMinor), cmp.Compare(a.Tier, b.Tier), cmp.Compare(a.PriceType, b.PriceType))
	}, func(sum *PriceLine) bool {
		sum.Count += line.Count
		sum.AmountMinor += line.AmountMinor
		return sum.Count == 0
	})
}

func (s *Statement) addTax(line TaxLine) {
	if line.GrossMinor == 0 && line.TaxMinor == 0 {
		return
	}
	s.Taxes = addTo(s.Taxes, line, func(a, b TaxLine) int { return cmp.Compare(b.TaxBps, a.TaxBps) }, func(sum *TaxLine) bool {
		sum.GrossMinor += line.GrossMinor
		sum.TaxMinor += line.TaxMinor
		return sum.GrossMinor == 0 && sum.TaxMinor == 0
	})
}

func (p *Proceeds) add(other *Proceeds) {
	for _, line := range other.Prices {
		p.addLine(line)
	}
	p.DiscountsMinor += other.DiscountsMinor
	p.FeesAddedMinor += other.FeesAddedMinor
	p.TaxAddedMinor += other.TaxAddedMinor
	p.RefundsMinor += other.RefundsMinor
	p.ExchangesMinor += other.ExchangesMinor
	p.ChargebacksMinor += other.ChargebacksMinor
	p.BookingFeesMinor += other.BookingFeesMinor
	p.TaxMinor += other.TaxMinor
}

func (s *Statement) setSubtotals() {
	for _, p := range []*Proceeds{&s.Proceeds, &s.AddOns} {
		p.GrossSalesMinor = p.FaceValueMinor + p.DiscountsMinor + p.FeesAddedMinor + p.TaxAddedMinor
		p.GrossMinor = p.GrossSalesMinor + p.RefundsMinor + p.ExchangesMinor + p.ChargebacksMinor
		p.NetMinor = p.GrossMinor + p.BookingFeesMinor + p.TaxMinor
	}
	s.RevenueMinor = s.GrossMinor + s.AddOns.GrossMinor
	s.SettleMinor = s.NetMinor
	for _, d := range s.Deductions {
		s.SettleMinor += d.AmountMinor
	}
	s.Tickets = s.Paid + s.Comps - s.Refunded - s.Exchanged + s.Imported.Tickets
}

// Add adds another statement of the same currency. Holds and deductions of the same name become one line.
func (s *Statement) Add(other *Statement) {
	s.Proceeds.add(&other.Proceeds)
	s.AddOns.add(&other.AddOns)
	for _, line := range other.Taxes {
		s.addTax(line)
	}
	for _, line := range other.Deductions {
		s.addDeduction(line)
	}
	for _, line := range other.Holds {
		s.addHolds(line)
	}
	s.OpenInvoicesMinor += other.OpenInvoicesMinor
	s.Imported.Add(other.Imported)
	s.Season.add(other.Season)
	s.Capacity += other.Capacity
	s.Blocked += other.Blocked
	s.Paid += other.Paid
	s.Comps += other.Comps
	s.Refunded += other.Refunded
	s.Exchanged += other.Exchanged
	s.Valid += other.Valid
	s.Attended += other.Attended
	s.setSubtotals()
}

func (s *Statement) addDeduction(line DeductionLine) {
	at := slices.IndexFunc(s.Deductions, func(d DeductionLine) bool { return d.Name == line.Name })
	if at < 0 {
		s.Deductions = append(s.Deductions, line)
		return
	}
	sum := &s.Deductions[at]
	sum.AmountMinor += line.AmountMinor
	sum.FixedMinor += line.FixedMinor
	if sum.Bps != line.Bps || sum.PerTicketMinor != line.PerTicketMinor {
		*sum = DeductionLine{Name: sum.Name, AmountMinor: sum.AmountMinor}
	}
}

func (s *Statement) addHolds(line HoldLine) {
	at := slices.IndexFunc(s.Holds, func(h HoldLine) bool { return h.Name == line.Name })
	if at < 0 {
		s.Holds = append(s.Holds, line)
		return
	}
	s.Holds[at].Held += line.Held
	s.Holds[at].Issued += line.Issued
	s.Holds[at].Released += line.Released
}

// StatementTally adds up the orders of one date. It is not safe for concurrent use.
type StatementTally struct {
	sum          Statement
	spec         *eventspec.Spec
	allocationOf []holdfast.AllocationIndex // by seat
	holds        []HoldLine                 // by holdfast.AllocationIndex; a sold ticket counts as unsold until AddOrder
	paying       int                        // the tickets on which Deduction.PerTicketMinor is due
}

// NewStatementTally returns a tally without orders, for the time nowMs. givenBack has the number of tickets that each of
// spec.Allocations has lost.
func NewStatementTally(spec *eventspec.Spec, layout *eventspec.Layout, stateOf func(holdfast.SeatIndex) holdfast.SeatState,
	givenBack []int, nowMs int64) *StatementTally {
	t := &StatementTally{spec: spec, allocationOf: layout.Allocations(spec), holds: make([]HoldLine, 1, 1+len(givenBack))}
	for i, n := range givenBack {
		t.holds = append(t.holds, HoldLine{Name: spec.Allocations[i].Name, Released: n})
	}
	t.sum.Capacity = spec.Capacity()
	t.sum.Blocked = t.sum.Capacity // removed seats are blocked too, so all others are taken off
	for seat, a := range t.allocationOf {
		state := stateOf(holdfast.SeatIndex(seat))
		switch {
		case state == holdfast.Blocked || layout.IsAddOn(holdfast.SeatIndex(seat)):
			continue
		case spec.IsOnHold(a, nowMs):
			t.holds[a].Held++
		default:
			t.holds[a].Released++
		}
		t.sum.Blocked--
	}
	return t
}

// AddSeasonSeat counts a seat that a season has sold as issued from its allocation, if it is in one.
func (t *StatementTally) AddSeasonSeat(seat holdfast.SeatIndex) {
	if a := t.allocationOf[seat]; a != holdfast.Public {
		t.issueFrom(a)
	}
}

// AddOrder adds one of the date's orders.
func (t *StatementTally) AddOrder(o *holdfast.Order) {
	hasTickets := slices.ContainsFunc(o.Tickets, func(ticket holdfast.Ticket) bool { return !ticket.AddOn })
	t.sum.Imported.AddOrder(o)
	for _, entry := range o.Entries {
		if o.SaleKind == holdfast.SoldElsewhere {
			break
		}
		for _, part := range entry.Parts {
			if part.Kind == holdfast.PartDonation { // it is the organizer's alone
				continue
			}
			proceeds := &t.sum.Proceeds
			if !hasTickets || part.Kind == holdfast.PartTicket && o.Tickets[part.Ticket-1].AddOn {
				proceeds = &t.sum.AddOns
			}
			t.addPart(proceeds, o, entry.Kind, part)
		}
	}
	if o.InvoiceOpen {
		t.sum.OpenInvoicesMinor += o.Balance.DueMinor
	}
	for _, ticket := range o.Tickets {
		if !ticket.AddOn {
			t.countTicket(ticket, holdfast.WallMs(o.SoldAt))
		}
	}
}

func (t *StatementTally) countTicket(ticket holdfast.Ticket, soldAtMs int64) {
	if ticket.Valid() {
		t.sum.Valid++
	}
	if ticket.Used() {
		t.sum.Attended++
	}
	a := t.allocationOf[ticket.Seat]
	if !ticket.SeatReturned && t.spec.IsOnHold(a, soldAtMs) {
		t.issueFrom(a)
	}
}

func (t *StatementTally) issueFrom(a holdfast.AllocationIndex) {
	line := &t.holds[a]
	line.Issued++
	if line.Held > 0 {
		line.Held--
	} else {
		line.Released--
	}
}

func (t *StatementTally) addPart(p *Proceeds, o *holdfast.Order, kind holdfast.LedgerEntryKind, part holdfast.LedgerPart) {
	amounts := part.Amounts
	p.TaxMinor -= amounts.Tax()
	p.BookingFeesMinor -= part.NetFeesMinor(o.Amounts.TaxIncludedMinor != 0)
	rest, fees := part.Taxed()
	t.sum.addTax(TaxLine{rest.TaxBps, rest.GrossMinor, rest.TaxMinor})
	t.sum.addTax(TaxLine{fees.TaxBps, fees.GrossMinor, fees.TaxMinor})
	switch kind {
	case holdfast.LedgerSale:
		t.addSale(p, o, part, +1)
	case holdfast.LedgerCaptureFailed, holdfast.LedgerInvoiceCancelled:
		t.addSale(p, o, part, -1)
	case holdfast.LedgerChargeback, holdfast.LedgerChargebackReversed:
		p.ChargebacksMinor += amounts.Total()
	case holdfast.LedgerExchange:
		p.ExchangesMinor += amounts.Total()
		t.countEnd(o, part, &t.sum.Exchanged)
	default:
		p.RefundsMinor += amounts.Total()
		t.countEnd(o, part, &t.sum.Refunded)
	}
}

// countEnd raises a count if the part is that of a ticket.
func (t *StatementTally) countEnd(o *holdfast.Order, part holdfast.LedgerPart, count *int) {
	if part.Kind != holdfast.PartTicket || o.Tickets[part.Ticket-1].AddOn {
		return
	}
	*count++
	if o.Tickets[part.Ticket-1].Amounts.Total() != 0 {
		t.paying--
	}
}

// addSale adds a part of a sale, or with the count -1 one that takes a sale back.
func (t *StatementTally) addSale(p *Proceeds, o *holdfast.Order, part holdfast.LedgerPart, count int) {
	amounts := part.Amounts
	if part.Kind != holdfast.PartTicket && part.Kind != holdfast.PartOrderFee {
		// A refund has booked this first. A failed payment takes it back, and the next payment books it again.
		p.RefundsMinor += amounts.Total()
		return
	}
	p.FeesAddedMinor += amounts.FeesMinor
	p.TaxAddedMinor += amounts.TaxMinor
	if part.Kind == holdfast.PartOrderFee {
		p.DiscountsMinor += amounts.DiscountMinor
		return
	}
	ticket := o.Tickets[part.Ticket-1]
	line := PriceLine{Tier: t.spec.Tiers[ticket.Tier].Name, Count: count}
	if !ticket.AddOn && int(ticket.Type) < len(t.spec.Prices.Types) {
		line.PriceType = t.spec.Prices.Types[ticket.Type].Name
	}
	isComp := ticket.Amounts.Total() == 0
	if !isComp {
		line.PriceMinor = ticket.Amounts.PriceMinor
		line.AmountMinor = amounts.PriceMinor
		p.DiscountsMinor += amounts.DiscountMinor
	}
	p.addLine(line)
	switch {
	case ticket.AddOn:
	case isComp:
		t.sum.Comps += count
	default:
		t.sum.Paid += count
		t.paying += count
	}
}

// Statement returns the result, with the date's deductions.
func (t *StatementTally) Statement(deductions []holdfast.Deduction) Statement {
	s := t.sum
	s.setSubtotals()
	for _, d := range deductions {
		minor := d.AmountMinor + eventspec.Share(max(s.NetMinor, 0), int64(d.Bps), eventspec.BpsMax) + d.PerTicketMinor*int64(t.paying)
		s.Deductions = append(s.Deductions, DeductionLine{Name: d.Name, FixedMinor: d.AmountMinor, Bps: d.Bps,
			PerTicketMinor: d.PerTicketMinor, AmountMinor: -minor})
	}
	s.setSubtotals()
	if t.spec.Status == eventspec.StatusCancelled {
		s.Capacity = 0
		s.Blocked = 0
		return s
	}
	for a, line := range t.holds {
		if index := holdfast.AllocationIndex(a); index != holdfast.Public && index != t.spec.Accessible.Allocation {
			s.Holds = append(s.Holds, line)
		}
	}
	return s
}
