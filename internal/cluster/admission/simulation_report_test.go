package admission_test

import (
	"slices"
)

// Report is the result of a simulation.
type Report struct {
	Scenario Scenario
	Figures  Figures
	Samples  []Sample
}

// Figures summarize a simulation.
type Figures struct {
	Scenario           string
	Seconds            int
	Visitors           int
	Called             int
	Arrived            int
	MissedTurns        int
	FoundNothing       int // visitors who opened a session but got no hold
	StillWaiting       int
	Units              int
	Sold               int
	SoldHalfS          int     // seconds until half of the tickets were sold
	Sold99S            int     // the same for 99% of the tickets
	HoldP50            float64 // median hold latency outside of faults
	HoldP99            float64
	HoldMax            float64
	ActiveMax          int
	OrdersPerSecondMax float64 // peak order rate over any ten seconds
	Swing              float64 // oscillation in browsing visitors: see run.swing
	IdleS              int     // longest needless pause in admission: see run.longestIdle
	RecoveryS          int     // seconds to recover from the last fault
	CalledMax          int
	Burst              float64 // spike in admissions after a fault: see run.burst
	OutOfOrder         int     // visitors admitted after someone who had joined later
}

func (r *run) report() Report {
	f := Figures{
		Scenario:     r.Name,
		Seconds:      int(r.now),
		Visitors:     r.joined,
		Called:       int(r.calledTotal),
		Arrived:      int(r.arrivedTotal),
		MissedTurns:  r.missedTurns,
		FoundNothing: r.foundNothing,
		StillWaiting: len(r.queue) + len(r.requeued),
		Units:        r.Units,
		Sold:         r.sold,
		SoldHalfS:    r.soldAfter(0.5),
		Sold99S:      r.soldAfter(0.99),
		Swing:        r.swing(),
		IdleS:        r.longestIdle(),
		RecoveryS:    r.recovery(),
		Burst:        r.burst(),
	}
	var latencies []float64
	for _, h := range r.holds {
		if !r.duringFault(h.at) && h.at >= r.OverloadedS {
			latencies = append(latencies, h.ms)
		}
	}
	f.HoldP50 = quantile(latencies, 0.5)
	f.HoldP99 = quantile(latencies, 0.99)
	f.HoldMax = quantile(latencies, 1)
	for i, s := range r.samples {
		f.ActiveMax = max(f.ActiveMax, s.Active)
		f.CalledMax = max(f.CalledMax, s.Called)
		if i >= 9 {
			sum := 0
			for _, t := range r.samples[i-9 : i+1] {
				sum += t.Orders
			}
			f.OrdersPerSecondMax = max(f.OrdersPerSecondMax, float64(sum)/10)
		}
	}
	for i := 1; i < len(r.callOrder); i++ {
		if r.callOrder[i] < r.callOrder[i-1] {
			f.OutOfOrder++
		}
	}
	return Report{Scenario: r.Scenario, Figures: f, Samples: r.samples}
}

// calmAfterFault is the number of seconds after a fault that the latency statistics ignore.
const calmAfterFault = 60

func (r *run) duringFault(at float64) bool {
	return slices.ContainsFunc(r.Faults, func(f Fault) bool { return at >= f.From && at < f.To+calmAfterFault })
}

func (r *run) soldAfter(share float64) int {
	for _, s := range r.samples {
		if float64(s.Sold) >= share*float64(r.Units) {
			return s.Second
		}
	}
	return -1
}

// swing measures how much the number of browsing visitors oscillates. A result of 0.1 means that for 90% of the time,
// the number stays within about 10% of its two-minute average.
//
// Only the steady part of the sale counts: after the first four minutes, and while admission is limited by the
// admission controller's target, the session limit or the payment provider. If that part is shorter than three minutes,
// swing returns 0.
func (r *run) swing() float64 {
	const (
		half = 60
		from = 240
	)
	var deviations []float64
	for i := from; i+half < len(r.samples); i++ {
		sum := 0
		steady := true
		for _, s := range r.samples[i-half : i+half+1] {
			sum += s.Browsing
			steady = steady && s.controllerRan && s.LimitedBy != "stock" && s.LimitedBy != "queue" &&
				!r.duringFault(float64(s.Second))
		}
		if mean := float64(sum) / (2*half + 1); steady && mean > 0 {
			deviations = append(deviations, float64(r.samples[i].Browsing)/mean-1)
		}
	}
	if len(deviations) < half {
		return 0
	}
	return (quantile(deviations, 0.95) - quantile(deviations, 0.05)) / 2
}

// longestIdle returns the longest period, in seconds, in which no visitor was browsing or about to arrive, although
// tickets were available and visitors were waiting.
func (r *run) longestIdle() (longest int) {
	stretch := 0
	for _, s := range r.samples {
		if s.controllerRan && s.couldAdmit && s.Browsing == 0 && s.Called == 0 {
			stretch++
		} else {
			stretch = 0
		}
		longest = max(longest, stretch)
	}
	return longest
}

// recovery returns how many seconds it takes, after the last fault has ended, until visitors enter the shop at 90% of
// the rate from before that fault. It returns -1 if that never happens, and 0 if there was no fault.
func (r *run) recovery() int {
	if len(r.Faults) == 0 {
		return 0
	}
	f := r.Faults[len(r.Faults)-1]
	arrived := func(from, to int) (n int) {
		for _, s := range r.samples {
			if s.Second > from && s.Second <= to {
				n += s.Arrived
			}
		}
		return n
	}
	before := arrived(int(f.From)-30, int(f.From))
	for end := int(f.To); end <= int(r.now); end++ {
		if float64(arrived(end-10, end)) >= 0.9*float64(before)/3 {
			return end - int(f.To)
		}
	}
	return -1
}

// burst returns the peak admission rate in the minute after the last fault, divided by the peak rate in the minute
// before that fault. It returns 0 if there was no fault.
func (r *run) burst() float64 {
	if len(r.Faults) == 0 {
		return 0
	}
	f := r.Faults[len(r.Faults)-1]
	most := func(from, to float64) (n int) {
		for _, s := range r.samples {
			if float64(s.Second) > from && float64(s.Second) <= to {
				n = max(n, s.Called)
			}
		}
		return n
	}
	return float64(most(f.To-1, f.To+60)) / float64(max(1, most(f.From-60, f.From)))
}

func quantile(values []float64, q float64) float64 {
	if len(values) == 0 {
		return 0
	}
	sorted := slices.Clone(values)
	slices.Sort(sorted)
	return sorted[min(int(q*float64(len(sorted))), len(sorted)-1)]
}
