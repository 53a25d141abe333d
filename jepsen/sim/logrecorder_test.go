package sim

import (
	"testing"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast"
)

// A leader of term 3 dies with an entry that no other node has. The next leader, of term 4, commits the entry of term 2
// at that index, so the highest term is not the right one. (Figure 8 of the Raft paper.)
func TestLogRecorderFollowsTerms(t *testing.T) {
	entry := func(index, term uint64) *raft.Log { return &raft.Log{Index: index, Term: term} }
	tape, shard := newLogRecorder(), holdfast.ShardID(1)
	tape.store(shard, 0, []*raft.Log{entry(1, 1), entry(2, 2), entry(3, 2)})
	tape.store(shard, 2, []*raft.Log{entry(3, 3)})
	tape.store(shard, 2, []*raft.Log{entry(4, 4)})
	// A node that was restored from a snapshot stores the same entries without knowing the previous term.
	tape.store(shard, 0, []*raft.Log{entry(3, 2), entry(4, 4)})
	entries, err := tape.log(shard, 4)
	if err != nil {
		t.Fatal(err)
	}
	for i, term := range []uint64{1, 2, 2, 4} {
		if entries[i].Index != uint64(i)+1 || entries[i].Term != term {
			t.Errorf("entry %d has term %d, want %d", entries[i].Index, entries[i].Term, term)
		}
	}
}
