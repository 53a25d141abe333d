package holdfast

import (
	"strings"
	"time"
)

// This file has the periods by which the ledger is read, and says when they close.

// MonthLayout is the form of a month's name, for time.Parse.
const MonthLayout = "2006-01"

// Period is a year such as "2027", or a month such as "2027-03".
type Period string

// Days returns the midnights in UTC at which the period's first day begins and its last day ends. ok is false if the
// period has another form.
func (p Period) Days() (from, until time.Time, ok bool) {
	if from, err := time.Parse(MonthLayout, string(p)); err == nil {
		return from, from.AddDate(0, 1, 0), true
	}
	from, err := time.Parse("2006", string(p))
	return from, from.AddDate(1, 0, 0), err == nil
}

// Validate returns an error of kind Invalid unless p is a year or a month.
func (p Period) Validate() error {
	if _, _, ok := p.Days(); !ok {
		return &Error{
			Kind:    Invalid,
			Field:   "period",
			Message: "give a month such as 2027-03, or a year",
		}
	}
	return nil
}

// Span returns the times between which it is this period in some time zone, with ten hours or more to spare for wrong
// clocks. The period is closed when the shards' clocks have reached until.
func (p Period) Span() (from, until time.Time) {
	from, until, _ = p.Days()
	return from.AddDate(0, 0, -1), until.AddDate(0, 0, 1)
}

// Has reports whether a month is in the period.
func (p Period) Has(month Period) bool { return strings.HasPrefix(string(month), string(p)) }

// IsClosedAt reports whether nothing more can be booked in the period by a shard whose wall clock has reached wallMs.
func (p Period) IsClosedAt(wallMs int64) bool {
	_, until := p.Span()
	return wallMs >= until.UnixMilli()
}
