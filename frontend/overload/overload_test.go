package overload

import (
	"errors"
	"net/netip"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast"
)

func TestBucketsRefillAndAreBounded(t *testing.T) {
	now := time.Now()
	b := NewBuckets[int](2, 4)
	b.now, b.origin, b.max = func() time.Time { return now }, now, 8
	for i := range 4 {
		if _, ok := b.Take(1); !ok {
			t.Fatalf("token %d is missing", i)
		}
	}
	wait, ok := b.Take(1)
	if ok || wait <= 0 || wait > 500*time.Millisecond {
		t.Errorf("empty: %v %v", wait, ok)
	}
	now = now.Add(wait)
	if _, ok := b.Take(1); !ok {
		t.Error("the bucket is still empty after the wait")
	}
	for k := range 10_000 {
		b.Take(k)
	}
	if len(b.current) > b.max || len(b.old) > b.max {
		t.Errorf("%d and %d buckets", len(b.current), len(b.old))
	}
	now = now.Add(3 * time.Second)
	if b.Check(1); len(b.current)+len(b.old) != 0 {
		t.Errorf("%d and %d full buckets are kept", len(b.current), len(b.old))
	}
}

// As the load grows, lower classes are refused first and get a longer retry delay.
func TestGateShedsViewersThenWaitersThenBuyers(t *testing.T) {
	g := &Gate{Capacity: 100}
	admitted := map[Class]int{}
	for range 200 {
		for _, c := range []Class{Buyer, Viewer, Waiter} {
			if g.Enter(c, netip.Addr{}) == nil {
				admitted[c]++
			}
		}
	}
	if admitted[Viewer] != 20 || admitted[Waiter] < 30 || admitted[Waiter] > 34 || g.InFlight() != 100 || admitted[Buyer] <= admitted[Waiter] {
		t.Errorf("admitted: %v", admitted)
	}
	if err := g.Enter(Internal, netip.Addr{}); err != nil {
		t.Errorf("a health check is refused: %v", err)
	}
	last := time.Hour
	for _, c := range []Class{Viewer, Waiter, Buyer} {
		var e *holdfast.Error
		if !errors.As(g.Enter(c, netip.Addr{}), &e) || g.Shed(c) == 0 || e.RetryAfter <= 0 || e.RetryAfter >= last {
			t.Errorf("%s: %d refused with %v, the class before it retries after %v", c, g.Shed(c), e, last)
		}
		last = e.RetryAfter
	}
}
