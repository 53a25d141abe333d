package conn

import (
	"context"
	"errors"
	"io"
	"iter"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/retry"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// ReadOption changes how a read is answered.
type ReadOption func(*readState)

// AllowStale lets any node answer a read from its local state, which may lag behind the leader's. The result's
// LogPosition.Stale says how old the data may be. A node catches up before it answers holdfast.NotFound.
func AllowStale() ReadOption {
	return func(r *readState) {
		r.stale = true
		r.timeout = staleReadTimeout
	}
}

// MemberTimeout sets how long a read waits for one node, for reads that are expensive to answer.
func MemberTimeout(d time.Duration) ReadOption { return func(r *readState) { r.timeout = d } }

// Blocking marks a read that the leader may hold for up to d before it answers.
func Blocking(d time.Duration) ReadOption {
	return func(r *readState) {
		r.timeout = readTimeout + d
		r.serverWait = d
	}
}

// ReadOptions converts a list of client.ReadOption.
func ReadOptions[O ~func(*readState)](opts []O) (all []ReadOption) {
	for _, opt := range opts {
		all = append(all, ReadOption(opt))
	}
	return all
}

// readTimeout is how long a read waits for one node before trying another. A read with AllowStale gives up sooner,
// because any other node can answer it: its timeout starts at staleReadTimeout and doubles with each try, up to
// readTimeout.
const (
	readTimeout      = 3 * time.Second
	staleReadTimeout = 500 * time.Millisecond
)

// readState is the state of one read across its tries.
type readState struct {
	c                *Conn
	shard            holdfast.ShardID
	event            *holdfast.EventRef // event.Shard is updated if the event migrates; nil if the read has no event
	stale            bool
	deadline         time.Time
	timeout          time.Duration // how long to wait for one node's answer
	serverWait       time.Duration // how long the leader may block before it answers
	backoff          retry.Backoff
	followedRedirect bool
	shared           bool // the read may share a call with others
	asked            bool // a node has been asked
}

func (c *Conn) newRead(ctx context.Context, shard holdfast.ShardID, opts []ReadOption) *readState {
	r := &readState{c: c, shard: shard, deadline: c.Deadline(ctx), timeout: readTimeout}
	for _, opt := range opts {
		opt(r)
	}
	return r
}

// newEventRead prepares a read from the shard that stores the event. It fills in the event's ID and Shard. If a try
// finds that the event has migrated, event.Shard is updated before the next try.
func (c *Conn) newEventRead(
	ctx context.Context, event *holdfast.EventRef, opts []ReadOption,
) (r *readState, err error) {
	if *event, err = c.Resolve(ctx, *event); err != nil {
		return nil, err
	}
	r = c.newRead(ctx, event.Shard, opts)
	r.event = event
	return r, nil
}

func (r *readState) consistency() api.Consistency {
	if r.stale {
		return api.Consistency_STALE
	}
	return api.Consistency_LINEARIZABLE
}

// nextMember returns the address of the node to ask next.
func (r *readState) nextMember(ctx context.Context) (string, error) {
	first := !r.asked
	r.asked = true
	switch {
	case !r.stale:
		return r.c.routes.awaitLeader(ctx, r.shard, r.deadline)
	case first && r.shared && r.c.pacer.enabled():
		return r.c.routes.currentMember(), nil
	}
	return r.c.routes.nextMember(first), nil
}

// tryContext returns the context for a call to one node. The context ends on timeout, or as soon as another node is
// found to be the leader, so that the read does not keep waiting for a dead leader.
func (r *readState) tryContext(ctx context.Context, address string) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(ctx, min(r.timeout, time.Until(r.deadline)))
	if r.stale {
		return ctx, cancel
	}
	timer := r.c.cancelOnLeaderChange(ctx, cancel, r.shard, address, r.serverWait+retry.AnswerTimeout)
	return ctx, func() {
		timer.Stop()
		cancel()
	}
}

// cancelOnLeaderChange calls cancel if the node at address stops being the shard's leader. It checks in the
// background, first after the given delay and then periodically until ctx ends.
func (c *Conn) cancelOnLeaderChange(
	ctx context.Context, cancel context.CancelFunc, shard holdfast.ShardID, address string, after time.Duration,
) *time.Timer {
	return time.AfterFunc(after, func() {
		switch leader, _ := c.routes.leader(shard); {
		case ctx.Err() != nil:
		case leader != address:
			cancel()
		default:
			c.routes.refreshAfter(retry.LookupInterval)
			c.cancelOnLeaderChange(ctx, cancel, shard, address, retry.LookupInterval)
		}
	})
}

// awaitRetry handles a failed try of a read. If the read can be retried, it waits as long as needed and returns nil.
// Otherwise it returns the error to report to the caller.
func (r *readState) awaitRetry(ctx context.Context, err error) error {
	if isFinal(err) {
		return err
	}
	if errors.Is(ctx.Err(), context.Canceled) { // this says nothing about the node
		return withCause(err, ctx.Err())
	}
	failure := ToError(err)
	if failure.Migrated() && r.event != nil {
		r.c.RecordMigration(r.event.ID, failure.Shard)
		r.shard = failure.Shard
		r.event.Shard = failure.Shard
	}
	if failure.Leader != "" {
		r.c.routes.recordRedirect(r.shard, failure.Leader)
		if !r.followedRedirect {
			r.followedRedirect = true
			return nil
		}
	}
	r.c.routes.refresh()
	return r.c.awaitRetry(ctx, &r.backoff, r.deadline, err)
}

// isFinal reports whether err is not retryable.
func isFinal(err error) bool { return retry.PolicyFor(ToError(err).Kind) == retry.NoRetry }

// A question sends one read to a node, with the given consistency. It may be called several times.
type question[T any] func(ctx context.Context, conn *grpc.ClientConn, consistency api.Consistency) (T, error)

// Read sends a read request to a shard. It retries, possibly with other nodes, until it succeeds, fails with an error
// that cannot be retried, or the deadline passes. op names the operation in errors.
func Read[T any](
	ctx context.Context, c *Conn, op string, shard holdfast.ShardID, opts []ReadOption, ask question[T],
) (T, error) {
	return askWithRetries(ctx, c.newRead(ctx, shard, opts), op, ask)
}

func askWithRetries[T any](ctx context.Context, r *readState, op string, ask question[T]) (none T, _ error) {
	for {
		answer, err := askMember(ctx, r, ask)
		if err == nil {
			return answer, nil
		}
		if err = r.awaitRetry(ctx, err); err != nil {
			return none, WithOp(op, err)
		}
	}
}

func askMember[T any](ctx context.Context, r *readState, ask question[T]) (answer T, err error) {
	address, err := r.nextMember(ctx)
	if err != nil {
		return answer, err
	}
	conn, err := r.c.Member(address)
	if err != nil {
		return answer, err
	}
	tryCtx, cancel := r.tryContext(ctx, address)
	defer cancel()
	answer, err = ask(tryCtx, conn, r.consistency())
	if err != nil && r.stale && tryCtx.Err() != nil && ctx.Err() == nil {
		r.c.routes.markUnresponsive(address)
		r.timeout = min(2*r.timeout, readTimeout)
	}
	return answer, err
}

// receive returns the next message of a stream. It cancels the stream if the node is silent for longer than limit,
// because the connection to a failed node may stay open.
func receive[T any](
	r *readState, address string, limit time.Duration, cancel context.CancelFunc, next func() (T, error),
) (T, error) {
	silence := time.AfterFunc(limit, func() {
		r.c.routes.markUnresponsive(address)
		cancel()
	})
	defer silence.Stop()
	return next()
}

// Messages wraps a streaming gRPC call, as in messages(client.List(…)), and yields the stream's messages. If the call
// or the stream fails, the error is yielded last.
func Messages[T any](stream grpc.ServerStreamingClient[T], err error) iter.Seq2[*T, error] {
	return func(yield func(*T, error) bool) {
		if err != nil {
			yield(nil, err)
			return
		}
		for {
			if m, err := stream.Recv(); errors.Is(err, io.EOF) || !yield(m, err) || err != nil {
				return
			}
		}
	}
}
