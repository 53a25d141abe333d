package storage_test

import (
	"log/slog"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/internal/store/storage"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
)

// Because of hashicorp/raft#697, a log can keep entries that conflict with an installed snapshot. RepairLog must remove
// those, and no others.
func TestRepairRemovesEntriesThatTheSnapshotInvalidates(t *testing.T) {
	for _, test := range []struct {
		what        string
		have        []uint64 // indexes in the log before the repair, all of term 1
		term        uint64   // term of the snapshot at index 5
		first, last uint64   // expected index range after the repair
	}{
		{"the snapshot is of the log", []uint64{1, 2, 3, 4, 5, 6, 7}, 1, 1, 7},
		{"the log is of a leader that was replaced", []uint64{1, 2, 3, 4, 5, 6, 7}, 2, 0, 0},
		{"the snapshot was installed far ahead", []uint64{1, 2, 6, 7}, 2, 6, 7},
		{"the log was truncated behind the snapshot", []uint64{6, 7}, 2, 6, 7},
		{"the log does not reach the snapshot", []uint64{1, 2}, 2, 1, 2},
	} {
		s, err := storage.Open(storage.Config{Disk: memcluster.NewDisk(1, 1<<30).Mount(), Name: "n1", Shards: 1,
			Log: slog.New(slog.DiscardHandler), Fatal: func(err error) { t.Error(err) }})
		must(t, err)
		stores := openShard(t, s, 1)
		for _, index := range test.have {
			must(t, stores.Log.StoreLog(&raft.Log{Index: index, Term: 1, Type: raft.LogNoop}))
		}
		sink, err := stores.Snapshots.Create(raft.SnapshotVersionMax, 5, test.term, raft.Configuration{}, 1, nil)
		must(t, err)
		must(t, sink.Close())
		if _, err := stores.RepairLog(); err != nil {
			t.Errorf("%s: %v", test.what, err)
		}
		first, _ := stores.Log.FirstIndex()
		last, _ := stores.Log.LastIndex()
		if first != test.first || last != test.last {
			t.Errorf("%s: left %d to %d, want %d to %d", test.what, first, last, test.first, test.last)
		}
		closeAll(t, stores, s)
	}
}
