package client

import (
	"context"
	"errors"
	"io"
	"iter"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// AuditRecord describes one change made by an organizer or operator.
type AuditRecord struct {
	Time time.Time // when the change was made, by the shard's wall clock
	// Author is who made the change, such as operator/anna. In a cluster without certificates it is "local".
	Author  string
	Outcome holdfast.Outcome
	// Command was sent by the author. Before is a command of the same kind that would restore the previous state. It is
	// nil if there was no previous state, or if Command is enough to understand the change.
	Command, Before command.Command
	LogPosition     holdfast.LogPosition // where the command is in the log
}

// Audit returns the latest changes of an event by organizers and operators, oldest first. A shard usually keeps 10,000;
// older changes are only in the members' archives. For the zero EventRef, Audit returns the changes to organizations'
// users instead. An error ends the sequence.
func (c *Client) Audit(ctx context.Context, event EventRef) iter.Seq2[AuditRecord, error] {
	const op = "audit"
	return func(yield func(AuditRecord, error) bool) {
		var err error
		if event != (EventRef{}) { // the zero EventRef needs no lookup: it already refers to shard 0, the directory
			event, err = c.resolve(ctx, event)
		}
		if err != nil {
			yield(AuditRecord{}, withOp(op, err))
			return
		}
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		r := c.newEventRead(ctx, &event, nil)
		pages, err := read(ctx, r, func(ctx context.Context, conn *grpc.ClientConn) ([]*api.AuditRecord, error) {
			stream, err := api.NewEventsClient(conn).Audit(ctx, &api.AuditRequest{Shard: uint32(event.Shard), Event: uint32(event.ID)})
			if err != nil {
				return nil, err
			}
			var all []*api.AuditRecord
			for {
				page, err := stream.Recv()
				if errors.Is(err, io.EOF) {
					return all, nil
				} else if err != nil {
					return nil, err
				}
				all = append(all, page.GetRecords()...)
			}
		})
		if err != nil {
			yield(AuditRecord{}, withOp(op, err))
			return
		}
		for _, a := range pages {
			record, err := auditRecordOf(event.Shard, a)
			if !yield(record, err) || err != nil {
				return
			}
		}
	}
}

func auditRecordOf(shard holdfast.ShardID, a *api.AuditRecord) (r AuditRecord, err error) {
	r = AuditRecord{Time: time.UnixMilli(a.GetWallMs()), Author: a.GetAuthor(), Outcome: holdfast.Outcome(a.GetOutcome()),
		LogPosition: holdfast.LogPosition{Shard: shard, Index: a.GetIndex()}}
	if r.Command, err = command.Decode(a.GetCommand()); err == nil && len(a.GetBefore()) > 0 {
		r.Before, err = command.Decode(a.GetBefore())
	}
	return r, err
}
