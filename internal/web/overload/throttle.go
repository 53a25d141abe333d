package overload

import (
	"math"
	"runtime/metrics"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
)

const (
	// Holds count as slow if their p90 latency exceeds this. It is well above the goal of admission, so that the waiting
	// room slows down before any visitor is refused.
	slowHoldLatency = 250 * time.Millisecond
	// The CPU counts as saturated if more than 10% of runnable goroutines wait for it longer than schedulerDelayMax.
	schedulerDelayMax = 2 * time.Millisecond
	// rateFloor is the lowest rate to which a priority class of requests is throttled, in requests per second. A lower
	// rate would save little CPU.
	rateFloor = 200
	// Each second, a limit is multiplied by one of these.
	rateDown = 0.7
	rateUp   = 1.2
)

// A throttle rate-limits low-priority requests (every Class below Buyer) while the CPU is saturated. Limiting the
// requests in flight is not enough, because requests that still wait for the CPU have not been counted yet. The arrays
// are indexed by Class.
type throttle struct {
	limits   [Buyer]atomic.Pointer[rate.Limiter] // nil means no limit
	requests [Buyer]atomic.Int64                 // since the last adjustment, including refused ones

	scheduled, delayed uint64 // how often a goroutine was scheduled, and how often late, as of the last check
}

func (t *throttle) allow(c Class, now time.Time) bool {
	if c >= Buyer {
		return true
	}
	t.requests[c].Add(1)
	l := t.limits[c].Load()
	return l == nil || l.AllowN(now, 1)
}

// Observe adjusts the throttle, given the p90 latency of hold requests in the last second. Call it once a second, from
// one goroutine. While holds are slow and the CPU is saturated, it throttles new visitors first, then those in the
// queue, then those who browse the seat map. These limits are lifted in the opposite order.
func (g *Gate) Observe(holdLatency time.Duration) {
	g.throttle.adjust(g.throttle.cpuSaturated() && holdLatency > slowHoldLatency)
}

func (t *throttle) adjust(overloaded bool) {
	var requests, limit [Buyer]float64
	for c := range Buyer {
		requests[c] = float64(t.requests[c].Swap(0))
		limit[c] = math.Inf(1)
		if l := t.limits[c].Load(); l != nil {
			limit[c] = float64(l.Limit())
		}
	}
	set := func(c Class, perSecond float64) {
		t.limits[c].Store(rate.NewLimiter(rate.Limit(perSecond), int(perSecond/10)))
	}
	if overloaded {
		for c := range Buyer {
			if served := min(requests[c], limit[c]); served > rateFloor {
				set(c, max(served*rateDown, rateFloor))
				return
			}
		}
		return
	}
	for _, c := range []Class{Viewer, Waiter, Arrival} {
		if limit[c] < requests[c] {
			set(c, limit[c]*rateUp)
			return
		}
		t.limits[c].Store(nil)
	}
}

// cpuSaturated reports whether the CPU is saturated, based on Go scheduler latency since the last call.
func (t *throttle) cpuSaturated() bool {
	sample := []metrics.Sample{{Name: "/sched/latencies:seconds"}}
	metrics.Read(sample)
	var scheduled, delayed uint64
	h := sample[0].Value.Float64Histogram()
	for i, n := range h.Counts {
		scheduled += n
		if h.Buckets[i] >= schedulerDelayMax.Seconds() {
			delayed += n
		}
	}
	saturated := (delayed-t.delayed)*10 > scheduled-t.scheduled
	t.scheduled = scheduled
	t.delayed = delayed
	return saturated
}
