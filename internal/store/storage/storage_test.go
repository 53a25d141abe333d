package storage_test

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/disk"
	"github.com/holdfast-db/holdfast/internal/store/disk/disktest"
	"github.com/holdfast-db/holdfast/internal/store/storage"
)

var (
	must     = disktest.Must
	closeAll = disktest.CloseAll
)
var (
	entry   = disktest.Entry
	entries = disktest.Entries
)

// open opens the storage of a node. The test fails if a write to the disk fails.
func open(t testing.TB, c disktest.Computer, name string) *storage.Store {
	t.Helper()
	s, err := tryOpen(t, c, name)
	must(t, err)
	return s
}

func tryOpen(t testing.TB, c disktest.Computer, name string) (*storage.Store, error) {
	disk := c.Mount(t)
	s, err := storage.Open(storage.Config{
		Disk: disk, Name: name, Shards: 2, HeadroomBytes: 1 << 20, Log: slog.New(slog.DiscardHandler),
		Fatal: func(err error) { t.Errorf("the node would have stopped: %v", err) },
	})
	if err != nil {
		must(t, disk.Close())
	}
	return s, err
}

func openShard(t testing.TB, s *storage.Store, shard holdfast.ShardID) *storage.Shard {
	t.Helper()
	out, err := s.OpenShard(shard)
	must(t, err)
	return out
}

func TestIdentitySurvivesRestart(t *testing.T) {
	disktest.Each(t, func(t *testing.T, c disktest.Computer) {
		s := open(t, c, "n1")
		first := s.Identity()
		if !strings.HasPrefix(first.ID, "n1-") || len(first.ID) != len("n1-00000000") {
			t.Fatalf("id %q; want first.ID to begin with %q, len(first.ID) = %v", first.ID, "n1-", len("n1-00000000"))
		}
		must(t, s.UpdateIdentity(func(id *storage.Identity) {
			id.Cluster = "hf-1"
			id.Founders = []storage.Member{{ID: first.ID, Address: "n1:1"}}
		}))
		saved := s.Identity()
		closeAll(t, s)

		s = open(t, c, "n1")
		if got := s.Identity(); fmt.Sprint(got) != fmt.Sprint(saved) {
			t.Errorf("it was %v and is %v", saved, got)
		}
		closeAll(t, s)
		if _, err := tryOpen(t, c, "n2"); !errors.Is(err, holdfast.Invalid) {
			t.Errorf("another name on the same data: %v, want %v", err, holdfast.Invalid)
		}
	})
}

func TestEmptyDiskCreatesNewIdentity(t *testing.T) {
	disktest.Each(t, func(t *testing.T, c disktest.Computer) {
		s := open(t, c, "n1")
		first := s.Identity().ID
		closeAll(t, s)
		c.Remove(t, "node.json")
		s = open(t, c, "n1")
		if s.Identity().ID == first {
			t.Error("the node has the ID of its predecessor")
		}
		closeAll(t, s)
	})
}

// A node that has lost its Raft log must not vote as if it still had the entries. Opening the storage must therefore
// fail, no matter how the log was lost.
func TestReplacedStoreIsRefused(t *testing.T) {
	for name, lose := range map[string]func(t *testing.T, c disktest.Computer){
		"its log is removed": func(t *testing.T, c disktest.Computer) { c.Remove(t, "shard-1") },
		"its identity is removed, so that it considers itself new": func(t *testing.T, c disktest.Computer) {
			c.Remove(t, "node.json")
		},
		"its log is replaced by an empty one": func(t *testing.T, c disktest.Computer) {
			c.Remove(t, "shard-1")
			disk := c.Mount(t)
			log, err := disk.Raft("shard-1", true)
			must(t, err)
			closeAll(t, log, disk)
		},
	} {
		t.Run(name, func(t *testing.T) {
			disktest.Each(t, func(t *testing.T, c disktest.Computer) {
				s := open(t, c, "n1")
				one := openShard(t, s, 1)
				must(t, one.Log.StoreLogs(entries(1, 3)))
				closeAll(t, one, s)
				lose(t, c)
				s = open(t, c, "n1")
				if _, err := s.OpenShard(1); err == nil {
					t.Error("the store was opened")
				}
				closeAll(t, s)
			})
		})
	}
}

func TestInterruptedFirstStartContinues(t *testing.T) {
	disktest.Each(t, func(t *testing.T, c disktest.Computer) {
		s := open(t, c, "n1")
		closeAll(t, s)
		// Create the shard's store without listing it in node.json, as a crash between these two steps would.
		disk := c.Mount(t)
		log, err := disk.Raft("shard-1", true)
		must(t, err)
		closeAll(t, log, disk)
		s = open(t, c, "n1")
		closeAll(t, openShard(t, s, 1), s)
	})
}

func TestTheLogComesBack(t *testing.T) {
	disktest.Each(t, func(t *testing.T, c disktest.Computer) {
		s := open(t, c, "n1")
		one := openShard(t, s, 1)
		must(t, one.Log.StoreLogs(entries(1, 300)))
		must(t, one.Log.DeleteRange(1, 200))
		must(t, one.Log.DeleteRange(291, 300))
		check := func(s *storage.Shard) {
			t.Helper()
			first, err := s.Log.FirstIndex()
			must(t, err)
			last, err := s.Log.LastIndex()
			must(t, err)
			if first != 201 || last != 290 {
				t.Errorf("the log has %d to %d, want 201 to 290", first, last)
			}
			var e raft.Log
			for i := first; i <= last; i++ {
				must(t, s.Log.GetLog(i, &e))
				if e.Index != i || string(e.Data) != string(entry(i, 1).Data) {
					t.Fatalf("entry %d is %v", i, e)
				}
			}
			if err := s.Log.GetLog(last+1, &e); !errors.Is(err, raft.ErrLogNotFound) {
				t.Errorf("an entry that was removed: %v, want %v", err, raft.ErrLogNotFound)
			}
		}
		check(one)
		closeAll(t, one, s)
		s = open(t, c, "n1")
		one = openShard(t, s, 1)
		check(one)
		closeAll(t, one, s)
	})
}

// Each change to the Raft log must be counted as two disk syncs with the bbolt store, and as one with the other stores.
func TestSyncsAreCounted(t *testing.T) {
	disktest.Each(t, func(t *testing.T, c disktest.Computer) {
		perChange := uint64(1)
		if strings.HasSuffix(t.Name(), "bolt") {
			perChange = 2
		}
		s := open(t, c, "n1")
		one := openShard(t, s, 1)
		before := one.Syncs()
		must(t, one.Log.StoreLogs(entries(1, 300)))
		must(t, one.Stable.SetUint64([]byte("CurrentTerm"), 7))
		if got := one.Syncs() - before; got != 2*perChange {
			t.Errorf("%d syncs, want %d", got, 2*perChange)
		}
		closeAll(t, one, s)
	})
}

func TestFolderIsLocked(t *testing.T) {
	dir := t.TempDir()
	first, err := disk.OpenFolder(dir)
	must(t, err)
	if second, err := disk.OpenFolder(dir); err == nil {
		second.Close()
		t.Error("two processes opened the same store")
	}
	closeAll(t, first)
	again, err := disk.OpenFolder(dir)
	must(t, err)
	closeAll(t, again)
}

func TestDamagedLogFileIsNamed(t *testing.T) {
	dir := t.TempDir()
	c := disktest.Computer{Mount: func(t testing.TB) disk.Disk {
		disk, err := disk.OpenFolder(dir)
		must(t, err)
		return disk
	}}
	s := open(t, c, "n1")
	one := openShard(t, s, 1)
	must(t, one.Log.StoreLogs(entries(1, 2000)))
	closeAll(t, one, s)
	path := filepath.Join(dir, "shard-1", "votes.db")
	data, err := os.ReadFile(path)
	must(t, err)
	for at := 4096 * 2; at < len(data); at++ { // overwrite everything after bbolt's two meta pages
		data[at] = 0xA5
	}
	must(t, os.WriteFile(path, data, 0o600))
	s = open(t, c, "n1")
	if _, err := s.OpenShard(1); err == nil || !strings.Contains(err.Error(), path) {
		t.Errorf("got %v, want an error that names the file", err)
	}
	closeAll(t, s)
}

func TestFileNamesAreStable(t *testing.T) {
	dir := t.TempDir()
	disk, err := disk.OpenFolder(dir)
	must(t, err)
	s, err := storage.Open(storage.Config{
		Disk:          disk,
		Name:          "n1",
		Shards:        2,
		HeadroomBytes: 1 << 20,
		Log:           slog.New(slog.DiscardHandler),
	})
	must(t, err)
	closeAll(t, openShard(t, s, 0), s)
	var got []string
	must(t, filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		rel, _ := filepath.Rel(dir, path)
		got = append(got, rel)
		return err
	}))
	want := []string{
		".", "ballast", "lock", "node.json", "shard-0", "shard-0/archive", "shard-0/cold", "shard-0/snapshots",
		"shard-0/votes.db", "shard-0/wal", "shard-0/wal/00000000000000000001-0000000000000000.wal",
		"shard-0/wal/last-index",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
