package client

import (
	"context"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Quote returns the price of a hold after applying a promotion code. Pass a zero promo for no code. If
// the hold does not exist, the error matches holdfast.NotFound. Other obstacles to a payment are in the quote's Refused.
func (c *Client) Quote(
	ctx context.Context, event holdfast.EventRef, hold holdfast.HoldID, promo holdfast.PromoCode, opts ...ReadOption,
) (holdfast.Quote, error) {
	request := query.QuoteRequest{Hold: hold, Discount: holdfast.Discount{Promo: promo}}
	q, err := conn.Ask(ctx, c, event, query.Quote, request, conn.ReadOptions(opts)...)
	if q.Refused == holdfast.HoldUnknown {
		err = &holdfast.Refusal{Op: "quote", Outcome: q.Refused, Hold: hold, LogPosition: q.LogPosition}
	}
	return q, err
}

// PaymentRequest starts a payment attempt for a hold. Send it before the payment is created at the provider.
type PaymentRequest struct {
	CommandID      holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	IdempotencyKey string             // optional, for retries: see HoldRequest.IdempotencyKey
	Event          holdfast.EventRef
	Buyer          holdfast.BuyerID
	Hold           holdfast.HoldID
	Attempt        holdfast.Attempt // counts from 1; starting a higher attempt cancels the previous one
	// Amount is the price to pay. It must equal the hold's Quote.Total, or the hold's Amount if the event has no
	// payment rules.
	Amount holdfast.Money
	// The remaining fields apply only if the event has payment settings (eventspec.PaymentRules).
	CaptureMethod holdfast.CaptureMethod // defaults to CaptureManual
	Promo         holdfast.PromoCode
	EmailHash     holdfast.EmailHash // identifies the email address that gets the receipt
	Traits        holdfast.Traits    // optional: the buyer's, for the limit per person and the review
	// Person is optional: the buyer's encrypted personal data, which are stored first, in the same log entry. They need a
	// zero CommandID. A repeated request stores nothing.
	Person []byte
}

// BeginPayment starts a payment attempt and locks in the amount to pay. The first attempt also resets the hold's
// deadline, so that the buyer has as long to pay as the event's rules allow.
func (c *Client) BeginPayment(ctx context.Context, req PaymentRequest) (holdfast.Hold, error) {
	result, err := c.conn().SubmitWithPerson(ctx, req.Event, req.Hold, req.Person, &command.BeginPayment{
		Header:    conn.BuyerHeader(req.CommandID, req.IdempotencyKey, command.KindBeginPayment, req.Buyer, req.Hold),
		Buyer:     req.Buyer,
		Hold:      req.Hold,
		Attempt:   req.Attempt,
		Amount:    req.Amount,
		Capture:   req.CaptureMethod,
		Promo:     req.Promo,
		EmailHash: req.EmailHash,
		Traits:    req.Traits,
	})
	return c.conn().HoldFromResult(ctx, &result, err, req.Buyer, holdfast.HoldPaying)
}

// CancelPayment cancels a hold's payment attempt, so that the hold's seats can be changed or released. If the payment
// goes through anyway, it is refunded. If no payment is in progress, CancelPayment does nothing.
func (c *Client) CancelPayment(ctx context.Context, req HoldRef) (holdfast.Hold, error) {
	result, err := c.conn().Submit(ctx, req.Event, &command.CancelPayment{Header: command.Header{ID: req.CommandID}, Buyer: req.Buyer, Hold: req.Hold})
	return result.AsHold(req.Buyer, holdfast.HoldHeld), err
}

// SellRequest turns a hold into an order. Attempt, Amount and Payment must match the hold's current payment attempt.
// For a sale without the provider, Attempt is 0, the hold must be open, and Amount is its Total, or 0 for complimentary
// tickets.
type SellRequest struct {
	CommandID      holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	IdempotencyKey string             // optional, for retries: see HoldRequest.IdempotencyKey
	// IdempotencyScope lets this request share its IdempotencyKey with the given buyer's PaymentRequest, so that only
	// one of the two is executed. It is optional.
	IdempotencyScope holdfast.BuyerID
	Event            holdfast.EventRef
	Hold             holdfast.HoldID
	SaleKind         holdfast.SaleKind
	Attempt          holdfast.Attempt
	Amount           holdfast.Money
	Payment          string // the provider's id of the payment, or an optional reference, such as an invoice's number
	InvoiceOpen      bool   // with holdfast.SoldByInvoice: the buyer has yet to pay; see organizer.RecordPayment
	WithoutFees      bool   // for a sale by staff: leave out the event's fees
	// RefundMinor is what the buyer has agreed to get back for a change that is sold without charge, in minor units. If the
	// change would refund another amount, the error matches holdfast.AmountMismatch.
	RefundMinor   int64
	DiscountBps   uint16 // for a sale by staff, like DiscountMinor: see holdfast.Discount
	DiscountMinor int64
	// Mode (test or live) and Account identify the account at the payment provider that received the money. A paid sale
	// needs them if the event has payment settings (eventspec.PaymentRules).
	Mode    holdfast.PaymentMode
	Account string
	// CaptureBefore is when the payment's authorisation expires, or zero if unknown. Payments that expire first are
	// captured first.
	CaptureBefore time.Time
	// Promo and EmailHash are used only without the provider. For a sale
	// that is paid online, set them in the PaymentRequest instead.
	Promo     holdfast.PromoCode
	EmailHash holdfast.EmailHash // identifies the email address that gets the receipt

	// Traits is optional. A sale that is paid online needs only the card here. If the buyer is banned or over the limit per
	// person, the sale is refused and the shard voids the payment.
	Traits holdfast.Traits
	// Person is optional: the buyer's encrypted personal data, which are stored first, in the same log entry. They need a
	// zero CommandID. A repeated request stores nothing.
	Person []byte
	// Metadata is optional. It is stored in the same log entry as the sale, and only by the request that makes the sale. A change
	// keeps the metadata of its purchase, and is refused with holdfast.ChangeNotAllowed if it has any here.
	Metadata holdfast.Metadata
}

// Sell turns a hold into an order. Repeating the same request returns the same order.
func (c *Client) Sell(ctx context.Context, req SellRequest) (holdfast.Order, error) {
	head := conn.BuyerHeader(req.CommandID, req.IdempotencyKey, command.KindSell, holdfast.BuyerID(req.Hold), req.Hold)
	if req.IdempotencyScope != (holdfast.BuyerID{}) {
		head = conn.BuyerHeader(req.CommandID, req.IdempotencyKey, command.KindBeginPayment,
			req.IdempotencyScope, req.Hold)
	}
	result, err := c.conn().SubmitSale(ctx, req.Event, req.Person, req.Metadata, &command.Sell{
		Header:          head,
		Hold:            req.Hold,
		SaleKind:        req.SaleKind,
		Attempt:         req.Attempt,
		Amount:          req.Amount,
		Payment:         req.Payment,
		InvoiceOpen:     req.InvoiceOpen,
		WithoutFees:     req.WithoutFees,
		RefundMinor:     req.RefundMinor,
		DiscountBps:     req.DiscountBps,
		DiscountMinor:   req.DiscountMinor,
		Mode:            req.Mode,
		Account:         req.Account,
		CaptureBeforeMs: holdfast.WallMs(req.CaptureBefore),
		Promo:           req.Promo,
		EmailHash:       req.EmailHash,
		Traits:          req.Traits,
	})
	if err != nil {
		return holdfast.Order{}, err
	}
	return holdfast.Order{
		ID:          req.Hold.Order(),
		Event:       result.Ref,
		Seats:       result.Seats,
		Amount:      req.Amount,
		SaleKind:    req.SaleKind,
		Payment:     req.Payment,
		Attempt:     req.Attempt,
		State:       result.OrderState,
		LogPosition: result.LogPosition,
	}, nil
}
