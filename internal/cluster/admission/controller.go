package admission

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Inputs are what the shard's leader passes to each Controller.Step. A visitor is "called" when their turn comes, and
// has "arrived" once they open a session.
type Inputs struct {
	CalledTotal    uint64 // visitors called since the queue opened
	CalledRecently int    // the part of CalledTotal that has not arrived, but was called only seconds ago
	ArrivedTotal   uint64 // sessions opened since the queue opened
	PaymentsTotal  uint64 // payments that sessions began, counted when their holds were sold or ended
	Sessions       int    // open sessions
	Browsing       int    // open sessions that have no hold yet

	SinceDraw  time.Duration
	TurnLength time.Duration // the call window
	// Vacancies is how many more visitors the seats and the ceiling allow, if all who were called still come.
	Vacancies          int
	VacanciesLimitedBy holdfast.LimitedBy

	Report // what the frontends measured in the last second
	// BatchWait is the part of Report.HoldLatency for which a hold may wait for its batch. It says nothing about the
	// servers, and so does not lower the gain.
	BatchWait time.Duration
}

// Tuning constants.
const (
	// HoldGoal is the 90th-percentile latency of holds at the frontends at which the rate of admission stops rising.
	HoldGoal = 60 * time.Millisecond
	// FrontendBatchWait is Inputs.BatchWait for a frontend that sends a batch every 48 ms, as a busy one does.
	FrontendBatchWait = 43 * time.Millisecond
	checkoutGoal      = 1500 * time.Millisecond // the same for checkouts, which include a call to the payment provider
	// On slow networks and disks the goal for holds is this multiple of the fastest hold, if that is more.
	fastestHoldFactor = 3

	cpuGoal = 0.9 // how saturated the frontends' cores should be
	// However busy they are, the gain and the arrivals a second stay above these, since a rush of
	// new visitors may be the cause. Slow holds still lower both.
	busyGain  = 0.7
	busyFloor = 16

	initialRate = 100 // arrivals a second that are allowed before the servers have shown what they can do
	gainMax     = 2   // the rate is at most this multiple of the throughput
	rampUpGain  = 1.2 // above this gain, admission counts as speeding up rather than as limited by latency

	// While both latency and CPU leave room, the rate exceeds the throughput by up to increaseMax arrivals a second: by
	// all of them on idle machines, at a gain of fullRoomGain or more.
	increaseMax  = 300
	fullRoomGain = 1.5

	// On small machines, initialRate and increaseMax are at most half of what the cores can sell to, and busyFloor leaves
	// them nine tenths of their time for new visitors.
	ratePerCore      = 20
	busyFloorPerCore = 4

	// The opening lasts for this share of a turn after the first call. By then every called page has polled: frontends
	// report the positions of those that might not (Report.FirstAsleep).
	openingShare = 3. / 8

	silentStepsMax = 10 // a request that is not answered in this many seconds has timed out

	// Time constants, in seconds.
	throughputSeconds = 1.5 // smoothing of the throughput
	floorFallSeconds  = 2.
	floorRiseSeconds  = 40.
	showUpSeconds     = 90. // smoothing of the share of visitors who arrive
	paySeconds        = 20. // smoothing of the payments that a session begins
	stepSecondsMax    = 2.  // cap on the elapsed time of one step
)

// Controller decides how many visitors to call from the waiting room of one event. Create it with Resume. It is not
// safe for concurrent use.
//
// It paces arrivals at the measured throughput times a gain, as BBR paces packets (Cardwell et al., "BBR:
// Congestion-Based Congestion Control", 2016). The gain is a gradient, the goal for latency over the measured latency,
// as in Netflix's library concurrency-limits.
type Controller struct {
	Rate        float64       // arrivals a second that the last Step allowed, before the provider's limit
	HoldLatency time.Duration // the median of the last three reports

	throughput float64 // visitors a second that the shop serves, smoothed
	floor      float64 // the rate that is allowed whatever the throughput
	carry      float64 // what the last step left over when it rounded down to whole visitors

	holds, checkouts recentLatencies
	showUp           share // called visitors who arrive
	pay              payShare
	last             Inputs
	openingFrom      time.Duration // Inputs.SinceDraw at the first call, or when sleeping pages last limited the calls
}

// Handover is the part of a Controller that is replicated, so that a new leader continues where the old one stopped.
// It is zero for a queue that has called no visitor.
type Handover struct {
	Rate        float64
	HoldLatency time.Duration
}

// Resume returns a controller for a new queue, or for a new leader of a queue that is already moving.
func Resume(in Inputs, from Handover) *Controller {
	c := &Controller{
		floor:  initialRate,
		holds:  recentLatencies{reports: [3]time.Duration{from.HoldLatency, from.HoldLatency, from.HoldLatency}},
		showUp: share{prior: 0.9, priorWeight: 20, max: 1, memorySeconds: showUpSeconds},
		pay:    payShare{ofEnded: share{prior: 1, priorWeight: 5, max: 2, memorySeconds: paySeconds}},
		last:   in,
	}
	if from.Rate > 0 {
		c.floor = min(from.Rate, initialRate)
		c.throughput = from.Rate / gain(in.withoutBatchWait(from.HoldLatency), 0, in.FastestHold)
	}
	// The sale so far counts as at most resumeWeight visitors, so that it does not outweigh what happens next.
	const resumeWeight = 500
	scale := min(1, resumeWeight/max(in.due(), 1))
	c.showUp.add(scale*float64(in.ArrivedTotal), scale*in.due(), 0)
	c.pay.add(scale*float64(in.PaymentsTotal), scale*in.ended(), scale*float64(in.Sessions), 0)
	return c
}

func (in *Inputs) withoutBatchWait(latency time.Duration) time.Duration {
	return max(latency-in.BatchWait, latency/4)
}

// withinCores limits a rate to perCore for each core of the frontends, if their number is known.
func (in *Inputs) withinCores(rate, perCore float64) float64 {
	return LowerLimit(rate, perCore*float64(in.Cores))
}

// due counts the called visitors who have arrived or have had time to.
func (in *Inputs) due() float64 { return float64(in.CalledTotal) - float64(in.CalledRecently) }

// isOpening reports whether some called visitors may not know of their turn yet. SinceDraw is negative if leaders' clocks
// differ.
func (c *Controller) isOpening(in *Inputs) bool {
	return (in.SinceDraw - c.openingFrom).Abs().Seconds() < openingShare*in.TurnLength.Seconds()
}

// Awake returns how many more visitors can be called before the first whose page may be asleep. If that is 0, the leader
// must send no command at all, because the state machine can call one visitor more than it is asked to.
func (in *Inputs) Awake() int {
	if in.FirstAsleep == 0 {
		return math.MaxInt32
	}
	return int(min(in.FirstAsleep-1-min(in.FirstAsleep-1, in.CalledTotal), math.MaxInt32))
}

// ended counts the sessions that are over.
func (in *Inputs) ended() float64 { return float64(in.ArrivedTotal) - float64(in.Sessions) }

// progress counts the visitors whom the shop has served. A visitor counts by the share of their work that is done: a
// quarter with the arrival, a quarter with the hold, and half with the end of the session.
func (in *Inputs) progress() float64 {
	return float64(in.ArrivedTotal) - float64(in.Browsing)/4 - float64(in.Sessions)/2
}

// Step takes new measurements; elapsed is the time since the previous Step, and 0 for the first. It returns how many
// visitors to call for the next second, and which limit gave that number. The state machine calls fewer if the seats,
// the organizer's limits or the queue's length demand it.
func (c *Controller) Step(in Inputs, elapsed time.Duration) (count int, limitedBy holdfast.LimitedBy) {
	if in.CalledTotal == 0 {
		c.openingFrom = in.SinceDraw
	}
	count, limitedBy = c.pace(in, elapsed)
	if awake := in.Awake(); awake < count {
		c.openingFrom = in.SinceDraw
		return awake, holdfast.LimitedByRampUp
	}
	return count, limitedBy
}

// pace is Step without regard to sleeping pages.
func (c *Controller) pace(in Inputs, elapsed time.Duration) (count int, limitedBy holdfast.LimitedBy) {
	dt := min(max(elapsed.Seconds(), 0), stepSecondsMax)
	if dt > 0 {
		served := max(in.progress()-c.last.progress(), 0) / elapsed.Seconds()
		c.throughput += (served - c.throughput) * (1 - math.Exp(-dt/throughputSeconds))
	}
	c.showUp.add(float64(in.ArrivedTotal)-float64(c.last.ArrivedTotal), in.due()-c.last.due(), dt)
	c.pay.add(float64(in.PaymentsTotal)-float64(c.last.PaymentsTotal), in.ended()-c.last.ended(),
		float64(in.Sessions-c.last.Sessions), dt)
	// One busy second is often a garbage collection, which takes all idle time but gives way to other work.
	cpuBusy := min(in.CPUBusy, (in.CPUBusy+cmp.Or(c.last.CPUBusy, in.CPUBusy))/2)
	c.last = in
	c.HoldLatency = c.holds.median(in.HoldLatency)
	checkoutLatency := c.checkouts.median(in.CheckoutLatency)

	g := gain(in.withoutBatchWait(c.HoldLatency), checkoutLatency, in.FastestHold)
	// The floor gets a sale going, whose throughput is still 0. It falls quickly on servers that are too weak for it.
	seconds := floorRiseSeconds
	if g < 1 {
		seconds = floorFallSeconds
	}
	c.floor = min(max(c.floor*math.Pow(g, dt/seconds), 1), initialRate)
	latencyRoom := min((g-1)/(fullRoomGain-1), 1)
	if cpuBusy > 0 { // a frontend cannot time how long a request waited for the CPU before it was read
		g = min(g, max(math.Pow((1-cpuBusy)/(1-cpuGoal), 0.25), busyGain))
	}
	c.Rate = max(c.throughput*g, c.leastRate(&in, g, latencyRoom, cpuBusy))

	rate := c.Rate
	limitedBy = holdfast.LimitedByLatency
	if g > rampUpGain {
		limitedBy = holdfast.LimitedByRampUp
	}
	allowed := in.providerRate(c.pay.value(), checkoutLatency)
	if allowed > 0 && allowed < rate {
		rate = allowed
		limitedBy = holdfast.LimitedByProvider
	}
	showUp := c.showUp.value()
	if c.isOpening(&in) && showUp < c.showUp.prior {
		// The missing visitors may only be late. Call no others in their place, although the state machine keeps seats and
		// sessions for them only during an eighth of the turn.
		showUp = c.showUp.prior
		if float64(in.Vacancies) < rate/showUp {
			return in.Vacancies, in.VacanciesLimitedBy
		}
	}
	whole, rest := math.Modf(c.carry + rate/showUp)
	c.carry = rest
	return int(min(whole, math.MaxInt32)), limitedBy
}

// providerRate returns the arrivals a second that the provider allows, or 0 if its limit is unknown.
//
// A backlog at the provider shrinks only while fewer payments begin than it allows. Holding visitors back has no effect until
// those who are browsing have chosen, so the cut is spread over that time. A deeper one would leave the provider idle afterwards.
func (in *Inputs) providerRate(paymentsPerSession float64, checkoutLatency time.Duration) float64 {
	rate := in.OrdersPerSecondMax / paymentsPerSession
	if rate <= 0 || checkoutLatency <= checkoutGoal {
		return rate
	}
	drainSeconds := max(float64(in.Browsing)/rate, checkoutGoal.Seconds())
	return rate * drainSeconds / (drainSeconds + (checkoutLatency - checkoutGoal).Seconds())
}

// leastRate returns c.floor, adjusted to the frontends' CPU time if that is known. g is the gain, and latencyRoom says how far
// holds are below their goal, up to 1.
func (c *Controller) leastRate(in *Inputs, g, latencyRoom, cpuBusy float64) float64 {
	if cpuBusy <= 0 {
		return c.floor
	}
	cpuRoom := 1 - cpuBusy/cpuGoal
	whenBusy := in.withinCores(busyFloor, busyFloorPerCore)
	// Idle CPU time can serve its share of the initial rate, on top of what is being served.
	affordable := max(c.throughput*min(g, 1)+in.withinCores(initialRate, ratePerCore)*cpuRoom, whenBusy)
	// A rush can leave no CPU time for minutes. Fast holds then show that the floor has fallen too far.
	recovery := whenBusy * latencyRoom
	// The gain alone needs half a minute to get from a low throughput to a high one.
	increase := 0.0
	if latencyRoom > 0 && cpuRoom > 0 {
		increase = c.throughput + in.withinCores(increaseMax, ratePerCore)*latencyRoom*cpuRoom
	}
	return max(min(c.floor, affordable), recovery, increase)
}

// gain returns by which factor arrivals may exceed the throughput, given latencies at the 90th percentile; 0 means
// that there were no requests.
//
// Below the goal it is the fourth root of the gradient. In a simple queue (M/M/1) that is about the factor by which the
// load can still grow, so visitors who are called now and pay in a minute do not overload the servers then. Above the
// goal it is the square root, which backs off faster.
func gain(hold, checkout, fastestHold time.Duration) float64 {
	gradient := float64(max(HoldGoal, fastestHoldFactor*fastestHold)) / float64(max(hold, 1))
	if checkout > checkoutGoal {
		gradient = min(gradient, float64(checkoutGoal)/float64(checkout))
	}
	if gradient < 1 {
		return math.Sqrt(gradient)
	}
	return min(math.Pow(gradient, 0.25), gainMax)
}

// recentLatencies holds the last three reports. Their median ignores a single spike, such as an election.
type recentLatencies struct {
	reports [3]time.Duration
	silent  int // number of reports of 0 since the last other one
}

// median adds a report and returns the median. A report of 0 means that no request was answered. Servers that need
// seconds for an answer cause that too, so it counts only after more than silentStepsMax in a row.
func (r *recentLatencies) median(report time.Duration) time.Duration {
	r.silent++
	if report > 0 {
		r.silent = 0
	}
	if report > 0 || r.silent > silentStepsMax {
		r.reports = [3]time.Duration{r.reports[1], r.reports[2], report}
	}
	sorted := r.reports
	slices.Sort(sorted[:])
	return sorted[1]
}

// A share estimates part/whole from observations that lose weight with age. The prior counts as priorWeight
// observations, so that the first few visitors do not distort it.
type share struct{ part, whole, prior, priorWeight, max, memorySeconds float64 }

func (s *share) add(part, whole, seconds float64) {
	keep := math.Exp(-seconds / s.memorySeconds)
	s.part = s.part*keep + part
	s.whole = s.whole*keep + whole
}

// value is between 1/16 and s.max.
func (s *share) value() float64 {
	return min(max((s.part+s.prior*s.priorWeight)/(max(s.whole, 0)+s.priorWeight), 1./16), s.max)
}

// A payShare estimates how many payments a session begins.
//
// The sessions that have ended are a fair sample only while as many end as begin. In a sale that is speeding up they are the
// short ones, such as those of visitors who leave at once. So each session by which the shop has filled up counts as one payment.
type payShare struct {
	ofEnded share
	growth  float64 // of the number of open sessions; loses weight with age as ofEnded does
}

func (p *payShare) add(payments, ended, growth, seconds float64) {
	p.ofEnded.add(payments, ended, seconds)
	p.growth = p.growth*math.Exp(-seconds/p.ofEnded.memorySeconds) + growth
}

func (p *payShare) value() float64 {
	all := p.ofEnded
	undecided := max(p.growth, 0)
	all.add(undecided, undecided, 0)
	return all.value()
}
