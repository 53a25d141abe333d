package node

import (
	"sync"
	"time"
)

// This file decides when the next snapshot is due, and how much of the log is kept after it.

// The Raft library schedules snapshots by counting entries, a poor measure when an entry can have anything from zero to
// thousands of commands. Here, a snapshot is due once the log has grown by the size of the previous snapshot, or by
// snapshotBytesMin if that is more. It is due sooner if replaying the log after a restart would take too long.
const (
	snapshotBytesMin    = 64 << 20
	snapshotCommandsMax = 1_000_000 // replaying this many after a restart takes about one CPU second
	snapshotEntriesMax  = 200_000   // even entries without commands take time to replay

	// trailingBytes is the size of the older entries that stay in the log after a snapshot, for followers that are
	// slightly behind. Followers that are further behind receive the snapshot.
	trailingBytes      = 32 << 20
	trailingEntriesMin = 64
	trailingEntriesMax = 10_000

	// snapshotRetryDelay is the delay before a failed snapshot is tried again. Failures are expected: Raft refuses snapshots
	// during a membership change or a leadership transfer.
	snapshotRetryDelay = 2 * time.Second

	// reinstallWindow detects the loop of hashicorp/raft#697: Raft is considered stuck if it installs the same snapshot
	// twice within this time.
	reinstallWindow = time.Minute
)

// snapshotSchedule decides when a snapshot is due, from the number and size of the log entries applied since the last
// one.
type snapshotSchedule struct {
	mu            sync.Mutex
	total         entryCounts // everything applied since the node started
	inSnapshot    entryCounts // part of total that the last snapshot contains
	snapshotBytes int64       // size of the last snapshot
	delayPercent  int         // delays the first snapshot by this percentage; differs between members
	entriesMax    uint64      // number of entries after which a snapshot is due
	snapshotIndex uint64      // index of the last snapshot
	due           chan struct{}
}

type entryCounts struct {
	entries, commands uint64
	bytes             int64
}

func (t *snapshotSchedule) recordEntry(commands, bytes int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.total.entries++
	t.total.commands += uint64(commands)
	t.total.bytes += int64(bytes)
	if t.isDue() {
		select {
		case t.due <- struct{}{}:
		default:
		}
	}
}

// sinceSnapshot returns the counts accumulated since the last snapshot.
func (t *snapshotSchedule) sinceSnapshot() entryCounts {
	return entryCounts{t.total.entries - t.inSnapshot.entries, t.total.commands - t.inSnapshot.commands, t.total.bytes - t.inSnapshot.bytes}
}

// isDue reports whether a snapshot is due. The first one is due later, by offset percent, so that the replicas take
// their snapshots at different times.
func (t *snapshotSchedule) isDue() bool {
	since, bytesMax := t.sinceSnapshot(), max(int64(snapshotBytesMin), t.snapshotBytes)
	bytesMax += bytesMax * int64(t.delayPercent) / 100
	more := uint64(100 + t.delayPercent)
	return since.bytes >= bytesMax || since.commands >= snapshotCommandsMax*more/100 || since.entries >= t.entriesMax*more/100
}

// trailingEntries returns how many entries fit in trailingBytes, at their current average size.
func (t *snapshotSchedule) trailingEntries() uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	since := t.sinceSnapshot()
	average := since.bytes/int64(max(since.entries, 1)) + 1
	return min(uint64(max(trailingBytes/average, trailingEntriesMin)), trailingEntriesMax, t.entriesMax/2)
}

// appliedCounts returns the totals of the entries, commands and bytes applied so far.
func (t *snapshotSchedule) appliedCounts() entryCounts {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.total
}

// snapshotWritten records that a snapshot covering the given counts is on disk, and starts counting toward the next
// one. It is not called for a failed snapshot, which therefore stays due.
func (t *snapshotSchedule) snapshotWritten(index uint64, bytes int64, held entryCounts) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if held.entries < t.inSnapshot.entries {
		return // a newer snapshot from the leader was installed in the meantime
	}
	t.inSnapshot, t.snapshotBytes, t.snapshotIndex, t.delayPercent = held, bytes, index, 0
	if !t.isDue() {
		select {
		case <-t.due: // discard a pending signal, because no snapshot is due any more
		default:
		}
	}
}
