package client

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/internal/query"
)

// HoldRequest asks for seats or general-admission tickets. The shard holds all of them or none.
type HoldRequest struct {
	// CommandID is zero for a new request. To retry after an error of kind holdfast.Unknown, copy the error's Command
	// field here: the shard then executes the request at most once. An id is valid for about 30 seconds. A later retry
	// is refused with holdfast.CommandExpired, whether or not the first request was executed.
	CommandID holdfast.CommandID
	// IdempotencyKey is an optional string that identifies this request. Within holdfast.IdempotencyKeyLife, a request
	// from the same buyer with the same key changes nothing and gets the first outcome, even if that was a refusal. The
	// retry may come from another program and needs no CommandID. Reusing the key for a different request is refused
	// with holdfast.CommandReused.
	IdempotencyKey string

	Event EventRef
	Buyer holdfast.BuyerID
	// Allocation restricts the request to one pool of seats. 0 allows any seat that is on sale now.
	Allocation holdfast.AllocationIndex
	Selections []command.SeatSelection
	Code       holdfast.AccessCode // optional; create it with eventspec.AccessCodeOf or eventspec.AddressCodeOf
}

// SwapRequest asks to replace a hold's seats or tickets with others. The hold keeps its deadline.
type SwapRequest struct {
	CommandID      holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	IdempotencyKey string             // optional, for retries: see HoldRequest.IdempotencyKey
	Event          EventRef
	Buyer          holdfast.BuyerID
	Hold           holdfast.HoldID
	Allocation     holdfast.AllocationIndex
	Selections     []command.SeatSelection
	Code           holdfast.AccessCode // new access code for the hold; zero keeps the current one
}

// HoldRef identifies a buyer's hold.
type HoldRef struct {
	CommandID      holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	IdempotencyKey string             // optional, for retries: see HoldRequest.IdempotencyKey
	Event          EventRef
	Buyer          holdfast.BuyerID
	Hold           holdfast.HoldID
	// CoolDown is used only by Release. If it is true, the buyer must wait before holding seats again. The longer the
	// seats were held, the longer the wait.
	CoolDown bool
}

// PaymentRequest starts a payment attempt for a hold. Send it before the payment is created at the provider.
type PaymentRequest struct {
	CommandID      holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	IdempotencyKey string             // optional, for retries: see HoldRequest.IdempotencyKey
	Event          EventRef
	Buyer          holdfast.BuyerID
	Hold           holdfast.HoldID
	Attempt        holdfast.Attempt // counts from 1; starting a higher attempt cancels the previous one
	// Amount is the price to pay. It must equal the hold's Quote.Total, or the hold's Amount if the event has no
	// payment rules.
	Amount holdfast.Money
	// The remaining fields apply only if the event has payment settings (eventspec.PaymentRules).
	CaptureMethod holdfast.CaptureMethod // defaults to CaptureManual
	Promo         holdfast.PromoCode
	MailHash      holdfast.MailHash // identifies the email address that gets the receipt
}

// SellRequest turns a hold into an order. Attempt, Amount and Payment must match the hold's current payment attempt:
// see command.Sell.
type SellRequest struct {
	CommandID      holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	IdempotencyKey string             // optional, for retries: see HoldRequest.IdempotencyKey
	// IdempotencyScope lets this request share its IdempotencyKey with the given buyer's PaymentRequest, so that only
	// one of the two is executed. It is optional.
	IdempotencyScope holdfast.BuyerID
	Event            EventRef
	Hold             holdfast.HoldID
	SaleKind         holdfast.SaleKind
	Attempt          holdfast.Attempt
	Amount           holdfast.Money
	Payment          string
	// Mode (test or live) and Account identify the account at the payment provider that received the money. A paid sale
	// needs them if the event has payment settings (eventspec.PaymentRules).
	Mode    holdfast.PaymentMode
	Account string
	// CaptureBefore is when the payment's authorisation expires, or zero if unknown. Payments that expire first are
	// captured first.
	CaptureBefore time.Time
	// Promo and MailHash are used only if the sale is free or invoiced, and the event has payment rules. For a sale
	// that is paid online, set them in the PaymentRequest instead.
	Promo    holdfast.PromoCode
	MailHash holdfast.MailHash // identifies the email address that gets the receipt
}

// Hold reserves seats for a buyer until the hold's Deadline. If it cannot reserve all of them, it reserves none and
// returns a *Refusal that suggests alternatives.
func (c *Client) Hold(ctx context.Context, req HoldRequest) (holdfast.Hold, error) {
	result, err := c.conn().Submit(ctx, "hold", req.Event, &command.Hold{Header: conn.BuyerHeader(req.CommandID, req.IdempotencyKey, command.KindHold, req.Buyer, holdfast.HoldID{}), Buyer: req.Buyer, Allocation: req.Allocation, Selections: req.Selections, Code: req.Code})
	return c.holdFromResult(ctx, &result, err, req.Buyer, holdfast.HoldHeld)
}

// Swap replaces the seats of an open hold. If it fails, the hold keeps its old seats.
func (c *Client) Swap(ctx context.Context, req SwapRequest) (holdfast.Hold, error) {
	result, err := c.conn().Submit(ctx, "swap", req.Event,
		&command.Swap{Header: conn.BuyerHeader(req.CommandID, req.IdempotencyKey, command.KindSwap, req.Buyer, req.Hold), Buyer: req.Buyer, Hold: req.Hold, Allocation: req.Allocation, Selections: req.Selections, Code: req.Code})
	return c.holdFromResult(ctx, &result, err, req.Buyer, holdfast.HoldHeld)
}

// PriceTypesRequest chooses price types, such as "child", for some seats of an open hold.
type PriceTypesRequest struct {
	CommandID      holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	IdempotencyKey string             // optional, for retries: see HoldRequest.IdempotencyKey
	Event          EventRef
	Buyer          holdfast.BuyerID
	Hold           holdfast.HoldID
	Seats          []command.SeatPriceType
}

// SetPriceTypes chooses price types, such as "child", for seats of an open hold. By default, a held seat has the
// event's first price type.
func (c *Client) SetPriceTypes(ctx context.Context, req PriceTypesRequest) (holdfast.Hold, error) {
	result, err := c.conn().Submit(ctx, "set price types", req.Event,
		&command.SetPriceTypes{Header: conn.BuyerHeader(req.CommandID, req.IdempotencyKey, command.KindFor[command.SetPriceTypes](), req.Buyer, req.Hold), Buyer: req.Buyer, Hold: req.Hold, Seats: req.Seats})
	return c.holdFromResult(ctx, &result, err, req.Buyer, holdfast.HoldHeld)
}

// Extend postpones the deadline of an open hold by the time set in the event's rules. A hold can be extended only once.
func (c *Client) Extend(ctx context.Context, req HoldRef) (holdfast.Hold, error) {
	result, err := c.conn().Submit(ctx, "extend", req.Event, &command.Extend{Header: conn.BuyerHeader(req.CommandID, req.IdempotencyKey, command.KindExtend, req.Buyer, req.Hold), Buyer: req.Buyer, Hold: req.Hold})
	return c.holdFromResult(ctx, &result, err, req.Buyer, holdfast.HoldHeld)
}

// Release ends an open hold and makes its units available again.
func (c *Client) Release(ctx context.Context, req HoldRef) error {
	_, err := c.conn().Submit(ctx, "release", req.Event, &command.Release{Header: conn.BuyerHeader(req.CommandID, req.IdempotencyKey, command.KindRelease, req.Buyer, req.Hold), Buyer: req.Buyer, Hold: req.Hold, CoolDown: req.CoolDown})
	return err
}

// BeginPayment starts a payment attempt and locks in the amount to pay. The first attempt also resets the hold's
// deadline, so that the buyer has as long to pay as the event's rules allow.
func (c *Client) BeginPayment(ctx context.Context, req PaymentRequest) (holdfast.Hold, error) {
	result, err := c.conn().Submit(ctx, "begin payment", req.Event,
		&command.BeginPayment{Header: conn.BuyerHeader(req.CommandID, req.IdempotencyKey, command.KindBeginPayment, req.Buyer, req.Hold), Buyer: req.Buyer, Hold: req.Hold, Attempt: req.Attempt, Amount: req.Amount,
			Capture: req.CaptureMethod, Promo: req.Promo, MailHash: req.MailHash})
	return c.holdFromResult(ctx, &result, err, req.Buyer, holdfast.HoldPaying)
}

// CancelPayment cancels a hold's payment attempt, so that the hold's seats can be changed or released. If the payment
// goes through anyway, it is refunded. If no payment is in progress, CancelPayment does nothing.
func (c *Client) CancelPayment(ctx context.Context, req HoldRef) (holdfast.Hold, error) {
	result, err := c.conn().Submit(ctx, "cancel payment", req.Event, &command.CancelPayment{Header: command.Header{ID: req.CommandID}, Buyer: req.Buyer, Hold: req.Hold})
	return resultHold(&result, req.Buyer, holdfast.HoldHeld), err
}

// Sell turns a hold into an order. Repeating the same request returns the same order.
func (c *Client) Sell(ctx context.Context, req SellRequest) (holdfast.Order, error) {
	head := conn.BuyerHeader(req.CommandID, req.IdempotencyKey, command.KindSell, holdfast.BuyerID(req.Hold), req.Hold)
	if req.IdempotencyScope != (holdfast.BuyerID{}) {
		head = conn.BuyerHeader(req.CommandID, req.IdempotencyKey, command.KindBeginPayment, req.IdempotencyScope, req.Hold)
	}
	result, err := c.conn().Submit(ctx, "sell", req.Event,
		&command.Sell{Header: head, Hold: req.Hold, SaleKind: req.SaleKind, Attempt: req.Attempt, Amount: req.Amount, Payment: req.Payment,
			Mode: req.Mode, Account: req.Account, CaptureBeforeMs: holdfast.WallMs(req.CaptureBefore), Promo: req.Promo, MailHash: req.MailHash})
	if err != nil {
		return holdfast.Order{}, err
	}
	return holdfast.Order{ID: req.Hold.Order(), Event: result.Ref, Seats: result.Seats, Amount: req.Amount, SaleKind: req.SaleKind, Payment: req.Payment, Attempt: req.Attempt,
		State: result.OrderState, LogPosition: result.LogPosition}, nil
}

// GetHold reads a hold. If the hold has expired or was released, it returns a *Refusal with holdfast.HoldExpired or
// holdfast.HoldReleased. If the shard no longer has a record of the hold, the error is of kind holdfast.NotFound.
func (c *Client) GetHold(ctx context.Context, event EventRef, id holdfast.HoldID, opts ...ReadOption) (holdfast.Hold, error) {
	a, err := conn.Ask(ctx, c.conn(), event, query.Hold, query.HoldRequest{Hold: id}, opts)
	if a.Ended != 0 {
		return holdfast.Hold{}, &Refusal{Op: "get hold", Outcome: a.Ended, Hold: id, LogPosition: a.Hold.LogPosition}
	}
	return a.Hold, err
}

// holdFromResult converts a command's result to a Hold with the given state. If the command was a retry, the hold may
// have changed since the first execution. In that case holdFromResult returns the hold as it is now, or an error if it
// has ended.
func (c *Client) holdFromResult(ctx context.Context, result *conn.EventResult, err error, buyer holdfast.BuyerID, state holdfast.HoldState) (holdfast.Hold, error) {
	hold := resultHold(result, buyer, state)
	if err != nil || !result.Repeated {
		return hold, err
	}
	// This result shows an open hold: it has seats, a deadline and no payment attempt. No extra read is needed.
	if len(result.Seats) > 0 && result.Deadline != 0 && result.Attempt == 0 {
		hold.State = holdfast.HoldHeld
		return hold, nil
	}
	current, err := c.GetHold(ctx, result.Ref, result.Hold)
	var refused *Refusal
	switch {
	case err == nil:
		current.RemainingLimit, current.Repeated = hold.RemainingLimit, true
		return current, nil
	case errors.As(err, &refused):
		return holdfast.Hold{}, err
	case errors.Is(err, holdfast.NotFound): // the hold ended so long ago that the shard no longer has a record of it
		return holdfast.Hold{}, &Refusal{Op: "get hold", Outcome: holdfast.HoldUnknown, Hold: result.Hold, LogPosition: result.LogPosition}
	}
	return holdfast.Hold{}, &holdfast.Error{Kind: holdfast.Unknown, Op: "get hold", Shard: result.Ref.Shard, Command: holdfast.CommandID(result.Hold),
		Message: "the command was executed, but what became of its hold could not be read; repeat the request", Err: err}
}

func resultHold(result *conn.EventResult, buyer holdfast.BuyerID, state holdfast.HoldState) holdfast.Hold {
	if result.Outcome != holdfast.OK {
		return holdfast.Hold{}
	}
	return holdfast.Hold{ID: result.Hold, Event: result.Ref, Buyer: buyer, State: state, Seats: result.Seats, Amount: result.Amount, Deadline: result.Deadline,
		Remaining: result.LogPosition.Clock.Until(result.Deadline), Attempt: result.Attempt, RemainingLimit: int(result.RemainingLimit), Repeated: result.Repeated, LogPosition: result.LogPosition}
}
