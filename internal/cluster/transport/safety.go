package transport

import "github.com/hashicorp/raft"

// This file guards against two ways in which hashicorp/raft v1.7.3 lets replicas apply different entries. See decision 150 in
// docs/decisions.

// SetHeartbeatHandler sets the library's fast path, which handles a heartbeat on the goroutine of its connection, so that it
// need not wait for the follower's disk.
//
// A heartbeat that would change the term or the state goes to the main loop instead. On the fast path it would depose a leader
// whose loop does not notice, and writes its next entry with the successor's term (hashicorp/raft#695).
//
// Close waits for the handler. The library's Shutdown does not, and the handler panics if the stable store is closed.
func (t *RaftTransport) SetHeartbeatHandler(handle func(raft.RPC)) {
	t.NetworkTransport.SetHeartbeatHandler(func(rpc raft.RPC) {
		t.mu.Lock()
		fast := !t.closed && t.raft != nil && changesNothing(t.raft, rpc.Command.(*raft.AppendEntriesRequest))
		if fast {
			t.handling.Add(1)
			defer t.handling.Done()
		}
		t.mu.Unlock()
		if fast {
			handle(rpc)
		} else {
			t.toMainLoop(rpc)
		}
	})
}

// changesNothing reports whether a heartbeat leaves r's term and state as they are.
func changesNothing(r *raft.Raft, heartbeat *raft.AppendEntriesRequest) bool {
	term := r.CurrentTerm()
	return heartbeat.Term < term || heartbeat.Term == term && r.State() == raft.Follower
}

// Consumer returns the channel from which the library's main loop takes requests.
func (t *RaftTransport) Consumer() <-chan raft.RPC { return t.requests }

// forwardRequests is the goroutine that passes all requests but heartbeats to the main loop, until the transport is closed.
func (t *RaftTransport) forwardRequests() {
	for {
		select {
		case rpc := <-t.NetworkTransport.Consumer():
			t.toMainLoop(rpc)
		case <-t.layer.done:
			return
		}
	}
}

func (t *RaftTransport) toMainLoop(rpc raft.RPC) {
	select {
	case t.requests <- rpc:
	case <-t.layer.done:
	}
}

// limitCommitIndex keeps an append from committing entries after its own last one, as figure 2 of the Raft paper requires. The
// library's follower commits up to the end of its log instead, where entries of an earlier leader may still be.
func limitCommitIndex(r *raft.AppendEntriesRequest) {
	r.LeaderCommitIndex = min(r.LeaderCommitIndex, r.PrevLogEntry+uint64(len(r.Entries)))
}
