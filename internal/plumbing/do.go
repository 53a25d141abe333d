package plumbing

import (
	"context"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/conn"
)

// Do sends several commands about one event in one batch. The shard executes them in order and in one log entry. Do
// returns one Result for each command; a refusal is reported in the Result, not as an error.
//
// An error applies to the whole batch. If its kind is holdfast.Unknown, the commands may have been executed: call Do
// again with the same cmds to get their results. After any other kind of error, no command was executed.
//
// Do writes the event's id into each command's header. If the first command has no command id, Do also gives every
// command a new one; otherwise each must already have its own. A batch has 1 to holdfast.BatchCommandsMax commands and
// at most holdfast.BatchBytesMax bytes. The results argument is an optional buffer to reuse.
func (c Client) Do(ctx context.Context, event holdfast.EventRef, cmds []command.Command, results []conn.Result) ([]conn.Result, error) {
	const op = "do"
	if len(cmds) == 0 || len(cmds) > holdfast.BatchCommandsMax {
		return nil, conn.WithOp(op, conn.Invalid("commands", "%d commands; a batch has 1 to %d", len(cmds), holdfast.BatchCommandsMax))
	}
	results = slices.Grow(results[:0], len(cmds))[:len(cmds)]
	if err := c.conn().SendToEvent(ctx, &event, cmds, results); err != nil {
		return nil, conn.WithOp(op, err)
	}
	return results, nil
}
