package client

import (
	"context"
	"encoding/json"
	"iter"
	"slices"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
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
	opts = append(slices.Clip(opts), func(r *readState) { r.timeout = TimeoutDefault })
	m, err := readEvent(ctx, c, op, &event, opts, func(ctx context.Context, conn *grpc.ClientConn, consistency api.Consistency) (*api.SalesFigures, error) {
		q := &api.GetEventRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Consistency: consistency}
		return api.NewReportsClient(conn).Sales(ctx, q)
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
		open := func(ctx context.Context, conn *grpc.ClientConn, consistency api.Consistency) (grpc.ServerStreamingClient[api.ReportPage], error) {
			return api.NewReportsClient(conn).Orders(ctx, &api.ReportOrdersRequest{Shard: uint32(event.Shard),
				Event: uint32(event.ID), Consistency: consistency, Persons: persons})
		}
		err := readPages(ctx, c, "list orders", &event, opts, open, func(m *api.ReportPage) bool {
			page := OrderPage{Orders: make([]Order, len(m.GetPage().GetOrders())), Persons: m.GetPersons()}
			for i, o := range m.GetPage().GetOrders() {
				page.Orders[i] = orderOf(event, o, logPositionOf(m.GetPage().GetLogPosition()))
			}
			return yield(page, nil)
		})
		if err != nil {
			yield(OrderPage{}, err)
		}
	}
}

// FillPersonKeys looks up the keys that encrypt buyers' personal data, at most 1,000 per call. The caller sets Hold and
// Salt in each element. The other fields are filled in, or stay zero if the key is erased or unknown.
func (c *Client) FillPersonKeys(ctx context.Context, keys []holdfast.PersonKey) error {
	if len(keys) == 0 {
		return nil
	}
	q := &api.PersonKeysRequest{}
	for _, k := range keys {
		q.Keys = append(q.Keys, &api.GetPersonKeyRequest{Hold: k.Hold[:], Salt: k.Salt[:]})
	}
	ask := func(ctx context.Context, conn *grpc.ClientConn) ([]*api.PersonKeyResponse, error) {
		m, err := api.NewReportsClient(conn).Keys(ctx, q)
		if err == nil && len(m.GetKeys()) != len(q.Keys) {
			err = &holdfast.Error{Kind: holdfast.Internal, Message: "a member returned the wrong number of keys"}
		}
		return m.GetKeys(), err
	}
	members, err := askMajority(ctx, c, ask)
	if err != nil {
		return withOp("get person keys", err)
	}
	answers := make([]*api.PersonKeyResponse, len(members))
	for i := range keys {
		for m := range members {
			answers[m] = members[m][i]
		}
		found, _ := mergeKeyAnswers(answers) // an erased key yields nil, so its fields stay zero
		keys[i].Event = holdfast.EventID(found.GetEvent())
		copy(keys[i].Wrapped[:], found.GetWrapped())
	}
	return nil
}
