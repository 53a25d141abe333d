package eventspec

import (
	"math/bits"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file computes an order's totals, and divides them among its tickets. docs/concepts/money.md has the rules in words.

// Quote has the totals of an order, in minor units, and all that Split needs to divide them among the tickets. Each
// computed amount is rounded once, half up. If the seats cost nothing after the discount, there is no fee.
type Quote struct {
	SeatsMinor       int64 // sum of the prices of the seats and extras
	DiscountMinor    int64 // subtracted from SeatsMinor
	FeeMinor         int64
	SeatFeesMinor    int64 // part of FeeMinor: the sum of the fees per seat
	OrderFeeMinor    int64 // part of FeeMinor: the fee per order
	TaxMinor         int64 // tax that is added on top of the discounted seats and the fees
	TaxIncludedMinor int64 // tax that is already contained in the prices
	TotalMinor       int64
	TaxBps           uint16 // tax rate in basis points
}

// Quote computes an order's discount, fees, tax and total. seatsMinor is the sum of the seat prices in minor units
// (such as cents), and units is the number of seats that incur the per-seat fee. promo may be nil.
func (c *PaymentRules) Quote(seatsMinor int64, units int, promo *Promo) Quote {
	q := Quote{SeatsMinor: seatsMinor, TaxBps: c.TaxBps}
	if promo != nil {
		q.DiscountMinor = min(promo.AmountMinor, seatsMinor)
		if promo.Bps > 0 {
			q.DiscountMinor = share(seatsMinor, int64(promo.Bps), BpsMax)
		}
	}
	if discounted := q.SeatsMinor - q.DiscountMinor; discounted > 0 {
		q.SeatFeesMinor, q.OrderFeeMinor = c.FeePerUnitMinor*int64(units), c.FeePerOrderMinor
		q.FeeMinor = q.SeatFeesMinor + q.OrderFeeMinor + share(discounted, int64(c.FeeBps), BpsMax)
	}
	if c.TaxIncluded {
		q.TaxIncludedMinor = q.TaxIn(q.taxed())
	} else {
		q.TaxMinor = share(q.taxed(), int64(c.TaxBps), BpsMax)
	}
	q.TotalMinor = q.taxed() + q.TaxMinor
	return q
}

// taxed returns the amount to which the tax rate applies.
func (q *Quote) taxed() int64 { return q.SeatsMinor - q.DiscountMinor + q.FeeMinor }

// TaxIn returns the tax that a sum of money contains at the order's rate.
func (q *Quote) TaxIn(minor int64) int64 {
	return share(minor, int64(q.TaxBps), BpsMax+int64(q.TaxBps))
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
// fields. Bit i of extras is set if lines[i] is an extra, such as parking. Together with OrderFee, the lines then add
// up to q exactly, provided that their prices are those from which q was computed.
func (q *Quote) Split(lines []Line, extras uint64, currency holdfast.Currency) {
	if q.DiscountMinor|q.FeeMinor|q.TaxMinor|q.TaxIncludedMinor == 0 {
		return
	}
	// A ticket's total must be an amount that can be refunded, so the discount is divided in the currency's steps.
	rule, _ := currency.Rule()
	step, seatFees := max(rule.ChargeStep, 1), spreader{amount: q.SeatFeesMinor}
	paysSeatFee := func(i int) bool { return lines[i].PriceMinor > 0 && extras>>i&1 == 0 }
	for i := range lines {
		if paysSeatFee(i) {
			seatFees.whole++
		}
		if lines[i].PriceMinor%step != 0 || q.DiscountMinor%step != 0 {
			step = 1
		}
	}
	discount := spreader{amount: q.DiscountMinor / step, whole: q.SeatsMinor}
	percentFee := spreader{
		amount: q.FeeMinor - q.SeatFeesMinor - q.OrderFeeMinor,
		whole:  q.SeatsMinor - q.DiscountMinor,
	}
	tax := spreader{amount: q.TaxMinor + q.TaxIncludedMinor, whole: q.taxed()}
	for i := range lines {
		l := &lines[i]
		l.DiscountMinor = discount.next(l.PriceMinor) * step
		l.FeeMinor = percentFee.next(l.PriceMinor - l.DiscountMinor)
		if paysSeatFee(i) {
			l.FeeMinor += seatFees.next(1)
		}
		priceTax := tax.next(l.PriceMinor - l.DiscountMinor)
		l.FeeTaxMinor = tax.next(l.FeeMinor)
		l.TaxMinor = priceTax + l.FeeTaxMinor
	}
}

// OrderFee returns the line for the fee per order. It has the tax that Split gives to no ticket.
func (q *Quote) OrderFee() Line {
	all := q.TaxMinor + q.TaxIncludedMinor
	tax := all - share(all, q.taxed()-q.OrderFeeMinor, q.taxed())
	return Line{FeeMinor: q.OrderFeeMinor, TaxMinor: tax, FeeTaxMinor: tax}
}

// Amounts returns the order's totals.
func (q *Quote) Amounts() holdfast.Amounts {
	return holdfast.Amounts{PriceMinor: q.SeatsMinor, DiscountMinor: -q.DiscountMinor, FeesMinor: q.FeeMinor,
		TaxMinor: q.TaxMinor, TaxIncludedMinor: q.TaxIncludedMinor}
}

// AmountsOf returns the amounts of one of the order's lines.
func (q *Quote) AmountsOf(l Line) holdfast.Amounts {
	a := q.Tax(l.TaxMinor)
	a.PriceMinor, a.DiscountMinor, a.FeesMinor = l.PriceMinor, -l.DiscountMinor, l.FeeMinor
	return a
}

// Tax returns amounts that have only this tax: included if the order's tax is, and otherwise on top.
func (q *Quote) Tax(minor int64) holdfast.Amounts {
	if q.TaxIncludedMinor != 0 {
		return holdfast.Amounts{TaxIncludedMinor: minor}
	}
	return holdfast.Amounts{TaxMinor: minor}
}

// A spreader divides an amount in proportion to weights that add up to whole. It rounds running totals instead of
// single parts, so that rounding errors do not add up.
type spreader struct{ amount, whole, weightSoFar, given int64 }

// next returns the part of the next item.
func (s *spreader) next(weight int64) int64 {
	before := s.given
	s.weightSoFar += weight
	s.given = share(s.amount, s.weightSoFar, s.whole)
	return s.given - before
}

// share returns amount × part / whole, rounded half up, and at most amount. It returns 0 unless amount and part are
// positive. The product may need 128 bits.
func share(amount, part, whole int64) int64 {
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
