package plumbing

import (
	"context"

	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// ReportLatency sends a frontend's response times to the event's leader, which uses them to adjust admission: see
// docs/concepts/admission.md. Call it once a second during a sale. A report replaces the frontend's previous one, expires after
// three seconds, and is not written to the log.
func (c Client) ReportLatency(ctx context.Context, r query.LatencyReport) error {
	_, err := conn.Ask(ctx, c.conn(), r.Event, query.ReportLatency, r, conn.Latest)
	return err
}
