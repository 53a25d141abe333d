package retry

import (
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast"
)

// Validity is the lifetime of a new command id, counted from the client's latest reading of the shard's clock. Shards
// accept twice this lifetime, in case that reading is ahead of their clock.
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
	clock  atomic.Uint64 // the latest reading, as a holdfast.Clock
	seenNs atomic.Int64  // local time of that reading in nanoseconds, or 0 if there is none yet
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

// ValidUntil returns the expiry time for command ids created now. It returns false if the cached clock reading is
// missing or too old.
func (s *ShardClock) ValidUntil(now time.Duration) (holdfast.Clock, bool) {
	seen := s.seenNs.Load()
	if seen == 0 || now-time.Duration(seen) > clockAgeMax {
		return 0, false
	}
	return holdfast.Clock(s.clock.Load()).Add(Validity), true
}

// OutsideValidity reports whether a command was refused because its id has expired or expires too far in the future.
// The command can then be resent with a new id, unless an earlier attempt may have been executed.
func OutsideValidity(o holdfast.Outcome) bool {
	return o == holdfast.CommandExpired || o == holdfast.CommandIDInFuture
}
