package report_test

import (
	"context"
	"fmt"
	"log"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/clienttest"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/report"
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

// This example reads the sales figures that the dashboard shows.
func ExampleSales() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	ctx := context.Background()
	event := cluster.LoadEvent(concert)
	c := cluster.Client(identity.Operator)
	floor := []client.Selection{client.General{Count: 3}}
	hold, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: holdfast.BuyerOf("ada"), Selections: floor})
	if err == nil {
		_, err = c.Sell(ctx, client.SellRequest{Event: event, Hold: hold.ID, SaleKind: holdfast.SoldByInvoice,
			Amount: hold.Amount, Payment: "invoice-1"})
	}
	if err != nil {
		log.Fatal(err)
	}

	sales, err := report.Sales(ctx, c, event)
	if err != nil {
		log.Fatal(err)
	}
	for i, tier := range sales.Tiers {
		fmt.Println(tier.Name, "sold:", tier.Sold, "available:", sales.Event.Tiers[i].Available, "revenue:", tier.RevenueMinor)
	}
	// Output:
	// seat sold: 0 available: 8 revenue: 0
	// floor sold: 3 available: 97 revenue: 3000
}
