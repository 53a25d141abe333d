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
				plan, began := onlyWorkload(t, *workloadPlanFlag, o.name, seed, 40*time.Second), time.Now()
				r := play(t, plan)
				t.Logf("%.1f s: %v", time.Since(began).Seconds(), r)
				if len(r.Violations) > 0 {
					reportFailure(t, r)
				}
			}
		})
	}
}

// onlyWorkload generates a plan with one workload and few raw clients.
func onlyWorkload(t *testing.T, kind, name string, seed uint64, length time.Duration) Plan {
	p, err := NewPlan(kind, seed, length)
	if err != nil {
		t.Fatal(err)
	}
	p.Load.Clients = min(p.Load.Clients, 3)
	for _, o := range workloadWeights {
		if o.name == name {
			p.Workloads = []WorkloadPlan{{Name: name, Intensity: o.intensity}}
		}
	}
	p.drawFrontFaults()
	return p
}
