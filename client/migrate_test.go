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

// This example adds a shard and migrates an event to it. An EventRef from before the migration stays valid.
func ExampleClient_MigrateEvent() {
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
	orExit(admin.Of(c).MigrateEvent(ctx, created.EventRef, shard))

	event := orExit(c.Event(ctx, created.EventRef))
	fmt.Println("from shard", created.Shard, "to shard", event.Shard, "with", event.Total.Available, "tickets")
	// Output: from shard 1 to shard 2 with 100 tickets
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

func TestPutImageFollowsAMigratedEvent(t *testing.T) {
	address, stop := startNode()
	defer stop()
	connect := func() *client.Client {
		c := orExit(client.New([]string{address}))
		t.Cleanup(func() { c.Close() })
		return c
	}
	ctx := t.Context()
	image := []byte("\xFF\xD8\xFF image")
	spec := eventspec.Spec{Name: "final", Currency: "eur", Tiers: []eventspec.Tier{{Name: "all"}},
		Sections: []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 100}}}
	spec.Details.Image = eventspec.Image{Hash: sha256.Sum256(image), Width: 1600, Height: 900}
	operator := connect()
	before := orExit(eventplan.Put(ctx, operator, spec)).EventRef
	orExit(admin.Of(operator).MigrateEvent(ctx, before, orExit(admin.Of(operator).AddShard(ctx))))

	uninformed := connect() // this client has not heard of the migration
	if err := conn.Of(uninformed).Send(ctx, before, &command.PutImage{Data: image}); err != nil {
		t.Fatal(err)
	}
	if got := orExit(operator.Image(ctx, before)); string(got) != string(image) {
		t.Errorf("the new shard has the image %q, want %q", got, image)
	}
}
