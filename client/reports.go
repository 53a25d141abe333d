package client

import (
	"context"
	"encoding/json"
	"iter"
	"slices"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/internal/sales"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Sales holds all figures for an event's dashboard, consistent as of Event.Revision and Event.LogPosition.
type Sales struct {
	sales.Figures
	Event Event
	Queue *Queue       // nil if the event has no queue
	Seats []sales.Heat // indexed by holdfast.SeatIndex
}

// Sales reads an event's sales statistics. It is expensive: the member adds up all orders while it is also serving
// buyers, so pause between calls (see report.RefreshInterval). If the event does not exist, the error is of kind
// holdfast.NotFound.
func (c *Client) Sales(ctx context.Context, event EventRef, opts ...ReadOption) (s Sales, err error) {
	const op = "get sales"
	opts = append(slices.Clip(opts), ReadOption(conn.MemberTimeout(TimeoutDefault)))
	m, err := conn.ReadEvent(ctx, c.conn(), op, &event, conn.ReadOptions(opts), func(ctx context.Context, cc *grpc.ClientConn, consistency api.Consistency) (*api.SalesFigures, error) {
		q := &api.GetEventRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Consistency: consistency}
		return api.NewReportsClient(cc).Sales(ctx, q)
	})
	if err != nil {
		return s, err
	}
	if err := json.Unmarshal(m.GetFigures(), &s.Figures); err != nil {
		return s, &holdfast.Error{Kind: holdfast.Internal, Op: op, Message: "the figures cannot be decoded", Err: err}
	}
	if m.GetQueue() != nil {
		s.Queue = new(queueOf(event, m.GetQueue()))
	}
	s.Seats = m.GetSeats()
	s.Event, err = eventOf(op, event, m.GetEvent())
	return s, err
}

// OrderPage is one page of up to 1,000 orders, as returned by OrderPages.
type OrderPage struct {
	Orders  []Order
	Persons [][]byte // encrypted personal data of each order, if requested; empty for orders without any
}

// OrderPages lists all orders of an event, in pages, and allows 20 minutes for the whole listing. If the iterator
// yields an error, the listing is incomplete. With persons=true, the pages also contain the buyers' encrypted personal
// data, which package internal/frontend/report decrypts. Only operators and settlement frontends (those that have the payment
// provider's secret key) may request that data.
func (c *Client) OrderPages(ctx context.Context, event EventRef, persons bool,
	opts ...ReadOption) iter.Seq2[OrderPage, error] {
	return func(yield func(OrderPage, error) bool) {
		event := event
		open := func(ctx context.Context, cc *grpc.ClientConn, consistency api.Consistency) (grpc.ServerStreamingClient[api.ReportPage], error) {
			return api.NewReportsClient(cc).Orders(ctx, &api.ReportOrdersRequest{Shard: uint32(event.Shard),
				Event: uint32(event.ID), Consistency: consistency, Persons: persons})
		}
		err := conn.ReadPages(ctx, c.conn(), "list orders", &event, conn.ReadOptions(opts), open, func(m *api.ReportPage) bool {
			page := OrderPage{Orders: make([]Order, len(m.GetPage().GetOrders())), Persons: m.GetPersons()}
			for i, o := range m.GetPage().GetOrders() {
				page.Orders[i] = orderOf(event, o, conn.LogPositionOf(m.GetPage().GetLogPosition()))
			}
			return yield(page, nil)
		})
		if err != nil {
			yield(OrderPage{}, err)
		}
	}
}
