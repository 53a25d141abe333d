package node

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/directory"
	"github.com/holdfast-db/holdfast/internal/timezone"
	"github.com/holdfast-db/holdfast/internal/transport"
)

// This file contains the background tasks of a shard's leader. It creates the events that the directory has assigned to
// the shard, manages their waiting rooms (queue.go), and adds new nodes as learners. It also transfers leadership,
// either to balance the load or because this node is unhealthy. One goroutine runs all these tasks.

// runLeaderTasks runs the tasks of the shard's leader until ctx is cancelled.
func (g *group) runLeaderTasks(ctx context.Context) {
	memberTicker, queueTicker := time.NewTicker(g.timing.PeerPoll), time.NewTicker(g.timing.AdmissionInterval)
	defer memberTicker.Stop()
	defer queueTicker.Stop()
	// After a slow write to the Raft log, this loop checks whether the followers write faster than this node. They may
	// not have acknowledged the same entries yet, so recheckDisk triggers a second check a little later.
	var recheckDisk <-chan time.Time
	for {
		checkMembers, checkQueues := false, false
		select {
		case <-ctx.Done():
			return
		case <-memberTicker.C:
			checkMembers = true
		case <-queueTicker.C:
			checkQueues = true
		case <-g.wakeLeaderTasks:
			recheckDisk = time.After(g.slowAppendThreshold() / fasterDiskFactor)
		case <-recheckDisk:
		case t := <-g.transferRequests:
			g.runTransfer(ctx, t, g.clock.Monotonic())
		case c := <-g.changeRequests:
			c.done <- g.changeMember(ctx, c)
		}
		g.restartIfTransferStuck()
		g.transferIfUnhealthy(ctx, g.clock.Monotonic())
		g.resumeLeadership()
		if !g.proposer.isServing() {
			g.tasks.servingSince, g.tasks.waitingRooms = 0, waitingRoomState{}
			continue
		}
		now := g.clock.Monotonic()
		if g.tasks.servingSince == 0 {
			g.tasks.servingSince = max(now, 1) // at least 1, because 0 means "not serving"
		}
		g.createAssignedEvents(ctx)
		if checkQueues {
			g.manageWaitingRooms(now)
			g.applyTimeZoneChanges(now)
		}
		if checkMembers {
			g.addLearners(ctx)
			if g.autoReplace {
				g.replaceWipedVoters(ctx)
			}
			g.balanceLeaders(ctx, now)
		}
	}
}

// restartIfTransferStuck works around hashicorp/raft#696: a leadership transfer may never end, and Raft then refuses
// every proposal. The only remedy is to restart the group.
func (g *group) restartIfTransferStuck() {
	if g.proposer.transferStuckFor() > 2*g.timing.ElectionTimeout {
		g.requestRestart("a leadership transfer in the Raft library never ended")
	}
}

// createAssignedEvents creates any event that the directory (shard 0) has assigned to this shard but that does not
// exist here yet. The client that requested the event may be creating it too, which is harmless because the command is
// idempotent.
func (g *group) createAssignedEvents(ctx context.Context) {
	dir, assigned := g.directoryGroup(), []directory.Assignment(nil)
	if g.shard == holdfast.Directory || dir == nil {
		return
	}
	if _, err := dir.applier.withMachine(func(m machine) { assigned = m.(directoryMachine).Assignments() }); err != nil {
		return
	}
	for ; g.tasks.assignmentsDone < len(assigned); g.tasks.assignmentsDone++ {
		a := assigned[g.tasks.assignmentsDone]
		if a.Shard != g.shard || a.MoveCount > 0 || a.Spec.Status == eventspec.StatusDeleted {
			continue
		}
		found, clock := false, holdfast.Clock(0)
		if _, err := g.applier.withMachine(func(m machine) {
			_, found = m.(salesMachine).Event(a.Event)
			found = found || movedError(m, a.Event) != nil
			clock = m.Clock()
		}); err != nil {
			return
		}
		if found {
			continue
		}
		if err := g.createEvent(ctx, a, clock); err != nil {
			g.log.Warn("could not create an assigned event yet", "shard", uint32(g.shard), "event", a.Event.String(), "error", err)
			return
		}
	}
}

func (g *group) createEvent(ctx context.Context, a directory.Assignment, clock holdfast.Clock) error {
	c := command.PutEvent{Spec: *a.Spec}
	c.ID, c.Event = newCommandID(clock).ForShard(g.shard), a.Event
	reply := make(chan Reply, 1)
	err := g.submit(Batch{Shard: g.shard, Commands: command.Append(nil, &c), Count: 1, Done: func(r Reply) { reply <- r }})
	if err != nil {
		return err
	}
	select {
	case r := <-reply:
		if r.Err != nil {
			return r.Err
		}
		var result command.Result
		if _, err := command.DecodeResult(r.Results, &result); err != nil {
			return err
		}
		// EventChanged and EventConflict are not errors here: another caller created the event first, and may have
		// changed it since.
		if o := result.Outcome; o != holdfast.OK && o != holdfast.EventChanged && o != holdfast.EventConflict {
			return o
		}
		g.log.Info("created the event", "shard", uint32(g.shard), "event", a.Event.String(), "name", a.Spec.Name)
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// applyTimeZoneChanges handles changes to time zone rules, such as a new date for daylight saving time. Events are
// scheduled in local time, but run on the Unix times computed from it. This method recomputes those, so that a sale
// still opens at the announced local time. It runs once a minute, so a failed update is retried.
func (g *group) applyTimeZoneChanges(now time.Duration) {
	if g.shard == holdfast.Directory || now < g.tasks.nextTimeZoneCheck {
		return
	}
	g.tasks.nextTimeZoneCheck = now + time.Minute
	var events []view.Event
	var clock holdfast.Clock
	if _, err := g.applier.withMachine(func(m machine) { events, clock = m.(salesMachine).Specs(), m.Clock() }); err != nil {
		return
	}
	for _, e := range events {
		updatedSpec, changedFields := timezone.Recompute(&e.Spec, g.clock.Now())
		if len(changedFields) == 0 {
			continue
		}
		c := command.PutEvent{Header: command.Header{ID: newCommandID(clock), Event: e.ID}, ExpectedVersion: e.Version, Spec: updatedSpec}
		err := g.submit(Batch{Shard: g.shard, Commands: command.Append(nil, &c), Count: 1, Done: func(Reply) {}})
		g.log.Warn("moving times of an event, because the rules of its time zone have changed", "event", e.ID.String(),
			"fields", changedFields, "release", updatedSpec.TimeZone.Release, "error", err)
	}
}

// addLearners finds one node that belongs to the cluster but not to this Raft group, and adds it as a learner (a
// non-voting member). This includes a node that lost its disk and came back with a new id. Promoting the learner to a
// voter is left to an operator or to Config.AutoReplace.
func (g *group) addLearners(ctx context.Context) {
	servers, own := g.servers(), g.storage.Identity()
	for _, peer := range g.peers.Others() {
		isMember := slices.ContainsFunc(servers, func(s raft.Server) bool { return string(s.ID) == peer.ID })
		// Skip a recently removed member. If it died just before its removal, it still looks reachable for four more
		// poll intervals, and would be added again.
		if justRemoved := time.Since(g.tasks.removedAt[raft.ServerID(peer.ID)]) < 8*g.timing.PeerPoll; justRemoved {
			continue
		}
		if isMember || !peer.Reachable(g.timing.PeerPoll) || peer.Cluster != own.Cluster || peer.RestoreEpoch != own.RestoreEpoch || peer.LeftCluster || len(servers) == 0 {
			continue
		}
		g.log.Info("adding a node as a learner", "shard", uint32(g.shard), "peer", peer.ID, "address", peer.Address)
		// Append the node's id to its address, because Raft requires unique addresses. If the new node replaces an old
		// one, the old one may still be a member with the same address.
		address := raft.ServerAddress(peer.Address + transport.AddressSeparator + peer.ID)
		if err := g.awaitFuture(ctx, g.raft.AddNonvoter(raft.ServerID(peer.ID), address, 0, 0)); err != nil {
			g.log.Warn("could not add the node", "shard", uint32(g.shard), "peer", peer.ID, "error", err)
		}
		return // Raft allows only one membership change at a time
	}
}

// balanceLeaders spreads the leaders of all shards evenly over the members, by transferring this shard's leadership to
// the member chosen by preferredLeader. If this node's clock is wrong, any other member is acceptable. It waits at
// least Timing.RebalanceInterval after this node became leader, and again after each attempt.
func (g *group) balanceLeaders(ctx context.Context, now time.Duration) {
	tasks := &g.tasks
	if now-tasks.servingSince < g.timing.RebalanceInterval || tasks.lastTransferAt != 0 && now-tasks.lastTransferAt < g.timing.RebalanceInterval {
		return
	}
	skew := g.peers.ClockSkewError()
	preferred, ok := g.preferredLeader()
	if skew == nil && (!ok || string(preferred.ID) == g.nodeID) {
		return
	}
	tasks.lastTransferAt = max(now, 1)
	var err error
	if skew != nil {
		g.log.Warn("transferring leadership away", "shard", uint32(g.shard), "reason", skew)
		err = g.transferLeadership(ctx, g.otherVoters()...)
	} else {
		g.log.Info("transferring leadership to the preferred member", "shard", uint32(g.shard), "to", string(preferred.ID))
		err = g.transferLeadership(ctx, preferred)
	}
	if err != nil {
		g.log.Warn("leadership stayed", "shard", uint32(g.shard), "error", err)
	}
}

// transferIfUnhealthy transfers leadership to a healthier member if this node's disk is nearly full or slow, or if an
// operator is draining this node.
func (g *group) transferIfUnhealthy(ctx context.Context, now time.Duration) {
	tasks := &g.tasks
	if g.raft.State() != raft.Leader || tasks.lastTransferAt != 0 && now-tasks.lastTransferAt < g.timing.PeerPoll {
		return
	}
	others, why := g.fasterVoters(), "this node's disk is slow"
	switch {
	case g.storage.DiskLow():
		others, why = g.healthyVoters(), "this node is short of disk space"
	case g.peers.Self().Draining:
		others, why = g.healthyVoters(), "an operator drains this node"
	}
	if len(others) == 0 {
		return
	}
	tasks.lastTransferAt = max(now, 1)
	g.log.Warn("transferring leadership away", "shard", uint32(g.shard), "reason", why)
	if err := g.transferLeadership(ctx, others...); err != nil {
		g.log.Warn("leadership stayed", "shard", uint32(g.shard), "error", err)
	}
}

// preferredLeader returns the voter that should lead this shard. It orders the voters so that neighbours are in
// different zones where possible, and assigns the shards to them round-robin. ok is false while the chosen voter cannot
// lead.
func (g *group) preferredLeader() (s raft.Server, ok bool) {
	voters := slices.DeleteFunc(g.servers(), func(s raft.Server) bool { return s.Suffrage != raft.Voter })
	if len(voters) == 0 {
		return s, false
	}
	slices.SortFunc(voters, func(a, b raft.Server) int { return strings.Compare(string(a.ID), string(b.ID)) })
	votersInZone, rankInZone := map[string]int{}, map[raft.ServerID]int{}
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
	s = voters[int(g.shard)%len(voters)]
	if string(s.ID) == g.nodeID {
		return s, true
	}
	peer, known := g.peers.ByID(s.ID)
	return s, known && g.canLead(peer)
}
