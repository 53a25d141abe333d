package client

import (
	"context"
	"iter"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Watch streams the changes to an event's seats in order and without gaps, starting at the given revision. Pass 0 to
// get the full current state first. If a node fails, Watch continues with another. It runs until ctx ends or an error
// occurs that cannot be retried, and yields that error last.
//
// Watches never delay commands. A client can have about 1,800 of them open at each node; more wait for room.
func (c *Client) Watch(
	ctx context.Context, event holdfast.EventRef, from holdfast.Revision,
) iter.Seq2[holdfast.Changes, error] {
	return c.conn().Watch(ctx, event, from)
}
