package rpc

import (
	"context"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/convert"
	"github.com/holdfast-db/holdfast/node"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// settlement implements the Settlement service, which deals with payments. Its main callers are the workers in the
// frontends. They execute effects: work outside the cluster, such as captures, refunds and mails.
type settlement struct {
	api.UnimplementedSettlementServer
	*Server
}

// leaseWaitMax limits how long a Lease call waits for work to appear in the outbox, even if the client allows more.
const leaseWaitMax = 10 * time.Second

// Lease assigns pending effects (background tasks such as refunds) to a worker for a limited time. If there are none,
// it waits for some.
func (s *settlement) Lease(ctx context.Context, req *api.LeaseRequest) (*api.LeaseResponse, error) {
	query, err := convert.LeaseQuery(req)
	if err != nil {
		return nil, err
	}
	waitCtx, cancel := context.WithTimeout(ctx, min(time.Duration(req.GetWaitMs())*time.Millisecond, leaseWaitMax))
	defer cancel()
	stop := context.AfterFunc(s.closing, cancel)
	defer stop()
	leased, err := s.node.LeaseEffects(waitCtx, holdfast.ShardID(req.GetShard()), query)
	if err != nil {
		return nil, err
	}
	return leaseMessage(leased), nil
}

func leaseMessage(leased node.LeasedEffects) *api.LeaseResponse {
	return &api.LeaseResponse{LogPosition: convert.LogPosition(leased.LogPosition), Effects: convert.Effects(leased.Effects), LeaseMs: uint32(leased.ValidFor.Milliseconds()),
		Cluster: leased.Cluster, RestoreEpoch: uint64(leased.RestoreEpoch)}
}

// Grant gives a frontend a share of the payment provider's rate limit.
func (s *settlement) Grant(_ context.Context, req *api.GrantRequest) (*api.GrantResponse, error) {
	request, err := convert.GrantQuery(req)
	if err != nil {
		return nil, err
	}
	granted, err := s.node.GrantPermits(request)
	if err != nil {
		return nil, err
	}
	return convert.GrantAnswer(granted), nil
}

// Effects returns one page of a shard's unfinished effects: background tasks such as refunds and mails.
func (s *settlement) Effects(ctx context.Context, req *api.EffectsRequest) (*api.EffectsResponse, error) {
	view, at, err := s.node.StateView(ctx, holdfast.ShardID(req.GetShard()), allowsStale(req.GetConsistency()))
	if err != nil {
		return nil, err
	}
	defer view.Release()
	return convert.EffectPage(view, req, convert.LogPosition(at)), nil
}

// Payments streams all payments of an event.
func (s *settlement) Payments(req *api.PaymentsRequest, stream grpc.ServerStreamingServer[api.PaymentPage]) error {
	return streamPages(s.Server, req, stream,
		func(view *fsm.StateView, at *api.LogPosition, send func(*api.PaymentPage) error) error {
			return convert.Payments(view, holdfast.EventID(req.GetEvent()), s.node.Cluster(), at, send)
		})
}

func (s *settlement) Quote(ctx context.Context, req *api.QuoteRequest) (*api.QuoteResponse, error) {
	answer, at, err := readMachine(ctx, s.Server, req, func(m *fsm.Machine) (*api.QuoteResponse, error) { return convert.Quote(m, req) })
	if err != nil {
		return nil, err
	}
	answer.LogPosition, answer.Cluster = at, s.node.Cluster()
	return answer, nil
}

// Progress counts an event's finished and pending refunds and mails, for example after a cancellation.
func (s *settlement) Progress(ctx context.Context, req *api.PaymentsRequest) (*api.EventProgress, error) {
	view, _, err := s.node.StateView(ctx, holdfast.ShardID(req.GetShard()), allowsStale(req.GetConsistency()))
	if err != nil {
		return nil, err
	}
	defer view.Release()
	return convert.FindProgress(view, holdfast.EventID(req.GetEvent()))
}
