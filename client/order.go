package client

import (
	"context"
	"errors"
	"io"
	"iter"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Order is a sold hold.
type Order struct {
	ID       holdfast.OrderID
	Event    EventRef
	Buyer    holdfast.BuyerID // not set by Sell
	Seats    []holdfast.SeatIndex
	Amount   holdfast.Money
	SaleKind command.SaleKind
	Payment  string
	Attempt  holdfast.Attempt
	SoldAt   time.Time // the shard's wall clock; not set by Sell
	State    holdfast.OrderState
	// Sell does not set the fields below. Amounts are in minor units of Amount.Currency.
	LineItems                                                 []command.LineItem
	Refunded                                                  []holdfast.SeatIndex // the refunded part of Seats
	Prices                                                    []command.SeatPrice  // per seat, without fees and tax
	CapturedMinor, OwedMinor, RefundedMinor, ChargedBackMinor int64
	RemainingMinor                                            int64          // Amount minus refunds and chargebacks
	Disputed                                                  bool           // the buyer's bank disputes the payment, and the tickets are suspended
	Deadline                                                  holdfast.Clock // for OrderUnpaid: until when the buyer can pay again
	Promo                                                     holdfast.PromoCode
	Contact                                                   holdfast.ContactID
	FailedRefunds                                             []FailedRefund // included in OwedMinor
	ManualRefunds                                             []ManualRefund // included in RefundedMinor; oldest first
	EventVersion                                              uint32         // version of the event's description
	LogPosition                                               holdfast.LogPosition

	// Serial counts the changes of the buyer's address. Links and ticket codes with a lower serial are out of date.
	Serial uint16
}

// FailedRefund is a refund that failed for good. The organizer has to return the money: see RetryEffect and MarkRefunded.
type FailedRefund struct {
	Effect      holdfast.EffectID
	AmountMinor int64
	Code        string // the provider's reason
}

// ManualRefund is money that the organizer returned by other means than the payment provider.
type ManualRefund struct {
	At          time.Time // the shard's wall clock
	AmountMinor int64
	Author      string // who recorded it; empty in a cluster without certificates
	Reference   string
}

// GetOrder reads an order. An unknown id is holdfast.NotFound.
func (c *Client) GetOrder(ctx context.Context, event EventRef, id holdfast.OrderID, opts ...ReadOption) (Order, error) {
	const op = "get order"
	event, err := c.resolve(ctx, event)
	if err != nil {
		return Order{}, withOp(op, err)
	}
	r := c.newEventRead(ctx, &event, opts)
	o, err := read(ctx, r, func(ctx context.Context, conn *grpc.ClientConn) (*api.Order, error) {
		return api.NewEventsClient(conn).GetOrder(ctx, &api.GetOrderRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Order: id[:], Consistency: r.consistency()})
	})
	if err != nil {
		return Order{}, withOp(op, err)
	}
	if holdfast.EventID(o.GetEvent()) != event.ID { // the order belongs to another event on the same shard
		return Order{}, &holdfast.Error{Kind: holdfast.NotFound, Op: op, Field: "order", Message: id.String() + " is not an order of this event"}
	}
	return orderOf(event, o, logPositionOf(o.GetLogPosition())), nil
}

// Orders returns all orders of an event, from one consistent state. An error ends the sequence; the orders before it
// are then incomplete.
func (c *Client) Orders(ctx context.Context, event EventRef, opts ...ReadOption) iter.Seq2[Order, error] {
	return c.orders(ctx, event, nil, nil, opts)
}

// OrdersOf returns the orders of one buyer's email address, as Orders does.
func (c *Client) OrdersOf(ctx context.Context, event EventRef, contact holdfast.ContactID, opts ...ReadOption) iter.Seq2[Order, error] {
	return c.orders(ctx, event, contact[:], nil, opts)
}

// OrdersWithCode returns the orders that were bought with an access code, as Orders does.
func (c *Client) OrdersWithCode(ctx context.Context, event EventRef, code holdfast.AccessCode) iter.Seq2[Order, error] {
	return c.orders(ctx, event, nil, code[:], nil)
}

func (c *Client) orders(ctx context.Context, event EventRef, contact, code []byte, opts []ReadOption) iter.Seq2[Order, error] {
	const op = "list orders"
	return func(yield func(Order, error) bool) {
		event, err := c.resolve(ctx, event)
		if err != nil {
			yield(Order{}, withOp(op, err))
			return
		}
		r := c.newEventRead(ctx, &event, opts)
		pages, page, err := openAnyPages(ctx, r, func(ctx context.Context, conn *grpc.ClientConn) (grpc.ServerStreamingClient[api.OrderPage], error) {
			request := &api.OrdersRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Consistency: r.consistency(), Contact: contact, Code: code}
			return api.NewEventsClient(conn).Orders(ctx, request)
		})
		defer pages.close()
		for err == nil {
			for _, o := range page.GetOrders() {
				if !yield(orderOf(event, o, logPositionOf(page.GetLogPosition())), nil) {
					return
				}
			}
			if page, err = pages.next(); errors.Is(err, io.EOF) {
				return
			}
		}
		yield(Order{}, withOp(op, err))
	}
}

func orderOf(event EventRef, o *api.Order, logPosition holdfast.LogPosition) Order {
	order := Order{Event: event, EventVersion: o.GetEventVersion(), Buyer: buyerOf(o.GetBuyer()), Seats: seatsOf(o.GetSeats()),
		Amount:   holdfast.Money{AmountMinor: o.GetAmountMinor(), Currency: holdfast.Currency(o.GetCurrency())},
		SaleKind: command.SaleKind(o.GetSaleKind()), Payment: o.GetPayment(), Attempt: holdfast.Attempt(o.GetAttempt()),
		SoldAt: time.UnixMilli(o.GetSoldAtMs()), State: holdfast.OrderState(o.GetState()), Refunded: seatsOf(o.GetRefunded()), Prices: pricesOf(o.GetPrices()),
		CapturedMinor: o.GetCapturedMinor(), OwedMinor: o.GetOwedMinor(), RefundedMinor: o.GetRefundedMinor(), ChargedBackMinor: o.GetChargedBackMinor(),
		RemainingMinor: o.GetRemainingMinor(), Serial: uint16(o.GetSerial()),
		Disputed: o.GetDisputed(), Deadline: holdfast.Clock(o.GetDeadlineUs()), LogPosition: logPosition}
	if len(order.Prices) < len(order.Seats) { // older servers do not send prices
		order.Prices = make([]command.SeatPrice, len(order.Seats))
	}
	copy(order.ID[:], o.GetId())
	copy(order.Contact[:], o.GetContact())
	copy(order.Promo[:], o.GetPromo())
	for _, r := range o.GetFailedRefunds() {
		order.FailedRefunds = append(order.FailedRefunds, FailedRefund{Effect: holdfast.EffectID(r.GetEffect()), AmountMinor: r.GetAmountMinor(), Code: r.GetCode()})
	}
	for _, r := range o.GetManualRefunds() {
		order.ManualRefunds = append(order.ManualRefunds, ManualRefund{At: timeOf(r.GetAtMs()), AmountMinor: r.GetAmountMinor(), Author: r.GetAuthor(), Reference: r.GetReference()})
	}
	for _, l := range o.GetLineItems() {
		order.LineItems = append(order.LineItems, command.LineItem{Kind: holdfast.LineItemKind(l.GetKind()), AmountMinor: l.GetAmountMinor()})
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
