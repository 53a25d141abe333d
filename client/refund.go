package client

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/conn"
)

// RefundRequest asks for the refund of an order or of some of its seats.
type RefundRequest struct {
	CommandID   holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	Event       holdfast.EventRef
	Order       holdfast.OrderID
	Seats       []holdfast.SeatIndex // the seats to refund, unless All is set
	All         bool                 // refund all remaining seats
	ReturnSeats bool                 // put the seats back on sale
	Reason      holdfast.RefundReason
	// ManualReference is set if the organizer has refunded the money directly, by bank transfer or in cash; the payment
	// provider then refunds nothing. The value identifies that transfer, in at most 64 bytes. It
	// must not name the buyer, because it is stored for good and cannot be erased.
	ManualReference string
}

// Refunded is the result of Refund.
type Refunded struct {
	State       holdfast.OrderState // the order's state after the refund
	Effect      holdfast.EffectID   // id of the pending refund, or 0 if the payment must be captured first
	LogPosition holdfast.LogPosition
}

// Refund records a refund in the shard. A background worker then sends it to the payment provider.
func (c *Client) Refund(ctx context.Context, req RefundRequest) (Refunded, error) {
	if req.All == (len(req.Seats) > 0) {
		return Refunded{}, conn.WithOp("refund", conn.Invalid("seats", "give either Seats or All; nothing was refunded"))
	}
	result, err := c.conn().Submit(ctx, "refund", req.Event, &command.Refund{Header: command.Header{ID: req.CommandID}, Order: req.Order, Reason: req.Reason, ReturnSeats: req.ReturnSeats, Seats: req.Seats,
		ManualReference: req.ManualReference})
	if err != nil {
		return Refunded{}, err
	}
	return Refunded{State: result.OrderState, Effect: result.Effect, LogPosition: result.LogPosition}, nil
}

// ReturnOrder lets a buyer return an order after the event was postponed. It refunds the order including fees, and puts
// the seats back on sale. It is refused with holdfast.ReturnNotAllowed unless the organizer has offered such refunds:
// see NewDate.RefundUntil.
func (c *Client) ReturnOrder(ctx context.Context, event holdfast.EventRef, id holdfast.OrderID) error {
	_, err := c.conn().Submit(ctx, "return order", event, &command.ReturnOrder{Order: id})
	return err
}

// MarkRefunded records that the organizer has paid a failed refund by other means, such as a bank transfer. The
// reference identifies that transfer and is shown with the order. It must be 1 to 64 bytes long.
func (c *Client) MarkRefunded(ctx context.Context, event holdfast.EventRef, refund holdfast.EffectID, reference string) error {
	_, err := c.conn().Submit(ctx, "mark refunded", event, &command.MarkRefunded{Effect: refund, Reference: reference})
	return err
}
