package node

import (
	"errors"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestStrictReadsAreLimited(t *testing.T) {
	b := newProposerFixture(t)
	// A new leader serves reads only after it has applied its first log entry. That never happens in this test, so
	// every read keeps waiting.
	b.setLeading(true)
	c := make(chan error, pendingReadsMax)
	for range pendingReadsMax {
		if err := b.enqueueRead(c); err != nil {
			t.Fatal(err)
		}
	}
	if err := b.enqueueRead(c); !errors.Is(err, holdfast.Overloaded) {
		t.Errorf("a reader above the limit: %v, want %v", err, holdfast.Overloaded)
	}
	b.setLeading(false)
	if len(c) != pendingReadsMax {
		t.Errorf("%d of %d readers were answered", len(c), pendingReadsMax)
	}
}

// blockingView is a state view whose Digest method blocks until it can receive from the hash channel.
type blockingView struct {
	stateView
	hash     chan struct{}
	released chan struct{}
}

func (c blockingView) Digest() [32]byte {
	<-c.hash
	return [32]byte{1}
}
func (c blockingView) Release() { c.released <- struct{}{} }

func TestStateHashesAreLimited(t *testing.T) {
	var hashing sync.WaitGroup
	m := stateHashes{computing: &hashing}
	c := blockingView{hash: make(chan struct{}), released: make(chan struct{}, stateHashesMax+2)}
	for i := range uint64(stateHashesMax) {
		m.compute(i+1, c)
	}
	m.compute(stateHashesMax+1, c)
	if m.at(stateHashesMax+1) != nil || len(c.released) != 1 {
		t.Errorf("a hash above the limit was started, or its view not released: %d views are released", len(c.released))
	}
	close(c.hash)
	hashing.Wait()
	m.compute(stateHashesMax+2, c)
	hashing.Wait()
	if m.at(1) != nil || m.at(stateHashesMax+2) == nil || len(m.hashes) != stateHashesMax {
		t.Errorf("the oldest hash was not removed: %d are kept", len(m.hashes))
	}
}

func TestWatcherBehindTheFeedIsNotified(t *testing.T) {
	f := newChangeFeed()
	f.add(make([]fsm.Change, feedCapacity+1))
	_, changed, ok, err := f.since(0, make([]fsm.Change, 1))
	if ok || err != nil {
		t.Fatalf("changes that are no longer kept were returned: %v, %v", ok, err)
	}
	f.add(make([]fsm.Change, 1))
	select {
	case <-changed:
	default:
		t.Error("the watcher was not notified")
	}
}

func TestNodeTakesExactlyWhatTheLimitsAllow(t *testing.T) {
	queued := func(priority bool) func(int) bool {
		return func(n int) bool {
			q := batchQueue{totalBytes: n - 60}
			return q.hasRoom(&Batch{Commands: make([]byte, 60), Count: 1, Priority: priority})
		}
	}
	for name, c := range map[string]struct {
		limit   int
		accepts func(n int) bool
	}{
		"queued bytes with a payment": {queueBytesMax, queued(true)},
		"queued bytes with a hold":    {queueBytesMax * 3 / 4, queued(false)},
		"orders per second": {ordersPerSecondMax, func(n int) bool {
			cfg := Config{Name: "n1", Dir: "/data", RaftAddress: "127.0.0.1:7000", OrdersPerSecond: float64(n)}
			return cfg.withDefaults().check() == nil
		}},
		"commands since the last snapshot": {snapshotCommandsMax - 1, func(n int) bool {
			s := snapshotSchedule{entriesMax: snapshotEntriesMax, due: make(chan struct{}, 1)}
			s.recordEntry(7, 1)
			s.snapshotWritten(1, 1, s.appliedCounts())
			s.recordEntry(n, 1)
			return len(s.due) == 0
		}},
	} {
		for n := c.limit; n <= c.limit+1; n++ {
			if accepted := c.accepts(n); accepted != (n <= c.limit) {
				t.Errorf("%d %s are accepted: %t; the limit is %d", n, name, accepted, c.limit)
			}
		}
	}
}

func TestReloadsBeyondTheLimitDoNotBlockTheShard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tasks := newColdTasks(nil)
		err := tasks.entryApplied(1, fsm.ColdChanges{Wanted: make([]holdfast.EventID, reloadsMax+1)})
		if err != nil || len(tasks.wanted) != reloadsMax {
			t.Errorf("%d reloads wait, want %d: %v", len(tasks.wanted), reloadsMax, err)
		}
	})
}
