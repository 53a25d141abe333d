package sales

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file adds up receipts and credit notes by month. docs/concepts/money.md has the rules in words.

// MonthLayout is the form of a month's name, for time.Parse.
const MonthLayout = "2006-01"

// Period is a year such as "2027", or a month such as "2027-03".
type Period string

// Days returns the midnights in UTC at which the period's first day begins and its last day ends. ok is false if the
// period has another form.
func (p Period) Days() (from, until time.Time, ok bool) {
	if from, err := time.Parse(MonthLayout, string(p)); err == nil {
		return from, from.AddDate(0, 1, 0), true
	}
	from, err := time.Parse("2006", string(p))
	return from, from.AddDate(1, 0, 0), err == nil
}

// Validate returns an error of kind holdfast.Invalid unless p is a year or a month.
func (p Period) Validate() error {
	if _, _, ok := p.Days(); !ok {
		return &holdfast.Error{
			Kind:    holdfast.Invalid,
			Field:   "period",
			Message: "give a month such as 2027-03, or a year",
		}
	}
	return nil
}

// Span returns the times between which it is this period in some time zone, with ten hours or more to spare for wrong
// clocks. The period is closed when the shards' clocks have reached until.
func (p Period) Span() (from, until time.Time) {
	from, until, _ = p.Days()
	return from.AddDate(0, 0, -1), until.AddDate(0, 0, 1)
}

// Has reports whether a month is in the period.
func (p Period) Has(month Period) bool { return strings.HasPrefix(string(month), string(p)) }

// LedgerTotal is the sum of one month's documents for one currency, way of payment and tax rate, in minor units.
type LedgerTotal struct {
	Month    Period            `json:"month"` // such as 2027-03, in the time zone of each venue
	Test     bool              `json:"test"`  // of events whose payments are in test mode
	Currency holdfast.Currency `json:"currency"`
	By       string            `json:"by"`      // the way of payment: payment (online), cash, card or invoice
	TaxBps   uint16            `json:"tax_bps"` // the rate, in hundredths of a percent

	SalesMinor   int64 `json:"sales_minor"`   // the receipts, with tax
	CreditsMinor int64 `json:"credits_minor"` // the credit notes, with tax; money that went back is negative
	NetMinor     int64 `json:"net_minor"`     // both together, without tax
	TaxMinor     int64 `json:"tax_minor"`
	GrossMinor   int64 `json:"gross_minor"` // both together, with tax
}

// AddAmounts adds the amounts of other to those of t.
func (t *LedgerTotal) AddAmounts(other LedgerTotal) {
	t.SalesMinor, t.CreditsMinor = t.SalesMinor+other.SalesMinor, t.CreditsMinor+other.CreditsMinor
	t.NetMinor, t.TaxMinor = t.NetMinor+other.NetMinor, t.TaxMinor+other.TaxMinor
	t.GrossMinor += other.GrossMinor
}

// LedgerTotals is sorted by month, real money first, and then by currency, way of payment and rate.
type LedgerTotals []LedgerTotal

// Add adds t to the total of its month, mode, currency, way of payment and rate.
func (all *LedgerTotals) Add(t LedgerTotal) {
	mode := func(t LedgerTotal) int {
		if t.Test {
			return 1
		}
		return 0
	}
	at, found := slices.BinarySearchFunc(*all, t, func(a, b LedgerTotal) int {
		return cmp.Or(cmp.Compare(a.Month, b.Month), mode(a)-mode(b), cmp.Compare(a.Currency, b.Currency),
			cmp.Compare(a.By, b.By), cmp.Compare(a.TaxBps, b.TaxBps))
	})
	if found {
		(*all)[at].AddAmounts(t)
	} else {
		*all = slices.Insert(*all, at, t)
	}
}

// AddReceipt adds a document of the given month.
func (all *LedgerTotals) AddReceipt(month Period, r *holdfast.Receipt) {
	for _, sum := range r.Taxes() {
		t := LedgerTotal{Month: month, Test: r.Test, Currency: r.Currency, By: r.SaleKind.String(), TaxBps: sum.TaxBps,
			SalesMinor: sum.GrossMinor, NetMinor: sum.NetMinor(), TaxMinor: sum.TaxMinor, GrossMinor: sum.GrossMinor}
		if r.IsCreditNote() {
			t.SalesMinor, t.CreditsMinor = 0, sum.GrossMinor
		}
		all.Add(t)
	}
}

// Ledger has the totals of a period.
type Ledger struct {
	Totals LedgerTotals
	Shows  []string `cbor:",omitempty"` // those that have a part in Totals, sorted
	// WallClock is the shard's clock or, for several events, the earliest of theirs. Nothing can be booked before it.
	WallClock time.Time
}

// IsClosed reports whether nothing more can be booked in a period.
func (l *Ledger) IsClosed(p Period) bool {
	_, until := p.Span()
	return !l.WallClock.Before(until)
}
