package client

import (
	"context"
	"runtime"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client/retry"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Limits of one shard's queue. A call beyond them gets Overloaded and is retried.
const (
	queueCommandsMax = 1 << 16
	queueBytesMax    = 32 << 20

	// inFlightMax limits the number of unanswered batches. Three keep the leader busy: it writes two log entries at a
	// time, while a third batch waits. Further commands accumulate in the client, which makes the next batch larger.
	inFlightMax = 3

	// retireGrace is how long the client waits for a former leader to answer the batches already sent to it. After
	// that, the commands are resent to the new leader with the same ids.
	retireGrace = 100 * time.Millisecond
)

// shardConn sends the commands of all callers to the leader of one shard. It runs one sending goroutine, and one
// receiving goroutine per stream.
type shardConn struct {
	c     *Client
	shard holdfast.ShardID
	// clockEpoch is the origin of the local times passed to the clock field. It lies in the past so that they are never
	// 0, which would mean "no reading yet".
	clockEpoch  time.Time
	clock       retry.ShardClock
	leaderMoved chan struct{} // wakes sendLoop from its backoff when the leader changes; capacity 1

	mu       sync.Mutex
	changed  sync.Cond // wakes sendLoop when a call is queued, a batch is answered, or on close
	priority callQueue // commands that release seats or complete payments: sent first, in batches of their own
	normal   callQueue
	commands int // total number of commands in both queues
	bytes    int
	stream   *leaderStream // nil while not connected
	// Set while the sender is connecting: the address being dialled, and a function that cancels the dial.
	dialing     string
	stopDialing context.CancelFunc
	connectErr  *holdfast.Error // why the last connection attempt failed; part of the error of calls that time out
	batchNumber uint64          // number of the most recent batch
	closed      bool
}

// leaderStream is one stream to the shard's leader. The mutex of its shardConn guards its fields.
type leaderStream struct {
	address  string
	stream   grpc.BidiStreamingClient[api.Batch, api.BatchResult]
	cancel   context.CancelFunc
	inFlight map[uint64]*batch
	retired  bool // true once no more batches may be sent on this stream
}

func newShardConn(c *Client, shard holdfast.ShardID) *shardConn {
	l := &shardConn{c: c, shard: shard, clockEpoch: time.Now().Add(-time.Second), leaderMoved: make(chan struct{}, 1)}
	l.changed.L = &l.mu
	return l
}

// enqueue adds a call to the queue, or returns an error if the queue is full. The caller then waits for k.done.
func (l *shardConn) enqueue(k *call) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return errClosed
	}
	if l.commands+k.count > queueCommandsMax || l.bytes+len(k.packed) > queueBytesMax {
		return &holdfast.Error{Kind: holdfast.Overloaded, Shard: l.shard, Message: "too many commands are queued in this client; nothing was changed"}
	}
	k.state.Store(queued)
	if k.priority {
		l.priority.push(k)
	} else {
		l.normal.push(k)
	}
	l.commands += k.count
	l.bytes += len(k.packed)
	l.changed.Signal()
	return nil
}

// sendLoop sends queued calls to the leader in batches until the shardConn is closed. No other goroutine sends.
func (l *shardConn) sendLoop() {
	var wait retry.Backoff
	for l.awaitWork() {
		stream, err := l.connect()
		if err != nil {
			l.connectFailed(err)
			l.c.routes.refresh()
			l.pause(wait.Next(random))
			continue
		}
		wait = retry.Backoff{}
		// An answer wakes the sender and many callers at once. Let the callers enqueue first, so that the next batch
		// contains their commands. This gives 256 callers on two cores about a fifth more throughput.
		runtime.Gosched()
		b := l.nextBatch(stream)
		if b == nil {
			continue
		}
		if err := stream.stream.Send(&b.msg); err != nil {
			l.retire(stream) // receiveLoop will see the error too, and fail the batch's calls
		}
		b.release()
	}
	l.drain(errClosed)
}

// awaitWork waits until there are commands to send and fewer than inFlightMax batches in flight. It returns false after
// close.
func (l *shardConn) awaitWork() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for !l.closed && (l.commands == 0 || l.stream != nil && len(l.stream.inFlight) >= inFlightMax) {
		l.changed.Wait()
	}
	return !l.closed
}

// nextBatch packs queued calls into a batch, priority commands first, and records it as in flight. It returns nil if
// all callers have stopped waiting, or the stream was retired in the meantime.
func (l *shardConn) nextBatch(stream *leaderStream) *batch {
	l.mu.Lock()
	defer l.mu.Unlock()
	if stream.retired {
		return nil
	}
	b := batches.Get().(*batch)
	q := &l.priority
	if q.len() == 0 {
		q = &l.normal
	}
	var deadline time.Time
	for q.len() > 0 {
		next := q.calls[q.head]
		if b.count > 0 && (b.count+next.count > batchCommandsMax || len(b.buf)+len(next.packed) > batchBytesMax) {
			break
		}
		l.uncount(q.pop())
		if !next.state.CompareAndSwap(queued, sent) {
			l.c.freeCall(next)
			continue
		}
		b.buf = append(b.buf, next.packed...)
		b.calls = append(b.calls, next)
		b.count += next.count
		if next.trace != "" && len(b.msg.Traces) < holdfast.TracesPerBatchMax {
			b.msg.Traces = append(b.msg.Traces, next.trace)
		}
		if next.deadline.After(deadline) {
			deadline = next.deadline
		}
	}
	if b.count == 0 {
		b.refCount.Store(1)
		b.release()
		return nil
	}
	l.batchNumber++
	b.refCount.Store(2)
	b.msg.Number, b.msg.Shard, b.msg.Commands = l.batchNumber, uint32(l.shard), b.buf
	b.msg.TimeoutMs = uint32(max(time.Until(deadline).Milliseconds(), 1))
	stream.inFlight[l.batchNumber] = b
	return b
}

func (l *shardConn) uncount(k *call) {
	l.commands -= k.count
	l.bytes -= len(k.packed)
}

// connect returns the stream to the shard's leader, and opens it if there is none.
func (l *shardConn) connect() (*leaderStream, error) {
	l.mu.Lock()
	stream := l.stream
	l.mu.Unlock()
	if stream != nil {
		return stream, nil
	}
	address, ok := l.c.routes.leader(l.shard)
	if !ok {
		return nil, &holdfast.Error{Kind: holdfast.Unavailable, Shard: l.shard, Message: "the shard has no known leader"}
	}
	conn, err := l.c.conn(address)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(l.c.ctx)
	l.mu.Lock()
	l.dialing, l.stopDialing = address, cancel
	l.mu.Unlock()
	connected, err := api.NewClaimsClient(conn).Stream(ctx)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.dialing, l.stopDialing = "", nil
	if err != nil {
		cancel()
		return nil, atMember(address, err)
	}
	stream = &leaderStream{address: address, stream: connected, cancel: cancel, inFlight: map[uint64]*batch{}}
	if !l.c.start(func() { l.receiveLoop(stream) }) {
		cancel()
		return nil, errClosed
	}
	l.stream, l.connectErr = stream, nil
	return stream, nil
}

// receiveLoop hands the results of a stream to their callers until the stream ends.
func (l *shardConn) receiveLoop(stream *leaderStream) {
	defer stream.cancel()
	for {
		answer, err := stream.stream.Recv()
		if err != nil {
			l.streamEnded(stream, err)
			return
		}
		if b := l.takeCompleted(stream, answer.GetNumber()); b != nil {
			l.deliver(b, answer)
		}
	}
}

// takeCompleted removes an answered batch from those in flight. It returns nil for an unknown number.
func (l *shardConn) takeCompleted(stream *leaderStream, number uint64) *batch {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := stream.inFlight[number]
	delete(stream.inFlight, number)
	l.changed.Signal()
	if stream.retired && len(stream.inFlight) == 0 {
		stream.cancel()
	}
	return b
}

// deliver splits the answer of a batch among its calls.
func (l *shardConn) deliver(b *batch, answer *api.BatchResult) {
	defer b.release()
	logPosition := holdfast.LogPosition{Shard: l.shard, Term: answer.GetTerm(), Index: answer.GetIndex(), Slot: answer.GetSlot(),
		Clock: holdfast.Clock(answer.GetClockUs())}
	if f := answer.GetFailure(); f != nil {
		err := batchError(f)
		for _, k := range b.calls {
			l.c.complete(k, sent, err, nil, logPosition)
		}
		return
	}
	l.observeClock(logPosition.Clock)
	rest := answer.GetResults()
	for _, k := range b.calls {
		var results []byte
		var err error
		if results, rest = retry.SplitResults(rest, k.count); results == nil {
			err = &holdfast.Error{Kind: holdfast.Unknown, Shard: l.shard, Message: "the server's answer is too short; the commands may have been executed"}
		}
		count := uint32(k.count) // k must not be accessed after complete, so copy its count first
		l.c.complete(k, sent, err, results, logPosition)
		logPosition.Slot += count
	}
}

// streamEnded fails the calls that were in flight on the stream with holdfast.Unknown.
func (l *shardConn) streamEnded(stream *leaderStream, err error) {
	l.retire(stream)
	l.mu.Lock()
	batches := stream.inFlight
	stream.inFlight = nil
	l.mu.Unlock()
	if len(batches) > 0 {
		l.c.log.Warn("stream to leader ended", "shard", l.shard, "leader", stream.address, "in flight", len(batches), "err", err)
		l.c.routes.refresh()
	}
	err = retry.ConnectionLost(l.shard, stream.address, err)
	for _, b := range batches {
		for _, k := range b.calls {
			l.c.complete(k, sent, err, nil, holdfast.LogPosition{})
		}
		b.release()
	}
}

// retire stops sending on the stream. Batches in flight get a grace period (retireGrace) to be answered.
func (l *shardConn) retire(stream *leaderStream) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stream == stream {
		l.stream = nil
		l.changed.Signal()
	}
	if stream.retired {
		return
	}
	stream.retired = true
	if len(stream.inFlight) == 0 {
		stream.cancel()
	} else {
		time.AfterFunc(retireGrace, stream.cancel)
	}
}

// followLeader retires the current stream, or cancels the dial in progress, unless it goes to the new leader.
func (l *shardConn) followLeader(leader string) {
	l.mu.Lock()
	stream := l.stream
	if l.stopDialing != nil && l.dialing != leader {
		l.stopDialing()
	}
	l.mu.Unlock()
	if stream != nil && stream.address != leader {
		l.retire(stream)
	}
	select {
	case l.leaderMoved <- struct{}{}:
	default:
	}
}

// pause waits until d has passed, the leader has changed, or the client is closed.
func (l *shardConn) pause(d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-l.leaderMoved:
	case <-l.c.ctx.Done():
	}
}

// connectFailed records why the leader cannot be reached, and removes abandoned calls from the queue.
func (l *shardConn) connectFailed(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.connectErr = toError(err)
	for _, q := range []*callQueue{&l.priority, &l.normal} {
		for n := q.len(); n > 0; n-- {
			if k := q.pop(); k.state.Load() == abandoned {
				l.uncount(k)
				l.c.freeCall(k)
			} else {
				q.push(k)
			}
		}
	}
}

// lastError returns the error of the last connection attempt, or nil when connected.
func (l *shardConn) lastError() *holdfast.Error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.connectErr
}

func (l *shardConn) close() {
	l.mu.Lock()
	l.closed = true
	l.changed.Signal()
	l.mu.Unlock()
}

// drain fails every queued call.
func (l *shardConn) drain(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, q := range []*callQueue{&l.priority, &l.normal} {
		for q.len() > 0 {
			k := q.pop()
			l.uncount(k)
			l.c.complete(k, queued, err, nil, holdfast.LogPosition{})
		}
	}
}

// callQueue is a FIFO queue.
type callQueue struct {
	calls []*call
	head  int
}

func (q *callQueue) len() int { return len(q.calls) - q.head }

func (q *callQueue) push(k *call) {
	if q.head > len(q.calls)/2 && len(q.calls) == cap(q.calls) {
		n := copy(q.calls, q.calls[q.head:])
		clear(q.calls[n:])
		q.calls, q.head = q.calls[:n], 0
	}
	q.calls = append(q.calls, k)
}

func (q *callQueue) pop() *call {
	k := q.calls[q.head]
	q.calls[q.head] = nil
	if q.head++; q.head == len(q.calls) {
		q.calls, q.head = q.calls[:0], 0
	}
	return k
}
