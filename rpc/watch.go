package rpc

import (
	"context"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/convert"
	"github.com/holdfast-db/holdfast/node"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Watch sends an event's changes until the client disconnects or the server closes. The node never waits for a slow
// client: it combines the changes that the client has not received yet.
func (s *events) Watch(req *api.WatchRequest, stream grpc.ServerStreamingServer[api.Changes]) error {
	ctx, cancel := context.WithCancel(stream.Context())
	defer cancel()
	stop := context.AfterFunc(s.closing, cancel)
	defer stop()
	err := s.node.Watch(ctx, holdfast.ShardID(req.GetShard()), holdfast.EventID(req.GetEvent()), holdfast.Revision(req.GetFrom()), func(c node.Changes) error {
		return stream.Send(changesMessage(c))
	})
	if s.closing.Err() != nil {
		return errClosing
	}
	return err
}

func changesMessage(c node.Changes) *api.Changes {
	return &api.Changes{LogPosition: convert.LogPosition(c.Position), Revision: uint64(c.Revision), Full: c.Full, States: c.States,
		Seats: convert.Seats(c.Seats), SeatStates: convert.SeatStates(c.SeatStates), Sale: uint32(c.Sale),
		Queue: convert.QueueSummary(c.Queue)}
}
