package client

import (
	"context"
	"iter"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Order is a purchase, which is created when a hold is sold.
type Order struct {
	ID       holdfast.OrderID
	Event    EventRef
	Buyer    holdfast.BuyerID // zero in the Order that Client.Sell returns
	Seats    []holdfast.SeatIndex
	Amount   holdfast.Money
	SaleKind command.SaleKind
	Payment  string
	Attempt  holdfast.Attempt
	SoldAt   time.Time // by the shard's wall clock; zero in the Order that Client.Sell returns
	State    holdfast.OrderState
	// The fields below are not set in the Order that Client.Sell returns; use GetOrder to read them. Amounts are in
	// minor units (such as cents) of Amount.Currency.
	LineItems []holdfast.LineItem
	// Refunded lists the seats that have been refunded.
	Refunded []holdfast.SeatIndex
	// Prices has the price of each seat, without fees and tax.
	Prices                                                    []holdfast.SeatPrice
	CapturedMinor, OwedMinor, RefundedMinor, ChargedBackMinor int64
	// RemainingMinor is Amount minus refunds and chargebacks.
	RemainingMinor int64
	// Disputed is true while the buyer's bank disputes the payment. The tickets are suspended meanwhile.
	Disputed bool
	// Deadline is the time until which the buyer can retry the payment of an unpaid order.
	Deadline      holdfast.Clock
	Promo         holdfast.PromoCode
	MailHash      holdfast.MailHash
	FailedRefunds []FailedRefund // money still owed to the buyer; included in OwedMinor
	// ManualRefunds lists the refunds made outside the payment provider, oldest first. They are included in
	// RefundedMinor.
	ManualRefunds []ManualRefund
	EventVersion  uint32 // version of the event's spec
	LogPosition   holdfast.LogPosition

	// TicketVersion is incremented when the buyer's email address changes. Links and ticket codes with a lower ticket
	// version are no longer valid.
	TicketVersion uint16
}

// FailedRefund is a refund that failed permanently. The organizer still owes the money, and can send it again with
// RetryEffect, or pay it in another way and call MarkRefunded.
type FailedRefund struct {
	Effect      holdfast.EffectID
	AmountMinor int64
	Code        string // the provider's error code
}

// ManualRefund is money that the organizer returned by other means than the payment provider.
type ManualRefund struct {
	At          time.Time // when the refund was recorded, by the shard's wall clock
	AmountMinor int64
	Author      string // who recorded it; empty in a cluster without certificates
	Reference   string
}

// GetOrder reads an order. It returns an error of kind holdfast.NotFound if the order does not exist.
func (c *Client) GetOrder(ctx context.Context, event EventRef, id holdfast.OrderID, opts ...ReadOption) (Order, error) {
	const op = "get order"
	o, err := conn.ReadEvent(ctx, c.conn(), op, &event, conn.ReadOptions(opts), func(ctx context.Context, cc *grpc.ClientConn, consistency api.Consistency) (*api.Order, error) {
		return api.NewEventsClient(cc).GetOrder(ctx, &api.GetOrderRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Order: id[:], Consistency: consistency})
	})
	if err != nil {
		return Order{}, err
	}
	if holdfast.EventID(o.GetEvent()) != event.ID { // the order belongs to another event on the same shard
		return Order{}, &holdfast.Error{Kind: holdfast.NotFound, Op: op, Field: "order", Message: id.String() + " is not an order of this event"}
	}
	return orderOf(event, o, conn.LogPositionOf(o.GetLogPosition())), nil
}

// Orders returns a consistent listing of all orders of an event. If the iterator yields an error, it stops, and the
// listing is incomplete.
func (c *Client) Orders(ctx context.Context, event EventRef, opts ...ReadOption) iter.Seq2[Order, error] {
	return c.orders(ctx, event, nil, nil, opts)
}

// OrdersOf is like Orders, but returns only the orders placed with the email address that mailHash identifies.
func (c *Client) OrdersOf(ctx context.Context, event EventRef, mailHash holdfast.MailHash, opts ...ReadOption) iter.Seq2[Order, error] {
	return c.orders(ctx, event, mailHash[:], nil, opts)
}

// OrdersWithCode is like Orders, but returns only the orders placed with the given access code.
func (c *Client) OrdersWithCode(ctx context.Context, event EventRef, code holdfast.AccessCode) iter.Seq2[Order, error] {
	return c.orders(ctx, event, nil, code[:], nil)
}

func (c *Client) orders(ctx context.Context, event EventRef, mailHash, code []byte, opts []ReadOption) iter.Seq2[Order, error] {
	return func(yield func(Order, error) bool) {
		event := event
		open := func(ctx context.Context, cc *grpc.ClientConn, consistency api.Consistency) (grpc.ServerStreamingClient[api.OrderPage], error) {
			request := &api.OrdersRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Consistency: consistency, Contact: mailHash, Code: code}
			return api.NewEventsClient(cc).Orders(ctx, request)
		}
		err := conn.ReadPages(ctx, c.conn(), "list orders", &event, conn.ReadOptions(opts), open, func(page *api.OrderPage) bool {
			for _, o := range page.GetOrders() {
				if !yield(orderOf(event, o, conn.LogPositionOf(page.GetLogPosition())), nil) {
					return false
				}
			}
			return true
		})
		if err != nil {
			yield(Order{}, err)
		}
	}
}

func orderOf(event EventRef, o *api.Order, logPosition holdfast.LogPosition) Order {
	order := Order{Event: event, EventVersion: o.GetEventVersion(), Buyer: buyerOf(o.GetBuyer()), Seats: seatsOf(o.GetSeats()),
		Amount:   holdfast.Money{AmountMinor: o.GetAmountMinor(), Currency: holdfast.Currency(o.GetCurrency())},
		SaleKind: command.SaleKind(o.GetSaleKind()), Payment: o.GetPayment(), Attempt: holdfast.Attempt(o.GetAttempt()),
		SoldAt: time.UnixMilli(o.GetSoldAtMs()), State: holdfast.OrderState(o.GetState()), Refunded: seatsOf(o.GetRefunded()), Prices: pricesOf(o.GetPrices()),
		CapturedMinor: o.GetCapturedMinor(), OwedMinor: o.GetOwedMinor(), RefundedMinor: o.GetRefundedMinor(), ChargedBackMinor: o.GetChargedBackMinor(),
		RemainingMinor: o.GetRemainingMinor(), TicketVersion: uint16(o.GetTicketVersion()),
		Disputed: o.GetDisputed(), Deadline: holdfast.Clock(o.GetDeadlineUs()), LogPosition: logPosition}
	if len(order.Prices) < len(order.Seats) { // older servers do not send prices
		order.Prices = make([]holdfast.SeatPrice, len(order.Seats))
	}
	copy(order.ID[:], o.GetId())
	copy(order.MailHash[:], o.GetContact())
	copy(order.Promo[:], o.GetPromo())
	for _, r := range o.GetFailedRefunds() {
		order.FailedRefunds = append(order.FailedRefunds, FailedRefund{Effect: holdfast.EffectID(r.GetEffect()), AmountMinor: r.GetAmountMinor(), Code: r.GetCode()})
	}
	for _, r := range o.GetManualRefunds() {
		order.ManualRefunds = append(order.ManualRefunds, ManualRefund{At: timeOf(r.GetAtMs()), AmountMinor: r.GetAmountMinor(), Author: r.GetAuthor(), Reference: r.GetReference()})
	}
	for _, l := range o.GetLineItems() {
		order.LineItems = append(order.LineItems, holdfast.LineItem{Kind: holdfast.LineItemKind(l.GetKind()), AmountMinor: l.GetAmountMinor()})
	}
	return order
}

func statesOf(states []byte) []holdfast.SeatState {
	all := make([]holdfast.SeatState, len(states))
	for i, s := range states {
		all[i] = holdfast.SeatState(s)
	}
	return all
}
