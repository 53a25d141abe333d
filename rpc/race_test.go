package rpc_test

import (
	"context"
	"errors"
	"io"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// This test opens and cancels many streams concurrently, mainly for the race detector. Each goroutine holds and
// releases a seat of its own, so every command must succeed in the end.
func TestStreamsAreCancelledAndReconnected(t *testing.T) {
	const (
		submitters = 16
		rounds     = 6
		watchers   = 6
	)
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		c := s.client()
		spec := concert(submitters)
		spec.HoldRules.ManyOpenHolds = true
		event := s.onSale(c, spec)
		conns := map[string]*grpc.ClientConn{}
		for _, address := range s.Endpoints() {
			conns[address] = s.conn(address)
		}
		var work sync.WaitGroup
		for i := range submitters {
			p := &submitter{served: s, event: event, conns: conns, seat: holdfast.SeatIndex(i)}
			work.Go(func() { p.holdAndRelease(rounds) })
		}
		for i := range watchers {
			work.Go(func() { s.watchBriefly(c, event, rounds*(i+1)) })
		}
		for _, to := range []string{"n1", "n2", "n3"} {
			if err := admin.Of(c).TransferLeadership(t.Context(), event.Shard, to); err != nil {
				t.Error(err)
			}
		}
		work.Wait()
		now, err := c.Seats(t.Context(), event)
		must(t, err)
		for seat, state := range now.States {
			if state != holdfast.Available {
				t.Errorf("seat %d is %v after its last hold was released, want %v", seat, state, holdfast.Available)
			}
		}
	})
}

// watchBriefly starts watching the event the given number of times, and stops each time after the first message.
func (s *served) watchBriefly(c *client.Client, event holdfast.EventRef, times int) {
	next := holdfast.Revision(0)
	for range times {
		for changes, err := range c.Watch(s.t.Context(), event, next) {
			if err != nil {
				s.t.Error(err)
				return
			}
			next = changes.Revision + 1
			break
		}
	}
}

// submitter is a test client that repeatedly holds and releases one seat, while opening and cancelling gRPC streams.
type submitter struct {
	*served
	event holdfast.EventRef
	conns map[string]*grpc.ClientConn // keyed by client address
	seat  holdfast.SeatIndex
	made  byte // number of commands so far
}

// holdAndRelease repeatedly holds the seat and releases it. Each command is first sent on a stream that is then
// cancelled.
func (p *submitter) holdAndRelease(rounds int) {
	buyer := holdfast.BuyerID{byte(p.seat) + 1}
	for round := range rounds {
		held := p.decide(round, &command.Hold{
			Buyer:      buyer,
			Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{p.seat}}},
		})
		if held.Outcome != holdfast.OK {
			p.t.Errorf("seat %d, round %d: the hold gave %v, want %v", p.seat, round, held.Outcome, holdfast.OK)
			return
		}
		if r := p.decide(round+1, &command.Release{Buyer: buyer, Hold: held.Hold}); r.Outcome != holdfast.OK {
			p.t.Errorf("seat %d, round %d: the release gave %v, want %v", p.seat, round, r.Outcome, holdfast.OK)
		}
	}
}

// decide sends cmd on a stream and cancels that stream. It then resends cmd until the leader answers, and returns the
// result.
func (p *submitter) decide(cancelAt int, cmd command.Command) (result command.Result) {
	p.made++
	head := cmd.Head()
	head.Event = p.event.ID
	head.ID = holdfast.NewCommandID(p.Nodes[0].Routes().Shards[p.event.Shard].Clock.Add(30*time.Second),
		[10]byte{byte(p.seat), p.made, 1})
	b := &api.Batch{Shard: uint32(p.event.Shard), Commands: command.Append(nil, cmd)}
	p.submitAndCancel(b, cancelAt)
	for range 1000 {
		if answer := p.submit(b); answer != nil {
			if _, err := command.DecodeResult(answer.GetResults(), &result); err != nil {
				p.t.Error(err)
			}
			return result
		}
		time.Sleep(10 * time.Millisecond)
	}
	p.t.Errorf("seat %d: no leader answered", p.seat)
	return result
}

// send sends the batch to the shard's leader on a new stream. It returns nil if that fails.
func (p *submitter) send(ctx context.Context, b *api.Batch) api.Claims_StreamClient {
	leader := p.conns[p.Nodes[0].Routes().Shards[p.event.Shard].LeaderAddress]
	if leader == nil {
		return nil
	}
	stream, err := api.NewClaimsClient(leader).Stream(ctx)
	if err != nil || stream.Send(b) != nil {
		return nil
	}
	return stream
}

// submitAndCancel sends the batch and cancels the stream. cancelAt selects the moment: at once, after the answer, or
// after closing the sending side.
func (p *submitter) submitAndCancel(b *api.Batch, cancelAt int) {
	ctx, cancel := context.WithCancel(p.t.Context())
	defer cancel()
	stream := p.send(ctx, b)
	if stream == nil {
		return
	}
	switch cancelAt % 3 {
	case 1:
		_, _ = stream.Recv()
	case 2:
		_ = stream.CloseSend()
	}
}

// submit sends the batch on a new stream and returns the answer, or nil if it did not reach the shard's leader.
func (p *submitter) submit(b *api.Batch) *api.BatchResult {
	ctx, cancel := context.WithCancel(p.t.Context())
	defer cancel()
	stream := p.send(ctx, b)
	if stream == nil {
		return nil
	}
	answer, err := stream.Recv()
	if err != nil || answer.GetFailure() != nil {
		return nil
	}
	if err := stream.CloseSend(); err != nil {
		p.t.Error(err)
	}
	if _, err := stream.Recv(); !errors.Is(err, io.EOF) {
		p.t.Errorf("the stream ended with %v, want %v", err, io.EOF)
	}
	return answer
}
