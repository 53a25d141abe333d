package rpc

import (
	"context"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/directory"
	"github.com/holdfast-db/holdfast/rpc/api"
	"github.com/holdfast-db/holdfast/rpc/convert"
)

// queues implements the Queue service. It does not modify queues; commands sent to the Claims service do that.
type queues struct {
	api.UnimplementedQueueServer
	*Server
}

func (s *queues) Get(ctx context.Context, q *api.GetQueueRequest) (*api.QueueState, error) {
	v, at, err := readMachine(ctx, s.Server, q, func(m *fsm.Machine) (*api.QueueState, error) {
		return convert.QueueState(m, holdfast.EventID(q.GetEvent()))
	})
	if err != nil {
		return nil, err
	}
	v.LogPosition = at
	return v, nil
}

func (s *queues) Entry(ctx context.Context, q *api.QueueEntryRequest) (*api.QueueEntry, error) {
	v, at, err := readMachine(ctx, s.Server, q, func(m *fsm.Machine) (*api.QueueEntry, error) { return convert.FindQueueEntry(m, q) })
	if err != nil {
		return nil, err
	}
	v.LogPosition = at
	return v, nil
}

func (s *queues) Visitor(ctx context.Context, q *api.VisitorRequest) (*api.QueueVisitor, error) {
	v, at, err := readMachine(ctx, s.Server, q, func(m *fsm.Machine) (*api.QueueVisitor, error) { return convert.FindVisitor(m, q) })
	if err != nil {
		return nil, err
	}
	v.LogPosition = at
	return v, nil
}

// DrawRecord streams the public record of a queue's draw.
func (s *queues) DrawRecord(q *api.DrawRecordRequest, stream grpc.ServerStreamingServer[api.DrawRecordPart]) error {
	return streamPages(s.Server, q, stream,
		func(view *fsm.StateView, _ *api.LogPosition, send func(*api.DrawRecordPart) error) error {
			return convert.DrawRecord(view, holdfast.EventID(q.GetEvent()), send)
		})
}

func (s *queues) Keys(ctx context.Context, q *api.KeysRequest) (*api.KeysResponse, error) {
	var keys []holdfast.FrontendKey
	if _, err := s.node.ReadDirectory(ctx, allowsStale(q.GetConsistency()), func(m *directory.Machine) { keys = m.Keys() }); err != nil {
		return nil, err
	}
	return convert.Keys(keys), nil
}

func (s *queues) ReportLatency(ctx context.Context, q *api.LatencyReport) (*api.LatencyReported, error) {
	// Read the queue first, only to refuse reports for an event that is unknown or has moved to another shard.
	if _, err := s.Get(ctx, &api.GetQueueRequest{Shard: q.GetShard(), Event: q.GetEvent(), Consistency: api.Consistency_STALE}); err != nil {
		return nil, err
	}
	return &api.LatencyReported{}, s.node.ReportLatency(holdfast.ShardID(q.GetShard()), holdfast.EventID(q.GetEvent()), q.GetFrontend(), convert.LatencyReport(q))
}
