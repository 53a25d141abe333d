package client

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// RefundRequest asks for the refund of an order or of some of its seats.
type RefundRequest struct {
	CommandID holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	// IdempotencyKey makes retries safe where the caller cannot keep a CommandID, as in a web form. It is optional.
	IdempotencyKey string
	Event          holdfast.EventRef
	Order          holdfast.OrderID
	Seats          []holdfast.SeatIndex // the seats to refund, unless All is set
	All            bool                 // refund all remaining seats
	ReturnSeats    bool                 // put the seats back on sale
	Reason         holdfast.RefundReason
	// ManualReference is set if the organizer has refunded the money directly, by bank transfer or in cash; the payment
	// provider then refunds nothing. The value identifies that transfer, in at most 64 bytes. It
	// must not name the buyer, because it is stored for good and cannot be erased. An order that was paid with cash
	// or on the venue's terminal needs none: the caller pays out its refund in the same way.
	ManualReference string
	// Amount, if set, is what the buyer gets instead of what the tickets cost; the organizer keeps the rest. Without
	// Seats and All, no ticket is refunded: the amount gives back fees that were kept earlier, and beyond that is
	// goodwill. Every call refunds it again, unless it repeats the CommandID or IdempotencyKey.
	Amount holdfast.Money
	// Owed refunds nothing new. It records under ManualReference that the organizer has paid out what they owed for an
	// order that was not paid through the provider, after a cancellation or a return. Leave Seats, All and Amount unset.
	Owed bool
}

// request returns the refund in the shard's terms.
func (r *RefundRequest) request() (query.RefundRequest, error) {
	noTickets := !r.All && len(r.Seats) == 0
	empty := noTickets && r.Amount == holdfast.Money{}
	if r.Owed && (!empty || r.ManualReference == "") {
		return query.RefundRequest{}, conn.Invalid("owed",
			"it needs a reference, and takes neither tickets nor an amount; nothing was recorded")
	}
	if r.All && len(r.Seats) > 0 || empty && !r.Owed {
		return query.RefundRequest{}, conn.Invalid(
			"seats",
			"give either Seats or All, or an Amount; nothing was refunded",
		)
	}
	return query.RefundRequest{Order: r.Order, Reason: r.Reason, ReturnSeats: r.ReturnSeats, Seats: r.Seats,
		ManualReference: r.ManualReference, Amount: r.Amount, NoTickets: noTickets}, nil
}

// Refunded is the result of Refund.
type Refunded struct {
	State       holdfast.OrderState // the order's state after the refund
	Effect      holdfast.EffectID   // id of the pending refund, or 0 if the payment must be captured first
	LogPosition holdfast.LogPosition
}

// Refund records a refund in the shard. A background worker then sends it to the payment provider.
func (c *Client) Refund(ctx context.Context, req RefundRequest) (Refunded, error) {
	request, err := req.request()
	if err != nil {
		return Refunded{}, conn.WithOp("refund", err)
	}
	refund := request.Command(req.Event.ID)
	refund.ID = req.CommandID
	refund.IdempotencyKey = command.NewIdempotencyKey(req.IdempotencyKey, command.KindOfCommand(refund),
		holdfast.BuyerID(req.Order), req.Order.Hold())
	result, err := c.conn().Submit(ctx, req.Event, refund)
	if err != nil {
		return Refunded{}, err
	}
	return Refunded{State: result.OrderState, Effect: result.Effect, LogPosition: result.LogPosition}, nil
}

// PreviewRefund returns what Refund would do now, and changes nothing. If the shard would refuse the refund, that
// refusal is in the result's field Refused.
func (c *Client) PreviewRefund(
	ctx context.Context,
	req RefundRequest,
	opts ...ReadOption,
) (holdfast.RefundPreview, error) {
	request, err := req.request()
	if err != nil {
		return holdfast.RefundPreview{}, conn.WithOp("preview refund", err)
	}
	return conn.Ask(ctx, c, req.Event, query.RefundPreview, request, conn.ReadOptions(opts)...)
}

// ReturnOrder lets a buyer return an order after the event was postponed. It refunds the order including fees, and puts
// the seats back on sale, except for tickets that were passed on or used at a door. It is refused with
// holdfast.ReturnNotAllowed unless the organizer has offered such refunds: see NewDate.RefundUntil.
func (c *Client) ReturnOrder(ctx context.Context, event holdfast.EventRef, id holdfast.OrderID) error {
	_, err := c.conn().Submit(ctx, event, &command.ReturnOrder{Order: id})
	return err
}

// MarkRefunded records that the organizer has paid a failed refund by other means, such as a bank transfer. The
// reference identifies that transfer and is shown with the order. It must be 1 to 64 bytes long.
func (c *Client) MarkRefunded(
	ctx context.Context,
	event holdfast.EventRef,
	refund holdfast.EffectID,
	reference string,
) error {
	_, err := c.conn().Submit(ctx, event, &command.MarkRefunded{Effect: refund, Reference: reference})
	return err
}
