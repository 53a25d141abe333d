package node

import (
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
)

const (
	// feedCapacity is the number of recent changes that a shard keeps for its watchers, in 2 MiB of memory. A watcher
	// that has missed more changes than this gets the full state instead.
	feedCapacity = 1 << 16
	// watchInterval is the minimum time between two messages to a watcher. Changes in between are merged.
	watchInterval = 25 * time.Millisecond
	// watchHeartbeat is the maximum time between two messages to a watcher. Because messages are this frequent, a
	// buyer's page can tell within two seconds that its data is out of date.
	watchHeartbeat = 500 * time.Millisecond
	// replicaCatchUpTimeout is how long Watch waits for this replica to catch up if the caller has already seen a newer
	// state of the event.
	replicaCatchUpTimeout = 5 * time.Second
)

// changeFeed is a ring buffer of a shard's latest changes, read by callers of Watch. The changes have consecutive
// sequence numbers. A slow reader misses changes instead of holding up the goroutine that applies log entries.
type changeFeed struct {
	mu       sync.RWMutex
	ring     []fsm.Change  // change number n is at index n % feedCapacity; allocated on first use
	next     uint64        // sequence number of the next change
	updated  chan struct{} // closed and replaced whenever changes are added, to wake watchers
	closeErr error         // set when the group stops
}

func newChangeFeed() *changeFeed { return &changeFeed{updated: make(chan struct{})} }

// add appends the changes that one log entry made.
func (f *changeFeed) add(changes []fsm.Change) {
	if len(changes) == 0 {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ring == nil {
		f.ring = make([]fsm.Change, feedCapacity)
	}
	if excess := len(changes) - feedCapacity; excess > 0 {
		changes = changes[excess:]
		f.next = f.next + uint64(excess)
	}
	n := copy(f.ring[f.next%feedCapacity:], changes)
	copy(f.ring, changes[n:])
	f.next += uint64(len(changes))
	f.notify()
}

func (f *changeFeed) notify() {
	close(f.updated)
	f.updated = make(chan struct{})
}

// reset discards the seat changes that are stored for watchers. It is called when a snapshot has replaced the shard's
// state.
func (f *changeFeed) reset() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.next += feedCapacity + 1 // puts every reader's position out of range
	f.ring = nil
	f.notify()
}

// close makes every running Watch call return err.
func (f *changeFeed) close(err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closeErr == nil {
		f.closeErr = err
	}
	f.notify()
}

// head returns the sequence number of the next change.
func (f *changeFeed) head() uint64 {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.next
}

// since copies changes into buf, starting at sequence number `from`, and returns how many it copied. ok is false if
// that change has already been overwritten. The returned channel is closed when more changes are added. Keep buf small:
// copying holds a lock that can delay the application of log entries.
func (f *changeFeed) since(from uint64, buf []fsm.Change) (n int, changed <-chan struct{}, ok bool, err error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	switch {
	case f.closeErr != nil:
		return 0, nil, false, f.closeErr
	case f.next-from > feedCapacity || f.ring == nil && f.next != from:
		return 0, f.updated, false, nil
	}
	n = int(min(f.next-from, uint64(len(buf))))
	at := from % feedCapacity
	if n > 0 {
		n = copy(buf[:n], f.ring[at:])
	}
	return n, f.updated, true, nil
}

// oldest returns the sequence number of the oldest change that is kept.
func (f *changeFeed) oldest() uint64 {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if f.ring == nil {
		return f.next
	}
	return f.next - min(f.next, feedCapacity)
}
