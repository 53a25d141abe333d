package eventinfo

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// CalendarType is the media type of a calendar entry.
const CalendarType = "text/calendar; charset=utf-8"

// EmailedCalendarType returns the media type of a result of Calendar in an email, which must name its method (RFC 6047).
func EmailedCalendarType(file []byte) string {
	if bytes.Contains(file, []byte("\r\nMETHOD:CANCEL\r\n")) {
		return CalendarType + "; method=CANCEL"
	}
	return CalendarType + "; method=PUBLISH"
}

// durationDefault is the assumed length of an event without an end time.
const durationDefault = 2 * time.Hour

// A CalendarEntry is an event, or one day of a festival, in a calendar. It is never modified.
type CalendarEntry struct {
	spec      *eventspec.Spec
	day       eventspec.Day // without a name for an event that lists no days
	Withdrawn bool          // calendars should remove the entry, or show it as cancelled
}

// CalendarEntries returns the entries of an event, or none if it has no start time. An event that lists days has one for
// each: see OnDays. Those of a cancelled event are withdrawn. A season has none: see GameEntries.
func CalendarEntries(spec *eventspec.Spec) (entries []CalendarEntry) {
	days := spec.Days
	if d := &spec.Details; len(days) == 0 && d.Starts.IsSet() && !spec.IsSeason() {
		ends := cmp.Or(d.Ends.UnixMs, d.Starts.UnixMs+durationDefault.Milliseconds())
		days = []eventspec.Day{{Starts: d.Starts, Ends: eventspec.LocalTime{UnixMs: ends}}}
	}
	for _, day := range days {
		entries = append(entries, CalendarEntry{spec, day, spec.Status == eventspec.StatusCancelled})
	}
	return entries
}

// CalledOffEntries returns withdrawn entries for the days that the event has lost during its sale.
func CalledOffEntries(spec *eventspec.Spec) (entries []CalendarEntry) {
	for _, day := range spec.CalledOff {
		entries = append(entries, CalendarEntry{spec, day, true})
	}
	return entries
}

// UID returns what calendars know the entry by, without the site's host. It outlasts a postponement and a new name.
func (e CalendarEntry) UID() string {
	if e.day.Name == "" {
		return e.spec.Name
	}
	return e.spec.Name + "-" + hex.EncodeToString([]byte(e.day.Identity()))
}

// sequenceEpoch is the time from which SEQUENCE counts seconds. That fits the 31 bits of RFC 5545 until 2093.
var sequenceEpoch = time.Date(2025, time.January, 1, 0, 0, 0, 0, time.UTC)

// Calendar returns entries as an iCalendar file (RFC 5545), or nil if there are none. Of entries with one UID, the first
// counts. Each links to its event's page on site, which may be empty. The entries must be true at the time now: calendars
// let a later file replace an earlier one (RFC 5546).
//
// Times are in UTC, so that every calendar shows the right instant without knowing the rules of the venue's time zone.
func Calendar(entries []CalendarEntry, site string, now time.Time, l *locale.Locale) []byte {
	if len(entries) == 0 {
		return nil
	}
	at := func(ms int64) string { return time.UnixMilli(ms).UTC().Format("20060102T150405Z") }
	var b strings.Builder
	line := func(name, value string) { writeFolded(&b, name+":"+value) }
	text := func(name, value string) {
		if value != "" {
			line(name, strings.NewReplacer(`\`, `\\`, ";", `\;`, ",", `\,`, "\n", `\n`).Replace(value))
		}
	}
	line("BEGIN", "VCALENDAR")
	line("VERSION", "2.0")
	line("PRODID", "-//holdfast//tickets//EN")
	if slices.ContainsFunc(entries, func(e CalendarEntry) bool { return !e.Withdrawn }) {
		line("METHOD", "PUBLISH")
	} else {
		line("METHOD", "CANCEL")
	}
	host := "holdfast"
	if u, err := url.Parse(site); err == nil && u.Host != "" {
		host = u.Host
	}
	for i, e := range entries {
		if slices.ContainsFunc(entries[:i], func(earlier CalendarEntry) bool { return earlier.UID() == e.UID() }) {
			continue
		}
		d := &e.spec.Details
		line("BEGIN", "VEVENT")
		text("UID", e.UID()+"@"+host)
		line("DTSTAMP", at(now.UnixMilli()))
		sequence := max(now.Unix()-sequenceEpoch.Unix(), 0)
		if e.Withdrawn { // it must replace an entry that was written in the same second
			sequence++
		}
		line("SEQUENCE", strconv.FormatInt(sequence, 10))
		if e.day.Starts.DayOnly { // without an end, the entry lasts for that day
			line("DTSTART;VALUE=DATE", strings.ReplaceAll(e.day.Starts.Day(), "-", ""))
			text("DESCRIPTION", Start(e.day.Starts, e.spec.TimeZone.Name, l))
		} else {
			line("DTSTART", at(e.day.Starts.UnixMs))
			line("DTEND", at(e.day.Ends.UnixMs))
		}
		if e.Withdrawn {
			line("STATUS", "CANCELLED")
		}
		if d.Contact.Email != "" { // RFC 5546: calendars accept a change only from the entry's organizer
			line("ORGANIZER", "mailto:"+d.Contact.Email)
		}
		text("SUMMARY", strings.TrimSuffix(e.spec.FullTitle()+": "+e.day.Name, ": "))
		text("LOCATION", Where(e.spec))
		if d.Doors.IsSet() && !e.day.Starts.DayOnly && e.day.Starts.UnixMs == d.Starts.UnixMs {
			text("DESCRIPTION", l.Text("Doors open at {value}", "value", TimeOfDay(d.Doors, e.spec, l)))
		}
		if site != "" { // people share entries, so it is not the link to an order
			line("URL", site+"/e/"+url.PathEscape(e.spec.Name))
		}
		line("END", "VEVENT")
	}
	line("END", "VCALENDAR")
	return []byte(b.String())
}

// writeFolded folds a line as iCalendar requires: into parts of at most 75 bytes, each continuation starting with a
// space.
func writeFolded(b *strings.Builder, line string) {
	for limit := 75; len(line) > limit; limit = 74 {
		n := limit
		for !utf8.RuneStart(line[n]) {
			n--
		}
		b.WriteString(line[:n] + "\r\n ")
		line = line[n:]
	}
	b.WriteString(line + "\r\n")
}
