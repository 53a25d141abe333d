package locale

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

var currencySigns = map[holdfast.Currency]string{"eur": "€", "usd": "$", "gbp": "£", "jpy": "¥"}

// CurrencyAffixes returns the currency text to print before and after an amount, such as "€" and "" in English.
func (l *Locale) CurrencyAffixes(c holdfast.Currency) (before, after string) {
	sign, known := currencySigns[c]
	switch {
	case c == "":
		return "", ""
	case !known:
		sign = strings.ToUpper(string(c))
	}
	if l.currencyLast {
		return "", "\u00a0" + sign
	} else if !known {
		sign += "\u00a0"
	}
	return sign, ""
}

// Money formats an amount: €12.50, ¥1,200 and CHF 12.50 in English, 12,50 € in German.
func (l *Locale) Money(m holdfast.Money) string {
	digits, negative := strings.CutPrefix(m.Decimal(), "-")
	whole, fraction, hasFraction := strings.Cut(digits, ".")
	before, after := l.CurrencyAffixes(m.Currency)
	text := before + l.groupDigits(whole)
	if hasFraction {
		text += l.decimalSeparator + fraction
	}
	if negative {
		text = "−" + text
	}
	return text + after
}

// Percent formats a rate that is given in hundredths of a percent: 7.5% in English, 7,5 % in German.
func (l *Locale) Percent(bps uint16) string {
	number := strconv.FormatFloat(float64(bps)/100, 'f', -1, 64)
	return l.Text("{number}%", "number", strings.Replace(number, ".", l.decimalSeparator, 1))
}

// Count formats a number with thousands separators, such as 12,345.
func (l *Locale) Count(n int64) string {
	digits, negative := strings.CutPrefix(strconv.FormatInt(n, 10), "-")
	if negative {
		return "−" + l.groupDigits(digits)
	}
	return l.groupDigits(digits)
}

func (l *Locale) groupDigits(digits string) string {
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + l.thousandsSeparator + digits[i:]
	}
	return digits
}

// Time formats a time in its own time zone: 12 March 2027, 19:30 UTC.
func (l *Locale) Time(t time.Time) string {
	return l.Text("{day} {month} {year}, {time} {zone}", "day", strconv.Itoa(t.Day()), "month",
		l.Text(t.Month().String()), "year", strconv.Itoa(t.Year()), "time", t.Format("15:04"), "zone",
		l.Text(t.Format("MST")))
}

// Date formats the day and the time of an event, in the venue's local time: Friday, 12 March 2027, 19:30.
func (l *Locale) Date(t time.Time) string {
	return l.Text("{weekday}, {day} {month} {year}, {time}", "weekday", l.Text(t.Weekday().String()), "day",
		strconv.Itoa(t.Day()), "month", l.Text(t.Month().String()), "year", strconv.Itoa(t.Year()), "time",
		t.Format("15:04"))
}

// Start is Date for the start of an event. With dayOnly: Friday, 12 March 2027, time to be announced.
func (l *Locale) Start(t time.Time, dayOnly bool) string {
	if !dayOnly {
		return l.Date(t)
	}
	return l.Text("{weekday}, {day} {month} {year}, time to be announced", "weekday", l.Text(t.Weekday().String()), "day",
		strconv.Itoa(t.Day()), "month", l.Text(t.Month().String()), "year", strconv.Itoa(t.Year()))
}

// Day formats the day of a time, in its own time zone: 12 March 2027.
func (l *Locale) Day(t time.Time) string {
	return l.Text("{day} {month} {year}", "day", strconv.Itoa(t.Day()), "month", l.Text(t.Month().String()), "year",
		strconv.Itoa(t.Year()))
}

// ShortMonth returns the first three letters of the month of a time, in its own time zone: Mar.
func (l *Locale) ShortMonth(t time.Time) string {
	return fmt.Sprintf("%.3s", l.Text(t.Month().String()))
}

// Month formats the month of a time, in its own time zone: March 2027.
func (l *Locale) Month(t time.Time) string {
	return l.Text("{month} {year}", "month", l.Text(t.Month().String()), "year", strconv.Itoa(t.Year()))
}

// TimeOnDay formats a time of day with its day, for sentences that otherwise have only the time: 19:30 on Friday, 12
// March.
func (l *Locale) TimeOnDay(t time.Time) string {
	return l.Text("{time} on {weekday}, {day} {month}", "time", t.Format("15:04"), "weekday",
		l.Text(t.Weekday().String()), "day", strconv.Itoa(t.Day()), "month", l.Text(t.Month().String()))
}

// Locale.Date translates weekday names at run time. They are listed here so that they are extracted into the
// translation catalogues.
var _ = []string{
	Message("Monday"),
	Message("Tuesday"),
	Message("Wednesday"),
	Message("Thursday"),
	Message("Friday"),
	Message("Saturday"),
	Message("Sunday"),
}

// Locale.Time translates the names of months and time zones at run time. They are listed here so that they are
// extracted into the translation catalogues.
var _ = []string{
	Message("January"),
	Message("February"),
	Message("March"),
	Message("April"),
	Message("May"),
	Message("June"),
	Message("July"),
	Message("August"),
	Message("September"),
	Message("October"),
	Message("November"),
	Message("December"),
	Message("CET"),
	Message("CEST"),
}

// Duration formats a duration in words with one or two units: 3 days, 2 hours 5 minutes, 40 seconds.
func (l *Locale) Duration(ms int64) string {
	s := max(0, ms/1000)
	switch {
	case s >= 2*86400:
		return l.Plural(s/86400, "day", "days")
	case s >= 3600 && s/60%60 != 0:
		return l.Plural(s/3600, "hour", "hours") + " " + l.Plural(s/60%60, "minute", "minutes")
	case s >= 3600:
		return l.Plural(s/3600, "hour", "hours")
	case s >= 60:
		return l.Plural(s/60, "minute", "minutes")
	}
	return l.Plural(s, "second", "seconds")
}

// Wait formats a range of waiting times, rounded up to whole minutes.
func (l *Locale) Wait(lowMs, highMs int64) string {
	if highMs <= 0 {
		return l.Text("unknown")
	}
	minutes := func(ms int64) int64 { return (ms + 59_999) / 60_000 }
	from := max(1, minutes(lowMs))
	to := minutes(highMs)
	switch {
	case to <= 1:
		return l.Text("about a minute or less")
	case from == to:
		return l.Text("about {time}", "time", l.Duration(to*60_000))
	case to < 60:
		return l.Text("{from} to {to} minutes", "from", l.Count(from), "to", l.Count(to))
	}
	return l.Text("{from} to {to}", "from", l.Duration(from*60_000), "to", l.Duration(to*60_000))
}
