package sim

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
	"github.com/holdfast-db/holdfast/jepsen/internal/workload"
)

var (
	workloadSeedsFlag = flag.Uint64("workload-seeds", 1, "number of seeds for each workload")
	workloadPlanFlag  = flag.String("workload-plan", "lan", "kind of plan in which workloads are played")
)

// TestWorkloads runs each workload on its own at high intensity. TestSimulation covers combinations of workloads.
func TestWorkloads(t *testing.T) {
	soak.Only(t)
	for _, o := range workloadWeights {
		t.Run(o.name, func(t *testing.T) {
			t.Parallel()
			for seed := *seedFlag; seed < *seedFlag+*workloadSeedsFlag; seed++ {
				play(t, onlyWorkload(t, *workloadPlanFlag, o.name, seed, 40*time.Second))
			}
		})
	}
}

// TestAllWorkloadsTogether is the short form of TestWorkloads: the workloads share one cluster.
func TestAllWorkloadsTogether(t *testing.T) {
	p := onlyWorkload(t, "lan", "checkout", *seedFlag, 12*time.Second)
	p.Workloads = nil
	for _, o := range workloadWeights {
		p.Workloads = append(p.Workloads, WorkloadPlan{Name: o.name, Intensity: o.intensity / 2})
	}
	r := play(t, p)
	for _, o := range workloadWeights {
		if r.Counters[o.name] == 0 {
			t.Errorf("%s recorded nothing", o.name)
		}
	}
}

// Every rare way in which a payment can go must occur and pass the checks, with both ways to capture.
func TestEveryMishapIsPlayed(t *testing.T) {
	for _, immediate := range []bool{false, true} {
		t.Run(fmt.Sprint("immediate capture ", immediate), func(t *testing.T) {
			p := checkoutsOnly(t)
			p.Provider = ProviderPlan{ImmediateCapture: immediate}
			p.FrontFaults = []Fault{{At: 2 * time.Second, For: 5 * time.Second, Kind: ProviderTwice, Node: hostCount}}
			h := play(t, p).WorkloadHistories[0]
			for _, name := range workload.Mishaps() {
				if !slices.ContainsFunc(h.Visits, func(v history.Visit) bool { return v.Mishap == name && v.Paid }) {
					t.Errorf("no visitor paid with the mishap %q", name)
				}
			}
			happened := map[string]bool{}
			for _, o := range h.Final.Orders {
				happened["cancelled"] = happened["cancelled"] || o.Cancelled
				happened["chargeback"] = happened["chargeback"] || o.ChargedBack > 0
			}
			for _, c := range h.Charges {
				happened["second attempt"] = happened["second attempt"] || c.Attempt == 2 && c.Captured > 0
			}
			if !happened["second attempt"] || !happened["chargeback"] || !immediate && !happened["cancelled"] {
				t.Errorf("the mishaps had too little effect: %v", happened)
			}
		})
	}
}

// The workload accepts any refusal, so only this test notices if one kind of change never succeeds.
func TestEveryKindOfChangeIsPlayed(t *testing.T) {
	p := checkoutsOnly(t)
	p.Length = 20 * time.Second
	p.Provider = ProviderPlan{}
	p.Workloads = []WorkloadPlan{{Name: "exchanges", Intensity: 1}}
	r := play(t, p)
	for _, who := range []string{"buyer's ", "staff "} {
		for _, what := range []string{"add-on: paid", "exchange: paid", "exchange: money back"} {
			if r.Counters[who+what] == 0 {
				t.Errorf("the run has no %s%s", who, what)
			}
		}
	}
	for _, what := range []string{"buyer's transfer: paid", "cancelled transfer: paid", "invoice: paid", "refunds in SEPA files"} {
		if r.Counters[what] == 0 {
			t.Errorf("the run has no %s", what)
		}
	}
}

// The workload accepts any refusal, so only this test notices if vouchers pay for nothing. Without faults, each kind of step happens
// dozens of times.
func TestVouchersAreSpentBeforeAndAfterARestore(t *testing.T) {
	p := onlyWorkload(t, "lan", "vouchers", 1, 16*time.Second)
	p.Workloads[0].Intensity = 1
	p.Faults = nil
	p.FrontFaults = nil
	p.Sluggish = [Members]bool{}
	r := play(t, p)
	if len(r.WorkloadHistories) != 2 {
		t.Fatalf("there are %d histories", len(r.WorkloadHistories))
	}
	for _, h := range r.WorkloadHistories {
		v := h.Vouchers
		for what, happened := range map[string]bool{
			"three shards":      v.Shards == 3,
			"acknowledged sale": len(v.Acknowledged) > 0,
			"whole payment":     slices.ContainsFunc(v.Spends, func(s history.VoucherSpend) bool { return !s.WithCard }),
			"payment with card": slices.ContainsFunc(v.Spends, func(s history.VoucherSpend) bool { return s.WithCard }),
			"spent credit":      slices.ContainsFunc(v.Vouchers, func(v history.Voucher) bool { return v.IsCredit && len(v.Charges) > 0 }),
		} {
			if !happened {
				t.Errorf("%s has no %s", h.Workload, what)
			}
		}
		t.Logf("%s: %d vouchers, %d spends, %d refunds, %d lost", h.Workload, len(v.Vouchers), len(v.Spends), len(v.Refunds), len(v.Lost))
	}
}

// The workload accepts any refusal, so only this test notices if one kind of sale never succeeds, or no place ever comes back.
func TestSeasonsBasketsAndSinglesAreSoldAndRefunded(t *testing.T) {
	p := onlyWorkload(t, "lan", "seasons", 1, 16*time.Second)
	p.Workloads[0].Intensity = 1
	p.Faults = nil
	p.FrontFaults = nil
	p.Sluggish = [Members]bool{}
	refunded := map[string]int{}
	for _, sale := range play(t, p).WorkloadHistories[0].Seasons.Sales {
		if sale.Refunding > 0 {
			refunded[sale.Kind]++
		}
	}
	if len(refunded) != 3 || refunded["season ticket"] <= 9 { // more than there are places
		t.Errorf("sold and refunded: %v", refunded)
	}
}

// With immediate capture, a hold keeps its seats until its payment is cancelled. It must also end if the provider
// answered with errors when the payment was to be created.
func TestHoldsEndAfterProviderErrors(t *testing.T) {
	p := checkoutsOnly(t)
	p.Length = 10 * time.Second
	p.Provider = ProviderPlan{ImmediateCapture: true}
	p.FrontFaults = []Fault{{At: time.Second, For: 8 * time.Second, Kind: ProviderFails, Node: hostCount}}
	play(t, p)
}

// checkoutsOnly returns a short plan with many buyers, no faults and hardly any other load.
func checkoutsOnly(t *testing.T) Plan {
	p := onlyWorkload(t, "lan", "checkout", 1, 16*time.Second)
	p.Workloads[0].Intensity = 0.4
	p.Load.Clients = 1
	p.Load.Think = time.Second
	p.Faults = nil
	p.FrontFaults = nil
	p.Sluggish = [Members]bool{}
	return p
}

// onlyWorkload generates a simulation plan that runs only the named workload, with little other client traffic.
func onlyWorkload(t *testing.T, kind, name string, seed uint64, length time.Duration) Plan {
	p, err := NewPlan(kind, seed, length)
	must(t, err)
	p.runOnly(name)
	return p
}
