package client

import (
	"context"
	"crypto/rand"
	"errors"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// OpenQueue lets visitors join an event's queue, either now or from the opening time in the queue's rules. It generates
// a random secret for the lottery and publishes its hash. It does nothing if the queue is already open. A queue with an
// opening time does not need this call, because the shard's leader opens it automatically.
func (c *Client) OpenQueue(ctx context.Context, event holdfast.EventRef) error {
	cmd := &command.OpenQueue{}
	rand.Read(cmd.Secret[:])
	_, err := c.conn().Submit(ctx, event, cmd)
	// QueueConflict means that an earlier call opened the queue, with a different secret. That counts as success unless
	// the queue has ended since.
	if errors.Is(err, holdfast.QueueConflict) {
		if now, failed := c.Queue(ctx, event); failed == nil && now.State != holdfast.QueueOver {
			return nil
		}
	}
	return err
}

// Draw runs the lottery that puts the waiting visitors in random order. If the queue's rules name a public randomness
// beacon, pass the beacon's published value as round. A scheduled lottery runs without this call if no beacon is
// configured, or if the beacon's value is overdue.
func (c *Client) Draw(ctx context.Context, event holdfast.EventRef, round holdfast.BeaconRound) error {
	_, err := c.conn().Submit(ctx, event, &command.Draw{Beacon: round})
	return err
}

// SetQueue applies a change, such as a pause, to a running queue. For the changes holdfast.QueueCeiling and
// holdfast.QueueRate, the value argument is the new limit.
func (c *Client) SetQueue(
	ctx context.Context,
	event holdfast.EventRef,
	change holdfast.QueueChange,
	value uint32,
) error {
	_, err := c.conn().Submit(ctx, event, &command.SetQueue{Change: change, Value: value})
	return err
}

// SetQueueMessage shows one line of text to all waiting visitors, until the current sale phase ends. An empty text
// removes the message. It fails with holdfast.Invalid if text exceeds 255 bytes, and with
// holdfast.QueueNotOpen if no queue is open.
func (c *Client) SetQueueMessage(ctx context.Context, event holdfast.EventRef, text string) error {
	const op = "set queue message"
	if len(text) > command.MessageBytesMax {
		return conn.WithOp(op, conn.Invalid("message", "%d bytes, at most %d", len(text), command.MessageBytesMax))
	}
	_, err := c.conn().Submit(ctx, event, &command.SetQueue{Change: holdfast.QueueMessage, Message: text})
	return err
}

// Queue reads an event's queue. It returns an error of kind holdfast.NotFound if the event has no queue.
func (c *Client) Queue(ctx context.Context, event holdfast.EventRef, opts ...ReadOption) (holdfast.Queue, error) {
	return conn.Ask(ctx, c, event, query.Queue, query.None{}, conn.ReadOptions(opts)...)
}

// DrawRecord downloads the public record of a queue's lottery. Pass it to draw.Verify to check that the lottery was
// fair.
func (c *Client) DrawRecord(ctx context.Context, event holdfast.EventRef, opts ...ReadOption) (*draw.Record, error) {
	pages, err := conn.AllPages(ctx, c, event, query.DrawRecord, query.None{}, conn.ReadOptions(opts)...)
	if err != nil {
		return nil, err
	}
	record := pages[0]
	for _, page := range pages[1:] {
		record.Batches = append(record.Batches, page.Batches...)
	}
	return &record, nil
}
