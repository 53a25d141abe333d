package node

import (
	"net"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// DialTunnel opens a connection that the node with this id receives from Tunnels. It uses the port for Raft, because
// nothing requires that nodes reach each other's client ports. An error is of kind holdfast.Unavailable.
func (n *Node) DialTunnel(id string) (net.Conn, error) {
	failure := &holdfast.Error{Kind: holdfast.Unavailable, Op: "open tunnel", Field: "member",
		Message: n.cfg.Name + " reaches no node with this id"}
	peer, known := n.peers.ByID(raft.ServerID(id))
	if !known || !peer.Reachable(n.cfg.Timing.PeerPoll) {
		return nil, failure
	}
	conn, err := n.mux.DialTunnel(peer.ID, peer.Address)
	if err != nil {
		failure.Err = err
		return nil, failure
	}
	return conn, nil
}

// Tunnels delivers the connections of clients that come through other nodes. Their clients are not authenticated yet.
// The receiver must close each. The channel is never closed.
func (n *Node) Tunnels() <-chan net.Conn { return n.tunnels }

func (n *Node) serveTunnel(conn net.Conn, peerID string) {
	if n.checkMember(peerID) == nil {
		select {
		case n.tunnels <- conn:
			return
		case <-time.After(n.cfg.Timing.PeerPoll): // nothing serves clients yet
		case <-n.ctx.Done():
		}
	}
	conn.Close()
}
