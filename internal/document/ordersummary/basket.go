package ordersummary

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// This file has the bill of a basket: holds on several dates that one payment buys.

// BilledDate is one date of a basket, with its description.
type BilledDate struct {
	holdfast.BasketDate
	Date *view.Event
}

// NewBasketBill is NewBill for a basket. The line items of tickets name their events.
func NewBasketBill(dates []BilledDate, donationMinor int64, total holdfast.Money) Bill {
	b := holdfast.Breakdown{DonationMinor: donationMinor, Total: total}
	var items []LineItem
	for _, d := range dates {
		d.Date.Spec.Itemize(&b, d.Event, d.Tickets, d.OrderFee)
		for _, item := range b.Items[len(items):] {
			line := newLineItem(&d.Date.Spec, d.Date.Layout, item)
			line.Event = d.Date.Name
			items = append(items, line)
		}
		all := d.OrderFee
		for _, t := range d.Tickets {
			all = all.Plus(t.Amounts)
		}
		b.OrderFeeMinor += d.OrderFee.Total()
		b.FeesMinor += all.FeesMinor
		b.TaxMinor += all.Tax()
	}
	return billOf(&b, items, &dates[0].Date.Spec)
}

// IsOfBasket reports whether the bill is from NewBasketBill.
func (b *Bill) IsOfBasket() bool {
	return slices.ContainsFunc(b.LineItems, func(item LineItem) bool { return item.Event != "" })
}
