package client

import (
	"context"
	"errors"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/conn"
)

// PublishEvent makes a draft event visible to visitors and activates its sale schedule. It fails if the event's spec
// lacks details that buyers need: see eventspec.Spec.MissingFields. Publishing an event again does nothing.
func (c *Client) PublishEvent(ctx context.Context, event holdfast.EventRef) error {
	const op = "publish event"
	current, err := c.Event(ctx, event)
	if err != nil {
		return conn.WithOp(op, err)
	}
	if missing := current.Spec.MissingFields(); len(missing) > 0 {
		return &holdfast.Error{Kind: holdfast.Invalid, Op: op, Field: missing[0],
			Message: "buyers need to know " + strings.Join(missing, ", ") + ": add this to the event's file and apply it; the event is not published"}
	}
	next := current.Spec
	next.Status = eventspec.StatusPublished
	_, err = c.correctEvent(ctx, op, &current, next)
	return err
}

// DeleteEvent deletes a draft event and all its data, and frees its name for reuse. An event that has been published or
// on sale cannot be deleted, because buyers may have seen it: close its sale instead. It is safe to retry. If the event
// is already gone, the error is of kind holdfast.NotFound. Pass the event's ID if its name may be reused before a retry.
func (c *Client) DeleteEvent(ctx context.Context, event holdfast.EventRef) error {
	const op = "delete event"
	event, err := c.conn().Resolve(ctx, event)
	if err != nil {
		return conn.WithOp(op, err)
	}
	current, err := c.event(ctx, event, nil)
	if err != nil {
		return conn.WithOp(op, err)
	}
	defer c.conn().EvictEvent(current.EventRef)
	next := current.Spec.Deleted()
	switch {
	case current.Spec.Status == eventspec.StatusDeleted:
		// An earlier call may have been interrupted before it freed the name.
	case current.Spec.Published(current.Sale, holdfast.QueueUnopened) || current.Sale != holdfast.SaleDraft || current.Orders > 0:
		return &holdfast.Refusal{Op: op, Outcome: holdfast.EventConflict, Version: current.Version, Reason: "only drafts can be deleted, and buyers may have seen this event; close its sale instead"}
	default:
		if _, err := c.correctEvent(ctx, op, &current, next); err != nil {
			return err
		}
	}
	freeName := &command.AssignEvent{Header: command.Header{Event: current.ID}, Spec: next}
	_, err = c.conn().SubmitToShard(ctx, op, holdfast.Directory, freeName)
	if errors.Is(err, holdfast.EventUnknown) { // the name is free already, or belongs to a newer event
		return conn.DeletedError(op, current.Name)
	}
	return err
}
