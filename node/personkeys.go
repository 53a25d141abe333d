package node

import (
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/personkeys"
)

// pollsPerKeySync sets how often nodes exchange the encryption keys of personal data, which Raft does not replicate:
// once per this many Timing.PeerPoll intervals.
const pollsPerKeySync = 5

// PersonKeys returns this node's store of encryption keys for buyers' personal data.
func (n *Node) PersonKeys() *personkeys.Store { return n.personKeys }

// CheckPersonKeys returns an error of kind holdfast.Unavailable while this node is new and has not copied the other
// nodes' keys and erasures. Clients may ask it in place of a node whose disk it replaces. It would then store a
// key that was erased, and deny one that was stored.
func (n *Node) CheckPersonKeys() error {
	if n.personKeys.Synced() {
		return nil
	}
	// A node becomes a voter only after it has copied them.
	if g := n.shards()[holdfast.Directory].currentGroup(); g != nil && slices.ContainsFunc(g.servers(),
		func(s raft.Server) bool { return string(s.ID) == g.nodeID && s.Suffrage == raft.Voter }) {
		return nil
	}
	return &holdfast.Error{
		Kind:    holdfast.Unavailable,
		Message: "this node is still copying the keys to personal data",
	}
}

// keySyncMembers returns the reachable nodes with which this node can exchange the encryption keys of personal data.
func (n *Node) keySyncMembers() (members []personkeys.Member) {
	self := n.storage.Identity()
	for _, peer := range n.peers.All() {
		if peer.Reachable(n.cfg.Timing.PeerPoll) && peer.ID != self.ID && peer.Cluster != "" &&
			peer.Cluster == self.Cluster {
			members = append(members, personkeys.Member{
				ID:   peer.ID,
				Dial: func() (net.Conn, error) { return n.mux.DialKeySync(peer.ID, peer.Address) },
			})
		}
	}
	return members
}

// serveKeySync answers another node's request to exchange the encryption keys of personal data, and closes the
// connection.
func (n *Node) serveKeySync(conn net.Conn, peerID string) error {
	defer conn.Close()
	if err := n.checkMember(peerID); err != nil {
		return err
	}
	return n.personKeys.ServeSync(conn)
}

// checkMember returns an error unless the node with this id is known to belong to this cluster.
func (n *Node) checkMember(peerID string) error {
	peers := n.peerTable()
	cluster := n.storage.Identity().Cluster
	if peers == nil || cluster == "" {
		return errors.New("the node is starting")
	}
	if peer, ok := peers.ByID(raft.ServerID(peerID)); !ok || peer.Cluster != cluster {
		return fmt.Errorf("%q is not a known node of this cluster", peerID)
	}
	return nil
}
