package locale

// This file recognizes the dates, amounts and numbers that English writes, and writes them in another language.

import (
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// englishValues has the forms of values. They are compiled when staff first need them.
var englishValues = sync.OnceValue(func() (forms struct{ number, clock, date *regexp.Regexp }) {
	forms.number = regexp.MustCompile(`^([-−+]?)([€$£¥]|[A-Z]{3}\x{a0})?(\d{1,3}(?:,\d{3})+|\d+)(\.\d+)?( ?%| [A-Z]{3})?$`)
	forms.clock = regexp.MustCompile(`^(\d\d:\d\d(?::\d\d)?) ([A-Z]{3,5})$`)
	forms.date = regexp.MustCompile(`^(?:(\d{1,2}) )?([A-Z][a-z]+)( \d{4})?(?:,? (\d\d:\d\d(?::\d\d)?)(?: ([A-Z]{3,5}|[-+]\d+))?)?$`)
	return forms
})

// value translates a text that is a date, a time, an amount or a number, and nothing else.
func (l *Locale) value(english string) (text string, ok bool) {
	forms := englishValues()
	if m := forms.number.FindStringSubmatch(english); m != nil {
		return m[1] + l.number(m[2], m[3]+m[4], m[5]), true
	}
	if m := forms.clock.FindStringSubmatch(english); m != nil {
		return m[1] + " " + l.Text(m[2]), true
	}
	if day, err := time.Parse(time.DateOnly, english); err == nil {
		return l.Day(day), true
	}
	if month, err := time.Parse("2006-01", english); err == nil {
		return l.Month(month), true
	}
	return l.date(english)
}

func (l *Locale) number(currency, digits, unit string) string {
	digits = strings.NewReplacer(",", l.thousandsSeparator, ".", l.decimalSeparator).Replace(digits)
	if strings.HasSuffix(unit, "%") {
		return l.Text("{number}%", "number", digits)
	}
	code := holdfast.Currency(strings.ToLower(strings.TrimSuffix(currency, "\u00a0")))
	for c, sign := range currencySigns {
		if sign == currency {
			code = c
		}
	}
	before, after := l.CurrencyAffixes(code)
	return before + digits + after + unit
}

// date translates a date such as "Fri 12 Mar 2027, 19:30 CET". The weekday, the day, the year and the time may be missing,
// and names may be written out.
func (l *Locale) date(english string) (text string, ok bool) {
	word, rest, _ := strings.Cut(english, " ")
	if weekday, ok := l.name(strings.TrimSuffix(word, ","), 7, func(i int) string { return time.Weekday(i).String() }); ok {
		if rest == "" {
			return weekday, !strings.HasSuffix(word, ",")
		}
		if rest[0] >= '0' && rest[0] <= '9' && len(rest) <= len("00:00") && !strings.Contains(rest, " ") {
			return weekday + " " + rest, true
		}
		text = weekday + ", "
		english = rest
	}
	m := englishValues().date.FindStringSubmatch(english)
	if m == nil {
		return "", false
	}
	month, ok := l.name(m[2], 12, func(i int) string { return time.Month(i + 1).String() })
	if m[1] != "" {
		month = strings.TrimSpace(l.Text("{day} {month} {year}", "day", m[1], "month", month, "year", ""))
	}
	text += month + m[3]
	if m[4] != "" {
		text += ", " + m[4]
	}
	if m[5] != "" {
		text += " " + l.Text(m[5])
	}
	return text, ok
}

// name translates one of n English names of weekdays or months, or its first three letters.
func (l *Locale) name(english string, n int, nameOf func(i int) string) (string, bool) {
	for i := range n {
		full := nameOf(i)
		if english == full {
			return l.Text(full), true
		}
		if english == full[:3] {
			return l.Text(english), true
		}
	}
	return "", false
}

// Seats translates the words "row" and "seat" in the English label of a seat, or in a list of labels. Unlike Translate, it
// never takes the name of a section for a text of the catalogue.
func (l *Locale) Seats(english string) string {
	return strings.NewReplacer(
		", row ", l.Text(", row {value}", "value", ""),
		", seat ", l.Text(", seat {value}", "value", ""),
	).Replace(english)
}
