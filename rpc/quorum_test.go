package rpc_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/readscope"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

// join starts one more node, and waits until it is a learner.
func (s *served) join() (i int) {
	i = s.AddMachine()
	must(s.t, s.Start(i))
	s.await("the new node is ready", s.Nodes[i].Ready)
	return i
}

// wantKeyQuorum checks whether keys can be stored, read, listed, exported and erased.
func (s *served) wantKeyQuorum(c *client.Client, number byte, want bool) {
	s.t.Helper()
	store := person.StoreOf(c)
	k := holdfast.PersonKey{Event: 1, Hold: holdfast.HoldID{number}, Salt: [8]byte{1}, Wrapped: [64]byte{2}}
	steps := []func(context.Context) error{
		store.CheckQuorum,
		func(ctx context.Context) error { return store.PutPersonKey(ctx, k) },
		func(ctx context.Context) error {
			_, err := store.PersonKey(ctx, k.Hold, k.Salt)
			return err
		},
		func(ctx context.Context) error {
			_, _, err := store.PersonHolds(ctx, k.Event)
			return err
		},
		func(ctx context.Context) error {
			_, err := admin.Of(c).ExportPersonKeys(ctx, true)
			return err
		},
		func(ctx context.Context) error {
			erasure, err := store.ErasePersons(ctx, []holdfast.HoldID{k.Hold})
			return errors.Join(err, erasure.CheckQuorum())
		},
	}
	for i, step := range steps {
		ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second)
		if err := step(ctx); want && err != nil || !want && !errors.Is(err, holdfast.Unavailable) {
			s.t.Errorf("step %d: %v; want a quorum: %v", i, err, want)
		}
		cancel()
	}
}

func TestLearnersDoNotCountForTheKeyQuorum(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		c := s.client()
		learner := s.join()
		s.join()
		s.wantKeyQuorum(c, 1, true)
		s.Processes[0].CloseServer()
		s.Processes[1].CloseServer()
		s.wantKeyQuorum(c, 2, false) // three of five nodes
		must(t, s.Processes[1].Serve())
		s.Kill(learner, learner+1)
		time.Sleep(10 * time.Second)
		s.wantKeyQuorum(c, 3, true) // two of five
	})
}

// The other nodes keep the removed node in their peers, and are restarted.
func TestARemovedNodeDoesNotCountForTheKeyQuorum(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		c := s.client()
		dead := s.Nodes[1].ID()
		s.Kill(1)
		successor := s.join()
		must(t, admin.Of(c).ChangeMember(t.Context(), admin.Promote, s.Nodes[successor].ID()))
		must(t, admin.Of(c).ChangeMember(t.Context(), admin.Remove, dead))
		for _, i := range []int{0, 2} {
			must(t, s.Stop(i))
			must(t, s.Start(i))
			s.await("the restarted node is ready", s.Nodes[i].Ready)
		}
		time.Sleep(5 * time.Second)
		if erasure, err := person.StoreOf(c).ErasePersons(t.Context(), []holdfast.HoldID{{9}}); !erasure.Complete() {
			t.Errorf("an erasure waits for the removed node: %+v, %v", erasure, err)
		}
		s.Kill(successor)
		must(t, s.Stop(0))
		must(t, s.Start(0))
		time.Sleep(10 * time.Second)
		s.wantKeyQuorum(c, 1, true)
		for range s.Nodes { // each node lists the members in turn
			if erasure, _ := person.StoreOf(c).ErasePersons(t.Context(), []holdfast.HoldID{{9}}); erasure.Complete() {
				t.Errorf("an erasure is complete without a voter that is down: %+v", erasure)
			}
		}
	})
}

// setDistance gives the link between the clients and a node this round trip time.
func (s *served) setDistance(i int, roundTrip time.Duration) {
	s.Network.Set(clientHost, testcluster.Name(i), memcluster.Link{Delay: roundTrip / 2})
	s.Network.Set(testcluster.Name(i), clientHost, memcluster.Link{Delay: roundTrip / 2})
}

// watchDistances asks for the routes every second, as a frontend does, until the client knows the distances.
func watchDistances(c *client.Client) {
	for range 20 {
		conn.Of(c).View()
		time.Sleep(time.Second)
	}
}

func TestStaleReadsGoToTheNearestNodes(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		c := s.client()
		expect := func(want ...string) {
			t.Helper()
			watchDistances(c)
			var asked []string
			for range 6 {
				routes, err := admin.Of(c).Routes(t.Context(), client.AllowStale())
				must(t, err)
				asked = append(asked, routes.GetNode()[:2])
			}
			slices.Sort(asked)
			if got := slices.Compact(asked); !slices.Equal(got, want) {
				t.Errorf("stale reads went to %v, want %v", got, want)
			}
		}
		s.setDistance(1, 8*time.Millisecond)
		s.setDistance(2, 80*time.Millisecond)
		expect("n1", "n2")
		s.setDistance(0, 40*time.Millisecond)
		expect("n2")
		s.Network.Cut("n2", "n1")
		s.Network.Cut("n2", "n3")
		expect("n1")
		s.Kill(1)
		expect("n1")
	})
}

// A request must not wait for the answer to an earlier one, or for the tick of a client that believes itself busy.
func TestDistanceAddsOneRoundTripToEachRequest(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		const distance = 40 * time.Millisecond
		event := s.onSale(s.client(), concert(400))
		c, err := client.New([]string{"n1"}, client.WithDialOptions(s.dialer()),
			client.WithBatchDelay(48*time.Millisecond))
		must(t, err)
		defer c.Close()
		for i := range s.Nodes {
			s.setDistance(i, distance)
		}
		watchDistances(c)
		var mu sync.Mutex
		var took []time.Duration
		var buyers sync.WaitGroup
		for i := range 300 {
			time.Sleep(7 * time.Millisecond)
			buyers.Go(func() {
				began := time.Now()
				hold, err := c.Hold(t.Context(), client.HoldRequest{Event: event, Buyer: holdfast.BuyerID{byte(i), byte(i >> 8), 1},
					Selections: wantSeats(holdfast.SeatIndex(i))})
				if err == nil {
					_, err = c.GetHold(t.Context(), event, hold.ID)
				}
				if err != nil {
					t.Error(err)
				}
				mu.Lock()
				defer mu.Unlock()
				took = append(took, time.Since(began))
			})
		}
		buyers.Wait()
		slices.Sort(took)
		if median := took[len(took)/2]; median > 2*distance+distance/4 {
			t.Errorf("a command and a read take %v, want little more than %v", median, 2*distance)
		}
	})
}

func TestANodeSaysWhatItWaitsFor(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		expect := func(i int, want string) {
			t.Helper()
			time.Sleep(5 * time.Second)
			if got := s.Nodes[i].Status().WaitReason; !strings.HasPrefix(got, want) || want == "" && got != "" {
				t.Errorf("n%d waits %q, want %q", i+1, got, want)
			}
		}
		expect(0, "")
		s.Kill(1, 2)
		expect(0, "for a leader of shard 0")
		late := s.AddMachine()
		must(t, s.Start(late))
		expect(late, "for the leader of shard 0 to add it")
		s.Kill(0)
		later := s.AddMachine()
		must(t, s.Start(later))
		expect(later, "for an answer")
	})
}

func TestAShardNeedsRoomOnEveryNode(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		c := admin.Of(s.client())
		restart := func(i int, archiveMiB int64, shardsMax int) {
			must(t, s.Stop(i))
			cfg := s.NodeConfig(i)
			cfg.ArchiveBytes = archiveMiB << 20
			cfg.CheckShards = func(shards int) error {
				if shards > shardsMax {
					return errors.New("too few open files")
				}
				return nil
			}
			must(t, s.StartWith(i, cfg))
			s.await("the cluster is ready", s.Ready)
			time.Sleep(5 * time.Second)
		}
		expect := func(want string) {
			t.Helper()
			err := c.CheckRoomForShard(t.Context())
			if want == "" && err != nil || want != "" && !(errors.Is(err, holdfast.Invalid) && strings.Contains(err.Error(), want)) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
		for i := range s.Nodes { // each disk has 4 GiB, of which 256 MiB are headroom
			restart(i, 1200, 2)
		}
		expect("")
		restart(2, 1300, 2)
		expect("n3 has no room for another shard, so nothing was changed: its archives")
		restart(1, 1200, 1)
		expect("n2 has no room for another shard, so nothing was changed: too few open files")
	})
}

// The reads of a scope take one round trip together, unless they could be out of date.
func TestAReadScopeSharesOnlyWhatIsCurrent(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		c := s.client()
		other := s.client()
		event := s.onSale(c, concert(10))
		hold := func(ctx context.Context, seat byte) {
			_, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: holdfast.BuyerID{seat},
				Selections: wantSeats(holdfast.SeatIndex(seat))})
			must(t, err)
		}
		ctx, end := readscope.Begin(t.Context())
		defer end()
		expect := func(c *client.Client, want int, why string) {
			t.Helper()
			if e, err := c.Event(ctx, event); err != nil || e.Total.Held != want {
				t.Errorf("%d seats are held, %v; want %d, because %s", e.Total.Held, err, want, why)
			}
		}
		readscope.Ahead(ctx, func() { _, _ = c.Event(ctx, event) })
		time.Sleep(time.Second)
		hold(t.Context(), 1)
		expect(c, 0, "the read was made ahead")
		expect(other, 1, "another client may have other rights")
		hold(ctx, 2)
		expect(c, 2, "the scope has sent a command")
		hold(t.Context(), 3)
		expect(c, 2, "the read is shared")
		time.Sleep(2 * time.Second)
		expect(c, 3, "the scope is old")
	})
}
