package queue

import (
	"context"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the commands and reads of a visitor's queue entry.

// EntryRef identifies a visitor's entry in an event's queue, and proves that the caller owns it. Key is the
// visitor's secret. Visitors join in batches, and Path is the Merkle proof that Key was in this entry's batch (see
// package draw).
type EntryRef struct {
	CommandID holdfast.CommandID // optional, for retries: see client.HoldRequest; ignored by reads
	// IdempotencyKey optionally makes retries safe (see client.HoldRequest). Only Leave uses it.
	IdempotencyKey string
	Event          holdfast.EventRef
	Number         holdfast.QueueNumber
	Key            holdfast.QueueKey
	Path           []draw.Hash
	Network        holdfast.Trait // see command.Proof
}

// Proof returns the proof as commands have it.
func (p EntryRef) Proof() command.Proof {
	return command.Proof{QueueNumber: p.Number, Key: p.Key, Path: p.Path, Network: p.Network}
}

// Joiner is a visitor who joins a queue.
type Joiner struct {
	Key     holdfast.QueueKey
	Network holdfast.Trait      // zero gives the entry full weight
	Code    holdfast.AccessCode // only in a phase that needs one
}

// JoinOnce adds between 1 and holdfast.JoinLeavesMax visitors to a queue, and returns the queue entry for each
// visitor's key. Passing the same key again returns the same entry, so the call is always safe to repeat. Unlike
// a command.JoinBatch with a root, it uses memory on the shard for each visitor: see holdfast.ListedJoinsMax.
//
// If a code gives no entry, that visitor's Refusal says why.
func JoinOnce(ctx context.Context, c *client.Client, event holdfast.EventRef, visitors ...Joiner) ([]command.JoinedQueueEntry, error) {
	const op = "join once"
	if len(visitors) < 1 || len(visitors) > holdfast.JoinLeavesMax {
		return nil, conn.WithOp(op,
			conn.Invalid("keys", "%d keys; a call takes 1 to %d", len(visitors), holdfast.JoinLeavesMax))
	}
	event, err := conn.Of(c).Resolve(ctx, event)
	if err != nil {
		return nil, conn.WithOp(op, err)
	}
	join := &command.JoinBatch{}
	for _, v := range visitors {
		join.Leaves = append(join.Leaves, draw.Leaf(event.ID, v.Key))
		join.Networks = append(join.Networks, v.Network)
		join.Codes = append(join.Codes, v.Code)
	}
	if !slices.ContainsFunc(visitors, func(v Joiner) bool { return v.Code != holdfast.AccessCode{} }) {
		join.Codes = nil
	}
	result, err := conn.Of(c).Submit(ctx, event, join)
	if err == nil && len(result.Entries) != len(visitors) {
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
func StartSession(ctx context.Context, c *client.Client, ref EntryRef) (holdfast.QueueEntryStatus, error) {
	start := &command.StartSession{Header: command.Header{ID: ref.CommandID}, Proof: ref.Proof()}
	result, err := conn.Of(c).Submit(ctx, ref.Event, start)
	return result.QueueEntryStatus(), err
}

// Leave removes a visitor from the queue, and ends their shopping session if they have one.
func Leave(ctx context.Context, c *client.Client, ref EntryRef) error {
	kind := command.KindFor[command.LeaveQueue]()
	head := conn.BuyerHeader(ref.CommandID, ref.IdempotencyKey, kind, ref.Key.Buyer(), holdfast.HoldID{})
	_, err := conn.Of(c).Submit(ctx, ref.Event, &command.LeaveQueue{Header: head, Proof: ref.Proof()})
	return err
}

// ReadEntry reads the state of a queue entry. If ref.Key and ref.Path do not prove ownership of the entry, it returns
// an error of kind holdfast.NotFound.
func ReadEntry(ctx context.Context, c *client.Client, ref EntryRef,
	opts ...client.ReadOption) (holdfast.QueueEntry, error) {
	q := query.QueueEntryRequest{Number: ref.Number, Key: ref.Key, Path: ref.Path, Network: ref.Network}
	return conn.Ask(ctx, c, ref.Event, query.QueueEntry, q, conn.ReadOptions(opts)...)
}

// ReadVisitor reads the session and holds of a buyer. If the buyer has neither, the error is of kind holdfast.NotFound.
// Unlike other stale reads, a stale one may also give that error because the member lags.
func ReadVisitor(ctx context.Context, c *client.Client, event holdfast.EventRef, buyer holdfast.BuyerID,
	opts ...client.ReadOption) (holdfast.Visitor, error) {
	return conn.Ask(ctx, c, event, query.Visitor, query.VisitorRequest{Buyer: buyer}, conn.ReadOptions(opts)...)
}

// JoinWaitlist sends join with the command id and the idempotency key of ref.
func JoinWaitlist(ctx context.Context, c *client.Client, ref client.HoldRef, join *command.JoinWaitlist) error {
	join.Header = conn.BuyerHeader(ref.CommandID, ref.IdempotencyKey, command.KindOfCommand(join), ref.Buyer, ref.Hold)
	_, err := conn.Of(c).Submit(ctx, ref.Event, join)
	return err
}

// LeaveWaitlist takes ref.Buyer off the event's waitlist.
func LeaveWaitlist(ctx context.Context, c *client.Client, ref client.HoldRef) error {
	kind := command.KindFor[command.LeaveWaitlist]()
	head := conn.BuyerHeader(ref.CommandID, ref.IdempotencyKey, kind, ref.Buyer, ref.Hold)
	_, err := conn.Of(c).Submit(ctx, ref.Event, &command.LeaveWaitlist{Header: head, Buyer: ref.Buyer})
	return err
}

// ClaimOffer makes ref.Buyer the buyer of ref.Hold, which the waitlist has offered by email. For the offer of a ballot,
// entrant must be the buyer who has entered it.
func ClaimOffer(ctx context.Context, c *client.Client, ref client.HoldRef, entrant holdfast.BuyerID) error {
	return conn.Of(c).Send(ctx, ref.Event, &command.ClaimOffer{Hold: ref.Hold, Buyer: ref.Buyer, Entrant: entrant})
}
