package rpc

import (
	"cmp"
	"context"
	"slices"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/auditlog"
	"github.com/holdfast-db/holdfast/internal/convert"
	"github.com/holdfast-db/holdfast/internal/directory"
	"github.com/holdfast-db/holdfast/internal/permission"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// events implements the gRPC service Events.
type events struct {
	api.UnimplementedEventsServer
	*Server
}

func allowsStale(c api.Consistency) bool { return c == api.Consistency_STALE }

// shardRead is a request that reads from one shard.
type shardRead interface {
	GetShard() uint32
	GetConsistency() api.Consistency
}

// readMachine returns the result of find, and the log position of the state that it saw. It calls find while holding
// the lock on a shard's state machine. For a linearizable read, it first waits until the state includes all earlier
// commits.
func readMachine[T any](ctx context.Context, s *Server, req shardRead, find func(*fsm.Machine) (T, error)) (found T, at *api.LogPosition, err error) {
	var findErr error
	position, err := s.node.Read(ctx, holdfast.ShardID(req.GetShard()), allowsStale(req.GetConsistency()), func(m *fsm.Machine) {
		found, findErr = find(m)
	})
	return found, convert.LogPosition(position), cmp.Or(err, findErr)
}

// streamPages serves a call that streams a long list. It passes writePages a copy-on-write view of the shard, so that
// the shard is not blocked. The send function fails once the call has lasted listDurationMax.
func streamPages[P any](s *Server, req shardRead, stream grpc.ServerStreamingServer[P],
	writePages func(view *fsm.StateView, at *api.LogPosition, send func(*P) error) error) error {
	ctx, cancel := context.WithTimeout(stream.Context(), listDurationMax)
	defer cancel()
	view, at, err := s.node.StateView(ctx, holdfast.ShardID(req.GetShard()), allowsStale(req.GetConsistency()))
	if err != nil {
		return err
	}
	defer view.Release()
	return writePages(view, convert.LogPosition(at), func(page *P) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		return stream.Send(page)
	})
}

func (s *events) List(ctx context.Context, req *api.ListEventsRequest) (*api.ListEventsResponse, error) {
	var all []directory.Assignment
	if _, err := s.node.ReadDirectory(ctx, allowsStale(req.GetConsistency()), func(m *directory.Machine) { all = m.Assignments() }); err != nil {
		return nil, err
	}
	if caller, ok := callerOf(ctx); ok && caller.User.Role != holdfast.NoRole {
		all = slices.DeleteFunc(slices.Clone(all), func(a directory.Assignment) bool { return permission.CheckEvent(caller, a.Spec.Organization) != nil })
	}
	type listing struct {
		title     string
		published bool
	}
	current, byShard := make(map[holdfast.EventID]listing, len(all)), map[holdfast.ShardID][]holdfast.EventID{}
	for _, a := range all {
		byShard[a.Shard] = append(byShard[a.Shard], a.Event)
	}
	for shard, events := range byShard {
		// Ignore the error: if a shard cannot be read now, its events are listed as unpublished.
		_, _ = s.node.Read(ctx, shard, true, func(m *fsm.Machine) {
			for _, id := range events {
				title, published := m.Listing(id)
				current[id] = listing{title, published}
			}
		})
	}
	return convert.Events(all, func(a directory.Assignment) (string, bool) {
		latest := current[a.Event]
		return cmp.Or(latest.title, a.Spec.Title), latest.published
	}), nil
}

func (s *events) Get(ctx context.Context, req *api.GetEventRequest) (*api.Event, error) {
	e, at, err := readMachine(ctx, s.Server, req, func(m *fsm.Machine) (convert.EventView, error) {
		return convert.FindEvent(m, holdfast.EventID(req.GetEvent()))
	})
	if err != nil {
		return nil, err
	}
	e.PaymentAccounts = s.node.PaymentAccounts(holdfast.ShardID(req.GetShard()))
	return convert.Event(e, at), nil
}

func (s *events) Picture(ctx context.Context, req *api.GetEventRequest) (*api.PictureContent, error) {
	data, _, err := readMachine(ctx, s.Server, req, func(m *fsm.Machine) ([]byte, error) {
		data := m.Picture(holdfast.EventID(req.GetEvent()))
		if data == nil {
			return nil, &holdfast.Error{Kind: holdfast.NotFound, Op: "get picture", Message: "the event has no picture"}
		}
		return data, nil
	})
	return &api.PictureContent{Data: data}, err
}

func (s *events) GetHold(ctx context.Context, req *api.GetHoldRequest) (*api.Hold, error) {
	id, err := convert.ID[holdfast.HoldID]("hold", req.GetHold())
	if err != nil {
		return nil, err
	}
	cluster := s.node.Cluster()
	h, at, err := readMachine(ctx, s.Server, req, func(m *fsm.Machine) (*api.Hold, error) { return convert.FindHold(m, id, cluster) })
	if err != nil {
		return nil, err
	}
	h.LogPosition = at
	return h, nil
}

func (s *events) GetOrder(ctx context.Context, req *api.GetOrderRequest) (*api.Order, error) {
	id, err := convert.ID[holdfast.OrderID]("order", req.GetOrder())
	if err != nil {
		return nil, err
	}
	o, at, err := readMachine(ctx, s.Server, req, func(m *fsm.Machine) (*api.Order, error) { return convert.FindOrder(m, id) })
	if err != nil {
		return nil, err
	}
	o.LogPosition = at
	return o, nil
}

// Seats returns the state of every seat of an event. It reads from a copy-on-write view, so the shard is not blocked.
func (s *events) Seats(ctx context.Context, req *api.SeatsRequest) (*api.SeatMap, error) {
	view, at, err := s.node.StateView(ctx, holdfast.ShardID(req.GetShard()), allowsStale(req.GetConsistency()))
	if err != nil {
		return nil, err
	}
	defer view.Release()
	return convert.SeatMap(view, holdfast.EventID(req.GetEvent()), convert.LogPosition(at))
}

// Audit streams a shard's audit log. On a shard that stores events, it reads from a copy-on-write view, so that ticket
// sales are not blocked.
func (s *events) Audit(req *api.AuditRequest, stream grpc.ServerStreamingServer[api.AuditPage]) error {
	ctx, cancel := context.WithTimeout(stream.Context(), listDurationMax)
	defer cancel()
	if holdfast.ShardID(req.GetShard()) == holdfast.Directory {
		var records []*auditlog.Record
		at, err := s.node.ReadDirectory(ctx, false, func(m *directory.Machine) { records = m.Audit() })
		if err != nil {
			return err
		}
		return convert.Audit(records, 0, convert.LogPosition(at), stream.Send)
	}
	view, at, err := s.node.StateView(ctx, holdfast.ShardID(req.GetShard()), false)
	if err != nil {
		return err
	}
	defer view.Release()
	return convert.Audit(view.Audit(), holdfast.EventID(req.GetEvent()), convert.LogPosition(at), stream.Send)
}

func (s *events) Codes(req *api.CodesRequest, stream grpc.ServerStreamingServer[api.CodePage]) error {
	ctx, cancel := context.WithTimeout(stream.Context(), listDurationMax)
	defer cancel()
	if len(req.GetCode()) > 0 {
		page, at, err := readMachine(ctx, s.Server, req, func(m *fsm.Machine) (*api.CodePage, error) { return convert.FindCode(m, req) })
		if err != nil {
			return err
		}
		page.LogPosition = at
		return stream.Send(page)
	}
	if caller, ok := callerOf(ctx); ok {
		if err := permission.CheckAllCodes(caller); err != nil {
			return err
		}
	}
	view, at, err := s.node.StateView(ctx, holdfast.ShardID(req.GetShard()), allowsStale(req.GetConsistency()))
	if err != nil {
		return err
	}
	defer view.Release()
	return convert.Codes(view, holdfast.EventID(req.GetEvent()), convert.LogPosition(at), stream.Send)
}

func (s *events) Orders(req *api.OrdersRequest, stream grpc.ServerStreamingServer[api.OrderPage]) error {
	if caller, ok := callerOf(stream.Context()); ok && len(req.GetContact()) == 0 {
		if err := permission.CheckAllOrders(caller); err != nil {
			return err
		}
	}
	return streamPages(s.Server, req, stream,
		func(view *fsm.StateView, at *api.LogPosition, send func(*api.OrderPage) error) error {
			return convert.Orders(view, req, at, send)
		})
}
