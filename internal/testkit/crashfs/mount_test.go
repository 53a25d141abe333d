//go:build linux

package crashfs

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// helperEnvVar is the name of an environment variable that turns the test binary into a helper process. If its value is
// "serve", the process serves a disk. Any other non-empty value is passed to writeWithBolt.
const helperEnvVar = "HOLDFAST_TEST_LOSSY"

func TestMain(m *testing.M) {
	var err error
	switch os.Getenv(helperEnvVar) {
	case "":
		os.Exit(m.Run())
	case "serve":
		err = Serve(os.Stdin, os.Stdout)
	default:
		err = writeWithBolt(os.Getenv(helperEnvVar))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// startDisk mounts a disk, or skips the test if that is not possible.
func startDisk(t testing.TB, loseSyncs string) *Disk {
	t.Helper()
	d, err := Start(Config{
		Dir:       t.TempDir(),
		Command:   []string{os.Args[0]},
		Env:       []string{helperEnvVar + "=serve"},
		LoseSyncs: loseSyncs,
	})
	if errors.Is(err, ErrUnsupported) {
		t.Skipf("not tested here: %v", err)
	}
	must(t, err)
	t.Cleanup(func() {
		if d.cmd.ProcessState == nil {
			must(t, d.Close())
		}
	})
	return d
}

// fail simulates a power failure of the disk d. No process may be using the disk.
func fail(t testing.TB, d *Disk, seed uint64) Counts {
	t.Helper()
	must(t, d.Freeze())
	counts, err := d.Cut(seed)
	must(t, errors.Join(err, d.Resume()))
	return counts
}

func syncPath(t testing.TB, path string) {
	t.Helper()
	f, err := os.Open(path)
	must(t, err)
	must(t, errors.Join(f.Sync(), f.Close()))
}

func TestAMountIsAFileSystemLikeAnyOther(t *testing.T) {
	d := startDisk(t, "")
	path := filepath.Join(d.Path(), "a", "b")
	must(t, os.MkdirAll(path, 0o755))
	file := filepath.Join(path, "f")
	data := bytes.Repeat([]byte("0123456789"), 300_000) // too large for a single FUSE request
	must(t, os.WriteFile(file, data, 0o640))
	got, err := os.ReadFile(file)
	if err != nil || !bytes.Equal(got, data) {
		t.Errorf("%d of %d bytes came back: %v", len(got), len(data), err)
	}
	st, err := os.Stat(file)
	if err != nil || st.Size() != int64(len(data)) || st.Mode() != 0o640 {
		t.Errorf("got %v, %v; want st.Size() = %v, st.Mode() = %v", st, err, int64(len(data)), 0o640)
	}
	f, err := os.OpenFile(file, os.O_APPEND|os.O_WRONLY, 0)
	must(t, err)
	_, err = f.WriteString("end")
	must(t, errors.Join(err, f.Truncate(int64(len(data))+1), f.Close()))
	if got, err = os.ReadFile(file); err != nil || len(got) != len(data)+1 || got[len(data)] != 'e' {
		t.Errorf("after an append and a truncation: %d bytes, %v", len(got), err)
	}
	must(t, os.Rename(file, filepath.Join(d.Path(), "g")))
	if entries, err := os.ReadDir(path); err != nil || len(entries) != 0 {
		t.Errorf("got %v, %v, want len(entries) = 0", entries, err)
	}
	lock, err := os.OpenFile(filepath.Join(d.Path(), "g"), os.O_RDWR, 0)
	must(t, err)
	other, err := os.Open(filepath.Join(d.Path(), "g"))
	must(t, err)
	must(t, syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB))
	if err := syscall.Flock(int(other.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); !errors.Is(err, syscall.EWOULDBLOCK) {
		t.Errorf("a lock that is taken: %v, want %v", err, syscall.EWOULDBLOCK)
	}
	must(t, errors.Join(other.Close(), lock.Close(), os.RemoveAll(filepath.Join(d.Path(), "a")),
		os.Remove(filepath.Join(d.Path(), "g"))))
	if entries, err := os.ReadDir(d.Path()); err != nil || len(entries) != 0 {
		t.Errorf("left are %v, %v, want len(entries) = 0", entries, err)
	}
}

// Data written with pwrite must be visible through mmap, because bbolt depends on that.
func TestAMapSeesWhatIsWritten(t *testing.T) {
	d := startDisk(t, "")
	f, err := os.Create(filepath.Join(d.Path(), "f"))
	must(t, err)
	defer f.Close()
	const page = 4096
	must(t, f.Truncate(8*page))
	// Map more pages than the file has, as bbolt does.
	mapped, err := syscall.Mmap(int(f.Fd()), 0, 16*page, syscall.PROT_READ, syscall.MAP_SHARED)
	must(t, err)
	defer func() { must(t, syscall.Munmap(mapped)) }()
	for i := range 8 {
		if mapped[i*page] != 0 {
			t.Fatalf("page %d is not empty; got mapped[i*page] = %v, want 0", i, mapped[i*page])
		}
		_, err := f.WriteAt([]byte{byte(i) + 1}, int64(i)*page)
		must(t, err)
		if mapped[i*page] != byte(i)+1 {
			t.Fatalf("page %d in the map is not what was written; got mapped[i*page] = %v, want %v",
				i, mapped[i*page], byte(i)+1)
		}
	}
	must(t, f.Truncate(12*page))
	_, err = f.WriteAt([]byte("grown"), 11*page)
	must(t, err)
	if string(mapped[11*page:11*page+5]) != "grown" {
		t.Errorf("the map does not see what the file has grown by: got %q, want %q",
			string(mapped[11*page:11*page+5]), "grown")
	}
}

func TestAMapThatIsWrittenToIsDurableAfterMsync(t *testing.T) {
	d := startDisk(t, "")
	path := filepath.Join(d.Path(), "f")
	f, err := os.Create(path)
	must(t, err)
	must(t, f.Truncate(4096))
	mapped, err := syscall.Mmap(int(f.Fd()), 0, 4096, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	must(t, err)
	copy(mapped, "mapped")
	must(t, errors.Join(unix.Msync(mapped, unix.MS_SYNC), syscall.Munmap(mapped), f.Close()))
	syncPath(t, d.Path())
	fail(t, d, 1)
	if got, err := os.ReadFile(path); err != nil || !strings.HasPrefix(string(got), "mapped") {
		t.Errorf("%q, %v; got %.2000q, want it to begin with %q", got[:min(len(got), 10)], err, string(got), "mapped")
	}
}

// The kernel caches file names, sizes and pages. After a simulated power failure, it must not use this cached data.
func TestAfterACutTheKernelSeesWhatIsLeft(t *testing.T) {
	d := startDisk(t, `^f$`)
	path := filepath.Join(d.Path(), "f")
	must(t, os.WriteFile(path, []byte("synced"), 0o600))
	syncPath(t, d.Path())
	must(t, d.Sync())
	must(t, os.WriteFile(path, []byte("it will be forgotten"), 0o600))
	syncPath(t, path)
	must(t, os.WriteFile(filepath.Join(d.Path(), "old"), nil, 0o600))
	must(t, os.Rename(filepath.Join(d.Path(), "old"), filepath.Join(d.Path(), "new")))
	f, err := os.Open(path)
	must(t, err)
	defer f.Close()
	counts := fail(t, d, 1)
	if got, err := os.ReadFile(path); err != nil || string(got) != "synced" {
		t.Errorf("got %q, %v, want %q", got, err, "synced")
	}
	if _, err := f.Stat(); err == nil {
		_, err = f.ReadAt(make([]byte, 1), 4096)
		t.Logf("a file that was open before the cut: %v", err)
	}
	if counts.Cuts != 1 || counts.SyncsLost != 1 || counts.Writes != 1 || counts.WritesLost != 1 || counts.Names != 2 {
		t.Errorf("%+v", counts)
	}
}

func TestEveryWayToSyncIsSeen(t *testing.T) {
	for name, write := range map[string]func(f *os.File) error{
		"fsync":     func(f *os.File) error { return f.Sync() },
		"fdatasync": func(f *os.File) error { return syscall.Fdatasync(int(f.Fd())) },
		"O_SYNC": func(f *os.File) error {
			g, err := os.OpenFile(f.Name(), os.O_WRONLY|os.O_SYNC, 0)
			if err != nil {
				return err
			}
			_, err = g.WriteString("written")
			return errors.Join(err, g.Close())
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := startDisk(t, "")
			for seed := range uint64(8) {
				f, err := os.Create(filepath.Join(d.Path(), "f"))
				must(t, err)
				_, err = f.WriteString("written")
				must(t, errors.Join(err, write(f), f.Close()))
				syncPath(t, d.Path())
				fail(t, d, seed)
				if got, err := os.ReadFile(f.Name()); err != nil || string(got) != "written" {
					t.Errorf("seed %d: %q, %v, want %q", seed, got, err, "written")
				}
			}
		})
	}
}

// If the process that serves the simulated disk dies, or its parent does, nothing hangs and the disk is unmounted.
func TestNoMountIsLeftBehind(t *testing.T) {
	mounted := func(path string) bool {
		all, err := os.ReadFile("/proc/self/mounts")
		must(t, err)
		return strings.Contains(string(all), " "+path+" ")
	}
	d := startDisk(t, "")
	if !mounted(d.Path()) {
		t.Fatal("it is not mounted")
	}
	must(t, d.cmd.Process.Kill())
	if err := d.awaitExit(); err == nil {
		t.Error("the process was killed and ended well")
	}
	if mounted(d.Path()) {
		t.Error("killed: its mount is still there")
	}
	d = startDisk(t, "")
	f, err := os.Create(filepath.Join(d.Path(), "open"))
	must(t, err)
	// Freeze the disk first: unmounting must work even when a sync would block forever.
	must(t, d.Freeze())
	must(t, d.in.Close())
	must(t, d.awaitExit())
	if mounted(d.Path()) {
		t.Error("forsaken: its mount is still there")
	}
	f.Close() // may fail, since the file system is already unmounted
}

// After Close, the files can still be inspected in the "tree" folder next to the mount point.
func TestACloseLeavesTheFiles(t *testing.T) {
	d := startDisk(t, "")
	must(t, os.MkdirAll(filepath.Join(d.Path(), "a"), 0o755))
	must(t, os.WriteFile(filepath.Join(d.Path(), "a", "f"), []byte("one"), 0o600))
	must(t, d.Close())
	got, err := os.ReadFile(filepath.Join(filepath.Dir(d.Path()), "tree", "a", "f"))
	if err != nil || string(got) != "one" {
		t.Errorf("got %q, %v, want %q", got, err, "one")
	}
}
