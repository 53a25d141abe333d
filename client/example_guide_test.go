package client_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/clienttest"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

const recital = `
name: recital
title: Piano recital
venue: {name: City Hall, time_zone: Europe/Berlin}
starts: 2040-03-12 19:30
currency: eur
tiers: [{name: Stalls, price: "25.00"}]
sections: [{name: Stalls, tier: Stalls, rows: A-B x 12}]
`

func openSale(ctx context.Context, api organizer.Caller) error {
	if _, err := organizer.CreateEvent.Call(ctx, api, organizer.EventFile{File: recital}); err != nil {
		return err
	}
	_, err := organizer.OpenSale.Call(ctx, api, organizer.EventAction{Event: "recital"})
	return err
}

func sellAndRefund(ctx context.Context, c *client.Client, api organizer.Caller) error {
	event := client.Named("recital")
	hold, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: holdfast.BuyerOf("customer 17"),
		Selections: []client.Selection{client.Best{Count: 2}}})
	if err != nil {
		return err
	}
	order, err := c.Sell(ctx, client.SellRequest{Event: event, Hold: hold.ID,
		SaleKind: holdfast.SoldByInvoice, Amount: hold.Amount})
	if err != nil {
		return err
	}
	fmt.Println(order.State, order.Amount.Decimal())

	refund := organizer.RefundRequest{Tickets: []string{"2"}}
	refund.OrderAction = organizer.OrderAction{Event: "recital", Order: order.ID.String()}
	if _, err := organizer.Refund.Call(ctx, api, refund); err != nil {
		return err
	}
	order, err = c.GetOrder(ctx, event, order.ID)
	for _, ticket := range order.Tickets {
		fmt.Println("ticket", ticket.Number, ticket.Status)
	}
	return err
}

// This example connects to the shop that "holdfast serve --listen-client 127.0.0.1:7400" runs in the same folder, as its
// operator, and sells two tickets.
func Example_connect() {
	me, err := identity.Load("holdfast-data/identity/operator", nil)
	if err != nil {
		log.Fatal(err)
	}
	defer me.Close()
	c, err := client.New([]string{"127.0.0.1:7400"}, client.WithCredentials(me.ClientCredentials()))
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	api := &organizer.Client{URL: "http://127.0.0.1:8080", Token: os.Getenv("SHOP_API_KEY")}

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := openSale(ctx, api); err != nil {
		log.Fatal(err)
	}
	if err := sellAndRefund(ctx, c, api); err != nil {
		log.Fatal(err)
	}
}

// This example tests the same functions with a cluster in memory.
func Example_testing() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	ctx := context.Background()
	c := cluster.Client(identity.Operator)
	api := cluster.Organizer()
	if err := openSale(ctx, api); err != nil {
		log.Fatal(err)
	}
	cluster.DropReply(1) // the answer to the hold is lost, and the client asks again
	if err := sellAndRefund(ctx, c, api); err != nil {
		log.Fatal(err)
	}
	// Output:
	// paid 50.00
	// ticket 1 valid
	// ticket 2 refunded
}

func withKey(ctx context.Context, site, key string) error {
	api := &organizer.Client{URL: site, Token: key}
	page, err := organizer.ListOrders.Call(ctx, api, organizer.OrderListRequest{
		EventRef: organizer.EventRef{Event: "recital"},
	})
	for _, order := range page.Items {
		fmt.Println(order.Code, order.Amount.Decimal())
	}
	return err
}

// This example lists the orders that Example_connect has made.
func Example_apiKey() {
	if err := withKey(context.Background(), "http://127.0.0.1:8080", os.Getenv("SHOP_API_KEY")); err != nil {
		log.Fatal(err)
	}
}
