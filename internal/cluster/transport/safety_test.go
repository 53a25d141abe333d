package transport_test

import (
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/internal/cluster/raftlog"
	"github.com/holdfast-db/holdfast/internal/cluster/transport"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
)

// subject is a Raft server on the node n2, to which a test sends the messages of a leader n1.
type subject struct {
	*raft.Raft
	store     *raft.InmemStore
	fsm       *raft.MockFSM
	transport *transport.RaftTransport
	leader    *transport.RaftTransport
}

// newSubject starts a subject in term 1. Its log has one entry: a configuration with these voters.
func newSubject(t *testing.T, voters ...string) *subject {
	network := memcluster.NewNetwork(1)
	here := listen(t, network, "n1")
	there := listen(t, network, "n2")
	cfg := raft.DefaultConfig()
	cfg.LocalID = "n2-1"
	cfg.Logger = raftlog.New(slog.New(slog.DiscardHandler))
	s := &subject{store: raft.NewInmemStore(), fsm: &raft.MockFSM{},
		transport: there.Transport(1, cfg.Logger), leader: here.Transport(1, cfg.Logger)}
	var members raft.Configuration
	for _, name := range voters {
		members.Servers = append(members.Servers,
			raft.Server{ID: raft.ServerID(name + "-1"), Address: raft.ServerAddress(name + ":7000")})
	}
	snapshots := raft.NewInmemSnapshotStore()
	must(t, raft.BootstrapCluster(cfg, s.store, s.store, snapshots, s.transport, members))
	var err error
	s.Raft, err = raft.NewRaft(cfg, s.fsm, s.store, s.store, snapshots, s.transport)
	must(t, err)
	s.transport.SetRaft(s.Raft)
	t.Cleanup(func() {
		must(t, errors.Join(s.Shutdown().Error(), s.leader.Close(), here.Close(), there.Close()))
		time.Sleep(time.Minute) // for the goroutines of the connections
	})
	return s
}

// heartbeatIn returns the leader's heartbeat in a term.
func heartbeatIn(term uint64) *raft.AppendEntriesRequest {
	return &raft.AppendEntriesRequest{Term: term,
		RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("n1-1"), Addr: []byte("n1:7000")}}
}

// receive sends a request to the subject, which must accept it.
func (s *subject) receive(t *testing.T, r *raft.AppendEntriesRequest) {
	t.Helper()
	var answer raft.AppendEntriesResponse
	must(t, s.leader.AppendEntries("n2-1", "n2:7000", r, &answer))
	if !answer.Success {
		t.Fatalf("%+v is refused: %+v", r, answer)
	}
}

// Such an entry would have the index and the term of the new leader's first, and so would never be replaced by it.
func TestDeposedLeaderWritesNoEntryInItsSuccessorsTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSubject(t, "n2")
		<-s.LeaderCh()
		must(t, s.Barrier(0).Error())
		successorsTerm := s.CurrentTerm() + 1
		s.receive(t, heartbeatIn(successorsTerm))
		if err := s.Apply([]byte("sale"), 0).Error(); !errors.Is(err, raft.ErrNotLeader) {
			t.Errorf("a command after the successor's heartbeat: %v, want %v", err, raft.ErrNotLeader)
		}
		var last raft.Log
		must(t, s.store.GetLog(s.LastIndex(), &last))
		if last.Term == successorsTerm {
			t.Errorf("entry %d, %q, has the successor's term", last.Index, last.Data)
		}
	})
}

func TestOnlyHeartbeatsThatChangeNothingTakeTheFastPath(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSubject(t, "n1", "n2")
		fast := make(chan struct{}, 1)
		s.transport.SetHeartbeatHandler(func(rpc raft.RPC) {
			fast <- struct{}{}
			rpc.Respond(&raft.AppendEntriesResponse{Success: true}, nil)
		})
		check := func(what string, term uint64, want bool) {
			s.receive(t, heartbeatIn(term))
			if got := len(fast) > 0; got != want {
				t.Errorf("a heartbeat %s takes the fast path: %v, want %v", what, got, want)
			}
			if len(fast) > 0 {
				<-fast
			}
		}
		check("of a new term", 3, false)
		check("of the follower's term", 3, true)
		for s.State() != raft.Candidate {
			time.Sleep(time.Second)
		}
		check("of an old term", 2, true)
		check("of the candidate's term", 3, false)
		s.transport.SetRaft(nil)
		check("that arrives before SetRaft", 3, false)
	})
}

func TestFollowerCommitsNoEntryThatTheLeaderHasNotConfirmed(t *testing.T) {
	for name, pipelined := range map[string]bool{"single": false, "pipelined": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSubject(t, "n1", "n2")
				uncommitted := heartbeatIn(2)
				uncommitted.PrevLogEntry = 1
				uncommitted.PrevLogTerm = 1
				uncommitted.Entries = []*raft.Log{{Index: 2, Term: 2, Data: []byte("sale")}}
				s.receive(t, uncommitted)

				// The next leader has committed another entry 2 since it chose the entries for this append.
				probe := heartbeatIn(3)
				probe.PrevLogEntry = 1
				probe.PrevLogTerm = 1
				probe.LeaderCommitIndex = 2
				if pipelined {
					p, err := s.leader.AppendEntriesPipeline("n2-1", "n2:7000")
					must(t, err)
					defer closeAll(t, p)
					_, err = p.AppendEntries(probe, &raft.AppendEntriesResponse{})
					must(t, err)
					must(t, (<-p.Consumer()).Error())
				} else {
					s.receive(t, probe)
				}
				synctest.Wait()
				if applied := s.fsm.Logs(); len(applied) > 0 || s.CommitIndex() != 1 {
					t.Errorf("the follower has applied %q and committed up to %d, want nothing and 1", applied, s.CommitIndex())
				}
			})
		})
	}
}

// A heartbeat on the fast path can still write to the shard's stores, which are closed right after the transport.
func TestCloseWaitsForAReceivedHeartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSubject(t, "n1", "n2")
		began := make(chan struct{})
		handled := make(chan struct{})
		s.transport.SetHeartbeatHandler(func(raft.RPC) {
			close(began)
			time.Sleep(time.Second)
			close(handled)
		})
		go func() {
			_ = s.leader.AppendEntriesNow("n2-1", "n2:7000", heartbeatIn(1), &raft.AppendEntriesResponse{})
		}()
		<-began
		must(t, s.transport.Close())
		select {
		case <-handled:
		default:
			t.Error("Close has returned before the heartbeat's handler")
		}
	})
}
