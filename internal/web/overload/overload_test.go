package overload

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"testing"
	"testing/synctest"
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
func TestLimitersAdmitExactlyTheirLimit(t *testing.T) {
	// A network gets a quarter of what it leaves available, and at least its minimum.
	for capacity, want := range map[int64]int64{200: 40, 20: requestsPerNetworkMin} {
		g := &Gate{Capacity: capacity}
		admitted := int64(0)
		for g.Enter(t.Context(), Buyer, addressOf(1)) == nil {
			admitted++
		}
		within(t, "requests of one network", admitted, want, want)
	}

	s := &ServiceLimiter{CallsMax: 3, Timeout: time.Hour, ErrBusy: errors.New("busy")}
	calls := int64(0)
	var nested func(context.Context) error
	nested = func(ctx context.Context) error {
		calls++
		return s.Do(ctx, nested)
	}
	if err := s.Do(t.Context(), nested); err != s.ErrBusy {
		t.Errorf("the call beyond the limit gets %v, want %v", err, s.ErrBusy)
	}
	within(t, "concurrent calls of a service", calls, 3, 3)
}

func TestGateShedsClassesInOrder(t *testing.T) {
	g := &Gate{Capacity: 100}
	admitted := map[Class]int{}
	for range 200 {
		for _, c := range []Class{Buyer, Waiter, Arrival} {
			if g.Enter(t.Context(), c, netip.Addr{}) == nil {
				admitted[c]++
			}
		}
	}
	if !maps.Equal(admitted, map[Class]int{Arrival: 20, Waiter: 30, Buyer: 50}) {
		t.Errorf("admitted: %v, want %+v", admitted, map[Class]int{Arrival: 20, Waiter: 30, Buyer: 50})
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

func TestRecentSetCountsFromTheLastAdd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewRecentSet[int](time.Hour)
		s.Add(1)
		s.Add(2)
		time.Sleep(40 * time.Minute)
		s.Add(2)
		time.Sleep(40 * time.Minute)
		if got := [...]bool{s.Has(1), s.Has(2), s.Has(3)}; got != [...]bool{false, true, false} {
			t.Errorf("has the old, the renewed and the unknown key: got %v, want only the renewed one", got)
		}
	})
}
