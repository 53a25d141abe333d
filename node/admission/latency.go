package admission

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast"
)

// Report is what one frontend measured for one event in the last second.
type Report struct {
	HoldCount, CheckoutCount     int           // number of answered requests of each kind
	HoldLatency, CheckoutLatency time.Duration // 90th-percentile latencies; Checkout includes the payment provider's time
	FastestHold                  time.Duration // lowest latency of a successful hold since the sale began; 0: not known
	OrdersPerSecondMax           float64       // orders per second allowed by the provider's rate limit; 0: unknown
}

// Reports has the latest report of each frontend for each event. The zero value is ready to use. It is not safe for
// concurrent use. Times are those of a monotonic clock.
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
	reportTTL  = 3 * time.Second
	reportsMax = 4096 // limit on stored reports; once it is reached, new senders are ignored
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

// Merged combines all frontends' recent reports for an event, and deletes expired reports. It averages the latencies,
// weighted by each report's number of requests, and takes the lowest rate limit.
func (r *Reports) Merged(now time.Duration, event holdfast.EventID) (all Report) {
	var hold, checkout float64
	for from, one := range r.latest {
		if now-one.at > reportTTL {
			delete(r.latest, from)
		} else if from.event == event {
			all.HoldCount, hold = all.HoldCount+one.HoldCount, hold+float64(one.HoldLatency)*float64(one.HoldCount)
			all.CheckoutCount, checkout = all.CheckoutCount+one.CheckoutCount, checkout+float64(one.CheckoutLatency)*float64(one.CheckoutCount)
			all.FastestHold = max(all.FastestHold, one.FastestHold)
			all.OrdersPerSecondMax = LowerLimit(all.OrdersPerSecondMax, one.OrdersPerSecondMax)
		}
	}
	all.HoldLatency, all.CheckoutLatency = time.Duration(hold/float64(max(all.HoldCount, 1))), time.Duration(checkout/float64(max(all.CheckoutCount, 1)))
	return all
}

// LowerLimit returns the lower of two limits, where 0 means unlimited.
func LowerLimit(a, b float64) float64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// holdLatencyGoal returns the goal for the 90th-percentile latency of hold requests, in seconds. The goal is four times the
// fastest hold seen, within fixed bounds, so that a slow network or disk is not mistaken for overload. The bounds are
// low because frontends cannot measure how long a request waited for the CPU: under load, the 99th percentile that
// buyers see is about five times the measured value.
func holdLatencyGoal(fastest time.Duration) float64 {
	if fastest == 0 {
		return holdGoalMax
	}
	return min(max(4*fastest.Seconds(), holdGoalMin), holdGoalMax)
}

// Targets for the 90th-percentile latency of holds and checkouts, in seconds.
const (
	holdGoalMin  = 0.010
	holdGoalMax  = 0.025
	checkoutGoal = 1.5
	baseSeconds  = 10. // smoothing time constant for Latency.Base
)

// LatencyTracker tracks the latency of one kind of request, in seconds.
type LatencyTracker struct {
	Recent [3]float64 // the last three reported latencies; taking their median filters out a single spike
	// Base is the latency under light load. It reflects delays that admitting fewer visitors cannot fix, such as a slow
	// network or provider. A new leader has to measure it again.
	Base float64
}

// slowness records a reported latency (0 if there were no requests), and returns the median of the last three reports
// divided by the latency goal. A result above 1 means too slow. The goal is aim or twice l.Base, whichever is larger.
//
// It also measures l.Base while the load is light. The caller sets "early" at the start of the sale, and "few" while
// very few visitors are being admitted.
func (l *LatencyTracker) slowness(report time.Duration, aim float64, early, few bool, dt float64) float64 {
	a, b, c := l.Recent[1], l.Recent[2], report.Seconds()
	l.Recent = [3]float64{a, b, c}
	median := max(min(a, b), min(max(a, b), c))
	if l.Base == 0 && early {
		l.Base = median
	} else if median > 0 && (few || median < l.Base) {
		l.Base += (median - l.Base) * (1 - math.Exp(-dt/baseSeconds))
	}
	return median / max(aim, 2*l.Base)
}

// worst returns the highest of the last three reported latencies, divided by the latency goal.
func (l *LatencyTracker) worst(aim float64) float64 {
	return slices.Max(l.Recent[:]) / max(aim, 2*l.Base)
}
