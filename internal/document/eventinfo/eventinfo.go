// Package eventinfo describes an event to buyers: when and where it takes place, as text, as a calendar entry, and as
// structured data for search engines.
package eventinfo

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// Title returns the title of an event, or its name if it has none.
func Title(spec *eventspec.Spec) string { return cmp.Or(spec.Title, spec.Name) }

// VenueTime returns t in the venue's time zone. If the organizer entered a local time (t.Local), that is used instead
// of t.UnixMs, because it stays correct when the zone's daylight saving rules change.
func VenueTime(t eventspec.LocalTime, zone string) time.Time {
	at := timezone.In(t.UnixMs, zone)
	for _, form := range []string{"2006-01-02 15:04", "2006-01-02 15:04:05"} {
		if wall, err := time.ParseInLocation(form, t.Local, at.Location()); err == nil {
			return wall
		}
	}
	return at
}

// When formats the event's start, such as "Friday, 12 March 2027, 19:30", and its end too if that is on a later day. It
// returns "" if no start is set. Of a season it names the first day.
func When(spec *eventspec.Spec, l *locale.Locale) string {
	d := &spec.Details
	if !d.Starts.IsSet() {
		return ""
	}
	if spec.IsSeason() {
		return l.Text("Season from {day}", "day", l.Day(VenueTime(d.Starts, spec.TimeZone.Name)))
	}
	text := Start(d.Starts, spec.TimeZone.Name, l)
	if d.Ends.IsSet() && isOtherDay(d.Ends, spec) {
		text += " – " + l.Date(VenueTime(d.Ends, spec.TimeZone.Name))
	}
	return text
}

// Start formats a start in a time zone, such as "Friday, 12 March 2027, 19:30". It returns "" if t is not set.
func Start(t eventspec.LocalTime, zone string, l *locale.Locale) string {
	if !t.IsSet() {
		return ""
	}
	return l.Start(VenueTime(t, zone), t.DayOnly)
}

// ShortStart formats a start for the organizers' lists, with a layout for its day: "Fri 12 Mar 2027, 19:30".
func ShortStart(t time.Time, dayOnly bool, dayLayout string) string {
	if dayOnly {
		return t.Format(dayLayout) + ", time to be announced"
	}
	return t.Format(dayLayout + ", 15:04")
}

// isOtherDay reports whether t needs a date beside the event's start. The night after the start needs none.
func isOtherDay(t eventspec.LocalTime, spec *eventspec.Spec) bool {
	starts := VenueTime(spec.Details.Starts, spec.TimeZone.Name)
	at := VenueTime(t, spec.TimeZone.Name)
	year, month, day := starts.Date()
	return at.Before(time.Date(year, month, day, 0, 0, 0, 0, starts.Location())) ||
		at.After(time.Date(year, month, day+1, eventspec.NightEndsHour, 0, 0, 0, starts.Location())) ||
		!at.Before(starts.AddDate(0, 0, 1)) && !spec.Details.Starts.DayOnly
}

// TimeOfDay formats t as the time of day at the venue, such as "19:30", or "19:30 on Thursday, 11 March" if the event
// starts on another day. It returns "" if t is not set.
func TimeOfDay(t eventspec.LocalTime, spec *eventspec.Spec, l *locale.Locale) string {
	if !t.IsSet() {
		return ""
	}
	at := VenueTime(t, spec.TimeZone.Name)
	if isOtherDay(t, spec) {
		return l.TimeOnDay(at)
	}
	return at.Format("15:04")
}

// Where returns the venue with its address; empty if none is set.
func Where(spec *eventspec.Spec) string { return Place(spec.Details.Venue) }

// Place returns a venue with its address, and its city unless the address has that.
func Place(v eventspec.Venue) string { return joinNames(v.Name, PostalAddress(v)) }

// PostalAddress returns a venue's address, with its city.
func PostalAddress(v eventspec.Venue) string {
	if strings.Contains(v.Address, v.City) {
		return v.Address
	}
	return joinNames(v.Address, v.City)
}

// CityAndVenue returns the short name of the event's venue, such as "Leeds, City Hall".
func CityAndVenue(spec *eventspec.Spec) string { return spec.Details.Venue.ShortName() }

// WhenAndWhere names a date of a show, such as "Friday, 12 March 2027, 19:30 · Leeds, City Hall".
func WhenAndWhere(spec *eventspec.Spec, l *locale.Locale) string {
	return strings.Trim(When(spec, l)+" · "+CityAndVenue(spec), " ·")
}

// TitleAndWhen tells a date from the others of its show: it is When, after the date's own title if it has one.
func TitleAndWhen(spec *eventspec.Spec, l *locale.Locale) string {
	return strings.Trim(spec.OwnTitle()+" · "+When(spec, l), " ·")
}

// DateLabel is WhenAndWhere, after the date's own title if it has one.
func DateLabel(spec *eventspec.Spec, l *locale.Locale) string {
	return strings.Trim(spec.OwnTitle()+" · "+WhenAndWhere(spec, l), " ·")
}

// SamePlace reports whether two dates are in one city or, if one names no city, at one venue.
func SamePlace(a, b *eventspec.Spec) bool {
	x := a.Details.Venue
	y := b.Details.Venue
	if x.City != "" && y.City != "" {
		return strings.EqualFold(x.City, y.City)
	}
	return x.Name == y.Name && x.Address == y.Address
}

func joinNames(a, b string) string { return strings.Trim(a+", "+b, ", ") }

// Date formats a Unix time in milliseconds in the venue's local time, such as "Friday, 12 March 2027, 19:30". It
// returns "" for 0.
func Date(unixMs int64, spec *eventspec.Spec, l *locale.Locale) string {
	if unixMs == 0 {
		return ""
	}
	return l.Date(timezone.In(unixMs, spec.TimeZone.Name))
}

// Deadline formats a time in the venue's time zone, and names the zone, because the reader may be in another: 12 March
// 2027, 19:30 CET.
func Deadline(at time.Time, spec *eventspec.Spec, l *locale.Locale) string {
	return l.Time(timezone.In(at.UnixMilli(), spec.TimeZone.Name))
}

// ImagePath returns the URL path of an event's image. It includes the image's hash, so browsers can cache it
// forever.
func ImagePath(spec *eventspec.Spec) string {
	return fmt.Sprintf("/e/%s/image?v=%s", spec.Name, ImageVersion(spec.Details.Poster()))
}

// ImageVersion returns the parameter v of an image's path.
func ImageVersion(image eventspec.Image) string { return hex.EncodeToString(image.Hash[:12]) }
