package node_test

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/disk/disktest"
	"github.com/holdfast-db/holdfast/internal/store/storage"
)

// Short names for helpers that most tests of this package use.
var (
	must    = disktest.Must
	entry   = disktest.Entry
	entries = disktest.Entries
)

func openShard(t testing.TB, s *storage.Store, shard holdfast.ShardID) *storage.Shard {
	t.Helper()
	out, err := s.OpenShard(shard)
	must(t, err)
	return out
}
