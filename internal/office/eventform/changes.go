package eventform

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// This file puts the changes of a plan into the forms' words.

// Wording has the names that a plan's changes lack. Only Locale must be set.
type Wording struct {
	Locale   *locale.Locale
	Promos   map[string]string   // the promo codes that were just typed, by their hashes
	TimeZone string              // of the venue
	Dates    map[string]string   // what to call each date and season of a show, by its name
	Zones    map[string]string   // the time zone of each date that has its own, by the date's name
	NewDates map[string]string   // what to say about each date or season that is added, by its name
	Account  func(string) string // what to call a payment account, by its id; may be nil
}

const notSet = "–"

// Changes returns the rows of a table of changes: each with the label of its setting as its Field, and with values as the
// forms show them. Several changes can become one row, which has no Before and says what happened in After.
func (w Wording) Changes(all []organizer.Difference) (rows []organizer.Difference) {
	names := map[string]organizer.Difference{} // by the path of an entry that comes or goes
	for _, c := range all {
		isRename := c.Before != "" && c.After != ""
		if entry := entryOf(c.Field); entry != "" && c.Field == entry+identityOf(entry) && !isRename {
			names[entry] = c
		}
	}
	listed := map[organizer.Difference]bool{}
	for _, c := range all {
		row := w.row(c, names)
		if !listed[row] {
			listed[row] = true
			rows = append(rows, row)
		}
	}
	return rows
}

// identityOf returns the end of the path of the field by which an entry is known.
func identityOf(entry string) string {
	if strings.HasPrefix(entry, promosKey+"[") {
		return ".hash"
	}
	return ".name"
}

const promosKey = "checkout.promos"

// entryOf returns the path of the innermost entry of a list that a path leads through, or "".
func entryOf(path string) string { return path[:strings.LastIndex(path, "].")+1] }

// movedTime matches how a plan writes a local time that stays, but means another instant.
var movedTime = regexp.MustCompile(` in \S* = \S+$`)

func (w Wording) row(c organizer.Difference, names map[string]organizer.Difference) organizer.Difference {
	l := w.Locale
	for entry := entryOf(c.Field); entry != ""; entry = entryOf(entry) {
		if names[entry].Before != "" {
			return organizer.Difference{Field: w.setting(entry).label, After: removalOf(entry, l)}
		}
	}
	if date, rest, isDate := cutDate(c.Field); isDate {
		if rest == "" {
			return organizer.Difference{Field: w.setting(c.Field).label, After: cmp.Or(w.NewDates[date], fateOfDate(c.After, l))}
		}
		w.TimeZone = cmp.Or(w.Zones[date], w.TimeZone)
	}
	entry := entryOf(c.Field)
	name, isAdded := names[entry]
	x := w.setting(c.Field)
	switch {
	case c == name, x.summarized && isAdded:
		return organizer.Difference{Field: w.setting(entry).label, After: l.Text("Added")}
	case x.summarized:
		return organizer.Difference{Field: x.label, After: l.Text("Changed")}
	case (x.kind == dateTime || x.kind == saleTime) && movedTime.MatchString(c.After):
		return organizer.Difference{Field: l.Text("Times not listed"),
			After: l.Text("The same on the venue's clock, but earlier or later elsewhere")}
	case isAdded:
		return organizer.Difference{Field: x.label, Before: notSet, After: excerpt(w.value(x, c.After), "")}
	}
	before := w.value(x, c.Before)
	after := w.value(x, c.After)
	if before == after { // such as another invited address
		return organizer.Difference{Field: x.label, After: l.Text("Changed")}
	}
	return organizer.Difference{Field: x.label, Before: excerpt(before, after), After: excerpt(after, before)}
}

// fateOfDate translates what a plan says about a date as a whole.
func fateOfDate(change string, l *locale.Locale) string {
	if change == "deleted" {
		return l.Text("Removed")
	}
	return l.Text("New")
}

// removalOf says what has become of an entry whose name is gone. Only an id tells a removal from a new name.
func removalOf(entry string, l *locale.Locale) string {
	list, _, _ := strings.Cut(entry, "[")
	if entryOf(entry) == "" && (slices.Contains(allListsWithIDs, list) || list == promosKey) {
		return l.Text("Removed")
	}
	return l.Text("Removed or renamed")
}

// cutDate splits a path that begins with a date or a season into its name and the rest.
func cutDate(path string) (name, rest string, isDate bool) {
	list, inside, _ := strings.Cut(path, "[")
	if list != "dates" && list != seasonsKey {
		return "", "", false
	}
	return strings.Cut(inside, "]")
}

// setting returns the field at a path, with a label that has the words for its date, season or promo code.
func (w Wording) setting(path string) field {
	list, inside, _ := strings.Cut(path, "[")
	name, rest, isEntry := strings.Cut(inside, "]")
	if isEntry && (list == "dates" || list == seasonsKey) {
		path = rowName(list, cmp.Or(w.Dates[name], name)) + rest
	} else if isEntry && list == promosKey {
		path = rowName(list, cmp.Or(w.Promos[name], hiddenCode(name, w.Locale))) + rest
	}
	return settingIn("", path, w.Locale)
}

// value returns the words for a field's value in the event file. It keeps a value that it does not know.
func (w Wording) value(x field, value string) string {
	l := w.Locale
	if text, ok := optionText(x, value, l); ok {
		return text
	}
	switch {
	case x.kind == tick && value == "true":
		return l.Text("Yes")
	case x.kind == tick:
		return l.Text("No")
	case value == "":
		return notSet
	case x.key == accountKey && w.Account != nil:
		return w.Account(value)
	case x.key == methodsKey:
		methods := strings.Split(value, ", ")
		for i, method := range methods {
			methods[i] = MethodName(method, l)
		}
		return strings.Join(methods, ", ")
	case x.kind == price:
		return decimalIn(l, value)
	case x.kind == percent:
		return decimalIn(l, value) + " %"
	case x.kind == audience:
		return l.Plural(int64(strings.Count(value, ",")+1), "invited email address", "invited email addresses")
	case x.kind == minutes, x.kind == hours:
		return periodInWords(value, l)
	case x.kind == dateTime, x.kind == saleTime:
		if text, isRelative := distanceInWords(value, l); isRelative {
			return text
		}
		if t, err := time.Parse(inputTimeLayout, dateTime.show(value, w.TimeZone)); err == nil {
			return l.Date(t)
		}
		if day, err := time.Parse(time.DateOnly, value); err == nil {
			return l.Start(day, true)
		}
	}
	return value
}

func optionText(x field, value string, l *locale.Locale) (string, bool) {
	isMissing := value == "" && x.standIn != "" // then the empty option is a prompt, not a default
	if x.options == nil || isMissing {
		return "", false
	}
	all := x.options(&Form{l: l})
	i := slices.IndexFunc(all, func(o Option) bool { return o.Value == value })
	if i < 0 {
		return "", false
	}
	return all[i].Text, true
}

// periodInWords writes a time span in the largest unit that needs no rounding.
func periodInWords(value string, l *locale.Locale) string {
	period, err := eventfile.Period(value).Milliseconds()
	ms := int64(period)
	switch {
	case err != nil:
		return value
	case ms%hourMs == 0 && ms > 0:
		return l.Plural(ms/hourMs, "hour", "hours")
	case ms%60_000 == 0:
		return l.Plural(ms/60_000, "minute", "minutes")
	case ms%1000 == 0:
		return l.Plural(ms/1000, "second", "seconds")
	}
	return l.Count(ms) + " ms"
}

// excerpt shortens a long text to the part in which it begins to differ from another.
func excerpt(text, other string) string {
	const (
		charactersMax = 160
		context       = 40 // characters before the first difference
	)
	characters := []rune(text)
	others := []rune(other)
	same := 0
	for same < min(len(characters), len(others)) && characters[same] == others[same] {
		same++
	}
	if same > charactersMax-context {
		characters = append([]rune("…"), characters[same-context:]...)
	}
	if len(characters) > charactersMax {
		return string(characters[:charactersMax]) + "…"
	}
	return string(characters)
}

// TypedPromos returns the form's new promo codes by their hashes, for Wording.Promos.
func (f *Form) TypedPromos() map[string]string {
	codes := map[string]string{}
	for _, id := range f.rows[promosKey] {
		if code := f.typed[rowName(promosKey, id)+".code"]; code != "" {
			codes[eventspec.PromoOf(code).String()] = code
		}
	}
	return codes
}
