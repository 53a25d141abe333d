package client_test

import (
	"errors"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Repeating a request that cancels a payment must not cancel a payment that began later.
func TestPaymentIsCancelledOnce(t *testing.T) {
	cluster, event, _ := evening(t)
	c := cluster.Client()
	h := hold(t, c, event, holdfast.BuyerID{1}, 0)
	ctx := t.Context()
	ref := client.HoldRef{IdempotencyKey: "again", Event: event, Buyer: h.Buyer, Hold: h.ID}
	pay := func(attempt holdfast.Attempt, key string) {
		_, err := c.BeginPayment(ctx,
			client.PaymentRequest{IdempotencyKey: key, Event: event, Buyer: h.Buyer, Hold: h.ID,
				Attempt: attempt, Amount: h.Amount})
		must(t, err)
	}
	state := func() holdfast.HoldState {
		now, err := c.GetHold(ctx, event, h.ID)
		must(t, err)
		return now.State
	}

	pay(1, "")
	if _, err := c.CancelPaymentBefore(ctx, client.StepBeginPayment, ref); err != nil ||
		state() != holdfast.HoldHeld {
		t.Fatalf("the first request: %v; the hold is %s, want %v", err, state(), holdfast.HoldHeld)
	}
	pay(2, ref.IdempotencyKey)
	_, err := c.CancelPaymentBefore(ctx, client.StepBeginPayment, ref)
	if !errors.Is(err, holdfast.CommandReused) || state() != holdfast.HoldPaying {
		t.Errorf("the repeated request: %v; the hold is %s; want err = %v, state() = %v",
			err, state(), holdfast.CommandReused, holdfast.HoldPaying)
	}
}
