// Package conn is the engine of the Go client: it finds each event's shard and each shard's leader, packs commands into
// batches, and retries commands and reads. Packages client and client/admin are two sets of methods on one Conn.
//
// Holdfast's own programs send any command and make any read with it, on the connection of a *client.Client:
//
//	err := conn.Of(c).Send(ctx, event, &command.Block{Seats: seats})
//	sales, err := conn.Ask(ctx, c, event, query.Sales, query.None{})
//
// For each shard a Conn has one stream with a bounded queue: a goroutine packs the queued commands of all callers into
// batches for the shard's leader, so concurrent calls share round trips. Another goroutine receives the results. Close
// stops all goroutines and waits for them.
package conn

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	grpcbackoff "google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Conn is a connection to one cluster. It is safe for concurrent use.
type Conn struct {
	handle

	timeout     time.Duration
	dialOptions []grpc.DialOption
	log         *slog.Logger
	tracer      Tracer // nil if tracing is off
	pacer       pacer
	asUser      bool // requests carry a user's token, which may depend on the caller's context

	ctx    context.Context // cancelled by Close
	cancel context.CancelFunc
	wg     sync.WaitGroup // tracks the client's goroutines, so that Close can wait for them

	routes       routes
	descriptions descriptions
	events       eventCache
	batchers     batchers
	calls        sync.Pool // pool of *call

	// These caches are copy-on-write: writers hold mu, and readers need no lock.
	shardConns     atomic.Pointer[map[holdfast.ShardID]*shardConn]
	migratedEvents atomic.Pointer[map[holdfast.EventID]holdfast.ShardID] // the new shard of each event that has migrated

	mu      sync.Mutex
	conns   map[path][]*memberConn // they stay open until Close, or until the node gets another path
	tunnels map[string]path        // by address, for the nodes that answer only through another
	keepers map[path]int           // see keepOpen
	closed  bool
}

// Client is a *Conn, or a type that is defined as one: *client.Client or *admin.Client.
type Client interface{ connection() *Conn }

// Of returns the connection of a client.
func Of(c Client) *Conn { return c.connection() }

// A handle is embedded in Conn. A type that is defined as a Conn keeps the method of this field, and none of Conn's own,
// so it is a Client and exports nothing of this package.
type handle struct{ self *Conn }

func (h *handle) connection() *Conn { return h.self }

// gRPC settings.
const (
	receiveBytesMax = 16 << 20 // fits the largest responses: the event list, and seat maps of up to 2 MiB
	sendBytesMax    = holdfast.BatchBytesMax + 1<<10

	// These flow-control windows are large enough for several batches. With fixed sizes, gRPC sends no pings to
	// estimate the bandwidth.
	streamWindowBytes = 4 << 20
	connWindowBytes   = 8 << 20
	bufferBytes       = 128 << 10 // large enough to send most batches in one write

	// Keepalive pings detect a dead leader on an idle connection. The interval must be at least 10 s, because servers
	// reject more frequent pings.
	keepaliveTime    = 15 * time.Second
	keepaliveTimeout = 5 * time.Second

	connectTimeout = time.Second
)

// connectBackoff has short delays, so that the client reconnects quickly to a restarted node. gRPC's default backoff
// waits a second or more.
var connectBackoff = grpcbackoff.Config{
	BaseDelay:  20 * time.Millisecond,
	Multiplier: 1.6,
	Jitter:     0.2,
	MaxDelay:   500 * time.Millisecond,
}

// New returns a connection to the cluster that has nodes at the endpoints. It does not connect until the first call.
func New(endpoints []string, opts ...Option) (*Conn, error) {
	if len(endpoints) == 0 {
		return nil, WithOp("client", Invalid("endpoints", "at least one node's address is required"))
	}
	c := &Conn{timeout: TimeoutDefault, log: slog.New(slog.DiscardHandler), conns: map[path][]*memberConn{},
		tunnels: map[string]path{}, keepers: map[path]int{}}
	c.self = c
	c.dialOptions = []grpc.DialOption{
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(receiveBytesMax), grpc.MaxCallSendMsgSize(sendBytesMax)),
		grpc.WithInitialWindowSize(streamWindowBytes),
		grpc.WithInitialConnWindowSize(connWindowBytes),
		grpc.WithWriteBufferSize(bufferBytes),
		grpc.WithReadBufferSize(bufferBytes),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: keepaliveTime, Timeout: keepaliveTimeout}),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: connectBackoff, MinConnectTimeout: connectTimeout}),
		// Turn off gRPC's own retries, because package retry decides when to retry.
		grpc.WithDisableServiceConfig(),
		grpc.WithDisableRetry(),
		grpc.WithChainStreamInterceptor(withoutTransparentRetry),
	}
	for _, opt := range opts {
		opt(c)
	}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.routes.init(c, endpoints)
	c.calls.New = func() any { return newCall() }
	c.shardConns.Store(&map[holdfast.ShardID]*shardConn{})
	c.migratedEvents.Store(&map[holdfast.EventID]holdfast.ShardID{})
	return c, nil
}

// Close cancels running calls, waits for the goroutines and closes the connections. It may be called more than once.
func (c *Conn) Close() error {
	c.mu.Lock()
	first := !c.closed
	c.closed = true
	c.mu.Unlock()
	if first {
		c.cancel()
		for _, sc := range *c.shardConns.Load() {
			sc.close()
		}
	}
	c.wg.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	var errs []error
	for p, conns := range c.conns {
		for _, conn := range conns {
			errs = append(errs, conn.Close())
		}
		delete(c.conns, p)
	}
	return errors.Join(errs...)
}

// startGoroutine runs f in a goroutine that Close waits for. After Close it returns false and does not run f.
func (c *Conn) startGoroutine(f func()) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return false
	}
	c.wg.Go(f)
	return true
}

// As returns a new connection like c that also sends a user's token. The caller must close it.
func (c *Conn) As(token string) (*Conn, error) {
	return c.with(WithUserToken(func(context.Context) (string, error) { return token, nil }))
}

// AsWithoutTLS is As for an unsigned token, which is no secret. Only nodes without certificates accept one.
func (c *Conn) AsWithoutTLS(token string) (*Conn, error) {
	return c.with(withCredentials(unsignedToken{func(context.Context) (string, error) { return token, nil }}))
}

// with returns a new connection like c, with one more option.
func (c *Conn) with(option Option) (*Conn, error) {
	c.routes.mu.Lock()
	members := slices.Clone(c.routes.members)
	c.routes.mu.Unlock()
	return New(members, WithTimeout(c.timeout), WithDialOptions(c.dialOptions...), option)
}
