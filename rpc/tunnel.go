package rpc

import (
	"context"
	"net"

	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/tunnel"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// tunnelsMax limits the tunnels that a node carries, and so the connections that it adds to another node's Raft port.
const tunnelsMax = 256

// Tunnel forwards bytes that it cannot read. The other node authenticates the client as if it had come directly.
func (s *clusterService) Tunnel(stream grpc.BidiStreamingServer[api.TunnelChunk, api.TunnelChunk]) error {
	client, _ := peer.FromContext(stream.Context())
	if client.LocalAddr == (tunnelAddr{}) { // it would count against the limit of a node's address
		return &holdfast.Error{Kind: holdfast.Invalid, Op: "open tunnel", Message: "a tunnel cannot carry another"}
	}
	host := hostOf(client.Addr)
	if !s.tunnels.tryAdd(host) {
		return &holdfast.Error{Kind: holdfast.Overloaded, Op: "open tunnel", Message: "too many tunnels are open"}
	}
	defer s.tunnels.remove(host)
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	conn, err := s.node.DialTunnel(first.GetMember())
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(s.closing, func() { conn.Close() })()
	defer context.AfterFunc(stream.Context(), func() { conn.Close() })()
	s.running.Go(func() { tunnel.Receive(conn, stream) }) // gRPC ends its Recv when this handler returns
	tunnel.Send(stream, conn)
	return nil
}

// tunnelListener accepts the connections that other nodes carry, until the server closes.
type tunnelListener struct {
	conns   <-chan net.Conn
	closing <-chan struct{}
}

func (l tunnelListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return tunnelConn{conn}, nil
	case <-l.closing:
		return nil, net.ErrClosed
	}
}

func (tunnelListener) Addr() net.Addr { return tunnelAddr{} }
func (tunnelListener) Close() error   { return nil }

type tunnelConn struct{ net.Conn }

func (tunnelConn) LocalAddr() net.Addr { return tunnelAddr{} }

type tunnelAddr struct{}

func (tunnelAddr) Network() string { return "tunnel" }
func (tunnelAddr) String() string  { return "tunnel" }
