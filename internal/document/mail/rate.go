package mail

import (
	"math"
	"slices"
	"time"
)

// rateEstimate learns an email server's rate limit from its refusals. Pausing after each would be as fast. But a server that
// counts by the minute would then get its minute's emails in one second, and refuse sign-in codes for the other 59.
//
// Like TCP CUBIC, it stays near the measured rate for a while, and then speeds up faster and faster until the next refusal.
// The zero value knows of no limit.
type rateEstimate struct {
	accepted    []time.Time   // the latest acceptedMax, oldest first
	period      time.Duration // over which the server seems to count: the longest time that it has refused
	measuredGap time.Duration
	measuredAt  time.Time
}

const (
	acceptedMax = 4096
	acceptedMin = 4 // fewer emails before a refusal say nothing about a rate
	// The rate has doubled after doublingPeriods, and has no limit after forgetPeriods.
	doublingPeriods = 4
	forgetPeriods   = 16
)

func (r *rateEstimate) accept(now time.Time) {
	r.accepted = append(r.accepted[max(len(r.accepted)+1-acceptedMax, 0):], now)
}

// measure takes the time in which the server has refused all emails.
func (r *rateEstimate) measure(from, until time.Time) {
	if r.gap(from) == 0 {
		r.period = time.Second
		r.measuredGap = 0 // a longer period must not bring back a rate that was forgotten
	}
	r.period = max(r.period, until.Sub(from))
	first, _ := slices.BinarySearchFunc(r.accepted, from.Add(-r.period), time.Time.Compare)
	if recent := r.accepted[first:]; len(recent) >= acceptedMin {
		r.measuredGap = until.Sub(recent[0]) / time.Duration(len(recent))
		r.measuredAt = until
	} else if r.gap(until) == 0 {
		// Other frontends have used up the limit. A burst now would do the same to them, and all would take turns without ever
		// learning the rate. So this is a slow start, which lasts as long as the refusals did.
		r.period = until.Sub(from) / forgetPeriods
		r.measuredGap = min(pauseMax, r.period)
		r.measuredAt = until
	}
}

// gap returns the time between two emails.
func (r *rateEstimate) gap(now time.Time) time.Duration {
	age := now.Sub(r.measuredAt)
	if age >= forgetPeriods*r.period {
		return 0
	}
	x := float64(age) / float64(doublingPeriods*r.period)
	return time.Duration(float64(r.measuredGap) / math.Exp2(x*x))
}
