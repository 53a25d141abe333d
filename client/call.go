package client

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client/retry"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Result is the shard's answer to one command of a batch that Client.Do sent. Its Outcome is holdfast.OK, or the reason
// why the shard refused the command.
type Result struct {
	command.Result
	LogPosition holdfast.LogPosition
}

// Do sends several commands about one event in one batch. The shard executes them in order and in one log entry. Do
// returns one Result for each command; a refusal is reported in the Result, not as an error.
//
// An error applies to the whole batch. If its kind is holdfast.Unknown, the commands may have been executed: call Do
// again with the same cmds to get their results. After any other kind of error, no command was executed.
//
// Do writes the event's id into each command's header. If the first command has no command id, Do also gives every
// command a new one; otherwise each must already have its own. A batch has 1 to holdfast.BatchCommandsMax commands and
// at most holdfast.BatchBytesMax bytes. The results argument is an optional buffer to reuse.
func (c *Client) Do(ctx context.Context, event EventRef, cmds []command.Command, results []Result) ([]Result, error) {
	const op = "do"
	if len(cmds) == 0 || len(cmds) > holdfast.BatchCommandsMax {
		return nil, withOp(op, invalid("commands", "%d commands; a batch has 1 to %d", len(cmds), holdfast.BatchCommandsMax))
	}
	event, err := c.resolve(ctx, event)
	if err != nil {
		return nil, withOp(op, err)
	}
	for _, cmd := range cmds {
		cmd.Head().Event = event.ID
	}
	results = slices.Grow(results[:0], len(cmds))[:len(cmds)]
	head := cmds[0].Head()
	for move := (moveFollower{ownID: head.ID != holdfast.CommandID{}}); ; head.ID = (holdfast.CommandID{}) {
		if err := c.send(ctx, event.Shard, cmds, results); err != nil {
			return nil, withOp(op, err)
		}
		if again, err := move.follow(ctx, c, op, &event, &results[0].Result, nil); !again {
			return results, err
		}
	}
}

// send sends commands to a shard and fills in one result for each. If the commands have no ids, it generates them. An
// id contains an expiry time. If the shard refuses the generated ids because that time has passed or is too far ahead,
// send retries once with fresh ids.
func (c *Client) send(ctx context.Context, shard holdfast.ShardID, cmds []command.Command, results []Result) error {
	conn, err := c.shardConn(shard)
	if err != nil {
		return err
	}
	call := c.newCall(c.deadline(ctx))
	generateIDs := cmds[0].Head().ID == holdfast.CommandID{}
	for try := 1; ; try++ {
		call, err = conn.execute(ctx, call, cmds, generateIDs, results)
		if err != nil || !generateIDs || try > 1 || !retry.OutsideValidity(results[0].Outcome) {
			break
		}
	}
	if call != nil {
		c.freeCall(call)
	}
	return err
}

// execute sends the commands and decodes their results. With generateIDs the commands get new ids.
func (sc *shardConn) execute(ctx context.Context, call *call, cmds []command.Command, generateIDs bool,
	results []Result) (*call, error) {
	if generateIDs {
		validUntil, err := sc.validUntil(ctx, call.deadline)
		if err != nil {
			return call, err
		}
		for _, cmd := range cmds {
			cmd.Head().ID = newID(validUntil).ForShard(sc.shard)
		}
	}
	if err := call.pack(cmds...); err != nil {
		return call, err
	}
	call, err := sc.callWithRetries(ctx, call)
	if err != nil {
		return call, err
	}
	rest, logPosition := call.results, call.logPosition
	for i := range results {
		results[i].Amount.Currency = call.currency
		if rest, err = command.DecodeResult(rest, &results[i].Result); err != nil {
			return call, &holdfast.Error{Kind: holdfast.Unknown, Shard: sc.shard, Command: cmds[i].Head().ID, Message: "the server's answer cannot be decoded; the commands may have been executed", Err: err}
		}
		results[i].LogPosition = logPosition
		call.currency = cmp.Or(results[i].Amount.Currency, call.currency)
		logPosition.Slot++
	}
	if generateIDs {
		sc.correctClock(results[0].Outcome, logPosition.Clock)
	}
	return call, nil
}

// Queued calls are combined into one batch up to these limits. A single call that exceeds them is sent alone. The
// limits are kept low enough for several batches to fit into one log entry.
const (
	batchCommandsMax = 2048
	batchBytesMax    = 192 << 10

	_ = uint(holdfast.BatchCommandsMax - batchCommandsMax)
	_ = uint(holdfast.BatchBytesMax - batchBytesMax)
)

// call is one request to a shard: the commands of one caller and, once they are answered, their results. Calls are
// recycled through a pool, so code must not access a call after completing or freeing it.
type call struct {
	id       holdfast.CommandID // id of the first command
	packed   []byte
	count    int
	priority bool
	deadline time.Time
	trace    string // W3C traceparent header, or empty if the call is not traced

	state atomic.Uint32
	done  chan struct{} // buffered; signalled once when a try has ended
	timer *time.Timer

	// The following fields hold the answer. They are written before the done channel is signalled.
	err         error                // all calls of a failed batch get the same error value
	results     []byte               // packed results, one for each command
	logPosition holdfast.LogPosition // log position of the first command

	decoder  command.Decoder
	currency holdfast.Currency // currency of the last decoded amount, cached to avoid an allocation
}

// Values of call.state. A try normally goes from queued to sent to ended; it skips sent if it fails in the queue.
// A caller that stops waiting sets the state to abandoned, and the sending or receiving goroutine then frees the call.
const (
	queued uint32 = iota
	sent
	ended
	abandoned
)

func newCall() *call {
	timer := time.NewTimer(time.Hour)
	timer.Stop()
	return &call{done: make(chan struct{}, 1), timer: timer}
}

func (c *Client) newCall(deadline time.Time) *call {
	call := c.calls.Get().(*call)
	call.deadline = deadline
	return call
}

func (c *Client) freeCall(call *call) {
	call.err, call.results = nil, nil
	c.calls.Put(call)
}

// pack encodes the commands into call.packed and validates them as the server would. One malformed command would make
// the server refuse the whole batch, including the commands of other callers.
func (call *call) pack(cmds ...command.Command) error {
	call.id, call.packed, call.count, call.priority = cmds[0].Head().ID, call.packed[:0], len(cmds), true
	for _, cmd := range cmds {
		before := len(call.packed)
		call.packed = cmd.Append(call.packed)
		kind := cmd.Head().Kind
		if size := len(call.packed) - before; !kind.Long() && size > holdfast.CommandBytesMax {
			return invalid("commands", "a %s command of %d bytes; the limit is %d", kind, size, holdfast.CommandBytesMax)
		}
		call.priority = call.priority && kind.Priority()
	}
	if _, err := call.decoder.CheckBatch(call.packed); err != nil {
		return toError(err)
	}
	return nil
}

// complete hands the result of a try to its caller, or frees the call if the caller has stopped waiting.
func (c *Client) complete(call *call, from uint32, err error, results []byte, logPosition holdfast.LogPosition) {
	call.err, call.results, call.logPosition = err, results, logPosition
	if call.state.CompareAndSwap(from, ended) {
		call.done <- struct{}{}
		return
	}
	c.freeCall(call)
}

// batch is one message to the leader, containing the commands of several calls in order. It is reference-counted,
// because gRPC may still be reading the message when the answer arrives. It returns to the pool once both the sending
// and the receiving goroutine have released it.
type batch struct {
	msg      api.Batch
	buf      []byte
	calls    []*call
	count    int
	refCount atomic.Int32
}

var batches = sync.Pool{New: func() any { return new(batch) }}

func (b *batch) release() {
	if b.refCount.Add(-1) == 0 {
		b.msg.Commands, b.msg.Traces = nil, nil
		b.buf, b.count = b.buf[:0], 0
		clear(b.calls)
		b.calls = b.calls[:0]
		batches.Put(b)
	}
}

// newID returns a command id that expires at validUntil. Its random part must be unique, which math/rand/v2 (ChaCha8,
// seeded by the system) ensures. The id also serves as the id of a new hold, but it need not be secret: using a hold
// requires the buyer's id too.
func newID(validUntil holdfast.Clock) holdfast.CommandID {
	var random [10]byte
	binary.LittleEndian.PutUint64(random[:], rand.Uint64())
	binary.LittleEndian.PutUint16(random[8:], uint16(rand.Uint32()))
	return holdfast.NewCommandID(validUntil, random)
}

// observeClock records a reading of the shard's hold clock that was just received from a member.
func (sc *shardConn) observeClock(clock holdfast.Clock) {
	sc.clock.Observe(clock, time.Since(sc.clockBase))
}

// correctClock resets the cached shard clock if the shard refused a generated id for expiring too far in the future.
// That refusal means that the cached clock is ahead of the shard's.
func (sc *shardConn) correctClock(outcome holdfast.Outcome, clock holdfast.Clock) {
	if outcome == holdfast.CommandIDInFuture {
		sc.clock.Reset(clock, time.Since(sc.clockBase))
	}
}

// validUntil returns the expiry for new command ids. If the cached reading of the shard's clock is too old, it first
// fetches a new one from the members, giving up at the deadline.
func (sc *shardConn) validUntil(ctx context.Context, deadline time.Time) (holdfast.Clock, error) {
	for backoff := (retry.Backoff{}); ; {
		if validUntil, fresh := sc.clock.ValidUntil(time.Since(sc.clockBase)); fresh {
			return validUntil, nil
		}
		err := sc.client.routes.awaitRefresh(ctx, deadline)
		if _, fresh := sc.clock.ValidUntil(time.Since(sc.clockBase)); fresh {
			continue
		}
		if err == nil {
			err = &holdfast.Error{Kind: holdfast.Unavailable, Shard: sc.shard, Message: "no member knows the shard; nothing was changed"}
		}
		if err = sc.client.awaitRetry(ctx, &backoff, deadline, err); err != nil {
			return 0, err
		}
	}
}

// randomDuration returns a random duration in [0, d).
func randomDuration(d time.Duration) time.Duration { return rand.N(d) }

// awaitRetry sleeps before a retry, for the next backoff delay or err's RetryAfter, whichever is longer, and then
// returns nil. It returns err instead if the caller should give up: because the sleep would pass the deadline, ctx has
// ended, or the client is closed.
func (c *Client) awaitRetry(ctx context.Context, backoff *retry.Backoff, deadline time.Time, err error) error {
	d := max(backoff.Next(randomDuration), toError(err).RetryAfter)
	if time.Until(deadline) > d && c.wait(ctx, d) {
		return nil
	}
	return withCause(err, ctx.Err())
}

// wait waits for d. It returns false if ctx ends first or the client is closed.
func (c *Client) wait(ctx context.Context, d time.Duration) bool {
	if ctx.Err() != nil {
		return false
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
	case <-c.ctx.Done():
	}
	return false
}

// callWithRetries sends the call repeatedly until it is answered, an error cannot be retried, or the deadline passes.
// It normally returns the call, which holds the results on success. If it gives up while the call is still queued or in
// flight, it returns a nil call, and the connection's goroutines free it later.
func (sc *shardConn) callWithRetries(ctx context.Context, call *call) (*call, error) {
	var endSpan func([]byte, error)
	if sc.client.tracer != nil {
		call.trace, endSpan = sc.client.tracer.Commands(ctx, call.packed)
	}
	call, err := sc.tryUntilFinal(ctx, call)
	if endSpan != nil && err != nil {
		endSpan(nil, err)
	} else if endSpan != nil {
		endSpan(call.results, nil)
	}
	return call, err
}

func (sc *shardConn) tryUntilFinal(ctx context.Context, call *call) (*call, error) {
	deadline := call.deadline
	timeLeft := func() time.Duration { return time.Until(deadline) }
	tries := retry.Call{Shard: sc.shard, ID: call.id}
	for {
		inUse, err := sc.try(ctx, call)
		result := retry.TryResult{Abandoned: inUse}
		if err != nil {
			result.Err = toError(err)
		} else {
			result.Results = call.results
		}
		next := tries.NextAction(result, timeLeft, randomDuration)
		if next.Leader != "" {
			sc.client.routes.hint(sc.shard, next.Leader)
		}
		switch next.Kind {
		case retry.ActionRetry:
			continue
		case retry.ActionRetryLater:
			sc.client.routes.refresh()
			if sc.client.wait(ctx, next.Delay) {
				continue
			}
			next.Err = tries.FinalError(toError(withCause(next.Err, ctx.Err())))
		}
		if inUse {
			call = nil
		}
		if next.Err != nil {
			return call, next.Err
		}
		return call, nil
	}
}

// try enqueues the call and waits until it completes or its deadline passes. If inUse is true, the wait was cut
// short and the queue or a batch still refers to the call, so the caller must not reuse it.
func (sc *shardConn) try(ctx context.Context, call *call) (inUse bool, err error) {
	timeLeft := time.Until(call.deadline)
	if err := ctx.Err(); err != nil || timeLeft <= 0 {
		return false, retry.NotSent(err, sc.lastError())
	}
	if err := sc.enqueue(call); err != nil {
		return false, err
	}
	for wait := retry.AnswerTimeout; ; wait = retry.LookupInterval {
		call.timer.Reset(min(timeLeft, wait))
		select {
		case <-call.done:
			call.timer.Stop()
			return false, call.err
		case <-ctx.Done():
			call.timer.Stop()
			return sc.abandon(call, ctx.Err())
		case <-call.timer.C:
		}
		if timeLeft = time.Until(call.deadline); timeLeft <= 0 {
			return sc.abandon(call, context.DeadlineExceeded)
		}
		sc.client.routes.refreshAfter(retry.LookupInterval)
	}
}

// abandon marks a queued or sent call as abandoned. If the call has just completed, it returns that result instead.
func (sc *shardConn) abandon(call *call, cause error) (inUse bool, err error) {
	switch {
	case call.state.CompareAndSwap(queued, abandoned):
		return true, retry.NotSent(cause, sc.lastError())
	case call.state.CompareAndSwap(sent, abandoned):
		return true, retry.NoAnswer(sc.shard, cause)
	}
	<-call.done
	return false, call.err
}

// withCause returns a copy of err that wraps a context error, so that, for example, errors.Is(err, context.Canceled) is
// true. If cause is nil, it returns err unchanged.
func withCause(err, cause error) error {
	if cause == nil || errors.Is(err, cause) {
		return err
	}
	e := *toError(err)
	e.Err = cause
	return &e
}

// deadline returns the deadline of ctx or, if it has none, the current time plus the client's default timeout.
func (c *Client) deadline(ctx context.Context) time.Time {
	if d, ok := ctx.Deadline(); ok {
		return d
	}
	return time.Now().Add(c.timeout)
}
