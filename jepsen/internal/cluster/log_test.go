//go:build linux

package cluster

import (
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/store/archive"
	"github.com/holdfast-db/holdfast/internal/store/disk"
	"github.com/holdfast-db/holdfast/internal/store/disk/disktest"
)

// The faults of one round can wipe every node in turn. The round's first entries are then on no node.
func TestLogIsReadAfterEveryNodeWasWiped(t *testing.T) {
	c := clusterWithoutProcesses(t)
	for i := range c.Members() {
		writeArchive(t, c.DataDir(i), 0, 3)
	}
	for i := range c.Members() {
		disktest.Must(t, c.Wipe(i))
		writeArchive(t, c.DataDir(i), 3, 6)
	}
	part, err := c.NewLogReader(1).Next(holdfast.LogPosition{Shard: 1, Index: 6})
	disktest.Must(t, err)
	if n := part.Kinds[command.KindFor[command.HashState]()]; !part.Complete || n != 6 {
		t.Errorf("the log has %d commands, and complete is %v; want 6 and true", n, part.Complete)
	}
}

func TestArchiveThatEndsEarlyDoesNotCloseAGap(t *testing.T) {
	c := clusterWithoutProcesses(t)
	writeArchive(t, c.DataDir(0), 0, 2)
	disktest.Must(t, c.Wipe(0))
	writeArchive(t, c.DataDir(0), 4, 6)
	writeArchive(t, c.DataDir(1), 0, 3)
	_, missing := c.NewLogReader(1).collect(6)
	if want := []archive.Gap{{After: 3, From: 4}}; !slices.Equal(missing, want) {
		t.Errorf("missing are %v, want %v", missing, want)
	}
}

func clusterWithoutProcesses(t *testing.T) *Cluster {
	dir := t.TempDir()
	return &Cluster{cfg: Config{Dir: dir, Members: 2, Logger: slog.New(slog.DiscardHandler)}, disks: &disks{dir: dir}}
}

// writeArchive gives a node the archive of shard 1 that it has after installing the snapshot at an index (0 for none), and
// applying the entries up to last.
func writeArchive(t *testing.T, dataDir string, snapshot, last uint64) {
	folder, err := disk.OpenFolder(dataDir)
	disktest.Must(t, err)
	dir, err := folder.Dir("shard-1/archive")
	disktest.Must(t, err)
	a, err := archive.Open(dir, 1, 1, archive.Limits{})
	disktest.Must(t, err)
	if snapshot > 0 {
		disktest.Must(t, a.WriteCheckpoint(snapshot, strings.NewReader("state")))
	}
	entry := command.FinishLogEntry(command.Append(command.BeginLogEntry(nil), &command.HashState{}), 0, 0, 1)
	for index := snapshot + 1; index <= last; index++ {
		disktest.Must(t, a.Append(index, 1, entry))
	}
	disktest.CloseAll(t, a, folder)
}
