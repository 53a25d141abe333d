package admission_test

import (
	"time"

	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// This file simulates what a visitor does after being admitted from the waiting room. Each action that needs a command
// goes through the simulated shard.

// callVisitor tells a visitor that they may now enter the shop. The visitor may or may not do so in time.
func (r *run) callVisitor(number int) {
	window := r.TurnLength.Seconds()
	delay := max(r.learnsOfDraw(number)-r.now, 0) + r.exponential(r.ShowDelay)
	if r.rng.Float64() < r.ShowUpShare && delay < window {
		calledAt := r.now
		r.after(delay, func() { r.startSession(calledAt) })
		return
	}
	called := int(r.now)
	r.after(window, func() {
		r.called--
		r.outstanding[called]--
		r.missedTurns++
		if r.rng.Float64() < r.ReturnShare {
			r.after(60+120*r.rng.Float64(), func() {
				r.requeued = append(r.requeued, requeuedVisitor{number, r.served + requeueAfter})
			})
		}
	})
}

// learnsOfDraw returns the second of a visitor's first poll that shows the draw. The intervals are the frontends' own.
func (r *run) learnsOfDraw(number int) float64 {
	if r.PollBudget == 0 || number >= r.WaitingAtStart {
		return 0
	}
	const cacheTime = time.Second
	at := -time.Duration(r.rng.Int64N(int64(10 * time.Minute)))
	for at < cacheTime {
		at += r.documentBeforeDraw(at).NextPoll(0, r.rng.Float64())
	}
	return at.Seconds()
}

// drawTime is second 0 of a simulation, on the frontends' clock.
var drawTime = time.Unix(1e9, 0)

func (r *run) documentBeforeDraw(sinceDraw time.Duration) *queue.StatusDocument {
	plan := queue.PollPlan{Now: drawTime.Add(sinceDraw), Budget: r.PollBudget, TurnLength: r.TurnLength}
	if !r.ManualDraw {
		plan.DrawAt = drawTime
	}
	document := &queue.StatusDocument{Joined: uint32(r.WaitingAtStart)}
	document.SetPollIntervals(plan)
	return document
}

// firstAsleep returns what the frontends report of the pages that have not learned of the draw.
func (r *run) firstAsleep() uint64 {
	if r.PollBudget == 0 {
		return 0
	}
	var promises queue.Promises
	promises.Record(drawTime, r.documentBeforeDraw(0))
	now := drawTime.Add(time.Duration(r.now * float64(time.Second)))
	if position, ok := promises.FirstAsleep(now.Add(queue.Grace(r.TurnLength))); ok {
		return uint64(position) + 1
	}
	return 0
}

func (r *run) startSession(calledAt float64) {
	// If the shop is full, the shard refuses the visitor, who retries a second later.
	if r.active >= r.Ceiling {
		r.after(1, func() { r.startSession(calledAt) })
		return
	}
	r.shard.submit(func(float64) {
		r.called--
		r.outstanding[int(calledAt)]--
		r.limit.addArrival(calledAt)
		r.active++
		r.browsing++
		r.arrivedTotal++
		switch {
		case r.LeaveShare > 0 && r.rng.Float64() < r.LeaveShare:
			r.after(r.logNormal(r.LeaveTime), func() {
				r.browsing--
				r.active--
			})
		case r.WishShare > 0 && r.rng.Float64() < r.WishShare:
			r.requestHold(r.drawTicketCount(), 0)
		default:
			r.after(r.BrowseTime.Seconds()/8+r.logNormal(r.BrowseTime), func() { r.requestHold(r.drawTicketCount(), 0) })
		}
	})
}

// drawTicketCount randomly picks how many tickets a visitor wants.
func (r *run) drawTicketCount() int {
	switch p := r.rng.Float64(); {
	case p < 0.25:
		return 1
	case p < 0.80:
		return 2
	case p < 0.90:
		return 3
	}
	return 4
}

// requestHold simulates a visitor's request for a hold. If too few tickets are left, the visitor may retry up to twice.
func (r *run) requestHold(units, tries int) {
	r.shard.submit(func(ms float64) {
		// Add the frontends' latency: 4 ms when idle, rising steeply as they approach saturation.
		if r.FrontendCapacity > 0 {
			ms += 4 / max(1-float64(r.browsing)/float64(r.FrontendCapacity), 0.002)
		}
		r.latenciesThisSecond = append(r.latenciesThisSecond, ms)
		r.holds = append(r.holds, timedHold{r.now, ms})
		switch {
		case r.available >= units:
			r.hold(units)
		case tries < 2 && r.rng.Float64() < 0.7:
			// Most refused visitors try again, asking for fewer tickets if only a few are left.
			if r.available > 0 {
				units = min(units, r.available)
			}
			r.after(2+6*r.rng.Float64(), func() { r.requestHold(units, tries+1) })
		default:
			r.foundNothing++
			r.browsing--
			r.active--
		}
	})
}

// hold simulates a visitor who has a hold and may or may not pay for it.
func (r *run) hold(units int) {
	r.available -= units
	r.held += units
	r.browsing--
	returnTickets := func() {
		r.held -= units
		r.available += units
		r.active--
	}
	pay := r.PayTime.Seconds()/12 + r.logNormal(r.PayTime)
	ttl := r.HoldTTL.Seconds()
	switch p := r.rng.Float64(); {
	case p < r.PayShare && pay < ttl:
		// A purchase costs the shard two commands: one to begin the payment and one for the sale.
		r.checkOutAfter(pay, func() {
			r.shard.submit(func(float64) {
				r.shard.submit(func(float64) {
					r.held -= units
					r.sold += units
					r.soldTotal++
					r.limit.addSale(units)
					r.active--
					r.paidAt = append(r.paidAt, r.now)
				})
			})
		})
	case r.rng.Float64() < r.ReleaseShare:
		r.after(min(r.exponential(r.PayTime), ttl), func() { r.shard.submit(func(float64) { returnTickets() }) })
	default:
		r.expire(r.now, ttl, returnTickets)
	}
}

// checkOutAfter begins a payment after the given seconds, and calls pay when the provider's rate limit allows it.
func (r *run) checkOutAfter(seconds float64, pay func()) {
	if r.ProviderCapacity == 0 {
		r.after(seconds, pay)
		return
	}
	r.after(seconds, func() {
		const burstSeconds = 0.5 // as in payment.RateBudget
		r.checkoutsBegun++
		r.providerBusyUntil = max(r.providerBusyUntil, r.now-burstSeconds) + 1/r.ProviderCapacity
		wait := max(r.providerBusyUntil-r.now, 0.01)
		r.after(wait, func() {
			r.checkoutsThisSecond = append(r.checkoutsThisSecond, wait)
			pay()
		})
	})
}

// expire schedules returnTickets for the time at which a hold expires. Periods without a leader delay the expiry,
// because the hold clock stops during them.
func (r *run) expire(from, ttl float64, returnTickets func()) {
	for _, f := range r.Faults {
		if f.LatencyFactor == 0 && from < f.To && from+ttl > f.From {
			ttl += f.To - max(from, f.From)
		}
	}
	r.after(ttl, returnTickets)
}
