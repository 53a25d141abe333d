package archive

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/holdfast-db/holdfast/internal/store/disk"
)

// Export is the set of archive files needed for a backup: a copy of the state (a checkpoint) and all later log entries.
// Close it after use.
type Export struct {
	from  uint64 // index of the checkpoint at which the export starts; 0 for the start of the log
	files []exportedFile
}

type exportedFile struct {
	name string
	size int64
	disk.File
}

// Export opens the archive files that a backup needs, up to the last entry appended before the call. The argument since
// is the index of the oldest entry to include, if the archive still has it. If it is 0, the backup starts at the newest
// checkpoint. Export may run concurrently with Append.
func (a *Archive) Export(since uint64) (*Export, error) {
	last := a.Last()
	if err := a.Sync(); err != nil {
		return nil, err
	}
	return a.files.export(since, last)
}

func (s *segmentStore) export(since, last uint64) (*Export, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	// Start at the newest checkpoint (saved copy of the state) at or before the requested index; index 0 means the
	// newest of all. If there is no such checkpoint, start as early as the archive allows.
	from := uint64(0)
	for _, c := range s.checkpoints {
		if since == 0 || c.index <= since || from == 0 && (len(s.segments) == 0 || s.segments[0].index > 0) {
			from = c.index
		}
	}
	e := &Export{from: from}
	var err error
	add := func(name string, size int64) {
		if err == nil {
			var f disk.File
			f, err = s.dir.Open(name)
			e.files = append(e.files, exportedFile{name, size, f})
		}
	}
	// A node that installs a snapshot from the leader never receives the entries before it, which leaves a gap in its
	// archive. A replay can continue after the gap only from a checkpoint (a copy of the whole state). So export the
	// checkpoints wherever a gap can end: at the start of each log file, and at the end of the archive.
	segmentStarts := map[uint64]bool{last: true}
	for i, segment := range s.segments {
		segmentStarts[segment.index] = true
		if i+1 == len(s.segments) || s.segments[i+1].index > from {
			add(segmentName(segment.index), segment.bytes)
		}
	}
	for _, c := range s.checkpoints {
		if c.index == from || c.index > from && segmentStarts[c.index] {
			add(checkpointName(c.index), c.bytes)
		}
	}
	if err != nil {
		e.files = e.files[:len(e.files)-1]
		return nil, errors.Join(err, e.Close())
	}
	return e, nil
}

// WriteTar writes the archive's files as a tar stream. Once extracted, they can be passed to Verify and Replay.
//
// It also verifies each file's checksums, and that no log file is missing. If a check fails, the error wraps
// disk.ErrDamaged, and the caller must discard the stream.
func (e *Export) WriteTar(w io.Writer) error {
	out := tar.NewWriter(w)
	var previous *segmentReader
	for _, f := range e.files {
		err := out.WriteHeader(&tar.Header{Name: f.name, Size: f.size, Mode: 0o600})
		if err != nil {
			return err
		}
		content := io.TeeReader(io.LimitReader(f, f.size), out)
		if _, ok := parseFileName(f.name, segmentSuffix); ok {
			previous, err = e.checkSegment(content, f.size, previous)
		} else {
			err = disk.CheckContent(content, f.size)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", f.name, err)
		}
	}
	return out.Close()
}

// checkSegment checks that a segment of the archive is complete, and that it starts where the previous one ended or at
// a checkpoint. For previous, pass what checkSegment returned for the preceding segment, or nil.
func (e *Export) checkSegment(content io.Reader, size int64, previous *segmentReader) (*segmentReader, error) {
	r, err := newSegmentReader(content)
	for err == nil {
		_, err = r.next()
	}
	switch {
	case errors.Is(err, errTorn):
		return nil, fmt.Errorf("%w: %w", disk.ErrDamaged, err)
	case !errors.Is(err, io.EOF):
		return nil, err
	case r.end < size:
		return nil, fmt.Errorf("%w: the entries after %d are missing", disk.ErrDamaged, r.lastIndex)
	case previous == nil && r.head.Before <= e.from:
	case previous != nil && r.head.Before == previous.lastIndex && r.head.Chain == previous.chain:
	case !slices.ContainsFunc(e.files, func(f exportedFile) bool { return f.name == checkpointName(r.head.Before) }):
		return nil, fmt.Errorf("%w: entries up to %d are missing", disk.ErrDamaged, r.head.Before)
	}
	return r, nil
}

func (e *Export) Close() error {
	var errs []error
	for _, f := range e.files {
		errs = append(errs, f.Close())
	}
	return errors.Join(errs...)
}
