package client_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/client/storefront"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

const cupFinal = `
name: cup-final
title: Cup final
venue: {name: City Stadium, time_zone: Europe/Berlin}
starts: 2040-05-26 20:00
currency: eur
tiers: [{name: Stand, price: "40.00"}]
sections: [{name: North, tier: Stand, rows: A-B x 12}]
queue: {}
`

// openWaitingRoom does at once what the times in an event file would do on schedule.
func openWaitingRoom(ctx context.Context, api organizer.Caller) error {
	if _, err := organizer.CreateEvent.Call(ctx, api, organizer.EventFile{File: cupFinal}); err != nil {
		return err
	}
	event := organizer.EventAction{Event: "cup-final"}
	if _, err := organizer.OpenQueue.Call(ctx, api, event); err != nil {
		return err
	}
	if _, err := organizer.FreezeQueue.Call(ctx, api, event); err != nil { // the draw follows
		return err
	}
	_, err := organizer.OpenSale.Call(ctx, api, event)
	return err
}

func awaitTurn(ctx context.Context, room *storefront.WaitingRoom, customer string) (holdfast.BuyerID, error) {
	entry, err := room.Join(ctx, storefront.Visitor{ID: customer})
	if err != nil {
		return holdfast.BuyerID{}, err
	}
	for { // a real shop stores the entry, and polls when the visitor's browser asks
		status, err := room.Poll(ctx, entry)
		if err != nil || status.State == holdfast.QueueEntryAdmitted {
			return entry.Buyer(), err
		}
		time.Sleep(time.Second)
	}
}

func sellBehindWaitingRoom(ctx context.Context, c *client.Client, front *storefront.Storefront, api organizer.Caller) error {
	// Once for the sale.
	event, err := c.Event(ctx, client.Named("cup-final"))
	if err != nil {
		return err
	}
	room, err := front.WaitingRoom(ctx, event.EventRef)
	if err != nil {
		return err
	}
	defer room.Close()

	// For each visitor.
	buyer, err := awaitTurn(ctx, room, "customer 17")
	if err != nil {
		return err
	}
	hold, err := c.Hold(ctx, client.HoldRequest{Event: event.EventRef, Buyer: buyer,
		Selections: []client.Selection{client.Best{Count: 2}}})
	if err != nil {
		return err
	}
	address, err := email.Parse("ada@example.org")
	if err != nil {
		return err
	}
	stored, err := front.EncryptBuyer(ctx, &event, hold.ID, storefront.Buyer{Email: address, Name: "Ada Lovelace"})
	if err != nil {
		return err
	}
	order, err := c.Sell(ctx, client.SellRequest{Event: event.EventRef, Hold: hold.ID, SaleKind: holdfast.SoldByInvoice,
		Amount: hold.Amount, Person: stored.Person, EmailHash: stored.EmailHash, Traits: stored.Traits})
	if err != nil {
		return err
	}

	// The organizer's staff see the buyer.
	seen, err := organizer.GetOrder.Call(ctx, api, organizer.OrderRef{Event: event.Name, Order: order.ID.String()})
	if err != nil {
		return err
	}
	fmt.Printf("sold to %s <%s>\n", seen.Name, seen.Email)
	return nil
}

// A shop that sells behind a waiting room and stores its buyer, beside "holdfast serve --listen-client 127.0.0.1:7400" in
// the same folder.
func Example_waitingRoom() {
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
	front, err := storefront.New(c, "holdfast-data/secrets/master-keys")
	if err != nil {
		log.Fatal(err)
	}
	api := &organizer.Client{URL: "http://127.0.0.1:8080", Token: os.Getenv("SHOP_API_KEY")}

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := openWaitingRoom(ctx, api); err != nil {
		log.Fatal(err)
	}
	if err := sellBehindWaitingRoom(ctx, c, front, api); err != nil {
		log.Fatal(err)
	}
}
