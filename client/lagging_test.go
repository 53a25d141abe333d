package client_test

import (
	"context"
	"iter"
	"net"
	"sync"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// script is a fake node that answers each Watch call with the next prepared list of changes.
type script struct {
	api.UnimplementedClusterServer
	api.UnimplementedReadsServer
	mu    sync.Mutex
	plays [][]*api.ReadAnswer
	froms []uint64
}

func (s *script) Stream(req *api.ReadRequest, stream grpc.ServerStreamingServer[api.ReadAnswer]) error {
	q, err := query.Watch.Row.DecodeRequest(req.GetRequest())
	if err != nil {
		return err
	}
	s.mu.Lock()
	s.froms = append(s.froms, uint64(q.(*query.WatchRequest).From))
	var play []*api.ReadAnswer
	if len(s.plays) > 0 {
		play = s.plays[0]
		s.plays = s.plays[1:]
	}
	s.mu.Unlock()
	for _, changes := range play {
		if err := stream.Send(changes); err != nil {
			return err
		}
	}
	if play == nil {
		<-stream.Context().Done()
	}
	return nil
}

// The watcher reconnects several times, each time to a simulated node that lags behind, repeats changes, or has lost
// its leader. The watcher must still deliver each change once and in order.
func TestWatchRevisionsNeverDecrease(t *testing.T) {
	changes := func(revision holdfast.Revision, stale uint32, seats ...holdfast.SeatIndex) *api.ReadAnswer {
		return &api.ReadAnswer{LogPosition: &api.LogPosition{StaleMs: stale}, Answer: codec.EncodeAnswer(
			holdfast.Changes{Revision: revision, Seats: seats, SeatStates: make([]holdfast.SeatState, len(seats))})}
	}
	cut := func(revision holdfast.Revision) *api.ReadAnswer {
		return &api.ReadAnswer{LogPosition: &api.LogPosition{}, Answer: codec.EncodeAnswer(
			holdfast.Changes{Revision: revision, Full: true, States: make([]holdfast.SeatState, 4)})}
	}
	s := &script{plays: [][]*api.ReadAnswer{
		{cut(5), changes(6, 0, 1)},
		// A node that lags behind sends an outdated full state.
		{cut(4)},
		// A node repeats the changes of revision 6, which the watcher has already delivered.
		{changes(6, 0, 1), changes(8, 0, 2, 3)},
		// A node that has lost its leader sends changes that are 60 seconds stale.
		{changes(9, 60_000, 1)},
		// Only the second message has a new change. The others are an outdated heartbeat, a current heartbeat, and a
		// full state that the watcher already has.
		{changes(7, 0), changes(9, 0, 1), changes(9, 0), cut(9)},
		// A node that no longer has the changes after revision 9 sends the full state.
		{cut(12)},
	}}
	pipe := bufconn.Listen(1 << 16)
	server := grpc.NewServer()
	api.RegisterReadsServer(server, s)
	api.RegisterClusterServer(server, s)
	go func() { _ = server.Serve(pipe) }()
	defer server.Stop()
	c, err := client.New([]string{"member"}, client.WithDialOptions(
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return pipe.DialContext(ctx) })))
	must(t, err)
	defer c.Close()

	next, stop := iter.Pull2(c.Watch(t.Context(), holdfast.EventRef{ID: 1, Shard: 1}, 0))
	defer stop()
	for _, want := range []holdfast.Revision{5, 6, 8, 9, 9, 9, 12} {
		got, err, _ := next()
		if err != nil || got.Revision != want {
			t.Fatalf("got revision %d, %v, want %d", got.Revision, err, want)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, want := range []uint64{0, 7, 7, 9, 9, 10} {
		if s.froms[i] != want {
			t.Errorf("watch %d began at %d, want %d", i, s.froms[i], want)
		}
	}
}
