package backup_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/archive"
	"github.com/holdfast-db/holdfast/internal/store/backup"
)

// offloadHall returns when the node has the seating plan only in a file.
func (s server) offloadHall(t *testing.T) {
	t.Helper()
	must(t, admin.Of(s.Client).OffloadEvent(t.Context(), client.Named("hall")))
	for done := false; !done; time.Sleep(5 * time.Millisecond) {
		_, err := s.node.Read(t.Context(), 1, false, func(m *fsm.Machine) { done = len(m.Cold(1).File().Data) == 0 })
		must(t, err)
	}
}

func coldFilesIn(t *testing.T, pattern ...string) []string {
	names, err := filepath.Glob(filepath.Join(pattern...))
	must(t, err)
	return names
}

func TestOffloadedEventsAreRestored(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	key := newKey(t)
	ctx := t.Context()
	to, err := backup.Open(filepath.Join(dir, "backups"))
	must(t, err)
	options := backup.Options{Recipient: key.Recipient(), KeepCount: 1}
	restores := 0
	var last backup.Manifest
	create := func(s server, wantFiles int) {
		t.Helper()
		time.Sleep(time.Until(last.Time.Add(1100 * time.Millisecond))) // a backup is named after its second
		last, err = backup.Create(ctx, s.Client, to, options)
		must(t, err)
		if names := coldFilesIn(t, dir, "backups", "cold", "*", "*"); len(names) != wantFiles {
			t.Fatalf("the backups have the cold files %v, want %d", names, wantFiles)
		}
	}
	restored := func(at time.Time, want ...holdfast.SeatIndex) (server, string) {
		t.Helper()
		restores++
		cfg := nodeConfig(t, filepath.Join(dir, fmt.Sprint("restored", restores)))
		m, err := list(t, to).Find("", at)
		must(t, err)
		must(t, restore(t, to, m, backup.RestoreOptions{At: at, Key: key}, cfg))
		s := start(t, cfg)
		if got := s.sold(t); !slices.Equal(got, want) {
			t.Errorf("restore %d has the seats %v, want %v", restores, got, want)
		}
		return s, cfg.Dir
	}
	refund := func(s server, order holdfast.HoldID) {
		_, err := conn.Of(s).Submit(ctx, client.Named("hall"), &command.Refund{Order: order.Order(), ReturnSeats: true, Reason: holdfast.RefundBuyer, ManualReference: "cash"})
		must(t, err)
		s.offloadHall(t)
	}

	// The event is offloaded after the backup, so only the copied log can bring it back.
	s := start(t, nodeConfig(t, filepath.Join(dir, "old")))
	s.openSeatingPlan(t, 1)
	first := s.sell(t, 1, 3)
	s.sell(t, 2, 7)
	must(t, conn.Of(s).Send(ctx, client.Named("hall"), &command.SetSale{State: holdfast.SaleClosed}))
	stop := s.run(t, to, options)
	s.offloadHall(t)
	s.awaitCopy(t)
	stop()
	s.stop()

	// The restored node's archive begins after the offload, so its backups need the file.
	s, nodeDir := restored(time.Time{}, 3, 7)
	defer s.stop()
	must(t, os.RemoveAll(filepath.Join(dir, "backups")))
	suspended, err := admin.Of(s.Client).SuspendedShards(ctx)
	must(t, err)
	must(t, admin.Of(s.Client).SetRestoreEpoch(ctx, 1, suspended[1], true))
	create(s, 1)
	create(s, 1) // shares the file
	time.Sleep(20 * time.Millisecond)
	beforeRefund := time.Now()
	time.Sleep(20 * time.Millisecond)
	refund(s, first)
	create(s, 2)
	other, _ := restored(beforeRefund, 3, 7)
	other.stop()
	// The first file is no longer needed. It stays for a day, in case the backup that stored it is still running.
	for _, name := range coldFilesIn(t, dir, "backups", "cold", "*")[:1] {
		must(t, os.Rename(name, filepath.Join(filepath.Dir(name), "20200101T000000Z")))
	}
	create(s, 1)
	other, _ = restored(time.Time{}, 7)
	other.stop()

	// Verification reads the files, in a backup and in a node's folder.
	reports, err := backup.Verify(ctx, to, last, key)
	if err != nil || reports[1].Sold != 1 || reports[1].ColdEvents != 1 {
		t.Errorf("got %+v, %v; want reports[1].Sold = 1, reports[1].ColdEvents = 1", reports, err)
	}
	for _, name := range slices.Concat(coldFilesIn(t, dir, "backups", "cold", "*", "*"),
		coldFilesIn(t, nodeDir, "shard-1", "cold", "*")) {
		content, err := os.ReadFile(name)
		must(t, err)
		content[len(content)/2]++
		must(t, os.WriteFile(name, content, 0o600))
	}
	if _, err := backup.Verify(ctx, to, last, nil); !errors.Is(err, holdfast.Invalid) {
		t.Errorf("a backup with a damaged cold file: %v, want %v", err, holdfast.Invalid)
	}
	if _, err := archive.Verify(filepath.Join(nodeDir, "shard-1"), nil); !errors.As(err, new(*archive.VerifyError)) {
		t.Errorf("a node with a damaged cold file: %v", err)
	}
}
