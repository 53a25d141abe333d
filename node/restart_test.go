package node_test

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/loopback"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
	"github.com/holdfast-db/holdfast/node"
)

func TestAllNodesRestart(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		event, shard := c.event("one", 1000, eventspec.HoldRules{})
		hold := c.hold(shard, event, 1, 5)
		_, before := c.do(shard, hold)
		c.killAll()
		c.openAll()
		c.awaitReady()
		r, at := c.do(shard, hold)
		if r[0].Outcome != holdfast.OK || !r[0].Repeated {
			t.Errorf("got %+v; want r[0].Outcome = %v, r[0].Repeated = true", r[0], holdfast.OK)
		}
		if at.Index <= before.Index || at.Term <= before.Term || at.Clock < before.Clock {
			t.Errorf("before %+v, after %+v", before, at)
		}
		c.checkReplicas(shard)
	})
}

// A hash costs as much as a snapshot, and would take that time from the replay.
func TestARestartedNodeHashesOnlyForNewRequests(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		_, shard := c.event("one", 10, eventspec.HoldRules{})
		_, old := c.do(shard, &command.HashState{Header: c.header(shard, 0)})
		c.checkReplicas(shard)
		c.killAll()
		c.openAll()
		c.awaitReady()
		c.checkReplicas(shard)
		for i, n := range c.Nodes {
			if _, err := n.Digest(t.Context(), shard, old.Index); !errors.Is(err, holdfast.NotFound) {
				t.Errorf("the hash of node %d from before its restart: got %v, want %v", i+1, err, holdfast.NotFound)
			}
		}
	})
}

func TestNodeRestartsFromSnapshot(t *testing.T) {
	inCluster(t, 1, node.Config{}, func(t *testing.T, c *cluster) {
		event, shard := c.event("one", 1000, eventspec.HoldRules{ManyOpenHolds: true, SeatsPerBuyer: 1000})
		for i := range 100 {
			c.do(shard, c.hold(shard, event, 1, holdfast.SeatIndex(i)))
		}
		for _, s := range []holdfast.ShardID{holdfast.Directory, shard} {
			must(t, c.Nodes[0].TakeSnapshot(s))
		}
		for i := range 100 {
			c.do(shard, c.hold(shard, event, 1, holdfast.SeatIndex(100+i)))
		}
		c.checkReplicas(shard)
		c.Kill(0)
		c.open(0)
		c.awaitReady()
		c.read(0, shard, false, func(m *fsm.Machine) {
			if view, _ := m.Event(event); view.Total.Held != 200 {
				t.Errorf("%d units are held, want 200", view.Total.Held)
			}
		})
		if s := c.Nodes[0].Status().Shards[shard]; s.SnapshotIndex == 0 || s.Entries > 150 {
			t.Errorf("status %+v; want s.SnapshotIndex != 0, s.Entries <= 150", s)
		}
		if second, _ := c.event("two", 10, eventspec.HoldRules{}); second != event+1 {
			t.Errorf("the directory has lost the event: creating it again gives %v, want %v", second, event+1)
		}
	})
}

// A follower returns after the leader has deleted the log entries that it missed. It must receive a snapshot, and its
// archive must continue from that snapshot.
//
//holdfast:race
func TestReturningFollowerReceivesSnapshot(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		event, shard := c.event("one", 1000, eventspec.HoldRules{ManyOpenHolds: true, SeatsPerBuyer: 1000})
		away := (c.awaitLeader(shard) + 1) % 3
		c.Kill(away)
		for i := range 300 {
			c.do(shard, c.hold(shard, event, 1, holdfast.SeatIndex(i)))
		}
		must(t, c.Nodes[c.awaitLeader(shard)].TakeSnapshotKeeping(shard, 10))
		c.open(away)
		c.awaitReady()
		c.checkReplicas(shard)
		if s := c.Nodes[away].Status().Shards[shard]; s.SnapshotIndex == 0 {
			t.Errorf("the follower got no snapshot: %+v", s)
		}
		// Restart the follower to verify its archive: a node checks at startup that its archive is complete.
		c.Kill(away)
		c.open(away)
		c.awaitReady()
		c.checkReplicas(shard)
	})
}

//holdfast:race
func TestNodeWithEmptyDiskJoinsAsLearner(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		event, shard := c.event("one", 1000, eventspec.HoldRules{})
		c.do(shard, c.hold(shard, event, 1, 5))
		wiped := (c.awaitLeader(shard) + 1) % 3
		was := c.Nodes[wiped].Status().ID
		c.Kill(wiped)
		c.Disks[wiped].Wipe()
		c.open(wiped)
		is := c.Nodes[wiped].Status().ID
		if is == was {
			t.Fatalf("the wiped node has the same ID %s", is)
		}
		c.await("the wiped node is a learner of every shard and has the state", func() bool {
			for _, s := range c.Nodes[c.awaitLeader(shard)].Status().Shards {
				if !slices.Contains(s.Learners, is) || slices.Contains(s.Voters, is) ||
					!slices.Contains(s.Voters, was) {
					return false
				}
			}
			found := false
			_, _ = c.Nodes[wiped].Read(t.Context(), shard, true, func(m *fsm.Machine) {
				view, _ := m.Event(event)
				found = view.Total.Held == 1
			})
			return found
		})
		c.checkReplicas(shard)

		// The node whose disk was wiped has rejoined as a learner, which does not vote. Killing one of the two
		// remaining voters must therefore leave the shard without a leader.
		other := 3 - wiped - c.awaitLeader(shard)
		c.Kill(other)
		c.await("no node leads", func() bool { return c.Leader(shard) < 0 })
		time.Sleep(10 * time.Second)
		if c.Leader(shard) >= 0 {
			t.Error("a leader was elected with the vote of the wiped node")
		}
		c.open(other)
		c.awaitReady()
	})
}

//holdfast:race
func TestGroupRestartLosesNothing(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		event, shard := c.event("one", 1000, eventspec.HoldRules{ManyOpenHolds: true, SeatsPerBuyer: 1000})
		const restarts, holdsPerRestart = 4, 5
		for round := range restarts {
			isDone := c.Nodes[c.awaitLeader(shard)].Reopen(shard)
			for i := range holdsPerRestart {
				c.expect(holdfast.OK, shard, c.hold(shard, event, 1, holdfast.SeatIndex(round*holdsPerRestart+i)))
			}
			c.await("the group has restarted", isDone)
		}
		c.awaitReady()
		c.checkReplicas(shard)
		c.read(c.awaitLeader(shard), shard, false, func(m *fsm.Machine) {
			if view, _ := m.Event(event); view.Total.Held != restarts*holdsPerRestart {
				t.Errorf("%d units are held, want %d", view.Total.Held, restarts*holdsPerRestart)
			}
		})
	})
}

// A pending request for a shard's state hash must fail when the shard's Raft group restarts. In a simulation (jepsen
// sim, seed 389), such a restart once caused a false report that the replicas had no common state.
func TestDigestFailsWhenTheGroupRestarts(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		const (
			shard = 1
			never = 1 << 40
		)
		member := c.Nodes[c.awaitLeader(shard)]
		told := make(chan error, 1)
		go func() {
			_, err := member.Digest(t.Context(), shard, never)
			told <- err
		}()
		time.Sleep(time.Second)
		member.Reopen(shard)
		select {
		case err := <-told:
			if holdfast.KindOf(err) != holdfast.Unavailable {
				t.Errorf("the call for the state hash returned %v, want holdfast.KindOf(err) = %v",
					err, holdfast.Unavailable)
			}
		case <-time.After(10 * time.Second):
			t.Fatal("the call for the state hash did not return in ten seconds")
		}
		c.awaitReady()
		c.checkReplicas(shard)
	})
}

func TestNodeStopsAfterDiskError(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		event, shard := c.event("one", 1000, eventspec.HoldRules{})
		faulty := c.awaitLeader(shard)
		c.Disks[faulty].SetFaults(memcluster.Faults{SyncError: errors.New("input/output error")})
		submit(c.Nodes[faulty], shard, c.hold(shard, event, 1, 5))
		select {
		case err := <-c.Nodes[faulty].Failed():
			t.Logf("the node failed: %v", err)
		case <-time.After(5 * time.Second):
			t.Fatal("the node did not report the disk error")
		}
		c.Kill(faulty)
		c.expect(holdfast.OK, shard, c.hold(shard, event, 2, 6))
		c.Disks[faulty].SetFaults(memcluster.Faults{})
		c.open(faulty)
		c.awaitReady()
		c.checkReplicas(shard)
	})
}

// skewed is a clock whose wall time is shifted by an adjustable number of nanoseconds.
type skewed struct {
	node.Clock
	by *atomic.Int64
}

func (s skewed) Now() time.Time { return s.Clock.Now().Add(time.Duration(s.by.Load())) }

func TestLeaderWithWrongClockTransfersLeadership(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newNodes(t, 3, node.Config{Timing: node.Timing{RebalanceInterval: time.Second}})
		defer c.closeAll()
		var skews [3]atomic.Int64
		for i := range c.Nodes {
			c.Node.Clock = skewed{node.SystemClock(), &skews[i]}
			c.open(i)
		}
		c.awaitReady()
		event, shard := c.event("one", 100, eventspec.HoldRules{})
		wrong := c.awaitLeader(shard)
		skews[wrong].Store(int64(time.Minute))
		c.await("the node with the wrong clock leads no shard", func() bool {
			return !c.Nodes[wrong].IsLeader(holdfast.Directory) && !c.Nodes[wrong].IsLeader(shard)
		})
		time.Sleep(10 * time.Second)
		next := c.awaitLeader(shard)
		for range 30 {
			time.Sleep(time.Second)
			if leader := c.Leader(shard); leader == wrong || leader != next {
				t.Fatalf("node %d leads instead of %d; node %d has the wrong clock", leader, next, wrong)
			}
		}
		c.expect(holdfast.OK, shard, c.hold(shard, event, 1, 1))
		var wall int64
		c.read(c.awaitLeader(shard), shard, false, func(m *fsm.Machine) { wall = m.WallMs() })
		t.Logf("the shard's wall clock is %v ahead", time.UnixMilli(wall).Sub(time.Now()))
	})
}

func TestBootstrapWaitsForACorrectClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newNodes(t, 3, node.Config{})
		defer c.closeAll()
		var skew atomic.Int64
		skew.Store(int64(time.Minute))
		c.Node.Clock = skewed{node.SystemClock(), &skew}
		c.open(0)
		c.Node.Clock = nil
		c.open(1)
		c.open(2)
		c.await("the node waits for its clock", func() bool {
			return strings.Contains(c.Nodes[0].Status().WaitReason, "clock")
		})
		skew.Store(0)
		c.awaitReady()
	})
}

func TestCloseLeavesNothingBehind(t *testing.T) {
	before := goleak.IgnoreCurrent()
	c := newTCPCluster(t, node.Limits{})
	event, shard := c.event("one", 100, eventspec.HoldRules{})
	c.do(shard, c.hold(shard, event, 1, 5))
	for _, n := range c.Nodes {
		if err := n.Close(); err != nil {
			t.Error(err)
		}
		if err := n.Close(); err != nil {
			t.Errorf("the second close: %v", err)
		}
	}
	goleak.VerifyNone(t, before)
}

func TestRepeatedSnapshotInstallRestartsTheGroup(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		event, shard := c.event("one", 1000, eventspec.HoldRules{})
		i := (c.awaitLeader(shard) + 1) % 3
		was := c.Nodes[i].GroupOf(shard)
		c.Nodes[i].Restored(shard, 5)
		c.Nodes[i].Restored(shard, 6)
		time.Sleep(2 * time.Second)
		if got := c.Nodes[i].GroupOf(shard); got != was {
			t.Errorf("two different snapshots caused a restart of the group: got %+v, want %+v", got, was)
		}
		c.Nodes[i].Restored(shard, 6)
		c.await("the group is restarted", func() bool {
			g := c.Nodes[i].GroupOf(shard)
			return g != nil && g != was
		})
		c.awaitReady()
		c.do(shard, c.hold(shard, event, 1, 5))
		c.checkReplicas(shard)
	})
}

// A node transfers leadership before it closes, so a rolling restart leaves no request with an unknown outcome and
// causes only short delays.
func TestRollingRestartAnswersEveryRequest(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		event, shard := c.event("one", 10_000, eventspec.HoldRules{ManyOpenHolds: true, SeatsPerBuyer: 10_000})
		stop := make(chan struct{})
		done := make(chan struct{})
		var claims, refused int
		var longest time.Duration
		var nodes sync.Mutex // guards c.Nodes
		go func() {
			defer close(done)
			last := time.Now()
			for seat := holdfast.SeatIndex(0); ; time.Sleep(2 * time.Millisecond) {
				select {
				case <-stop:
					return
				default:
				}
				nodes.Lock()
				i := c.Leader(shard)
				if i < 0 {
					nodes.Unlock()
					continue
				}
				n := c.Nodes[i]
				hold := c.hold(shard, event, 1, seat)
				nodes.Unlock()
				switch r := submit(n, shard, hold); holdfast.KindOf(r.Err) {
				case 0:
					longest = max(longest, time.Since(last))
					last = time.Now()
					claims++
					seat++
				case holdfast.NotLeader, holdfast.Unavailable:
					refused++
				default:
					t.Errorf("a claim: %v", r.Err)
					seat++
				}
			}
		}()
		for i := range c.Nodes {
			time.Sleep(time.Second)
			nodes.Lock()
			n := c.Nodes[i]
			nodes.Unlock()
			if err := n.Close(); err != nil {
				t.Error(err)
			}
			nodes.Lock()
			c.open(i)
			nodes.Unlock()
			c.awaitReady()
		}
		close(stop)
		<-done
		c.checkReplicas(shard)
		if longest > 300*time.Millisecond {
			t.Errorf("the longest time between two claims was %v, want at most %v", longest, 300*time.Millisecond)
		}
		t.Logf("%d claims, %d refused, longest gap %v", claims, refused, longest)
	})
}

func TestFullDiskAcceptsOnlyPaymentsAndReleases(t *testing.T) {
	inCluster(t, 1, node.Config{HeadroomBytes: 1 << 20}, func(t *testing.T, c *cluster) {
		event, shard := c.event("one", 100, eventspec.HoldRules{})
		hold := c.hold(shard, event, 1, 5)
		c.do(shard, hold)
		c.Disks[0].Fill(512 << 10)
		c.await("the disk is low", func() bool { return c.Nodes[0].Status().DiskLow })
		if r := submit(c.Nodes[0], shard, c.hold(shard, event, 2, 6)); !errors.Is(r.Err, holdfast.Overloaded) {
			t.Errorf("a hold: %v, want %v", r.Err, holdfast.Overloaded)
		}
		b := batch(shard, c.release(shard, hold))
		b.Priority = true
		if r := submitBatch(c.Nodes[0], b); r.Err != nil {
			t.Errorf("a release: %v", r.Err)
		}
	})
}

func TestFailedOpenReleasesEverything(t *testing.T) {
	before := goleak.IgnoreCurrent()
	free, err := loopback.Reserve(1)
	must(t, err)
	l, err := net.Listen("tcp", free[0])
	must(t, err)
	defer l.Close()
	dir := t.TempDir()
	open := func(address string) error {
		n, err := node.New(node.Config{Name: "n1", Dir: dir, RaftAddress: address, BootstrapExpect: 1})
		must(t, err)
		if err := n.Open(t.Context()); err != nil {
			return err
		}
		return n.Close()
	}
	if err := open(l.Addr().String()); !errors.Is(err, holdfast.Unavailable) {
		t.Errorf("an address in use: %v, want %v", err, holdfast.Unavailable)
	}
	l.Close()
	if err := open(l.Addr().String()); err != nil {
		t.Errorf("the data folder was not released: %v", err)
	}
	must(t, os.Remove(filepath.Join(dir, "shard-1", "votes.db")))
	if err := open(l.Addr().String()); err == nil {
		t.Error("the node opened without the store of a shard")
	}
	goleak.VerifyNone(t, before)
}
