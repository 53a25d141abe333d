package overload

import (
	"context"
	"net/netip"
	"runtime"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// This file delays new visitors while the machine's cores are saturated. Without idle time, every request and every Raft
// message waits for a core behind theirs. A refusal would not help: it costs half as much as a join, and is repeated.

const (
	paceInterval = 250 * time.Millisecond

	// cpuBusyMax is above the goal of admission, so the waiting room calls fewer visitors before any has to wait here.
	cpuBusyMax = 0.97
	// arrivalsPerCoreMin is the lowest pace, in requests per second. It takes about a sixth of the cores, so a machine that stays
	// saturated has another cause.
	arrivalsPerCoreMin = 700
	// At each paceInterval, the pace is multiplied by one of these.
	paceDown = 0.92
	paceUp   = 1.05
	// paceBurst is how many requests are released together, which saves wake-ups.
	paceBurst = 16

	arrivalWaitMax = 8 * time.Second
)

// arrivalQueue releases requests of the class Arrival at a pace, first in, first out.
type arrivalQueue struct {
	pace     atomic.Pointer[arrivalPace] // nil while none has to wait
	released atomic.Int64                // since the last adjustment
	waiting  atomic.Int64
	networks NetworkUsage

	adjustedAt time.Time
}

type arrivalPace struct {
	*rate.Limiter
	// front is held by the first request. Only that one asks the limiter, so a new pace applies to all that wait.
	front chan struct{}
}

// wait reports whether the request was released. It is not if too many wait, or for too long, or if ctx ends.
func (q *arrivalQueue) wait(ctx context.Context, from netip.Addr, waitingMax int64) bool {
	if pace := q.pace.Load(); pace != nil {
		free := waitingMax - q.waiting.Add(1)
		defer q.waiting.Add(-1)
		if free < 0 || !q.networks.Take(from, 1, free, requestsPerNetworkMin) {
			return false
		}
		defer q.networks.Release(from, 1)
		if !pace.awaitTurn(ctx) {
			return false
		}
	}
	q.released.Add(1)
	return true
}

func (p *arrivalPace) awaitTurn(ctx context.Context) bool {
	timeout := time.NewTimer(arrivalWaitMax)
	defer timeout.Stop()
	select {
	case p.front <- struct{}{}:
		defer func() { <-p.front }()
	case <-timeout.C:
		return false
	case <-ctx.Done():
		return false
	}
	for !p.Allow() {
		time.Sleep(paceBurst * time.Second / time.Duration(p.Limit()))
	}
	return true
}

// PaceArrivals adjusts the pace of new visitors' requests. cpuBusy returns the share of time, from 0 to 1, in which the
// machine's cores have worked since its last call; it is called only while many visitors arrive. PaceArrivals runs until
// ctx ends.
func (g *Gate) PaceArrivals(ctx context.Context, cpuBusy func() float64) {
	for range timing.Ticks(ctx, paceInterval) {
		g.arrivals.adjust(cpuBusy)
	}
}

func (q *arrivalQueue) adjust(cpuBusy func() float64) {
	released := rate.Limit(float64(q.released.Swap(0)) / max(time.Since(q.adjustedAt), paceInterval).Seconds())
	q.adjustedAt = time.Now()
	floor := rate.Limit(arrivalsPerCoreMin * runtime.GOMAXPROCS(0))
	pace := q.pace.Load()
	if released < floor/2 && q.waiting.Load() == 0 {
		q.pace.Store(nil)
		return
	}
	switch saturated := cpuBusy() > cpuBusyMax; {
	case saturated && pace == nil:
		q.pace.Store(&arrivalPace{rate.NewLimiter(max(released*paceDown, floor), 2*paceBurst), make(chan struct{}, 1)})
	case saturated:
		pace.SetLimit(max(pace.Limit()*paceDown, floor))
	case pace != nil && pace.Limit() < 2*released:
		pace.SetLimit(pace.Limit() * paceUp)
	}
}

// WaitingArrivals is the number of new visitors' requests that are being delayed.
func (g *Gate) WaitingArrivals() int64 { return g.arrivals.waiting.Load() }
