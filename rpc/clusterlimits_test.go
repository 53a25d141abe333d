package rpc_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/rpc"
	"github.com/holdfast-db/holdfast/rpc/api"
)

func TestConnectionsOfAllClientsAreLimited(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		for n := 1; n <= rpc.ConnsMaxDefault+1; n++ {
			socket, err := s.Network.Host(fmt.Sprint("client", n%5)).Dial("n1", time.Second)
			must(t, err)
			defer socket.Close()
			_, err = socket.Read(make([]byte, 1)) // of the node's HTTP/2 settings
			if (err == nil) != (n <= rpc.ConnsMaxDefault) {
				t.Fatalf("connection %d: %v", n, err)
			}
		}
	})
}

func TestTunnelsOfAllClientsAreLimited(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		var clients []api.ClusterClient
		for i := range 5 {
			cc, err := grpc.NewClient("passthrough:///n1",
				s.DialOption(fmt.Sprint("client", i), dialTimeout), insecureOption())
			must(t, err)
			defer cc.Close()
			clients = append(clients, api.NewClusterClient(cc))
		}
		ended := make(chan error, rpc.TunnelsMax+1)
		for n := 1; n <= rpc.TunnelsMax+1; n++ {
			stream, err := clients[n%len(clients)].Tunnel(t.Context()) // it counts before it names a node
			must(t, err)
			go func() {
				_, err := stream.Recv()
				ended <- err
			}()
			synctest.Wait()
			if len(ended) != max(n-rpc.TunnelsMax, 0) {
				t.Fatalf("%d of %d tunnels have ended", len(ended), n)
			}
		}
		if err := <-ended; status.Code(err) != codes.ResourceExhausted {
			t.Errorf("one tunnel too many: %v, want %v", err, codes.ResourceExhausted)
		}
	})
}

func TestKeysOfACallAreLimited(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		persons := api.NewPersonsClient(s.conn("n1"))
		put := &api.PutPersonKeysRequest{}
		get := &api.PersonKeysRequest{}
		for excess, want := range []codes.Code{codes.OK, codes.InvalidArgument} {
			for n := len(put.Keys); n < rpc.KeysPerCallMax+excess; n++ {
				k := holdfast.PersonKey{Hold: holdfast.HoldID{1, byte(n), byte(n >> 8)}}
				put.Keys = append(put.Keys,
					&api.PutPersonKeyRequest{Hold: k.Hold[:], Salt: k.Salt[:], Wrapped: k.Wrapped[:]})
				get.Keys = append(get.Keys, &api.GetPersonKeyRequest{Hold: k.Hold[:], Salt: k.Salt[:]})
			}
			_, putErr := persons.Put(t.Context(), put)
			_, getErr := persons.Keys(t.Context(), get)
			if status.Code(putErr) != want || status.Code(getErr) != want {
				t.Errorf("%d keys: storing: %v; reading: %v; want %v", len(put.Keys), putErr, getErr, want)
			}
			if stored := s.Nodes[0].PersonKeys().Status().Keys; stored != rpc.KeysPerCallMax {
				t.Errorf("%d keys are stored, want %d", stored, rpc.KeysPerCallMax)
			}
		}
	})
}

func TestWaitForALeaseIsLimited(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		reads := api.NewReadsClient(s.conn("n1"))
		for _, wait := range []time.Duration{rpc.LeaseWaitMax - time.Second, rpc.LeaseWaitMax + time.Second} {
			q := query.LeaseRequest{Worker: "w", Kinds: []holdfast.EffectKind{holdfast.EffectReceipt}, Max: 1, Wait: wait}
			request := &api.ReadRequest{Read: query.LeaseEffects.Row.Name, Shard: 1, Request: codec.Append(nil, &q)}
			began := time.Now()
			_, err := reads.Get(t.Context(), request)
			must(t, err)
			if took := time.Since(began).Round(time.Second); took != min(wait, rpc.LeaseWaitMax) {
				t.Errorf("a worker that allows %v has waited %v", wait, took)
			}
		}
	})
}

func TestEditsThatACallOutlastsAreLimited(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		spec := concert(10)
		event := s.onSale(s.client(), spec)
		holdDuring := func(edits int) error {
			c := s.client()
			_, err := conn.Of(c).SubmitNamed(t.Context(), "hold", event, func(e *view.Event) (command.Command, error) {
				if edits > 0 {
					edits--
					spec.Title += "a"
					_, err := eventplan.Put(t.Context(), c, spec)
					must(t, err)
				}
				seat := command.SeatSelection{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{0}}
				return &command.Hold{Buyer: holdfast.BuyerID{1}, SpecVersion: e.Version,
					Selections: []command.SeatSelection{seat}}, nil
			})
			return err
		}
		if err := holdDuring(5); !errors.Is(err, holdfast.EventChanged) {
			t.Errorf("a hold during five edits: %v, want %v", err, holdfast.EventChanged)
		}
		must(t, holdDuring(4))
	})
}

func TestRoundsOfAReadDuringMigrationsAreLimited(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		for migrations, want := range map[uint64]error{9: nil, 10: holdfast.Unavailable} {
			var part query.Part[[]string]
			migrate := func(ctx context.Context, method string, q, a any, cc *grpc.ClientConn, invoke grpc.UnaryInvoker,
				opts ...grpc.CallOption) error {
				err := invoke(ctx, method, q, a, cc, opts...)
				if read, _ := q.(*api.ReadRequest); read.GetRead() == query.Sellers.Row.Name {
					part.Migrations = min(part.Migrations+1, migrations)
					a.(*api.ReadAnswer).Answer = codec.Append(nil, &part)
				}
				return err
			}
			c := s.client(grpc.WithChainUnaryInterceptor(migrate))
			if _, err := conn.AskShards(t.Context(), c, query.Sellers, query.None{}); !errors.Is(err, want) {
				t.Errorf("with a migration before each of %d rounds: %v, want %v", migrations, err, want)
			}
		}
	})
}

// emptyPages answers a read with a number of empty lists.
type emptyPages struct {
	grpc.ClientStream
	left int
}

func (*emptyPages) SendMsg(any) error { return nil }
func (*emptyPages) CloseSend() error  { return nil }

func (s *emptyPages) RecvMsg(m any) error {
	if s.left == 0 {
		return io.EOF
	}
	s.left--
	m.(*api.ReadAnswer).Answer = codec.Append(nil, &[]holdfast.Code{})
	return nil
}

func TestPagesOfAnAnswerAreLimited(t *testing.T) {
	const pagesMax = 2*holdfast.UnitsPerEventMax/1000 + 1
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		event := s.onSale(s.client(), concert(10))
		for sent, want := range map[int]error{pagesMax: nil, pagesMax + 1: holdfast.Internal} {
			answer := func(context.Context, *grpc.StreamDesc, *grpc.ClientConn, string, grpc.Streamer,
				...grpc.CallOption) (grpc.ClientStream, error) {
				return &emptyPages{left: sent}, nil
			}
			c := s.client(grpc.WithChainStreamInterceptor(answer))
			pages, err := conn.AllPages(t.Context(), c, event, query.Codes, query.Range{})
			if !errors.Is(err, want) || err == nil && len(pages) != sent {
				t.Errorf("%d of %d pages: %v, want %v", len(pages), sent, err, want)
			}
		}
	})
}

func TestEventsWithOrdersAreListedBeyondTheLimitOfAPart(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		c := s.client()
		ctx := t.Context()
		requestBefore := func(id holdfast.EventID) query.EventsRequest { return query.EventsRequest{Before: id} }
		var want []holdfast.EventID
		for excess := range 2 {
			for len(want) < query.EventsWithOrdersMax+excess {
				spec := concert(1)
				spec.Name = fmt.Sprint("concert-", len(want))
				spec.Organization = fmt.Sprint("org-", len(want)%7)
				event := s.onSale(c, spec)
				h, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: holdfast.BuyerID{1},
					Selections: wantSeats(0)})
				must(t, err)
				sale := client.SellRequest{Event: event, Hold: h.ID, SaleKind: holdfast.SoldByInvoice, Amount: h.Amount}
				_, err = c.Sell(ctx, sale)
				must(t, err)
				want = slices.Insert(want, 0, event.ID)
			}
			var got []holdfast.EventID
			for e, err := range conn.EventsWithOrders(ctx, c, query.EventsWithOrders, requestBefore) {
				must(t, err)
				got = append(got, e.ID)
			}
			if !slices.Equal(got, want) {
				t.Errorf("the events are %v, want all %d with the newest first", got, len(want))
			}
		}
	})
}
