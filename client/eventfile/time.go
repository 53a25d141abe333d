package eventfile

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// Time is either a local time of the venue, such as "2026-12-15 10:00", or has an explicit UTC offset, as
// t.Format(time.RFC3339) writes it.
type Time string

// checkTime checks only the syntax of a time. Whether the time exists in the venue's time zone is checked later.
func checkTime(text string) error {
	_, err := timezone.Parse(text, "UTC")
	return err
}

// time parses a scheduled time. Empty text means that the time is not set.
func (f *reader) time(text Time, field string) eventspec.LocalTime {
	if text == "" {
		return eventspec.LocalTime{}
	}
	t, err := timezone.Parse(string(text), f.spec.TimeZone.Name)
	if err != nil {
		f.addError(field, "%v", err)
	}
	return t
}

// formatTime formats a scheduled time as it is written in an event file.
func formatTime(t eventspec.LocalTime) Time {
	if t.Local != "" || !t.IsSet() {
		return Time(t.Local)
	}
	return Time(time.UnixMilli(t.UnixMs).UTC().Format(time.RFC3339Nano))
}
