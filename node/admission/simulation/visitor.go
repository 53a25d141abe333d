package simulation

// This file simulates what a visitor does after being admitted from the waiting room. Each action that needs a command
// goes through the simulated shard.

// callVisitor tells a visitor that their turn has come. The visitor may or may not open a session in time.
func (r *run) callVisitor(number int) {
	window := r.Window.Seconds()
	delay := r.exponential(r.ShowDelay)
	if r.rng.Float64() < r.ShowUp && delay < window {
		called := r.now
		r.after(delay, func() { r.startSession(called) })
		return
	}
	called := int(r.now)
	r.after(window, func() {
		r.called--
		r.outstanding[called]--
		r.missed++
		if r.rng.Float64() < r.Return {
			r.after(60+120*r.rng.Float64(), func() {
				r.deferred = append(r.deferred, requeued{number, r.served + requeueAfter})
			})
		}
	})
}

func (r *run) startSession(called float64) {
	// At the session limit the shard refuses the visitor, who retries a second later.
	if r.active >= r.Ceiling {
		r.after(1, func() { r.startSession(called) })
		return
	}
	r.shard.submit(func(float64) {
		r.called--
		r.outstanding[int(called)]--
		r.limit.addArrival(called)
		r.arrivalMs += uint64((r.now - called) * 1000)
		r.active++
		r.browsing++
		r.arrivedTotal++
		begun := r.now
		r.after(3+r.logNormal(r.BrowseTime), func() { r.requestHold(begun, r.units(), 0) })
	})
}

// units randomly picks how many tickets a visitor wants.
func (r *run) units() int {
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
func (r *run) requestHold(begun float64, units, tries int) {
	r.shard.submit(func(ms float64) {
		// Add the frontends' latency: 4 ms when idle, rising steeply as they approach saturation.
		if r.Frontends > 0 {
			ms += 4 / max(1-float64(r.browsing)/float64(r.Frontends), 0.002)
		}
		r.second = append(r.second, ms)
		r.holds = append(r.holds, timedHold{r.now, ms})
		switch {
		case r.free >= units:
			r.hold(begun, units)
		case tries < 2 && r.rng.Float64() < 0.7:
			// Most refused visitors try again, asking for fewer tickets if only a few are left.
			if r.free > 0 {
				units = min(units, r.free)
			}
			r.after(2+6*r.rng.Float64(), func() { r.requestHold(begun, units, tries+1) })
		default:
			r.foundNothing++
			r.browsing--
			r.end(begun)
		}
	})
}

// hold simulates a visitor who has a hold and may or may not pay for it.
func (r *run) hold(begun float64, units int) {
	r.free -= units
	r.held += units
	r.browsing--
	r.heldTotal++
	r.unitsTotal += uint64(units)
	back := func() {
		r.held -= units
		r.free += units
		r.end(begun)
	}
	pay := 5 + r.logNormal(r.Pay)
	ttl := r.TTL.Seconds()
	switch p := r.rng.Float64(); {
	case p < r.PayShare && pay < ttl:
		// A purchase costs the shard two commands: one to begin the payment and one for the sale.
		r.after(pay, func() {
			r.shard.submit(func(float64) {
				r.shard.submit(func(float64) {
					r.held -= units
					r.sold += units
					r.soldTotal++
					r.limit.addSale(units)
					r.end(begun)
					r.paidAt = append(r.paidAt, r.now)
				})
			})
		})
	case r.rng.Float64() < r.ReleaseShare:
		r.after(min(r.exponential(r.Pay), ttl), func() { r.shard.submit(func(float64) { back() }) })
	default:
		r.expire(r.now, ttl, back)
	}
}

// end closes a session and updates the moving average of session durations.
func (r *run) end(begun float64) {
	r.active--
	lasted := r.now - begun
	if r.sessionS == 0 {
		r.sessionS = lasted
	}
	r.sessionS += (lasted - r.sessionS) / 16
}

// expire schedules the callback for when a hold expires. Periods without a leader postpone that, because the hold clock
// stops during them.
func (r *run) expire(from, left float64, back func()) {
	for _, f := range r.Faults {
		if f.Slower == 0 && from < f.To && from+left > f.From {
			left += f.To - max(from, f.From)
		}
	}
	r.after(left, back)
}
