package conn

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/readscope"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/retry"
)

// This file sends commands: it finds the event's shard and gives each command an id. call.go encodes the commands and
// retries them, and shardconn.go packs the calls of all callers into batches for the leader.

// Result is the shard's answer to one command of a batch that was sent. Its Outcome is holdfast.OK, or the reason
// why the shard refused the command.
type Result struct {
	command.Result
	LogPosition holdfast.LogPosition
}

// EventResult is a Result together with the event that it is about, whose ID and Shard are filled in.
type EventResult struct {
	Result
	Ref holdfast.EventRef
}

// Submit sends one command about an event. A refusal is returned as a *Refusal, together with the result.
func (c *Conn) Submit(ctx context.Context, event holdfast.EventRef, cmd command.Command) (EventResult, error) {
	var results [1]Result
	if key, ok := ctx.Value(operationKeyName{}).(*operationKey); ok {
		key.giveTo(event.ID, cmd)
	}
	if err := c.sendToEvent(ctx, &event, []command.Command{cmd}, results[:]); err != nil {
		return EventResult{}, WithOp(opOfCommand(cmd), err)
	}
	return EventResult{results[0], event}, results[0].refusal(cmd)
}

// Send is Submit for a caller that needs no result. A value that does not fit the event gives an error of kind
// holdfast.Invalid, like one that fits no event.
func (c *Conn) Send(ctx context.Context, event holdfast.EventRef, cmd command.Command) error {
	result, err := c.Submit(ctx, event, cmd)
	if result.Outcome == holdfast.EventInvalid && result.Field != "" {
		return WithOp(opOfCommand(cmd), Invalid(result.Field, "%s; nothing was changed", result.Reason))
	}
	return err
}

// SendInBackground is Send for a command that only saves work later. It returns at once, and gives up after timeout or at Close.
func (c *Conn) SendInBackground(event holdfast.EventRef, cmd command.Command, timeout time.Duration) {
	c.startGoroutine(func() {
		ctx, cancel := context.WithTimeout(c.ctx, timeout)
		defer cancel()
		_ = c.Send(ctx, event, cmd)
	})
}

// SubmitWithPerson is like Submit, for a command about a hold. Unless person is empty, it first stores these encrypted
// personal data for the hold, in the same log entry. If the shard knows cmd's idempotency key, it stores nothing,
// because the buyer may have entered newer data since.
func (c *Conn) SubmitWithPerson(ctx context.Context, event holdfast.EventRef, hold holdfast.HoldID,
	person []byte, cmd command.Command) (EventResult, error) {
	if len(person) == 0 {
		return c.Submit(ctx, event, cmd)
	}
	if cmd.Head().ID != (holdfast.CommandID{}) {
		return EventResult{}, WithOp(opOfCommand(cmd), Invalid("command_id", "a request with personal data takes no command id"))
	}
	put := &command.PutPerson{Header: command.Header{IdempotencyKey: cmd.Head().IdempotencyKey}, Hold: hold,
		Ciphertext: person}
	var results [2]Result
	if err := c.sendToEvent(ctx, &event, []command.Command{put, cmd}, results[:]); err != nil {
		return EventResult{}, WithOp(opOfCommand(cmd), err)
	}
	// The shard refuses the personal data only if it refuses or repeats cmd too.
	return EventResult{results[1], event}, results[1].refusal(cmd)
}

// SubmitToShard sends one command to the given shard and returns its result. If the shard refuses the command, it
// returns an error.
func (c *Conn) SubmitToShard(ctx context.Context, shard holdfast.ShardID, cmd command.Command) (Result, error) {
	var results [1]Result
	if err := c.sendToShard(ctx, shard, c.Deadline(ctx), []command.Command{cmd}, results[:]); err != nil {
		return Result{}, WithOp(opOfCommand(cmd), err)
	}
	return results[0], results[0].refusal(cmd)
}

// SubmitToDirectory sends one command to the directory. A refusal is returned as a *Refusal.
func (c *Conn) SubmitToDirectory(ctx context.Context, cmd command.Command) error {
	_, err := c.SubmitToShard(ctx, holdfast.Directory, cmd)
	return err
}

// SubmitBatch sends several commands about one event. The shard executes them in order and in one log entry. There is
// one Result for each command; a refusal is reported in the Result, not as an error.
//
// An error applies to the whole batch. If its kind is holdfast.Unknown, the commands may have been executed: send the
// same cmds again to get their results. After any other kind of error, no command was executed.
//
// It writes the event's id into each command's header. If the first command has no command id, it also gives every
// command a new one; otherwise each must already have its own. A batch has 1 to holdfast.BatchCommandsMax commands and
// at most holdfast.BatchBytesMax bytes. The results argument is an optional buffer to reuse.
func (c *Conn) SubmitBatch(ctx context.Context, event holdfast.EventRef, cmds []command.Command,
	results []Result) ([]Result, error) {
	const op = "submit batch"
	if len(cmds) == 0 || len(cmds) > holdfast.BatchCommandsMax {
		return nil, WithOp(op,
			Invalid("commands", "%d commands; a batch has 1 to %d", len(cmds), holdfast.BatchCommandsMax))
	}
	results = slices.Grow(results[:0], len(cmds))[:len(cmds)]
	if err := c.sendToEvent(ctx, &event, cmds, results); err != nil {
		return nil, WithOp(op, err)
	}
	return results, nil
}

// sendToEvent sends commands to the shard that stores the event, and fills in event.ID and event.Shard. If the event
// has migrated, it resends them to the new shard with new command ids. If the caller chose the ids, they cannot be
// replaced, so the commands get the outcome holdfast.EventMigrated instead.
func (c *Conn) sendToEvent(
	ctx context.Context, event *holdfast.EventRef, cmds []command.Command, results []Result,
) (err error) {
	if *event, err = c.Resolve(ctx, *event); err != nil {
		return err
	}
	for _, cmd := range cmds {
		head := cmd.Head()
		head.Event = event.ID
		if command.CreatesHold(cmd) && head.ID != (holdfast.CommandID{}) &&
			holdfast.HoldID(head.ID).Event() != event.ID {
			return Invalid("command_id", "%s is not the id of a request for a hold in %s", head.ID, event.ID)
		}
	}
	callerSetIDs := cmds[0].Head().ID != holdfast.CommandID{}
	deadline := c.Deadline(ctx)
	for backoff := (retry.Backoff{}); ; {
		err := c.sendToShard(ctx, event.Shard, deadline, cmds, results)
		if err != nil || results[0].Outcome != holdfast.EventMigrated {
			return err
		}
		event.Shard = results[0].Shard
		c.RecordMigration(event.ID, event.Shard)
		if callerSetIDs {
			return nil
		}
		if err := c.awaitRetry(ctx, &backoff, deadline, holdfast.MigratedError(event.ID, event.Shard)); err != nil {
			return err
		}
		cmds[0].Head().ID = holdfast.CommandID{}
	}
}

// sendToShard sends commands to a shard and fills in one result for each. If the commands have no ids, it generates
// them. Ids contain an expiry time; if the shard rejects that time as too early or too late, sendToShard retries once
// with new ids.
func (c *Conn) sendToShard(
	ctx context.Context, shard holdfast.ShardID, deadline time.Time, cmds []command.Command, results []Result,
) error {
	conn, err := c.shardConn(shard)
	if err != nil {
		return err
	}
	defer readscope.Forget(ctx)
	if cmds[0].Head().ID != (holdfast.CommandID{}) {
		return conn.execute(ctx, deadline, cmds, results)
	}
	for range 2 {
		validUntil, err := conn.validUntil(ctx, deadline)
		if err != nil {
			return err
		}
		for _, cmd := range cmds {
			head := cmd.Head()
			head.ID = newID(validUntil).ForShard(shard)
			if command.CreatesHold(cmd) {
				head.ID = head.ID.ForEvent(head.Event)
			}
		}
		if err := conn.execute(ctx, deadline, cmds, results); err != nil || !retry.OutsideValidity(results[0].Outcome) {
			return err
		}
		conn.correctClock(results[0].Outcome, results[0].LogPosition.Clock)
	}
	return nil
}

// newID returns a command id that expires at validUntil. The id must be unique, but need not be secret: although it may
// become a hold's id, using the hold also requires the buyer's id. So math/rand/v2 (ChaCha8, seeded by the system) is
// enough.
func newID(validUntil holdfast.Clock) holdfast.CommandID {
	var random [10]byte
	binary.LittleEndian.PutUint64(random[:], rand.Uint64())
	binary.LittleEndian.PutUint16(random[8:], uint16(rand.Uint32()))
	return holdfast.NewCommandID(validUntil, random)
}

// ObserveClock records a node's reading of a shard's hold clock.
func (c *Conn) ObserveClock(shard holdfast.ShardID, clock holdfast.Clock) {
	if sc, err := c.shardConn(shard); err == nil {
		sc.observeClock(clock)
	}
}

// observeClock records the time that a node just reported for the shard's hold clock, which decides when holds
// expire.
func (sc *shardConn) observeClock(clock holdfast.Clock) {
	sc.clock.Observe(clock, time.Since(sc.clockBase))
}

// correctClock resets the client's estimate of the shard's clock if the shard refused a command id because it expires
// too far in the future. Such a refusal means that the estimate is ahead of the shard's real clock.
func (sc *shardConn) correctClock(outcome holdfast.Outcome, clock holdfast.Clock) {
	if outcome == holdfast.CommandIDInFuture {
		sc.clock.Reset(clock, time.Since(sc.clockBase))
	}
}

// validUntil returns the expiry time to put into new command ids, on the shard's clock. If the client's last reading of
// that clock is too old, it first fetches a new one from the nodes. It gives up at deadline.
func (sc *shardConn) validUntil(ctx context.Context, deadline time.Time) (holdfast.Clock, error) {
	for backoff := (retry.Backoff{}); ; {
		if validUntil, fresh := sc.clock.ValidUntil(time.Since(sc.clockBase)); fresh {
			return validUntil, nil
		}
		err := sc.conn.routes.awaitRefresh(ctx, deadline)
		if _, fresh := sc.clock.ValidUntil(time.Since(sc.clockBase)); fresh {
			continue
		}
		if err == nil {
			err = &holdfast.Error{
				Kind:    holdfast.Unavailable,
				Shard:   sc.shard,
				Message: "no node knows the shard; nothing was changed",
			}
		}
		if err = sc.conn.awaitRetry(ctx, &backoff, deadline, err); err != nil {
			return 0, err
		}
	}
}

// QueueEntryStatus returns the visitor's status from the result of a waiting room command.
func (r *Result) QueueEntryStatus() holdfast.QueueEntryStatus {
	return holdfast.QueueEntryStatus{
		Number:      r.QueueNumber,
		Position:    r.Position,
		CalledUpTo:  r.CalledUpTo,
		Until:       r.SessionDeadline,
		Remaining:   r.LogPosition.Clock.Until(r.SessionDeadline),
		LogPosition: r.LogPosition,
	}
}
