// Package storage manages a cluster node's persistent data. Store holds the node's identity (node.json), and
// Store.OpenShard opens the stores of a shard: the Raft log, the stable store with Raft's term and vote, the snapshots,
// the archive, which is a copy of every applied log entry, and the cold files of offloaded events.
//
// After a failed write, the content of the disk is unknown. So the first write error stops all stores of the node.
package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/archive"
	"github.com/holdfast-db/holdfast/internal/store/coldstore"
	"github.com/holdfast-db/holdfast/internal/store/disk"
)

// Store manages everything that a node keeps on disk. It never holds a mutex during disk I/O, because that could hang
// tests: simulated disks sleep in virtual time, which stands still while any goroutine waits for a mutex.
type Store struct {
	disk          disk.Disk
	rootDir       disk.Dir // the node's data folder
	log           *slog.Logger
	archiveLimits archive.Limits
	failStop      *disk.FailStop
	space         *disk.SpaceMonitor

	saveToken chan struct{} // holds one token; UpdateIdentity takes it, in place of a mutex

	mu       sync.Mutex
	identity Identity // in-memory copy of node.json
}

// Config says which disk a Store uses, which node it belongs to, and what to do after a write error.
type Config struct {
	Disk          disk.Disk
	Name          string         // the node's name; it must match that in an existing node.json
	Shards        int            // the cluster's initial number of shards; it must match too
	HeadroomBytes uint64         // free bytes below which new holds are refused
	Archive       archive.Limits // zero value: the defaults
	Log           *slog.Logger
	// Fatal is called once, in its own goroutine, at the first write error. From then on every store returns that
	// error. The process should end, because it is unknown which data is on disk.
	Fatal func(error)
}

// Open reads or creates the node's identity file (node.json), and starts to monitor the free disk space. If Open fails,
// the caller must close the disk.
func Open(cfg Config) (*Store, error) {
	failStop := &disk.FailStop{Fatal: cfg.Fatal}
	rootDir, err := cfg.Disk.Dir("")
	if err != nil {
		return nil, fmt.Errorf("open the node's folder: %w", err)
	}
	rootDir = failStop.Guard(rootDir)
	id, err := loadIdentity(rootDir, cfg.Name, cfg.Shards)
	if err != nil {
		return nil, err
	}
	// Sync the folder, in case an earlier process created node.json and was killed before it could sync.
	if err := rootDir.Sync(); err != nil {
		return nil, fmt.Errorf("sync the node's folder: %w", err)
	}
	space, err := disk.MonitorSpace(cfg.Disk, cfg.HeadroomBytes, cfg.Log)
	if err != nil {
		return nil, err
	}
	s := &Store{
		disk:          cfg.Disk,
		rootDir:       rootDir,
		log:           cfg.Log,
		archiveLimits: cfg.Archive,
		failStop:      failStop,
		space:         space,
		identity:      id,
		saveToken:     make(chan struct{}, 1),
	}
	s.saveToken <- struct{}{}
	return s, nil
}

// Identity returns a copy of the node's identity as it was last saved to disk.
func (s *Store) Identity() Identity {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.identity.clone()
}

// UpdateIdentity applies change to the node's identity and writes the result to disk. The callback must not keep the
// pointer or call methods of s.
func (s *Store) UpdateIdentity(change func(*Identity)) error {
	<-s.saveToken
	defer func() { s.saveToken <- struct{}{} }()
	next := s.Identity()
	change(&next)
	if err := saveIdentity(s.rootDir, next); err != nil {
		return fmt.Errorf("save %s: %w", identityFile, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.identity = next
	return nil
}

// DiskLow reports whether free disk space is so low that new holds should be refused.
func (s *Store) DiskLow() bool { return s.space.IsLow() }

// FreeBytes returns the free space on the disk.
func (s *Store) FreeBytes() uint64 { return s.space.FreeBytes() }

// Failed returns the error that stopped the stores of this node, or nil.
func (s *Store) Failed() error { return s.failStop.Failed() }

// Close closes the disk. The stores of all shards must be closed first.
func (s *Store) Close() error {
	s.space.Close()
	return s.disk.Close()
}

// Shard holds the stores of one shard.
type Shard struct {
	Log       raft.LogStore    // includes a cache: do not wrap it in raft.LogCache
	Stable    raft.StableStore // Raft's current term and vote
	Snapshots raft.SnapshotStore
	Archive   *archive.Archive
	Cold      *coldstore.Store // the files of offloaded events

	log       *logStore      // Log without its cache
	raftStore disk.RaftStore // the storage engine behind Log and Stable
}

// ownerKey is the key under which a Raft store records the id of the node that owns it.
var ownerKey = []byte("Owner")

// OpenShard opens the stores of one shard, and creates them the first time.
func (s *Store) OpenShard(shard holdfast.ShardID) (*Shard, error) {
	raftStore, err := s.openRaftStore(shard)
	if err != nil {
		return nil, fmt.Errorf("store of shard %d: %w", shard, err)
	}
	out, err := s.openFiles(shard, raftStore)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("store of shard %d: %w", shard, err), raftStore.Close())
	}
	return out, nil
}

func (s *Store) openFiles(shard holdfast.ShardID, raftStore disk.RaftStore) (*Shard, error) {
	dir := func(name string) (disk.Dir, error) {
		d, err := s.disk.Dir(disk.ShardDir(shard) + "/" + name)
		return s.failStop.Guard(d), err
	}
	snapshotDir, err := dir("snapshots")
	if err != nil {
		return nil, err
	}
	snapshots, err := newSnapshotStore(snapshotDir, s.log)
	if err != nil {
		return nil, err
	}
	coldFiles, err := dir(coldstore.DirName)
	if err != nil {
		return nil, err
	}
	cold, err := coldstore.Open(coldFiles)
	if err != nil {
		return nil, err
	}
	archiveFiles, err := dir(archive.DirName)
	if err != nil {
		return nil, err
	}
	archive, err := archive.Open(archiveFiles, shard, s.Identity().Shards, s.archiveLimits)
	if err != nil {
		return nil, err
	}
	guarded := &logStore{inner: raftStore, failStop: s.failStop, shouldThrottle: func() bool { return false }}
	return &Shard{
		Log:       newLogCache(guarded),
		Stable:    &stableStore{inner: raftStore, log: guarded},
		Snapshots: snapshots,
		Archive:   archive,
		Cold:      cold,
		log:       guarded,
		raftStore: raftStore,
	}, nil
}

// openRaftStore opens a shard's Raft log and verifies that it belongs to this node. On first use it creates the log,
// records the owner in it, and then lists the shard in node.json. A crash between these steps can leave a log that
// node.json does not list, but only an empty one. An unlisted log with entries must therefore have been copied from
// elsewhere, and is refused.
func (s *Store) openRaftStore(shard holdfast.ShardID) (disk.RaftStore, error) {
	id := s.Identity()
	listed := slices.Contains(id.ShardsWithLog, shard)
	raftStore, err := s.disk.Raft(disk.ShardDir(shard), !listed)
	switch {
	case listed && errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf(
			"it is missing, although this node had one: restore it, or move the whole data folder away and start the node again, so that it joins as a new member: %w",
			err)
	case err != nil:
		return nil, err
	}
	if err := checkOwner(raftStore, fmt.Sprintf("%s/%d", id.ID, shard), listed); err != nil {
		return nil, errors.Join(err, raftStore.Close())
	}
	if !listed {
		err = s.UpdateIdentity(func(id *Identity) { id.ShardsWithLog = append(id.ShardsWithLog, shard) })
	}
	if err != nil {
		return nil, errors.Join(err, raftStore.Close())
	}
	return raftStore, nil
}

// checkOwner records the owning node's id in a new Raft store, or verifies that id in an existing one. listed is true
// if node.json says that the store already exists.
func checkOwner(raftStore disk.RaftStore, owner string, listed bool) error {
	got, err := raftStore.Get(ownerKey)
	if err != nil && !IsNotFound(err) {
		return err
	}
	last, err := raftStore.LastIndex()
	if err != nil {
		return err
	}
	switch {
	case string(got) == owner:
		return nil
	case len(got) > 0:
		return fmt.Errorf("it belongs to %s, not to %s", got, owner)
	case listed:
		return errors.New(
			"it is not the store that this node had: restore the original, or move the whole data folder away and start the node again, so that it joins as a new member")
	case last != 0:
		return fmt.Errorf("it has %d entries, but %s does not list it", last, identityFile)
	}
	return raftStore.Set(ownerKey, []byte(owner))
}

// Syncs returns the number of disk syncs for the log since it was opened. Failed changes are not counted.
func (s *Shard) Syncs() uint64 {
	return s.log.changeCount.Load() * uint64(s.raftStore.SyncsPerChange())
}

// Close closes the stores. Raft must have been shut down first.
func (s *Shard) Close() error { return errors.Join(s.Archive.Close(), s.raftStore.Close()) }

func (id Identity) clone() Identity {
	id.Founders = slices.Clone(id.Founders)
	id.ShardsWithLog = slices.Clone(id.ShardsWithLog)
	return id
}

// Disk returns the disk of the node.
func (s *Store) Disk() disk.Disk { return s.disk }

// FailStop returns the guard that stops the node at the first write error.
func (s *Store) FailStop() *disk.FailStop { return s.failStop }

// SetWatchdog installs w, which reports log appends that take too long. Call it before Raft starts. While
// shouldThrottle returns true, old entries are deleted slowly to leave the disk free for appends.
func (s *Shard) SetWatchdog(w AppendWatchdog, shouldThrottle func() bool) {
	s.log.watchdog.AppendWatchdog = w
	s.log.shouldThrottle = shouldThrottle
}

// LastAppend returns when the last completed write to the log started and ended. If a write in progress has already
// taken longer, it returns that write's start time and the current time instead.
func (s *Shard) LastAppend() Interval { return s.log.watchdog.latest() }
