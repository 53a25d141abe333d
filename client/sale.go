package client

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// OpenSale opens an event's sale, or continues it after PauseSale.
func (c *Client) OpenSale(ctx context.Context, event holdfast.EventRef) error {
	return c.setSale(ctx, "open sale", event, holdfast.SaleOpen)
}

// PauseSale stops new holds. Existing holds can still be paid.
func (c *Client) PauseSale(ctx context.Context, event holdfast.EventRef) error {
	return c.setSale(ctx, "pause sale", event, holdfast.SalePaused)
}

// CloseSale permanently ends an event's sale.
func (c *Client) CloseSale(ctx context.Context, event holdfast.EventRef) error {
	return c.setSale(ctx, "close sale", event, holdfast.SaleClosed)
}

func (c *Client) setSale(ctx context.Context, op string, event holdfast.EventRef, state holdfast.SaleState) error {
	_, err := c.conn().Submit(ctx, event, &command.SetSale{State: state})
	return err
}

// Sales reads an event's sales statistics. It is expensive: the member adds up all orders while it is also serving
// buyers, so pause between calls (see report.RefreshInterval). If the event does not exist, the error is of kind
// holdfast.NotFound.
func (c *Client) Sales(ctx context.Context, event holdfast.EventRef, opts ...ReadOption) (s view.Sales, err error) {
	slow := append(conn.ReadOptions(opts), conn.MemberTimeout(TimeoutDefault))
	return conn.Ask(ctx, c, event, query.Sales, query.None{}, slow...)
}
