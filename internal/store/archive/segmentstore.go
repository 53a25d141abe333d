package archive

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/disk"
)

// segmentStore manages an archive's files: segments, which hold log entries, and checkpoints, which hold the state.
type segmentStore struct {
	dir    disk.Dir
	shard  holdfast.ShardID
	shards uint32 // number of shards, not counting the directory
	limits Limits

	mu                   sync.Mutex
	segments             []archiveFile // in log order; the last one is being written
	checkpoints          []archiveFile // ordered by index
	bytesSinceCheckpoint int64         // bytes of records since the newest checkpoint

	// The fields below belong to the writing goroutine of the archive.
	file      disk.File // the last segment; nil if the next records must begin a new one
	size      int64     // bytes in file
	unsynced  int64     // bytes written to file since the last sync
	lastIndex uint64    // index of the last record in file
	chain     uint32    // running checksum up to the last record in file
}

// archiveFile is a segment (a file of log entries) or a checkpoint (a copy of the state).
type archiveFile struct {
	index uint64 // for a segment, the index of the entry that precedes it; for a checkpoint, its own index
	bytes int64
}

// Limits bounds the disk space that an archive uses. Zero fields select the defaults.
type Limits struct {
	SegmentBytes int64 // size at which a new segment file is started
	TotalBytes   int64 // size above which old files are deleted; the newest checkpoint and later entries stay
}

func (l Limits) withDefaults() Limits {
	return Limits{SegmentBytes: cmp.Or(l.SegmentBytes, 64<<20), TotalBytes: cmp.Or(l.TotalBytes, 4<<30)}
}

// openSegmentStore lists the files of an archive. It truncates a record that a crash left incomplete.
func openSegmentStore(dir disk.Dir, shard holdfast.ShardID, shards int, limits Limits) (*segmentStore, error) {
	s := &segmentStore{dir: dir, shard: shard, shards: uint32(shards), limits: limits.withDefaults()}
	if err := disk.RemoveTempFiles(dir); err != nil {
		return nil, err
	}
	names, err := dir.Names()
	if err != nil {
		return nil, err
	}
	// The names are sorted and their indexes are zero-padded, so the files are visited in log order.
	for _, name := range names {
		size, err := fileSize(dir, name)
		if err != nil {
			return nil, err
		}
		if index, ok := parseFileName(name, segmentSuffix); ok {
			s.segments = append(s.segments, archiveFile{index, size})
		} else if index, ok := parseFileName(name, checkpointSuffix); ok {
			s.checkpoints = append(s.checkpoints, archiveFile{index, size})
		}
	}
	for _, seg := range s.segments {
		if len(s.checkpoints) == 0 || seg.index >= s.checkpoints[len(s.checkpoints)-1].index {
			s.bytesSinceCheckpoint += seg.bytes
		}
	}
	for len(s.segments) > 0 && s.file == nil {
		if err := s.reopenLast(); err != nil {
			return nil, err
		}
	}
	// If the newest checkpoint is ahead of the last archived log entry, the node has installed a Raft snapshot. The
	// archive then continues after that checkpoint, in a new segment file.
	if n := len(s.checkpoints); n > 0 && s.checkpoints[n-1].index > s.lastIndex {
		s.lastIndex = s.checkpoints[n-1].index
		s.chain = 0
		if s.file != nil {
			f := s.file
			s.file = nil
			return s, f.Close()
		}
	}
	return s, nil
}

func fileSize(dir disk.Dir, name string) (int64, error) {
	f, err := dir.Open(name)
	if err != nil {
		return 0, err
	}
	size, err := f.Size()
	return size, errors.Join(err, f.Close())
}

// reopenLast opens the last segment file, so that new records are appended after its last complete record. It syncs the
// file first, because the process that wrote it may have died before syncing. If even the segment's header is
// incomplete, reopenLast removes the file and leaves s.file nil, so that the caller tries the previous segment.
func (s *segmentStore) reopenLast() error {
	n := len(s.segments) - 1
	name := segmentName(s.segments[n].index)
	f, err := s.dir.Append(name)
	if err != nil {
		return err
	}
	r, err := newSegmentReader(f)
	switch {
	case errors.Is(err, errTorn):
		s.segments = s.segments[:n]
		return errors.Join(f.Close(), s.dir.Remove(name), s.dir.Sync())
	case err != nil:
		return errors.Join(err, f.Close())
	case r.head.Shard != s.shard || r.head.Before != s.segments[n].index:
		return errors.Join(fmt.Errorf("%s is a segment of shard %d after %d", name, r.head.Shard, r.head.Before),
			f.Close())
	}
	for err == nil {
		_, err = r.next()
	}
	if errors.Is(err, errTorn) {
		err = f.Truncate(r.end)
	}
	if err == nil || errors.Is(err, io.EOF) {
		err = f.Sync()
	}
	if err != nil {
		return errors.Join(err, f.Close())
	}
	s.segments[n].bytes = r.end
	s.file = f
	s.size = r.end
	s.lastIndex = r.lastIndex
	s.chain = r.chain
	return nil
}

// recordBatch is a group of records that are written to an archive file (a segment) together.
type recordBatch struct {
	head      segmentHead // the header to write if this batch starts a new segment
	records   []byte
	lastIndex uint64 // index of the last record
	chain     uint32 // running checksum up to the last record
}

// write appends a batch of records, starting a new segment if needed. They are durable only after a call to sync.
func (s *segmentStore) write(b recordBatch) error {
	if len(b.records) == 0 {
		return nil
	}
	// A segment file without records is never full. Files are named after their starting log index, so a new file would
	// get the same name.
	full := s.size >= s.limits.SegmentBytes && s.size > segmentHeadBytes
	if s.file == nil || full || b.head.Before != s.lastIndex || b.head.Chain != s.chain {
		if err := s.startSegment(b.head); err != nil {
			return err
		}
	}
	if _, err := s.file.Write(b.records); err != nil {
		return err
	}
	s.lastIndex = b.lastIndex
	s.chain = b.chain
	s.addSize(int64(len(b.records)))
	if s.unsynced >= disk.SyncBytes {
		return s.sync()
	}
	return nil
}

// addSize adds newly written bytes to the size of the last segment file, and to the related counters.
func (s *segmentStore) addSize(bytes int64) {
	s.size = s.size + bytes
	s.unsynced = s.unsynced + bytes
	s.mu.Lock()
	defer s.mu.Unlock()
	s.segments[len(s.segments)-1].bytes = s.size
	s.bytesSinceCheckpoint = s.bytesSinceCheckpoint + bytes
}

// startSegment ends the current segment and begins another. The old one is synced first, so that only the last segment
// can be incomplete after a crash.
func (s *segmentStore) startSegment(head segmentHead) error {
	if s.file != nil {
		if err := errors.Join(s.sync(), s.file.Close()); err != nil {
			return err
		}
		s.file = nil
	}
	f, err := s.dir.Append(segmentName(head.Before))
	if err != nil {
		return err
	}
	_, err = f.Write(head.append(nil))
	if err == nil {
		err = s.dir.Sync()
	}
	if err != nil {
		return errors.Join(err, f.Close())
	}
	s.file = f
	s.size = segmentHeadBytes
	s.mu.Lock()
	defer s.mu.Unlock()
	s.segments = append(s.segments, archiveFile{head.Before, segmentHeadBytes})
	return nil
}

func (s *segmentStore) sync() error {
	if s.file == nil {
		return nil
	}
	s.unsynced = 0
	return s.file.Sync()
}

// needsCheckpoint reports whether the records written since the newest checkpoint take up more than a quarter of the
// archive's size limit. After each checkpoint, addCheckpoint shrinks the archive to three quarters of the limit, so the
// total stays near the limit.
func (s *segmentStore) needsCheckpoint() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.bytesSinceCheckpoint > s.limits.TotalBytes/4
}

// writeCheckpoint writes the state at index. It may run concurrently with record writes, but not with itself.
func (s *segmentStore) writeCheckpoint(index uint64, state io.WriterTo) error {
	f, err := disk.CreateChecksummed(s.dir, checkpointName(index))
	if err != nil {
		return err
	}
	begin := binary.LittleEndian.AppendUint32([]byte(checkpointMagic), uint32(s.shard))
	_, err = f.Write(binary.LittleEndian.AppendUint64(begin, index))
	if err == nil {
		_, err = state.WriteTo(f)
	}
	if err != nil {
		return errors.Join(err, f.Discard())
	}
	if err := f.Commit(); err != nil {
		return err
	}
	size, err := fileSize(s.dir, checkpointName(index))
	if err != nil {
		return err
	}
	dropped := s.addCheckpoint(archiveFile{index, size})
	for _, name := range dropped {
		if err := s.dir.Remove(name); err != nil {
			return err
		}
	}
	return s.dir.Sync()
}

// addCheckpoint registers a new checkpoint. If the archive is too large, it also unregisters the oldest files that a
// replay no longer needs, and returns their names so that the caller can delete them.
func (s *segmentStore) addCheckpoint(checkpoint archiveFile) (dropped []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.bytesSinceCheckpoint = 0
	s.checkpoints = slices.DeleteFunc(s.checkpoints, func(b archiveFile) bool { return b.index == checkpoint.index })
	s.checkpoints = append(s.checkpoints, checkpoint)
	slices.SortFunc(s.checkpoints, func(a, b archiveFile) int { return cmp.Compare(a.index, b.index) })
	for total := s.totalBytes(); total > s.limits.TotalBytes/4*3; {
		switch {
		case len(s.segments) > 1 && s.segments[1].index <= s.checkpoints[0].index:
			// All entries of the first segment file are older than the oldest checkpoint, so no replay needs them.
			dropped = append(dropped, segmentName(s.segments[0].index))
			total = total - s.segments[0].bytes
			s.segments = s.segments[1:]
		case len(s.checkpoints) > 1:
			dropped = append(dropped, checkpointName(s.checkpoints[0].index))
			total = total - s.checkpoints[0].bytes
			s.checkpoints = s.checkpoints[1:]
		default:
			return dropped
		}
	}
	return dropped
}

func (s *segmentStore) totalBytes() (bytes int64) {
	for _, f := range slices.Concat(s.segments, s.checkpoints) {
		bytes += f.bytes
	}
	return bytes
}

func (s *segmentStore) close() error {
	if s.file == nil {
		return nil
	}
	return errors.Join(s.sync(), s.file.Close())
}
