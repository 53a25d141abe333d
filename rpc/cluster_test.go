package rpc_test

import (
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/node"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// served is an in-process test cluster that runs in virtual time. The client address of a node is its name.
type served struct {
	*testcluster.Launcher
	t *testing.T
}

// clientHost is where the clients are on the simulated network.
const clientHost = "client"

// dialTimeout is how long a connection attempt over a cut link lasts.
const dialTimeout = 20 * time.Second

// inCluster starts a cluster, waits until it is ready, and runs a test in the virtual time of testing/synctest.
func inCluster(t *testing.T, members, shards int, test func(*testing.T, *served)) {
	synctest.Test(t, func(t *testing.T) {
		s := &served{t: t, Launcher: testcluster.NewLauncher(testcluster.LauncherConfig{
			Members:   members,
			Node:      node.Config{Shards: shards, Version: "test"},
			Configure: func(_ int, cfg *node.Config) { cfg.ClientAddress = cfg.Name },
		})}
		t.Cleanup(func() {
			if err := s.StopAll(); err != nil {
				t.Error(err)
			}
		})
		must(t, s.StartAll())
		s.await("the cluster is ready", s.Ready)
		test(t, s)
	})
}

// stop stops one node as if its process had exited. Unlike Launcher.Stop, it may run beside the test.
func (s *served) stop(i int) {
	if err := s.Processes[i].Close(); err != nil {
		s.t.Error(err)
	}
}

func (s *served) dialer() grpc.DialOption { return s.DialOption(clientHost, dialTimeout) }

func (s *served) await(what string, condition func() bool) {
	s.t.Helper()
	for deadline := time.Now().Add(30 * time.Second); !condition(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			s.t.Fatalf("timed out waiting until %s", what)
		}
	}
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
	applied, err := eventplan.Put(s.t.Context(), c, spec)
	must(s.t, err)
	must(s.t, conn.Of(c).Send(s.t.Context(), applied.EventRef, &command.SetSale{State: holdfast.SaleOpen}))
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
