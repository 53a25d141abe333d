package retry

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Policy says whether and how to retry after an error.
type Policy uint8

// The retry policies.
const (
	NoRetry Policy = iota // return the error
	// RetryAtLeader retries at the leader named in the error. Only the first redirect is followed without a delay.
	RetryAtLeader
	RetryLater  // retry after a delay, with the leader looked up again
	RetrySameID // like RetryLater, but the failed try may have been executed
)

// policies has the retry policy for every kind of error.
var policies = map[holdfast.Kind]Policy{
	holdfast.Invalid:     NoRetry,
	holdfast.NotFound:    NoRetry,
	holdfast.Denied:      NoRetry,
	holdfast.NotLeader:   RetryAtLeader,
	holdfast.Unavailable: RetryLater,
	holdfast.Overloaded:  RetryLater,
	holdfast.Unknown:     RetrySameID,
	holdfast.Halted:      RetryLater, // worth retrying, because another node may become the leader
	holdfast.Compacted:   NoRetry,
	holdfast.Internal:    NoRetry,
}

// PolicyFor returns the retry policy for a kind of error.
func PolicyFor(kind holdfast.Kind) Policy { return policies[kind] }

// A leader that has crashed or is partitioned sends no error. So when a request has been unanswered for AnswerTimeout, the
// client asks the nodes who the leader is, and asks again every LookupInterval. AnswerTimeout is about as long as
// followers need to notice that their leader has failed.
const (
	AnswerTimeout  = 300 * time.Millisecond
	LookupInterval = 100 * time.Millisecond
)

// The retry delay starts at delayFirst and doubles up to delayMax. The maximum is well below the duration of an
// election (about 600 ms), so that clients resume soon after a new leader is elected.
const (
	delayFirst = 10 * time.Millisecond
	delayMax   = 160 * time.Millisecond
)

// Backoff computes exponential delays with jitter. The zero value is ready to use.
type Backoff struct{ delay time.Duration }

// Next returns the delay before the next retry. The random function supplies the jitter: random(d) must return a
// duration in [0, d).
func (b *Backoff) Next(random func(time.Duration) time.Duration) time.Duration {
	b.delay = min(max(2*b.delay, delayFirst), delayMax)
	return b.delay/2 + random(b.delay/2)
}

// Call is the state of one caller's commands across all tries. Every try sends the same commands
// with the same ids.
type Call struct {
	Shard holdfast.ShardID
	ID    holdfast.CommandID // id of the first command

	maybeExecuted bool // true once any try has ended with an unknown outcome
	usedHint      bool
	backoff       Backoff
}

// TryResult describes how one try ended.
type TryResult struct {
	Err       *holdfast.Error // nil if the shard answered
	Results   []byte          // the encoded results, one for each command, if the shard answered
	Abandoned bool            // the caller has stopped waiting, so no further try is possible
}

// Action is what the client does after a try.
type Action struct {
	Kind   ActionKind
	Err    *holdfast.Error // for ActionReturn: the error to return, or nil on success
	Delay  time.Duration   // for ActionRetryLater: the time to wait
	Leader string          // address of the shard's leader, if the node's answer named one
}

// ActionKind says how a call continues.
type ActionKind uint8

// The kinds of actions.
const (
	ActionReturn ActionKind = iota // return to the caller
	ActionRetry                    // send the commands again at once
	// ActionRetryLater means: look up the leader, wait for Action.Delay, and resend. If the wait is interrupted, the
	// client returns Call.FinalError.
	ActionRetryLater
)

// NextAction decides what the client does after a try. timeLeft returns the time until the call's deadline.
// random(d) returns a duration in [0, d).
func (c *Call) NextAction(
	result TryResult, timeLeft func() time.Duration, random func(time.Duration) time.Duration,
) Action {
	err := result.Err
	expired := false
	if err == nil && c.maybeExecuted {
		err, expired = c.inconclusive(result.Results)
	}
	if err == nil {
		err = c.deferred(result.Results)
	}
	if err == nil {
		return Action{}
	}
	next := Action{Err: err}
	policy := policies[err.Kind]
	c.maybeExecuted = c.maybeExecuted || policy == RetrySameID
	if policy == RetryAtLeader && err.Leader != "" {
		next.Leader = err.Leader
		if !c.usedHint {
			c.usedHint = true
			next.Kind = ActionRetry
			return next
		}
	}
	if !result.Abandoned && policy != NoRetry && !expired {
		// Retry only if the delay ends before the call's deadline.
		if delay := max(c.backoff.Next(random), err.RetryAfter); timeLeft() > delay {
			next.Kind = ActionRetryLater
			next.Delay = delay
			return next
		}
	}
	next.Err = c.FinalError(err)
	return next
}

// FinalError returns the error to report when the client stops retrying. Normally that is err, the last try's
// error. But if any try may have been executed, it is an error of kind holdfast.Unknown.
func (c *Call) FinalError(err *holdfast.Error) *holdfast.Error {
	if !c.maybeExecuted {
		return err
	}
	return &holdfast.Error{Kind: holdfast.Unknown, Shard: c.Shard, Command: c.ID, Err: err,
		Message: "the command may have been executed; repeat the request with this id to get its result"}
}

// inconclusive checks the results of a retry whose earlier try may have been executed. If the shard refused the retry
// without examining it, for example because its id has expired, the earlier try's outcome is still unknown, and err has
// the kind holdfast.Unknown. err does not wrap the refusal, which callers could mistake for the command's result. If
// the id has expired, `expired` is true and further retries are pointless.
func (c *Call) inconclusive(results []byte) (err *holdfast.Error, expired bool) {
	for rest := results; len(rest) > 0; _, rest = SplitResults(rest, 1) {
		if outcome := holdfast.Outcome(rest[2]); !outcome.Remembered() && outcome != holdfast.CommandReused {
			return &holdfast.Error{
					Kind:    holdfast.Unknown,
					Shard:   c.Shard,
					Message: "the last attempt was refused: " + outcome.Error(),
				},
				outcome == holdfast.CommandExpired
		}
	}
	return nil, false
}

// deferred returns an error that leads to a retry if the shard has left a command for later: the leader is reloading its
// event, or its search for seats must wait for another log entry.
func (c *Call) deferred(results []byte) (err *holdfast.Error) {
	executed := false
	for rest := results; len(rest) > 0; _, rest = SplitResults(rest, 1) {
		switch outcome := holdfast.Outcome(rest[2]); outcome {
		case holdfast.EventOffloaded:
			err = &holdfast.Error{Kind: holdfast.Unavailable, Shard: c.Shard,
				Message: "the event is still being reloaded from disk"}
		case holdfast.SearchDeferred:
			err = &holdfast.Error{Kind: holdfast.Overloaded, Shard: c.Shard, Message: outcome.Error()}
		default:
			executed = true
		}
	}
	if err != nil && executed {
		err.Kind = holdfast.Unknown
	}
	return err
}

// resultBytesMin is the size of the smallest encoded result: 2 bytes for its length, 1 for its outcome, and 2 for the
// bit mask of its optional fields.
const resultBytesMin = 5

// SplitResults splits a sequence of encoded results into the first `count` results and the rest. It returns nil, nil if
// b does not contain that many.
func SplitResults(b []byte, count int) (results, rest []byte) {
	at := 0
	for range count {
		if len(b)-at < resultBytesMin {
			return nil, nil
		}
		at += 2 + int(binary.LittleEndian.Uint16(b[at:]))
		if at > len(b) {
			return nil, nil
		}
	}
	return b[:at:at], b[at:]
}

// NotSent returns the error for a call that ended before its commands were sent. Pass the error of the caller's
// context as cause, or nil if the call timed out. The optional connectErr explains why the leader could not be reached.
func NotSent(cause error, connectErr *holdfast.Error) *holdfast.Error {
	if cause == nil {
		cause = context.DeadlineExceeded
	}
	e := &holdfast.Error{
		Kind:    holdfast.Unavailable,
		Message: "the command was not sent in time; nothing was changed",
		Err:     cause,
	}
	if connectErr != nil {
		e.Shard = connectErr.Shard
		e.Subcode = connectErr.Subcode
		e.Message += ": " + connectErr.Message
	}
	return e
}

// NoAnswer returns the error for a call whose commands were sent, but which timed out or was cancelled before the
// answer arrived.
func NoAnswer(shard holdfast.ShardID, cause error) *holdfast.Error {
	return &holdfast.Error{
		Kind:    holdfast.Unknown,
		Shard:   shard,
		Message: "the command was sent, but no answer arrived in time",
		Err:     cause,
	}
}

// ConnectionLost returns the error for commands whose connection broke after they were sent and before they were
// answered.
func ConnectionLost(shard holdfast.ShardID, address string, err error) *holdfast.Error {
	return &holdfast.Error{
		Kind:    holdfast.Unknown,
		Shard:   shard,
		Message: "the connection to " + address + " ended before the answer arrived",
		Err:     err,
	}
}
