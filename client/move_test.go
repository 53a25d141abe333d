package client_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"log"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

// This example adds a shard and moves an event to it. An EventRef from before the move stays valid.
func ExampleClient_MoveEvent() {
	address, stop := startNode()
	defer stop()
	c := orExit(client.New([]string{address}))
	defer c.Close()
	ctx := context.Background()
	created := orExit(eventplan.Put(ctx, c, eventspec.Spec{
		Name:     "final",
		Currency: "eur",
		Tiers: []eventspec.Tier{
			{Name: "all"},
		},
		Sections: []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 100}},
	}))

	shard := orExit(admin.Of(c).AddShard(ctx))
	orExit(admin.Of(c).MoveEvent(ctx, created.EventRef, shard))

	event := orExit(c.Event(ctx, created.EventRef))
	fmt.Println("from shard", created.Shard, "to shard", event.Shard, "with", event.Total.Free, "places")
	// Output: from shard 1 to shard 2 with 100 places
}

// startNode starts a cluster of one real node. The example cannot use a testcluster.Cluster, which does not support
// AddShard.
func startNode() (address string, stop func()) {
	l := testcluster.NewLauncher(testcluster.LauncherConfig{Members: 1, Loopback: true})
	orExit(l, l.StartAll())
	return l.Endpoints()[0], func() { orExit(l, l.StopAll()) }
}

func orExit[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func TestPutPictureFollowsAMovedEvent(t *testing.T) {
	address, stop := startNode()
	defer stop()
	connect := func() *client.Client {
		c := orExit(client.New([]string{address}))
		t.Cleanup(func() { c.Close() })
		return c
	}
	ctx := t.Context()
	picture := []byte("\xFF\xD8\xFF picture")
	spec := eventspec.Spec{Name: "final", Currency: "eur", Tiers: []eventspec.Tier{{Name: "all"}},
		Sections: []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 100}}}
	spec.Details.Picture = eventspec.Picture{Hash: sha256.Sum256(picture), Width: 1600, Height: 900}
	operator := connect()
	before := orExit(eventplan.Put(ctx, operator, spec)).EventRef
	orExit(admin.Of(operator).MoveEvent(ctx, before, orExit(admin.Of(operator).AddShard(ctx))))

	uninformed := connect() // this client has not heard of the move
	if err := conn.Of(uninformed).Send(ctx, before, &command.PutPicture{Data: picture}); err != nil {
		t.Fatal(err)
	}
	if got := orExit(operator.Picture(ctx, before)); string(got) != string(picture) {
		t.Errorf("the new shard has the picture %q, want %q", got, picture)
	}
}
