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

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Client is a connection to one cluster. It is safe for concurrent use. Share one Client across the whole process, so
// that it can combine concurrent calls into batches.
type Client struct {
	timeout     time.Duration
	dialOptions []grpc.DialOption
	log         *slog.Logger
	tracer      Tracer // nil if tracing is off

	ctx    context.Context // cancelled by Close
	cancel context.CancelFunc
	wg     sync.WaitGroup // tracks the client's goroutines, so that Close can wait for them

	routes routes
	calls  sync.Pool // pool of *call

	// These caches are copy-on-write: writers hold mu, and readers need no lock.
	shardConns  atomic.Pointer[map[holdfast.ShardID]*shardConn]
	events      atomic.Pointer[eventCache]
	movedEvents atomic.Pointer[map[holdfast.EventID]holdfast.ShardID] // the new shard of each event that has moved

	mu     sync.Mutex
	conns  map[string]*grpc.ClientConn // connections by member address; they stay open until Close
	closed bool
}

// Option configures a Client. Pass options to New.
type Option func(*Client)

// TimeoutDefault is the time limit of a call whose context has no deadline. It is long enough for the election of a new
// leader.
const TimeoutDefault = 10 * time.Second

// WithTimeout sets the time limit of calls whose context has no deadline, instead of TimeoutDefault.
func WithTimeout(d time.Duration) Option { return func(c *Client) { c.timeout = d } }

// WithLogger sets the logger for background activity, such as leader changes. By default nothing is logged.
func WithLogger(log *slog.Logger) Option { return func(c *Client) { c.log = log } }

// WithCredentials encrypts and authenticates connections: see Identity.ClientCredentials in package identity. Without
// this option connections are unencrypted, which a node accepts only from its own machine.
func WithCredentials(c credentials.TransportCredentials) Option {
	return WithDialOptions(grpc.WithTransportCredentials(c))
}

// WithUserToken makes the client act as a signed-in user, with that user's permissions. The source function is called
// before each request and must return a valid token for the user; see package client/login. This option requires TLS.
func WithUserToken(source func(context.Context) (string, error)) Option {
	return WithDialOptions(grpc.WithPerRPCCredentials(userToken(source)))
}

type userToken func(context.Context) (string, error)

func (t userToken) GetRequestMetadata(ctx context.Context, _ ...string) (map[string]string, error) {
	token, err := t(ctx)
	return map[string]string{"authorization": "Bearer " + token}, err
}

func (userToken) RequireTransportSecurity() bool { return true }

// Tracer adds a span for each client call to the trace in the call's context. Package tracing implements it with
// OpenTelemetry. It is an interface so that programs without tracing do not depend on OpenTelemetry.
type Tracer interface {
	// The Commands method starts a span just before the encoded commands are sent. It returns the W3C traceparent
	// header to send to the leader, and a function that ends the span with the encoded results or an error. That
	// function is nil if the call is not traced.
	Commands(ctx context.Context, packed []byte) (parent string, end func(results []byte, err error))
	// Invoke is a grpc.UnaryClientInterceptor that traces unary RPCs, such as reads.
	Invoke(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker,
		opts ...grpc.CallOption) error
}

// WithTracer enables tracing. Each call adds spans to the trace in its context, including the commit on the shard's
// leader.
func WithTracer(t Tracer) Option {
	return func(c *Client) {
		c.tracer, c.dialOptions = t, append(c.dialOptions, grpc.WithChainUnaryInterceptor(t.Invoke))
	}
}

// WithDialOptions adds gRPC options, such as a dialer. They override the client's own.
func WithDialOptions(opts ...grpc.DialOption) Option {
	return func(c *Client) { c.dialOptions = append(c.dialOptions, opts...) }
}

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

// connectBackoff has short delays, so that the client reconnects quickly to a restarted member. gRPC's default backoff
// waits a second or more.
var connectBackoff = grpcbackoff.Config{BaseDelay: 20 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: 500 * time.Millisecond}

// New returns a client for one cluster. The endpoints are the addresses (host:port) on which members serve clients. At
// least one is required; the client discovers the other members by itself. It does not connect until the first call.
func New(endpoints []string, opts ...Option) (*Client, error) {
	if len(endpoints) == 0 {
		return nil, withOp("client", invalid("endpoints", "at least one member's address is required"))
	}
	c := &Client{timeout: TimeoutDefault, log: slog.New(slog.DiscardHandler), conns: map[string]*grpc.ClientConn{}}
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
	}
	for _, opt := range opts {
		opt(c)
	}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.routes.init(c, endpoints)
	c.calls.New = func() any { return newCall() }
	c.shardConns.Store(&map[holdfast.ShardID]*shardConn{})
	c.events.Store(&eventCache{})
	c.movedEvents.Store(&map[holdfast.EventID]holdfast.ShardID{})
	return c, nil
}

// Close cancels running calls, waits for the client's goroutines and closes the connections. A cancelled call returns
// an error of kind holdfast.Unknown if its command was already sent, and of kind holdfast.Unavailable otherwise. Close
// may be called more than once.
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

// startGoroutine runs f in a goroutine that Close waits for. After Close it returns false and does not run f.
func (c *Client) startGoroutine(f func()) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return false
	}
	c.wg.Go(f)
	return true
}
