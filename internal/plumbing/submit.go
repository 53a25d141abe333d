package plumbing

import (
	"context"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// Submit sends one command about an event. A refusal is returned as a *holdfast.Refusal, together with the result.
func (c Client) Submit(ctx context.Context, event holdfast.EventRef, cmd command.Command) (conn.EventResult, error) {
	return c.conn().Submit(ctx, strings.ReplaceAll(command.KindOfCommand(cmd).String(), "_", " "), event, cmd)
}

// SubmitFor is like Submit, for a buyer's request: it gives the command the id and the idempotency key from ref.
func (c Client) SubmitFor(ctx context.Context, ref client.HoldRef, cmd command.Command) (conn.EventResult, error) {
	*cmd.Head() = conn.BuyerHeader(ref.CommandID, ref.IdempotencyKey, command.KindOfCommand(cmd), ref.Buyer, ref.Hold)
	return c.Submit(ctx, ref.Event, cmd)
}

// Claim is like SubmitFor, for a command that makes or changes an open hold. It returns the hold as client.Client.Hold
// does.
func (c Client) Claim(ctx context.Context, ref client.HoldRef, cmd command.Command) (holdfast.Hold, error) {
	result, err := c.SubmitFor(ctx, ref, cmd)
	return c.conn().HoldFromResult(ctx, &result, err, ref.Buyer, holdfast.HoldHeld)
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
func (c Client) Do(
	ctx context.Context,
	event holdfast.EventRef,
	cmds []command.Command,
	results []conn.Result,
) ([]conn.Result, error) {
	const op = "do"
	if len(cmds) == 0 || len(cmds) > holdfast.BatchCommandsMax {
		return nil, conn.WithOp(
			op,
			conn.Invalid("commands", "%d commands; a batch has 1 to %d", len(cmds), holdfast.BatchCommandsMax),
		)
	}
	results = slices.Grow(results[:0], len(cmds))[:len(cmds)]
	if err := c.conn().SendToEvent(ctx, &event, cmds, results); err != nil {
		return nil, conn.WithOp(op, err)
	}
	return results, nil
}
