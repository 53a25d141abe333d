package admission

import (
	"math"
	"time"

	"github.com/holdfast-db/holdfast"
)

// Inputs are the measurements that the leader passes to each Controller.Step. A visitor is "called" when their turn
// comes, and "arrives" by opening a session. Totals count from the opening of the queue. Letters such as C and φ refer
// to the formulas in docs/admission.md.
type Inputs struct {
	Waiting  int // visitors in the queue who have not been called
	Called   int // C: called, not arrived, and still within their call window
	Recent   int // subset of Called: called in the last 1/RecentCallDivisor of the window
	Active   int // A: open sessions
	Browsing int // A₀: open sessions without a hold

	Free     int // F: units that can be held now
	Capacity int // total units of the event

	CalledTotal  uint64 // called visitors
	ArrivedTotal uint64 // sessions opened
	ArrivalMs    uint64 // call-to-arrival time, summed over all sessions
	HeldTotal    uint64 // sessions that got a hold
	UnitsTotal   uint64 // units of these holds
	SoldTotal    uint64 // sessions that ended with an order

	Busy               float64       // u: utilization of the commit path since the last step, 0 to 1: see Gauge
	Ceiling            int           // the organizer's limit of open sessions
	RateMax            float64       // the organizer's limit of admitted visitors per second; 0: none
	OrdersPerSecondMax float64       // R: orders per second that the payment provider accepts; 0: no limit
	Window             time.Duration // how long a called visitor has to arrive

	// 90th-percentile latencies at the frontends over the last second; 0 if there were no such requests.
	HoldLatency, CheckoutLatency time.Duration
	FastestHold                  time.Duration // lowest latency of a successful hold so far; 0 if unknown

	Paused bool // the organizer paused the queue, or the event is not on sale
}

// RecentCallDivisor defines Inputs.Recent, which covers the last 1/RecentCallDivisor of the call window.
const RecentCallDivisor = 8

// Tuning constants of the controller. "The target" is Controller.Target, and "the ceiling" is the limit on open
// sessions. docs/admission.md shows the effect of other values.
const (
	busyAim        = 0.5  // desired utilization of the commit path
	busySaturated  = 0.95 // at or above this utilization, no visitor is called
	growMax        = 1.15 // the target grows by at most a factor of √growMax per second
	shrinkMax      = 0.7  // the target shrinks by at most √shrinkMax per second (shrinkMax if requests are slow)
	usedShare      = 0.8  // the target grows only while this share of it is in use
	pendingLoadMax = 2    // the predicted load is at most this multiple of the current one
	slewShare      = 0.1  // share of the target that may be admitted per second, on top of replacing departures

	overcommit     = 1.2  // φ: browsing visitors allowed per hold that the free stock can satisfy
	overcommitLast = 1.0  // replaces overcommit when the event is nearly sold out
	lastShare      = 0.01 // overcommitLast applies when at most this share of the units is free

	startTarget = 40      // initial target, capped at startShare of the ceiling
	startShare  = 0.25    // slow start: fast holds raise the target up to this share of the ceiling
	startGain   = 8       // slow start: largest increase of the target per fast hold
	startLead   = 4       // slow start: the target is at most (1 + startLead) times the browsing visitors
	floorTarget = 4       // lowest target when requests are slow
	floorShare  = 1. / 32 // lowest target, as a share of the ceiling, when only the commit path is busy

	fillSeconds = 4. // seconds over which the number of browsing visitors is brought to the target
	// headroomSeconds is the time over which sessions are filled up to the ceiling. It is long because visitors who are
	// admitted together also leave together.
	headroomSeconds = 30.
	rateSeconds     = 10. // smoothing time constant for rates
	busySeconds     = 4.  // smoothing time constant for utilization
	ratioSeconds    = 90. // smoothing time constant for the estimates
	stepSecondsMax  = 2.  // cap on the elapsed time of one step
)

// Priors are the estimates used before any visitor is observed. Each weight says how many observations its prior is
// worth.
const (
	showUpPrior, showUpWeight   = 0.9, 5
	unitsPrior, unitsWeight     = 2.0, 5
	holdsPrior, holdsWeight     = 0.9, 20
	ordersPrior, ordersWeight   = 0.8, 100
	arrivalPrior, arrivalWeight = 1. / 24, 20 // delay from call to arrival, as a share of the call window
)

// Controller decides how many waiting visitors are called from the queue. It has no state besides its fields. The zero
// value suits a queue that has just opened.
type Controller struct {
	Target  float64 // B*: desired number of browsing visitors; 0 before the first step
	Pending float64 // called visitors, weighted by the probability that they will still arrive
	Carry   float64 // fraction of a visitor, carried over from the last step

	Busy    float64 // u: utilization of the commit path, smoothed
	Inflow  float64 // opened sessions per second, smoothed
	Leaving float64 // sessions per second that stopped looking for seats, smoothed
	Ending  float64 // ended sessions per second, smoothed
	Work    float64 // command rate, expressed in sessions per second; smoothed

	Hold, Checkout Latency
	Slowness       float64 // s: latency divided by its goal, for holds or checkouts, whichever is worse

	// The following sums decay exponentially, and their ratios give the Estimates. Arrived counts the called visitors
	// who arrived, and Due those who should have arrived by now.
	Arrived, Due   float64
	ArrivalSeconds float64 // seconds until arrival, summed over Arrived
	Units, Holds   float64 // Units/Holds estimates the units per hold
	Held, Opened   float64 // Held/Opened estimates the holds per session
	Orders, Closed float64 // Orders/Closed estimates the orders per session

	Last   Inputs // previous step's inputs, used to compute the growth of the totals
	Primed bool   // true once Last is valid
}

// Estimates describe the behaviour of visitors.
type Estimates struct {
	ShowUp   float64 // ŝ: share of called visitors who arrive
	Units    float64 // û: units per hold
	Holds    float64 // ĥ: holds per session
	Orders   float64 // ĉ: orders per session
	Expected float64 // E: called visitors who are still expected
	Delay    float64 // τ: mean seconds from the call to the session
}

// Estimates returns the current estimates. Before the first visitor they are the priors.
func (m *Controller) Estimates() Estimates {
	e := Estimates{
		ShowUp: ratio(m.Arrived, m.Due, showUpPrior, showUpWeight, 0.05, 1),
		Units:  ratio(m.Units, m.Holds, unitsPrior, unitsWeight, 1, 64),
		Holds:  ratio(m.Held, m.Opened, holdsPrior, holdsWeight, 0.05, 1),
		Orders: ratio(m.Orders, m.Closed, ordersPrior, ordersWeight, 0.05, 1),
	}
	e.Expected = e.ShowUp * m.Pending
	window := max(m.Last.Window.Seconds(), 1)
	e.Delay = ratio(m.ArrivalSeconds, m.Arrived, window*arrivalPrior, arrivalWeight, 0.5, window/4)
	return e
}

func ratio(part, whole, prior, weight, low, high float64) float64 {
	return min(max((part+prior*weight)/(whole+weight), low), high)
}

// Handover is the part of the replicated state from which the next leader resumes.
type Handover struct {
	Target  float64       // the last value of Controller.Target; 0 if no controller has run yet
	Busy    float64       // u: utilization of the commit path
	Session time.Duration // mean duration of a session; 0: none has ended
}

// Resume returns the controller of a new leader, which continues the current flow of visitors.
func Resume(f Inputs, left Handover) Controller {
	m := Controller{Last: f, Primed: true, Target: left.Target, Busy: left.Busy}
	if f.CalledTotal == 0 {
		return m
	}
	// Use the history of all earlier visitors, but cap its weight at resumeWeight visitors.
	gone, arrived := float64(f.CalledTotal)-float64(f.Recent), float64(f.ArrivedTotal)
	scale := min(1, resumeWeight/max(gone, arrived, 1))
	m.Arrived, m.Due, m.ArrivalSeconds = arrived*scale, max(gone, arrived)*scale, float64(f.ArrivalMs)/1000*scale
	m.Units, m.Holds = float64(f.UnitsTotal)*scale, float64(f.HeldTotal)*scale
	m.Held, m.Opened = float64(f.HeldTotal)*scale, arrived*scale
	m.Orders, m.Closed = float64(f.SoldTotal)*scale, max(arrived-float64(f.Active), float64(f.SoldTotal))*scale

	// Estimate Pending from f.Recent. A called visitor counts in Recent for stay seconds on average, so the call rate
	// is Recent/stay. Multiplying that by the mean arrival delay gives the visitors still on their way.
	e := m.Estimates()
	window := max(f.Window.Seconds(), 1) / RecentCallDivisor
	stay := e.ShowUp*e.Delay*(1-math.Exp(-window/e.Delay)) + (1-e.ShowUp)*window
	m.Pending = float64(f.Recent) / max(stay, 1e-3) * e.Delay
	// By Little's law, sessions end at a rate of the open sessions divided by their mean duration.
	if left.Session > 0 {
		m.Ending = float64(f.Active) / max(left.Session.Seconds(), 1)
		m.Leaving, m.Inflow, m.Work = m.Ending, m.Ending, m.Ending
	}
	return m
}

// resumeWeight caps the weight, in visitors, of past observations in a new leader's estimates.
const resumeWeight = 500

// Step runs the controller for the time since the last step. It returns how many visitors to call now, and which limit
// was active.
func (m *Controller) Step(f Inputs, elapsed time.Duration) (count int, why holdfast.LimitedBy) {
	dt := min(max(elapsed.Seconds(), 0), stepSecondsMax)
	m.updateEstimates(&f, dt)
	e := m.Estimates()
	first := max(1, min(startTarget, startShare*float64(f.Ceiling)))
	if m.Target == 0 {
		m.Target = first
	}
	early, few := m.Target >= first && f.ArrivedTotal <= startTarget, m.Target <= 2*floorTarget && f.Browsing <= 8*floorTarget
	m.Slowness = max(m.Hold.slowness(f.HoldLatency, holdAim(f.FastestHold), early, few, dt),
		m.Checkout.slowness(f.CheckoutLatency, checkoutAim, early, few, dt))
	m.adjustTarget(&f, e, dt)
	count, why = m.limitCalls(&f, e, dt)
	m.Last, m.Primed = f, true
	return count, why
}

func (m *Controller) updateEstimates(f *Inputs, dt float64) {
	if !m.Primed {
		m.Last = *f
	}
	// Count the visitors who were actually called, which may be fewer than the last step requested.
	m.Pending += growth(f.CalledTotal, m.Last.CalledTotal)
	due := m.Pending * (1 - math.Exp(-dt/m.Estimates().Delay))
	m.Pending -= due
	arrived, held := growth(f.ArrivedTotal, m.Last.ArrivedTotal), growth(f.HeldTotal, m.Last.HeldTotal)
	units, sold := growth(f.UnitsTotal, m.Last.UnitsTotal), growth(f.SoldTotal, m.Last.SoldTotal)
	left := max(0, arrived-float64(f.Browsing-m.Last.Browsing)) // visitors who found seats or gave up
	ended := max(0, arrived-float64(f.Active-m.Last.Active))

	keep := math.Exp(-dt / ratioSeconds)
	fade := func(sum *float64, add float64) { *sum = *sum*keep + add }
	fade(&m.Arrived, arrived)
	fade(&m.Due, due)
	fade(&m.ArrivalSeconds, growth(f.ArrivalMs, m.Last.ArrivalMs)/1000)
	fade(&m.Units, units)
	fade(&m.Holds, held)
	fade(&m.Held, held)
	fade(&m.Opened, left) // count only visitors who have finished browsing; the others may still get a hold
	fade(&m.Orders, sold)
	fade(&m.Closed, ended)
	m.Due = max(m.Due, m.Arrived) // keeps the show-up rate, Arrived/Due, at or below 1

	if dt == 0 {
		return
	}
	e := m.Estimates()
	blend := func(rate *float64, now, seconds float64) { *rate += (now - *rate) * (1 - math.Exp(-dt/seconds)) }
	blend(&m.Busy, f.Busy, busySeconds)
	blend(&m.Inflow, arrived/dt, rateSeconds)
	blend(&m.Leaving, left/dt, rateSeconds)
	blend(&m.Ending, ended/dt, rateSeconds)
	// A session causes about one command to open it, one for a hold, and two for the payment.
	blend(&m.Work, (arrived+held+2*sold)/dt/(1+e.Holds+2*e.Orders), rateSeconds)
}

func growth(now, before uint64) float64 {
	if now < before {
		return 0
	}
	return float64(now - before)
}

// Load predicts the utilization of the commit path, including the load that newly arrived visitors have yet to cause.
func (m *Controller) Load() float64 {
	if m.Busy <= 0 || m.Work <= 0 {
		return m.Busy
	}
	return m.Busy * min(max(1, m.Inflow/m.Work), pendingLoadMax)
}

// adjustTarget lowers the target if buyers' requests are slow, or if the commit path is, or will be, too busy. Otherwise
// it raises the target while it is in use.
func (m *Controller) adjustTarget(f *Inputs, e Estimates, dt float64) {
	ceiling, browsing, busy := max(1, float64(f.Ceiling)), float64(f.Browsing)+e.Expected, 0.
	if m.Target > floorShare*ceiling {
		busy = m.Load() / busyAim
	}
	// As in TCP slow start, each fast response raises the target. Latency rises steeply near the limit, so the
	// increments shrink well before it.
	// One slow report is enough to stop this growth, because a new leader has no median yet.
	headroom := math.Pow(max(1-max(m.Slowness, m.Hold.worst(holdAim(f.FastestHold)), busy), 0), 2)
	started := m.Target + startGain*headroom*growth(f.HeldTotal, m.Last.HeldTotal)
	m.Target = max(m.Target, min(started, startShare*ceiling, browsing*(1+startLead*headroom)))

	g := min(max(math.Pow(max(busy, 1e-3), -0.25), math.Sqrt(shrinkMax)), math.Sqrt(growMax))
	if m.Slowness > 1 {
		g = min(g, max(math.Pow(m.Slowness, -0.25), shrinkMax))
	} else {
		g = min(g, 1+(growMax-1)*math.Pow(1-m.Slowness, 2))
	}
	if g < 1 || browsing >= usedShare*m.Target {
		m.Target = min(max(m.Target*math.Pow(g, dt), floorTarget), ceiling)
	}
}

// limitCalls returns how many visitors may be called now, and which limit determined that.
func (m *Controller) limitCalls(f *Inputs, e Estimates, dt float64) (int, holdfast.LimitedBy) {
	switch {
	case f.Paused:
		m.Carry = 0
		return 0, holdfast.LimitedByPause
	case f.Waiting <= 0:
		m.Carry = 0
		return 0, holdfast.LimitedByQueue
	case f.Free <= 0:
		m.Carry = 0
		return 0, holdfast.LimitedByStock
	case f.Busy >= busySaturated && m.Busy >= busySaturated:
		m.Carry = 0
		return 0, holdfast.LimitedBySaturated
	}
	browsing := float64(f.Browsing) + e.Expected
	allowed, why := math.Inf(1), holdfast.LimitedByTarget
	bound := func(people float64, by holdfast.LimitedBy) {
		if people < allowed {
			allowed, why = people, by
		}
	}
	// Admit a replacement for each visitor who finishes browsing, but fewer while requests are slow.
	replaced := m.Leaving / max(m.Slowness, 1)
	bound((replaced+(m.Target-browsing)/fillSeconds)*dt/e.ShowUp, holdfast.LimitedByTarget)
	// Limit how fast admission ramps up. The sooner visitors finish browsing, the faster it may.
	slew := max(slewShare, m.Leaving/float64(f.Browsing+1))
	bound((replaced+slew*m.Target)*dt/e.ShowUp, holdfast.LimitedBySlew)
	headroom := float64(f.Ceiling) - float64(f.Active) - e.Expected
	bound(min(headroom, (m.Ending+headroom/headroomSeconds)*dt)/e.ShowUp, holdfast.LimitedByCeiling)
	bound((stockRule(f, e)-browsing)/e.ShowUp, holdfast.LimitedByStock)
	if f.OrdersPerSecondMax > 0 {
		bound(f.OrdersPerSecondMax*dt/(e.ShowUp*e.Orders), holdfast.LimitedByProvider)
	}
	if f.RateMax > 0 {
		bound(f.RateMax*dt, holdfast.LimitedByRate)
	}
	if browsing < 0.5 && f.Active < f.Ceiling {
		allowed = max(allowed, 1/e.ShowUp) // units are free but no visitor is browsing: admit one
	}
	m.Carry += max(allowed, 0)
	count := int(m.Carry)
	m.Carry -= float64(count)
	if count >= f.Waiting {
		count, why, m.Carry = f.Waiting, holdfast.LimitedByQueue, 0
	}
	return count, why
}

// stockRule returns how many visitors may browse at once, given the free units: the number of holds that these can
// satisfy, times an overcommit factor.
func stockRule(f *Inputs, e Estimates) float64 {
	phi := overcommit
	if float64(f.Free) <= lastShare*float64(f.Capacity) {
		phi = overcommitLast
	}
	return phi * float64(f.Free) / e.Units
}

// StockRule returns how many visitors may browse at once, given the number of free units.
func (m *Controller) StockRule(f *Inputs) float64 { return stockRule(f, m.Estimates()) }
