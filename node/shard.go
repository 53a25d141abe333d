package node

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/raftlog"
	"github.com/holdfast-db/holdfast/internal/store/storage"
)

// This file creates, starts and restarts a shard's Raft group.

// supervise restarts the shard's Raft group whenever a restart is requested, until ctx is cancelled.
func (s *shard) supervise(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case why := <-s.restartRequests:
			s.node.log.Error("restarting the shard", "shard", uint32(s.id), "reason", why)
			if err := s.reopen(); err != nil {
				s.node.diskFailed(fmt.Errorf("shard %d could not be restarted: %w", s.id, err))
				return
			}
		}
	}
}

func (s *shard) reopen() error {
	s.mu.Lock()
	old := s.group
	s.group = nil
	s.mu.Unlock()
	if err := old.close(); err != nil {
		return err
	}
	select {
	case <-s.restartRequests: // discard a restart request that the old group made while it was stopping
	default:
	}
	return s.open()
}

func (s *shard) open() error {
	g, err := s.node.openGroup(s)
	if err != nil {
		return err
	}
	s.mu.Lock()
	s.group = g
	s.mu.Unlock()
	return nil
}

// newGroup returns this node's replica of a shard's Raft group, without opening its stores or starting Raft.
func (n *Node) newGroup(s *shard) *group {
	return &group{
		shard:             s.id,
		nodeID:            n.storage.Identity().ID,
		buildVersion:      n.cfg.Version,
		log:               n.log,
		clock:             n.cfg.Clock,
		timing:            n.cfg.Timing,
		storage:           n.storage,
		peers:             n.peers,
		mux:               n.mux,
		coldCache:         n.coldCache,
		offloadAfter:      n.cfg.OffloadAfter,
		snapshotSemaphore: n.snapshotSemaphore,
		ordersPerSecond:   n.cfg.OrdersPerSecond,
		autoReplace:       n.cfg.AutoReplace,
		clusterVersion:    &n.clusterVersion,
		clusterVersionMax: n.clusterVersionMax,
		tally:             &s.tally,
		createdAt:         time.Now(),
		catalog:           n.Catalog,
		directoryGroup:    func() *group { return n.shards()[holdfast.Directory].currentGroup() },
		requestRestart:    func(reason string) { trySend(s.restartRequests, reason) },
		onApplied:         func() { n.entriesApplied(s.id) },

		catchUps:          catchUps{requests: make(chan chan<- readIndexAnswer)},
		leadershipChanges: make(chan bool, 4),
		wakeLeaderTasks:   make(chan struct{}, 1),
		steppedDown:       make(chan struct{}, 1),
		transferRequests:  make(chan transferRequest),
		changeRequests:    make(chan changeRequest),
		startReturned:     make(chan struct{}),
		stopped:           make(chan struct{}),
	}
}

// openGroup opens a shard's files and starts this node's replica of its Raft group.
func (n *Node) openGroup(s *shard) (*group, error) {
	g := n.newGroup(s)
	stores, err := n.storage.OpenShard(s.id)
	if err != nil {
		return nil, err
	}
	g.stores = stores
	stores.SetWatchdog(storage.AppendWatchdog{Timeout: g.appendTimeout, OnStall: g.onDiskStall, OnDone: g.onAppendDone},
		g.shouldThrottle)
	if removed, err := stores.RepairLog(); err != nil {
		stores.Close()
		return nil, fmt.Errorf("shard %d: repair the log: %w", s.id, err)
	} else if removed {
		n.log.Warn("removed log entries that the snapshot invalidates", "shard", uint32(s.id))
	}
	g.createComponents(n.limits, n.machineKind(s.id), n.snapshotDelayPercent(), n.cfg.SnapshotEntries)
	g.transport = n.mux.Transport(s.id, raftlog.New(n.log.With("shard", uint32(s.id))))
	g.transport.Muted = g.proposer.isPausedForDiskStall
	g.transport.Yields = g.yieldsElection
	g.transport.Log = g.stores.Log
	if err := g.start(); err != nil {
		g.transport.Close()
		stores.Close()
		return nil, fmt.Errorf("shard %d: %w", s.id, err)
	}
	return g, nil
}

// createComponents creates the parts of the Raft group that propose commands, apply them, and stream the resulting
// changes. The last two arguments determine when snapshots are taken.
func (g *group) createComponents(limits entryLimits, kind machineKind, snapshotDelayPercent, snapshotEntries int) {
	g.feed = newChangeFeed()
	g.cold = newColdTasks(g.stores.Cold)
	g.proposer = newProposer(g.shard, limits, g.timing.Tick, g.clock, g.leaderAddress)
	g.proposer.clusterVersion = g.clusterVersion
	g.applier = &applier{
		shard:               g.shard,
		machineKind:         kind,
		log:                 g.log,
		proposer:            g.proposer,
		archive:             g.stores.Archive,
		snapshotStore:       g.stores.Snapshots,
		tally:               g.tally,
		feed:                g.feed,
		cold:                g.cold,
		onApplied:           g.onApplied,
		shouldThrottle:      g.shouldThrottle,
		onHalt:              g.halt,
		onSnapshotInstalled: g.snapshotInstalled,
		machine:             kind.newMachine(),
		snapshotSchedule: snapshotSchedule{
			due:          make(chan struct{}, 1),
			delayPercent: snapshotDelayPercent,
			entriesMax:   uint64(snapshotEntries),
		},
		stateHashes: stateHashes{computing: &g.applierGoroutines},
	}
}

// start starts this node's Raft instance for the shard, and the goroutines that serve it.
func (g *group) start() (err error) {
	defer close(g.startReturned)
	defer func() {
		if cause := recover(); cause != nil { // the Raft library panics when it cannot read the log
			err = fmt.Errorf("open: %v", cause)
		}
	}()
	g.applier.stateHashes.noteStart(g.stores.Log)
	r, err := raft.NewRaft(g.raftConfig(), g.applier, termCheckedLogStore{g.stores.Log, g.proposer},
		g.stores.RaftStableStore(&g.applier.raftStarted), g.stores.Snapshots, g.transport)
	if err != nil {
		return err
	}
	g.raft = r
	g.transport.SetRaft(r)
	g.applier.raftStarted.Store(true)
	ctx, cancel := context.WithCancel(context.Background())
	g.cancel = cancel
	g.proposer.start(r)
	g.goroutines.Go(func() { g.watchLeadership(ctx) })
	g.goroutines.Go(func() { g.runLeaderTasks(ctx) })
	g.goroutines.Go(func() { g.runElectionTimer(ctx) })
	g.goroutines.Go(func() { g.takeSnapshots(ctx) })
	g.goroutines.Go(func() { g.askForReadIndexes(ctx) })
	g.goroutines.Go(func() { g.keepCaughtUp(ctx) })
	g.goroutines.Go(func() { g.keepColdFiles(ctx) })
	g.goroutines.Go(func() { g.runOffloads(ctx) })
	g.goroutines.Go(func() { g.runJobs(ctx) })
	return nil
}

func (g *group) raftConfig() *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(g.nodeID)
	c.HeartbeatTimeout = g.timing.HeartbeatTimeout
	c.ElectionTimeout = g.timing.ElectionTimeout
	c.LeaderLeaseTimeout = g.timing.Lease
	c.CommitTimeout = g.timing.Commit
	c.MaxAppendEntries = maxAppendEntries
	c.ShutdownOnRemove = false // the group shuts Raft down itself
	// These large values disable the library's automatic snapshots. snapshotSchedule decides when to take one.
	c.SnapshotInterval = 24 * time.Hour
	c.SnapshotThreshold = 1 << 62
	c.TrailingLogs = trailingEntriesMax
	c.NotifyCh = g.leadershipChanges
	c.Logger = raftlog.New(g.log.With("shard", uint32(g.shard)))
	c.NoLegacyTelemetry = true
	return c
}

// watchLeadership is the goroutine that receives leadership changes. It must not block, because Raft waits for it.
func (g *group) watchLeadership(ctx context.Context) {
	for {
		select {
		case leading := <-g.leadershipChanges:
			g.proposer.setLeading(leading)
			if leading {
				g.tally.RecordElectionWon()
			} else {
				g.steppedDownAt.Store(new(time.Now()))
				trySend(g.steppedDown, struct{}{})
			}
			g.notifyLeaderTasks()
		case <-ctx.Done():
			return
		}
	}
}

// yieldTimeouts is how many election timeouts a former leader waits before it campaigns: two attempts of the others.
const yieldTimeouts = 4

// yieldsElection reports whether this node has just stepped down, has heard of no successor, and is not needed for a
// quorum. Raft favours a former leader, because its log is the longest. But if its links are flapping, it would lose the
// quorum again, and each of its terms would be another pause.
func (g *group) yieldsElection() bool {
	at := g.steppedDownAt.Load()
	if at == nil || time.Since(*at) >= yieldTimeouts*g.timing.ElectionTimeout || g.transport.LastContact().After(*at) {
		return false
	}
	others := g.otherVoters()
	reachable := 0
	for _, voter := range others {
		if peer, known := g.peers.ByID(voter.ID); known && peer.Reachable(g.timing.PeerPoll) {
			reachable++
		}
	}
	return reachable > (len(others)+1)/2
}

// runElectionTimer speeds up failover. On its own, the Raft library checks for a missing leader so rarely that a
// follower may take three heartbeat timeouts to notice. Until then the follower refuses to vote for anyone else, which
// can hold up the election.
//
// This goroutine triggers the check as soon as the leader has been silent for 1 to 1.5 heartbeat timeouts. The delay is
// random, so that the followers do not all become candidates at once and split the vote.
func (g *group) runElectionTimer(ctx context.Context) {
	for {
		timeout := g.timing.HeartbeatTimeout + rand.N(g.timing.HeartbeatTimeout/2)
		for remaining := timeout; remaining > 0; remaining = timeout - g.leaderSilence() {
			if sleep(ctx, remaining, nil) != nil {
				return
			}
			for g.raft.State() == raft.Leader { // a leader needs no timer
				select {
				case <-g.steppedDown:
				case <-ctx.Done():
					return
				}
			}
		}
		g.triggerElectionCheck()
	}
}

// leaderSilence returns the time since this follower last heard from a leader, or 0 if the node is not a follower. If
// it has never heard from one, the result is very large.
func (g *group) leaderSilence() time.Duration {
	if g.raft.State() != raft.Follower {
		return 0
	}
	return time.Since(g.transport.LastContact())
}

// triggerElectionCheck makes Raft check immediately whether the leader has timed out. The library has no method for
// this, but it runs the check whenever its heartbeat timeout is shortened. So this method raises the timeout by a
// millisecond and then restores it.
func (g *group) triggerElectionCheck() {
	for _, extra := range []time.Duration{time.Millisecond, 0} {
		err := g.reloadRaftConfig(func(c *raft.ReloadableConfig) {
			c.HeartbeatTimeout = g.timing.HeartbeatTimeout + extra
			c.ElectionTimeout = g.timing.ElectionTimeout + extra
		})
		if err != nil {
			g.log.Error("could not reset the election timer of Raft: a failover takes longer", "shard", uint32(g.shard),
				"error", err)
		}
	}
}
