package admission

import (
	"math"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Inputs are the measurements that the shard's leader passes to each Controller.Step.
//
// A visitor is "called" when their turn comes, and has "arrived" once they open a session. Letters in parentheses, such
// as (C), are the symbols used in docs/admission.md.
type Inputs struct {
	Waiting        int // visitors in the queue who have not been called
	Called         int // called visitors who have not arrived, and whose call window is still open (C)
	CalledRecently int // the part of Called that was called only recently; see RecentCallDivisor
	Sessions       int // open sessions (A)
	Browsing       int // open sessions that have no hold yet (A₀)

	FreeUnits int // seats and other tickets that are available now (F)
	Capacity  int // total number of tickets of the event

	CalledTotal    uint64 // visitors called since the queue opened
	ArrivedTotal   uint64 // sessions opened since the queue opened
	ArrivalMsTotal uint64 // time from call to arrival, summed over all sessions
	HeldTotal      uint64 // sessions that got a hold
	UnitsTotal     uint64 // tickets in the holds counted by HeldTotal
	SoldTotal      uint64 // sessions that ended with an order

	Utilization        float64       // the shard's utilization since the last step, from 0 to 1; see Gauge
	Ceiling            int           // the organizer's limit on open sessions
	CallsPerSecondMax  float64       // the organizer's limit on visitors called per second; 0: none
	OrdersPerSecondMax float64       // orders per second that the payment provider accepts; 0: no limit
	CallWindow         time.Duration // how long a called visitor has to arrive

	// 90th-percentile latencies at the frontends over the last second; 0 if there were no such requests.
	HoldLatency, CheckoutLatency time.Duration
	FastestHold                  time.Duration // lowest latency of a successful hold so far; 0 if unknown

	Paused bool // the organizer paused the queue, or the event is not on sale
}

// RecentCallDivisor defines "recently" for Inputs.CalledRecently: one eighth of the time that a visitor has to enter.
const RecentCallDivisor = 8

// Tuning constants of the admission controller. "The target" is the desired number of visitors who are browsing for
// seats (Controller.Target). "The ceiling" is the organizer's limit on open sessions. See also docs/admission.md.
const (
	utilizationGoal      = 0.5  // desired utilization of the shard
	utilizationSaturated = 0.95 // at or above this utilization, no visitor is admitted
	growMax              = 1.15 // the target grows by at most a factor of √growMax per second
	// The target shrinks by at most a factor of √shrinkMax per second, or shrinkMax while requests are slow.
	shrinkMax           = 0.7
	growAboveShare      = 0.8 // the target grows only if the number of browsing visitors reaches this share of it
	predictionFactorMax = 2   // the predicted utilization is at most this multiple of the current one
	slewShare           = 0.1 // slew rate: browsing visitors may increase by this share of the target per second

	overcommit            = 1.2  // admit 20% more visitors than the remaining tickets can serve
	overcommitNearSellOut = 1.0  // replaces overcommit when the event is nearly sold out
	nearSellOutShare      = 0.01 // "nearly sold out" means that at most this share of the tickets is free

	initialTarget = 40      // capped at rampUpShare of the ceiling
	rampUpShare   = 0.25    // the quick initial ramp-up ends when the target reaches this share of the ceiling
	rampUpGain    = 8       // during the ramp-up, each hold raises the target by at most this many visitors
	rampUpLead    = 4       // the ramp-up keeps the target within (1 + rampUpLead) times the browsing visitors
	targetMin     = 4       // slow requests never push the target below this
	floorShare    = 1. / 32 // below this share of the ceiling, high utilization stops lowering the target

	fillSeconds = 4. // time over which the number of browsing visitors is brought to the target
	// headroomSeconds is the time over which the number of open sessions is raised to its limit. It is long because
	// visitors who are admitted together also leave together, which would make the load oscillate.
	headroomSeconds    = 30.
	rateSeconds        = 10. // smoothing time constant for rates
	utilizationSeconds = 4.  // smoothing time constant for utilization
	estimateSeconds    = 90. // smoothing time constant for Estimates
	stepSecondsMax     = 2.  // cap on the elapsed time of one step
)

// The priors are the initial values of Estimates, before any visitor has been observed. A prior with weight 5 counts as
// five observations, so real observations soon outweigh it.
const (
	showUpPrior, showUpWeight = 0.9, 5
	unitsPrior, unitsWeight   = 2.0, 5
	holdsPrior, holdsWeight   = 0.9, 20
	ordersPrior, ordersWeight = 0.8, 100
	// Initial estimate of how long a visitor takes to enter the shop, as a fraction of the time that they are allowed.
	arrivalPrior, arrivalWeight = 1. / 24, 20
)

// Controller decides how many visitors to admit from the waiting room. The zero value is ready to use for a waiting
// room that has just opened.
type Controller struct {
	Target       float64 // desired number of browsing visitors; 0 before the first step
	PendingCalls float64 // estimated number of called visitors who have not had time to react yet
	Carry        float64 // fraction left over when the last step rounded down to whole visitors

	// These values are smoothed over time. The rates are in sessions per second.
	Utilization     float64 // of the shard, from 0 to 1
	ArrivalRate     float64 // sessions that open
	BrowsingEndRate float64 // sessions that stop browsing, because they get a hold or end
	SessionEndRate  float64 // sessions that end
	WorkRate        float64 // the rate of commands, divided by the commands of an average session

	HoldLatency, CheckoutLatency LatencyTracker
	// Slowness is the measured latency divided by its goal, for holds or checkouts, whichever is worse. A value above 1
	// means too slow.
	Slowness float64

	// These are running sums in which older observations gradually lose weight. The Estimates method divides the first
	// field of each pair by the second: for example, UnitsSum/HoldsSum estimates the tickets per hold.
	ArrivedSum, DueSum                       float64 // DueSum counts called visitors who have had time to react
	UnitsSum, HoldsSum                       float64
	SessionsWithHoldSum, FinishedBrowsingSum float64
	OrdersSum, EndedSessionsSum              float64
	ArrivalSecondsSum                        float64 // time from call to arrival; divided by ArrivedSum

	LastInputs    Inputs // of the previous step, to compute how much the totals have grown
	HasLastInputs bool
}

// Estimates are running estimates of how visitors behave. The parentheses give their symbols in docs/admission.md.
type Estimates struct {
	ShowUpRate       float64 // share of called visitors who arrive (ŝ)
	UnitsPerHold     float64 // tickets per hold (û)
	HoldsPerSession  float64 // holds per session (ĥ)
	OrdersPerSession float64 // orders per session (ĉ)
	ExpectedArrivals float64 // called visitors who are still expected to arrive (E)
	ArrivalSeconds   float64 // mean time from call to arrival (τ)
}

// Estimates returns the current estimates of visitor behaviour, or default values if no visitor has been observed yet.
func (c *Controller) Estimates() Estimates {
	est := Estimates{
		ShowUpRate:       estimateRatio(c.ArrivedSum, c.DueSum, showUpPrior, showUpWeight, 0.05, 1),
		UnitsPerHold:     estimateRatio(c.UnitsSum, c.HoldsSum, unitsPrior, unitsWeight, 1, 64),
		HoldsPerSession:  estimateRatio(c.SessionsWithHoldSum, c.FinishedBrowsingSum, holdsPrior, holdsWeight, 0.05, 1),
		OrdersPerSession: estimateRatio(c.OrdersSum, c.EndedSessionsSum, ordersPrior, ordersWeight, 0.05, 1),
	}
	est.ExpectedArrivals = est.ShowUpRate * c.PendingCalls
	window := max(c.LastInputs.CallWindow.Seconds(), 1)
	est.ArrivalSeconds = estimateRatio(
		c.ArrivalSecondsSum,
		c.ArrivedSum,
		window*arrivalPrior,
		arrivalWeight,
		0.5,
		window/4,
	)
	return est
}

// estimateRatio returns part/whole, clamped to the range [low, high]. It mixes in an initial guess, prior, which counts
// as much as `weight` observations.
func estimateRatio(part, whole, prior, weight, low, high float64) float64 {
	return min(max((part+prior*weight)/(whole+weight), low), high)
}

// Handover is the controller state that is replicated, so that a new leader can continue where the old one stopped.
type Handover struct {
	Target          float64       // the last value of Controller.Target; 0 if no controller has run yet
	Utilization     float64       // the shard's utilization, from 0 to 1
	MeanSessionTime time.Duration // 0 if no session has ended yet
}

// Resume builds the controller for a newly elected leader, so that it admits visitors at about the same rate as the
// previous leader did.
func Resume(inputs Inputs, handover Handover) Controller {
	c := Controller{LastInputs: inputs, HasLastInputs: true, Target: handover.Target, Utilization: handover.Utilization}
	if inputs.CalledTotal == 0 {
		return c
	}
	// Start the controller's estimates from the totals of the sale so far. Scale the totals down as if there had been
	// at most resumeWeight visitors. Otherwise they would outweigh all new measurements.
	due, arrived := float64(inputs.CalledTotal)-float64(inputs.CalledRecently), float64(inputs.ArrivedTotal)
	scale := min(1, resumeWeight/max(due, arrived, 1))
	c.ArrivedSum, c.DueSum, c.ArrivalSecondsSum = arrived*scale, max(
		due,
		arrived,
	)*scale, float64(
		inputs.ArrivalMsTotal,
	)/1000*scale
	c.UnitsSum, c.HoldsSum = float64(inputs.UnitsTotal)*scale, float64(inputs.HeldTotal)*scale
	c.SessionsWithHoldSum, c.FinishedBrowsingSum = float64(inputs.HeldTotal)*scale, arrived*scale
	c.OrdersSum, c.EndedSessionsSum = float64(
		inputs.SoldTotal,
	)*scale, max(
		arrived-float64(inputs.Sessions),
		float64(inputs.SoldTotal),
	)*scale

	// The new leader does not know PendingCalls, the number of visitors who got their turn and have yet to arrive.
	// Estimate it as the rate of new turns times the mean time until arrival. By Little's law, that rate is
	// CalledRecently / meanStay. meanStay is how long a visitor counts toward CalledRecently: until they arrive, or
	// until recentPeriod ends.
	est := c.Estimates()
	recentPeriod := max(inputs.CallWindow.Seconds(), 1) / RecentCallDivisor
	meanStay := est.ShowUpRate*est.ArrivalSeconds*(1-math.Exp(-recentPeriod/est.ArrivalSeconds)) + (1-est.ShowUpRate)*recentPeriod
	c.PendingCalls = float64(inputs.CalledRecently) / max(meanStay, 1e-3) * est.ArrivalSeconds
	// By Little's law, the rate at which sessions end is the number of open sessions divided by their mean duration.
	if handover.MeanSessionTime > 0 {
		c.SessionEndRate = float64(inputs.Sessions) / max(handover.MeanSessionTime.Seconds(), 1)
		c.BrowsingEndRate, c.ArrivalRate, c.WorkRate = c.SessionEndRate, c.SessionEndRate, c.SessionEndRate
	}
	return c
}

// resumeWeight limits how much the past influences a new leader's estimates: all earlier visitors together count as at
// most this many observations.
const resumeWeight = 500

// Step updates the controller with new measurements; elapsed is the time since the previous Step. It returns how many
// waiting visitors to admit now, and which limit determined that number.
func (c *Controller) Step(inputs Inputs, elapsed time.Duration) (count int, limitedBy holdfast.LimitedBy) {
	dt := min(max(elapsed.Seconds(), 0), stepSecondsMax)
	c.updateEstimates(&inputs, dt)
	est := c.Estimates()
	startingTarget := max(1, min(initialTarget, rampUpShare*float64(inputs.Ceiling)))
	if c.Target == 0 {
		c.Target = startingTarget
	}
	saleJustStarted, fewVisitors := c.Target >= startingTarget &&
		inputs.ArrivedTotal <= initialTarget, c.Target <= 2*targetMin &&
		inputs.Browsing <= 8*targetMin
	c.Slowness = max(
		c.HoldLatency.slowness(
			inputs.HoldLatency,
			holdLatencyGoal(inputs.FastestHold),
			saleJustStarted,
			fewVisitors,
			dt,
		),
		c.CheckoutLatency.slowness(inputs.CheckoutLatency, checkoutGoal, saleJustStarted, fewVisitors, dt),
	)
	c.adjustTarget(&inputs, est, dt)
	count, limitedBy = c.limitCalls(&inputs, est, dt)
	c.LastInputs, c.HasLastInputs = inputs, true
	return count, limitedBy
}

// updateEstimates adds the observations of the last dt seconds to the running sums and the smoothed rates.
func (c *Controller) updateEstimates(inputs *Inputs, dt float64) {
	if !c.HasLastInputs {
		c.LastInputs = *inputs
	}
	// Add the visitors whom the shard actually admitted, which may be fewer than the last Step asked for.
	c.PendingCalls += growth(inputs.CalledTotal, c.LastInputs.CalledTotal)
	due := c.PendingCalls * (1 - math.Exp(-dt/c.Estimates().ArrivalSeconds))
	c.PendingCalls -= due
	arrived, held := growth(
		inputs.ArrivedTotal,
		c.LastInputs.ArrivedTotal,
	), growth(
		inputs.HeldTotal,
		c.LastInputs.HeldTotal,
	)
	units, sold := growth(inputs.UnitsTotal, c.LastInputs.UnitsTotal), growth(inputs.SoldTotal, c.LastInputs.SoldTotal)
	finishedBrowsing := max(0, arrived-float64(inputs.Browsing-c.LastInputs.Browsing)) // got a hold or gave up
	ended := max(0, arrived-float64(inputs.Sessions-c.LastInputs.Sessions))

	keep := math.Exp(-dt / estimateSeconds)
	decayAndAdd := func(sum *float64, add float64) { *sum = *sum*keep + add }
	decayAndAdd(&c.ArrivedSum, arrived)
	decayAndAdd(&c.DueSum, due)
	decayAndAdd(&c.ArrivalSecondsSum, growth(inputs.ArrivalMsTotal, c.LastInputs.ArrivalMsTotal)/1000)
	decayAndAdd(&c.UnitsSum, units)
	decayAndAdd(&c.HoldsSum, held)
	decayAndAdd(&c.SessionsWithHoldSum, held)
	decayAndAdd(&c.FinishedBrowsingSum, finishedBrowsing) // those still browsing may yet get a hold
	decayAndAdd(&c.OrdersSum, sold)
	decayAndAdd(&c.EndedSessionsSum, ended)
	c.DueSum = max(c.DueSum, c.ArrivedSum) // keeps the show-up rate at or below 1

	if dt == 0 {
		return
	}
	est := c.Estimates()
	smooth := func(rate *float64, sample, seconds float64) { *rate += (sample - *rate) * (1 - math.Exp(-dt/seconds)) }
	smooth(&c.Utilization, inputs.Utilization, utilizationSeconds)
	smooth(&c.ArrivalRate, arrived/dt, rateSeconds)
	smooth(&c.BrowsingEndRate, finishedBrowsing/dt, rateSeconds)
	smooth(&c.SessionEndRate, ended/dt, rateSeconds)
	// Estimate sessions per second from the command rate. Opening a session takes one command, a hold takes one, and a
	// purchase takes two.
	smooth(&c.WorkRate, (arrived+held+2*sold)/dt/(1+est.HoldsPerSession+2*est.OrdersPerSession), rateSeconds)
}

// growth returns how much a total has increased, or 0 if it has decreased.
func growth(now, before uint64) float64 {
	if now < before {
		return 0
	}
	return float64(now - before)
}

// PredictedUtilization returns how busy the shard will be once newly admitted visitors start sending commands. If
// sessions open (ArrivalRate) faster than the current commands suggest (WorkRate), it scales the measured utilization
// up by that ratio.
func (c *Controller) PredictedUtilization() float64 {
	if c.Utilization <= 0 || c.WorkRate <= 0 {
		return c.Utilization
	}
	return c.Utilization * min(max(1, c.ArrivalRate/c.WorkRate), predictionFactorMax)
}

// adjustTarget updates c.Target, the desired number of browsing visitors. It lowers the target if requests are slow or
// the shard is predicted to be too busy. Otherwise it raises the target, but only if nearly that many visitors are
// browsing. With fewer visitors, the measurements do not show whether the shard could handle the target.
func (c *Controller) adjustTarget(inputs *Inputs, est Estimates, dt float64) {
	ceiling, browsing, load := max(1, float64(inputs.Ceiling)), float64(inputs.Browsing)+est.ExpectedArrivals, 0.
	if c.Target > floorShare*ceiling {
		load = c.PredictedUtilization() / utilizationGoal // above 1 is too busy
	}
	// As in TCP slow start, each new hold raises the target number of browsing visitors. The increase shrinks as
	// latency or utilization nears its goal. Use the worst recent latency in addition to the median (Slowness), because
	// a new leader has too few measurements for a median.
	headroom := math.Pow(max(1-max(c.Slowness, c.HoldLatency.worst(holdLatencyGoal(inputs.FastestHold)), load), 0), 2)
	rampedUp := c.Target + rampUpGain*headroom*growth(inputs.HeldTotal, c.LastInputs.HeldTotal)
	c.Target = max(c.Target, min(rampedUp, rampUpShare*ceiling, browsing*(1+rampUpLead*headroom)))

	// Apart from the initial ramp-up, the target number of browsing visitors is multiplied by this factor each second.
	// The exponent -0.25 keeps changes gentle: if utilization is twice its goal, the target shrinks by 16% per second.
	factor := min(max(math.Pow(max(load, 1e-3), -0.25), math.Sqrt(shrinkMax)), math.Sqrt(growMax))
	if c.Slowness > 1 {
		factor = min(factor, max(math.Pow(c.Slowness, -0.25), shrinkMax))
	} else {
		factor = min(factor, 1+(growMax-1)*math.Pow(1-c.Slowness, 2))
	}
	if factor < 1 || browsing >= growAboveShare*c.Target {
		c.Target = min(max(c.Target*math.Pow(factor, dt), targetMin), ceiling)
	}
}

// limitCalls returns how many waiting visitors may be admitted now, and which limit determined that number.
func (c *Controller) limitCalls(inputs *Inputs, est Estimates, dt float64) (int, holdfast.LimitedBy) {
	switch {
	case inputs.Paused:
		c.Carry = 0
		return 0, holdfast.LimitedByPause
	case inputs.Waiting <= 0:
		c.Carry = 0
		return 0, holdfast.LimitedByEmptyQueue
	case inputs.FreeUnits <= 0:
		c.Carry = 0
		return 0, holdfast.LimitedByStock
	case inputs.Utilization >= utilizationSaturated && c.Utilization >= utilizationSaturated:
		c.Carry = 0
		return 0, holdfast.LimitedByOverload
	}
	browsing := float64(inputs.Browsing) + est.ExpectedArrivals
	allowed, limitedBy := math.Inf(1), holdfast.LimitedByTarget
	applyLimit := func(visitors float64, by holdfast.LimitedBy) {
		if visitors < allowed {
			allowed, limitedBy = visitors, by
		}
	}
	// Each limit below is a number of visitors who arrive in the shop. Not everyone uses their turn, so divide a limit
	// by the show-up rate to get the number of turns to give out.
	//
	// Admit a new visitor for each one who finishes browsing, or fewer while requests are slow.
	replaced := c.BrowsingEndRate / max(c.Slowness, 1)
	applyLimit((replaced+(c.Target-browsing)/fillSeconds)*dt/est.ShowUpRate, holdfast.LimitedByTarget)
	// Limit how fast the number of browsing visitors grows. The limit is higher if visitors finish browsing quickly.
	slew := max(slewShare, c.BrowsingEndRate/float64(inputs.Browsing+1))
	applyLimit((replaced+slew*c.Target)*dt/est.ShowUpRate, holdfast.LimitedByRampUp)
	headroom := float64(inputs.Ceiling) - float64(inputs.Sessions) - est.ExpectedArrivals
	applyLimit(min(headroom, (c.SessionEndRate+headroom/headroomSeconds)*dt)/est.ShowUpRate, holdfast.LimitedByCeiling)
	applyLimit((stockLimit(inputs, est)-browsing)/est.ShowUpRate, holdfast.LimitedByStock)
	if inputs.OrdersPerSecondMax > 0 {
		applyLimit(inputs.OrdersPerSecondMax*dt/(est.ShowUpRate*est.OrdersPerSession), holdfast.LimitedByProvider)
	}
	if inputs.CallsPerSecondMax > 0 {
		applyLimit(inputs.CallsPerSecondMax*dt, holdfast.LimitedByRate)
	}
	if browsing < 0.5 && inputs.Sessions < inputs.Ceiling {
		allowed = max(allowed, 1/est.ShowUpRate) // no visitor is browsing, so admit at least one
	}
	c.Carry += max(allowed, 0)
	count := int(c.Carry)
	c.Carry -= float64(count)
	if count >= inputs.Waiting {
		count, limitedBy, c.Carry = inputs.Waiting, holdfast.LimitedByEmptyQueue, 0
	}
	return count, limitedBy
}

// stockLimit returns how many visitors may browse at once, so that few of them find the tickets sold out. It divides
// the available tickets by the average size of a hold, and multiplies the result by an overcommit factor.
func stockLimit(inputs *Inputs, est Estimates) float64 {
	factor := overcommit
	if float64(inputs.FreeUnits) <= nearSellOutShare*float64(inputs.Capacity) {
		factor = overcommitNearSellOut
	}
	return factor * float64(inputs.FreeUnits) / est.UnitsPerHold
}

// StockLimit returns how many visitors may browse at once, given the number of tickets that are still available.
func (c *Controller) StockLimit(inputs *Inputs) float64 { return stockLimit(inputs, c.Estimates()) }
