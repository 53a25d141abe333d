// Package cache keeps values in memory for a while. It adds expiry and shared loads to the LRU list of
// hashicorp/golang-lru. A cache has a limit, needs no constructor and starts no goroutine, so it needs no Close and
// works in virtual time.
//
// The compiler builds the methods of a generic type again in every package that can see the type, even through a
// private field. So Cache only adds types to a store that is not generic.
package cache

import (
	"context"
	"time"
)

// Cache maps keys to values that expire. When it is full, it evicts the least recently used. The memory of expired
// values is freed by later calls. The zero value is ready to use, and it is safe for concurrent use.
type Cache[K comparable, V any] struct {
	// Max is the greatest number of values; zero means 1,024. It must not be negative, or change after the first call.
	Max int

	store store
}

// Get returns the value of key, unless there is none or it has expired.
func (c *Cache[K, V]) Get(key K) (V, bool) {
	stored, ok := c.store.get(key)
	value, _ := stored.(V)
	return value, ok
}

// Set stores a value for the time keep. A load of the same key that is still running will not overwrite it.
func (c *Cache[K, V]) Set(key K, value V, keep time.Duration) {
	c.store.set(key, value, keep, c.Max)
}

// Load returns the value of key. If there is none, it calls load, and stores the value for the time keep from when load
// returns. Errors are not stored.
//
// For one key, one load runs at a time. Other callers wait for its value until their ctx ends. They never get its
// error, which may concern only its own caller: the next of them loads instead.
func (c *Cache[K, V]) Load(ctx context.Context, key K, load func() (value V, keep time.Duration, err error)) (V, error) {
	stored, err := c.store.load(ctx, key, func() (any, time.Duration, error) { return load() }, c.Max)
	value, _ := stored.(V)
	return value, err
}
