package eventfile

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/suggest"
)

// This file reads and writes price types (such as adult and child) and price steps (temporary prices, such as an
// early-bird offer).

type priceTypeFile struct {
	Name      string `yaml:"name"`
	PerOrder  uint8  `yaml:"per_order,omitempty"`
	NeedsCode bool   `yaml:"needs_code,omitempty"`
}

type priceStepFile struct {
	Name   string            `yaml:"name"`
	Price  string            `yaml:"price"`
	Prices map[string]string `yaml:"prices,omitempty"`
	Until  string            `yaml:"until,omitempty"`
	Seats  uint32            `yaml:"seats,omitempty"`
}

// readPrices reads the price types, such as adult and child. For each tier, it then reads the price of each type and
// any temporary prices (steps). The tier's base price has already been read by readTier.
func (f *reader) readPrices(types []priceTypeFile, tiers []tierFile) {
	p := &f.spec.Prices
	for i, t := range types {
		p.Types = append(p.Types, eventspec.PriceType{Name: t.Name, PerOrderMax: t.PerOrder, NeedsCode: t.NeedsCode})
		f.fileFields[fmt.Sprintf("price_types[%d]", i)] = fmt.Sprintf("price_types[%d]", i)
	}
	for i, t := range tiers {
		field := fmt.Sprintf("tiers[%d]", i)
		for kind, minor := range f.typePrices(f.spec.Tiers[i].PriceMinor, t.Prices, field+".prices") {
			if kind > 0 && kind < len(p.Types) {
				p.Types[kind].TierMinor = append(p.Types[kind].TierMinor, minor)
			}
		}
		for j, step := range t.Steps {
			at := fmt.Sprintf("%s.steps[%d]", field, j)
			f.fileFields[fmt.Sprintf("price_steps[%d]", len(p.Steps))] = at
			p.Steps = append(p.Steps, eventspec.PriceStep{Name: step.Name, Tier: eventspec.TierOf(holdfast.TierIndex(i)), Until: f.time(step.Until, at+".until"), Seats: step.Seats,
				TypeMinor: f.typePrices(f.price(step.Price, at+".price"), step.Prices, at+".prices")})
		}
	}
}

// typePrices returns one price per price type. Types that are missing from byName get the normal price.
func (f *reader) typePrices(normal int64, byName map[string]string, field string) []int64 {
	var names []string
	for _, t := range f.spec.Prices.Types {
		names = append(names, t.Name)
	}
	minor := slices.Repeat([]int64{normal}, f.spec.PriceTypes())
	for name, price := range byName {
		at := slices.Index(names, name)
		if at < 1 {
			f.addError(field+"."+name, "there is no other price type %q%s", name, suggest.DidYouMean(name, names))
			continue
		}
		minor[at] = f.price(price, field+"."+name)
	}
	return minor
}

func formatPriceTypes(s *eventspec.Spec) (types []priceTypeFile) {
	for _, t := range s.Prices.Types {
		types = append(types, priceTypeFile{Name: t.Name, PerOrder: t.PerOrderMax, NeedsCode: t.NeedsCode})
	}
	return types
}

// formatTier converts a tier and all its prices to their form in the event file.
func formatTier(s *eventspec.Spec, tier int) tierFile {
	t := &s.Tiers[tier]
	out := tierFile{Name: t.Name, Price: formatMinor(t.PriceMinor, s.Currency)}
	normal := []int64{t.PriceMinor}
	for _, kind := range s.Prices.Types[min(1, len(s.Prices.Types)):] {
		normal = append(normal, kind.TierMinor[tier])
	}
	out.Prices = formatTypePrices(s, normal)
	for _, step := range s.Prices.Steps {
		if int(step.Tier.Index()) == tier {
			out.Steps = append(out.Steps, priceStepFile{Name: step.Name, Price: formatMinor(step.TypeMinor[0], s.Currency), Prices: formatTypePrices(s, step.TypeMinor),
				Until: formatTime(step.Until), Seats: step.Seats})
		}
	}
	return out
}

// formatTypePrices returns the prices that differ from the base price minor[0], keyed by price type name.
func formatTypePrices(s *eventspec.Spec, minor []int64) map[string]string {
	byName := map[string]string{}
	for i, m := range minor {
		if m != minor[0] {
			byName[s.Prices.Types[i].Name] = formatMinor(m, s.Currency)
		}
	}
	return byName
}
