package orderdesk

import (
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// NewDate holds a postponed event's new times as entered by staff, in the formats of timezone.Parse. Only Starts is
// required.
type NewDate struct {
	Starts      string
	Doors, Ends string // if empty, they keep their distance from the start by the clock on the wall
	RefundUntil string // defaults to one day before the start; see also organizer.NoReturns
}

// Parse interprets n's times in the venue's time zone. If one cannot be read, the error says which. The shard decides
// whether they fit the event.
func (n NewDate) Parse(spec *eventspec.Spec, now time.Time) (to client.NewDate, err error) {
	zone, old := spec.TimeZone.Name, &spec.Details
	if to.Starts, err = parseTime(n.Starts, zone); err != nil {
		return to, invalid("starts", "%v", err)
	}
	starts := timezone.In(to.Starts.UnixMilli(), zone)
	to.Doors, to.Ends = shifted(old.Doors, old.Starts, starts, zone), shifted(old.Ends, old.Starts, starts, zone)
	if n.RefundUntil == organizer.NoReturns {
		n.RefundUntil = ""
	} else if dayBefore := starts.AddDate(0, 0, -1); dayBefore.After(now) {
		to.RefundUntil = dayBefore
	}
	for _, f := range []struct {
		field, text string
		time        *time.Time
	}{{"doors", n.Doors, &to.Doors}, {"ends", n.Ends, &to.Ends}, {"refund-until", n.RefundUntil, &to.RefundUntil}} {
		if f.text == "" {
			continue
		}
		if *f.time, err = parseTime(f.text, zone); err != nil {
			return to, invalid(f.field, "%v", err)
		}
	}
	return to, nil
}

// parseTime reads a time of the venue. If the text has an offset, the result is in no named zone, and so stays that
// instant if the zone's rules change.
func parseTime(text, zone string) (time.Time, error) {
	t, err := timezone.Parse(text, zone)
	if t.Local == "" {
		return time.UnixMilli(t.UnixMs).In(time.FixedZone("", 0)), err
	}
	return timezone.In(t.UnixMs, zone), err
}

// shifted returns the time that is as far from newStart as t is from oldStart, by the clock on the wall. So a festival
// keeps its days and hours if the clocks change during it. It returns the zero time if t is unset.
func shifted(t, oldStart eventspec.LocalTime, newStart time.Time, zone string) time.Time {
	if !t.IsSet() {
		return time.Time{}
	}
	from, to := timezone.In(oldStart.UnixMs, zone), timezone.In(t.UnixMs, zone)
	if newStart.Equal(from) {
		return to
	}
	distance := onTheWall(to).Sub(onTheWall(from))
	wall := onTheWall(newStart).Add(distance)
	moved := time.Date(
		wall.Year(),
		wall.Month(),
		wall.Day(),
		wall.Hour(),
		wall.Minute(),
		wall.Second(),
		wall.Nanosecond(),
		newStart.Location(),
	)
	if moved.Compare(newStart) != to.Compare(from) { // both are within the hour that a clock change skips or repeats
		return newStart.Add(to.Sub(from))
	}
	return moved
}

// onTheWall returns the time in UTC that a clock shows at t in t's zone.
func onTheWall(t time.Time) time.Time {
	_, offset := t.Zone()
	return t.UTC().Add(time.Duration(offset) * time.Second)
}

// DescribeDate returns a sentence with all times of a new date, in the venue's time zone.
func DescribeDate(to client.NewDate, zone string) string {
	var parts []string
	for _, f := range []struct {
		text string
		time time.Time
	}{{"doors", to.Doors}, {"start", to.Starts}, {"end", to.Ends}, {"returns until", to.RefundUntil}} {
		if !f.time.IsZero() {
			parts = append(parts, f.text+" "+timezone.In(f.time.UnixMilli(), zone).Format("Mon 2006-01-02 15:04"))
		}
	}
	return "New date: " + strings.Join(parts, ", ") + "."
}
