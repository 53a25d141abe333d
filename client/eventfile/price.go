package eventfile

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Price is an amount in major units of the event's currency, with all its decimals or none: "49.50" or "49".
type Price string

// parsePrice reads a price in major units: 49 or 49.00 for eur, 5000 for jpy. It refuses 49.5, which could be a typing
// error for 49.05 or 49.50.
func parsePrice(text string, currency holdfast.Currency) (minor int64, err error) {
	want := holdfast.CurrencyDecimals(currency)
	whole, fraction, dotted := strings.Cut(text, ".")
	if dotted && (want == 0 || len(fraction) != want) {
		return 0, fmt.Errorf("%q: %s", text, decimalsHint(currency))
	}
	if !dotted {
		fraction = strings.Repeat("0", want)
	}
	if whole == "" || strings.Trim(whole+fraction, "0123456789") != "" {
		return 0, fmt.Errorf("%q is not a price like %s", text, formatMinor(4900, currency))
	}
	minor, err = strconv.ParseInt(whole+fraction, 10, 64)
	if err != nil || minor > eventspec.PriceMinorMax {
		return 0, fmt.Errorf("%q is more than the highest price of a seat", text)
	}
	return minor, nil
}

func decimalsHint(c holdfast.Currency) string {
	c = cmp.Or(c, "the currency")
	if n := holdfast.CurrencyDecimals(c); n > 0 {
		return fmt.Sprintf("%s has %d decimals: write all of them, or none", c, n)
	}
	return fmt.Sprintf("%s has no decimals", c)
}

// formatMinor formats an amount given in minor units. It is the inverse of parsePrice.
func formatMinor(minor int64, currency holdfast.Currency) Price {
	return Price(holdfast.Money{AmountMinor: minor, Currency: currency}.Decimal())
}
