package eventform

import (
	"fmt"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// DescribeNewDate returns what a table of changes says about a date that is added: all that it has of its own.
func DescribeNewDate(d *eventspec.Date, currency holdfast.Currency) string {
	parts := []string{"New"}
	add := func(isSet bool, format string, args ...any) {
		if isSet {
			parts = append(parts, fmt.Sprintf(format, args...))
		}
	}
	add(d.Title != "", "%s", d.Title)
	add(d.Class != "", "price class %s", d.Class)
	add(d.Venue.Name != "", "%s", d.Venue.ShortName())
	for _, own := range d.Prices {
		amount := holdfast.Money{AmountMinor: own.PriceMinor, Currency: currency}.Decimal()
		add(own.Early, "own early price for %s: %s", own.Tier, amount)
		add(!own.Early, "own price for %s: %s", strings.TrimSuffix(own.Tier+", "+own.PriceType, ", "), amount)
	}
	add(d.Tax.Tickets.Set, "own tax rate")
	add(d.OnSale.IsSet(), "own on-sale %s", d.OnSale.Local)
	return strings.Join(parts, " · ")
}
