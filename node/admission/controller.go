package admission

import (
	"math"
	"time"

	"github.com/holdfast-db/holdfast"
)

// Inputs are the measurements that the shard's leader passes to each Controller.Step.
//
// A waiting visitor is "called" when their turn comes. They then have a limited time, the call window, to "arrive",
// that is, to open a shopping session. Letters such as C and φ refer to the formulas in docs/admission.md.
type Inputs struct {
	Waiting        int // visitors in the queue who have not been called
	Called         int // visitors whose turn has come and who still have time to open a session (C)
	CalledRecently int // the subset of Called whose turn came only recently; see RecentCallDivisor
	Sessions       int // open shopping sessions (A)
	Browsing       int // open sessions that have no hold yet (A₀)

	FreeUnits int // tickets that are available now (F)
	Capacity  int // total number of tickets of the event

	CalledTotal    uint64 // visitors whose turn has come since the queue opened
	ArrivedTotal   uint64 // sessions opened since the queue opened
	ArrivalMsTotal uint64 // time that visitors took to open a session after their turn came, summed
	HeldTotal      uint64 // sessions that got a hold
	UnitsTotal     uint64 // tickets in the holds counted by HeldTotal
	SoldTotal      uint64 // sessions that ended with an order

	Utilization        float64       // the shard's utilization since the last step, from 0 to 1; see Gauge
	Ceiling            int           // the organizer's limit of open sessions
	CallsPerSecondMax  float64       // the organizer's limit of admitted visitors per second; 0: none
	OrdersPerSecondMax float64       // orders per second that the payment provider accepts; 0: no limit
	CallWindow         time.Duration // how long a visitor has to open a session once their turn has come

	// 90th-percentile latencies at the frontends over the last second; 0 if there were no such requests.
	HoldLatency, CheckoutLatency time.Duration
	FastestHold                  time.Duration // lowest latency of a successful hold so far; 0 if unknown

	Paused bool // the organizer paused the queue, or the event is not on sale
}

// RecentCallDivisor sets the period that Inputs.Recent covers, which is Inputs.Window divided by this number.
const RecentCallDivisor = 8

// Tuning constants of the controller. "The target" is the desired number of visitors who are choosing seats
// (Controller.Target). "The ceiling" is the organizer's limit on open sessions. See also docs/admission.md.
const (
	utilizationGoal      = 0.5  // desired utilization of the shard
	utilizationSaturated = 0.95 // at or above this utilization, no visitor is admitted
	growMax              = 1.15 // the target grows by at most a factor of √growMax per second
	// The target shrinks by at most a factor of √shrinkMax per second, or shrinkMax if requests are slow.
	shrinkMax           = 0.7
	growAboveShare      = 0.8 // the target grows only if the number of browsing visitors reaches this share of it
	predictionFactorMax = 2   // the predicted load is at most this multiple of the current one
	slewShare           = 0.1 // the number of browsing visitors may grow by this share of the target per second

	overcommit            = 1.2  // admit 20% more visitors than the remaining tickets can serve
	overcommitNearSellOut = 1.0  // replaces overcommit when the event is nearly sold out
	nearSellOutShare      = 0.01 // "nearly sold out" means that at most this share of the tickets is free

	initialTarget = 40      // initial target, capped at startShare of the ceiling
	rampUpShare   = 0.25    // the quick initial ramp-up ends when the target reaches this share of the ceiling
	rampUpGain    = 8       // during the ramp-up, each hold raises the target by at most this many visitors
	rampUpLead    = 4       // the ramp-up keeps the target within (1 + startLead) times the browsing visitors
	targetMin     = 4       // lowest target when requests are slow
	floorShare    = 1. / 32 // high shard utilization stops lowering the target at this share of the ceiling

	fillSeconds = 4. // seconds over which the number of browsing visitors is brought to the target
	// headroomSeconds is the time over which the number of open sessions is raised to the organizer's limit. It is long
	// because visitors who are admitted together also leave together, which would make the load oscillate.
	headroomSeconds    = 30.
	rateSeconds        = 10. // smoothing time constant for rates
	utilizationSeconds = 4.  // smoothing time constant for utilization
	estimateSeconds    = 90. // smoothing time constant for the estimates
	stepSecondsMax     = 2.  // cap on the elapsed time of one step
)

// The priors are the initial values of Estimates, before any visitor has been observed. Each prior is averaged with the
// real observations as if it had been observed as many times as its weight.
const (
	showUpPrior, showUpWeight = 0.9, 5
	unitsPrior, unitsWeight   = 2.0, 5
	holdsPrior, holdsWeight   = 0.9, 20
	ordersPrior, ordersWeight = 0.8, 100
	// Time that a visitor takes to open a session, as a share of Inputs.Window.
	arrivalPrior, arrivalWeight = 1. / 24, 20
)

// Controller decides how many visitors to admit from the waiting room. The zero value is ready to use for a waiting
// room that has just opened.
type Controller struct {
	Target       float64 // desired number of visitors who are choosing seats; 0 before the first step
	PendingCalls float64 // estimated number of visitors whose turn has come but who have not yet had time to react
	Carry        float64 // fraction left over when the last step rounded down to whole visitors

	Utilization     float64 // the shard's utilization, smoothed
	ArrivalRate     float64 // opened sessions per second, smoothed
	BrowsingEndRate float64 // sessions per second that stopped looking for seats, smoothed
	SessionEndRate  float64 // ended sessions per second, smoothed
	WorkRate        float64 // commands per second divided by the commands of an average session, smoothed

	HoldLatency, CheckoutLatency LatencyTracker
	Slowness                     float64 // latency divided by its goal, for holds or checkouts, whichever is worse

	// The following fields are running sums in which older observations gradually lose weight. Arrived/Due estimates
	// the share of visitors who open a session when their turn comes.
	ArrivedSum, DueSum                       float64
	ArrivalSecondsSum                        float64 // ArrivalSeconds/Arrived estimates the time that visitors take to open a session
	UnitsSum, HoldsSum                       float64 // Units/Holds estimates the tickets per hold
	SessionsWithHoldSum, FinishedBrowsingSum float64 // Held/Opened estimates the holds per session
	OrdersSum, EndedSessionsSum              float64 // Orders/Closed estimates the orders per session

	LastInputs    Inputs // previous step's inputs, used to compute the growth of the totals
	HasLastInputs bool   // true once Last is valid
}

// Estimates describe the behaviour of visitors. The symbols in parentheses are those of docs/admission.md.
type Estimates struct {
	ShowUpRate       float64 // share of visitors who open a session when their turn comes (ŝ)
	UnitsPerHold     float64 // tickets per hold (û)
	HoldsPerSession  float64 // holds per session (ĥ)
	OrdersPerSession float64 // orders per session (ĉ)
	ExpectedArrivals float64 // visitors whose turn has come and who are still expected to open a session (E)
	ArrivalSeconds   float64 // mean seconds from a visitor's turn until they open a session (τ)
}

// Estimates returns the current estimates of visitor behaviour, or default values if no visitor has been observed yet.
func (m *Controller) Estimates() Estimates {
	e := Estimates{
		ShowUpRate:       estimateRatio(m.ArrivedSum, m.DueSum, showUpPrior, showUpWeight, 0.05, 1),
		UnitsPerHold:     estimateRatio(m.UnitsSum, m.HoldsSum, unitsPrior, unitsWeight, 1, 64),
		HoldsPerSession:  estimateRatio(m.SessionsWithHoldSum, m.FinishedBrowsingSum, holdsPrior, holdsWeight, 0.05, 1),
		OrdersPerSession: estimateRatio(m.OrdersSum, m.EndedSessionsSum, ordersPrior, ordersWeight, 0.05, 1),
	}
	e.ExpectedArrivals = e.ShowUpRate * m.PendingCalls
	window := max(m.LastInputs.CallWindow.Seconds(), 1)
	e.ArrivalSeconds = estimateRatio(m.ArrivalSecondsSum, m.ArrivedSum, window*arrivalPrior, arrivalWeight, 0.5, window/4)
	return e
}

func estimateRatio(part, whole, prior, weight, low, high float64) float64 {
	return min(max((part+prior*weight)/(whole+weight), low), high)
}

// Handover is the controller state that is replicated, so that a new leader can continue where the old one stopped.
type Handover struct {
	Target          float64       // the last value of Controller.Target; 0 if no controller has run yet
	Utilization     float64       // the shard's utilization, from 0 to 1
	MeanSessionTime time.Duration // mean duration of a session; 0: none has ended
}

// Resume builds the controller for a newly elected leader, so that it admits visitors at about the same rate as the
// previous leader did.
func Resume(f Inputs, left Handover) Controller {
	m := Controller{LastInputs: f, HasLastInputs: true, Target: left.Target, Utilization: left.Utilization}
	if f.CalledTotal == 0 {
		return m
	}
	// Initialize the estimates from the totals of the sale so far. Scale the totals down to at most resumeWeight
	// visitors, so that new observations can still change the estimates.
	gone, arrived := float64(f.CalledTotal)-float64(f.CalledRecently), float64(f.ArrivedTotal)
	scale := min(1, resumeWeight/max(gone, arrived, 1))
	m.ArrivedSum, m.DueSum, m.ArrivalSecondsSum = arrived*scale, max(gone, arrived)*scale, float64(f.ArrivalMsTotal)/1000*scale
	m.UnitsSum, m.HoldsSum = float64(f.UnitsTotal)*scale, float64(f.HeldTotal)*scale
	m.SessionsWithHoldSum, m.FinishedBrowsingSum = float64(f.HeldTotal)*scale, arrived*scale
	m.OrdersSum, m.EndedSessionsSum = float64(f.SoldTotal)*scale, max(arrived-float64(f.Sessions), float64(f.SoldTotal))*scale

	// Pending is not replicated, so estimate it. Dividing f.Recent by the mean time that a visitor is counted in it
	// (the variable stay) gives the admission rate. That rate times the mean delay until a visitor opens a session
	// gives the number of visitors still on their way.
	e := m.Estimates()
	window := max(f.CallWindow.Seconds(), 1) / RecentCallDivisor
	stay := e.ShowUpRate*e.ArrivalSeconds*(1-math.Exp(-window/e.ArrivalSeconds)) + (1-e.ShowUpRate)*window
	m.PendingCalls = float64(f.CalledRecently) / max(stay, 1e-3) * e.ArrivalSeconds
	// By Little's law, sessions end at a rate of the open sessions divided by their mean duration.
	if left.MeanSessionTime > 0 {
		m.SessionEndRate = float64(f.Sessions) / max(left.MeanSessionTime.Seconds(), 1)
		m.BrowsingEndRate, m.ArrivalRate, m.WorkRate = m.SessionEndRate, m.SessionEndRate, m.SessionEndRate
	}
	return m
}

// resumeWeight limits how much the past influences a new leader's estimates: all earlier visitors together count as at
// most this many observations.
const resumeWeight = 500

// Step updates the controller with new measurements; elapsed is the time since the previous Step. It returns how many
// waiting visitors to admit now, and which limit determined that number.
func (m *Controller) Step(f Inputs, elapsed time.Duration) (count int, why holdfast.LimitedBy) {
	dt := min(max(elapsed.Seconds(), 0), stepSecondsMax)
	m.updateEstimates(&f, dt)
	e := m.Estimates()
	first := max(1, min(initialTarget, rampUpShare*float64(f.Ceiling)))
	if m.Target == 0 {
		m.Target = first
	}
	early, few := m.Target >= first && f.ArrivedTotal <= initialTarget, m.Target <= 2*targetMin && f.Browsing <= 8*targetMin
	m.Slowness = max(m.HoldLatency.slowness(f.HoldLatency, holdLatencyGoal(f.FastestHold), early, few, dt),
		m.CheckoutLatency.slowness(f.CheckoutLatency, checkoutGoal, early, few, dt))
	m.adjustTarget(&f, e, dt)
	count, why = m.limitCalls(&f, e, dt)
	m.LastInputs, m.HasLastInputs = f, true
	return count, why
}

func (m *Controller) updateEstimates(f *Inputs, dt float64) {
	if !m.HasLastInputs {
		m.LastInputs = *f
	}
	// Add the visitors whom the shard actually admitted, which may be fewer than the last Step asked for.
	m.PendingCalls += growth(f.CalledTotal, m.LastInputs.CalledTotal)
	due := m.PendingCalls * (1 - math.Exp(-dt/m.Estimates().ArrivalSeconds))
	m.PendingCalls -= due
	arrived, held := growth(f.ArrivedTotal, m.LastInputs.ArrivedTotal), growth(f.HeldTotal, m.LastInputs.HeldTotal)
	units, sold := growth(f.UnitsTotal, m.LastInputs.UnitsTotal), growth(f.SoldTotal, m.LastInputs.SoldTotal)
	left := max(0, arrived-float64(f.Browsing-m.LastInputs.Browsing)) // visitors who found seats or gave up
	ended := max(0, arrived-float64(f.Sessions-m.LastInputs.Sessions))

	keep := math.Exp(-dt / estimateSeconds)
	fade := func(sum *float64, add float64) { *sum = *sum*keep + add }
	fade(&m.ArrivedSum, arrived)
	fade(&m.DueSum, due)
	fade(&m.ArrivalSecondsSum, growth(f.ArrivalMsTotal, m.LastInputs.ArrivalMsTotal)/1000)
	fade(&m.UnitsSum, units)
	fade(&m.HoldsSum, held)
	fade(&m.SessionsWithHoldSum, held)
	fade(&m.FinishedBrowsingSum, left) // count only visitors who have finished browsing; the others may still get a hold
	fade(&m.OrdersSum, sold)
	fade(&m.EndedSessionsSum, ended)
	m.DueSum = max(m.DueSum, m.ArrivedSum) // keeps the show-up rate, Arrived/Due, at or below 1

	if dt == 0 {
		return
	}
	e := m.Estimates()
	blend := func(rate *float64, now, seconds float64) { *rate += (now - *rate) * (1 - math.Exp(-dt/seconds)) }
	blend(&m.Utilization, f.Utilization, utilizationSeconds)
	blend(&m.ArrivalRate, arrived/dt, rateSeconds)
	blend(&m.BrowsingEndRate, left/dt, rateSeconds)
	blend(&m.SessionEndRate, ended/dt, rateSeconds)
	// Convert the command rate to sessions per second. Opening a session takes one command, a hold takes one, and a
	// purchase takes two.
	blend(&m.WorkRate, (arrived+held+2*sold)/dt/(1+e.HoldsPerSession+2*e.OrdersPerSession), rateSeconds)
}

func growth(now, before uint64) float64 {
	if now < before {
		return 0
	}
	return float64(now - before)
}

// PredictedUtilization predicts the shard's utilization, including the load that newly admitted visitors have yet to cause.
func (m *Controller) PredictedUtilization() float64 {
	if m.Utilization <= 0 || m.WorkRate <= 0 {
		return m.Utilization
	}
	return m.Utilization * min(max(1, m.ArrivalRate/m.WorkRate), predictionFactorMax)
}

// adjustTarget updates m.Target, the desired number of browsing visitors. It lowers the target if requests are slow or
// the shard is predicted to be too busy. Otherwise it raises the target, provided that the actual number is close to
// it.
func (m *Controller) adjustTarget(f *Inputs, e Estimates, dt float64) {
	ceiling, browsing, busy := max(1, float64(f.Ceiling)), float64(f.Browsing)+e.ExpectedArrivals, 0.
	if m.Target > floorShare*ceiling {
		busy = m.PredictedUtilization() / utilizationGoal
	}
	// Ramp up quickly, like TCP slow start: each new hold raises the target. The increase shrinks as latency or
	// utilization approaches its goal. The worst recent latency counts as well as the median, because a new leader has
	// too few reports for a median.
	headroom := math.Pow(max(1-max(m.Slowness, m.HoldLatency.worst(holdLatencyGoal(f.FastestHold)), busy), 0), 2)
	started := m.Target + rampUpGain*headroom*growth(f.HeldTotal, m.LastInputs.HeldTotal)
	m.Target = max(m.Target, min(started, rampUpShare*ceiling, browsing*(1+rampUpLead*headroom)))

	g := min(max(math.Pow(max(busy, 1e-3), -0.25), math.Sqrt(shrinkMax)), math.Sqrt(growMax))
	if m.Slowness > 1 {
		g = min(g, max(math.Pow(m.Slowness, -0.25), shrinkMax))
	} else {
		g = min(g, 1+(growMax-1)*math.Pow(1-m.Slowness, 2))
	}
	if g < 1 || browsing >= growAboveShare*m.Target {
		m.Target = min(max(m.Target*math.Pow(g, dt), targetMin), ceiling)
	}
}

// limitCalls returns how many waiting visitors may be admitted now, and which limit determined that number.
func (m *Controller) limitCalls(f *Inputs, e Estimates, dt float64) (int, holdfast.LimitedBy) {
	switch {
	case f.Paused:
		m.Carry = 0
		return 0, holdfast.LimitedByPause
	case f.Waiting <= 0:
		m.Carry = 0
		return 0, holdfast.LimitedByEmptyQueue
	case f.FreeUnits <= 0:
		m.Carry = 0
		return 0, holdfast.LimitedByStock
	case f.Utilization >= utilizationSaturated && m.Utilization >= utilizationSaturated:
		m.Carry = 0
		return 0, holdfast.LimitedByOverload
	}
	browsing := float64(f.Browsing) + e.ExpectedArrivals
	allowed, why := math.Inf(1), holdfast.LimitedByTarget
	bound := func(people float64, by holdfast.LimitedBy) {
		if people < allowed {
			allowed, why = people, by
		}
	}
	// Admit a replacement for each visitor who finishes browsing, but fewer while requests are slow.
	replaced := m.BrowsingEndRate / max(m.Slowness, 1)
	bound((replaced+(m.Target-browsing)/fillSeconds)*dt/e.ShowUpRate, holdfast.LimitedByTarget)
	// Limit how fast the number of browsing visitors grows. The limit is higher if visitors finish browsing quickly.
	slew := max(slewShare, m.BrowsingEndRate/float64(f.Browsing+1))
	bound((replaced+slew*m.Target)*dt/e.ShowUpRate, holdfast.LimitedByRampUp)
	headroom := float64(f.Ceiling) - float64(f.Sessions) - e.ExpectedArrivals
	bound(min(headroom, (m.SessionEndRate+headroom/headroomSeconds)*dt)/e.ShowUpRate, holdfast.LimitedByCeiling)
	bound((stockLimit(f, e)-browsing)/e.ShowUpRate, holdfast.LimitedByStock)
	if f.OrdersPerSecondMax > 0 {
		bound(f.OrdersPerSecondMax*dt/(e.ShowUpRate*e.OrdersPerSession), holdfast.LimitedByProvider)
	}
	if f.CallsPerSecondMax > 0 {
		bound(f.CallsPerSecondMax*dt, holdfast.LimitedByRate)
	}
	if browsing < 0.5 && f.Sessions < f.Ceiling {
		allowed = max(allowed, 1/e.ShowUpRate) // tickets are available but no visitor is browsing, so admit at least one
	}
	m.Carry += max(allowed, 0)
	count := int(m.Carry)
	m.Carry -= float64(count)
	if count >= f.Waiting {
		count, why, m.Carry = f.Waiting, holdfast.LimitedByEmptyQueue, 0
	}
	return count, why
}

// stockLimit returns how many visitors may browse at once without too many of them finding nothing. It divides the
// available tickets by the average size of a hold, and multiplies the result by an overcommit factor.
func stockLimit(f *Inputs, e Estimates) float64 {
	phi := overcommit
	if float64(f.FreeUnits) <= nearSellOutShare*float64(f.Capacity) {
		phi = overcommitNearSellOut
	}
	return phi * float64(f.FreeUnits) / e.UnitsPerHold
}

// StockLimit returns how many visitors may browse at once, given the number of tickets that are still available.
func (m *Controller) StockLimit(f *Inputs) float64 { return stockLimit(f, m.Estimates()) }
