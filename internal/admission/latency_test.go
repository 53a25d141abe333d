package admission

import (
	"strconv"
	"testing"
	"time"
)

func TestAdmissionStartsSmallWhateverTheCeiling(t *testing.T) {
	f := Inputs{Waiting: 1e6, FreeUnits: 90_000, Capacity: 90_000, Ceiling: 50_000, CallWindow: 2 * time.Minute}
	m := Resume(f, Handover{})
	if first := runSeconds(&m, &f, 3); first > 40 {
		t.Errorf("%d visitors were called in three seconds", first)
	}
	if runSeconds(&m, &f, 90); m.Target < 5000 {
		t.Errorf("after 90 s without load the target is %.0f", m.Target)
	}
}

// When frontends report high latency, fewer visitors must be admitted from the queue, even if the shard is not busy.
func TestSlowRequestsLowerAdmissionToAFew(t *testing.T) {
	for name, slow := range map[string]func(*Inputs){
		"holds":     func(f *Inputs) { f.HoldLatency = 400 * time.Millisecond },
		"checkouts": func(f *Inputs) { f.CheckoutLatency = 8 * time.Second },
	} {
		f := busyQueue()
		f.HoldLatency, f.CheckoutLatency = 5*time.Millisecond, 300*time.Millisecond
		m, f := settled(f)
		before := m.Target
		slow(&f)
		if runSeconds(&m, &f, 1); m.Target < before {
			t.Errorf("%s: one bad second lowered the target from %.0f to %.0f", name, before, m.Target)
		}
		if called := runSeconds(&m, &f, 18); m.Target > 8 || called > 0 {
			t.Errorf("%s: the target is %.0f, and %d were called", name, m.Target, called)
		}
		// If requests stay slow even with few visitors in the shop, load is not the cause. The waiting room must then
		// admit visitors again.
		if called := runSeconds(&m, &f, 240); called < 50 {
			t.Errorf("%s: %d were called in ten seconds, with a target of %.0f", name, called, m.Target)
		}
	}
}

// Slow holds must reduce the number of visitors who may browse at once, but "slow" is relative. A latency of 20 ms
// counts as slow if the cluster's fastest hold took 2 ms, but not if it took 8 ms.
func TestNewLeaderComparesHoldsWithTheFastest(t *testing.T) {
	for fastest, lowered := range map[time.Duration]bool{2 * time.Millisecond: true, 8 * time.Millisecond: false, 0: false} {
		old, f := settled(busyQueue())
		f.HoldLatency, f.FastestHold = 20*time.Millisecond, fastest
		m := Resume(f, Handover{Target: old.Target})
		if runSeconds(&m, &f, 5); m.Target < old.Target != lowered {
			t.Errorf("fastest hold %v: the target went from %.0f to %.0f", fastest, old.Target, m.Target)
		}
	}
}

func TestNewLeaderDoesNotRepeatTheSlowStart(t *testing.T) {
	f := busyQueue()
	f.Browsing, f.HoldLatency = 20, 100*time.Millisecond
	m := Resume(f, Handover{Target: 20})
	f.HeldTotal += 20
	if m.Step(f, time.Second); m.Target > 22 {
		t.Errorf("holds are slow, but the target rose from 20 to %.0f", m.Target)
	}
}

func TestReportsAreMergedAndExpire(t *testing.T) {
	var r Reports
	r.Add(0, 1, "a", Report{HoldCount: 30, HoldLatency: 10, OrdersPerSecondMax: 25})
	r.Add(time.Second, 1, "b", Report{HoldCount: 10, HoldLatency: 50, CheckoutCount: 1, CheckoutLatency: 7})
	r.Add(0, 2, "a", Report{HoldCount: 1, HoldLatency: 9000, OrdersPerSecondMax: 1})
	if got := r.Merged(
		time.Second,
		1,
	); got != (Report{HoldCount: 40, HoldLatency: 20, CheckoutCount: 1, CheckoutLatency: 7, OrdersPerSecondMax: 25}) {
		t.Errorf("%+v", got)
	}
	if got := r.Merged(reportTTL+1, 1); got.HoldLatency != 50 || got.OrdersPerSecondMax != 0 {
		t.Errorf("%+v", got)
	}
	for i := range 2 * reportsMax {
		r.Add(0, 1, strconv.Itoa(i), Report{})
	}
	if len(r.latest) != reportsMax {
		t.Errorf("%d reports", len(r.latest))
	}
}
