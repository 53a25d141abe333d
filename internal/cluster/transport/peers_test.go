package transport_test

import (
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/internal/cluster/transport"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
)

// wrongClock is a clock whose wall time is off.
type wrongClock struct {
	transport.Clock
	off atomic.Int64 // offset from the true time, in nanoseconds
}

func (c *wrongClock) Now() time.Time { return c.Clock.Now().Add(time.Duration(c.off.Load())) }

// pollingNode is a minimal test node that exchanges PeerInfo with others but runs no Raft groups.
type pollingNode struct {
	hello atomic.Pointer[transport.PeerInfo]
	clock *wrongClock
	mux   *transport.Mux
	peers *transport.Peers
}

func meet(t *testing.T, network *memcluster.Network, names ...string) []*pollingNode {
	var all []*pollingNode
	var addresses []string
	for _, name := range names {
		addresses = append(addresses, name+":7000")
	}
	for i, name := range names {
		a := &pollingNode{clock: &wrongClock{Clock: testClock{}}}
		a.hello.Store(&transport.PeerInfo{
			ID:              name + "-1",
			Name:            name,
			Address:         addresses[i],
			ConfiguredPeers: addresses,
			BootstrapExpect: len(names),
			Shards:          1,
		})
		self := func() transport.PeerInfo {
			h := *a.hello.Load()
			h.WallMicros = a.clock.Now().UnixMicro()
			return h
		}
		var err error
		a.mux, err = transport.Listen(transport.Config{
			Network:          network.Host(name),
			Address:          addresses[i],
			ID:               name + "-1",
			Timing:           timing,
			Log:              slog.New(slog.DiscardHandler),
			OwnInfo:          self,
			CheckMayCampaign: func() error { return nil },
			AddressOf:        func(raft.ServerID) string { return "" },
		})
		must(t, err)
		a.peers = transport.NewPeers(self, addresses, a.mux, a.clock, timing, slog.New(slog.DiscardHandler))
		t.Cleanup(func() { closeAll(t, a.peers, a.mux) })
		all = append(all, a)
	}
	return all
}

func TestPeersKnowEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memcluster.NewNetwork(1)
		all := meet(t, network, "n1", "n2", "n3")
		time.Sleep(2 * time.Second)
		got := all[1].peers.All()
		var names []string
		for _, p := range got {
			names = append(names, fmt.Sprint(p.Name, " ", p.HasAnswered, " ", p.SinceAnswer < 2*time.Second))
		}
		if want := []string{"n2 true true", "n1 true true", "n3 true true"}; !slices.Equal(names, want) {
			t.Errorf("n2 knows %q, want %q", names, want)
		}
		if at := all[0].peers.AddressOf("n3-1"); at != "n3:7000" {
			t.Errorf("n3-1 is at %q, want %q", at, "n3:7000")
		}
		if at := all[0].peers.AddressOf("n3-2"); at != "" {
			t.Errorf("an unknown ID is at %q", at)
		}
		network.Cut("n1", "n3")
		time.Sleep(30 * time.Second)
		for _, p := range all[0].peers.All() {
			if p.Name == "n3" && p.SinceAnswer < 28*time.Second {
				t.Errorf("n1 heard from n3 %v ago", p.SinceAnswer)
			}
		}
		network.HealAll()
		time.Sleep(5 * time.Second)
	})
}

func TestSkewIsMeasuredAgainstTheMedian(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memcluster.NewNetwork(1)
		all := meet(t, network, "n1", "n2", "n3")
		for _, a := range []string{"n1", "n2", "n3"} {
			for _, b := range []string{"n1", "n2", "n3"} {
				network.Set(a, b, memcluster.Link{Delay: 20 * time.Millisecond, Jitter: 10 * time.Millisecond})
			}
		}
		expect := func(want ...time.Duration) {
			t.Helper()
			time.Sleep(3 * time.Second)
			for i, a := range all {
				if got := a.peers.ClockSkew(); (got - want[i]).Abs() > 50*time.Millisecond {
					t.Errorf("the skew of n%d is %v, want %v", i+1, got, want[i])
				}
				if skewErr := a.peers.ClockSkewError(); (skewErr != nil) != (want[i].Abs() > 500*time.Millisecond) {
					t.Errorf("with a skew of %v n%d says: %v", want[i], i+1, skewErr)
				}
			}
		}
		expect(0, 0, 0)
		all[2].clock.off.Store(int64(time.Hour))
		expect(0, 0, time.Hour)
		all[1].clock.off.Store(int64(-300 * time.Millisecond))
		expect(0, -300*time.Millisecond, time.Hour)
		// Cut a link so that n1 hears from only one peer. With just two clocks to compare, n1 cannot tell which is
		// wrong, and must report no skew.
		network.Cut("n3", "n1")
		time.Sleep(10 * time.Second)
		if skew := all[0].peers.ClockSkew(); skew != 0 {
			t.Errorf("with one peer the skew is %v, want %v", skew, 0)
		}
		network.HealAll()
	})
}

func TestPeerWithAnotherAddressIsIgnored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := meet(t, memcluster.NewNetwork(1), "n1", "n2")
		liar := *all[1].hello.Load()
		liar.Address = "elsewhere:7000"
		all[1].hello.Store(&liar)
		// Wait until any answer that the peer gave before it changed its address is out of date.
		time.Sleep(10 * time.Second)
		for _, p := range all[0].peers.All()[1:] {
			if p.HasAnswered && p.SinceAnswer < 5*time.Second {
				t.Errorf("the peer is known as %+v", p)
			}
		}
	})
}

func TestPeersAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := meet(t, memcluster.NewNetwork(1), "n1")[0]
		var addresses []string
		for i := range transport.PeersMax + 1 {
			addresses = append(addresses, fmt.Sprintf("other%d:7000", i))
		}
		self := func() transport.PeerInfo { return *n.hello.Load() }
		peers := transport.NewPeers(self, addresses, n.mux, n.clock, timing, slog.New(slog.DiscardHandler))
		defer closeAll(t, peers)
		if others := len(peers.All()) - 1; others != transport.PeersMax {
			t.Errorf("%d peers are known, want %d", others, transport.PeersMax)
		}
	})
}

func TestConnectionsOfAllPeersAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memcluster.NewNetwork(1)
		meet(t, network, "n1")[0].mux.LeaveRoomFor(1)
		caller := meet(t, network, "n2")[0]
		for i, want := range []bool{true, false} {
			asker := caller.mux.PeerInfoClient("n1:7000")
			defer asker.Close()
			if _, _, _, err := asker.Fetch(caller.clock); (err == nil) != want {
				t.Errorf("connection %d with room for one: %v", i+1, err)
			}
		}
	})
}
