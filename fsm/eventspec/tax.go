package eventspec

import "cmp"

// This file has an event's tax rates, and the seller that its receipts name.

// TaxClass is a kind of thing that can have a tax rate of its own.
type TaxClass uint8

// The tax classes, and their number.
const (
	TaxOnTickets TaxClass = iota
	TaxOnAddOns
	TaxOnFees
	TaxClasses
)

// TaxClassOf returns the class of a ticket's or an add-on's price.
func TaxClassOf(addOn bool) TaxClass {
	if addOn {
		return TaxOnAddOns
	}
	return TaxOnTickets
}

// TaxRates has the rate of each TaxClass, in basis points.
type TaxRates [TaxClasses]uint16

// Group returns the first class that has the same rate as c. Tax is rounded once for each rate, so sums are kept
// under that class.
func (r TaxRates) Group(c TaxClass) TaxClass {
	for first := range c {
		if r[first] == r[c] {
			return first
		}
	}
	return c
}

// TaxIn returns the tax that a sum of money contains at the rate of class c.
func (r TaxRates) TaxIn(c TaxClass, minor int64) int64 {
	return Share(minor, int64(r[c]), BpsMax+int64(r[c]))
}

// OwnRate is a tax rate that replaces that of the tickets. The zero value replaces nothing.
type OwnRate struct {
	Set bool   `cbor:"1,keyasint,omitzero"`
	Bps uint16 `cbor:"2,keyasint,omitzero"` // basis points; 0 unless Set
}

func (r OwnRate) or(bps uint16) uint16 {
	if r.Set {
		return r.Bps
	}
	return bps
}

func (r OwnRate) validate(field string) error {
	if r.Bps > BpsMax || r.Bps != 0 && !r.Set {
		return invalid(field, "a tax rate can be at most 100 %%, and must be marked as set")
	}
	return nil
}

// TaxRates returns the rates that apply now.
func (c *PaymentRules) TaxRates() TaxRates {
	return TaxRates{TaxOnTickets: c.TaxBps, TaxOnAddOns: c.AddOnTax.or(c.TaxBps), TaxOnFees: c.FeeTax.or(c.TaxBps)}
}

// HasTaxRate reports whether the organizer has stated a rate for tickets, which may be 0.
func (c *PaymentRules) HasTaxRate() bool {
	return c.TaxBps > 0 || c.TaxFree || c.TaxIncluded || c.FeeTax.Set || c.AddOnTax.Set
}

// Seller is the business that sells the tickets, as receipts name it.
type Seller struct {
	Name    string `cbor:"1,keyasint,omitzero"`
	Address string `cbor:"2,keyasint,omitzero"` // one line
	TaxID   string `cbor:"3,keyasint,omitzero"` // such as a VAT number
	// PayTo says in one line where invoices are paid. InvoiceDays is how long after its sale an invoice is due; 0 means
	// InvoiceDaysDefault.
	PayTo       string `cbor:"4,keyasint,omitzero"`
	InvoiceDays uint8  `cbor:"5,keyasint,omitzero"`
	// InvoiceYears is for how many calendar years after that of its issue an invoice keeps the addressee of an erased buyer; 0
	// means InvoiceYearsDefault.
	InvoiceYears uint8 `cbor:"6,keyasint,omitzero"`
}

// InvoiceDaysDefault is the default of Seller.InvoiceDays.
const InvoiceDaysDefault = 14

// InvoiceYearsDefault is the default of Seller.InvoiceYears. It errs on the long side, because an erasure cannot be undone.
const InvoiceYearsDefault = 10

func (s *Seller) validate() error {
	return cmp.Or(validDetail("seller.name", s.Name), validDetail("seller.address", s.Address),
		validDetail("seller.tax_id", s.TaxID), validDetail("seller.pay_to", s.PayTo))
}

// FittingTax returns the tax in a sum of either sign. That is preferred, if it differs from the net times the rate by less
// than a minor unit.
func (r TaxRates) FittingTax(c TaxClass, grossMinor, preferred int64) int64 {
	if grossMinor < 0 {
		return -r.FittingTax(c, -grossMinor, -preferred)
	}
	net := grossMinor - preferred
	rate := int64(r[c])
	// The product of net and rate could overflow, so the whole part of the net is taken first.
	miss := (preferred-net/BpsMax*rate)*BpsMax - net%BpsMax*rate
	if preferred >= 0 && miss > -BpsMax && miss < BpsMax {
		return preferred
	}
	return r.TaxIn(c, grossMinor)
}
