package rpc_test

import (
	"bytes"
	"context"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// soldAndClosed returns an event with a closed sale, and its two orders.
func soldAndClosed(
	t *testing.T, s *served, c *client.Client, organization string,
) (holdfast.EventRef, []holdfast.Order) {
	event := s.onSale(c, seatingPlanOf(organization))
	ctx := t.Context()
	var orders []holdfast.Order
	for i := range byte(2) {
		h, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: [16]byte{i + 1},
			Selections: wantSeats(holdfast.SeatIndex(i))})
		must(t, err)
		o, err := c.Sell(ctx, client.SellRequest{Event: event, Hold: h.ID, SaleKind: holdfast.SoldByInvoice,
			Amount: h.Amount})
		must(t, err)
		orders = append(orders, o)
	}
	if err := admin.Of(c).OffloadEvent(ctx, event); !errors.Is(err, holdfast.EventNotFinished) {
		t.Fatalf("the offload of an open sale: %v, want %v", err, holdfast.EventNotFinished)
	}
	must(t, conn.Of(c).Send(ctx, event, &command.SetSale{State: holdfast.SaleClosed}))
	return event, orders
}

func isOffloaded(t *testing.T, c *client.Client, event holdfast.EventRef) bool {
	e, err := c.Event(t.Context(), event)
	must(t, err)
	return e.Offloaded
}

func TestEveryReadOfAnOffloadedEventIsAnsweredAsBefore(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		c := s.client()
		conn := s.conn("n1")
		ctx := t.Context()
		event, orders := soldAndClosed(t, s, c, "acme")
		soldAndClosed(t, s, c, "other")
		ask := func(read *query.Row) ([]byte, string) {
			req := validRequest(read, event)
			if request, ok := map[*query.Row]any{query.Order.Row: query.OrderRequest{Order: orders[1].ID},
				query.Orders.Row: fields{}, query.Watch.Row: fields{},
				query.OrderReceipts.Row: query.OrderRequest{Order: orders[1].ID},
				query.OrderByCode.Row:   query.OrderCodeRequest{Code: orders[1].Code}}[read]; ok {
				req.Request = codec.Append(nil, request)
			}
			a, err := send(ctx, conn, read.Is(query.Paged), req)
			return a.GetAnswer(), reasonOf(err)
		}
		answers := map[*query.Row][]byte{}
		reasons := map[*query.Row]string{}
		for _, read := range query.All() {
			answers[read], reasons[read] = ask(read)
		}
		must(t, admin.Of(c).OffloadEvent(ctx, event))
		time.Sleep(time.Second)
		// These show a revision, a clock, or the offload itself.
		differs := map[*query.Row]bool{
			query.Event.Row:    true,
			query.Plan.Row:     true,
			query.Sales.Row:    true,
			query.Seats.Row:    true,
			query.Watch.Row:    true,
			query.Payments.Row: true,
			query.Audit.Row:    true,
			query.Ledger.Row:   true,
		}
		for _, read := range query.All() {
			answer, reason := ask(read)
			same := bytes.Equal(answer, answers[read])
			if differs[read] {
				const clockDigits = len(".123456789") // a time is written without the zeros at its end
				same = len(answer)+clockDigits >= len(answers[read])
			}
			if read.OfEvent() && (reason != reasons[read] || !same) {
				t.Errorf("%s: %q %s; before: %q %s", read.Name, answer, reason, answers[read], reasons[read])
			}
		}
		all, err := c.Events(ctx)
		must(t, err)
		if !isOffloaded(t, c, event) || all[0].OffloadedAt.IsZero() || !all[0].Published ||
			!all[1].OffloadedAt.IsZero() {
			t.Errorf("a read has reloaded the event, or the list is wrong: %+v", all)
		}
	})
}

func TestClientsDoNotNoticeAnOffload(t *testing.T) {
	inCluster(t, 3, 2, func(t *testing.T, s *served) {
		c := s.client()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		event, orders := soldAndClosed(t, s, c, "acme")
		freed := make(chan error, 1)
		go func() {
			for changes, err := range c.Watch(ctx, event, 0) {
				if err != nil || len(changes.SeatStates) > 0 && changes.SeatStates[0] == holdfast.Available ||
					changes.Full && changes.States[0] == holdfast.Available {
					freed <- err
					return
				}
			}
		}()
		offload := func() {
			must(t, admin.Of(c).OffloadEvent(ctx, event))
			time.Sleep(2 * time.Second)
		}

		offload()
		refund := func() error {
			head := command.Header{IdempotencyKey: holdfast.IdempotencyKey{1}}
			return conn.Of(c).Send(ctx, event, &command.Refund{Header: head, Order: orders[0].ID, ReturnSeats: true,
				Reason: holdfast.RefundBuyer, ManualReference: "cash"})
		}
		must(t, refund())
		must(t, <-freed)
		offload()
		must(t, refund()) // without its key, the order would have no seat left to refund

		for range 2 { // there and back again
			offload()
			var err error
			event, err = admin.Of(c).MigrateEvent(ctx, event, 3-event.Shard)
			must(t, err)
		}
		offload()
		s.stop(s.leader(event.Shard))
		o, err := c.GetOrder(ctx, event, orders[0].ID)
		must(t, err)
		time.Sleep(5 * time.Second)
		if o.Balance.RefundedMinor != 2500 || !isOffloaded(t, c, event) {
			t.Errorf("the order has the balance %+v, or a new leader has reloaded the event", o.Balance)
		}
	})
}
