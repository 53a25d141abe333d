package crashfs

import (
	"slices"
	"syscall"
	"time"
)

// A nameChange is the creation, removal or renaming of a file or folder that has not been synced yet. A power failure
// either keeps the whole change or loses all of it.
type nameChange struct {
	when     time.Time
	bindings []nameBinding
}

// A nameBinding is one directory entry after a change: the name in dir refers to inode. If inode is nil, the name is
// removed.
type nameBinding struct {
	dir   *Inode
	name  string
	inode *Inode
}

func (c nameChange) touches(dirs map[*Inode]bool) bool {
	return slices.ContainsFunc(c.bindings, func(b nameBinding) bool { return dirs[b.dir] })
}

func (s *Store) Create(dir *Inode, name string, mode uint32) (*Inode, error) {
	return s.create(dir, name, mode, false)
}

func (s *Store) Mkdir(dir *Inode, name string, mode uint32) (*Inode, error) {
	return s.create(dir, name, mode, true)
}

func (s *Store) create(dir *Inode, name string, mode uint32, folder bool) (*Inode, error) {
	if err := s.lockForChange(dir); err != nil {
		return nil, err
	}
	defer s.mu.Unlock()
	switch {
	case dir.entries[name] != nil:
		return nil, syscall.EEXIST
	case len(name) > nameBytesMax:
		return nil, syscall.ENAMETOOLONG
	case dir.parent == nil && dir != s.root:
		return nil, syscall.ENOENT // dir itself has been removed
	}
	inode, err := s.newInode(folder, mode)
	if err == nil {
		s.changeNames(nameBinding{dir, name, inode})
	}
	return inode, err
}

func (s *Store) Unlink(dir *Inode, name string) error { return s.remove(dir, name, false) }

func (s *Store) Rmdir(dir *Inode, name string) error { return s.remove(dir, name, true) }

func (s *Store) remove(dir *Inode, name string, folder bool) error {
	if err := s.lockForChange(dir); err != nil {
		return err
	}
	defer s.mu.Unlock()
	inode := dir.entries[name]
	if err := replaceable(inode, folder); err != nil {
		return err
	}
	s.changeNames(nameBinding{dir, name, nil})
	s.collectGarbage()
	return nil
}

// replaceable returns an error if an inode cannot be removed. The boolean argument says whether the caller expects it
// to be a folder.
func replaceable(inode *Inode, folder bool) error {
	switch {
	case inode == nil:
		return syscall.ENOENT
	case folder && !inode.isFolder:
		return syscall.ENOTDIR
	case !folder && inode.isFolder:
		return syscall.EISDIR
	case len(inode.entries) > 0:
		return syscall.ENOTEMPTY
	}
	return nil
}

// Rename renames a file, and replaces an existing one unless noReplace is set. Folders can only be renamed within their
// parent.
func (s *Store) Rename(from *Inode, name string, to *Inode, newName string, noReplace bool) error {
	if err := s.lockForChange(from, to); err != nil {
		return err
	}
	defer s.mu.Unlock()
	inode := from.entries[name]
	old := to.entries[newName]
	switch {
	case inode == nil:
		return syscall.ENOENT
	case len(newName) > nameBytesMax:
		return syscall.ENAMETOOLONG
	case inode == old:
		return nil
	case old != nil && noReplace:
		return syscall.EEXIST
	case inode.isFolder && from != to:
		return syscall.EXDEV
	case to.parent == nil && to != s.root:
		return syscall.ENOENT
	}
	if old != nil {
		if err := replaceable(old, inode.isFolder); err != nil {
			return err
		}
	}
	s.changeNames(nameBinding{from, name, nil}, nameBinding{to, newName, inode})
	s.collectGarbage()
	return nil
}

// changeNames updates directory entries. The update is visible immediately, and is recorded as one change that is not
// yet synced.
func (s *Store) changeNames(bindings ...nameBinding) {
	for _, b := range bindings {
		if old := b.dir.entries[b.name]; old != nil {
			old.parent = nil
			old.name = ""
			delete(b.dir.entries, b.name)
		}
	}
	for _, b := range bindings {
		if b.inode != nil {
			b.dir.entries[b.name] = b.inode
			b.inode.parent = b.dir
			b.inode.name = b.name
		}
	}
	s.nameChanges = append(s.nameChanges, nameChange{time.Now(), bindings})
	if len(s.nameChanges) > unsyncedNamesMax {
		s.counts.WrittenBack += len(s.nameChanges)
		s.persistFirstNames(len(s.nameChanges))
	}
}

// persistNames makes the pending file creations, renames and removals in dir durable. If a file was moved between dir
// and another folder, the earlier such operations in that folder become durable too.
func (s *Store) persistNames(dir *Inode) {
	dirs := map[*Inode]bool{dir: true}
	due := make([]bool, len(s.nameChanges))
	for i, c := range slices.Backward(s.nameChanges) {
		due[i] = c.touches(dirs)
		if due[i] {
			for _, b := range c.bindings {
				dirs[b.dir] = true
			}
		}
	}
	var left []nameChange
	for i, c := range s.nameChanges {
		if due[i] {
			c.apply()
		} else {
			left = append(left, c)
		}
	}
	s.nameChanges = left
	s.collectGarbage()
}

// persistFirstNames makes the first n pending file creations, renames and removals durable.
func (s *Store) persistFirstNames(n int) {
	if n == 0 {
		return
	}
	for _, c := range s.nameChanges[:n] {
		c.apply()
	}
	s.nameChanges = slices.Delete(s.nameChanges, 0, n)
	s.collectGarbage()
}

func (c nameChange) apply() {
	for _, b := range c.bindings {
		if b.inode == nil {
			delete(b.dir.durableEntries, b.name)
		} else {
			b.dir.durableEntries[b.name] = b.inode
		}
	}
}
