package client

import (
	"context"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/conn"
)

// This file contains the commands for payments, orders and background tasks (see Effect). The shard recognises a retry
// of such a command by its contents, and answers OK even if the retry has a new command id.

// AttemptRef identifies a payment attempt for a hold.
type AttemptRef struct {
	CommandID holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	Event     EventRef
	Hold      holdfast.HoldID
	Attempt   holdfast.Attempt
	Payment   string // the provider's payment id
}

// AttachPayment records the provider's payment id for an attempt.
func (c *Client) AttachPayment(ctx context.Context, req AttemptRef) error {
	_, err := c.conn().Submit(ctx, "attach payment", req.Event,
		&command.AttachPayment{Header: command.Header{ID: req.CommandID}, Hold: req.Hold, Attempt: req.Attempt, Payment: req.Payment})
	return err
}

// ReportPaymentFailure records that a payment attempt has failed permanently. Leave req.Payment empty if the attempt
// never created a payment at the provider.
func (c *Client) ReportPaymentFailure(ctx context.Context, req AttemptRef) error {
	_, err := c.conn().Submit(ctx, "fail payment", req.Event,
		&command.FailPayment{Header: command.Header{ID: req.CommandID}, Hold: req.Hold, Attempt: req.Attempt, Payment: req.Payment})
	return err
}

// UnmatchedPayment is a payment at the provider that belongs to no order.
type UnmatchedPayment struct {
	AttemptRef
	Amount   holdfast.Money
	Captured bool // false if the payment is only authorised
	Mode     holdfast.PaymentMode
	Account  string
}

// ReportUnmatchedPayment tells the shard about a payment that has no order, for example because it arrived after its
// hold had expired. The shard sells the hold's seats to the buyer if they are still free, and otherwise cancels or
// refunds the payment.
func (c *Client) ReportUnmatchedPayment(ctx context.Context, req UnmatchedPayment) error {
	_, err := c.conn().Submit(ctx, "report unmatched payment", req.Event, &command.ReportUnmatchedPayment{Header: command.Header{ID: req.CommandID}, Hold: req.Hold, Attempt: req.Attempt,
		Payment: req.Payment, Amount: req.Amount, Captured: req.Captured, Mode: req.Mode, Account: req.Account})
	return err
}

// EffectReport is a settlement worker's report on an Effect, such as a capture or refund, that it has tried.
type EffectReport struct {
	CommandID holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	Effect    holdfast.EffectID
	Event     EventRef
	Result    holdfast.EffectResult
	Payment   string         // the provider's payment id; needed if the shard has not recorded it yet
	Amount    holdfast.Money // the amount that was captured or refunded
	Code      string         // the provider's error code, shown to operators
}

// ReportEffect tells the shard the result of a capture, refund or other Effect that a settlement worker has tried.
func (c *Client) ReportEffect(ctx context.Context, req EffectReport) error {
	_, err := c.conn().Submit(ctx, "acknowledge effect", req.Event, &command.AckEffect{Header: command.Header{ID: req.CommandID}, Effect: req.Effect, Result: req.Result,
		Payment: req.Payment, Amount: req.Amount, ErrorCode: shortCode(req.Code)})
	return err
}

// shortCode truncates a provider's error code to command.ErrorCodeBytesMax bytes. The cut may split a multi-byte
// character, so it also removes invalid UTF-8, which would make the shard refuse the whole command.
func shortCode(code string) string {
	return strings.ToValidUTF8(code[:min(len(code), command.ErrorCodeBytesMax)], "")
}

// RetryEffect restarts a capture, refund or other Effect that the settlement workers have given up on. The event
// argument only selects the shard.
func (c *Client) RetryEffect(ctx context.Context, event EventRef, id holdfast.EffectID) error {
	_, err := c.conn().Submit(ctx, "retry effect", event, &command.RetryEffect{Effect: id})
	return err
}

// RefundReport says how much of a captured payment the provider has refunded: see command.ReportRefunds.
type RefundReport struct {
	CommandID     holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	Event         EventRef
	Payment       string
	Refunded      holdfast.Money
	RecordedMinor int64  // the shard's refund total at the time the provider was queried
	Code          string // the provider's reason for a failure, shown to operators
}

// ReportRefunds updates the shard's record of how much the provider has refunded. If the report shows that a refund has
// failed, the buyer is still owed that money. Then either repeat the refund with RetryEffect, or pay it by other means
// and call MarkRefunded.
func (c *Client) ReportRefunds(ctx context.Context, req RefundReport) error {
	_, err := c.conn().Submit(ctx, "report refunds", req.Event, &command.ReportRefunds{Header: command.Header{ID: req.CommandID}, Payment: req.Payment, Refunded: req.Refunded,
		RecordedMinor: req.RecordedMinor, ErrorCode: shortCode(req.Code)})
	return err
}

// MarkRefunded records that the organizer has paid a failed refund by other means, such as a bank transfer. The
// reference identifies that transfer and is shown with the order. It must be 1 to command.ReferenceBytesMax bytes long.
func (c *Client) MarkRefunded(ctx context.Context, event EventRef, refund holdfast.EffectID, reference string) error {
	_, err := c.conn().Submit(ctx, "mark refunded", event, &command.MarkRefunded{Effect: refund, Reference: reference})
	return err
}

// MailOrder emails the buyer the current state of the order and a link to the tickets. It is refused with
// holdfast.OrderWithoutMail if the order has no email address.
//
// Pass a zero mailHash to use the order's current address. To change the address, store the new one with PutPerson and
// pass its MailHash. Changing the address invalidates the links in earlier emails: see Order.TicketVersion.
func (c *Client) MailOrder(ctx context.Context, event EventRef, id holdfast.OrderID, mailHash holdfast.MailHash) error {
	_, err := c.conn().Submit(ctx, "mail order", event, &command.MailOrder{Order: id, MailHash: mailHash})
	return err
}

// RefundRequest asks for the refund of an order or of some of its seats.
type RefundRequest struct {
	CommandID   holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	Event       EventRef
	Order       holdfast.OrderID
	Seats       []holdfast.SeatIndex // if empty, all remaining seats are refunded
	ReturnSeats bool                 // put the seats back on sale
	Reason      holdfast.RefundReason
	// ManualReference is set if the organizer has refunded the money directly, by bank transfer or in cash; the payment
	// provider then refunds nothing. The value identifies that transfer, in at most command.ReferenceBytesMax bytes. It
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
	result, err := c.conn().Submit(ctx, "refund", req.Event, &command.Refund{Header: command.Header{ID: req.CommandID}, Order: req.Order, Reason: req.Reason, ReturnSeats: req.ReturnSeats, Seats: req.Seats,
		ManualReference: req.ManualReference})
	if err != nil {
		return Refunded{}, err
	}
	return Refunded{State: result.OrderState, Effect: result.Effect, LogPosition: result.LogPosition}, nil
}

// ReseatRequest asks to move tickets of an order to different seats.
type ReseatRequest struct {
	CommandID holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	Event     EventRef
	Order     holdfast.OrderID
	From, To  []holdfast.SeatIndex // the ticket for seat From[i] moves to seat To[i]
	Block     bool                 // take the old seats off sale
}

// ReseatOrder atomically moves tickets of an order to other seats, and emails the buyer. Tickets keep their prices,
// even in a different tier. If one of the new seats is not free, it returns a *Refusal with holdfast.SeatTaken that
// lists the seat.
func (c *Client) ReseatOrder(ctx context.Context, req ReseatRequest) error {
	const op = "move order"
	if len(req.From) == 0 || len(req.From) != len(req.To) || len(req.From) > holdfast.UnitsPerHoldMax {
		return conn.WithOp(op, conn.Invalid("seats", "%d old and %d new seats; give one new seat for each old one", len(req.From), len(req.To)))
	}
	_, err := c.conn().Submit(ctx, op, req.Event,
		&command.ReseatOrder{Header: command.Header{ID: req.CommandID}, Order: req.Order, From: req.From, To: req.To, Block: req.Block})
	return err
}

// ReturnOrder lets a buyer return an order after the event was postponed. It refunds the order including fees, and puts
// the seats back on sale. It is refused with holdfast.ReturnNotAllowed unless the organizer has offered such refunds:
// see NewDate.RefundUntil.
func (c *Client) ReturnOrder(ctx context.Context, event EventRef, id holdfast.OrderID) error {
	_, err := c.conn().Submit(ctx, "return order", event, &command.ReturnOrder{Order: id})
	return err
}

// DisputeRequest reports the state of a chargeback.
type DisputeRequest struct {
	CommandID holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	Event     EventRef
	Payment   string
	State     holdfast.DisputeState
	Amount    holdfast.Money
}

// ReportDispute records the state of a chargeback. While it is open, the order's tickets are suspended.
func (c *Client) ReportDispute(ctx context.Context, req DisputeRequest) error {
	_, err := c.conn().Submit(ctx, "dispute", req.Event, &command.Dispute{Header: command.Header{ID: req.CommandID}, Payment: req.Payment, State: req.State, Amount: req.Amount})
	return err
}
