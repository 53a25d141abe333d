package client

import (
	"context"
	"errors"
	"iter"
	"math"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/retry"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Changes describes one update to an event, such as seats that changed their state.
type Changes struct {
	// Revision is the value of the event's change counter after these changes.
	Revision holdfast.Revision
	// If Full is true, States holds the state of every seat and replaces all earlier data. This happens at the start of
	// a watch from revision 0, and when the watcher is so far behind that the changes it missed are no longer stored.
	Full   bool
	States []holdfast.SeatState
	// Seats and SeatStates list the changes, oldest first: Seats[i] changed to SeatStates[i]. A seat may appear more
	// than once. Both are empty in a heartbeat, and when only Sale or Queue has changed.
	Seats       []holdfast.SeatIndex
	SeatStates  []holdfast.SeatState
	Sale        holdfast.SaleState
	Queue       *QueueSummary // the current state; nil if the event has no queue
	LogPosition holdfast.LogPosition
}

// watchStaleMax is how long a watch tolerates a member that sends nothing or has lost its leader, before it switches to
// another member. A healthy member sends a heartbeat every half second.
const watchStaleMax = 1500 * time.Millisecond

// Watch streams the changes to an event's seats in order and without gaps, starting at the given revision. Pass 0 to
// get the full current state first. If a member fails, Watch continues with another. It runs until ctx ends or an error
// occurs that cannot be retried, and yields that error last.
func (c *Client) Watch(ctx context.Context, event EventRef, from holdfast.Revision) iter.Seq2[Changes, error] {
	const op = "watch"
	return func(yield func(Changes, error) bool) {
		event, err := c.resolve(ctx, event)
		if err != nil {
			yield(Changes{}, withOp(op, err))
			return
		}
		w := &watchState{next: from, yield: yield}
		w.readState = readState{c: c, event: &event, shard: event.Shard, stale: true, deadline: time.Now().Add(math.MaxInt64)}
		for {
			done, err := w.follow(ctx)
			if done {
				return
			}
			if ctx.Err() != nil {
				yield(Changes{}, &holdfast.Error{Kind: holdfast.Unavailable, Op: op, Message: "the watch was cancelled", Err: ctx.Err()})
				return
			}
			if errors.Is(err, holdfast.NotFound) && w.stale {
				w.stale = false // retry at the leader, because a follower may not know a new event yet
				continue
			}
			w.stale = true
			if err = w.awaitRetry(ctx, err); err != nil {
				yield(Changes{}, withOp(op, err))
				return
			}
		}
	}
}

// watchState is the state of one Watch call. It is kept when the watch switches to another member.
type watchState struct {
	readState
	next  holdfast.Revision // the next revision to deliver, or 0 to start with the full state
	yield func(Changes, error) bool
}

// follow streams changes from one member to the consumer until an error occurs. It returns done=true if the consumer
// has stopped iterating.
func (w *watchState) follow(ctx context.Context) (done bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	address, conn, err := w.nextMember(ctx)
	if err != nil {
		return false, err
	}
	request := &api.WatchRequest{Shard: uint32(w.shard), Event: uint32(w.event.ID), From: uint64(w.next)}
	changes, err := api.NewEventsClient(conn).Watch(ctx, request)
	for err == nil {
		var m *api.Changes
		if m, err = receive(&w.readState, address, watchStaleMax, cancel, changes.Recv); err != nil {
			break
		}
		logPosition := logPositionOf(m.GetLogPosition())
		revision := holdfast.Revision(m.GetRevision())
		switch {
		case logPosition.Stale > watchStaleMax:
			return false, &holdfast.Error{Kind: holdfast.Unavailable, Shard: w.shard, Message: "the member that serves the watch has lost its leader"}
		case m.GetFull() && revision+1 < w.next:
			return false, &holdfast.Error{Kind: holdfast.Unavailable, Shard: w.shard, Message: "the member is behind the revisions already delivered"}
		case revision+1 < w.next || revision < w.next && len(m.GetSeats()) > 0:
			continue // the consumer has already seen this revision
		}
		w.backoff = retry.Backoff{}
		w.next = max(w.next, revision+1)
		if !w.yield(changesOf(m, logPosition), nil) {
			return true, nil
		}
	}
	return false, err
}

func changesOf(m *api.Changes, logPosition holdfast.LogPosition) Changes {
	c := Changes{Revision: holdfast.Revision(m.GetRevision()), Full: m.GetFull(), Sale: holdfast.SaleState(m.GetSale()), Queue: summaryOf(m.GetQueue()), LogPosition: logPosition}
	if c.Full {
		c.States = statesOf(m.GetStates())
	}
	if len(m.GetSeats()) > 0 {
		c.Seats, c.SeatStates = seatsOf(m.GetSeats()), statesOf(m.GetSeatStates())
	}
	return c
}
