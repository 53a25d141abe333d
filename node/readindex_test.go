package node_test

import (
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/directory"
	"github.com/holdfast-db/holdfast/node"
)

func TestLinearizableReadsWriteNoEntriesWhileAQuorumAnswers(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		event, shard := c.event("one", 1000, eventspec.HoldRules{})
		leader := c.awaitLeader(shard)
		for down := range 2 {
			_, written := c.do(shard, c.hold(shard, event, 1, 5))
			for range 20 {
				if at := c.read(leader, shard, false, func(*fsm.Machine) {}); at.Index != written.Index {
					t.Fatalf("with %d followers down, a read is at index %d, and the last command at %d",
						down, at.Index, written.Index)
				}
			}
			c.isolate((leader + 1 + down) % 3)
		}
		// The leader has just committed an entry and had its heartbeats accepted. None of that proves anything now.
		if _, err := c.Nodes[leader].Read(t.Context(), shard, false, func(*fsm.Machine) {}); err == nil {
			t.Error("a leader without followers answered")
		}
	})
}

// The hold clock advances only with log entries, so a read between two of them must subtract the time since the last.
func TestAReadWithoutAnEntryPromisesNoMoreTimeThanIsLeft(t *testing.T) {
	const ttl = 20 * time.Second
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		event, shard := c.event("one", 1000, eventspec.HoldRules{HoldTTLMs: uint32(ttl.Milliseconds())})
		leader := c.Nodes[c.awaitLeader(shard)]
		r, _ := c.do(shard, c.hold(shard, event, 1, 5))
		for began := time.Now(); time.Since(began) < time.Second; time.Sleep(70 * time.Millisecond) {
			want := ttl - time.Since(began)
			ctx, elapsed, err := leader.Linearize(t.Context(), shard)
			if err != nil {
				t.Fatal(err)
			}
			var left time.Duration
			call := &query.Call{
				Row:     query.Hold.Row,
				Event:   event,
				Request: &query.HoldRequest{Hold: r[0].Hold},
				Elapsed: elapsed,
			}
			_, _ = leader.Read(ctx, shard, false, func(m *fsm.Machine) {
				_ = m.Answer(call, func(a any) error {
					left = a.(*query.HoldAnswer).Hold.Remaining
					return nil
				})
			})
			if left > want || left < want-20*time.Millisecond {
				t.Fatalf("%v are left, but the read says %v; want left <= %v, left >= %v",
					want, left, want, want-20*time.Millisecond)
			}
		}
	})
}

// Frontends poll the directory. If each poll wrote an entry, an idle shop would sync its disks and store a backup file
// every two seconds. If none did, one slow write would count against a disk for hours, and the backup would seem to end
// with the last change.
func TestReadsOfAnIdleDirectoryWriteAnEntryEveryTenSeconds(t *testing.T) {
	inCluster(t, 3, node.Config{}, func(t *testing.T, c *cluster) {
		time.Sleep(time.Minute) // until the leaders are balanced, and nothing waits to expire
		leader := c.awaitLeader(holdfast.Directory)
		read := func() (holdfast.LogPosition, error) {
			return c.Nodes[leader].ReadDirectory(t.Context(), false, func(*directory.Machine) {})
		}
		first, err := read()
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Second)
		if at, err := read(); err != nil || at.Index != first.Index {
			t.Fatalf("the first read is at index %d, and the next at %d: %v", first.Index, at.Index, err)
		}
		time.Sleep(8 * time.Second)
		if at, err := read(); err != nil || at.Index != first.Index+1 {
			t.Fatalf("the first read is at index %d, and one ten seconds later at %d, want %v: %v",
				first.Index, at.Index, first.Index+1, err)
		}
		c.isolate(leader)
		if _, err := read(); err == nil {
			t.Error("a leader without followers answered")
		}
	})
}
