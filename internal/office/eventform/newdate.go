package eventform

import (
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// DescribeNewDate returns what a table of changes says about a date or a season that is added: all that it has of its own, and
// what its tickets will cost. event is what the show makes of the date.
func DescribeNewDate(d *eventspec.Date, event *eventspec.Spec, l *locale.Locale) string {
	parts := []string{l.Text("New")}
	add := func(isSet bool, text string) {
		if isSet {
			parts = append(parts, text)
		}
	}
	add(d.Title != "", d.Title)
	add(d.Class != "", l.Text("price class {name}", "name", d.Class))
	add(d.Venue.Name != "", d.Venue.ShortName())
	add(d.Tax.Tickets.Set, l.Text("own tax rate"))
	add(d.OnSale.IsSet(), l.Text("own on-sale {time}", "time", eventinfo.Date(d.OnSale.UnixMs, event, l)))
	return strings.Join(append(parts, pricesOf(event, l)...), " · ")
}

// pricesOf returns a text for each tier and add-on on sale, such as "Stalls €45.00 (Child €20.00, Early bird €39.00)".
func pricesOf(event *eventspec.Spec, l *locale.Locale) (texts []string) {
	priced := func(name string, minor int64) string {
		return name + " " + l.Money(holdfast.Money{AmountMinor: minor, Currency: event.Currency})
	}
	used := event.UsedTiers()
	for i, tier := range event.Tiers {
		index := holdfast.TierIndex(i)
		if !used.Has(index) {
			continue
		}
		var others []string
		for t, priceType := range event.Prices.Types {
			if minor := event.NormalPrice(index, holdfast.PriceTypeIndex(t)); minor != tier.PriceMinor && !tier.AddOn {
				others = append(others, priced(priceType.Name, minor))
			}
		}
		for _, step := range event.Prices.Steps {
			if step.Tier.Index() == index {
				others = append(others, priced(step.Name, step.TypeMinor[0]))
			}
		}
		text := priced(tier.Name, tier.PriceMinor)
		if len(others) > 0 {
			text += " (" + strings.Join(others, ", ") + ")"
		}
		texts = append(texts, text)
	}
	return texts
}
