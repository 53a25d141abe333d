// Package holdclock computes by how much each log entry advances the hold clock: see "Time" in docs/architecture.md. It
// reads no clock, so that simulations can use it without a cluster.
package holdclock

import (
	"time"

	"github.com/holdfast-db/holdfast"
)

// Clock computes the deltas of one leader from its monotonic clock.
type Clock struct {
	advancedTo time.Duration // the time up to which this leader has advanced the hold clock
}

// Start begins a leader epoch. The first delta counts from now, when all entries of earlier terms are applied, so that
// no time is counted that another leader has already counted.
func (s *Clock) Start(now time.Duration) { s.advancedTo = now }

// Next returns the delta in µs for the next entry. A remainder below a microsecond is left for the following entry.
func (s *Clock) Next(now time.Duration) uint32 {
	step := s.Since(now) / time.Microsecond
	if step > holdfast.ClockDeltaMax/time.Microsecond {
		step = holdfast.ClockDeltaMax / time.Microsecond // a long pause stops the hold clock instead of expiring holds
		s.advancedTo = now
	} else {
		s.advancedTo += step * time.Microsecond
	}
	return uint32(step)
}

// Since returns the time since the last delta.
func (s *Clock) Since(now time.Duration) time.Duration { return max(now-s.advancedTo, 0) }

// ValidDelta returns the delta that an entry keeps when it is appended to the log: zero if the term has changed since
// it was packed. In that case this node lost leadership and won it again, and another leader has counted the same time
// in between.
func ValidDelta(step uint32, packed, taken uint64) uint32 {
	if packed != taken {
		return 0
	}
	return step
}
