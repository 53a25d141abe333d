package convert

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/auditlog"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// auditPageBytes is the size at which a page of audit records counts as full and is sent. A page can be larger, because
// records are never split, and one record can take up to 2 MiB.
const auditPageBytes = 512 << 10

// Audit sends an event's audit records in pages. If event is 0, it sends the records of all events.
func Audit(records []*auditlog.Record, event holdfast.EventID, logPosition *api.LogPosition, send func(*api.AuditPage) error) error {
	page, bytes := &api.AuditPage{LogPosition: logPosition}, 0
	for _, r := range records {
		if event != 0 && command.EventOf(r.Command) != event {
			continue
		}
		page.Records = append(page.Records, &api.AuditRecord{Index: r.Index, WallMs: r.WallMs, Author: r.Author, Outcome: uint32(r.Outcome), Command: r.Command, Before: r.Before})
		if bytes += len(r.Command) + len(r.Before); bytes >= auditPageBytes {
			if err := send(page); err != nil {
				return err
			}
			page, bytes = &api.AuditPage{LogPosition: logPosition}, 0
		}
	}
	return send(page)
}
