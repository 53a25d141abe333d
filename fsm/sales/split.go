// Package sales computes sales statistics for dashboards and reports. Like the state machine, it is deterministic and
// does no I/O.
//
// Split divides an order's amounts among its tickets. A Tally adds up holds and orders into Figures (figures.go).
// Both are computed on request. All amounts are in the currency's minor unit, such as cents.
package sales

import (
	"math/bits"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Amounts is the price breakdown of an order or a ticket: Price + Discount + Fees + Tax = Total. Later refunds change
// only Revenue.
type Amounts struct {
	Price       int64
	Discount    int64 // zero or negative, so that it can be added to Price
	Fees        int64
	Tax         int64 // tax charged on top of Price and Fees
	TaxIncluded int64 // tax already contained in Price and Fees
	Total       int64
	Revenue     int64 // what is left of Total after refunds and chargebacks; 0 while the order is unpaid
}

// AmountsOf returns the amounts of the whole order.
func AmountsOf(o *holdfast.Order) (a Amounts) {
	for _, item := range o.LineItems {
		switch item.Kind {
		case holdfast.LineItemDiscount:
			a.Discount += item.AmountMinor
		case holdfast.LineItemFee:
			a.Fees += item.AmountMinor
		case holdfast.LineItemTax:
			a.Tax += item.AmountMinor
		case holdfast.LineItemTaxIncluded:
			a.TaxIncluded += item.AmountMinor
		default:
			a.Price += item.AmountMinor
		}
	}
	a.Total = a.Price + a.Discount + a.Fees + a.Tax
	if o.State != holdfast.OrderUnpaid {
		a.Revenue = o.RemainingMinor
	}
	return a
}

// Split divides the order's amounts among its seats, in proportion to the seat prices. It reuses buffer for the result.
// The Revenue fields always add up to the order's revenue. The other fields add up to the order's amounts only if no
// seat has been refunded and put back on sale.
func Split(o *holdfast.Order, buffer []Amounts) []Amounts {
	order, tickets := AmountsOf(o), buffer[:0]
	var priceSum, priceSoFar int64
	for _, p := range o.Prices {
		priceSum += p.AmountMinor
	}
	priceSum = max(priceSum, order.Price)
	for _, p := range o.Prices {
		// Compute each seat's share as the difference between two rounded running totals. If each share were rounded on
		// its own, the rounding errors would add up.
		part := func(amount int64) int64 {
			return share(amount, priceSoFar+p.AmountMinor, priceSum) - share(amount, priceSoFar, priceSum)
		}
		t := Amounts{Price: part(order.Price), Discount: -part(-order.Discount), Fees: part(order.Fees),
			Tax: part(order.Tax), TaxIncluded: part(order.TaxIncluded)}
		t.Total = t.Price + t.Discount + t.Fees + t.Tax
		tickets, priceSoFar = append(tickets, t), priceSoFar+p.AmountMinor
	}

	notRefunded := func(i int) bool { return !slices.Contains(o.Refunded, o.Seats[i]) }
	var weight int64
	for i, t := range tickets {
		if notRefunded(i) {
			weight += max(t.Total, 0)
		}
	}
	for i := range tickets {
		if t := &tickets[i]; notRefunded(i) {
			t.Revenue = share(order.Revenue, max(t.Total, 0), weight)
			order.Revenue, weight = order.Revenue-t.Revenue, weight-max(t.Total, 0)
		}
	}
	return tickets
}

// share returns amount × part / whole, rounded half up, and at most amount. No argument may be negative.
func share(amount, part, whole int64) int64 {
	if part >= whole {
		return amount
	}
	high, low := bits.Mul64(uint64(amount), uint64(part))
	quotient, rest := bits.Div64(high, low, uint64(whole))
	return int64(quotient + 2*rest/uint64(whole))
}
