package sim

import (
	"sync"
	"time"
)

// clock simulates a machine's two clocks. The wall clock is exact unless a fault makes it jump. The monotonic clock
// runs slightly fast or slow. A crash resets neither.
type clock struct {
	start time.Time
	drift int // rate error of the monotonic clock, in parts per million

	mu     sync.Mutex
	offset time.Duration // how far faults have shifted the wall clock
}

func newClock(drift int) *clock { return &clock{start: time.Now(), drift: drift} }

func (c *clock) Monotonic() time.Duration {
	passed := time.Since(c.start)
	return passed + passed*time.Duration(c.drift)/1_000_000
}

func (c *clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Now().Add(c.offset)
}

func (c *clock) jump(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.offset += d
}
