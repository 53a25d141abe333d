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
	when   time.Time
	offset int64  // offset of the data; for a truncation, the new size
	data   []byte // the bytes written; nil if the change is a truncation
}

func sizeOf(changes []change) (bytes int64) {
	for _, c := range changes {
		bytes += changeBytes + int64(len(c.data))
	}
	return bytes
}

// Read reads from a file at an offset, and returns the number of bytes.
func (s *Store) Read(inode *Inode, p []byte, off int64) (int, error) {
	if err := s.lock(inode); err != nil {
		return 0, err
	}
	defer s.mu.Unlock()
	if inode.isFolder {
		return 0, syscall.EISDIR
	}
	p = p[:min(int64(len(p)), max(0, inode.size-off))]
	n, err := inode.file.ReadAt(p, off)
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, syscall.EIO
	}
	clear(p[n:])
	for _, c := range inode.changes {
		if c.data == nil {
			clear(p[min(int64(len(p)), max(0, c.offset-off)):])
		} else if from := max(c.offset, off); from < min(c.offset+int64(len(c.data)), off+int64(len(p))) {
			copy(p[from-off:], c.data[from-c.offset:])
		}
	}
	return len(p), nil
}

// Write writes a copy of data to a file at an offset.
func (s *Store) Write(inode *Inode, data []byte, off int64) (int, error) {
	if err := s.lockForChange(inode); err != nil {
		return 0, err
	}
	defer s.mu.Unlock()
	switch {
	case inode.isFolder:
		return 0, syscall.EISDIR
	case off > math.MaxInt64-int64(len(data)):
		return 0, syscall.EFBIG
	case len(data) == 0:
		return 0, nil
	}
	inode.size = max(inode.size, off+int64(len(data)))
	return len(data), s.recordChange(inode, change{when: time.Now(), offset: off, data: slices.Clone(data)})
}

// Truncate sets the size of a file.
func (s *Store) Truncate(inode *Inode, size int64) error {
	if err := s.lockForChange(inode); err != nil {
		return err
	}
	defer s.mu.Unlock()
	if inode.isFolder || size < 0 {
		return syscall.EINVAL
	}
	if inode.size == size {
		return nil
	}
	inode.size = size
	return s.recordChange(inode, change{when: time.Now(), offset: size})
}

// recordChange remembers a change to a file that has not been synced yet. If the store then has too much unsynced data,
// the file with the most such data is flushed.
func (s *Store) recordChange(inode *Inode, c change) error {
	inode.changes = append(inode.changes, c)
	s.unsyncedBytes += changeBytes + int64(len(c.data))
	for s.unsyncedBytes > s.options.UnsyncedMax {
		largest := slices.MaxFunc(s.sorted(), func(a, b *Inode) int {
			return cmp.Compare(sizeOf(a.changes), sizeOf(b.changes))
		})
		s.counts.WrittenBack += len(largest.changes)
		if err := s.persist(largest, len(largest.changes)); err != nil {
			return err
		}
	}
	return nil
}

// Sync makes a file's data or a folder's entries durable.
func (s *Store) Sync(inode *Inode) error {
	if err := s.lockForChange(inode); err != nil {
		return err
	}
	defer s.mu.Unlock()
	s.counts.Syncs++
	if s.losesSyncs(inode) {
		s.counts.SyncsLost++
		inode.syncLost = true
		return nil
	}
	if inode.isFolder {
		s.persistNames(inode)
		return nil
	}
	return s.persist(inode, len(inode.changes))
}

// SyncAll makes all changes durable, even for paths whose ordinary syncs are ignored (Options.LoseSyncs).
func (s *Store) SyncAll() error {
	if err := s.lock(); err != nil {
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
	if err := s.lock(); err != nil {
		return err
	}
	defer s.mu.Unlock()
	return s.writeBack(time.Now().Add(-s.options.WriteBack))
}

func (s *Store) writeBack(until time.Time) error {
	for _, inode := range s.sorted() {
		n := 0
		for n < len(inode.changes) && !inode.changes[n].when.After(until) {
			n++
		}
		s.counts.WrittenBack += n
		if err := s.persist(inode, n); err != nil {
			return err
		}
	}
	n := 0
	for n < len(s.nameChanges) && !s.nameChanges[n].when.After(until) {
		n++
	}
	s.counts.WrittenBack += n
	s.persistFirstNames(n)
	return nil
}

// persist makes the first n changes of a file durable.
func (s *Store) persist(inode *Inode, n int) error {
	for i, c := range inode.changes[:n] {
		if err := inode.apply(c); err != nil {
			s.dropChanges(inode, i)
			return syscall.EIO
		}
	}
	s.dropChanges(inode, n)
	return nil
}

func (s *Store) dropChanges(inode *Inode, n int) {
	s.unsyncedBytes -= sizeOf(inode.changes[:n])
	inode.changes = slices.Delete(inode.changes, 0, n)
	if len(inode.changes) == 0 {
		inode.changes = nil
		inode.syncLost = false
	}
}

// apply writes a change to the durable copy of the file, which is what survives a simulated crash.
func (inode *Inode) apply(c change) error {
	if c.data == nil {
		inode.sizeOnDisk = c.offset
		return inode.file.Truncate(c.offset)
	}
	inode.sizeOnDisk = max(inode.sizeOnDisk, c.offset+int64(len(c.data)))
	_, err := inode.file.WriteAt(c.data, c.offset)
	return err
}
