package sim

import (
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/internal/check"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// A Report is the result of one simulated test run.
type Report struct {
	Plan              Plan
	Violations        []check.Violation
	Operations        []history.Operation
	Final             history.Final
	Faults            []FaultRecord
	Triggered         map[Kind]int // how often each conditional fault, such as CrashSync, took effect
	WorkloadHistories []*history.History
	Counters          map[string]int // operations by workload
	Began             time.Time      // start of the run in virtual time; other times are relative to it
	Entries           uint64         // entries in the shard's log
	Commits           uint64         // log entries that contain commands
	Leaders           uint64         // leader changes of the shard and of the directory
	Terms             uint64         // the shard's Raft term at the end
	Virtual           time.Duration  // total simulated time
}

// FaultRecord describes a fault that was injected, and the outage that it caused.
type FaultRecord struct {
	Fault               // Node is always an actual index here, never Leader
	Began time.Duration // since Report.Began
	Gap   time.Duration // longest time without any answer, during the fault or the gapWindow after it
	Alone bool          // the fault hit only one node, and no other fault was close in time
}

func (r *Report) String() string {
	outcomes := map[holdfast.Outcome]int{}
	reads := 0
	repeated := 0
	for i := range r.Operations {
		o := &r.Operations[i]
		if o.Kind == history.Read {
			reads++
			continue
		}
		outcomes[o.Outcome]++
		if o.Repeated {
			repeated++
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b,
		"seed %d: %.0f virtual s, %d operations (%d reads, %d repeated, %d unknown), %d entries, %d terms, %d faults;",
		r.Plan.Seed, r.Virtual.Seconds(), len(r.Operations), reads, repeated, outcomes[0], r.Entries, r.Terms,
		len(r.Faults))
	for _, o := range holdfast.Outcomes() {
		if outcomes[o] > 0 {
			fmt.Fprintf(&b, " %d %s", outcomes[o], o.String())
		}
	}
	for i, name := range slices.Sorted(maps.Keys(r.Counters)) {
		fmt.Fprintf(&b, "%s %d %s", []string{";", ","}[min(i, 1)], r.Counters[name], name)
	}
	return b.String()
}

// gapWindow is the period after the end of a fault in which an outage is still attributed to that fault.
const gapWindow = 5 * time.Second

// A simulation is the state of one simulated test run.
type simulation struct {
	cluster        *Cluster
	plan           Plan
	recorder       *history.Recorder
	event          holdfast.EventID
	began          time.Time
	clients        []*rawClient
	openedAt       holdfast.Clock // hold clock value when the sale opened
	hashCommands   uint16         // HashState commands sent so far
	duplicates     sync.WaitGroup // goroutines that send duplicate batches
	workloads      []workloadRun
	client         *client.Client // used by the workloads; nil if the plan has none
	shop           *shop          // nil if no workload needs frontends
	frontendFaults []FaultRecord
}

// now returns the time since the run began. It adds 1 ns because histories use zero to mean "not set".
func (sim *simulation) now() time.Duration { return time.Since(sim.began) + 1 }

// Run executes a plan and checks the results. It must be called inside a testing/synctest bubble.
func Run(p Plan, sabotage Sabotage, logger *slog.Logger) *Report {
	sim := &simulation{
		cluster:  NewCluster(p, sabotage, logger),
		plan:     p,
		recorder: &history.Recorder{},
		began:    time.Now(),
	}
	r := &Report{Plan: p, Began: sim.began, Counters: map[string]int{}}
	defer sim.cluster.Close()
	if err := sim.openSale(); err != nil {
		r.violation("liveness", "the sale does not open: %v", err)
		return r
	}
	defer sim.closeWorkloads()
	if err := sim.startWorkloads(); err != nil {
		r.violation("liveness", "the workloads do not start: %v", err)
		return r
	}
	stop := sim.sampleInvariants(r)
	awaitBackup := sim.startBackup()
	sim.runLoad(r)
	stop()
	backup, backupErr := awaitBackup()
	sim.check(r)
	sim.closeWorkloads()
	sim.cluster.Close()
	sim.verifyArchives(r)
	if backupErr != nil {
		r.violation("liveness", "no backup can be made: %v", backupErr)
	} else if len(p.RestoreTo) > 0 {
		if err := sim.goOnAfterRestore(r, backup); err != nil {
			r.violation("restore", "%v", err)
		}
	}
	r.Triggered = sim.cluster.triggered
	r.measureGaps()
	r.Virtual = sim.now()
	return r
}

// measureGaps computes, for each fault, the longest time during which no command was answered.
func (r *Report) measureGaps() {
	answers := history.AnswerTimesOf(r.Operations)
	for i := range r.Faults {
		fault := &r.Faults[i]
		end := fault.Began + fault.For + gapWindow
		fault.Gap = answers.LongestGap(fault.Began, end)
		fault.Alone = fault.affectsOneMember()
		for j := range r.Faults {
			if o := &r.Faults[j]; i != j && o.Began < end && fault.Began < o.Began+o.For+gapWindow {
				fault.Alone = false
			}
		}
	}
}

func (r *Report) violation(name, format string, args ...any) {
	r.Violations = append(r.Violations, check.Violation{Check: name, Message: fmt.Sprintf(format, args...)})
}

// runLoad runs the clients while the plan's faults are injected.
func (sim *simulation) runLoad(r *Report) {
	sim.cluster.startLoad()
	var working sync.WaitGroup
	for i := range sim.plan.Load.Clients {
		cl := sim.newClient(i + 1)
		sim.clients = append(sim.clients, cl)
		working.Go(func() { cl.work(sim.plan.Length) })
	}
	if sim.plan.Load.Pulse > 0 {
		cl := sim.newClient(sim.plan.Load.Clients + 1)
		sim.clients = append(sim.clients, cl)
		working.Go(func() { cl.holdAndRelease(sim.plan.Length) })
	}
	for _, run := range sim.workloads {
		working.Go(run.job.Wait)
	}
	if len(sim.workloads) > 0 {
		working.Go(func() { sim.frontendFaults = sim.playFaults(sim.plan.FrontFaults, sim.startFrontendFault) })
	}
	random := rand.New(rand.NewPCG(sim.plan.Seed, 12))
	r.Faults = sim.playFaults(sim.plan.Faults, func(f *Fault) (end func()) {
		if f.Node == Leader {
			f.Node = sim.cluster.leader()
			if f.Node < 0 {
				f.Node = random.IntN(Members)
			}
		}
		return sim.cluster.startFault(*f)
	})
	working.Wait()
	sim.duplicates.Wait()
}

func (sim *simulation) newClient(number int) *rawClient {
	return &rawClient{
		sim:    sim,
		number: number,
		random: rand.New(rand.NewPCG(sim.plan.Seed, 100+uint64(number))),
		leader: number % Members,
		clock:  sim.openedAt,
	}
}
