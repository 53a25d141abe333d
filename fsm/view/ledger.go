package view

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file adds up receipts and credit notes by month. docs/concepts/money.md has the rules in words.

// LedgerTotal is the sum of one month's documents for one currency, payment method and tax rate, in minor units.
type LedgerTotal struct {
	Month    holdfast.Period   `json:"month"` // such as 2027-03, in the time zone of each venue
	Test     bool              `json:"test"`  // of events whose payments are in test mode
	Currency holdfast.Currency `json:"currency"`
	By       string            `json:"by"`                                  // payment (online), cash, card, transfer, invoice, exchange or refund_due
	TaxBps   uint16            `json:"tax_bps"`                             // the rate, in hundredths of a percent
	Donation bool              `json:"donation,omitempty" cbor:",omitzero"` // the sum is of donations, which have no tax rate

	SalesMinor   int64 `json:"sales_minor"`   // the receipts, with tax
	CreditsMinor int64 `json:"credits_minor"` // the credit notes, with tax; money that went back is negative
	NetMinor     int64 `json:"net_minor"`     // both together, without tax
	TaxMinor     int64 `json:"tax_minor"`
	GrossMinor   int64 `json:"gross_minor"` // both together, with tax

	// ReclassifiedMinor is money that moved in this month, after its document: payments of invoices, corrected payment methods
	// and payouts of earlier refunds. Its sum over all methods is 0.
	ReclassifiedMinor int64 `json:"reclassified_minor"`
	BalanceMinor      int64 `json:"balance_minor"` // gross, reclassified and vouchers together: what the method has gained

	// VouchersMinor is what was taken for vouchers and credit, less what was refunded of them. It is no revenue.
	VouchersMinor int64 `json:"vouchers_minor"`
}

// AddAmounts adds the amounts of other to those of t.
func (t *LedgerTotal) AddAmounts(other LedgerTotal) {
	t.SalesMinor = t.SalesMinor + other.SalesMinor
	t.CreditsMinor = t.CreditsMinor + other.CreditsMinor
	t.NetMinor = t.NetMinor + other.NetMinor
	t.TaxMinor = t.TaxMinor + other.TaxMinor
	t.GrossMinor += other.GrossMinor
	t.ReclassifiedMinor += other.ReclassifiedMinor
	t.BalanceMinor += other.BalanceMinor
	t.VouchersMinor += other.VouchersMinor
}

// LedgerTotals is sorted by month, real money first, and then by currency, payment method and rate. Donations follow the rates.
type LedgerTotals []LedgerTotal

// Add adds t to the total of its month, mode, currency, payment method and rate.
func (all *LedgerTotals) Add(t LedgerTotal) {
	at, found := slices.BinarySearchFunc(*all, t, func(a, b LedgerTotal) int {
		return cmp.Or(cmp.Compare(a.Month, b.Month), compareModes(a.Test, b.Test), cmp.Compare(a.Currency, b.Currency),
			cmp.Compare(a.By, b.By), compareModes(a.Donation, b.Donation), cmp.Compare(a.TaxBps, b.TaxBps))
	})
	if found {
		(*all)[at].AddAmounts(t)
	} else {
		*all = slices.Insert(*all, at, t)
	}
}

// Ledger has the totals of a period.
type Ledger struct {
	Totals LedgerTotals
	Shows  []string `cbor:",omitempty"` // those that have a part in Totals, sorted
	// WallMs is the shard's clock in Unix milliseconds or, for several events, the earliest of theirs: see
	// holdfast.Period.IsClosedAt.
	WallMs int64
}
