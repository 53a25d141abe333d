package client_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/clienttest"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/login"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

const recital = `
name: recital
currency: eur
tiers: [{name: Stalls, price: "25.00"}]
sections: [{name: Stalls, tier: Stalls, rows: A-B x 12}]
`

func openSale(ctx context.Context, c *client.Client) error {
	file, err := eventfile.Parse("recital.yaml", []byte(recital))
	if err != nil {
		return err
	}
	if _, err := c.ApplyEvent(ctx, file.Spec); err != nil {
		return err
	}
	return c.OpenSale(ctx, client.Named("recital"))
}

func sellAndRefund(ctx context.Context, c *client.Client) error {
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

	_, err = c.Refund(ctx, client.RefundRequest{Event: event, Order: order.ID, Seats: order.Seats[1:],
		Reason: holdfast.RefundBuyer, ReturnSeats: true})
	if err != nil {
		return err
	}
	order, err = c.GetOrder(ctx, event, order.ID)
	for _, ticket := range order.Tickets {
		fmt.Println("ticket", ticket.Number, ticket.Status)
	}
	return err
}

// This example connects to the shop that "holdfast serve" runs in the same folder, as its operator.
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

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := openSale(ctx, c); err != nil {
		log.Fatal(err)
	}
	if err := sellAndRefund(ctx, c); err != nil {
		log.Fatal(err)
	}
}

// This example tests the same functions with a cluster in memory.
func Example_testing() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	ctx, c := context.Background(), cluster.Client(identity.Operator)
	if err := openSale(ctx, c); err != nil {
		log.Fatal(err)
	}
	cluster.DropReply(1) // the answer to the hold is lost, and the client asks again
	if err := sellAndRefund(ctx, c); err != nil {
		log.Fatal(err)
	}
	// Output:
	// paid 50.00
	// ticket 1 valid
	// ticket 2 refunded
}

func withKey(ctx context.Context, site, key string) error {
	endpoints, options, err := login.Site{URL: site}.KeyOptions(key)
	if err != nil {
		return err
	}
	c, err := client.New(endpoints, options...)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := sellAndRefund(ctx, c); err != nil {
		return err
	}
	api := &organizer.Client{URL: site, Token: key}
	page, err := organizer.ListOrders.Call(ctx, api, organizer.OrderListRequest{
		EventRef: organizer.EventRef{Event: "recital"},
	})
	for _, order := range page.Items {
		fmt.Println(order.Code, order.Name)
	}
	return err
}

func Example_apiKey() {
	if err := withKey(context.Background(), "https://tickets.example.org", os.Getenv("HOLDFAST_API_KEY")); err != nil {
		log.Fatal(err)
	}
}
