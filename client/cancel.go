package client

import (
	"context"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/internal/query"
)

// CancelEvent permanently cancels a published event. Its sale closes and all holds end immediately. In the background,
// the shard then refunds every order including fees, and emails its buyer; use Progress to follow this. It is safe to
// retry.
func (c *Client) CancelEvent(ctx context.Context, event holdfast.EventRef) error {
	const op = "cancel event"
	current, err := c.Event(ctx, event)
	if err != nil {
		return conn.WithOp(op, err)
	}
	if current.Spec.Status == eventspec.StatusDraft {
		return conn.WithOp(op, conn.Invalid("event", "it is a draft that buyers have not seen: delete it instead"))
	}
	next := current.Spec
	next.Status = eventspec.StatusCancelled
	_, err = c.correctEvent(ctx, op, &current, next)
	return err
}

// NewDate is when a postponed event takes place. Give the times in the venue's time zone: they then stay the same on the
// clock if that zone's rules change.
type NewDate struct {
	Doors, Starts, Ends time.Time // only Starts is required
	// RefundUntil is the deadline for buyers to return their orders themselves. If zero, only the organizer can refund.
	RefundUntil time.Time
}

// PostponeEvent gives an event a new date. Tickets stay valid, and every buyer is emailed; use Progress to follow this.
// Calling it again with the same times changes nothing and sends no email.
func (c *Client) PostponeEvent(ctx context.Context, event holdfast.EventRef, to NewDate) error {
	const op = "postpone event"
	current, err := c.Event(ctx, event)
	if err != nil {
		return conn.WithOp(op, err)
	}
	next := current.Spec
	d, zone := &next.Details, next.TimeZone.Name
	if to.Starts.UnixMilli() != d.Starts.UnixMs {
		next.Postponed.FromMs = d.Starts.UnixMs
	}
	switch {
	case next.Status == eventspec.StatusCancelled:
		return conn.WithOp(op, conn.Invalid("event", "it is cancelled"))
	case to.Starts.IsZero() || next.Postponed.FromMs == 0:
		return conn.WithOp(op, conn.Invalid("starts", "the event needs a date, and the new date must be another one"))
	}
	d.Doors, d.Starts, d.Ends = localTime(to.Doors, zone), localTime(to.Starts, zone), localTime(to.Ends, zone)
	next.Postponed.RefundUntilMs = holdfast.WallMs(to.RefundUntil)
	if err := next.Validate(); err != nil {
		return conn.WithOp(op, err)
	}
	_, err = c.correctEvent(ctx, op, &current, next)
	return err
}

// localTime converts t. It keeps the time on the clock too if t is in the given zone, unless that time occurs twice.
func localTime(t time.Time, zone string) eventspec.LocalTime {
	out, clock := eventspec.LocalTime{UnixMs: holdfast.WallMs(t)}, t.Format(time.DateTime)
	if t.IsZero() || zone == "" || t.Location().String() != zone || t.Nanosecond() != 0 {
		return out
	}
	for d := 30 * time.Minute; d <= 2*time.Hour; d += 30 * time.Minute {
		if t.Add(d).Format(time.DateTime) == clock || t.Add(-d).Format(time.DateTime) == clock {
			return out
		}
	}
	out.Local = strings.TrimSuffix(clock, ":00")
	return out
}

// Progress returns how many refunds and emails are still pending for an event, for example after its cancellation.
func (c *Client) Progress(ctx context.Context, event holdfast.EventRef, opts ...ReadOption) (holdfast.RefundProgress, error) {
	return conn.Ask(ctx, c.conn(), event, query.Progress, query.None{}, opts)
}
