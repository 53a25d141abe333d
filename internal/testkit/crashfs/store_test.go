package crashfs

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newStore(t testing.TB, o Options) *Store {
	t.Helper()
	o.Dir = t.TempDir()
	s, err := New(o)
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })
	return s
}

func mkdir(t testing.TB, s *Store, name string) *Inode {
	t.Helper()
	dir, err := s.Mkdir(s.Root(), name, 0o700)
	must(t, err)
	return dir
}

func create(t testing.TB, s *Store, dir *Inode, name string) *Inode {
	t.Helper()
	inode, err := s.Create(dir, name, 0o600)
	must(t, err)
	return inode
}

func writeAt(t testing.TB, s *Store, inode *Inode, data []byte, off int64) {
	t.Helper()
	_, err := s.Write(inode, data, off)
	must(t, err)
}

// write writes data at the beginning of a file in the root folder, creating the file if necessary.
func write(t testing.TB, s *Store, name, data string) *Inode {
	t.Helper()
	inode, err := s.Lookup(s.Root(), name)
	if err != nil {
		inode = create(t, s, s.Root(), name)
	}
	writeAt(t, s, inode, []byte(data), 0)
	return inode
}

func cut(t testing.TB, s *Store, seed uint64) {
	t.Helper()
	s.Freeze()
	must(t, s.Cut(seed))
	s.Resume()
}

// image returns the contents of every file in the store, by path. Folders are included, with a trailing slash.
func image(t testing.TB, s *Store) map[string]string {
	t.Helper()
	all := map[string]string{}
	var walk func(dir *Inode, path string)
	walk = func(dir *Inode, path string) {
		entries, err := s.List(dir)
		must(t, err)
		for _, e := range entries {
			inode, err := s.Lookup(dir, e.Name)
			must(t, err)
			if e.Folder {
				all[path+e.Name+"/"] = ""
				walk(inode, path+e.Name+"/")
				continue
			}
			data := make([]byte, e.Size)
			n, err := s.Read(inode, data, 0)
			must(t, err)
			all[path+e.Name] = string(data[:n])
		}
	}
	walk(s.Root(), "")
	return all
}

// outcomes runs the do function on 40 new stores, and then simulates a power failure in each, with a different random
// seed. It returns how often each set of surviving files occurred.
func outcomes(t *testing.T, o Options, do func(s *Store)) map[string]int {
	t.Helper()
	found := map[string]int{}
	for seed := range uint64(40) {
		s := newStore(t, o)
		do(s)
		cut(t, s, seed)
		left := image(t, s)
		var text []string
		for _, path := range slices.Sorted(maps.Keys(left)) {
			text = append(text, path+"="+left[path])
		}
		found[strings.Join(text, " ")]++
	}
	return found
}

func wantOutcomes(t *testing.T, got map[string]int, want ...string) {
	t.Helper()
	for _, w := range want {
		if got[w] == 0 {
			t.Errorf("no seed gives %q", w)
		}
	}
	for g, times := range got {
		if !slices.Contains(want, g) {
			t.Errorf("%d seeds give %q", times, g)
		}
	}
}

func TestSyncedDataSurvivesPowerCut(t *testing.T) {
	wantOutcomes(t, outcomes(t, Options{}, func(s *Store) {
		dir := mkdir(t, s, "d")
		must(t, s.Sync(s.Root()))
		inode := create(t, s, dir, "f")
		writeAt(t, s, inode, []byte("one"), 0)
		must(t, errors.Join(s.Sync(inode), s.Sync(dir)))
	}), "d/= d/f=one")
}

func TestUnsyncedDataMayBeLost(t *testing.T) {
	synced := func(s *Store) *Inode {
		inode := write(t, s, "f", "one")
		must(t, errors.Join(s.Sync(inode), s.Sync(s.Root())))
		return inode
	}
	for _, c := range []struct {
		name string
		do   func(s *Store)
		want []string
	}{
		{"a name, though the file was synced", func(s *Store) { must(t, s.Sync(write(t, s, "f", "one"))) }, []string{"", "f=one"}},
		{"contents, though the name was synced", func(s *Store) {
			write(t, s, "f", "one")
			must(t, s.Sync(s.Root()))
		}, []string{"f=", "f=one"}},
		{"what is in a folder whose own name was not synced", func(s *Store) {
			dir := mkdir(t, s, "d")
			create(t, s, dir, "f")
			must(t, s.Sync(dir))
		}, []string{"", "d/= d/f="}},
		{"a write over what was there", func(s *Store) {
			synced(s)
			write(t, s, "f", "two")
		}, []string{"f=one", "f=two"}},
		{"two writes to one sector, the later first", func(s *Store) {
			inode := synced(s)
			writeAt(t, s, inode, []byte("2"), 0)
			writeAt(t, s, inode, []byte("3"), 2)
		}, []string{"f=one", "f=2ne", "f=2n3"}},
		{"a truncation", func(s *Store) { must(t, s.Truncate(synced(s), 1)) }, []string{"f=one", "f=o"}},
		{"a truncation, and with it what came behind it", func(s *Store) {
			inode := synced(s)
			must(t, s.Truncate(inode, 0))
			writeAt(t, s, inode, []byte("12345"), 0)
		}, []string{"f=one", "f=", "f=12345"}},
		{"a removal", func(s *Store) {
			synced(s)
			must(t, s.Unlink(s.Root(), "f"))
		}, []string{"f=one", ""}},
		{"a rename", func(s *Store) {
			synced(s)
			must(t, s.Rename(s.Root(), "f", s.Root(), "g", false))
		}, []string{"f=one", "g=one"}},
		{"a rename in place of another file", func(s *Store) {
			synced(s)
			must(t, s.Sync(write(t, s, "g", "two")))
			must(t, s.Sync(s.Root()))
			must(t, s.Rename(s.Root(), "g", s.Root(), "f", false))
		}, []string{"f=one g=two", "f=two"}},
		{"the bytes of a file that was renamed before they were synced", func(s *Store) {
			synced(s)
			write(t, s, "g", "two")
			must(t, s.Rename(s.Root(), "g", s.Root(), "f", false))
			must(t, s.Sync(s.Root()))
		}, []string{"f=", "f=two"}},
	} {
		t.Run(c.name, func(t *testing.T) { wantOutcomes(t, outcomes(t, Options{}, c.do), c.want...) })
	}
}

func TestARenameBetweenFoldersHappensInBothOrInNone(t *testing.T) {
	folders := func(s *Store) (a, b *Inode) {
		a = mkdir(t, s, "a")
		b = mkdir(t, s, "b")
		inode := create(t, s, a, "f")
		must(t, errors.Join(s.Sync(inode), s.Sync(a), s.Sync(s.Root())))
		return a, b
	}
	wantOutcomes(t, outcomes(t, Options{}, func(s *Store) {
		a, b := folders(s)
		must(t, s.Rename(a, "f", b, "f", false))
	}), "a/= a/f= b/=", "a/= b/= b/f=")
	// A file is renamed within folder a and then moved to folder b. Syncing b alone must make both steps durable.
	wantOutcomes(t, outcomes(t, Options{}, func(s *Store) {
		a, b := folders(s)
		must(t, s.Rename(a, "f", a, "g", false))
		must(t, s.Rename(a, "g", b, "h", false))
		must(t, s.Sync(b))
	}), "a/= b/= b/h=")
}

func TestALargeWriteIsTornAtSectorsAndNowhereElse(t *testing.T) {
	const size = 64 << 10
	torn := 0
	whole := 0
	sizes := map[int]bool{}
	for seed := range uint64(100) {
		s := newStore(t, Options{})
		inode := write(t, s, "f", strings.Repeat("a", size))
		must(t, errors.Join(s.Sync(inode), s.Sync(s.Root())))
		write(t, s, "f", strings.Repeat("b", size))
		cut(t, s, seed)
		data := image(t, s)["f"]
		mixed := strings.Contains(data, "a") && strings.Contains(data, "b")
		for i := 0; i < size; i += 512 {
			if sector := data[i : i+512]; sector != strings.Repeat(sector[:1], 512) {
				t.Fatalf("seed %d: the sector at %d is torn", seed, i)
			}
			if i > 0 && data[i] != data[i-1] {
				sizes[i%4096] = true
			}
		}
		if mixed {
			torn++
		} else {
			whole++
		}
	}
	if torn < 20 || whole < 20 || len(sizes) != 8 {
		t.Errorf("%d torn, %d whole, torn at %v; want torn >= 20, whole >= 20, len(sizes) = 8", torn, whole, sizes)
	}
}

// Each write uses its own byte value, so every byte of the file shows which write produced it. After a power failure,
// each byte must be zero, its last synced value, or a value that was written later.
func TestEveryByteIsOneThatWasWritten(t *testing.T) {
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 1))
		s := newStore(t, Options{UnsyncedMax: 1 << 30})
		inode := write(t, s, "f", "")
		must(t, s.Sync(s.Root()))
		model := []byte{}
		allowed := [][]byte{} // the possible values of each byte
		note := func() {
			for len(allowed) < len(model) {
				allowed = append(allowed, []byte{0})
			}
			for i := range allowed {
				if i < len(model) {
					allowed[i] = append(allowed[i], model[i])
				}
			}
		}
		for step := range byte(30) {
			switch r.IntN(6) {
			case 0:
				must(t, s.Sync(inode))
				allowed = allowed[:0]
				for _, b := range model {
					allowed = append(allowed, []byte{b})
				}
			case 1:
				size := r.IntN(5000)
				must(t, s.Truncate(inode, int64(size)))
				model = append(slices.Clone(model[:min(size, len(model))]), make([]byte, max(0, size-len(model)))...)
			default:
				off := r.IntN(5000)
				data := bytes.Repeat([]byte{step + 1}, 1+r.IntN(3000))
				writeAt(t, s, inode, data, int64(off))
				model = append(model, make([]byte, max(0, off+len(data)-len(model)))...)
				copy(model[off:], data)
			}
			note()
			if got := image(t, s)["f"]; got != string(model) {
				t.Fatalf("seed %d: what is read is not what was written; got %q, want %q", seed, got, string(model))
			}
		}
		cut(t, s, seed)
		left := image(t, s)["f"]
		if len(left) > len(allowed) {
			t.Fatalf("seed %d: the file has %d bytes, and never had more than %d", seed, len(left), len(allowed))
		}
		for i := range left {
			if !slices.Contains(allowed[i], left[i]) && left[i] != 0 {
				t.Fatalf("seed %d: byte %d is of write %d, which is none of %v", seed, i, left[i], allowed[i])
			}
		}
	}
}

func TestASeedDecidesEverything(t *testing.T) {
	run := func(seed uint64) string {
		s := newStore(t, Options{})
		for i := range 20 {
			inode := write(t, s, fmt.Sprint("f", i), strings.Repeat("a", 3000))
			if i%2 == 0 {
				must(t, s.Sync(inode))
			}
		}
		cut(t, s, seed)
		return fmt.Sprint(image(t, s))
	}
	if run(1) != run(1) || run(1) == run(2) {
		t.Error("a seed is not a power failure of its own")
	}
}

func TestLostSyncLosesEverything(t *testing.T) {
	wantOutcomes(t, outcomes(t, Options{LoseSyncs: regexp.MustCompile(`^f$`)}, func(s *Store) {
		must(t, s.Sync(write(t, s, "f", "one")))
		must(t, s.Sync(write(t, s, "g", "two")))
		must(t, s.Sync(s.Root()))
	}), "f= g=two")
	wantOutcomes(t, outcomes(t, Options{LoseSyncs: regexp.MustCompile(`/$`)}, func(s *Store) {
		must(t, s.Sync(write(t, s, "f", "one")))
		must(t, s.Sync(s.Root()))
	}), "")
}

func TestOldChangesAreWrittenBackWithoutSync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t, Options{WriteBack: 5 * time.Second})
		write(t, s, "f", "old")
		time.Sleep(5 * time.Second)
		write(t, s, "g", "new")
		must(t, s.WriteBack())
		for seed := range uint64(20) {
			cut(t, s, seed)
			if got := image(t, s)["f"]; got != "old" {
				t.Fatalf("what was five seconds old is lost: got %q, want %q", got, "old")
			}
		}
	})
}

func TestUnsyncedDataIsBounded(t *testing.T) {
	const limit = 1 << 20
	s := newStore(t, Options{UnsyncedMax: limit})
	inode := write(t, s, "f", "")
	data := make([]byte, 10_000)
	for i := range 500 {
		writeAt(t, s, inode, data, int64(i*len(data)))
		if s.unsyncedBytes > limit || s.unsyncedBytes != sizeOf(inode.changes) {
			t.Fatalf("%d bytes wait, of which the file says %d", s.unsyncedBytes, sizeOf(inode.changes))
		}
	}
	var err error
	for i := 0; err == nil; i++ {
		_, err = s.Create(s.Root(), fmt.Sprint("g", i), 0o600)
		if len(s.inodes) > inodesMax {
			t.Fatalf("there is no end of files: got len(s.inodes) = %v, want at most %v", len(s.inodes), inodesMax)
		}
		// Reach the store's limit on inodes by adding fake ones, because each real file would use up a file descriptor.
		if i > 200 && err == nil {
			for j := len(s.inodes); j < inodesMax; j++ {
				s.inodes[uint64(1_000_000+j)] = &Inode{}
			}
		}
	}
	for number := range s.inodes {
		if number >= 1_000_000 {
			delete(s.inodes, number)
		}
	}
	if err != syscall.ENOSPC {
		t.Errorf("got %v, want %v", err, syscall.ENOSPC)
	}
}

// Freeze blocks all operations on the store, and Cut then simulates a power failure. A sync that starts between the two
// must block until Cut, and then fail without any effect.
func TestPowerCutDiscardsUnfinishedSync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t, Options{LoseSyncs: regexp.MustCompile("never")})
		inode := write(t, s, "f", "one")
		must(t, s.Sync(s.Root()))
		s.Freeze()
		told := error(nil)
		ended := make(chan struct{})
		go func() {
			told = s.Sync(inode)
			close(ended)
		}()
		synctest.Wait()
		select {
		case <-ended:
			t.Fatal("it did not wait")
		default:
		}
		inode.syncLost = true // makes Cut discard the unsynced data regardless of the seed
		must(t, s.Cut(1))
		<-ended
		if told != syscall.EIO {
			t.Errorf("it was told %v, want %v", told, syscall.EIO)
		}
		if _, err := s.Lookup(s.Root(), "f"); err != syscall.EIO {
			t.Errorf("without power: %v, want %v", err, syscall.EIO)
		}
		s.Resume()
		if got := image(t, s); len(got) != 1 || got["f"] != "" {
			t.Errorf("left is %q", got)
		}
		if _, err := s.Write(inode, []byte("x"), 0); err != syscall.ESTALE {
			t.Errorf("a file that was open before the cut: %v, want %v", err, syscall.ESTALE)
		}
	})
}

func TestUnreachableInodesAreFreed(t *testing.T) {
	s := newStore(t, Options{})
	inode := write(t, s, "f", "one")
	must(t, errors.Join(s.Sync(inode), s.Sync(s.Root()), s.Open(inode)))
	must(t, s.Unlink(s.Root(), "f"))
	must(t, s.Sync(s.Root()))
	data := make([]byte, 3)
	if n, err := s.Read(inode, data, 0); n != 3 || err != nil {
		t.Errorf("a file that is open, after it was removed: %d, %v, want 3", n, err)
	}
	s.Release(inode)
	if len(s.inodes) != 1 {
		t.Errorf("%d inodes are left, of which one is the top folder, want 1", len(s.inodes))
	}
}

func TestNamesAreRefusedAsElsewhere(t *testing.T) {
	s := newStore(t, Options{})
	write(t, s, "f", "one")
	d := mkdir(t, s, "d")
	create(t, s, d, "g")
	_, again := s.Create(s.Root(), "f", 0o600)
	_, long := s.Create(s.Root(), strings.Repeat("x", 256), 0o600)
	e := mkdir(t, s, "e")
	for want, got := range map[string]error{
		"file exists":               again,
		"file name too long":        long,
		"directory not empty":       s.Rmdir(s.Root(), "d"),
		"is a directory":            s.Unlink(s.Root(), "d"),
		"not a directory":           s.Rmdir(s.Root(), "f"),
		"no such file or directory": s.Rename(s.Root(), "x", s.Root(), "y", false),
		"invalid cross-device link": s.Rename(s.Root(), "e", d, "e", false),
		"stale file handle": func() error {
			must(t, s.Rmdir(s.Root(), "e"))
			must(t, s.Sync(s.Root()))
			_, err := s.List(e)
			return err
		}(),
		"file exists (and to be kept)": s.Rename(s.Root(), "f", d, "g", true),
	} {
		if got == nil || !strings.HasPrefix(want, got.Error()) {
			t.Errorf("want %s, got %v", want, got)
		}
	}
	if got, ok := image(t, s)["d/g"]; !ok || got != "" {
		t.Error("d/g was replaced")
	}
}
