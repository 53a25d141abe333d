package conn

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/retry"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Limits on the commands that wait in the client to be sent to one shard. A call that would exceed them fails with
// holdfast.Overloaded, and is retried after a delay.
const (
	queueCommandsMax = 1 << 16
	queueBytesMax    = 32 << 20

	// inFlightMax limits the number of unanswered batches. Three keep the leader busy: it writes two log entries at a
	// time, while a third batch waits. Further commands accumulate in the client, which makes the next batch larger.
	// A far leader gets more: see routes.extraCalls.
	inFlightMax = 3

	// retireGrace is how long the client waits for a former leader to answer the batches already sent to it. After
	// that, the commands are resent to the new leader with the same ids.
	retireGrace = 100 * time.Millisecond
)

// shardConn sends the commands of all callers to the leader of one shard. It runs one sending goroutine, and one
// receiving goroutine per stream.
type shardConn struct {
	conn  *Conn
	shard holdfast.ShardID
	// clockBase is the zero point of the client's own times when it estimates the shard's clock. It is set slightly in
	// the past, because ShardClock treats a time of 0 as "no reading yet".
	clockBase     time.Time
	clock         retry.ShardClock
	leaderChanged chan struct{} // wakes sendLoop from its backoff when the leader changes; capacity 1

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
	connectErr  *holdfast.Error // why the last attempt to connect failed; reported to calls that time out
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

func newShardConn(c *Conn, shard holdfast.ShardID) *shardConn {
	sc := &shardConn{
		conn:          c,
		shard:         shard,
		clockBase:     time.Now().Add(-time.Second),
		leaderChanged: make(chan struct{}, 1),
	}
	sc.changed.L = &sc.mu
	return sc
}

// enqueue adds a call to the queue, or returns an error if the queue is full. The caller then waits for call.done.
func (sc *shardConn) enqueue(call *call) error {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	if sc.closed {
		return errClosed
	}
	if sc.commands+call.count > queueCommandsMax || sc.bytes+len(call.packed) > queueBytesMax {
		return &holdfast.Error{
			Kind:    holdfast.Overloaded,
			Shard:   sc.shard,
			Message: "too many commands are queued in this client; nothing was changed",
		}
	}
	call.state.Store(queued)
	if call.priority {
		sc.priority.push(call)
	} else {
		sc.normal.push(call)
	}
	sc.commands += call.count
	sc.bytes += len(call.packed)
	sc.changed.Signal()
	return nil
}

// sendLoop sends queued calls to the leader in batches until the shardConn is closed. No other goroutine sends.
func (sc *shardConn) sendLoop() {
	var backoff retry.Backoff
	for nextSend := (time.Time{}); sc.awaitWork(); {
		var linger time.Duration
		if wait := time.Until(nextSend); wait > 0 {
			time.Sleep(wait)
			linger = sc.conn.pacer.linger()
		}
		stream, err := sc.connect()
		if err != nil {
			sc.connectFailed(err)
			sc.conn.routes.refresh()
			sc.pause(backoff.Next(randomDuration))
			continue
		}
		backoff = retry.Backoff{}
		// A response from the leader wakes this goroutine and many callers at once. Yield, so that those callers can
		// queue their next commands before the next batch is built. With 256 callers on two cores, this raises
		// throughput by about 20%.
		runtime.Gosched()
		nextSend = sc.conn.pacer.next(time.Now())
		if priority := sc.sendBatch(stream, linger); priority && sc.conn.pacer.enabled() {
			sc.sendBatch(stream, linger) // the other commands must not wait for the next interval
		}
	}
	sc.drain(errClosed)
}

// sendBatch sends one batch, unless no call is queued. It reports whether that batch had priority.
func (sc *shardConn) sendBatch(stream *leaderStream, linger time.Duration) (priority bool) {
	b := sc.nextBatch(stream)
	if b == nil {
		return false
	}
	defer b.release()
	b.msg.LingerUs = uint32(linger.Microseconds())
	if err := stream.stream.Send(&b.msg); err != nil {
		sc.retire(stream) // receiveLoop will see the error too, and fail the batch's calls
	}
	return b.priority
}

// awaitWork waits until there are commands to send and fewer than inFlightMax batches in flight. It returns false after
// close.
func (sc *shardConn) awaitWork() bool {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	for !sc.closed && (sc.commands == 0 || sc.stream != nil && len(sc.stream.inFlight) >= inFlightMax+sc.conn.routes.extraCalls()) {
		sc.changed.Wait()
	}
	return !sc.closed
}

// nextBatch packs queued calls into a batch, priority commands first, and records it as in flight. It returns nil if
// all queued calls were abandoned by their callers, or if the stream no longer accepts batches.
func (sc *shardConn) nextBatch(stream *leaderStream) *batch {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	if stream.retired {
		return nil
	}
	b := batches.Get().(*batch)
	q := &sc.priority
	b.priority = q.len() > 0
	if !b.priority {
		q = &sc.normal
	}
	var deadline time.Time
	for q.len() > 0 {
		next := q.calls[q.head]
		if b.count > 0 && (b.count+next.count > batchCommandsMax || len(b.buf)+len(next.packed) > batchBytesMax) {
			break
		}
		sc.subtractQueued(q.pop())
		if !next.state.CompareAndSwap(queued, sent) {
			sc.conn.freeCall(next)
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
	sc.batchNumber++
	b.sentAt = time.Now()
	b.refCount.Store(2)
	b.msg.Number = sc.batchNumber
	b.msg.Shard = uint32(sc.shard)
	b.msg.Commands = b.buf
	b.msg.TimeoutMs = uint32(max(time.Until(deadline).Milliseconds(), 1))
	stream.inFlight[sc.batchNumber] = b
	return b
}

func (sc *shardConn) subtractQueued(call *call) {
	sc.commands -= call.count
	sc.bytes -= len(call.packed)
}

// connect returns the stream to the shard's leader, and opens it if there is none.
func (sc *shardConn) connect() (*leaderStream, error) {
	sc.mu.Lock()
	stream := sc.stream
	sc.mu.Unlock()
	if stream != nil {
		return stream, nil
	}
	address, ok := sc.conn.routes.leader(sc.shard)
	if !ok {
		return nil, &holdfast.Error{
			Kind:    holdfast.Unavailable,
			Shard:   sc.shard,
			Message: "the shard has no known leader",
		}
	}
	conn, err := sc.conn.Member(address)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(sc.conn.ctx)
	sc.mu.Lock()
	sc.dialing = address
	sc.stopDialing = cancel
	sc.mu.Unlock()
	connected, err := api.NewClaimsClient(conn).Stream(ctx)
	sc.mu.Lock()
	defer sc.mu.Unlock()
	sc.dialing = ""
	sc.stopDialing = nil
	if err != nil {
		cancel()
		return nil, atMember(address, err)
	}
	stream = &leaderStream{address: address, stream: connected, cancel: cancel, inFlight: map[uint64]*batch{}}
	if !sc.conn.startGoroutine(func() { sc.receiveLoop(stream) }) {
		cancel()
		return nil, errClosed
	}
	sc.stream = stream
	sc.connectErr = nil
	return stream, nil
}

// receiveLoop hands the results of a stream to their callers until the stream ends.
func (sc *shardConn) receiveLoop(stream *leaderStream) {
	defer stream.cancel()
	for {
		answer, err := stream.stream.Recv()
		if err != nil {
			sc.streamEnded(stream, err)
			return
		}
		if b := sc.takeCompleted(stream, answer.GetNumber()); b != nil {
			sc.deliver(b, answer)
		}
	}
}

// takeCompleted removes the batch with this number from stream.inFlight and returns it, or nil if there is none.
func (sc *shardConn) takeCompleted(stream *leaderStream, number uint64) *batch {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	b := stream.inFlight[number]
	delete(stream.inFlight, number)
	sc.changed.Signal()
	if stream.retired && len(stream.inFlight) == 0 {
		stream.cancel()
	}
	return b
}

// deliver gives each call in a batch its own part of the leader's response.
func (sc *shardConn) deliver(b *batch, answer *api.BatchResult) {
	defer b.release()
	logPosition := holdfast.LogPosition{
		Shard: sc.shard,
		Term:  answer.GetTerm(),
		Index: answer.GetIndex(),
		Slot:  answer.GetSlot(),
		Clock: holdfast.Clock(answer.GetClockUs()),
	}
	if f := answer.GetFailure(); f != nil {
		err := FailureError(f)
		for _, call := range b.calls {
			sc.conn.complete(call, sent, err, nil, logPosition)
		}
		return
	}
	sc.observeClock(logPosition.Clock)
	sc.conn.pacer.observe(time.Since(b.sentAt) - time.Duration(sc.conn.routes.leaderDistance.Load()))
	rest := answer.GetResults()
	for _, call := range b.calls {
		var results []byte
		var err error
		if results, rest = retry.SplitResults(rest, call.count); results == nil {
			err = &holdfast.Error{
				Kind:    holdfast.Unknown,
				Shard:   sc.shard,
				Message: "the server's answer is too short; the commands may have been executed",
			}
		}
		// Read call.count now, because the call may be reused as soon as it is completed.
		count := uint32(call.count)
		sc.conn.complete(call, sent, err, results, logPosition)
		logPosition.Slot += count
	}
}

// streamEnded fails the stream's unanswered calls with holdfast.Unknown, because they may have been executed.
// A node ends a stream with holdfast.Denied only before it has read from it, so that error is passed on.
func (sc *shardConn) streamEnded(stream *leaderStream, err error) {
	sc.retire(stream)
	sc.mu.Lock()
	batches := stream.inFlight
	stream.inFlight = nil
	sc.mu.Unlock()
	if len(batches) > 0 {
		sc.conn.log.Warn("stream to leader ended", "shard", sc.shard, "leader", stream.address, "in flight",
			len(batches), "err", err)
		sc.conn.routes.refresh()
	}
	if refused := ToError(err); refused.Kind == holdfast.Denied {
		err = refused
	} else {
		err = retry.ConnectionLost(sc.shard, stream.address, err)
	}
	for _, b := range batches {
		for _, call := range b.calls {
			sc.conn.complete(call, sent, err, nil, holdfast.LogPosition{})
		}
		b.release()
	}
}

// retire stops sending on the stream. Batches that were already sent get a short time (retireGrace) to be answered.
func (sc *shardConn) retire(stream *leaderStream) {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	if sc.stream == stream {
		sc.stream = nil
		sc.changed.Signal()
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

// followLeader reacts to a change of leader. It aborts any stream or connection attempt to a different node, so that
// sendLoop connects to the new leader.
func (sc *shardConn) followLeader(leader string) {
	sc.mu.Lock()
	stream := sc.stream
	if sc.stopDialing != nil && sc.dialing != leader {
		sc.stopDialing()
	}
	sc.mu.Unlock()
	if stream != nil && stream.address != leader {
		sc.retire(stream)
	}
	select {
	case sc.leaderChanged <- struct{}{}:
	default:
	}
}

// pause waits until d has passed, the leader has changed, or the client is closed.
func (sc *shardConn) pause(d time.Duration) {
	select {
	case <-time.After(d):
	case <-sc.leaderChanged:
	case <-sc.conn.ctx.Done():
	}
}

// connectFailed records why the leader cannot be reached, and removes abandoned calls from the queue.
func (sc *shardConn) connectFailed(err error) {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	sc.connectErr = ToError(err)
	for _, q := range []*callQueue{&sc.priority, &sc.normal} {
		for n := q.len(); n > 0; n-- {
			if call := q.pop(); call.state.Load() == abandoned {
				sc.subtractQueued(call)
				sc.conn.freeCall(call)
			} else {
				q.push(call)
			}
		}
	}
}

// lastError returns the error of the last connection attempt, or nil when connected.
func (sc *shardConn) lastError() *holdfast.Error {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	return sc.connectErr
}

func (sc *shardConn) close() {
	sc.mu.Lock()
	sc.closed = true
	sc.changed.Signal()
	sc.mu.Unlock()
}

// drain fails every queued call.
func (sc *shardConn) drain(err error) {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	for _, q := range []*callQueue{&sc.priority, &sc.normal} {
		for q.len() > 0 {
			call := q.pop()
			sc.subtractQueued(call)
			sc.conn.complete(call, queued, err, nil, holdfast.LogPosition{})
		}
	}
}

type callQueue struct {
	calls []*call
	head  int
}

func (q *callQueue) len() int { return len(q.calls) - q.head }

func (q *callQueue) push(call *call) {
	if q.head > len(q.calls)/2 && len(q.calls) == cap(q.calls) {
		n := copy(q.calls, q.calls[q.head:])
		clear(q.calls[n:])
		q.calls = q.calls[:n]
		q.head = 0
	}
	q.calls = append(q.calls, call)
}

func (q *callQueue) pop() *call {
	call := q.calls[q.head]
	q.calls[q.head] = nil
	q.head++
	if q.head == len(q.calls) {
		q.calls = q.calls[:0]
		q.head = 0
	}
	return call
}

// batch is one message to the leader, containing the commands of several calls in order. It is reference-counted,
// because gRPC may still be reading the message when the answer arrives. It is reused only after both the sending and
// the receiving goroutine have released it.
type batch struct {
	msg      api.Batch
	buf      []byte
	calls    []*call
	count    int
	priority bool
	sentAt   time.Time
	refCount atomic.Int32
}

var batches = sync.Pool{New: func() any { return new(batch) }}

func (b *batch) release() {
	if b.refCount.Add(-1) == 0 {
		b.msg.Commands = nil
		b.msg.Traces = nil
		b.buf = b.buf[:0]
		b.count = 0
		clear(b.calls)
		b.calls = b.calls[:0]
		batches.Put(b)
	}
}
