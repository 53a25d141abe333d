package rpc_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// The sell method sells a seat with a payment that is only authorised, which leaves a pending capture in the outbox.
func (s *served) sell(c *client.Client, event holdfast.EventRef, payment string) holdfast.HoldID {
	s.t.Helper()
	ctx := s.t.Context()
	h, err := c.Hold(ctx, client.HoldRequest{
		Event:      event,
		Buyer:      anna,
		Selections: []client.Selection{client.General{Count: 1}},
	})
	must(s.t, err)
	if _, err := c.BeginPayment(ctx, client.PaymentRequest{
		Event:   event,
		Buyer:   anna,
		Hold:    h.ID,
		Attempt: 1,
		Amount:  h.Amount,
	}); err != nil {
		s.t.Fatal(err)
	}
	if _, err := c.Sell(ctx, client.SellRequest{
		Event:    event,
		Hold:     h.ID,
		SaleKind: holdfast.SoldByPayment,
		Attempt:  1,
		Amount:   h.Amount,
		Payment:  payment,
		Mode:     holdfast.ModeTest,
		Account:  "acct_1",
	}); err != nil {
		s.t.Fatal(err)
	}
	return h.ID
}

func TestNewLeaderLeasesEffectsAgain(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		c := s.client()
		event := s.onSale(c, eventspec.Spec{Name: "paid", Currency: "eur",
			Tiers:        []eventspec.Tier{{Name: "one", PriceMinor: 1000}},
			Sections:     []eventspec.Section{{Name: "Floor", Tier: eventspec.TierOf(0), Capacity: 100}},
			HoldRules:    eventspec.HoldRules{ManyOpenHolds: true},
			PaymentRules: eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct_1"}})
		number := uint64(0)
		lease := func(worker string, wait time.Duration, have ...holdfast.EffectID) query.Lease {
			t.Helper()
			number++
			l, err := paymentworker.Lease(t.Context(), c, query.LeaseRequest{Shard: event.Shard, Worker: worker, Sequence: number, Account: "acct_1", Mode: holdfast.ModeTest,
				Kinds: []holdfast.EffectKind{holdfast.EffectCapture}, Max: 10, InProgress: have, Wait: wait})
			must(t, err)
			return l
		}

		// A worker that is already waiting in LeaseEffects gets the capture task as soon as a sale creates it.
		waiting := make(chan query.Lease, 1)
		go func() {
			l, _ := paymentworker.Lease(t.Context(), c, query.LeaseRequest{Shard: event.Shard, Worker: "a", Sequence: 1, Account: "acct_1", Mode: holdfast.ModeTest,
				Kinds: []holdfast.EffectKind{holdfast.EffectCapture}, Max: 10, Wait: 5 * time.Second})
			waiting <- l
		}()
		time.Sleep(time.Second)
		began := time.Now()
		hold := s.sell(c, event, "pi_1")
		given := <-waiting
		took := time.Since(began)
		if took > time.Second || len(given.Effects) != 1 || given.Effects[0].Hold != hold || given.Effects[0].Payment != "pi_1" ||
			given.Effects[0].Amount.AmountMinor != 1000 || given.Effects[0].StartedAt.IsZero() ||
			given.Cluster == "" {
			t.Fatalf("after %v the worker got %+v", took, given)
		}
		number = 1
		id := given.Effects[0].ID
		if l := lease("b", 0); len(l.Effects) != 0 {
			t.Errorf("another worker got the same effects: %+v, want len(l.Effects) = 0", l.Effects)
		}
		for _, other := range []query.LeaseRequest{{Account: "acct_2", Mode: holdfast.ModeTest, Kinds: []holdfast.EffectKind{holdfast.EffectCapture}},
			{Account: "acct_1", Mode: holdfast.ModeLive, Kinds: []holdfast.EffectKind{holdfast.EffectCapture}},
			{Account: "acct_1", Mode: holdfast.ModeTest, Kinds: []holdfast.EffectKind{holdfast.EffectVoid}}} {
			other.Shard = event.Shard
			other.Worker = "c"
			other.Max = 10
			s.sell(c, event, "pi_"+other.Account+other.Mode.String()+other.Kinds[0].String())
			if l, err := paymentworker.Lease(t.Context(), c, other); err != nil || len(l.Effects) != 0 {
				t.Errorf("a worker for other effects got %+v, %v, want len(l.Effects) = 0", l.Effects, err)
			}
		}
		if l := lease("b", 0); len(l.Effects) != 3 {
			t.Errorf("b got %d effects, want 3", len(l.Effects))
		}
		if l := lease("c", 0); len(l.Effects) != 0 {
			t.Errorf("c got %d effects that are leased to b, want 0", len(l.Effects))
		}
		number++
		// A lease request lists the tasks that the worker is still running. This request lists none, so worker b gives
		// up all its tasks.
		if _, err := paymentworker.Lease(t.Context(), c, query.LeaseRequest{Shard: event.Shard, Worker: "b", Sequence: number}); err != nil {
			t.Fatal(err)
		}

		// A task leaves the outbox once it is reported as done, so a second report for the same task is refused.
		must(t, c.ReportEffect(t.Context(), client.EffectReport{
			Effect: id,
			Event:  event,
			Result: holdfast.EffectDone,
			Amount: holdfast.Money{AmountMinor: 1000, Currency: "eur"},
		}))
		err := c.ReportEffect(t.Context(), client.EffectReport{
			Effect: id,
			Event:  event,
			Result: holdfast.EffectDone,
			Amount: holdfast.Money{AmountMinor: 1000, Currency: "eur"},
		})
		if !errors.Is(err, holdfast.EffectNotFound) {
			t.Errorf("acknowledged twice: %v, want %v", err, holdfast.EffectNotFound)
		}
		if o, err := c.GetOrder(t.Context(), event,
			hold.Order()); err != nil || o.State != holdfast.OrderPaid || o.Ledger.Captured != 1000 ||
			o.Amounts != (holdfast.Amounts{PriceMinor: 1000}) {
			t.Errorf("the order is %+v, %v; want o.State = %v, o.Ledger.Captured = 1000, o.Amounts = %+v",
				o, err, holdfast.OrderPaid, holdfast.Amounts{PriceMinor: 1000})
		}

		// Lease the remaining tasks to worker "a", and stop the leader. Leases are not replicated, so the new leader
		// gives the same tasks to worker "d".
		if l := lease("a", 0); len(l.Effects) != 3 {
			t.Errorf("a got %d of the effects that b released, want 3", len(l.Effects))
		}
		s.stop(s.leader(event.Shard))
		if l := lease("d", 5*time.Second); len(l.Effects) != 3 {
			t.Errorf("the next leader leased %d, want 3", len(l.Effects))
		}

		// The captures that are pending in the outbox must agree with the event's list of payments.
		owed := 0
		for e, err := range conn.Of(c).Effects(t.Context(), event.Shard) {
			owed++
			if err != nil || e.Kind != holdfast.EffectCapture {
				t.Errorf("got %+v, %v, want e.Kind = %v", e, err, holdfast.EffectCapture)
			}
		}
		book, err := c.Payments(t.Context(), event)
		if err != nil || owed != 3 || len(book.Payments) != 4 || book.Ledger.Captured != 1000 ||
			book.Ledger.Capturing != 3000 ||
			book.Cluster != given.Cluster {
			t.Errorf("%d captures are pending; the payments are %+v, %v", owed, book, err)
		}
		if _, err := c.Payments(t.Context(), holdfast.EventRef{ID: 77, Shard: 1}); !errors.Is(err, holdfast.NotFound) {
			t.Errorf("the payments of an unknown event: %v, want %v", err, holdfast.NotFound)
		}
	})
}

func TestProviderBudgetIsShared(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		a := s.client()
		b := s.client()
		ask := func(c *client.Client, want uint32) query.Grant {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			acts := payment.Permits{payment.PriorityCapture: want}
			g, err := conn.AskDirectory(ctx, c, query.GrantPermits, query.GrantRequest{Account: "acct_1", ReadsPerSecond: 50, WritesPerSecond: 50, Want: acts[:]})
			must(t, err)
			return g
		}
		first := ask(a, 1)
		if len(first.Permits) != payment.NumPriorityClasses || first.Permits[payment.PriorityCapture] != 0 ||
			first.RetryAfter == 0 {
			t.Errorf("a new leader granted %+v; want len(first.Permits) = %v, first.Permits[payment.PriorityCapture] = 0, first.RetryAfter != %v",
				first, payment.NumPriorityClasses, 0)
		}
		got := uint32(0)
		for range 100 {
			time.Sleep(100 * time.Millisecond)
			got += ask(a, 100).Permits[payment.PriorityCapture] + ask(b, 100).Permits[payment.PriorityCapture]
		}
		if got < 400 || got > 500 {
			t.Errorf("two workers got %d calls in ten seconds, at fifty per second; want the result >= 400, the result <= 500",
				got)
		}
		s.stop(s.leader(holdfast.Directory))
		if g := ask(a, 100); g.Permits[payment.PriorityCapture] > 50 {
			t.Errorf("the next leader granted permits that were granted before: %+v, want g.Permits[payment.PriorityCapture] <= 50",
				g)
		}
	})
}

// leader returns the index of the node that leads a shard.
func (s *served) leader(shard holdfast.ShardID) int {
	s.t.Helper()
	for i, n := range s.Nodes {
		if n.Status().Shards[shard].Role == "leader" {
			return i
		}
	}
	s.t.Fatalf("shard %d has no leader", shard)
	return 0
}
