package cache

import (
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
					t.Errorf("%d, %v", got, err)
				}
			})
		}
		callers.Wait()
		if loads != 1 {
			t.Errorf("%d loads", loads)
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
		t.Errorf("%d values; the last is there: %t", kept, hasLast)
	}
}
