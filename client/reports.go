package client

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/internal/query"
)

// Sales reads an event's sales statistics. It is expensive: the member adds up all orders while it is also serving
// buyers, so pause between calls (see report.RefreshInterval). If the event does not exist, the error is of kind
// holdfast.NotFound.
func (c *Client) Sales(ctx context.Context, event EventRef, opts ...ReadOption) (s view.Sales, err error) {
	slow := append(conn.ReadOptions(opts), conn.MemberTimeout(TimeoutDefault))
	return conn.Ask(ctx, c.conn(), event, query.Sales, query.None{}, slow)
}
