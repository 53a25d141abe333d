package plumbing

import (
	"context"
	"iter"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/auditlog"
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
// the last 10,000 changes of each organization; older ones remain only in the nodes' log archives. Pass the zero
// EventRef to get the changes to users and quotas instead. The iterator stops after yielding an error.
func (c Client) Audit(ctx context.Context, event holdfast.EventRef) iter.Seq2[AuditRecord, error] {
	return func(yield func(AuditRecord, error) bool) {
		read := query.Audit
		if event == (holdfast.EventRef{}) {
			read = query.DirectoryAudit
		}
		pages, err := conn.AllPages(ctx, c.conn(), event, read, query.None{}, conn.Latest)
		if err != nil {
			yield(AuditRecord{}, err)
		}
		for _, page := range pages {
			for _, a := range page.Records {
				record, err := auditRecordOf(page.LogPosition.Shard, a)
				if !yield(record, err) || err != nil {
					return
				}
			}
		}
	}
}

func auditRecordOf(shard holdfast.ShardID, a *auditlog.Record) (r AuditRecord, err error) {
	r = AuditRecord{Time: time.UnixMilli(a.WallMs), Author: a.Author, Outcome: a.Outcome,
		LogPosition: holdfast.LogPosition{Shard: shard, Index: a.Index}}
	if r.Command, err = command.Decode(a.Command); err == nil && len(a.Before) > 0 {
		r.Before, err = command.Decode(a.Before)
	}
	return r, err
}
