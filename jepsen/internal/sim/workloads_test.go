package sim

import (
	"flag"
	"testing"
	"time"
)

var (
	workloadSeedsFlag = flag.Uint64("workload-seeds", 1, "number of seeds for each workload")
	workloadPlanFlag  = flag.String("workload-plan", "lan", "kind of plan in which workloads are played")
)

// TestWorkloads runs each workload on its own at high intensity. TestSimulation covers combinations of workloads.
func TestWorkloads(t *testing.T) {
	for _, o := range workloadWeights {
		t.Run(o.name, func(t *testing.T) {
			t.Parallel()
			for seed := *seedFlag; seed < *seedFlag+*workloadSeedsFlag; seed++ {
				play(t, onlyWorkload(t, *workloadPlanFlag, o.name, seed, 40*time.Second))
			}
		})
	}
}

// onlyWorkload generates a simulation plan that runs only the named workload, with little other client traffic.
func onlyWorkload(t *testing.T, kind, name string, seed uint64, length time.Duration) Plan {
	p, err := NewPlan(kind, seed, length)
	must(t, err)
	p.runOnly(name)
	return p
}
