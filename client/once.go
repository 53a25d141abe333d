package client

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// This file helps a shop to handle a buyer's request once, when that request takes several calls.

// Step names the call that carries the idempotency key of a buyer's request.
type Step uint8

// The calls that can follow CancelPaymentBefore.
const (
	StepBeginPayment Step = iota
	StepSwap
	StepSetPriceTypes
	StepRelease
	StepAddToBasket // its hold is BasketRequest.Basket
	StepReleaseBasket
)

func (s Step) kind() command.Kind {
	switch s {
	case StepSwap:
		return command.KindSwap
	case StepSetPriceTypes:
		return command.KindFor[command.SetPriceTypes]()
	case StepRelease:
		return command.KindRelease
	case StepAddToBasket:
		return command.KindFor[command.JoinBasket]()
	case StepReleaseBasket:
		return command.KindFor[command.ReleaseBasket]()
	}
	return command.KindBeginPayment
}

// CancelPaymentBefore cancels a hold's payment to prepare for the call next, which the caller makes afterwards with
// req.IdempotencyKey. If the shard has already seen that call, this one is a late duplicate: it fails with
// holdfast.CommandReused and changes nothing, so it cannot cancel a newer payment.
func (c *Client) CancelPaymentBefore(ctx context.Context, next Step, req HoldRef) (holdfast.Hold, error) {
	head := conn.BuyerHeader(req.CommandID, req.IdempotencyKey, next.kind(), req.Buyer, req.Hold)
	result, err := c.conn().Submit(ctx, req.Event, &command.CancelPayment{Header: head, Buyer: req.Buyer, Hold: req.Hold})
	return result.AsHold(req.Buyer, holdfast.HoldHeld), err
}

// IdempotencyKeyUsed reports whether the shard has already stored an outcome for req.IdempotencyKey, for this step with
// req.Buyer and req.Hold. It changes nothing and does not use up the key. Use it to recognise a repeated request before
// doing work outside the shard. A false result can be outdated at once, because a concurrent copy of the request may use
// the key right afterwards.
func (c *Client) IdempotencyKeyUsed(ctx context.Context, step Step, req HoldRef) (bool, error) {
	return c.conn().IdempotencyKeyUsed(ctx, req.Event, req.IdempotencyKey, step.kind(), req.Buyer, req.Hold)
}
