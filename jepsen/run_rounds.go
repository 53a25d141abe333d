//go:build linux

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/internal/cluster"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
	"github.com/holdfast-db/holdfast/jepsen/internal/nemesis"
	"github.com/holdfast-db/holdfast/jepsen/internal/workload"
)

// A runner tests one cluster after another. On each cluster it runs several rounds, in which clients send requests
// while faults are injected. To save time, the answers of a round are checked while the next round runs, and a cluster
// is verified while the next cluster runs.
type runner struct {
	options         runOptions
	log             *slog.Logger
	workloads       []workload.Workload // those of every round
	firstWorkloads  []workload.Workload // those that run before a cluster's first round
	faults          []nemesis.Fault     // faults that can be injected on this machine
	schedule        *nemesis.Schedule
	firstSchedule   *nemesis.Schedule // faults for firstWorkloads
	stall           stallMonitor
	began           time.Time
	binary          string // path of the holdfast binary that all clusters run
	crashfs         cluster.CrashFS
	clusters        int // number of clusters started so far
	rounds          int // number of rounds started so far, on all clusters
	historyChecks   backgroundJob
	clusterShutdown backgroundJob

	mu     sync.Mutex // guards the fields below; violations are reported by several goroutines
	result runResult
	// keptClusters counts the clusters whose files stay, and keptViolations the violations up to the last of them.
	keptClusters, keptViolations int
	failedChecks                 map[string]bool // the checks that found violations
	// gaps holds, by fault name, the outage that each injection caused: the longest period in which no command was
	// answered. It is 0 if another fault was injected at the same time.
	gaps map[string][]time.Duration
}

const (
	// recoveryTimeout is how long the cluster may take to become healthy after a fault. It allows for copying all data
	// to a node that lost its disk.
	recoveryTimeout = time.Minute
	// violationsMax limits how many violations the result lists. Even beyond this limit, the first violation of each
	// check is listed.
	violationsMax = 20
	// keptClustersMax limits the clusters with violations whose disks are kept, at a few gigabytes each.
	keptClustersMax = 2
	// firstRoundLength is the length of the round for the workloads that run first. It is not part of --duration.
	firstRoundLength = 6 * time.Second
	// faultFreeEnd is the length of the last part of each round, in which no fault is started.
	faultFreeEnd = 1500 * time.Millisecond
)

func newRunner(o runOptions, log *slog.Logger) (*runner, error) {
	withNamespaces, err := useNamespaces(o.network, log)
	if err != nil {
		return nil, err
	}
	r := &runner{options: o, log: log, gaps: map[string][]time.Duration{}, failedChecks: map[string]bool{}}
	r.result = runResult{
		Seed:      o.seed,
		Members:   o.members,
		Shards:    o.shards,
		Commands:  map[string]int{},
		Exchanges: map[string]int{},
		NeverSent: []string{},
		Network:   "loopback",
		Nemeses:   []faultStats{},
		NotRun:    []skipped{},
	}
	if withNamespaces {
		r.result.Network = "namespaces"
	}
	if r.crashfs, err = crashfsConfig(o.disk); err != nil {
		return nil, err
	}
	selected, err := selectByName("workload", o.workloads, workload.All(), func(w workload.Workload) string {
		return w.Name
	})
	if err != nil {
		return nil, err
	}
	for _, w := range selected {
		if w.RunsFirst {
			r.firstWorkloads = append(r.firstWorkloads, w)
		} else {
			r.workloads = append(r.workloads, w)
		}
	}
	r.faults, err = selectByName("nemesis", o.nemeses, nemesis.All(), func(f nemesis.Fault) string { return f.Name })
	return r, err
}

// run starts one cluster after another until the time is up.
func (r *runner) run(ctx context.Context) (_ *runResult, err error) {
	r.binary = r.options.binary
	if r.binary == "" {
		r.binary = filepath.Join(r.options.dir, "holdfast")
		if err := cluster.Build(r.binary); err != nil {
			return nil, err
		}
	}
	r.began = time.Now()
	watching, end := context.WithCancel(ctx)
	defer end()
	go r.stall.watch(watching)
	for done := time.Duration(0); done < r.options.duration && ctx.Err() == nil && err == nil && !r.stopEarly(); {
		done, err = r.runCluster(ctx, done)
	}
	if err = errors.Join(err, r.clusterShutdown.wait(), r.historyChecks.wait(), ctx.Err()); err != nil {
		return nil, err
	}
	r.finish()
	return &r.result, nil
}

// stopEarly reports whether --fail-fast or --time-limit ends the run now.
func (r *runner) stopEarly() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	o := r.options
	return o.failFast && r.result.Violations > 0 || o.timeLimit > 0 && time.Since(r.began) > o.timeLimit
}

// prepareFaults makes a new cluster the target of the fault schedule. The first call also removes the faults that
// cannot be injected on this machine.
func (r *runner) prepareFaults(target *nemesis.Target) {
	if r.schedule != nil {
		r.schedule.Target = target
		r.firstSchedule.Target = target
		return
	}
	r.faults = slices.DeleteFunc(r.faults, func(f nemesis.Fault) bool {
		if f.Unavailable == nil {
			return false
		}
		why := f.Unavailable(target)
		if why != nil {
			r.result.NotRun = append(r.result.NotRun, skipped{f.Name, why.Error()})
		}
		return why != nil
	})
	r.schedule = &nemesis.Schedule{
		Target:          target,
		Faults:          r.faults,
		Seed:            r.options.seed,
		Log:             r.log,
		RecoveryTimeout: recoveryTimeout,
		OnStuck:         panicOnStuckFaults,
		Scale:           r.faultScale(),
	}
	// Adding a shard must not overlap with a change of members, so only outages accompany the first workloads.
	first := *r.schedule
	first.Faults = slices.DeleteFunc(slices.Clone(r.faults), func(f nemesis.Fault) bool { return !f.IsOutage() })
	r.firstSchedule = &first
	first.Seed = first.Seed + 1
	first.Scale = 0.3
	r.firstSchedule.Begin()
	r.schedule.Begin()
}

// panicOnStuckFaults is called when injected faults do not end. It aborts the run and dumps all goroutine stacks. Child
// processes exit together with this process, and the next run removes any leftover network namespaces.
func panicOnStuckFaults(names []string) {
	debug.SetTraceback("all")
	panic(fmt.Sprintf("the faults %v did not end; the stacks below show why", names))
}

// faultScale returns the factor by which fault durations are shortened, so that the run has time to inject every fault
// once.
func (r *runner) faultScale() float64 {
	need := time.Duration(0)
	for _, f := range r.faults {
		need += time.Second + cmp.Or(f.DurationMax, nemesis.DurationDefault)
	}
	if need <= r.options.duration {
		return 1
	}
	return max(0.15, float64(r.options.duration)/float64(need)/2)
}

// recordFaults records for each fault the longest time in which a shard answered no command. With --limit-gaps, it
// returns an error for the gaps that are too long.
func (r *runner) recordFaults(env *workload.Env, faults []history.Fault, length time.Duration, first bool) (err error) {
	answers := env.AnswerTimes.Answers()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.result.Seconds += length.Seconds()
	for i := range faults {
		f := &faults[i]
		r.result.Faults++
		r.result.FaultSeconds += (f.Healed - f.From).Seconds()
		// There are no answer times if all workloads go through frontends, because those workloads record none.
		gaps := f.WriteGaps(answers, length)
		gap := gaps.Overall
		r.log.Info("write gap", "faults", f.Names, "lasted", f.Healed-f.From, "gap", gap, "after_healing", gaps.Recovery)
		if r.options.limitGaps {
			err = errors.Join(err, f.CheckGaps(gaps))
		}
		r.result.LongestRecoveryGapMs = max(r.result.LongestRecoveryGapMs, gaps.Recovery.Milliseconds())
		r.result.LongestAnyGapMs = max(r.result.LongestAnyGapMs, gap.Milliseconds())
		if f.Single {
			r.result.LongestGapMs = max(r.result.LongestGapMs, gap.Milliseconds())
		}
		if first { // no workload measured a gap, and the fault still gets its turn
			continue
		}
		for _, name := range f.Names {
			if len(f.Names) == 1 {
				r.gaps[name] = append(r.gaps[name], gap)
			} else {
				r.gaps[name] = append(r.gaps[name], 0)
			}
		}
	}
	return err
}

// finish adds the statistics of each fault to the result, and lists the faults that never ran.
func (r *runner) finish() {
	for _, f := range r.faults {
		if gaps := r.gaps[f.Name]; len(gaps) > 0 {
			stats := faultStats{f.Name, len(gaps), slices.Max(gaps).Milliseconds(), f.Description}
			r.result.Nemeses = append(r.result.Nemeses, stats)
		} else {
			r.result.NotRun = append(r.result.NotRun, skipped{f.Name, "the run ended before its turn"})
		}
	}
	r.checkEveryKind()
	r.result.LongestStallMs = time.Duration(r.stall.longest.Load()).Milliseconds()
	r.result.Command = fmt.Sprintf(
		"go run ./jepsen run --duration %v --round %v --nemesis %s --workload %s --intensity %v --snapshot-entries %d --nodes %d --shards %d --network %s --disk %s --seed %d",
		r.options.duration,
		r.options.roundLength,
		r.options.nemeses,
		r.options.workloads,
		r.options.intensity,
		r.options.snapshotEntries,
		r.result.Members,
		r.options.shards,
		r.result.Network,
		r.options.disk,
		r.result.Seed,
	)
	if r.options.limitGaps {
		r.result.Command += " --limit-gaps"
	}
	if r.options.farNode > 0 {
		r.result.Command += " --far-node " + r.options.farNode.String()
	}
	if r.options.logStore != "" {
		r.result.Command += " --log-store " + r.options.logStore
	}
}
