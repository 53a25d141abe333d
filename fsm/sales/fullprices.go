package sales

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// FullPrices returns what the buyer paid for each seat, including fees, tax and discount. It divides the order's total
// among the seats in proportion to their advertised prices (eventspec.Spec.FullPrice), so the results add up to that total
// even if the event's fees have changed since. Without a discount, each result is normally the advertised price.
func FullPrices(o *holdfast.Order, spec eventspec.Spec, layout *eventspec.Layout) []int64 {
	var total, tickets, weight int64
	prices := make([]int64, len(o.Prices))
	for i, amounts := range Split(o, nil) {
		total, prices[i] = total+amounts.Total, o.Prices[i].AmountMinor
		if prices[i] > 0 && !layout.IsExtra(o.Seats[i]) {
			tickets++
		}
	}
	// An order has no line items if its event has no payment rules. There are then no fees, tax or discount to
	// distribute.
	if len(o.LineItems) == 0 {
		return prices
	}
	spec.PaymentRules.FeePerOrderMinor /= max(tickets, 1)
	for i := range prices {
		prices[i] = spec.FullPrice(layout.Tier(o.Seats[i]), prices[i])
		weight += prices[i]
	}
	for i, advertised := range prices {
		prices[i] = share(total, advertised, weight)
		total, weight = total-prices[i], weight-advertised
	}
	return prices
}
