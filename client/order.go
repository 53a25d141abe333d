package client

import (
	"context"
	"iter"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// GetOrder reads an order. It returns an error of kind holdfast.NotFound if the order does not exist.
func (c *Client) GetOrder(
	ctx context.Context, event holdfast.EventRef, id holdfast.OrderID, opts ...ReadOption,
) (holdfast.Order, error) {
	return conn.Ask(ctx, c, event, query.Order, query.OrderRequest{Order: id}, conn.ReadOptions(opts)...)
}

// GetPurchase reads the purchase to which an order belongs, with all its exchanges and add-ons, at one log position. id may
// be that of any of its orders, and event is the date of that order. It returns an error of kind holdfast.NotFound if the
// event has no such order.
func (c *Client) GetPurchase(
	ctx context.Context, event holdfast.EventRef, id holdfast.OrderID, opts ...ReadOption,
) (holdfast.Purchase, error) {
	return conn.Ask(ctx, c, event, query.Purchase, query.OrderRequest{Order: id}, conn.ReadOptions(opts)...)
}

// Orders returns a consistent listing of all orders of an event. If the iterator yields an error, it stops, and the
// listing is incomplete.
func (c *Client) Orders(
	ctx context.Context, event holdfast.EventRef, opts ...ReadOption,
) iter.Seq2[holdfast.Order, error] {
	return conn.Items(ctx, c, event, query.Orders, query.OrdersRequest{}, conn.ReadOptions(opts)...)
}

// OrdersOf is like Orders, but returns only the orders placed with the email address that emailHash identifies.
func (c *Client) OrdersOf(
	ctx context.Context, event holdfast.EventRef, emailHash holdfast.EmailHash, opts ...ReadOption,
) iter.Seq2[holdfast.Order, error] {
	return conn.Items(ctx, c, event, query.OrdersOf, query.OrdersOfRequest{EmailHash: emailHash}, conn.ReadOptions(opts)...)
}

// EmailOrder emails the buyer the current state of the order and a link to the tickets. It is refused with
// holdfast.OrderWithoutEmail if the order has no email address.
//
// Pass a zero emailHash to use the order's current address. Another value is for holdfast's own programs, which store the
// new address first. It invalidates the links in earlier emails: see holdfast.Order.TicketVersion.
func (c *Client) EmailOrder(
	ctx context.Context, event holdfast.EventRef, id holdfast.OrderID, emailHash holdfast.EmailHash,
) error {
	_, err := c.conn().Submit(ctx, event, &command.EmailOrder{Order: id, EmailHash: emailHash})
	return err
}

// OrderReceipts returns the receipts and credit notes of an order, oldest first. An order that cost nothing has none.
// The error is of kind holdfast.NotFound if the event has no such order.
func (c *Client) OrderReceipts(ctx context.Context, event holdfast.EventRef, order holdfast.OrderID,
	opts ...ReadOption) ([]holdfast.Receipt, error) {
	return conn.Ask(ctx, c, event, query.OrderReceipts, query.OrderRequest{Order: order}, conn.ReadOptions(opts)...)
}

// ReturnOrder lets a buyer return an order after the event was postponed. It refunds the order including fees, and puts
// the seats back on sale, except for tickets that were transferred or used at a door. It is refused with
// holdfast.ReturnNotAllowed unless the organizer has offered such refunds: see holdfast.Order.ReturnUntil. The purchase's
// other orders for that date are returned with it, if they can be.
func (c *Client) ReturnOrder(ctx context.Context, event holdfast.EventRef, id holdfast.OrderID) error {
	_, err := c.conn().Submit(ctx, event, &command.ReturnOrder{Order: id})
	return err
}
