package transport

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// This file keeps the Raft library's replication backoff short. It doubles with every failed append, up to 10.24 s, and
// nothing interrupts it (hashicorp/raft v1.7.3, replicateTo). So a follower that returns would get heartbeats, and keep
// its leader in office, but no entries. If the quorum needs it, the shard takes no writes for that long.

// SetRaft gives the transport the Raft that uses it. Without it, failed appends return at once.
func (t *RaftTransport) SetRaft(r *raft.Raft) { t.raft.Store(r) }

// awaitFollower holds the failure of an append back while the follower's heartbeats fail too, so that the library counts
// a whole outage as one failure. It returns when the library wants to stop replicating, which also ends the heartbeats.
func (t *RaftTransport) awaitFollower(id raft.ServerID, term uint64) {
	for t.isUnreachable(id) && t.replicatesTo(id, term) {
		select {
		case <-time.After(t.cfg.Timing.Heartbeat / 2):
		case <-t.layer.done:
			return
		}
	}
}

func (t *RaftTransport) recordHeartbeat(id raft.ServerID, err error) {
	if err == nil {
		t.unreachable.Delete(id)
	} else {
		t.unreachable.Store(id, nil)
	}
}

func (t *RaftTransport) isUnreachable(id raft.ServerID) bool {
	_, failed := t.unreachable.Load(id)
	return failed
}

func (t *RaftTransport) replicatesTo(id raft.ServerID, term uint64) bool {
	r := t.raft.Load()
	return r != nil && r.State() == raft.Leader && r.CurrentTerm() == term &&
		slices.ContainsFunc(r.GetConfiguration().Configuration().Servers, func(s raft.Server) bool { return s.ID == id })
}
