package holdfast

import (
	"strings"
	"testing"
)

// This test checks the currency table against docs.stripe.com/currencies. For a price of 7 in each currency, it checks
// the displayed text and the amount that is sent to Stripe.
func TestCurrenciesMatchStripe(t *testing.T) {
	codes := strings.Fields(twoDecimalCurrencies)
	for c := range currencyRules {
		codes = append(codes, string(c))
	}
	seen := map[string]bool{}
	for _, code := range codes {
		if seen[code] {
			t.Errorf("%s is in the table twice", code)
		}
		seen[code] = true
		text := "7.00"
		minor := int64(700)
		charged := int64(700)
		switch code {
		case "bif", "clp", "djf", "gnf", "jpy", "kmf", "krw", "mga", "pyg", "rwf", "vnd", "vuv", "xaf", "xof", "xpf":
			text = "7"
			minor = 7
			charged = 7
		case "isk", "ugx":
			text = "7"
			minor = 7
			charged = 700
		case "bhd", "iqd", "jod", "kwd", "lyd", "omr", "tnd":
			text = "7.000"
			minor = 7000
			charged = 7000
		}
		m := Money{AmountMinor: minor, Currency: Currency(code)}
		if got := m.Decimal(); got != text {
			t.Errorf("%v is written %s, want %s", m, got, text)
		}
		if got := m.ProviderAmount(); got != charged {
			t.Errorf("%v is charged as %d, want %d", m, got, charged)
		}
		if got := MoneyFromProvider(charged, m.Currency); got != m {
			t.Errorf("%d %s from Stripe is %v, want %v", charged, code, got, m)
		}
		if _, known := m.Currency.Rule(); !known {
			t.Errorf("%s is not in the table", code)
		}
	}
	if len(codes) < 135 {
		t.Errorf("%d currencies; Stripe charges in more than 135", len(codes))
	}
	for _, code := range []Currency{"", "e", "eru", "EUR", "euro", "d a", "fn al"} {
		if _, known := code.Rule(); known {
			t.Errorf("%q is in the table", code)
		}
	}
}

func TestDecimal(t *testing.T) {
	for want, m := range map[string]Money{
		"0.05": {5, "eur"}, "-0.05": {-5, "eur"}, "-17.80": {-1780, "eur"}, "0.00": {0, "eur"}, "0": {0, "jpy"}, "-4900": {-4900, "isk"},
		"0.007": {7, "kwd"}, "-1.250": {-1250, "kwd"}, "1234567.89": {123_456_789, "usd"}, "-92233720368547758.08": {-1 << 63, "eur"},
	} {
		if got := m.Decimal(); got != want {
			t.Errorf("%v is written %s, want %s", m, got, want)
		}
	}
}

// Currencies that Stripe rejects with "Invalid currency" must be marked as Unsupported.
func TestCurrenciesThatStripeDoesNotCharge(t *testing.T) {
	for c, want := range map[Currency]bool{"iqd": true, "lyd": true, "mru": true, "syp": true, "eur": false, "kwd": false, "ghs": false, "xcg": false} {
		if rule, known := c.Rule(); !known || rule.Unsupported != want {
			t.Errorf("%s is known: %t, not charged: %t", c, known, rule.Unsupported)
		}
	}
}
