package node_test

import (
	"testing"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/node/disk/disktest"
	"github.com/holdfast-db/holdfast/node/storage"
)

// Short names for helpers that most tests of this package use.
var must = disktest.Must

func openShard(t testing.TB, s *storage.Store, shard holdfast.ShardID) *storage.Shard {
	t.Helper()
	out, err := s.OpenShard(shard)
	must(t, err)
	return out
}

// entry returns a valid log entry without commands.
func entry(index, term uint64) *raft.Log {
	return &raft.Log{Index: index, Term: term, Data: command.FinishEntry(command.BeginEntry(nil), 0, int64(index), 0)}
}

func entries(first, last uint64) (out []*raft.Log) {
	for i := first; i <= last; i++ {
		out = append(out, entry(i, 1))
	}
	return out
}
