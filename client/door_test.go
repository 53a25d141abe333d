package client_test

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

// Four doors race for each ticket, while answers are lost and the leader changes.
func TestATicketEntersOnceDuringFailovers(t *testing.T) {
	cluster := testcluster.New(t, testcluster.Config{Members: 3})
	event := cluster.LoadEvent(eventspec.Spec{Name: "gala", Currency: "eur", Tiers: []eventspec.Tier{{Name: "free"}},
		Sections: []eventspec.Section{{Name: "Floor", Tier: eventspec.TierOf(0), Capacity: 10}}})
	c := cluster.Client()
	ctx := t.Context()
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
	scan := func(cmd command.Scan) (holdfast.Scan, error) {
		result, err := conn.Of(c).Submit(ctx, event, &cmd)
		if err != nil {
			return holdfast.Scan{}, err
		}
		return *result.Scan, nil
	}

	for ticket, err := range conn.Items(ctx, c, event, query.DoorList, query.None{}) {
		must(err)
		var doors sync.WaitGroup
		var admitted atomic.Int32
		cluster.DropReply(1)
		for door := range 4 {
			doors.Go(func() {
				id := organizer.NewScanID()
				first, err := scan(command.Scan{Scan: id, Ticket: ticket.Ref, Door: fmt.Sprint(door)})
				again, errAgain := scan(command.Scan{Scan: id, Ticket: ticket.Ref, Door: fmt.Sprint(door)})
				if err != nil || errAgain != nil || first != again {
					t.Errorf("a scan is answered %+v, %v, and its repeat %+v, %v", first, err, again, errAgain)
				}
				if first.Admitted() {
					admitted.Add(1)
				}
			})
		}
		cluster.StepDown()
		doors.Wait()
		if admitted.Load() != 1 {
			t.Errorf("%d doors admitted %s, want admitted.Load() = 1", admitted.Load(), ticket.Ref)
		}
	}
	a, err := conn.Ask(ctx, c, event, query.Attendance, query.None{})
	must(err)
	if a.Inside != 4 || a.Conflicts != 0 || len(a.Doors) != 4 {
		t.Errorf("the attendance is %+v; want a.Inside = 4, a.Conflicts = 0, len(a.Doors) = 4", a)
	}
}
