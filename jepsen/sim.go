//go:build linux

package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/internal/sim"
)

type simOptions struct {
	duration  time.Duration
	seeds     uint64
	seed      uint64
	length    time.Duration
	plan      string
	replay    string
	savedPlan *sim.Plan // the plan loaded by --replay; if nil, plans are generated from seeds
	workers   int
	replays   int
	failFast  bool
	dir       string
	format    string
}

// simWorkerCommand is the hidden subcommand that runs simulations in a child process.
const simWorkerCommand = "sim-worker"

func simCommand(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	var o simOptions
	set := flag.NewFlagSet("jepsen sim", flag.ContinueOnError)
	set.DurationVar(&o.duration, "duration", time.Minute, "start new plans for this long, in real time")
	set.Uint64Var(&o.seeds, "seeds", 0, "number of plans; 0: as many as the time allows")
	set.Uint64Var(&o.seed, "seed", 1, "the first seed")
	set.DurationVar(&o.length, "length", 5*time.Minute,
		"how long clients and faults are active in each plan, in virtual time")
	set.StringVar(&o.plan, "plan", "", "kind of plan; default: each seed decides")
	set.StringVar(&o.replay, "replay", "", "play the saved plan in this file; --seeds says how often")
	set.IntVar(&o.workers, "workers", runtime.NumCPU(), "number of processes that play plans")
	set.IntVar(&o.replays, "replays", 5, "how often a failed plan is repeated, to see how often it fails")
	set.BoolVar(&o.failFast, "fail-fast", false, "stop after the first violation")
	set.StringVar(&o.dir, "dir", "", "folder for failed histories; default: a new temporary folder")
	set.StringVar(&o.format, "o", "text", "text or json")
	rest, err := parseFlags(set, args, stderr)
	if err != nil {
		return err
	}
	if _, err := sim.NewPlan(o.plan, 1, o.length); err != nil {
		return fmt.Errorf("%w: --plan: %w", errUsage, err)
	}
	if len(rest) > 0 || o.format != "text" && o.format != "json" || o.workers < 1 || o.replays < 0 || o.duration <= 0 ||
		o.length < 10*time.Second {
		return fmt.Errorf("%w: see jepsen sim -h", errUsage)
	}
	if o.replay != "" {
		saved, err := sim.LoadPlan(o.replay)
		if err != nil {
			return fmt.Errorf("%w: --replay: %w", errUsage, err)
		}
		o.savedPlan = &saved.Plan
		o.replays = 0
	}
	if o.dir, err = outputDir(o.dir, "sim"); err != nil {
		return err
	}
	result, err := simulate(ctx, o)
	if err != nil {
		return err
	}
	return printResult(stdout, o.format, result, result.print, result.Violations)
}

type simResult struct {
	FirstSeed    uint64           `json:"first_seed"`
	Seeds        int              `json:"seeds"`
	Seconds      float64          `json:"seconds"`
	VirtualHours float64          `json:"virtual_hours"` // simulated time during which clients sent requests
	Faults       int              `json:"faults"`
	FaultKinds   map[sim.Kind]int `json:"faults_by_kind"`
	// Triggered counts how often conditional faults actually took effect. For example, a crash at the fifth sync
	// happens only if the node syncs five times.
	Triggered map[sim.Kind]int `json:"triggered"`
	// Counters holds two kinds of counts: the operations of each workload, and the faults injected into frontends and
	// the payment provider.
	Counters                map[string]int `json:"counters"`
	Plans                   map[string]int `json:"plans_by_kind"`
	LeaderChanges           uint64         `json:"leader_changes"`
	Operations              int            `json:"operations"`
	Entries                 uint64         `json:"entries"`
	Commits                 uint64         `json:"commits"` // log entries that contain commands
	CommitsPerVirtualSecond float64        `json:"commits_per_virtual_second"`
	Speed                   float64        `json:"virtual_seconds_per_second"`
	// LongestGapMs is the longest time in which the cluster answered no command, during or just after a fault that
	// affected only one node. GapsMs has the same figure for each kind of fault. Both are measured only in
	// simulations that run a probing client (Load.Pulse).
	LongestGapMs int64              `json:"longest_write_gap_ms"`
	GapsMs       map[sim.Kind]int64 `json:"longest_write_gap_ms_by_kind"`
	Violations   int                `json:"violations"`
	Failing      []simFailure       `json:"failing"` // sorted by seed; at most failuresMax
	Dir          string             `json:"dir"`

	loadTime time.Duration
}

// simFailure describes a simulation in which a check failed.
type simFailure struct {
	Seed             uint64   `json:"seed"`
	Plan             string   `json:"plan"`
	Violations       int      `json:"violations"`
	Violation        string   `json:"violation"` // the first violation
	FirstOfEachCheck []string `json:"all"`       // the first violation of each check
	History          string   `json:"history"`   // path of the saved history, for use with "jepsen check"
	FailedAgain      int      `json:"failed_again"`
	Replays          int      `json:"replays"`
	Command          string   `json:"command"` // command line that repeats the plan
}

const failuresMax = 50

// simulation is the state of one run of the sim command. It is shared by the goroutines that drive the worker
// processes.
type simulation struct {
	options   simOptions
	startedAt time.Time
	stop      context.CancelFunc

	mu           sync.Mutex
	seedsStarted uint64
	result       simResult
	err          error
}

// simulate runs simulations in o.workers child processes and returns their combined result.
func simulate(ctx context.Context, o simOptions) (*simResult, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	s := &simulation{options: o, startedAt: time.Now(), stop: stop}
	s.result = simResult{
		FirstSeed:  o.seed,
		FaultKinds: map[sim.Kind]int{},
		Triggered:  map[sim.Kind]int{},
		Counters:   map[string]int{},
		GapsMs:     map[sim.Kind]int64{},
		Plans:      map[string]int{},
		Failing:    []simFailure{},
		Dir:        o.dir,
	}
	var playing sync.WaitGroup
	for range o.workers {
		playing.Go(func() {
			p := &sim.Player{
				Command:   []string{program, simWorkerCommand},
				OutputDir: o.dir,
				Timeout:   planTimeout(o.length),
			}
			if err := s.play(ctx, p); err != nil && ctx.Err() == nil {
				s.fail(err)
			}
		})
	}
	playing.Wait()
	if s.err != nil {
		return nil, s.err
	}
	return s.result.finish(time.Since(s.startedAt)), nil
}

// planTimeout returns how much real time a simulation of the given length may take. It normally needs far less.
func planTimeout(load time.Duration) time.Duration { return max(3*time.Minute, load) }

func (s *simulation) fail(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err == nil {
		s.err = err
	}
	s.stop()
}

// nextSeed returns the next seed; ok is false if there is none or the time is up.
func (s *simulation) nextSeed() (seed uint64, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.options.seeds > 0 && s.seedsStarted == s.options.seeds || time.Since(s.startedAt) >= s.options.duration {
		return 0, false
	}
	s.seedsStarted++
	return s.options.seed + s.seedsStarted - 1, true
}

// play runs one simulation after another in worker process p, each with a new seed.
func (s *simulation) play(ctx context.Context, p *sim.Player) (err error) {
	defer func() {
		closed := p.Close()
		if err == nil {
			err = closed
		}
	}()
	o := s.options
	for {
		seed, ok := s.nextSeed()
		if !ok {
			return nil
		}
		job := sim.Job{Seed: seed, Length: o.length, Kind: o.plan, Plan: o.savedPlan}
		played, err := p.Play(ctx, job)
		if err != nil {
			return err
		}
		failed := s.record(&played)
		if failed == nil {
			continue
		}
		// With --fail-fast, the first failure stops all workers.
		if o.failFast {
			s.stop()
			return nil
		}
		again := sim.Player{Command: p.Command, Timeout: p.Timeout}
		for range o.replays {
			replay, err := again.Play(ctx, job)
			if err != nil {
				return err
			}
			failed.Replays++
			if len(replay.Violations) > 0 {
				failed.FailedAgain++
			}
		}
		if err := again.Close(); err != nil {
			return err
		}
		s.addFailure(*failed)
	}
}

// record adds the summary of one simulation to the result. It returns a simFailure if a check failed, otherwise nil.
func (s *simulation) record(summary *sim.Summary) *simFailure {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := &s.result
	r.Seeds++
	r.Plans[summary.Kind]++
	r.loadTime += summary.LoadTime
	for kind, n := range summary.Faults {
		r.Faults += n
		r.FaultKinds[kind] += n
	}
	for kind, n := range summary.Triggered {
		r.Triggered[kind] += n
	}
	for name, n := range summary.Counters {
		r.Counters[name] += n
	}
	r.LeaderChanges += summary.LeaderChanges
	r.Operations += summary.Operations
	r.Entries += summary.Entries
	r.Commits += summary.Commits
	for kind, gap := range summary.Gaps {
		r.GapsMs[kind] = max(r.GapsMs[kind], gap.Milliseconds())
		r.LongestGapMs = max(r.LongestGapMs, gap.Milliseconds())
	}
	r.Violations += len(summary.Violations)
	if len(summary.Violations) == 0 {
		return nil
	}
	f := &simFailure{
		Seed:       summary.Seed,
		Plan:       summary.Kind,
		Violations: len(summary.Violations),
		Violation:  summary.Violations[0].String(),
		History:    summary.History,
		Command:    fmt.Sprintf("go run ./jepsen sim --seeds 100 --replay %s", sim.PlanFile(s.options.dir, summary.Seed)),
	}
	reported := map[string]bool{}
	for _, v := range summary.Violations {
		if !reported[v.Check] {
			f.FirstOfEachCheck = append(f.FirstOfEachCheck, v.String())
		}
		reported[v.Check] = true
	}
	if s.options.failFast {
		r.Failing = append(r.Failing, *f)
	}
	return f
}

func (s *simulation) addFailure(f simFailure) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.result.Failing) < failuresMax {
		s.result.Failing = append(s.result.Failing, f)
	}
}

// finish computes the durations and rates of the result, and sorts the failures by seed.
func (r *simResult) finish(took time.Duration) *simResult {
	r.Seconds = took.Seconds()
	r.VirtualHours = r.loadTime.Hours()
	if r.loadTime > 0 {
		r.CommitsPerVirtualSecond = float64(r.Commits) / r.loadTime.Seconds()
		r.Speed = r.loadTime.Seconds() / took.Seconds()
	}
	slices.SortFunc(r.Failing, func(a, b simFailure) int { return int(a.Seed) - int(b.Seed) })
	return r
}

func (r *simResult) print(to io.Writer) error {
	fmt.Fprintf(to,
		"%d plans from seed %d in %.0f s: %.1f virtual hours (%.0f virtual seconds a second), %d faults, %d leader changes\n",
		r.Seeds, r.FirstSeed, r.Seconds, r.VirtualHours, r.Speed, r.Faults, r.LeaderChanges)
	fmt.Fprintf(to, "%d operations in %d commits (%.1f a virtual second) of %d entries\n",
		r.Operations, r.Commits, r.CommitsPerVirtualSecond, r.Entries)
	for _, kind := range slices.Sorted(maps.Keys(r.Plans)) {
		fmt.Fprintf(to, "  plans %-12s %d\n", kind, r.Plans[kind])
	}
	for _, kind := range slices.Sorted(maps.Keys(r.FaultKinds)) {
		fmt.Fprintf(to, "  faults %-14s %d", kind, r.FaultKinds[kind])
		if n := r.Triggered[kind]; n > 0 {
			fmt.Fprintf(to, ", %d of them met the step they waited for, or were noticed", n)
		}
		fmt.Fprintln(to)
	}
	for _, name := range slices.Sorted(maps.Keys(r.Counters)) {
		fmt.Fprintf(to, "  count  %-14s %d\n", name, r.Counters[name])
	}
	fmt.Fprintf(to, "longest write gap after a fault of one node alone: %d ms\n%d violations\n",
		r.LongestGapMs, r.Violations)
	for _, f := range r.Failing {
		fmt.Fprintf(to, "  seed %d: %s (%d violations); failed again %d times of %d; %s\n    %s\n",
			f.Seed, f.Violation, f.Violations, f.FailedAgain, f.Replays, f.History, f.Command)
	}
	return nil
}

// runSimWorkerProcess does nothing unless this process was started as a simulation worker. In that case it runs the
// plans that it reads from standard input, and exits.
func runSimWorkerProcess(args []string) {
	if len(args) == 2 && args[1] == simWorkerCommand {
		sim.RunWorker(os.Stdin, os.NewFile(3, "answers"))
	}
}
