package conn_test

import (
	"context"
	"fmt"
	"log"

	"github.com/holdfast-db/holdfast/client/clienttest"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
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

// SubmitBatch sends several commands in one batch. Each has its own outcome.
func ExampleConn_SubmitBatch() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	event := cluster.LoadEvent(concert)
	c := cluster.Client(identity.Operator)

	var cmds []command.Command
	for buyer := range byte(3) {
		cmds = append(cmds, &command.Hold{
			Buyer:      holdfast.BuyerID{buyer},
			Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{0}}},
		})
	}
	results, err := conn.Of(c).SubmitBatch(context.Background(), event, cmds, nil)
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
