package client

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	grpcbackoff "google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"

	"github.com/holdfast-db/holdfast"
)

// Client is a connection to one cluster. It is safe for concurrent use. Use one Client for the whole process, because
// concurrent calls of one Client share batches.
type Client struct {
	timeout time.Duration
	dial    []grpc.DialOption
	log     *slog.Logger
	tracer  Tracer // nil if tracing is off

	ctx    context.Context // cancelled by Close
	cancel context.CancelFunc
	wg     sync.WaitGroup // counts every goroutine of the client

	routes routes
	calls  sync.Pool // pool of *call

	// These caches are copy-on-write: writers hold mu, and readers need no lock.
	shardConns atomic.Pointer[map[holdfast.ShardID]*shardConn]
	events     atomic.Pointer[eventCache]
	moved      atomic.Pointer[map[holdfast.EventID]holdfast.ShardID] // the new shard of each event that has moved

	mu     sync.Mutex
	conns  map[string]*grpc.ClientConn // connections by member address; they stay open until Close
	closed bool
}

// Option changes a default of New.
type Option func(*Client)

// TimeoutDefault is the time limit of a call whose context has no deadline. It is long enough for the election of a new
// leader.
const TimeoutDefault = 10 * time.Second

// WithTimeout sets the time limit of calls whose context has no deadline, instead of TimeoutDefault.
func WithTimeout(d time.Duration) Option { return func(c *Client) { c.timeout = d } }

// WithLogger sets the logger for background activity, such as leader changes. By default nothing is logged.
func WithLogger(log *slog.Logger) Option { return func(c *Client) { c.log = log } }

// WithCredentials encrypts and authenticates connections: see Identity.ClientCredentials in package identity. By
// default connections are not encrypted, and members accept them from their own machine only.
func WithCredentials(c credentials.TransportCredentials) Option {
	return WithDialOptions(grpc.WithTransportCredentials(c))
}

// WithUserToken sends a user token with every call, so that calls have that user's permissions. The client calls source
// for each request to get a valid token; see package client/login. This option requires TLS.
func WithUserToken(source func(context.Context) (string, error)) Option {
	return WithDialOptions(grpc.WithPerRPCCredentials(userToken(source)))
}

type userToken func(context.Context) (string, error)

func (t userToken) GetRequestMetadata(ctx context.Context, _ ...string) (map[string]string, error) {
	token, err := t(ctx)
	return map[string]string{"authorization": "Bearer " + token}, err
}

func (userToken) RequireTransportSecurity() bool { return true }

// Tracer records calls in the trace of their context. Package tracing implements it with OpenTelemetry; the interface
// keeps that library out of programs that do not use it.
type Tracer interface {
	// Commands is called before packed commands are sent. It returns the W3C traceparent for the leader, and a function
	// that gets the packed results or the error. For a call that is not traced, end is nil.
	Commands(ctx context.Context, packed []byte) (parent string, end func(results []byte, err error))
	// Invoke is the grpc.UnaryClientInterceptor of all other calls, except streams.
	Invoke(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker,
		opts ...grpc.CallOption) error
}

// WithTracer enables tracing. Each call adds spans to the trace in its context, including the commit on the shard's
// leader.
func WithTracer(t Tracer) Option {
	return func(c *Client) { c.tracer, c.dial = t, append(c.dial, grpc.WithChainUnaryInterceptor(t.Invoke)) }
}

// WithDialOptions adds gRPC options, such as a dialer. They override the client's own.
func WithDialOptions(opts ...grpc.DialOption) Option {
	return func(c *Client) { c.dial = append(c.dial, opts...) }
}

// gRPC settings.
const (
	receiveBytesMax = 16 << 20 // fits the largest responses: the event list, and seat maps of up to 2 MiB
	sendBytesMax    = holdfast.BatchBytesMax + 1<<10

	// Fixed flow-control windows, large enough for several batches. Setting them disables gRPC's bandwidth probes.
	streamWindowBytes = 4 << 20
	connWindowBytes   = 8 << 20
	bufferBytes       = 128 << 10 // large enough to send most batches in one write

	// The keepalive detects a dead leader on an idle connection. Servers allow one ping every 10 s.
	keepaliveTime    = 15 * time.Second
	keepaliveTimeout = 5 * time.Second

	connectTimeout = time.Second
)

// connectBackoff reconnects to a restarted member faster than gRPC's default, which waits a second or more.
var connectBackoff = grpcbackoff.Config{BaseDelay: 20 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: 500 * time.Millisecond}

// New returns a client for one cluster. endpoints are the client addresses (host:port) of one or more members; the
// client learns the others from them. New does not connect; the first call does. It fails if there are no endpoints.
func New(endpoints []string, opts ...Option) (*Client, error) {
	if len(endpoints) == 0 {
		return nil, withOp("client", invalid("endpoints", "at least one member's address is required"))
	}
	c := &Client{timeout: TimeoutDefault, log: slog.New(slog.DiscardHandler), conns: map[string]*grpc.ClientConn{}}
	c.dial = []grpc.DialOption{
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
	}
	for _, opt := range opts {
		opt(c)
	}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.routes.init(c, endpoints)
	c.calls.New = func() any { return newCall() }
	c.shardConns.Store(&map[holdfast.ShardID]*shardConn{})
	c.events.Store(&eventCache{})
	c.moved.Store(&map[holdfast.EventID]holdfast.ShardID{})
	return c, nil
}

// Close cancels running calls, waits for the client's goroutines and closes the connections. Cancelled calls return
// holdfast.Unknown if their command was already sent, otherwise holdfast.Unavailable. Close may be called more than
// once.
func (c *Client) Close() error {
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
	for address, conn := range c.conns {
		errs = append(errs, conn.Close())
		delete(c.conns, address)
	}
	return errors.Join(errs...)
}

// start runs f in a goroutine that Close waits for. After Close it returns false and does not run f.
func (c *Client) start(f func()) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return false
	}
	c.wg.Go(f)
	return true
}
