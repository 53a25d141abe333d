package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file prices a discount. A promotion code, a percentage or an amount that staff give, waived fees and complimentary
// tickets are all a holdfast.Discount.

// checkPromo returns OK if code is zero, or a promotion that has a use left. payment is the attempt that the new use would
// replace, or 0.
func (m *Machine) checkPromo(e *event, code holdfast.PromoCode, payment paymentSlot) holdfast.Outcome {
	if code == (holdfast.PromoCode{}) {
		return holdfast.OK
	}
	switch promo := e.paymentRules.Promo(code); {
	case promo == nil:
		return holdfast.PromoUnknown
	case !m.canUsePromo(e, promo, m.countsPromo(payment, code)):
		return holdfast.PromoUsedUp
	}
	return holdfast.OK
}

// reductionOf returns what a discount takes off prices that add up to priceMinor. An unknown code takes nothing off. Staff's
// own discount is rounded down to an amount that the currency can charge.
func (e *event) reductionOf(d holdfast.Discount, priceMinor int64) eventspec.Promo {
	if !d.LowersPrices() {
		return eventspec.Promo{}
	}
	if promo := e.paymentRules.Promo(d.Promo); promo != nil {
		return *promo
	}
	own := eventspec.Promo{Bps: d.Bps, AmountMinor: d.AmountMinor}
	currency, _ := e.spec.Currency.Rule()
	if minor := own.Off(priceMinor); currency.ChargeStep > 1 && minor < priceMinor {
		return eventspec.Promo{AmountMinor: minor - minor%currency.ChargeStep}
	}
	return own
}

// discountedQuote returns the bill of an unsold hold by the event's current rules.
func (e *event) discountedQuote(h *holdRecord, d holdfast.Discount) eventspec.Quote {
	return e.quoteWith(&e.paymentRules, h, e.reductionOf(d, h.Amount), d.WithoutFees)
}

// quoteWith returns the bill of an unsold hold by some rules.
func (e *event) quoteWith(rules *eventspec.PaymentRules, h *holdRecord, reduction eventspec.Promo, withoutFees bool) eventspec.Quote {
	if withoutFees {
		rules = rules.WithoutFees()
	}
	quote := rules.Quote(e.basketOf(h), &reduction)
	quote.DonationMinor = e.donationOf(h)
	quote.TotalMinor += quote.DonationMinor
	return quote
}
