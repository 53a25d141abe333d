package rpc_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// What a client has learned in one partition is wrong in the next: its tunnels, which nodes are silent, and the
// connections that it is still opening. The first partition's length decides what the client is doing when the next begins.
func TestAPartitionRightAfterAnotherIsRoutedAround(t *testing.T) {
	const leader, follower, other = 0, 1, 2
	for name, cut := range map[string]struct{ first, second []int }{
		"only the hidden leader answers": {[]int{leader}, []int{follower, other}},
		"only a silent follower answers": {[]int{follower}, []int{leader, other}},
		"the carrier of tunnels changes": {[]int{leader, follower}, []int{leader, other}},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 3, 1, func(t *testing.T, s *served) {
				c := s.client()
				event := s.onSale(c, concert(10))
				var hosts [3]string
				hosts[leader], hosts[follower], hosts[other] = s.roles()
				hide := func(roles []int, d time.Duration) {
					for _, role := range roles {
						s.Network.Cut(clientHost, hosts[role])
					}
					time.Sleep(d)
					s.Network.HealAll()
				}
				for lasts := 500 * time.Millisecond; lasts < 4*time.Second; lasts += 230 * time.Millisecond {
					stop := keepSending(t, c, event)
					hide(cut.first, lasts)
					time.Sleep(100 * time.Millisecond)
					hide(cut.second, 4*time.Second)
					time.Sleep(4 * time.Second) // the client gives up its tunnels
					if gap := stop(); gap > 1500*time.Millisecond {
						t.Errorf("with a first partition of %v, no command was answered for %v", lasts, gap)
					}
				}
			})
		})
	}
}

// keepSending sends a command every 50 ms. stop returns the longest time without an answer.
func keepSending(t *testing.T, c *client.Client, event holdfast.EventRef) (stop func() time.Duration) {
	var stopped atomic.Bool
	longest := make(chan time.Duration)
	go func() {
		var gap time.Duration
		for answered := time.Now(); !stopped.Load(); time.Sleep(50 * time.Millisecond) {
			_, err := c.Hold(t.Context(), client.HoldRequest{Event: event, Buyer: holdfast.BuyerID{1}, Selections: wantSeats(1)})
			if kind := holdfast.KindOf(err); kind == holdfast.Unknown || kind == holdfast.Unavailable {
				t.Error(err)
			}
			gap = max(gap, time.Since(answered))
			answered = time.Now()
		}
		longest <- gap
	}()
	return func() time.Duration {
		stopped.Store(true)
		return <-longest
	}
}
