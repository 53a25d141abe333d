// Package timezone has the current rules of the world's time zones, and converts between the local times that people
// read and write and the instants that the cluster uses. It is the only place that does so.
//
// Governments change their rules, sometimes a few weeks before they apply. The binary therefore contains zone data
// (update.sh updates it), and uses the operating system's data if that is newer. Go's own copy is as old as the
// compiler, so time.LoadLocation is not used anywhere.
package timezone

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/command"
)

// forms that people may write. Those with an offset name an instant by themselves.
var (
	offsetForms = []string{time.RFC3339, "2006-01-02T15:04Z07:00", "2006-01-02 15:04:05Z07:00", "2006-01-02 15:04Z07:00"}
	localForms  = []string{"2006-01-02 15:04", "2006-01-02 15:04:05", "2006-01-02T15:04", "2006-01-02T15:04:05"}
)

// Parse reads a time: the local time of a zone, like 2026-12-15 10:00, or a time with its offset from UTC, like
// 2026-12-15T10:00:00-07:00. Without a zone it needs the offset. When clocks are set back, some local times occur
// twice: then the error names both, with their offsets.
func Parse(text, zone string) (command.LocalTime, error) {
	for _, form := range offsetForms {
		if t, err := time.Parse(form, text); err == nil {
			if t.UnixMilli() <= 0 || t.Nanosecond()%int(time.Millisecond) != 0 {
				return command.LocalTime{}, fmt.Errorf("%q is before 1970, or has more than three decimals", text)
			}
			return command.LocalTime{UnixMs: t.UnixMilli()}, nil
		}
	}
	for _, form := range localForms {
		wall, err := time.Parse(form, text)
		if err != nil || wall.Nanosecond() != 0 {
			continue
		}
		if zone == "" {
			return command.LocalTime{}, fmt.Errorf("%q needs the venue's time zone, or an offset like 2026-12-15T10:00:00-07:00", text)
		}
		t, err := instant(wall, zone)
		if err != nil {
			return command.LocalTime{}, err
		}
		local := wall.Format("2006-01-02 15:04")
		if wall.Second() != 0 {
			local = wall.Format("2006-01-02 15:04:05")
		}
		return command.LocalTime{UnixMs: t.UnixMilli(), Local: local}, nil
	}
	return command.LocalTime{}, fmt.Errorf("%q is not a time like 2026-12-15 10:00, or 2026-12-15T10:00:00-07:00", text)
}

// Recompute converts the local times of a description again, if this process has newer zone data than that which converted
// them. Only times move that are after now both by the old and by the new rules. It returns a changed copy and the names of
// the fields that moved; without fields there is nothing to change.
func Recompute(spec *command.EventSpec, now time.Time) (next command.EventSpec, moved []string) {
	if spec.TimeZone.Name == "" || !IsNewerThan(spec.TimeZone.Release) {
		return next, nil
	}
	next = *spec
	next.Phases, next.Allocations = slices.Clone(spec.Phases), slices.Clone(spec.Allocations)
	next.Prices.Steps, next.TimeZone.Release = slices.Clone(spec.Prices.Steps), Release()
	for _, f := range next.TimeFields() {
		// A time that no longer exists, or occurs twice, stays: "event check" asks the organizer to decide.
		t, err := Parse(*f.Local, spec.TimeZone.Name)
		if err == nil && t.UnixMs != *f.UnixMs && min(t.UnixMs, *f.UnixMs) > now.UnixMilli() {
			*f.UnixMs, moved = t.UnixMs, append(moved, f.Field)
		}
	}
	return next, moved
}

// instant returns when the zone's clocks show the time of day that wall has in UTC.
func instant(wall time.Time, zone string) (time.Time, error) {
	loc, err := Load(zone)
	if err != nil {
		return time.Time{}, err
	}
	var found []time.Time
	// The offset is the one before or the one after a change of clocks that is near.
	for _, near := range []time.Duration{-24 * time.Hour, 24 * time.Hour} {
		_, offset := wall.Add(near).In(loc).Zone()
		t := wall.Add(-time.Duration(offset) * time.Second).In(loc)
		if _, actual := t.Zone(); actual == offset && (len(found) == 0 || !found[0].Equal(t)) {
			found = append(found, t)
		}
	}
	const clock, withOffset = "2006-01-02 15:04", "2006-01-02T15:04:05Z07:00"
	switch len(found) {
	case 1:
		return found[0], nil
	case 0:
		_, change := wall.Add(-24 * time.Hour).In(loc).ZoneBounds() // the clocks are set forward over this time
		_, before := change.Add(-time.Second).In(loc).Zone()
		return time.Time{}, fmt.Errorf("%s does not exist in %s: the clocks go forward from %s to %s", wall.Format(clock), zone,
			change.UTC().Add(time.Duration(before)*time.Second).Format("15:04"), change.In(loc).Format("15:04"))
	}
	return time.Time{}, fmt.Errorf("%s occurs twice in %s, because the clocks go back: write %s or %s", wall.Format(clock), zone,
		found[0].Format(withOffset), found[1].Format(withOffset))
}

// In returns an instant as the clocks of a zone show it, for printing. Without a zone it is in UTC.
func In(unixMs int64, zone string) time.Time {
	loc, err := Load(zone)
	if zone == "" || err != nil {
		loc = time.UTC
	}
	return time.UnixMilli(unixMs).In(loc)
}
