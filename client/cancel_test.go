package client_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// moment is the stage of a call at which the test cancels its context.
type moment string

const (
	beforeSending moment = "before sending"
	inFlight      moment = "in flight"
	afterCommit   moment = "after the commit"
)

// cancellingCaller makes every call twice. It cancels the first attempt, and then retries with the command id that the
// resulting error contains.
type cancellingCaller struct {
	t       *testing.T
	cluster *testcluster.Cluster
	*client.Client
	when moment
}

// call cancels a call to one client method, and then retries it. The callback do must invoke the method, with the given
// command id if the method takes one, and return the answer in a comparable form.
func (q *cancellingCaller) call(
	name string, shard holdfast.ShardID, do func(context.Context, holdfast.CommandID) (any, error),
) {
	q.t.Helper()
	ctx, cancel := context.WithCancel(q.t.Context())
	defer cancel()
	id := holdfast.CommandID{}
	if q.when == beforeSending {
		cancel()
		_, err := do(ctx, id)
		if !errors.Is(err, context.Canceled) || !errors.Is(err, holdfast.Unavailable) {
			q.t.Errorf("%s: cancelled %s, the caller got %v, want Unknown and context.Canceled with a command other than %v",
				name, q.when, err, id)
		}
	} else {
		batch := q.cluster.SuspendNext(shard, q.when == afterCommit)
		failed := make(chan error, 1)
		go func() {
			_, err := do(ctx, id)
			failed <- err
		}()
		select {
		case <-batch.Arrived():
		case <-time.After(10 * time.Second):
			q.t.Fatalf("%s: the shard got no command", name)
		}
		cancel()
		err := <-failed // the cancelled call must return even though the cluster has not answered
		batch.Resume()
		var failure *holdfast.Error
		if !errors.As(err, &failure) || failure.Kind != holdfast.Unknown || !errors.Is(err, context.Canceled) ||
			failure.Command == id {
			q.t.Errorf("%s: cancelled %s, the caller got %v, want Unknown and context.Canceled with a command other than %v",
				name, q.when, err, id)
			return
		}
		id = failure.Command
	}
	first, err := do(q.t.Context(), id)
	if err != nil {
		q.t.Errorf("%s %s: the repeated call returned %v", name, q.when, err)
		return
	}
	if id == (holdfast.CommandID{}) {
		return
	}
	if second, err := do(q.t.Context(), id); err != nil || second != first {
		q.t.Errorf("%s %s: with the same id it returned %v, and then %v, %v", name, q.when, first, second, err)
	}
}

// plain cancels and then retries a client method that takes no command id and returns only an error. It wraps q.call.
func (q *cancellingCaller) plain(name string, event holdfast.EventRef, do func(context.Context) error) {
	q.t.Helper()
	q.call(name, event.Shard, func(ctx context.Context, _ holdfast.CommandID) (any, error) { return nil, do(ctx) })
}

// This test also detects leaks. A connection to a shard allows only a limited number of unanswered batches, and the
// test cancels far more calls than that. It would hang if cancelled calls kept counting towards the limit.
func TestCancelledCallsCanBeRepeated(t *testing.T) {
	for _, when := range []moment{beforeSending, inFlight, afterCommit} {
		t.Run(string(when), func(t *testing.T) {
			cluster := testcluster.New(t, testcluster.Config{})
			q := &cancellingCaller{
				t:       t,
				cluster: cluster,
				Client:  cluster.Client(client.WithTimeout(5 * time.Second)),
				when:    when,
			}
			q.sellSeats()
			q.runWaitingRoom()
		})
	}
}

// sellSeats tests cancellation of the calls for events, holds, payments and orders.
func (q *cancellingCaller) sellSeats() {
	spec := hall("paid", 10, 10)
	spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct_1"}
	var event holdfast.EventRef
	q.call("create event", holdfast.Directory, func(ctx context.Context, _ holdfast.CommandID) (any, error) {
		applied, err := eventplan.Put(ctx, q.Client, spec)
		event = applied.EventRef
		return event, err
	})
	q.plain("open sale", event, func(ctx context.Context) error {
		return conn.Of(q).Send(ctx, event, &command.SetSale{State: holdfast.SaleOpen})
	})
	q.plain("pause sale", event, func(ctx context.Context) error {
		return conn.Of(q).Send(ctx, event, &command.SetSale{State: holdfast.SalePaused})
	})
	q.plain("open sale again", event, func(ctx context.Context) error {
		return conn.Of(q).Send(ctx, event, &command.SetSale{State: holdfast.SaleOpen})
	})
	q.plain("block", event, func(ctx context.Context) error {
		return conn.Of(q).Send(ctx, event, &command.Block{Seats: []holdfast.SeatIndex{9}})
	})
	q.plain("unblock", event, func(ctx context.Context) error {
		return conn.Of(q).Send(ctx, event, &command.Block{Unblock: true, Seats: []holdfast.SeatIndex{9}})
	})
	q.plain("hash state", event, func(ctx context.Context) error {
		_, err := admin.Of(q.Client).HashState(ctx, event.Shard)
		return err
	})

	var held holdfast.Hold
	hold := func(name string, do func(context.Context, holdfast.CommandID) (holdfast.Hold, error)) {
		q.t.Helper()
		q.call(name, event.Shard, func(ctx context.Context, id holdfast.CommandID) (any, error) {
			h, err := do(ctx, id)
			if err == nil {
				held = h
			}
			return fmt.Sprint(h.ID, h.Seats, h.Deadline, h.Attempt), err
		})
	}
	ref := func(id holdfast.CommandID) client.HoldRef {
		return client.HoldRef{CommandID: id, Event: event, Buyer: anna, Hold: held.ID}
	}
	want := func(ctx context.Context, id holdfast.CommandID) (holdfast.Hold, error) {
		return q.Hold(ctx, client.HoldRequest{CommandID: id, Event: event, Buyer: anna, Selections: wantSeats(1, 2)})
	}
	hold("hold", want)
	q.call("release", event.Shard, func(ctx context.Context, id holdfast.CommandID) (any, error) {
		return nil, q.Release(ctx, ref(id))
	})
	hold("hold again", want)
	hold("swap", func(ctx context.Context, id holdfast.CommandID) (holdfast.Hold, error) {
		return q.Swap(ctx, client.SwapRequest{
			CommandID:  id,
			Event:      event,
			Buyer:      anna,
			Hold:       held.ID,
			Selections: wantSeats(2, 3),
		})
	})
	hold("extend", func(ctx context.Context, id holdfast.CommandID) (holdfast.Hold, error) {
		return q.Extend(ctx, ref(id))
	})
	hold("begin payment", func(ctx context.Context, id holdfast.CommandID) (holdfast.Hold, error) {
		return q.BeginPayment(ctx, client.PaymentRequest{
			CommandID: id,
			Event:     event,
			Buyer:     anna,
			Hold:      held.ID,
			Attempt:   1,
			Amount:    held.Amount,
		})
	})
	attempt := client.AttemptRef{Event: event, Hold: held.ID, Attempt: 1, Payment: "pi_1"}
	q.call("attach payment", event.Shard, func(ctx context.Context, id holdfast.CommandID) (any, error) {
		attempt.CommandID = id
		return nil, q.AttachPayment(ctx, attempt)
	})
	q.call("sell", event.Shard, func(ctx context.Context, id holdfast.CommandID) (any, error) {
		o, err := q.Sell(ctx, client.SellRequest{
			CommandID: id,
			Event:     event,
			Hold:      held.ID,
			SaleKind:  holdfast.SoldByPayment,
			Attempt:   1,
			Amount:    held.Amount,
			Payment:   "pi_1",
			Mode:      holdfast.ModeTest,
			Account:   "acct_1",
		})
		return o.ID, err
	})
	q.plain("put person", event, func(ctx context.Context) error {
		return person.StoreOf(q.Client).PutPerson(ctx, event, held.ID, []byte("encrypted"))
	})
	q.plain("erase person", event, func(ctx context.Context) error {
		return person.StoreOf(q.Client).ErasePerson(ctx, event, held.ID)
	})
	q.settle(event, held)
	q.plain("close sale", event, func(ctx context.Context) error {
		return conn.Of(q).Send(ctx, event, &command.SetSale{State: holdfast.SaleClosed})
	})
}

// settle tests cancellation of the calls that payment workers make for an order.
func (q *cancellingCaller) settle(event holdfast.EventRef, sold holdfast.Hold) {
	lease, err := paymentworker.Lease(q.t.Context(), q.Client, query.LeaseRequest{Shard: event.Shard, Worker: "w", Sequence: 1, Account: "acct_1", Mode: holdfast.ModeTest,
		Kinds: []holdfast.EffectKind{holdfast.EffectCapture}, Max: 1})
	if err != nil || len(lease.Effects) != 1 {
		q.t.Fatalf("leased %+v, %v, want len(lease.Effects) = 1", lease, err)
	}
	capture := lease.Effects[0]
	q.call("acknowledge effect", event.Shard, func(ctx context.Context, id holdfast.CommandID) (any, error) {
		return nil, q.ReportEffect(ctx, client.EffectReport{
			CommandID: id,
			Event:     event,
			Effect:    capture.ID,
			Result:    holdfast.EffectDone,
			Payment:   "pi_1",
			Amount:    capture.Amount,
		})
	})
	q.call("refund", event.Shard, func(ctx context.Context, id holdfast.CommandID) (any, error) {
		r, err := conn.Of(q).Submit(ctx, event, &command.Refund{Header: command.Header{ID: id}, Order: sold.ID.Order(), Reason: holdfast.RefundBuyer})
		return r.Effect, err
	})
	q.call("dispute", event.Shard, func(ctx context.Context, id holdfast.CommandID) (any, error) {
		return nil, q.ReportDispute(ctx, client.DisputeRequest{
			CommandID: id,
			Event:     event,
			Payment:   "pi_1",
			State:     holdfast.DisputeOpened,
			Amount:    sold.Amount,
		})
	})
	unmatched := client.UnmatchedPayment{
		AttemptRef: client.AttemptRef{Event: event, Hold: sold.ID, Attempt: 2, Payment: "pi_2"},
		Amount:     sold.Amount,
		Mode:       holdfast.ModeTest,
		Account:    "acct_1",
	}
	q.call("unmatched payment", event.Shard, func(ctx context.Context, id holdfast.CommandID) (any, error) {
		unmatched.CommandID = id
		return nil, q.ReportUnmatchedPayment(ctx, unmatched)
	})
}

// runWaitingRoom tests cancellation of the waiting room calls and of SubmitBatch.
func (q *cancellingCaller) runWaitingRoom() {
	spec := hall("queued", 10, 10)
	spec.Queue = eventspec.QueueRules{Enabled: true}
	event := q.cluster.LoadEvent(spec)
	q.plain("open waiting room", event, func(ctx context.Context) error { return queue.Open(ctx, q.Client, event) })
	entry := queue.EntryRef{Event: event, Key: sha256.Sum256([]byte("ann"))}
	leaves := []draw.Hash{draw.Leaf(event.ID, entry.Key), draw.Leaf(event.ID, sha256.Sum256([]byte("bob")))}
	entry.Path = draw.Path(leaves, 0)
	q.call("join batch", event.Shard, func(ctx context.Context, id holdfast.CommandID) (any, error) {
		result, err := conn.Of(q.Client).Submit(ctx, event, &command.JoinBatch{Header: command.Header{ID: id}, Count: 2, Root: draw.Root(leaves)})
		entry.Number = result.QueueNumber
		return result.QueueNumber, err
	})
	q.plain("change waiting room", event, func(ctx context.Context) error {
		return conn.Of(q).Send(ctx, event, &command.SetQueue{Change: holdfast.QueueCeiling, Value: 7})
	})
	q.plain("draw", event, func(ctx context.Context) error { return conn.Of(q).Send(ctx, event, &command.Draw{}) })
	q.cluster.AdvanceQueue(event, 2)
	q.call("start session", event.Shard, func(ctx context.Context, id holdfast.CommandID) (any, error) {
		p := entry
		p.CommandID = id
		turn, err := queue.StartSession(ctx, q.Client, p)
		return turn.Until, err
	})
	wants := []command.Command{
		&command.Hold{
			Buyer:      entry.Key.Buyer(),
			Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{1}}},
		},
	}
	q.call("do", event.Shard, func(ctx context.Context, id holdfast.CommandID) (any, error) {
		wants[0].Head().ID = id
		results, err := conn.Of(q.Client).SubmitBatch(ctx, event, wants, nil)
		if err != nil {
			return nil, err
		}
		return results[0].Hold, nil
	})
	err := q.Release(q.t.Context(), client.HoldRef{
		Event: event,
		Buyer: entry.Key.Buyer(),
		Hold:  holdfast.HoldID(wants[0].Head().ID),
	})
	if err != nil {
		q.t.Error(err)
	}
	q.plain("leave waitlist", event, func(ctx context.Context) error {
		_, err := conn.Of(q.Client).Submit(ctx, event, &command.LeaveWaitlist{Buyer: entry.Key.Buyer()})
		return err
	})
	q.call("leave waiting room", event.Shard, func(ctx context.Context, id holdfast.CommandID) (any, error) {
		p := entry
		p.CommandID = id
		return nil, queue.Leave(ctx, q.Client, p)
	})
}

// A payment worker leases an effect (a background job, such as a capture), but the response is lost. In its next
// request, the worker says that it has no effects. The shard must then give it the same effect again, without waiting
// for the lease to expire.
func TestEffectWithLostLeaseAnswerIsLeasedAgain(t *testing.T) {
	cluster := testcluster.New(t, testcluster.Config{})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	loseLeases := func(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
		err := invoke(ctx, method, request, reply, conn, opts...)
		if read, _ := request.(*api.ReadRequest); read.GetRead() != query.LeaseEffects.Row.Name {
			return err
		}
		lease, _ := query.DecodeAnswer(query.LeaseEffects, reply.(*api.ReadAnswer).GetAnswer(), query.Origin{})
		if len(lease.Effects) > 0 {
			cancel()
			return status.FromContextError(ctx.Err()).Err()
		}
		return err
	}
	spec := hall("paid", 10, 10)
	spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct_1"}
	event := cluster.LoadEvent(spec)
	c := cluster.Client()
	ask := query.LeaseRequest{Shard: event.Shard, Worker: "w", Sequence: 1, Account: "acct_1", Mode: holdfast.ModeTest,
		Kinds: []holdfast.EffectKind{holdfast.EffectCapture}, Max: 1, Wait: 8 * time.Second}
	leased := make(chan error)
	go func() {
		_, err := paymentworker.Lease(ctx, cluster.Client(client.WithDialOptions(grpc.WithChainUnaryInterceptor(loseLeases))), ask)
		leased <- err
	}()
	h := hold(t, c, event, anna, 1)
	_, err := c.BeginPayment(t.Context(), client.PaymentRequest{
		Event:   event,
		Buyer:   anna,
		Hold:    h.ID,
		Attempt: 1,
		Amount:  h.Amount,
	})
	if err != nil {
		t.Fatal(err)
	}
	_, err = c.Sell(t.Context(), client.SellRequest{
		Event:    event,
		Hold:     h.ID,
		SaleKind: holdfast.SoldByPayment,
		Attempt:  1,
		Amount:   h.Amount,
		Payment:  "pi_1",
		Mode:     holdfast.ModeTest,
		Account:  "acct_1",
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := <-leased; !errors.Is(err, holdfast.Unavailable) {
		t.Errorf("the worker whose answer was lost got %v, want %v", err, holdfast.Unavailable)
	}
	other := ask
	other.Worker = "other"
	other.Wait = 0
	if lease, err := paymentworker.Lease(t.Context(), c, other); err != nil || len(lease.Effects) != 0 {
		t.Errorf("another worker got %+v, %v, want len(lease.Effects) = 0", lease.Effects, err)
	}
	ask.Sequence++
	if lease, err := paymentworker.Lease(t.Context(), c, ask); err != nil || len(lease.Effects) != 1 {
		t.Errorf("the worker got %+v, %v, want len(lease.Effects) = 1", lease.Effects, err)
	}
}

func TestCancelledReadReturnsContextCanceled(t *testing.T) {
	cluster := testcluster.New(t, testcluster.Config{})
	event := cluster.LoadEvent(hall("cancelled", 1, 1))
	ctx, cancel := context.WithCancel(t.Context())
	cancelled := grpc.WithUnaryInterceptor(
		func(ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
			if read, _ := req.(*api.ReadRequest); read.GetRead() == query.Event.Row.Name ||
				method == api.Cluster_Status_FullMethodName {
				cancel() // simulates a caller that cancels while the request is in flight
			}
			return invoke(ctx, method, req, reply, conn, opts...)
		},
	)
	c := cluster.Client(client.WithDialOptions(cancelled))
	if _, err := c.Event(ctx, event); !errors.Is(err, context.Canceled) || !errors.Is(err, holdfast.Unavailable) {
		t.Errorf("a cancelled read returned %v; want err = %v, err = %v", err, context.Canceled, holdfast.Unavailable)
	}
	if _, err := admin.Of(c).Status(ctx, cluster.Leader()); !errors.Is(err, context.Canceled) {
		t.Errorf("a cancelled request to one node returned %v, want %v", err, context.Canceled)
	}

	// Now cancel while the client is still looking for a leader.
	ctx, cancel = context.WithCancel(t.Context())
	time.AfterFunc(20*time.Millisecond, cancel)
	unreachable, err := client.New([]string{"127.0.0.1:1"})
	must(t, err)
	defer unreachable.Close()
	if _, err := unreachable.Event(ctx, event); !errors.Is(err, context.Canceled) {
		t.Errorf("a read cancelled between two attempts returned %v, want %v", err, context.Canceled)
	}
}
