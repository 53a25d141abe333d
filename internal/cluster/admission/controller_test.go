package admission

import (
	"math"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// shop is a sale in which every called visitor arrives and buys within the same second.
type shop struct {
	*Controller
	in        Inputs
	limitedBy holdfast.LimitedBy
}

func newShop(report Report) *shop {
	return &shop{Controller: Resume(Inputs{}, Handover{}), in: Inputs{Report: report}}
}

// run returns how many visitors were called in the last of the given seconds.
func (s *shop) run(seconds int) (called int) {
	for range seconds {
		called, s.limitedBy = s.Step(s.in, time.Second)
		s.in.CalledTotal += uint64(called)
		s.in.ArrivedTotal += uint64(called)
		s.in.PaymentsTotal += uint64(called)
	}
	return called
}

func TestRateFollowsLatency(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		report    Report
		low, high int // calls in the twelfth second
		limitedBy holdfast.LimitedBy
	}{
		"idle servers":         {Report{HoldLatency: 3 * ms}, 2000, 1e5, holdfast.LimitedByRampUp},
		"at the goal":          {Report{HoldLatency: HoldGoal}, 95, 125, holdfast.LimitedByLatency},
		"slow holds":           {Report{HoldLatency: time.Second}, 1, 3, holdfast.LimitedByLatency},
		"slow checkouts":       {Report{CheckoutLatency: 20 * time.Second}, 1, 3, holdfast.LimitedByLatency},
		"ordinary checkouts":   {Report{CheckoutLatency: time.Second}, 2000, 1e5, holdfast.LimitedByRampUp},
		"nodes that are far":   {Report{HoldLatency: 100 * ms, FastestHold: 80 * ms}, 150, 500, holdfast.LimitedByRampUp},
		"half-busy machines":   {Report{HoldLatency: 3 * ms, CPUBusy: 0.5}, 1000, 2000, holdfast.LimitedByRampUp},
		"nearly busy machines": {Report{HoldLatency: 3 * ms, CPUBusy: 0.8}, 150, 250, holdfast.LimitedByLatency},
		"saturated machines":   {Report{HoldLatency: 3 * ms, CPUBusy: 1}, busyFloor, busyFloor + 3, holdfast.LimitedByLatency},
		"one saturated core":   {Report{HoldLatency: 3 * ms, CPUBusy: 1, Cores: 1}, 4, 5, holdfast.LimitedByLatency},
		"saturated and slow":   {Report{HoldLatency: time.Second, CPUBusy: 1}, 1, 3, holdfast.LimitedByLatency},
		"the provider's limit": {Report{OrdersPerSecondMax: 25}, 25, 28, holdfast.LimitedByProvider},
	} {
		s := newShop(c.report)
		if called := s.run(12); called < c.low || called > c.high || s.limitedBy != c.limitedBy {
			t.Errorf("%s: %d calls, limited by %s; want %+v", name, called, s.limitedBy, c)
		}
	}
}

// Visitors who give up while they pay, or pay twice, use the provider's limit too.
func TestProviderLimitsPaymentsBegun(t *testing.T) {
	for _, perSession := range []float64{0.5, 1.25} {
		c := Resume(Inputs{}, Handover{})
		in := Inputs{Report: Report{OrdersPerSecondMax: 25}}
		called := 0
		for range 120 {
			called, _ = c.Step(in, time.Second)
			in.CalledTotal += uint64(called)
			in.ArrivedTotal = in.CalledTotal
			in.PaymentsTotal = uint64(perSession * float64(in.CalledTotal))
		}
		if begun := perSession * float64(called); math.Abs(begun-25) > 1.5 {
			t.Errorf("with %v payments for each session, %v begin in a second", perSession, begun)
		}
	}
}

func TestOneSlowSecondIsIgnored(t *testing.T) {
	s := newShop(Report{HoldLatency: HoldGoal})
	before := s.run(20)
	s.in.HoldLatency = 2 * time.Second
	during := s.run(1)
	s.in.HoldLatency = HoldGoal
	if after := s.run(3); min(during, after) < before-2 {
		t.Errorf("%d calls before, %d in the slow second, %d after; got min(during, after) = %v, want at least %v",
			before, during, after, min(during, after), before-2)
	}
}

func TestAdmissionRecoversAfterOverload(t *testing.T) {
	s := newShop(Report{HoldLatency: 5 * time.Second})
	s.run(60)
	s.in.HoldLatency = 5 * time.Millisecond
	if called := s.run(25); called < initialRate {
		t.Errorf("%d calls a second, want at least %v", called, initialRate)
	}
}

// A new leader has only the replicated part of the controller.
func TestNewLeaderNeitherBurstsNorStalls(t *testing.T) {
	for _, latency := range []time.Duration{20 * time.Millisecond, HoldGoal, HoldGoal * 4 / 3} {
		s := newShop(Report{HoldLatency: latency})
		before := s.run(15)
		s.in.Report = Report{} // the frontends have not reported to the new leader yet
		next := Resume(s.in, Handover{Rate: s.Rate, HoldLatency: s.HoldLatency})
		if first, _ := next.Step(s.in, 0); first < before*9/10 || first > before*11/10 {
			t.Errorf("%v: the old leader called %d, the new one %d; want first >= %v, first <= %v",
				latency, before, first, before*9/10, before*11/10)
		}
	}
}

// The controller returns a plausible number for any input.
func FuzzStep(f *testing.F) {
	f.Add(uint16(10), uint16(3), uint16(100), uint16(50), uint16(2000), int64(time.Second), int64(time.Second))
	f.Fuzz(func(t *testing.T, called, browsing, sessions, arrived, sold uint16, latency, elapsed int64) {
		c := Resume(Inputs{CalledRecently: int(sold), Sessions: int(browsing)}, Handover{})
		in := Inputs{CalledTotal: uint64(called), ArrivedTotal: uint64(arrived), PaymentsTotal: uint64(sold),
			Sessions: int(sessions), Browsing: int(browsing), Report: Report{HoldLatency: time.Duration(latency)}}
		for range 5 {
			count, _ := c.Step(in, time.Duration(elapsed))
			if count < 0 || math.IsNaN(c.Rate) || c.Rate < 1 || c.Rate > 1e6 {
				t.Fatalf("%d visitors were called at a rate of %v", count, c.Rate)
			}
			in.CalledTotal += uint64(count)
		}
	})
}

// Holds that take several seconds are answered in bursts, with seconds between them in which no latency is reported.
func TestSilenceBetweenSlowHoldsIsNotIdleness(t *testing.T) {
	for _, slow := range []Report{{HoldLatency: 5 * time.Second}, {CheckoutLatency: 20 * time.Second}} {
		s := newShop(slow)
		s.run(20)
		for range 6 {
			s.in.Report = Report{}
			if called := s.run(4); called > 3 {
				t.Fatalf("%d calls a second between reports of %+v, want called <= 3", called, slow)
			}
			s.in.Report = slow
			s.run(1)
		}
		s.in.Report = Report{}
		if called := s.run(60); called < initialRate {
			t.Errorf("%d calls a second, a minute after the last report of %+v, want called >= %v",
				called, slow, initialRate)
		}
	}
}

func TestThroughputIsPerSecondWhateverTheStep(t *testing.T) {
	c := Resume(Inputs{}, Handover{})
	in := Inputs{Report: Report{HoldLatency: HoldGoal}}
	for range 20 {
		in.ArrivedTotal += 1000
		c.Step(in, 2*time.Second)
	}
	if c.Rate < 499 || c.Rate > 501 {
		t.Errorf("1,000 visitors in 2 seconds give the rate %.0f; want c.Rate >= 499, c.Rate <= 501", c.Rate)
	}
}

// What is being served does not raise the floor beyond itself when the machines have little time left.
func TestBusyMachinesLowerTheFloor(t *testing.T) {
	c := Resume(Inputs{}, Handover{})
	in := Inputs{Report: Report{HoldLatency: time.Millisecond, CPUBusy: 1}}
	for range 20 {
		in.ArrivedTotal += 50
		c.Step(in, time.Second)
	}
	if c.Rate < 34 || c.Rate > 36 {
		t.Errorf("saturated machines that serve 50 a second get %.0f; want c.Rate >= 34, c.Rate <= 36", c.Rate)
	}
}

func TestIdleMachinesWithFastHoldsSpeedUpQuickly(t *testing.T) {
	for _, c := range []struct {
		report      Report
		least, most float64
	}{
		{Report{HoldLatency: 10 * time.Millisecond, CPUBusy: 0.3}, 245, 255},
		{Report{HoldLatency: 10 * time.Millisecond, CPUBusy: 0.3, Cores: 1}, 75, 80},
		{Report{HoldLatency: 10 * time.Millisecond, CPUBusy: 0.3, Cores: 64}, 245, 255},
		{Report{HoldLatency: HoldGoal, CPUBusy: 0.3}, 50, 100}, // the nodes are at their limit
		{Report{HoldLatency: 10 * time.Millisecond, CPUBusy: 0.9}, 49, 51},
	} {
		controller := Resume(Inputs{}, Handover{})
		in := Inputs{Report: c.report}
		for range 20 {
			in.ArrivedTotal += 50
			controller.Step(in, time.Second)
		}
		if controller.Rate < c.least || controller.Rate > c.most {
			t.Errorf("%+v: %.0f a second after 50; want controller.Rate >= %v, controller.Rate <= %v",
				c.report, controller.Rate, c.least, c.most)
		}
	}
}

func TestASaleRecoversWhileARushSaturatesTheCores(t *testing.T) {
	s := newShop(Report{HoldLatency: time.Second, CPUBusy: 1})
	s.run(30)
	s.in.HoldLatency = 5 * time.Millisecond
	s.run(3)
	if got := s.run(1); got < busyFloor {
		t.Errorf("%d are called a second once holds are fast again, want at least %d", got, busyFloor)
	}
}

func TestOneBusySecondCountsByHalf(t *testing.T) {
	rateAfter := func(busy ...float64) float64 {
		c := Resume(Inputs{}, Handover{Rate: 200})
		in := Inputs{Report: Report{HoldLatency: time.Millisecond}}
		for _, in.CPUBusy = range busy {
			in.ArrivedTotal += 100
			c.Step(in, time.Second)
		}
		return c.Rate
	}
	if got, want := rateAfter(0.75, 1), rateAfter(0.875, 0.875); got != want {
		t.Errorf("after one busy second: got %v, want %v", got, want)
	}
	if got, want := rateAfter(1, 0.75), rateAfter(0.75, 0.75); got != want {
		t.Errorf("after it has passed: got %v, want %v", got, want)
	}
}

// One slow measurement after a stall of the leader must not count for the whole stall.
func TestWeightOfOneStepIsLimited(t *testing.T) {
	rateAfter := func(elapsed time.Duration) float64 {
		s := newShop(Report{HoldLatency: 2 * HoldGoal})
		s.run(3)
		s.Step(s.in, 0) // so that the next step sees no progress
		s.Step(s.in, elapsed)
		return s.Rate
	}
	const limit = stepSecondsMax * time.Second
	below := rateAfter(limit - time.Millisecond)
	atLimit := rateAfter(limit)
	if beyond := rateAfter(time.Minute); below <= atLimit || beyond != atLimit {
		t.Errorf("the rate is %v below the limit, %v at it and %v beyond it", below, atLimit, beyond)
	}
}

// The same wait for the provider needs a deep cut if buyers pay at once, and a shallow one if the cut takes a minute to act.
func TestBacklogIsDrainedOverTheTimeThatVisitorsBrowse(t *testing.T) {
	for browsing, want := range map[int]float64{0: 10, 30: 10, 270: 18, 1170: 19.5} {
		in := Inputs{Browsing: browsing, Report: Report{OrdersPerSecondMax: 20}}
		if got := in.providerRate(1, 2*checkoutGoal); math.Abs(got-want) > 1e-9 {
			t.Errorf("with %d visitors browsing, %v may arrive in a second, want %v", browsing, got, want)
		}
	}
}
