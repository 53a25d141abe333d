package plumbing

import (
	"context"
	"crypto/sha256"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/conn"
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

// Request is a request that takes several commands, or commands without an idempotency key.
type Request struct {
	Key      string   // the caller's idempotency key, with whatever else sets it apart from the keys of other callers
	Contents [16]byte // a hash of what it asks for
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
