package eventinfo

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// CalendarType is the media type of a calendar entry.
const CalendarType = "text/calendar; charset=utf-8"

// MailedCalendarType returns the media type of a result of Calendar in a mail, which must name its method (RFC 6047).
func MailedCalendarType(file []byte) string {
	if bytes.Contains(file, []byte("\r\nMETHOD:CANCEL\r\n")) {
		return CalendarType + "; method=CANCEL"
	}
	return CalendarType + "; method=PUBLISH"
}

// durationDefault is the assumed length of an event without an end time.
const durationDefault = 2 * time.Hour

// Calendar returns the event as an iCalendar file (RFC 5545), or nil if it has no start time. The entry links to
// address, the URL of the event or order, and has changedAt as its timestamp. version is the version of spec, which
// lets calendar apps replace an older entry, or remove it if the event is cancelled. An event that lists days has an entry
// for each: see OnDays.
//
// Times are in UTC, so that every calendar shows the right instant without knowing the rules of the venue's time zone.
func Calendar(spec *eventspec.Spec, address string, version uint32, changedAt time.Time, l *locale.Locale) []byte {
	d := &spec.Details
	if !d.Starts.IsSet() {
		return nil
	}
	const layout = "20060102T150405Z"
	at := func(ms int64) string { return time.UnixMilli(ms).UTC().Format(layout) }
	ends := d.Ends.UnixMs
	ends = cmp.Or(ends, d.Starts.UnixMs+durationDefault.Milliseconds())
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
	method := "PUBLISH"
	if spec.Status == eventspec.StatusCancelled {
		method = "CANCEL"
	}
	line("METHOD", method)
	site, _ := url.Parse(address)
	days := spec.Days
	if len(days) == 0 {
		days = []eventspec.Day{{Starts: d.Starts, Ends: eventspec.LocalTime{UnixMs: ends}}}
	}
	for i, day := range days {
		title := Title(spec)
		uidSuffix := ""
		if day.Name != "" { // the name outlasts a postponement
			title += ": " + day.Name
			uidSuffix = "-" + hex.EncodeToString([]byte(day.Name))
		}
		line("BEGIN", "VEVENT")
		text("UID", spec.Name+uidSuffix+"@"+cmp.Or(site.Host, "holdfast"))
		line("DTSTAMP", changedAt.UTC().Format(layout))
		line("SEQUENCE", strconv.FormatUint(uint64(version), 10))
		line("DTSTART", at(day.Starts.UnixMs))
		line("DTEND", at(day.Ends.UnixMs))
		if spec.Status == eventspec.StatusCancelled {
			line("STATUS", "CANCELLED")
		}
		if d.Contact.Mail != "" { // RFC 5546: calendars accept a change only from the entry's organizer
			line("ORGANIZER", "mailto:"+d.Contact.Mail)
		}
		text("SUMMARY", title)
		text("LOCATION", Where(spec))
		if d.Doors.IsSet() && i == 0 {
			text("DESCRIPTION", l.Text("Doors open at {value}", "value", TimeOfDay(d.Doors, spec, l)))
		}
		if site.Host != "" { // omit the URL if no public address is configured, as in tests and demos
			line("URL", address)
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
