package node

import (
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/internal/cluster/transport"
)

// This file keeps what a node knows about the other nodes.

// peerInfo returns the description of this node that it sends to its peers.
func (n *Node) peerInfo() transport.PeerInfo {
	id := n.storage.Identity()
	return transport.PeerInfo{
		ID: id.ID, Name: n.cfg.Name, Cluster: id.Cluster, RestoreEpoch: id.RestoreEpoch,
		Address: n.cfg.RaftAddress, ClientAddress: n.cfg.ClientAddress, Zone: n.cfg.Zone,
		Shards: n.cfg.Shards, BootstrapExpect: n.cfg.BootstrapExpect, ConfiguredPeers: n.cfg.Peers,
		BuildVersion: n.cfg.Version, ClusterVersion: n.clusterVersion.Get(), ClusterVersionMax: n.clusterVersionMax,

		WallMicros:      n.cfg.Clock.Now().UnixMicro(),
		DiskLow:         n.storage.DiskLow(),
		Draining:        n.draining.Load(),
		LeftCluster:     id.LeftCluster,
		InLeaderZone:    slices.Contains(n.cfg.LeaderZones, n.cfg.Zone),
		Voters:          n.DirectoryVoters(),
		KeysSyncedUnder: n.personKeys.SyncedUnder(),
	}
}

// peerInfoWithAddresses returns peerInfo plus the addresses of all reachable peers, so that the receiver can discover
// nodes that it does not know yet.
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
			return fmt.Errorf(
				"the cluster was recovered on %s without this node: delete the data folder of this node and start it again",
				peer.Name)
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
	return slices.DeleteFunc(n.peers.All(), func(p transport.Peer) bool {
		return !slices.Contains(n.cfg.Peers, p.Address)
	})
}
