package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/node/archive"
	"github.com/holdfast-db/holdfast/node/disk"
	"github.com/holdfast-db/holdfast/node/personkeys"
	"github.com/holdfast-db/holdfast/node/storage"
	"github.com/holdfast-db/holdfast/node/transport"
	"github.com/holdfast-db/holdfast/node/upgrade"
)

// Node is one member of a cluster, with a replica of each shard. Its methods are safe for concurrent use between Open
// and Close.
type Node struct {
	restoreEpoch holdfast.RestoreEpoch // the epoch that Recover and Restore assign to all shards

	cfg    Config
	log    *slog.Logger
	limits entryLimits

	storage          *storage.Store
	mux              *transport.Mux
	peers            *transport.Peers
	personKeys       *personkeys.Store
	opened           atomic.Pointer[[]*shard] // see shards
	directoryChanged chan struct{}            // capacity 1: wakes openAddedShards
	snapshotSlot     chan struct{}            // capacity 1: full while a shard takes a snapshot, so that only one does at a time
	openedAt         time.Duration            // Clock.Monotonic when Open was called
	openTook         time.Duration

	draining   atomic.Bool // see Drain
	started    atomic.Bool // see Started
	version    upgrade.Version
	versionMax uint8 // upgrade.Latest, except in tests

	failed    chan error      // capacity 1
	ctx       context.Context // cancelled when Close begins to stop the node
	cancel    context.CancelFunc
	running   sync.WaitGroup
	closeOnce sync.Once
	closeErr  error

	mu         sync.Mutex
	waitingFor string // why the node has no cluster yet
}

// New returns a node that Open can start. An invalid configuration is refused with the name of the field.
func New(cfg Config) (*Node, error) {
	cfg = cfg.withDefaults()
	if err := cfg.check(); err != nil {
		return nil, err
	}
	n := &Node{
		cfg: cfg, log: cfg.Logger.With("node", cfg.Name), limits: defaultLimits, versionMax: upgrade.Latest,
		snapshotSlot: make(chan struct{}, 1), failed: make(chan error, 1), directoryChanged: make(chan struct{}, 1),
	}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.addShards(cfg.Shards)
	return n, nil
}

// shards returns the shards on this node by id; the first is the directory. More can be added later.
func (n *Node) shards() []*shard { return *n.opened.Load() }

// addShards creates the missing shards up to and including last, and returns them unopened.
func (n *Node) addShards(last int) (added []*shard) {
	var all []*shard
	if opened := n.opened.Load(); opened != nil {
		all = *opened
	}
	for id := len(all); id <= last; id++ {
		added = append(added, &shard{id: holdfast.ShardID(id), node: n, restart: make(chan string, 1)})
	}
	all = slices.Concat(all, added)
	n.opened.Store(&all)
	return added
}

// Open starts the node. It returns when the groups of all shards run on this node, even if there is no cluster yet: see
// Ready. If Open fails, the node is closed and cannot be opened again.
func (n *Node) Open(ctx context.Context) (err error) {
	n.openedAt = n.cfg.Clock.Monotonic()
	defer func() {
		if err != nil {
			n.closeOnce.Do(func() { n.closeErr = n.shutDown() })
			err = &holdfast.Error{Kind: holdfast.Unavailable, Op: "node open", Message: "the node could not start", Err: errors.Join(err, n.closeErr)}
		}
	}()
	if n.ctx.Err() != nil {
		return errors.New("the node was closed and cannot be opened again")
	}
	if err := n.openStorageAndTransport(); err != nil {
		return err
	}
	for _, s := range n.shards() {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := s.open(); err != nil {
			return err
		}
	}
	for _, s := range n.shards() {
		n.running.Go(func() { s.supervise(n.ctx) })
	}
	n.openTook = n.cfg.Clock.Monotonic() - n.openedAt
	n.running.Go(func() { n.runBootstrap(n.ctx) })
	n.running.Go(func() { n.followVersion(n.ctx) })
	n.running.Go(func() { n.openAddedShards(n.ctx) })
	n.running.Go(func() { n.personKeys.Run(n.ctx) })
	n.running.Go(func() { n.personKeys.RunSync(n.ctx, keySyncRounds*n.cfg.Timing.PeerPoll, n.keySyncMembers) })
	return nil
}

// openStorageAndTransport opens the resources shared by all Raft groups.
func (n *Node) openStorageAndTransport() (err error) {
	store := n.cfg.Disk
	if store == nil {
		if store, err = disk.OpenFolderWith(n.cfg.Dir, n.logStore); err != nil {
			return err
		}
	}
	n.storage, err = storage.Open(storage.Config{
		Disk: store, Name: n.cfg.Name, Shards: n.cfg.Shards, Headroom: n.cfg.Headroom,
		Archive: archive.Limits{TotalBytes: n.cfg.ArchiveBytes}, Log: n.log, Fatal: n.diskFailed,
	})
	if err != nil {
		return errors.Join(err, store.Close())
	}
	if err := n.loadVersion(); err != nil {
		return err
	}
	id := n.storage.Identity().ID
	n.log = n.log.With("id", id)
	n.addShards(len(n.storage.Identity().Stores) - 1) // shards added during earlier runs
	keys, err := personkeys.Open(personkeys.Config{Disk: n.storage.Disk(), FailStop: n.storage.FailStop(), Low: n.storage.Low, Log: n.log})
	if err != nil {
		return err
	}
	n.personKeys = keys
	n.mux, err = transport.Listen(transport.Config{
		Network: n.cfg.Network, Address: n.cfg.RaftAddress, ID: id, Timing: n.cfg.Timing.transport(), Log: n.log,
		Self: n.announce, RefuseVote: n.refuseVote, Locate: n.locate, ServeKeySync: n.serveKeySync, Learn: n.learnPeer,
	})
	if err != nil {
		return err
	}
	n.mu.Lock()
	n.peers = transport.NewPeers(n.peerInfo, n.cfg.Peers, n.mux, n.cfg.Clock, n.cfg.Timing.transport(), n.log)
	n.mu.Unlock()
	return nil
}

// machineKind returns the kind of state machine of a shard.
func (n *Node) machineKind(id holdfast.ShardID) machineKind {
	if id == holdfast.Directory {
		return directoryKind(n.cfg.Shards)
	}
	return salesKind(id)
}

// snapshotOffset returns the percentage by which this node delays its first snapshots. It differs between members, so
// that the replicas do not take snapshots at the same time.
func (n *Node) snapshotOffset() int {
	return slices.Index(n.cfg.Peers, n.cfg.RaftAddress) * 100 / len(n.cfg.Peers)
}

// peerInfo returns what peers are told about this node.
func (n *Node) peerInfo() transport.PeerInfo {
	id := n.storage.Identity()
	return transport.PeerInfo{
		ID: id.ID, Name: n.cfg.Name, Cluster: id.Cluster, Address: n.cfg.RaftAddress, ClientAddress: n.cfg.ClientAddress,
		Version: n.cfg.Version, Shards: n.cfg.Shards, Expect: n.cfg.BootstrapExpect, Peers: n.cfg.Peers,
		WallMicros: n.cfg.Clock.Now().UnixMicro(), DiskLow: n.storage.Low(),
		Draining: n.draining.Load(), Left: id.Left, RestoreEpoch: id.RestoreEpoch,
		KeysMissing: !n.personKeys.Synced(), Zone: n.cfg.Zone, ClusterVersion: n.version.Get(), ClusterVersionMax: n.versionMax,
	}
}

// announce returns peerInfo plus the addresses of the other members, so that all members discover each other.
func (n *Node) announce() transport.PeerInfo {
	info := n.peerInfo()
	if p := n.peerTable(); p != nil {
		info.Members = p.Answering()
	}
	return info
}

// peerTable returns the table of peers; nil until the transport is open.
func (n *Node) peerTable() *transport.Peers {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.peers
}

func (n *Node) refuseVote() error {
	p := n.peerTable()
	if p == nil {
		return nil
	}
	own := n.storage.Identity()
	for _, peer := range p.All()[1:] {
		if peer.Cluster == own.Cluster && peer.RestoreEpoch > own.RestoreEpoch {
			return fmt.Errorf("the cluster was recovered on %s without this node: delete the data folder of this node and start it again", peer.Name)
		}
	}
	return p.ClockSkewError()
}

func (n *Node) locate(id raft.ServerID) string {
	if p := n.peerTable(); p != nil {
		return p.Locate(id)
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

// runBootstrap is the goroutine that finds a cluster or creates one.
func (n *Node) runBootstrap(ctx context.Context) {
	ticker := time.NewTicker(n.cfg.Timing.PeerPoll / 4)
	defer ticker.Stop()
	for n.storage.Identity().Cluster == "" {
		d := nextBootstrapStep(n.configuredPeers(), n.cfg.Timing)
		if skew := n.peers.ClockSkewError(); skew != nil && d.Founders != nil {
			// Do not bootstrap with a skewed clock: this node could not lead, and no other member would have the first
			// configuration.
			d = bootstrapStep{Waiting: skew.Error()}
		}
		n.mu.Lock()
		n.waitingFor = d.Waiting
		n.mu.Unlock()
		if d.Cluster != "" {
			n.version.Raise(min(d.Version, n.versionMax))
			if err := n.storage.Save(func(id *storage.Identity) {
				id.Version = n.version.Get()
				id.Cluster, id.RestoreEpoch, id.Founders = d.Cluster, d.RestoreEpoch, d.Founders
			}); err != nil {
				n.diskFailed(err)
				return
			}
			n.log.Info("joined a cluster", "cluster", d.Cluster, "founder", len(d.Founders) > 0)
			break
		}
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
	n.bootstrapGroups(ctx)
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

// Submit queues a batch and never blocks. The result is passed to the batch's Done.
func (n *Node) Submit(b Batch) {
	g, err := n.group(b.Shard)
	if err == nil {
		err = g.submit(b)
		if e, ok := errors.AsType[*holdfast.Error](err); ok {
			g.tally.Rejected(e.Kind, b.Count)
		}
	}
	if err != nil {
		go b.Done(Reply{Err: err})
	}
}

// entriesApplied is called after entries of a shard were applied. New entries of the directory may assign events to any
// shard, and add shards.
func (n *Node) entriesApplied(id holdfast.ShardID) {
	if id != holdfast.Directory {
		return
	}
	select {
	case n.directoryChanged <- struct{}{}:
	default:
	}
	for _, s := range n.shards()[1:] {
		if g := s.currentGroup(); g != nil {
			g.notifyLeaderTasks()
		}
	}
}

// diskFailed stops all shards at the first write error, because it is unknown which data is on disk. It does not wait
// for them. The process should end: see Failed.
func (n *Node) diskFailed(err error) {
	why := "its disk reported an error, so its data cannot be trusted"
	if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
		why = "it may open no more files; its data is intact: raise the limit of open files, and start it again"
	}
	n.log.Error("THE NODE STOPS: "+why, "error", err)
	select {
	case n.failed <- err:
	default:
		return
	}
	for _, s := range n.shards() {
		if g := s.currentGroup(); g != nil {
			g.proposer.refuseAll(&holdfast.Error{Kind: holdfast.Unavailable, Shard: s.id, Message: "the node cannot write its data; nothing was attempted", Err: err})
			go g.stop(g.timing.Lease)
		}
	}
}

// Failed delivers the error that stopped the node. The process should then exit with an error, so that its supervisor
// restarts it.
func (n *Node) Failed() <-chan error { return n.failed }

// Close transfers leadership, stops everything in the reverse order of Open, and waits. It may be called twice.
func (n *Node) Close() error {
	n.closeOnce.Do(func() {
		n.transferAll()
		n.closeErr = n.shutDown()
	})
	return n.closeErr
}

// transferAll transfers the leadership of all shards.
func (n *Node) transferAll() {
	ctx, cancel := context.WithTimeout(context.Background(), 2*n.cfg.Timing.ElectionTimeout)
	defer cancel()
	var moving sync.WaitGroup
	for _, s := range n.shards() {
		g := s.currentGroup()
		if g == nil || !g.proposer.isServing() {
			continue
		}
		if others := g.otherVoters(); len(others) > 0 {
			moving.Go(func() {
				if err := g.transferLeadership(ctx, others...); err != nil {
					n.log.Warn("leadership was not transferred", "shard", uint32(s.id), "error", err)
				}
			})
		}
	}
	moving.Wait()
}

// shutDown stops everything that was started.
func (n *Node) shutDown() (err error) {
	n.cancel()
	n.running.Wait()
	var mu sync.Mutex
	var closing sync.WaitGroup
	for _, s := range n.shards() {
		if g := s.currentGroup(); g != nil {
			closing.Go(func() {
				failed := g.close()
				mu.Lock()
				defer mu.Unlock()
				err = errors.Join(err, failed)
			})
		}
	}
	closing.Wait()
	if n.peers != nil {
		err = errors.Join(err, n.peers.Close())
	}
	if n.mux != nil {
		err = errors.Join(err, n.mux.Close())
	}
	if n.personKeys != nil {
		err = errors.Join(err, n.personKeys.Close())
	}
	if n.storage != nil {
		err = errors.Join(err, n.storage.Close())
	}
	return err
}
