package crashfs

import (
	"cmp"
	"errors"
	"io"
	"math"
	"slices"
	"syscall"
	"time"
)

// change is an unsynced change of a file.
type change struct {
	when time.Time
	at   int64  // offset of the data; for a truncation, the new size
	data []byte // the bytes written; nil if the change is a truncation
}

func sizeOf(changes []change) (bytes int64) {
	for _, c := range changes {
		bytes += changeBytes + int64(len(c.data))
	}
	return bytes
}

// Read reads from a file at an offset, and returns the number of bytes.
func (s *Store) Read(in *Inode, p []byte, off int64) (int, error) {
	if err := s.enter(in); err != nil {
		return 0, err
	}
	defer s.mu.Unlock()
	if in.folder {
		return 0, syscall.EISDIR
	}
	p = p[:min(int64(len(p)), max(0, in.size-off))]
	n, err := in.file.ReadAt(p, off)
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, syscall.EIO
	}
	clear(p[n:])
	for _, c := range in.changes {
		if c.data == nil {
			clear(p[min(int64(len(p)), max(0, c.at-off)):])
		} else if from := max(c.at, off); from < min(c.at+int64(len(c.data)), off+int64(len(p))) {
			copy(p[from-off:], c.data[from-c.at:])
		}
	}
	return len(p), nil
}

// Write writes a copy of data to a file at an offset.
func (s *Store) Write(in *Inode, data []byte, off int64) (int, error) {
	if err := s.enterChange(in); err != nil {
		return 0, err
	}
	defer s.mu.Unlock()
	switch {
	case in.folder:
		return 0, syscall.EISDIR
	case off > math.MaxInt64-int64(len(data)):
		return 0, syscall.EFBIG
	case len(data) == 0:
		return 0, nil
	}
	in.size = max(in.size, off+int64(len(data)))
	return len(data), s.note(in, change{when: time.Now(), at: off, data: slices.Clone(data)})
}

// Truncate sets the size of a file.
func (s *Store) Truncate(in *Inode, size int64) error {
	if err := s.enterChange(in); err != nil {
		return err
	}
	defer s.mu.Unlock()
	if in.folder || size < 0 {
		return syscall.EINVAL
	}
	if in.size == size {
		return nil
	}
	in.size = size
	return s.note(in, change{when: time.Now(), at: size})
}

// note records an unsynced change. If there is too much unsynced data, it flushes the file that has the most.
func (s *Store) note(in *Inode, c change) error {
	in.changes = append(in.changes, c)
	s.unsynced += changeBytes + int64(len(c.data))
	for s.unsynced > s.options.UnsyncedMax {
		largest := slices.MaxFunc(s.sorted(), func(a, b *Inode) int { return cmp.Compare(sizeOf(a.changes), sizeOf(b.changes)) })
		s.counts.WrittenOut += len(largest.changes)
		if err := s.persist(largest, len(largest.changes)); err != nil {
			return err
		}
	}
	return nil
}

// Sync makes a file's data or a folder's entries durable.
func (s *Store) Sync(in *Inode) error {
	if err := s.enterChange(in); err != nil {
		return err
	}
	defer s.mu.Unlock()
	s.counts.Syncs++
	if s.losesSyncs(in) {
		s.counts.Forgotten++
		in.syncLost = true
		return nil
	}
	if in.folder {
		s.writeNames(in)
		return nil
	}
	return s.persist(in, len(in.changes))
}

// SyncAll makes everything durable, even the paths that match Options.LoseSyncs.
func (s *Store) SyncAll() error {
	if err := s.enter(); err != nil {
		return err
	}
	defer s.mu.Unlock()
	return s.writeBack(time.Now())
}

// WriteBack makes changes older than Options.WriteBack durable. The caller must call it periodically.
func (s *Store) WriteBack() error {
	if s.options.WriteBack == 0 {
		return nil
	}
	if err := s.enter(); err != nil {
		return err
	}
	defer s.mu.Unlock()
	return s.writeBack(time.Now().Add(-s.options.WriteBack))
}

func (s *Store) writeBack(until time.Time) error {
	for _, in := range s.sorted() {
		n := 0
		for n < len(in.changes) && !in.changes[n].when.After(until) {
			n++
		}
		s.counts.WrittenOut += n
		if err := s.persist(in, n); err != nil {
			return err
		}
	}
	n := 0
	for n < len(s.names) && !s.names[n].when.After(until) {
		n++
	}
	s.counts.WrittenOut += n
	s.writeFirstNames(n)
	return nil
}

// persist makes the first n changes of a file durable.
func (s *Store) persist(in *Inode, n int) error {
	for i, c := range in.changes[:n] {
		if err := in.apply(c); err != nil {
			s.dropChanges(in, i)
			return syscall.EIO
		}
	}
	s.dropChanges(in, n)
	return nil
}

func (s *Store) dropChanges(in *Inode, n int) {
	s.unsynced -= sizeOf(in.changes[:n])
	if in.changes = slices.Delete(in.changes, 0, n); len(in.changes) == 0 {
		in.changes, in.syncLost = nil, false
	}
}

// apply writes a change to the durable file.
func (in *Inode) apply(c change) error {
	if c.data == nil {
		in.sizeOnDisk = c.at
		return in.file.Truncate(c.at)
	}
	in.sizeOnDisk = max(in.sizeOnDisk, c.at+int64(len(c.data)))
	_, err := in.file.WriteAt(c.data, c.at)
	return err
}
