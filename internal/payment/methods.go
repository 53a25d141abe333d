package payment

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Methods lists the payment method types that a shop offers, using Stripe's names, such as "card" or "ideal". Stripe
// requires the browser's payment form and the payment to list the same types. The zero value means cards, including
// Apple Pay and Google Pay.
type Methods []string

const (
	methodCard   = "card"
	methodKlarna = "klarna"
)

// methodRule says how a type of payment method behaves. Source: docs.stripe.com/payments/payment-methods/
// payment-method-support (2026).
type methodRule struct {
	capturesImmediately bool   // the money is taken when the buyer confirms; others are authorised first
	identifiesPayer     bool   // a payment has a Fingerprint, by which the limit per person counts
	takesDays           bool   // the bank takes days to confirm the payment
	currencies          string // the supported currencies, separated by spaces; empty means all
	// The method takes only amounts in this range, in hundredths of each of its currencies. A maximum of 0 means none.
	minimumMinor, maximumMinor int64
	// lateRefundsFail is true if the method's page at docs.stripe.com/payments allows refunds for RefundDays only.
	lateRefundsFail bool
}

// methodRules describes the known payment methods. Some methods can show their form only after the payment has been
// created. They are left out, because our checkout shows the form first.
var methodRules = map[string]methodRule{
	methodCard:   {identifiesPayer: true},
	"link":       {},
	"affirm":     {currencies: "cad usd", minimumMinor: 35_00, maximumMinor: 30_000_00},
	"alma":       {currencies: "eur", minimumMinor: 50_00, maximumMinor: 5_000_00},
	"amazon_pay": {currencies: "usd"},
	"cashapp":    {identifiesPayer: true, currencies: "usd"},
	methodKlarna: {currencies: "aud cad chf czk dkk eur gbp nok nzd pln ron sek usd"},
	"mobilepay":  {currencies: "dkk eur nok sek"},
	"paypal": {identifiesPayer: true, lateRefundsFail: true,
		currencies: "aud cad chf czk dkk eur gbp hkd nok nzd pln sek sgd usd"},

	"alipay": {capturesImmediately: true, identifiesPayer: true, currencies: "aud cad cny eur gbp hkd jpy myr nzd sgd usd"},
	"bancontact": {
		capturesImmediately: true,
		lateRefundsFail:     true,
		currencies:          "eur",
	},
	"eps": {capturesImmediately: true, lateRefundsFail: true, currencies: "eur"},
	"fpx": {capturesImmediately: true, currencies: "myr"},
	"grabpay": {
		capturesImmediately: true,
		currencies:          "myr sgd",
	},
	"ideal":  {capturesImmediately: true, lateRefundsFail: true, currencies: "eur"},
	"mb_way": {capturesImmediately: true, currencies: "eur"},
	"p24": {
		capturesImmediately: true,
		currencies:          "eur pln",
	},
	"pay_by_bank": {capturesImmediately: true, currencies: "gbp"},
	"paynow":      {capturesImmediately: true, currencies: "sgd"},
	"promptpay": {
		capturesImmediately: true,
		currencies:          "thb",
	},
	"swish": {capturesImmediately: true, identifiesPayer: true, currencies: "sek"},
	"twint": {capturesImmediately: true, currencies: "chf", maximumMinor: 5_000_00},

	"au_becs_debit":   directDebit("aud"),
	"bacs_debit":      directDebit("gbp"),
	"nz_bank_account": {capturesImmediately: true, takesDays: true, currencies: "nzd"}, // Stripe names no fingerprint
	"sepa_debit":      directDebit("eur"),

	"acss_debit":       unsupported,
	"boleto":           unsupported,
	"customer_balance": unsupported,
	"konbini":          unsupported,
	"multibanco":       unsupported,
	"oxxo":             unsupported,
	"payto":            unsupported,
	"us_bank_account":  unsupported,
}

// unsupported marks payment methods that holdfast never offers. They give the buyer days to pay, so a buyer who never
// pays would block the seats for all that time.
var unsupported = methodRule{capturesImmediately: true, takesDays: true}

// directDebit returns the rule for a direct debit in the given currency. The bank takes days to confirm a debit. The
// method can be offered nevertheless, because it needs no further action from the buyer after checkout.
func directDebit(currency string) methodRule {
	return methodRule{capturesImmediately: true, identifiesPayer: true, takesDays: true, currencies: currency}
}

// FirstSlow returns the first method in m that takes days to confirm a payment, or "" if there is none.
func (m Methods) FirstSlow() string {
	if i := slices.IndexFunc(m, func(name string) bool { return methodRules[name].takesDays }); i >= 0 {
		return m[i]
	}
	return ""
}

// OrDefault returns m, or cards if it is empty.
func (m Methods) OrDefault() Methods {
	if len(m) == 0 {
		return Methods{methodCard}
	}
	return m
}

// Among returns those of an account's methods that an event has chosen: all if it has chosen none, and cards if none is left.
func (m Methods) Among(chosen []string) Methods {
	if len(chosen) == 0 {
		return m
	}
	return slices.DeleteFunc(slices.Clone(m), func(name string) bool { return !slices.Contains(chosen, name) }).OrDefault()
}

// WithoutPayer returns the methods for a currency whose payments do not say who has paid.
func (m Methods) WithoutPayer(currency holdfast.Currency) Methods {
	return slices.DeleteFunc(slices.Clone(m), func(name string) bool {
		return methodRules[name].identifiesPayer || !methodRules[name].takes(currency)
	})
}

// RefundDays is how long after a payment Stripe refunds it, for the methods of WithRefundDeadline.
const RefundDays = 180

// WithRefundDeadline returns the methods for a currency whose payments can be refunded for RefundDays only.
func (m Methods) WithRefundDeadline(currency holdfast.Currency) Methods {
	return slices.DeleteFunc(slices.Clone(m), func(name string) bool {
		return !methodRules[name].lateRefundsFail || !methodRules[name].takes(currency)
	})
}

// klarnaAtHome has the countries whose accounts can offer Klarna only in their own currency. The accounts of Klarna's other
// countries are in Europe, and can offer it in all European currencies. Source: docs.stripe.com/payments/klarna.
var klarnaAtHome = map[string]holdfast.Currency{"AU": "aud", "CA": "cad", "NZ": "nzd", "US": "usd"}

// DependOnCountry reports whether InCountry can leave out one of the methods.
func (m Methods) DependOnCountry() bool { return slices.Contains(m, methodKlarna) }

// InCountry returns the methods that an account in a country, such as US, can offer in a currency, or cards if none is left. If
// the country is empty, it returns all.
func (m Methods) InCountry(country string, currency holdfast.Currency) Methods {
	if country == "" || !m.DependOnCountry() || klarnaTakes(country, currency) {
		return m
	}
	return slices.DeleteFunc(slices.Clone(m), func(name string) bool { return name == methodKlarna }).OrDefault()
}

func klarnaTakes(country string, currency holdfast.Currency) bool {
	if own, ok := klarnaAtHome[country]; ok {
		return currency == own
	}
	return !slices.Contains(slices.Collect(maps.Values(klarnaAtHome)), currency)
}

func (rule methodRule) takes(currency holdfast.Currency) bool {
	return rule.currencies == "" || strings.Contains(rule.currencies, string(currency))
}

// ParseMethods validates payment method names. It refuses unknown, unsupported and duplicate names.
func ParseMethods(names []string) (Methods, error) {
	refused := func(format string, args ...any) (Methods, error) {
		return nil, &Error{Kind: Invalid, Op: "payment methods", Message: fmt.Sprintf(format, args...)}
	}
	for i, name := range names {
		rule, known := methodRules[name]
		switch {
		case rule == unsupported:
			return refused(
				"with %s a buyer may pay only after days, or never, and seats cannot be kept for that: remove it", name)
		case !known:
			return refused("%.40q is not one of %s", name, strings.Join(MethodsFor(""), ", "))
		case slices.Contains(names[:i], name):
			return refused("%s is listed twice", name)
		}
	}
	return Methods(names), nil
}

// MethodsFor returns the sorted names of the methods that a shop can offer in a currency, or in any if that is empty.
func MethodsFor(currency holdfast.Currency) Methods {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(methodRules)), func(name string) bool {
		return methodRules[name] == unsupported || !methodRules[name].takes(currency)
	})
}

// forAmount returns the methods in m that support the amount and its currency.
func (m Methods) forAmount(amount holdfast.Money) Methods {
	return slices.DeleteFunc(slices.Clone(m), func(name string) bool {
		rule := methodRules[name]
		tooLarge := rule.maximumMinor != 0 && amount.AmountMinor > rule.maximumMinor
		return !rule.takes(amount.Currency) || tooLarge || amount.AmountMinor < rule.minimumMinor
	})
}

// CaptureMethod chooses the capture method for a new payment. The choice is made before the buyer picks a payment
// method, so it must work for all of them. It is CaptureManual (authorise now, charge later) if every method offered for
// the amount supports that, and otherwise CaptureAutomatic.
func (m Methods) CaptureMethod(amount holdfast.Money) holdfast.CaptureMethod {
	if slices.ContainsFunc(m.forAmount(amount), func(name string) bool { return methodRules[name].capturesImmediately }) {
		return holdfast.CaptureAutomatic
	}
	return holdfast.CaptureManual
}

// Usable returns the methods that support both the amount and the capture method. Stripe refuses a whole payment if one
// of its methods does not. If none is left, it falls back to cards.
func (m Methods) Usable(amount holdfast.Money, capture holdfast.CaptureMethod) []string {
	types := slices.DeleteFunc(m.forAmount(amount), func(name string) bool {
		return capture != holdfast.CaptureAutomatic && methodRules[name].capturesImmediately
	})
	return types.OrDefault()
}
