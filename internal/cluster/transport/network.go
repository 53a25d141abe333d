// Package transport connects the nodes of a cluster. Each node has one listener, the Mux, for three kinds of traffic:
// the Raft messages of all shards, status polls (see Peers), and the exchange of the keys that encrypt buyers' personal
// data. Start with transport.go.
//
// A Raft connection starts with the id of the node that it is meant for. A node that loses its data gets a new id, so
// it is never mistaken for the old node at the same address.
package transport

import (
	"net"
	"time"
)

// Network connects nodes. Package internal/testkit/memcluster implements it in memory, with partitions, delays and resets.
type Network interface {
	Listen(address string) (net.Listener, error)
	Dial(address string, timeout time.Duration) (net.Conn, error)
}

// TCP returns a Network that uses real TCP sockets.
func TCP() Network { return tcp{} }

type tcp struct{}

func (tcp) Listen(address string) (net.Listener, error) { return net.Listen("tcp", address) }

func (tcp) Dial(address string, timeout time.Duration) (net.Conn, error) {
	return net.DialTimeout("tcp", address, timeout)
}
