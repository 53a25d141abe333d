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

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/jepsen/check"
	"github.com/holdfast-db/holdfast/jepsen/history"
)

// Report is the result of running a plan.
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
	Terms             uint64
	Virtual           time.Duration
}

// FaultRecord describes a fault that was injected, and the outage that it caused.
type FaultRecord struct {
	Fault               // Node is always an actual index here, never Leader
	Began time.Duration // since Report.Began
	Gap   time.Duration // longest time without any answer, during the fault or the gapWindow after it
	Alone bool          // true if the fault hit one member and no other fault was close in time
}

func (r *Report) String() string {
	outcomes, reads, repeated := map[holdfast.Outcome]int{}, 0, 0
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
	fmt.Fprintf(&b, "seed %d: %.0f virtual s, %d operations (%d reads, %d repeated, %d unknown), %d entries, %d terms, %d faults;", r.Plan.Seed,
		r.Virtual.Seconds(), len(r.Operations), reads, repeated, outcomes[0], r.Entries, r.Terms, len(r.Faults))
	for _, o := range holdfast.Outcomes() {
		if outcomes[o] > 0 {
			fmt.Fprintf(&b, " %d %s", outcomes[o], o.String())
		}
	}
	for i, deed := range slices.Sorted(maps.Keys(r.Counters)) {
		fmt.Fprintf(&b, "%s %d %s", []string{";", ","}[min(i, 1)], r.Counters[deed], deed)
	}
	return b.String()
}

// gapWindow is the period after the end of a fault in which an outage is still attributed to that fault.
const gapWindow = 5 * time.Second

// simulation is one run of a plan.
type simulation struct {
	cluster      *Cluster
	plan         Plan
	recorder     *history.Recorder
	event        holdfast.EventID
	began        time.Time
	clients      []*rawClient
	opened       holdfast.Clock // hold clock value when the sale opened
	hashCommands uint16         // HashState commands sent so far
	duplicates   sync.WaitGroup // goroutines that send duplicate batches
	workloads    []workloadRun
	client       *client.Client // used by the workloads; nil if the plan has none
	shop         *shop          // nil if no workload needs frontends
	frontFaults  []FaultRecord
}

// now returns the time since the run began. It adds 1 ns because histories use zero to mean "not set".
func (w *simulation) now() time.Duration { return time.Since(w.began) + 1 }

// Run executes a plan and checks the results. It must be called inside a testing/synctest bubble.
func Run(p Plan, sabotage Sabotage, logger *slog.Logger) *Report {
	w := &simulation{cluster: NewCluster(p, sabotage, logger), plan: p, recorder: &history.Recorder{}, began: time.Now()}
	r := &Report{Plan: p, Began: w.began, Counters: map[string]int{}}
	defer w.cluster.Close()
	if err := w.openSale(); err != nil {
		r.violation("liveness", "the sale does not open: %v", err)
		return r
	}
	defer w.closeWorkloads()
	if err := w.startWorkloads(); err != nil {
		r.violation("liveness", "the workloads do not start: %v", err)
		return r
	}
	w.load(r)
	w.check(r)
	w.closeWorkloads()
	w.cluster.Close()
	w.verifyArchives(r)
	r.Triggered = w.cluster.triggered
	r.measure()
	r.Virtual = w.now()
	return r
}

// measure computes for each fault how long no command was answered.
func (r *Report) measure() {
	answers := history.AnswerTimesOf(r.Operations)
	for i := range r.Faults {
		p := &r.Faults[i]
		end := p.Began + p.For + gapWindow
		p.Gap = answers.Gap(p.Began, end)
		p.Alone = p.single()
		for j := range r.Faults {
			if o := &r.Faults[j]; i != j && o.Began < end && p.Began < o.Began+o.For+gapWindow {
				p.Alone = false
			}
		}
	}
}

func (r *Report) violation(name, format string, args ...any) {
	r.Violations = append(r.Violations, check.Violation{Check: name, Message: fmt.Sprintf(format, args...)})
}

// load runs the clients while the plan's faults are injected.
func (w *simulation) load(r *Report) {
	w.cluster.startLoad()
	var working sync.WaitGroup
	for i := range w.plan.Load.Clients {
		cl := w.newClient(i + 1)
		w.clients = append(w.clients, cl)
		working.Go(func() { cl.work(w.plan.Length) })
	}
	if w.plan.Load.Pulse > 0 {
		cl := w.newClient(w.plan.Load.Clients + 1)
		w.clients = append(w.clients, cl)
		working.Go(func() { cl.holdAndRelease(w.plan.Length) })
	}
	for _, one := range w.workloads {
		working.Go(one.job.Wait)
	}
	if len(w.workloads) > 0 {
		working.Go(func() { w.frontFaults = w.playFaults(w.plan.FrontFaults, w.beginFrontFault) })
	}
	random := rand.New(rand.NewPCG(w.plan.Seed, 12))
	r.Faults = w.playFaults(w.plan.Faults, func(f *Fault) (end func()) {
		if f.Node == Leader {
			if f.Node = w.cluster.leader(); f.Node < 0 {
				f.Node = random.IntN(Members)
			}
		}
		return w.cluster.startFault(*f)
	})
	working.Wait()
	w.duplicates.Wait()
}

func (w *simulation) newClient(number int) *rawClient {
	return &rawClient{sim: w, number: number, random: rand.New(rand.NewPCG(w.plan.Seed, 100+uint64(number))), leader: number % Members, clock: w.opened}
}
