package crashfs

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"syscall"
	"time"
)

// Options configure a Store. Dir is required.
type Options struct {
	Dir string // an empty folder on a real file system
	// WriteBack is the age at which changes become durable without a sync. Zero means never.
	WriteBack time.Duration
	// UnsyncedMax limits the unsynced bytes held in memory. Zero means 64 MiB.
	UnsyncedMax int64
	// LoseSyncs simulates lost syncs for matching paths ("a/b" for a file, "a/" for a folder, "/" for the root): such
	// syncs are acknowledged but skipped. A power failure loses all unsynced data of such a file.
	LoseSyncs *regexp.Regexp
}

const (
	unsyncedDefault = 64 << 20
	// inodesMax limits the number of files and folders, because each file holds a file descriptor open.
	inodesMax = 10_000
	// unsyncedNamesMax limits the number of unsynced directory operations. Reaching it makes all of them durable.
	unsyncedNamesMax = 10_000
	nameBytesMax     = 255
	// changeBytes is the memory overhead of one change, excluding its data.
	changeBytes = 128
)

// Store is the file system. It is safe for concurrent use; every error is a syscall.Errno.
type Store struct {
	options Options

	mu       sync.Mutex
	power    power
	nth      int       // changes left until the store freezes; 0 if no freeze is scheduled
	changed  sync.Cond // signalled when the power field changes
	next     uint64    // next inode number
	root     *Inode
	inodes   map[uint64]*Inode
	names    []nameChange // unsynced directory operations, oldest first
	unsynced int64        // bytes of unsynced changes in all files
	counts   Counts
}

// power is the simulated power state, which determines whether operations run, block or fail.
type power int

const (
	powered    power = iota
	frozen           // operations block
	poweredOff       // operations fail: there was a power failure, and the processes that use the store are ending
)

type Counts struct {
	Syncs      int `json:"syncs"`
	Forgotten  int `json:"forgotten"` // syncs that were acknowledged but skipped
	WrittenOut int `json:"written_out"`
	Cuts       int `json:"cuts"`
	// The fields below count the changes that were unsynced when the power failed.
	Writes     int `json:"writes"`      // sectors with unsynced writes
	WritesLost int `json:"writes_lost"` // sectors that lost at least one write
	Names      int `json:"names"`       // creations, removals and renamings
	NamesLost  int `json:"names_lost"`
}

// Inode is a file or a folder. It is valid until it is unreachable or the power fails.
type Inode struct {
	number  uint64
	folder  bool
	mode    uint32 // permissions
	created time.Time
	removed bool

	parent *Inode // nil for the root and for unlinked inodes
	name   string
	opens  int

	now, disk map[string]*Inode // folders only: the current entries and the durable ones

	file       *os.File // files only: the durable data
	size       int64
	sizeOnDisk int64
	changes    []change // unsynced writes and truncations, oldest first
	syncLost   bool     // a sync was acknowledged but skipped
}

// Stat describes an inode.
type Stat struct {
	Number  uint64
	Folder  bool
	Mode    uint32
	Size    int64
	Created time.Time
}

type Entry struct {
	Name string
	Stat
}

const rootNumber = 1

func New(o Options) (*Store, error) {
	o.UnsyncedMax = cmp.Or(o.UnsyncedMax, unsyncedDefault)
	if err := os.MkdirAll(filepath.Join(o.Dir, "inodes"), 0o700); err != nil {
		return nil, err
	}
	s := &Store{options: o, next: rootNumber + 1, inodes: map[uint64]*Inode{}}
	s.changed.L = &s.mu
	s.root = &Inode{number: rootNumber, folder: true, mode: 0o755, created: time.Now(), now: map[string]*Inode{}, disk: map[string]*Inode{}}
	s.inodes[rootNumber] = s.root
	return s, nil
}

// Root is the root folder. It stays valid after a power failure.
func (s *Store) Root() *Inode { return s.root }

// enter locks the store and checks that the inodes are valid. On error, the store is left unlocked.
func (s *Store) enter(inodes ...*Inode) error {
	s.mu.Lock()
	return s.admit(inodes...)
}

// enterChange is like enter, but also counts down to the freeze that FreezeAt scheduled. Operations that modify or sync
// data use it.
func (s *Store) enterChange(inodes ...*Inode) error {
	s.mu.Lock()
	if s.nth > 0 && s.power == powered {
		if s.nth--; s.nth == 0 {
			s.power = frozen
			s.changed.Broadcast()
		}
	}
	return s.admit(inodes...)
}

// admit checks whether an operation on the inodes may proceed, and blocks while the store is frozen. It returns an
// error if the simulated power has failed or an inode is no longer valid. The caller must hold s.mu; admit unlocks it
// on error.
func (s *Store) admit(inodes ...*Inode) error {
	if s.power != powered {
		for s.power == frozen {
			s.changed.Wait()
		}
		s.mu.Unlock()
		return syscall.EIO // the power failed before the operation was done
	}
	for _, in := range inodes {
		if in.removed {
			s.mu.Unlock()
			return syscall.ESTALE
		}
	}
	return nil
}

func (s *Store) Lookup(dir *Inode, name string) (*Inode, error) {
	if err := s.enter(dir); err != nil {
		return nil, err
	}
	defer s.mu.Unlock()
	if in := dir.now[name]; in != nil {
		return in, nil
	}
	return nil, syscall.ENOENT
}

// List returns the entries of a folder, sorted by name.
func (s *Store) List(dir *Inode) (all []Entry, err error) {
	if err := s.enter(dir); err != nil {
		return nil, err
	}
	defer s.mu.Unlock()
	for name, in := range dir.now {
		all = append(all, Entry{name, in.stat()})
	}
	slices.SortFunc(all, func(a, b Entry) int { return cmp.Compare(a.Name, b.Name) })
	return all, nil
}

func (s *Store) Stat(in *Inode) (Stat, error) {
	if err := s.enter(in); err != nil {
		return Stat{}, err
	}
	defer s.mu.Unlock()
	return in.stat(), nil
}

func (in *Inode) stat() Stat {
	return Stat{Number: in.number, Folder: in.folder, Mode: in.mode, Size: in.size, Created: in.created}
}

// SetMode sets an inode's permissions. The change is durable without a sync.
func (s *Store) SetMode(in *Inode, mode uint32) error {
	if err := s.enter(in); err != nil {
		return err
	}
	defer s.mu.Unlock()
	in.mode = mode & 0o7777
	return nil
}

// Open keeps an inode valid until Release has been called once for each Open.
func (s *Store) Open(in *Inode) error {
	if err := s.enter(in); err != nil {
		return err
	}
	defer s.mu.Unlock()
	in.opens++
	return nil
}

// Release undoes one Open. It also works while the simulated power is off.
func (s *Store) Release(in *Inode) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if in.opens--; in.opens == 0 && in.parent == nil && !in.removed {
		s.collect()
	}
}

// path returns an inode's path for matching against Options.LoseSyncs, or "" if it is unlinked.
func (s *Store) path(in *Inode) string {
	end := ""
	if in.folder {
		end = "/"
	}
	parts := ""
	for ; in != s.root; in = in.parent {
		if in == nil {
			return ""
		}
		parts = path.Join(in.name, parts)
	}
	return parts + end
}

func (s *Store) losesSyncs(in *Inode) bool {
	return s.options.LoseSyncs != nil && s.options.LoseSyncs.MatchString(s.path(in))
}

// add creates an inode without a name.
func (s *Store) add(folder bool, mode uint32) (*Inode, error) {
	if len(s.inodes) >= inodesMax {
		return nil, syscall.ENOSPC
	}
	in := &Inode{number: s.next, folder: folder, mode: mode & 0o7777, created: time.Now()}
	if folder {
		in.now, in.disk = map[string]*Inode{}, map[string]*Inode{}
	} else {
		f, err := os.OpenFile(filepath.Join(s.options.Dir, "inodes", fmt.Sprint(in.number)), os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600)
		if err != nil {
			return nil, syscall.EIO
		}
		in.file = f
	}
	s.next++
	s.inodes[in.number] = in
	return in, nil
}

// collect removes inodes that are not open and have no name, and that a power failure could not bring back.
func (s *Store) collect() {
	reached := map[*Inode]bool{}
	var reach func(in *Inode)
	reach = func(in *Inode) {
		if in == nil || reached[in] {
			return
		}
		reached[in] = true
		for _, at := range []map[string]*Inode{in.now, in.disk} {
			for _, child := range at {
				reach(child)
			}
		}
	}
	reach(s.root)
	for _, c := range s.names {
		for _, set := range c.sets {
			reach(set.in)
		}
	}
	for _, in := range s.inodes {
		if in.opens > 0 {
			reach(in)
		}
	}
	for _, in := range s.inodes {
		if !reached[in] {
			s.drop(in)
		}
	}
}

func (s *Store) drop(in *Inode) {
	in.removed = true
	delete(s.inodes, in.number)
	if in.file != nil {
		in.file.Close()
		os.Remove(in.file.Name()) // best effort: a leftover backing file is harmless
	}
	s.unsynced -= sizeOf(in.changes)
	in.changes = nil
}

// sorted returns all inodes in order of their numbers, so that the effect of a seed does not depend on map order.
func (s *Store) sorted() []*Inode {
	return slices.SortedFunc(maps.Values(s.inodes), func(a, b *Inode) int { return cmp.Compare(a.number, b.number) })
}

func (s *Store) Counts() Counts {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.counts
}

// Close makes everything durable and exports the files to the subfolder "tree" of Options.Dir.
func (s *Store) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.power = poweredOff
	s.changed.Broadcast()
	err := s.writeBack(time.Now())
	if err == nil {
		err = s.export(s.root, filepath.Join(s.options.Dir, "tree"))
	}
	for _, in := range s.sorted() {
		s.drop(in)
	}
	return err
}

func (s *Store) export(dir *Inode, to string) error {
	if err := os.Mkdir(to, 0o700); err != nil {
		return err
	}
	for name, in := range dir.disk {
		path, err := filepath.Join(to, name), error(nil)
		if in.folder {
			err = s.export(in, path)
		} else {
			err = os.Link(in.file.Name(), path)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
