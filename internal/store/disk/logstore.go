package disk

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/internal/store/disk/wal"
)

// LogStore selects the storage engine for a folder's Raft logs. A log written by the other engine is converted when it
// is opened.
type LogStore string

// The available storage engines. Both keep Raft's votes in a bbolt file, but each gives the file a different name
// (votesFile or raftFile). The name thus shows which engine has the log, and renaming the file completes a conversion
// atomically.
const (
	WAL  LogStore = "wal"  // raft-wal: one sync for each append
	Bolt LogStore = "bolt" // raft-boltdb: two syncs for each append
)

const (
	raftFile  = "raft.db"  // used by the Bolt store for both the log and the votes
	votesFile = "votes.db" // used by the WAL store for the votes; its log is in walDir
	walDir    = "wal"
)

func (d *folder) Raft(name string, create bool) (RaftStore, error) {
	dir := filepath.Join(d.path, filepath.FromSlash(name))
	current := WAL
	file := votesFile
	if _, err := os.Stat(filepath.Join(dir, votesFile)); errors.Is(err, fs.ErrNotExist) {
		current = Bolt
		file = raftFile
	}
	bolt, err := openBolt(filepath.Join(dir, file), create)
	if err != nil {
		return nil, err
	}
	store, err := openLog(dir, bolt, current, d.logStore)
	if err != nil {
		return nil, errors.Join(err, bolt.Close())
	}
	return store, nil
}

// openLog opens the Raft log with the wanted storage engine, converting it if needed. It deletes any data left over
// from the other engine.
func openLog(dir string, bolt boltStore, current, want LogStore) (RaftStore, error) {
	segments := filepath.Join(dir, walDir)
	if current == Bolt {
		if err := os.RemoveAll(segments); err != nil || want == Bolt {
			return bolt, err
		}
		if err := wal.Reset(bolt); err != nil {
			return nil, err
		}
	} else if _, err := os.Stat(segments); err != nil {
		return nil, err
	}
	if err := makeDir(segments); err != nil {
		return nil, err
	}
	log, err := wal.Open(segments, bolt)
	if err != nil {
		return nil, err
	}
	if current == Bolt {
		err = convert(dir, bolt, log, raftFile, votesFile)
	}
	if err == nil {
		err = clearLog(bolt)
	}
	if err == nil && want == WAL {
		return walStore{log, bolt, bolt}, nil
	}
	if err == nil {
		err = convert(dir, log, bolt, votesFile, raftFile)
	}
	if err := errors.Join(err, log.Close()); err != nil {
		return nil, err
	}
	return bolt, os.RemoveAll(segments)
}

// convert switches a Raft log to the other storage engine. It copies the entries into the new store, which must be
// empty. It then renames the bbolt file, whose name records which engine is in use. If the log has a gap, the entries
// before the gap are not copied, because a snapshot covers them.
func convert(dir string, from, to raft.LogStore, oldName, newName string) error {
	last, err := from.LastIndex()
	if err != nil {
		return err
	}
	var entries []*raft.Log
	for index := last; index > 0; index-- {
		entry := new(raft.Log)
		if err := from.GetLog(index, entry); errors.Is(err, raft.ErrLogNotFound) {
			break
		} else if err != nil {
			return err
		}
		entries = append(entries, entry)
	}
	slices.Reverse(entries)
	for batch := range slices.Chunk(entries, 256) {
		if err := to.StoreLogs(batch); err != nil {
			return err
		}
	}
	if err := OSDir(dir).Rename(oldName, newName); err != nil {
		return err
	}
	return OSDir(dir).Sync()
}

func clearLog(log raft.LogStore) error {
	last, err := log.LastIndex()
	if err != nil || last == 0 {
		return err
	}
	return log.DeleteRange(0, last)
}

// walStore keeps the Raft log in the raft-wal library, and Raft's term and vote in raft-boltdb.
type walStore struct {
	*wal.Log
	raft.StableStore
	bolt boltStore
}

func (walStore) SyncsPerChange() int { return 1 }

// DeletesAtOnce is a marker method. It tells package storage that DeleteRange is fast for any number of entries.
func (walStore) DeletesAtOnce() {}

func (s walStore) Close() error { return errors.Join(s.Log.Close(), s.bolt.Close()) }
