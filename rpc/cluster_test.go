package rpc_test

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
	"github.com/holdfast-db/holdfast/node"
	"github.com/holdfast-db/holdfast/rpc"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// served is an in-process test cluster that runs in virtual time. Its RPC servers listen on in-memory pipes.
type served struct {
	t       *testing.T
	network *memcluster.Network
	silent  sync.Map // client addresses of the members that are cut off from the network
	nodes   []*node.Node
	servers []*rpc.Server
	pipes   map[string]*bufconn.Listener // keyed by client address
}

// inCluster starts a cluster, waits until it is ready, and runs a test in the virtual time of testing/synctest.
func inCluster(t *testing.T, members, shards int, test func(*testing.T, *served)) {
	synctest.Test(t, func(t *testing.T) {
		network := memcluster.NewNetwork(1)
		s := &served{t: t, network: network, pipes: map[string]*bufconn.Listener{}}
		var peers []string
		for i := range members {
			peers = append(peers, fmt.Sprintf("n%d:7000", i+1))
		}
		for i := range members {
			name := fmt.Sprintf("n%d", i+1)
			n, err := node.New(
				node.Config{
					Name:            name,
					RaftAddress:     peers[i],
					ClientAddress:   name,
					Peers:           peers,
					BootstrapExpect: members,
					Shards:          shards,
					Network:         network.Host(name),
					Disk:            memcluster.NewDisk(uint64(i), 4<<30).Mount(),
					Version:         "test",
				},
			)
			must(t, err)
			must(t, n.Open(t.Context()))
			s.serve(name, n)
		}
		t.Cleanup(s.close)
		s.await("the cluster is ready", func() bool {
			return !slices.ContainsFunc(s.nodes, func(n *node.Node) bool { return !n.Ready() })
		})
		test(t, s)
	})
}

func (s *served) serve(address string, n *node.Node) {
	pipe := bufconn.Listen(1 << 20)
	server, err := rpc.New(rpc.Config{Node: n, Listener: pipe})
	must(s.t, err)
	go func() {
		if err := server.Serve(); err != nil {
			s.t.Error(err)
		}
	}()
	s.pipes[address] = pipe
	s.nodes, s.servers = append(s.nodes, n), append(s.servers, server)
}

func (s *served) close() {
	for i := range s.nodes {
		s.stop(i)
	}
}

// stop stops one member as if its process had exited.
func (s *served) stop(i int) {
	if err := s.servers[i].Close(); err != nil {
		s.t.Error(err)
	}
	if err := s.nodes[i].Close(); err != nil {
		s.t.Error(err)
	}
}

func (s *served) await(what string, condition func() bool) {
	s.t.Helper()
	for deadline := time.Now().Add(30 * time.Second); !condition(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			s.t.Fatalf("timed out waiting until %s", what)
		}
	}
}

func (s *served) dialer() grpc.DialOption {
	return grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
		if _, silent := s.silent.Load(address); silent {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		conn, err := s.pipes[address].DialContext(ctx)
		return &pipeConn{Conn: conn, address: address, silent: &s.silent}, err
	})
}

// pipeConn is a connection that drops all data, but stays open, while its member is marked as silent. It simulates a
// frozen machine or a cut cable.
type pipeConn struct {
	net.Conn
	address string
	silent  *sync.Map
}

func (c *pipeConn) Read(b []byte) (int, error) {
	for {
		n, err := c.Conn.Read(b)
		if _, silent := c.silent.Load(c.address); !silent || err != nil {
			return n, err
		}
	}
}

func (c *pipeConn) Write(b []byte) (int, error) {
	if _, silent := c.silent.Load(c.address); silent {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

// client returns a client that is closed at the end of the test.
func (s *served) client(options ...grpc.DialOption) *client.Client {
	s.t.Helper()
	c, err := client.New([]string{"n1"}, client.WithDialOptions(append(options, s.dialer())...))
	must(s.t, err)
	s.t.Cleanup(func() { _ = c.Close() })
	return c
}

// conn returns a plain connection, for requests that package client does not send.
func (s *served) conn(address string, options ...grpc.DialOption) *grpc.ClientConn {
	s.t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+address, append(options, s.dialer(), insecureOption())...)
	must(s.t, err)
	s.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// onSale creates an event and opens its sale.
func (s *served) onSale(c *client.Client, spec eventspec.Spec) holdfast.EventRef {
	s.t.Helper()
	applied, err := c.ApplyEvent(s.t.Context(), spec)
	must(s.t, err)
	must(s.t, c.OpenSale(s.t.Context(), applied.EventRef))
	return applied.EventRef
}

// concert returns an event with one row of seats.
func concert(seats uint16) eventspec.Spec {
	return eventspec.Spec{
		Name:     "concert",
		Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "seat", PriceMinor: 2500}},
		Sections: []eventspec.Section{
			{Name: "stalls", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "A", First: 1, Seats: seats}}},
		},
		HoldRules: eventspec.HoldRules{SkipCoolDown: true},
	}
}

func wantSeats(seats ...holdfast.SeatIndex) []client.Selection {
	return []client.Selection{client.SeatIndexes(seats)}
}
