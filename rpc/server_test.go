package rpc_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"iter"
	"net"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/node"
	"github.com/holdfast-db/holdfast/rpc"
	"github.com/holdfast-db/holdfast/rpc/api"
)

func insecureOption() grpc.DialOption {
	return grpc.WithTransportCredentials(insecure.NewCredentials())
}

var anna = holdfast.BuyerID{1}

func TestHoldThroughServerAndLog(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		c := s.client()
		event := s.onSale(c, concert(10))
		ctx := t.Context()

		h, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: anna, Selections: wantSeats(3, 4)})
		if err != nil || h.LogPosition.Index == 0 || h.LogPosition.Term == 0 {
			t.Fatalf("the hold is %+v, %v", h, err)
		}
		_, err = c.Hold(ctx, client.HoldRequest{Event: event, Buyer: holdfast.BuyerID{2}, Selections: wantSeats(4)})
		if !errors.Is(err, holdfast.SeatHeld) {
			t.Errorf("holding a taken seat returned %v, want %v", err, holdfast.SeatHeld)
		}
		h, err = c.BeginPayment(ctx, client.PaymentRequest{
			Event:   event,
			Buyer:   anna,
			Hold:    h.ID,
			Attempt: 1,
			Amount:  h.Amount,
		})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.Sell(ctx, client.SellRequest{
			Event:    event,
			Hold:     h.ID,
			SaleKind: holdfast.SoldByPayment,
			Attempt:  1,
			Amount:   h.Amount,
			Payment:  "pi_1",
		}); err != nil {
			t.Fatal(err)
		}
		for _, opts := range [][]client.ReadOption{nil, {client.AllowStale()}} {
			read, err := c.GetHold(ctx, event, h.ID, opts...)
			if err != nil || read.State != holdfast.HoldSold || read.Buyer != anna {
				t.Errorf("the hold reads %+v, %v; want read.State = %v, read.Buyer = %v",
					read, err, holdfast.HoldSold, anna)
			}
			o, err := c.GetOrder(ctx, event, h.ID.Order(), opts...)
			if err != nil || o.Payment != "pi_1" {
				t.Errorf("the order reads %+v, %v, want o.Payment = %q", o, err, "pi_1")
			}
			e, err := c.Event(ctx, event, opts...)
			if err != nil || e.Total.Sold != 2 || e.Orders != 1 || e.Spec.Name != "concert" {
				t.Errorf("the event reads %+v, %v; want e.Total.Sold = 2, e.Orders = 1, e.Spec.Name = %q",
					e, err, "concert")
			}
			m, err := c.Seats(ctx, event, opts...)
			if err != nil || len(m.States) != 10 || m.States[3] != holdfast.Sold || m.Revision != e.Revision {
				t.Errorf("the seats read %+v, %v; want len(m.States) = 10, m.States[3] = %v, m.Revision = %v",
					m, err, holdfast.Sold, e.Revision)
			}
			all, err := c.Events(ctx, opts...)
			if err != nil || len(all) != 1 || all[0].EventRef != event {
				t.Errorf("the list reads %+v, %v; want len(all) = 1, all[0].EventRef = %+v", all, err, event)
			}
			orders, err := collect(c.Orders(ctx, event, opts...), 9)
			if err != nil || len(orders) != 1 || orders[0].ID != h.ID.Order() {
				t.Errorf("the orders read %+v, %v", orders, err)
			}
		}
	})
}

func TestLargestImageThroughServer(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		c := s.client()
		ctx := t.Context()
		image := bytes.Repeat([]byte{7}, command.ImageBytesMax)
		event, err := eventplan.Put(ctx, c, eventspec.Spec{
			Name:     "show",
			Title:    "Show",
			Currency: "eur",
			Tiers:    []eventspec.Tier{{Name: "one"}},
			Sections: []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 1}},
			Details: eventspec.Details{
				Image: eventspec.Image{Hash: sha256.Sum256(image), Width: 16, Height: 9},
			},
		})
		must(t, err)
		if _, err := c.Image(ctx, event.EventRef); !errors.Is(err, holdfast.NotFound) {
			t.Errorf("an image that is not stored: %v, want %v", err, holdfast.NotFound)
		}
		if err := conn.Of(c).Send(ctx, event.EventRef, &command.PutImage{Data: image[1:]}); !errors.Is(err, holdfast.EventChanged) {
			t.Errorf("another image: %v, want %v", err, holdfast.EventChanged)
		}
		must(t, conn.Of(c).Send(ctx, event.EventRef, &command.PutImage{Data: image}))
		if stored, err := c.Image(ctx, event.EventRef); err != nil || !bytes.Equal(stored, image) {
			t.Errorf("%d bytes, %v", len(stored), err)
		}
	})
}

func TestServerErrorsHaveKind(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		c := s.client()
		conn := s.conn("n1")
		event := s.onSale(c, concert(10))
		ctx := t.Context()
		if _, err := c.GetHold(ctx, event, holdfast.HoldID{1}); !errors.Is(err, holdfast.NotFound) {
			t.Errorf("an unknown hold returned %v, want %v", err, holdfast.NotFound)
		}
		if _, err := c.GetOrder(ctx, event, holdfast.OrderID{1}); !errors.Is(err, holdfast.NotFound) {
			t.Errorf("an unknown order returned %v, want %v", err, holdfast.NotFound)
		}
		for _, err := range c.Orders(ctx, holdfast.EventRef{ID: 77, Shard: 1}) {
			if !errors.Is(err, holdfast.NotFound) {
				t.Errorf("the orders of an unknown event returned %v, want %v", err, holdfast.NotFound)
			}
		}
		_, short := rawRead(ctx, conn, query.Hold.Row, 1, event.ID, fields{"Hold": []byte("short")})
		_, noEvent := rawRead(ctx, conn, query.Seats.Row, 1, 77, fields{})
		_, noShard := rawRead(ctx, conn, query.Event.Row, 9, 1, fields{})
		_, noSeats := rawRead(ctx, conn, query.Event.Row, 0, 1, fields{})
		for i, want := range []codes.Code{codes.InvalidArgument, codes.NotFound, codes.NotFound, codes.NotFound} {
			if err := []error{short, noEvent, noShard, noSeats}[i]; status.Code(err) != want {
				t.Errorf("%v arrived as %v", want, err)
			}
		}
	})
}

// A batch must not reach the Raft log if it is malformed, or has commands of a kind that its shard does not execute.
func TestServerRejectsInvalidBatches(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		c := s.client()
		conn := s.conn("n1")
		s.onSale(c, concert(10))
		extend := command.Append(nil, &command.Extend{Header: command.Header{Event: 1}})
		assign := command.Append(nil,
			&command.AssignEvent{Spec: eventspec.Spec{Name: "x", Currency: "eur", Tiers: []eventspec.Tier{{Name: "t"}},
				Sections: []eventspec.Section{{Name: "s", Tier: eventspec.TierOf(0), Capacity: 1}}}})
		stream, err := api.NewClaimsClient(conn).Stream(t.Context())
		must(t, err)
		for name, b := range map[string]*api.Batch{
			"nothing":                                {Shard: 1},
			"noise":                                  {Shard: 1, Commands: []byte("noise")},
			"half a command":                         {Shard: 1, Commands: extend[:len(extend)-1]},
			"another machine's":                      {Shard: 1, Commands: assign},
			"a command of a shard for the directory": {Shard: 0, Commands: extend},
			"an unknown shard":                       {Shard: 7, Commands: extend},
		} {
			must(t, stream.Send(b))
			answer, err := stream.Recv()
			must(t, err)
			kind := holdfast.Kind(answer.GetFailure().GetKind())
			if kind != holdfast.Invalid && (kind != holdfast.NotFound || b.GetShard() != 7) {
				t.Errorf("%s returned %v", name, answer)
			}
			if _, err := api.NewClaimsClient(conn).Submit(t.Context(), b); err == nil {
				t.Errorf("%s was refused without the other command", name)
			}
		}
		must(t, stream.CloseSend())
		if _, err := stream.Recv(); !errors.Is(err, io.EOF) {
			t.Errorf("the stream ended with %v, want %v", err, io.EOF)
		}
		// As a control, a batch with only a valid command is accepted.
		mark := command.Append(nil, &command.HashState{})
		if answer, err := api.NewClaimsClient(conn).Submit(t.Context(), &api.Batch{
			Shard:    1,
			Commands: mark,
		}); err != nil ||
			answer.GetIndex() == 0 {
			t.Errorf("HashState returned %v, %v", answer, err)
		}
	})
}

func TestWatchDeliversChanges(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		c := s.client()
		event := s.onSale(c, concert(10))
		next, stop := iter.Pull2(c.Watch(t.Context(), event, 0))
		defer stop()
		first, err, _ := next()
		if err != nil || !first.Full || len(first.States) != 10 || first.Sale != holdfast.SaleOpen {
			t.Fatalf("the first changes are %+v, %v; want first.Full = true, len(first.States) = 10, first.Sale = %v",
				first, err, holdfast.SaleOpen)
		}
		if _, err := c.Hold(t.Context(), client.HoldRequest{
			Event:      event,
			Buyer:      anna,
			Selections: wantSeats(3),
		}); err != nil {
			t.Fatal(err)
		}
		for {
			changes, err, _ := next()
			must(t, err)
			if len(changes.Seats) == 0 {
				continue // skip heartbeats, which contain no seats
			}
			if changes.Seats[0] != 3 || changes.SeatStates[0] != holdfast.Held || changes.Revision != first.Revision+1 {
				t.Errorf("the changes are %+v; want changes.Seats[0] = 3, changes.SeatStates[0] = %v, changes.Revision = %v",
					changes, holdfast.Held, first.Revision+1)
			}
			return
		}
	})
}

func TestStatusOfNode(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, s *served) {
		c := s.client()
		conn := s.conn("n1")
		ctx := t.Context()
		st, err := admin.Of(c).Status(ctx, "n1")
		if err != nil || st.GetName() != "n1" || st.GetVersion() != "test" || !st.GetReady() ||
			len(st.GetShards()) != 3 ||
			st.GetShards()[1].GetRole() != "leader" {
			t.Errorf("the status is %v, %v", st, err)
		}
		routes, err := admin.Of(c).Routes(ctx)
		if err != nil || len(routes.GetShards()) != 3 || routes.GetShards()[2].GetLeaderAddress() != "n1" ||
			routes.GetMembers()[0].GetName() != "n1" {
			t.Errorf("the routes are %v, %v", routes, err)
		}
		at, err := admin.Of(c).HashState(ctx, 1)
		must(t, err)
		if hash, err := admin.Of(c).Digest(ctx, "n1", 1, at.Index); err != nil || hash == [32]byte{} {
			t.Errorf("the state hash is %x, %v", hash, err)
		}
		for service, want := range map[string]healthpb.HealthCheckResponse_ServingStatus{
			"": healthpb.HealthCheckResponse_SERVING, "holdfast.ready": healthpb.HealthCheckResponse_SERVING,
			"holdfast.leader.1": healthpb.HealthCheckResponse_SERVING, "holdfast.leader.9": healthpb.HealthCheckResponse_NOT_SERVING,
		} {
			if answer, err := healthpb.NewHealthClient(conn).Check(ctx,
				&healthpb.HealthCheckRequest{Service: service}); err != nil ||
				answer.GetStatus() != want {
				t.Errorf("the health of %q is %v, %v, want answer.GetStatus() = %v", service, answer, err, want)
			}
		}
		if _, err := healthpb.NewHealthClient(conn).Check(ctx,
			&healthpb.HealthCheckRequest{Service: "else"}); status.Code(err) != codes.NotFound {
			t.Errorf("the health of an unknown service returned %v", err)
		}
		watch, err := healthpb.NewHealthClient(conn).Watch(ctx, &healthpb.HealthCheckRequest{Service: "holdfast.ready"})
		must(t, err)
		if answer, err := watch.Recv(); err != nil || answer.GetStatus() != healthpb.HealthCheckResponse_SERVING {
			t.Errorf("Watch returned %v, %v, want answer.GetStatus() = %v",
				answer, err, healthpb.HealthCheckResponse_SERVING)
		}
	})
}

func TestWatchOfAnUnknownEventEnds(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		c := s.client()
		event := s.onSale(c, concert(10))
		must(t, firstError(c.Watch(t.Context(), event, 0)))
		event.ID++
		if err := firstError(c.Watch(t.Context(), event, 0)); !errors.Is(err, holdfast.NotFound) {
			t.Errorf("got %v, want not found", err)
		}
	})
}

// When a node shuts down, it must first answer the batches that it has accepted. Its clients must then switch to the
// other nodes, and a running Watch must neither miss nor repeat a change.
func TestClientSurvivesMemberFailure(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		c := s.client()
		event := s.onSale(c, concert(10))
		ctx, cancel := context.WithCancel(t.Context())
		held := make(chan holdfast.SeatIndex, 100)
		watching := make(chan struct{})
		begun := make(chan struct{})
		go func() {
			defer close(watching)
			revision := holdfast.Revision(0)
			sawOpening := false
			for changes, err := range c.Watch(ctx, event, 0) {
				if err != nil {
					if ctx.Err() == nil {
						t.Error(err)
					}
					return
				}
				if n := holdfast.Revision(len(changes.Seats)); n > 0 && changes.Revision != revision+n {
					t.Errorf("%d changes lead from revision %d to %d", n, revision, changes.Revision)
				}
				if changes.Sale == holdfast.SaleOpen && !sawOpening {
					sawOpening = true
					close(begun)
				}
				revision = changes.Revision
				for _, seat := range changes.Seats {
					held <- seat
				}
			}
		}()
		// A follower may answer the watch before it has opened the sale, which also takes a revision. Wait for that, so that
		// every later revision is one of the holds below.
		select {
		case <-begun:
		case <-watching:
			t.Fatal("the watch has ended")
		}
		for seat := range holdfast.SeatIndex(8) {
			if seat == 4 {
				go s.stop(s.leader(event.Shard))
			}
			_, err := c.Hold(t.Context(), client.HoldRequest{
				Event:      event,
				Buyer:      holdfast.BuyerID{byte(seat), 1},
				Selections: wantSeats(seat),
			})
			if err != nil {
				t.Fatalf("seat %d: %v", seat, err)
			}
			time.Sleep(50 * time.Millisecond)
		}
		for want := range holdfast.SeatIndex(8) {
			if got := <-held; got != want {
				t.Errorf("the watcher saw seat %d, want %d", got, want)
			}
		}
		cancel()
		<-watching
	})
}

func TestPlaintextIsRefusedOffLoopback(t *testing.T) {
	listener, err := net.Listen("tcp", "0.0.0.0:0")
	must(t, err)
	defer listener.Close()
	if _, err := rpc.New(rpc.Config{Node: new(node.Node), Listener: listener}); !errors.Is(err, holdfast.Invalid) {
		t.Errorf("a listener on every address returned %v, want %v", err, holdfast.Invalid)
	}
	if _, err := rpc.New(rpc.Config{Listener: listener}); !errors.Is(err, holdfast.Invalid) {
		t.Errorf("no node returned %v, want %v", err, holdfast.Invalid)
	}
	if _, err := rpc.New(rpc.Config{Node: new(node.Node)}); !errors.Is(err, holdfast.Invalid) {
		t.Errorf("no listener returned %v, want %v", err, holdfast.Invalid)
	}
}
