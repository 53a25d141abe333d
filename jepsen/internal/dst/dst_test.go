package dst

import (
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"
)

// Size of each simulated run. The "jepsen dst" command has the same defaults.
const (
	testSteps = 24
	testSpan  = 45 * time.Second
)

func TestTraceIsDeterministic(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	before := runtime.NumGoroutine()
	for seed := range uint64(12) {
		plan := NewPlan(seed, testSteps, testSpan)
		runtime.GOMAXPROCS(1)
		first := Play(plan, Options{Trace: true})
		runtime.GOMAXPROCS(4)
		again, silent := Play(plan, Options{Trace: true}), Play(plan, Options{})
		if !slices.Equal(first.Trace, again.Trace) || first.Hash != again.Hash {
			t.Errorf("seed %d: two runs have different traces", seed)
		}
		if silent.Hash != first.Hash || silent.Counts != first.Counts || silent.Duration != first.Duration {
			t.Errorf("seed %d: a run without a trace has another hash", seed)
		}
		if other := Play(NewPlan(seed+1000, testSteps, testSpan), Options{}); other.Hash == first.Hash {
			t.Errorf("seeds %d and %d have the same trace", seed, seed+1000)
		}
	}
	if after := runtime.NumGoroutine(); after > before {
		t.Errorf("%d coroutines leaked", after-before)
	}
}

// TestManySeeds runs the simulation with enough seeds for every kind of simulated event to occur.
func TestManySeeds(t *testing.T) {
	seeds := uint64(120)
	if testing.Short() {
		seeds = 80
	}
	kinds, courses, met := map[Kind]int{}, map[Scenario]int{}, map[string]int{}
	sold := 0
	for seed := range seeds {
		plan := NewPlan(seed, testSteps, testSpan)
		for _, s := range plan.Steps {
			if kinds[s.Kind]++; s.Kind == Buyer {
				courses[s.Scenario]++
			}
		}
		o := Play(plan, Options{Trace: seed < 40})
		if o.Violation != nil {
			t.Fatalf("seed %d: %s\n%s", seed, o.Violation, plan.Describe())
		}
		sold += o.Counts.Orders
		for _, line := range o.Trace {
			met[strings.TrimSpace(line[12:41])]++
		}
	}
	for k := range LastKind + 1 {
		if kinds[k] == 0 {
			t.Errorf("no plan has %s", k)
		}
	}
	for c := range lastScenario + 1 {
		if courses[c] == 0 {
			t.Errorf("nobody %s", c)
		}
	}
	for _, what := range []string{"leader elected", "leader lost", "late entry proposed", "effect check_status", "effect capture", "effect void", "effect refund", "captured", "refunded", "cancelled",
		"capture declined", "card declined", "disputed", "dispute decided", "worker dies", "webhook"} {
		if met[what] == 0 {
			t.Errorf("no %q in any trace: %v", what, met)
		}
	}
	if sold < int(seeds) {
		t.Errorf("%d orders in %d runs", sold, seeds)
	}
}

// TestBugsAreDetectedAndMinimised injects each deliberate bug. The expected check must detect it, and the failing
// simulation must shrink to a few steps.
func TestBugsAreDetectedAndMinimised(t *testing.T) {
	leaders := func(s *Step) { s.Kind = []Kind{LeaderStepsDown, LeaderIsolated}[s.Seed%2] }
	refunds := func(s *Step) { s.Kind, s.Scenario, s.ImmediateCapture = ProviderErrorAfter, RequestsRefund, false }
	for bug, by := range map[Bug]struct {
		check string
		only  func(*Step) // changes the plan's steps to make the violation likely
	}{
		RetryWithNewID: {CheckAnswers, nil}, UnknownReportedAsNotDone: {CheckAnswers, nil}, AnswerBeforeCommit: {CheckAnswers, nil}, WallClock: {CheckTime, nil}, LeaderCountsEarlierTime: {CheckTime, nil},
		StepCountsInLaterTerm: {CheckTime, leaders}, StaleSnapshot: {CheckSnapshot, nil}, VoidSkipped: {CheckMoney, nil}, RefundRepeated: {CheckMoney, refunds},
		EarlyCapture: {CheckMoney, nil}, WebhookAcknowledgedEarly: {CheckLiveness, nil},
	} {
		t.Run(bug.String(), func(t *testing.T) {
			plan, o := firstFailing(bug, by.only)
			if o.Violation == nil {
				t.Fatal("not detected")
			}
			small, least, plays := Minimise(plan, Options{Bug: bug})
			t.Logf("seed %d: %s; %d steps after %d runs\n%s", plan.Seed, least.Violation, len(small.Steps), plays, small.Describe())
			if len(small.Steps) > 10 {
				t.Errorf("the minimised plan has %d steps", len(small.Steps))
			}
			if o.Violation.Check != by.check || least.Violation.Check != by.check {
				t.Errorf("detected by %q, minimised by %q, want %q", o.Violation.Check, least.Violation.Check, by.check)
			}
			if again := Play(small, Options{Bug: bug}); again.Hash != least.Hash || *again.Violation != *least.Violation {
				t.Error("the minimised plan does not fail in the same way again")
			}
			if sound := Play(small, Options{}); sound.Violation != nil {
				t.Errorf("the plan also fails without the bug: %s", sound.Violation)
			}
		})
	}
}

// firstFailing injects a bug, simulates one seed after another, and returns the first plan (list of buyers and faults)
// that fails. The optional callback adjusts each step before the plan runs.
func firstFailing(bug Bug, only func(*Step)) (plan Plan, o Result) {
	for seed := range uint64(300) {
		plan = NewPlan(seed, testSteps, testSpan)
		for i := range plan.Steps {
			s := &plan.Steps[i]
			if kind := s.Kind; only != nil {
				if only(s); kind == Buyer {
					s.Kind = Buyer
				}
			}
		}
		if o = Play(plan, Options{Bug: bug}); o.Violation != nil {
			break
		}
	}
	return plan, o
}

func TestBugNames(t *testing.T) {
	for p := range lastBug + 1 {
		if p.String() == "" || len(bugNames) != int(lastBug)+1 {
			t.Errorf("bug %d has name %q", p, p)
		}
	}
}

// TestSavedPlans is a regression test: it reruns the plans in testdata, each of which once revealed a bug.
func TestSavedPlans(t *testing.T) {
	files, err := filepath.Glob("testdata/*.json")
	if err != nil || len(files) == 0 {
		t.Fatal("no plans", err)
	}
	for _, file := range files {
		b, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var plan Plan
		if err := json.Unmarshal(b, &plan); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		if o := Play(plan, Options{}); o.Violation != nil {
			t.Errorf("%s: %s\n%s", file, o.Violation, plan.Describe())
		}
	}
}

func TestPlanJSON(t *testing.T) {
	plan := NewPlan(7, 60, testSpan)
	b, err := json.Marshal(plan)
	if err != nil {
		t.Fatal(err)
	}
	var read Plan
	if err := json.Unmarshal(b, &read); err != nil || Play(read, Options{}).Hash != Play(plan, Options{}).Hash {
		t.Errorf("the plan changed in JSON: %v", err)
	}
	if lines := strings.Count(plan.Describe(), "\n"); lines != len(plan.Steps)+1 {
		t.Errorf("%d steps, %d lines", len(plan.Steps), lines)
	}
}

func BenchmarkPlay(b *testing.B) {
	for seed := uint64(0); b.Loop(); seed++ {
		Play(NewPlan(seed, testSteps, testSpan), Options{})
	}
}
