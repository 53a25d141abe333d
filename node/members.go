package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/storage"
)

// This file changes who leads a shard and who belongs to it: leadership transfers, and promoting, demoting and removing
// members.

// TransferLeadership hands leadership of a shard to the named member, and waits until that member leads. It must be
// called on the current leader. Naming that leader itself does nothing. If a different member wins the election, the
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
			return g.unavailableError(fmt.Sprintf("leadership was not transferred: %s did not accept it in time", name), err)
		}
	case <-ctx.Done():
		return g.unavailableError(fmt.Sprintf("it is unknown whether %s has accepted the leadership: see cluster status", name), ctx.Err())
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
	self, address := raft.ServerID(g.nodeID), raft.ServerAddress(n.cfg.RaftAddress)
	return g.transport.TimeoutNow(self, address, request, &raft.TimeoutNowResponse{})
}

func (g *group) unavailableError(message string, err error) error {
	return &holdfast.Error{Kind: holdfast.Unavailable, Shard: g.shard, RetryAfter: retryAfterElection, Message: message, Err: err}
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
			return refuse(holdfast.Unavailable, "%s does not follow the leader yet, because it was just started or is disconnected; leadership was not transferred", name)
		}
		return servers[i], nil
	}
	// If the name is in Raft's configuration, the member exists even though this leader has not heard from it. Report
	// it as unavailable rather than unknown.
	if slices.ContainsFunc(servers, func(s raft.Server) bool { return storage.NodeName(string(s.ID)) == name }) {
		return refuse(holdfast.Unavailable, "%s does not answer; leadership was not transferred", name)
	}
	return refuse(holdfast.NotFound, "the shard's leader knows no member %q", name)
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

var errNoFollower = errors.New("no other member follows this leader")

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
		if err = g.awaitFuture(ctx, g.raft.LeadershipTransferToServer(server.ID, server.Address)); err == nil || g.raft.State() != raft.Leader {
			return nil
		}
	}
	// The transfer failed, and Raft may be stuck refusing new entries. To find out, start a dummy read, which makes
	// this node propose an entry. If Raft keeps refusing the entry, restartIfTransferStuck restarts the group.
	_ = g.proposer.enqueueRead(make(chan error, 1))
	return err
}

// transferAllShards hands every shard that this node leads to another member.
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

// caughtUpLagMax is how many log entries a member may lag behind the leader and still count as caught up. Under full
// load, the leader writes that many in less than a second.
const caughtUpLagMax = 500

// ChangeMember promotes, demotes or removes a member of a shard, and waits until the change is committed. It is
// idempotent and must be called on the shard's leader. If the leader itself is to be demoted or removed, it only hands
// over leadership, and the caller must repeat the call on the new leader. A change that would leave the shard without a
// working majority is refused.
func (n *Node) ChangeMember(ctx context.Context, shard holdfast.ShardID, change MemberChange, id string) error {
	g, err := n.group(shard)
	if err != nil {
		return err
	}
	if !g.proposer.isServing() {
		return g.proposer.notLeaderError()
	}
	request := changeRequest{ctx: ctx, change: change, id: raft.ServerID(id), done: make(chan error, 1)}
	select {
	case g.changeRequests <- request:
	case <-ctx.Done():
		return g.unavailableError("the shard's leader is busy; nothing was changed", ctx.Err())
	case <-g.stopped:
		return g.proposer.notLeaderError()
	}
	select {
	case err := <-request.done:
		return err
	case <-ctx.Done():
		return g.unavailableError("it is unknown whether the members have changed: see cluster members list", ctx.Err())
	case <-g.stopped:
		return g.proposer.notLeaderError()
	}
}

// changeMember executes an operator's request to promote, demote or remove a member of this group.
func (g *group) changeMember(ctx context.Context, c changeRequest) error {
	if err := c.ctx.Err(); err != nil {
		return err
	}
	servers := g.servers()
	i := slices.IndexFunc(servers, func(s raft.Server) bool { return s.ID == c.id })
	if i < 0 {
		if c.change == Remove {
			return nil
		}
		return &holdfast.Error{Kind: holdfast.NotFound, Shard: g.shard, Message: fmt.Sprintf("%s is not a member of the shard yet: start it, and wait until it is a learner", c.id)}
	}
	server := servers[i]
	if voter := server.Suffrage == raft.Voter; c.change == Promote && voter || c.change == Demote && !voter {
		return nil
	}
	if err := g.checkChange(servers, server, c.change); err != nil {
		return err
	}
	if string(c.id) == g.nodeID {
		if err := g.transferLeadership(ctx, g.healthyVoters()...); err != nil {
			return g.unavailableError("the leader cannot be changed while no other member can lead; nothing was changed", err)
		}
		return g.proposer.notLeaderError()
	}
	g.log.Info("changing a member", "shard", uint32(g.shard), "peer", string(c.id), "change", c.change)
	switch c.change {
	case Promote:
		return g.awaitChange(ctx, g.raft.AddVoter(server.ID, server.Address, 0, 0))
	case Demote:
		return g.awaitChange(ctx, g.raft.DemoteVoter(server.ID, 0, 0))
	}
	if g.tasks.removedAt == nil {
		g.tasks.removedAt = map[raft.ServerID]time.Time{}
	}
	g.tasks.removedAt[server.ID] = time.Now()
	return g.awaitChange(ctx, g.raft.RemoveServer(server.ID, 0, 0))
}

func (g *group) awaitChange(ctx context.Context, f raft.Future) error {
	if err := g.awaitFuture(ctx, f); err != nil {
		return g.unavailableError("the change was not confirmed: see cluster members list", err)
	}
	return nil
}

// checkChange refuses a change that would leave too few reachable, caught-up voters.
func (g *group) checkChange(servers []raft.Server, member raft.Server, change MemberChange) error {
	refuse := func(format string, args ...any) error {
		return &holdfast.Error{Kind: holdfast.Invalid, Shard: g.shard, Message: fmt.Sprintf(format, args...) + "; nothing was changed"}
	}
	if change == Promote && !g.hasCaughtUp(member.ID) {
		return refuse("%s has not caught up with the shard's log yet", member.ID)
	}
	if peer, known := g.peers.ByID(member.ID); change == Promote && known && peer.PersonKeysMissing {
		return refuse("%s has not copied the keys to personal data yet", member.ID)
	}
	voters, healthy := 0, 0
	for _, s := range servers {
		voter := s.Suffrage == raft.Voter
		if s.ID == member.ID {
			voter = change == Promote
		}
		if !voter {
			continue
		}
		voters++
		if g.hasCaughtUp(s.ID) {
			healthy++
		}
	}
	if needed := voters/2 + 1; healthy < needed {
		return refuse("shard %d would have %d voters, of which %d answer and have caught up, but %d are needed", g.shard, voters, healthy, needed)
	}
	return nil
}

// hasCaughtUp reports whether a member receives this leader's log and is at most caughtUpLagMax entries behind.
func (g *group) hasCaughtUp(id raft.ServerID) bool {
	return string(id) == g.nodeID || g.isFollowing(id) && g.transport.Acks.Of(id).MatchIndex+caughtUpLagMax >= g.raft.LastIndex()
}

// replaceAfter is how long a voter must be silent before a new node of the same name can replace it.
const replaceAfter = 10 * time.Second

// replaceWipedVoters looks for a member that came back with an empty disk. Such a member has its old name but a new id,
// so it appears twice: as a learner (non-voter), and as a voter that no longer answers. Once the learner has caught up,
// it is promoted and the old voter is removed.
func (g *group) replaceWipedVoters(ctx context.Context) {
	servers := g.servers()
	for _, learner := range servers {
		if learner.Suffrage == raft.Voter || !g.hasCaughtUp(learner.ID) {
			continue
		}
		name := storage.NodeName(string(learner.ID))
		old := slices.IndexFunc(servers, func(s raft.Server) bool {
			return s.Suffrage == raft.Voter && storage.NodeName(string(s.ID)) == name && time.Since(g.transport.Acks.Of(s.ID).LastAckAt) > replaceAfter
		})
		if old < 0 || string(servers[old].ID) == g.nodeID {
			continue
		}
		g.log.Warn("a member has lost its data and caught up: it votes again", "shard", uint32(g.shard), "peer", string(learner.ID), "before", string(servers[old].ID))
		for _, c := range []changeRequest{{ctx: ctx, change: Promote, id: learner.ID}, {ctx: ctx, change: Remove, id: servers[old].ID}} {
			if err := g.changeMember(ctx, c); err != nil {
				g.log.Warn("the member could not be replaced yet", "shard", uint32(g.shard), "error", err)
				return
			}
		}
		return
	}
}

// Drain(true) transfers leadership of all shards to other members and keeps this node from leading, until Drain(false)
// is called or the node restarts.
func (n *Node) Drain(on bool) {
	n.draining.Store(on)
	if on {
		n.transferAllShards()
	}
}

// Leave records on disk that this node has left the cluster, and gives the other members time to learn of it. They then
// no longer add the node to their Raft groups automatically.
func (n *Node) Leave(ctx context.Context) error {
	if err := n.storage.UpdateIdentity(func(id *storage.Identity) { id.LeftCluster = true }); err != nil {
		return err
	}
	// Wait for two polling intervals, so that the other members have time to see that this node has left.
	return sleep(ctx, 2*n.cfg.Timing.PeerPoll, nil)
}
