package client

import (
	"context"
	"errors"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/internal/query"
)

// Seats returns a consistent snapshot of the states of all seats of an event.
func (c *Client) Seats(ctx context.Context, event holdfast.EventRef, opts ...ReadOption) (holdfast.SeatMap, error) {
	return conn.Ask(ctx, c.conn(), event, query.Seats, query.None{}, opts)
}

// Block takes free seats off sale. If any of the given seats is held or sold, it blocks none.
func (c *Client) Block(ctx context.Context, event holdfast.EventRef, seats ...holdfast.SeatIndex) error {
	_, err := c.conn().Submit(ctx, "block", event, &command.Block{Seats: seats})
	return err
}

// Unblock atomically puts blocked seats back on sale.
func (c *Client) Unblock(ctx context.Context, event holdfast.EventRef, seats ...holdfast.SeatIndex) error {
	_, err := c.conn().Submit(ctx, "unblock", event, &command.Block{Unblock: true, Seats: seats})
	return err
}

// Allocate atomically moves seats into an allocation (a pool of seats set aside, for example for the press), or back to
// "public". Allocations are part of the event's spec, so ApplyEvent with the old spec undoes the change.
//
// It fails with:
//   - holdfast.SeatTaken if any seat is held or sold (use ApplyEvent to move those);
//   - holdfast.Invalid for wheelchair spaces, companion seats and extras such as parking;
//   - holdfast.EventChanged if someone else changes the spec at the same time.
func (c *Client) Allocate(ctx context.Context, event holdfast.EventRef, allocation string, seats ...holdfast.SeatIndex) error {
	const op = "allocate"
	e, err := c.Event(ctx, event)
	if err != nil {
		return conn.WithOp(op, err)
	}
	to, err := e.Spec.FindAllocation(allocation)
	if err != nil {
		return conn.WithOp(op, err)
	}
	accessible := func(a holdfast.AllocationIndex) bool {
		return a != holdfast.Public && a == e.Spec.Accessible.Allocation
	}
	if accessible(to) {
		return conn.WithOp(op, conn.Invalid("allocation", "it is that of the wheelchair spaces"))
	}
	of := e.Layout.Allocations(&e.Spec)
	for _, u := range seats {
		if int(u) >= len(of) || accessible(of[u]) || e.Layout.IsExtra(u) {
			return conn.WithOp(op, conn.Invalid("seats", "%s is no ordinary seat; nothing was changed", e.Layout.Label(u)))
		}
		of[u] = to
	}
	next := e.Layout.WithAllocations(of)
	change := &command.PutEvent{MayChangeSeats: true, ExpectedVersion: e.Version, Spec: next, RefuseIfTaken: true}
	_, err = c.conn().Submit(ctx, op, e.EventRef, change)
	if refused, ok := errors.AsType[*holdfast.Refusal](err); ok && refused.Outcome == holdfast.SeatTaken {
		// Look up which seats are held or sold, so that the error can list them. If the lookup fails, it lists none.
		states, _ := c.Seats(ctx, e.EventRef)
		taken := e.Layout.Reallocated(&next, states.Taken)
		refused.Unavailable = taken[:min(len(taken), command.ResultSeatsMax)]
	}
	return err
}
