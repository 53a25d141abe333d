package eventspec

import (
	"math/bits"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file computes an order's totals, and divides them among its tickets. docs/concepts/money.md has the rules in words.

// Quote has the totals of an order, in minor units, and all that Split needs to divide them among the tickets. Each
// computed amount is rounded once, half up, and the tax once for each rate. If the seats cost nothing after the
// discount, there is no fee.
type Quote struct {
	SeatsMinor          int64 // sum of the prices of the seats and add-ons
	AddOnsMinor         int64 // part of SeatsMinor: the prices of the add-ons
	DiscountMinor       int64 // subtracted from SeatsMinor
	AddOnsDiscountMinor int64 // part of DiscountMinor: what is taken off the add-ons
	FeeMinor            int64
	SeatFeesMinor       int64 // part of FeeMinor: the sum of the fees per seat
	OrderFeeMinor       int64 // part of FeeMinor: the fee per order
	TaxMinor            int64 // tax that is added on top of the discounted seats and the fees
	TaxIncludedMinor    int64 // tax that is already contained in the prices
	TotalMinor          int64
	DonationMinor       int64 `cbor:",omitzero"` // part of TotalMinor, and of no other field
	Rates               TaxRates
}

// Basket is what a quote depends on of the things that are bought.
type Basket struct {
	PriceMinor    int64 // sum of the prices of the seats and add-ons, in minor units such as cents
	AddOnsMinor   int64 // part of PriceMinor: the prices of the add-ons
	PricedTickets int   // tickets above 0, which incur the fee per seat
	Currency      holdfast.Currency
}

// Add adds a ticket or an add-on.
func (b *Basket) Add(priceMinor int64, addOn bool) {
	b.PriceMinor += priceMinor
	if addOn {
		b.AddOnsMinor += priceMinor
	} else if priceMinor > 0 {
		b.PricedTickets++
	}
}

// Quote computes an order's discount, fees, tax and total. promo may be nil.
func (c *PaymentRules) Quote(b Basket, promo *Promo) Quote {
	if promo == nil || *promo == (Promo{}) {
		return c.QuoteWith(b, Discounts{})
	}
	discount := promo.Off(b.PriceMinor)
	step := stepOf(b.Currency, discount, b.PriceMinor, b.AddOnsMinor)
	ofTickets := Share(discount/step, b.PriceMinor-b.AddOnsMinor, b.PriceMinor) * step
	return c.QuoteWith(b, Discounts{TicketsMinor: ofTickets, AddOnsMinor: discount - ofTickets})
}

// Off returns what the promotion takes off a price, in minor units. It is at most that price.
func (p *Promo) Off(priceMinor int64) int64 {
	if p.Bps > 0 {
		return Share(priceMinor, int64(p.Bps), BpsMax)
	}
	return min(p.AmountMinor, priceMinor)
}

// Discounts is what is taken off the tickets and the add-ons of a basket, in minor units. Neither may exceed their prices.
type Discounts struct{ TicketsMinor, AddOnsMinor int64 }

// QuoteWith is Quote for discounts that are known already.
func (c *PaymentRules) QuoteWith(b Basket, d Discounts) Quote {
	q := Quote{SeatsMinor: b.PriceMinor, AddOnsMinor: b.AddOnsMinor, Rates: c.TaxRates(),
		DiscountMinor: d.TicketsMinor + d.AddOnsMinor, AddOnsDiscountMinor: d.AddOnsMinor}
	discounted := q.SeatsMinor - q.DiscountMinor
	if discounted > 0 {
		q.SeatFeesMinor = c.FeePerUnitMinor * int64(b.PricedTickets)
		q.OrderFeeMinor = c.FeePerOrderMinor
		q.FeeMinor = q.SeatFeesMinor + q.OrderFeeMinor + Share(discounted, int64(c.FeeBps), BpsMax)
	}
	for _, tax := range q.taxes(c.TaxIncluded) {
		if c.TaxIncluded {
			q.TaxIncludedMinor += tax.amount
		} else {
			q.TaxMinor += tax.amount
		}
	}
	q.TotalMinor = discounted + q.FeeMinor + q.TaxMinor
	return q
}

// taxes returns the tax of each group of classes, and the amount to which its rate applies.
func (q *Quote) taxes(included bool) (all [TaxClasses]spreader) {
	addOns := q.AddOnsMinor - q.AddOnsDiscountMinor
	all[TaxOnTickets].whole = q.SeatsMinor - q.DiscountMinor - addOns
	all[q.Rates.Group(TaxOnAddOns)].whole += addOns
	all[q.Rates.Group(TaxOnFees)].whole += q.FeeMinor
	for c := range TaxClasses {
		if included {
			all[c].amount = q.Rates.TaxIn(c, all[c].whole)
		} else {
			all[c].amount = Share(all[c].whole, int64(q.Rates[c]), BpsMax)
		}
	}
	return all
}

// fixedTaxes is taxes for a quote that is already computed.
func (q *Quote) fixedTaxes() (all [TaxClasses]spreader) {
	if q.TaxMinor|q.TaxIncludedMinor == 0 {
		return all
	}
	return q.taxes(q.TaxIncludedMinor != 0)
}

// stepOf returns the step in which the currency is charged, or 1 if one of the amounts is no multiple of that.
func stepOf(currency holdfast.Currency, amounts ...int64) int64 {
	rule, _ := currency.Rule()
	step := max(rule.ChargeStep, 1)
	for _, minor := range amounts {
		if minor%step != 0 {
			return 1
		}
	}
	return step
}

// Line is the part of an order's totals that belongs to one ticket, or to the fee per order. No amount is negative.
type Line struct {
	PriceMinor    int64
	DiscountMinor int64 // subtracted from PriceMinor
	FeeMinor      int64
	TaxMinor      int64 // on top or included, as the order's Quote says
	FeeTaxMinor   int64 // part of TaxMinor: the tax on FeeMinor
}

// Split divides the totals among the order's tickets. The caller sets each line's PriceMinor, and Split sets the other
// fields. isAddOn(i) reports whether lines[i] is an add-on, such as parking. Together with OrderFee, the lines then add
// up to q exactly, provided that their prices are those from which q was computed.
func (q *Quote) Split(lines []Line, isAddOn func(line int) bool, currency holdfast.Currency) {
	q.splitRest(lines, 0, isAddOn, currency)
}

// SplitWithClaims is Split, but the tickets' discount first meets claims, one list after the other. A list has an amount for
// each line, which is 0 for an add-on, and is met in proportion if the discount runs out. A line's claims must not add up to
// more than its price.
func (q *Quote) SplitWithClaims(lines []Line, isAddOn func(line int) bool, currency holdfast.Currency, claims ...[]int64) {
	discount := q.DiscountMinor - q.AddOnsDiscountMinor
	step := stepOf(currency, append(slices.Concat(claims...), discount)...)
	var claimed int64
	for _, list := range claims {
		var s spreader
		for _, minor := range list {
			s.whole += minor / step
		}
		s.amount = min((discount-claimed)/step, s.whole)
		for i, minor := range list {
			lines[i].DiscountMinor += s.next(minor/step) * step
		}
		claimed += s.amount * step
	}
	q.splitRest(lines, claimed, isAddOn, currency)
}

// splitRest is Split for lines whose discounts already add up to claimedMinor.
func (q *Quote) splitRest(lines []Line, claimedMinor int64, isAddOn func(line int) bool, currency holdfast.Currency) {
	if q.DiscountMinor|q.FeeMinor|q.TaxMinor|q.TaxIncludedMinor == 0 {
		return
	}
	// A ticket's total must be an amount that can be refunded, so the discount is divided in the currency's steps.
	step := stepOf(currency, q.DiscountMinor, q.AddOnsDiscountMinor, claimedMinor)
	seatFees := spreader{amount: q.SeatFeesMinor}
	paysSeatFee := func(i int) bool { return lines[i].PriceMinor > 0 && !isAddOn(i) }
	for i := range lines {
		if paysSeatFee(i) {
			seatFees.whole++
		}
		if lines[i].PriceMinor%step != 0 {
			step = 1
		}
	}
	discounts := [...]spreader{
		TaxOnTickets: {amount: (q.DiscountMinor - q.AddOnsDiscountMinor - claimedMinor) / step,
			whole: q.SeatsMinor - q.AddOnsMinor - claimedMinor},
		TaxOnAddOns: {amount: q.AddOnsDiscountMinor / step, whole: q.AddOnsMinor},
	}
	percentFee := spreader{
		amount: q.FeeMinor - q.SeatFeesMinor - q.OrderFeeMinor,
		whole:  q.SeatsMinor - q.DiscountMinor,
	}
	taxes := q.fixedTaxes()
	for i := range lines {
		l := &lines[i]
		class := TaxClassOf(isAddOn(i))
		l.DiscountMinor += discounts[class].next(l.PriceMinor-l.DiscountMinor) * step
		l.FeeMinor = percentFee.next(l.PriceMinor - l.DiscountMinor)
		if paysSeatFee(i) {
			l.FeeMinor += seatFees.next(1)
		}
		priceTax := taxes[q.Rates.Group(class)].next(l.PriceMinor - l.DiscountMinor)
		l.FeeTaxMinor = taxes[q.Rates.Group(TaxOnFees)].next(l.FeeMinor)
		l.TaxMinor = priceTax + l.FeeTaxMinor
	}
}

// OrderFee returns the line for the fee per order. It has the tax that Split gives to no ticket.
func (q *Quote) OrderFee() Line {
	all := q.fixedTaxes()[q.Rates.Group(TaxOnFees)]
	tax := all.amount - Share(all.amount, all.whole-q.OrderFeeMinor, all.whole)
	return Line{FeeMinor: q.OrderFeeMinor, TaxMinor: tax, FeeTaxMinor: tax}
}

// Amounts returns the order's totals without its donation.
func (q *Quote) Amounts() holdfast.Amounts {
	return holdfast.Amounts{PriceMinor: q.SeatsMinor, DiscountMinor: -q.DiscountMinor, FeesMinor: q.FeeMinor,
		TaxMinor: q.TaxMinor, TaxIncludedMinor: q.TaxIncludedMinor}
}

// AmountsOf returns the amounts of one of the order's lines.
func (q *Quote) AmountsOf(l Line) holdfast.Amounts {
	a := q.Tax(l.TaxMinor)
	a.PriceMinor = l.PriceMinor
	a.DiscountMinor = -l.DiscountMinor
	a.FeesMinor = l.FeeMinor
	return a
}

// OfLine returns the totals of an order whose only ticket has these amounts, without a discount, and the tax rates of q.
func (q *Quote) OfLine(l Line) Quote {
	a := q.AmountsOf(l)
	return Quote{SeatsMinor: l.PriceMinor, FeeMinor: l.FeeMinor, SeatFeesMinor: l.FeeMinor, TaxMinor: a.TaxMinor,
		TaxIncludedMinor: a.TaxIncludedMinor, TotalMinor: a.Total(), Rates: q.Rates}
}

// Tax returns amounts that have only this tax: included if the order's tax is, and otherwise on top.
func (q *Quote) Tax(minor int64) holdfast.Amounts {
	if q.TaxIncludedMinor != 0 {
		return holdfast.Amounts{TaxIncludedMinor: minor}
	}
	return holdfast.Amounts{TaxMinor: minor}
}

// Spread divides an amount among the tax classes in proportion to weights, none of which is negative. The parts add up
// to the amount, unless all weights are 0. No part exceeds its weight, unless the amount exceeds their sum.
func Spread(amount int64, weights [TaxClasses]int64) (parts [TaxClasses]int64) {
	s := spreader{amount: amount}
	for _, weight := range weights {
		s.whole += weight
	}
	for c, weight := range weights {
		parts[c] = s.next(weight)
	}
	return parts
}

// SpreadOver is Spread for any number of weights.
func SpreadOver(amount int64, weights []int64) []int64 {
	s := spreader{amount: amount}
	for _, weight := range weights {
		s.whole += weight
	}
	parts := make([]int64, len(weights))
	for i, weight := range weights {
		parts[i] = s.next(weight)
	}
	return parts
}

// A spreader divides an amount in proportion to weights that add up to whole. It rounds running totals instead of
// single parts, so that rounding errors do not add up.
type spreader struct{ amount, whole, weightSoFar, given int64 }

// next returns the part of the next item.
func (s *spreader) next(weight int64) int64 {
	before := s.given
	s.weightSoFar += weight
	s.given = Share(s.amount, s.weightSoFar, s.whole)
	return s.given - before
}

// Share returns amount × part / whole, rounded half up, and at most amount. It returns 0 unless amount and part are
// positive. The product may need 128 bits.
func Share(amount, part, whole int64) int64 {
	switch {
	case amount <= 0 || part <= 0:
		return 0
	case part >= whole:
		return amount
	}
	high, low := bits.Mul64(uint64(amount), uint64(part))
	quotient, rest := bits.Div64(high, low, uint64(whole))
	return int64(quotient + 2*rest/uint64(whole))
}
