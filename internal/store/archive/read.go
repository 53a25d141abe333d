package archive

import (
	"errors"
	"fmt"
	"io"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/disk"
)

// Read calls visit for each archived entry after the given index, in log order. It may also visit some earlier entries.
// It returns the ranges of entries that are missing because the node received a snapshot instead. If the node is
// running, its newest entries may not be on disk yet; a later call will see them.
func Read(path string, after uint64, visit func(Record) error) (gaps []Gap, err error) {
	return readDir(disk.OSDir(path), after, func(r Record, _ uint64) error { return visit(r) })
}

// ReadAfter calls visit for exactly the entries after the given index, up to the last one appended before the call or
// further. If some are missing, the error is of kind holdfast.NotFound, and what was visited must be discarded.
func (a *Archive) ReadAfter(after uint64, visit func(Record) error) error {
	last := a.Last()
	if err := a.Sync(); err != nil {
		return err
	}
	missing := &holdfast.Error{Kind: holdfast.NotFound, Shard: a.files.shard,
		Message: fmt.Sprintf("this node does not have all entries after %d", after)}
	_, err := readDir(a.files.dir, after, func(r Record, before uint64) error {
		switch {
		case r.Index <= after:
			return nil
		case before > after:
			return missing
		}
		after = r.Index
		return visit(r)
	})
	if err == nil && after < last {
		return missing
	}
	return err
}

// readDir implements Read. It also tells visit the index of the entry or checkpoint that precedes each record.
func readDir(dir disk.Dir, after uint64, visit func(r Record, before uint64) error) (gaps []Gap, err error) {
	files, err := listArchive(dir)
	if err != nil {
		return nil, err
	}
	if len(files.segments) == 0 {
		return nil, &holdfast.Error{Kind: holdfast.NotFound, Op: "read archive", Message: "the archive has no segment"}
	}
	last := after
	for i, before := range files.segments {
		if i+1 < len(files.segments) && files.segments[i+1] <= after {
			continue
		}
		r, err := visitSegment(dir, before, visit)
		if err != nil && !(errors.Is(err, errTorn) && i == len(files.segments)-1) {
			return gaps, err
		}
		if r == nil {
			break // the segment's header is still being written
		}
		if r.head.Before > last {
			gaps = append(gaps, Gap{After: last, From: r.head.Before})
		}
		last = max(last, r.lastIndex)
	}
	return gaps, nil
}

// visitSegment calls visit for each record in one file of the archive, and returns the reader that it used. The reader
// is nil if the file's header is incomplete.
func visitSegment(dir disk.Dir, before uint64, visit func(Record, uint64) error) (*segmentReader, error) {
	f, err := dir.Open(segmentName(before))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	r, err := newSegmentReader(f)
	if err != nil {
		return nil, err
	}
	for {
		rec, err := r.next()
		if errors.Is(err, io.EOF) {
			return r, nil
		}
		if err != nil {
			return r, err
		}
		if err := visit(rec, before); err != nil {
			return r, err
		}
		before = rec.Index
	}
}
