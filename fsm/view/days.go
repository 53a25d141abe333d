package view

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// DayTotal is what was sold and what went back on one day, in one currency. Its amounts are those of the day's receipts
// and credit notes, with tax, in minor units.
type DayTotal struct {
	Day      string            `json:"day,omitempty"` // such as 2027-03-12, in the time zone of each venue
	Test     bool              `json:"test"`          // of events whose payments are in test mode
	Currency holdfast.Currency `json:"currency"`
	Show     string            `json:"show,omitempty"` // only if the totals are split by show

	Orders      int `json:"orders"`       // purchases: exchanges, later add-ons and imports are not counted
	Tickets     int `json:"tickets"`      // sold, without add-ons, exchanges and imports
	TicketsBack int `json:"tickets_back"` // refunded or never paid, whenever they were sold

	SalesMinor   int64 `json:"sales_minor"`
	CreditsMinor int64 `json:"credits_minor"` // money that went back is negative
	GrossMinor   int64 `json:"gross_minor"`   // both together
}

// DayTotals is sorted by day, real money first, and then by currency and show.
type DayTotals []DayTotal

// Add adds t to the total of its day, mode, currency and show.
func (all *DayTotals) Add(t DayTotal) {
	at, found := slices.BinarySearchFunc(*all, t, func(a, b DayTotal) int {
		return cmp.Or(cmp.Compare(a.Day, b.Day), compareModes(a.Test, b.Test), cmp.Compare(a.Currency, b.Currency),
			cmp.Compare(a.Show, b.Show))
	})
	if !found {
		*all = slices.Insert(*all, at, t)
		return
	}
	(*all)[at].AddAmounts(t)
}

// AddAmounts adds the counts and amounts of t, whatever its day, mode and currency.
func (sum *DayTotal) AddAmounts(t DayTotal) {
	sum.Orders += t.Orders
	sum.Tickets += t.Tickets
	sum.TicketsBack += t.TicketsBack
	sum.SalesMinor += t.SalesMinor
	sum.CreditsMinor += t.CreditsMinor
	sum.GrossMinor += t.GrossMinor
}

// compareModes sorts real money before that of test mode.
func compareModes(aIsTest, bIsTest bool) int {
	switch {
	case aIsTest == bIsTest:
		return 0
	case aIsTest:
		return 1
	}
	return -1
}
