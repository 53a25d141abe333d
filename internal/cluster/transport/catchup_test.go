package transport

import (
	"testing"

	"github.com/hashicorp/raft"
)

func TestAnAppendIsFilledWithCommittedEntriesUpToItsBytes(t *testing.T) {
	const perAppend = 16
	log := raft.NewInmemStore()
	for index := range uint64(40) {
		entry := &raft.Log{Index: index + 1, Data: make([]byte, catchUpBytesMax/perAppend-entryOverheadBytes)}
		if index == 20 {
			entry.Data = append(entry.Data, 0)
		}
		if err := log.StoreLog(entry); err != nil {
			t.Fatal(err)
		}
	}
	for name, c := range map[string]struct{ first, given, commit, want uint64 }{
		"exactly the bytes":   {1, 2, 40, perAppend},
		"one byte more":       {6, 2, 40, perAppend - 1},
		"up to the commit":    {3, 2, 9, 7},
		"beyond the commit":   {3, 4, 4, 4},
		"the log ends":        {38, 1, 50, 3},
		"it only has a probe": {3, 0, 40, 0},
	} {
		r := &raft.AppendEntriesRequest{PrevLogEntry: c.first - 1, LeaderCommitIndex: c.commit}
		for i := range c.given {
			r.Entries = append(r.Entries, new(raft.Log))
			if err := log.GetLog(c.first+i, r.Entries[i]); err != nil {
				t.Fatal(err)
			}
		}
		fillAppend(r, log)
		for i, entry := range r.Entries {
			if entry.Index != c.first+uint64(i) {
				t.Errorf("%s: entry %d has the index %d, want %d", name, i, entry.Index, c.first+uint64(i))
			}
		}
		if uint64(len(r.Entries)) != c.want {
			t.Errorf("%s: got %d entries, want %d", name, len(r.Entries), c.want)
		}
	}
}
