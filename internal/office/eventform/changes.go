package eventform

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// This file puts the changes of a plan into the forms' words.

// Wording has the names that a plan's changes lack. Its zero value works.
type Wording struct {
	TimeZone string              // of the venue
	Dates    map[string]string   // what to call each date and season of a show, by its name
	Zones    map[string]string   // the time zone of each date that has its own, by the date's name
	NewDates map[string]string   // what to say about each date that is added, by its name
	Account  func(string) string // what to call a payment account, by its id; may be nil
}

const notSet = "–"

// Changes returns the rows of a table of changes: each with the label of its setting as its Field, and with values as the
// forms show them. Several changes can become one row, which has no Before and says what happened in After.
func (w Wording) Changes(all []organizer.Difference) (rows []organizer.Difference) {
	names := map[string]organizer.Difference{} // by the path of an entry that comes or goes
	for _, c := range all {
		isRename := c.Before != "" && c.After != ""
		if entry := entryOf(c.Field); entry != "" && c.Field == entry+".name" && !isRename {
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

// entryOf returns the path of the innermost entry of a list that a path leads through, or "".
func entryOf(path string) string { return path[:strings.LastIndex(path, "].")+1] }

// movedTime matches how a plan writes a local time that stays, but means another instant.
var movedTime = regexp.MustCompile(` in \S* = \S+$`)

func (w Wording) row(c organizer.Difference, names map[string]organizer.Difference) organizer.Difference {
	for entry := entryOf(c.Field); entry != ""; entry = entryOf(entry) {
		if names[entry].Before != "" {
			return organizer.Difference{Field: Label(w.nameDate(entry)), After: removalOf(entry)}
		}
	}
	if date, rest, isDate := cutDate(c.Field); isDate {
		if rest == "" && w.NewDates[date] != "" {
			return organizer.Difference{Field: Label(w.nameDate(c.Field)), After: w.NewDates[date]}
		}
		w.TimeZone = cmp.Or(w.Zones[date], w.TimeZone)
	}
	entry := entryOf(c.Field)
	name, isAdded := names[entry]
	x := settingAt(w.nameDate(c.Field))
	switch {
	case c == name, x.summarized && isAdded:
		return organizer.Difference{Field: Label(w.nameDate(entry)), After: "Added"}
	case x.summarized:
		return organizer.Difference{Field: x.label, After: "Changed"}
	case (x.kind == dateTime || x.kind == saleTime) && movedTime.MatchString(c.After):
		return organizer.Difference{Field: "Times not listed", After: "The same on the venue's clock, but earlier or later elsewhere"}
	case isAdded:
		return organizer.Difference{Field: x.label, Before: notSet, After: w.value(x, c.After)}
	}
	before := w.value(x, c.Before)
	after := w.value(x, c.After)
	if before == after { // such as another invited address
		return organizer.Difference{Field: x.label, After: "Changed"}
	}
	return organizer.Difference{Field: x.label, Before: before, After: after}
}

// removalOf says what has become of an entry whose name is gone. Only an id tells a removal from a new name.
func removalOf(entry string) string {
	list, _, _ := strings.Cut(entry, "[")
	if entryOf(entry) == "" && slices.Contains(listsWithIDs, list) {
		return "Removed"
	}
	return "Removed or renamed"
}

// cutDate splits a path that begins with a date into that date's name and the rest.
func cutDate(path string) (name, rest string, isDate bool) {
	inside, isDate := strings.CutPrefix(path, "dates[")
	if !isDate {
		return "", "", false
	}
	return strings.Cut(inside, "]")
}

// nameDate replaces the name of the date or season with which a path begins, if it does.
func (w Wording) nameDate(path string) string {
	for _, list := range []string{"dates", seasonsKey} {
		if inside, found := strings.CutPrefix(path, list+"["); found {
			name, rest, _ := strings.Cut(inside, "]")
			return rowName(list, cmp.Or(w.Dates[name], name)) + rest
		}
	}
	return path
}

// value returns the words for a field's value in the event file. It keeps a value that it does not know.
func (w Wording) value(x field, value string) string {
	if text, ok := optionText(x, value); ok {
		return text
	}
	switch {
	case x.kind == tick && value == "true":
		return "Yes"
	case x.kind == tick:
		return "No"
	case value == "":
		return notSet
	case x.key == accountKey && w.Account != nil:
		return w.Account(value)
	case x.kind == percent:
		return value + " %"
	case x.kind == audience:
		return plural(strings.Count(value, ",")+1, "invited email address", "invited email addresses")
	case x.kind == minutes, x.kind == hours:
		return periodInWords(value)
	case x.kind == dateTime, x.kind == saleTime:
		if text, isRelative := distanceInWords(value); isRelative {
			return text
		}
		if t, err := time.Parse(inputTimeLayout, dateTime.show(value, w.TimeZone)); err == nil {
			return locale.English.Date(t)
		}
		if day, err := time.Parse(time.DateOnly, value); err == nil {
			return locale.English.Start(day, true)
		}
	}
	return value
}

func optionText(x field, value string) (string, bool) {
	isMissing := value == "" && x.standIn != "" // then the empty option is a prompt, not a default
	if x.options == nil || isMissing {
		return "", false
	}
	all := x.options(&Form{})
	i := slices.IndexFunc(all, func(o Option) bool { return o.Value == value })
	if i < 0 {
		return "", false
	}
	return all[i].Text, true
}

// periodInWords writes a time span in the largest unit that needs no rounding.
func periodInWords(value string) string {
	ms, err := eventfile.Period(value).Milliseconds()
	switch {
	case err != nil:
		return value
	case ms%hourMs == 0 && ms > 0:
		return plural(int(ms/hourMs), "hour", "hours")
	case ms%60_000 == 0:
		return plural(int(ms/60_000), "minute", "minutes")
	}
	return plural(float64(ms)/1000, "second", "seconds")
}

func plural[N int | float64](n N, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprint(n, " ", many)
}
