package crashfs

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"syscall"
	"time"
)

// Freeze blocks all further operations, as if the power had failed. The caller should then kill the processes that use
// the store, call Cut, wait until the processes have exited, and call Resume.
func (s *Store) Freeze() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.power == powered {
		s.power = frozen
		s.changed.Broadcast()
	}
}

// FreezeAt freezes the store before its nth change from now (a write, a truncation, a sync, a directory operation), or
// after the timeout. It returns when the store is frozen.
func (s *Store) FreezeAt(nth int, timeout time.Duration) {
	timer := time.AfterFunc(timeout, s.Freeze)
	defer timer.Stop()
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.nth = nth; s.power == powered; {
		s.changed.Wait()
	}
	s.nth = 0
}

// Resume restores the simulated power, so that operations succeed again.
func (s *Store) Resume() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.power = powered
	s.changed.Broadcast()
}

// Deny makes blocked operations fail, and all new ones until Resume. Unlike Cut, it discards no data. It is used to
// kill a process without simulating a power failure.
func (s *Store) Deny() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.power = poweredOff
	s.changed.Broadcast()
}

// Cut simulates a power failure: it uses seed to choose which unsynced changes survive, and discards the rest. Blocked
// operations fail, and so do all others until Resume. All inodes except the root become invalid.
func (s *Store) Cut(seed uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.power = poweredOff
	s.changed.Broadcast()
	s.counts.Cuts++
	r := rand.New(rand.NewPCG(seed, 0x10557))
	sector := int64(512)
	if r.IntN(2) == 0 {
		sector = 4096
	}
	var failed error
	for _, in := range s.sorted() {
		if err := s.settleFile(in, sector, r); err != nil {
			failed = syscall.EIO
		}
	}
	s.settleNames(r)
	s.renew()
	return failed
}

// The possible outcomes of a power failure for the unsynced changes of one file.
const (
	nothingKept = iota
	allKept
	firstKept // a prefix of the changes survives, the last one only partly
	someKept  // each sector survives as it was at a random point in time
	waysToKeep
)

// settleFile randomly decides which unsynced changes of a file survive the power failure.
func (s *Store) settleFile(in *Inode, sector int64, r *rand.Rand) error {
	n := len(in.changes)
	if n == 0 {
		return nil
	}
	way, first := r.IntN(waysToKeep), r.IntN(n)
	if in.syncLost {
		way = nothingKept
	}
	// moment randomly picks how many of the changes survive. It is called once for the size of the file and once for
	// each sector.
	moment := func() int {
		switch way {
		case nothingKept:
			return 0
		case allKept:
			return n
		case firstKept:
			return first + r.IntN(2)
		default:
			return r.IntN(n + 1)
		}
	}
	sectors, size, end := map[int64]int{}, moment(), int64(math.MaxInt64)
	for i, c := range in.changes {
		if c.data == nil {
			if i >= size {
				end = min(end, c.at)
			} else if err := in.apply(c); err != nil {
				return err
			}
			continue
		}
		for at := c.at; at < c.at+int64(len(c.data)); {
			number := at / sector
			next := min((number+1)*sector, c.at+int64(len(c.data)))
			until, drawn := sectors[number]
			if !drawn {
				until = moment()
				sectors[number] = until
			}
			s.counts.Writes++
			if i >= until || at >= end {
				s.counts.WritesLost++
			} else if err := in.apply(change{at: at, data: c.data[at-c.at : min(next, end)-c.at]}); err != nil {
				return err
			}
			at = next
		}
	}
	s.dropChanges(in, n)
	return nil
}

// settleNames randomly decides which unsynced directory operations survive the power failure. In each folder, the
// operations up to a random point survive. A move between two folders survives in both or in neither.
func (s *Store) settleNames(r *rand.Rand) {
	total, kept, left := map[*Inode]int{}, map[*Inode]int{}, map[*Inode]int{}
	for _, c := range s.names {
		for _, dir := range c.dirs() {
			total[dir]++
		}
	}
	for _, c := range s.names {
		dirs := c.dirs()
		for _, dir := range dirs {
			if _, drawn := left[dir]; !drawn {
				left[dir] = r.IntN(total[dir] + 1)
			}
			if dir.syncLost {
				left[dir] = 0
			}
		}
		s.counts.Names++
		if slices.ContainsFunc(dirs, func(dir *Inode) bool { return kept[dir] >= left[dir] }) {
			s.counts.NamesLost++
			for _, dir := range dirs {
				left[dir] = kept[dir]
			}
			continue
		}
		for _, dir := range dirs {
			kept[dir]++
		}
		c.apply()
	}
	s.names = nil
}

// dirs returns the distinct folders that a change affects.
func (c nameChange) dirs() (dirs []*Inode) {
	for _, set := range c.sets {
		if !slices.Contains(dirs, set.dir) {
			dirs = append(dirs, set.dir)
		}
	}
	return dirs
}

// renew replaces every inode with a new one that holds the surviving content, so that the kernel cannot use data that
// it cached before the power failure.
func (s *Store) renew() {
	old := s.sorted()
	s.inodes = map[uint64]*Inode{rootNumber: s.root}
	s.renewFolder(s.root, s.root.disk)
	for _, in := range old {
		if in != s.root && !in.removed {
			s.drop(in)
		}
	}
}

func (s *Store) renewFolder(dir *Inode, disk map[string]*Inode) {
	dir.now, dir.disk, dir.syncLost = map[string]*Inode{}, map[string]*Inode{}, false
	for _, name := range slices.Sorted(maps.Keys(disk)) {
		was := disk[name]
		was.removed = true
		in := &Inode{number: s.next, folder: was.folder, mode: was.mode, created: was.created, parent: dir, name: name,
			file: was.file, size: was.sizeOnDisk, sizeOnDisk: was.sizeOnDisk}
		s.next++
		s.inodes[in.number] = in
		dir.now[name], dir.disk[name] = in, in
		if was.folder {
			s.renewFolder(in, was.disk)
		}
	}
}
