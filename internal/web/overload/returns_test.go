package overload

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// A handshake takes 15 ms here and the requests 10 ms, so the core serves 40 visitors a second, or sends 66 away.
func TestARushBeyondTheCapacityDoesNotCollapse(t *testing.T) {
	const perSecond, visitors = 58, 3480
	withRush(t, 100, func(t *testing.T, r *rush) {
		var spaced atomic.Int64
		visit := func() {
			for _, lane := range handshakeLanes {
				began := time.Now()
				if !r.backlog.wait(t.Context(), lane, handshakeWaitMax) {
					t.Error("a handshake has waited until the browser shows its error page")
					return
				}
				wait := time.Since(began)
				r.core.run(15 * time.Millisecond)
				if lane == waiterHandshakes || !(Handshake{Wait: wait}).isTooSlow() {
					r.request(t.Context(), Arrival, proxy)
					return
				}
				refusal := r.sendAway()
				if refusal.RetryAfter > returnMin {
					spaced.Add(1)
				}
				time.Sleep(refusal.RetryAfter)
			}
		}
		began := time.Now()
		for range visitors {
			r.visitors.Go(visit)
			time.Sleep(time.Second / perSecond)
		}
		r.visitors.Wait()
		within(t, "served", r.served[Arrival].Load(), visitors, visitors)
		within(t, "sent away", int64(r.Shed(Arrival)), visitors/10, visitors)
		within(t, "returns that wait for an earlier one", spaced.Load(), int64(r.Shed(Arrival))/2, visitors)
		within(t, "seconds until all are served", int64(time.Since(began).Seconds()), visitors/40, 170)
	})
}

func TestReturnsAreSpacedUntilTheScheduleIsFull(t *testing.T) {
	var s returnSchedule
	s.observe(2, time.Second)
	now := time.Now()
	for want := returnMin; want <= returnMax; want += time.Second {
		if got := s.book(now); got != want {
			t.Fatalf("got a return after %v, want %v", got, want)
		}
	}
	within(t, "seconds in a full schedule", int64(s.book(now).Seconds()), 120, 240)
	within(t, "seconds after the rush", int64(s.book(now.Add(returnMax)).Seconds()), 45, 45)
}

func TestABurstIsNoStandingQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b backlog
		for range 3 {
			b.lanes[arrivalHandshakes].PushBack(&queued{since: time.Now()})
		}
		for _, wait := range []time.Duration{0, standingWait - 1, 1} {
			time.Sleep(wait)
			for length := range int64(5) {
				if got, want := b.hasStanding(length), wait == 1 && length <= 3; got != want {
					t.Errorf("after %v more, %d stand: %t, want %t", wait, length, got, want)
				}
			}
		}
	})
}

func TestAStandingQueueCountsAsLoad(t *testing.T) {
	withRush(t, 10_000, func(t *testing.T, r *rush) {
		r.WaitingMax = 20_000
		r.send(t.Context(), Arrival, 20_000, proxy)
		within(t, "load", int64(100*r.Load()), 90, 100)
	})
}
