package node

import "time"

// Clock provides the time to a node. It is an interface so that tests can supply a wall clock that is wrong or jumps.
// Timers and timeouts do not use it; they use package time.
type Clock interface {
	// Now returns the wall clock. It may jump.
	Now() time.Time
	// Monotonic returns the time since a fixed instant. It never goes back, whatever the wall clock does.
	Monotonic() time.Duration
}

// SystemClock returns the clocks of the operating system.
func SystemClock() Clock { return systemClock{start: time.Now()} }

type systemClock struct{ start time.Time }

func (systemClock) Now() time.Time             { return time.Now() }
func (c systemClock) Monotonic() time.Duration { return time.Since(c.start) }
