package client_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

func TestSaleOpensPausesAndCloses(t *testing.T) {
	_, event, c := evening(t)
	ctx := t.Context()
	try := func() error {
		_, err := c.Hold(t.Context(), client.HoldRequest{Event: event, Buyer: anna, Selections: wantSeats(1)})
		return err
	}
	for _, step := range []struct {
		do   func() error
		want error
	}{
		{func() error { return conn.Of(c).Send(ctx, event, &command.SetSale{State: holdfast.SalePaused}) }, holdfast.EventPaused},
		{func() error { return conn.Of(c).Send(ctx, event, &command.SetSale{State: holdfast.SaleOpen}) }, nil},
		{func() error { return conn.Of(c).Send(ctx, event, &command.SetSale{State: holdfast.SaleClosed}) }, holdfast.EventClosed},
	} {
		must(t, step.do())
		if err := try(); !errors.Is(err, step.want) {
			t.Errorf("a hold returned %v, want %v", err, step.want)
		}
	}
}

func TestBlockAllSeatsOrNone(t *testing.T) {
	_, event, c := evening(t)
	hold(t, c, event, anna, 3)
	if err := conn.Of(c).Send(t.Context(), event, &command.Block{Seats: []holdfast.SeatIndex{2, 3}}); !errors.Is(err, holdfast.SeatTaken) {
		t.Errorf("blocking a held seat returned %v, want %v", err, holdfast.SeatTaken)
	}
	must(t, conn.Of(c).Send(t.Context(), event, &command.Block{Seats: []holdfast.SeatIndex{1, 2}}))
	if e, err := c.Event(t.Context(), event, client.AllowStale()); err != nil || e.Total.Blocked != 2 {
		t.Errorf("reading the event returned %+v, %v, want e.Total.Blocked = 2", e, err)
	}
	must(t, conn.Of(c).Send(t.Context(), event, &command.Block{Unblock: true, Seats: []holdfast.SeatIndex{1, 2}}))
}

func TestEventsAreFoundByNameAndNumber(t *testing.T) {
	_, event, c := evening(t)
	for _, ref := range []holdfast.EventRef{client.Named("evening"), {ID: event.ID}, event} {
		if e, err := c.Event(t.Context(), ref); err != nil || e.EventRef != event {
			t.Errorf("%+v is %+v, %v, want %+v", ref, e.EventRef, err, event)
		}
	}
	for _, ref := range []holdfast.EventRef{client.Named("morning"), {ID: 77}} {
		if _, err := c.Event(t.Context(), ref); !errors.Is(err, holdfast.NotFound) {
			t.Errorf("%+v returned %v, want %v", ref, err, holdfast.NotFound)
		}
	}
	if _, err := c.Event(t.Context(), holdfast.EventRef{}); !errors.Is(err, holdfast.Invalid) {
		t.Errorf("an empty reference returned %v, want %v", err, holdfast.Invalid)
	}
	all, err := c.Events(t.Context())
	if err != nil || len(all) != 1 || all[0].EventRef != event || all[0].Title != "An evening" {
		t.Errorf("the events are %+v, %v; want len(all) = 1, all[0].EventRef = %+v, all[0].Title = %q",
			all, err, event, "An evening")
	}
}

func TestRoutesStatusAndDigest(t *testing.T) {
	cluster, event, c := eveningOn(t, 3)
	routes, err := admin.Of(c).Routes(t.Context())
	if err != nil || len(routes.GetMembers()) != 3 || len(routes.GetShards()) != 2 {
		t.Errorf("the routes are %v, %v", routes, err)
	}
	for i, address := range cluster.Endpoints() {
		if s, err := admin.Of(c).Status(t.Context(), address); err != nil || s.GetName() != fmt.Sprint("n", i+1) {
			t.Errorf("%s returned %v, %v", address, s, err)
		}
	}
	mark, err := admin.Of(c).HashState(t.Context(), event.Shard)
	must(t, err)
	first, err := admin.Of(c).Digest(t.Context(), cluster.Endpoints()[0], event.Shard, mark.Index)
	if err != nil || first == [32]byte{} {
		t.Errorf("the state hash is %x, %v", first, err)
	}
	if _, err := admin.Of(c).Digest(t.Context(), cluster.Endpoints()[0], event.Shard, mark.Index-1); !errors.Is(err,
		holdfast.NotFound) {
		t.Errorf("the hash of an entry without HashState returned %v, want %v", err, holdfast.NotFound)
	}
}
