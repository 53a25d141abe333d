package client

import (
	"context"
	"iter"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/internal/query"
)

// GetOrder reads an order. It returns an error of kind holdfast.NotFound if the order does not exist.
func (c *Client) GetOrder(ctx context.Context, event EventRef, id holdfast.OrderID, opts ...ReadOption) (holdfast.Order, error) {
	return conn.Ask(ctx, c.conn(), event, query.Order, query.OrderRequest{Order: id}, opts)
}

// Orders returns a consistent listing of all orders of an event. If the iterator yields an error, it stops, and the
// listing is incomplete.
func (c *Client) Orders(ctx context.Context, event EventRef, opts ...ReadOption) iter.Seq2[holdfast.Order, error] {
	return conn.Items(ctx, c.conn(), event, query.Orders, query.OrdersRequest{}, opts)
}

// OrdersOf is like Orders, but returns only the orders placed with the email address that mailHash identifies.
func (c *Client) OrdersOf(ctx context.Context, event EventRef, mailHash holdfast.MailHash, opts ...ReadOption) iter.Seq2[holdfast.Order, error] {
	return conn.Items(ctx, c.conn(), event, query.OrdersOf, query.OrdersOfRequest{MailHash: mailHash}, opts)
}

// OrdersWithCode is like Orders, but returns only the orders placed with the given access code.
func (c *Client) OrdersWithCode(ctx context.Context, event EventRef, code holdfast.AccessCode) iter.Seq2[holdfast.Order, error] {
	return conn.Items(ctx, c.conn(), event, query.Orders, query.OrdersRequest{Code: &code}, conn.Latest)
}
