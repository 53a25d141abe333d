package client_test

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

// Four doors race for each ticket, while answers are lost and the leader changes.
func TestATicketEntersOnceDuringFailovers(t *testing.T) {
	cluster := testcluster.New(t, testcluster.Config{Members: 3})
	event := cluster.LoadEvent(eventspec.Spec{Name: "gala", Currency: "eur", Tiers: []eventspec.Tier{{Name: "free"}},
		Sections: []eventspec.Section{{Name: "Floor", Tier: eventspec.TierOf(0), Capacity: 10}}})
	c, ctx := cluster.Client(), t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	hold, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: holdfast.BuyerID{1},
		Selections: []client.Selection{client.SeatIndexes{0, 1, 2, 3}}})
	must(err)
	_, err = c.Sell(ctx, client.SellRequest{Event: event, Hold: hold.ID, SaleKind: holdfast.SoldWithoutCharge,
		Amount: hold.Amount})
	must(err)

	for ticket, err := range c.DoorList(ctx, event) {
		must(err)
		var doors sync.WaitGroup
		var admitted atomic.Int32
		cluster.DropReply(1)
		for door := range 4 {
			doors.Go(func() {
				req := client.ScanRequest{
					Event:  event,
					ID:     client.NewScanID(),
					Ticket: ticket.Ref,
					Door:   fmt.Sprint(door),
				}
				first, err := c.Scan(ctx, req)
				again, errAgain := c.Scan(ctx, req)
				if err != nil || errAgain != nil || first != again {
					t.Errorf("a scan is answered %+v, %v, and its repeat %+v, %v", first, err, again, errAgain)
				}
				if first.Admitted() {
					admitted.Add(1)
				}
			})
		}
		cluster.StepDown()
		if doors.Wait(); admitted.Load() != 1 {
			t.Errorf("%d doors admitted %s", admitted.Load(), ticket.Ref)
		}
	}
	a, err := c.Attendance(ctx, event)
	if must(err); a.Inside != 4 || a.Conflicts != 0 || len(a.Doors) != 4 {
		t.Errorf("the attendance is %+v", a)
	}
}
