package rpc_test

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// This test measures, in virtual time, how long client calls take when a shard's leader stops responding. The leader's
// connections stay open, so the client can detect the failure only by timeouts. Electing a new leader takes 300 to 600
// ms; any further delay is due to the client.
func TestCallsAreQuickWhileTheLeaderIsSilent(t *testing.T) {
	const most = 900 * time.Millisecond
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		c := s.client()
		event := s.onSale(c, concert(10))
		calls := map[string]func() error{
			"read": func() error {
				_, err := c.Event(t.Context(), event)
				return err
			},
			"stale read": func() error {
				_, err := c.Event(t.Context(), event, client.AllowStale())
				return err
			},
			"claim": func() error {
				h, err := c.Hold(t.Context(), client.HoldRequest{
					Event:      event,
					Buyer:      [16]byte{1},
					Selections: wantSeats(1),
				})
				if err == nil {
					err = c.Release(t.Context(), client.HoldRef{Event: event, Buyer: [16]byte{1}, Hold: h.ID})
				}
				return err
			},
		}
		for range soak.Pick(2, 8) {
			s.await("all nodes serve", func() bool {
				return s.Nodes[0].Ready() && s.Nodes[1].Ready() && s.Nodes[2].Ready()
			})
			old := s.leader(1)
			stop := make(chan struct{})
			var running sync.WaitGroup
			for name, call := range calls {
				running.Go(func() {
					var took []time.Duration
					for {
						select {
						case <-stop:
							if longest := slices.Max(took); longest > most {
								t.Errorf("a %s took %v, the limit is %v", name, longest, most)
							} else {
								t.Logf("%s: %v", name, longest)
							}
							return
						case <-time.After(7 * time.Millisecond):
						}
						began := time.Now()
						if err := call(); err != nil {
							t.Errorf("%s: %v", name, err)
						}
						took = append(took, time.Since(began))
					}
				})
			}
			time.Sleep(100 * time.Millisecond)
			s.silence(old)
			time.Sleep(5 * time.Second)
			close(stop)
			running.Wait()
			s.Network.HealAll()
			time.Sleep(10 * time.Second)
		}
	})
}

// silence cuts a node off from the others and from clients. Its connections stay open.
func (s *served) silence(member int) {
	names := []string{"n1", "n2", "n3"}
	s.Network.Cut(names[member], clientHost)
	for i, other := range names {
		if i != member {
			s.Network.Cut(names[member], other)
		}
	}
}

// The Raft library backs off for up to 10 s from a follower that was away: see transport's backoff.go.
func TestAFollowerThatReturnsCountsAtOnce(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		c := s.client()
		event := s.onSale(c, concert(10))
		time.Sleep(15 * time.Second)
		for i, away := range []time.Duration{23 * time.Second, 27 * time.Second} {
			first := (s.leader(1) + 1) % 3
			second := (first + 1) % 3
			must(t, s.Stop(first))
			time.Sleep(away)
			must(t, s.Start(first))
			time.Sleep(500 * time.Millisecond)
			s.Kill(second)
			began := time.Now()
			_, err := c.Hold(t.Context(), client.HoldRequest{Event: event, Buyer: holdfast.BuyerID{byte(i + 1)},
				Selections: wantSeats(holdfast.SeatIndex(i))})
			if took := time.Since(began); err != nil || took > time.Second {
				t.Errorf("after an absence of %v, a hold took %v, want at most %v: %v", away, took, time.Second, err)
			}
			must(t, s.Start(second))
			time.Sleep(15 * time.Second)
		}
	})
}
