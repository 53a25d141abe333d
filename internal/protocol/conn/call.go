package conn

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/retry"
)

// execute sends the commands to the shard, and decodes the answers into results. The commands must already have ids.
func (sc *shardConn) execute(
	ctx context.Context, deadline time.Time, cmds []command.Command, results []Result,
) (err error) {
	call := sc.conn.newCall(deadline)
	inUse := false
	defer func() {
		if !inUse {
			sc.conn.freeCall(call)
		}
	}()
	if err := call.pack(cmds...); err != nil {
		return err
	}
	if inUse, err = sc.callWithRetries(ctx, call); err != nil {
		return err
	}
	return call.unpack(cmds, results)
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

// Values of call.state. Each try of a call normally passes through the states queued, sent and ended. If it fails while
// queued, it goes straight to ended. A caller that stops waiting sets the state to abandoned, and the sending or
// receiving goroutine then frees the call.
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

func (c *Conn) newCall(deadline time.Time) *call {
	call := c.calls.Get().(*call)
	call.deadline = deadline
	return call
}

func (c *Conn) freeCall(call *call) {
	call.err = nil
	call.results = nil
	c.calls.Put(call)
}

// pack encodes the commands into call.packed and validates them as the server would. One malformed command would make
// the server refuse the whole batch, including the commands of other callers.
func (call *call) pack(cmds ...command.Command) error {
	call.id = cmds[0].Head().ID
	call.packed = call.packed[:0]
	call.count = len(cmds)
	call.priority = true
	for _, cmd := range cmds {
		before := len(call.packed)
		call.packed = command.Append(call.packed, cmd)
		kind := cmd.Head().Kind
		if size := len(call.packed) - before; !kind.MayBeLong() && size > holdfast.CommandBytesMax {
			return Invalid("commands", "a %s command of %d bytes; the limit is %d",
				kind, size, holdfast.CommandBytesMax)
		}
		call.priority = call.priority && kind.HasPriority()
	}
	if _, err := call.decoder.CheckBatch(call.packed); err != nil {
		return ToError(err)
	}
	return nil
}

// unpack decodes the results of an answered call.
func (call *call) unpack(cmds []command.Command, results []Result) (err error) {
	rest := call.results
	logPosition := call.logPosition
	for i := range results {
		results[i].Amount.Currency = call.currency
		if rest, err = command.DecodeResult(rest, &results[i].Result); err != nil {
			return &holdfast.Error{
				Kind:    holdfast.Unknown,
				Shard:   logPosition.Shard,
				Command: cmds[i].Head().ID,
				Err:     err,
				Message: "the server's answer cannot be decoded; the commands may have been executed",
			}
		}
		results[i].LogPosition = logPosition
		call.currency = cmp.Or(results[i].Amount.Currency, call.currency)
		logPosition.Slot++
	}
	return nil
}

// complete ends one try of a call and hands the result to the waiting caller. If the caller has stopped waiting, it
// frees the call instead.
func (c *Conn) complete(call *call, from uint32, err error, results []byte, logPosition holdfast.LogPosition) {
	call.err = err
	call.results = results
	call.logPosition = logPosition
	if call.state.CompareAndSwap(from, ended) {
		call.done <- struct{}{}
		return
	}
	c.freeCall(call)
}

// randomDuration returns a random duration in [0, d).
func randomDuration(d time.Duration) time.Duration { return rand.N(d) }

// awaitRetry sleeps before a retry, for the next backoff delay or err's RetryAfter, whichever is longer, and then
// returns nil. It returns err instead if the caller should give up: because the sleep would pass the deadline, ctx has
// ended, or the client is closed.
func (c *Conn) awaitRetry(ctx context.Context, backoff *retry.Backoff, deadline time.Time, err error) error {
	d := max(backoff.Next(randomDuration), ToError(err).RetryAfter)
	if time.Until(deadline) > d && c.Wait(ctx, d) {
		return nil
	}
	return withCause(err, ctx.Err())
}

// Wait waits for d. It returns false if ctx ends first or the client is closed.
func (c *Conn) Wait(ctx context.Context, d time.Duration) bool {
	if ctx.Err() != nil {
		return false
	}
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
	case <-c.ctx.Done():
	}
	return false
}

// callWithRetries sends the call repeatedly until it is answered, an error cannot be retried, or the deadline passes.
// inUse is true if the call is still queued or in flight; the connection's goroutines then free it later.
func (sc *shardConn) callWithRetries(ctx context.Context, call *call) (inUse bool, err error) {
	if sc.conn.tracer != nil {
		var endSpan func([]byte, error)
		call.trace, endSpan = sc.conn.tracer.Commands(ctx, call.packed)
		defer func() {
			if endSpan != nil && err != nil {
				endSpan(nil, err)
			} else if endSpan != nil {
				endSpan(call.results, nil)
			}
		}()
	}
	deadline := call.deadline
	timeLeft := func() time.Duration { return time.Until(deadline) }
	tries := retry.Call{Shard: sc.shard, ID: call.id}
	for {
		inUse, err := sc.try(ctx, call)
		result := retry.TryResult{Abandoned: inUse}
		if err != nil {
			result.Err = ToError(err)
		} else {
			result.Results = call.results
		}
		next := tries.NextAction(result, timeLeft, randomDuration)
		if next.Leader != "" {
			sc.conn.routes.recordRedirect(sc.shard, next.Leader)
		}
		switch next.Kind {
		case retry.ActionRetry:
			continue
		case retry.ActionRetryLater:
			sc.conn.routes.refresh()
			if sc.conn.Wait(ctx, next.Delay) {
				continue
			}
			next.Err = tries.FinalError(ToError(withCause(next.Err, ctx.Err())))
		}
		if next.Err != nil {
			return inUse, next.Err
		}
		return inUse, nil
	}
}

// try sends a call once: it queues the call and waits until it completes or its deadline passes. If inUse is true, the
// wait was cut short and another goroutine still refers to the call, so the caller must not reuse it.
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
		sc.conn.routes.refreshAfter(retry.LookupInterval)
	}
}

// abandon records that the caller has stopped waiting. If the call has just completed, it returns that result.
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
	e := *ToError(err)
	e.Err = cause
	return &e
}

// Deadline returns the deadline of ctx or, if it has none, the current time plus the client's default timeout.
func (c *Conn) Deadline(ctx context.Context) time.Time {
	if d, ok := ctx.Deadline(); ok {
		return d
	}
	return time.Now().Add(c.timeout)
}
