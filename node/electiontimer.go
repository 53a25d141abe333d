package node

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/hashicorp/raft"
)

// The Raft library checks for a missing leader at random moments, one to two heartbeat timeouts apart, so a follower
// may notice only after three heartbeat timeouts. A voter that has not noticed yet refuses its vote, so an election
// succeeds only when all followers have noticed. This timer makes every follower check as soon as its election
// timeout has passed.

// runElectionTimer is the goroutine that makes Raft check for its leader after the heartbeat timeout, plus up to half of
// it at random. The random part lets one follower become a candidate before the others, because a vote takes
// some milliseconds.
func (g *group) runElectionTimer(ctx context.Context) {
	for {
		timeout := g.timing.HeartbeatTimeout + rand.N(g.timing.HeartbeatTimeout/2)
		for left := timeout; left > 0; left = timeout - g.leaderSilence() {
			if sleep(ctx, left, nil) != nil {
				return
			}
		}
		g.triggerElectionCheck()
	}
}

// leaderSilence returns for how long a follower has not heard from its leader; 0 if this node is not a follower. Unlike
// sinceLeaderContact, it counts from the zero time if the node never had a leader.
func (g *group) leaderSilence() time.Duration {
	if g.raft.State() != raft.Follower {
		return 0
	}
	return time.Since(g.raft.LastContact())
}

// triggerElectionCheck makes Raft check now whether its leader was silent for the heartbeat timeout. Raft does that
// when the heartbeat timeout is shortened, so this method raises the timeout by a millisecond and then restores it.
func (g *group) triggerElectionCheck() {
	for _, longer := range []time.Duration{time.Millisecond, 0} {
		err := g.reloadRaftConfig(func(c *raft.ReloadableConfig) {
			c.HeartbeatTimeout, c.ElectionTimeout = g.timing.HeartbeatTimeout+longer, g.timing.ElectionTimeout+longer
		})
		if err != nil {
			g.log.Error("could not reset the election timer of Raft: a failover takes longer", "shard", uint32(g.shard), "error", err)
		}
	}
}
