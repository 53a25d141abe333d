package rpc_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/tunnel"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/reachability"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// roles waits until shard 1 is at its preferred node, and returns the hosts.
func (s *served) roles() (leader, follower, other string) {
	time.Sleep(15 * time.Second)
	i := s.leader(1)
	return s.Hosts[i], s.Hosts[(i+1)%3], s.Hosts[(i+2)%3]
}

func TestAClientThatReachesOneMemberSells(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		c := s.client()
		event := s.onSale(c, concert(10))
		leader, follower, other := s.roles()
		held := 0
		hold := func(when string, limit time.Duration) {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			defer cancel()
			held++
			_, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: holdfast.BuyerID{byte(held)},
				Selections: wantSeats(holdfast.SeatIndex(held))})
			e, readErr := c.Event(ctx, event)
			if err = errors.Join(err, readErr); err != nil || e.Total.Held != held {
				t.Fatalf("%s: %v; want %d held seats", when, err, held)
			}
		}
		hold("at first", time.Second)
		s.Network.Cut(clientHost, leader)
		s.Network.Cut(clientHost, other)
		hold("through a follower", 2*time.Second)
		time.Sleep(time.Minute)
		hold("after a quiet minute", 100*time.Millisecond)

		s.Network.Heal(clientHost, other)
		time.Sleep(5 * time.Second)
		s.Network.Cut(clientHost, follower)
		hold("after the tunnel's carrier is lost", 2*time.Second)

		s.Network.HealAll()
		time.Sleep(5 * time.Second)
		if view := conn.Of(c).View(); len(view.Tunnelled) > 0 {
			t.Errorf("tunnels stay after the network is repaired: %v", view.Tunnelled)
		}
		hold("directly again", 100*time.Millisecond)
	})
}

// A buyer's key is stored on a quorum, without a leader.
func TestAClientThatReachesOneMemberReachesAQuorum(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		c := s.client()
		s.onSale(c, concert(10))
		_, follower, other := s.roles()
		s.Network.Cut(clientHost, follower)
		s.Network.Cut(clientHost, other)
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		must(t, person.StoreOf(c).CheckQuorum(ctx))
	})
}

// The client closes the connection of the old path. That says nothing about the member.
func TestACallToOneMemberOutlastsAChangeOfItsPath(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		c := s.client()
		event := s.onSale(c, concert(10))
		leader, _, _ := s.roles()
		s.Network.Cut(clientHost, leader)
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		fromAll := conn.AskAll(conn.Of(c), []*api.Member{{ClientAddress: leader}},
			func(ctx context.Context, to *grpc.ClientConn) (*api.RoutesResponse, error) {
				return conn.AskRoutes(ctx, to, api.Consistency_STALE)
			})
		answered := make(chan error, 1)
		go func() {
			_, err := admin.Of(c).Status(ctx, leader)
			answered <- err
		}()
		_, err := c.Event(ctx, event) // it finds the tunnel
		must(t, errors.Join(err, <-answered, (<-fromAll).Err))
	})
}

func TestACallToOneMemberIsNotRepeatedAfterItsOwnFailure(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		c := s.client()
		_, follower, _ := s.roles()
		calls := 0
		fail := func(api.ClusterClient, context.Context, *api.StatusRequest, ...grpc.CallOption) (*api.StatusResponse, error) {
			calls++
			time.Sleep(time.Second)
			return nil, status.Error(codes.Unavailable, "the node is stopping")
		}
		_, err := conn.CallMember(t.Context(), conn.Of(c), "status", follower, fail, &api.StatusRequest{})
		if holdfast.KindOf(err) != holdfast.Unavailable || calls != 1 {
			t.Errorf("%d calls end with %v, want one that is unavailable", calls, err)
		}
	})
}

func TestARestartedMemberGetsNoTunnel(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		c := s.client()
		s.onSale(c, concert(10))
		watch := func(d time.Duration) {
			for range d / (20 * time.Millisecond) {
				time.Sleep(20 * time.Millisecond)
				if view := conn.Of(c).View(); len(view.Tunnelled) > 0 {
					t.Fatal(view.Tunnelled)
				}
			}
		}
		for i := range 3 {
			must(t, s.Stop(i))
			watch(2 * time.Second)
			must(t, s.Start(i))
			watch(3 * time.Second)
		}
	})
}

func TestTunnelsLeadOnlyToMembersAndAreLimited(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		time.Sleep(3 * time.Second)
		cluster := api.NewClusterClient(s.conn("n1"))
		open := func(ctx context.Context, member string) codes.Code {
			stream, err := cluster.Tunnel(ctx)
			must(t, err)
			_ = stream.Send(&api.TunnelChunk{Member: member}) // Recv has the error
			_, err = stream.Recv()                            // the other node's HTTP/2 settings
			return status.Code(err)
		}
		for _, target := range []string{"", "n2", "127.0.0.1:25"} {
			if code := open(t.Context(), target); code != codes.Unavailable {
				t.Errorf("a tunnel to %q: %v, want %v", target, code, codes.Unavailable)
			}
		}
		for range 2 { // the second round needs the places of the first
			ctx, cancel := context.WithCancel(t.Context())
			opened := 0
			for opened < 100 && open(ctx, s.Nodes[1].Status().ID) == codes.OK {
				opened++
			}
			if opened != 64 {
				t.Errorf("one address has opened %d tunnels, want 64", opened)
			}
			cancel()
			time.Sleep(time.Second)
		}
	})
}

func TestATunnelCannotCarryAnother(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		time.Sleep(3 * time.Second)
		open := func(through *grpc.ClientConn, node int) grpc.BidiStreamingClient[api.TunnelChunk, api.TunnelChunk] {
			stream, err := api.NewClusterClient(through).Tunnel(t.Context())
			must(t, err)
			_ = stream.Send(&api.TunnelChunk{Member: s.Nodes[node].Status().ID}) // Recv has the error
			return stream
		}
		outer := open(s.conn("n1"), 1)
		near, far := net.Pipe()
		go tunnel.Send(outer, far)
		go tunnel.Receive(far, outer)
		dial := func(context.Context, string) (net.Conn, error) { return near, nil }
		inside, err := grpc.NewClient("passthrough:///n2", grpc.WithContextDialer(dial), insecureOption())
		must(t, err)
		defer inside.Close()

		if _, err := open(inside, 2).Recv(); status.Code(err) != codes.InvalidArgument {
			t.Errorf("a tunnel inside a tunnel: %v, want %v", err, codes.InvalidArgument)
		}
		if _, err := open(s.conn("n2"), 2).Recv(); err != nil {
			t.Errorf("the same tunnel on a direct connection: %v, want no error", err)
		}
	})
}

// reporter starts the part of a frontend that reports what it reaches.
func (s *served) reporter(ctx context.Context, host string, siteSells *atomic.Bool) *reachability.Reporter {
	c, err := client.New(s.Endpoints(), client.WithDialOptions(s.DialOption(host, dialTimeout)))
	must(s.t, err)
	r := &reachability.Reporter{Name: host, Client: c, SiteSells: func(context.Context) bool { return siteSells.Load() }}
	var running sync.WaitGroup
	running.Go(func() { r.Run(ctx) })
	s.t.Cleanup(func() {
		running.Wait()
		_ = c.Close()
		time.Sleep(dialTimeout)
	})
	return r
}

func TestAFrontendLeavesOnlyWhileAnotherSells(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		var siteSells atomic.Bool
		f1 := s.reporter(t.Context(), "f1", &siteSells)
		f2 := s.reporter(t.Context(), "f2", &siteSells)
		leader, follower, other := s.roles()
		want := func(when string, leaves bool) {
			t.Helper()
			wasIn := f1.Err() == nil
			for range 100 {
				time.Sleep(100 * time.Millisecond)
				if f2.Err() != nil || wasIn && !leaves && f1.Err() != nil {
					t.Fatalf("%s: f1: %v; f2: %v", when, f1.Err(), f2.Err())
				}
			}
			if (f1.Err() != nil) != leaves {
				t.Fatalf("%s: f1: %v", when, f1.Err())
			}
		}
		s.Network.Cut("f1", leader)
		s.Network.Cut("f1", other)
		want("with tunnels", false)
		seen, err := admin.Of(s.client()).Status(t.Context(), follower)
		must(t, err)
		if f := seen.GetFrontends(); len(f) != 2 || len(f[0].GetCutOff()) != 2 || len(f[0].GetLeaderless())+len(f[1].GetCutOff()) > 0 {
			t.Errorf("the node knows %v", f)
		}
		s.Network.Cut(follower, leader)
		s.Network.Cut(follower, other)
		want("with only an isolated node", true)
		s.Network.Cut("f2", follower)
		want("without news of the other side", false)
		siteSells.Store(true)
		want("with news from the load balancer", true)
		siteSells.Store(false)
		s.Network.HealAll()
		want("after the repair", false)
		s.Network.Cut(follower, leader)
		s.Network.Cut(follower, other)
		s.Network.Cut(leader, other)
		want("without a quorum", false)
		s.Network.HealAll()
	})
}

func TestReportsOfFrontendsAreLimitedAndExpire(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		cluster := api.NewClusterClient(s.conn("n1"))
		want := func(name string, code codes.Code) {
			t.Helper()
			if _, err := cluster.ReportReachability(t.Context(), &api.Reachability{Frontend: name}); status.Code(err) != code {
				t.Fatalf("%.20q: %v, want %v", name, err, code)
			}
		}
		for _, name := range []string{"", "two\nlines", strings.Repeat("f", 5000)} {
			want(name, codes.InvalidArgument)
		}
		for i := range 1024 {
			want(fmt.Sprint(i), codes.OK)
		}
		want("one more", codes.ResourceExhausted)
		want("7", codes.OK)
		time.Sleep(6 * time.Second)
		want("one more", codes.OK)
		time.Sleep(6 * time.Second)
		if seen, err := cluster.Status(t.Context(), &api.StatusRequest{}); err != nil || len(seen.GetFrontends()) > 0 {
			t.Errorf("frontends that have stopped: %v, %v", seen.GetFrontends(), err)
		}
	})
}
