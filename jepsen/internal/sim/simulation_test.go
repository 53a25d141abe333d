package sim

import (
	"encoding/json"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

var (
	seedFlag  = flag.Uint64("seed", soak.Seed()+1, "the first seed to play")
	seedsFlag = flag.Uint64("seeds", 1, "number of seeds of each kind")
	loadFlag  = flag.Duration("load", soak.Pick(15*time.Second, 2*time.Minute),
		"how long each seed's load lasts, in virtual time")
	planFlag = flag.String("plan", "", "kind of plan; default: all kinds")
	logFlag  = flag.Bool("log", false, "print the nodes' logs")
)

func logger() *slog.Logger {
	if !*logFlag {
		return nil
	}
	return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

// TestSimulation runs a few seeds of each kind of plan; the "jepsen sim" command runs many. To repeat one seed:
//
//	go test ./jepsen/internal/sim -run TestSimulation -plan KIND -seed N -seeds 1
//
// Add -artifacts to save the history. A failed plan is repeated a few times to see how often it fails.
func TestSimulation(t *testing.T) {
	for _, k := range planKinds() {
		// Run the kind of plan named by the flag -plan. Without that flag, run every kind whose weight (its share of
		// random runs) is not zero.
		wanted := k.weight > 0 && *planFlag == "" || k.name == *planFlag
		for seed := *seedFlag; wanted && seed < *seedFlag+*seedsFlag; seed++ {
			t.Run(fmt.Sprintf("%s/seed=%d", k.name, seed), func(t *testing.T) { play(t, k.plan(seed, *loadFlag)) })
		}
	}
}

// play runs a plan, and fails the test if there are violations.
func play(t *testing.T, p Plan) *Report {
	began := time.Now()
	r := RunInBubble(t, p, Sabotage{}, logger())
	t.Logf("%.1f s: %v", time.Since(began).Seconds(), r)
	if len(r.Violations) > 0 {
		reportFailure(t, r)
	}
	return r
}

// reportFailure marks the test as failed, and logs the run's violations, its plan and the faults that were injected.
func reportFailure(t *testing.T, r *Report) {
	for _, v := range r.Violations {
		t.Error(v)
	}
	t.Logf("%v", r.Plan)
	for _, fault := range r.Faults {
		t.Logf("at %.2fs: %v", fault.Began.Seconds(), fault.Fault)
	}
	if text, err := json.MarshalIndent(r, "", " "); err == nil {
		path := filepath.Join(t.ArtifactDir(), "report.json")
		t.Logf("history: %s (%v)", path, os.WriteFile(path, text, 0o644))
	}
	const more = 5
	again := 0
	for range more {
		if len(RunInBubble(t, r.Plan, Sabotage{}, logger()).Violations) > 0 {
			again++
		}
	}
	t.Logf(
		"repeated %d times, failed %d times; repeat with: go test ./jepsen/internal/sim -run TestSimulation -plan %s -seed %d -seeds 1 -load %v",
		more, again, r.Plan.Name, r.Plan.Seed, *loadFlag)
}

// soakUnless skips a case of a table outside of long runs, unless it is one of those that always run. A virtual second
// costs 10 to 50 ms of CPU time.
func soakUnless(t *testing.T, always bool) {
	t.Helper()
	if !always {
		soak.Only(t)
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
