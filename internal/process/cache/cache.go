// Package cache keeps values in memory for a while. It is maypok86/otter, set up so that a cache has a limit, needs no
// constructor and leaves no goroutine running. So nobody has to close one, and it works in virtual time.
package cache

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/maypok86/otter/v2"
)

// defaultMax is the limit of a Cache whose Max is zero.
const defaultMax = 1024

// Cache maps keys to values that expire. When it is full, it evicts those that are used least. The memory of expired
// values is freed by later calls. The zero value is ready to use, and it is safe for concurrent use.
type Cache[K comparable, V any] struct {
	// Max is the greatest number of values; zero means 1,024. It must not change after the first call.
	Max int

	once   sync.Once
	values *otter.Cache[K, entry[V]]
}

type entry[V any] struct {
	value V
	keep  time.Duration
}

// Get returns the value of key, unless there is none or it has expired.
func (c *Cache[K, V]) Get(key K) (V, bool) {
	e, ok := c.otter().GetIfPresent(key)
	return e.value, ok
}

// Set stores a value for the time keep.
func (c *Cache[K, V]) Set(key K, value V, keep time.Duration) {
	c.otter().Set(key, entry[V]{value, keep})
}

// Load returns the value of key. If there is none, it calls load, and stores the value for the time keep from when load
// returns. Errors are not stored.
//
// For one key, one load runs at a time. Other callers wait for its value until their ctx ends. They never get its
// error, which may concern only its own caller: the next of them loads instead.
func (c *Cache[K, V]) Load(ctx context.Context, key K, load func() (value V, keep time.Duration, err error)) (V, error) {
	if value, ok := c.Get(key); ok {
		return value, nil // before the allocations below
	}
	loaded := false
	loader := otter.LoaderFunc[K, entry[V]](func(context.Context, K) (entry[V], error) {
		loaded = true
		value, keep, err := load()
		return entry[V]{value, keep}, err
	})
	for {
		e, err := c.otter().Get(ctx, key, loader)
		if err == nil || loaded || ctx.Err() != nil {
			return e.value, err
		}
	}
}

func (c *Cache[K, V]) otter() *otter.Cache[K, entry[V]] {
	c.once.Do(func() {
		c.values = otter.Must(&otter.Options[K, entry[V]]{
			MaximumSize: cmp.Or(c.Max, defaultMax),
			ExpiryCalculator: otter.ExpiryWritingFunc(func(e otter.Entry[K, entry[V]]) time.Duration {
				return max(e.Value.keep, time.Nanosecond) // to otter, zero means that it does not expire
			}),
			Executor: func(maintain func()) { maintain() },
			Clock:    clockWithoutTicks{start: time.Now()},
		})
	})
	return c.values
}

// clockWithoutTicks is a monotonic clock that makes otter do without its goroutine for periodic clean-ups.
type clockWithoutTicks struct{ start time.Time }

func (c clockWithoutTicks) NowNano() int64 { return c.start.UnixNano() + int64(time.Since(c.start)) }

func (clockWithoutTicks) Tick(time.Duration) <-chan time.Time { return nil }
