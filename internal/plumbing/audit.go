package plumbing

import (
	"context"
	"iter"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// AuditRecord describes one change made by an organizer or operator.
type AuditRecord struct {
	Time time.Time // when the change was made, by the shard's wall clock
	// Author is who made the change, such as operator/anna. In a cluster without certificates it is "local".
	Author  string
	Outcome holdfast.Outcome
	// Command is the change that the author made. Before holds the values that the change replaced, in the form of a
	// command of the same kind. Before is nil if there were no previous values, or if they are not needed to understand
	// the change.
	Command, Before command.Command
	LogPosition     holdfast.LogPosition // where the command is in the log
}

// Audit returns the recent changes that organizers and operators made to an event, oldest first. A shard usually keeps
// its last 10,000 changes; older ones remain only in the nodes' log archives. Pass the zero EventRef to get the changes
// to staff accounts instead. The iterator stops after yielding an error.
func (c Client) Audit(ctx context.Context, event holdfast.EventRef) iter.Seq2[AuditRecord, error] {
	const op = "audit"
	return func(yield func(AuditRecord, error) bool) {
		event := event
		ask := func(ctx context.Context, cc *grpc.ClientConn, _ api.Consistency) ([]*api.AuditRecord, error) {
			request := &api.AuditRequest{Shard: uint32(event.Shard), Event: uint32(event.ID)}
			var all []*api.AuditRecord
			for page, err := range conn.Messages(api.NewEventsClient(cc).Audit(ctx, request)) {
				if err != nil {
					return nil, err
				}
				all = append(all, page.GetRecords()...)
			}
			return all, nil
		}
		var pages []*api.AuditRecord
		var err error
		if event == (holdfast.EventRef{}) {
			pages, err = conn.Read(ctx, c.conn(), op, holdfast.Directory, nil, ask)
		} else {
			pages, err = conn.ReadEvent(ctx, c.conn(), op, &event, nil, ask)
		}
		if err != nil {
			yield(AuditRecord{}, err)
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
