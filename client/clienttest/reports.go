package clienttest

import (
	"context"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/internal/convert"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// reports implements the Reports gRPC service for one member of the in-memory cluster.
type reports struct {
	api.UnimplementedReportsServer
	member *member
}

func (r *reports) Sales(_ context.Context, q *api.GetEventRequest) (*api.SalesFigures, error) {
	figures := func(m *fsm.Machine, at *api.LogPosition) (*api.SalesFigures, error) {
		e, err := r.member.event(m, q)
		if err != nil {
			return nil, err
		}
		view := m.StateView()
		defer view.Release()
		return convert.Sales(e, view, at)
	}
	return read(r.member, q.GetShard(), q.GetConsistency(), figures)
}

func (r *reports) Orders(q *api.ReportOrdersRequest, stream grpc.ServerStreamingServer[api.ReportPage]) error {
	return r.member.withView(q.GetShard(), q.GetConsistency(), func(view *fsm.StateView, at *api.LogPosition) error {
		return convert.ReportPages(stream.Context(), view, q, at, stream.Send)
	})
}

func (r *reports) Keys(ctx context.Context, q *api.PersonKeysRequest) (*api.PersonKeysResponse, error) {
	return convert.PersonKeys(ctx, r.member.persons, q)
}
