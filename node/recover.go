package node

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/archive"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/directory"
	"github.com/holdfast-db/holdfast/internal/personkeys"
	"github.com/holdfast-db/holdfast/internal/storage"
)

// This file implements disaster recovery. Recover works from a node's own data, Restore from a backup. Both turn a
// stopped node into a one-member cluster, which other nodes then join with empty data folders.
//
// Both also record when the recovery happened (the restore epoch). A member with an older epoch has outdated data, and
// does not stand for election. Holds and payments stay suspended until the shards have been reconciled with the payment
// provider.

// RecoveredShard describes the data of one shard that Recover found on this node.
type RecoveredShard struct {
	Shard holdfast.ShardID `json:"shard"`
	Index uint64           `json:"last_index"` // index of the last log entry that this node has
	Wall  time.Time        `json:"written_at"` // when that entry was written
}

// Recover rebuilds the cluster from this node's data after a majority of the members is permanently lost. Writes that
// had not reached this node are lost, and the other members' data must be deleted. Recover fails if another member
// still answers. If acceptLoss is false, it changes nothing and only reports the last log entry of each shard.
func Recover(ctx context.Context, cfg Config, acceptLoss bool) (shards []RecoveredShard, err error) {
	n, err := openOffline(ctx, cfg, "")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, n.Close()) }()
	if n.storage.Identity().Cluster == "" {
		return nil, invalid("data-dir", "this node belongs to no cluster, so there is nothing to recover")
	}
	for _, s := range n.shards() {
		recovered, err := n.recoverShard(s, acceptLoss)
		if err != nil {
			return shards, fmt.Errorf("shard %d: %w", s.id, err)
		}
		shards = append(shards, recovered)
	}
	if !acceptLoss {
		return shards, nil
	}
	return shards, n.storage.UpdateIdentity(func(id *storage.Identity) { id.RestoreEpoch, id.Founders = n.restoreEpoch, nil })
}

// BackupContent is the data that Restore reads from a backup.
type BackupContent struct {
	Cluster string // id of the cluster that was backed up
	// Shards is indexed by shard id. A shard that has no snapshot in the backup is restored empty.
	Shards      []archive.State
	PersonKeys  []holdfast.PersonKey // encryption keys of buyers' personal data
	ErasedHolds []holdfast.HoldID    // holds whose personal data was erased; their keys are not restored
}

// restoreTermIncrement is added to the Raft term of a backup when it is restored. A client ignores data whose term is
// lower than the highest term it has seen, so the restored cluster must start well above the old cluster's last term.
const restoreTermIncrement = 1_000_000

// Restore creates the data of a node from a backup. The node's data folder must be empty.
func Restore(ctx context.Context, cfg Config, backup BackupContent) (err error) {
	cfg.Shards = backup.Shards[holdfast.Directory].Shards
	n, err := openOffline(ctx, cfg, backup.Cluster)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.Close()) }()
	if id := n.storage.Identity(); id.Cluster != "" || len(id.ShardsWithLog) > 0 {
		return invalid("data-dir", "the folder has data of a node; nothing was changed: name an empty one")
	}
	if err := n.restoreKeys(ctx, backup); err != nil {
		return err
	}
	m, err := directory.Restore(directory.Config{Shards: cfg.Shards}, bytes.NewReader(backup.Shards[holdfast.Directory].Snapshot))
	if err != nil {
		return err
	}
	n.addShards(m.Shards())
	for i, s := range n.shards() {
		state := archive.State{}
		if i < len(backup.Shards) {
			state = backup.Shards[i]
		}
		if err := n.restoreShard(s, state); err != nil {
			return fmt.Errorf("shard %d: %w", s.id, err)
		}
	}
	return n.storage.UpdateIdentity(func(id *storage.Identity) {
		id.Cluster, id.RestoreEpoch, id.ClusterVersion = backup.Cluster, n.restoreEpoch, n.clusterVersion.Get()
	})
}

// openOffline opens a node's storage and transport without starting Raft. It fails if another member of the cluster is
// running. An empty cluster id means the node's own cluster.
func openOffline(ctx context.Context, cfg Config, cluster string) (*Node, error) {
	n, err := New(cfg)
	if err != nil {
		return nil, err
	}
	// The restore epoch identifies this restore. Use the current time in seconds, so that two restores of the same
	// backup get different epochs.
	n.restoreEpoch = holdfast.RestoreEpoch(min(n.cfg.Clock.Now().Unix(), math.MaxUint32))
	if err = n.openStorageAndTransport(); err == nil {
		err = sleep(ctx, 3*n.cfg.Timing.PeerPoll, nil) // gives running peers time to answer
	}
	if err != nil {
		return nil, errors.Join(err, n.Close())
	}
	if cluster == "" {
		cluster = n.storage.Identity().Cluster
	}
	for _, peer := range n.peers.Others() {
		if peer.HasAnswered && peer.Cluster != "" && peer.Cluster == cluster {
			return nil, errors.Join(invalid("peers", "%s answers at %s and belongs to the same cluster; nothing was changed: stop it, or start this node normally if a majority is left", peer.Name, peer.Address), n.Close())
		}
	}
	return n, nil
}

func (n *Node) singleMemberConfiguration() raft.Configuration {
	return raft.Configuration{Servers: []raft.Server{{ID: raft.ServerID(n.storage.Identity().ID), Address: raft.ServerAddress(n.cfg.RaftAddress)}}}
}

// recoverShard applies a shard's whole log and saves the result as a snapshot that lists this node as the only member.
// If the write argument is false, it only reports the last log entry.
func (n *Node) recoverShard(s *shard, write bool) (recovered RecoveredShard, err error) {
	stores, err := n.storage.OpenShard(s.id)
	if err != nil {
		return recovered, err
	}
	defer func() { err = errors.Join(err, stores.Close()) }()
	if recovered, err = lastEntry(s.id, stores); err != nil || !write {
		return recovered, err
	}
	if snapshots, err := stores.Snapshots.List(); err != nil {
		return recovered, err
	} else if recovered.Index == 0 && len(snapshots) == 0 { // the shard was still being added and has no data yet
		return recovered, n.writeState(s, stores, archive.State{})
	}
	if _, err := stores.RepairLog(); err != nil {
		return recovered, err
	}
	g := n.newGroup(s)
	g.stores = stores
	g.createComponents(n.limits, n.machineKind(s.id), n.snapshotDelayPercent(), n.cfg.SnapshotEntries)
	_, unused := raft.NewInmemTransport(raft.ServerAddress(n.cfg.RaftAddress))
	err = raft.RecoverCluster(g.raftConfig(), g.applier, stores.Log, stores.RaftStableStore(&g.applier.raftStarted), stores.Snapshots, unused, n.singleMemberConfiguration())
	if err != nil {
		return recovered, err
	}
	clock := holdfast.Clock(0)
	if _, err := g.applier.withMachine(func(m machine) { clock = m.Clock() }); err != nil {
		return recovered, err
	}
	return recovered, n.appendRestoreEpoch(s.id, stores, clock)
}

// restoreShard writes the state of a backup as the shard's first snapshot.
func (n *Node) restoreShard(s *shard, state archive.State) (err error) {
	stores, err := n.storage.OpenShard(s.id)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stores.Close()) }()
	return n.writeState(s, stores, state)
}

// writeState saves the given state as the first snapshot of a shard whose storage is still empty. If state.Snapshot is
// nil, the shard starts with no data.
func (n *Node) writeState(s *shard, stores *storage.Shard, state archive.State) error {
	kind := n.machineKind(s.id)
	m := kind.newMachine()
	if state.Snapshot == nil {
		var empty bytes.Buffer
		view := m.stateView()
		defer view.Release()
		if _, err := view.WriteTo(&empty); err != nil {
			return err
		}
		state = archive.State{Index: 1, Snapshot: empty.Bytes()}
	}
	m, err := kind.restore(bytes.NewReader(state.Snapshot))
	if err != nil {
		return err
	}
	adoptVersion(&n.clusterVersion, m)
	term := state.Term + restoreTermIncrement
	if err := stores.Stable.SetUint64([]byte("CurrentTerm"), term); err != nil {
		return err
	}
	sink, err := stores.Snapshots.Create(raft.SnapshotVersionMax, state.Index, term, n.singleMemberConfiguration(), 1, nil)
	if err != nil {
		return err
	}
	if _, err := sink.Write(state.Snapshot); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return err
	}
	return n.appendRestoreEpoch(s.id, stores, m.Clock())
}

// appendRestoreEpoch appends a SetRestoreEpoch command to the log of a sales shard, right after its newest snapshot.
// The command suspends holds and payments, because the provider may know of payments that the restored data lacks. It
// also sets a new restore epoch. The epoch is part of every idempotency key, so new payments cannot reuse the keys of
// payments that were lost in the restore.
func (n *Node) appendRestoreEpoch(shard holdfast.ShardID, stores *storage.Shard, clock holdfast.Clock) error {
	if shard == holdfast.Directory {
		return nil
	}
	snapshots, err := stores.Snapshots.List()
	if err != nil || len(snapshots) == 0 {
		return errors.Join(err, errors.New("the snapshot cannot be read"))
	}
	c := command.SetRestoreEpoch{RestoreEpoch: n.restoreEpoch}
	c.ID = newCommandID(clock)
	entry := command.AppendAuthors(command.Append(command.BeginEntryAtVersion(nil, n.clusterVersion.Get()), &c), []command.AuthorRange{{Author: "restore"}})
	return stores.Log.StoreLog(&raft.Log{
		Type: raft.LogCommand, Index: snapshots[0].Index + 1, Term: snapshots[0].Term,
		Data: command.FinishEntry(entry, 0, n.cfg.Clock.Now().UnixMilli(), 1),
	})
}

// restoreKeys stores the backup's encryption keys for personal data, except those of buyers whose data was erased.
func (n *Node) restoreKeys(ctx context.Context, backup BackupContent) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { n.personKeys.Run(ctx) })
	defer running.Wait()
	defer cancel()
	if len(backup.ErasedHolds) > 0 {
		if err := n.personKeys.Merge(ctx, nil, backup.ErasedHolds); err != nil {
			return err
		}
	}
	for keys := range slices.Chunk(backup.PersonKeys, personkeys.EraseMax) {
		if err := n.personKeys.Merge(ctx, keys, nil); err != nil {
			return err
		}
	}
	return nil
}

// lastEntry returns the last index of a shard's log and the time of its last command entry.
func lastEntry(shard holdfast.ShardID, stores *storage.Shard) (recovered RecoveredShard, err error) {
	recovered.Shard = shard
	first, err := stores.Log.FirstIndex()
	if err != nil {
		return recovered, err
	}
	if recovered.Index, err = stores.Log.LastIndex(); err != nil {
		return recovered, err
	}
	for i := recovered.Index; i >= first && i > 0; i-- {
		var l raft.Log
		if err := stores.Log.GetLog(i, &l); err != nil {
			return recovered, err
		}
		if l.Type == raft.LogCommand { // entries of other types contain no time
			entry, err := command.OpenEntry(l.Data)
			recovered.Wall = time.UnixMilli(entry.WallMs)
			return recovered, err
		}
	}
	return recovered, nil
}
