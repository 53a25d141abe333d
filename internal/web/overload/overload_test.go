package overload

import (
	"errors"
	"maps"
	"net/netip"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestBucketsRefillAndAreBounded(t *testing.T) {
	now := time.Now()
	b := NewBuckets[int](2, 4)
	b.now = func() time.Time { return now }
	b.origin = now
	b.keysPerMapMax = 8
	for i := range 4 {
		if _, ok := b.Take(1); !ok {
			t.Fatalf("token %d is missing", i)
		}
	}
	wait, ok := b.Take(1)
	if ok || wait <= 0 || wait > 500*time.Millisecond {
		t.Errorf("empty: %v %v; want ok = false, wait > %v, wait <= %v", wait, ok, 0, 500*time.Millisecond)
	}
	now = now.Add(wait)
	if _, ok := b.Take(1); !ok {
		t.Error("the bucket is still empty after the wait")
	}
	for k := range 10_000 {
		b.Take(k)
	}
	if len(b.current) > b.keysPerMapMax || len(b.old) > b.keysPerMapMax {
		t.Errorf("%d and %d buckets", len(b.current), len(b.old))
	}
	now = now.Add(3 * time.Second)
	b.Check(1)
	if len(b.current)+len(b.old) != 0 {
		t.Errorf("%d and %d full buckets are kept; got len(b.current)+len(b.old) = %v, want 0",
			len(b.current), len(b.old), len(b.current)+len(b.old))
	}
}

// As the load grows, requests of low priority are refused first, and are told to wait longer before they retry.
func TestGateShedsClassesInOrder(t *testing.T) {
	g := &Gate{Capacity: 100}
	admitted := map[Class]int{}
	for range 200 {
		for _, c := range []Class{Buyer, Viewer, Waiter, Arrival} {
			if g.Enter(t.Context(), c, netip.Addr{}) == nil {
				admitted[c]++
			}
		}
	}
	if !maps.Equal(admitted, map[Class]int{Arrival: 15, Waiter: 20, Viewer: 25, Buyer: 40}) {
		t.Errorf("admitted: %v, want %+v", admitted, map[Class]int{Arrival: 15, Waiter: 20, Viewer: 25, Buyer: 40})
	}
	for range 1000 {
		if err := errors.Join(g.Enter(t.Context(), Internal, netip.Addr{}), g.Enter(t.Context(), Staff, netip.Addr{})); err != nil {
			t.Fatalf("a health check or an organizer is refused: %v", err)
		}
	}
	last := time.Hour
	for _, c := range SheddableClasses() {
		var e *holdfast.Error
		if !errors.As(g.Enter(t.Context(), c, netip.Addr{}), &e) || g.Shed(c) == 0 || e.RetryAfter <= 0 || e.RetryAfter >= last {
			t.Errorf("%s: %d refused with %v, the class before it retries after %v", c, g.Shed(c), e, last)
		}
		last = e.RetryAfter
	}
}

// The throttle must refuse the least important requests until buyers' hold requests are fast again. In this simulation,
// each priority class sends 1,000 requests per second, and holds are slow whenever the throttle admits more requests than
// the CPU can handle.
func TestThrottleShedsLowerClassesUntilBuyersAreFast(t *testing.T) {
	var th throttle
	now := time.Now()
	for _, c := range []struct {
		cpu  int
		from Class // the lowest class that must not be throttled
	}{{3700, Waiter}, {2900, Viewer}, {1000, Buyer}, {5000, Arrival}} {
		var served [Staff]int
		for range 40 {
			served = [Staff]int{}
			for range 1000 {
				now = now.Add(time.Millisecond)
				for class := range Staff {
					if th.allow(class, now) {
						served[class]++
					}
				}
			}
			th.adjust(served[Arrival]+served[Waiter]+served[Viewer]+served[Buyer] > c.cpu)
		}
		for class, n := range served {
			if (n == 1000) != (Class(class) >= c.from) || n < rateFloor {
				t.Errorf("CPU for %d requests: served %v", c.cpu, served)
			}
		}
	}
}

func TestBusyGoroutinesShowCPUSaturation(t *testing.T) {
	var th throttle
	th.cpuSaturated()
	var wg sync.WaitGroup
	for range 16 * runtime.GOMAXPROCS(0) {
		wg.Go(func() {
			for range 16 {
				for began := time.Now(); time.Since(began) < time.Millisecond; {
				}
				runtime.Gosched()
			}
		})
	}
	wg.Wait()
	if !th.cpuSaturated() {
		t.Error("sixteen goroutines for each processor were not noticed")
	}
}
