package admission

import (
	"math"
	"time"
)

// Gauge measures a shard's utilization. Idle time is not a useful measure, because many commands share one log entry: a
// shard can be committing all the time and still have room for much larger entries.
//
// Instead, Gauge models the latency of a log entry with k commands as T = a + b·k, where a is a fixed cost and b is the
// cost per command. Utilization is the share of time spent on the per-command cost. Gauge estimates it in two ways and
// returns the larger result:
//
//   - Commands per second times b. This detects rising load early.
//   - 1 - a/T, using the measured latency T. This detects a shard that is slower than expected.
type Gauge struct {
	// CommandCost is the time that each additional command adds to a log entry's latency.
	CommandCost time.Duration
	// BaseLatency is the latency of a log entry without load. It tracks the lowest mean latency seen, and drifts up by
	// 1% every ten seconds so that it adapts if the disks or the network become slower.
	BaseLatency time.Duration
}

// Gauge.BaseLatency is the latency that the gauge treats as "no load". It is kept between baseMin and baseMax. Latency
// below 6 ms is too small for buyers to notice. Latency above 16 ms always counts as load, because 16 ms is already a
// third of the 50 ms within which a hold request should be answered.
const (
	baseMin  = 6 * time.Millisecond
	baseMax  = 16 * time.Millisecond
	baseRise = 0.001 // relative upward drift of Gauge.BaseLatency per second
)

// Read returns the utilization, from 0 to 1, over a period in which the given number of commands completed. meanLatency
// includes their time in the leader's command queue.
func (g *Gauge) Read(elapsed time.Duration, commands int, meanLatency time.Duration) float64 {
	if elapsed <= 0 {
		return 0
	}
	if g.BaseLatency == 0 {
		g.BaseLatency = baseMax
	}
	g.BaseLatency = time.Duration(float64(g.BaseLatency) * math.Exp(baseRise*elapsed.Seconds()))
	if meanLatency > 0 {
		g.BaseLatency = min(g.BaseLatency, meanLatency)
	}
	g.BaseLatency = min(max(g.BaseLatency, baseMin), baseMax)
	utilization := float64(commands) / elapsed.Seconds() * g.CommandCost.Seconds()
	if meanLatency > g.BaseLatency {
		utilization = max(utilization, 1-float64(g.BaseLatency)/float64(meanLatency))
	}
	return min(utilization, 1)
}
