package eventspec

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// PriceRange lets buyers choose what a tier's tickets of the first price type cost, before fees and tax. The tier's own price is
// the suggestion, which a ticket has until its buyer chooses. The zero value means a fixed price.
type PriceRange struct {
	MinMinor int64 `cbor:"1,keyasint,omitzero"`
	MaxMinor int64 `cbor:"2,keyasint,omitzero"`
}

// IsSet reports whether buyers choose the price.
func (r PriceRange) IsSet() bool { return r != PriceRange{} }

// Nearest returns the price in the range that is closest to an amount.
func (r PriceRange) Nearest(minor int64) int64 { return min(max(minor, r.MinMinor), r.MaxMinor) }

// RangeOf returns the range from which the buyer of a ticket chooses its price. It is zero if the price is fixed.
func (s *Spec) RangeOf(tier holdfast.TierIndex, t holdfast.PriceTypeIndex) PriceRange {
	if t != 0 {
		return PriceRange{}
	}
	return s.Tiers[tier].Range
}

// HasPriceRanges reports whether buyers choose the price of any tier.
func (s *Spec) HasPriceRanges() bool {
	return slices.ContainsFunc(s.Tiers, func(t Tier) bool { return t.Range.IsSet() })
}

// MayChoosePrice reports whether a buyer may choose this price for a ticket.
func (s *Spec) MayChoosePrice(tier holdfast.TierIndex, t holdfast.PriceTypeIndex, minor int64) bool {
	r := s.RangeOf(tier, t)
	return r.IsSet() && r.Nearest(minor) == minor && s.isInChargeSteps(minor)
}

// isInChargeSteps reports whether the payment provider could charge a total that has this amount in it.
func (s *Spec) isInChargeSteps(minor int64) bool {
	rule, _ := s.Currency.Rule()
	return !s.PaymentRules.Enabled() || minor%rule.ChargeStep == 0
}

func (s *Spec) validatePriceRanges() error {
	for i, t := range s.Tiers {
		field := fmt.Sprintf("tiers[%d]", i)
		hasSteps := func(step PriceStep) bool { return int(step.Tier.Index()) == i }
		switch r := t.Range; {
		case !r.IsSet():
		case t.AddOn:
			return invalid(field+".max_price", "an add-on has a fixed price")
		case t.PriceMinor == 0: // so an event with a range never counts as free
			return invalid(field+".price", "buyers choose the price of %q, so suggest one above 0", t.Name)
		case r.MaxMinor < t.PriceMinor || r.MaxMinor > PriceMinorMax || !s.isInChargeSteps(r.MaxMinor):
			return invalid(field+".max_price", "%q needs a maximum that can be charged, and is at least its price", t.Name)
		case r.MinMinor < 0 || r.MinMinor > t.PriceMinor || !s.isInChargeSteps(r.MinMinor):
			return invalid(field+".min_price", "%q needs a minimum that can be charged, and is at most its price", t.Name)
		case slices.ContainsFunc(s.Prices.Steps, hasSteps):
			return invalid(field+".max_price", "buyers choose the price of %q, so it can have no early prices", t.Name)
		}
	}
	return nil
}
