package eventspec

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Prices holds an event's price types, such as adult and child, and its early-bird prices. The zero value means that
// each tier has one price.
type Prices struct {
	// Types lists the price types, such as adult and child. Buyers choose one for each seat. The first type is the
	// default and costs Tier.PriceMinor. Types can be added, but not reordered.
	Types []PriceType `cbor:"1,keyasint,omitempty"`
	// Steps are early-bird prices. For each tier, the first step that has not ended applies. After the last one, the
	// normal prices apply.
	Steps []PriceStep `cbor:"2,keyasint,omitempty"`
}

// PriceType is a class of buyer with its own prices, such as adult or child.
type PriceType struct {
	Name string `cbor:"1,keyasint,omitzero"`
	// Most tickets of this type per order; 0 means no limit, and is required for the default type.
	PerOrderMax uint8 `cbor:"2,keyasint,omitzero"`
	// The price in each tier; nil for the default type.
	TierMinor []int64 `cbor:"3,keyasint,omitempty"`
	// The buyer needs an access code that unlocks this type: see CodeTerms.PriceType.
	NeedsCode bool `cbor:"4,keyasint,omitzero"`
	// Removed marks a price type that was removed during the sale. Existing tickets keep the type, but buyers can no
	// longer choose it: the type is set to require an access code, and no code may unlock it.
	Removed bool `cbor:"5,keyasint,omitzero"`
	// ID stays when the price type is renamed. It is optional in a written spec: see Spec.WithIDs.
	ID string `cbor:"6,keyasint,omitzero"`
}

// PriceStep is an early-bird price for one tier. It ends at a given time or once enough seats are taken, whichever
// comes first.
type PriceStep struct {
	Name  string    `cbor:"1,keyasint,omitzero"`
	Tier  TierRef   `cbor:"2,keyasint,omitzero"`
	Until LocalTime `cbor:"3,keyasint,omitzero"`
	// The step ends once this many seats of the tier are taken; 0 means no limit.
	Seats uint32 `cbor:"4,keyasint,omitzero"`
	// Price of each type; one price if there are no types.
	TypeMinor []int64 `cbor:"5,keyasint,omitempty"`
}

// Limits of Prices.
const (
	PriceTypesMax = 16
	PriceStepsMax = 64
)

// PriceTypes returns the number of prices that each tier has, at least 1.
func (s *Spec) PriceTypes() int { return max(1, len(s.Prices.Types)) }

// Price returns what one more seat of a tier and price type costs at wallMs, in minor units, if taken seats of the tier
// are held, being paid for, or sold.
func (s *Spec) Price(tier holdfast.TierIndex, t holdfast.PriceTypeIndex, wallMs int64, taken uint32) int64 {
	for i := range s.Prices.Steps {
		step := &s.Prices.Steps[i]
		ended := step.Until.IsSet() && wallMs >= step.Until.UnixMs || step.Seats != 0 && taken >= step.Seats
		if step.Tier.Index() == tier && !ended {
			return step.TypeMinor[t]
		}
	}
	return s.NormalPrice(tier, t)
}

// NormalPrice returns the price of a tier and price type without early-bird discounts, in minor units.
func (s *Spec) NormalPrice(tier holdfast.TierIndex, t holdfast.PriceTypeIndex) int64 {
	if t == 0 {
		return s.Tiers[tier].PriceMinor
	}
	return s.Prices.Types[t].TierMinor[tier]
}

// PriceList returns all prices in effect at wallMs, indexed by tier*PriceTypes() + type. The taken callback returns how
// many seats of a tier are held, being paid for, or sold.
func (s *Spec) PriceList(wallMs int64, taken func(holdfast.TierIndex) uint32) []int64 {
	list := make([]int64, 0, len(s.Tiers)*s.PriceTypes())
	for i := range s.Tiers {
		tier := holdfast.TierIndex(i)
		count := uint32(0)
		if len(s.Prices.Steps) > 0 {
			count = taken(tier)
		}
		for t := range holdfast.PriceTypeIndex(s.PriceTypes()) {
			list = append(list, s.Price(tier, t, wallMs, count))
		}
	}
	return list
}

// NormalPrices returns all prices without early-bird discounts, indexed by tier*PriceTypes() + type.
func (s *Spec) NormalPrices() []int64 {
	list := make([]int64, 0, len(s.Tiers)*s.PriceTypes())
	for i := range s.Tiers {
		list = append(list, s.Tiers[i].PriceMinor)
		for t := 1; t < len(s.Prices.Types); t++ {
			list = append(list, s.Prices.Types[t].TierMinor[i])
		}
	}
	return list
}

// eachPrice calls visit with the field name and amount of every price in the spec. It stops at the first error.
func (s *Spec) eachPrice(visit func(field string, minor int64) error) error {
	for i := range s.Tiers {
		if err := visit(fmt.Sprintf("tiers[%d].price", i), s.Tiers[i].PriceMinor); err != nil {
			return err
		}
	}
	for t := range s.Prices.Types {
		for i, minor := range s.Prices.Types[t].TierMinor {
			if err := visit(fmt.Sprintf("tiers[%d].prices", i), minor); err != nil {
				return err
			}
		}
	}
	for _, step := range s.Prices.Steps {
		for _, minor := range step.TypeMinor {
			if err := visit(fmt.Sprintf("tiers[%d].steps", step.Tier.Index()), minor); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Spec) validatePrices() error {
	p := &s.Prices
	if len(p.Types) > PriceTypesMax || len(p.Steps) > PriceStepsMax {
		return invalid("price_types", "%d price types and %d price steps, at most %d and %d",
			len(p.Types), len(p.Steps), PriceTypesMax, PriceStepsMax)
	}
	names := map[string]bool{}
	for i, t := range p.Types {
		field := fmt.Sprintf("price_types[%d]", i)
		if err := validUnique(field+".name", t.Name, names); err != nil {
			return err
		}
		switch {
		case i == 0 && (t.PerOrderMax != 0 || t.NeedsCode || len(t.TierMinor) > 0):
			return invalid(field, "%q is the default, so it has the prices of the tiers, no limit and no code", t.Name)
		case t.PerOrderMax > holdfast.UnitsPerHoldMax:
			return invalid(field+".per_order", "%d, at most %d", t.PerOrderMax, holdfast.UnitsPerHoldMax)
		case i > 0 && len(t.TierMinor) != len(s.Tiers):
			return invalid(field, "%d prices for %d tiers", len(t.TierMinor), len(s.Tiers))
		}
	}
	for i, step := range p.Steps {
		field := fmt.Sprintf("price_steps[%d]", i)
		err := cmp.Or(validName(field+".name", step.Name, false),
			step.Tier.validateRequired(field+".tier", len(s.Tiers)))
		if err != nil {
			return err
		}
		switch {
		case !step.Until.IsSet() && step.Seats == 0:
			return invalid(field, "%q needs a time or a number of seats at which it ends", step.Name)
		case len(step.TypeMinor) != s.PriceTypes():
			return invalid(field, "%d prices for %d price types", len(step.TypeMinor), s.PriceTypes())
		}
	}
	return s.eachPrice(func(field string, minor int64) error {
		if minor < 0 || minor > PriceMinorMax {
			return invalid(field, "%d minor units, 0 to %d", minor, int64(PriceMinorMax))
		}
		return nil
	})
}

// NeedsNoPayment reports whether nothing has a price, not even an add-on, and buyers cannot donate. A total of zero has no fees.
func (s *Spec) NeedsNoPayment() bool {
	return s.IsFree() && !s.PaymentRules.Donations.AreTaken() &&
		!slices.ContainsFunc(s.Tiers, func(t Tier) bool { return !t.Removed && t.PriceMinor > 0 })
}

// IsFree reports whether no ticket has a price, in any price type or step. Add-ons may have one.
func (s *Spec) IsFree() bool {
	for i, tier := range s.Tiers {
		for t := range holdfast.PriceTypeIndex(s.PriceTypes()) {
			if !tier.AddOn && !tier.Removed && s.NormalPrice(holdfast.TierIndex(i), t) > 0 {
				return false
			}
		}
	}
	return !slices.ContainsFunc(s.Prices.Steps, func(step PriceStep) bool { return slices.Max(step.TypeMinor) > 0 })
}
