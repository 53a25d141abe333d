package operation

import (
	"context"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file lets an event's shard remember the idempotency keys of organizers' requests.

// keyedRequest is an organizer's request with an idempotency key. It may take several commands, or none.
type keyedRequest struct {
	Key      string   // the caller's idempotency key, with whatever else sets it apart from the keys of other callers
	Contents [16]byte // a hash of what it asks for
}

// commandKey is the idempotency key of the command that makes the request's change. It covers the contents, because the
// command's own may differ when the request is repeated later.
func (r keyedRequest) commandKey() holdfast.IdempotencyKey {
	hash := hashdomain.OperationIdempotency.Sum(r.Contents[:], []byte(r.Key))
	return holdfast.IdempotencyKey(hash[:])
}

// In returns a context with which the shard executes the request's change of the event once: see conn.WithOperationKey.
func (r keyedRequest) In(ctx context.Context, event holdfast.EventID) context.Context {
	return conn.WithOperationKey(ctx, event, r.commandKey())
}

// requestOutcome returns the outcome of the change that was sent with the context of keyedRequest.In, or 0 if there was none.
func requestOutcome(ctx context.Context, c *client.Client, event holdfast.EventRef, r keyedRequest) (holdfast.Outcome, error) {
	return conn.Ask(ctx, c, event, query.KeyOutcome, query.KeyRequest{Key: r.commandKey()})
}

// marker returns the command under which a shard remembers the request. It releases a hold that does not exist, and so
// changes nothing but the deduplication table, which migrates with the event.
func (r keyedRequest) marker(id holdfast.CommandID) command.Command {
	hash := hashdomain.RequestMarker.Sum([]byte(r.Key))
	buyer := holdfast.BuyerID(hash[:])
	return &command.Release{Header: conn.BuyerHeader(id, r.Key, command.KindRelease, buyer, holdfast.HoldID{}),
		Buyer: buyer, Hold: r.Contents}
}

// rememberRequest notes in an event's shard that a request has been executed, for up to holdfast.IdempotencyKeyLife.
func rememberRequest(ctx context.Context, c *client.Client, event holdfast.EventRef, r keyedRequest) error {
	result, err := conn.Of(c).Submit(ctx, event, r.marker(holdfast.CommandID{}))
	if result.Outcome == holdfast.HoldUnknown {
		return nil
	}
	return err
}

// requestRemembered reports whether rememberRequest was called for the request. It is refused with
// holdfast.CommandReused if the key was used for other contents.
func requestRemembered(ctx context.Context, c *client.Client, event holdfast.EventRef, r keyedRequest) (bool, error) {
	outcome, err := conn.Of(c).ProbeKey(ctx, event, r.marker)
	if outcome == holdfast.CommandReused {
		return false, &holdfast.Refusal{Op: "look up key", Outcome: outcome}
	}
	return outcome == holdfast.HoldUnknown, err
}
