package client_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/clienttest"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/plumbing"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// A visitor who joins the queue again, even through another client, keeps their first queue entry.
func Example_joinOnce() {
	cluster, spec, ctx := clienttest.New(clienttest.Config{}), concert, context.Background()
	defer cluster.Close()
	spec.Queue = eventspec.QueueRules{Enabled: true}
	event := cluster.LoadEvent(spec)
	if err := cluster.Client(identity.Operator).OpenQueue(ctx, event); err != nil {
		log.Fatal(err)
	}

	ada, bob := sha256.Sum256([]byte("ada's secret")), sha256.Sum256([]byte("bob's secret"))
	if _, err := plumbing.Of(cluster.Client(identity.Operator)).JoinOnce(ctx, event, ada); err != nil {
		log.Fatal(err)
	}
	entries, err := plumbing.Of(cluster.Client(identity.Operator)).JoinOnce(ctx, event, bob, ada)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("bob:", uint32(entries[0].QueueNumber), "ada:", uint32(entries[1].QueueNumber))
	// Output:
	// bob: 1 ada: 0
}

// To change seats during a payment, cancel the payment and then call Swap. Use one idempotency key for both calls, so
// that a late retry cannot cancel a newer payment by the same buyer.
func Example_cancelPaymentOnce() {
	cluster, ctx, buyer := clienttest.New(clienttest.Config{}), context.Background(), holdfast.BuyerID{1}
	defer cluster.Close()
	event, c := cluster.LoadEvent(concert), cluster.Client(identity.Operator)
	places := func(n uint8) []command.SeatSelection {
		return []command.SeatSelection{{Kind: command.SelectGeneral, Section: 1, Count: n}}
	}
	hold, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: buyer, Selections: places(1)})
	if err != nil {
		log.Fatal(err)
	}

	const key = "two places instead"
	for attempt := holdfast.Attempt(1); attempt <= 2; attempt++ {
		pay := client.PaymentRequest{Event: event, Buyer: buyer, Hold: hold.ID, Attempt: attempt, Amount: hold.Amount}
		if _, err := c.BeginPayment(ctx, pay); err != nil {
			log.Fatal(err)
		}
		ref := client.HoldRef{IdempotencyKey: key, Event: event, Buyer: buyer, Hold: hold.ID}
		if _, err := plumbing.Of(c).CancelPaymentOnce(ctx, command.KindSwap, ref); err != nil && !errors.Is(err, holdfast.CommandReused) {
			log.Fatal(err)
		}
		swap := client.SwapRequest{IdempotencyKey: key, Event: event, Buyer: buyer, Hold: hold.ID, Selections: places(2)}
		if hold, err = c.Swap(ctx, swap); err != nil {
			log.Fatal(err)
		}
		fmt.Println(len(hold.Seats), "places; paying:", hold.State == holdfast.HoldPaying)
	}
	// Output:
	// 2 places; paying: false
	// 2 places; paying: true
}
