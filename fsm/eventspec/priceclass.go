package eventspec

// This file has the price classes of a show: lists of prices that several of its dates share.

import (
	"cmp"
	"fmt"
	"slices"
)

// PriceClassesMax limits Show.Classes.
const PriceClassesMax = 16

// PriceClass is a named list of prices, such as those of a club's top games. On the dates of the class they replace the
// show's prices as a date's own do: see TierPrice. A date's own prices then replace those of its class.
type PriceClass struct {
	Name   string      `cbor:"1,keyasint,omitzero"`
	Prices []TierPrice `cbor:"2,keyasint,omitempty"`
}

// Class returns the price class of this name, or nil.
func (s *Show) Class(name string) *PriceClass {
	if i := slices.IndexFunc(s.Classes, func(c PriceClass) bool { return c.Name == name }); i >= 0 {
		return &s.Classes[i]
	}
	return nil
}

// classPrices returns what a date's class makes of the show's prices. That includes the date's own early prices, because
// the normal price of the class would otherwise end the steps for which they are meant.
func (s *Show) classPrices(d *Date) []TierPrice {
	class := s.Class(d.Class)
	if class == nil {
		return nil
	}
	ownEarly := slices.DeleteFunc(slices.Clone(d.Prices), func(own TierPrice) bool { return !own.Early })
	return slices.Concat(class.Prices, ownEarly)
}

func (s *Show) validateClasses() error {
	if len(s.Classes) > PriceClassesMax {
		return invalid("price_classes", "%d price classes, at most %d", len(s.Classes), PriceClassesMax)
	}
	names := map[string]bool{}
	for i, class := range s.Classes {
		err := cmp.Or(validUnique("name", class.Name, names), s.Spec.validateOwnPrices(class.Prices))
		if err != nil {
			return within(fmt.Sprintf("price_classes[%d]", i), err)
		}
	}
	return nil
}
