package clienttest_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/clienttest"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var concert = eventspec.Spec{
	Name: "concert", Organization: "acme", Currency: "eur",
	Tiers:    []eventspec.Tier{{Name: "floor", PriceMinor: 10_00}},
	Sections: []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 10}},
}

// The cluster checks permissions as it does in production.
func Example() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	ctx := context.Background()
	event := cluster.LoadEvent(concert)
	pause := func(who string, c *client.Client) {
		err := conn.Of(c).Send(ctx, event, &command.SetSale{State: holdfast.SalePaused})
		fmt.Printf("%s: done %t, denied %t\n", who, err == nil, errors.Is(err, holdfast.Denied))
	}
	staff := func(organization string, role holdfast.UserRole) *client.Client {
		return cluster.Staff(holdfast.User{Organization: organization, Email: "ada@example.org", Role: role})
	}
	pause("the shop", cluster.Client(identity.Edge))
	pause("a viewer", staff("acme", holdfast.RoleViewer))
	pause("another organization's owner", staff("rival", holdfast.RoleOwner))
	pause("the owner", staff("acme", holdfast.RoleOwner))
	// Output:
	// the shop: done false, denied true
	// a viewer: done false, denied true
	// another organization's owner: done false, denied true
	// the owner: done true, denied false
}

func TestOnlyAdvanceExpiresHolds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := clienttest.New(clienttest.Config{Shards: 2})
		defer func() {
			if err := cluster.Close(); err != nil {
				t.Error(err)
			}
		}()
		event := cluster.LoadEvent(concert)
		c := cluster.Client(identity.Edge)
		start := cluster.Now()
		_, err := c.Hold(t.Context(), client.HoldRequest{Event: event, Buyer: holdfast.BuyerID{1},
			Selections: []client.Selection{client.General{Count: 2}}})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(11 * time.Minute)
		if e, err := c.Event(t.Context(), event); err != nil || e.Total.Held != 2 {
			t.Errorf("before Advance: %+v, %v, want e.Total.Held = 2", e.Total, err)
		}
		cluster.Advance(20 * time.Minute)
		if e, err := c.Event(t.Context(), event); err != nil || e.Total.Held != 0 {
			t.Errorf("after Advance: %+v, %v, want e.Total.Held = 0", e.Total, err)
		}
		if passed := cluster.Now().Sub(start); passed != 20*time.Minute {
			t.Errorf("%v have passed, want %v", passed, 20*time.Minute)
		}
	})
}

func BenchmarkNew(b *testing.B) {
	for b.Loop() {
		if err := clienttest.New(clienttest.Config{}).Close(); err != nil {
			b.Fatal(err)
		}
	}
}
