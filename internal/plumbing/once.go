package plumbing

import (
	"context"
	"crypto/sha256"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// CancelPaymentOnce cancels a hold's payment to prepare for another command, of kind next. The caller sends that
// command afterwards, with req.IdempotencyKey. If the shard has already seen that command, this call is a late
// duplicate: it fails with holdfast.CommandReused and changes nothing, so it cannot cancel a newer payment.
func (c Client) CancelPaymentOnce(ctx context.Context, next command.Kind, req client.HoldRef) (holdfast.Hold, error) {
	result, err := c.conn().Submit(ctx, "cancel payment", req.Event, &command.CancelPayment{
		Header: conn.BuyerHeader(req.CommandID, req.IdempotencyKey, next, req.Buyer, req.Hold),
		Buyer:  req.Buyer,
		Hold:   req.Hold,
	})
	return result.AsHold(req.Buyer, holdfast.HoldHeld), err
}

// IdempotencyKeyUsed reports whether the shard has already stored an outcome for req.IdempotencyKey, for a command of
// the given kind with req.Buyer and req.Hold. It changes nothing and does not use up the key. Use it to recognise a
// repeated request before doing work outside the shard. A false result can be outdated at once, because a concurrent
// copy of the request may use the key right afterwards.
func (c Client) IdempotencyKeyUsed(ctx context.Context, kind command.Kind, req client.HoldRef) (bool, error) {
	return c.conn().IdempotencyKeyUsed(ctx, req.Event, req.IdempotencyKey, kind, req.Buyer, req.Hold)
}

// Request is an organizer's request with an idempotency key. It may take several commands, or none.
type Request struct {
	Key      string   // the caller's idempotency key, with whatever else sets it apart from the keys of other callers
	Contents [16]byte // a hash of what it asks for
}

// commandKey is the idempotency key of the command that makes the request's change. It covers the contents, because the
// command's own may differ when the request is repeated later.
func (r Request) commandKey() holdfast.IdempotencyKey {
	hash := sha256.Sum256(append(r.Contents[:], r.Key...))
	return holdfast.IdempotencyKey(hash[:])
}

// In returns a context with which the shard executes the request's change of the event once: see conn.WithOperationKey.
func (r Request) In(ctx context.Context, event holdfast.EventID) context.Context {
	return conn.WithOperationKey(ctx, event, r.commandKey())
}

// RequestOutcome returns the outcome of the change that was sent with the context of Request.In, or 0 if there was none.
func (c Client) RequestOutcome(ctx context.Context, event holdfast.EventRef, r Request) (holdfast.Outcome, error) {
	return conn.Ask(ctx, c.conn(), event, query.KeyOutcome, query.KeyRequest{Key: r.commandKey()}, conn.Latest)
}

// marker returns the command under which a shard remembers the request. It releases a hold that does not exist, and so
// changes nothing but the deduplication table, which moves with the event.
func (r Request) marker(id holdfast.CommandID) command.Command {
	hash := sha256.Sum256([]byte(r.Key))
	buyer := holdfast.BuyerID(hash[:])
	return &command.Release{Header: conn.BuyerHeader(id, r.Key, command.KindRelease, buyer, holdfast.HoldID{}),
		Buyer: buyer, Hold: r.Contents}
}

// RememberRequest notes in an event's shard that a request has been executed, for up to holdfast.IdempotencyKeyLife.
func (c Client) RememberRequest(ctx context.Context, event holdfast.EventRef, r Request) error {
	result, err := c.conn().Submit(ctx, "remember request", event, r.marker(holdfast.CommandID{}))
	if result.Outcome == holdfast.HoldUnknown {
		return nil
	}
	return err
}

// RequestRemembered reports whether RememberRequest was called for the request. It is refused with
// holdfast.CommandReused if the key was used for other contents.
func (c Client) RequestRemembered(ctx context.Context, event holdfast.EventRef, r Request) (bool, error) {
	outcome, err := c.conn().ProbeKey(ctx, event, r.marker)
	if outcome == holdfast.CommandReused {
		return false, &holdfast.Refusal{Op: "look up key", Outcome: outcome}
	}
	return outcome == holdfast.HoldUnknown, err
}

// EventEvenIfDeleted reads an event, or what is left of a deleted one whose name is not free yet.
func (c Client) EventEvenIfDeleted(ctx context.Context, event holdfast.EventRef) (view.Event, error) {
	return conn.Ask(ctx, c.conn(), event, query.Event, query.None{}, conn.Latest)
}
