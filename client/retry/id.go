package retry

import (
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast"
)

// Validity is how long a new command is valid after the latest known time of the shard's clock. Shards accept twice as
// much, so that an id is also accepted if the shard's clock is behind that time.
const Validity = 30 * time.Second

// clockAgeMax is the maximum age of the clock reading from which an id is created. A new id is therefore valid for at
// least Validity − clockAgeMax.
const clockAgeMax = 5 * time.Second

const (
	_ = uint64(holdfast.ValidityMax - Validity)
	_ = uint64(Validity - 2*clockAgeMax)
)

// ShardClock caches the latest reading of a shard's hold clock and the local time at which it was observed. Local times
// may come from any monotonic clock with positive values. It is safe for concurrent use: a reader that races with an
// update may take the old reading for a fresh one, which only makes an id expire sooner.
type ShardClock struct {
	clock  atomic.Uint64 // holdfast.Clock
	seenNs atomic.Int64  // 0: never
}

// Observe records a reading of the shard's clock that was just received.
func (s *ShardClock) Observe(clock holdfast.Clock, now time.Duration) {
	s.seenNs.Store(int64(now))
	for {
		old := s.clock.Load()
		if uint64(clock) <= old || s.clock.CompareAndSwap(old, uint64(clock)) {
			return
		}
	}
}

// Reset records the clock from a CommandIDInFuture answer, even if it is earlier than the cached reading. A shard's
// clock moves backward when the shard is restored from a backup.
func (s *ShardClock) Reset(clock holdfast.Clock, now time.Duration) {
	s.seenNs.Store(int64(now))
	s.clock.Store(uint64(clock))
}

// ValidUntil returns the end of validity for commands created now. It returns false if the latest known time is too
// old.
func (s *ShardClock) ValidUntil(now time.Duration) (holdfast.Clock, bool) {
	seen := s.seenNs.Load()
	if seen == 0 || now-time.Duration(seen) > clockAgeMax {
		return 0, false
	}
	return holdfast.Clock(s.clock.Load()).Add(Validity), true
}

// OutsideValidity reports whether a command was refused because of its id's validity, so that a new id can succeed.
// Never use a new id if an earlier attempt may have been executed.
func OutsideValidity(o holdfast.Outcome) bool {
	return o == holdfast.CommandExpired || o == holdfast.CommandIDInFuture
}
