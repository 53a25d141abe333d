package queue_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/web/queue"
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
func Example() {
	cluster := testcluster.Start(testcluster.Config{}, func(err error) { log.Fatal(err) })
	defer cluster.Close()
	c := cluster.Client()
	ctx := context.Background()

	// A queue with a schedule opens, stops taking lottery entries and runs its lottery automatically. This one has no
	// schedule, so the example triggers each step itself.
	spec := concert
	spec.Queue = eventspec.QueueRules{Enabled: true}
	applied, err := eventplan.Put(ctx, c, spec)
	if err == nil {
		err = errors.Join(queue.Open(ctx, c, applied.EventRef), conn.Of(c).Send(ctx, applied.EventRef, &command.SetSale{State: holdfast.SaleOpen}))
	}
	if err != nil {
		log.Fatal(err)
	}
	event := applied.EventRef

	// Ada and Bob join.
	entries := []queue.EntryRef{
		{Event: event, Key: sha256.Sum256([]byte("ada's secret"))},
		{Event: event, Key: sha256.Sum256([]byte("bob's secret"))},
	}
	leaves := []draw.Hash{draw.Leaf(event.ID, entries[0].Key), draw.Leaf(event.ID, entries[1].Key)}
	first, err := conn.Of(c).Submit(ctx, event, &command.JoinBatch{Count: 2, Root: draw.Root(leaves)})
	if err != nil {
		log.Fatal(err)
	}
	for i := range entries {
		entries[i].Number = first.QueueNumber + holdfast.QueueNumber(i)
		entries[i].Path = draw.Path(leaves, i)
	}

	if err := conn.Of(c).Send(ctx, event, &command.Draw{}); err != nil {
		log.Fatal(err)
	}
	record, err := c.DrawRecord(ctx, event)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("the draw holds:", draw.Verify(record) == nil)

	cluster.AdvanceQueue(event, 2) // admit two visitors; a real cluster does this automatically
	if _, err := queue.StartSession(ctx, c, entries[0]); err != nil {
		log.Fatal(err)
	}
	ada := entries[0].Key.Buyer()
	bob := entries[1].Key.Buyer()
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

// A visitor who joins the queue again, even through another client, keeps their first queue entry.
func ExampleJoinOnce() {
	cluster := testcluster.Start(testcluster.Config{}, func(err error) { log.Fatal(err) })
	spec := concert
	ctx := context.Background()
	defer cluster.Close()
	spec.Queue = eventspec.QueueRules{Enabled: true}
	event := cluster.LoadEvent(spec)
	if err := queue.Open(ctx, cluster.Client(), event); err != nil {
		log.Fatal(err)
	}

	ada := sha256.Sum256([]byte("ada's secret"))
	bob := sha256.Sum256([]byte("bob's secret"))
	if _, err := queue.JoinOnce(ctx, cluster.Client(), event, queue.Joiner{Key: ada}); err != nil {
		log.Fatal(err)
	}
	entries, err := queue.JoinOnce(ctx, cluster.Client(), event, queue.Joiner{Key: bob}, queue.Joiner{Key: ada})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("bob:", uint32(entries[0].QueueNumber), "ada:", uint32(entries[1].QueueNumber))
	// Output:
	// bob: 1 ada: 0
}
