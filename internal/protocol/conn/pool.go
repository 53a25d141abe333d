package conn

import (
	"context"
	"net"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the connections to the nodes. A connection carries query.CallsPerConnMax calls at a time, and further
// calls wait. Watches and downloads stay open for long, so they may take only a small part of the connection that
// commands use. The rest of them go to additional connections.
const (
	sharedStreamsMax = query.CallsPerConnMax / 4 // streamed reads on a node's first connection
	connsPerMember   = 8                         // room for 1,856 streamed reads
)

// memberConn is one connection to a node.
type memberConn struct {
	*grpc.ClientConn
	streams int // number of open streamed reads; guarded by Conn.mu
}

// Member returns the connection to a node that commands and short reads use, creating it on first use. Call it again
// for a retry, because a connection is closed when the node gets another path.
func (c *Conn) Member(address string) (*grpc.ClientConn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	conn, err := c.memberConn(c.pathTo(address), 0)
	if err != nil {
		return nil, err
	}
	return conn.ClientConn, nil
}

// reserveStream returns a connection to a node that has room for one more streamed read. The caller must call release
// once, when that read has ended. If no connection has room, the error is of kind holdfast.Overloaded.
func (c *Conn) reserveStream(address string) (_ *grpc.ClientConn, release func(), _ error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range connsPerMember {
		conn, err := c.memberConn(c.pathTo(address), i)
		if err != nil {
			return nil, nil, err
		}
		streamsMax := query.CallsPerConnMax
		if i == 0 {
			streamsMax = sharedStreamsMax
		}
		if conn.streams == streamsMax {
			continue
		}
		conn.streams++
		return conn.ClientConn, func() {
			c.mu.Lock()
			defer c.mu.Unlock()
			conn.streams--
		}, nil
	}
	return nil, nil, &holdfast.Error{
		Kind:       holdfast.Overloaded,
		RetryAfter: time.Second,
		Message:    "this client has too many watches and downloads open at " + address + "; end some of them",
	}
}

// memberConn returns connection i to a node, creating it on first use. The ones before it must exist. The caller must
// hold c.mu.
func (c *Conn) memberConn(p path, i int) (*memberConn, error) {
	if c.closed {
		return nil, errClosed
	}
	if i == len(c.conns[p]) {
		options := c.dialOptions
		if p.via != "" {
			dial := func(ctx context.Context, _ string) (net.Conn, error) { return c.dialTunnel(ctx, p) }
			options = append(slices.Clip(options), grpc.WithContextDialer(dial))
		}
		conn, err := grpc.NewClient("passthrough:///"+p.address, options...)
		if err != nil {
			return nil, Invalid("endpoints", "%s: %v", p.address, err)
		}
		c.conns[p] = append(c.conns[p], &memberConn{ClientConn: conn})
	}
	return c.conns[p][i], nil
}

// withoutTransparentRetry keeps gRPC from opening a two-way stream again after a stopping node has refused it, which gRPC
// does despite WithDisableRetry. Its Recv would wait for a new connection while it holds the mutex that Send needs, and
// the virtual time of tests (testing/synctest) cannot advance while a goroutine waits on a mutex.
func withoutTransparentRetry(ctx context.Context, desc *grpc.StreamDesc, cc *grpc.ClientConn, method string,
	open grpc.Streamer, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	stream, err := open(ctx, desc, cc, method, opts...)
	if err == nil && desc.ClientStreams {
		stream.Context() // as documented, this call disables all later retries
	}
	return stream, err
}
