package cache

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/simplelru"
)

// defaultMax is the limit of a Cache whose Max is zero.
const defaultMax = 1024

// store implements Cache for keys and values of any type. The parameter limit of its methods is Cache.Max.
type store struct {
	mu      sync.Mutex
	entries *simplelru.LRU  // of *entry; nil until a value is stored
	loads   map[any]*flight // the loads that are running, by key
}

type entry struct {
	value   any
	expires time.Time
}

// A flight is one call of a load function. Its fields may be read when done is closed.
type flight struct {
	done   chan struct{}
	value  any
	loaded bool // false if the load failed or panicked
}

func (s *store) get(key any) (any, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.getLocked(key)
}

func (s *store) set(key, value any, keep time.Duration, limit int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.loads, key)
	s.setLocked(key, value, keep, limit)
}

func (s *store) load(ctx context.Context, key any, load func() (any, time.Duration, error), limit int) (any, error) {
	for {
		s.mu.Lock()
		if value, ok := s.getLocked(key); ok {
			s.mu.Unlock()
			return value, nil
		}
		running := s.loads[key]
		if running == nil {
			own := &flight{done: make(chan struct{})}
			if s.loads == nil {
				s.loads = map[any]*flight{}
			}
			s.loads[key] = own
			s.mu.Unlock()
			return s.run(own, key, load, limit)
		}
		s.mu.Unlock()

		select {
		case <-running.done:
			if running.loaded {
				return running.value, nil
			}
		case <-ctx.Done():
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
	}
}

// run calls load, and releases the callers that wait for f, also if load panics.
func (s *store) run(f *flight, key any, load func() (any, time.Duration, error), limit int) (_ any, err error) {
	var keep time.Duration
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.loads[key] == f {
			delete(s.loads, key)
			if f.loaded {
				s.setLocked(key, f.value, keep, limit)
			}
		}
		close(f.done)
	}()
	f.value, keep, err = load()
	f.loaded = err == nil
	return f.value, err
}

func (s *store) getLocked(key any) (any, bool) {
	if s.entries == nil {
		return nil, false
	}
	now := time.Now()
	s.removeExpired(now)
	stored, ok := s.entries.Get(key)
	if !ok {
		return nil, false
	}
	if e := stored.(*entry); now.Before(e.expires) {
		return e.value, true
	}
	s.entries.Remove(key)
	return nil, false
}

func (s *store) setLocked(key, value any, keep time.Duration, limit int) {
	if s.entries == nil {
		s.entries, _ = simplelru.NewLRU(cmp.Or(limit, defaultMax), nil) // fails only for a negative limit
	}
	now := time.Now()
	s.removeExpired(now)
	s.entries.Add(key, &entry{value: value, expires: now.Add(keep)})
}

// removeExpired removes the expired values at the old end of the list, where every unused value arrives.
func (s *store) removeExpired(now time.Time) {
	for {
		_, oldest, ok := s.entries.GetOldest()
		if !ok || now.Before(oldest.(*entry).expires) {
			return
		}
		s.entries.RemoveOldest()
	}
}
