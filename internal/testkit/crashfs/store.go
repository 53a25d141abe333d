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
	// WriteBack is how long it takes for an unsynced change to become durable on its own. Zero means never.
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
	// changeBytes is the memory that one unsynced change takes, excluding its data.
	changeBytes = 128
)

// Store is a simulated file system that can lose unsynced changes in a power failure. It is safe for concurrent use;
// every error is a syscall.Errno.
type Store struct {
	options Options

	mu              sync.Mutex
	power           power
	freezeCountdown int       // changes left until the store freezes; 0 if no freeze is scheduled
	powerChanged    sync.Cond // signalled when the power field changes
	nextNumber      uint64
	root            *Inode
	inodes          map[uint64]*Inode
	nameChanges     []nameChange // unsynced directory operations, oldest first
	unsyncedBytes   int64        // bytes of unsynced changes in all files
	counts          Counts
}

// The power type is the state of the simulated power supply. It determines whether operations run, block or fail.
type power int

const (
	powered    power = iota
	frozen           // operations block
	poweredOff       // operations fail: there was a power failure, and the processes that use the store are ending
)

// Counts are the statistics of a Store.
type Counts struct {
	Syncs       int `json:"syncs"`
	SyncsLost   int `json:"forgotten"`   // syncs that were acknowledged but skipped
	WrittenBack int `json:"written_out"` // changes that became durable without a sync
	Cuts        int `json:"cuts"`        // power failures
	// The fields below count the changes that were unsynced when the power failed.
	Writes     int `json:"writes"`      // sectors with unsynced writes
	WritesLost int `json:"writes_lost"` // sectors that lost at least one write
	Names      int `json:"names"`       // creations, removals and renamings
	NamesLost  int `json:"names_lost"`
}

// Inode is a file or a folder. It stays valid until it becomes unreachable, or until a simulated power failure.
type Inode struct {
	number   uint64
	isFolder bool
	mode     uint32 // permissions
	created  time.Time
	removed  bool // the inode is no longer valid

	parent *Inode // nil for the root and for unlinked inodes
	name   string
	opens  int

	entries, durableEntries map[string]*Inode // folders only: the current entries and the durable ones

	file       *os.File // files only: the durable data
	size       int64
	sizeOnDisk int64
	changes    []change // unsynced writes and truncations, oldest first
	syncLost   bool     // a sync was acknowledged but skipped
}

// Stat holds the metadata of a file or folder.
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
	s := &Store{options: o, nextNumber: rootNumber + 1, inodes: map[uint64]*Inode{}}
	s.powerChanged.L = &s.mu
	s.root = &Inode{
		number:         rootNumber,
		isFolder:       true,
		mode:           0o755,
		created:        time.Now(),
		entries:        map[string]*Inode{},
		durableEntries: map[string]*Inode{},
	}
	s.inodes[rootNumber] = s.root
	return s, nil
}

// Root is the root folder. It stays valid after a power failure.
func (s *Store) Root() *Inode { return s.root }

// lock locks the store and checks that the inodes are valid. On error, the store is left unlocked.
func (s *Store) lock(inodes ...*Inode) error {
	s.mu.Lock()
	return s.checkUsable(inodes...)
}

// lockForChange locks the store for an operation that modifies or syncs data. It counts these operations, and freezes
// the store (all operations block) when the count given to FreezeAt is reached.
func (s *Store) lockForChange(inodes ...*Inode) error {
	s.mu.Lock()
	if s.freezeCountdown > 0 && s.power == powered {
		s.freezeCountdown--
		if s.freezeCountdown == 0 {
			s.power = frozen
			s.powerChanged.Broadcast()
		}
	}
	return s.checkUsable(inodes...)
}

// checkUsable checks whether an operation on the inodes may proceed, and blocks while the store is frozen. It returns
// an error if the simulated power has failed or an inode is no longer valid. The caller must hold s.mu; checkUsable
// unlocks it on error.
func (s *Store) checkUsable(inodes ...*Inode) error {
	if s.power != powered {
		for s.power == frozen {
			s.powerChanged.Wait()
		}
		s.mu.Unlock()
		return syscall.EIO // the power failed before the operation was done
	}
	for _, inode := range inodes {
		if inode.removed {
			s.mu.Unlock()
			return syscall.ESTALE
		}
	}
	return nil
}

func (s *Store) Lookup(dir *Inode, name string) (*Inode, error) {
	if err := s.lock(dir); err != nil {
		return nil, err
	}
	defer s.mu.Unlock()
	if inode := dir.entries[name]; inode != nil {
		return inode, nil
	}
	return nil, syscall.ENOENT
}

// List returns the entries of a folder, sorted by name.
func (s *Store) List(dir *Inode) (all []Entry, err error) {
	if err := s.lock(dir); err != nil {
		return nil, err
	}
	defer s.mu.Unlock()
	for name, inode := range dir.entries {
		all = append(all, Entry{name, inode.stat()})
	}
	slices.SortFunc(all, func(a, b Entry) int { return cmp.Compare(a.Name, b.Name) })
	return all, nil
}

func (s *Store) Stat(inode *Inode) (Stat, error) {
	if err := s.lock(inode); err != nil {
		return Stat{}, err
	}
	defer s.mu.Unlock()
	return inode.stat(), nil
}

func (inode *Inode) stat() Stat {
	return Stat{
		Number:  inode.number,
		Folder:  inode.isFolder,
		Mode:    inode.mode,
		Size:    inode.size,
		Created: inode.created,
	}
}

// SetMode sets an inode's permissions. The change is durable without a sync.
func (s *Store) SetMode(inode *Inode, mode uint32) error {
	if err := s.lock(inode); err != nil {
		return err
	}
	defer s.mu.Unlock()
	inode.mode = mode & 0o7777
	return nil
}

// Open keeps an inode valid until Release has been called once for each Open.
func (s *Store) Open(inode *Inode) error {
	if err := s.lock(inode); err != nil {
		return err
	}
	defer s.mu.Unlock()
	inode.opens++
	return nil
}

// Release undoes one Open. It also works while the simulated power is off.
func (s *Store) Release(inode *Inode) {
	s.mu.Lock()
	defer s.mu.Unlock()
	inode.opens--
	if inode.opens == 0 && inode.parent == nil && !inode.removed {
		s.collectGarbage()
	}
}

// path returns the path of an inode, or "" if it is unlinked.
func (s *Store) path(inode *Inode) string {
	end := ""
	if inode.isFolder {
		end = "/"
	}
	parts := ""
	for ; inode != s.root; inode = inode.parent {
		if inode == nil {
			return ""
		}
		parts = path.Join(inode.name, parts)
	}
	return parts + end
}

func (s *Store) losesSyncs(inode *Inode) bool {
	return s.options.LoseSyncs != nil && s.options.LoseSyncs.MatchString(s.path(inode))
}

// newInode creates an inode without a name.
func (s *Store) newInode(folder bool, mode uint32) (*Inode, error) {
	if len(s.inodes) >= inodesMax {
		return nil, syscall.ENOSPC
	}
	inode := &Inode{number: s.nextNumber, isFolder: folder, mode: mode & 0o7777, created: time.Now()}
	if folder {
		inode.entries = map[string]*Inode{}
		inode.durableEntries = map[string]*Inode{}
	} else {
		f, err := os.OpenFile(filepath.Join(s.options.Dir, "inodes", fmt.Sprint(inode.number)),
			os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600)
		if err != nil {
			return nil, syscall.EIO
		}
		inode.file = f
	}
	s.nextNumber++
	s.inodes[inode.number] = inode
	return inode, nil
}

// collectGarbage removes inodes that are not open and have no name, and that a power failure could not bring back.
func (s *Store) collectGarbage() {
	reached := map[*Inode]bool{}
	var reach func(inode *Inode)
	reach = func(inode *Inode) {
		if inode == nil || reached[inode] {
			return
		}
		reached[inode] = true
		for _, at := range []map[string]*Inode{inode.entries, inode.durableEntries} {
			for _, child := range at {
				reach(child)
			}
		}
	}
	reach(s.root)
	for _, c := range s.nameChanges {
		for _, b := range c.bindings {
			reach(b.inode)
		}
	}
	for _, inode := range s.inodes {
		if inode.opens > 0 {
			reach(inode)
		}
	}
	for _, inode := range s.inodes {
		if !reached[inode] {
			s.drop(inode)
		}
	}
}

func (s *Store) drop(inode *Inode) {
	inode.removed = true
	delete(s.inodes, inode.number)
	if inode.file != nil {
		inode.file.Close()
		os.Remove(inode.file.Name()) // best effort: a leftover backing file is harmless
	}
	s.unsyncedBytes -= sizeOf(inode.changes)
	inode.changes = nil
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
	s.powerChanged.Broadcast()
	err := s.writeBack(time.Now())
	if err == nil {
		err = s.export(s.root, filepath.Join(s.options.Dir, "tree"))
	}
	for _, inode := range s.sorted() {
		s.drop(inode)
	}
	return err
}

func (s *Store) export(dir *Inode, to string) error {
	if err := os.Mkdir(to, 0o700); err != nil {
		return err
	}
	for name, inode := range dir.durableEntries {
		path := filepath.Join(to, name)
		err := error(nil)
		if inode.isFolder {
			err = s.export(inode, path)
		} else {
			err = os.Link(inode.file.Name(), path)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
