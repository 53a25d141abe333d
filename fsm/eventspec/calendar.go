package eventspec

import "fmt"

// This file counts calendar days, because a state machine may not import package time. Years begin in March here, so that
// a leap day comes last: see Howard Hinnant, "chrono-Compatible Low-Level Date Algorithms".

const dateBytes = len("2006-01-02")

// wallClock returns the number of the local day, and the milliseconds since its midnight. ok is false without a local time.
func (t LocalTime) wallClock() (day, ms int64, ok bool) {
	var year, month, date, hour, minute, second int64
	n, _ := fmt.Sscanf(t.Local, "%4d-%2d-%2d %2d:%2d:%2d", &year, &month, &date, &hour, &minute, &second)
	if n < 3 || len(t.Local) < dateBytes {
		return 0, 0, false
	}
	if month < 3 {
		year--
	}
	return firstOfMarch(year) + daysBeforeMonth((month+9)%12) + date - 1, hour*hourMs + minute*60_000 + second*1000, true
}

func firstOfMarch(year int64) int64 { return 365*year + year/4 - year/100 + year/400 }

func daysBeforeMonth(sinceMarch int64) int64 { return (153*sinceMarch + 2) / 5 }
