package fixturelist

// This file converts between a fixture's day and clock, and the times of a date in an event file.

import (
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// Times are a date's times as an event file writes them. Each may be empty.
type Times struct{ Starts, Doors, Ends string }

const localLayout = time.DateOnly + " " + clockLayout

// onTheClock returns the day and the time of day of an event file's time in a zone.
func onTheClock(written, zone string) (day, clock string) {
	if t, err := time.Parse(time.RFC3339, written); err == nil {
		written = timezone.In(t.UnixMilli(), zone).Format(localLayout)
	}
	day, clock, _ = strings.Cut(strings.Replace(written, "T", " ", 1), " ")
	return day, clock[:min(len(clock), len(clockLayout))]
}

// Fixture returns a fixture with these times, on the clock of the date's zone.
func (t Times) Fixture(zone string) (f Fixture) {
	f.Day, f.Clock = onTheClock(t.Starts, zone)
	_, f.Doors = onTheClock(t.Doors, zone)
	return f
}

// nightEnds is the time of day before which a start belongs to the evening before.
const nightEnds = "06:00"

// MovedTo returns the times of a date that gets a fixture's day, clock and doors. Its end keeps its distance from the start. What
// does not change stays as it is written.
func (t Times) MovedTo(f Fixture, zone string) Times {
	was := t.Fixture(zone)
	if f.Day != was.Day || f.Doors != was.Doors || (f.Clock < nightEnds) != (was.Clock < nightEnds) {
		t.Doors = t.doorsOf(f, zone)
	}
	if f.Day == was.Day && f.Clock == was.Clock {
		return t
	}
	t.Starts = strings.TrimSpace(f.Day + " " + f.Clock)
	if f.Clock == "" || was.Clock == "" {
		f.Clock = ""
		was.Clock = ""
	}
	ends, hasEnd := wallClock(onTheClock(t.Ends, zone))
	before, hadStart := wallClock(was.Day, was.Clock)
	after, hasStart := wallClock(f.Day, f.Clock)
	if hasEnd && hadStart && hasStart {
		t.Ends = ends.Add(after.Sub(before)).Format(localLayout)
	}
	return t
}

// doorsOf returns when a fixture's doors open: on its day, on the evening before a start at night, or as many days earlier as so far.
func (t Times) doorsOf(f Fixture, zone string) string {
	day, isDay := wallClock(f.Day, "")
	if f.Doors == "" || !isDay {
		return ""
	}
	startDay, startClock := onTheClock(t.Starts, zone)
	doorsDay, _ := onTheClock(t.Doors, zone)
	starts, hadStart := wallClock(startDay, "")
	doors, hadDoors := wallClock(doorsDay, "")
	switch {
	case hadStart && hadDoors && startClock >= nightEnds && doors.Before(starts):
		day = day.Add(doors.Sub(starts))
	case f.Clock != "" && f.Clock < nightEnds && f.Doors > f.Clock:
		day = day.AddDate(0, 0, -1)
	}
	return day.Format(time.DateOnly) + " " + f.Doors
}

// wallClock returns a local time as if it were in UTC. clock may be empty.
func wallClock(day, clock string) (_ time.Time, ok bool) {
	if clock == "" {
		clock = "00:00"
	}
	t, err := time.Parse(localLayout, day+" "+clock)
	return t, err == nil
}
