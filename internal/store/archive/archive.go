// Package archive keeps a copy of every applied log entry of a shard, even after Raft has truncated its own log. The
// entries are stored in a sequence of files called segments. A checkpoint is a file with a snapshot of the shard's
// state, from which a replay of the entries can start.
//
// A node writes its archive through Archive. Verify replays an archive offline, checks all invariants, and compares the
// replayed state with the checkpoints. Replay returns the state at a given time, and Export selects files for a backup.
package archive

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/disk"
)

// Archive writes one shard's applied log entries and snapshots of its state (checkpoints) to files; segment.go has
// their formats. When the archive exceeds its size limit, the oldest files are deleted, but never the newest checkpoint
// or the entries after it. An Archive is safe for concurrent use.
//
// Append is called for every applied entry, so it only copies the entry to a buffer, and blocks only if that is full. A
// goroutine writes the buffer to disk and syncs every few MiB.
type Archive struct {
	files *segmentStore

	mu                 sync.Mutex
	changed            sync.Cond   // signalled whenever a field in this block changes
	pending            recordBatch // records not yet written; keeps the latest index and checksum even when empty
	flushDue           bool        // the pending records should be written now
	syncRequestedIndex uint64      // a call of Sync is waiting for the records up to this index
	durableIndex       uint64      // the records up to this index are on disk
	closeRequested     bool        // Close has been called
	err                error       // first error of the writer goroutine; never cleared

	flushTimer *time.Timer   // sets flushDue after flushInterval
	writerDone chan struct{} // closed when the writing goroutine has ended
}

// DirName is the folder of an archive, below the folder of its shard. The name is part of the on-disk format and must
// not change.
const DirName = "archive"

const (
	flushBytes    = 256 << 10              // the buffer is written as soon as it reaches this size
	flushInterval = 200 * time.Millisecond // a smaller buffer is written after this time
	bufferBytes   = 4 << 20                // Append blocks while the buffer exceeds this size
)

// Open opens an archive. New entries are appended after its last complete record. The shards argument is the cluster's
// initial number of shards, which is needed to replay shard 0, the list of events.
func Open(dir disk.Dir, shard holdfast.ShardID, shards int, limits Limits) (*Archive, error) {
	files, err := openSegmentStore(dir, shard, shards, limits)
	if err != nil {
		return nil, fmt.Errorf("archive: %w", err)
	}
	a := &Archive{files: files, durableIndex: files.lastIndex, writerDone: make(chan struct{})}
	a.pending.lastIndex = files.lastIndex
	a.pending.chain = files.chain
	a.changed.L = &a.mu
	a.flushTimer = time.AfterFunc(flushInterval, a.requestFlush)
	go a.runWriter()
	return a, nil
}

// Last returns the index of the last log entry in the archive, or 0 if the archive is empty. If the archive ends with a
// checkpoint (a copy of the state), it returns the checkpoint's index.
func (a *Archive) Last() uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.pending.lastIndex
}

// Append adds a copy of an applied entry, which becomes durable with the next Sync. Entries that are already archived
// are ignored, because a restarted node applies some entries a second time.
func (a *Archive) Append(index, term uint64, entry []byte) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	for len(a.pending.records) > bufferBytes && a.err == nil {
		a.changed.Wait()
	}
	p := &a.pending
	if a.err != nil || index <= p.lastIndex {
		return a.err
	}
	if len(p.records) == 0 {
		p.head = segmentHead{Shard: a.files.shard, Shards: a.files.shards, Before: p.lastIndex, Chain: p.chain}
		a.flushTimer.Reset(flushInterval)
	}
	p.records, p.chain = Record{index, term, entry}.append(p.records, p.chain)
	p.lastIndex = index
	if len(p.records) >= flushBytes && !a.flushDue {
		a.flushDue = true
		a.changed.Broadcast()
	}
	return nil
}

// Sync makes all appended entries durable. It must be called before a snapshot lets Raft truncate its log.
func (a *Archive) Sync() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	want := a.pending.lastIndex
	a.syncRequestedIndex = max(a.syncRequestedIndex, want)
	a.flushDue = true
	a.changed.Broadcast()
	for a.durableIndex < want && a.err == nil {
		a.changed.Wait()
	}
	return a.err
}

// NeedsCheckpoint reports whether the next Raft snapshot should also be stored in the archive, as a starting point for
// replays.
func (a *Archive) NeedsCheckpoint() bool { return a.files.needsCheckpoint() }

// WriteCheckpoint stores a snapshot of the state at the given index, from which a replay can start. It then deletes the
// oldest files if the archive is too large. It may run concurrently with Append, but not with itself.
//
// If the node installs a snapshot that is newer than the last archived entry, it must write that snapshot as a
// checkpoint before the next Append. Otherwise a replay could not get past the missing entries.
func (a *Archive) WriteCheckpoint(index uint64, state io.WriterTo) error {
	skipsEntries := index > a.Last()
	// Sync the entries first, so that a crash cannot leave a checkpoint without the entries that precede it.
	if err := a.Sync(); err != nil {
		return err
	}
	if err := a.files.writeCheckpoint(index, state); err != nil {
		return fmt.Errorf("archive: write a checkpoint: %w", err)
	}
	if skipsEntries {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.pending = recordBatch{lastIndex: index}
		a.durableIndex = index
	}
	return nil
}

// Close writes and syncs the buffered records, and closes the archive.
func (a *Archive) Close() error {
	a.mu.Lock()
	a.closeRequested = true
	a.changed.Broadcast()
	a.mu.Unlock()
	<-a.writerDone
	a.flushTimer.Stop()
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.err
}

func (a *Archive) requestFlush() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.flushDue = true
	a.changed.Broadcast()
}

// runWriter is the writing goroutine. It ends when the archive is closed, or at the first error.
func (a *Archive) runWriter() {
	defer close(a.writerDone)
	a.writeLoop()
	closeErr := a.files.close() // waits for the disk, so it must run before the mutex is taken
	a.mu.Lock()
	defer a.mu.Unlock()
	a.err = errors.Join(a.err, closeErr)
}

func (a *Archive) writeLoop() {
	a.mu.Lock()
	defer a.mu.Unlock()
	var spare []byte
	for a.err == nil {
		for !a.flushDue && !a.closeRequested {
			a.changed.Wait()
		}
		closing := a.closeRequested
		sync := a.syncRequestedIndex > a.durableIndex
		b := a.pending
		a.pending = recordBatch{records: spare[:0], lastIndex: b.lastIndex, chain: b.chain}
		a.flushDue = false
		a.mu.Unlock()
		err := a.files.write(b)
		if err == nil && (sync || closing) {
			err = a.files.sync()
		}
		a.mu.Lock()
		a.err = err
		spare = b.records
		if err == nil && (sync || closing) {
			a.durableIndex = b.lastIndex
		}
		a.changed.Broadcast()
		if closing {
			return
		}
	}
}

// Growth returns the size limit of the archive, and how many bytes it may still grow by.
func (a *Archive) Growth() (limitBytes, leftBytes int64) {
	s := a.files
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.limits.TotalBytes, max(s.limits.TotalBytes-s.totalBytes(), 0)
}
