// Package storage manages a cluster member's persistent data: its identity, and for each shard the Raft log, the votes,
// the snapshots and the archive. The first write error stops all stores of the member.
package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/node/archive"
	"github.com/holdfast-db/holdfast/node/disk"
)

// Store manages everything that a node keeps on disk. It never holds a mutex during disk I/O, because that could hang
// tests: simulated disks sleep in virtual time, which stands still while any goroutine waits for a mutex.
type Store struct {
	disk          disk.Disk
	rootDir       disk.Dir
	log           *slog.Logger
	archiveLimits archive.Limits
	failStop      *disk.FailStop
	space         *disk.SpaceMonitor

	saveToken chan struct{} // semaphore held while the identity is being saved

	mu       sync.Mutex
	identity Identity // in-memory copy of node.json
}

// Config configures a Store.
type Config struct {
	Disk          disk.Disk
	Name          string
	Shards        int
	HeadroomBytes uint64         // free bytes below which new holds are refused
	Archive       archive.Limits // zero value: the defaults
	Log           *slog.Logger
	// Fatal is called once, in its own goroutine, at the first write error. From then on every store returns that
	// error. The process should end, because it is unknown which data is on disk.
	Fatal func(error)
}

// Open reads or creates the identity and starts to monitor the free space. If Open fails, the caller must close the
// disk.
func Open(cfg Config) (*Store, error) {
	l := &disk.FailStop{Fatal: cfg.Fatal}
	top, err := cfg.Disk.Dir("")
	if err != nil {
		return nil, fmt.Errorf("open the node's folder: %w", err)
	}
	top = l.Guard(top)
	id, err := loadIdentity(top, cfg.Name, cfg.Shards)
	if err != nil {
		return nil, err
	}
	// Sync the folder, in case an earlier process created node.json and was killed before it could sync.
	if err := top.Sync(); err != nil {
		return nil, fmt.Errorf("sync the node's folder: %w", err)
	}
	h, err := disk.MonitorSpace(cfg.Disk, cfg.HeadroomBytes, cfg.Log)
	if err != nil {
		return nil, err
	}
	s := &Store{
		disk: cfg.Disk, rootDir: top, log: cfg.Log, archiveLimits: cfg.Archive, failStop: l, space: h, identity: id,
		saveToken: make(chan struct{}, 1),
	}
	s.saveToken <- struct{}{}
	return s, nil
}

// Identity returns a copy of the identity as last saved.
func (s *Store) Identity() Identity {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.identity.clone()
}

// UpdateIdentity applies change to the node's identity and writes the result to disk. The callback must not keep the pointer or
// call methods of s.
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

// DiskLow reports whether the free space is so small that new holds should be refused. Free returns the free bytes.
func (s *Store) DiskLow() bool     { return s.space.IsLow() }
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
	Log       raft.LogStore // includes a cache: do not wrap it in raft.LogCache
	Stable    raft.StableStore
	Snapshots raft.SnapshotStore
	Archive   *archive.Archive

	log       *logStore
	raftStore disk.RaftStore
}

// ownerKey is the key under which a Raft store records the id of the node that owns it.
var ownerKey = []byte("Owner")

// OpenShard opens the stores of one shard, and creates them the first time.
func (s *Store) OpenShard(shard holdfast.ShardID) (*Shard, error) {
	under, err := s.openRaftStore(shard)
	if err != nil {
		return nil, fmt.Errorf("store of shard %d: %w", shard, err)
	}
	out, err := s.openFiles(shard, under)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("store of shard %d: %w", shard, err), under.Close())
	}
	return out, nil
}

func (s *Store) openFiles(shard holdfast.ShardID, under disk.RaftStore) (*Shard, error) {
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
	archiveFiles, err := dir(archive.DirName)
	if err != nil {
		return nil, err
	}
	archive, err := archive.Open(archiveFiles, shard, s.Identity().Shards, s.archiveLimits)
	if err != nil {
		return nil, err
	}
	guarded := &logStore{inner: under, failStop: s.failStop, shouldThrottle: func() bool { return false }}
	return &Shard{
		Log: newLogCache(guarded), Stable: &stableStore{inner: under, log: guarded}, Snapshots: snapshots, Archive: archive,
		log: guarded, raftStore: under,
	}, nil
}

// openRaftStore opens a shard's Raft log and verifies that it belongs to this node. On first use it creates the log, records
// the owner in it, and then lists it in node.json. A crash can therefore leave an unlisted log, but only an empty one.
// An unlisted log with entries must have been copied from elsewhere.
func (s *Store) openRaftStore(shard holdfast.ShardID) (disk.RaftStore, error) {
	id := s.Identity()
	known := slices.Contains(id.ShardsWithLog, shard)
	under, err := s.disk.Raft(disk.ShardDir(shard), !known)
	switch {
	case known && errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("it is missing, although this node had one: restore it, or move the whole data folder away and start the node again, so that it joins as a new member: %w", err)
	case err != nil:
		return nil, err
	}
	if err := checkOwner(under, fmt.Sprintf("%s/%d", id.ID, shard), known); err != nil {
		return nil, errors.Join(err, under.Close())
	}
	if !known {
		err = s.UpdateIdentity(func(id *Identity) { id.ShardsWithLog = append(id.ShardsWithLog, shard) })
	}
	if err != nil {
		return nil, errors.Join(err, under.Close())
	}
	return under, nil
}

// checkOwner writes the owner into a new store, and verifies the owner of an existing one.
func checkOwner(under disk.RaftStore, owner string, known bool) error {
	got, err := under.Get(ownerKey)
	if err != nil && !IsNotFound(err) {
		return err
	}
	last, err := under.LastIndex()
	if err != nil {
		return err
	}
	switch {
	case string(got) == owner:
		return nil
	case len(got) > 0:
		return fmt.Errorf("it belongs to %s, not to %s", got, owner)
	case known:
		return errors.New("it is not the store that this node had: restore the original, or move the whole data folder away and start the node again, so that it joins as a new member")
	case last != 0:
		return fmt.Errorf("it has %d entries, but %s does not list it", last, identityFile)
	}
	return under.Set(ownerKey, []byte(owner))
}

// Syncs returns the number of disk syncs for the log since it was opened. Failed changes are not counted.
func (s *Shard) Syncs() uint64 {
	return s.log.changeCount.Load() * uint64(s.raftStore.SyncsPerChange())
}

// Close closes the stores. Raft must have been shut down first.
func (s *Shard) Close() error { return errors.Join(s.Archive.Close(), s.raftStore.Close()) }

func (id Identity) clone() Identity {
	id.Founders, id.ShardsWithLog = slices.Clone(id.Founders), slices.Clone(id.ShardsWithLog)
	return id
}

// Disk returns the disk of the node.
func (s *Store) Disk() disk.Disk { return s.disk }

// FailStop returns the guard that stops the node at the first write error.
func (s *Store) FailStop() *disk.FailStop { return s.failStop }

// SetWatchdog installs a watchdog for log appends, and must be called before Raft starts. While the throttled callback
// returns true, old entries are deleted slowly to leave the disk free for appends.
func (s *Shard) SetWatchdog(w AppendWatchdog, throttled func() bool) {
	s.log.watchdog.AppendWatchdog, s.log.shouldThrottle = w, throttled
}

// LastAppend returns when the last append to the log began and ended. If a running append has already taken longer, it
// returns that one.
func (s *Shard) LastAppend() Interval { return s.log.watchdog.latest() }
