// Package timezone converts between the local times that people read and write and the Unix times that the cluster
// uses. All such conversions in holdfast go through this package.
//
// Time zone rules can change at a few weeks' notice, and Go's own copy is updated only with a new Go release. So
// instead of calling time.LoadLocation, this package embeds recent zone data (refreshed by update.sh), and uses the
// operating system's data if that is newer.
package timezone

import (
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// The accepted time formats. Formats that include a UTC offset need no time zone.
var (
	offsetForms = []string{
		time.RFC3339,
		"2006-01-02T15:04Z07:00",
		"2006-01-02 15:04:05Z07:00",
		"2006-01-02 15:04Z07:00",
	}
	localForms = []string{"2006-01-02 15:04", "2006-01-02 15:04:05", "2006-01-02T15:04", "2006-01-02T15:04:05"}
)

// Parse parses either a local time in zone, like 2026-12-15 10:00, or a time with a UTC offset, like
// 2026-12-15T10:00:00-07:00. If zone is empty, the offset is required. If a local time occurs twice because the clocks
// are set back, Parse returns an error that lists both possible offsets.
func Parse(text, zone string) (eventspec.LocalTime, error) {
	for _, form := range offsetForms {
		if t, err := time.Parse(form, text); err == nil {
			if t.UnixMilli() <= 0 || t.Nanosecond()%int(time.Millisecond) != 0 {
				return eventspec.LocalTime{}, fmt.Errorf("%q is before 1970, or has more than three decimals", text)
			}
			return eventspec.LocalTime{UnixMs: t.UnixMilli()}, nil
		}
	}
	for _, form := range localForms {
		wall, err := time.Parse(form, text)
		if err != nil || wall.Nanosecond() != 0 {
			continue
		}
		if zone == "" {
			return eventspec.LocalTime{}, fmt.Errorf(
				"%q needs the venue's time zone, or an offset like 2026-12-15T10:00:00-07:00", text)
		}
		t, err := instant(wall, zone)
		if err != nil {
			return eventspec.LocalTime{}, err
		}
		local := wall.Format("2006-01-02 15:04")
		if wall.Second() != 0 {
			local = wall.Format("2006-01-02 15:04:05")
		}
		return eventspec.LocalTime{UnixMs: t.UnixMilli(), Local: local}, nil
	}
	return eventspec.LocalTime{}, fmt.Errorf("%q is not a time like 2026-12-15 10:00, or 2026-12-15T10:00:00-07:00",
		text)
}

// ParseStart is Parse for the start of an event, which can also be a day whose time is to be announced, like 2026-12-15.
func ParseStart(text, zone string) (eventspec.LocalTime, error) {
	if _, err := time.Parse(time.DateOnly, text); err != nil {
		return Parse(text, zone)
	}
	if zone == "" {
		return eventspec.LocalTime{}, fmt.Errorf("%q needs the venue's time zone", text)
	}
	t, err := Parse(text+" 00:00", zone)
	if err != nil { // the zone's clocks change at midnight
		t, err = Parse(text+" 01:00", zone)
	}
	t.DayOnly = err == nil
	return t, err
}

// Recompute adjusts an event to new time zone rules. If this process has newer rules than spec was computed with, it
// converts the event's local times to Unix times again. It changes only times that are in the future under both the old
// and the new rules. It returns an updated copy of spec and the names of the changed fields. If no field changed,
// ignore the copy.
func Recompute(spec *eventspec.Spec, now time.Time) (next eventspec.Spec, changed []string) {
	if spec.TimeZone.Name == "" || !IsNewerThan(spec.TimeZone.Release) {
		return next, nil
	}
	next = *spec
	next.Phases = slices.Clone(spec.Phases)
	next.Allocations = slices.Clone(spec.Allocations)
	next.Prices.Steps = slices.Clone(spec.Prices.Steps)
	next.TimeZone.Release = Release()
	for _, f := range next.TimeFields() {
		// Parse fails if, under the new time zone rules, a clock change skips or repeats this local time. The time then
		// stays unchanged, and "holdfast event check" asks the organizer to fix it.
		t, err := Parse(*f.Local, spec.TimeZone.Name)
		if err == nil && t.UnixMs != *f.UnixMs && min(t.UnixMs, *f.UnixMs) > now.UnixMilli() {
			*f.UnixMs = t.UnixMs
			changed = append(changed, f.Field)
		}
	}
	return next, changed
}

// instant converts wall, a date and time of day in the given zone, to an absolute time. wall.Location() must be UTC.
// instant fails if a clock change skips or repeats that local time.
func instant(wall time.Time, zone string) (time.Time, error) {
	loc, err := Load(zone)
	if err != nil {
		return time.Time{}, err
	}
	var found []time.Time
	// Try the UTC offsets of a day earlier and a day later, to cover both sides of a nearby clock change.
	for _, near := range []time.Duration{-24 * time.Hour, 24 * time.Hour} {
		_, offset := wall.Add(near).In(loc).Zone()
		t := wall.Add(-time.Duration(offset) * time.Second).In(loc)
		if _, actual := t.Zone(); actual == offset && (len(found) == 0 || !found[0].Equal(t)) {
			found = append(found, t)
		}
	}
	const (
		clock      = "2006-01-02 15:04"
		withOffset = "2006-01-02T15:04:05Z07:00"
	)
	switch len(found) {
	case 1:
		return found[0], nil
	case 0:
		// A clock change skips this local time. Find the change, to describe it in the error.
		_, change := wall.Add(-24 * time.Hour).In(loc).ZoneBounds()
		_, before := change.Add(-time.Second).In(loc).Zone()
		return time.Time{}, fmt.Errorf("%s does not exist in %s: the clocks go forward from %s to %s",
			wall.Format(clock), zone, change.UTC().Add(time.Duration(before)*time.Second).Format("15:04"),
			change.In(loc).Format("15:04"))
	}
	return time.Time{}, fmt.Errorf("%s occurs twice in %s, because the clocks go back: write %s or %s",
		wall.Format(clock), zone, found[0].Format(withOffset), found[1].Format(withOffset))
}

// In converts an instant to a zone's local time, for display. An empty zone means UTC.
func In(unixMs int64, zone string) time.Time {
	loc, err := Load(zone)
	if zone == "" || err != nil {
		loc = time.UTC
	}
	return time.UnixMilli(unixMs).In(loc)
}

// StartOfDay returns the first moment, in Unix milliseconds, at which the zone's calendar shows the date of day or a later
// one. That is not always midnight, because some zones change their clocks then.
func StartOfDay(day time.Time, zone string) int64 {
	date := func(t time.Time) time.Time { return time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, time.UTC) }
	const (
		minuteMs   = 60_000
		dayMinutes = 24 * 60
	)
	earliest := date(day).UnixMilli() - dayMinutes*minuteMs
	return earliest + minuteMs*int64(sort.Search(2*dayMinutes, func(minute int) bool {
		return !date(In(earliest+int64(minute)*minuteMs, zone)).Before(date(day))
	}))
}
