package conn

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file combines the small requests of concurrent callers, such as reads, into one gRPC call. The call costs far
// more CPU time than any of these requests. Commands have their own stream: see shardconn.go.

// BatchMethod is a gRPC method that answers several requests at once.
type BatchMethod[Q, A any] struct {
	RequestsMax int // in one call
	// Call sends the requests to one node, and returns one answer for each, in order. An error applies to all.
	Call func(ctx context.Context, cc *grpc.ClientConn, requests []Q) ([]A, error)
}

// batcherWaitingMax limits the requests that wait for one node. More fail with holdfast.Overloaded.
const batcherWaitingMax = 1 << 16

// batcherKey says which requests may share a call.
type batcherKey struct {
	method any
	cc     *grpc.ClientConn
	group  any
}

// batcher has one call of a method running at one node, or a few if the cluster is far. Requests that arrive meanwhile share
// the next call.
type batcher[Q, A any] struct {
	*BatchMethod[Q, A]
	conn *Conn
	cc   *grpc.ClientConn

	mu       sync.Mutex
	senders  int       // goroutines that make a call, or are about to
	nextSend time.Time // see pacer.next
	waiting  []*batchedRequest[Q, A]
}

type batchedRequest[Q, A any] struct {
	ctx     context.Context
	request Q
	answer  A
	err     error
	done    chan struct{} // closed when answer or err is set
}

// batchers has the batchers of a Conn, whatever their types. It is safe for concurrent use.
type batchers struct {
	mu    sync.Mutex
	byKey map[batcherKey]any
}

// get returns the batcher with this key, and calls create if there is none.
func (all *batchers) get(key batcherKey, create func() any) any {
	all.mu.Lock()
	defer all.mu.Unlock()
	found, ok := all.byKey[key]
	if !ok {
		if all.byKey == nil {
			all.byKey = map[batcherKey]any{}
		}
		found = create()
		all.byKey[key] = found
	}
	return found
}

// Ask sends a request to one node, without a retry. Concurrent requests with an equal group, which must be
// comparable, may share a call. That call always starts after Ask was called. If ctx ends first, the node may still
// get the request.
func (m *BatchMethod[Q, A]) Ask(ctx context.Context, c *Conn, cc *grpc.ClientConn, group any, request Q) (none A,
	_ error) {
	create := func() any { return &batcher[Q, A]{BatchMethod: m, conn: c, cc: cc} }
	b := c.batchers.get(batcherKey{m, cc, group}, create).(*batcher[Q, A])
	b.mu.Lock()
	if now := time.Now(); b.senders == 0 && !now.Before(b.nextSend) {
		b.senders++
		b.nextSend = b.sendTimeAfter(now)
		b.mu.Unlock()
		defer b.handOver()
		answers, err := b.call(ctx, []Q{request})
		if err != nil {
			return none, err
		}
		return answers[0], nil
	}
	if len(b.waiting) >= batcherWaitingMax {
		b.mu.Unlock()
		return none, &holdfast.Error{Kind: holdfast.Overloaded,
			Message: "too many requests are queued in this client; nothing was changed"}
	}
	r := &batchedRequest[Q, A]{ctx: ctx, request: request, done: make(chan struct{})}
	// If requests wait already, their sender takes this one too.
	needsSender := len(b.waiting) == 0 && b.senders <= c.routes.extraCalls()
	b.waiting = append(b.waiting, r)
	if needsSender {
		b.senders++
	}
	b.mu.Unlock()
	if needsSender {
		b.handOver()
	}
	select {
	case <-r.done:
		return r.answer, r.err
	case <-ctx.Done():
		return none, &holdfast.Error{Kind: holdfast.Unavailable, Message: "the node did not answer in time",
			Err: ctx.Err()}
	case <-c.ctx.Done():
		return none, errClosed
	}
}

// sendTimeAfter returns the earliest time for the next call after one that starts now.
func (b *batcher[Q, A]) sendTimeAfter(now time.Time) time.Time {
	paced := b.conn.pacer.next(now).Add(b.conn.pacer.readDelay())
	if spaced := now.Add(distancePerCall); b.conn.routes.extraCalls() > 0 && spaced.After(paced) {
		return spaced // otherwise a burst of requests would use up all calls at once
	}
	return paced
}

// handOver starts a goroutine that sends the waiting requests. If there are none, the caller stops being a sender.
func (b *batcher[Q, A]) handOver() {
	if _, waiting := b.due(); waiting {
		b.conn.startGoroutine(b.sendWaiting) // after Close, Ask returns without an answer
	}
}

// due returns when the next call may start. If no request waits, it returns false, and the caller stops being a sender.
func (b *batcher[Q, A]) due() (at time.Time, waiting bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.waiting) == 0 {
		b.senders--
	}
	return b.nextSend, len(b.waiting) > 0
}

// sendWaiting makes one call after another, until no request waits.
func (b *batcher[Q, A]) sendWaiting() {
	for at, waiting := b.due(); waiting; at, waiting = b.due() {
		time.Sleep(time.Until(at))
		batch, requests := b.take()
		if len(batch) == 0 {
			continue
		}
		ctx, cancel := context.WithTimeout(b.conn.ctx, memberTimeout)
		answers, err := b.call(ctx, requests)
		cancel()
		for i, r := range batch {
			r.err = err
			if err == nil {
				r.answer = answers[i]
			}
			close(r.done)
		}
	}
}

// take removes the requests for the next call from the queue. It drops those whose callers have stopped waiting.
func (b *batcher[Q, A]) take() (batch []*batchedRequest[Q, A], requests []Q) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for len(b.waiting) > 0 && len(batch) < b.RequestsMax {
		if r := b.waiting[0]; r.ctx.Err() == nil {
			batch = append(batch, r)
			requests = append(requests, r.request)
		}
		b.waiting[0] = nil
		b.waiting = b.waiting[1:]
	}
	if len(b.waiting) == 0 { // otherwise the next call is due at once
		b.nextSend = b.sendTimeAfter(time.Now())
	}
	return batch, requests
}

func (b *batcher[Q, A]) call(ctx context.Context, requests []Q) ([]A, error) {
	answers, err := b.Call(ctx, b.cc, requests)
	if err == nil && len(answers) != len(requests) {
		err = &holdfast.Error{Kind: holdfast.Internal, Message: "a node returned the wrong number of answers"}
	}
	return answers, err
}
