package eventspec

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the rules of a voucher shop's description.

// Limits of Vouchers.ValidMonths. Credit must last a year, and is a voucher like any other.
const (
	VoucherMonthsMin = 12
	VoucherMonthsMax = 240
)

// VoucherKind returns the kind of the vouchers that a voucher shop sells, or that pay for any other event.
func (s *Spec) VoucherKind() holdfast.VoucherKind {
	return holdfast.VoucherKind{Currency: s.Currency, Mode: s.PaymentRules.Mode}
}

// validateVoucherShop refuses all that would make a voucher cost more or less than it is worth, or treat it as a ticket.
func (s *Spec) validateVoucherShop() error {
	months := s.Vouchers.ValidMonths
	switch {
	case !s.Vouchers.Enabled && months != 0:
		return invalid("vouchers.valid_months", "it needs vouchers.enabled")
	case !s.Vouchers.Enabled:
		return nil
	case months != 0 && (months < VoucherMonthsMin || months > VoucherMonthsMax):
		return invalid("vouchers.valid_months", "%d, but it must be %d to %d; leave it out for no expiry",
			months, VoucherMonthsMin, VoucherMonthsMax)
	}
	rules := &s.PaymentRules
	details := &s.Details
	for _, part := range []struct {
		field, what string
		isSet       bool
	}{
		{"starts", "date", details.Starts.IsSet() || details.Ends.IsSet() || details.Doors.IsSet() || len(s.Days) > 0},
		{"show", "other dates", details.Show != "" && details.Show != s.Name},
		{"checkout.fees", "fees", rules.FeePerUnitMinor != 0 || rules.FeePerOrderMinor != 0 || rules.FeeBps != 0},
		{"checkout.tax", "VAT or sales tax: that is due on the tickets that vouchers buy", rules.TaxBps != 0 ||
			rules.FeeTax.Bps != 0 || rules.AddOnTax.Bps != 0},
		{"checkout.promos", "promo codes", len(rules.Promos) > 0},
		{"checkout.donations", "donations", rules.Donations.AreTaken()},
		{"queue", "waiting room", s.Queue.Enabled},
		{"phases", "sale phases", len(s.Phases) > 0},
		{"transfers", "transfers: a voucher is given away with its code", s.Transfers.Enabled},
		{"resale", "resale", s.Resale.Enabled},
		{"exchanges", "exchanges", s.Exchanges.Enabled},
		{"personalized", "names on vouchers", s.Personalized},
		{"ticket_codes", "withheld codes", s.CodesHoursBefore != 0},
		{"price_types", "price types", len(s.Prices.Types) > 0},
		{"tiers", "early bird prices", len(s.Prices.Steps) > 0},
		{"sections", "seats", s.HasSeats()},
		{"allocations", "allocations", len(s.Allocations) > 0},
		{"add_ons", "add-ons", slices.ContainsFunc(s.Tiers, func(t Tier) bool { return t.AddOn })},
	} {
		if part.isSet {
			return invalid(part.field, "a voucher shop has no %s", part.what)
		}
	}
	mayBeFree := func(t Tier) bool { return t.PriceMinor == 0 || t.Range.IsSet() && t.Range.MinMinor == 0 }
	if at := slices.IndexFunc(s.Tiers, mayBeFree); at >= 0 {
		return invalid("tiers", "the lowest price of %q must be above 0, because that is what a voucher is worth", s.Tiers[at].Name)
	}
	return nil
}
