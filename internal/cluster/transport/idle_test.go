package transport_test

import (
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/internal/cluster/raftlog"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
)

// The test plays the Raft library of a leader, and counts what arrives at the follower.
func TestIdleLeaderIsQuiet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memcluster.NewNetwork(1)
		log := raftlog.New(slog.New(slog.DiscardHandler))
		leader := newMember(t, network, "n1")
		follower := newMember(t, network, "n2")
		leader.start()
		follower.start()
		defer leader.stop()
		defer follower.stop()
		speaks := leader.mux.Transport(1, log)
		hears := follower.mux.Transport(1, log)
		defer speaks.Close()
		defer hears.Close()
		id := follower.id()
		address := raft.ServerAddress(follower.address())
		pipeline, err := speaks.AppendEntriesPipeline(id, address)
		must(t, err)
		defer pipeline.Close()
		var arrived atomic.Int64
		go func() {
			for {
				select {
				case rpc := <-hears.Consumer():
					arrived.Add(1)
					rpc.Respond(&raft.AppendEntriesResponse{Term: 1, Success: true}, nil)
				case <-pipeline.Consumer():
				case <-t.Context().Done():
					return
				}
			}
		}()
		appendAfter := func(last, commit uint64, entries ...*raft.Log) error {
			_, err := pipeline.AppendEntries(&raft.AppendEntriesRequest{Term: 1, PrevLogEntry: last,
				LeaderCommitIndex: commit, Entries: entries}, &raft.AppendEntriesResponse{})
			return err
		}
		beat := &raft.AppendEntriesRequest{Term: 1}
		answer := &raft.AppendEntriesResponse{}
		for _, c := range []struct {
			name      string
			send      func(n uint64) error
			low, high int64 // in three seconds, of one try each 50 ms
		}{
			{"heartbeats", func(uint64) error { return speaks.AppendEntries(id, address, beat, answer) }, 29, 32},
			{"heartbeats of reads", func(uint64) error { return speaks.AppendEntriesNow(id, address, beat, answer) }, 50, 60},
			{"nothing new", func(uint64) error { return appendAfter(7, 7) }, 6, 6},
			{"a new commit index", func(n uint64) error { return appendAfter(100, n) }, 60, 60},
			{"entries", func(uint64) error { return appendAfter(100, 100, &raft.Log{Index: 101}) }, 60, 60},
		} {
			for n, end := uint64(1), time.Now().Add(3*time.Second); time.Now().Before(end); n++ {
				must(t, c.send(n))
				time.Sleep(50 * time.Millisecond)
			}
			if n := arrived.Swap(0); n < c.low || n > c.high {
				t.Errorf("%s: %d requests, want %d to %d", c.name, n, c.low, c.high)
			}
		}
	})
}
