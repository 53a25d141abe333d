package admission

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Report is what one frontend measured for one event in the last second.
type Report struct {
	HoldCount, CheckoutCount     int           // number of answered requests of each kind
	HoldLatency, CheckoutLatency time.Duration // 90th percentiles; checkouts include the payment provider's time
	FastestHold                  time.Duration // lowest latency of a successful hold since the sale began; 0: not known
	OrdersPerSecondMax           float64       // orders per second allowed by the provider's rate limit; 0: unknown
}

// Reports stores the latest latency report from each frontend for each event. The zero value is ready to use. It is not
// safe for concurrent use. Times passed to its methods must come from a monotonic clock.
type Reports struct{ latest map[reporter]timedReport }

type reporter struct {
	event    holdfast.EventID
	frontend string
}

type timedReport struct {
	Report
	at time.Duration
}

const (
	reportTTL  = 3 * time.Second // older reports are discarded
	reportsMax = 4096            // limit on stored reports; once it is reached, new senders are ignored
)

// Add stores a frontend's report for an event, replacing its previous one.
func (r *Reports) Add(now time.Duration, event holdfast.EventID, frontend string, report Report) {
	if r.latest == nil {
		r.latest = map[reporter]timedReport{}
	}
	key := reporter{event, frontend}
	if _, known := r.latest[key]; known || len(r.latest) < reportsMax {
		r.latest[key] = timedReport{report, now}
	}
}

// Merged combines the frontends' recent latency reports for an event into one, and deletes expired reports. Latencies
// are averaged, weighted by the number of requests. FastestHold is the highest value reported, and the rate limit the
// lowest.
func (r *Reports) Merged(now time.Duration, event holdfast.EventID) (merged Report) {
	var holdSum, checkoutSum float64
	for from, report := range r.latest {
		if now-report.at > reportTTL {
			delete(r.latest, from)
		} else if from.event == event {
			merged.HoldCount, holdSum = merged.HoldCount+report.HoldCount, holdSum+float64(
				report.HoldLatency,
			)*float64(
				report.HoldCount,
			)
			merged.CheckoutCount, checkoutSum = merged.CheckoutCount+report.CheckoutCount, checkoutSum+float64(
				report.CheckoutLatency,
			)*float64(
				report.CheckoutCount,
			)
			merged.FastestHold = max(merged.FastestHold, report.FastestHold)
			merged.OrdersPerSecondMax = LowerLimit(merged.OrdersPerSecondMax, report.OrdersPerSecondMax)
		}
	}
	merged.HoldLatency, merged.CheckoutLatency = time.Duration(
		holdSum/float64(max(merged.HoldCount, 1)),
	), time.Duration(
		checkoutSum/float64(max(merged.CheckoutCount, 1)),
	)
	return merged
}

// LowerLimit returns the lower of two limits, where 0 means unlimited.
func LowerLimit(a, b float64) float64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// holdLatencyGoal returns the goal for the 90th-percentile latency of hold requests, in seconds. The goal is four times
// the latency of the fastest hold seen, so that a slow network or disk is not mistaken for overload.
//
// The goal is kept between holdGoalMin and holdGoalMax. Both are well below the 50 ms that buyers should see, because
// the frontends' measurements miss the time that a request waits for the CPU. Under load, the 99th percentile that
// buyers see is about five times the measured value.
func holdLatencyGoal(fastest time.Duration) float64 {
	if fastest == 0 {
		return holdGoalMax
	}
	return min(max(4*fastest.Seconds(), holdGoalMin), holdGoalMax)
}

// Goals for the 90th-percentile latency of holds and checkouts, in seconds.
const (
	holdGoalMin  = 0.010
	holdGoalMax  = 0.025
	checkoutGoal = 1.5
	baseSeconds  = 10. // smoothing time constant for LatencyTracker.Base
)

// LatencyTracker tracks the latency of one kind of request, in seconds.
type LatencyTracker struct {
	Recent [3]float64 // the last three reported latencies; taking their median filters out a single spike
	// Base is the latency under light load. It reflects delays that admitting fewer visitors cannot fix, such as a slow
	// network or provider. A new leader has to measure it again.
	Base float64
}

// slowness records a reported latency (0 if there were no requests), and returns the median of the last three reports
// divided by the latency goal. A result above 1 means too slow. The goal is raised to at least twice the latency under
// light load (l.Base).
//
// slowness also updates l.Base when the sale has just started, few visitors are browsing, or the latency is below it.
func (l *LatencyTracker) slowness(
	report time.Duration,
	goal float64,
	saleJustStarted, fewVisitors bool,
	dt float64,
) float64 {
	a, b, c := l.Recent[1], l.Recent[2], report.Seconds()
	l.Recent = [3]float64{a, b, c}
	median := max(min(a, b), min(max(a, b), c))
	if l.Base == 0 && saleJustStarted {
		l.Base = median
	} else if median > 0 && (fewVisitors || median < l.Base) {
		l.Base += (median - l.Base) * (1 - math.Exp(-dt/baseSeconds))
	}
	return median / max(goal, 2*l.Base)
}

// worst returns the highest of the last three reported latencies, divided by the latency goal. The goal is raised to at
// least twice the latency under light load (l.Base).
func (l *LatencyTracker) worst(goal float64) float64 {
	return slices.Max(l.Recent[:]) / max(goal, 2*l.Base)
}
