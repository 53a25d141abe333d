package rpc

import (
	"context"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/node"
	"github.com/holdfast-db/holdfast/rpc/api"
	"github.com/holdfast-db/holdfast/rpc/convert"
)

// settlement implements the Settlement service, for settlement workers, checkouts and operators.
type settlement struct {
	api.UnimplementedSettlementServer
	*Server
}

// leaseWaitMax limits how long a Lease call waits for work to appear in the outbox, even if the client allows more.
const leaseWaitMax = 10 * time.Second

func (s *settlement) Lease(ctx context.Context, q *api.LeaseRequest) (*api.LeaseResponse, error) {
	ask, err := convert.LeaseQuery(q)
	if err != nil {
		return nil, err
	}
	waiting, cancel := context.WithTimeout(ctx, min(time.Duration(q.GetWaitMs())*time.Millisecond, leaseWaitMax))
	defer cancel()
	stop := context.AfterFunc(s.closing, cancel)
	defer stop()
	given, err := s.node.LeaseEffects(waiting, holdfast.ShardID(q.GetShard()), ask)
	if err != nil {
		return nil, err
	}
	return leaseMessage(given), nil
}

func leaseMessage(given node.LeasedEffects) *api.LeaseResponse {
	return &api.LeaseResponse{LogPosition: convert.LogPosition(given.LogPosition), Effects: convert.Effects(given.Effects), LeaseMs: uint32(given.ValidFor.Milliseconds()),
		Cluster: given.Cluster, RestoreEpoch: uint64(given.RestoreEpoch)}
}

func (s *settlement) Grant(_ context.Context, q *api.GrantRequest) (*api.GrantResponse, error) {
	ask, err := convert.GrantQuery(q)
	if err != nil {
		return nil, err
	}
	given, err := s.node.GrantPermits(ask)
	if err != nil {
		return nil, err
	}
	return convert.GrantAnswer(given), nil
}

// Effects returns one page of a shard's unfinished tasks, such as captures and refunds. It reads from a copy-on-write
// view, so the shard is not blocked.
func (s *settlement) Effects(ctx context.Context, q *api.EffectsRequest) (*api.EffectsResponse, error) {
	view, at, err := s.node.StateView(ctx, holdfast.ShardID(q.GetShard()), allowsStale(q.GetConsistency()))
	if err != nil {
		return nil, err
	}
	defer view.Release()
	return convert.EffectPage(view, q, convert.LogPosition(at)), nil
}

// Payments streams all payments of an event.
func (s *settlement) Payments(q *api.PaymentsRequest, stream grpc.ServerStreamingServer[api.PaymentPage]) error {
	return streamPages(s.Server, q, stream,
		func(view *fsm.StateView, at *api.LogPosition, send func(*api.PaymentPage) error) error {
			return convert.Payments(view, holdfast.EventID(q.GetEvent()), s.node.Cluster(), at, send)
		})
}

func (s *settlement) Quote(ctx context.Context, q *api.QuoteRequest) (*api.QuoteResponse, error) {
	answer, at, err := readMachine(ctx, s.Server, q, func(m *fsm.Machine) (*api.QuoteResponse, error) { return convert.Quote(m, q) })
	if err != nil {
		return nil, err
	}
	answer.LogPosition, answer.Cluster = at, s.node.Cluster()
	return answer, nil
}

func (s *settlement) Progress(ctx context.Context, q *api.PaymentsRequest) (*api.EventProgress, error) {
	view, _, err := s.node.StateView(ctx, holdfast.ShardID(q.GetShard()), allowsStale(q.GetConsistency()))
	if err != nil {
		return nil, err
	}
	defer view.Release()
	return convert.FindProgress(view, holdfast.EventID(q.GetEvent()))
}
