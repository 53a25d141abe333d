package client_test

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/clienttest"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

const jazzNight = `
name: jazz-night
title: Jazz night
venue: {name: The Cellar, time_zone: Europe/Berlin}
starts: 2040-05-02 21:00
currency: eur
tiers:
  - {name: stalls, price: "25.00"}
sections:
  - {name: "104", tier: stalls, rows: A-B x 12}
checkout:
  mode: test
  account: our-bank
  fees: {per_seat: "1.50", per_order: "2.00"}
`

// bank stands for your payment provider. A call that is repeated with the same key must move no more money.
type bank struct{}

func (bank) authorize(key string, amount holdfast.Money) (payment string) {
	fmt.Println("bank: authorize", amount.Decimal())
	return "pay_1"
}

func (bank) capture(key, payment string, amount holdfast.Money) {
	fmt.Println("bank: capture", amount.Decimal(), "of", payment)
}

// sellWithOwnProvider goes from the event to a captured order. The shard computes the fees and decides who gets the
// seats. The shop only moves money: it authorizes the total before the sale, and captures it when the shard says so.
// That way a buyer who loses the seats is never charged. To confirm payments, shop needs the payment role.
func sellWithOwnProvider(ctx context.Context, shop *client.Client, api organizer.Caller) error {
	provider := bank{}

	// The organizer describes the event, with its fees, and opens the sale.
	if _, err := organizer.CreateEvent.Call(ctx, api, organizer.EventFile{File: jazzNight}); err != nil {
		return err
	}
	if _, err := organizer.OpenSale.Call(ctx, api, organizer.EventAction{Event: "jazz-night"}); err != nil {
		return err
	}
	event := client.Named("jazz-night")

	// The shop holds two seats and asks what they cost.
	buyer := holdfast.BuyerOf("customer 17")
	hold, err := shop.Hold(ctx, client.HoldRequest{Event: event, Buyer: buyer,
		Selections: []client.Selection{client.Seats{"104/A/1", "104/A/2"}}})
	if err != nil {
		return err
	}
	quote, err := shop.Quote(ctx, event, hold.ID, holdfast.PromoCode{})
	if err != nil {
		return err
	}
	for _, item := range quote.LineItems {
		fmt.Println(item.Kind, holdfast.Money{AmountMinor: item.AmountMinor, Currency: quote.Total.Currency}.Decimal())
	}

	// Lock in the total first, then ask the provider. If it declines, call ReportPaymentFailure. If Sell is refused,
	// call ReportUnmatchedPayment: the shard then asks you to cancel the payment.
	attempt := quote.Attempt + 1
	_, err = shop.BeginPayment(ctx, client.PaymentRequest{Event: event, Buyer: buyer, Hold: hold.ID, Attempt: attempt,
		Amount: quote.Total})
	if err != nil {
		return err
	}
	payment := provider.authorize(fmt.Sprint(hold.ID, "/", attempt), quote.Total)
	order, err := shop.Sell(ctx, client.SellRequest{Event: event, Hold: hold.ID, SaleKind: holdfast.SoldByPayment,
		Attempt: attempt, Amount: quote.Total, Payment: payment, Mode: quote.Mode, Account: quote.Account})
	if err != nil {
		return err
	}
	fmt.Println("order:", order.State)

	// The shard has recorded the capture as an effect, which stays until you report it, even if the shop crashes. A
	// real shop runs this loop in the background, and has cases for voids, refunds, status checks and receipts too.
	for effect, err := range shop.Effects(ctx, event) {
		if err != nil {
			return err
		}
		if effect.Kind != holdfast.EffectCapture || effect.DeadLettered() {
			continue
		}
		provider.capture(fmt.Sprint(effect.Hold, "/", effect.ID), effect.Payment, effect.Amount)
		err = shop.ReportEffect(ctx, client.EffectReport{Event: event, Effect: effect.ID, Result: holdfast.EffectDone,
			Amount: effect.Amount})
		if err != nil {
			return err
		}
	}

	if order, err = shop.GetOrder(ctx, event, order.ID); err != nil {
		return err
	}
	fmt.Println("order:", order.State, order.Amount.Decimal())
	return nil
}

// A shop with its own payment provider, beside "holdfast serve --listen-client 127.0.0.1:7400" in the same folder. An
// operator has allowed the account our-bank for the organization of the API key.
func Example_paymentProvider() {
	me, err := identity.Load("holdfast-data/identity/payment", nil)
	if err != nil {
		log.Fatal(err)
	}
	defer me.Close()
	shop, err := client.New([]string{"127.0.0.1:7400"}, client.WithCredentials(me.ClientCredentials()))
	if err != nil {
		log.Fatal(err)
	}
	defer shop.Close()
	api := &organizer.Client{URL: "http://127.0.0.1:8080", Token: os.Getenv("SHOP_API_KEY")}
	if err := sellWithOwnProvider(context.Background(), shop, api); err != nil {
		log.Fatal(err)
	}
}

// The same shop with a cluster in memory.
func Example_paymentProviderInMemory() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	if err := sellWithOwnProvider(context.Background(), cluster.Client(identity.Payment), cluster.Organizer()); err != nil {
		log.Fatal(err)
	}
	// Output:
	// seats 50.00
	// fee 5.00
	// bank: authorize 55.00
	// order: capturing
	// bank: capture 55.00 of pay_1
	// order: paid 55.00
}
