package holdfast

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// CurrencyRule says how amounts in a currency are written, and which amounts the payment provider accepts.
//
// holdfast stores an amount as a whole number of minor units: the smallest unit used in prices, such as cents for EUR
// and whole krónur for ISK. Stripe uses smaller units for a few currencies. Money.ProviderAmount and MoneyFromProvider
// convert between the two.
type CurrencyRule struct {
	Decimals              int   // digits after the decimal point: 0, 2 or 3
	ProviderUnitsPerMinor int64 // Stripe's units in one minor unit: 1 or 100
	ChargeStep            int64 // a charge must be a multiple of this many minor units
	ChargeMin             int64 // the smallest total that can be charged, in minor units
	ChargeMax             int64 // the largest total that can be charged, in minor units

	// Unsupported is true if the payment provider does not support this currency. Only events that take no online
	// payments can use it.
	Unsupported bool
	// Successor is the currency that replaced this one. It is empty if this currency is still in use.
	Successor Currency
}

// providerAmountMax is Stripe's general limit for an amount, in Stripe's units: eight digits.
const providerAmountMax = 99_999_999

// currencyRules lists the currencies that need special rules; twoDecimalCurrencies lists the rest. Currency.Rule fills
// in defaults for zero fields. The sources are ISO 4217 and docs.stripe.com/currencies (2026).
//
// MGA has two decimals in ISO 4217, but none here, because shops and Stripe use whole amounts. HUF and TWD keep their
// decimals, because Stripe requires whole amounts only for payouts, not for charges.
var currencyRules = map[Currency]CurrencyRule{
	"bif": {}, "clp": {}, "djf": {}, "gnf": {}, "kmf": {}, "krw": {}, "mga": {}, "pyg": {}, "rwf": {}, "vnd": {},
	"vuv": {}, "xaf": {}, "xof": {}, "xpf": {}, "jpy": {ChargeMin: 50, ChargeMax: 9_999_999_999},

	// These currencies no longer have decimals. Stripe still counts them in hundredths, and accepts only multiples of
	// 100.
	"isk": {ProviderUnitsPerMinor: 100}, "ugx": {ProviderUnitsPerMinor: 100},

	// These currencies have three decimals, but card networks accept only amounts whose third decimal is 0.
	"bhd": {Decimals: 3, ChargeStep: 10}, "iqd": {Decimals: 3, ChargeStep: 10}, "jod": {Decimals: 3, ChargeStep: 10},
	"kwd": {Decimals: 3, ChargeStep: 10}, "lyd": {Decimals: 3, ChargeStep: 10}, "omr": {Decimals: 3, ChargeStep: 10},
	"tnd": {Decimals: 3, ChargeStep: 10},

	"aed": {Decimals: 2, ChargeMin: 200}, "aud": {Decimals: 2, ChargeMin: 50}, "brl": {Decimals: 2, ChargeMin: 50},
	"cad": {Decimals: 2, ChargeMin: 50}, "chf": {Decimals: 2, ChargeMin: 50}, "czk": {Decimals: 2, ChargeMin: 1500},
	"dkk": {Decimals: 2, ChargeMin: 250}, "eur": {Decimals: 2, ChargeMin: 50}, "gbp": {Decimals: 2, ChargeMin: 30},
	"hkd": {Decimals: 2, ChargeMin: 400}, "mxn": {Decimals: 2, ChargeMin: 1000}, "myr": {Decimals: 2, ChargeMin: 200},
	"nok": {Decimals: 2, ChargeMin: 300}, "nzd": {Decimals: 2, ChargeMin: 50}, "pln": {Decimals: 2, ChargeMin: 200},
	"ron": {Decimals: 2, ChargeMin: 200}, "sek": {Decimals: 2, ChargeMin: 300}, "sgd": {Decimals: 2, ChargeMin: 50},
	"thb": {Decimals: 2, ChargeMin: 1000}, "usd": {Decimals: 2, ChargeMin: 50},
	"huf": {Decimals: 2, ChargeMin: 17_500, ChargeMax: 9_999_999_999},
	"inr": {Decimals: 2, ChargeMin: 50, ChargeMax: 999_999_999}, "cop": {Decimals: 2, ChargeMax: 9_999_999_999},
	"idr": {Decimals: 2, ChargeMax: 999_999_999_999}, "lbp": {Decimals: 2, ChargeMax: 999_999_999_999},

	"bgn": {Decimals: 2, ChargeMin: 100, Successor: "eur"}, // Bulgaria adopted the euro in 2026
	"hrk": {Decimals: 2, Successor: "eur"},                 // Croatia adopted the euro in 2023
}

// twoDecimalCurrencies lists the known currencies that are not in currencyRules. They have two decimals, and Stripe
// states no minimum charge for them.
const twoDecimalCurrencies = " " +
	"afn all amd ang aoa ars awg azn bam bbd bdt bmd bnd bob bsd btn bwp byn bzd cdf cny crc cup cve dop dzd " +
	"egp ern etb fjd fkp gel ghs gip gmd gtq gyd hnl htg ils irr jmd kes kgs khr kpw kyd kzt lak lkr lrd lsl " +
	"mad mdl mkd mmk mnt mop mru mur mvr mwk mzn nad ngn nio npr pab pen pgk php pkr qar rsd rub sar sbd scr " +
	"sdg shp sle sos srd ssp std stn svc syp szl tjs tmt top try ttd twd tzs uah uyu uzs ves wst xcd xcg yer " +
	"zar zmw zwg "

// unsupportedCurrencies lists the known currencies that Stripe does not support. They were missing from the list of
// valid currencies in Stripe's "Invalid currency" error in 2026.
const unsupportedCurrencies = " cup ern iqd irr kpw lyd mru sdg ssp stn syp tmt ves zwg "

// Rule returns the rules of a currency. known is false for a code that is not in the table, which is then treated as a
// currency with two decimals.
func (c Currency) Rule() (rule CurrencyRule, known bool) {
	rule, known = currencyRules[c]
	if !known {
		rule.Decimals = 2
		known = len(c) == 3 && strings.Contains(twoDecimalCurrencies, " "+string(c)+" ")
	}
	rule.Unsupported = known && strings.Contains(unsupportedCurrencies, " "+string(c)+" ")
	rule.ProviderUnitsPerMinor = max(rule.ProviderUnitsPerMinor, 1)
	rule.ChargeStep = max(rule.ChargeStep, 1)
	rule.ChargeMin = max(rule.ChargeMin, rule.ChargeStep)
	rule.ChargeMax = cmp.Or(rule.ChargeMax, providerAmountMax/rule.ProviderUnitsPerMinor)
	return rule, known
}

// CurrencyDecimals returns how many digits follow the decimal point in amounts of a currency: 0, 2 or 3.
func CurrencyDecimals(c Currency) int {
	rule, _ := c.Rule()
	return rule.Decimals
}

// ProviderAmount returns the amount as Stripe counts it. This is usually in minor units such as cents, but Stripe
// counts some currencies without decimals, such as ISK, in hundredths.
func (m Money) ProviderAmount() int64 {
	rule, _ := m.Currency.Rule()
	return m.AmountMinor * rule.ProviderUnitsPerMinor
}

// MoneyFromProvider converts an amount in the payment provider's units to Money. It drops fractions of a minor unit
// (such as a cent), which the provider does not charge.
func MoneyFromProvider(amount int64, c Currency) Money {
	rule, _ := c.Rule()
	return Money{AmountMinor: amount / rule.ProviderUnitsPerMinor, Currency: c}
}

// Decimal formats the amount without its currency: 49.00 for eur, 4900 for isk, 4.900 for kwd.
func (m Money) Decimal() string {
	sign := ""
	digits := strconv.FormatInt(m.AmountMinor, 10)
	if m.AmountMinor < 0 {
		sign = "-"
		digits = digits[1:]
	}
	n := CurrencyDecimals(m.Currency)
	if n == 0 {
		return sign + digits
	}
	digits = strings.Repeat("0", max(0, n+1-len(digits))) + digits
	return sign + digits[:len(digits)-n] + "." + digits[len(digits)-n:]
}

// ParseMoney is the inverse of Money.Decimal for amounts that are not negative. It reads major units: 49 or 49.00 for
// eur, 5000 for jpy. It refuses 49.5, which could be a typing error for 49.05 or 49.50.
func ParseMoney(text string, c Currency) (Money, error) {
	decimals := CurrencyDecimals(c)
	whole, fraction, dotted := strings.Cut(text, ".")
	switch {
	case !dotted:
		fraction = strings.Repeat("0", decimals)
	case decimals == 0:
		return Money{}, fmt.Errorf("%q: %s has no decimals", text, cmp.Or(c, "the currency"))
	case len(fraction) != decimals:
		return Money{}, fmt.Errorf("%q: %s has %d decimals: write all of them, or none", text,
			cmp.Or(c, "the currency"), decimals)
	}
	if whole == "" || strings.Trim(whole+fraction, "0123456789") != "" {
		return Money{}, fmt.Errorf("%q is not a price like %s", text, Money{AmountMinor: 4900, Currency: c}.Decimal())
	}
	minor, err := strconv.ParseInt(whole+fraction, 10, 64)
	if err != nil {
		return Money{}, fmt.Errorf("%q is too large", text)
	}
	return Money{AmountMinor: minor, Currency: c}, nil
}
