package rpc

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/node"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// moves implements the Moves service, which reports on events that move from one shard to another.
type moves struct {
	api.UnimplementedMovesServer
	*Server
}

// Get describes an event's latest move to or from a shard. The answer includes one chunk of the event's exported data,
// starting at the requested offset.
func (s *moves) Get(ctx context.Context, req *api.MoveRequest) (state *api.MoveState, err error) {
	_, err = s.node.Read(ctx, holdfast.ShardID(req.GetShard()), false, func(m *fsm.Machine) {
		move := m.Moves().Of(holdfast.EventID(req.GetMovedEvent()))
		rest := move.Data[min(int(req.GetOffset()), len(move.Data)):]
		epoch, _ := m.RestoreEpoch()
		state = &api.MoveState{Number: uint32(move.Number), To: uint32(move.To), Full: !m.CanImportEvent(),
			Data: rest[:min(len(rest), command.MovePartBytesMax)], RestoreEpoch: uint32(epoch), Progress: m.Moves().Progress()}
	})
	return state, err
}

// withEventOf returns a context that makes reads fail if the request's event has moved to another shard.
func withEventOf(ctx context.Context, request any) context.Context {
	if about, ok := request.(interface{ GetEvent() uint32 }); ok {
		return node.ForEvent(ctx, holdfast.EventID(about.GetEvent()))
	}
	return ctx
}
