package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/node/raftlog"
	"github.com/holdfast-db/holdfast/node/storage"
	"github.com/holdfast-db/holdfast/node/tally"
	"github.com/holdfast-db/holdfast/node/transport"
	"github.com/holdfast-db/holdfast/node/upgrade"
)

// shard holds the running Raft group of a shard, and restarts it when the Raft library is stuck.
type shard struct {
	id    holdfast.ShardID
	node  *Node
	tally tally.Shard

	mu    sync.RWMutex // guards group
	group *group       // nil during a restart

	restart chan string // capacity 1: the reason for a restart
}

// supervise is the goroutine that restarts the group.
func (s *shard) supervise(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case why := <-s.restart:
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
	case <-s.restart: // the old group requested another restart while it stopped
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

func (s *shard) currentGroup() *group {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.group
}

// group is a running Raft group with its state machine, proposer and leader tasks.
type group struct {
	shard           holdfast.ShardID
	id              string // id of this node in the Raft configuration
	version         string
	tally           *tally.Shard
	clusterVersion  *upgrade.Version
	log             *slog.Logger
	clock           Clock
	timing          Timing
	storage         *storage.Store
	peers           *transport.Peers
	autoReplace     bool                // see Config.AutoReplace
	ordersPerSecond float64             // the payment provider's rate limit; 0: no limit
	snapshotSlot    chan struct{}       // see Node.snapshotSlot
	directoryGroup  func() *group       // returns the group of the directory
	onApplied       func()              // called after each batch of entries
	restart         func(reason string) // requests a restart of this group

	stores        *storage.Shard
	transport     *transport.RaftTransport
	raft          *raft.Raft
	applier       *applier
	proposer      *proposer
	feed          *changeFeed
	tasks         leaderTasks
	grants        workerGrants
	futures       pendingFutures
	lastInstalled installedSnapshot

	leadership chan bool     // Raft reports whether this node leads
	taskSignal chan struct{} // capacity 1: wakes the leader tasks
	// transfers contains operators' requests for leadership transfers, for the leader tasks.
	transfers chan transferRequest
	changes   chan changeRequest // operators' requests to change members, for the leader tasks
	opened    chan struct{}      // closed when start has set raft, or has failed
	cancel    context.CancelFunc

	reloading    sync.Mutex  // see reloadRaftConfig
	snapshotting atomic.Bool // for status reports

	stopping atomic.Bool   // stop was called
	stopped  chan struct{} // closed when shutdown is set
	shutdown raft.Future

	running sync.WaitGroup // the group's goroutines
	cleanup sync.WaitGroup // goroutines that may start while Raft stops: halting, hashing
}

// newGroup returns a group without stores and Raft.
func (n *Node) newGroup(s *shard) *group {
	return &group{
		shard: s.id, id: n.storage.Identity().ID, version: n.cfg.Version, log: n.log, clock: n.cfg.Clock, timing: n.cfg.Timing,
		storage: n.storage, peers: n.peers, snapshotSlot: n.snapshotSlot, ordersPerSecond: n.cfg.OrdersPerSecond, autoReplace: n.cfg.AutoReplace,
		clusterVersion: &n.version, tally: &s.tally,
		directoryGroup: func() *group { return n.shards()[holdfast.Directory].currentGroup() },
		restart: func(reason string) {
			select {
			case s.restart <- reason:
			default:
			}
		},
		onApplied:  func() { n.entriesApplied(s.id) },
		leadership: make(chan bool, 4), taskSignal: make(chan struct{}, 1), transfers: make(chan transferRequest), changes: make(chan changeRequest), opened: make(chan struct{}), stopped: make(chan struct{}),
	}
}

// openGroup opens a shard's stores and starts its group.
func (n *Node) openGroup(s *shard) (*group, error) {
	g := n.newGroup(s)
	stores, err := n.storage.OpenShard(s.id)
	if err != nil {
		return nil, err
	}
	g.stores = stores
	stores.Watch(storage.AppendWatchdog{Timeout: g.appendTimeout, OnStall: g.diskStalled, OnDone: g.appendDone}, g.throttled)
	if removed, err := stores.RepairLog(); err != nil {
		stores.Close()
		return nil, fmt.Errorf("shard %d: repair the log: %w", s.id, err)
	} else if removed {
		n.log.Warn("removed log entries that the snapshot invalidates", "shard", uint32(s.id))
	}
	g.build(n.limits, n.machineKind(s.id), n.snapshotOffset(), n.cfg.SnapshotEntries)
	g.transport = n.mux.Transport(s.id, raftlog.New(n.log.With("shard", uint32(s.id))))
	g.transport.Muted = g.proposer.hasSteppedDown
	if err := g.start(); err != nil {
		g.transport.Close()
		stores.Close()
		return nil, fmt.Errorf("shard %d: %w", s.id, err)
	}
	return g, nil
}

// build creates the parts of the group. snapshotOffset is in percent: see snapshotSchedule.
func (g *group) build(limits entryLimits, kind machineKind, snapshotOffset, snapshotEntries int) {
	g.feed = newChangeFeed()
	g.proposer = newProposer(g.shard, limits, g.timing.Tick, g.clock, g.leaderAddress)
	g.proposer.version = g.clusterVersion
	g.applier = &applier{
		shard: g.shard, kind: kind, log: g.log, proposer: g.proposer, archive: g.stores.Archive, snapshots: g.stores.Snapshots,
		tally: g.tally,
		feed:  g.feed, onApplied: g.onApplied, throttled: g.throttled, onHalt: g.halt, onRestore: g.snapshotInstalled, machine: kind.newMachine(),
		schedule: snapshotSchedule{due: make(chan struct{}, 1), offset: snapshotOffset, entriesMax: uint64(snapshotEntries)}, stateHashes: stateHashes{busy: &g.cleanup},
	}
}

// start starts Raft and the goroutines of the group.
func (g *group) start() (err error) {
	defer close(g.opened)
	defer func() {
		if cause := recover(); cause != nil { // the Raft library panics when it cannot read the log
			err = fmt.Errorf("open: %v", cause)
		}
	}()
	r, err := raft.NewRaft(g.config(), g.applier, termCheckedLogStore{g.stores.Log, g.proposer}, g.stores.RaftStableStore(&g.applier.opened), g.stores.Snapshots, g.transport)
	if err != nil {
		return err
	}
	g.raft = r
	g.applier.opened.Store(true)
	ctx, cancel := context.WithCancel(context.Background())
	g.cancel = cancel
	g.proposer.run(r)
	g.running.Go(func() { g.watchLeadership(ctx) })
	g.running.Go(func() { g.runLeaderTasks(ctx) })
	g.running.Go(func() { g.runElectionTimer(ctx) })
	g.running.Go(func() { g.takeSnapshots(ctx) })
	return nil
}

func (g *group) config() *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(g.id)
	c.HeartbeatTimeout, c.ElectionTimeout = g.timing.HeartbeatTimeout, g.timing.ElectionTimeout
	c.LeaderLeaseTimeout, c.CommitTimeout = g.timing.Lease, g.timing.Commit
	c.MaxAppendEntries = maxAppendEntries
	c.ShutdownOnRemove = false // the group shuts Raft down itself
	// Disables the library's own snapshots: see snapshotSchedule.
	c.SnapshotInterval, c.SnapshotThreshold = 24*time.Hour, 1<<62
	c.TrailingLogs = trailingEntriesMax
	c.NotifyCh = g.leadership
	c.Logger = raftlog.New(g.log.With("shard", uint32(g.shard)))
	c.NoLegacyTelemetry = true
	return c
}

// reloadRaftConfig changes settings of the running Raft. ReloadConfig replaces all settings at once, so all changes
// must go through this method.
func (g *group) reloadRaftConfig(change func(*raft.ReloadableConfig)) error {
	g.reloading.Lock()
	defer g.reloading.Unlock()
	c := g.raft.ReloadableConfig()
	change(&c)
	return g.raft.ReloadConfig(c)
}

// watchLeadership is the goroutine that receives leadership changes. It must not block, because Raft waits for it.
func (g *group) watchLeadership(ctx context.Context) {
	for {
		select {
		case leading := <-g.leadership:
			g.proposer.setLeading(leading)
			if leading {
				g.tally.Elected()
			}
			g.notifyLeaderTasks()
		case <-ctx.Done():
			return
		}
	}
}

// notifyLeaderTasks wakes the leader tasks.
func (g *group) notifyLeaderTasks() {
	select {
	case g.taskSignal <- struct{}{}:
	default:
	}
}

// submit validates a batch and queues it. Package rpc has already validated it, but an invalid command would halt
// every replica.
func (g *group) submit(b Batch) error {
	if err := g.checkBatch(&b); err != nil {
		return err
	}
	if err := g.applier.halted.Load(); err != nil {
		return err
	}
	if g.clusterVersion.Get() < upgrade.Latest {
		if err := g.withholdNewCommands(&b); err != nil {
			return err
		}
	}
	return g.proposer.submit(b)
}

func (g *group) checkBatch(b *Batch) error {
	count := 0
	for rest := b.Commands; len(rest) > 0; count++ {
		cmd, more, err := command.Split(rest)
		if err != nil {
			return err
		}
		if k := command.KindOf(cmd); !g.applier.kind.accepts(k) {
			return invalid("commands", "shard %[2]d does not accept the command %[1]s", k, g.shard)
		}
		rest = more
	}
	switch {
	case count == 0 || count != b.Count:
		return invalid("commands", "the batch has %d commands, but its count is %d", count, b.Count)
	case count > holdfast.BatchCommandsMax || len(b.Commands) > holdfast.BatchBytesMax:
		return invalid("commands", "a batch has at most %d commands and %d bytes", holdfast.BatchCommandsMax, holdfast.BatchBytesMax)
	case !b.Priority && g.storage.Low():
		refused := &holdfast.Error{Kind: holdfast.Overloaded, Shard: g.shard, RetryAfter: retryAfterLowDisk,
			Message: "the leader is short of disk space: only payments and releases are taken; nothing was attempted"}
		if len(g.healthyVoters()) > 0 {
			g.notifyLeaderTasks()
			refused.Kind, refused.RetryAfter = holdfast.Unavailable, retryAfterElection
			refused.Message = "the leader is short of disk space, and leadership is moving; nothing was attempted"
		}
		return refused
	}
	return nil
}

// retryAfterLowDisk is the retry delay on a full disk, which an operator has to fix.
const retryAfterLowDisk = 10 * time.Second

// leaderAddress returns the client address of the leader, or "" if it is unknown or this node.
func (g *group) leaderAddress() string {
	if g.raft == nil {
		return ""
	}
	_, id := g.raft.LeaderWithID()
	if id == "" || string(id) == g.id {
		return ""
	}
	peer, _ := g.peers.ByID(id)
	return peer.ClientAddress
}

// stop stops the proposer and then Raft, and returns the future of Raft's shutdown. The order matters, because Raft may
// never answer futures that are still pending when it shuts down. So stop first waits, with a timeout, until the
// entries in flight are committed or have failed. A leader without followers steps down after its lease, and then its
// entries fail.
func (g *group) stop(timeout time.Duration) raft.Future {
	if g.stopping.CompareAndSwap(false, true) {
		g.proposer.close(timeout)
		g.futures.waitAll(timeout)
		g.shutdown = g.raft.Shutdown() // only the first call returns a future that waits
		close(g.stopped)
	}
	<-g.stopped // not a sync.Once: in tests, virtual time stops while a goroutine waits for a mutex
	return g.shutdown
}

// close stops the group and closes its stores. Leadership should have been transferred before.
func (g *group) close() error {
	over := &holdfast.Error{Kind: holdfast.Unavailable, Shard: g.shard, RetryAfter: retryAfterElection, Message: "the shard is closing on this node; nothing was attempted"}
	g.proposer.refuseAll(over)
	g.feed.close(over)
	ended := g.stop(2 * g.timing.ElectionTimeout)
	g.cancel()
	g.running.Wait()
	err := ended.Error() // also closes the transport
	g.proposer.failInFlight()
	g.cleanup.Wait()
	return errors.Join(err, g.stores.Close())
}
