// Package holdclock computes by how much each log entry advances the hold clock: see "Time" in docs/architecture.md. It
// reads no clock, so that simulations can use it without a cluster.
package holdclock

import (
	"time"

	"github.com/holdfast-db/holdfast"
)

// Stopwatch computes each log entry's delta: the time by which the entry advances the hold clock. It belongs to one leader,
// whose monotonic clock supplies the now arguments.
type Stopwatch struct {
	countedUntil time.Duration // the time up to which this leader has advanced the hold clock
}

// Start begins measuring at now. A new leader calls it after applying all entries of earlier terms, so that it does not
// count time that another leader has already counted.
func (s *Stopwatch) Start(now time.Duration) { s.countedUntil = now }

// NextDelta returns the delta in µs for the next entry. A remainder below a microsecond is left for the following entry.
func (s *Stopwatch) NextDelta(now time.Duration) uint32 {
	step := s.Uncounted(now) / time.Microsecond
	if step > holdfast.ClockDeltaMax/time.Microsecond {
		// Cap the delta and drop the excess time, so that a long pause of the leader does not expire holds.
		step = holdfast.ClockDeltaMax / time.Microsecond
		s.countedUntil = now
	} else {
		s.countedUntil += step * time.Microsecond
	}
	return uint32(step)
}

// Uncounted returns the elapsed time that has not been added to the hold clock yet.
func (s *Stopwatch) Uncounted(now time.Duration) time.Duration { return max(now-s.countedUntil, 0) }

// ValidDelta returns the time by which an entry may advance the hold clock. Its arguments are the measured time, the
// Raft term in which the entry was built, and the term in which it was appended to the log. If the terms differ, the
// result is zero, because another leader may have counted the same time in between.
func ValidDelta(step uint32, packed, taken uint64) uint32 {
	if packed != taken {
		return 0
	}
	return step
}
