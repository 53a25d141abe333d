package client

import (
	"context"
	"errors"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// PublishEvent makes a draft event visible to visitors and activates its sale schedule. It fails with holdfast.Invalid
// if the event is over, or if its spec lacks details that buyers need: see eventspec.Spec.MissingFields. Publishing an
// event again does nothing.
func (c *Client) PublishEvent(ctx context.Context, event holdfast.EventRef) error {
	return c.change(ctx, "publish event", event, &command.PublishEvent{})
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
	// This succeeds for a deleted event too, because an earlier call may have been interrupted before it freed the name.
	if err := c.change(ctx, op, current.EventRef, &command.DeleteEvent{}); err != nil {
		return err
	}
	freeName := &command.AssignEvent{Header: command.Header{Event: current.ID}, Spec: current.Spec.Deleted()}
	err = c.conn().SubmitToDirectory(ctx, freeName)
	if errors.Is(err, holdfast.EventUnknown) { // the name is free already, or belongs to a newer event
		return conn.DeletedError(op, current.Name)
	}
	return err
}
