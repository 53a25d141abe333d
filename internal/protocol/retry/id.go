package retry

import (
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Validity is how long a new command id is valid, counted from the client's latest reading of the shard's hold clock.
// Shards accept ids that expire up to 2 × Validity in the future, in case the client's reading is ahead of the shard's
// actual clock.
const Validity = 30 * time.Second

// clockAgeMax is how old a reading of the shard's clock may be and still be used to compute a new id's expiry. A new id
// therefore has at least Validity − clockAgeMax left before it expires.
const clockAgeMax = 5 * time.Second

const (
	_ = uint64(holdfast.CommandValidityMax - Validity)
	_ = uint64(Validity - 2*clockAgeMax)
)

// ShardClock caches the latest reading of a shard's hold clock, from which the client computes the expiry of new
// command ids. The `now` arguments of its methods must be positive and come from one monotonic clock.
//
// It is safe for concurrent use. Its two fields are updated separately, so an old reading may briefly appear fresh, but
// that only makes an id expire sooner.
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

// Reset records a reading of the shard's clock, even one that is earlier than the cached reading. Call it after a
// CommandIDInFuture refusal, which can happen when a restore from a backup has set the shard's clock back.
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
// The command can then be resent with a new id, unless an earlier try may have been executed.
func OutsideValidity(o holdfast.Outcome) bool {
	return o == holdfast.CommandExpired || o == holdfast.CommandIDInFuture
}
