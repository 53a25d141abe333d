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
	if to.Starts, err = timezone.Parse(n.Starts, zone); err != nil {
		return to, invalid("starts", "%v", err)
	}
	if to.Starts.UnixMs <= now.UnixMilli() {
		return to, invalid("starts", "%q is in the past", n.Starts)
	}
	shift := to.Starts.UnixMs - old.Starts.UnixMs
	to.Doors, to.Ends = shifted(old.Doors, shift, zone), shifted(old.Ends, shift, zone)
	if n.RefundUntil == NoReturns {
		n.RefundUntil = ""
	} else if ms := to.Starts.UnixMs - (24 * time.Hour).Milliseconds(); ms > now.UnixMilli() {
		to.RefundUntil.UnixMs = ms
	}
	for _, f := range []struct {
		field, text string
		time        *eventspec.LocalTime
	}{{"doors", n.Doors, &to.Doors}, {"ends", n.Ends, &to.Ends}, {"refund-until", n.RefundUntil, &to.RefundUntil}} {
		if f.text == "" {
			continue
		}
		if *f.time, err = timezone.Parse(f.text, zone); err != nil {
			return to, invalid(f.field, "%v", err)
		}
	}
	if ms := to.RefundUntil.UnixMs; ms != 0 && (ms <= now.UnixMilli() || ms > to.Starts.UnixMs) {
		return to, invalid("refund-until", "it must be between now and the new start")
	}
	return to, nil
}

// shifted returns t moved by ms milliseconds, or t itself if it is unset. The result is a local time in the given time
// zone. If a daylight saving change makes that ambiguous, the result has only the Unix time.
func shifted(t eventspec.LocalTime, ms int64, zone string) eventspec.LocalTime {
	if !t.IsSet() {
		return t
	}
	if local, err := timezone.Parse(timezone.In(t.UnixMs+ms, zone).Format(time.DateTime), zone); err == nil {
		return local
	}
	return eventspec.LocalTime{UnixMs: t.UnixMs + ms}
}
