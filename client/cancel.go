package client

import (
	"context"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// CancelEvent permanently cancels a published event. Its sale closes and all holds end immediately. In the background,
// the shard then refunds every order including fees, and emails its buyer; use Progress to follow this. An event with
// orders needs Confirm. It is safe to retry.
func (c *Client) CancelEvent(ctx context.Context, event holdfast.EventRef, opts ...ChangeOption) error {
	return c.change(ctx, "cancel event", event, &command.CancelEvent{Confirm: changeOptionsOf(opts).confirm})
}

// ChangeVenue moves an event to another venue in the same time zone. Tickets stay valid, and every buyer is emailed;
// use Progress to follow this. An event with orders needs Confirm. It is safe to retry.
func (c *Client) ChangeVenue(
	ctx context.Context,
	event holdfast.EventRef,
	to eventspec.Venue,
	opts ...ChangeOption,
) error {
	return c.change(ctx, "change venue", event, &command.ChangeVenue{Venue: to, Confirm: changeOptionsOf(opts).confirm})
}

// NewDate is when a postponed event takes place. Give the times in the venue's time zone: they then stay the same on the
// clock if that zone's rules change.
type NewDate struct {
	Doors, Starts, Ends time.Time // Doors and Ends are required if the event has them
	// RefundUntil is the deadline for buyers to return their orders themselves. If zero, only the organizer can refund.
	RefundUntil time.Time
}

// PostponeEvent gives an event a new date, and reopens its sale if that closed only because the event was over. Tickets
// stay valid, and every buyer is emailed; use Progress to follow this. An event with orders needs Confirm. Calling it
// again with the same times changes nothing and sends no email.
func (c *Client) PostponeEvent(ctx context.Context, event holdfast.EventRef, to NewDate, opts ...ChangeOption) error {
	const op = "postpone event"
	current, err := c.Event(ctx, event)
	if err != nil {
		return conn.WithOp(op, err)
	}
	o, zone := changeOptionsOf(opts), current.Spec.TimeZone.Name
	return c.change(ctx, op, current.EventRef, &command.PostponeEvent{ExpectedVersion: o.version, Confirm: o.confirm,
		Doors: localTime(to.Doors, zone), Starts: localTime(to.Starts, zone), Ends: localTime(to.Ends, zone),
		RefundUntilMs: holdfast.WallMs(to.RefundUntil)})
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

// Affected returns whom CancelEvent, PostponeEvent or ChangeVenue would concern now, and what a cancellation would
// refund. It changes nothing.
func (c *Client) Affected(ctx context.Context, event holdfast.EventRef, opts ...ReadOption) (holdfast.Affected, error) {
	return conn.Ask(ctx, c, event, query.Affected, query.None{}, conn.ReadOptions(opts)...)
}

// Progress returns how many refunds and emails are still pending for an event, for example after its cancellation.
func (c *Client) Progress(
	ctx context.Context,
	event holdfast.EventRef,
	opts ...ReadOption,
) (holdfast.RefundProgress, error) {
	return conn.Ask(ctx, c, event, query.Progress, query.None{}, conn.ReadOptions(opts)...)
}
