package node

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/directory"
	"github.com/holdfast-db/holdfast/node/transport"
	"github.com/holdfast-db/holdfast/timezone"
)

// Tasks of a shard's leader: it creates the events that the directory assigned to the shard, manages their waiting
// rooms (queue.go), adds new nodes as learners, and transfers leadership to the preferred member or away from an
// unhealthy one. One goroutine does all of them.

// runLeaderTasks runs the tasks of the shard's leader until ctx is cancelled.
func (g *group) runLeaderTasks(ctx context.Context) {
	ticker, second := time.NewTicker(g.timing.PeerPoll), time.NewTicker(time.Second)
	defer ticker.Stop()
	defer second.Stop()
	// followersAcked delays the health check after a slow append. The check compares this disk with the followers'
	// disks, so it must wait until they have acknowledged the same entries.
	var followersAcked <-chan time.Time
	for {
		checkMembers, checkQueues := false, false
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			checkMembers = true
		case <-second.C:
			checkQueues = true
		case <-g.wakeLeaderTasks:
			followersAcked = time.After(g.slowAppendThreshold() / fasterDiskFactor)
		case <-followersAcked:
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
			g.tasks.servingSince = max(now, 1)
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

// restartIfTransferStuck handles hashicorp/raft#696: a leadership transfer that never ends leaves a flag that makes
// Raft refuse every proposal. Only a restart of the group clears the flag.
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
		if a.Shard != g.shard || a.MoveCount > 0 || a.Spec.Stage == command.StageDeleted {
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
	err := g.submit(Batch{Shard: g.shard, Commands: c.Append(nil), Count: 1, Done: func(r Reply) { reply <- r }})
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

// applyTimeZoneChanges recomputes scheduled times whose time zone rules have changed since they were converted, so that a sale
// still opens at the announced local time. It runs once a minute, which also retries any update that was lost.
func (g *group) applyTimeZoneChanges(now time.Duration) {
	if g.shard == holdfast.Directory || now < g.tasks.nextTimeZoneCheck {
		return
	}
	g.tasks.nextTimeZoneCheck = now + time.Minute
	var events []fsm.EventView
	var clock holdfast.Clock
	if _, err := g.applier.withMachine(func(m machine) { events, clock = m.(salesMachine).Specs(), m.Clock() }); err != nil {
		return
	}
	for _, e := range events {
		next, moved := timezone.Recompute(e.Spec, g.clock.Now())
		if len(moved) == 0 {
			continue
		}
		c := command.PutEvent{Header: command.Header{ID: newCommandID(clock), Event: e.ID}, ExpectedVersion: e.Version, Spec: next}
		err := g.submit(Batch{Shard: g.shard, Commands: c.Append(nil), Count: 1, Done: func(Reply) {}})
		g.log.Warn("moving times of an event, because the rules of its time zone have changed", "event", e.ID.String(),
			"fields", moved, "release", next.TimeZone.Release, "error", err)
	}
}

// addLearners finds one node that belongs to the cluster but not to this Raft group, and adds it as a learner (a
// non-voting member). This includes a node that lost its disk and came back with a new id. Promoting the learner to a
// voter is left to an operator or to Config.AutoReplace.
func (g *group) addLearners(ctx context.Context) {
	servers, own := g.servers(), g.storage.Identity()
	for _, peer := range g.peers.All()[1:] {
		known := slices.ContainsFunc(servers, func(s raft.Server) bool { return string(s.ID) == peer.ID })
		// Skip a recently removed member. If it died just before its removal, it still looks reachable and would be
		// added again.
		if removed := time.Since(g.tasks.removedAt[raft.ServerID(peer.ID)]) < 8*g.timing.PeerPoll; removed {
			continue
		}
		if known || !peer.Reachable(g.timing.PeerPoll) || peer.Cluster != own.Cluster || peer.RestoreEpoch != own.RestoreEpoch || peer.LeftCluster || len(servers) == 0 {
			continue
		}
		g.log.Info("adding a node as a learner", "shard", uint32(g.shard), "peer", peer.ID, "address", peer.Address)
		// Append the id to the address. Raft requires unique addresses, and the node that this one replaces may still
		// be a member with the same address.
		at := raft.ServerAddress(peer.Address + transport.AddressSeparator + peer.ID)
		if err := g.awaitFuture(ctx, g.raft.AddNonvoter(raft.ServerID(peer.ID), at, 0, 0)); err != nil {
			g.log.Warn("could not add the node", "shard", uint32(g.shard), "peer", peer.ID, "error", err)
		}
		return // Raft allows only one membership change at a time
	}
}

// balanceLeaders spreads leaders evenly by handing this shard to the member chosen by preferredLeader. If this node's
// clock is wrong, it hands the shard to any other member. It waits at least RebalanceInterval after becoming leader,
// and between attempts.
func (g *group) balanceLeaders(ctx context.Context, now time.Duration) {
	d := &g.tasks
	if now-d.servingSince < g.timing.RebalanceInterval || d.lastTransferAt != 0 && now-d.lastTransferAt < g.timing.RebalanceInterval {
		return
	}
	skew := g.peers.ClockSkewError()
	preferred, ok := g.preferredLeader()
	if skew == nil && (!ok || string(preferred.ID) == g.nodeID) {
		return
	}
	d.lastTransferAt = max(now, 1)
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

// transferIfUnhealthy transfers leadership to a healthier member if the disk of this node is nearly full or slow.
func (g *group) transferIfUnhealthy(ctx context.Context, now time.Duration) {
	d := &g.tasks
	if g.raft.State() != raft.Leader || d.lastTransferAt != 0 && now-d.lastTransferAt < g.timing.PeerPoll {
		return
	}
	others, why := g.fasterVoters(), "this node's disk is slow"
	switch {
	case g.storage.DiskLow():
		others, why = g.healthyVoters(), "this node is short of disk space"
	case g.peers.All()[0].Draining:
		others, why = g.healthyVoters(), "an operator drains this node"
	}
	if len(others) == 0 {
		return
	}
	d.lastTransferAt = max(now, 1)
	g.log.Warn("transferring leadership away", "shard", uint32(g.shard), "reason", why)
	if err := g.transferLeadership(ctx, others...); err != nil {
		g.log.Warn("leadership stayed", "shard", uint32(g.shard), "error", err)
	}
}

// preferredLeader returns the voter that should lead this shard. It spreads the leaders over zones first, and then over the
// members of each zone. ok is false while that voter cannot lead.
func (g *group) preferredLeader() (s raft.Server, ok bool) {
	voters := slices.DeleteFunc(g.servers(), func(s raft.Server) bool { return s.Suffrage != raft.Voter })
	if len(voters) == 0 {
		return s, false
	}
	slices.SortFunc(voters, func(a, b raft.Server) int { return strings.Compare(string(a.ID), string(b.ID)) })
	inZone, turn := map[string]int{}, map[raft.ServerID]int{} // turn is a voter's rank within its zone, from 0
	for _, v := range voters {
		peer, known := g.peers.ByID(v.ID)
		if !known && g.peers.All()[0].Zone != "" {
			// Without this voter's zone, this node might pick a different preferred leader than the other members do.
			return s, false
		}
		turn[v.ID] = inZone[peer.Zone]
		inZone[peer.Zone]++
	}
	slices.SortStableFunc(voters, func(a, b raft.Server) int { return cmp.Compare(turn[a.ID], turn[b.ID]) })
	s = voters[int(g.shard)%len(voters)]
	if string(s.ID) == g.nodeID {
		return s, true
	}
	peer, known := g.peers.ByID(s.ID)
	return s, known && g.canLead(peer)
}
