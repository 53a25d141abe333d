package memcluster_test

import (
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/internal/store/disk"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
)

func openDir(t *testing.T, d *memcluster.Disk) disk.Dir {
	t.Helper()
	dir, err := d.Mount().Dir("a")
	must(t, err)
	return dir
}

// write appends text to a file, creating the file if necessary. If sync is true, it also syncs the file.
func write(t *testing.T, dir disk.Dir, name, text string, sync bool) {
	t.Helper()
	f, err := dir.Append(name)
	must(t, err)
	_, err = io.WriteString(f, text)
	must(t, err)
	if sync {
		must(t, f.Sync())
	}
	must(t, f.Close())
}

func content(t *testing.T, dir disk.Dir, name string) string {
	t.Helper()
	f, err := dir.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return "not there"
	}
	must(t, err)
	b, err := io.ReadAll(f)
	must(t, err)
	return string(b)
}

func TestACrashLosesWhatWasNotSynced(t *testing.T) {
	d := memcluster.NewDisk(1, 1<<20)
	dir := openDir(t, d)
	write(t, dir, "both", "kept ", true)
	must(t, dir.Sync())
	write(t, dir, "both", "lost", false)
	if got := content(t, dir, "both"); got != "kept lost" {
		t.Errorf("before the crash: %q, want %q", got, "kept lost")
	}
	old := dir
	dir = openDir(t, d)
	if got := content(t, dir, "both"); got != "kept " {
		t.Errorf("after the crash: %q, want %q", got, "kept ")
	}
	if _, err := old.Names(); err == nil {
		t.Error("the crashed process continues")
	}
}

// A file creation, rename or removal survives a crash only if all earlier ones in its directory do.
func TestNewestNameChangesAreLostFirst(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(50) {
		d := memcluster.NewDisk(seed, 1<<20)
		dir := openDir(t, d)
		write(t, dir, "one", "1", true)
		must(t, dir.Sync())
		write(t, dir, "two", "2", true)
		must(t, dir.Rename("one", "three"))
		must(t, dir.Remove("two"))
		names, err := openDir(t, d).Names()
		must(t, err)
		seen[strings.Join(names, " ")] = true
	}
	for _, want := range []string{"one", "one two", "three two", "three"} {
		if !seen[want] {
			t.Errorf("the crash never left %q", want)
		}
		delete(seen, want)
	}
	if len(seen) > 0 {
		t.Errorf("impossible contents after a crash: %v", seen)
	}
}

func TestATornTailKeepsWhatWasSynced(t *testing.T) {
	torn := false
	for seed := range uint64(50) {
		d := memcluster.NewDisk(seed, 1<<20)
		d.SetFaults(memcluster.Faults{TearTails: true})
		dir := openDir(t, d)
		write(t, dir, "f", "synced|", true)
		must(t, dir.Sync())
		write(t, dir, "f", "not synced", false)
		got := content(t, openDir(t, d), "f")
		if !strings.HasPrefix(got, "synced|") || len(got) > len("synced|not synced") {
			t.Fatalf("got %q; want the result to begin with %q, len(got) <= %v",
				got, "synced|", len("synced|not synced"))
		}
		torn = torn || len(got) > len("synced|") && !strings.HasPrefix("synced|not synced", got)
	}
	if !torn {
		t.Error("no tail was garbled")
	}
}

func TestDiskInjectsConfiguredFaults(t *testing.T) {
	d := memcluster.NewDisk(1, 100)
	dir := openDir(t, d)
	f, err := dir.Append("f")
	must(t, err)
	if _, err := f.Write(make([]byte, 101)); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("a write that exceeds the free space: %v, want %v", err, syscall.ENOSPC)
	}
	d.SetFaults(memcluster.Faults{WriteError: syscall.EIO})
	if _, err := f.Write([]byte("x")); !errors.Is(err, syscall.EIO) {
		t.Errorf("a write: %v, want %v", err, syscall.EIO)
	}
	d.SetFaults(memcluster.Faults{SyncError: syscall.EIO})
	_, err = f.Write([]byte("x"))
	must(t, err)
	if err := f.Sync(); !errors.Is(err, syscall.EIO) {
		t.Errorf("a sync: %v, want %v", err, syscall.EIO)
	}
	reading, err := dir.Open("f")
	must(t, err)
	if _, err := reading.Write([]byte("x")); err == nil {
		t.Error("a file that is open for reading was written")
	}
}

func TestARaftLogIsDurableWhenItAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := memcluster.NewDisk(1, 1<<20)
		d.SetFaults(memcluster.Faults{SyncTime: 10 * time.Millisecond})
		disk := d.Mount()
		log, err := disk.Raft("a", true)
		must(t, err)
		began := time.Now()
		must(t, log.StoreLogs([]*raft.Log{{Index: 1}, {Index: 2}}))
		must(t, log.SetUint64([]byte("term"), 7))
		if passed := time.Since(began); passed != 20*time.Millisecond {
			t.Errorf("two syncs took %v, want %v", passed, 20*time.Millisecond)
		}
		answered := make(chan error, 1)
		go func() { answered <- log.StoreLogs([]*raft.Log{{Index: 3}}) }()
		time.Sleep(5 * time.Millisecond)
		d.Crash()
		if err := <-answered; err == nil {
			t.Error("the disk answered after the crash")
		}
		log, err = d.Mount().Raft("a", false)
		must(t, err)
		last, err := log.LastIndex()
		must(t, err)
		term, err := log.GetUint64([]byte("term"))
		must(t, err)
		if last != 2 || term != 7 {
			t.Errorf("the log has entries to %d and term %d, want 2 and 7", last, term)
		}
		if _, err := d.Mount().Raft("b", false); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("a log that does not exist: %v, want %v", err, fs.ErrNotExist)
		}
	})
}

// With the LoseSyncs fault, a crash must lose even synced data. The simulations that inject this fault depend on that.
func TestLostSyncIsDetected(t *testing.T) {
	d := memcluster.NewDisk(1, 1<<20)
	d.SetFaults(memcluster.Faults{LoseSyncs: true})
	log, err := d.Mount().Raft("a", true)
	must(t, err)
	must(t, log.StoreLogs([]*raft.Log{{Index: 1}}))
	log, err = d.Mount().Raft("a", true)
	must(t, err)
	if last, err := log.LastIndex(); err != nil || last != 0 {
		t.Errorf("entries to %d, %v, want 0", last, err)
	}
}

func TestFilesAreListed(t *testing.T) {
	d := memcluster.NewDisk(1, 1<<20)
	dir := openDir(t, d)
	write(t, dir, "b", "two", true)
	write(t, dir, "a", "1", true)
	names, err := dir.Names()
	must(t, err)
	if !slices.Equal(names, []string{"a", "b"}) || d.Files("a")["b"] != 3 {
		t.Errorf("names %v, files %v", names, d.Files("a"))
	}
	d.Damage("a/b", 0)
	if got := content(t, dir, "b"); got != "uwo" {
		t.Errorf("a flipped bit makes %q, want %q", got, "uwo")
	}
	d.Remove("a/b")
	d.Wipe()
	if names, err := openDir(t, d).Names(); err != nil || len(names) != 0 {
		t.Errorf("after a wipe: %v, %v, want len(names) = 0", names, err)
	}
}

// A disk hook simulates a power cut just before or just after a sync; the data must survive only in the second case.
// The code that was using the disk sees no errors, but its later writes are lost.
func TestAHookCrashesAtAStep(t *testing.T) {
	for _, done := range []bool{false, true} {
		d := memcluster.NewDisk(1, 1<<20)
		dir := openDir(t, d)
		must(t, dir.Sync())
		write(t, dir, "f", "old ", true)
		must(t, dir.Sync())
		var found *memcluster.Disk
		d.Hook(func(s memcluster.Step) {
			if s.Op == memcluster.SyncFile && s.Done == done && strings.HasSuffix(s.Name, "/f") {
				found = d.PowerOff()
			}
		})
		write(t, dir, "f", "new", true)
		write(t, dir, "f", " later", true)
		want := "old "
		if done {
			want = "old new"
		}
		if got := content(t, openDir(t, found), "f"); got != want {
			t.Errorf("crashed when the sync was done=%v: %q, want %q", done, got, want)
		}
		// The disk that PowerOff returned inherits the hook, so this sync triggers the hook again.
		write(t, openDir(t, found), "f", "", true)
	}
}

// An append to the Raft log that a crash interrupts must survive either completely or not at all.
func TestInterruptedWriteIsAtomic(t *testing.T) {
	there := map[int]int{}
	for seed := range uint64(20) {
		d := memcluster.NewDisk(seed, 1<<20)
		d.SetFaults(memcluster.Faults{TearTails: true})
		log, err := d.Mount().Raft("r", true)
		must(t, err)
		var found *memcluster.Disk
		d.Hook(func(s memcluster.Step) {
			if s.Op == memcluster.Append && !s.Done && found == nil {
				found = d.PowerOff()
			}
		})
		must(t, log.StoreLogs([]*raft.Log{
			{Index: 1, Type: raft.LogCommand, Data: []byte("x")},
			{Index: 2, Type: raft.LogCommand, Data: []byte("y")},
		}))
		there[len(found.Entries("r"))]++
	}
	if there[0] == 0 || there[2] == 0 || len(there) != 2 {
		t.Errorf("number of entries after the crashes: %v; want there[0] != 0, there[2] != 0, len(there) = 2", there)
	}
}

func TestADamagedEntryIsReadDamaged(t *testing.T) {
	d := memcluster.NewDisk(1, 1<<20)
	log, err := d.Mount().Raft("r", true)
	must(t, err)
	must(t, log.StoreLogs(
		[]*raft.Log{{Index: 5, Type: raft.LogCommand, Data: []byte("abc")}, {Index: 6, Type: raft.LogNoop}}))
	if got := d.Entries("r"); !slices.Equal(got, []uint64{5}) {
		t.Errorf("entries with commands: %v, want %+v", got, []uint64{5})
	}
	d.DamageLog("r", 5)
	log, err = d.Mount().Raft("r", false) // mounting again simulates a crash; the damage must persist
	must(t, err)
	var e raft.Log
	must(t, log.GetLog(5, &e))
	if string(e.Data) == "abc" || len(e.Data) != 3 {
		t.Errorf("the entry is %q; want e.Data != %q, len(e.Data) = 3", e.Data, "abc")
	}
}
