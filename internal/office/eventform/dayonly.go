package eventform

import (
	"net/url"
	"strings"
	"time"
)

// This file has the control for a start whose time is to be announced. An input for a date with a time cannot show a day
// alone, so this control has one input for each.

const (
	dayAndTimeControl = "dayandtime"
	timeOfDayKey      = ".time" // follows the control's name
)

func isDayOnly(value string) bool {
	_, err := time.Parse(time.DateOnly, value)
	return err == nil
}

// withTimeOfDay returns the value of a submitted dateTime, with the time that was typed beside its day.
func withTimeOfDay(name, value string, posted url.Values) string {
	if clock := strings.TrimSpace(posted.Get(name + timeOfDayKey)); clock != "" && isDayOnly(value) {
		return value + "T" + clock
	}
	return value
}
