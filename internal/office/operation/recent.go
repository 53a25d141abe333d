package operation

import (
	"context"
	"time"

	"github.com/holdfast-db/holdfast/internal/process/cache"
)

// Recent remembers successful lookups for at most a second, so that scans need not read the same event and roles again.
// Nodes check the role of an open stream as often. The zero value is ready, and it is safe for concurrent use.
type Recent[V any] struct {
	values cache.Cache[recentKey, V]
}

// recentKey has the second in which a lookup began, so that a slow lookup does not get into a later one.
type recentKey struct {
	name   string
	second int64
}

// Get returns the value of a recent call with this key, or else calls lookUp. Callers must not modify the value.
func (r *Recent[V]) Get(ctx context.Context, key string, now time.Time, lookUp func() (V, error)) (V, error) {
	return r.values.Load(ctx, recentKey{key, now.Unix()}, func() (V, time.Duration, error) {
		value, err := lookUp()
		return value, time.Second, err
	})
}
