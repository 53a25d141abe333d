package client_test

import (
	"context"
	"errors"
	"testing"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/plumbing"
	"github.com/holdfast-db/holdfast/internal/upgrade"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// The `upgrading` type wraps a command stream to imitate a cluster whose upgrade is not finalized yet: commands that
// need the new version are refused. It handles one batch at a time.
type upgrading struct {
	grpc.ClientStream
	withheld chan []int
}

func (s upgrading) SendMsg(m any) error {
	b := m.(*api.Batch)
	allowed, withheld, err := upgrade.Withhold(b.Commands)
	s.withheld <- withheld
	return errors.Join(err, s.ClientStream.SendMsg(&api.Batch{Number: b.Number, Shard: b.Shard, Commands: allowed, TimeoutMs: b.TimeoutMs}))
}

func (s upgrading) RecvMsg(m any) (err error) {
	if err = s.ClientStream.RecvMsg(m); err == nil {
		answer := m.(*api.BatchResult)
		answer.Results, err = upgrade.MarkUpgradePending(answer.Results, <-s.withheld)
	}
	return err
}

// Until a cluster upgrade is finalized, the shard cannot check the idempotency key of a request to cancel a payment.
// Even so, repeating such a request must not cancel a payment that began later.
func TestPaymentIsCancelledOnceDuringAnUpgrade(t *testing.T) {
	cluster, event, _ := evening(t)
	c := cluster.Client(client.WithDialOptions(grpc.WithChainStreamInterceptor(func(ctx context.Context, d *grpc.StreamDesc,
		conn *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption) (grpc.ClientStream, error) {
		stream, err := open(ctx, d, conn, method, opts...)
		return upgrading{stream, make(chan []int, 1)}, err
	})))
	h, ctx := hold(t, c, event, holdfast.BuyerID{1}, 0), t.Context()
	ref := client.HoldRef{IdempotencyKey: "again", Event: event, Buyer: h.Buyer, Hold: h.ID}
	pay := func(attempt holdfast.Attempt, key string) {
		_, err := c.BeginPayment(ctx, client.PaymentRequest{IdempotencyKey: key, Event: event, Buyer: h.Buyer, Hold: h.ID,
			Attempt: attempt, Amount: h.Amount})
		must(t, err)
	}
	state := func() holdfast.HoldState {
		now, err := c.GetHold(ctx, event, h.ID)
		must(t, err)
		return now.State
	}

	pay(1, "")
	if _, err := plumbing.Of(c).CancelPaymentOnce(ctx, command.KindBeginPayment, ref); err != nil || state() != holdfast.HoldHeld {
		t.Fatalf("the first request: %v; the hold is %s", err, state())
	}
	pay(2, ref.IdempotencyKey)
	_, err := plumbing.Of(c).CancelPaymentOnce(ctx, command.KindBeginPayment, ref)
	if !errors.Is(err, holdfast.CommandReused) || state() != holdfast.HoldPaying {
		t.Errorf("the repeated request: %v; the hold is %s", err, state())
	}
}
