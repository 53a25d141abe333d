package storage

import (
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/store/disk"
)

// logStore wraps the Raft log of a shard. It stops the node at the first error, verifies each entry's checksum on
// reading, and deletes entries in small steps.
type logStore struct {
	inner       disk.RaftStore
	failStop    *disk.FailStop
	changeCount atomic.Uint64 // durable changes since the log was opened

	shouldThrottle func() bool // reports whether to pause while deleting old entries
	watchdog       watchdog
}

// deleteStepEntries is the number of log entries that one transaction removes. It is small because bbolt runs only one
// write transaction at a time. Removing a few thousand entries at once delayed appends by 14 to 49 ms, whereas removing
// 64 takes well under 1 ms.
const deleteStepEntries = 64

func (s *logStore) FirstIndex() (uint64, error) { return s.index(s.inner.FirstIndex) }
func (s *logStore) LastIndex() (uint64, error)  { return s.index(s.inner.LastIndex) }

func (s *logStore) index(read func() (uint64, error)) (i uint64, err error) {
	err = s.failStop.Run(func() error {
		i, err = read()
		return err
	})
	return i, err
}

// GetLog reads an entry and verifies its checksum, because the storage engine may not check for corruption itself.
// Without the check, a flipped bit on a leader's disk would be replicated and halt the shard everywhere. With it, only
// the node with the bad disk stops. Reading is still allowed after a write error, because the Raft library panics when
// a committed entry cannot be read.
func (s *logStore) GetLog(index uint64, out *raft.Log) error {
	err := s.inner.GetLog(index, out)
	if errors.Is(err, raft.ErrLogNotFound) {
		return err // not a disk failure: the entry was truncated, and Raft sends a snapshot instead
	}
	if err == nil && out.Index != index {
		err = fmt.Errorf("the entry has the index %d", out.Index)
	}
	if err == nil && out.Type == raft.LogCommand {
		_, err = command.OpenLogEntry(out.Data)
	}
	if err != nil {
		return s.failStop.Fail(fmt.Errorf("read entry %d of the log: %w", index, err))
	}
	return nil
}

func (s *logStore) StoreLog(entry *raft.Log) error { return s.StoreLogs([]*raft.Log{entry}) }

// StoreLogs appends the entries to the log, and returns once they are durable.
func (s *logStore) StoreLogs(entries []*raft.Log) error {
	return s.watchdog.watch(func() error {
		return s.commit("append to the log", func() error { return s.inner.StoreLogs(entries) })
	})
}

// DeleteRange removes the log entries with indexes first to last. If the store is slow at deleting, DeleteRange works
// in small steps so that appends can run in between. It always works from the edge of the log inwards, so that a crash
// never leaves a gap in the middle.
func (s *logStore) DeleteRange(first, last uint64) error {
	if _, atOnce := s.inner.(interface{ DeletesAtOnce() }); atOnce {
		return s.commit("truncate the log", func() error { return s.inner.DeleteRange(first, last) })
	}
	lastInLog, err := s.LastIndex()
	if err != nil {
		return err
	}
	throttle := disk.NewThrottle(s.shouldThrottle)
	for fromEnd := last >= lastInLog; first <= last; {
		from := first
		to := min(last, first+deleteStepEntries-1)
		if fromEnd {
			from = max(first, last-min(last, deleteStepEntries-1))
			to = last
			last = from - 1
		} else {
			first = to + 1
		}
		if err := s.commit("truncate the log", func() error { return s.inner.DeleteRange(from, to) }); err != nil {
			return err
		}
		if !fromEnd {
			throttle.Pause()
		}
	}
	return nil
}

// commit runs f, which makes one durable change to the store, and increments changeCount. An error stops the node.
func (s *logStore) commit(what string, f func() error) error {
	return s.failStop.Run(func() error {
		if err := f(); err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
		s.changeCount.Add(1)
		return nil
	})
}

// IsNotFound reports whether err means that a key was never set.
func IsNotFound(err error) bool { return errors.Is(err, raftboltdb.ErrKeyNotFound) }
