package conn

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/retry"
)

// WithOperationKey returns a context for the calls of one operation. The first command about the event whose kind
// TakesOperationKey gets the key, so the shard stores the key in the same step in which it makes the change.
func WithOperationKey(ctx context.Context, event holdfast.EventID, key holdfast.IdempotencyKey) context.Context {
	return context.WithValue(ctx, operationKeyName{}, &operationKey{event: event, key: key})
}

type operationKeyName struct{}

type operationKey struct {
	event holdfast.EventID
	key   holdfast.IdempotencyKey
	given atomic.Bool
}

func (k *operationKey) giveTo(event holdfast.EventID, cmd command.Command) {
	if event == k.event && command.KindOfCommand(cmd).TakesOperationKey() && !k.given.Swap(true) {
		cmd.Head().IdempotencyKey = k.key
	}
}

// IdempotencyKeyUsed reports whether the shard has stored an outcome for the key that BuyerHeader derives from the same
// arguments. It changes nothing and does not use up the key.
func (c *Conn) IdempotencyKeyUsed(ctx context.Context, event holdfast.EventRef, key string, kind command.Kind,
	buyer holdfast.BuyerID, hold holdfast.HoldID) (used bool, err error) {
	if key == "" {
		return false, nil
	}
	outcome, err := c.ProbeKey(ctx, event, func(id holdfast.CommandID) command.Command {
		return &command.Release{
			Header: BuyerHeader(id, key, kind, buyer, hold),
			Buyer:  buyer,
			Hold:   holdfast.HoldID(id),
		}
	})
	return outcome == holdfast.CommandReused, err
}

// ProbeKey returns the outcome that the shard has stored for a command's idempotency key: holdfast.CommandReused if that
// was for other contents, and 0 if there is none. build returns the command with the given id. It is not executed.
func (c *Conn) ProbeKey(ctx context.Context, event holdfast.EventRef,
	build func(holdfast.CommandID) command.Command) (_ holdfast.Outcome, err error) {
	const op = "look up key"
	event, err = c.Resolve(ctx, event)
	if err != nil {
		return 0, WithOp(op, err)
	}
	conn, err := c.shardConn(event.Shard)
	if err != nil {
		return 0, WithOp(op, err)
	}
	validUntil, err := conn.validUntil(ctx, c.Deadline(ctx))
	if err != nil {
		return 0, WithOp(op, err)
	}
	// Find out whether the shard knows the idempotency key by sending a command with an invalid id. The shard never
	// executes such a command, but it checks the key before the id, and answers CommandReused if it knows the key.
	//
	// An expired id is normally used. If the shard's clock has not started, no id has expired yet, so use one that lies
	// too far in the future.
	id := newID(0)
	if validUntil == holdfast.Clock(0).Add(retry.Validity) {
		id = newID(validUntil.Add(24 * time.Hour))
	}
	probe := build(id)
	result, err := c.Submit(ctx, event, probe)
	if errors.Is(err, holdfast.Unknown) { // submit does not retry an expired id
		result, err = c.Submit(ctx, event, probe)
	}
	switch {
	case retry.OutsideValidity(result.Outcome):
		return 0, nil
	case result.Outcome == holdfast.CommandReused,
		result.Outcome != 0 && result.Outcome.Remembered() && result.Outcome != holdfast.EventMigrated:
		return result.Outcome, nil
	}
	return 0, err
}

// BuyerHeader returns a command's header with the idempotency key that a buyer's key has for this kind and hold.
func BuyerHeader(
	id holdfast.CommandID, key string, kind command.Kind, buyer holdfast.BuyerID, hold holdfast.HoldID,
) command.Header {
	return command.Header{ID: id, IdempotencyKey: command.NewIdempotencyKey(key, kind, buyer, hold)}
}
