package eventspec_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// bill returns the totals and the lines of an order with these prices.
func bill(rules eventspec.PaymentRules, promo *eventspec.Promo, currency holdfast.Currency, extras uint64,
	prices ...int64,
) (eventspec.Quote, []eventspec.Line) {
	lines, sum, priced := make([]eventspec.Line, len(prices)), int64(0), 0
	for i, price := range prices {
		if lines[i].PriceMinor, sum = price, sum+price; price > 0 && extras>>i&1 == 0 {
			priced++
		}
	}
	q := rules.Quote(sum, priced, promo)
	q.Split(lines, extras, currency)
	return q, lines
}

func TestEachTicketGetsItsOwnFees(t *testing.T) {
	// An adult, a child, a free ticket and parking, with 10.00 off: the discounted prices are 54.00, 9.00, 0 and 27.00.
	// 2.5 % of 90.00 is 2.25, in running totals 1.35, 1.575 and 2.25. The tax on 90.00 + 9.75 is 18.95; in running totals
	// of 54.00, 58.35, 67.35, 70.58, 97.58 and 98.25 it is 10.26, 11.09, 12.79, 13.41, 18.54 and 18.67.
	rules := eventspec.PaymentRules{FeePerUnitMinor: 300, FeePerOrderMinor: 150, FeeBps: 250, TaxBps: 1900}
	q, lines := bill(rules, &eventspec.Promo{AmountMinor: 1000}, "eur", 0b1000, 6000, 1000, 0, 3000)
	want := []eventspec.Line{
		{PriceMinor: 6000, DiscountMinor: 600, FeeMinor: 435, TaxMinor: 1109, FeeTaxMinor: 83},
		{PriceMinor: 1000, DiscountMinor: 100, FeeMinor: 323, TaxMinor: 232, FeeTaxMinor: 62},
		{},
		{PriceMinor: 3000, DiscountMinor: 300, FeeMinor: 67, TaxMinor: 526, FeeTaxMinor: 13},
		{FeeMinor: 150, TaxMinor: 28, FeeTaxMinor: 28},
	}
	if got := append(lines, q.OrderFee()); !slices.Equal(got, want) || q.TotalMinor != 11870 {
		t.Errorf("total %d, lines %+v, want %+v", q.TotalMinor, got, want)
	}
}

func TestLinesAddUpToTheirOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		currency := rapid.SampledFrom([]holdfast.Currency{"eur", "jpy", "kwd"}).Draw(t, "currency")
		rule, _ := currency.Rule()
		amount := rapid.Map(rapid.Int64Range(0, eventspec.PriceMinorMax/rule.ChargeStep),
			func(steps int64) int64 { return steps * rule.ChargeStep })
		bps := rapid.Uint16Max(eventspec.BpsMax)
		rules := eventspec.PaymentRules{FeePerUnitMinor: amount.Draw(t, "per seat"), TaxBps: bps.Draw(t, "tax"),
			FeePerOrderMinor: amount.Draw(t, "per order"), TaxIncluded: true}
		promo := &eventspec.Promo{AmountMinor: amount.Draw(t, "discount")}
		if rule.ChargeStep == 1 {
			rules.FeeBps, rules.TaxIncluded = bps.Draw(t, "fee"), rapid.Bool().Draw(t, "included")
			promo.Bps = bps.Draw(t, "percent off")
		}
		q, lines := bill(rules, promo, currency, rapid.Uint64().Draw(t, "extras"),
			rapid.SliceOfN(amount, 1, holdfast.UnitsPerHoldMax).Draw(t, "prices")...)

		var sum holdfast.Amounts
		for i, l := range append(lines, q.OrderFee()) {
			a := q.AmountsOf(l)
			sum = sum.Plus(a)
			negative := min(
				l.DiscountMinor,
				l.PriceMinor-l.DiscountMinor,
				l.FeeMinor,
				l.FeeTaxMinor,
				l.TaxMinor-l.FeeTaxMinor,
			) < 0
			if off := a.Tax() - q.TaxIn(a.Total()); negative || a.Total()%rule.ChargeStep != 0 || off < -2 || off > 2 {
				t.Fatalf("line %d is %+v", i, l)
			}
		}
		if sum != q.Amounts() || sum.Total() != q.TotalMinor {
			t.Fatalf("the lines add up to %+v, the order is %+v", sum, q)
		}
	})
}
