package overload

import (
	"maps"
	"sync"
	"time"
)

// Buckets is a rate limiter with one token bucket per key. A bucket is stored as the time at which it will be full
// again (the generic cell rate algorithm). Full buckets are deleted, so idle keys use no memory. If more than
// bucketKeysMax keys remain, the least recently used half is deleted, and those keys start again with a full bucket.
type Buckets[K comparable] struct {
	tokenInterval time.Duration // time to refill one token
	refillTime    time.Duration // time to refill an empty bucket completely
	keysPerMapMax int
	now           func() time.Time

	mu sync.Mutex // guards the fields below
	// Both maps hold the time at which each bucket will be full, measured from origin. A key moves to the map `current`
	// whenever it is used. When that map reaches its size limit, it replaces the map `old`.
	current, old map[K]time.Duration
	origin       time.Time
	sweptAt      time.Duration // when full buckets were last deleted, as a time since origin
}

const (
	bucketKeysMax       = 1 << 18 // limit on the keys of one Buckets, at about 60 bytes per key
	bucketSweepInterval = time.Second
)

// NewBuckets returns a limiter that allows each key the given rate and burst.
func NewBuckets[K comparable](perSecond float64, burst int) *Buckets[K] {
	interval := max(time.Duration(float64(time.Second)/perSecond), 1)
	return &Buckets[K]{
		tokenInterval: interval,
		refillTime:    interval * time.Duration(max(burst, 1)),
		keysPerMapMax: bucketKeysMax / 2,
		now:           time.Now,
		current:       map[K]time.Duration{},
		origin:        time.Now(),
	}
}

// Take removes one token from the key's bucket. If the bucket is empty, it returns false and the time until the next
// token.
func (b *Buckets[K]) Take(key K) (wait time.Duration, ok bool) { return b.waitForToken(b.take(key, 1)) }

// Check reports whether Take would succeed now, and takes nothing.
func (b *Buckets[K]) Check(key K) (wait time.Duration, ok bool) {
	return b.waitForToken(b.take(key, 0))
}

// Used returns how empty the key's bucket is, from 0 (full) to 1 (no tokens left).
func (b *Buckets[K]) Used(key K) float64 { return float64(b.take(key, 0)) / float64(b.refillTime) }

// Credit adds tokens to the key's bucket, but not beyond the bucket's capacity (the burst size).
func (b *Buckets[K]) Credit(key K, tokens int) { b.take(key, -tokens) }

// waitForToken reports whether a bucket has a token and, if not, how long it takes to get one. untilFull is the time
// until the bucket is full.
func (b *Buckets[K]) waitForToken(untilFull time.Duration) (time.Duration, bool) {
	if wait := untilFull + b.tokenInterval - b.refillTime; wait > 0 {
		return max(wait, time.Millisecond), false
	}
	return 0, true
}

// take removes tokens from the key's bucket if it has enough; a negative count adds tokens. It returns how long the
// bucket would have needed to refill completely without this call.
func (b *Buckets[K]) take(key K, tokens int) (untilFull time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.now().Sub(b.origin)
	if now-b.sweptAt > bucketSweepInterval {
		b.sweptAt = now
		isFull := func(_ K, at time.Duration) bool { return at <= now }
		maps.DeleteFunc(b.current, isFull)
		maps.DeleteFunc(b.old, isFull)
	}
	untilFull = max(b.current[key], b.old[key], now) - now
	newUntilFull := untilFull + time.Duration(tokens)*b.tokenInterval
	if newUntilFull > b.refillTime {
		newUntilFull = untilFull
	}
	delete(b.old, key)
	delete(b.current, key)
	if newUntilFull > 0 {
		if len(b.current) >= b.keysPerMapMax {
			b.old = b.current
			b.current = map[K]time.Duration{}
		}
		b.current[key] = now + newUntilFull
	}
	return untilFull
}

// A RecentSet remembers keys for a while. It has the size limit of Buckets, and is safe for concurrent use.
type RecentSet[K comparable] struct{ empty *Buckets[K] }

// NewRecentSet returns a set that forgets a key when it has not been added for the time life.
func NewRecentSet[K comparable](life time.Duration) *RecentSet[K] {
	return &RecentSet[K]{NewBuckets[K](1/life.Seconds(), 1)}
}

// Add adds a key, or begins its time again.
func (s *RecentSet[K]) Add(key K) {
	s.empty.Credit(key, 1)
	s.empty.Take(key)
}

// Has reports whether the key was added recently.
func (s *RecentSet[K]) Has(key K) bool { return s.empty.Used(key) > 0 }
