package storage_test

import (
	"errors"
	"log/slog"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/internal/store/disk"
	"github.com/holdfast-db/holdfast/internal/store/storage"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
)

// As the disk fills up, the node must first report low space and then free its emergency reserve, the ballast file.
// Writes may fail only after that.
func TestFullDiskRefusesHoldsBeforeRaftStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const headroom = 40 << 20
		disk := memcluster.NewDisk(1, 100<<20)
		s, err := storage.Open(storage.Config{
			Disk:          disk.Mount(),
			Name:          "n1",
			Shards:        1,
			HeadroomBytes: headroom,
			Log:           slog.New(slog.DiscardHandler),
			Fatal:         func(error) {},
		})
		must(t, err)
		one := openShard(t, s, 1)
		expect := func(low bool, free uint64) {
			t.Helper()
			time.Sleep(2300 * time.Millisecond) // wait for the monitor to check the free space twice
			if s.DiskLow() != low || s.FreeBytes()>>20 != free {
				t.Errorf("low is %v with %d MiB free, want %v with %d", s.DiskLow(), s.FreeBytes()>>20, low, free)
			}
		}
		expect(false, 89) // the ballast file, an emergency reserve, takes 10 of the 100 MiB
		disk.Fill(50 << 20)
		expect(false, 50)
		disk.Fill(39 << 20)
		expect(true, 39)
		// The disk counts as nearly full below 40 MiB of free space, and recovers only at 50 MiB (25% more). So 45 MiB
		// is not enough.
		disk.Fill(45 << 20)
		expect(true, 45)
		disk.Fill(51 << 20)
		expect(false, 51)
		disk.Fill(4 << 20)
		expect(true, 14) // 4 MiB, plus 10 MiB from deleting the ballast file
		must(t, one.Log.StoreLogs(entries(1, 3)))
		must(t, one.Stable.SetUint64([]byte("CurrentTerm"), 2))
		disk.Fill(80 << 20)
		expect(false, 70) // 80 MiB, minus 10 MiB for recreating the ballast file

		disk.Fill(0)
		if err := one.Log.StoreLogs(entries(4, 5)); !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("a full disk: %v, want %v", err, syscall.ENOSPC)
		}
		if err := s.Failed(); !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("the node still runs: %v, want %v", err, syscall.ENOSPC)
		}
		one.Close() // the error is ignored: pending data cannot be written to the full disk
		s.Close()
	})
}

// The ballast file reserves disk space for emergencies. A node that restarts on a full disk must find and delete the
// ballast file of its previous run, so that it has room to save its Raft term.
func TestExistingBallastIsFoundAtStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := memcluster.NewDisk(1, 1<<30)
		open := func() *storage.Store {
			s, err := storage.Open(storage.Config{
				Disk:          disk.Mount(),
				Name:          "n1",
				Shards:        1,
				HeadroomBytes: 40 << 20,
				Log:           slog.New(slog.DiscardHandler),
				Fatal:         func(error) {},
			})
			must(t, err)
			return s
		}
		s := open()
		closeAll(t, openShard(t, s, 1), s)
		disk.Fill(0)
		s = open()
		one := openShard(t, s, 1)
		must(t, one.Stable.SetUint64([]byte("CurrentTerm"), 2))
		if !s.DiskLow() {
			t.Error("the node does not report low space")
		}
		closeAll(t, one, s)
	})
}

func TestBallastFileUsesSpace(t *testing.T) {
	dir := t.TempDir()
	disk, err := disk.OpenFolder(dir)
	must(t, err)
	must(t, disk.Reserve(64<<20))
	must(t, disk.Reserve(64<<20)) // reserving again must succeed when the ballast file already exists
	// The disk's free space would not show it reliably, because other processes use the disk too.
	var ballast syscall.Stat_t
	must(t, syscall.Stat(filepath.Join(dir, "ballast"), &ballast))
	if free, err := disk.Free(); ballast.Blocks*512 < 64<<20 || free == 0 || err != nil {
		t.Errorf("the ballast file takes %d blocks, and %d bytes are free: %v; got ballast.Blocks*512 = %v; want ballast.Blocks*512 >= %v, free != 0",
			ballast.Blocks, free, err, ballast.Blocks*512, 64<<20)
	}
	must(t, disk.Reserve(0))
	must(t, disk.Reserve(0))
	closeAll(t, disk)
}
