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

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/catalog"
	"github.com/holdfast-db/holdfast/internal/cluster/tally"
	"github.com/holdfast-db/holdfast/internal/cluster/transport"
	"github.com/holdfast-db/holdfast/internal/cluster/upgrade"
	"github.com/holdfast-db/holdfast/internal/store/coldstore"
	"github.com/holdfast-db/holdfast/internal/store/personkeys"
	"github.com/holdfast-db/holdfast/internal/store/storage"
)

// Node is one member of a cluster, with a replica of each shard. Its methods are safe for concurrent use between Open
// and Close.
type Node struct {
	cfg    Config
	log    *slog.Logger
	limits entryLimits // defaultLimits, except in tests

	storage           *storage.Store
	mux               *transport.Mux           // carries the Raft traffic of all shards over one port
	peers             *transport.Peers         // what the other nodes last reported about themselves
	personKeys        *personkeys.Store        // encryption keys of buyers' personal data
	coldCache         *coldstore.Cache         // offloaded events that were read recently
	catalog           *catalog.Catalog         // the list of events: see Catalog
	shardList         atomic.Pointer[[]*shard] // all shards, indexed by id
	directoryChanged  chan struct{}            // capacity 1: wakes watchDirectory
	tunnels           chan net.Conn            // see Tunnels
	snapshotSemaphore chan struct{}            // capacity 1: lets one shard at a time take a snapshot
	openedAt          time.Duration            // Clock.Monotonic when Open was called
	openDuration      time.Duration            // how long Open took

	// restoreEpoch is set only by Recover and Restore, which rebuild a cluster after a disaster and may lose its latest
	// payments. The epoch is the time of the rebuild. It becomes part of each new payment's idempotency key, so that
	// the payment provider cannot mistake a new payment for a lost one.
	restoreEpoch holdfast.RestoreEpoch

	backups backupTimes

	draining atomic.Bool // true while an operator keeps this node from leading; see Drain
	started  atomic.Bool // the node has finished starting: see Started

	// The cluster version says which commands and which state machine rules new log entries may use. An operator raises
	// it after upgrading all nodes: see package upgrade.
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
		cfg:               cfg,
		log:               cfg.Logger.With("node", cfg.Name),
		limits:            defaultLimits,
		coldCache:         coldstore.NewCache(coldCacheBytes),
		catalog:           catalog.New(),
		clusterVersionMax: upgrade.Latest,
		snapshotSemaphore: make(chan struct{}, 1),
		failed:            make(chan error, 1),
		directoryChanged:  make(chan struct{}, 1),
	}
	n.tunnels = make(chan net.Conn)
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

// snapshotDelayPercent returns the percentage by which this node delays its first snapshot: 0, 33 or 66 in a cluster
// of three. This keeps the replicas from all taking their snapshots at the same time.
func (n *Node) snapshotDelayPercent() int {
	return slices.Index(n.cfg.Peers, n.cfg.RaftAddress) * 100 / len(n.cfg.Peers)
}

// mayLackShard reports whether a shard that this node has not opened may exist all the same. A node learns of added
// shards from the directory, so it denies a shard only after its replica of the directory has caught up.
func (n *Node) mayLackShard(id holdfast.ShardID) bool {
	dir := n.shards()[holdfast.Directory].currentGroup()
	lacks := true
	if dir != nil && dir.catchUp(n.ctx) == nil {
		// withMachine fails only if the directory has halted on this node, which then cannot tell.
		_, _ = dir.applier.withMachine(func(m machine) { lacks = int(id) <= int(m.(directoryMachine).Shards()) })
	}
	return lacks
}

// group returns the Raft group of a shard.
func (n *Node) group(id holdfast.ShardID) (*group, error) {
	if int(id) < len(n.shards()) {
		if g := n.shards()[id].currentGroup(); g != nil {
			return g, nil
		}
	} else if !n.mayLackShard(id) {
		return nil, &holdfast.Error{
			Kind:    holdfast.NotFound,
			Shard:   id,
			Message: fmt.Sprintf("there is no shard %d", id),
		}
	}
	return nil, &holdfast.Error{
		Kind:       holdfast.Unavailable,
		Shard:      id,
		RetryAfter: retryAfterElection,
		Message:    "the shard is starting on this node; nothing was attempted",
	}
}

// entriesApplied is called after a shard has applied log entries. It acts only for shard 0, whose entries can add a
// shard: it wakes the goroutine that opens new shards.
func (n *Node) entriesApplied(id holdfast.ShardID) {
	if id == holdfast.Directory {
		trySend(n.directoryChanged, struct{}{})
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
			g.proposer.refuseAll(&holdfast.Error{
				Kind:    holdfast.Unavailable,
				Shard:   s.id,
				Message: "the node cannot write its data; nothing was attempted",
				Err:     err,
			})
			go g.stop(g.timing.Lease)
		}
	}
}

// Failed returns a channel that delivers the error that stopped the node. The process should then exit with an error,
// so that its supervisor restarts it.
func (n *Node) Failed() <-chan error { return n.failed }
