package admission_test

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"reflect"
	"slices"
	"sync"
	"testing"

	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// The files simulation_*_test.go test the controller against a model of a sale, in virtual time. The simulation is
// deterministic: the same scenario always gives the same result. The controller decides how many visitors to admit
// ("call") from the waiting room each second. A called visitor gets a turn: a limited time to open a shopping session.
// Start with Scenario and Run.
//
// The model is simplified. There is no Raft: a commit just takes a time that depends on its number of commands. All
// tickets are interchangeable, and there are no web pages. The model keeps what makes admission hard to control:
// visitors who do not show up, are slow or never pay; commands that queue up; periods without a leader; and the delay
// between admitting a visitor and the load that they cause.

// The limits documented in docs/concepts/admission.md. Every scenario must stay within them for every seed.
const (
	swingMax    = 0.35 // oscillation of the number of browsing visitors, relative to its mean
	holdMsMax   = 250. // 99th-percentile hold latency in ms, outside of faults
	idleMax     = 16   // limit on Figures.IdleS, in seconds: Scenario.TurnLength/8 plus one
	recoveryMax = 60   // seconds until the arrival rate has recovered from a fault
	burstMax    = 1.5  // admission rate after a fault, relative to the rate before it
	ordersOver  = 1.15 // orders per second, averaged over ten seconds, relative to the provider's limit
)

// reportOf runs the named scenario with its own seed, once for all tests.
var reportOf = func() map[string]func() Report {
	reports := map[string]func() Report{}
	for _, sc := range Scenarios() {
		reports[sc.Name] = sync.OnceValue(func() Report { return Run(sc) })
	}
	return reports
}()

// eachScenario runs every scenario with its own seed, and in a long run with two more.
func eachScenario(t *testing.T, check func(t *testing.T, r Report)) {
	for _, sc := range Scenarios() {
		t.Run(sc.Name, func(t *testing.T) {
			t.Parallel()
			check(t, reportOf[sc.Name]())
			for _, sc.Seed = range soak.Seeds(0, 2) {
				check(t, Run(sc))
			}
		})
	}
}

// scenarioNamed returns the scenario with the given name, which must exist.
func scenarioNamed(name string) Scenario {
	all := Scenarios()
	return all[slices.IndexFunc(all, func(sc Scenario) bool { return sc.Name == name })]
}

func TestEverySurgeKeepsTheBounds(t *testing.T) {
	eachScenario(t, func(t *testing.T, r Report) {
		f := r.Figures
		sc := r.Scenario
		if f.Sold != f.Units || f.StillWaiting == 0 {
			t.Errorf("seed %d: %d of %d units were sold while %d visitors waited",
				sc.Seed, f.Sold, f.Units, f.StillWaiting)
		}
		for _, c := range []struct {
			what       string
			got, bound float64
		}{
			{"swing", f.Swing, swingMax},
			{"p99 of holds, ms", f.HoldP99, holdMsMax},
			{"seconds with available units while no visitor looks for seats", float64(f.IdleS), idleMax},
			{"seconds to recover", float64(f.RecoveryS), recoveryMax},
			{"burst after the fault", f.Burst, burstMax},
			{"sessions", float64(f.ActiveMax), float64(sc.Ceiling)},
			{"calls out of order", float64(f.OutOfOrder), 0},
		} {
			if c.got > c.bound {
				t.Errorf("seed %d: %s: %.2f, at most %.2f", sc.Seed, c.what, c.got, c.bound)
			}
		}
		if sc.OrdersPerSecondMax > 0 && f.OrdersPerSecondMax > sc.OrdersPerSecondMax*ordersOver {
			t.Errorf("seed %d: %.1f orders per second for a provider that accepts %.1f",
				sc.Seed, f.OrdersPerSecondMax, sc.OrdersPerSecondMax)
		}
		if f.RecoveryS < 0 {
			t.Errorf("seed %d: the flow did not recover after the fault", sc.Seed)
		}
		if f.FoundNothing > f.Arrived/50 {
			t.Errorf("seed %d: %d of %d admitted visitors found no available seats, want f.FoundNothing <= %v",
				sc.Seed, f.FoundNothing, f.Arrived, f.Arrived/50)
		}
	})
}

// While many visitors wait, at least 85 % of the allowed number of shopping sessions must be in use.
func TestNothingIsLeftUnused(t *testing.T) {
	for _, sc := range []Scenario{scenarioNamed("herd"), scenarioNamed("noshow")} {
		r := reportOf[sc.Name]()
		used := 0.0
		n := 0
		for _, s := range r.Samples {
			if s.Second >= 120 && s.Sold < sc.Units/2 {
				used += float64(s.Active) / float64(sc.Ceiling)
				n++
			}
		}
		if used/float64(n) < 0.85 {
			t.Errorf("%s: only %.0f%% of the ceiling is used although many visitors wait", sc.Name, 100*used/float64(n))
		}
	}
}

// If only the servers limit a sale, it must reach their capacity within a few round trips of its buyers, and stay there.
func TestAdmissionFillsTheServers(t *testing.T) {
	for name, from := range map[string]int{"rush": 20, "weak": 240} {
		r := reportOf[name]()
		arrived := 0
		for _, s := range r.Samples[from : from+30] {
			arrived += s.Arrived
		}
		const commandsPerSession = 3.8 // the session, the hold, and two for each purchase
		if used := float64(arrived) / 30 * commandsPerSession * r.Scenario.CommandLatency.Seconds(); used < 0.7 {
			t.Errorf("%s: from second %d on, the shard is used to %.0f %%", name, from, 100*used)
		}
	}
}

// This test swaps in deliberately naive algorithms for admitting visitors, and expects them to violate the limits that
// the other tests check. That shows that the other tests are strict enough.
func TestWorseControllersViolateTheLimits(t *testing.T) {
	for _, c := range []struct {
		what, scenario string
		calls          int
		broken         func(f Figures) bool
	}{
		{"fill the ceiling: a slow shard is overloaded", "weak", 1e6, func(f Figures) bool { return f.HoldP99 > holdMsMax }},
		{"admit none: the state machine admits one at a time, and seats remain unsold", "herd", 0, func(f Figures) bool { return f.Sold < f.Units && f.IdleS <= idleMax }},
	} {
		sc := scenarioNamed(c.scenario)
		sc.calls = &c.calls
		if f := Run(sc).Figures; !c.broken(f) {
			t.Errorf("%s: %+v", c.what, f)
		}
	}
	dark := scenarioNamed("failover")
	dark.Faults = []Fault{{From: 100, To: 8000}}
	if f := Run(dark).Figures; f.RecoveryS != -1 {
		t.Errorf("a shard without a leader recovered after %d s, want %v", f.RecoveryS, -1)
	}
}

func TestSimulationIsDeterministic(t *testing.T) {
	sc := Scenarios()[0]
	one := reportOf[sc.Name]()
	two := Run(sc)
	if !reflect.DeepEqual(one.Samples, two.Samples) {
		t.Errorf("two runs with the same seed differ: got %+v, want %+v", one.Samples, two.Samples)
	}
	sc.Seed++
	if other := Run(sc); reflect.DeepEqual(one.Samples, other.Samples) {
		t.Error("another seed gives the same result")
	}
}

func TestThePlotIsAnXMLDocumentWithEveryCurve(t *testing.T) {
	for _, sc := range Scenarios()[:1] {
		var b bytes.Buffer
		if err := Plot(&b, reportOf[sc.Name]()); err != nil {
			t.Fatal(err)
		}
		lines := 0
		for dec := xml.NewDecoder(&b); ; {
			token, err := dec.Token()
			if errors.Is(err, io.EOF) {
				break
			} else if err != nil {
				t.Fatal(err)
			}
			if start, ok := token.(xml.StartElement); ok && start.Name.Local == "polyline" {
				lines++
			}
		}
		want := 0
		for _, p := range panels {
			want += len(p.curves)
		}
		if lines != want {
			t.Errorf("%d curves are drawn, want %d", lines, want)
		}
	}
}
