package locale

import (
	"regexp"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

var (
	decimalComma = regexp.MustCompile(`^(\d+),(\d\d?)$`)
	// groupedNumbers match a whole part with separators of thousands, and a fraction that may be empty. A single point or comma
	// before three digits is in none of them, because 1.400 has two readings.
	groupedNumbers = []*regexp.Regexp{
		regexp.MustCompile(`^([1-9]\d{0,2}(?:,\d{3})+)\.(\d+)$`),
		regexp.MustCompile(`^([1-9]\d{0,2}(?:\.\d{3})+),(\d+)$`),
		regexp.MustCompile(`^([1-9]\d{0,2}(?:(?:,\d{3}){2,}|(?:\.\d{3}){2,}))()$`),
		regexp.MustCompile(`^([1-9]\d{0,2}(?:['’\pZ]\d{3})+)(?:[.,](\d+))?$`),
	}
	nonDigits = regexp.MustCompile(`\D`)
)

// PlainDecimal rewrites a number that someone has typed in any of our languages as programs write it: 15,50 as 15.50, and 1,400.00 or
// 1.400,00 as 1400.00. It returns other text as it is, so that the error can quote it.
func PlainDecimal(typed string) string {
	typed = strings.TrimSpace(typed)
	for _, pattern := range groupedNumbers {
		if match := pattern.FindStringSubmatch(typed); match != nil {
			return strings.TrimSuffix(nonDigits.ReplaceAllString(match[1], "")+"."+match[2], ".")
		}
	}
	return decimalComma.ReplaceAllString(typed, "$1.$2")
}

// Percentage is PlainDecimal for a percentage, which may end with its sign.
func Percentage(typed string) string {
	if number, _ := strings.CutSuffix(strings.TrimSpace(typed), "%"); number != "" {
		return PlainDecimal(number)
	}
	return strings.TrimSpace(typed)
}

// ParseAmount reads an amount as people type it in any of our languages, such as 15, 15.5, 15,50 or 1,400.00, and returns it in
// minor units. It refuses more decimals than the currency has, because 1.000 may mean a thousand.
func ParseAmount(text string, c holdfast.Currency) (minor int64, ok bool) {
	text = strings.Replace(PlainDecimal(text), ",", ".", 1)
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
