package eventcache

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/timing"
)

// Latencies collects how long one kind of request took. The zero value is ready to use and safe for concurrent use.
type Latencies struct {
	mu      sync.Mutex
	samples []time.Duration
	fastest time.Duration
}

// latenciesMax is the maximum number of samples kept per second.
const latenciesMax = 4096

// Record records the latency of a request that has just finished, given its start time.
func (l *Latencies) Record(began time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.samples) < latenciesMax {
		l.samples = append(l.samples, time.Since(began))
	}
}

// RecordSuccess records the latency of a successful request if it is the lowest so far.
func (l *Latencies) RecordSuccess(began time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if took := time.Since(began); l.fastest == 0 || took < l.fastest {
		l.fastest = took
	}
}

// take returns the number of requests since the last call, their 90th percentile latency, and the lowest latency of any
// successful request so far. It clears the samples.
func (l *Latencies) take() (count uint32, p90, fastest time.Duration) {
	l.mu.Lock()
	took, fastest := l.samples, l.fastest
	l.samples = nil
	l.mu.Unlock()
	if len(took) == 0 {
		return 0, 0, fastest
	}
	slices.Sort(took)
	return uint32(len(took)), took[(len(took)-1)*9/10], fastest
}

// ReportLatencies sends this frontend's request latencies to the shard leaders once a second, until the server closes.
// The leaders use them to pace admission from the waiting room.
//
// ordersPerSecond is the payment provider's rate limit (0 if unknown). It is divided among the events that have waiting
// visitors. slowest is called each second with the p90 hold latency of the slowest event.
func (c *Cache) ReportLatencies(frontend string, ordersPerSecond float64, slowest func(time.Duration)) {
	for range timing.Ticks(c.ctx, time.Second) {
		reports, waiting, hold := c.takeLatencies()
		slowest(hold)
		for _, r := range reports {
			r.Frontend, r.OrdersPerMinute = frontend, uint32(math.Ceil(ordersPerSecond*60/float64(max(waiting, 1))))
			c.wg.Go(func() {
				ctx, cancel := context.WithTimeout(c.ctx, time.Second)
				defer cancel()
				// Errors are ignored because the next report follows in a second.
				_ = c.cfg.Client.ReportLatency(ctx, r)
			})
		}
	}
}

// takeLatencies collects and resets the latencies of all cached events. It also returns how many events have visitors
// queuing for available seats, and the highest p90 hold latency. On the way it updates c.waiting.
func (c *Cache) takeLatencies() (reports []client.LatencyReport, waiting int, slowest time.Duration) {
	var visitors int64
	defer func() { c.waitingVisitors.Store(visitors) }()
	for _, e := range c.Cached() {
		r, v := client.LatencyReport{Event: e.Ref}, e.Summary(c.cfg.Now())
		visitors += v.waitingVisitors()
		r.Holds, r.Hold, r.FastestHold = e.HoldLatencies.take()
		r.Checkouts, r.Checkout, _ = e.CheckoutLatencies.take()
		slowest = max(slowest, r.Hold)
		if v.Queue == nil || v.Queue.State != holdfast.QueueDrawn || v.Sale != holdfast.SaleOpen {
			continue
		}
		waits := v.Queue.Joined > uint32(v.Queue.CalledUpTo) && !v.Queue.Paused && !v.SoldOut()
		if waits {
			waiting++
		}
		if waits || r.Holds+r.Checkouts > 0 {
			reports = append(reports, r)
		}
	}
	return reports, waiting, slowest
}
