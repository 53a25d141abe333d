package eventspec

import (
	"bytes"
	"cmp"
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// PaymentRules are an event's provider account, fees, tax and promotion codes: the "checkout:" block of an event file.
// With the zero value, the shard does not manage payments, and only stores a payment reference with each order.
//
// Once the sale has opened, the rules cannot be enabled or disabled, and Mode and Account are fixed. Other changes
// apply to payments that begin later.
type PaymentRules struct {
	// Test or live; 0 disables all these rules.
	Mode holdfast.PaymentMode `cbor:"1,keyasint,omitzero"`
	// Label of the provider's account; payments of other accounts are refused.
	Account string `cbor:"2,keyasint,omitzero"`

	FeeName          string `cbor:"3,keyasint,omitzero"` // optional label for the fees
	FeePerUnitMinor  int64  `cbor:"4,keyasint,omitzero"`
	FeePerOrderMinor int64  `cbor:"5,keyasint,omitzero"`
	// Percentage fee on the discounted seat total, in basis points.
	FeeBps uint16 `cbor:"6,keyasint,omitzero"`
	// Refunds at the buyer's request do not include fees.
	KeepFees    bool   `cbor:"7,keyasint,omitzero"`
	TaxBps      uint16 `cbor:"8,keyasint,omitzero"` // the tickets' tax rate in basis points
	TaxIncluded bool   `cbor:"9,keyasint,omitzero"` // prices and fees include the tax
	// TaxFree marks a rate of 0 as the organizer's choice, if no other field shows that: see HasTaxRate.
	TaxFree bool `cbor:"18,keyasint,omitzero"`
	// The tax rates of fees and of add-ons, if they are not that of the tickets.
	FeeTax   OwnRate `cbor:"16,keyasint,omitzero"`
	AddOnTax OwnRate `cbor:"17,keyasint,omitzero"`

	MinimumTotalMinor int64 `cbor:"10,keyasint,omitzero"` // smallest total that may be charged
	// Time to pay again after a failed capture; 0 means PayAgainMsDefault.
	PayAgainMs uint32 `cbor:"11,keyasint,omitzero"`
	// Time to pay with methods that charge immediately; 0 means AutoCaptureWindowMsDefault.
	AutoCaptureWindowMs uint32 `cbor:"12,keyasint,omitzero"`

	// Methods limits the account's payment methods to these, by the provider's names. Empty means all.
	Methods []string `cbor:"19,keyasint,omitempty"`

	AllowInvoices bool    `cbor:"13,keyasint,omitzero"` // the organizer may sell by invoice
	Promos        []Promo `cbor:"15,keyasint,omitempty"`

	// BankTransfer lets buyers pay to the IBAN in Seller.PayTo, whose holder is Seller.Name. They have BankTransferDays working
	// days; 0 means holdfast.BankTransferDaysDefault.
	BankTransfer     bool  `cbor:"20,keyasint,omitzero"`
	BankTransferDays uint8 `cbor:"21,keyasint,omitzero"`

	Donations Donations `cbor:"24,keyasint,omitzero"`
}

// Promo is a promotion code: a discount on the seats by percentage or amount.
type Promo struct {
	Code holdfast.PromoCode `cbor:"1,keyasint,omitzero"`
	// Discount in basis points; if 0, AmountMinor is used instead.
	Bps uint16 `cbor:"2,keyasint,omitzero"`
	// Fixed discount in minor units, capped at the price of the seats.
	AmountMinor int64 `cbor:"3,keyasint,omitzero"`
	// Number of holds and orders that may use it; 0 means no limit.
	UsesMax uint32 `cbor:"4,keyasint,omitzero"`
}

// Limits and defaults of PaymentRules.
const (
	PromosMax                  = 1024
	PaymentMethodsMax          = 32
	BpsMax                     = 10_000     // 100 % in basis points
	PayAgainMsDefault          = 86_400_000 // one day
	AutoCaptureWindowMsDefault = 1_800_000  // 30 minutes
)

// Enabled reports whether the shard manages the event's payments, which is the case if Mode is set.
func (c *PaymentRules) Enabled() bool { return c.Mode != 0 }

// WithDefaults returns the rules with defaults filled in.
func (c PaymentRules) WithDefaults() PaymentRules {
	c.PayAgainMs = cmp.Or(c.PayAgainMs, PayAgainMsDefault)
	c.AutoCaptureWindowMs = cmp.Or(c.AutoCaptureWindowMs, AutoCaptureWindowMsDefault)
	return c
}

// Promo returns the promotion with the given code, or nil if there is none.
func (c *PaymentRules) Promo(code holdfast.PromoCode) *Promo {
	for i := range c.Promos {
		if c.Promos[i].Code == code {
			return &c.Promos[i]
		}
	}
	return nil
}

func (c *PaymentRules) validate() error {
	if !c.Enabled() {
		if !Equal(*c, PaymentRules{}) {
			return invalid("checkout.mode", "payment rules need a mode, test or live")
		}
		return nil
	}
	if c.Mode > holdfast.ModeLive {
		return invalid("checkout.mode", "mode %d", c.Mode)
	}
	if err := validName("checkout.account", c.Account, false); err != nil {
		return err
	}
	if !isLabel(c.FeeName) {
		return invalid("checkout.fees.name", "%q: at most %d characters without control characters",
			c.FeeName, holdfast.LabelMax)
	}
	for _, a := range []struct {
		field  string
		amount int64
	}{{"fee_per_unit", c.FeePerUnitMinor}, {"fee_per_order", c.FeePerOrderMinor}, {"least", c.MinimumTotalMinor}} {
		if a.amount < 0 || a.amount > PriceMinorMax {
			return invalid("checkout."+a.field, "%d minor units, 0 to %d", a.amount, int64(PriceMinorMax))
		}
	}
	if c.FeeBps > BpsMax || c.TaxBps > BpsMax {
		return invalid("checkout.fee", "a fee or a tax rate can be at most 100 %%")
	}
	if c.PayAgainMs > DurationMsMax || c.AutoCaptureWindowMs > DurationMsMax {
		return invalid("checkout.pay_again", "%d and %d ms, at most a day", c.PayAgainMs, c.AutoCaptureWindowMs)
	}
	if c.BankTransferDays > holdfast.BankTransferDaysMax {
		return invalid("checkout.bank_transfer_days", "%d working days, at most %d", c.BankTransferDays, holdfast.BankTransferDaysMax)
	}
	return cmp.Or(c.FeeTax.validate("checkout.tax.fees"), c.AddOnTax.validate("checkout.tax.add_ons"),
		c.validateMethods(), c.validatePromos(), c.Donations.validate())
}

// validateMethods checks only the form of the names, because the provider's list changes.
func (c *PaymentRules) validateMethods() error {
	if len(c.Methods) > PaymentMethodsMax {
		return invalid("checkout.methods", "%d, at most %d", len(c.Methods), PaymentMethodsMax)
	}
	for i, name := range c.Methods {
		if err := validName(fmt.Sprintf("checkout.methods[%d]", i), name, false); err != nil {
			return err
		}
	}
	return nil
}

func (c *PaymentRules) validatePromos() error {
	if len(c.Promos) > PromosMax {
		return invalid("checkout.promos", "%d, at most %d", len(c.Promos), PromosMax)
	}
	for i := range c.Promos {
		p := &c.Promos[i]
		field := fmt.Sprintf("checkout.promos[%d]", i)
		switch {
		case p.Code == (holdfast.PromoCode{}):
			return invalid(field, "a promotion has no code")
		case i > 0 && bytes.Compare(c.Promos[i-1].Code[:], p.Code[:]) >= 0:
			return invalid(field, "promotion codes must be unique and in ascending order")
		case (p.Bps == 0) == (p.AmountMinor == 0) || p.Bps > BpsMax || p.AmountMinor < 0 || p.AmountMinor > PriceMinorMax:
			return invalid(field, "give either a percentage above 0 and up to 100, or an amount above 0")
		}
	}
	return nil
}

// ValidateNew checks a newly submitted spec. In addition to Validate, it checks that the payment provider can charge
// the prices. Validate omits that check, because stored specs must stay valid when a currency is
// withdrawn or the provider's limits change.
func (s *Spec) ValidateNew() error {
	if err := s.Validate(); err != nil {
		return err
	}
	switch rule, known := s.Currency.Rule(); {
	case !known:
		return invalid("currency", "%q is not an ISO 4217 currency code", s.Currency)
	case rule.Successor != "":
		return invalid("currency", "%s is no longer in use: write all prices in %s", s.Currency, rule.Successor)
	}
	if !s.PaymentRules.Enabled() {
		return nil
	}
	if rule, _ := s.Currency.Rule(); rule.Unsupported {
		return invalid(
			"currency",
			"the payment provider does not charge in %s: choose another currency, or remove the checkout rules",
			s.Currency,
		)
	}
	return s.validateChargeLimits()
}

// validateChargeLimits checks each price against the smallest and largest amounts that the provider can charge. One
// seat must not cost more than the largest amount, and an order with the maximum number of seats must cost at least the
// smallest.
func (s *Spec) validateChargeLimits() error {
	rule, _ := s.Currency.Rule()
	seats := int64(s.HoldRules.WithDefaults().SeatsPerHold)
	highestMinor := int64(0)
	_ = s.eachPrice(func(_ string, minor int64) error {
		highestMinor = max(highestMinor, minor)
		return nil
	})
	text := func(minor int64) string { return holdfast.Money{AmountMinor: minor, Currency: s.Currency}.Decimal() }
	if s.PaymentRules.Donations.MaxMinor > rule.ChargeMax {
		return invalid("checkout.donations.max", "the payment provider charges at most %s %s", text(rule.ChargeMax), s.Currency)
	}
	for i, t := range s.Tiers {
		if s.FullPrice(holdfast.TierIndex(i), t.Range.MaxMinor) > rule.ChargeMax {
			return invalid(fmt.Sprintf("tiers[%d].max_price", i), "the payment provider charges at most %s %s, with fees and tax",
				text(rule.ChargeMax), s.Currency)
		}
	}
	return s.eachPrice(func(field string, minor int64) error {
		if minor == 0 {
			return nil // free seats need no payment
		}
		one := Basket{PriceMinor: minor, PricedTickets: 1}
		largest := Basket{PriceMinor: minor + (seats-1)*highestMinor, PricedTickets: int(seats)}
		if total := s.PaymentRules.Quote(one, nil).TotalMinor; total > rule.ChargeMax {
			return invalid(field, "one seat costs %s %s with fees and tax; the payment provider charges at most %s",
				text(total), s.Currency, text(rule.ChargeMax))
		}
		if total := s.PaymentRules.Quote(largest, nil).TotalMinor; total < rule.ChargeMin {
			return invalid(field,
				"the largest order, %d seats, costs %s %s with fees and tax; the payment provider charges at least %s",
				seats, text(total), s.Currency, text(rule.ChargeMin))
		}
		return nil
	})
}

// validateChargeStep applies to currencies in which a charge must be a multiple of a fixed step, such as 10 minor
// units. It refuses prices and fees that could produce a total that is not such a multiple.
func (s *Spec) validateChargeStep() error {
	c := &s.PaymentRules
	rule, _ := s.Currency.Rule()
	step := rule.ChargeStep
	if !c.Enabled() || step == 1 {
		return nil
	}
	amount := func(field string, minor int64) error {
		if minor%step != 0 {
			return invalid(field, "%d minor units of %s: card networks charge multiples of %d only",
				minor, s.Currency, step)
		}
		return nil
	}
	if err := s.eachPrice(amount); err != nil {
		return err
	}
	for i := range c.Promos {
		field := fmt.Sprintf("checkout.promos[%d]", i)
		if c.Promos[i].Bps != 0 {
			return invalid(field,
				"a percentage of a price in %s is often not a multiple of %d minor units, which card networks require: use a fixed discount",
				s.Currency, step)
		}
		if err := amount(field, c.Promos[i].AmountMinor); err != nil {
			return err
		}
	}
	if c.FeeBps != 0 || c.TaxRates() != (TaxRates{}) && !c.TaxIncluded {
		return invalid(
			"checkout.fee",
			"a percentage of a price in %s is often not a multiple of %d minor units, which card networks require: use fixed fees and tax-inclusive prices",
			s.Currency,
			step,
		)
	}
	return cmp.Or(amount("checkout.fee_per_unit", c.FeePerUnitMinor),
		amount("checkout.fee_per_order", c.FeePerOrderMinor))
}

// WithoutFees returns the rules for a sale at which staff leave out the fees.
func (c PaymentRules) WithoutFees() *PaymentRules {
	c.FeePerUnitMinor = 0
	c.FeePerOrderMinor = 0
	c.FeeBps = 0
	return &c
}
