package client

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Seats returns a consistent snapshot of the states of all seats of an event.
func (c *Client) Seats(ctx context.Context, event holdfast.EventRef, opts ...ReadOption) (holdfast.SeatMap, error) {
	return conn.Ask(ctx, c, event, query.Seats, query.None{}, conn.ReadOptions(opts)...)
}

// Block takes free seats off sale. If any of the given seats is held or sold, it blocks none.
func (c *Client) Block(ctx context.Context, event holdfast.EventRef, seats ...holdfast.SeatIndex) error {
	_, err := c.conn().Submit(ctx, event, &command.Block{Seats: seats})
	return err
}

// Unblock atomically puts blocked seats back on sale.
func (c *Client) Unblock(ctx context.Context, event holdfast.EventRef, seats ...holdfast.SeatIndex) error {
	_, err := c.conn().Submit(ctx, event, &command.Block{Unblock: true, Seats: seats})
	return err
}

// Allocate atomically moves seats into an allocation (a pool of seats set aside, for example for the press), or back to
// "public". The seats stay in the allocation even if ApplyEvent is called with a spec that has them on public sale.
//
// It fails with:
//   - holdfast.SeatTaken if any seat is held or sold (use ApplyEvent to move those);
//   - holdfast.Invalid for wheelchair spaces, companion seats and extras such as parking.
func (c *Client) Allocate(
	ctx context.Context,
	event holdfast.EventRef,
	allocation string,
	seats ...holdfast.SeatIndex,
) error {
	const op = "allocate"
	e, err := c.Event(ctx, event)
	if err != nil {
		return conn.WithOp(op, err)
	}
	to, err := e.Spec.FindAllocation(allocation) // the shard needs the exact spelling
	if err != nil {
		return conn.WithOp(op, err)
	}
	return c.change(ctx, op, e.EventRef, &command.Allocate{Allocation: e.Spec.AllocationName(to), Seats: seats})
}
