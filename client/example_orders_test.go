package client_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/clienttest"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// This example moves an order to a different seat, postpones the event, and finally cancels it.
func ExampleClient_CancelEvent() {
	ctx, spec := context.Background(), concert
	spec.Details.Starts.UnixMs = time.Date(2040, 3, 12, 19, 0, 0, 0, time.UTC).UnixMilli()
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	event, c := cluster.LoadEvent(spec), cluster.Client(identity.Operator)
	hold, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: holdfast.BuyerOf("ada"),
		Selections: []client.Selection{client.SeatIndexes{0}}})
	if err != nil {
		log.Fatal(err)
	}
	order, err := c.Sell(
		ctx,
		client.SellRequest{Event: event, Hold: hold.ID, SaleKind: holdfast.SoldByInvoice, Amount: hold.Amount},
	)
	if err != nil {
		log.Fatal(err)
	}

	autumn := time.Date(2040, 9, 18, 19, 0, 0, 0, time.UTC)
	err = errors.Join(
		c.ReseatOrder(
			ctx,
			client.ReseatRequest{Event: event, Order: order.ID, From: order.Seats, To: []holdfast.SeatIndex{3}},
		),
		c.PostponeEvent(ctx, event, client.NewDate{Starts: autumn}, client.Confirm()),
		c.CancelEvent(ctx, event, client.Confirm()),
	)
	if err != nil {
		log.Fatal(err)
	}
	order, err = c.GetOrder(ctx, event, order.ID)
	fmt.Println(order.Seats, order.State, err)
	progress, err := c.Progress(ctx, event)
	fmt.Println("done:", progress.Done(), "invoices to pay back:", progress.PaidElsewhere, err)
	// Output:
	// [3] refunded <nil>
	// done: true invoices to pay back: 1 <nil>
}

// This example shows a buyer what two seats at 25.00 cost with a fee of 2.00 each, and how long they stay reserved.
func ExampleClient_GetHold() {
	ctx, spec := context.Background(), concert
	spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct_1", FeePerUnitMinor: 2_00}
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	ref, c := cluster.LoadEvent(spec), cluster.Client(identity.Operator)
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

// This example refunds one of two tickets, and then 5.00 as goodwill. The other ticket keeps its price and stays valid.
func ExampleClient_PreviewRefund() {
	ctx, spec := context.Background(), concert
	spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct_1", AllowInvoices: true,
		FeePerUnitMinor: 2_00, KeepFees: true}
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	event, c := cluster.LoadEvent(spec), cluster.Client(identity.Operator)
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

	for _, refund := range []client.RefundRequest{
		{Seats: []holdfast.SeatIndex{1}},
		{Amount: holdfast.Money{AmountMinor: 5_00, Currency: spec.Currency}},
	} {
		refund.Event, refund.Order, refund.Reason = event, order.ID, holdfast.RefundBuyer
		preview, err := c.PreviewRefund(ctx, refund)
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println("the buyer gets", preview.Entry.AmountMinor, "and the organizer keeps", preview.KeptMinor)
		if _, err := c.Refund(ctx, refund); err != nil {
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
