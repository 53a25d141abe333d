package storage_test

import (
	"log/slog"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/store/disk"
	"github.com/holdfast-db/holdfast/internal/store/storage"
)

// BenchmarkLog measures a synced append of one entry to a real log.
func BenchmarkLog(b *testing.B) {
	for _, store := range []disk.LogStore{disk.WAL, disk.Bolt} {
		b.Run(string(store), func(b *testing.B) { benchmarkLog(b, store) })
	}
}

func benchmarkLog(b *testing.B, store disk.LogStore) {
	for _, commands := range []int{1, 1000} {
		b.Run(map[int]string{1: "64B", 1000: "64kB"}[commands], func(b *testing.B) {
			disk, err := disk.OpenFolderWith(b.TempDir(), store)
			must(b, err)
			s, err := storage.Open(storage.Config{
				Disk:          disk,
				Name:          "n1",
				Shards:        1,
				HeadroomBytes: 1 << 20,
				Log:           slog.New(slog.DiscardHandler),
			})
			must(b, err)
			one := openShard(b, s, 1)
			data := append(command.BeginLogEntry(nil), make([]byte, 64*commands)...)
			data = command.FinishLogEntry(data, 0, 0, 0)
			before := one.Syncs()
			for i := uint64(1); b.Loop(); i++ {
				must(b, one.Log.StoreLogs([]*raft.Log{{Index: i, Term: 1, Data: data}}))
			}
			b.ReportMetric(float64(one.Syncs()-before)/float64(b.N), "syncs/op")
			closeAll(b, one, s)
		})
	}
}
