package disk_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/internal/store/disk"
	"github.com/holdfast-db/holdfast/internal/store/disk/disktest"
)

// withLog opens a log in the given store, calls use, and closes it.
func withLog(t *testing.T, dir string, store disk.LogStore, use func(disk.RaftStore)) error {
	t.Helper()
	d, err := disk.OpenFolderWith(dir, store)
	disktest.Must(t, err)
	defer d.Close()
	log, err := d.Raft("shard-1", true)
	if err != nil {
		return err
	}
	use(log)
	return log.Close()
}

func appendEntries(t *testing.T, log raft.LogStore, first, last uint64) {
	t.Helper()
	for i := first; i <= last; i++ {
		disktest.Must(t, log.StoreLog(&raft.Log{Index: i, Term: 1, Data: []byte{byte(i)}}))
	}
}

func wantEntries(t *testing.T, log raft.LogStore, first, last uint64) {
	t.Helper()
	for i := first - 1; i <= last+1; i++ {
		var e raft.Log
		err := log.GetLog(i, &e)
		if want := i >= first && i <= last; want != (err == nil) || want && !bytes.Equal(e.Data, []byte{byte(i)}) {
			t.Errorf("entry %d of %d to %d: %v, %v, want [%d] inside the range and an error outside",
				i, first, last, e.Data, err, byte(i))
		}
	}
}

// The log and the Raft votes must survive conversions between the two log stores, Bolt and WAL. Each round also
// truncates both ends of the log, and leaves a gap in it as installing a snapshot does.
func TestLogAndVotesSurviveChangesOfTheStore(t *testing.T) {
	dir := t.TempDir()
	for i, store := range []disk.LogStore{disk.Bolt, disk.WAL, disk.WAL, disk.Bolt, disk.WAL} {
		at := uint64(20 * i)
		disktest.Must(t, withLog(t, dir, store, func(log disk.RaftStore) {
			if term, _ := log.GetUint64([]byte("CurrentTerm")); term != at {
				t.Errorf("round %d has term %d, want %v", i, term, at)
			} else if i > 0 {
				wantEntries(t, log, at+2, at+7)
			}
			at += 20
			disktest.Must(t, log.SetUint64([]byte("CurrentTerm"), at))
			appendEntries(t, log, at, at+9)
			disktest.Must(t, log.DeleteRange(0, at+1))
			wantEntries(t, log, at+2, at+9)
			disktest.Must(t, log.DeleteRange(at+8, at+9))
		}))
	}
}

// Opening a log that has lost acknowledged entries must fail. Otherwise this voter could help elect a leader that lacks
// them.
func TestLostEntriesAreNoticed(t *testing.T) {
	for name, damage := range map[string]func(string) error{
		"truncated": func(path string) error { return os.Truncate(path, 200) },
		"deleted":   os.Remove,
		"no folder": func(path string) error { return os.RemoveAll(filepath.Dir(path)) },
	} {
		dir := t.TempDir()
		disktest.Must(t, withLog(t, dir, disk.WAL, func(log disk.RaftStore) { appendEntries(t, log, 1, 20) }))
		files, _ := filepath.Glob(filepath.Join(dir, "shard-1", "wal", "*.wal"))
		disktest.Must(t, damage(files[0]))
		for range 2 {
			if withLog(t, dir, disk.WAL, func(disk.RaftStore) {}) == nil {
				t.Errorf("%s: the log was opened", name)
			}
		}
	}
}

// The log is stored in segment files. It must accept appends after a crash that happens when one file is full and the
// next is not registered yet.
func TestLogContinuesAfterAFullSegment(t *testing.T) {
	dir := t.TempDir()
	key := []byte("Segments")
	disktest.Must(t, withLog(t, dir, disk.WAL, func(log disk.RaftStore) {
		before, err := log.Get(key)
		disktest.Must(t, err)
		disktest.Must(t, log.StoreLog(&raft.Log{Index: 1, Data: make([]byte, 16<<20)}))
		// DeleteRange(0, 0) deletes nothing, but waits until raft-wal has started a new segment file. Then simulate the
		// crash by restoring the old segment list and removing the new file.
		disktest.Must(t, log.DeleteRange(0, 0))
		disktest.Must(t, log.Set(key, before))
		disktest.Must(t, os.Remove(filepath.Join(dir, "shard-1", "wal", "00000000000000000002-0000000000000001.wal")))
	}))
	disktest.Must(t, withLog(t, dir, disk.WAL, func(log disk.RaftStore) {
		appendEntries(t, log, 2, 5)
		disktest.Must(t, log.GetLog(1, new(raft.Log)))
	}))
}
