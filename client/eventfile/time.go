package eventfile

import (
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// Time is either a local time of the venue, such as "2026-12-15 10:00", or has an explicit UTC offset, as
// t.Format(time.RFC3339) writes it. The times of phases, allocations and price steps can also be relative to the event's
// start, and then move with it: "1h before start", "30d before start", "15m after start". The start
// itself can be a day, such as "2026-12-15", whose time is to be announced.
type Time string

const (
	beforeStart = " before start"
	afterStart  = " after start"
)

// RelativeTime returns the time at a distance from the start, which is negative before it.
func RelativeTime(offsetMs int64) Time {
	if offsetMs > 0 {
		return Time(periodOf(offsetMs)) + afterStart
	}
	return Time(periodOf(-offsetMs)) + beforeStart
}

// Offset is the inverse of RelativeTime. isRelative is false for a fixed time.
func (t Time) Offset() (offsetMs int64, isRelative bool, err error) {
	period, isBefore := strings.CutSuffix(string(t), beforeStart)
	period, isAfter := strings.CutSuffix(period, afterStart)
	if isBefore == isAfter {
		return 0, false, nil
	}
	offsetMs, err = Period(period).longMilliseconds()
	if err != nil || period == "" {
		return 0, true, fmt.Errorf("%q is not a time like 1h before start, or 30d before start", t)
	}
	if isBefore {
		offsetMs = -offsetMs
	}
	return offsetMs, true, nil
}

// checkTime checks only the syntax of a time. Whether the time exists in the venue's time zone is checked later.
func checkTime(text string) error {
	_, isRelative, err := Time(text).Offset()
	if !isRelative {
		_, err = timezone.ParseStart(text, "UTC")
	}
	return err
}

// time parses a scheduled time. Empty text means that the time is not set. A relative one has no instant yet.
func (f *reader) time(text Time, field string) eventspec.LocalTime {
	return f.timeIn(f.spec.TimeZone.Name, text, field)
}

func (f *reader) timeIn(zone string, text Time, field string) eventspec.LocalTime {
	if text == "" {
		return eventspec.LocalTime{}
	}
	if offsetMs, isRelative, _ := text.Offset(); isRelative { // the schema has checked it
		return eventspec.LocalTime{Relative: true, OffsetMs: offsetMs}
	}
	parse := timezone.Parse
	if field == "starts" || strings.HasPrefix(field, "dates[") && strings.HasSuffix(field, ".starts") {
		parse = timezone.ParseStart
	}
	t, err := parse(string(text), zone)
	if err != nil {
		f.addError(field, "%v", err)
	}
	return t
}

// formatTime formats a scheduled time as it is written in an event file.
func formatTime(t eventspec.LocalTime) Time {
	switch {
	case t.Relative:
		return RelativeTime(t.OffsetMs)
	case t.DayOnly:
		return Time(t.Day())
	case t.Local != "" || !t.IsSet():
		return Time(t.Local)
	}
	return Time(time.UnixMilli(t.UnixMs).UTC().Format(time.RFC3339Nano))
}
