package client

import (
	"context"
	"log/slog"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// Option configures a Client. Pass options to New.
type Option option

type option conn.Option

// TimeoutDefault is the time limit of a call whose context has no deadline. It is long enough for the election of a new
// leader.
const TimeoutDefault = 10 * time.Second

// Compile-time check: the value above is the one that applies.
const _ = uint(TimeoutDefault-conn.TimeoutDefault) + uint(conn.TimeoutDefault-TimeoutDefault)

// WithTimeout sets the time limit of calls whose context has no deadline. Zero means TimeoutDefault.
func WithTimeout(d time.Duration) Option { return Option(conn.WithTimeout(d)) }

// WithBatchDelay trades latency for CPU time, in this process and in the nodes. A busy client then sends its callers'
// requests at intervals, so that more of them share a call and a log entry. The interval follows the
// round-trip time, from d/16 to d. A request that follows a pause is sent at once. The default, 0, never waits.
func WithBatchDelay(d time.Duration) Option { return Option(conn.WithBatchDelay(d)) }

// WithLogger sets the logger for background activity, such as leader changes. By default nothing is logged.
func WithLogger(log *slog.Logger) Option { return Option(conn.WithLogger(log)) }

// WithCredentials encrypts and authenticates connections: see Identity.ClientCredentials in package identity. Without
// this option connections are unencrypted, which a node accepts only from its own machine.
func WithCredentials(c credentials.TransportCredentials) Option {
	return WithDialOptions(grpc.WithTransportCredentials(c))
}

// WithUserToken makes the client act as a signed-in user, with that user's permissions. The source function is called
// before each request and must return a valid token for the user; see package client/login. This option requires TLS.
// The request is retried if source runs out of time, or fails with holdfast.Unavailable or holdfast.Overloaded. Any
// other error ends it with holdfast.Denied.
func WithUserToken(source func(context.Context) (string, error)) Option {
	return Option(conn.WithUserToken(source))
}

// WithDialOptions adds gRPC options, such as a dialer. They override the client's own.
func WithDialOptions(opts ...grpc.DialOption) Option { return Option(conn.WithDialOptions(opts...)) }

// ReadOption changes how a read is answered.
type ReadOption readOption

type readOption conn.ReadOption

// AllowStale lets any node answer a read from its local state, which may lag behind the leader's. The result's
// LogPosition.Stale says how old the data may be. A node catches up before it answers holdfast.NotFound.
func AllowStale() ReadOption { return ReadOption(conn.AllowStale()) }
