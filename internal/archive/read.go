package archive

import (
	"errors"
	"io"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/disk"
)

// Read calls visit for each archived entry after the given index, in log order. It may also visit some earlier entries.
// It returns the ranges of entries that are missing because the node received a snapshot instead. If the node is
// running, its newest entries may not be on disk yet; a later call will see them.
func Read(path string, after uint64, visit func(Record) error) (gaps []Gap, err error) {
	dir := disk.OSDir(path)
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
func visitSegment(dir disk.Dir, before uint64, visit func(Record) error) (*segmentReader, error) {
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
		if err := visit(rec); err != nil {
			return r, err
		}
	}
}
