package plumbing

import (
	"context"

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
