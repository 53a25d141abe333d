package client

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/internal/query"
)

// Named returns a reference to the event with this name.
func Named(name string) EventRef { return EventRef{Name: name} }

// Locate looks up an event by name or id, and returns a reference with its ID and Shard set. If the event does not
// exist, the error is of kind holdfast.NotFound.
func (c *Client) Locate(ctx context.Context, event EventRef) (EventRef, error) {
	event, err := c.conn().Resolve(ctx, event)
	if err != nil {
		return event, conn.WithOp("find event", err)
	}
	return event, nil
}

// Event reads an event.
func (c *Client) Event(ctx context.Context, event EventRef, opts ...ReadOption) (view.Event, error) {
	e, err := c.event(ctx, event, opts)
	if err == nil && e.Spec.Status == eventspec.StatusDeleted {
		c.conn().EvictEvent(e.EventRef) // drop it from the cache, because a new event may reuse the name
		return view.Event{}, deletedError("get event", e.Name)
	}
	return e, err
}

func deletedError(op, name string) error {
	return &holdfast.Error{Kind: holdfast.NotFound, Op: op, Field: "event", Message: "the event was deleted: " + name}
}

// The event method reads an event's current state, even if the event was deleted.
func (c *Client) event(ctx context.Context, event EventRef, opts []ReadOption) (view.Event, error) {
	return conn.Ask(ctx, c.conn(), event, query.Event, query.None{}, opts)
}

// Seats returns a consistent snapshot of the states of all seats of an event.
func (c *Client) Seats(ctx context.Context, event EventRef, opts ...ReadOption) (holdfast.SeatMap, error) {
	return conn.Ask(ctx, c.conn(), event, query.Seats, query.None{}, opts)
}

// Picture downloads an event's picture. It returns an error of kind holdfast.NotFound if no picture has been uploaded.
func (c *Client) Picture(ctx context.Context, event EventRef, opts ...ReadOption) ([]byte, error) {
	return conn.Ask(ctx, c.conn(), event, query.Picture, query.None{}, opts)
}

// PutPicture uploads an event's picture. The event's spec must already contain the picture's hash; otherwise the upload
// is refused with holdfast.EventChanged.
func (c *Client) PutPicture(ctx context.Context, event EventRef, data []byte) error {
	_, err := c.conn().Submit(ctx, "put picture", event, &command.PutPicture{Data: data})
	return err
}

// OpenSale opens an event's sale, or continues it after PauseSale.
func (c *Client) OpenSale(ctx context.Context, event EventRef) error {
	return c.setSale(ctx, "open sale", event, holdfast.SaleOpen)
}

// PauseSale stops new holds. Existing holds can still be paid.
func (c *Client) PauseSale(ctx context.Context, event EventRef) error {
	return c.setSale(ctx, "pause sale", event, holdfast.SalePaused)
}

// CloseSale permanently ends an event's sale.
func (c *Client) CloseSale(ctx context.Context, event EventRef) error {
	return c.setSale(ctx, "close sale", event, holdfast.SaleClosed)
}

func (c *Client) setSale(ctx context.Context, op string, event EventRef, state holdfast.SaleState) error {
	_, err := c.conn().Submit(ctx, op, event, &command.SetSale{State: state})
	return err
}

// Block takes free seats off sale. If any of the given seats is held or sold, it blocks none.
func (c *Client) Block(ctx context.Context, event EventRef, seats ...holdfast.SeatIndex) error {
	_, err := c.conn().Submit(ctx, "block", event, &command.Block{Seats: seats})
	return err
}

// Unblock atomically puts blocked seats back on sale.
func (c *Client) Unblock(ctx context.Context, event EventRef, seats ...holdfast.SeatIndex) error {
	_, err := c.conn().Submit(ctx, "unblock", event, &command.Block{Unblock: true, Seats: seats})
	return err
}

// Events returns all events of the cluster, ordered by id. The client remembers their shards.
func (c *Client) Events(ctx context.Context, opts ...ReadOption) ([]EventSummary, error) {
	return c.conn().Events(ctx, conn.ReadOptions(opts)...)
}
