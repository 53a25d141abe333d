package eventfile

// This file reads and writes the prices that replace a show's on some dates: those of a price class, and a date's own.

import (
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/suggest"
)

// PriceClass has the prices that several dates of a show share.
type PriceClass struct {
	// Name of the price class. Reports show it, and buyers do not see it.
	Name string `yaml:"name,omitempty" jsonschema:"required" example:"Top game"`
	// Other prices than the show's, as in a date's `prices`.
	Prices map[string]Price `yaml:"prices,omitempty" example:"{Stalls: '59.00'}"`
	// Prices of price types, as in a date's `type_prices`.
	TypePrices map[string]map[string]Price `yaml:"type_prices,omitempty" example:"{child: {Stalls: '29.00'}}"`
	// Early prices, as in a date's `early_prices`.
	EarlyPrices map[string]Price `yaml:"early_prices,omitempty" example:"{Stalls: '49.00'}"`
	// Other prices of add-ons, by their names.
	AddOnPrices map[string]Price `yaml:"add_on_prices,omitempty" example:"{Parking: '12.00'}"`
}

// priceLists points to the prices of a Date or a PriceClass.
type priceLists struct {
	normal, early, addOns *map[string]Price
	types                 *map[string]map[string]Price
}

func (c *PriceClass) priceLists() priceLists {
	return priceLists{normal: &c.Prices, early: &c.EarlyPrices, addOns: &c.AddOnPrices, types: &c.TypePrices}
}

func (d *Date) priceLists() priceLists {
	return priceLists{normal: &d.Prices, early: &d.EarlyPrices, addOns: &d.AddOnPrices, types: &d.TypePrices}
}

func (f *reader) readPriceClasses(in []PriceClass) {
	for i := range in {
		prices := f.readOwnPrices(in[i].priceLists(), fmt.Sprintf("price_classes[%d]", i))
		f.show.Classes = append(f.show.Classes, eventspec.PriceClass{Name: in[i].Name, Prices: prices})
	}
}

// checkedClass returns the name of a date's price class, which may be empty.
func (f *reader) checkedClass(name, field string) string {
	if name != "" && f.show.Class(name) == nil {
		var names []string
		for _, class := range f.show.Classes {
			names = append(names, class.Name)
		}
		f.addError(field, "there is no price class %q%s", name, suggest.DidYouMean(name, names))
	}
	return name
}

func (f *reader) readOwnPrices(in priceLists, field string) (all []eventspec.TierPrice) {
	read := func(prices map[string]Price, key string, like eventspec.TierPrice) {
		for _, tier := range slices.Sorted(maps.Keys(prices)) {
			at := field + "." + key + "." + tier
			f.tierNamed(tier, at)
			like.Tier = tier
			like.PriceMinor = f.price(prices[tier], at)
			all = append(all, like)
		}
	}
	read(*in.normal, "prices", eventspec.TierPrice{})
	read(*in.addOns, "add_on_prices", eventspec.TierPrice{})
	for _, name := range slices.Sorted(maps.Keys(*in.types)) {
		read((*in.types)[name], "type_prices."+name, eventspec.TierPrice{PriceType: name})
	}
	read(*in.early, "early_prices", eventspec.TierPrice{Early: true})
	return all
}

func formatPriceClasses(classes []eventspec.PriceClass, s *eventspec.Spec) (all []PriceClass) {
	for _, class := range classes {
		out := PriceClass{Name: class.Name}
		formatOwnPrices(out.priceLists(), class.Prices, s)
		all = append(all, out)
	}
	return all
}

// formatOwnPrices puts each price into its list.
func formatOwnPrices(out priceLists, prices []eventspec.TierPrice, s *eventspec.Spec) {
	for _, own := range prices {
		with := func(list map[string]Price) map[string]Price {
			if list == nil {
				list = map[string]Price{}
			}
			list[own.Tier] = formatMinor(own.PriceMinor, s.Currency)
			return list
		}
		switch {
		case own.PriceType != "":
			if *out.types == nil {
				*out.types = map[string]map[string]Price{}
			}
			(*out.types)[own.PriceType] = with((*out.types)[own.PriceType])
		case own.Early:
			*out.early = with(*out.early)
		case slices.ContainsFunc(s.Tiers, func(t eventspec.Tier) bool { return t.AddOn && t.Name == own.Tier }):
			*out.addOns = with(*out.addOns)
		default:
			*out.normal = with(*out.normal)
		}
	}
}
