package transport_test

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/internal/cluster/raftlog"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
)

// After a follower refuses an append, the Raft library stops reading answers but may still send another append. That
// send must fail instead of blocking forever.
func TestPipelineClosesAfterRefusal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memcluster.NewNetwork(1)
		leader := newMember(t, network, "n1")
		follower := newMember(t, network, "n2")
		leader.start()
		follower.start()
		defer leader.stop()
		defer follower.stop()
		hears := follower.mux.Transport(1, raftlog.New(slog.New(slog.DiscardHandler)))
		defer hears.Close()
		go func() { // plays a follower that refuses every append
			for rpc := range hears.Consumer() {
				rpc.Respond(&raft.AppendEntriesResponse{Term: 1}, nil)
				if rpc.Command.(*raft.AppendEntriesRequest).Term == 9 {
					return
				}
			}
		}()
		speaks := leader.mux.Transport(1, raftlog.New(slog.New(slog.DiscardHandler)))
		defer speaks.Close()
		pipeline, err := speaks.AppendEntriesPipeline(follower.id(), raft.ServerAddress(follower.address()))
		must(t, err)

		stopped := make(chan struct{})
		go func() { // like the Raft library, stops reading at the first refusal
			defer close(stopped)
			for answer := range pipeline.Consumer() {
				if !answer.Response().Success {
					return
				}
			}
		}()
		sent := make(chan error)
		go func() {
			for {
				_, err := pipeline.AppendEntries(&raft.AppendEntriesRequest{Term: 1, Entries: []*raft.Log{{Index: 1}}},
					&raft.AppendEntriesResponse{})
				if err != nil {
					sent <- err
					return
				}
			}
		}()
		select {
		case <-sent:
		case <-time.After(time.Minute):
			t.Error("a send is blocked")
		}
		<-stopped
		must(t, pipeline.Close())
		must(t, speaks.AppendEntries(follower.id(), raft.ServerAddress(follower.address()),
			&raft.AppendEntriesRequest{Term: 9}, &raft.AppendEntriesResponse{}))
	})
}
