package sim

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"

	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

// These tests check when holds expire. The hold clock runs only while the shard has a leader, so no fault can make a
// hold expire early. A hold may expire late by at most the sum of: the time without a leader, 500 ms per leader change,
// and 250 ms (the interval at which an idle leader advances the clock).

// slack is the tolerance of timing checks, which covers the latency of commands and reads.
const slack = 30 * time.Millisecond

// scenario is a cluster with a sale and one client.
type scenario struct {
	*simulation
	t      *testing.T
	client *rawClient

	mu         sync.Mutex
	leaders    int           // number of leader changes
	leaderless time.Duration // total time without a leader
}

func runScenario(t *testing.T, ttl time.Duration, sluggish [Members]bool, scene func(s *scenario)) {
	t.Helper()
	testcluster.InBubble(t, func(t *testing.T) {
		p := Plan{Seed: 1, Rules: Rules{HoldTTL: ttl, PayWindow: ttl}, Load: Load{Seats: 100}, Sluggish: sluggish}
		sim := &simulation{
			cluster:  NewCluster(p, Sabotage{}, logger()),
			plan:     p,
			recorder: &history.Recorder{},
			began:    time.Now(),
		}
		defer sim.cluster.Close()
		must(t, sim.openSale())
		s := &scenario{simulation: sim, t: t, client: sim.newClient(1)}
		// Wait until the shard's preferred leader has taken over, so that no leadership transfer disturbs the test.
		s.mustAwait("the preferred node leads", func() bool { return sim.cluster.leader() == preferred })
		stop := s.watch()
		defer stop()
		scene(s)
	})
}

const preferred = 1

func (s *scenario) mustAwait(what string, condition func() bool) {
	s.t.Helper()
	if err := s.await(what, condition); err != nil {
		s.t.Fatal(err)
	}
}

// watch counts leader changes and adds up the time without a leader, until the returned function is called.
func (s *scenario) watch() (stop func()) {
	every := min(max(s.plan.Rules.HoldTTL/2000, 5*time.Millisecond), 100*time.Millisecond)
	last := s.cluster.leader()
	return repeat(every, func() {
		now := s.cluster.leader()
		if now >= 0 && s.cluster.isPaused(now) {
			now = -1
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		switch {
		case now < 0:
			s.leaderless += every
		case now != last:
			s.leaders = s.leaders + 1
			last = now
		}
	})
}

// hold places a hold on the given seat, and fails the test if it is refused.
func (s *scenario) hold(seat holdfast.SeatIndex) *pendingCommand {
	s.t.Helper()
	// Read first, so that the client learns the current hold clock, which it needs for command ids.
	s.client.read([]holdfast.SeatIndex{seat})
	h := s.client.hold([]holdfast.SeatIndex{seat})
	s.client.do(h)
	if h.Outcome != holdfast.OK || h.Repeated {
		s.t.Fatalf("hold: outcome %v, repeated %t, want OK and not repeated", h.Outcome, h.Repeated)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.leaders = 0
	s.leaderless = 0
	return h
}

// awaitAvailable polls until the hold's seat is available. It returns two times that bracket the expiry: the start of the last
// poll that found the seat held, and the end of the first poll that found it available.
func (s *scenario) awaitAvailable(h *pendingCommand) (held, released time.Duration) {
	// Polling is costly. A hold that ends before the first poll is still found to be early.
	time.Sleep(h.Call + s.plan.Rules.HoldTTL - 100*time.Millisecond - s.now())
	for {
		called := s.now()
		states, _, err := s.cluster.seats(s.client.leader, s.event, false)
		switch {
		case err != nil:
			s.client.leader = (s.client.leader + 1) % Members
		case holdfast.SeatState(states[h.Seats[0]]) == holdfast.Held:
			held = called
		default:
			return held, s.now()
		}
		time.Sleep(2 * time.Millisecond)
	}
}

// checkEndsOnTime checks that the hold expires neither early nor late.
func (s *scenario) checkEndsOnTime(h *pendingCommand) {
	s.t.Helper()
	held, released := s.awaitAvailable(h)
	s.mu.Lock()
	defer s.mu.Unlock()
	const (
		tick      = 250 * time.Millisecond
		perLeader = 500 * time.Millisecond
	)
	ttl := s.plan.Rules.HoldTTL
	if early := ttl - (released - h.Call); early > 0 {
		s.t.Errorf("the hold expired %v early", early)
	}
	late := held - h.Return - ttl
	if most := s.leaderless + time.Duration(s.leaders)*perLeader + tick + slack; late > most {
		s.t.Errorf("the hold expired %v late; with %d leader changes and %v without a leader the limit is %v",
			late, s.leaders, s.leaderless, most)
	}
	s.t.Logf("a hold of %v expired %v late: %d leader changes, %v without a leader", ttl, late, s.leaders, s.leaderless)
}

func (s *scenario) awaitLeader() int {
	s.mustAwait("there is a leader", func() bool { return s.cluster.leader() >= 0 })
	return s.cluster.leader()
}

func TestHoldExpires(t *testing.T) {
	runScenario(t, 10*time.Second, [Members]bool{}, func(s *scenario) { s.checkEndsOnTime(s.hold(1)) })
}

func TestHoldExpiresAcrossLeaders(t *testing.T) {
	for _, kind := range []Kind{Crash, Restart, Isolate, Pause} {
		t.Run(string(kind), func(t *testing.T) {
			soakUnless(t, kind == Crash)
			runScenario(t, 20*time.Second, [Members]bool{}, func(s *scenario) {
				h := s.hold(1)
				for range 6 {
					time.Sleep(1500 * time.Millisecond)
					end := s.cluster.startFault(Fault{Kind: kind, Node: s.awaitLeader()})
					time.Sleep(1200 * time.Millisecond)
					end()
				}
				s.checkEndsOnTime(h)
				if s.leaders == 0 {
					t.Error("no leader change: this tests nothing")
				}
			})
		})
	}
}

// A leader whose process resumes after a pause must not add the length of the pause to the hold clock. The new leader
// elected meanwhile has already counted that time.
func TestHoldExpiresAfterPausedLeader(t *testing.T) {
	runScenario(t, 40*time.Second, [Members]bool{preferred: true}, func(s *scenario) {
		h := s.hold(1)
		for range 2 {
			s.mustAwait("it leads", func() bool { return s.cluster.leader() == preferred })
			end := s.cluster.pause(preferred)
			time.Sleep(4 * time.Second)
			if leader := s.cluster.leader(); leader == preferred || leader < 0 {
				t.Fatalf("no other leader: %d", leader)
			}
			end()
		}
		s.checkEndsOnTime(h)
	})
}

// When all nodes are paused for 4 s, a hold expires almost 4 s later. The hold clock counts only a small part of the
// pause: up to 500 ms in the first log entry afterwards, plus the time in entries that were already in flight.
func TestHoldClockStopsWhileAllNodesAreStopped(t *testing.T) {
	const (
		stopped  = 4 * time.Second
		lostMost = 500*time.Millisecond + 2*250*time.Millisecond
	)
	runScenario(t, 10*time.Second, [Members]bool{true, true, true}, func(s *scenario) {
		h := s.hold(1)
		time.Sleep(3 * time.Second)
		var ends []func()
		for i := range Members {
			ends = append(ends, s.cluster.pause(i))
		}
		// In this scenario a leader steps down only after 5 s without contact, and heartbeats are 1 s apart. A pause of
		// just under 4 s therefore causes no election.
		time.Sleep(stopped - 100*time.Millisecond)
		for _, end := range ends {
			end()
		}
		_, released := s.awaitAvailable(h)
		if s.leaders != 0 || s.cluster.leader() != preferred {
			t.Fatalf("%d leader changes; the nodes should not notice the stop", s.leaders)
		}
		if got := released - h.Call; got < s.plan.Rules.HoldTTL+stopped-lostMost-100*time.Millisecond {
			t.Errorf("a hold of %v expired after %v, with all nodes stopped for %v, want at least %v",
				s.plan.Rules.HoldTTL, got, stopped, s.plan.Rules.HoldTTL+stopped-lostMost-100*time.Millisecond)
		} else {
			t.Logf("a hold of %v expired after %v, with all nodes stopped for %v", s.plan.Rules.HoldTTL, got, stopped)
		}
	})
}

func TestHoldExpiresDespiteWallClockJumps(t *testing.T) {
	for _, by := range []time.Duration{2 * time.Hour, -2 * time.Hour, time.Second, -time.Second} {
		for _, who := range []string{"leader", "follower", "all"} {
			t.Run(fmt.Sprintf("%s/%v", who, by), func(t *testing.T) {
				soakUnless(t, who == "leader" && by == 2*time.Hour)
				runScenario(t, 25*time.Second, [Members]bool{}, func(s *scenario) {
					h := s.hold(1)
					time.Sleep(5 * time.Second)
					members := map[string][]int{"leader": {s.awaitLeader()}, "follower": {(s.awaitLeader() + 1) % Members}, "all": {0, 1, 2}}[who]
					back := s.cluster.jumpClocks(by, members...)
					time.Sleep(12 * time.Second) // long enough for a leader with a wrong clock to transfer leadership
					back()
					s.checkEndsOnTime(h)
				})
			})
		}
	}
}

// A hold must expire on time even if the shard receives no other commands for a long time: half an hour in a long
// run.
func TestHoldExpiresAfterIdleTime(t *testing.T) {
	unit := soak.Pick(time.Second, time.Minute)
	runScenario(t, 20*unit, [Members]bool{}, func(s *scenario) {
		time.Sleep(10 * unit)
		h := s.hold(1)
		time.Sleep(19 * unit)
		s.checkEndsOnTime(h)
	})
}

// The hold clock must stand still while no quorum of the nodes can communicate, even if a node still acts as leader.
func TestHoldClockStopsWithoutQuorum(t *testing.T) {
	runScenario(t, 10*time.Second, [Members]bool{}, func(s *scenario) {
		h := s.hold(1)
		time.Sleep(2 * time.Second)
		heal := s.cluster.impair(cutLink, func(int, int) bool { return true })
		time.Sleep(time.Minute)
		heal()
		_, released := s.awaitAvailable(h)
		if got := released - h.Call; got < s.plan.Rules.HoldTTL+time.Minute-time.Second {
			t.Errorf("a hold of %v expired after %v, a minute of them without a quorum, want at least %v",
				s.plan.Rules.HoldTTL, got, s.plan.Rules.HoldTTL+time.Minute-time.Second)
		}
	})
}
