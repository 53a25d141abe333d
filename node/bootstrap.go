package node

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/transport"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/store/storage"
)

// This file creates or joins a cluster. A new node starts the Raft groups of all shards without a configuration (Raft's
// list of members). Such a group waits for a leader to contact it. Until the node belongs to a cluster, it periodically
// calls nextBootstrapStep, which applies these rules:
//
//   - If a peer belongs to a cluster, the node joins that cluster. Unless the node is one of the initial members, the
//     founders, the leader of each group then adds it as a learner.
//   - If all expected nodes have answered, none belongs to a cluster, and all list the same peers, the node with
//     the lowest address creates the cluster. It saves the cluster id and the founders in node.json, and then writes
//     the configuration into each group. If it crashes in between, it resumes from node.json.
//
// The Raft library would allow every founder to write the configuration, but here only one does. Suppose that a founder
// lost its disk during the bootstrap and came back with a new id. Two nodes could then write different configurations
// at the same log index and term, and Raft would take them for the same entry.

// runBootstrap runs as a goroutine until this node has joined a cluster or created one.
func (n *Node) runBootstrap(ctx context.Context) {
	ticker := time.NewTicker(n.cfg.Timing.PeerPoll / 4)
	defer ticker.Stop()
	for n.storage.Identity().Cluster == "" {
		step := nextBootstrapStep(n.configuredPeers(), n.cfg.Timing)
		if skew := n.peers.ClockSkewError(); skew != nil && step.Founders != nil {
			// A node with a wrong clock must not create the cluster. It would be the only node that can be elected at
			// first, and it would refuse to lead until its clock is right.
			step = bootstrapStep{WaitReason: skew.Error()}
		}
		n.mu.Lock()
		n.bootstrapWaitReason = step.WaitReason
		n.mu.Unlock()
		if step.Cluster != "" {
			n.clusterVersion.Raise(min(step.ClusterVersion, n.clusterVersionMax))
			if err := n.storage.UpdateIdentity(func(id *storage.Identity) {
				id.ClusterVersion = n.clusterVersion.Get()
				id.Cluster = step.Cluster
				id.RestoreEpoch = step.RestoreEpoch
				id.Founders = step.Founders
			}); err != nil {
				n.diskFailed(err)
				return
			}
			n.log.Info("joined a cluster", "cluster", step.Cluster, "founder", len(step.Founders) > 0)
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

// A bootstrapStep says what a node that has no cluster yet should do next: create a cluster, join one, or wait.
type bootstrapStep struct {
	Cluster        string                // if not empty: the id of the node's cluster, to be saved
	RestoreEpoch   holdfast.RestoreEpoch // changes whenever the cluster is restored from a backup
	ClusterVersion uint8                 // cluster version; for a new cluster, the newest that all founders support
	Founders       []storage.Member      // the initial members; set only if this node creates the cluster
	WaitReason     string                // if Cluster is empty: what the node is waiting for
}

// nextBootstrapStep decides what a node without a cluster does next, given the latest answers of the nodes; all[0] is
// this node. The function has no side effects, so that tests can check that all nodes reach the same decision.
func nextBootstrapStep(all []transport.Peer, timing Timing) bootstrapStep {
	self := all[0].PeerInfo
	if step, found := findCluster(self, all[1:]); found {
		return step
	}
	if self.BootstrapExpect == 0 {
		return bootstrapStep{WaitReason: "for an answer of a cluster's node; its peers are " + strings.Join(self.ConfiguredPeers, ", ")}
	}
	for _, peer := range all[1:] {
		switch {
		case !peer.Reachable(timing.PeerPoll):
			return bootstrapStep{WaitReason: "for an answer of " + peer.Address}
		case peer.BootstrapExpect != self.BootstrapExpect || peer.Shards != self.Shards || !slices.Equal(peer.ConfiguredPeers, self.ConfiguredPeers):
			return bootstrapStep{
				WaitReason: fmt.Sprintf(
					"for %s to be started with the same peers, shards and bootstrap-expect as this node", peer.Address),
			}
		}
	}
	if len(all) != self.BootstrapExpect {
		return bootstrapStep{
			WaitReason: fmt.Sprintf("for %d nodes, of which %d are named as peers", self.BootstrapExpect, len(all)),
		}
	}
	if self.Address != self.ConfiguredPeers[0] {
		return bootstrapStep{WaitReason: "for " + self.ConfiguredPeers[0] + " to create the cluster"}
	}
	var members []storage.Member
	var ids []string
	version := self.ClusterVersionMax
	for _, peer := range all {
		version = min(version, peer.ClusterVersionMax)
		members = append(members, storage.Member{ID: peer.ID, Address: peer.Address})
		ids = append(ids, peer.ID)
	}
	slices.SortFunc(members, func(a, b storage.Member) int { return strings.Compare(a.ID, b.ID) })
	slices.Sort(ids)
	if len(slices.Compact(slices.Clone(ids))) != len(ids) {
		return bootstrapStep{WaitReason: "for the peers to be different nodes: two addresses lead to the same one"}
	}
	sum := hashdomain.ClusterID.Sum([]byte(strings.Join(ids, "\n")))
	// The cluster id is a hash of the founding members' ids. It is unique because member ids contain random parts.
	return bootstrapStep{Cluster: "hf-" + hex.EncodeToString(sum[:8]), Founders: members, ClusterVersion: version}
}

// findCluster returns a bootstrapStep that either joins the peers' cluster or says why the node cannot join it. The
// second result is false if no peer belongs to a cluster.
func findCluster(self transport.PeerInfo, others []transport.Peer) (step bootstrapStep, found bool) {
	for _, peer := range others {
		switch {
		case !peer.HasAnswered || peer.Cluster == "":
			continue
		case peer.Shards != self.Shards:
			return bootstrapStep{
				WaitReason: fmt.Sprintf("to be started with --shards %d, like the node at %s", peer.Shards, peer.Address),
			}, true
		case step.Cluster != "" && step.Cluster != peer.Cluster:
			return bootstrapStep{
				WaitReason: fmt.Sprintf("for the peers to be of one cluster: they name %s and %s",
					step.Cluster, peer.Cluster),
			}, true
		}
		if peer.RestoreEpoch > step.RestoreEpoch {
			// This peer knows of a more recent restore from backup. A restore can lower the cluster version, so discard
			// the versions that the other peers have reported so far.
			step.ClusterVersion = 0
		}
		if peer.RestoreEpoch >= step.RestoreEpoch {
			step.ClusterVersion = max(step.ClusterVersion, peer.ClusterVersion)
		}
		step.Cluster = peer.Cluster
		step.RestoreEpoch = max(step.RestoreEpoch, peer.RestoreEpoch)
	}
	return step, step.Cluster != ""
}

// bootstrapGroups writes the first Raft configuration of each initial shard, if this member created the cluster. After
// a crash it resumes where it stopped.
func (n *Node) bootstrapGroups(ctx context.Context) {
	var founders []command.ShardMember
	for _, m := range n.storage.Identity().Founders {
		founders = append(founders, command.ShardMember(m))
	}
	if len(founders) == 0 {
		return
	}
	for _, s := range n.shards()[:n.cfg.Shards+1] {
		n.bootstrapGroup(ctx, s, founders)
	}
}

// watchDirectory runs as a goroutine. It opens each shard that is added while the cluster is running.
// It also follows the removals of members.
func (n *Node) watchDirectory(ctx context.Context) {
	// Also poll, because no signal comes when the list of shards changes through a Raft snapshot.
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(timing.UntilTick(n.cfg.Timing.PeerPoll)):
		case <-n.directoryChanged:
		}
		if err := errors.Join(n.saveRemovals(), n.openAddedShards(ctx)); err != nil {
			n.diskFailed(err)
			return
		}
	}
}

// openAddedShards opens every shard that the cluster has but that is not yet open on this node. If this node is an
// initial member of the shard, it also writes the shard's first Raft configuration. All initial members can safely do
// so, because they read the same member list from the directory (shard 0). The shard's leader adds any other members
// later.
func (n *Node) openAddedShards(ctx context.Context) error {
	dir := n.shards()[holdfast.Directory].currentGroup()
	if dir == nil {
		return nil
	}
	var initialMembers [][]command.ShardMember // indexed by shard id
	if _, err := dir.applier.withMachine(func(m machine) {
		for id := range holdfast.ShardID(m.(directoryMachine).Shards() + 1) {
			initialMembers = append(initialMembers, m.(directoryMachine).InitialMembers(id))
		}
	}); err != nil {
		return nil // the directory has halted on this node, so the list of shards cannot be read
	}
	for _, s := range n.addShards(len(initialMembers) - 1) {
		n.log.Info("opening an added shard", "shard", uint32(s.id))
		if err := s.open(); err != nil {
			return fmt.Errorf("the added shard %d could not be opened: %w", s.id, err)
		}
		n.goroutines.Go(func() { s.supervise(ctx) })
	}
	ownID := n.storage.Identity().ID
	for id, members := range initialMembers {
		if slices.ContainsFunc(members, func(m command.ShardMember) bool { return m.ID == ownID }) {
			n.bootstrapGroup(ctx, n.shards()[id], members)
		}
	}
	return nil
}

// bootstrapGroup writes the initial member list into the shard's Raft group, unless the group already has members.
func (n *Node) bootstrapGroup(ctx context.Context, s *shard, members []command.ShardMember) {
	g := s.currentGroup()
	if g == nil || len(g.servers()) > 0 {
		return
	}
	var configuration raft.Configuration
	for _, m := range members {
		configuration.Servers = append(configuration.Servers, raft.Server{
			ID:      raft.ServerID(m.ID),
			Address: raft.ServerAddress(m.Address),
		})
	}
	err := g.awaitFuture(ctx, g.raft.BootstrapCluster(configuration))
	if err != nil &&
		!errors.Is(err, raft.ErrCantBootstrap) {
		n.log.Error("could not write the first configuration of the group", "shard", uint32(s.id), "error", err)
	}
}
