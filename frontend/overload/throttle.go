package overload

import (
	"math"
	"runtime/metrics"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
)

// The Gate's count of running requests cannot detect a shortage of CPU, because requests that are still waiting for the
// CPU have not been counted yet. The throttle covers this case: it rate-limits the request classes that are less
// important than Buyer.

const (
	slowHoldLatency = 50 * time.Millisecond // holds count as slow if their p90 latency exceeds this
	// The CPU counts as saturated if 10% of runnable goroutines wait longer than cpuWait to be scheduled.
	schedulerDelayMax = 2 * time.Millisecond
	// rateFloor is the lowest rate to which a class is throttled, in requests per second. Going lower would save little
	// CPU.
	rateFloor        = 200
	rateDown, rateUp = 0.7, 1.2 // multipliers applied to the limit each second
)

type throttle struct {
	limits   [Buyer]atomic.Pointer[rate.Limiter] // nil means no limit
	requests [Buyer]atomic.Int64                 // requests since the last adjustment

	scheduled, delayed uint64 // Go scheduler totals as of the last cpuSaturated call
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
// one goroutine. While holds are slow and the CPU is saturated, it lowers the admitted rate of the Arrival class first,
// then Waiter, then Viewer. The limits are lifted in the opposite order.
func (g *Gate) Observe(hold time.Duration) {
	g.throttle.adjust(g.throttle.cpuSaturated() && hold > slowHoldLatency)
}

func (t *throttle) adjust(overloaded bool) {
	var offered, limit [Buyer]float64
	for c := range Buyer {
		offered[c], limit[c] = float64(t.requests[c].Swap(0)), math.Inf(1)
		if l := t.limits[c].Load(); l != nil {
			limit[c] = float64(l.Limit())
		}
	}
	set := func(c Class, perSecond float64) {
		t.limits[c].Store(rate.NewLimiter(rate.Limit(perSecond), int(perSecond/10)))
	}
	if overloaded {
		for c := range Buyer {
			if served := min(offered[c], limit[c]); served > rateFloor {
				set(c, max(served*rateDown, rateFloor))
				return
			}
		}
		return
	}
	for _, c := range []Class{Viewer, Waiter, Arrival} {
		if limit[c] < offered[c] {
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
		if scheduled += n; h.Buckets[i] >= schedulerDelayMax.Seconds() {
			delayed += n
		}
	}
	short := (delayed-t.delayed)*10 > scheduled-t.scheduled
	t.scheduled, t.delayed = scheduled, delayed
	return short
}
