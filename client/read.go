package client

import (
	"context"
	"errors"
	"io"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client/retry"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// ReadOption changes how a read is answered.
type ReadOption func(*readState)

// AllowStale lets any member answer a read from its local state, which may lag behind the leader's. The result's
// LogPosition.Stale says how old the data may be.
func AllowStale() ReadOption { return func(r *readState) { r.stale = true } }

func logPositionOf(logPosition *api.LogPosition) holdfast.LogPosition {
	return holdfast.LogPosition{Shard: holdfast.ShardID(logPosition.GetShard()), Term: logPosition.GetTerm(), Index: logPosition.GetIndex(), Clock: holdfast.Clock(logPosition.GetClockUs()),
		Stale: time.Duration(logPosition.GetStaleMs()) * time.Millisecond}
}

// readTimeout is how long a read waits for one member before trying another. A read with AllowStale gives up sooner,
// because any other member can answer it: its timeout starts at staleReadTimeout and doubles with each try, up to
// readTimeout.
const (
	readTimeout      = 3 * time.Second
	staleReadTimeout = 500 * time.Millisecond
)

// readState is the state of one read across its tries.
type readState struct {
	c        *Client
	shard    holdfast.ShardID
	event    *EventRef // event.Shard is updated if the event moves; nil if the read has no event
	stale    bool
	deadline time.Time
	timeout  time.Duration // how long to wait for one member's answer
	wait     time.Duration // how long the leader may block before it answers
	backoff  retry.Backoff
	hinted   bool
}

func (c *Client) newRead(ctx context.Context, shard holdfast.ShardID, opts []ReadOption) *readState {
	r := &readState{c: c, shard: shard, deadline: c.deadline(ctx), timeout: readTimeout}
	for _, opt := range opts {
		opt(r)
	}
	if r.stale {
		r.timeout = staleReadTimeout
	}
	return r
}

// newEventRead is like newRead, for the shard that stores the event. If a try finds that the event has moved,
// event.Shard is updated before the next try.
func (c *Client) newEventRead(ctx context.Context, event *EventRef, opts []ReadOption) *readState {
	r := c.newRead(ctx, event.Shard, opts)
	r.event = event
	return r
}

func (r *readState) consistency() api.Consistency {
	if r.stale {
		return api.Consistency_STALE
	}
	return api.Consistency_LINEARIZABLE
}

// member returns the address of the member to ask next.
func (r *readState) member(ctx context.Context) (address string, err error) {
	if r.stale {
		return r.c.routes.nextMember(), nil
	}
	address, ok := r.c.routes.leader(r.shard)
	if !ok {
		if err := r.c.routes.awaitRefresh(ctx, r.deadline); err != nil {
			return "", err
		}
		if address, ok = r.c.routes.leader(r.shard); !ok {
			return "", &holdfast.Error{Kind: holdfast.Unavailable, Shard: r.shard, Message: "the shard has no known leader"}
		}
	}
	return address, nil
}

// tryContext returns the context for a call to one member. The context ends on timeout, or as soon as another member is
// found to be the leader, so that the read does not keep waiting for a dead one.
func (r *readState) tryContext(ctx context.Context, address string) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithDeadline(ctx, earlier(r.deadline, time.Now().Add(r.timeout)))
	if r.stale {
		return ctx, cancel
	}
	timer := r.c.lookUpLeader(ctx, cancel, r.shard, address, r.wait+retry.AnswerTimeout)
	return ctx, func() { timer.Stop(); cancel() }
}

// lookUpLeader calls cancel if the member at address stops being the shard's leader. It checks in the background, first
// after the given delay and then periodically until ctx ends.
func (c *Client) lookUpLeader(ctx context.Context, cancel context.CancelFunc, shard holdfast.ShardID, address string,
	after time.Duration) *time.Timer {
	return time.AfterFunc(after, func() {
		switch leader, _ := c.routes.leader(shard); {
		case ctx.Err() != nil:
		case leader != address:
			cancel()
		default:
			c.routes.refreshAfter(retry.LookupInterval)
			c.lookUpLeader(ctx, cancel, shard, address, retry.LookupInterval)
		}
	})
}

// awaitRetry handles a failed try of a read. If the read can be retried, it waits as long as needed and returns nil.
// Otherwise it returns the error to report to the caller.
func (r *readState) awaitRetry(ctx context.Context, err error) error {
	if isFinal(err) {
		return err
	}
	failure := toError(err)
	if failure.Moved() && r.event != nil {
		r.c.recordMove(r.event.ID, failure.Shard)
		r.shard, r.event.Shard = failure.Shard, failure.Shard
	}
	if failure.Leader != "" {
		r.c.routes.hint(r.shard, failure.Leader)
		if !r.hinted {
			r.hinted = true
			return nil
		}
	}
	r.c.routes.refresh()
	return r.c.awaitRetry(ctx, &r.backoff, r.deadline, err)
}

// isFinal reports whether err is not retryable.
func isFinal(err error) bool { return retry.PolicyFor(toError(err).Kind) == retry.NoRetry }

// read runs the `ask` callback against a member, and retries it, possibly with other members, until it succeeds, fails
// with an error that cannot be retried, or the deadline passes.
func read[T any](ctx context.Context, r *readState, ask func(context.Context, *grpc.ClientConn) (T, error)) (T, error) {
	for {
		var answer T
		address, err := r.member(ctx)
		if err == nil {
			answer, err = askMember(ctx, r, address, ask)
		}
		if err == nil {
			return answer, nil
		}
		if err = r.awaitRetry(ctx, err); err != nil {
			var none T
			return none, err
		}
	}
}

func askMember[T any](ctx context.Context, r *readState, address string, ask func(context.Context, *grpc.ClientConn) (T, error)) (answer T, err error) {
	conn, err := r.c.conn(address)
	if err != nil {
		return answer, err
	}
	tryCtx, cancel := r.tryContext(ctx, address)
	defer cancel()
	answer, err = ask(tryCtx, conn)
	if err != nil && r.stale && tryCtx.Err() != nil && ctx.Err() == nil {
		r.c.routes.markUnresponsive(address)
		r.timeout = min(2*r.timeout, readTimeout)
	}
	return answer, err
}

// receive returns the next message of a stream. It cancels the stream if the member is silent for longer than limit,
// because the connection to a failed member may stay open.
func receive[T any](r *readState, address string, limit time.Duration, cancel context.CancelFunc, next func() (T, error)) (T, error) {
	silence := time.AfterFunc(limit, func() {
		r.c.routes.markUnresponsive(address)
		cancel()
	})
	defer silence.Stop()
	return next()
}

// pageStream reads a list that one member streams in pages. It is safe to call close on the zero value.
type pageStream[T any] struct {
	next   func() (*T, error)
	cancel context.CancelFunc
}

func (s *pageStream[T]) close() {
	if s.cancel != nil {
		s.cancel()
	}
}

// openPages asks one member for a list and returns its first page. The caller must close the stream.
func openPages[T any](ctx context.Context, r *readState, open func(context.Context, *grpc.ClientConn) (grpc.ServerStreamingClient[T], error)) (s pageStream[T], first *T, err error) {
	address, err := r.member(ctx)
	if err != nil {
		return s, nil, err
	}
	conn, err := r.c.conn(address)
	if err != nil {
		return s, nil, err
	}
	ctx, s.cancel = context.WithCancel(ctx)
	waiting, stop := context.WithCancel(ctx)
	defer stop()
	if !r.stale {
		r.c.lookUpLeader(waiting, s.cancel, r.shard, address, retry.AnswerTimeout)
	}
	pages, err := open(ctx, conn)
	if err != nil {
		return s, nil, err
	}
	s.next = func() (*T, error) { return receive(r, address, readTimeout, s.cancel, pages.Recv) }
	first, err = s.next()
	return s, first, err
}

// openAnyPages is like openPages, but retries with other members. The first page is nil if the list is empty.
func openAnyPages[T any](ctx context.Context, r *readState, open func(context.Context, *grpc.ClientConn) (grpc.ServerStreamingClient[T], error)) (pages pageStream[T], first *T, err error) {
	for {
		pages, first, err = openPages(ctx, r, open)
		if err == nil || errors.Is(err, io.EOF) {
			return pages, first, nil
		}
		pages.close()
		if err = r.awaitRetry(ctx, err); err != nil {
			return pages, nil, err
		}
	}
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}
