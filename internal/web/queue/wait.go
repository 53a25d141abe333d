package queue

import (
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// WaitEstimator measures how many visitors a queue admits per second. It reports a range of rates, from which each
// visitor's wait is estimated. When the queue slows down or stops, it also reports a WaitReason to show to visitors.
// The zero value is ready to use and safe for concurrent use.
type WaitEstimator struct {
	mu           sync.Mutex
	samples      []waitSample // oldest first; at most one per second; covers the longest of rateWindows
	baselineRate float64      // the slow end of the range at an earlier time, to detect slowdowns; 0 if none
	reason       WaitReason
	reasonAt     time.Time // when reason was last set
}

type waitSample struct {
	at    time.Time
	turns uint64 // how many turns had been given in total
}

// WaitReason says why visitors must wait longer than was estimated before.
type WaitReason string

// Values of WaitReason.
const (
	WaitNormal            WaitReason = ""                    // no delay to explain
	WaitPaused            WaitReason = "paused"              // the organizer has paused the queue or the sale
	WaitNoLeader          WaitReason = "no_leader"           // the event's shard has no leader
	WaitSlower            WaitReason = "slower"              // the queue moves more slowly than before
	WaitForAvailableSeats WaitReason = "few_available_seats" // no seat is available, so the queue moves only when holds end
)

// Text returns the reason in words, for display to visitors.
func (r WaitReason) Text() string {
	return map[WaitReason]string{
		WaitPaused:            locale.Message("The organizer has paused the queue. You keep your position."),
		WaitNoLeader:          locale.Message("We are recovering from a technical problem. You keep your position."),
		WaitSlower:            locale.Message("Buyers are taking longer than before to choose their seats."),
		WaitForAvailableSeats: locale.Message("Few seats are available right now. People are admitted as seats become available."),
	}[r]
}

// rateWindows are the periods over which the queue's speed is measured. The slowest and the fastest result give the
// range of the wait estimate.
var rateWindows = []time.Duration{20 * time.Second, time.Minute, 5 * time.Minute}

const (
	sampleInterval = time.Second
	// There is no wait estimate until the samples cover this much time and this many admissions.
	observedTimeMin  = 10 * time.Second
	observedTurnsMin = 5
	// reasonLifetime is how long a WaitReason is shown after the queue has slowed down or run out of available seats.
	reasonLifetime = time.Minute
	// A queue is reported as slower (WaitSlower) when its admission rate falls below slowdownFactor times its earlier
	// rate. Smaller drops are treated as noise.
	slowdownFactor = 0.85
	// waitMax caps the wait estimate.
	waitMax = 24 * time.Hour
)

// Observe records how many visitors have been given their turn so far. stopReason says why the queue has stopped, or is
// WaitNormal if it is moving.
func (e *WaitEstimator) Observe(now time.Time, turns uint64, stopReason WaitReason) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if (e.reason == WaitPaused || e.reason == WaitNoLeader) && stopReason != e.reason {
		e.reason = WaitNormal // unlike a slowdown, these are over at a definite moment
	}
	if n := len(e.samples); n > 0 {
		if last := e.samples[n-1]; turns < last.turns {
			e.samples = e.samples[:0] // the count went down, so a new queue has started: drop the old samples
		} else if now.Sub(last.at) < sampleInterval {
			return
		}
	}
	if stopReason != WaitNormal {
		// The queue has stopped. Discard the samples, so that the idle time does not lower the admission rate that is
		// measured once the queue moves again.
		e.samples = e.samples[:0]
		e.reason = stopReason
		e.reasonAt = now
		return
	}
	longest := rateWindows[len(rateWindows)-1]
	e.samples = slices.DeleteFunc(e.samples, func(s waitSample) bool { return now.Sub(s.at) > longest })
	e.samples = append(e.samples, waitSample{now, turns})
	slow, _, ok := e.measureRates(now)
	switch {
	case !ok:
	case e.baselineRate == 0 || slow >= e.baselineRate:
		e.baselineRate = slow
	case slow < e.baselineRate*slowdownFactor:
		e.baselineRate = slow
		e.reason = WaitSlower
		e.reasonAt = now
	}
}

// measureRates measures the visitors admitted per second over each period in rateWindows, and returns the lowest and
// highest result. ok is false if there are too few samples.
func (e *WaitEstimator) measureRates(now time.Time) (slow, fast float64, ok bool) {
	if len(e.samples) < 2 {
		return 0, 0, false
	}
	last := e.samples[len(e.samples)-1]
	first := e.samples[0]
	if last.at.Sub(first.at) < observedTimeMin || last.turns-first.turns < observedTurnsMin {
		return 0, 0, false
	}
	for _, window := range rateWindows {
		from := first
		for i := len(e.samples) - 2; i >= 0 && now.Sub(e.samples[i].at) <= window; i-- {
			from = e.samples[i]
		}
		span := last.at.Sub(from.at)
		if span < observedTimeMin/2 {
			continue
		}
		rate := float64(last.turns-from.turns) / span.Seconds()
		if !ok || rate < slow {
			slow = rate
		}
		if !ok || rate > fast {
			fast = rate
		}
		ok = true
	}
	return slow, fast, ok
}

// Rates returns the speed of the queue as a range, in visitors admitted per second. Both ends are 0 if the speed is
// unknown. reason is WaitNormal unless the queue has recently slowed down or stopped.
func (e *WaitEstimator) Rates(now time.Time) (slow, fast float64, reason WaitReason) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.reason != WaitNormal && now.Sub(e.reasonAt) < reasonLifetime {
		reason = e.reason
	}
	slow, fast, ok := e.measureRates(now)
	if !ok || fast <= 0 {
		return 0, 0, reason
	}
	// The lower end of the range is at least a twentieth of the upper end, so that a brief stall does not produce an
	// absurdly long wait estimate.
	return max(min(slow, e.baselineRate), fast/20), fast, reason
}

// Availability says how likely a waiting visitor is to find an available seat.
type Availability string

// Values of Availability.
const (
	AvailabilityUnknown  Availability = "unknown"
	AvailabilityLikely   Availability = "likely"
	AvailabilityPossible Availability = "possible"
	AvailabilityUnlikely Availability = "unlikely"
	AvailabilityNone     Availability = "none"
)

// seatsPerBuyer is how many seats a buyer is expected to take. Most orders are for two.
const seatsPerBuyer = 2

// EstimateAvailability estimates whether seats will be left for a visitor, given the number of people ahead in the
// queue. It counts all available seats plus a tenth of the held seats, because about one hold in ten is abandoned.
func EstimateAvailability(available, held int, ahead uint64) Availability {
	// Supply and demand are counted in tenths of a seat.
	supply := uint64(available)*10 + uint64(held)
	demand := (ahead + 1) * seatsPerBuyer * 10
	switch {
	case available+held == 0:
		return AvailabilityNone
	case supply >= demand+demand/2:
		return AvailabilityLikely
	case supply*2 >= demand:
		return AvailabilityPossible
	default:
		return AvailabilityUnlikely
	}
}
