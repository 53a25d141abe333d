package overload

import (
	"context"
	"net/netip"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// A rush sends new visitors through a gate on a machine of one core, in virtual time.
type rush struct {
	*Gate
	served   atomic.Int64
	visitors sync.WaitGroup
}

// withRush runs a test on a machine that perSecond arrivals saturate.
func withRush(t *testing.T, perSecond float64, test func(t *testing.T, r *rush)) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) {
		r := &rush{Gate: &Gate{Capacity: 1000, WaitingMax: 4000}}
		var before int64
		go r.PaceArrivals(t.Context(), func() float64 {
			count := r.served.Load() - before
			before += count
			return min(float64(count)/paceInterval.Seconds()/perSecond, 1)
		})
		test(t, r)
		r.visitors.Wait()
		within(t, "waiting at the end", r.WaitingArrivals(), 0, 0)
		within(t, "networks that wait at the end", int64(len(r.arrivals.networks.used)), 0, 0)
	})
}

// arrive sends visitors for a second, and returns how many were served in it.
func (r *rush) arrive(ctx context.Context, count int, from netip.Addr) int64 {
	before := r.served.Load()
	for range count {
		r.visitors.Go(func() {
			if r.Enter(ctx, Arrival, from) == nil {
				r.served.Add(1)
				r.Leave(Arrival, from)
			}
		})
		time.Sleep(time.Second / time.Duration(count))
	}
	return r.served.Load() - before
}

func within(t *testing.T, what string, got, least, most int64) {
	t.Helper()
	if got < least || got > most {
		t.Errorf("%s: got %d, want %d to %d", what, got, least, most)
	}
}

// delayOf returns for how many milliseconds a request waits.
func (r *rush) delayOf(t *testing.T, c Class, from netip.Addr) int64 {
	began := time.Now()
	if err := r.Enter(t.Context(), c, from); err != nil {
		t.Fatalf("%s is refused: %v", c, err)
	}
	r.Leave(c, from)
	return time.Since(began).Milliseconds()
}

var proxy netip.Addr // has no limit of its own

func TestARushDelaysArrivalsAndNoOthers(t *testing.T) {
	withRush(t, 1500, func(t *testing.T, r *rush) {
		within(t, "served below the capacity", r.arrive(t.Context(), 1000, proxy), 1000, 1000)
		for range 5 {
			r.arrive(t.Context(), 2000, proxy)
		}
		within(t, "served in a second of the rush", r.arrive(t.Context(), 2000, proxy), 1350, 1500)
		for c := Waiter; c < classCount; c++ {
			within(t, "delay of a "+c.String(), r.delayOf(t, c, proxy), 0, 0)
		}
		within(t, "delay of the last arrival", r.delayOf(t, Arrival, proxy), 1500, 3000)
		synctest.Wait()
		within(t, "served before the last", r.served.Load(), 13_000, 13_000)
		time.Sleep(time.Second)
		for range 100 {
			within(t, "delay after the rush", r.delayOf(t, Arrival, proxy), 0, 0)
		}
	})
}

func TestDelayedArrivalsHaveAFloorAndALimit(t *testing.T) {
	withRush(t, 1, func(t *testing.T, r *rush) {
		ctx, disconnect := context.WithCancel(t.Context())
		for range 6 {
			r.arrive(ctx, 2000, proxy)
		}
		within(t, "served on a machine that is always saturated", r.arrive(ctx, 2000, proxy), 670, 730)
		within(t, "waiting", r.WaitingArrivals(), 3950, 4001)
		within(t, "refused", int64(r.Shed(Arrival)), 1300, 14_000)
		disconnect()
		synctest.Wait()
		within(t, "waiting after all have gone", r.WaitingArrivals(), 0, 1)
	})
}

func TestOneNetworkCannotFillTheQueueOfArrivals(t *testing.T) {
	withRush(t, 1, func(t *testing.T, r *rush) {
		flood := netip.MustParseAddr("192.0.2.1")
		for range 6 {
			r.arrive(t.Context(), 2000, flood)
		}
		within(t, "delay of another network", r.delayOf(t, Arrival, netip.MustParseAddr("192.0.2.2")), 900, 1300)
		ctx, disconnect := context.WithCancel(t.Context())
		r.arrive(ctx, 2000, flood)
		disconnect()
	})
}

func TestADemotedRequestWaitsWithoutTakingCapacity(t *testing.T) {
	withRush(t, 1, func(t *testing.T, r *rush) {
		r.arrive(t.Context(), 2000, proxy)
		r.visitors.Go(func() {
			r.Enter(t.Context(), Waiter, proxy)
			r.Demote(t.Context(), proxy)
		})
		synctest.Wait()
		within(t, "in flight while it waits", r.InFlight(), 0, 0)
		r.visitors.Wait()
		within(t, "in flight afterwards", r.InFlight(), 1, 1)
	})
}
