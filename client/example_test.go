package client_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/clienttest"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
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
// of one or more nodes to client.New; everything else stays the same.
func Example() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	ctx := context.Background()

	// The organizer describes the event and puts it on sale. Outside a test, package organizer does that.
	file, err := eventfile.Event{
		Name: "concert", Currency: "eur",
		Tiers:    []eventfile.Tier{{Name: "stalls", Price: "25.00"}},
		Sections: []eventfile.Section{{Name: "104", Tier: "stalls", Rows: eventfile.Rows{{Row: "A", Seats: "1-8"}}}},
	}.Build()
	if err != nil {
		log.Fatal(err)
	}
	concert := cluster.LoadEvent(file.Spec)

	// A buyer asks for the best two adjacent seats. The price is now fixed, and the seats are reserved for a while.
	shop := cluster.Client(identity.Payment)
	buyer := holdfast.BuyerOf("customer 17")
	hold, err := shop.Hold(ctx, client.HoldRequest{Event: concert, Buyer: buyer,
		Selections: []client.Selection{client.Best{Count: 2}}})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("held for", hold.Remaining, "at", hold.Amount.Decimal(), hold.Amount.Currency)

	// Lock in the amount before you take the payment. Once it has gone through, the hold becomes an order.
	_, err = shop.BeginPayment(ctx, client.PaymentRequest{Event: concert, Buyer: buyer, Hold: hold.ID, Attempt: 1,
		Amount: hold.Amount})
	if err != nil {
		log.Fatal(err)
	}
	order, err := shop.Sell(ctx, client.SellRequest{Event: concert, Hold: hold.ID, SaleKind: holdfast.SoldByPayment,
		Attempt: 1, Amount: hold.Amount, Payment: "pi_123"})
	if err != nil {
		log.Fatal(err)
	}

	event, err := shop.Event(ctx, concert)
	if err != nil {
		log.Fatal(err)
	}
	for _, seat := range order.Seats {
		name, _ := event.Layout.SeatName(seat)
		fmt.Println("sold", name)
	}
	fmt.Println(event.Total.Available, "seats left")
	// Output:
	// held for 5m0s at 50.00 eur
	// sold 104/A/4
	// sold 104/A/5
	// 6 seats left
}

// This example shows the details in a Refusal: which of the requested seats are taken, and which nearby seats are available.
func ExampleClient_Hold_refused() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	event := cluster.LoadEvent(concert)
	c := cluster.Client(identity.Operator)
	ctx := context.Background()

	selections := []client.Selection{client.Seats{"stalls/A/5", "stalls/A/6"}}
	if _, err := c.Hold(ctx, client.HoldRequest{
		Event:      event,
		Buyer:      holdfast.BuyerOf("ada"),
		Selections: selections,
	}); err != nil {
		log.Fatal(err)
	}
	_, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: holdfast.BuyerOf("bob"), Selections: selections})
	var no *holdfast.Refusal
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
	event := cluster.LoadEvent(concert)
	c := cluster.Client(identity.Operator)
	ctx := context.Background()

	cluster.DropReply(1)
	hold, err := c.Hold(ctx, client.HoldRequest{
		Event: event, Buyer: holdfast.BuyerOf("ada"),
		Selections: []client.Selection{client.General{Count: 4}},
	})
	fmt.Println(len(hold.Seats), "tickets, repeated:", hold.Repeated, err)

	cluster.Advance(5 * time.Minute)
	_, err = c.GetHold(ctx, event, hold.ID)
	fmt.Println(errors.Is(err, holdfast.HoldExpired))
	// Output:
	// 4 tickets, repeated: true <nil>
	// true
}

// A request with an idempotency key can safely be retried for 24 hours, even from another client. The retry creates no
// second hold: it returns the original hold in its current state.
func ExampleClient_Hold_idempotencyKey() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	event := cluster.LoadEvent(concert)
	ctx := context.Background()

	request := client.HoldRequest{
		IdempotencyKey: "order form 17", Event: event, Buyer: holdfast.BuyerOf("ada"),
		Selections: []client.Selection{client.SeatIndexes{3}},
	}
	first, err := cluster.Client(identity.Operator).Hold(ctx, request)
	if err != nil {
		log.Fatal(err)
	}
	cluster.Advance(2 * time.Minute)
	again, err := cluster.Client(identity.Operator).Hold(ctx, request)
	// retry from a new client, which never saw the first answer
	fmt.Println("the same hold:", again.ID == first.ID, again.Seats, "for", again.Remaining, err)

	cluster.Advance(3 * time.Minute)
	_, err = cluster.Client(identity.Operator).Hold(ctx, request)
	fmt.Println(err)
	// Output:
	// the same hold: true [3] for 3m0s <nil>
	// get hold: the hold expired and its seats were released; nothing was charged
}

// This example holds a parking space together with the tickets. Add-ons such as parking have their own stock.
func ExampleAddOn() {
	cluster := clienttest.New(clienttest.Config{})
	spec := concert
	defer cluster.Close()
	spec.AddAddOn("parking", 8_00, 40, 1)
	event := cluster.LoadEvent(spec)
	c := cluster.Client(identity.Edge)
	for _, name := range []string{"praking", "parking"} {
		hold, err := c.Hold(context.Background(), client.HoldRequest{Event: event, Buyer: holdfast.BuyerOf("ada"),
			Selections: []client.Selection{client.General{Count: 2}, client.AddOn{Name: name, Count: 1}}})
		if err != nil {
			fmt.Println(err)
			continue
		}
		fmt.Println("two tickets and parking for", hold.Amount.Decimal())
	}
	// Output:
	// hold: invalid: add_ons: the event has no add-on "praking" (it has "parking"); did you mean "parking"?
	// two tickets and parking for 28.00
}

// To change seats during a payment, cancel the payment and then call Swap. Use one idempotency key for both calls, so
// that a late retry cannot cancel a newer payment by the same buyer.
func ExampleClient_CancelPaymentBefore() {
	cluster := clienttest.New(clienttest.Config{})
	ctx := context.Background()
	buyer := holdfast.BuyerID{1}
	defer cluster.Close()
	event := cluster.LoadEvent(concert)
	c := cluster.Client(identity.Operator)
	places := func(n int) []client.Selection { return []client.Selection{client.General{Count: n}} }
	hold, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: buyer, Selections: places(1)})
	if err != nil {
		log.Fatal(err)
	}

	const key = "two tickets instead"
	for attempt := holdfast.Attempt(1); attempt <= 2; attempt++ {
		pay := client.PaymentRequest{Event: event, Buyer: buyer, Hold: hold.ID, Attempt: attempt, Amount: hold.Amount}
		if _, err := c.BeginPayment(ctx, pay); err != nil {
			log.Fatal(err)
		}
		ref := client.HoldRef{IdempotencyKey: key, Event: event, Buyer: buyer, Hold: hold.ID}
		if _, err := c.CancelPaymentBefore(ctx, client.StepSwap, ref); err != nil &&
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
		fmt.Println(len(hold.Seats), "tickets; paying:", hold.State == holdfast.HoldPaying)
	}
	// Output:
	// 2 tickets; paying: false
	// 2 tickets; paying: true
}

// This example shows a buyer what two seats at 25.00 cost with a fee of 2.00 each, and how long they stay reserved.
func ExampleClient_GetHold() {
	ctx := context.Background()
	spec := concert
	spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct_1", FeePerUnitMinor: 2_00}
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	ref := cluster.LoadEvent(spec)
	c := cluster.Client(identity.Operator)
	hold, err := c.Hold(ctx, client.HoldRequest{Event: ref, Buyer: holdfast.BuyerOf("ada"),
		Selections: []client.Selection{client.SeatIndexes{0, 1}}})
	if err != nil {
		log.Fatal(err)
	}
	if hold, err = c.GetHold(ctx, ref, hold.ID); err != nil {
		log.Fatal(err)
	}
	fmt.Println("seats:", hold.Amount.AmountMinor, "total:", hold.Total().AmountMinor, "left:", hold.TimeLeft())
	// Output: seats: 5000 total: 5400 left: 5m0s
}
