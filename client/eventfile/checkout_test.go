package eventfile

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/golden"
)

func TestCheckoutErrorsNameLineAndField(t *testing.T) {
	with := func(block string) string { return smallest + "checkout:\n" + block }
	for _, c := range []struct{ file, want string }{
		{with("  {}\n"), "x.yaml:7: checkout.mode: is missing"},
		{with("  mode: live\n"), "x.yaml:7: checkout.account: is missing"},
		{with("  mode: lve\n  account: a\n"), `x.yaml:8: checkout.mode: "lve" is not one of test and live`},
		{with("  mode: test\n  account: a\n  fes: 1\n"), `x.yaml:10: checkout.fes: no such field; did you mean "fees"?`},
		{with("  mode: test\n  account: a\n  fees: {per_seat: 1.5}\n"), `x.yaml:10: checkout.fees.per_seat: "1.5": eur has 2 decimals`},
		{with("  mode: test\n  account: a\n  fees: {percent: 101}\n"), `x.yaml:10: checkout.fees.percent: "101" is not a percentage`},
		{with("  mode: test\n  account: a\n  tax: {percent: 19.125}\n"), `x.yaml:10: checkout.tax.percent: "19.125" is not a percentage`},
		{with("  mode: test\n  account: a\n  tax: {included: true}\n"), `x.yaml:10: checkout.tax.percent: is missing`},
		{with("  mode: test\n  account: a\n  promos: [{percent: 10}]\n"), `x.yaml:10: checkout.promos[0]: needs either code or hash`},
		{with("  mode: test\n  account: a\n  promos: [{code: x}]\n"), `x.yaml:10: checkout.promos[0]: needs either percent or amount`},
		{with("  mode: test\n  account: a\n  promos: [{code: x, percent: 0}]\n"), `x.yaml:10: checkout.promos: `},
		{with("  mode: test\n  account: a\n  promos: [{hash: promo_1, percent: 5}]\n"), `x.yaml:10: checkout.promos[0].hash: "promo_1" is not a hash`},
		{with("  mode: test\n  account: a\n  promos: [{code: x, percent: 5}, {code: \" X\", amount: 1}]\n"), `x.yaml:10: checkout.promos[1]: this promotion code is already in the list`},
		{with("  mode: test\n  account: a\n  pay_again: 25h\n"), `x.yaml:10: checkout.pay_again: "25h" is not a duration`},
	} {
		refused(t, c.file, c.want)
	}
}

func TestCheckoutIsReadAndWritten(t *testing.T) {
	text, err := os.ReadFile(filepath.Join("testdata", "paid.yaml"))
	must(t, err)
	spec := read(t, string(text))
	c := spec.PaymentRules
	if c.Mode != holdfast.ModeTest || c.Account != "acct_sandbox" || c.FeePerUnitMinor != 150 ||
		c.FeePerOrderMinor != 200 ||
		c.FeeBps != 250 ||
		!c.KeepFees ||
		c.TaxBps != 1900 ||
		!c.TaxIncluded ||
		c.MinimumTotalMinor != 50 ||
		c.PayAgainMs != 86_400_000 ||
		c.AutoCaptureWindowMs != 1_800_000 ||
		!c.AllowInvoices ||
		len(c.Promos) != 2 {
		t.Errorf("the payment rules are %+v", c)
	}
	if p := c.Promo(eventspec.PromoOf(" early ")); p == nil || p.Bps != 1050 || p.UsesMax != 100 {
		t.Errorf("the promotion is %+v; want p != nil, p.Bps = 1050, p.UsesMax = 100", p)
	}
	golden.Compare(t, filepath.Join("testdata", "paid-formatted.yaml"), roundTrip(t, spec))
}

// Prices that the provider cannot charge are refused when the file is read, not when a buyer pays.
func TestPricesOutsideTheProvidersLimitsAreRefused(t *testing.T) {
	const paid = "checkout: {mode: test, account: a, fees: {per_seat: \"%s\"}}\n"
	for _, c := range []struct{ currency, price, checkout, want string }{
		{"isk", "4900", fmt.Sprintf(paid, "100"), ""},
		{"isk", "49.00", "", "x.yaml:2: tiers[0].price: \"49.00\": isk has no decimals"},
		{"mga", "50000.00", "", "x.yaml:2: tiers[0].price: \"50000.00\": mga has no decimals"},
		{"kwd", "12.345", fmt.Sprintf(paid, "0.000"), "x.yaml:2: tiers[0].price: 12345 minor units of kwd: card networks charge multiples of 10 only"},
		{"kwd", "12.345", "", ""}, // without a checkout block the provider's limits do not apply
		{"bgn", "49.00", "", "x.yaml:1: currency: bgn is no longer in use: write all prices in eur"},
		{"hrk", "49.00", "", "x.yaml:1: currency: hrk is no longer in use: write all prices in eur"},
		{"iqd", "49.000", fmt.Sprintf(paid, "0.000"), "x.yaml:1: currency: the payment provider does not charge in iqd"},
		{"iqd", "49.000", "", ""},
		{"eru", "49.00", "", "x.yaml:1: currency: \"eru\" is not an ISO 4217 currency code"},
		// Stripe accepts amounts of up to eight digits. That is 999,999.99 EUR. For ISK it is 999,999, because Stripe
		// appends two decimal places although the currency has none.
		{"eur", "999999.99", fmt.Sprintf(paid, "0.00"), ""},
		{"eur", "999999.99", fmt.Sprintf(paid, "0.01"), "x.yaml:2: tiers[0].price: one seat costs 1000000.00 eur with fees and tax; the payment provider charges at most 999999.99"},
		{"isk", "999999", fmt.Sprintf(paid, "0"), ""},
		{"isk", "1000000", fmt.Sprintf(paid, "0"), "x.yaml:2: tiers[0].price: one seat costs 1000000 isk with fees and tax; the payment provider charges at most 999999"},
		// The provider's minimum charge is 50 yen. A price is refused if even a full order of 10 seats costs less.
		{"jpy", "4", fmt.Sprintf(paid, "0"), "x.yaml:2: tiers[0].price: the largest order, 10 seats, costs 40 jpy with fees and tax; the payment provider charges at least 50"},
		{"jpy", "4", fmt.Sprintf(paid, "1"), ""},
		{"jpy", "0", fmt.Sprintf(paid, "0"), ""},
	} {
		text := fmt.Sprintf(
			"{name: x, currency: %s, rules: {seats_per_hold: 10},\n tiers: [{name: a, price: %q}], sections: [{name: s, tier: a, capacity: 5}],\n %s}",
			c.currency,
			c.price,
			strings.TrimSpace(c.checkout),
		)
		_, err := Parse("x.yaml", []byte(text))
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s %s: %v, want %s", c.currency, c.price, err, c.want)
		}
	}
}

// In currencies with three decimals, card networks require the last digit of an amount to be 0.
func TestPricesWithThreeDecimalsEndInZero(t *testing.T) {
	file := func(price, checkout string) string {
		return "name: x\ntitle: X\ncurrency: kwd\ntiers: [{name: a, price: \"" + price + "\"}]\nsections: [{name: s, tier: a, capacity: 5}]\n" +
			"checkout: {mode: test, account: a" + checkout + "}\n"
	}
	for _, c := range []struct{ price, checkout, want string }{
		{"12.340", `, fees: {per_seat: "0.250"}, tax: {percent: 19, included: true}, promos: [{code: x, amount: "1.500"}]`, ""},
		{"12.345", "", "multiples of 10"},
		{"12.340", `, fees: {per_order: "0.005"}`, "multiples of 10"},
		{"12.340", `, promos: [{code: x, amount: "1.505"}]`, "multiples of 10"},
		{"12.340", `, promos: [{code: x, percent: 5}]`, "not a multiple of 10"},
		{"12.340", `, fees: {percent: 5}`, "not a multiple of 10"},
		{"12.340", `, tax: {percent: 5}`, "not a multiple of 10"},
	} {
		_, err := Parse("x.yaml", []byte(file(c.price, c.checkout)))
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s%s: %v", c.price, c.checkout, err)
		}
	}
}
