package organizer_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/clienttest"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// These examples use a cluster in memory. For a real site, the caller is a Client.

// concert is the event used in the examples: eight seats at 25.00 and standing room for 100 people at 10.00.
var concert = eventspec.Spec{
	Name: "concert", Title: "The concert", Currency: "eur",
	Tiers: []eventspec.Tier{{Name: "seat", PriceMinor: 25_00}, {Name: "floor", PriceMinor: 10_00}},
	Sections: []eventspec.Section{
		{Name: "stalls", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "A", First: 1, Seats: 8}}},
		{Name: "floor", Tier: eventspec.TierOf(1), Capacity: 100},
	},
}

// This example creates an event from its file, opens the sale, and sells two tickets at the box office.
func Example() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	api := cluster.Organizer() // for a real site: &organizer.Client{URL: …, Token: …}
	ctx := context.Background()

	file := organizer.EventFile{File: `
name: recital
title: Piano recital
venue: {name: City Hall, time_zone: Europe/Berlin}
starts: 2040-03-12 19:30
currency: eur
tiers: [{name: Stalls, price: "25.00"}]
sections: [{name: Stalls, tier: Stalls, rows: A-B x 12}]
`}
	if _, err := organizer.CreateEvent.Call(ctx, api, file); err != nil {
		log.Fatal(err)
	}
	recital := organizer.EventAction{Event: "recital"}
	if _, err := organizer.OpenSale.Call(ctx, api, recital); err != nil {
		log.Fatal(err)
	}

	sale := organizer.SellRequest{EventAction: recital, Selection: organizer.Selection{Best: 2}, By: "cash"}
	order, err := organizer.Sell.Call(ctx, api, sale)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(order.Status, order.Amount.Decimal())

	event, err := organizer.GetEvent.Call(ctx, api, organizer.EventRef{Event: "recital"})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(event.Total.Sold, "sold,", event.Total.Available, "available")
	// Output:
	// paid 50.00
	// 2 sold, 22 available
}

// A retry with the same idempotency key returns the first order. With another key it is a new sale, which is refused.
func Example_retry() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	cluster.LoadEvent(concert)
	api := cluster.Organizer()
	ctx := context.Background()

	sale := organizer.SellRequest{
		EventAction: organizer.EventAction{Event: "concert", IdempotencyKey: "sale-1"},
		Selection:   organizer.Selection{Seats: []string{"stalls/A/1"}},
		By:          "cash",
	}
	first, err := organizer.Sell.Call(ctx, api, sale)
	if err != nil {
		log.Fatal(err)
	}
	retried, err := organizer.Sell.Call(ctx, api, sale)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("same order:", retried.Order == first.Order)

	sale.IdempotencyKey = "sale-2"
	_, err = organizer.Sell.Call(ctx, api, sale)
	fmt.Println("already sold:", errors.Is(err, holdfast.SeatSold))
	// Output:
	// same order: true
	// already sold: true
}

// This example reads three orders in pages of two.
func ExamplePaging() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	cluster.LoadEvent(concert)
	api := cluster.Organizer()
	ctx := context.Background()
	for _, seats := range []int{3, 2, 1} {
		sale := organizer.SellRequest{Selection: organizer.Selection{Best: seats}, By: "cash"}
		sale.Event = "concert"
		if _, err := organizer.Sell.Call(ctx, api, sale); err != nil {
			log.Fatal(err)
		}
	}

	request := organizer.OrderListRequest{EventRef: organizer.EventRef{Event: "concert"}, Limit: 2}
	for {
		page, err := organizer.ListOrders.Call(ctx, api, request)
		if err != nil {
			log.Fatal(err)
		}
		for _, order := range page.Items {
			fmt.Println(order.Amount.Decimal())
		}
		if !page.HasMore {
			break
		}
		fmt.Println("next page")
		request.Cursor = page.NextCursor
	}
	// Output:
	// 75.00
	// 50.00
	// next page
	// 25.00
}

// This example refunds one of two tickets, and then 5.00 as goodwill. The other ticket keeps its price and stays valid.
func Example_refund() {
	ctx := context.Background()
	spec := concert
	spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct_1", AllowInvoices: true,
		FeePerUnitMinor: 2_00, KeepFees: true}
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	event := cluster.LoadEvent(spec)
	c := cluster.Client(identity.Operator)
	hold, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: holdfast.BuyerOf("ada"),
		Selections: []client.Selection{client.SeatIndexes{0, 1}}})
	if err != nil {
		log.Fatal(err)
	}
	order, err := c.Sell(ctx, client.SellRequest{Event: event, Hold: hold.ID, SaleKind: holdfast.SoldByInvoice,
		Amount: holdfast.Money{AmountMinor: 54_00, Currency: spec.Currency}})
	if err != nil {
		log.Fatal(err)
	}

	api := cluster.Organizer()
	for _, refund := range []organizer.RefundRequest{{Tickets: []string{"2"}}, {AmountMinor: new(int64(5_00))}} {
		refund.OrderAction = organizer.OrderAction{Event: "concert", Order: order.ID.String()}
		preview, err := organizer.PreviewRefund.Call(ctx, api, refund)
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println("the buyer gets", preview.Amount.AmountMinor, "and the organizer keeps", preview.KeptMinor)
		if _, err := organizer.Refund.Call(ctx, api, refund); err != nil {
			log.Fatal(err)
		}
	}

	if order, err = c.GetOrder(ctx, event, order.ID); err != nil {
		log.Fatal(err)
	}
	for _, ticket := range order.Tickets {
		fmt.Println("ticket", ticket.Number, ticket.Amounts.Total(), ticket.Status)
	}
	for _, entry := range order.Entries {
		fmt.Println(entry.Kind, entry.Amounts().Total())
	}
	// Output:
	// the buyer gets 2500 and the organizer keeps 200
	// the buyer gets 500 and the organizer keeps 0
	// ticket 1 2700 valid
	// ticket 2 2700 refunded
	// sale 5400
	// refund -2500
	// refund -500
}

// This example moves an order to a different seat, postpones the event, and finally cancels it.
func Example_cancelEvent() {
	ctx := context.Background()
	spec := concert
	spec.Details.Starts.UnixMs = time.Date(2040, 3, 12, 19, 0, 0, 0, time.UTC).UnixMilli()
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	event := cluster.LoadEvent(spec)
	c := cluster.Client(identity.Operator)
	hold, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: holdfast.BuyerOf("ada"),
		Selections: []client.Selection{client.SeatIndexes{0}}})
	if err != nil {
		log.Fatal(err)
	}
	order, err := c.Sell(ctx, client.SellRequest{
		Event:    event,
		Hold:     hold.ID,
		SaleKind: holdfast.SoldByInvoice,
		Amount:   hold.Amount,
	})
	if err != nil {
		log.Fatal(err)
	}

	api := cluster.Organizer()
	ofEvent := organizer.EventAction{Event: "concert"}
	ofOrder := organizer.OrderAction{Event: "concert", Order: order.ID.String()}
	reseat := organizer.ReseatRequest{OrderAction: ofOrder, Tickets: []string{"1"}, To: []string{"stalls/A/4"}}
	if _, err := organizer.Reseat.Call(ctx, api, reseat); err != nil {
		log.Fatal(err)
	}
	autumn := organizer.Postponement{EventAction: ofEvent, Starts: "2040-09-18T19:00:00Z", Confirm: true}
	if _, err := organizer.PostponeEvent.Call(ctx, api, autumn); err != nil {
		log.Fatal(err)
	}
	cancellation := organizer.Cancellation{EventAction: ofEvent, Confirm: true}
	if _, err := organizer.CancelEvent.Call(ctx, api, cancellation); err != nil {
		log.Fatal(err)
	}
	order, err = c.GetOrder(ctx, event, order.ID)
	fmt.Println(order.Seats, order.State, err)
	progress, err := organizer.GetProgress.Call(ctx, api, organizer.EventRef{Event: "concert"})
	fmt.Println("done:", progress.Done(), "invoices to pay back:", progress.PaidElsewhere, err)
	// Output:
	// [3] refunded <nil>
	// done: true invoices to pay back: 1 <nil>
}

// This example moves seats into an allocation during the sale.
func Example_allocateSeats() {
	cluster := clienttest.New(clienttest.Config{})
	spec := concert
	ctx := context.Background()
	defer cluster.Close()
	spec.Allocations = []eventspec.Allocation{{Name: "press"}}
	c := cluster.Client(identity.Operator)
	ref := cluster.LoadEvent(spec)
	request := organizer.AllocateRequest{Seats: []string{"stalls/A/4", "stalls/A/5"}, To: "press"}
	request.Event = "concert"
	if _, err := organizer.AllocateSeats.Call(ctx, cluster.Organizer(), request); err != nil {
		log.Fatal(err)
	}
	event, err := c.Event(ctx, ref)
	if err != nil {
		log.Fatal(err)
	}
	press, err := event.Spec.FindAllocation("press")
	fmt.Println(event.Allocations[press].Available, "seats for the press", err)
	// Output: 2 seats for the press <nil>
}
