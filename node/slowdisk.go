package node

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/internal/cluster/transport"
)

// This file makes the cluster elect a new leader if the current leader's disk hangs. Raft does not do so itself,
// because the leader's heartbeats need no disk and keep the followers from starting an election. A watchdog therefore
// times each log append. If one takes too long, the leader refuses requests (proposer.setDiskStalled) and stops sending
// messages (transport.RaftTransport.Muted). The followers see a disconnected leader and elect a new one.
//
// If the leader's disk is slow but does not hang, the leader transfers leadership to a follower with a much faster disk
// (transferIfUnhealthy). If all disks are slow, it stays, because an election would only add more disk writes.

const (
	// stallTimeoutFactor is how many election timeouts a write to the Raft log may take before the leader steps down.
	// The limit is about as long as an election takes, so stepping down needlessly at most doubles the callers' wait.
	stallTimeoutFactor = 2
	// fasterDiskFactor is how many times faster another node's disk must be to justify transferring leadership to
	// that node.
	fasterDiskFactor = 3
)

// appendTimeout returns how long a log append may take before this leader steps down. If all followers are slow too,
// the timeout is longer, because a new leader would do no better.
func (g *group) appendTimeout() time.Duration {
	return max(stallTimeoutFactor*g.timing.ElectionTimeout, fasterDiskFactor*g.transport.Acks.Fastest())
}

// slowAppendThreshold returns how long a write to the Raft log may take before it counts as slow. A node whose last
// write was slow should not lead.
func (g *group) slowAppendThreshold() time.Duration { return g.timing.ElectionTimeout }

// onDiskStall is called by the watchdog that times log appends. Its argument is true when an append has timed out, and
// false when that append finally completes.
func (g *group) onDiskStall(stalled bool) {
	if g.proposer.setDiskStalled(stalled) {
		g.log.Warn("the disk of the log does not respond: this leader steps down", "shard", uint32(g.shard))
	}
}

// onAppendDone records the duration of a log append. After a slow append it wakes runLeaderTasks. That function may
// transfer leadership to a node with a faster disk, or let this node resume leading now that its disk has responded.
func (g *group) onAppendDone(took time.Duration) {
	g.tally.RecordAppend(took)
	if took >= g.slowAppendThreshold() {
		g.notifyLeaderTasks()
	}
}

// resumeLeadership lets this node lead again after a disk stall. It has no effect until the disk has responded.
func (g *group) resumeLeadership() {
	if g.proposer.isPausedForDiskStall() {
		g.proposer.resumeLeadership()
	}
}

// fasterVoters returns the other voters whose disks are much faster than this node's, judging by their recent log
// appends. It returns nil unless this node's last append was slow.
func (g *group) fasterVoters() []raft.Server {
	ours := g.stores.LastAppend()
	if ours.Took() < g.slowAppendThreshold() {
		return nil
	}
	return slices.DeleteFunc(g.healthyVoters(), func(s raft.Server) bool {
		theirs := g.transport.Acks.Of(s.ID)
		// Exclude a follower whose disk is not much faster than ours, or was last measured before our slow write began.
		return !theirs.SentAt.After(ours.Began) || fasterDiskFactor*theirs.Took > ours.Took()
	})
}

// healthyVoters returns the other voters that can lead.
func (g *group) healthyVoters() []raft.Server {
	return slices.DeleteFunc(g.otherVoters(), func(s raft.Server) bool {
		peer, known := g.peers.ByID(s.ID)
		return !known || !g.canLead(peer)
	})
}

// canLead reports whether a node could take over leadership. The node must respond, follow this leader, have free
// disk space and a fast disk, and not be barred from leading by an operator (draining).
func (g *group) canLead(peer transport.Peer) bool {
	id := raft.ServerID(peer.ID)
	took := g.transport.Acks.Of(id).Took
	return peer.Reachable(g.timing.PeerPoll) && g.isFollowing(id) && !peer.DiskLow && !peer.Draining &&
		took < g.slowAppendThreshold()
}

// hasShownItsDisk reports whether a node has written entries of this term, or has none to write. Until then its
// acknowledgements say nothing about its disk, which may be why it is no longer the leader.
func (g *group) hasShownItsDisk(id raft.ServerID) bool {
	ack := g.transport.Acks.Of(id)
	return ack.Term == g.raft.CurrentTerm() || ack.MatchIndex >= g.raft.LastIndex()
}

// isFollowing reports whether a node has recently acknowledged an append from this leader. Even an idle leader sends
// appends: see Timing.idleAppend. A node that is merely reachable may not be ready to lead: after it
// restarts, it answers heartbeats before it has the log.
func (g *group) isFollowing(id raft.ServerID) bool {
	return time.Since(
		g.transport.Acks.Of(id).LastAckAt) < g.timing.ElectionTimeout+g.timing.idleAppend()+2*g.timing.Commit
}
