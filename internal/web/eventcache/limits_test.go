package eventcache

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

func TestASilentLeaderStopsTheQueueAndTheHoldClock(t *testing.T) {
	e := testEvent(t)
	e.clock = 5000
	e.clockAt = noon
	for _, silence := range []time.Duration{staleMax - time.Millisecond, staleMax, staleMax + time.Millisecond} {
		update := holdfast.Changes{Queue: &holdfast.QueueSummary{}}
		update.LogPosition.Stale = silence
		if got := e.waitReason(update); (got == queue.WaitNoLeader) != (silence > staleMax) {
			t.Errorf("after %v, the reason for waiting is %v", silence, got)
		}
		want := e.clock.Add(min(silence, staleMax))
		if got := e.HoldClock(noon.Add(silence)); got != want {
			t.Errorf("after %v, the hold clock is %v, want %v", silence, got, want)
		}
	}
}

func TestLatenciesAreSampledAgainAfterAFullSecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Latencies
		for _, requests := range []uint32{latenciesMax, latenciesMax + 1, 3} {
			took := time.Duration(requests) * time.Millisecond
			for range requests {
				l.Record(time.Now().Add(-took))
			}
			if count, p90, _ := l.take(); count != min(requests, latenciesMax) || p90 != took {
				t.Errorf("%d requests of %v give %d samples with a p90 of %v", requests, took, count, p90)
			}
		}
	})
}

// After a failover to a far node, the holds from before it must stop being the measure.
func TestTheFastestHoldIsForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Latencies
		second := func(want time.Duration, holds ...time.Duration) {
			t.Helper()
			for _, took := range holds {
				l.RecordSuccess(time.Now().Add(-took * time.Millisecond))
			}
			if _, _, fastest := l.take(); fastest != want*time.Millisecond {
				t.Errorf("the fastest hold took %v, want %v", fastest, want*time.Millisecond)
			}
		}
		second(0)
		second(2, 5, 2, 3)
		for range fastestSeconds - 1 {
			second(2, 90, 82)
			second(2) // without a hold, nothing is learned
		}
		second(82, 85)
		second(4, 4)
	})
}
