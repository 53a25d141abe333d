package plumbing_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/clienttest"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/plumbing"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// concert is the event used in the examples: eight seats at 25.00 and standing room for 100 people at 10.00.
var concert = eventspec.Spec{
	Name: "concert", Title: "The concert", Currency: "eur",
	Tiers: []eventspec.Tier{{Name: "seat", PriceMinor: 25_00}, {Name: "floor", PriceMinor: 10_00}},
	Sections: []eventspec.Section{
		{Name: "stalls", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "A", First: 1, Seats: 8}}},
		{Name: "floor", Tier: eventspec.TierOf(1), Capacity: 100},
	},
}

// This example takes a visitor through the waiting room to a hold. Each visitor has a secret key. Visitors who arrive
// together are added in one JoinBatch command, which stores only the root of a Merkle tree of their keys. Later, a visitor
// shows the key and its Merkle proof to prove that they joined.
func Example_queue() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	c := cluster.Client(identity.Operator)
	ctx := context.Background()

	// A queue with a schedule opens, stops taking lottery entries and runs its lottery automatically. This one has no
	// schedule, so the example triggers each step itself.
	spec := concert
	spec.Queue = eventspec.QueueRules{Enabled: true}
	applied, err := c.ApplyEvent(ctx, spec)
	if err == nil {
		err = errors.Join(c.OpenQueue(ctx, applied.EventRef), c.OpenSale(ctx, applied.EventRef))
	}
	if err != nil {
		log.Fatal(err)
	}
	event := applied.EventRef

	// Ada and Bob join.
	entries := []plumbing.QueueEntryRef{
		{Event: event, Key: sha256.Sum256([]byte("ada's secret"))},
		{Event: event, Key: sha256.Sum256([]byte("bob's secret"))},
	}
	leaves := []draw.Hash{draw.Leaf(event.ID, entries[0].Key), draw.Leaf(event.ID, entries[1].Key)}
	first, err := plumbing.Of(c).Submit(ctx, event, &command.JoinBatch{Count: 2, Root: draw.Root(leaves)})
	if err != nil {
		log.Fatal(err)
	}
	for i := range entries {
		entries[i].Number, entries[i].Path = first.QueueNumber+holdfast.QueueNumber(i), draw.Path(leaves, i)
	}

	if err := c.Draw(ctx, event, holdfast.BeaconRound{}); err != nil {
		log.Fatal(err)
	}
	record, err := c.DrawRecord(ctx, event)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("the draw holds:", draw.Verify(record) == nil)

	cluster.AdvanceQueue(event, 2) // admit two visitors; a real cluster does this automatically
	if _, err := plumbing.Of(c).StartSession(ctx, entries[0]); err != nil {
		log.Fatal(err)
	}
	ada, bob := entries[0].Key.Buyer(), entries[1].Key.Buyer()
	want := []client.Selection{client.Best{Count: 2}}
	hold, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: ada, Selections: want})
	fmt.Println("ada holds", len(hold.Seats), "seats:", err == nil)
	_, err = c.Hold(ctx, client.HoldRequest{Event: event, Buyer: bob, Selections: want})
	fmt.Println("bob has not come yet:", errors.Is(err, holdfast.SessionRequired))
	// Output:
	// the draw holds: true
	// ada holds 2 seats: true
	// bob has not come yet: true
}

// Do sends several commands in one batch. Each has its own outcome.
func ExampleClient_Do() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	event, c := cluster.LoadEvent(concert), cluster.Client(identity.Operator)

	var cmds []command.Command
	for buyer := range byte(3) {
		cmds = append(
			cmds,
			&command.Hold{
				Buyer:      holdfast.BuyerID{buyer},
				Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{0}}},
			},
		)
	}
	results, err := plumbing.Of(c).Do(context.Background(), event, cmds, nil)
	if err != nil {
		log.Fatal(err)
	}
	for _, r := range results {
		fmt.Println(r.Outcome.String())
	}
	// Output:
	// ok
	// seat_held
	// seat_held
}

// A visitor who joins the queue again, even through another client, keeps their first queue entry.
func ExampleClient_JoinOnce() {
	cluster, spec, ctx := clienttest.New(clienttest.Config{}), concert, context.Background()
	defer cluster.Close()
	spec.Queue = eventspec.QueueRules{Enabled: true}
	event := cluster.LoadEvent(spec)
	if err := cluster.Client(identity.Operator).OpenQueue(ctx, event); err != nil {
		log.Fatal(err)
	}

	ada, bob := sha256.Sum256([]byte("ada's secret")), sha256.Sum256([]byte("bob's secret"))
	if _, err := plumbing.Of(cluster.Client(identity.Operator)).JoinOnce(ctx, event, nil, ada); err != nil {
		log.Fatal(err)
	}
	entries, err := plumbing.Of(cluster.Client(identity.Operator)).JoinOnce(ctx, event, nil, bob, ada)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("bob:", uint32(entries[0].QueueNumber), "ada:", uint32(entries[1].QueueNumber))
	// Output:
	// bob: 1 ada: 0
}

// To change seats during a payment, cancel the payment and then call Swap. Use one idempotency key for both calls, so
// that a late retry cannot cancel a newer payment by the same buyer.
func ExampleClient_CancelPaymentOnce() {
	cluster, ctx, buyer := clienttest.New(clienttest.Config{}), context.Background(), holdfast.BuyerID{1}
	defer cluster.Close()
	event, c := cluster.LoadEvent(concert), cluster.Client(identity.Operator)
	places := func(n int) []client.Selection { return []client.Selection{client.General{Count: n}} }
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
		if _, err := plumbing.Of(c).
			CancelPaymentOnce(ctx, command.KindSwap, ref); err != nil &&
			!errors.Is(err, holdfast.CommandReused) {
			log.Fatal(err)
		}
		swap := client.SwapRequest{
			IdempotencyKey: key,
			Event:          event,
			Buyer:          buyer,
			Hold:           hold.ID,
			Selections:     places(2),
		}
		if hold, err = c.Swap(ctx, swap); err != nil {
			log.Fatal(err)
		}
		fmt.Println(len(hold.Seats), "places; paying:", hold.State == holdfast.HoldPaying)
	}
	// Output:
	// 2 places; paying: false
	// 2 places; paying: true
}
