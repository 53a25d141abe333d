package node_test

import (
	"errors"
	"net"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/node"
)

func TestHoldIsReplicatedToThreeNodes(t *testing.T) {
	inCluster(t, 3, node.Config{Shards: 2}, func(t *testing.T, c *cluster) {
		event, shard := c.event("one", 1000, eventspec.HoldRules{})
		won, at := c.do(shard, c.hold(shard, event, 1, 5, 6))
		if won[0].Outcome != holdfast.OK || len(won[0].Seats) != 2 {
			t.Fatalf("got %+v; want won[0].Outcome = %v, len(won[0].Seats) = 2", won[0], holdfast.OK)
		}
		lost, later := c.do(shard, c.hold(shard, event, 2, 6, 7))
		if lost[0].Outcome != holdfast.SeatHeld {
			t.Fatalf("got %+v, want lost[0].Outcome = %v", lost[0], holdfast.SeatHeld)
		}
		if later.Index <= at.Index || later.Clock < at.Clock || at.Shard != shard || at.Term == 0 {
			t.Errorf("log positions %+v, %+v; want later.Index > %v, later.Clock >= %v, at.Shard = %v, at.Term != 0",
				at, later, at.Index, at.Clock, shard)
		}
		c.checkReplicas(shard)
	})
}

func TestCloseAfterFailedOpen(t *testing.T) {
	closed := func(what string, n *node.Node) {
		t.Helper()
		if err := errors.Join(n.Close(), n.Close()); err != nil {
			t.Errorf("%s: %v", what, err)
		}
		if err := n.Open(t.Context()); !errors.Is(err, holdfast.Unavailable) {
			t.Errorf("%s: opened after it was closed: %v, want %v", what, err, holdfast.Unavailable)
		}
	}
	cfg := node.Config{Name: "n1", RaftAddress: "127.0.0.1:1", Dir: t.TempDir()}
	never, err := node.New(cfg)
	must(t, err)
	closed("never opened", never)

	taken, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer taken.Close()
	cfg.RaftAddress = taken.Addr().String()
	failed, err := node.New(cfg)
	must(t, err)
	if err := failed.Open(t.Context()); err == nil {
		t.Fatal("the node listens on an address that is in use")
	}
	closed("failed to open", failed)
}
