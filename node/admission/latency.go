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
	Holds, Checkouts   int           // answered requests
	Hold, Checkout     time.Duration // their 90th percentiles; a checkout includes the call to the payment provider
	FastestHold        time.Duration // lowest latency of a successful hold since the sale began; 0: not known
	OrdersPerSecondMax float64       // orders per second allowed by the provider's rate limit; 0: unknown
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
	reportLife = 3 * time.Second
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

// Merged combines the recent reports for an event, and drops old ones. Latencies are weighted by their requests. The
// lowest rate limit applies.
func (r *Reports) Merged(now time.Duration, event holdfast.EventID) (all Report) {
	var hold, checkout float64
	for from, one := range r.latest {
		if now-one.at > reportLife {
			delete(r.latest, from)
		} else if from.event == event {
			all.Holds, hold = all.Holds+one.Holds, hold+float64(one.Hold)*float64(one.Holds)
			all.Checkouts, checkout = all.Checkouts+one.Checkouts, checkout+float64(one.Checkout)*float64(one.Checkouts)
			all.FastestHold = max(all.FastestHold, one.FastestHold)
			all.OrdersPerSecondMax = LowerLimit(all.OrdersPerSecondMax, one.OrdersPerSecondMax)
		}
	}
	all.Hold, all.Checkout = time.Duration(hold/float64(max(all.Holds, 1))), time.Duration(checkout/float64(max(all.Checkouts, 1)))
	return all
}

// LowerLimit returns the lower of two limits, where 0 means unlimited.
func LowerLimit(a, b float64) float64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// holdAim returns the target for the 90th percentile of hold latency, in seconds. The target is low because frontends
// cannot measure how long a request waited for the CPU: under load, buyers see a 99th percentile about five times as
// high. It is raised if even the fastest hold was slow, since the cause is then the network or the disks.
func holdAim(fastest time.Duration) float64 {
	if fastest == 0 {
		return holdAimMax
	}
	return min(max(4*fastest.Seconds(), holdAimMin), holdAimMax)
}

// Targets for the 90th-percentile latency of holds and checkouts, in seconds.
const (
	holdAimMin  = 0.010
	holdAimMax  = 0.025
	checkoutAim = 1.5
	baseSeconds = 10. // smoothing time constant for Latency.Base
)

// Latency tracks the latency of one kind of request, in seconds.
type Latency struct {
	Recent [3]float64 // the last three reports; their median ignores one bad second, such as an election
	// Base is the latency under light load. It reflects delays that admitting fewer visitors cannot fix, such as a slow
	// network or provider. A new leader has to measure it again.
	Base float64
}

// slowness records a reported latency, which is 0 if there were no requests. It returns the recent median divided by
// the larger of aim and twice l.Base, so a result above 1 means too slow. The flags tell it that load is light enough
// to measure l.Base: early at the start of the sale, and few while admission is at its minimum.
func (l *Latency) slowness(report time.Duration, aim float64, early, few bool, dt float64) float64 {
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

// worst returns the highest of the last three reports, on the same scale as slowness.
func (l *Latency) worst(aim float64) float64 { return slices.Max(l.Recent[:]) / max(aim, 2*l.Base) }
