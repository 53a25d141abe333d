package conn

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// idleConn returns a shardConn whose sendLoop is not running, so calls stay in its queue.
func idleConn(t *testing.T) *shardConn {
	c, err := New([]string{"127.0.0.1:1"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return newShardConn(c, 1)
}

func (sc *shardConn) add(t *testing.T, count, bytes int, priority bool) (*call, error) {
	t.Helper()
	k := sc.conn.newCall(time.Now().Add(time.Minute))
	k.count = count
	k.priority = priority
	k.packed = make([]byte, bytes)
	return k, sc.enqueue(k)
}

func TestBatchSizeIsLimited(t *testing.T) {
	sc := idleConn(t)
	k := &leaderStream{inFlight: map[uint64]*batch{}}
	for _, q := range []struct{ count, bytes int }{{1000, 60_000}, {1000, 60_000}, {100, 6_000}, {4000, 300_000}, {1, 60}, {1, batchBytesMax}} {
		if _, err := sc.add(t, q.count, q.bytes, false); err != nil {
			t.Fatal(err)
		}
	}
	var counts []int
	for sc.commands > 0 {
		counts = append(counts, sc.nextBatch(k).count)
	}
	if want := []int{2000, 100, 4000, 1, 1}; len(counts) != len(want) {
		t.Errorf("batches of %v, want %v", counts, want)
	}
	if sc.bytes != 0 || len(k.inFlight) != 5 {
		t.Errorf("%d bytes are left, %d batches in flight; want sc.bytes = 0, len(k.inFlight) = 5",
			sc.bytes, len(k.inFlight))
	}
}

// Priority commands, such as payments, must not wait behind a flood of new holds. They must also be sent in separate
// batches, because the server's reserved capacity is only for batches that contain nothing but priority commands.
func TestPriorityCommandsAreSentFirst(t *testing.T) {
	sc := idleConn(t)
	k := &leaderStream{inFlight: map[uint64]*batch{}}
	for i := range 6 {
		if _, err := sc.add(t, 1, 60, i%2 == 1); err != nil {
			t.Fatal(err)
		}
	}
	for _, priority := range []bool{true, false} {
		b := sc.nextBatch(k)
		if b.count != 3 {
			t.Errorf("a batch of %d, want 3", b.count)
		}
		for _, k := range b.calls {
			if k.priority != priority {
				t.Errorf("a priority call (%v) is in the wrong batch, want %v", k.priority, priority)
			}
		}
	}
}

func TestFullQueueIsOverloaded(t *testing.T) {
	sc := idleConn(t)
	for range queueCommandsMax / 4096 {
		if _, err := sc.add(t, 4096, 60, false); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := sc.add(t, 1, 60, true); !errors.Is(err, holdfast.Overloaded) {
		t.Errorf("one more returned %v, want %v", err, holdfast.Overloaded)
	}
}

// If a caller stops waiting before its call has been sent, the call is dropped: it is never sent, and does not stay in
// memory.
func TestAbandonedCallsAreDropped(t *testing.T) {
	sc := idleConn(t)
	k := &leaderStream{inFlight: map[uint64]*batch{}}
	for range 3 {
		gone, _ := sc.add(t, 1, 60, false)
		inUse, err := sc.abandon(gone, context.Canceled)
		if !errors.Is(err, holdfast.Unavailable) || !inUse ||
			!errors.Is(err, context.Canceled) {
			t.Errorf("a call that was not sent ended as %v; got inUse = %v; want err = %v, inUse = true, err = %v",
				err, inUse, holdfast.Unavailable, context.Canceled)
		}
	}
	stays, _ := sc.add(t, 1, 60, false)
	sc.connectFailed(errClosed) // removes abandoned calls from the queue
	if sc.commands != 1 {
		t.Errorf("%d commands are queued, want 1", sc.commands)
	}
	last, _ := sc.add(t, 1, 60, false)
	sc.abandon(last, context.Canceled)
	if b := sc.nextBatch(k); b.count != 1 || b.calls[0] != stays {
		t.Errorf("the batch has %d commands", b.count)
	}
	if inUse, err := sc.abandon(stays, context.Canceled); !errors.Is(err, holdfast.Unknown) || !inUse {
		t.Errorf("a call that was sent ended as %v; got inUse = %v; want err = %v, inUse = true",
			err, inUse, holdfast.Unknown)
	}
}
