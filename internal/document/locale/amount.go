package locale

import (
	"regexp"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// ParseAmount reads an amount as people type it in any of our languages, such as 15, 15.5, 15,50 or 1.400,00, and returns it
// in minor units. It refuses more decimals than the currency has, because 1.000 may mean a thousand.
func ParseAmount(text string, c holdfast.Currency) (minor int64, ok bool) {
	text = PlainDecimal(text)
	if _, fraction, found := strings.Cut(text, "."); found {
		text += strings.Repeat("0", max(holdfast.CurrencyDecimals(c)-len(fraction), 0))
	}
	m, err := holdfast.ParseMoney(text, c)
	return m.AmountMinor, err == nil
}

// grouped matches a number with separators of thousands and with decimals, which therefore has only one reading.
var grouped = regexp.MustCompile(`^[1-9]\d{0,2}(?:(?:,\d{3})+\.|(?:\.\d{3})+,)\d+$`)

// PlainDecimal rewrites a typed number as files and the API have it: 1.400,50 and 1,400.50 both become 1400.50. It does
// not check that the text is a number.
func PlainDecimal(text string) string {
	text = strings.TrimSpace(text)
	if grouped.MatchString(text) {
		thousandsSeparator := text[strings.IndexAny(text, ".,"):][:1]
		text = strings.ReplaceAll(text, thousandsSeparator, "")
	}
	return strings.Replace(text, ",", ".", 1)
}

// Amount returns an amount as an input field shows it: without its currency, and without separators of thousands.
func (l *Locale) Amount(m holdfast.Money) string {
	return strings.Replace(m.Decimal(), ".", l.decimalSeparator, 1)
}
