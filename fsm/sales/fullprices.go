package sales

import "github.com/holdfast-db/holdfast/fsm/command"

// FullPrices returns what the buyer paid for each seat, with fees, tax and discount. It divides the order's total in
// proportion to the advertised prices, so that a ticket shows its advertised price unless the order has a discount or
// shares a fee per order. A later change of the event's fees does not change the sum.
func (o *Order) FullPrices(spec command.EventSpec, layout *command.Layout) []int64 {
	var total, tickets, weight int64
	prices := make([]int64, len(o.Prices))
	for i, amounts := range o.Split(nil) {
		total, prices[i] = total+amounts.Total, o.Prices[i].AmountMinor
		if prices[i] > 0 && !layout.IsExtra(o.Seats[i]) {
			tickets++
		}
	}
	// An order sold without checkout rules has no fees, tax or discount to distribute.
	if len(o.LineItems) == 0 {
		return prices
	}
	spec.Checkout.FeePerOrderMinor /= max(tickets, 1)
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
