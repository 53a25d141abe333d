package admission

import (
	"math"
	"time"
)

// Gauge measures how busy a commit path is. With group commit, a shard can have an entry in flight at all times and
// still be far from its limit, so idle time says little about load. Instead, Gauge estimates which part of an entry's
// latency is caused by its commands. An entry of k commands takes T = a + b·k. At λ commands per second, k is λ·T. So
// the load λ·b, the share of time spent on commands, is 1 - a/T.
//
// The result is the larger of two estimates. One is the number of commands times their known cost, which detects load
// early. The other is based on latency, which detects a path that is slower than expected.
type Gauge struct {
	// Command is the known cost of one more command in an entry (b in the formula above).
	Command time.Duration
	// Base is the latency without load (a in the formula above). It tracks the lowest mean latency seen, and drifts up
	// by 1% every ten seconds so that it adapts when the path gets slower.
	Base time.Duration
}

// Gauge.Base is kept between baseMin and baseMax. Buyers do not notice a latency below 6 ms, and 16 ms is already a
// third of the 50 ms that a hold may take.
const (
	baseMin  = 6 * time.Millisecond
	baseMax  = 16 * time.Millisecond
	baseRise = 0.001 // relative upward drift of Gauge.Base per second
)

// Read returns the utilization, from 0 to 1, over a period in which the given number of commands completed. turnaround
// is their mean latency, including the time in the queue.
func (g *Gauge) Read(elapsed time.Duration, commands int, turnaround time.Duration) float64 {
	if elapsed <= 0 {
		return 0
	}
	if g.Base == 0 {
		g.Base = baseMax
	}
	g.Base = time.Duration(float64(g.Base) * math.Exp(baseRise*elapsed.Seconds()))
	if turnaround > 0 {
		g.Base = min(g.Base, turnaround)
	}
	g.Base = min(max(g.Base, baseMin), baseMax)
	u := float64(commands) / elapsed.Seconds() * g.Command.Seconds()
	if turnaround > g.Base {
		u = max(u, 1-float64(g.Base)/float64(turnaround))
	}
	return min(u, 1)
}
