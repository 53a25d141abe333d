package transport

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestOnlyAppendsThatAreWrittenMeasureADisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var acks FollowerAcks
		for _, step := range []struct {
			what               string
			previous, lastLog  uint64
			entries            int
			took, wantMeasured time.Duration
		}{
			{"new entries", 10, 10, 2, time.Second, time.Second},
			{"no entries", 12, 12, 0, time.Millisecond, time.Second},
			{"entries that the follower has", 10, 12, 2, time.Millisecond, time.Second},
			{"old entries and a new one", 10, 12, 3, time.Millisecond, time.Millisecond},
		} {
			request := &raft.AppendEntriesRequest{Term: 2, PrevLogEntry: step.previous, PrevLogTerm: 2,
				Entries: make([]*raft.Log, step.entries)}
			response := &raft.AppendEntriesResponse{Success: true, LastLog: step.lastLog}
			acks.record("n2", time.Now().Add(-step.took), request, response)
			if got := acks.Of("n2"); got.Took != step.wantMeasured || got.Term != 2 {
				t.Errorf("after %s: %v in term %d, want %v in term 2", step.what, got.Took, got.Term, step.wantMeasured)
			}
		}
	})
}
