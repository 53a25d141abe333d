package plumbing

import (
	"context"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// LatencyReport is what one frontend measured for one event in the last second.
type LatencyReport struct {
	Event            holdfast.EventRef
	Frontend         string        // the frontend's name, 1 to 256 bytes
	Holds, Checkouts uint32        // number of hold and checkout requests answered
	Hold, Checkout   time.Duration // 90th percentile latencies, rounded up to milliseconds
	FastestHold      time.Duration // lowest latency of a successful hold so far; 0 if unknown
	OrdersPerMinute  uint32        // order rate that the provider's rate limit allows; 0 if unknown
}

// ReportLatency sends a frontend's response times to the event's leader, which uses them to adjust admission: see
// docs/admission.md. Call it once a second during a sale. A report replaces the frontend's previous one, expires after
// three seconds, and is not written to the log.
func (c Client) ReportLatency(ctx context.Context, r LatencyReport) error {
	ms := func(d time.Duration) uint32 { return uint32((max(d, 0) + time.Millisecond - 1) / time.Millisecond) }
	event := r.Event
	_, err := conn.ReadEvent(ctx, c.conn(), "report latency", &event, nil, func(ctx context.Context, cc *grpc.ClientConn, _ api.Consistency) (*api.LatencyReported, error) {
		return api.NewQueueClient(cc).ReportLatency(ctx, &api.LatencyReport{Shard: uint32(event.Shard), Event: uint32(event.ID), Frontend: r.Frontend, Holds: r.Holds,
			HoldMs: ms(r.Hold), Checkouts: r.Checkouts, CheckoutMs: ms(r.Checkout), OrdersPerMinute: r.OrdersPerMinute,
			FastestHoldMs: ms(r.FastestHold)})
	})
	return err
}
