package eventspec

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file lists the tickets of a sale at their advertised prices, in the same way before and after the payment.

// Itemize adds the tickets of one sale that have not ended to a breakdown's items, and the difference to what they were
// charged to its discount or rounding. tickets are all those of the sale, in the order of their numbers, and orderFee is the
// one that it was charged. It changes no other field of b.
func (s *Spec) Itemize(b *holdfast.Breakdown, event holdfast.EventID, tickets []holdfast.Ticket, orderFee holdfast.Amounts) {
	prices := s.ListPrices(tickets, orderFee)
	difference := &b.RoundingMinor
	if slices.ContainsFunc(tickets, func(t holdfast.Ticket) bool { return t.Amounts.DiscountMinor != 0 }) {
		difference = &b.DiscountMinor
	}
	for i, t := range tickets {
		if t.Ended {
			continue
		}
		at := slices.IndexFunc(b.Items, func(item holdfast.BreakdownItem) bool {
			isSameKind := item.Event == event && item.Tier == t.Tier && item.Type == t.Type
			return isSameKind && item.PriceMinor == t.Amounts.PriceMinor
		})
		if at < 0 {
			at = len(b.Items)
			b.Items = append(b.Items, holdfast.BreakdownItem{Event: event, Tier: t.Tier, Type: t.Type, PriceMinor: t.Amounts.PriceMinor})
		}
		b.Items[at].Count++
		b.Items[at].AmountMinor += prices[i]
		*difference += t.Amounts.Total() - prices[i]
	}
}

// ListPrices returns for each ticket of a sale its FullPrice without the fee per order, in minor units. If the sale had other
// fees or tax than the event has now, it returns what each ticket was charged before its discount. The arguments are those
// of Itemize.
func (s *Spec) ListPrices(tickets []holdfast.Ticket, orderFee holdfast.Amounts) []int64 {
	rules := s.PaymentRules
	rules.FeePerOrderMinor = orderFee.FeesMinor // a change of a purchase has none
	hasSameFees := rules.explain(tickets, orderFee, s.Currency)
	prices := make([]int64, len(tickets))
	for i, t := range tickets {
		if !hasSameFees {
			prices[i] = t.Amounts.Total() - t.Amounts.DiscountMinor
			continue
		}
		basket := Basket{Currency: s.Currency}
		basket.Add(t.Amounts.PriceMinor, t.AddOn)
		alone := rules
		if t.AddOn {
			alone.FeePerOrderMinor = 0
		}
		quote := alone.Quote(basket, nil)
		prices[i] = quote.TotalMinor - quote.AmountsOf(quote.OrderFee()).Total()
	}
	return prices
}

// explain reports whether the rules give exactly the amounts at which tickets were sold.
func (c *PaymentRules) explain(tickets []holdfast.Ticket, orderFee holdfast.Amounts, currency holdfast.Currency) bool {
	basket := Basket{Currency: currency}
	lines := make([]Line, len(tickets))
	claims := make([]int64, len(tickets)) // an exchange need not divide its discount by price
	var discount Promo
	for i, t := range tickets {
		basket.Add(t.Amounts.PriceMinor, t.AddOn)
		lines[i].PriceMinor = t.Amounts.PriceMinor
		discount.AmountMinor -= t.Amounts.DiscountMinor
		if !t.AddOn {
			claims[i] = -t.Amounts.DiscountMinor
		}
	}
	quote := c.Quote(basket, &discount)
	quote.SplitWithClaims(lines, func(line int) bool { return tickets[line].AddOn }, currency, claims)
	return quote.AmountsOf(quote.OrderFee()) == orderFee &&
		slices.EqualFunc(lines, tickets, func(l Line, t holdfast.Ticket) bool { return quote.AmountsOf(l) == t.Amounts })
}
