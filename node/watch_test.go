package node_test

import (
	"context"
	"iter"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/node"
	"github.com/holdfast-db/holdfast/rpc"
)

// watchedEvent is an event whose seats are changed one at a time, so that the state of every seat is known for every
// revision.
type watchedEvent struct {
	*cluster
	event holdfast.EventID
	shard holdfast.ShardID
	first holdfast.Revision // the event's revision before the first change

	mu     sync.Mutex // guards states
	states [][]holdfast.SeatState
	holds  map[holdfast.SeatIndex]*command.Hold
}

func (c *cluster) watchedEvent(seats int) *watchedEvent {
	c.t.Helper()
	e := &watchedEvent{
		cluster: c,
		states:  [][]holdfast.SeatState{make([]holdfast.SeatState, seats)},
		holds:   map[holdfast.SeatIndex]*command.Hold{},
	}
	e.event, e.shard = c.event("one", seats, eventspec.HoldRules{
		ManyOpenHolds: true,
		SeatsPerBuyer: uint16(seats),
		SkipCoolDown:  true,
	})
	e.first = e.revisionAt(c.awaitLeader(e.shard))
	for i := range c.Nodes { // or a watcher could begin before the first revision
		c.await("every node has the event", func() bool { return e.revisionAt(i) == e.first })
	}
	return e
}

// revisionAt returns the event's current revision on node i.
func (e *watchedEvent) revisionAt(i int) (revision holdfast.Revision) {
	e.t.Helper()
	e.read(i, e.shard, true, func(m *fsm.Machine) {
		view, _ := m.Event(e.event)
		revision = view.Revision
	})
	return revision
}

// change makes the given number of seat changes. Each one holds an available seat or releases a held one.
func (e *watchedEvent) change(times int) {
	e.t.Helper()
	for range times {
		e.mu.Lock()
		states := slices.Clone(e.states[len(e.states)-1])
		seat := holdfast.SeatIndex(len(e.states) * 7 % len(states))
		held := e.holds[seat]
		states[seat] = holdfast.Held
		if held != nil {
			states[seat] = holdfast.Available
		}
		e.states = append(e.states, states) // record the state before any watcher can see the change
		e.mu.Unlock()
		if held == nil {
			e.holds[seat] = e.hold(e.shard, e.event, 1, seat)
			e.do(e.shard, e.holds[seat])
			continue
		}
		e.do(e.shard, e.release(e.shard, held))
		delete(e.holds, seat)
	}
}

// last returns the event's revision after the most recent change.
func (e *watchedEvent) last() holdfast.Revision {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.first + holdfast.Revision(len(e.states)-1)
}

// at returns the state of every seat at a revision.
func (e *watchedEvent) at(revision holdfast.Revision) []holdfast.SeatState {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.states[revision-e.first]
}

// clientOf starts a gRPC server for one node and returns a client that can reach only that node.
func (c *cluster) clientOf(i int) (cl *client.Client, stop func()) {
	c.t.Helper()
	pipe := bufconn.Listen(1 << 20)
	address := testcluster.Name(i) + ":8000"
	server, err := rpc.New(rpc.Config{Node: c.Nodes[i], Listener: pipe})
	must(c.t, err)
	go func() { _ = server.Serve() }()
	cl, err = client.New([]string{address},
		client.WithDialOptions(grpc.WithContextDialer(func(ctx context.Context, to string) (net.Conn, error) {
			if to != address {
				return nil, net.ErrClosed
			}
			return pipe.DialContext(ctx)
		})))
	must(c.t, err)
	return cl, func() {
		_ = cl.Close()
		_ = server.Close()
	}
}

// seatMap is a watcher's copy of all seat states, built from the messages that it receives.
type seatMap struct {
	event    *watchedEvent
	states   []holdfast.SeatState
	revision holdfast.Revision
	cuts     int
}

// take applies a message from a watch to the seat map. It checks that every seat then has the expected state for the
// message's revision of the event, and that the message has the state of the sale.
func (m *seatMap) take(c holdfast.Changes) {
	if c.Sale != holdfast.SaleOpen || c.Queue != nil {
		m.event.t.Errorf("revision %d has the sale %v and the queue %v, want open and none", c.Revision, c.Sale, c.Queue)
	}
	if c.Revision < m.revision {
		m.event.t.Errorf("the watcher was sent revision %d after %d", c.Revision, m.revision)
	}
	m.revision = c.Revision
	if c.Full {
		m.cuts++
		m.states = c.States
	}
	for i, seat := range c.Seats {
		m.states[seat] = c.SeatStates[i]
	}
	if want := m.event.at(c.Revision); !slices.Equal(m.states, want) {
		m.event.t.Errorf("revision %d:\n%v, want\n%v", c.Revision, m.states, want)
	}
}

// fallBehind disconnects a follower until the other nodes have deleted the log entries that it has missed. The
// follower then needs a snapshot to catch up.
func (e *watchedEvent) fallBehind(follower, changes int) {
	e.t.Helper()
	e.isolate(follower)
	e.change(changes)
	must(e.t, e.Nodes[e.awaitLeader(e.shard)].TakeSnapshotKeeping(e.shard, 10))
	e.Network.HealAll()
	e.await("the follower has caught up", func() bool { return e.revisionAt(follower) == e.last() })
	if s := e.Nodes[follower].Status().Shards[e.shard]; s.SnapshotIndex == 0 {
		e.t.Errorf("the follower caught up without a snapshot: %+v", s)
	}
}

// A client keeps watching on one follower while that follower falls behind and installs a snapshot. After every
// message, the client's seat map must match the true state at the message's revision.
func TestAWatcherSeesEverySeatAfterASnapshot(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		e := c.watchedEvent(50)
		follower := (c.awaitLeader(e.shard) + 1) % 3
		cl, stop := c.clientOf(follower)
		defer stop()
		ctx, cancel := context.WithCancel(t.Context())
		watched := make(chan *seatMap)
		seen := make(chan holdfast.Revision, 10_000)
		go func() {
			m := &seatMap{event: e}
			defer func() { watched <- m }()
			for changes, err := range cl.Watch(ctx, holdfast.EventRef{ID: e.event, Shard: e.shard}, 0) {
				if err != nil {
					if ctx.Err() == nil {
						t.Errorf("the watch ended: %v", err)
					}
					return
				}
				m.take(changes)
				seen <- m.revision
			}
		}()
		caughtUp := func() {
			t.Helper()
			for late := time.After(30 * time.Second); ; {
				select {
				case revision := <-seen:
					if revision == e.last() {
						return
					}
				case <-late:
					t.Fatalf("the watcher never saw revision %d", e.last())
				}
			}
		}
		e.change(20)
		caughtUp()
		for range 2 {
			e.fallBehind(follower, 150)
			caughtUp()
			e.change(20)
			caughtUp()
		}
		cancel()
		if m := <-watched; m.cuts != 3 {
			t.Errorf("the watcher had to start over %d times, want once at first and once for each snapshot", m.cuts)
		}
	})
}

// If a watch resumes on a node that has installed a Raft snapshot, the watcher must get the event's full state again.
// This is not necessary if the watcher has already seen every change that the snapshot covers.
func TestAResumedWatchStartsOverAfterASnapshot(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		e := c.watchedEvent(50)
		follower := (c.awaitLeader(e.shard) + 1) % 3
		cl, stop := c.clientOf(follower)
		defer stop()
		e.change(20)
		before := e.last()
		e.fallBehind(follower, 150)
		installed := e.last()
		first := func(from holdfast.Revision) holdfast.Changes {
			t.Helper()
			next, stop := iter.Pull2(cl.Watch(t.Context(), holdfast.EventRef{ID: e.event, Shard: e.shard}, from))
			defer stop()
			for {
				changes, err, _ := next()
				must(t, err)
				if changes.Full || len(changes.Seats) > 0 || from > e.last() {
					return changes
				}
			}
		}
		check := func(from holdfast.Revision, startOver bool) {
			t.Helper()
			changes := first(from)
			if changes.Full != startOver {
				t.Errorf("from revision %d of %d, snapshot at %d: start over is %v, want %v",
					from, e.last(), installed, changes.Full, startOver)
			}
			m := &seatMap{event: e, states: slices.Clone(e.at(from - 1))}
			m.take(changes)
		}
		check(before+1, true)
		check(installed, true) // this revision is known only from the snapshot, so expect the full state
		e.change(3)
		c.await("the follower has the last changes", func() bool { return e.revisionAt(follower) == e.last() })
		check(before+1, true)
		check(installed+1, false)
		check(installed+2, false)
		check(e.last()+1, false) // nothing was missed, so the first message is a heartbeat
	})
}
