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

// A core runs work in virtual time, first in, first out, as Go's scheduler does. It is its own Probe.
type core struct{ busy chan struct{} }

func (c core) run(work time.Duration) {
	c.busy <- struct{}{}
	time.Sleep(work)
	<-c.busy
}

func (c core) Yield() {
	time.Sleep(10 * time.Microsecond) // lets the released work begin
	c.run(0)
}

func (core) Close() {}

// A rush sends visitors through a gate on a machine of one core.
type rush struct {
	*Gate
	core     core
	cost     time.Duration // of a request
	served   [classCount]atomic.Int64
	visitors sync.WaitGroup
}

// withRush runs a test on a core that perSecond requests saturate.
func withRush(t *testing.T, perSecond int, test func(t *testing.T, r *rush)) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) {
		r := &rush{
			Gate: &Gate{Capacity: 1000, WaitingMax: 4000},
			core: core{make(chan struct{}, 1)},
			cost: time.Second / time.Duration(perSecond),
		}
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { r.Run(ctx, func() (Probe, error) { return r.core, nil }) })
		synctest.Wait()
		test(t, r)
		r.visitors.Wait()
		stop()
		running.Wait()
		within(t, "waiting at the end", r.WaitingRequests(), 0, 0)
		within(t, "networks that wait at the end", int64(len(r.requests[Arrival].networks.used)), 0, 0)
	})
}

func (r *rush) request(ctx context.Context, c Class, from netip.Addr) bool {
	if r.Enter(ctx, c, from) != nil {
		return false
	}
	defer r.Leave(c, from)
	r.core.run(r.cost)
	r.served[c].Add(1)
	return true
}

// send sends requests for a second, and returns how many of their class were served in it.
func (r *rush) send(ctx context.Context, c Class, count int, from netip.Addr) int64 {
	before := r.served[c].Load()
	for range count {
		r.visitors.Go(func() { r.request(ctx, c, from) })
		time.Sleep(time.Second / time.Duration(count))
	}
	return r.served[c].Load() - before
}

// latencyOf returns the milliseconds until a request is answered.
func (r *rush) latencyOf(t *testing.T, c Class, from netip.Addr) int64 {
	t.Helper()
	began := time.Now()
	if !r.request(t.Context(), c, from) {
		t.Fatalf("a request of the class %s is refused", c)
	}
	return time.Since(began).Milliseconds()
}

func within(t *testing.T, what string, got, least, most int64) {
	t.Helper()
	if got < least || got > most {
		t.Errorf("%s: got %d, want %d to %d", what, got, least, most)
	}
}

var proxy netip.Addr // has no limit of its own

// The gate knows nothing about the machine. A slow core stands for a container's CPU limit, or for a busy neighbour.
func TestARushDelaysArrivalsOnAnyCore(t *testing.T) {
	for _, perSecond := range []int{200, 700, 1500} {
		withRush(t, perSecond, func(t *testing.T, r *rush) {
			capacity := int64(perSecond)
			round := requestQuota * 1000 / capacity
			within(t, "served below the capacity", r.send(t.Context(), Arrival, perSecond/2, proxy), capacity/2-1, capacity/2)
			for range 3 {
				r.send(t.Context(), Arrival, perSecond*5/4, proxy)
			}
			within(t, "served in a second of the rush", r.send(t.Context(), Arrival, perSecond*5/4, proxy), capacity*98/100, capacity+1)
			for c := Buyer; c < classCount; c++ {
				within(t, "latency of a "+c.String(), r.latencyOf(t, c, proxy), 0, round+5)
			}
			r.send(t.Context(), Arrival, perSecond*2, proxy)
			within(t, "latency of a waiter", r.latencyOf(t, Waiter, proxy), 0, 2*round+5)
			within(t, "latency of the last arrival", r.latencyOf(t, Arrival, proxy), 400, 2500)
			within(t, "refused", int64(r.Shed(Arrival)), 0, 0)
			r.visitors.Wait()
			within(t, "latency after the rush", r.latencyOf(t, Arrival, proxy), 0, 5)
		})
	}
}

func TestArrivalsGetWhatBuyersLeave(t *testing.T) {
	withRush(t, 1000, func(t *testing.T, r *rush) {
		for range 3 {
			var buyers sync.WaitGroup
			buyers.Go(func() { within(t, "buyers served", r.send(t.Context(), Buyer, 700, proxy), 550, 850) })
			within(t, "arrivals served", r.send(t.Context(), Arrival, 1000, proxy), 150, 450)
			buyers.Wait()
		}
	})
}

func TestQueuedRequestsHaveALimitOfNumberAndTime(t *testing.T) {
	withRush(t, 100, func(t *testing.T, r *rush) {
		ctx, disconnect := context.WithCancel(t.Context())
		for range 3 {
			r.send(ctx, Arrival, 2000, proxy)
		}
		within(t, "waiting", r.WaitingRequests(), 3900, 4000)
		within(t, "refused for their number", int64(r.Shed(Arrival)), 1500, 1800)
		time.Sleep(requestWaitMax)
		within(t, "waiting after the timeout", r.WaitingRequests(), 0, 0)
		r.send(ctx, Arrival, 2000, proxy)
		disconnect()
		synctest.Wait()
		within(t, "waiting after all have gone", r.WaitingRequests(), 0, 0)
	})
}

func TestOneNetworkCannotFillTheQueue(t *testing.T) {
	withRush(t, 1000, func(t *testing.T, r *rush) {
		for range 4 {
			r.send(t.Context(), Arrival, 4000, netip.MustParseAddr("192.0.2.1"))
		}
		within(t, "latency of another network", r.latencyOf(t, Arrival, netip.MustParseAddr("192.0.2.2")), 600, 1000)
	})
}

func TestLoadFollowsTheSchedulersLatency(t *testing.T) {
	withRush(t, 1000, func(t *testing.T, r *rush) {
		percentAt := func(perSecond int) (percent int64) {
			for range 4 {
				percent = int64(100 * r.Load())
				r.send(t.Context(), Arrival, perSecond, proxy)
			}
			return percent
		}
		within(t, "load of a nearly idle core", percentAt(7), 1, 20)
		within(t, "load of a saturated core", percentAt(1200), 90, 100)
		r.visitors.Wait()
		time.Sleep((loadSeconds + 2) * time.Second)
		within(t, "load after nobody has asked", int64(100*r.Load()), 0, 0)
	})
}

// The probe is real here. On one core it must return only after the goroutines that were runnable before.
func TestProbeWaitsForRunnableGoroutines(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	probe, err := NewProbe()
	must(t, err)
	defer probe.Close()
	const goroutines, tries = 20, 50
	overtakes := 0
	for range tries {
		probe.Yield()
		var done atomic.Int64
		for range goroutines {
			go done.Add(1)
		}
		probe.Yield()
		if done.Load() < goroutines {
			overtakes++
		}
	}
	if overtakes > tries/2 { // the runtime also polls every 10 ms, however busy it is
		t.Errorf("the probe overtook runnable goroutines in %d of %d tries, want few", overtakes, tries)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
