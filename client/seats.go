package client

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Seats returns a consistent snapshot of the states of all seats of an event.
func (c *Client) Seats(ctx context.Context, event holdfast.EventRef, opts ...ReadOption) (holdfast.SeatMap, error) {
	return conn.Ask(ctx, c, event, query.Seats, query.None{}, conn.ReadOptions(opts)...)
}
