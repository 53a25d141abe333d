package eventfile

import (
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Price is an amount in major units of the event's currency, with all its decimals or none: "49.50" or "49".
type Price string

// parsePrice reads the price of a seat, in the form that holdfast.ParseMoney accepts.
func parsePrice(text string, currency holdfast.Currency) (minor int64, err error) {
	price, err := holdfast.ParseMoney(text, currency)
	if price.AmountMinor > eventspec.PriceMinorMax {
		return 0, fmt.Errorf("%q is more than the maximum price of a seat", text)
	}
	return price.AmountMinor, err
}

// formatMinor formats an amount given in minor units. It is the inverse of parsePrice.
func formatMinor(minor int64, currency holdfast.Currency) Price {
	return Price(holdfast.Money{AmountMinor: minor, Currency: currency}.Decimal())
}
