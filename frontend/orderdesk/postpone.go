package orderdesk

import (
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/timezone"
)

// NewDate has the times of a postponement as people write them: see timezone.Parse. Only Starts is required.
type NewDate struct {
	Starts      string
	Doors, Ends string // empty: as long before and after the start as until now
	RefundUntil string // empty: a day before the start; NoReturns: buyers cannot return tickets themselves
}

// NoReturns is a value of NewDate.RefundUntil.
const NoReturns = "none"

// Parse reads the times in the venue's time zone. An error names the field.
func (n NewDate) Parse(spec *command.EventSpec, now time.Time) (to client.NewDate, err error) {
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
		time        *command.LocalTime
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

// shifted moves a time that is set. The result is a local time, unless the venue's clocks show it twice.
func shifted(t command.LocalTime, ms int64, zone string) command.LocalTime {
	if !t.IsSet() {
		return t
	}
	if local, err := timezone.Parse(timezone.In(t.UnixMs+ms, zone).Format(time.DateTime), zone); err == nil {
		return local
	}
	return command.LocalTime{UnixMs: t.UnixMs + ms}
}
