package rpc

import (
	"context"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/convert"
	"github.com/holdfast-db/holdfast/internal/directory"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// queues implements the Queue service, which reads the waiting rooms of events. To change a waiting room, clients send
// commands to the Claims service.
type queues struct {
	api.UnimplementedQueueServer
	*Server
}

func (s *queues) Get(ctx context.Context, req *api.GetQueueRequest) (*api.QueueState, error) {
	v, at, err := readMachine(ctx, s.Server, req, func(m *fsm.Machine) (*api.QueueState, error) {
		return convert.QueueState(m, holdfast.EventID(req.GetEvent()))
	})
	if err != nil {
		return nil, err
	}
	v.LogPosition = at
	return v, nil
}

func (s *queues) Entry(ctx context.Context, req *api.QueueEntryRequest) (*api.QueueEntry, error) {
	v, at, err := readMachine(ctx, s.Server, req, func(m *fsm.Machine) (*api.QueueEntry, error) { return convert.FindQueueEntry(m, req) })
	if err != nil {
		return nil, err
	}
	v.LogPosition = at
	return v, nil
}

func (s *queues) Visitor(ctx context.Context, req *api.VisitorRequest) (*api.QueueVisitor, error) {
	v, at, err := readMachine(ctx, s.Server, req, func(m *fsm.Machine) (*api.QueueVisitor, error) { return convert.FindVisitor(m, req) })
	if err != nil {
		return nil, err
	}
	v.LogPosition = at
	return v, nil
}

// DrawRecord streams the public record of a queue's draw.
func (s *queues) DrawRecord(req *api.DrawRecordRequest, stream grpc.ServerStreamingServer[api.DrawRecordPart]) error {
	return streamPages(s.Server, req, stream,
		func(view *fsm.StateView, _ *api.LogPosition, send func(*api.DrawRecordPart) error) error {
			return convert.DrawRecord(view, holdfast.EventID(req.GetEvent()), send)
		})
}

// Keys returns the frontends' public keys, which verify the tokens of visitors in the queue.
func (s *queues) Keys(ctx context.Context, req *api.KeysRequest) (*api.KeysResponse, error) {
	var keys []holdfast.FrontendKey
	if _, err := s.node.ReadDirectory(ctx, allowsStale(req.GetConsistency()), func(m *directory.Machine) { keys = m.Keys() }); err != nil {
		return nil, err
	}
	return convert.Keys(keys), nil
}

// ReportLatency passes a frontend's response times to the controller that decides how many visitors to admit.
func (s *queues) ReportLatency(ctx context.Context, req *api.LatencyReport) (*api.LatencyReported, error) {
	// The result of this read is not used. It only rejects reports for an event that is unknown or has moved to another
	// shard.
	if _, err := s.Get(ctx, &api.GetQueueRequest{Shard: req.GetShard(), Event: req.GetEvent(), Consistency: api.Consistency_STALE}); err != nil {
		return nil, err
	}
	return &api.LatencyReported{}, s.node.ReportLatency(holdfast.ShardID(req.GetShard()), holdfast.EventID(req.GetEvent()), req.GetFrontend(), convert.LatencyReport(req))
}
