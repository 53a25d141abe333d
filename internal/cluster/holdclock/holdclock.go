// Package holdclock computes how far each log entry advances the hold clock.
//
// The hold clock is a shard's replicated clock; it determines when holds on seats expire. Each log entry carries a
// delta, the time since the leader's previous entry, and the hold clock is the sum of all deltas. See "Time" in
// docs/internals/architecture.md. The caller passes in the current time, so that simulations can use the package too.
package holdclock

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Stopwatch measures the time between one leader's log entries. The now arguments of its methods are readings of that
// leader's monotonic clock.
type Stopwatch struct {
	countedUntil time.Duration // the time up to which this leader has advanced the hold clock
}

// Start begins measuring at the time now. A new leader calls it after applying all entries of earlier terms, so that
// the leader does not count time that an earlier leader has already counted.
func (s *Stopwatch) Start(now time.Duration) { s.countedUntil = now }

// NextDelta returns by how many microseconds the next log entry advances the hold clock, and marks that time as
// counted. Any fraction of a microsecond is carried over to the following entry.
func (s *Stopwatch) NextDelta(now time.Duration) uint32 {
	micros := s.SinceLastLogEntry(now) / time.Microsecond
	if micros > holdfast.ClockDeltaMax/time.Microsecond {
		// Limit how far one entry advances the clock, so that a long pause of the leader does not expire holds.
		micros = holdfast.ClockDeltaMax / time.Microsecond
		s.countedUntil = now
	} else {
		s.countedUntil += micros * time.Microsecond
	}
	return uint32(micros)
}

// SinceLastLogEntry returns the time since the last log entry, which has not been added to the hold clock yet.
func (s *Stopwatch) SinceLastLogEntry(now time.Duration) time.Duration {
	return max(now-s.countedUntil, 0)
}

// ValidDelta returns delta, the time by which a log entry advances the hold clock, if the entry was built and appended
// in the same Raft term. Otherwise it returns zero, because another leader may have counted the same time in between.
func ValidDelta(delta uint32, packedInTerm, appendedInTerm uint64) uint32 {
	if packedInTerm != appendedInTerm {
		return 0
	}
	return delta
}
