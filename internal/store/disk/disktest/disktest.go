// Package disktest runs tests on both implementations of disk.Disk: a folder of the operating system and the simulated
// disk of package internal/testkit/memcluster.
package disktest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/store/disk"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
)

// Computer is a test disk that keeps its data across simulated restarts. Each call of Mount simulates a restart.
type Computer struct {
	Mount  func(t testing.TB) disk.Disk
	Remove func(t testing.TB, name string) // removes a file; for a folder, removes the bbolt file of its Raft store
}

// Each runs the given test three times: twice on a real folder, once per Raft log store, and once on a simulated disk.
func Each(t *testing.T, test func(t *testing.T, c Computer)) {
	t.Run("wal", func(t *testing.T) { test(t, folder(t, disk.WAL, "votes.db")) })
	t.Run("bolt", func(t *testing.T) { test(t, folder(t, disk.Bolt, "raft.db")) })
	t.Run("memory", func(t *testing.T) { test(t, memory()) })
}

func folder(t testing.TB, store disk.LogStore, boltFile string) Computer {
	dir := t.TempDir()
	return Computer{
		Mount: func(t testing.TB) disk.Disk {
			d, err := disk.OpenFolderWith(dir, store)
			Must(t, err)
			return d
		},
		Remove: func(t testing.TB, name string) {
			path := filepath.Join(dir, name)
			if st, err := os.Stat(path); err == nil && st.IsDir() {
				path = filepath.Join(path, boltFile)
			}
			Must(t, os.Remove(path))
		},
	}
}

func memory() Computer {
	d := memcluster.NewDisk(1, 1<<32)
	return Computer{
		Mount:  func(testing.TB) disk.Disk { return d.Mount() },
		Remove: func(_ testing.TB, name string) { d.Remove(name) },
	}
}

// T is what testing.TB and rapid.T have in common.
type T interface {
	Helper()
	Fatal(args ...any)
}

// Must fails the test if err is not nil.
func Must(t T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// CloseAll closes its arguments in order, and fails the test at the first error.
func CloseAll(t testing.TB, closers ...interface{ Close() error }) {
	t.Helper()
	for _, c := range closers {
		Must(t, c.Close())
	}
}

// Entry returns a valid log entry without commands.
func Entry(index, term uint64) *raft.Log {
	return &raft.Log{Index: index, Term: term, Data: command.FinishLogEntry(command.BeginLogEntry(nil), 0, int64(index), 0)}
}

// Entries returns an Entry of term 1 for each index from first to last.
func Entries(first, last uint64) (out []*raft.Log) {
	for i := first; i <= last; i++ {
		out = append(out, Entry(i, 1))
	}
	return out
}
