package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/storage"
)

// This file changes who leads a shard.

// TransferLeadership hands leadership of a shard to the named node, and waits until that node leads. It must be
// called on the current leader. Naming that leader itself does nothing. If a different node wins the election, the
// error names it. Automatic balancing may later move leadership again.
func (n *Node) TransferLeadership(ctx context.Context, shard holdfast.ShardID, name string) error {
	g, err := n.group(shard)
	if err != nil {
		return err
	}
	if !g.proposer.isServing() {
		return g.proposer.notLeaderError()
	}
	server, err := g.findVoter(name)
	if err != nil || string(server.ID) == g.nodeID {
		return err
	}
	request := transferRequest{ctx: ctx, to: server, done: make(chan error, 1)}
	select {
	case g.transferRequests <- request:
	case <-ctx.Done():
		return g.unavailableError(fmt.Sprintf("the shard's leader is busy; %s was not asked", name), ctx.Err())
	case <-g.stopped:
		return g.proposer.notLeaderError()
	}
	select {
	case err := <-request.done:
		if err != nil {
			return g.unavailableError(fmt.Sprintf("leadership was not transferred: %s did not accept it in time", name),
				err)
		}
	case <-ctx.Done():
		return g.unavailableError(
			fmt.Sprintf("it is unknown whether %s has accepted the leadership: see cluster status", name), ctx.Err())
	case <-g.stopped:
		return g.proposer.notLeaderError()
	}
	return g.awaitNewLeader(ctx, server)
}

// Campaign makes this node start an election for a shard now, even if it leads the shard, and does not wait for the
// result. It lets a cluster with long timeouts start at once. If this node's log is behind, it loses, and the shard has
// no leader until the next election; use TransferLeadership to move a leader.
func (n *Node) Campaign(shard holdfast.ShardID) error {
	g, err := n.group(shard)
	if err != nil {
		return err
	}
	// Raft has no method for this, but it obeys the message with which a leader hands over.
	request := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}
	self := raft.ServerID(g.nodeID)
	address := raft.ServerAddress(n.cfg.RaftAddress)
	return g.transport.TimeoutNow(self, address, request, &raft.TimeoutNowResponse{})
}

func (g *group) unavailableError(message string, err error) error {
	return &holdfast.Error{
		Kind:       holdfast.Unavailable,
		Shard:      g.shard,
		RetryAfter: retryAfterElection,
		Message:    message,
		Err:        err,
	}
}

// findVoter returns the voting member with the given name, which may be this node. It returns an error if that member
// is unknown or cannot take over leadership now.
func (g *group) findVoter(name string) (raft.Server, error) {
	refuse := func(kind holdfast.Kind, format string, args ...any) (raft.Server, error) {
		return raft.Server{}, &holdfast.Error{Kind: kind, Shard: g.shard, Message: fmt.Sprintf(format, args...)}
	}
	servers := g.servers()
	for _, peer := range g.peers.All() {
		if !peer.HasAnswered || peer.Name != name {
			continue
		}
		i := slices.IndexFunc(servers, func(s raft.Server) bool { return string(s.ID) == peer.ID })
		switch {
		case i < 0:
			return refuse(holdfast.Invalid, "%s has no copy of the shard", name)
		case servers[i].Suffrage != raft.Voter:
			return refuse(holdfast.Invalid, "%s is a learner and cannot lead", name)
		case peer.ID == g.nodeID:
			return servers[i], nil
		case !peer.Reachable(g.timing.PeerPoll):
			continue // keep looking: a replacement node has the same name as the dead one
		case !g.isFollowing(servers[i].ID):
			return refuse(
				holdfast.Unavailable,
				"%s does not follow the leader yet, because it was just started or is disconnected; leadership was not transferred",
				name,
			)
		}
		return servers[i], nil
	}
	// If the name is in Raft's configuration, the member exists even though this leader has not heard from it. Report
	// it as unavailable rather than unknown.
	if slices.ContainsFunc(servers, func(s raft.Server) bool { return storage.NodeName(string(s.ID)) == name }) {
		return refuse(holdfast.Unavailable, "%s does not answer; leadership was not transferred", name)
	}
	return refuse(holdfast.NotFound, "the shard's leader knows no node %q", name)
}

// awaitNewLeader waits for the result of a leadership transfer. It returns an error unless the target server becomes
// the leader.
func (g *group) awaitNewLeader(ctx context.Context, to raft.Server) error {
	// The timeout is long enough for one election to fail and be repeated.
	ctx, cancel := context.WithTimeout(ctx, 4*g.timing.ElectionTimeout)
	defer cancel()
	ticker := time.NewTicker(g.timing.HeartbeatTimeout / 10)
	defer ticker.Stop()
	for {
		_, id := g.raft.LeaderWithID()
		switch {
		case id == to.ID:
			return nil
		case id != "" && string(id) != g.nodeID:
			return g.unavailableError(fmt.Sprintf("leadership went to %s instead", id), nil)
		case g.raft.State() == raft.Leader: // ask Raft directly, because the proposer's state may lag behind
			return g.unavailableError("leadership was transferred, and came back", nil)
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return g.unavailableError("leadership was transferred, but the new leader is not known yet", ctx.Err())
		}
	}
}

var errNoFollower = errors.New("no other node follows this leader")

// transferLeadership hands leadership to the first candidate that accepts it. Raft rejects new entries during a
// transfer, so commands wait in the proposer's queue meanwhile. If the transfer fails, this node proposes them as
// usual.
func (g *group) transferLeadership(ctx context.Context, candidates ...raft.Server) (err error) {
	candidates = slices.DeleteFunc(slices.Clone(candidates), func(s raft.Server) bool { return !g.isFollowing(s.ID) })
	if len(candidates) == 0 {
		return errNoFollower
	}
	noneInFlight := g.proposer.pause()
	defer g.proposer.resume()
	if err := sleep(ctx, g.timing.ElectionTimeout, noneInFlight); err != nil {
		return err
	}
	for _, server := range candidates {
		err = g.awaitFuture(ctx, g.raft.LeadershipTransferToServer(server.ID, server.Address))
		if err == nil ||
			g.raft.State() != raft.Leader {
			return nil
		}
	}
	// The transfer failed, and Raft may be stuck refusing new entries. To find out, start a dummy read, which makes
	// this node propose an entry. If Raft keeps refusing the entry, restartIfTransferStuck restarts the group.
	_ = g.proposer.enqueueRead(make(chan error, 1))
	return err
}

// transferAllShards hands every shard that this node leads to another node.
func (n *Node) transferAllShards() {
	ctx, cancel := context.WithTimeout(context.Background(), 2*n.cfg.Timing.ElectionTimeout)
	defer cancel()
	var transfers sync.WaitGroup
	for _, s := range n.shards() {
		g := s.currentGroup()
		if g == nil || !g.proposer.isServing() {
			continue
		}
		if others := g.otherVoters(); len(others) > 0 {
			transfers.Go(func() {
				if err := g.transferLeadership(ctx, others...); err != nil {
					n.log.Warn("leadership was not transferred", "shard", uint32(s.id), "error", err)
				}
			})
		}
	}
	transfers.Wait()
}

// runTransfer executes a leadership transfer that an operator requested, and sends the result to t.done.
func (g *group) runTransfer(ctx context.Context, t transferRequest, now time.Duration) {
	if t.ctx.Err() != nil {
		t.done <- t.ctx.Err() // the request was cancelled or timed out while it was queued
		return
	}
	g.log.Info("transferring leadership on an operator's request", "shard", uint32(g.shard), "to", string(t.to.ID))
	g.tasks.lastTransferAt = max(now, 1)
	t.done <- g.transferLeadership(ctx, t.to)
}

// balanceLeaders spreads the leaders of all shards evenly over the nodes, by transferring this shard's leadership to
// the node chosen by preferredLeader. If this node's clock is wrong, any other node is acceptable, and if it is outside the
// leader zones, any node in them. It waits at least Timing.RebalanceInterval after each attempt, and unless this node is outside
// those zones, after it became leader.
func (g *group) balanceLeaders(ctx context.Context, now time.Duration) {
	tasks := &g.tasks
	var nearer []raft.Server
	if !g.peers.Self().InLeaderZone {
		nearer = slices.DeleteFunc(g.inLeaderZones(g.otherVoters()), func(s raft.Server) bool { return !g.isFitToLead(s) })
	}
	if len(nearer) == 0 && now-tasks.servingSince < g.timing.RebalanceInterval ||
		tasks.lastTransferAt != 0 && now-tasks.lastTransferAt < g.timing.RebalanceInterval {
		return
	}
	skew := g.peers.ClockSkewError()
	preferred, ok := g.preferredLeader()
	if !ok && len(nearer) > 0 {
		preferred = nearer[0]
		ok = true
	}
	if skew == nil && (!ok || string(preferred.ID) == g.nodeID) {
		return
	}
	tasks.lastTransferAt = max(now, 1)
	var err error
	if skew != nil {
		g.log.Warn("transferring leadership away", "shard", uint32(g.shard), "reason", skew)
		err = g.transferLeadership(ctx, g.otherVoters()...)
	} else {
		g.log.Info("transferring leadership to the preferred node", "shard", uint32(g.shard), "to",
			string(preferred.ID))
		err = g.transferLeadership(ctx, preferred)
	}
	if err != nil {
		g.log.Warn("leadership stayed", "shard", uint32(g.shard), "error", err)
	}
}

// transferIfUnhealthy transfers leadership to a healthier node if this node's disk is nearly full or slow, or if an
// operator is draining this node.
func (g *group) transferIfUnhealthy(ctx context.Context, now time.Duration) {
	tasks := &g.tasks
	if g.raft.State() != raft.Leader || tasks.lastTransferAt != 0 && now-tasks.lastTransferAt < g.timing.PeerPoll {
		return
	}
	others := g.fasterVoters()
	why := "this node's disk is slow"
	level := slog.LevelWarn
	switch {
	case g.storage.DiskLow():
		others = g.healthyVoters()
		why = "this node is short of disk space"
	case g.peers.Self().Draining:
		others = g.healthyVoters()
		why = "an operator drains this node"
		level = slog.LevelInfo
	}
	if len(others) == 0 {
		return
	}
	tasks.lastTransferAt = max(now, 1)
	g.log.Log(ctx, level, "transferring leadership away", "shard", uint32(g.shard), "reason", why)
	if err := g.transferLeadership(ctx, others...); err != nil {
		g.log.Warn("leadership stayed", "shard", uint32(g.shard), "error", err)
	}
}

// preferredLeader returns the voter that should lead this shard. It orders the voters in the leader zones, or else all, so that
// neighbours are in different zones where possible, and assigns the shards to them round-robin. ok is false while the chosen
// voter cannot lead.
func (g *group) preferredLeader() (s raft.Server, ok bool) {
	voters := slices.DeleteFunc(g.servers(), func(s raft.Server) bool { return s.Suffrage != raft.Voter })
	if len(voters) == 0 {
		return s, false
	}
	slices.SortFunc(voters, func(a, b raft.Server) int { return strings.Compare(string(a.ID), string(b.ID)) })
	votersInZone := map[string]int{}
	rankInZone := map[raft.ServerID]int{}
	for _, v := range voters {
		peer, known := g.peers.ByID(v.ID)
		if !known && g.peers.Self().Zone != "" {
			// The voter's zone is unknown to this node. Choose no preferred leader, because a node that knows the zone
			// might choose differently.
			return s, false
		}
		rankInZone[v.ID] = votersInZone[peer.Zone]
		votersInZone[peer.Zone]++
	}
	slices.SortStableFunc(voters, func(a, b raft.Server) int { return cmp.Compare(rankInZone[a.ID], rankInZone[b.ID]) })
	if near := g.inLeaderZones(voters); len(near) > 0 {
		voters = near
	}
	s = voters[int(g.shard)%len(voters)]
	return s, string(s.ID) == g.nodeID || g.isFitToLead(s)
}

// isFitToLead reports whether another voter can be asked to lead without need. Each attempt pauses the shard.
func (g *group) isFitToLead(s raft.Server) bool {
	peer, known := g.peers.ByID(s.ID)
	hasRightClock := (peer.ClockOffset + g.peers.ClockSkew()).Abs() <= g.timing.SkewMax // otherwise it would refuse
	return known && hasRightClock && g.canLead(peer) && g.hasShownItsDisk(s.ID)
}
