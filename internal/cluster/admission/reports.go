package admission

import (
	"cmp"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Report is what one frontend measured for one event in the last second.
type Report struct {
	HoldCount, CheckoutCount     int           // number of answered requests of each kind
	HoldLatency, CheckoutLatency time.Duration // 90th percentiles; checkouts include the payment provider's time
	FastestHold                  time.Duration // lowest latency of a recent successful hold; 0: not known
	CPUBusy                      float64       // how saturated the cores of its process were, 0 to 1; 0: not known
	Cores                        int           // that its process may use; 0: not known
	OrdersPerSecondMax           float64       // payments that may begin per second at the provider; 0: unknown
	// FirstAsleep is the first position, counted from 1, whose page might poll too late if it were called now; 0: none.
	FirstAsleep uint64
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
	reportTTL = 3 * time.Second // older measurements are ignored
	// asleepTTL is how long FirstAsleep counts. The pages sleep on while their frontend is too busy to report.
	asleepTTL  = 10 * time.Second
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

// Merged combines the frontends' recent latency reports for an event into one, and deletes expired reports. Latencies
// are averaged, weighted by the number of requests. CPUBusy is the mean, Cores the sum, FastestHold the highest value
// reported, and the rate limit and FirstAsleep the lowest.
func (r *Reports) Merged(now time.Duration, event holdfast.EventID) (merged Report) {
	var holdSum, checkoutSum, machines float64
	for from, report := range r.latest {
		age := now - report.at
		if age > asleepTTL {
			delete(r.latest, from)
			continue
		}
		if from.event != event {
			continue
		}
		merged.FirstAsleep = LowerLimit(merged.FirstAsleep, report.FirstAsleep)
		if age <= reportTTL {
			merged.HoldCount += report.HoldCount
			merged.CheckoutCount += report.CheckoutCount
			holdSum += float64(report.HoldLatency) * float64(report.HoldCount)
			checkoutSum += float64(report.CheckoutLatency) * float64(report.CheckoutCount)
			if report.CPUBusy > 0 {
				merged.CPUBusy = merged.CPUBusy + report.CPUBusy
				machines = machines + 1
			}
			merged.Cores += report.Cores
			merged.FastestHold = max(merged.FastestHold, report.FastestHold)
			merged.OrdersPerSecondMax = LowerLimit(merged.OrdersPerSecondMax, report.OrdersPerSecondMax)
		}
	}
	merged.HoldLatency = time.Duration(holdSum / float64(max(merged.HoldCount, 1)))
	merged.CheckoutLatency = time.Duration(checkoutSum / float64(max(merged.CheckoutCount, 1)))
	merged.CPUBusy /= max(machines, 1)
	return merged
}

// Has reports whether a frontend's report for the event is stored.
func (r *Reports) Has(event holdfast.EventID) bool {
	for from := range r.latest {
		if from.event == event {
			return true
		}
	}
	return false
}

// LowerLimit returns the lower of two limits, where 0 means unlimited.
func LowerLimit[T float64 | uint64](a, b T) T { return min(cmp.Or(a, b), cmp.Or(b, a)) }
