package holdfast

import "time"

// wallMsMax is the last millisecond of the year 9999, the latest time that RFC 3339 can express.
const wallMsMax = 253_402_300_799_999

// WallTime converts Unix milliseconds to a time in UTC, at most the end of the year 9999. It returns the zero time for
// 0 or less, which stands for "none".
func WallTime(ms int64) time.Time {
	if ms <= 0 {
		return time.Time{}
	}
	return time.UnixMilli(min(ms, wallMsMax)).UTC()
}

// WallMs is the inverse of WallTime: it returns Unix milliseconds, or 0 for the zero time.
func WallMs(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}
