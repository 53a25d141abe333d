package cache

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// synctest.Test also fails if a cache leaves a goroutine behind.

func TestValuesExpireCountedFromTheEndOfTheirLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c Cache[string, int]
		loads := 0
		slowLoad := func() (int, time.Duration, error) {
			loads++
			time.Sleep(time.Second)
			return loads, 50 * time.Millisecond, nil
		}
		for i, step := range []struct {
			wait time.Duration
			want int
		}{{0, 1}, {49 * time.Millisecond, 1}, {time.Millisecond, 2}} {
			time.Sleep(step.wait)
			if got, err := c.Load(t.Context(), "a", slowLoad); got != step.want || err != nil {
				t.Errorf("step %d: %d, %v; want %d", i, got, err, step.want)
			}
		}
		c.Set("b", 1, 0)
		time.Sleep(time.Microsecond)
		if _, ok := c.Get("b"); ok {
			t.Error("a value that was to be kept for no time is still there")
		}
	})
}

func TestCallersShareALoadButNotItsError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c Cache[string, int]
		var callers sync.WaitGroup
		callers.Go(func() {
			_, _ = c.Load(t.Context(), "a", func() (int, time.Duration, error) {
				time.Sleep(time.Second)
				return 0, time.Hour, errors.New("not for you")
			})
		})
		synctest.Wait()
		loads := 0
		for range 10 {
			callers.Go(func() {
				got, err := c.Load(t.Context(), "a", func() (int, time.Duration, error) {
					loads++
					time.Sleep(time.Second)
					return 7, time.Hour, nil
				})
				if got != 7 || err != nil {
					t.Errorf("got %d, %v, want 7", got, err)
				}
			})
		}
		callers.Wait()
		if loads != 1 {
			t.Errorf("%d loads, want 1", loads)
		}
	})
}

func TestAFullCacheEvicts(t *testing.T) {
	c := Cache[int, int]{Max: 100}
	for n := range 300 {
		c.Set(n, n, time.Hour)
	}
	_, hasLast := c.Get(299)
	kept := 0
	for n := range 300 {
		if _, ok := c.Get(n); ok {
			kept++
		}
	}
	if kept != 100 || !hasLast {
		t.Errorf("%d values; the last is there: %t; want kept = 100, hasLast = true", kept, hasLast)
	}
}

func TestAValueInUseOutlastsNewerOnes(t *testing.T) {
	c := Cache[int, int]{Max: 10}
	for n := range 100 {
		c.Set(n, n, time.Hour)
		if _, ok := c.Get(0); !ok {
			t.Fatalf("the value in use was evicted by value %d", n)
		}
	}
}

func TestLaterCallsFreeExpiredValues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c Cache[int, int]
		for n := range 100 {
			c.Set(n, n, time.Second)
		}
		c.Set(100, 100, time.Hour)
		time.Sleep(time.Second)
		c.Get(-1)
		if got := c.store.entries.Len(); got != 1 {
			t.Errorf("%d values are in memory, want 1", got)
		}
	})
}

// slowLoad returns a load that takes a second, and whose value is kept for the time keep.
func slowLoad(value int, keep time.Duration) func() (int, time.Duration, error) {
	return func() (int, time.Duration, error) {
		time.Sleep(time.Second)
		return value, keep, nil
	}
}

func TestWaitingForAnotherCallersLoad(t *testing.T) {
	panics := func() (int, time.Duration, error) {
		time.Sleep(time.Second)
		panic("broken")
	}
	for _, test := range []struct {
		name    string
		first   func() (int, time.Duration, error)
		timeout time.Duration
		want    int
		wantErr error
	}{
		{"gets a value that is not kept", slowLoad(1, 0), time.Hour, 1, nil},
		{"ends with the context", slowLoad(1, time.Hour), time.Millisecond, 0, context.DeadlineExceeded},
		{"loads after a panic", panics, time.Hour, 2, nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var c Cache[string, int]
				var first sync.WaitGroup
				defer first.Wait()
				first.Go(func() {
					defer func() { _ = recover() }()
					_, _ = c.Load(t.Context(), "a", test.first)
				})
				synctest.Wait()
				ctx, cancel := context.WithTimeout(t.Context(), test.timeout)
				defer cancel()
				got, err := c.Load(ctx, "a", slowLoad(2, time.Hour))
				if got != test.want || !errors.Is(err, test.wantErr) {
					t.Errorf("got %d, %v; want %d, %v", got, err, test.want, test.wantErr)
				}
			})
		})
	}
}

func TestALoadDoesNotOverwriteANewerValue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c Cache[string, int]
		var loader sync.WaitGroup
		loader.Go(func() { _, _ = c.Load(t.Context(), "a", slowLoad(1, time.Hour)) })
		synctest.Wait()
		c.Set("a", 2, time.Hour)
		loader.Wait()
		if got, _ := c.Get("a"); got != 2 {
			t.Errorf("got %d, want 2", got)
		}
	})
}
