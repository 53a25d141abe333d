package operation

import (
	"sync"
	"time"
)

// recentFor is how old the event and the roles of a scan may be. Nodes check the role of an open stream as often.
const recentFor = time.Second

// Recent remembers successful lookups for at most a second, so that scans need not read the same thing again. It grows
// only with the lookups of that second. The zero value is ready, and it is safe for concurrent use.
type Recent[V any] struct {
	mu     sync.Mutex
	until  time.Time
	values map[string]V
}

// Get returns the value of a recent call with this key, or else calls lookUp. Callers must not modify the value.
func (r *Recent[V]) Get(key string, now time.Time, lookUp func() (V, error)) (V, error) {
	r.mu.Lock()
	if !now.Before(r.until) || r.until.Sub(now) > recentFor {
		r.until, r.values = now.Add(recentFor), map[string]V{}
	}
	values := r.values // a slow lookup must not get into a later second
	v, ok := values[key]
	r.mu.Unlock()
	if ok {
		return v, nil
	}
	v, err := lookUp()
	if err == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		values[key] = v
	}
	return v, err
}
