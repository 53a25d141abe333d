package conn

import (
	"context"
	"iter"
	"math"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/protocol/retry"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// watchStaleMax is how long a watch tolerates a node that sends nothing or has lost its leader, before it switches to
// another node. A healthy node sends a heartbeat every half second.
const watchStaleMax = 1500 * time.Millisecond

// Watch streams the changes to an event from one node after another: see client.Client.Watch.
func (c *Conn) Watch(
	ctx context.Context, event holdfast.EventRef, from holdfast.Revision,
) iter.Seq2[holdfast.Changes, error] {
	const op = "watch"
	return func(yield func(holdfast.Changes, error) bool) {
		event, err := c.Resolve(ctx, event)
		if err != nil {
			yield(holdfast.Changes{}, WithOp(op, err))
			return
		}
		w := &watchState{next: from, yield: yield}
		w.readState = readState{
			c:        c,
			event:    &event,
			shard:    event.Shard,
			stale:    true,
			deadline: time.Now().Add(math.MaxInt64),
		}
		for {
			done, err := w.follow(ctx)
			if done {
				return
			}
			if ctx.Err() != nil {
				yield(holdfast.Changes{}, &holdfast.Error{
					Kind:    holdfast.Unavailable,
					Op:      op,
					Message: "the watch was cancelled",
					Err:     ctx.Err(),
				})
				return
			}
			if err = w.awaitRetry(ctx, err); err != nil {
				yield(holdfast.Changes{}, WithOp(op, err))
				return
			}
		}
	}
}

// watchState is the state of one Watch call. It is kept when the watch switches to another node.
type watchState struct {
	readState
	next  holdfast.Revision // the next revision to deliver, or 0 to start with the full state
	yield func(holdfast.Changes, error) bool
}

// follow streams changes from one node to the consumer until an error occurs. It returns done=true if the consumer
// has stopped iterating.
func (w *watchState) follow(ctx context.Context) (done bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	address, err := w.nextMember(ctx)
	if err != nil {
		return false, err
	}
	conn, release, err := w.c.reserveStream(address)
	if err != nil {
		return false, err
	}
	defer release()
	request := w.envelope(query.Watch.Row, codec.Append(nil, query.WatchRequest{From: w.next}))
	changes, err := api.NewReadsClient(conn).Stream(ctx, request)
	for err == nil {
		var m *api.ReadAnswer
		if m, err = receive(&w.readState, address, watchStaleMax, cancel, changes.Recv); err != nil {
			break
		}
		c, err := query.DecodeAnswer(query.Watch, m.GetAnswer(), w.origin(m))
		revision := c.Revision
		switch {
		case err != nil:
			return false, err
		case c.LogPosition.Stale > watchStaleMax:
			return false, &holdfast.Error{
				Kind:    holdfast.Unavailable,
				Shard:   w.shard,
				Message: "the node that serves the watch has lost its leader",
			}
		case c.Full && revision+1 < w.next:
			return false, &holdfast.Error{
				Kind:    holdfast.Unavailable,
				Shard:   w.shard,
				Message: "the node is behind the revisions already delivered",
			}
		case revision+1 < w.next || revision < w.next && len(c.Seats) > 0:
			continue // the consumer has already seen this revision
		}
		w.backoff = retry.Backoff{}
		w.next = max(w.next, revision+1)
		if !w.yield(c, nil) {
			return true, nil
		}
	}
	return false, err
}
