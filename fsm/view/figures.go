package view

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file computes sales statistics for dashboards and reports. Like the state machine, it is deterministic and
// does no I/O.
//
// A Tally adds up holds and the ledgers of orders into Figures, on request. All amounts are in the currency's minor
// unit, such as cents.

// Figures holds an event's sales statistics at one moment. It contains no personal data.
type Figures struct {
	AtMs int64 `json:"at_ms"` // time of the figures, in Unix milliseconds on the shard's wall clock

	// Total is the sum of all ledger entries. Phases and Days each split it into groups, except that Days omits held
	// seats. Tiers and PriceTypes do so together with Other, which has the money that belongs to no ticket: groups
	// named like holdfast.LedgerPartKind, each only if it was booked. Add-ons such as parking are not tickets:
	// their revenue is included in all these fields, but their quantities only in Tiers. In PriceTypes, their revenue is
	// in a last element named "add-ons".
	Total      Group   `json:"total"`
	Tiers      []Group `json:"tiers"`
	PriceTypes []Group `json:"price_types,omitempty"`
	Other      []Group `json:"other,omitempty"`
	Phases     []Group `json:"phases,omitempty"` // by the time of the order's sale
	// Days has one group for each day with ledger entries (venue's time zone), named like 2027-03-12. A refund belongs
	// to its own day, so amounts can be negative.
	Days []Group `json:"days,omitempty"`
	// PaymentMethods splits the total by how it is paid now, sorted by name.
	PaymentMethods []MethodTotal `json:"payment_methods,omitempty"`
	// OpenInvoices lists the orders whose invoices are not paid yet, and OpenInvoicesMinor is their part of the revenue.
	OpenInvoices      Problem `json:"open_invoices"`
	OpenInvoicesMinor int64   `json:"open_invoices_minor"`
	// PartPaymentsMinor is what open bank transfers have got so far. It is no revenue, and counts as refund_due.
	PartPaymentsMinor int64 `json:"part_payments_minor,omitempty"`
	// Imported is what other sellers have sold. The groups count its tickets, and none of its money.
	Imported Imported `json:"imported,omitzero"`
	// ImportedOrders counts their orders, also those that have ended.
	ImportedOrders int `json:"imported_orders,omitempty"`
	// FurtherOrders counts the orders whose purchase has an earlier one for the same date, such as upgrades.
	FurtherOrders int `json:"further_orders,omitempty"`

	Timeline       Series `json:"timeline"`  // seats sold over time, from the first order to the last
	LastHour       Series `json:"last_hour"` // seats sold per minute
	SoldLastMinute int    `json:"sold_last_minute"`

	Balance      Balance  `json:"balance"`
	Problems     Problems `json:"problems"`
	DropOuts     DropOuts `json:"drop_outs"`
	HoldsPaying  int      `json:"holds_paying"` // current holds for which a payment has begun
	QueueHistory []Sample `json:"queue_history,omitempty"`
}

// Group holds the totals for a set of seats, such as a section or tier.
type Group struct {
	Name         string `json:"name,omitempty"`
	Sold         int    `json:"sold"`               // tickets sold, less those that were never paid or were exchanged
	Refunded     int    `json:"refunded"`           // tickets refunded, whether or not their seats are back on sale
	OffSale      int    `json:"off_sale"`           // refunded tickets whose seats are not back on sale; not in Days
	Unpaid       int    `json:"unpaid"`             // tickets of orders that wait to be paid again; not in Sold, and not in Days
	Returned     int    `json:"returned,omitempty"` // part of Sold: tickets that wait for their resale; not in Days
	Held         int    `json:"held"`               // includes seats in payment
	RevenueMinor int64  `json:"revenue_minor"`
	FeesMinor    int64  `json:"fees_minor"` // fees included in RevenueMinor
	TaxMinor     int64  `json:"tax_minor"`  // tax in RevenueMinor, whether added to prices or included in them
}

// NetSold returns the number of sold units that are not refunded.
func (g Group) NetSold() int { return g.Sold - g.Refunded }

// Taken returns the number of units that belong to orders, whether their tickets are refunded, unpaid or neither.
func (g Group) Taken() int { return g.NetSold() + g.OffSale + g.Unpaid - g.Returned }

func (g *Group) add(other Group) {
	g.Sold += other.Sold
	g.Refunded += other.Refunded
	g.OffSale += other.OffSale
	g.Unpaid += other.Unpaid
	g.Returned += other.Returned
	g.Held += other.Held
	g.RevenueMinor += other.RevenueMinor
	g.FeesMinor += other.FeesMinor
	g.TaxMinor += other.TaxMinor
}

// MethodTotal is the part of the revenue that one payment method has: its payments less its refunds.
type MethodTotal struct {
	// By is payment (online), cash, card, transfer, invoice, exchange, refund_due, free or complimentary.
	By string `json:"by"`
	// Tickets counts those that are sold and not refunded, under the first method that has paid for their order.
	Tickets      int   `json:"tickets"`
	RevenueMinor int64 `json:"revenue_minor"`
	// The fees and the tax in RevenueMinor. Those of an order with several methods are divided in proportion.
	FeesMinor int64 `json:"fees_minor"`
	TaxMinor  int64 `json:"tax_minor"`
}

// AddToMethod adds t to the total of its payment method, unless it has neither tickets nor money.
func (f *Figures) AddToMethod(t MethodTotal) {
	at, found := slices.BinarySearchFunc(f.PaymentMethods, t, func(a, b MethodTotal) int { return cmp.Compare(a.By, b.By) })
	if found {
		f.PaymentMethods[at].Tickets += t.Tickets
		f.PaymentMethods[at].RevenueMinor += t.RevenueMinor
		f.PaymentMethods[at].FeesMinor += t.FeesMinor
		f.PaymentMethods[at].TaxMinor += t.TaxMinor
	} else if t != (MethodTotal{By: t.By}) {
		f.PaymentMethods = slices.Insert(f.PaymentMethods, at, t)
	}
}

// RevenueOf returns the part of the revenue that a tender has.
func (f *Figures) RevenueOf(tender holdfast.Tender) int64 {
	for _, t := range f.PaymentMethods {
		if t.By == tender.String() {
			return t.RevenueMinor
		}
	}
	return 0
}

// Balance explains the difference between an event's revenue and the money at the payment provider, before the
// provider's own fees. Its fields satisfy this equation, in which their suffix "Minor" is omitted:
//
//	revenue + Pending + Exchanged − Outside − Capturing − Overdrawn = Provider
type Balance struct {
	KeptMinor      int64 `json:"kept_minor"`      // kept of refunded tickets; part of the revenue
	PendingMinor   int64 `json:"pending_minor"`   // refunds that are not completed
	ExchangedMinor int64 `json:"exchanged_minor"` // payments that exchanges have taken to other dates, less those that they have brought
	OutsideMinor   int64 `json:"outside_minor"`   // payments less refunds that bypass the provider, and open invoices
	CapturingMinor int64 `json:"capturing_minor"` // sold, and not captured yet
	OverdrawnMinor int64 `json:"overdrawn_minor"` // chargebacks of money that was already refunded
	ProviderMinor  int64 `json:"provider_minor"`  // captures less the provider's refunds and chargebacks
}

// Problems counts issues that may need the organizer's attention. A payment, refund, email or webhook counts as stuck if
// it has failed several times or is no longer retried.
type Problems struct {
	RecentPaid    int     `json:"recent_paid"`   // payments begun in the last 30 minutes that succeeded
	RecentUnpaid  int     `json:"recent_unpaid"` // those that ended unpaid, or are unfinished after two minutes
	StuckPayments Problem `json:"stuck_payments"`
	StuckRefunds  Problem `json:"stuck_refunds"`
	StuckEmails   Problem `json:"stuck_emails"`
	StuckWebhooks Problem `json:"stuck_webhooks"`
	UnpaidOrders  Problem `json:"unpaid_orders"`
	Disputes      Problem `json:"disputes"` // open disputes
	// UsedReturns counts the returned tickets that turn out to have entered. Staff decide about their refunds.
	UsedReturns Problem `json:"used_returns"`
	// WaitingEmails counts the emails about orders that no frontend has tried to send for minutes.
	WaitingEmails Problem `json:"waiting_emails" cbor:",omitzero"`
}

// Problem records how often one kind of problem has occurred.
type Problem struct {
	Count  int      `json:"count"`
	Orders []string `json:"orders,omitempty"` // ids of up to five affected orders
}

// Add counts one occurrence of the problem. The argument is the affected order, or zero if there is none.
func (p *Problem) Add(order holdfast.OrderID) {
	const ordersMax = 5
	p.Count++
	if len(p.Orders) < ordersMax && !order.Hold().IsZero() && !slices.Contains(p.Orders, order.String()) {
		p.Orders = append(p.Orders, order.String())
	}
}

// Series is the number of seats sold in consecutive intervals. Sold[i] covers the interval that begins at Unix
// millisecond FromMs + i*StepMs.
type Series struct {
	FromMs int64 `json:"from_ms"`
	StepMs int64 `json:"step_ms"`
	Sold   []int `json:"sold,omitempty"`
}

const (
	minuteMs     = 60_000
	intervalsMax = 72
)

// A time series with too many points is merged into longer intervals. stepFactors maps the current interval in ms to
// its growth factor (default 2). This yields round intervals: 1, 5, 15, 30 s; 1, 5, 15, 30 min; 1, 3 h.
var stepFactors = map[int64]int{1000: 5, 5000: 3, minuteMs: 5, 5 * minuteMs: 3, 60 * minuteMs: 3}

// add records that seats were sold at time ms. If the series would get too long, it first merges its intervals into
// wider ones.
func (s *Series) add(ms int64, seats int) {
	if s.StepMs == 0 {
		s.FromMs = ms / 1000 * 1000
		s.StepMs = 1000
	}
	for (ms-s.FromMs)/s.StepMs >= intervalsMax {
		factor := max(stepFactors[s.StepMs], 2)
		merged := make([]int, (len(s.Sold)+factor-1)/factor)
		for i, n := range s.Sold {
			merged[i/factor] += n
		}
		s.Sold = merged
		s.StepMs = s.StepMs * int64(factor)
	}
	at := int(max(ms-s.FromMs, 0) / s.StepMs)
	for len(s.Sold) <= at {
		s.Sold = append(s.Sold, 0)
	}
	s.Sold[at] += seats
}

// Heat is a seat's value in the heat map that shows which seats sold first. For an unsold seat, the value is its
// holdfast.SeatState. Sold seats are divided into five equal groups by time of sale, and have values from FirstSold
// (the earliest) to FirstSold+4 (the latest).
type Heat = byte

// FirstSold is the Heat of the units that sold first. HeatLevels is the number of Heat values.
const (
	FirstSold  Heat = holdfast.SeatStateCount
	HeatLevels      = FirstSold + 5
)

// PhaseOf returns the index of the sale phase under which an order made at time ms is reported. That is the latest
// phase that had opened by then, or 0 if none had.
func PhaseOf(spec *eventspec.Spec, ms int64) (phase int) {
	for i := range spec.Phases {
		if spec.Phases[i].Opens.UnixMs <= ms {
			phase = i
		}
	}
	return phase
}

// Tally adds up the holds and orders of an event. It is not safe for concurrent use.
type Tally struct {
	Figures
	Seats []Heat // heat map value of each unit

	spec             *eventspec.Spec
	layout           *eventspec.Layout
	ticketsTotal     int                       // tickets in all orders, including those not yet added; scales the heat map
	ticketsSeen      int                       // tickets in the orders added so far
	changedPurchases map[holdfast.OrderID]bool // those seen so far that have several orders
}

// NewTally returns an empty tally of sales figures for the time nowMs. The states slice has one holdfast.SeatState per
// unit; the tally keeps that slice as its Seats field and modifies it.
func NewTally(spec *eventspec.Spec, layout *eventspec.Layout, states []byte, nowMs int64) *Tally {
	t := &Tally{spec: spec, layout: layout, Seats: states}
	t.AtMs = nowMs
	t.LastHour = Series{
		FromMs: (nowMs/minuteMs - 59) * minuteMs,
		StepMs: minuteMs,
		Sold:   make([]int, 60),
	}
	for unit, state := range states {
		if holdfast.SeatState(state) == holdfast.Sold && !layout.IsAddOn(holdfast.SeatIndex(unit)) {
			t.ticketsTotal++
		}
	}
	for _, tier := range spec.Tiers {
		t.Tiers = append(t.Tiers, Group{Name: tier.Name})
	}
	for _, priceType := range spec.Prices.Types {
		t.PriceTypes = append(t.PriceTypes, Group{Name: priceType.Name})
	}
	if len(t.PriceTypes) > 0 && len(spec.AddOns()) > 0 {
		t.PriceTypes = append(t.PriceTypes, Group{Name: "add-ons"})
	}
	for _, phase := range spec.Phases {
		t.Phases = append(t.Phases, Group{Name: phase.Name})
	}
	return t
}

// AddHold counts the seats of a hold that is not sold.
func (t *Tally) AddHold(seats []holdfast.SeatIndex, prices []holdfast.SeatPrice) {
	for i, seat := range seats {
		t.addToTier(t.layout.Tier(seat), prices[i].Type, t.AtMs, Group{Held: 1})
	}
}

// AddOrder counts an order's tickets and ledger. dayOf returns the date of a time in Unix milliseconds. Orders must be
// added oldest first.
func (t *Tally) AddOrder(o *holdfast.Order, dayOf func(ms int64) string) {
	soldAtMs := holdfast.WallMs(o.SoldAt)
	sold := 0
	method := MethodTotal{By: o.PaidBy()[0]}
	for _, entry := range o.Entries {
		if len(entry.Parts) == 0 {
			continue
		}
		day := groupNamed(&t.Days, dayOf(holdfast.WallMs(entry.At)))
		for _, part := range entry.Parts {
			added := t.addPart(o, entry.Kind, part)
			day.add(added)
			method.Tickets += added.NetSold()
		}
	}
	t.AddToMethod(method)
	t.Imported.AddOrder(o)
	t.countFurtherOrder(o)
	if o.InvoiceOpen {
		t.OpenInvoices.Add(o.ID)
		t.OpenInvoicesMinor += o.Balance.DueMinor
	}
	for _, ticket := range o.Tickets {
		if ticket.Status == holdfast.TicketExchanged {
			continue
		}
		if ticket.SeatReturned && !ticket.Refunded && o.State != holdfast.OrderCancelled {
			t.addToTier(ticket.Tier, ticket.Type, soldAtMs, Group{Returned: 1})
		}
		if ticket.IsUsedReturn() {
			t.Problems.UsedReturns.Add(o.ID)
		}
		if ticket.SeatReturned {
			continue
		}
		if ticket.Refunded {
			t.addToTier(t.tierNow(ticket), ticket.Type, soldAtMs, Group{OffSale: 1})
		} else if o.State == holdfast.OrderUnpaid {
			t.addToTier(t.tierNow(ticket), ticket.Type, soldAtMs, Group{Unpaid: 1})
		}
		t.Seats[ticket.Seat] = FirstSold + Heat(
			t.ticketsSeen*int(HeatLevels-FirstSold)/max(t.ticketsTotal, t.ticketsSeen+1))
		if !ticket.AddOn {
			t.ticketsSeen = t.ticketsSeen + 1
			sold = sold + 1
		}
	}
	t.Timeline.add(soldAtMs, sold)
	if o.SaleKind == holdfast.SoldElsewhere { // an import says nothing about the pace of the sale
		t.ImportedOrders++
		return
	}
	if soldAtMs >= t.LastHour.FromMs {
		t.LastHour.add(soldAtMs, sold)
	}
	if soldAtMs > t.AtMs-minuteMs {
		t.SoldLastMinute += sold
	}
	if o.State == holdfast.OrderUnpaid {
		t.Problems.UnpaidOrders.Add(o.ID)
	}
}

func (t *Tally) countFurtherOrder(o *holdfast.Order) {
	switch {
	case len(o.Links) == 0:
	case t.changedPurchases[o.PurchaseID()]:
		t.FurtherOrders++
	case t.changedPurchases == nil:
		t.changedPurchases = map[holdfast.OrderID]bool{o.PurchaseID(): true}
	default:
		t.changedPurchases[o.PurchaseID()] = true
	}
}

// addPart adds one part of a ledger entry of the given kind to the tally, and returns what it added to Total.
func (t *Tally) addPart(o *holdfast.Order, kind holdfast.LedgerEntryKind, part holdfast.LedgerPart) Group {
	soldAtMs := holdfast.WallMs(o.SoldAt)
	money := Group{RevenueMinor: part.Amounts.Total(), FeesMinor: part.Amounts.FeesMinor, TaxMinor: part.Amounts.Tax()}
	if part.Kind != holdfast.PartTicket {
		groupNamed(&t.Other, part.Kind.String()).add(money)
		t.addToTotal(soldAtMs, money)
		return money
	}
	var count Group
	switch kind {
	case holdfast.LedgerSale:
		count.Sold = 1
	case holdfast.LedgerCaptureFailed, holdfast.LedgerInvoiceCancelled, holdfast.LedgerExchange:
		count.Sold = -1
	default:
		count.Refunded = 1
	}
	// The money stays in the tier in which the ticket was sold. The count follows the seat, like the available seats that
	// are shown next to it.
	ticket := o.Tickets[part.Ticket-1]
	added := t.addToTier(ticket.Tier, ticket.Type, soldAtMs, money)
	added.add(t.addToTier(t.tierNow(ticket), ticket.Type, soldAtMs, count))
	return added
}

// tierNow returns the tier of a ticket's seat or, if the seat is back on sale, the tier in which the ticket was sold.
func (t *Tally) tierNow(ticket holdfast.Ticket) holdfast.TierIndex {
	if ticket.SeatReturned {
		return ticket.Tier
	}
	return t.layout.Tier(ticket.Seat)
}

// groupNamed returns the group with this name in a list that is sorted by name. It inserts the group if necessary.
func groupNamed(groups *[]Group, name string) *Group {
	at, found := slices.BinarySearchFunc(*groups, name, func(g Group, name string) int {
		return cmp.Compare(g.Name, name)
	})
	if !found {
		*groups = slices.Insert(*groups, at, Group{Name: name})
	}
	return &(*groups)[at]
}

// KeptMinor returns what the organizer has kept of refunded tickets.
func (f *Figures) KeptMinor() (minor int64) {
	for _, g := range f.Other {
		if g.Name == holdfast.PartKeptFees.String() || g.Name == holdfast.PartKeptPrice.String() {
			minor += g.RevenueMinor
		}
	}
	return minor
}

// addToTier adds the counts and money of one unit, given in g, to the tally, and returns what it added to Total. For an
// add-on such as parking, Total gets only the money. ms is the time that decides the phase.
func (t *Tally) addToTier(tier holdfast.TierIndex, priceType holdfast.PriceTypeIndex, ms int64, g Group) Group {
	t.Tiers[tier].add(g)
	if t.spec.Tiers[tier].AddOn {
		g = Group{RevenueMinor: g.RevenueMinor, FeesMinor: g.FeesMinor, TaxMinor: g.TaxMinor}
		priceType = holdfast.PriceTypeIndex(len(t.spec.Prices.Types))
	}
	if len(t.PriceTypes) > 0 {
		t.PriceTypes[priceType].add(g)
	}
	t.addToTotal(ms, g)
	return g
}

func (t *Tally) addToTotal(ms int64, g Group) {
	t.Total.add(g)
	if len(t.Phases) > 0 {
		t.Phases[PhaseOf(t.spec, ms)].add(g)
	}
}

// DropOuts counts the holds that ended without an order.
type DropOuts struct {
	Released  uint64 `json:"released"`  // released by the buyer before any payment
	Expired   uint64 `json:"expired"`   // expired before any payment
	Cancelled uint64 `json:"cancelled"` // released after a payment had begun
	NotPaid   uint64 `json:"not_paid"`  // expired after a payment had begun
}

// Add counts one abandoned hold in the matching category.
func (d *DropOuts) Add(expired, paymentBegun bool) {
	switch {
	case expired && paymentBegun:
		d.NotPaid++
	case paymentBegun:
		d.Cancelled++
	case expired:
		d.Expired++
	default:
		d.Released++
	}
}

// Sample holds the counters of an event's queue at one moment. The counters are totals since the queue opened.
type Sample struct {
	AtMs     int64  `json:"at_ms"`    // when the sample was taken, in Unix milliseconds
	Tail     uint32 `json:"tail"`     // number of queue positions assigned
	Called   uint32 `json:"called"`   // number of positions whose turn has come
	Admitted uint32 `json:"admitted"` // sessions started
}

// Waiting returns the length of the queue.
func (s Sample) Waiting() int { return int(s.Tail - min(s.Called, s.Tail)) }
