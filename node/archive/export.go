package archive

import (
	"archive/tar"
	"errors"
	"io"

	"github.com/holdfast-db/holdfast/node/disk"
)

// Export is the set of archive files needed for a backup: a checkpoint and all entries after it. Close it after use.
type Export struct{ files []exportedFile }

type exportedFile struct {
	name string
	size int64
	disk.File
}

// Export opens the files for a backup, up to the last entry appended before the call. The "since" argument is the index
// of the oldest entry to include, if the archive still has it. If it is 0, the backup starts at the newest checkpoint.
// Export may run concurrently with Append.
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
	from := uint64(0) // index of the checkpoint at which the export starts; 0 for the start of the log
	for _, c := range s.checkpoints {
		if since == 0 || c.index <= since || from == 0 && (len(s.segments) == 0 || s.segments[0].index > 0) {
			from = c.index
		}
	}
	e := &Export{}
	var err error
	add := func(name string, size int64) {
		if err == nil {
			var f disk.File
			f, err = s.dir.Open(name)
			e.files = append(e.files, exportedFile{name, size, f})
		}
	}
	// Entries are missing wherever the node installed a snapshot, and a replay needs the checkpoint written at that
	// point. That can only be at the start of a segment or at the end of the archive, so collect those indexes.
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

// WriteTar writes the files as a tar stream. Verify and Replay accept the extracted folder.
func (e *Export) WriteTar(w io.Writer) error {
	out := tar.NewWriter(w)
	for _, f := range e.files {
		if err := out.WriteHeader(&tar.Header{Name: f.name, Size: f.size, Mode: 0o600}); err != nil {
			return err
		}
		if _, err := io.CopyN(out, f, f.size); err != nil {
			return err
		}
	}
	return out.Close()
}

func (e *Export) Close() error {
	var errs []error
	for _, f := range e.files {
		errs = append(errs, f.Close())
	}
	return errors.Join(errs...)
}
