package admission_test

import (
	"container/heap"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/internal/cluster/admission"
)

// Scenario describes a sale. Scenarios returns the predefined ones.
type Scenario struct {
	Name  string
	Title string // description in one line
	Seed  uint64

	Units              int     // number of tickets for sale
	Ceiling            int     // maximum number of sessions
	OrdersPerSecondMax float64 // orders per second that the payment provider accepts; 0: no limit
	WaitingAtStart     int     // visitors who wait when the sale opens, at second 0
	Arrivals           []Flow  // visitors who arrive later
	// PollBudget is the polls a second that the frontends allow. With 0, all visitors learn of the draw at once.
	PollBudget int
	ManualDraw bool // the draw has no time that the frontends know beforehand

	ShowUpShare      float64       // share of admitted visitors who open a session in time
	ReturnShare      float64       // share of no-shows who come back later and are requeued
	ShowDelay        time.Duration // mean time from a visitor's admission until they open a session
	TurnLength       time.Duration // how long an admitted visitor has to open a session
	BrowseTime       time.Duration // mean time from the start of the session to the hold
	LeaveShare       float64       // share of sessions that end without a hold
	LeaveTime        time.Duration // their mean length
	WishShare        float64       // share of the other sessions that begin with a hold
	PayTime          time.Duration // mean time from the hold to the payment
	PayShare         float64       // share of holds that are paid
	ReleaseShare     float64       // share of the unpaid holds that are released early; the others expire
	HoldTTL          time.Duration // lifetime of a hold
	EntryLatency     time.Duration // fixed time to commit one log entry
	CommandLatency   time.Duration // additional latency per command
	ProviderCapacity float64       // payments a second beyond which checkouts wait for the provider; 0: they never wait
	FrontendCapacity int           // number of browsing visitors that saturates the frontends' CPU; 0: no limit
	OverloadedS      float64       // seconds at the start that the latency figures leave out
	Faults           []Fault
	SecondsMax       int // maximum simulated time

	// calls, if not nil, replaces what the controller asks for. Tests use it to try deliberately worse controllers.
	calls *int
}

// Flow is a stream of visitors whose join rate changes linearly.
type Flow struct {
	From, To           float64 // start and end, in seconds since the sale opened
	Rate, RateAtTheEnd float64 // visitors per second
}

// Fault is a period in which the simulated shard is slow or has no leader.
type Fault struct {
	From, To      float64 // start and end, in seconds since the sale opened
	LatencyFactor float64 // multiplier for the commit latency; 0 means that the shard has no leader
}

// Sample records the state of the simulation at the end of one second.
type Sample struct {
	Second       int
	Called       int     // visitors admitted in this second
	Arrived      int     // sessions opened in this second
	Target       float64 // arrivals a second that the controller allows
	Active       int     // open sessions
	Browsing     int     // open sessions without a hold
	Waiting      int
	Available    int // Available, Held and Sold count tickets
	Held         int
	Sold         int
	Orders       int // orders in this second
	Checkouts    int // buyers who asked to pay in this second
	HoldP99      float64
	CheckoutWait float64 // median wait for the provider, in seconds
	LimitedBy    string  // what limited admission; see holdfast.LimitedBy
	DuringFault  bool

	controllerRan bool
	couldAdmit    bool // visitors were waiting and tickets were available
}

// timedEvent is a function that runs at a given time.
type timedEvent struct {
	at  float64
	seq int // breaks ties between events at the same time
	do  func()
}

type eventQueue []timedEvent

func (a eventQueue) Len() int { return len(a) }
func (a eventQueue) Less(i, j int) bool {
	return a[i].at < a[j].at || a[i].at == a[j].at && a[i].seq < a[j].seq
}
func (a eventQueue) Swap(i, j int) { a[i], a[j] = a[j], a[i] }
func (a *eventQueue) Push(e any)   { *a = append(*a, e.(timedEvent)) }
func (a *eventQueue) Pop() any {
	last := (*a)[len(*a)-1]
	*a = (*a)[:len(*a)-1]
	return last
}

// run is the state of a simulation.
type run struct {
	Scenario
	rng        *rand.Rand
	now        float64 // seconds since the sale opened
	seq        int
	events     eventQueue
	shard      shard
	controller *admission.Controller
	limit      machineLimit

	joined    int               // number of visitors who joined
	queue     []int             // queue numbers of waiting visitors, in order
	requeued  []requeuedVisitor // visitors who missed their turn and came back, in order
	served    int               // number of visitors taken from the queue so far
	callOrder []int             // queue numbers of visitors, in the order in which they were first admitted

	called, active, browsing int // visitors whose turn is running; open sessions; sessions without a hold
	// outstanding[s] is the number of visitors admitted in second s who may still open a session.
	outstanding               []int
	handover                  admission.Handover // as saved for the next leader
	available, held, sold     int
	calledTotal, arrivedTotal uint64
	arrivedBefore             uint64 // arrivedTotal at the previous sample
	soldTotal                 uint64
	missedTurns, foundNothing int
	paidAt                    []float64 // time of each order

	latenciesThisSecond []float64 // latency of each hold in the current second, in ms
	checkoutsThisSecond []float64 // seconds that each checkout has waited for the provider
	checkoutsBegun      int       // in the current second
	providerBusyUntil   float64
	holds               []timedHold
	samples             []Sample
}

// requeuedVisitor is a visitor who missed their turn. They get another once dueAt visitors in total have been admitted
// from the main queue.
type requeuedVisitor struct{ number, dueAt int }

// timedHold is the time of a hold request and its latency in milliseconds.
type timedHold struct{ at, ms float64 }

// requeueAfter is the number of other visitors who are admitted before a visitor who missed their turn gets a new one.
const requeueAfter = 200

// Run simulates a scenario until everything is sold, no visitor is left, or SecondsMax is reached.
func Run(sc Scenario) Report {
	r := &run{Scenario: sc, rng: rand.New(rand.NewPCG(sc.Seed, 0x51)), available: sc.Units}
	r.limit = newMachineLimit()
	r.shard = shard{run: r}
	for range sc.WaitingAtStart {
		r.queue = append(r.queue, r.joined)
		r.joined++
	}
	for _, f := range sc.Arrivals {
		r.scheduleArrival(f, f.From)
	}
	r.at(1, r.tick)
	for len(r.events) > 0 {
		e := heap.Pop(&r.events).(timedEvent)
		r.now = e.at
		e.do()
		if r.now > float64(sc.SecondsMax) || r.isOver() {
			break
		}
	}
	return r.report()
}

// isOver reports whether no visitor is left who could buy.
func (r *run) isOver() bool {
	last := 0.0
	for _, f := range r.Arrivals {
		last = max(last, f.To)
	}
	quiet := r.active == 0 && r.called == 0
	return quiet && (r.available == 0 && r.held == 0 || r.now > last && len(r.queue) == 0 && len(r.requeued) == 0)
}

func (r *run) at(when float64, do func()) {
	r.seq++
	heap.Push(&r.events, timedEvent{when, r.seq, do})
}

func (r *run) after(seconds float64, do func()) { r.at(r.now+seconds, do) }

// scheduleArrival schedules when the next visitor joins the waiting room, according to the arrival rate in f.
func (r *run) scheduleArrival(f Flow, from float64) {
	rate := f.Rate + (f.RateAtTheEnd-f.Rate)*(from-f.From)/(f.To-f.From)
	next := from + r.rng.ExpFloat64()/max(rate, 0.01)
	if next >= f.To {
		return
	}
	r.at(next, func() {
		r.queue = append(r.queue, r.joined)
		r.joined++
		r.scheduleArrival(f, next)
	})
}

// currentFault returns the current fault, if there is one.
func (r *run) currentFault() (f Fault, ok bool) {
	i := slices.IndexFunc(r.Faults, func(f Fault) bool { return r.now >= f.From && r.now < f.To })
	if i < 0 {
		return f, false
	}
	return r.Faults[i], true
}

func (r *run) leaderless() bool {
	f, ok := r.currentFault()
	return ok && f.LatencyFactor == 0
}

func (r *run) inputs() admission.Inputs {
	vacancies, limitedBy := r.vacancies()
	return admission.Inputs{
		CalledTotal:        r.calledTotal,
		CalledRecently:     r.calledRecently(),
		ArrivedTotal:       r.arrivedTotal,
		PaymentsTotal:      r.soldTotal,
		Sessions:           r.active,
		Browsing:           r.browsing,
		SinceDraw:          time.Duration(r.now * float64(time.Second)),
		TurnLength:         r.TurnLength,
		Vacancies:          vacancies,
		VacanciesLimitedBy: limitedBy,
		Report: admission.Report{
			FirstAsleep:        r.firstAsleep(),
			OrdersPerSecondMax: r.providerLimit(),
			CheckoutLatency:    time.Duration(quantile(r.checkoutsThisSecond, 0.9) * float64(time.Second)),
			HoldLatency:        time.Duration(quantile(r.latenciesThisSecond, 0.9) * float64(time.Millisecond)),
		},
	}
}

// providerLimit returns the limit that the frontends report. Like payment.RateBudget, it begins with a guess, and learns
// from each payment how many requests one needs.
func (r *run) providerLimit() float64 {
	if r.ProviderCapacity == 0 {
		return r.OrdersPerSecondMax
	}
	guessShare := 100 / (100 + float64(r.soldTotal))
	return guessShare*r.OrdersPerSecondMax + (1-guessShare)*0.97*r.ProviderCapacity
}

// calledRecently returns how many visitors got their turn within the last TurnLength/8 and have not entered the shop
// yet. TurnLength is how long they have to enter.
func (r *run) calledRecently() (n int) {
	from := max(0, int(r.now-r.TurnLength.Seconds()/8))
	for second := from; second < len(r.outstanding); second++ {
		n += r.outstanding[second]
	}
	return n
}

// tick simulates one run of the leader's admission controller and records a Sample. It reschedules itself every second.
func (r *run) tick() {
	r.at(r.now+1, r.tick)
	inputs := r.inputs()
	s := Sample{Second: int(r.now), couldAdmit: len(r.queue)+len(r.requeued) > 0 && r.available > 0}
	if f, ok := r.currentFault(); ok {
		s.DuringFault = true
		if f.LatencyFactor == 0 {
			r.controller = nil // the next leader starts from what is in the Raft log
		}
	}
	if !r.leaderless() {
		elapsed := time.Second
		if r.controller == nil {
			r.controller = admission.Resume(inputs, r.handover)
			elapsed = 0
		}
		count, why := r.controller.Step(inputs, elapsed)
		if r.calls != nil {
			count = *r.calls
		}
		count, why = r.limitCalls(count, why)
		if inputs.Awake() > 0 {
			s.Called = r.call(count)
		}
		s.LimitedBy = why.String()
		s.controllerRan = true
		r.limit.addTurn(r.now, s.Called)
		r.handover.Rate = math.Round(r.controller.Rate)
		r.handover.HoldLatency = r.controller.HoldLatency.Truncate(time.Millisecond)
	}
	s.Target = r.handover.Rate
	s.Active = r.active
	s.Browsing = r.browsing
	s.Waiting = len(r.queue) + len(r.requeued)
	s.Available = r.available
	s.Held = r.held
	s.Sold = r.sold
	s.Arrived = int(r.arrivedTotal - r.arrivedBefore)
	r.arrivedBefore = r.arrivedTotal
	s.Orders = r.ordersSince(r.now - 1)
	s.Checkouts = r.checkoutsBegun
	r.checkoutsBegun = 0
	s.HoldP99 = quantile(r.latenciesThisSecond, 0.99)
	r.latenciesThisSecond = r.latenciesThisSecond[:0]
	s.CheckoutWait = quantile(r.checkoutsThisSecond, 0.5)
	r.checkoutsThisSecond = r.checkoutsThisSecond[:0]
	r.samples = append(r.samples, s)
}

func (r *run) ordersSince(from float64) (n int) {
	for i := len(r.paidAt) - 1; i >= 0 && r.paidAt[i] >= from; i-- {
		n++
	}
	return n
}

// call admits up to count waiting visitors and returns how many it admitted. Visitors who missed an earlier turn go
// first, once their new turn is due.
func (r *run) call(count int) (called int) {
	for ; called < count; called++ {
		var number int
		switch {
		case len(r.requeued) > 0 && (r.requeued[0].dueAt <= r.served || len(r.queue) == 0):
			number = r.requeued[0].number
			r.requeued = r.requeued[1:]
		case len(r.queue) > 0:
			number = r.queue[0]
			r.queue = r.queue[1:]
			r.served++
			r.callOrder = append(r.callOrder, number)
		default:
			return called
		}
		r.called++
		r.calledTotal++
		for len(r.outstanding) <= int(r.now) {
			r.outstanding = append(r.outstanding, 0)
		}
		r.outstanding[int(r.now)]++
		r.callVisitor(number)
	}
	return called
}

// exponential returns an exponentially distributed random duration with the given mean, in seconds.
func (r *run) exponential(mean time.Duration) float64 { return r.rng.ExpFloat64() * mean.Seconds() }

func (r *run) logNormal(mean time.Duration) float64 {
	const sigma = 0.6
	return mean.Seconds() * math.Exp(sigma*r.rng.NormFloat64()-sigma*sigma/2)
}
