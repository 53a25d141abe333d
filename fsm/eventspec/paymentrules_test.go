package eventspec_test

import (
	"encoding/hex"
	"fmt"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/spectest"
)

// Invalid payment rules must be refused with an error that names the invalid field.
func TestPaymentRulesAreRefused(t *testing.T) {
	two := []eventspec.Promo{{Code: holdfast.PromoCode{2}, Bps: 1}, {Code: holdfast.PromoCode{1}, Bps: 1}}
	for _, c := range []struct {
		field  string
		change func(*eventspec.PaymentRules)
	}{
		{"checkout.mode", func(c *eventspec.PaymentRules) { c.Mode = 0 }},
		{"checkout.mode", func(c *eventspec.PaymentRules) { c.Mode = 3 }},
		{"checkout.account", func(c *eventspec.PaymentRules) { c.Account = "" }},
		{"checkout.fee_per_unit", func(c *eventspec.PaymentRules) { c.FeePerUnitMinor = -1 }},
		{"checkout.fee_per_order", func(c *eventspec.PaymentRules) { c.FeePerOrderMinor = eventspec.PriceMinorMax + 1 }},
		{"checkout.least", func(c *eventspec.PaymentRules) { c.MinimumTotalMinor = -1 }},
		{"checkout.fee", func(c *eventspec.PaymentRules) { c.FeeBps = eventspec.BpsMax + 1 }},
		{"checkout.fee", func(c *eventspec.PaymentRules) { c.TaxBps = eventspec.BpsMax + 1 }},
		{"checkout.pay_again", func(c *eventspec.PaymentRules) { c.PayAgainMs = eventspec.DurationMsMax + 1 }},
		{"checkout.promos[1]", func(c *eventspec.PaymentRules) { c.Promos = two }},
		{"checkout.promos[1]", func(c *eventspec.PaymentRules) { c.Promos = []eventspec.Promo{two[0], two[0]} }},
		{"checkout.promos[0]", func(c *eventspec.PaymentRules) { c.Promos = []eventspec.Promo{{Bps: 1}} }},
		{"checkout.promos[0]", func(c *eventspec.PaymentRules) { c.Promos = []eventspec.Promo{{Code: holdfast.PromoCode{1}}} }},
		{"checkout.promos[0]", func(c *eventspec.PaymentRules) {
			c.Promos = []eventspec.Promo{{Code: holdfast.PromoCode{1}, Bps: 1, AmountMinor: 1}}
		}},
		{"checkout.promos", func(c *eventspec.PaymentRules) { c.Promos = make([]eventspec.Promo, eventspec.PromosMax+1) }},
		{"", func(*eventspec.PaymentRules) {}},
	} {
		s := spectest.Priced()
		c.change(&s.PaymentRules)
		if err := s.Validate(); c.field == "" && err != nil || c.field != "" && fieldOf(err) != c.field {
			t.Errorf("error %v, want field %q", err, c.field)
		}
	}
}

// TestQuotesRoundEachLineItemHalfUp checks the line items of orders in currencies with 0, 2 and 3 decimals. All amounts
// are in minor units.
func TestQuotesRoundEachLineItemHalfUp(t *testing.T) {
	half := &eventspec.Promo{Bps: 5000}
	tenEuro := &eventspec.Promo{AmountMinor: 1000}
	for _, c := range []struct {
		name  string
		rules eventspec.PaymentRules
		seats int64
		units int
		promo *eventspec.Promo
		want  eventspec.Quote
	}{
		{"only seats", eventspec.PaymentRules{}, 5000, 2, nil, eventspec.Quote{SeatsMinor: 5000, TotalMinor: 5000}},
		{"fees of all kinds", eventspec.PaymentRules{FeePerUnitMinor: 100, FeePerOrderMinor: 50, FeeBps: 250}, 5010, 2, nil,
			// The fee is 2*100 for the seats, 50 for the order, and 2.5% of 5010 = 125.25, rounded to 125.
			eventspec.Quote{SeatsMinor: 5010, FeeMinor: 200 + 50 + 125, TotalMinor: 5385}},
		{"half a minor unit is rounded up", eventspec.PaymentRules{FeeBps: 50}, 100, 1, nil, eventspec.Quote{SeatsMinor: 100, FeeMinor: 1, TotalMinor: 101}},
		{"less than half is rounded down", eventspec.PaymentRules{FeeBps: 49}, 100, 1, nil, eventspec.Quote{SeatsMinor: 100, TotalMinor: 100}},
		{"tax on top of seats and fees", eventspec.PaymentRules{FeePerOrderMinor: 100, TaxBps: 1900}, 1000, 1, nil,
			eventspec.Quote{SeatsMinor: 1000, FeeMinor: 100, TaxMinor: 209, TotalMinor: 1309}},
		{"tax contained", eventspec.PaymentRules{FeePerOrderMinor: 100, TaxBps: 1900, TaxIncluded: true}, 1000, 1, nil,
			// The 19% tax contained in 1100 is 1100*19/119 = 175.63, rounded to 176.
			eventspec.Quote{SeatsMinor: 1000, FeeMinor: 100, TaxIncludedMinor: 176, TotalMinor: 1100}},
		{"50 % off an odd amount", eventspec.PaymentRules{}, 4999, 1, half, eventspec.Quote{SeatsMinor: 4999, DiscountMinor: 2500, TotalMinor: 2499}},
		{"a fixed discount", eventspec.PaymentRules{TaxBps: 1000}, 5000, 1, tenEuro, eventspec.Quote{SeatsMinor: 5000, DiscountMinor: 1000, TaxMinor: 400, TotalMinor: 4400}},
		{"a discount larger than the price, so no fee", eventspec.PaymentRules{FeePerOrderMinor: 300}, 900, 1, tenEuro, eventspec.Quote{SeatsMinor: 900, DiscountMinor: 900}},
		{"no fee for free seats", eventspec.PaymentRules{FeePerUnitMinor: 100}, 0, 3, nil, eventspec.Quote{}},
		{"the largest amounts", eventspec.PaymentRules{FeePerUnitMinor: eventspec.PriceMinorMax, FeePerOrderMinor: eventspec.PriceMinorMax, FeeBps: 10000, TaxBps: 10000},
			eventspec.PriceMinorMax * 64, 64, nil, eventspec.Quote{SeatsMinor: 64e11, FeeMinor: 64e11 + 1e11 + 64e11, TaxMinor: 193e11, TotalMinor: 386e11}},
	} {
		got := c.rules.Quote(eventspec.Basket{PriceMinor: c.seats, PricedTickets: c.units}, c.promo)
		if got.Amounts() != c.want.Amounts() || got.TotalMinor != c.want.TotalMinor {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
		sum := int64(0)
		for _, l := range got.Amounts().LineItems() {
			if l.Kind != holdfast.LineItemTaxIncluded {
				sum += l.AmountMinor
			}
		}
		if sum != got.TotalMinor {
			t.Errorf("%s: the line items %v add up to %d, the total is %d",
				c.name, got.Amounts().LineItems(), sum, got.TotalMinor)
		}
	}
	d := fmt.Sprint(holdfast.CurrencyDecimals("jpy"), holdfast.CurrencyDecimals("eur"),
		holdfast.CurrencyDecimals("kwd"))
	if d != "0 2 3" {
		t.Errorf("decimals of yen, euro and dinar: %s, want %q", d, "0 2 3")
	}
}

// TestPromotionHashesAreStable: the hash of a promotion code must not change, because stored events contain it.
func TestPromotionHashesAreStable(t *testing.T) {
	const want = "37df7a0a1006ff94b1fa36c1e259368c"
	if got := eventspec.PromoOf(" friends "); hex.EncodeToString(got[:]) != want {
		t.Errorf("%x, want %s", got[:], want)
	}
}
