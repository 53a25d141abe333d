// Package archive keeps every applied entry of a shard, after Raft has truncated its log, and checks them: Verify replays an
// archive without a node and compares the result with the saved states.
package archive

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/node/disk"
)

// Archive keeps every applied entry of one shard for verification and audits, because Raft truncates its own log.
// Entries are stored in segments of bounded size. A replay begins at the first entry of the shard or at a checkpoint,
// which is the state at one index. Above the size limit, the oldest files are deleted, but never the newest
// checkpoint or the entries after it. segment.go describes the files. An Archive is safe for concurrent use.
//
// Append must not wait for the disk, because it is called for every applied entry. Entries go into a buffer, and a
// goroutine writes the buffer out, with a sync every few MiB. Append waits only while the buffer is full.
type Archive struct {
	files *segmentStore

	mu            sync.Mutex
	changed       sync.Cond   // signalled whenever a field in this block changes
	pending       recordBatch // unwritten records; its last and chain fields stay valid even when it is empty
	flushDue      bool        // the pending records should be written now
	syncRequested uint64      // a Sync waits for the records up to this index
	durable       uint64      // the records up to this index are on disk
	closing       bool
	err           error // first error of the writer goroutine; never cleared

	flush      *time.Timer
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

// Open opens an archive. New entries are appended after its last complete record.
func Open(dir disk.Dir, shard holdfast.ShardID, shards int, limits Limits) (*Archive, error) {
	files, err := openSegmentStore(dir, shard, shards, limits)
	if err != nil {
		return nil, fmt.Errorf("archive: %w", err)
	}
	a := &Archive{files: files, durable: files.last, writerDone: make(chan struct{})}
	a.pending.last, a.pending.chain = files.last, files.chain
	a.changed.L = &a.mu
	a.flush = time.AfterFunc(flushInterval, a.requestFlush)
	go a.runWriter()
	return a, nil
}

// Last returns the index of the last entry, or of the checkpoint if no entry follows it; 0 if the archive is empty.
func (a *Archive) Last() uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.pending.last
}

// Append adds a copy of an applied entry. It ignores entries up to Last, because a restarted node applies the entries
// after its snapshot again. The entry is durable after Sync.
func (a *Archive) Append(index, term uint64, entry []byte) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	for len(a.pending.records) > bufferBytes && a.err == nil {
		a.changed.Wait()
	}
	p := &a.pending
	if a.err != nil || index <= p.last {
		return a.err
	}
	if len(p.records) == 0 {
		p.head = segmentHead{Shard: a.files.shard, Shards: a.files.shards, Before: p.last, Chain: p.chain}
		a.flush.Reset(flushInterval)
	}
	p.records, p.chain = Record{index, term, entry}.append(p.records, p.chain)
	p.last = index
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
	want := a.pending.last
	a.syncRequested, a.flushDue = max(a.syncRequested, want), true
	a.changed.Broadcast()
	for a.durable < want && a.err == nil {
		a.changed.Wait()
	}
	return a.err
}

// NeedsCheckpoint reports whether the next snapshot should also be written as a checkpoint.
func (a *Archive) NeedsCheckpoint() bool { return a.files.needsCheckpoint() }

// WriteCheckpoint stores the state at index, from which a replay can begin, and deletes the oldest files above the size
// limit. Append may be called at the same time, another WriteCheckpoint may not. After the restore of a snapshot beyond
// Last, WriteCheckpoint must be called with that state before the next Append, because there are no entries in between.
func (a *Archive) WriteCheckpoint(index uint64, state io.WriterTo) error {
	gap := index > a.Last()
	// Sync the entries first, so that a crash cannot leave a checkpoint without the entries that precede it.
	if err := a.Sync(); err != nil {
		return err
	}
	if err := a.files.writeCheckpoint(index, state); err != nil {
		return fmt.Errorf("archive: write a checkpoint: %w", err)
	}
	if gap {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.pending = recordBatch{last: index}
		a.durable = index
	}
	return nil
}

// Close writes and syncs the buffered records, and closes the archive.
func (a *Archive) Close() error {
	a.mu.Lock()
	a.closing = true
	a.changed.Broadcast()
	a.mu.Unlock()
	<-a.writerDone
	a.flush.Stop()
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
	closed := a.files.close() // waits for the disk, so it must run before the mutex is taken
	a.mu.Lock()
	defer a.mu.Unlock()
	a.err = errors.Join(a.err, closed)
}

func (a *Archive) writeLoop() {
	a.mu.Lock()
	defer a.mu.Unlock()
	var spare []byte
	for a.err == nil {
		for !a.flushDue && !a.closing {
			a.changed.Wait()
		}
		closing, sync := a.closing, a.syncRequested > a.durable
		b := a.pending
		a.pending, a.flushDue = recordBatch{records: spare[:0], last: b.last, chain: b.chain}, false
		a.mu.Unlock()
		err := a.files.write(b)
		if err == nil && (sync || closing) {
			err = a.files.sync()
		}
		a.mu.Lock()
		a.err, spare = err, b.records
		if err == nil && (sync || closing) {
			a.durable = b.last
		}
		a.changed.Broadcast()
		if closing {
			return
		}
	}
}
