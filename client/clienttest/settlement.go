package clienttest

import (
	"context"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/convert"
	"github.com/holdfast-db/holdfast/internal/outbox"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// clusterName is the name of every test cluster.
const clusterName = "clienttest"

// Lease assigns effects (background jobs, such as captures and refunds) to a settlement worker. If none is due, it
// waits for one until the request's timeout, as a real leader does.
func (m *member) Lease(ctx context.Context, q *api.LeaseRequest) (*api.LeaseResponse, error) {
	ask, err := convert.LeaseQuery(q)
	if err != nil {
		return nil, convert.Status(err)
	}
	ctx, cancel := context.WithTimeout(ctx, time.Duration(q.GetWaitMs())*time.Millisecond)
	defer cancel()
	for {
		var moved <-chan struct{}
		answer, err := read(m, q.GetShard(), api.Consistency_LINEARIZABLE, func(machine *fsm.Machine, logPosition *api.LogPosition) (*api.LeaseResponse, error) {
			s := m.cluster.shards[q.GetShard()-1]
			moved = s.moved
			restoreEpoch, _ := machine.RestoreEpoch()
			return &api.LeaseResponse{LogPosition: logPosition, Cluster: clusterName, RestoreEpoch: uint64(restoreEpoch), LeaseMs: uint32(outbox.LeaseTTL.Milliseconds()),
				Effects: convert.Effects(s.leases.LeaseDueEffects(machine, time.Since(m.cluster.began), ask))}, nil
		})
		if err != nil || len(answer.GetEffects()) > 0 || q.GetMax() == 0 {
			return answer, err
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return answer, nil
		}
	}
}

func (m *member) Grant(_ context.Context, q *api.GrantRequest) (*api.GrantResponse, error) {
	ask, err := convert.GrantQuery(q)
	if err != nil {
		return nil, convert.Status(err)
	}
	c := m.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.notLeader(m, holdfast.Directory); err != nil {
		return nil, convert.Status(err)
	}
	return convert.GrantAnswer(c.budgets.Grant(time.Since(c.began), ask)), nil
}

func (m *member) Effects(_ context.Context, q *api.EffectsRequest) (*api.EffectsResponse, error) {
	return read(m, q.GetShard(), q.GetConsistency(), func(machine *fsm.Machine, logPosition *api.LogPosition) (*api.EffectsResponse, error) {
		view := machine.StateView()
		defer view.Release()
		return convert.EffectPage(view, q, logPosition), nil
	})
}

func (m *member) Payments(q *api.PaymentsRequest, stream grpc.ServerStreamingServer[api.PaymentPage]) error {
	return m.withView(q.GetShard(), q.GetConsistency(), func(view *fsm.StateView, at *api.LogPosition) error {
		return convert.Payments(view, holdfast.EventID(q.GetEvent()), clusterName, at, stream.Send)
	})
}

func (m *member) Quote(_ context.Context, q *api.QuoteRequest) (*api.QuoteResponse, error) {
	return read(m, q.GetShard(), q.GetConsistency(), func(machine *fsm.Machine, logPosition *api.LogPosition) (*api.QuoteResponse, error) {
		answer, err := convert.Quote(machine, q)
		if err == nil {
			answer.LogPosition, answer.Cluster = logPosition, clusterName
		}
		return answer, err
	})
}

func (m *member) Progress(_ context.Context, q *api.PaymentsRequest) (p *api.EventProgress, err error) {
	err = m.withView(q.GetShard(), q.GetConsistency(), func(view *fsm.StateView, _ *api.LogPosition) (err error) {
		p, err = convert.FindProgress(view, holdfast.EventID(q.GetEvent()))
		return err
	})
	return p, err
}
