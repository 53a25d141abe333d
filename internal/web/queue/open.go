package queue

import (
	"context"
	"crypto/rand"
	"errors"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// Open lets visitors join an event's queue, either now or from the opening time in the queue's rules. It generates
// a random secret for the lottery and publishes its hash. It does nothing if the queue is already open. A queue with an
// opening time does not need this call, because the shard's leader opens it automatically.
func Open(ctx context.Context, c *client.Client, event holdfast.EventRef) error {
	cmd := &command.OpenQueue{}
	rand.Read(cmd.Secret[:])
	_, err := conn.Of(c).Submit(ctx, event, cmd)
	// QueueConflict means that an earlier call opened the queue, with a different secret. That counts as success unless
	// the queue has ended since.
	if errors.Is(err, holdfast.QueueConflict) {
		if now, failed := c.Queue(ctx, event); failed == nil && now.State != holdfast.QueueOver {
			return nil
		}
	}
	return err
}
