//go:build linux

package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/internal/cluster"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
	"github.com/holdfast-db/holdfast/jepsen/internal/nemesis"
	"github.com/holdfast-db/holdfast/jepsen/internal/workload"
)

// runOptions are the flags of "jepsen run".
type runOptions struct {
	duration        time.Duration
	timeLimit       time.Duration
	roundLength     time.Duration
	nemeses         string
	workloads       string
	seed            uint64
	members         int
	shards          int
	network         string
	disk            string
	dir             string
	keep            bool
	snapshotEntries int
	logStore        string
	intensity       float64
	binary          string
	failFast        bool
	limitGaps       bool
	farNode         time.Duration
	format          string
}

func runCommand(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	var o runOptions
	set := flag.NewFlagSet("jepsen run", flag.ContinueOnError)
	set.DurationVar(&o.duration, "duration", time.Minute,
		"how long clients and faults are active; checking takes longer")
	set.DurationVar(&o.timeLimit, "time-limit", 0,
		"start no round after this much real time, even if --duration is not reached; 0: no limit")
	set.DurationVar(&o.roundLength, "round", 30*time.Second,
		"length of one history; after each round all faults are healed and the result is checked")
	set.StringVar(&o.nemeses, "nemesis", "all",
		"all, none, or a comma-separated list of: "+strings.Join(nemesisNames(), " "))
	set.StringVar(&o.workloads, "workload", "all",
		"all, or a comma-separated list of: "+strings.Join(workloadNames(), " "))
	set.Uint64Var(&o.seed, "seed", uint64(time.Now().UnixNano()%1_000_000), "determines the faults and what clients do")
	set.IntVar(&o.members, "nodes", 3, "number of nodes: 3 or 5")
	set.IntVar(&o.shards, "shards", 2, "shards that store events, 1 to 8; the workload \"shards\" adds the last one")
	set.StringVar(&o.network, "network", "auto",
		"loopback: proxies only; namespaces: a network namespace and a file system for each node; auto: namespaces if permitted")
	set.StringVar(&o.disk, "disk", "auto",
		"auto: chosen with the network; crashfs: file systems that simulate power failures; crashfs-nosync: the same, but syncs of logs are confirmed and not done, which checks must detect")
	set.StringVar(&o.dir, "dir", "", "folder for histories, logs and the report; default: a new temporary folder")
	set.BoolVar(&o.keep, "keep", false, "keep histories without violations, and the nodes' disks")
	set.IntVar(&o.snapshotEntries, "snapshot-entries", 2000, "entries between two snapshots of a node")
	set.StringVar(&o.logStore, "log-store", "", "store of the nodes' Raft logs: wal (the default) or bolt")
	set.Float64Var(&o.intensity, "intensity", 1, "rate of requests; 1 saturates two cores")
	set.StringVar(&o.binary, "binary", "", "holdfast binary built with the tag jepsen; default: build it")
	set.BoolVar(&o.limitGaps, "limit-gaps", false, fmt.Sprintf(
		"on an idle machine: fail if a shard takes no writes for %v in a fault of one node or link, or for %v after any fault",
		history.SingleFaultGapMax, history.RecoveryGapMax))
	set.DurationVar(&o.farNode, "far-node", 0,
		"round trip between the last node and all others, with jitter and 1 % loss; the others are in the leader zones")
	set.BoolVar(&o.failFast, "fail-fast", false, "stop after the first round with a violation")
	set.StringVar(&o.format, "o", "text", "text or json")
	rest, err := parseFlags(set, args, stderr)
	if err != nil {
		return err
	}
	if len(rest) > 0 || o.format != "text" && o.format != "json" || o.members != 3 && o.members != 5 ||
		o.shards < 1 || o.shards > 8 || o.duration < 5*time.Second ||
		o.roundLength < 5*time.Second {
		return fmt.Errorf("%w: see jepsen run -h", errUsage)
	}
	if o.dir, err = outputDir(o.dir, "jepsen"); err != nil {
		return err
	}
	r, err := newRunner(o, slog.New(slog.NewTextHandler(stderr, nil)))
	if err != nil {
		return err
	}
	result, err := r.run(ctx)
	if err != nil {
		return err
	}
	return printResult(stdout, o.format, result, result.print, result.Violations)
}

func nemesisNames() (names []string) {
	for _, f := range nemesis.All() {
		names = append(names, f.Name)
	}
	return names
}

func workloadNames() (names []string) {
	for _, w := range workload.All() {
		names = append(names, w.Name)
	}
	return names
}

// selectByName returns the items selected by a flag's value: "all", "none" or a comma-separated list of names.
func selectByName[T any](flag, value string, all []T, name func(T) string) (selected []T, err error) {
	switch value {
	case "all":
		return all, nil
	case "none":
		return nil, nil
	}
	for _, want := range strings.Split(value, ",") {
		i := slices.IndexFunc(all, func(one T) bool { return name(one) == strings.TrimSpace(want) })
		if i < 0 {
			return nil, fmt.Errorf("%w: --%s: unknown name %q", errUsage, flag, want)
		}
		selected = append(selected, all[i])
	}
	return selected, nil
}

// useNamespaces reports whether each node gets a network namespace. Otherwise all nodes use the loopback interface.
func useNamespaces(value string, log *slog.Logger) (bool, error) {
	why := cluster.CheckNamespaces()
	switch {
	case value == "loopback":
		return false, nil
	case value == "namespaces":
		return true, why
	case value != "auto":
		return false, fmt.Errorf("%w: --network is auto, loopback or namespaces", errUsage)
	case why != nil:
		log.Info("using loopback: network namespaces are not available", "why", why)
	}
	return why == nil, nil
}

// runResult is the output of "jepsen run".
type runResult struct {
	Seed            uint64       `json:"seed"`
	Seconds         float64      `json:"seconds"` // how long the clients sent requests
	Network         string       `json:"network"`
	Members         int          `json:"nodes"`
	Shards          int          `json:"shards"`
	Operations      int          `json:"operations"`
	Histories       int          `json:"histories"`
	Nemeses         []faultStats `json:"nemeses"`
	NotRun          []skipped    `json:"not_run"`
	Faults          int          `json:"faults"`
	FaultSeconds    float64      `json:"fault_seconds"`
	Violations      int          `json:"violations"`
	UndecidedChecks int          `json:"unknown_checks"`
	// Commands counts the commands in the replicated logs by kind, including refused and repeated ones. NeverSent lists
	// the kinds that are not there.
	Commands  map[string]int `json:"commands"`
	NeverSent []string       `json:"never_sent"`
	// Exchanges says what the workload of that name has reached: see history.Books.Coverage.
	Exchanges map[string]int `json:"exchanges,omitempty"`
	// LongestGapMs is the longest time in which a shard answered no command, during or just after a fault that
	// affected only one node.
	LongestGapMs int64 `json:"longest_write_gap_ms"`
	// LongestAnyGapMs is the longest time in which a shard answered no command, under any fault or combination of
	// faults.
	LongestAnyGapMs int64 `json:"longest_write_gap_any_fault_ms"`
	// LongestRecoveryGapMs is the longest such time after a fault has ended.
	LongestRecoveryGapMs int64 `json:"longest_write_gap_after_healing_ms"`
	// LongestStallMs is the longest time for which the operating system did not run this process. A measured outage
	// that is no longer than this may be caused by a busy machine rather than by the cluster.
	LongestStallMs  int64    `json:"longest_stall_ms"`
	FirstViolations []string `json:"found,omitempty"` // descriptions of the first violations; see violationsMax
	Command         string   `json:"command"`         // command line that repeats the run
}

// faultStats summarizes all injections of one kind of fault.
type faultStats struct {
	Name  string `json:"name"`
	Times int    `json:"times"`
	// GapMs is the longest time without an answer to any command when this was the only fault injected.
	GapMs int64 `json:"longest_write_gap_ms"`

	description string
}

// A skipped value names a fault or a test suite that was not run, and says why.
type skipped struct {
	Name string `json:"name"`
	Why  string `json:"why"`
}

func (r *runResult) print(to io.Writer) error {
	fmt.Fprintf(to, "seed %d, %d nodes with %d shards on %s, %.0f s: %d operations in %d histories, %d faults\n",
		r.Seed, r.Members, r.Shards, r.Network, r.Seconds, r.Operations, r.Histories, r.Faults)
	for _, n := range r.Nemeses {
		fmt.Fprintf(to, "  %-18s injected %d times, longest write gap when alone %d ms: %s\n",
			n.Name, n.Times, n.GapMs, n.description)
	}
	for _, n := range r.NotRun {
		fmt.Fprintf(to, "  %-18s not run: %s\n", n.Name, n.Why)
	}
	r.printCommands(to)
	fmt.Fprintf(to,
		"longest write gap: %d ms with a fault of one node or link, %d ms with any fault, %d ms after its end; the harness itself was stalled for up to %d ms\n",
		r.LongestGapMs, r.LongestAnyGapMs, r.LongestRecoveryGapMs, r.LongestStallMs)
	fmt.Fprintf(to, "%d violations, %d of them undecided checks\nrepeat with: %s\n",
		r.Violations, r.UndecidedChecks, r.Command)
	for _, f := range r.FirstViolations {
		fmt.Fprintf(to, "  %s\n", f)
	}
	return nil
}
