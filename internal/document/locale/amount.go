package locale

import (
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// ParseAmount reads an amount as people type it in any of our languages, such as 15, 15.5 or 15,50, and returns it in minor units.
// It refuses more decimals than the currency has, because 1.000 may mean a thousand.
func ParseAmount(text string, c holdfast.Currency) (minor int64, ok bool) {
	text = strings.Replace(strings.TrimSpace(text), ",", ".", 1)
	if _, fraction, found := strings.Cut(text, "."); found {
		text += strings.Repeat("0", max(holdfast.CurrencyDecimals(c)-len(fraction), 0))
	}
	m, err := holdfast.ParseMoney(text, c)
	return m.AmountMinor, err == nil
}

// Amount returns an amount as an input field shows it: without its currency, and without separators of thousands.
func (l *Locale) Amount(m holdfast.Money) string {
	return strings.Replace(m.Decimal(), ".", l.decimalSeparator, 1)
}
