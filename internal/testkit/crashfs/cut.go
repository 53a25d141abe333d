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
		s.powerChanged.Broadcast()
	}
}

// FreezeAt blocks all operations on the store (see Freeze) just before its nth change from now, or after the timeout. A
// change is a write, a truncation, a sync or a directory operation. FreezeAt returns when the store is frozen.
func (s *Store) FreezeAt(nth int, timeout time.Duration) {
	timer := time.AfterFunc(timeout, s.Freeze)
	defer timer.Stop()
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.freezeCountdown = nth; s.power == powered; {
		s.powerChanged.Wait()
	}
	s.freezeCountdown = 0
}

// Resume restores the simulated power, so that operations succeed again.
func (s *Store) Resume() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.power = powered
	s.powerChanged.Broadcast()
}

// FailOperations makes all blocked operations fail. New ones fail too, until Resume is called. Unlike Cut, it discards
// no data. It is used to kill a process without simulating a power failure.
func (s *Store) FailOperations() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.power = poweredOff
	s.powerChanged.Broadcast()
}

// Cut simulates a power failure: it uses seed to choose which unsynced changes survive, and discards the rest. Blocked
// operations fail, and so do all others until Resume. All inodes except the root become invalid.
func (s *Store) Cut(seed uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.power = poweredOff
	s.powerChanged.Broadcast()
	s.counts.Cuts++
	r := rand.New(rand.NewPCG(seed, 0x10557))
	sectorBytes := int64(512)
	if r.IntN(2) == 0 {
		sectorBytes = 4096
	}
	var failed error
	for _, inode := range s.sorted() {
		if err := s.crashFile(inode, sectorBytes, r); err != nil {
			failed = syscall.EIO
		}
	}
	s.crashNames(r)
	s.renewInodes()
	return failed
}

// The possible outcomes of a power failure for the unsynced changes of one file.
const (
	nothingKept = iota
	allKept
	prefixKept // a prefix of the changes survives, the last one only partly
	randomKept // each sector survives as it was at a random point in time
	outcomeCount
)

// crashFile randomly decides which unsynced changes of a file survive the power failure.
func (s *Store) crashFile(inode *Inode, sectorBytes int64, r *rand.Rand) error {
	n := len(inode.changes)
	if n == 0 {
		return nil
	}
	outcome := r.IntN(outcomeCount)
	first := r.IntN(n)
	if inode.syncLost {
		outcome = nothingKept
	}
	// drawSurvivors randomly picks how many of the unsynced changes survive the power failure. It is called once for
	// the size of the file and once for each sector.
	drawSurvivors := func() int {
		switch outcome {
		case nothingKept:
			return 0
		case allKept:
			return n
		case prefixKept:
			return first + r.IntN(2)
		default:
			return r.IntN(n + 1)
		}
	}
	sectors := map[int64]int{}
	truncationsUntil := drawSurvivors()
	end := int64(math.MaxInt64)
	for i, c := range inode.changes {
		if c.data == nil {
			if i >= truncationsUntil {
				end = min(end, c.offset)
			} else if err := inode.apply(c); err != nil {
				return err
			}
			continue
		}
		for at := c.offset; at < c.offset+int64(len(c.data)); {
			number := at / sectorBytes
			next := min((number+1)*sectorBytes, c.offset+int64(len(c.data)))
			until, drawn := sectors[number]
			if !drawn {
				until = drawSurvivors()
				sectors[number] = until
			}
			s.counts.Writes++
			if i >= until || at >= end {
				s.counts.WritesLost++
			} else if err := inode.apply(change{offset: at, data: c.data[at-c.offset : min(next, end)-c.offset]}); err != nil {
				return err
			}
			at = next
		}
	}
	s.dropChanges(inode, n)
	return nil
}

// crashNames randomly decides which unsynced directory operations survive the power failure. In each folder, the
// operations up to a random point survive. A move between two folders survives in both or in neither.
func (s *Store) crashNames(r *rand.Rand) {
	total := map[*Inode]int{}
	kept := map[*Inode]int{}
	survivors := map[*Inode]int{}
	for _, c := range s.nameChanges {
		for _, dir := range c.dirs() {
			total[dir]++
		}
	}
	for _, c := range s.nameChanges {
		dirs := c.dirs()
		for _, dir := range dirs {
			if _, drawn := survivors[dir]; !drawn {
				survivors[dir] = r.IntN(total[dir] + 1)
			}
			if dir.syncLost {
				survivors[dir] = 0
			}
		}
		s.counts.Names++
		if slices.ContainsFunc(dirs, func(dir *Inode) bool { return kept[dir] >= survivors[dir] }) {
			s.counts.NamesLost++
			for _, dir := range dirs {
				survivors[dir] = kept[dir]
			}
			continue
		}
		for _, dir := range dirs {
			kept[dir]++
		}
		c.apply()
	}
	s.nameChanges = nil
}

// dirs returns the distinct folders that a change affects.
func (c nameChange) dirs() (dirs []*Inode) {
	for _, b := range c.bindings {
		if !slices.Contains(dirs, b.dir) {
			dirs = append(dirs, b.dir)
		}
	}
	return dirs
}

// renewInodes replaces every inode with a new one that holds the surviving content, so that the kernel cannot use data
// that it cached before the power failure.
func (s *Store) renewInodes() {
	old := s.sorted()
	s.inodes = map[uint64]*Inode{rootNumber: s.root}
	s.renewFolder(s.root, s.root.durableEntries)
	for _, inode := range old {
		if inode != s.root && !inode.removed {
			s.drop(inode)
		}
	}
}

func (s *Store) renewFolder(dir *Inode, disk map[string]*Inode) {
	dir.entries = map[string]*Inode{}
	dir.durableEntries = map[string]*Inode{}
	dir.syncLost = false
	for _, name := range slices.Sorted(maps.Keys(disk)) {
		was := disk[name]
		was.removed = true
		inode := &Inode{
			number:     s.nextNumber,
			isFolder:   was.isFolder,
			mode:       was.mode,
			created:    was.created,
			parent:     dir,
			name:       name,
			file:       was.file,
			size:       was.sizeOnDisk,
			sizeOnDisk: was.sizeOnDisk,
		}
		s.nextNumber++
		s.inodes[inode.number] = inode
		dir.entries[name] = inode
		dir.durableEntries[name] = inode
		if was.isFolder {
			s.renewFolder(inode, was.durableEntries)
		}
	}
}
