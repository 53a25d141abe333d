package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/personkeys"
	"github.com/holdfast-db/holdfast/internal/storage"
	"github.com/holdfast-db/holdfast/internal/tally"
	"github.com/holdfast-db/holdfast/internal/transport"
	"github.com/holdfast-db/holdfast/internal/upgrade"
)

// Node is one member of a cluster, with a replica of each shard. Its methods are safe for concurrent use between Open
// and Close.
type Node struct {
	cfg    Config
	log    *slog.Logger
	limits entryLimits // defaultLimits, except in tests

	storage           *storage.Store
	mux               *transport.Mux           // carries the Raft traffic of all shards over one port
	peers             *transport.Peers         // what the other members last reported about themselves
	personKeys        *personkeys.Store        // encryption keys of buyers' personal data
	shardList         atomic.Pointer[[]*shard] // all shards, indexed by id
	directoryChanged  chan struct{}            // capacity 1: wakes watchForAddedShards
	snapshotSemaphore chan struct{}            // capacity 1: lets one shard at a time take a snapshot
	openedAt          time.Duration            // Clock.Monotonic when Open was called
	openDuration      time.Duration            // how long Open took

	// restoreEpoch is set only by Recover and Restore, which rebuild a cluster after a disaster and may lose its latest
	// payments. The epoch is the time of the rebuild. It becomes part of each new payment's idempotency key, so that
	// the payment provider cannot mistake a new payment for a lost one.
	restoreEpoch holdfast.RestoreEpoch

	draining atomic.Bool // true while an operator keeps this node from leading; see Drain
	started  atomic.Bool // the node has finished starting: see Started

	// The cluster version says which commands and which state machine rules new log entries may use. An operator raises
	// it after upgrading all members: see package upgrade.
	clusterVersion    upgrade.Version
	clusterVersionMax uint8 // highest cluster version that this node supports; tests lower it

	failed     chan error      // capacity 1: delivers the error that stopped the node
	ctx        context.Context // cancelled when Close begins to stop the node
	cancel     context.CancelFunc
	goroutines sync.WaitGroup
	closeOnce  sync.Once
	closeErr   error

	mu                  sync.Mutex // guards peers and bootstrapWaitReason
	bootstrapWaitReason string     // why the node has not created or joined a cluster yet; shown in its status
}

// shard is this node's replica of one shard. It wraps a group, which runs Raft, so that the node can replace the group
// at run time. That works around a bug in the Raft library (see restartIfTransferStuck).
type shard struct {
	id    holdfast.ShardID
	node  *Node
	tally tally.Shard // statistics for status reports and metrics

	mu    sync.RWMutex // guards group
	group *group       // nil during a restart

	restartRequests chan string // capacity 1: supervise receives the reason for a restart
}

func (s *shard) currentGroup() *group {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.group
}

// New returns a node that Open can start. If the configuration is invalid, the error names the field.
func New(cfg Config) (*Node, error) {
	cfg = cfg.withDefaults()
	if err := cfg.check(); err != nil {
		return nil, err
	}
	n := &Node{
		cfg: cfg, log: cfg.Logger.With("node", cfg.Name), limits: defaultLimits, clusterVersionMax: upgrade.Latest,
		snapshotSemaphore: make(chan struct{}, 1), failed: make(chan error, 1), directoryChanged: make(chan struct{}, 1),
	}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.addShards(cfg.Shards)
	return n, nil
}

// shards returns this node's shards, indexed by id. Shard 0 stores which shard has which event. The list grows when a
// shard is added.
func (n *Node) shards() []*shard { return *n.shardList.Load() }

// addShards extends the list of shards up to and including the id lastID. It returns the new shards, which the caller
// must open.
func (n *Node) addShards(lastID int) (added []*shard) {
	var all []*shard
	if existing := n.shardList.Load(); existing != nil {
		all = *existing
	}
	for id := len(all); id <= lastID; id++ {
		added = append(added, &shard{id: holdfast.ShardID(id), node: n, restartRequests: make(chan string, 1)})
	}
	all = slices.Concat(all, added)
	n.shardList.Store(&all)
	return added
}

// machineKind returns which state machine a shard runs: the directory of events for shard 0, and ticket sales for all
// others.
func (n *Node) machineKind(id holdfast.ShardID) machineKind {
	if id == holdfast.Directory {
		return directoryMachineKind(n.cfg.Shards)
	}
	return salesMachineKind(id)
}

// snapshotDelayPercent returns the percentage by which this member delays its first snapshot: 0, 33 or 66 in a cluster
// of three. This keeps the replicas from all taking their snapshots at the same time.
func (n *Node) snapshotDelayPercent() int {
	return slices.Index(n.cfg.Peers, n.cfg.RaftAddress) * 100 / len(n.cfg.Peers)
}

// peerInfo returns the description of this node that it sends to its peers.
func (n *Node) peerInfo() transport.PeerInfo {
	id := n.storage.Identity()
	return transport.PeerInfo{
		ID: id.ID, Name: n.cfg.Name, Cluster: id.Cluster, RestoreEpoch: id.RestoreEpoch,
		Address: n.cfg.RaftAddress, ClientAddress: n.cfg.ClientAddress, Zone: n.cfg.Zone,
		Shards: n.cfg.Shards, BootstrapExpect: n.cfg.BootstrapExpect, ConfiguredPeers: n.cfg.Peers,
		BuildVersion: n.cfg.Version, ClusterVersion: n.clusterVersion.Get(), ClusterVersionMax: n.clusterVersionMax,

		WallMicros:        n.cfg.Clock.Now().UnixMicro(),
		DiskLow:           n.storage.DiskLow(),
		Draining:          n.draining.Load(),
		LeftCluster:       id.LeftCluster,
		PersonKeysMissing: !n.personKeys.Synced(),
	}
}

// peerInfoWithAddresses returns peerInfo plus the addresses of all reachable peers, so that the receiver can discover
// members that it does not know yet.
func (n *Node) peerInfoWithAddresses() transport.PeerInfo {
	info := n.peerInfo()
	if p := n.peerTable(); p != nil {
		info.ReachablePeers = p.ReachableAddresses()
	}
	return info
}

// peerTable returns n.peers, or nil while the node is starting. The transport's callbacks must call this method instead
// of reading the field, because they can run before the field is set.
func (n *Node) peerTable() *transport.Peers {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.peers
}

// checkMayCampaign returns an error if this node must not stand for election: either its data is from before a disaster
// recovery, or its wall clock differs too much from those of its peers.
func (n *Node) checkMayCampaign() error {
	p := n.peerTable()
	if p == nil {
		return nil
	}
	own := n.storage.Identity()
	for _, peer := range p.Others() {
		if peer.Cluster == own.Cluster && peer.RestoreEpoch > own.RestoreEpoch {
			return fmt.Errorf("the cluster was recovered on %s without this node: delete the data folder of this node and start it again", peer.Name)
		}
	}
	return p.ClockSkewError()
}

func (n *Node) peerAddress(id raft.ServerID) string {
	if p := n.peerTable(); p != nil {
		return p.AddressOf(id)
	}
	return ""
}

func (n *Node) learnPeer(info transport.PeerInfo) {
	if p := n.peerTable(); p != nil {
		p.Learn(info)
	}
}

// configuredPeers returns this node and the peers that its configuration names. Only these take part in the creation
// of a cluster.
func (n *Node) configuredPeers() []transport.Peer {
	return slices.DeleteFunc(n.peers.All(), func(p transport.Peer) bool { return !slices.Contains(n.cfg.Peers, p.Address) })
}

// group returns the Raft group of a shard.
func (n *Node) group(id holdfast.ShardID) (*group, error) {
	if int(id) >= len(n.shards()) {
		return nil, &holdfast.Error{Kind: holdfast.NotFound, Shard: id, Message: fmt.Sprintf("there is no shard %d", id)}
	}
	if g := n.shards()[id].currentGroup(); g != nil {
		return g, nil
	}
	return nil, &holdfast.Error{Kind: holdfast.Unavailable, Shard: id, RetryAfter: retryAfterElection, Message: "the shard is starting on this node; nothing was attempted"}
}

// Submit queues a batch of commands for the shard's next log entry, and never blocks. The result, or the reason for a
// refusal, is passed to b.Done.
func (n *Node) Submit(b Batch) {
	g, err := n.group(b.Shard)
	if err == nil {
		err = g.submit(b)
		if e, ok := errors.AsType[*holdfast.Error](err); ok {
			g.tally.RecordRejected(e.Kind, b.Count)
		}
	}
	if err != nil {
		go b.Done(Reply{Err: err})
	}
}

// submit validates a batch of commands and queues it for the log. Package rpc has validated the commands already, but a
// malformed one in the log would halt every replica, so they are checked again.
func (g *group) submit(b Batch) error {
	if err := g.checkBatch(&b); err != nil {
		return err
	}
	if err := g.applier.haltErr.Load(); err != nil {
		return err
	}
	if g.clusterVersion.Get() < upgrade.Latest {
		if err := g.withholdNewCommands(&b); err != nil {
			return err
		}
	}
	return g.proposer.submit(b)
}

// checkBatch refuses a batch of commands that is malformed or too large. While the disk is nearly full, it accepts only
// priority batches: those that release seats or complete payments.
func (g *group) checkBatch(b *Batch) error {
	count := 0
	for rest := b.Commands; len(rest) > 0; count++ {
		cmd, more, err := command.Split(rest)
		if err != nil {
			return err
		}
		if k := command.KindOf(cmd); !g.applier.machineKind.accepts(k) {
			return invalid("commands", "shard %[2]d does not accept the command %[1]s", k, g.shard)
		}
		rest = more
	}
	switch {
	case count == 0 || count != b.Count:
		return invalid("commands", "the batch has %d commands, but its count is %d", count, b.Count)
	case count > holdfast.BatchCommandsMax || len(b.Commands) > holdfast.BatchBytesMax:
		return invalid("commands", "a batch has at most %d commands and %d bytes", holdfast.BatchCommandsMax, holdfast.BatchBytesMax)
	case !b.Priority && g.storage.DiskLow():
		refused := &holdfast.Error{Kind: holdfast.Overloaded, Shard: g.shard, RetryAfter: retryAfterLowDisk,
			Message: "the leader is short of disk space: only payments and releases are taken; nothing was attempted"}
		// If another member can lead, trigger a leadership transfer and tell the caller to retry soon.
		if len(g.healthyVoters()) > 0 {
			g.notifyLeaderTasks()
			refused.Kind, refused.RetryAfter = holdfast.Unavailable, retryAfterElection
			refused.Message = "the leader is short of disk space, and leadership is moving; nothing was attempted"
		}
		return refused
	}
	return nil
}

// retryAfterLowDisk is the retry delay when the disk is nearly full. It is long because an operator has to free space.
const retryAfterLowDisk = 10 * time.Second

// withholdNewCommands is used during a rolling upgrade. It replaces each command in b that older builds cannot execute
// with a no-op. It also wraps b.Done, so that the caller gets the outcome holdfast.UpgradePending for those commands.
func (g *group) withholdNewCommands(b *Batch) error {
	allowed, withheld, err := upgrade.Withhold(b.Commands)
	if len(withheld) == 0 {
		return err
	}
	done := b.Done
	b.Commands, b.Done = allowed, func(r Reply) {
		if r.Err == nil {
			var err error
			// The answer UpgradePending promises that a command was not executed. That is no longer certain if the
			// upgrade has been finalized in the meantime: the command could be a retry of one that a previous leader
			// has executed. In that case, report an unknown outcome.
			if r.Results, err = upgrade.MarkUpgradePending(r.Results, withheld); err != nil || g.clusterVersion.Get() == upgrade.Latest {
				r = Reply{Err: &holdfast.Error{Kind: holdfast.Unknown, Shard: g.shard, Err: err,
					Message: "the cluster version changed during the request; repeat the request with the same ids"}}
			}
		}
		done(r)
	}
	return nil
}

// entriesApplied is called after a shard has applied log entries. It acts only for shard 0, whose entries can add a
// shard or an event: it wakes the goroutines that open new shards and create new events.
func (n *Node) entriesApplied(id holdfast.ShardID) {
	if id != holdfast.Directory {
		return
	}
	trySend(n.directoryChanged, struct{}{})
	for _, s := range n.shards()[1:] {
		if g := s.currentGroup(); g != nil {
			g.notifyLeaderTasks()
		}
	}
}

// diskFailed stops all shards after a write error, because the content of the disk is now unknown. It does not wait for
// the shards to stop. It reports the error through Failed, so that the process can exit.
func (n *Node) diskFailed(err error) {
	why := "its disk reported an error, so its data cannot be trusted"
	if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
		why = "it may open no more files; its data is intact: raise the limit of open files, and start it again"
	}
	n.log.Error("THE NODE STOPS: "+why, "error", err)
	if !trySend(n.failed, err) { // an earlier error is already stopping the node
		return
	}
	for _, s := range n.shards() {
		if g := s.currentGroup(); g != nil {
			g.proposer.refuseAll(&holdfast.Error{Kind: holdfast.Unavailable, Shard: s.id, Message: "the node cannot write its data; nothing was attempted", Err: err})
			go g.stop(g.timing.Lease)
		}
	}
}

// Failed returns a channel that delivers the error that stopped the node. The process should then exit with an error,
// so that its supervisor restarts it.
func (n *Node) Failed() <-chan error { return n.failed }

// pollsPerKeySync sets how often members exchange the encryption keys of personal data, which Raft does not replicate:
// once per this many Timing.PeerPoll intervals.
const pollsPerKeySync = 5

// PersonKeys returns this member's store of encryption keys for buyers' personal data.
func (n *Node) PersonKeys() *personkeys.Store { return n.personKeys }

// keySyncMembers returns the reachable members with which this node can exchange the encryption keys of personal data.
func (n *Node) keySyncMembers() (members []personkeys.Member) {
	self := n.storage.Identity()
	for _, peer := range n.peers.All() {
		if peer.Reachable(n.cfg.Timing.PeerPoll) && peer.ID != self.ID && peer.Cluster != "" && peer.Cluster == self.Cluster {
			members = append(members, personkeys.Member{ID: peer.ID, Dial: func() (net.Conn, error) { return n.mux.DialKeySync(peer.ID, peer.Address) }})
		}
	}
	return members
}

// serveKeySync answers another member's request to exchange the encryption keys of personal data, and closes the
// connection.
func (n *Node) serveKeySync(conn net.Conn, peerID string) error {
	defer conn.Close()
	peers, cluster := n.peerTable(), n.storage.Identity().Cluster
	if peers == nil || cluster == "" {
		return errors.New("the node is starting")
	}
	if peer, ok := peers.ByID(raft.ServerID(peerID)); !ok || peer.Cluster != cluster {
		return fmt.Errorf("%q is not a known member of this cluster", peerID)
	}
	return n.personKeys.ServeSync(conn)
}
