package view

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// CashierTotal is what one cashier has sold and paid out with one payment method and one currency.
type CashierTotal struct {
	Cashier  string            `json:"cashier"` // as in holdfast.Order.Cashier
	By       string            `json:"by"`      // cash, card, transfer, invoice, voucher or complimentary
	Currency holdfast.Currency `json:"currency"`
	Orders   int               `json:"orders"`
	Tickets  int               `json:"tickets"`
	// SoldMinor is the total of those orders at their sale, less what exchanged tickets have paid.
	// It includes invoices that are open, or were cancelled later.
	SoldMinor int64 `json:"sold_minor"`
	// CollectedMinor is what this cashier took in this way for invoices that were open.
	CollectedMinor int64 `json:"collected_minor"`
	// CorrectedMinor is what corrections have moved to this method, of the payments that this cashier took; negative if
	// they have moved it away.
	CorrectedMinor int64 `json:"corrected_minor"`
	// RefundedMinor is what this cashier paid out in this way, no matter who sold the orders, or when. It includes what was cancelled
	// or refunded of the open invoices that this cashier sold.
	RefundedMinor int64 `json:"refunded_minor"`
}

// NetMinor returns what was sold and collected, less what was paid out. For cash, that is how much the drawer has gained.
func (t CashierTotal) NetMinor() int64 {
	return t.SoldMinor + t.CollectedMinor + t.CorrectedMinor - t.RefundedMinor
}

// CashReport has the totals of cashiers, sorted by cashier, currency and payment method.
type CashReport []CashierTotal

// Add adds t to the total of its cashier, currency and payment method.
func (all *CashReport) Add(t CashierTotal) {
	at, found := slices.BinarySearchFunc(*all, t, func(a, b CashierTotal) int {
		return cmp.Or(cmp.Compare(a.Cashier, b.Cashier), cmp.Compare(a.Currency, b.Currency), cmp.Compare(a.By, b.By))
	})
	if !found {
		*all = slices.Insert(*all, at, t)
		return
	}
	sum := &(*all)[at]
	sum.Orders = sum.Orders + t.Orders
	sum.Tickets = sum.Tickets + t.Tickets
	sum.SoldMinor = sum.SoldMinor + t.SoldMinor
	sum.CorrectedMinor += t.CorrectedMinor
	sum.CollectedMinor += t.CollectedMinor
	sum.RefundedMinor = sum.RefundedMinor + t.RefundedMinor
}
