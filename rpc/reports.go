package rpc

import (
	"context"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/convert"
	"github.com/holdfast-db/holdfast/internal/permission"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// reports implements the gRPC service Reports.
type reports struct {
	api.UnimplementedReportsServer
	*Server
}

// reportDurationMax is the time limit for streaming a report. It is long because the client reads slowly: it decrypts
// buyers' names and forwards the data to a user's download as it goes.
const reportDurationMax = 20 * time.Minute

func (s *reports) Sales(ctx context.Context, req *api.GetEventRequest) (*api.SalesFigures, error) {
	var e convert.EventView
	var findErr error
	shard := holdfast.ShardID(req.GetShard())
	view, at, err := s.node.ReadWithView(ctx, shard, allowsStale(req.GetConsistency()), func(m *fsm.Machine) {
		e, findErr = convert.FindEvent(m, holdfast.EventID(req.GetEvent()))
	})
	if err != nil {
		return nil, err
	}
	defer view.Release()
	if findErr != nil {
		return nil, findErr
	}
	e.PaymentAccounts = s.node.PaymentAccounts(shard)
	return convert.Sales(e, view, convert.LogPosition(at))
}

func (s *reports) Orders(req *api.ReportOrdersRequest, stream grpc.ServerStreamingServer[api.ReportPage]) error {
	if caller, ok := callerOf(stream.Context()); ok && req.GetPersons() {
		if err := permission.CheckMethod(caller, api.Persons_Find_FullMethodName); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(stream.Context(), reportDurationMax)
	defer cancel()
	view, at, err := s.node.StateView(ctx, holdfast.ShardID(req.GetShard()), allowsStale(req.GetConsistency()))
	if err != nil {
		return err
	}
	defer view.Release()
	return convert.ReportPages(ctx, view, req, convert.LogPosition(at), stream.Send)
}

// Keys returns the encryption keys of the personal data in a report.
func (s *reports) Keys(ctx context.Context, req *api.PersonKeysRequest) (*api.PersonKeysResponse, error) {
	return convert.PersonKeys(ctx, &persons{Server: s.Server}, req)
}
