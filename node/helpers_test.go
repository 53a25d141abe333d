package node_test

import (
	"testing"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/node/disk/disktest"
	"github.com/holdfast-db/holdfast/node/storage"
)

// Short names for helpers that most tests of this package use.
var must, entry, entries = disktest.Must, disktest.Entry, disktest.Entries

func openShard(t testing.TB, s *storage.Store, shard holdfast.ShardID) *storage.Shard {
	t.Helper()
	out, err := s.OpenShard(shard)
	must(t, err)
	return out
}
