package eventspec_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// bill returns the totals and the lines of an order with these prices.
func bill(rules eventspec.PaymentRules, promo *eventspec.Promo, currency holdfast.Currency, addOns uint64,
	prices ...int64,
) (eventspec.Quote, []eventspec.Line) {
	lines := make([]eventspec.Line, len(prices))
	basket := eventspec.Basket{Currency: currency}
	for i, price := range prices {
		lines[i].PriceMinor = price
		basket.Add(price, addOns>>i&1 != 0)
	}
	q := rules.Quote(basket, promo)
	q.Split(lines, func(line int) bool { return addOns>>line&1 != 0 }, currency)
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

func TestADiscountIsDividedAmongTheRates(t *testing.T) {
	// 10.00 off 60.00, 10.00 and parking for 30.00 leaves 63.00 at 7 %, which is 4.41. Parking for 27.00 and fees of 7.50
	// are at 19 %, which is 6.555, rounded once; in running totals of 3, 6, 33 and 34.50 it is 0.57, 1.14 and 6.27.
	other := eventspec.OwnRate{Set: true, Bps: 1900}
	rules := eventspec.PaymentRules{FeePerUnitMinor: 300, FeePerOrderMinor: 150, TaxBps: 700, FeeTax: other,
		AddOnTax: other}
	q, lines := bill(rules, &eventspec.Promo{AmountMinor: 1000}, "eur", 0b100, 6000, 1000, 3000)
	want := []eventspec.Line{
		{PriceMinor: 6000, DiscountMinor: 600, FeeMinor: 300, TaxMinor: 378 + 57, FeeTaxMinor: 57},
		{PriceMinor: 1000, DiscountMinor: 100, FeeMinor: 300, TaxMinor: 63 + 57, FeeTaxMinor: 57},
		{PriceMinor: 3000, DiscountMinor: 300, TaxMinor: 513},
		{FeeMinor: 150, TaxMinor: 29, FeeTaxMinor: 29},
	}
	if got := append(lines, q.OrderFee()); !slices.Equal(got, want) || q.TotalMinor != 9750+441+656 {
		t.Errorf("total %d, lines %+v, want %+v", q.TotalMinor, got, want)
	}
}

func TestLinesAddUpToTheirOrder(t *testing.T) {
	soak.Check(t, func(t *rapid.T) {
		currency := rapid.SampledFrom([]holdfast.Currency{"eur", "jpy", "kwd"}).Draw(t, "currency")
		rule, _ := currency.Rule()
		amount := rapid.Map(rapid.Int64Range(0, eventspec.PriceMinorMax/rule.ChargeStep),
			func(steps int64) int64 { return steps * rule.ChargeStep })
		bps := rapid.Uint16Max(eventspec.BpsMax)
		rules := eventspec.PaymentRules{FeePerUnitMinor: amount.Draw(t, "per seat"), TaxBps: bps.Draw(t, "tax"),
			FeePerOrderMinor: amount.Draw(t, "per order"), TaxIncluded: true}
		for _, rate := range []*eventspec.OwnRate{&rules.FeeTax, &rules.AddOnTax} {
			if rapid.Bool().Draw(t, "own rate") {
				*rate = eventspec.OwnRate{Set: true, Bps: bps.Draw(t, "rate")}
			}
		}
		promo := &eventspec.Promo{AmountMinor: amount.Draw(t, "discount")}
		if rule.ChargeStep == 1 {
			rules.FeeBps = bps.Draw(t, "fee")
			rules.TaxIncluded = rapid.Bool().Draw(t, "included")
			promo.Bps = bps.Draw(t, "percent off")
		}
		addOns := rapid.Uint64().Draw(t, "add_ons")
		q, lines := bill(rules, promo, currency, addOns,
			rapid.SliceOfN(amount, 1, holdfast.UnitsPerHoldMax).Draw(t, "prices")...)

		var sum holdfast.Amounts
		for i, l := range append(lines, q.OrderFee()) {
			a := q.AmountsOf(l)
			sum = sum.Plus(a)
			negative := min(l.DiscountMinor, l.PriceMinor-l.DiscountMinor, l.FeeMinor, l.FeeTaxMinor,
				l.TaxMinor-l.FeeTaxMinor) < 0
			price, fees := holdfast.LedgerPart{
				Kind:        holdfast.PartTicket,
				Amounts:     a,
				FeeTaxMinor: l.FeeTaxMinor,
			}.Taxed()
			off := price.TaxMinor - q.Rates.TaxIn(eventspec.TaxClassOf(addOns>>i&1 != 0), price.GrossMinor)
			feeOff := fees.TaxMinor - q.Rates.TaxIn(eventspec.TaxOnFees, fees.GrossMinor)
			if negative || a.Total()%rule.ChargeStep != 0 || max(off, -off, feeOff, -feeOff) > 2 {
				t.Fatalf("line %d is %+v", i, l)
			}
		}
		if sum != q.Amounts() || sum.Total() != q.TotalMinor {
			t.Fatalf("the lines add up to %+v, the order is %+v", sum, q)
		}
	})
}
