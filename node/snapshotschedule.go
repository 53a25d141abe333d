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

	// trailingBytes is how many bytes of log entries are kept after a snapshot, so that followers that are slightly
	// behind can catch up from the log. Followers that are further behind receive the snapshot.
	trailingBytes      = 32 << 20
	trailingEntriesMin = 64
	trailingEntriesMax = 10_000

	// snapshotRetryDelay is the delay before a failed snapshot is tried again. Failures are expected: Raft refuses
	// snapshots during a membership change or a leadership transfer.
	snapshotRetryDelay = 2 * time.Second

	// If Raft installs the same snapshot twice within reinstallWindow, the node assumes that Raft is stuck in an
	// endless loop (the bug hashicorp/raft#697), and restarts the Raft group.
	reinstallWindow = time.Minute
)

// snapshotSchedule decides when a snapshot is due, from the number and size of the log entries applied since the last
// one.
type snapshotSchedule struct {
	mu            sync.Mutex
	total         entryCounts   // everything applied since the node started
	inSnapshot    entryCounts   // part of total that the last snapshot contains
	snapshotBytes int64         // size of the last snapshot
	delayPercent  int           // delays the first snapshot by this percentage; differs between nodes
	entriesMax    uint64        // number of entries after which a snapshot is due
	snapshotIndex uint64        // index of the last snapshot
	due           chan struct{} // capacity 1: tells takeSnapshots that a snapshot is due
}

type entryCounts struct {
	entries, commands uint64
	bytes             int64
}

// recordEntry counts one applied entry, and signals s.due if a snapshot is now due.
func (s *snapshotSchedule) recordEntry(commands, bytes int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.total.entries++
	s.total.commands += uint64(commands)
	s.total.bytes += int64(bytes)
	if s.isDue() {
		select {
		case s.due <- struct{}{}:
		default:
		}
	}
}

// sinceSnapshot returns how many entries, commands and bytes have been applied since the last snapshot.
func (s *snapshotSchedule) sinceSnapshot() entryCounts {
	return entryCounts{
		s.total.entries - s.inSnapshot.entries,
		s.total.commands - s.inSnapshot.commands,
		s.total.bytes - s.inSnapshot.bytes,
	}
}

// isDue reports whether a snapshot is due. For the first snapshot, the thresholds are raised by delayPercent, so that
// the replicas take their snapshots at different times.
func (s *snapshotSchedule) isDue() bool {
	since := s.sinceSnapshot()
	bytesMax := max(int64(snapshotBytesMin), s.snapshotBytes)
	bytesMax += bytesMax * int64(s.delayPercent) / 100
	percent := uint64(100 + s.delayPercent)
	return since.bytes >= bytesMax || since.commands >= snapshotCommandsMax*percent/100 ||
		since.entries >= s.entriesMax*percent/100
}

// requestUpTo makes a snapshot due, unless the last one includes the entry at index.
func (s *snapshotSchedule) requestUpTo(index uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.snapshotIndex < index {
		trySend(s.due, struct{}{})
	}
}

// trailingEntries returns how many entries to keep in the log after a snapshot: about as many as fit into
// trailingBytes.
func (s *snapshotSchedule) trailingEntries() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	since := s.sinceSnapshot()
	averageEntryBytes := since.bytes/int64(max(since.entries, 1)) + 1
	return min(uint64(max(trailingBytes/averageEntryBytes, trailingEntriesMin)), trailingEntriesMax, s.entriesMax/2)
}

// appliedCounts returns the totals of the entries, commands and bytes applied so far.
func (s *snapshotSchedule) appliedCounts() entryCounts {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.total
}

// snapshotWritten records that a snapshot is on disk, and starts counting entries toward the next one. The argument
// `covered` is the value that s.total had when the snapshot was taken.
func (s *snapshotSchedule) snapshotWritten(index uint64, bytes int64, covered entryCounts) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if covered.entries < s.inSnapshot.entries {
		return // a newer snapshot from the leader was installed in the meantime
	}
	s.inSnapshot = covered
	s.snapshotBytes = bytes
	s.snapshotIndex = index
	s.delayPercent = 0
	if !s.isDue() {
		select {
		case <-s.due: // discard a pending signal, because no snapshot is due any more
		default:
		}
	}
}
