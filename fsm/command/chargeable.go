package command

import (
	"cmp"
	"fmt"

	"github.com/holdfast-db/holdfast"
)

// This file refuses prices that the payment provider cannot charge, because buyers could not pay for their seats.

// ValidateNew checks a newly submitted spec. In addition to Validate, it checks that the payment provider can charge
// the prices. Validate omits that check, because specs in old logs and snapshots must stay valid when a currency is
// withdrawn or the provider's limits change.
func (s *EventSpec) ValidateNew() error {
	if err := s.Validate(); err != nil {
		return err
	}
	switch rule, known := s.Currency.Rule(); {
	case !known:
		return invalid("currency", "%q is not the code of a currency in ISO 4217", s.Currency)
	case rule.Successor != "":
		return invalid("currency", "%s is no longer in use: write all prices in %s", s.Currency, rule.Successor)
	}
	if !s.PaymentRules.Enabled() {
		return nil
	}
	if rule, _ := s.Currency.Rule(); rule.Unsupported {
		return invalid("currency", "the payment provider does not charge in %s: choose another currency, or remove the checkout rules", s.Currency)
	}
	return s.validateChargeLimits()
}

// validateChargeLimits checks each price against the provider's charge limits. One seat must not cost more than the
// maximum charge, and the largest allowed order must reach the minimum.
func (s *EventSpec) validateChargeLimits() error {
	rule, _ := s.Currency.Rule()
	seats, highestMinor := int64(s.Rules.WithDefaults().SeatsPerHold), int64(0)
	_ = s.eachPrice(func(_ string, minor int64) error { highestMinor = max(highestMinor, minor); return nil })
	text := func(minor int64) string { return holdfast.Money{AmountMinor: minor, Currency: s.Currency}.Decimal() }
	return s.eachPrice(func(field string, minor int64) error {
		if minor == 0 {
			return nil // free seats need no payment
		}
		if total := s.PaymentRules.Quote(minor, 1, nil).TotalMinor; total > rule.ChargeMax {
			return invalid(field, "one seat costs %s %s with fees and tax; the payment provider charges at most %s", text(total), s.Currency, text(rule.ChargeMax))
		}
		if total := s.PaymentRules.Quote(minor+(seats-1)*highestMinor, int(seats), nil).TotalMinor; total < rule.ChargeMin {
			return invalid(field, "the largest order, %d seats, costs %s %s with fees and tax; the payment provider charges at least %s",
				seats, text(total), s.Currency, text(rule.ChargeMin))
		}
		return nil
	})
}

// validateChargeStep handles currencies in which cards can be charged only in fixed steps, such as multiples of 10
// minor units. It refuses prices and fees that could produce any other total.
func (s *EventSpec) validateChargeStep() error {
	c := &s.PaymentRules
	rule, _ := s.Currency.Rule()
	step := rule.ChargeStep
	if !c.Enabled() || step == 1 {
		return nil
	}
	amount := func(field string, minor int64) error {
		if minor%step != 0 {
			return invalid(field, "%d minor units of %s: card networks charge multiples of %d only", minor, s.Currency, step)
		}
		return nil
	}
	if err := s.eachPrice(amount); err != nil {
		return err
	}
	for i := range c.Promos {
		field := fmt.Sprintf("checkout.promos[%d]", i)
		if c.Promos[i].Bps != 0 {
			return invalid(field, "a part of a price in %s is often no multiple of %d minor units, which card networks ask for: take an amount off", s.Currency, step)
		}
		if err := amount(field, c.Promos[i].AmountMinor); err != nil {
			return err
		}
	}
	if c.FeeBps != 0 || c.TaxBps != 0 && !c.TaxIncluded {
		return invalid("checkout.fee", "a part of a price in %s is often no multiple of %d minor units, which card networks ask for: fees as amounts, tax included", s.Currency, step)
	}
	return cmp.Or(amount("checkout.fee_per_unit", c.FeePerUnitMinor), amount("checkout.fee_per_order", c.FeePerOrderMinor))
}
