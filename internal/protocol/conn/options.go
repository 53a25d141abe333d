package conn

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Option configures a Conn. Package client documents the options.
type Option func(*Conn)

// TimeoutDefault is the time limit of a call whose context has no deadline.
const TimeoutDefault = 10 * time.Second

// WithTimeout sets the time limit of calls whose context has no deadline.
func WithTimeout(d time.Duration) Option {
	return func(c *Conn) { c.timeout = cmp.Or(d, TimeoutDefault) }
}

// WithLogger sets the logger for background activity.
func WithLogger(log *slog.Logger) Option { return func(c *Conn) { c.log = cmp.Or(log, c.log) } }

// WithDialOptions adds gRPC options.
func WithDialOptions(opts ...grpc.DialOption) Option {
	return func(c *Conn) { c.dialOptions = append(c.dialOptions, opts...) }
}

// WithUserToken sends the token that source returns with each request.
func WithUserToken(source func(context.Context) (string, error)) Option {
	return withCredentials(userToken(source))
}

func withCredentials(token credentials.PerRPCCredentials) Option {
	return func(c *Conn) {
		c.asUser = true
		c.dialOptions = append(c.dialOptions, grpc.WithPerRPCCredentials(token))
	}
}

// WithBatchDelay lets commands, short reads and keys wait up to d for others to share their batch: see pacer.
func WithBatchDelay(d time.Duration) Option { return func(c *Conn) { c.pacer.intervalMax = d } }

type userToken func(context.Context) (string, error)

func (t userToken) GetRequestMetadata(ctx context.Context, _ ...string) (map[string]string, error) {
	token, err := t(ctx)
	// gRPC reports any error without a status as Unauthenticated, which is final. A token that is only late is not.
	if err != nil && (ctx.Err() != nil || errors.Is(err, holdfast.Unavailable) || errors.Is(err, holdfast.Overloaded)) {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	return map[string]string{"authorization": "Bearer " + token}, err
}

func (userToken) RequireTransportSecurity() bool { return true }

type unsignedToken struct{ userToken }

func (unsignedToken) RequireTransportSecurity() bool { return false }

// Tracer adds a span for each client call to the trace in the call's context. Package tracing implements it with
// OpenTelemetry. It is an interface so that programs without tracing do not depend on OpenTelemetry.
type Tracer interface {
	// The Commands method starts a span just before the encoded commands are sent. It returns the W3C traceparent
	// header to send to the leader, and a function that ends the span with the encoded results or an error. That
	// function is nil if the call is not traced.
	Commands(ctx context.Context, packed []byte) (parent string, end func(results []byte, err error))
	// Traced reports whether calls with this context are recorded.
	Traced(ctx context.Context) bool
	// Invoke is a grpc.UnaryClientInterceptor that traces unary RPCs, such as reads.
	Invoke(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker,
		opts ...grpc.CallOption) error
}

// WithTracer makes each call add spans to the trace in its context.
func WithTracer(t Tracer) Option {
	return func(c *Conn) {
		c.tracer = t
		c.dialOptions = append(c.dialOptions, grpc.WithChainUnaryInterceptor(t.Invoke))
	}
}
