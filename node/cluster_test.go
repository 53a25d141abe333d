package node_test

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/node"
)

// cluster is a test cluster that runs in one process, in virtual time, with an in-memory network and disks.
type cluster struct {
	*testcluster.Launcher
	t      testing.TB
	random uint64 // used to generate ids
}

// inCluster starts a cluster, waits until it is ready, and runs test against it in virtual time (testing/synctest).
func inCluster(t *testing.T, members int, config node.Config, test func(*testing.T, *cluster)) {
	t.Helper()
	testcluster.InBubble(t, func(t *testing.T) {
		c := newNodes(t, members, config)
		defer c.closeAll()
		c.openAll()
		c.awaitReady()
		test(t, c)
	})
}

func newNodes(t testing.TB, members int, config node.Config) *cluster {
	if os.Getenv("HOLDFAST_TEST_LOG") != "" {
		config.Logger = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	cfg := testcluster.LauncherConfig{Members: members, Node: config, NoServers: true}
	return &cluster{t: t, Launcher: testcluster.NewLauncher(cfg)}
}

func (c *cluster) open(i int) {
	c.t.Helper()
	must(c.t, c.Start(i))
}

func (c *cluster) openWith(i int, cfg node.Config) {
	c.t.Helper()
	must(c.t, c.StartWith(i, cfg))
}

func (c *cluster) openAll() {
	c.t.Helper()
	must(c.t, c.StartAll())
}

func (c *cluster) killAll() {
	for i := range c.Nodes {
		c.Kill(i)
	}
}

// isolate cuts the links between node i and all others.
func (c *cluster) isolate(i int) {
	for other := range c.Nodes {
		if other != i {
			c.Network.Cut(testcluster.Name(i), testcluster.Name(other))
		}
	}
}

func (c *cluster) closeAll() {
	if err := c.StopAll(); err != nil {
		c.t.Error(err)
	}
}

// await waits in virtual time until a condition holds.
func (c *cluster) await(what string, condition func() bool) {
	c.t.Helper()
	for deadline := time.Now().Add(30 * time.Second); !condition(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			for _, n := range c.Nodes {
				if n != nil {
					c.t.Logf("%+v", n.Status())
				}
			}
			c.t.Fatalf("waited 30 s until %s", what)
		}
	}
}

func (c *cluster) awaitReady() {
	c.t.Helper()
	c.await("all nodes are ready", c.Ready)
}

func (c *cluster) awaitLeader(shard holdfast.ShardID) int {
	c.t.Helper()
	c.await(fmt.Sprintf("shard %d has a leader", shard), func() bool { return c.Leader(shard) >= 0 })
	return c.Leader(shard)
}

func (c *cluster) read(i int, shard holdfast.ShardID, stale bool, look func(*fsm.Machine)) holdfast.LogPosition {
	c.t.Helper()
	at, err := c.Nodes[i].Read(c.t.Context(), shard, stale, look)
	must(c.t, err)
	return at
}

// submit sends commands to a node in one batch and waits for the reply.
func submit(n *node.Node, shard holdfast.ShardID, cmds ...command.Command) node.Reply {
	return submitBatch(n, batch(shard, cmds...))
}

func submitBatch(n *node.Node, b node.Batch) node.Reply {
	reply := make(chan node.Reply, 1)
	b.Done = func(r node.Reply) { reply <- r }
	n.Submit(b)
	return <-reply
}

func batch(shard holdfast.ShardID, cmds ...command.Command) node.Batch {
	b := node.Batch{Shard: shard, Count: len(cmds)}
	for _, cmd := range cmds {
		b.Commands = command.Append(b.Commands, cmd)
	}
	return b
}

func results(t testing.TB, r node.Reply) (out []command.Result) {
	t.Helper()
	for rest := r.Results; len(rest) > 0; {
		var one command.Result
		var err error
		if rest, err = command.DecodeResult(rest, &one); err != nil {
			t.Fatal(err)
		}
		out = append(out, one)
	}
	return out
}

// do submits commands to the current leader and, like a client, retries until it gets their results.
func (c *cluster) do(shard holdfast.ShardID, cmds ...command.Command) ([]command.Result, holdfast.LogPosition) {
	c.t.Helper()
	for deadline := time.Now().Add(30 * time.Second); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		i := c.Leader(shard)
		if i < 0 {
			continue
		}
		r := submit(c.Nodes[i], shard, cmds...)
		if r.Err == nil {
			return results(c.t, r), r.LogPosition
		}
		if !errors.Is(r.Err, holdfast.NotLeader) && !errors.Is(r.Err, holdfast.Unavailable) &&
			!errors.Is(r.Err, holdfast.Unknown) {
			c.t.Fatal(r.Err)
		}
	}
	c.t.Fatalf("shard %d did not decide in 30 s", shard)
	return nil, holdfast.LogPosition{}
}

// expect submits one command to the leader, and fails the test unless the command has the given outcome.
func (c *cluster) expect(want holdfast.Outcome, shard holdfast.ShardID, cmd command.Command) command.Result {
	c.t.Helper()
	r, _ := c.do(shard, cmd)
	if r[0].Outcome != want {
		c.t.Fatalf("%T: got %+v, want the outcome %s", cmd, r[0], want.String())
	}
	return r[0]
}

// id returns a new command ID for a shard. Its expiry time is close to the latest that the shard accepts.
func (c *cluster) id(shard holdfast.ShardID) holdfast.CommandID {
	clock := holdfast.Clock(0)
	for _, n := range c.Nodes {
		if n != nil {
			for _, r := range n.Routes().Shards {
				if r.Shard == shard {
					clock = max(clock, r.Clock)
				}
			}
		}
	}
	c.random++
	var random [10]byte
	binary.LittleEndian.PutUint64(random[:], c.random)
	return holdfast.NewCommandID(clock.Add(50*time.Second), random)
}

func (c *cluster) header(shard holdfast.ShardID, event holdfast.EventID) command.Header {
	return command.Header{ID: c.id(shard), Event: event}
}

// event creates an event with numbered seats in rows of 100, waits until it exists on its shard, and opens its sale.
func (c *cluster) event(name string, seats int, rules eventspec.HoldRules) (holdfast.EventID, holdfast.ShardID) {
	c.t.Helper()
	spec := seatingPlanOf(name, seats)
	spec.HoldRules = rules
	event, shard := c.create(spec)
	c.expect(holdfast.OK, shard, &command.SetSale{Header: c.header(shard, event), State: holdfast.SaleOpen})
	return event, shard
}

// seatingPlanOf describes an event with numbered seats in rows of 100.
func seatingPlanOf(name string, seats int) eventspec.Spec {
	spec := eventspec.Spec{
		Name:     name,
		Title:    name,
		Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "all", PriceMinor: 5000}},
		Sections: []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0)}},
	}
	for i := 0; i < seats; i += 100 {
		spec.Sections[0].Rows = append(spec.Sections[0].Rows,
			eventspec.Row{Label: fmt.Sprint(i / 100), First: 1, Seats: uint16(min(100, seats-i))})
	}
	return spec
}

// create creates an event and waits until it exists on its shard.
func (c *cluster) create(spec eventspec.Spec) (holdfast.EventID, holdfast.ShardID) {
	c.t.Helper()
	assign := &command.AssignEvent{Header: c.header(holdfast.Directory, 0), Spec: spec}
	assigned := c.expect(holdfast.OK, holdfast.Directory, assign)
	event := assigned.Event
	shard := assigned.Shard
	c.await("the event exists", func() bool {
		i := c.Leader(shard)
		found := false
		if i >= 0 {
			_, _ = c.Nodes[i].Read(c.t.Context(), shard, true, func(m *fsm.Machine) { _, found = m.Event(event) })
		}
		return found
	})
	return event, shard
}

func (c *cluster) hold(
	shard holdfast.ShardID, event holdfast.EventID, buyer byte, seats ...holdfast.SeatIndex,
) *command.Hold {
	h := &command.Hold{
		Selections: []command.SeatSelection{{Kind: command.SelectSeats, Count: uint8(len(seats)), Seats: seats}},
	}
	h.ID = c.id(shard)
	h.Event = event
	h.Buyer = holdfast.BuyerID{buyer}
	return h
}

func (c *cluster) release(shard holdfast.ShardID, h *command.Hold) *command.Release {
	return &command.Release{Header: c.header(shard, h.Event), Buyer: h.Buyer, Hold: holdfast.HoldID(h.ID)}
}

// checkReplicas compares the state of all running replicas at the same log position.
func (c *cluster) checkReplicas(shard holdfast.ShardID) {
	c.t.Helper()
	results, at := c.do(shard, &command.HashState{Header: c.header(shard, 0)})
	if results[0].Outcome != holdfast.OK {
		c.t.Fatalf("the state was not hashed: %v, want %v", results[0].Outcome, holdfast.OK)
	}
	ctx, cancel := context.WithTimeout(c.t.Context(), 10*time.Second)
	defer cancel()
	var first [32]byte
	for i, n := range c.Nodes {
		if n == nil {
			continue
		}
		sum, err := n.Digest(ctx, shard, at.Index)
		if err != nil {
			c.t.Fatalf("digest of node %d: %v", i+1, err)
		}
		if first == ([32]byte{}) {
			first = sum
		}
		if sum != first {
			c.t.Errorf("shard %d: node %d differs at %d; got sum = %x, want %x", shard, i+1, at.Index, sum, first)
		}
		c.await("the node serves stale reads", func() bool {
			_, err := n.Read(ctx, shard, true, func(*fsm.Machine) {})
			return err == nil
		})
		if _, err := n.Read(ctx, shard, true, func(m *fsm.Machine) {
			for _, v := range m.Check() {
				c.t.Errorf("node %d: %v", i+1, v)
			}
		}); err != nil {
			c.t.Error(err)
		}
	}
}
