package sim

import (
	"testing"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// The entry with the highest term at an index is not always the committed one (figure 8 of the Raft paper). Here the
// leader of term 3 writes index 3 and dies before replicating it. The leader of term 4 then commits the older entry of
// term 2 at that index.
func TestLogRecorderFollowsTerms(t *testing.T) {
	entry := func(index, term uint64) *raft.Log { return &raft.Log{Index: index, Term: term} }
	tape := newLogRecorder()
	shard := holdfast.ShardID(1)
	tape.store(shard, 0, []*raft.Log{entry(1, 1), entry(2, 2), entry(3, 2)})
	tape.store(shard, 2, []*raft.Log{entry(3, 3)})
	tape.store(shard, 2, []*raft.Log{entry(4, 4)})
	// A node that was restored from a snapshot stores the same entries, but does not know the term of the entry before
	// them.
	tape.store(shard, 0, []*raft.Log{entry(3, 2), entry(4, 4)})
	entries, err := tape.committedEntries(shard, 4)
	must(t, err)
	for i, term := range []uint64{1, 2, 2, 4} {
		if entries[i].Index != uint64(i)+1 || entries[i].Term != term {
			t.Errorf("entry %d has term %d, want %d", entries[i].Index, entries[i].Term, term)
		}
	}
}

func TestEntriesWithOneIndexAndTermMustMatch(t *testing.T) {
	first := raft.Log{Index: 7, Term: 3, Data: []byte("sale")}
	for name, c := range map[string]struct {
		second     raft.Log
		violations int
	}{
		"the same":     {first, 0},
		"another term": {raft.Log{Index: 7, Term: 4, Type: raft.LogNoop}, 0},
		"another type": {raft.Log{Index: 7, Term: 3, Type: raft.LogNoop, Data: first.Data}, 1},
		"other data":   {raft.Log{Index: 7, Term: 3, Data: []byte("refund")}, 1},
	} {
		rec := newLogRecorder()
		rec.store(Shard, 3, []*raft.Log{&first})
		rec.store(Shard, 3, []*raft.Log{&c.second})
		var r Report
		rec.checkLogMatching(&r)
		if len(r.Violations) != c.violations {
			t.Errorf("%s: got %v, want %d violations", name, r.Violations, c.violations)
		}
	}
}
