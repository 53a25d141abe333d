package queue

import (
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/frontend/locale"
)

// WaitEstimator measures how fast the queue moves and estimates waits as a range. The zero value is ready to use. It
// gives no estimate until it has enough measurements. The more the measured rates vary, the wider the range. When the
// estimated wait gets longer, it also reports a WaitReason to show to visitors.
type WaitEstimator struct {
	mu           sync.Mutex
	samples      []waitSample // sorted by time, at most one a second, none older than the longest window
	baselineRate float64      // lower rate bound of the last estimate, in entries per second; 0 if none
	reason       WaitReason
	reasonAt     time.Time // when the reason was noticed
}

type waitSample struct {
	at    time.Time
	turns uint64
}

// WaitReason says why visitors must wait longer than was estimated before.
type WaitReason string

// Values of WaitReason.
const (
	WaitNormal       WaitReason = ""
	WaitPaused       WaitReason = "paused"         // the organizer stopped admission
	WaitNoLeader     WaitReason = "no_leader"      // the event's shard has no leader
	WaitSlower       WaitReason = "slower"         // the admission rate has dropped
	WaitForFreeSeats WaitReason = "few_free_seats" // people are admitted as seats become free
)

// Text returns the reason in words, for display to visitors.
func (r WaitReason) Text() string {
	return map[WaitReason]string{
		WaitPaused:       locale.Message("The organizer has paused the queue. You keep your position."),
		WaitNoLeader:     locale.Message("We are recovering from a fault. You keep your position."),
		WaitSlower:       locale.Message("People who are choosing seats take longer than those before them."),
		WaitForFreeSeats: locale.Message("Few seats are free right now. People are admitted as seats become free."),
	}[r]
}

// rateWindows are the periods over which the admission rate is measured. The slowest of the rates gives the longest
// estimated wait, and the fastest gives the shortest.
var rateWindows = []time.Duration{20 * time.Second, time.Minute, 5 * time.Minute}

const (
	sampleInterval = time.Second
	// There is no estimate until this much time has passed and this many entries have had their turn.
	observedTimeMin  = 10 * time.Second
	observedTurnsMin = 5
	// reasonLifetime is how long visitors are shown a WaitReason after their estimated wait has increased.
	reasonLifetime = time.Minute
	// WaitSlower is reported only if the admission rate falls below rateTolerance times the previous rate. Smaller
	// drops are treated as noise.
	slowdownFactor = 0.85
	// waitMax caps the wait estimate.
	waitMax = 24 * time.Hour
)

// Observe records how many entries have had their turn so far. The last argument says why the queue has stopped, or is
// WaitNormal if it is moving.
func (e *WaitEstimator) Observe(now time.Time, called uint64, stopped WaitReason) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if n := len(e.samples); n > 0 && (now.Sub(e.samples[n-1].at) < sampleInterval || called < e.samples[n-1].turns) {
		if called >= e.samples[n-1].turns {
			return
		}
		e.samples = e.samples[:0] // the count went down, so a new queue has started: drop the old samples
	}
	if stopped != WaitNormal {
		// The queue has stopped. Discard the samples, so that the idle time does not lower the rate measured after it
		// resumes.
		e.samples = e.samples[:0]
		e.reason, e.reasonAt = stopped, now
		return
	}
	longest := rateWindows[len(rateWindows)-1]
	e.samples = slices.DeleteFunc(e.samples, func(s waitSample) bool { return now.Sub(s.at) > longest })
	e.samples = append(e.samples, waitSample{now, called})
	slow, _, ok := e.measureRates(now)
	switch {
	case !ok:
	case e.baselineRate == 0 || slow >= e.baselineRate:
		e.baselineRate = slow
	case slow < e.baselineRate*slowdownFactor:
		e.baselineRate, e.reason, e.reasonAt = slow, WaitSlower, now
	}
}

// measureRates returns the slowest and the fastest rate over the windows, in entries a second.
func (e *WaitEstimator) measureRates(now time.Time) (slow, fast float64, ok bool) {
	if len(e.samples) < 2 {
		return 0, 0, false
	}
	last, first := e.samples[len(e.samples)-1], e.samples[0]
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

// Rates returns a range for the number of turns given per second. Both ends are 0 if it is unknown.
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
	// Keep the slow rate at or above a twentieth of the fast one, so that a brief stall does not produce an absurdly
	// long estimate.
	return max(min(slow, e.baselineRate), fast/20), fast, reason
}

// Jitter varies an interval by up to ±20%. The low 16 bits of spread select the amount.
func Jitter(d time.Duration, spread uint32) time.Duration {
	return d*4/5 + time.Duration(uint64(d)*2/5*uint64(spread&0xFFFF)>>16)
}

// Availability says how likely it is that a visitor finds a free seat.
type Availability string

// Values of Availability.
const (
	AvailabilityUnknown  Availability = "unknown"
	AvailabilityLikely   Availability = "likely"
	AvailabilityPossible Availability = "possible"
	AvailabilityUnlikely Availability = "unlikely"
	AvailabilityNone     Availability = "none"
)

// seatsPerBuyer is the expected number of seats per buyer, times 100. Most orders are for two seats.
const seatsPerBuyer = 200

// EstimateAvailability compares the seats that are left with those that the people ahead will take. It counts all free
// seats and a tenth of the held seats, since about one hold in ten is abandoned.
func EstimateAvailability(free, held int, ahead uint64) Availability {
	left := uint64(free)*100 + uint64(held)*10
	need := (ahead + 1) * seatsPerBuyer
	switch {
	case free+held == 0:
		return AvailabilityNone
	case left >= need+need/2:
		return AvailabilityLikely
	case left*2 >= need:
		return AvailabilityPossible
	default:
		return AvailabilityUnlikely
	}
}
