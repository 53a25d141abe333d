package orderdesk

import (
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/timezone"
)

// NewDate holds a postponed event's new times as entered by staff, in the formats of timezone.Parse. Only Starts is
// required.
type NewDate struct {
	Starts      string
	Doors, Ends string // if empty, they keep their current offset from the start
	RefundUntil string // defaults to one day before the start; see also NoReturns
}

// NoReturns is a special value for NewDate.RefundUntil: buyers cannot return their tickets themselves.
const NoReturns = "none"

// Parse interprets n's times in the venue's time zone. If one is invalid, the error says which.
func (n NewDate) Parse(spec *eventspec.Spec, now time.Time) (to client.NewDate, err error) {
	zone, old := spec.TimeZone.Name, &spec.Details
	if to.Starts, err = parseTime(n.Starts, zone); err != nil {
		return to, invalid("starts", "%v", err)
	}
	if !to.Starts.After(now) {
		return to, invalid("starts", "%q is in the past", n.Starts)
	}
	shift := to.Starts.UnixMilli() - old.Starts.UnixMs
	to.Doors, to.Ends = shifted(old.Doors, shift, zone), shifted(old.Ends, shift, zone)
	if n.RefundUntil == NoReturns {
		n.RefundUntil = ""
	} else if dayBefore := to.Starts.Add(-24 * time.Hour); dayBefore.After(now) {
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
	if t := to.RefundUntil; !t.IsZero() && (!t.After(now) || t.After(to.Starts)) {
		return to, invalid("refund-until", "it must be between now and the new start")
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

// shifted returns t moved by ms milliseconds, in the given time zone, or the zero time if t is unset.
func shifted(t eventspec.LocalTime, ms int64, zone string) time.Time {
	if !t.IsSet() {
		return time.Time{}
	}
	return timezone.In(t.UnixMs+ms, zone)
}
