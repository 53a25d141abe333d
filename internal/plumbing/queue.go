package plumbing

import (
	"context"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// QueueEntryRef identifies a visitor's entry in an event's queue, and proves that the caller owns it. Key is the
// visitor's secret. Visitors join in batches, and Path is the Merkle proof that Key was in this entry's batch (see
// package draw).
type QueueEntryRef struct {
	CommandID holdfast.CommandID // optional, for retries: see HoldRequest.CommandID; ignored by reads
	// IdempotencyKey optionally makes retries safe (see HoldRequest). Only LeaveQueue uses it.
	IdempotencyKey string
	Event          holdfast.EventRef
	Number         holdfast.QueueNumber
	Key            holdfast.QueueKey
	Path           []draw.Hash
}

// Proof returns the proof as commands have it.
func (p QueueEntryRef) Proof() command.Proof {
	return command.Proof{QueueNumber: p.Number, Key: p.Key, Path: p.Path}
}

// JoinOnce adds between 1 and holdfast.JoinLeavesMax visitors to a queue, and returns the queue entry for each
// visitor's key. Passing the same key again returns the same entry, so the call is always safe to repeat. Unlike
// a command.JoinBatch with a root, it uses memory on the shard for each visitor: see holdfast.ListedJoinsMax.
//
// codes is nil, or has each visitor's access code. If a code gives no entry, that visitor's Refusal says why.
func (c Client) JoinOnce(ctx context.Context, event holdfast.EventRef, codes []holdfast.AccessCode,
	keys ...holdfast.QueueKey) ([]command.JoinedEntry, error) {
	const op = "join once"
	if len(keys) < 1 || len(keys) > holdfast.JoinLeavesMax {
		return nil, conn.WithOp(
			op,
			conn.Invalid("keys", "%d keys; a call takes 1 to %d", len(keys), holdfast.JoinLeavesMax),
		)
	}
	event, err := c.conn().Resolve(ctx, event)
	if err != nil {
		return nil, conn.WithOp(op, err)
	}
	leaves := make([]draw.Hash, len(keys))
	for i, key := range keys {
		leaves[i] = draw.Leaf(event.ID, key)
	}
	result, err := c.conn().Submit(ctx, op, event, &command.JoinBatch{Leaves: leaves, Codes: codes})
	if err == nil && len(result.Entries) != len(keys) {
		err = &holdfast.Error{
			Kind:    holdfast.Unknown,
			Op:      op,
			Shard:   event.Shard,
			Message: "a new queue has opened meanwhile; repeat the request",
		}
	}
	return result.Entries, err
}

// StartSession starts the shopping session of a visitor whose turn has come. Repeating the call during the session
// counts as activity, and starts its idle time again. If it is not yet the visitor's turn, the call is refused with
// holdfast.TurnPending and returns the current position.
func (c Client) StartSession(ctx context.Context, req QueueEntryRef) (holdfast.EntryStatus, error) {
	result, err := c.conn().
		Submit(ctx, "start session", req.Event, &command.StartSession{Header: command.Header{ID: req.CommandID}, Proof: req.Proof()})
	return result.EntryStatus(), err
}

// LeaveQueue removes a visitor from the queue, and ends their shopping session if they have one.
func (c Client) LeaveQueue(ctx context.Context, req QueueEntryRef) error {
	_, err := c.conn().
		Submit(ctx, "leave queue", req.Event, &command.LeaveQueue{Header: conn.BuyerHeader(req.CommandID, req.IdempotencyKey, command.KindFor[command.LeaveQueue](), req.Key.Buyer(), holdfast.HoldID{}), Proof: req.Proof()})
	return err
}

// QueueEntry reads the state of a queue entry. If req.Key and req.Path do not prove ownership of the entry, it returns
// an error of kind holdfast.NotFound.
func (c Client) QueueEntry(
	ctx context.Context,
	req QueueEntryRef,
	opts ...client.ReadOption,
) (holdfast.QueueEntry, error) {
	q := query.QueueEntryRequest{Number: req.Number, Key: req.Key, Path: req.Path}
	return conn.Ask(ctx, c.conn(), req.Event, query.QueueEntry, q, opts)
}

// Visitor reads the session and holds of a buyer. If the buyer has neither, the error is of kind holdfast.NotFound.
func (c Client) Visitor(
	ctx context.Context,
	event holdfast.EventRef,
	buyer holdfast.BuyerID,
	opts ...client.ReadOption,
) (holdfast.Visitor, error) {
	return conn.Ask(ctx, c.conn(), event, query.Visitor, query.VisitorRequest{Buyer: buyer}, opts)
}
