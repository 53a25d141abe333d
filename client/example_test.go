package client_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/clienttest"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/plumbing"
	"github.com/holdfast-db/holdfast/internal/query"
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

// This example sells two tickets: hold, pay, sell. It uses a cluster in memory. For a real cluster, pass the addresses
// of one or more members to client.New; everything else stays the same.
func Example() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	c := cluster.Client(identity.Operator)
	ctx := context.Background()

	// The organizer describes the event and puts it on sale.
	event, err := c.ApplyEvent(ctx, concert)
	if err != nil {
		log.Fatal(err)
	}
	if err := c.OpenSale(ctx, event.EventRef); err != nil {
		log.Fatal(err)
	}

	// A buyer asks for the best two adjacent seats. The price is now fixed, and the seats are reserved until the
	// deadline.
	buyer := holdfast.BuyerID{0xA1}
	hold, err := c.Hold(ctx, client.HoldRequest{
		Event:      client.Named("concert"),
		Buyer:      buyer,
		Selections: []command.SeatSelection{{Kind: command.SelectBest, Section: holdfast.AnySection, Tier: 0, Count: 2, Adjacent: true}},
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("held:", hold.Seats, hold.Amount.AmountMinor, hold.Amount.Currency, "for", hold.Remaining)

	// Lock in the amount before creating the payment at the provider.
	if _, err := c.BeginPayment(ctx, client.PaymentRequest{Event: event.EventRef, Buyer: buyer, Hold: hold.ID, Attempt: 1, Amount: hold.Amount}); err != nil {
		log.Fatal(err)
	}
	// The provider has authorised the payment, so the hold becomes an order.
	order, err := c.Sell(ctx, client.SellRequest{
		Event: event.EventRef, Hold: hold.ID, SaleKind: holdfast.SoldByPayment, Attempt: 1, Amount: hold.Amount, Payment: "pi_123",
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("sold:", order.Seats)

	now, err := c.Event(ctx, event.EventRef)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("seats:", now.Tiers[0])
	// Output:
	// held: [3 4] 5000 eur for 5m0s
	// sold: [3 4]
	// seats: {6 0 0 2 0}
}

// This example prepares an event before it is announced. Visitors do not see the draft.
func ExampleClient_PlanEvent() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	c, ctx := cluster.Client(identity.Operator), context.Background()

	gala := concert
	gala.Name, gala.Status = "gala", eventspec.StatusDraft
	if _, err := c.ApplyEvent(ctx, gala); err != nil {
		log.Fatal(err)
	}
	fmt.Println(c.PublishEvent(ctx, client.Named("gala")))

	gala.TimeZone.Name, gala.Details.Venue.Name = "Europe/Berlin", "City Hall"
	// Real programs use package timezone to compute UnixMs from the local time.
	gala.Details.Starts = eventspec.LocalTime{UnixMs: 1_804_876_200_000, Local: "2027-03-12 19:30"}
	plan, err := c.PlanEvent(ctx, gala)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("changes:", plan.Changes(), "refused:", plan.Refusal != nil)
	if _, err := c.ApplyEvent(ctx, gala); err != nil {
		log.Fatal(err)
	}
	if err := c.PublishEvent(ctx, client.Named("gala")); err != nil {
		log.Fatal(err)
	}
	events, err := c.Events(ctx)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("published:", events[0].Published)
	fmt.Println(c.DeleteEvent(ctx, client.Named("gala")))
	// Output:
	// publish event: invalid: venue.name: buyers need to know venue.name, venue.time_zone, starts: add this to the event's file and apply it; the event is not published
	// changes: true refused: false
	// published: true
	// delete event: only drafts can be deleted, and buyers may have seen this event; close its sale instead; nothing was changed
}

// This example shows the details in a Refusal: which of the requested seats are taken, and which nearby seats are free.
func ExampleRefusal() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	event, c := cluster.LoadEvent(concert), cluster.Client(identity.Operator)
	ctx := context.Background()

	selections := []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{4, 5}}}
	if _, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: holdfast.BuyerID{1}, Selections: selections}); err != nil {
		log.Fatal(err)
	}
	_, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: holdfast.BuyerID{2}, Selections: selections})
	var no *client.Refusal
	switch {
	case errors.As(err, &no) && no.Outcome == holdfast.SeatHeld:
		fmt.Println("taken:", no.Unavailable, "near:", no.Alternatives)
	case errors.Is(err, holdfast.Unknown):
		fmt.Println("it may have been executed: repeat it with the id in the error")
	case err != nil:
		fmt.Println("the cluster could not decide:", err)
	}
	// Output:
	// taken: [4 5] near: [2 3]
}

// If a response is lost, the client automatically resends the command with the same id. The shard recognizes the id, so
// only one hold is created.
func ExampleClient_Hold_lostAnswer() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	event, c := cluster.LoadEvent(concert), cluster.Client(identity.Operator)
	ctx := context.Background()

	cluster.DropReply(1)
	hold, err := c.Hold(ctx, client.HoldRequest{
		Event: event, Buyer: holdfast.BuyerID{1},
		Selections: []command.SeatSelection{{Kind: command.SelectGeneral, Section: 1, Count: 4}},
	})
	fmt.Println(len(hold.Seats), "places, repeated:", hold.Repeated, err)

	cluster.Advance(5 * time.Minute)
	_, err = c.GetHold(ctx, event, hold.ID)
	fmt.Println(errors.Is(err, holdfast.HoldExpired))
	// Output:
	// 4 places, repeated: true <nil>
	// true
}

// A request with an idempotency key can safely be retried for 24 hours, even from another client. The retry creates no
// second hold: it returns the original hold in its current state.
func ExampleClient_Hold_idempotencyKey() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	event, ctx := cluster.LoadEvent(concert), context.Background()

	request := client.HoldRequest{
		IdempotencyKey: "order form 17", Event: event, Buyer: holdfast.BuyerID{1},
		Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{3}}},
	}
	first, err := cluster.Client(identity.Operator).Hold(ctx, request)
	if err != nil {
		log.Fatal(err)
	}
	cluster.Advance(2 * time.Minute)
	again, err := cluster.Client(identity.Operator).Hold(ctx, request) // retry from a new client, which never saw the first answer
	fmt.Println("the same hold:", again.ID == first.ID, again.Seats, "for", again.Remaining, err)

	cluster.Advance(3 * time.Minute)
	_, err = cluster.Client(identity.Operator).Hold(ctx, request)
	fmt.Println(err)
	// Output:
	// the same hold: true [3] for 3m0s <nil>
	// get hold: the hold expired and its seats were released; nothing was charged
}

// Do sends several commands in one batch. Each has its own outcome.
func Example_do() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	event, c := cluster.LoadEvent(concert), cluster.Client(identity.Operator)

	var cmds []command.Command
	for buyer := range byte(3) {
		cmds = append(cmds, &command.Hold{Buyer: holdfast.BuyerID{buyer}, Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{0}}}})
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

// This example takes a visitor through the waiting room to a hold. Each visitor has a secret key. Visitors who arrive
// together are added in one JoinBatch call, which stores only the root of a Merkle tree of their keys. Later, a visitor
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
	entries := []plumbing.QueueEntryRef{{Event: event, Key: sha256.Sum256([]byte("ada's secret"))}, {Event: event, Key: sha256.Sum256([]byte("bob's secret"))}}
	leaves := []draw.Hash{draw.Leaf(event.ID, entries[0].Key), draw.Leaf(event.ID, entries[1].Key)}
	base, _, err := plumbing.Of(c).JoinBatch(ctx, plumbing.JoinBatchRequest{Event: event, Count: 2, Root: draw.Root(leaves)})
	if err != nil {
		log.Fatal(err)
	}
	for i := range entries {
		entries[i].Number, entries[i].Path = base+holdfast.QueueNumber(i), draw.Path(leaves, i)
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
	want := []command.SeatSelection{{Kind: command.SelectBest, Section: holdfast.AnySection, Tier: holdfast.AnyTier, Count: 2, Adjacent: true}}
	hold, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: ada, Selections: want})
	fmt.Println("ada holds", len(hold.Seats), "seats:", err == nil)
	_, err = c.Hold(ctx, client.HoldRequest{Event: event, Buyer: bob, Selections: want})
	fmt.Println("bob has not come yet:", errors.Is(err, holdfast.SessionRequired))
	// Output:
	// the draw holds: true
	// ada holds 2 seats: true
	// bob has not come yet: true
}

// This example holds a parking space together with the tickets. Extras such as parking have their own stock.
func ExampleEvent_SelectExtra() {
	cluster, spec, ctx := clienttest.New(clienttest.Config{}), concert, context.Background()
	defer cluster.Close()
	spec.AddExtra("parking", 8_00, 40, 1)
	c := cluster.Client(identity.Operator)
	event, err := c.Event(ctx, cluster.LoadEvent(spec))
	if err != nil {
		log.Fatal(err)
	}
	parking, err := event.SelectExtra("parking", 1)
	if err != nil {
		log.Fatal(err)
	}
	hold, err := c.Hold(ctx, client.HoldRequest{Event: event.EventRef, Buyer: holdfast.BuyerID{1},
		Selections: []command.SeatSelection{{Kind: command.SelectGeneral, Section: 1, Count: 2}, parking}})
	fmt.Println(len(event.Layout.Tickets(hold.Seats)), "tickets and parking for", hold.Amount.Decimal(), err)
	// Output: 2 tickets and parking for 28.00 <nil>
}

// This example moves seats into an allocation during the sale.
func ExampleClient_Allocate() {
	cluster, spec, ctx := clienttest.New(clienttest.Config{}), concert, context.Background()
	defer cluster.Close()
	spec.Allocations = []eventspec.Allocation{{Name: "press"}}
	const press = 1 // named allocations are numbered from 1, because 0 is the public one
	c, ref := cluster.Client(identity.Operator), cluster.LoadEvent(spec)
	if err := c.Allocate(ctx, ref, press, 3, 4); err != nil {
		log.Fatal(err)
	}
	event, err := c.Event(ctx, ref)
	fmt.Println(event.Allocations[press].Free, "seats for the press", err)
	// Output: 2 seats for the press <nil>
}

// This example reads the sales figures that the dashboard shows. For spreadsheets, see package internal/frontend/report.
func ExampleClient_Sales() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	ctx, event, c := context.Background(), cluster.LoadEvent(concert), cluster.Client(identity.Operator)
	floor := []command.SeatSelection{{Kind: command.SelectGeneral, Section: 1, Count: 3}}
	hold, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: holdfast.BuyerID{1}, Selections: floor})
	if err == nil {
		_, err = c.Sell(ctx, client.SellRequest{Event: event, Hold: hold.ID, SaleKind: holdfast.SoldByInvoice,
			Amount: hold.Amount, Payment: "invoice-1"})
	}
	if err != nil {
		log.Fatal(err)
	}

	sales, err := c.Sales(ctx, event)
	if err != nil {
		log.Fatal(err)
	}
	for i, tier := range sales.Tiers {
		fmt.Println(tier.Name, "sold:", tier.Sold, "free:", sales.Event.Tiers[i].Free, "revenue:", tier.RevenueMinor)
	}
	// Output:
	// seat sold: 0 free: 8 revenue: 0
	// floor sold: 3 free: 97 revenue: 3000
}

// If you write your own frontend, call ReportLatency once a second with the response times that buyers see. The waiting
// room uses these reports to admit only as many visitors as the frontend and the payment provider can serve.
func Example_reportLatency() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	queued := concert
	queued.Queue.Enabled = true
	event := cluster.LoadEvent(queued)

	err := plumbing.Of(cluster.Client(identity.Operator)).ReportLatency(context.Background(), query.LatencyReport{Event: event, Frontend: "web-1",
		Holds: 40, Hold: 18 * time.Millisecond, OrdersPerMinute: 1200})
	if err != nil {
		log.Fatal(err)
	}
	// Output:
}
