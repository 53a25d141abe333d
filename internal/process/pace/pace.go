// Package pace slows down long computations, such as reports, in processes that also serve buyers. Go has no goroutine
// priorities, and a busy goroutine keeps its CPU core for 10 ms at a time. Without pauses, a report would make a
// buyer's request take several times as long as usual.
package pace

import (
	"sync/atomic"
	"time"
)

const (
	headStart = 20 * time.Millisecond  // how long a computation runs before its first pause
	burst     = 400 * time.Microsecond // work between two pauses
	pause     = time.Millisecond       // the shortest sleep that Go's timers honour on Linux
)

// pausedCount is the number of goroutines in this process that are currently sleeping in Pacer.Step.
var pausedCount atomic.Int64

// Pacer limits one computation, on one goroutine, to about a quarter of a CPU core. Concurrent computations pause
// longer, so that their total stays near that limit. The zero value is ready to use.
type Pacer struct {
	// Limit is how long the computation may be slowed down. After that it runs at full speed, so that it can meet a
	// deadline. Zero means no limit.
	Limit time.Duration

	began time.Time
	next  time.Duration // when the next pause is due, measured from began
}

// Step sleeps now and then, to leave CPU time for other work. Call it after each small piece of a long computation. A
// call that does not sleep costs one read of the clock.
func (p *Pacer) Step() {
	if p.began.IsZero() {
		p.began = time.Now()
		p.next = headStart
	}
	if now := time.Since(p.began); now < p.next || p.Limit > 0 && now >= p.Limit {
		return
	}
	time.Sleep(pause * time.Duration(pausedCount.Add(1)))
	pausedCount.Add(-1)
	p.next = time.Since(p.began) + burst
}
