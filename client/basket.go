package client

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file joins holds on several dates of a show to a basket, which one payment buys.

// BasketRequest adds a date to the basket of a buyer's hold.
type BasketRequest struct {
	CommandID      holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	IdempotencyKey string             // optional, for retries: see HoldRequest.IdempotencyKey

	Event  holdfast.EventRef // the date to add
	Buyer  holdfast.BuyerID
	Basket holdfast.HoldID // any open hold of the basket, or one that is alone so far

	// Hold is an open hold of the buyer on Event. If it is zero, the seats of Basket are held there, with their price types where
	// the buyer may have them, and without add-ons.
	Hold holdfast.HoldID
	// Code and Network are those of a HoldRequest for these seats. Without a Code, that of Basket applies if it has a use left.
	Code    holdfast.AccessCode
	Network holdfast.Trait
}

// AddToBasket puts a date into a basket, and returns its hold. Each date passes its own rules for buyers, and all holds then end at
// the earliest of their deadlines. A refusal changes nothing.
//
// GetHold lists the basket in holdfast.Hold.Basket. Quote, BeginPayment and Sell of its first hold are for all dates, and the payment
// needs holdfast.CaptureAutomatic. Each hold becomes an order of one purchase. Release takes one date out.
func (c *Client) AddToBasket(ctx context.Context, req BasketRequest) (holdfast.Hold, error) {
	head := conn.BuyerHeader(req.CommandID, req.IdempotencyKey, StepAddToBasket.kind(), req.Buyer, req.Basket)
	var cmd command.Command = &command.JoinBasket{Header: head, Buyer: req.Buyer, Hold: req.Hold, Basket: req.Basket}
	if req.Hold.IsZero() {
		cmd = &command.HoldSameSeats{Header: head, Buyer: req.Buyer, Basket: req.Basket, Code: req.Code, Network: req.Network}
	}
	result, err := c.conn().Submit(ctx, req.Event, cmd)
	return c.conn().HoldFromResult(ctx, &result, err, req.Buyer, holdfast.HoldHeld)
}

// ReleaseBasket ends an open hold and all others of its basket.
func (c *Client) ReleaseBasket(ctx context.Context, req HoldRef) error {
	head := conn.BuyerHeader(req.CommandID, req.IdempotencyKey, StepReleaseBasket.kind(), req.Buyer, req.Hold)
	_, err := c.conn().Submit(ctx, req.Event, &command.ReleaseBasket{Header: head, Buyer: req.Buyer, Hold: req.Hold, CoolDown: req.CoolDown})
	return err
}

// OtherDates says for each coming date of the show that is not in the basket whether AddToBasket would succeed now. req.Event is the
// date of req.Basket, and req.Hold is not used. The error is of kind holdfast.NotFound if that hold has ended or is sold.
func (c *Client) OtherDates(ctx context.Context, req BasketRequest, opts ...ReadOption) ([]holdfast.OtherDate, error) {
	request := query.OtherDatesRequest{Hold: req.Basket, Code: req.Code, Network: req.Network}
	return conn.Ask(ctx, c, req.Event, query.OtherDates, request, conn.ReadOptions(opts)...)
}
