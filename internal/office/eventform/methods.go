package eventform

// This file names the payment methods, so that organizers can tick them.

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/payment"
)

// methodNames has the names that buyers know, by the provider's. Brands are not translated.
var methodNames = map[string]string{
	"card":            locale.Message("Card"),
	"sepa_debit":      locale.Message("SEPA Direct Debit"),
	"affirm":          "Affirm",
	"alipay":          "Alipay",
	"alma":            "Alma",
	"amazon_pay":      "Amazon Pay",
	"au_becs_debit":   "BECS Direct Debit (AU)",
	"bacs_debit":      "Bacs Direct Debit",
	"bancontact":      "Bancontact",
	"cashapp":         "Cash App Pay",
	"eps":             "EPS",
	"fpx":             "FPX",
	"grabpay":         "GrabPay",
	"ideal":           "iDEAL",
	"klarna":          "Klarna",
	"link":            "Link",
	"mb_way":          "MB WAY",
	"mobilepay":       "MobilePay",
	"nz_bank_account": "BECS Direct Debit (NZ)",
	"p24":             "Przelewy24",
	"pay_by_bank":     "Pay by Bank",
	"paynow":          "PayNow",
	"paypal":          "PayPal",
	"promptpay":       "PromptPay",
	"swish":           "Swish",
	"twint":           "TWINT",
}

// MethodName returns the name of a payment method that the provider calls method.
func MethodName(method string, l *locale.Locale) string {
	if name := methodNames[method]; name != "" {
		return l.Text(name)
	}
	return method
}

// PaymentMethods returns the methods that take a currency, or all if that is empty: cards, and then the others by name.
func PaymentMethods(currency holdfast.Currency, l *locale.Locale) (all []Option) {
	for _, method := range payment.MethodsFor(currency) {
		all = append(all, Option{Value: method, Text: MethodName(method, l)})
	}
	order := func(o Option) string {
		if o.Value == "card" {
			return ""
		}
		return strings.ToLower(o.Text)
	}
	slices.SortFunc(all, func(a, b Option) int { return cmp.Compare(order(a), order(b)) })
	return all
}

// paymentMethods offers those of the accounts' methods that take the event's currency, and those that the event has.
func paymentMethods(f *Form) []Option {
	usable := payment.MethodsFor(holdfast.Currency(f.stored.text("currency")))
	chosen := strings.Split(f.typed[methodsKey], "\n")
	return slices.DeleteFunc(PaymentMethods("", f.l), func(o Option) bool {
		isOffered := slices.Contains(usable, o.Value) && (f.Methods == nil || slices.Contains(f.Methods, o.Value))
		return !isOffered && !slices.Contains(chosen, o.Value)
	})
}

const methodsKey = "checkout.methods"
