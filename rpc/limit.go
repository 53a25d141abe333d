package rpc

import (
	"context"
	"errors"
	"fmt"
	"net"
	"runtime/debug"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Limits of the server, with what happens when they are reached. gRPC's defaults are too high: unlimited streams,
// messages of 2 GiB, and two minutes for a handshake.
const (
	ConnsMaxDefault      = 1024                           // connections; more are closed at once
	connsPerPeerDivisor  = 4                              // one IP address may use 1/4 of the connections
	receiveBytesMax      = holdfast.BatchBytesMax + 1<<10 // a larger message fails the call
	sendBytesMax         = 16 << 20                       // fits the largest answers: event lists and 2 MiB seat maps
	headerBytesMax       = 16 << 10                       // larger headers fail the call
	handshakeTimeout     = 5 * time.Second                // a connection with a slower handshake is closed
	idleTimeout          = 5 * time.Minute                // a connection without calls is closed
	unansweredBatchesMax = 32                             // unanswered batches per stream; at the limit, reading pauses
	callDurationMax      = 30 * time.Second               // duration of a call, even if its client allows more
	listDurationMax      = 2 * time.Minute                // duration of a call that streams a list, such as all orders
	windowBytes          = 4 << 20                        // flow-control window of a stream: room for several batches
	connWindowBytes      = 16 << 20                       // the same for a connection: room for several streams
	bufferBytes          = 128 << 10                      // read and write buffers; large enough for most batches
	keepaliveTime        = 30 * time.Second               // idle time before the server pings a client
	keepaliveTimeout     = 10 * time.Second               // time limit for the answer to a ping
	keepaliveMinTime     = 10 * time.Second               // a client that pings more often is disconnected
)

// reportDurationMax is the time limit for streaming a report. It is long because the client reads slowly: it decrypts
// buyers' names and forwards the data to a user's download as it goes.
const reportDurationMax = 20 * time.Minute

// streamWorkers is how many goroutines are reused for calls, with the stacks that they have grown. Further calls get new ones.
const streamWorkers = 32

// limitOptions returns the gRPC options that enforce the limits above. MaxConnectionAge is deliberately unset: closing
// a busy connection would leave the client without the outcomes of its commands. The flow-control windows have a fixed
// size, because gRPC would otherwise send pings to estimate the bandwidth and adjust them.
func limitOptions() []grpc.ServerOption {
	return []grpc.ServerOption{
		grpc.MaxConcurrentStreams(query.CallsPerConnMax),
		grpc.NumStreamWorkers(streamWorkers),
		grpc.MaxRecvMsgSize(receiveBytesMax),
		grpc.MaxSendMsgSize(sendBytesMax),
		grpc.MaxHeaderListSize(headerBytesMax),
		grpc.ConnectionTimeout(handshakeTimeout),
		grpc.InitialWindowSize(windowBytes),
		grpc.InitialConnWindowSize(connWindowBytes),
		grpc.ReadBufferSize(bufferBytes),
		grpc.WriteBufferSize(bufferBytes),
		grpc.KeepaliveParams(keepalive.ServerParameters{
			MaxConnectionIdle: idleTimeout,
			Time:              keepaliveTime,
			Timeout:           keepaliveTimeout,
		}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{
			MinTime:             keepaliveMinTime,
			PermitWithoutStream: true,
		}),
		grpc.WaitForHandlers(true),
	}
}

// interceptUnary is the interceptor for unary calls. It authorizes the caller, limits the duration, recovers panics and
// converts errors to gRPC statuses.
func (s *Server) interceptUnary(
	ctx context.Context, req any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler,
) (answer any, err error) {
	ctx, cancel := context.WithTimeout(ctx, callDurationMax)
	defer cancel()
	name := query.CallName(info.FullMethod, req)
	defer s.countCall(&name, &err)
	defer s.recoverPanic(&name, &err)
	if ctx, err = s.authorize(ctx, info.FullMethod); err == nil {
		answer, err = handle(ctx, req)
	}
	if err != nil {
		return nil, Status(err)
	}
	return answer, nil
}

// interceptStream wraps every streaming call: it authorizes the caller, counts the call, and turns a panic into an
// error. Unlike interceptUnary, it sets no time limit.
func (s *Server) interceptStream(
	srv any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler,
) (err error) {
	name := info.FullMethod
	defer s.countCall(&name, &err)
	defer s.recoverPanic(&name, &err)
	ctx, err := s.authorize(stream.Context(), info.FullMethod)
	if err != nil {
		return Status(err)
	}
	caller, _ := callerOf(ctx)
	if caller.User.Role != holdfast.NoRole {
		var stop func()
		ctx, stop = s.endWithAccess(ctx, caller.User)
		defer stop()
	}
	err = handle(srv, &authorizedStream{stream, ctx, &name})
	if cause := context.Cause(ctx); errors.Is(cause, errAccessChanged) {
		err = cause
	}
	return Status(err)
}

// recoverPanic turns a panic in a handler into an error of its call. A panic in a state machine never reaches this
// function, because the node catches it and stops the shard.
func (s *Server) recoverPanic(name *string, err *error) {
	if reason := recover(); reason != nil {
		s.log.Error("panic in an RPC handler", "method", *name, "reason", reason, "stack", string(debug.Stack()))
		*err = Status(&holdfast.Error{
			Kind:    holdfast.Internal,
			Op:      *name,
			Message: fmt.Sprint("bug in the server: ", reason),
		})
	}
}

// limitConns returns a listener that closes new connections beyond the total limit or the limit per address.
func limitConns(l net.Listener, total, perPeer int) net.Listener {
	return &limitedListener{l, newConnLimit(total, perPeer)}
}

type limitedListener struct {
	net.Listener
	*connLimit
}

// connLimit counts open connections. It is safe for concurrent use.
type connLimit struct {
	max, perPeer int

	mu    sync.Mutex
	total int
	open  map[string]int // number of open connections per remote host
}

func newConnLimit(total, perPeer int) *connLimit {
	return &connLimit{max: total, perPeer: perPeer, open: map[string]int{}}
}

func (l *limitedListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if peer := hostOf(conn.RemoteAddr()); l.tryAdd(peer) {
			return &limitedConn{Conn: conn, onClose: sync.OnceFunc(func() { l.remove(peer) })}, nil
		}
		_ = conn.Close() // over the limit: reject the connection
	}
}

// hostOf returns an address without its port.
func hostOf(address net.Addr) string {
	host, _, err := net.SplitHostPort(address.String())
	if err != nil {
		return address.String() // the in-memory connections of tests have no port
	}
	return host
}

func (l *connLimit) tryAdd(peer string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.total >= l.max || l.open[peer] >= l.perPeer {
		return false
	}
	l.total++
	l.open[peer]++
	return true
}

func (l *connLimit) remove(peer string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.total--
	l.open[peer]--
	if l.open[peer] == 0 {
		delete(l.open, peer)
	}
}

type limitedConn struct {
	net.Conn
	onClose func()
}

func (c *limitedConn) Close() error {
	c.onClose()
	return c.Conn.Close()
}
