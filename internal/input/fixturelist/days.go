package fixturelist

// This file finds days and times of day in a text, and works out what a day without a year or an order means.

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/internal/input/spreadsheet"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

const (
	clockLayout = "15:04"

	monthName = `(?:jan(?:uary?)?|jän(?:ner)?|feb(?:ruary?)?|mar(?:ch)?|märz?|mrz|apr(?:il)?|ma[iy]|jun[ei]?|jul[iy]?|aug(?:ust)?|` +
		`sep(?:t|tember)?|o[ck]t(?:ober)?|nov(?:ember)?|de[cz](?:ember)?)\b`
	dayNumber = `\b\d\d?(?:st|nd|rd|th)?`
	// beforeYear has a tab, because a comma may have been taken for the end of a cell.
	beforeYear = `[-., \t/]+`
)

// dayForms are the ways to write a day. Those with a year come first, because each contains one without.
var dayForms = []struct {
	pattern *regexp.Regexp
	hasYear bool
}{
	{regexp.MustCompile(`(?i)\b\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)? ?(?:z\b|utc\b|[+-]\d\d:?(?:00|30|45)\b)`), true},
	{regexp.MustCompile(`\b\d{4}[-/.]\d\d?[-/.]\d\d?(?:T|\b)`), true},
	{regexp.MustCompile(`\b\d\d?(?:\. ?|[-/])\d\d?(?:\. ?|[-/])\d{4}\b`), true},
	{regexp.MustCompile(`(?i)` + dayNumber + `[-. /]*` + monthName + beforeYear + `20\d\d\b`), true},
	{regexp.MustCompile(`(?i)\b` + monthName + `\.? ` + dayNumber + beforeYear + `20\d\d\b`), true},
	{regexp.MustCompile(`\b\d\d?(?:\.\d\d?\.|/\d\d?/|-\d\d?-)\d\d\b`), true},
	{regexp.MustCompile(`(?i)` + dayNumber + `[-. /]*` + monthName + `(?:[-/]\d\d\b|\.? [2-6]\d(?:\t|$))`), true},
	{regexp.MustCompile(`(?i)` + dayNumber + `[-. ]*` + monthName + `\.?`), false},
	{regexp.MustCompile(`(?i)\b` + monthName + `\.? ` + dayNumber + `\b`), false},
	{regexp.MustCompile(`\b\d\d?\.\d\d?\.|\b\d\d?/\d\d?\b`), false},
	{regexp.MustCompile(`(?:^|\t)[45]\d{4}(?:[.,]\d+)?(?:\t|$)`), true}, // a spreadsheet's count of days
}

// dayText is a day as it is written.
type dayText struct {
	text    string
	hasYear bool
	weekday string // may be empty
}

// isTimeRange matches what would otherwise be a time with an offset, such as 19:30-22:00.
var isTimeRange = regexp.MustCompile(` \d\d:\d\d ?-(?:1[3-9]|2\d):?\d\d$`)

// cutDay returns the first day in a text, and the text with a tab in its place. The day's text is empty if there is none.
func cutDay(text string) (day dayText, rest string) {
	for _, form := range dayForms {
		at := form.pattern.FindStringIndex(text)
		if at == nil || isTimeRange.MatchString(text[at[0]:at[1]]) {
			continue
		}
		found := strings.TrimSuffix(strings.Join(strings.Fields(text[at[0]:at[1]]), " "), "T")
		return dayText{text: found, hasYear: form.hasYear}, text[:at[0]] + "\t" + text[at[1]:]
	}
	return dayText{}, text
}

var (
	monthHeading = regexp.MustCompile(`(?i)^` + monthName + `\.?(?: 20\d\d)?$`)
	// gluedMonth matches the 12Sep of 12Sep2031.
	gluedMonth = regexp.MustCompile(`(?i)(\d)(` + monthName + `)`)
)

// parse returns what a day means in one order. year is for a text without one.
func (d dayText) parse(order spreadsheet.DateOrder, year int) (spreadsheet.Time, error) {
	text := gluedMonth.ReplaceAllString(d.text, "$1 $2")
	if !d.hasYear {
		text = fmt.Sprint(text, " ", year)
	}
	return spreadsheet.ParseTime(text, order)
}

// weekdays has the names in English and German, from Sunday.
var weekdays = [7][]string{{"sunday", "sonntag"}, {"monday", "montag"}, {"tuesday", "dienstag"}, {"wednesday", "mittwoch"},
	{"thursday", "donnerstag"}, {"friday", "freitag"}, {"saturday", "samstag", "sonnabend"}}

// weekdayOf returns the weekday whose name a text is or abbreviates.
func weekdayOf(text string) (_ time.Weekday, ok bool) {
	text = strings.ToLower(strings.Trim(text, "()., "))
	at := slices.IndexFunc(weekdays[:], func(names []string) bool {
		return len(text) >= 2 && slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, text) })
	})
	return time.Weekday(at), at >= 0
}

func dayAt(t time.Time, zone string) time.Time {
	year, month, day := timezone.In(t.UnixMilli(), zone).Date()
	return time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
}

// resolveDays gives each entry its day.
func (r *reader) resolveDays() {
	order := r.orderOfList()
	from := r.today // a day without a year is the first such day from here
	if len(r.Past) > 0 {
		if first, err := time.Parse(time.DateOnly, slices.Min(r.Past)); err == nil && first.After(r.today.AddDate(0, -10, 0)) {
			from = first.AddDate(0, 0, -unorderedDaysMax)
		}
	}
	hasNoted := false
	for i := range r.entries {
		e := &r.entries[i]
		if !e.monthBefore.IsZero() {
			from = e.monthBefore
		}
		t, err := e.days.resolve(order, from)
		if err != nil {
			r.fail(e.line, err)
			continue
		}
		if t.HasZone {
			t.Time = timezone.In(t.UnixMilli(), r.Zone)
		}
		e.day = time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, time.UTC)
		if t.HasClock && e.clock == "" {
			e.clock = unlessMidnight(t.Format(clockLayout))
		}
		if !e.days.hasYear && !hasNoted {
			r.note("line %d has no year, and is read as %s: check the years", e.line, e.day.Format("2 January 2006"))
			hasNoted = true
		}
		from = e.day.AddDate(0, 0, -unorderedDaysMax)
	}
}

// unorderedDaysMax is how much earlier than the line above it a day without a year may be, and still be in the same year.
const unorderedDaysMax = 60

// orderOfList returns the order that was chosen, or else the one that days such as 14/03 show, if they all agree.
func (r *reader) orderOfList() spreadsheet.DateOrder {
	const leapYear = 2028
	if r.Order != spreadsheet.UnknownOrder {
		return r.Order
	}
	var isDayFirst, isMonthFirst bool
	for _, e := range r.entries {
		parts := numericDay.FindStringSubmatch(e.days.text)
		if _, err := e.days.parse(spreadsheet.UnknownOrder, leapYear); parts != nil && err == nil {
			first, _ := strconv.Atoi(parts[1]) // the pattern has only digits
			second, _ := strconv.Atoi(parts[2])
			isDayFirst = isDayFirst || first > 12
			isMonthFirst = isMonthFirst || second > 12
		}
	}
	switch {
	case isDayFirst == isMonthFirst:
		return spreadsheet.UnknownOrder
	case isDayFirst:
		return spreadsheet.DayFirst
	}
	return spreadsheet.MonthFirst
}

var numericDay = regexp.MustCompile(`^(\d\d?)[-/](\d\d?)\b`)

// ErrAmbiguousDay is in the chain of the error for a day that needs Options.Order.
var ErrAmbiguousDay = errors.New("choose whether the day or the month comes first")

// resolve returns the one day that the text, its weekday and the order can mean.
func (d dayText) resolve(order spreadsheet.DateOrder, from time.Time) (spreadsheet.Time, error) {
	orders := []spreadsheet.DateOrder{order}
	if order == spreadsheet.UnknownOrder {
		orders = []spreadsheet.DateOrder{spreadsheet.DayFirst, spreadsheet.MonthFirst}
	}
	weekday, hasWeekday := weekdayOf(d.weekday)
	var possible, fitting []spreadsheet.Time
	for _, order := range orders {
		days := d.candidates(order, from)
		if len(days) == 0 || len(possible) > 0 && possible[0].Equal(days[0].Time) {
			continue
		}
		possible = append(possible, days[0])
		if at := slices.IndexFunc(days, func(t spreadsheet.Time) bool { return !hasWeekday || t.Weekday() == weekday }); at >= 0 {
			fitting = append(fitting, days[at])
		}
	}
	const layout = "2 January"
	switch {
	case len(possible) == 0:
		return spreadsheet.Time{}, fmt.Errorf("there is no such day as %.40q", d.text)
	case len(fitting) == 0:
		return spreadsheet.Time{}, fmt.Errorf("%s is a %s, not a %s: correct the date or the weekday",
			possible[0].Format(layout+" 2006"), possible[0].Weekday(), weekday)
	case len(fitting) > 1 || len(possible) > 1 && !d.hasYear: // some year has every weekday
		return spreadsheet.Time{}, fmt.Errorf("%.40q can mean %s or %s: %w", d.text, possible[0].Format(layout),
			possible[1].Format(layout), ErrAmbiguousDay)
	}
	return fitting[0], nil
}

// candidates returns what a text can mean in one order, the likeliest first. Without a year, that is the next such day, and then
// the same a year later and a year earlier.
func (d dayText) candidates(order spreadsheet.DateOrder, from time.Time) (days []spreadsheet.Time) {
	years := []int{from.Year()}
	if !d.hasYear {
		next := from.Year()
		if t, err := d.parse(order, next); err != nil || t.Before(from) {
			next++
		}
		years = []int{next, next + 1, next - 1}
	}
	for _, year := range years {
		if t, err := d.parse(order, year); err == nil {
			days = append(days, t)
		}
	}
	return days
}

const (
	timeOfDay = `(\d\d?)(?:(?:[:.h](\d\d)(?::\d\d(?:\.\d+)?)?)(?: ?([ap])\.?m\b\.?| ?uhr\b| ?h\b)?| ?([ap])\.?m\b\.?| ?uhr\b|h\b)`
	zoneName  = `(?: \(?([ecmp][sd]?t|ces?t|mes?z|gmt|bst|utc)\b\)?)?`
)

// clockForm matches a time of day with the words around it, and the end if it is a range.
var clockForm = regexp.MustCompile(`(?i)(?:\b(?:at|um|ab) |@ ?)?\b` + timeOfDay + `(?: ?[-–] ?\d\d?[:.]\d\d(?: ?(?:[ap]m|uhr)\b)?)?` + zoneName)

// cutClock returns the first time of day in a text, and the text with a tab in its place.
func (r *reader) cutClock(text string) (clock, rest string, isFound bool, _ error) {
	match := clockForm.FindStringSubmatch(text)
	if match == nil {
		return "", text, false, nil
	}
	rest = strings.Replace(text, match[0], "\t", 1)
	hour, _ := strconv.Atoi(match[1]) // the pattern has only digits
	minute, _ := strconv.Atoi(match[2])
	half := strings.ToLower(match[3] + match[4])
	r.hasZones = r.hasZones || match[5] != ""
	const firstPlainMorningHour = 9
	switch {
	case hour > 23 || minute > 59 || half != "" && (hour < 1 || hour > 12):
		return "", rest, true, fmt.Errorf("there is no such time as %.40q", match[0])
	case half == "p":
		hour = hour%12 + 12
	case half == "a":
		hour %= 12
	case len(match[1]) == 1 && hour > 0 && hour < firstPlainMorningHour:
		return "", rest, true, fmt.Errorf("%.40q can be in the morning or later: write %02d:%02d or %d:%02[3]d",
			match[0], hour, minute, hour+12)
	}
	return unlessMidnight(fmt.Sprintf("%02d:%02d", hour, minute)), rest, true, nil
}

// unlessMidnight returns "" for the time that spreadsheets and leagues give to a day without one.
func unlessMidnight(clock string) string {
	if clock == "00:00" {
		return ""
	}
	return clock
}

var (
	// noTime matches what lists say instead of a time.
	noTime = regexp.MustCompile(`(?i)^(?:(?:time )?t\.?b\.?[acd]\.?|to be (?:announced|confirmed|determined)|(?:noch )?offen|folgt|` +
		`n\.? ?n\.?|n/a|[-–—?:. ]*)$`)
	// fractionOfDay is a time in a spreadsheet's cell that has lost its format.
	fractionOfDay = regexp.MustCompile(`^0[.,](\d+)$`)
	wholeHour     = regexp.MustCompile(`^(?:1\d|2[0-3])$`)
)

// clockOf reads a cell that has a time of day and nothing else, apart from a day.
func (r *reader) clockOf(cell string) (string, error) {
	if match := fractionOfDay.FindStringSubmatch(cell); match != nil {
		fraction, _ := strconv.ParseFloat("0."+match[1], 64) // the pattern has only digits
		sinceMidnight := time.Duration(fraction * float64(24*time.Hour)).Round(time.Minute)
		return unlessMidnight(time.Time{}.Add(sinceMidnight).Format(clockLayout)), nil
	}
	if wholeHour.MatchString(cell) {
		return cell + ":00", nil
	}
	if day, rest := cutDay(cell); day.hasYear {
		cell = rest
	}
	clock, rest, _, err := r.cutClock(cell)
	if err == nil && !noTime.MatchString(strings.TrimSpace(rest)) {
		err = fmt.Errorf("%.40q is not a time such as 19:30 or 7:30 PM: leave it empty if it is not known yet", cell)
	}
	return clock, err
}
