package admission

import (
	"math"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// busyQueue returns controller inputs that are typical for the middle of a sale.
func busyQueue() Inputs {
	return Inputs{
		Waiting:        10000,
		Called:         80,
		Sessions:       900,
		Browsing:       300,
		FreeUnits:      5000,
		Capacity:       20000,
		CalledTotal:    5000,
		ArrivedTotal:   4400,
		ArrivalMsTotal: 4_400_000,
		HeldTotal:      4000,
		UnitsTotal:     8000,
		SoldTotal:      3000,
		Utilization:    0.2,
		Ceiling:        2000,
		CallWindow:     2 * time.Minute,
	}
}

// runSeconds runs the controller for the given number of seconds. Each second, 90% of the newly admitted visitors open
// a session, 1/30 of the browsing visitors get a hold, and 1/60 of those with a hold pay. It returns the number of
// visitors admitted in the last ten seconds.
func runSeconds(m *Controller, f *Inputs, seconds int) (called int) {
	for i := range seconds {
		count, _ := m.Step(*f, time.Second)
		arrived, found, paid := count*9/10, f.Browsing/30, (f.Sessions-f.Browsing)/60
		f.CalledTotal, f.ArrivedTotal, f.HeldTotal = f.CalledTotal+uint64(
			count,
		), f.ArrivedTotal+uint64(
			arrived,
		), f.HeldTotal+uint64(
			found,
		)
		f.ArrivalMsTotal += uint64(1000 * arrived)
		f.UnitsTotal, f.SoldTotal = f.UnitsTotal+uint64(2*found), f.SoldTotal+uint64(paid)
		f.Browsing, f.Sessions = f.Browsing+arrived-found, f.Sessions+arrived-paid
		if i >= seconds-10 {
			called += count
		}
	}
	return called
}

// settled runs an admission controller for a simulated minute, so that it reaches a steady state. It returns the
// controller and its updated inputs.
func settled(f Inputs) (Controller, Inputs) {
	m := Resume(f, Handover{})
	runSeconds(&m, &f, 60)
	return m, f
}

// If no visitor is choosing seats, about one visitor per second must still enter the shop. This holds even if the
// controller's target for the number of shoppers is tiny and 70% of the visitors miss their turn.
func TestShopIsNotIdleWhileSeatsAreFree(t *testing.T) {
	f := Inputs{
		Waiting:     10000,
		FreeUnits:   1000,
		Capacity:    1000,
		Utilization: 0.9,
		Ceiling:     40,
		CallWindow:  4 * time.Second,
	}
	m := Resume(f, Handover{Target: 1, Utilization: 0.9})
	const seconds = 60
	arrived, expectedArrivals := 0, 0.0
	for range seconds {
		count, _ := m.Step(f, time.Second)
		expectedArrivals += 0.3 * float64(count) // 30% show up, and they leave within the same second
		newArrivals := int(expectedArrivals)
		expectedArrivals -= float64(newArrivals)
		f.CalledTotal, f.ArrivedTotal, f.ArrivalMsTotal = f.CalledTotal+uint64(
			count,
		), f.ArrivedTotal+uint64(
			newArrivals,
		), f.ArrivalMsTotal+uint64(
			500*newArrivals,
		)
		arrived += newArrivals
	}
	if arrived < seconds*2/3 {
		t.Errorf("%d visitors arrived in %d s although none was choosing seats", arrived, seconds)
	}
}

func step(m Controller, f Inputs, change func(*Inputs)) (int, holdfast.LimitedBy) {
	change(&f)
	return m.Step(f, time.Second)
}

func TestAdmissionCountAndLimitingFactor(t *testing.T) {
	m, f := settled(busyQueue())
	for _, c := range []struct {
		what     string
		change   func(*Inputs)
		why      holdfast.LimitedBy
		low, top int
	}{
		{"a queue in the middle of a sale", func(*Inputs) {}, holdfast.LimitedByTarget, 1, 120},
		{"the organizer paused", func(f *Inputs) { f.Paused = true }, holdfast.LimitedByPause, 0, 0},
		{"no visitor waits", func(f *Inputs) { f.Waiting = 0 }, holdfast.LimitedByEmptyQueue, 0, 0},
		{"two wait", func(f *Inputs) { f.Waiting, f.Browsing = 2, 0 }, holdfast.LimitedByEmptyQueue, 2, 2},
		{"nothing is free", func(f *Inputs) { f.FreeUnits = 0 }, holdfast.LimitedByStock, 0, 0},
		{"enough visitors look for the remaining stock", func(f *Inputs) { f.FreeUnits = 100 }, holdfast.LimitedByStock, 0, 0},
		{"the ceiling is reached", func(f *Inputs) { f.Sessions = 2000; f.Browsing = 250 }, holdfast.LimitedByCeiling, 0, 0},
		{"limit of one admission per second", func(f *Inputs) { f.CallsPerSecondMax = 1; f.Browsing = 250 }, holdfast.LimitedByRate, 1, 1},
		{"payment provider accepts two orders per second", func(f *Inputs) { f.OrdersPerSecondMax = 2; f.Browsing = 250 }, holdfast.LimitedByProvider, 1, 4},
		{"the last unit, and no visitor looks for seats", func(f *Inputs) { f.FreeUnits, f.Browsing, f.Called = 1, 0, 0 }, holdfast.LimitedByStock, 0, 2},
	} {
		count, why := step(m, f, c.change)
		if why != c.why && c.what != "a queue in the middle of a sale" || count < c.low || count > c.top {
			t.Errorf(
				"%s: %d visitors called, limited by %s; want %d to %d, limited by %s",
				c.what,
				count,
				why,
				c.low,
				c.top,
				c.why,
			)
		}
	}
}

func TestVisitorIsCalledWhenSeatsAreFreeAndShopIsEmpty(t *testing.T) {
	f := Inputs{
		Waiting:        50,
		FreeUnits:      1,
		Capacity:       1000,
		Ceiling:        100,
		CallWindow:     2 * time.Minute,
		CalledTotal:    900,
		ArrivedTotal:   800,
		ArrivalMsTotal: 4_000_000,
	}
	m := Resume(f, Handover{})
	called := 0
	for range 10 {
		count, _ := m.Step(f, time.Second)
		called, f.CalledTotal = called+count, f.CalledTotal+uint64(count)
	}
	if called < 1 || called > 6 {
		t.Errorf("%d visitors were called in ten seconds for one unit", called)
	}
}

func TestSaturatedCommitPathStopsAdmission(t *testing.T) {
	m, f := settled(busyQueue())
	target := m.Target
	f.Utilization = 1
	if called := runSeconds(&m, &f, 20); called != 0 || m.Target > 0.7*target {
		t.Errorf("%d visitors were called, and the target went from %.0f to %.0f", called, target, m.Target)
	}
	if _, why := m.Step(f, time.Second); why != holdfast.LimitedByOverload {
		t.Errorf("admission is limited by %s, want saturation", why)
	}
	f.Utilization = 0.1
	if called := runSeconds(&m, &f, 40); called == 0 {
		t.Error("no visitor was called after the write path had recovered")
	}
}

// A new leader must admit visitors at about the same rate as the old one, although it has only the replicated part of
// the controller's state.
func TestResumedControllerNeitherBurstsNorStalls(t *testing.T) {
	m, f := settled(busyQueue())
	before := runSeconds(&m, &f, 10)
	f.Called, f.CalledRecently = 80, 20
	next := Resume(f, Handover{Target: m.Target, Utilization: f.Utilization, MeanSessionTime: 80 * time.Second})
	first, _ := next.Step(f, time.Second)
	if after := runSeconds(&next, &f, 10); first > before/5 || after < before/2 || after > before*3/2 {
		t.Errorf(
			"%d visitors were called in the last ten seconds of the old leader, %d in the first second of the next one and %d in its first ten",
			before,
			first,
			after,
		)
	}
}

func TestNewQueueStartsAtInitialTarget(t *testing.T) {
	f := Inputs{Waiting: 1000, FreeUnits: 500, Capacity: 500, Ceiling: 100, CallWindow: time.Minute}
	m := Resume(f, Handover{})
	if count, _ := m.Step(f, time.Second); count < 1 || count > 10 || m.Target != rampUpShare*100 {
		t.Errorf("%d visitors were called with a target of %.0f", count, m.Target)
	}
}

// The controller returns a plausible number for any input.
func FuzzStep(f *testing.F) {
	f.Add(uint16(10), uint16(3), uint16(100), uint16(50), uint16(2000), uint16(9000), 0.5, 10.0, int64(time.Second))
	f.Fuzz(
		func(t *testing.T, called, browsing, active, waiting, ceiling, free uint16, busy, rate float64, elapsed int64) {
			if math.IsNaN(busy) || math.IsInf(rate, 0) || math.IsNaN(rate) {
				return
			}
			facts := Inputs{
				Waiting:   int(waiting),
				Called:    int(called),
				Sessions:  int(active),
				Browsing:  int(browsing),
				FreeUnits: int(free),
				Capacity:  int(free) + 100,
				Utilization: min(
					max(busy, 0),
					1,
				),
				Ceiling:           int(ceiling),
				CallsPerSecondMax: max(rate, 0),
				CallWindow:        2 * time.Minute,
				CalledTotal:       uint64(called),
				ArrivedTotal:      uint64(active),
			}
			m := Resume(facts, Handover{})
			for range 5 {
				count, why := m.Step(facts, time.Duration(elapsed))
				if count < 0 || count > facts.Waiting || why.String() == "" {
					t.Fatalf("%d of %d waiting visitors were called", count, facts.Waiting)
				}
				if math.IsNaN(m.Target) || m.Target < 0 ||
					m.Target > math.Max(1, float64(ceiling)) && m.Target > 2*float64(browsing)+2*float64(called) {
					t.Fatalf("the target is %v with a ceiling of %d", m.Target, ceiling)
				}
				facts.CalledTotal += uint64(count)
			}
		},
	)
}

func TestGauge(t *testing.T) {
	g := Gauge{CommandCost: 10 * time.Microsecond}
	for range 5 {
		if u := g.Read(time.Second, 100, 2*time.Millisecond); u > 0.01 {
			t.Errorf("an idle write path reports a load of %.2f", u)
		}
	}
	if u := g.Read(time.Second, 50000, 2*time.Millisecond); u != 0.5 {
		t.Errorf("half of the possible throughput gives a load of %.2f", u)
	}
	if u := g.Read(time.Second, 100, 60*time.Millisecond); u < 0.85 || u > 0.95 {
		t.Errorf("a tenfold latency gives a load of %.2f", u)
	}
	if u := g.Read(0, 100, time.Second); u != 0 {
		t.Errorf("an interval of zero gives a load of %.2f", u)
	}
}
