//go:build linux

package main

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"flag"
	"fmt"
	"hash/fnv"
	"io"
	"os"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/internal/dst"
)

// dstResult is the output of the dst command.
type dstResult struct {
	FirstSeed      uint64       `json:"first_seed"`
	Seeds          int          `json:"seeds"`
	Steps          int          `json:"steps"` // total over all plans
	VirtualHours   float64      `json:"virtual_hours"`
	Faults         int          `json:"faults"`
	Entries        int          `json:"entries"`
	Commands       int          `json:"commands"`
	ProviderCalls  int          `json:"provider_calls"`
	Orders         int          `json:"orders"`
	TraceHash      string       `json:"trace"` // hash over the traces of all seeds, in seed order
	Seconds        float64      `json:"seconds"`
	SeedsPerMinute float64      `json:"seeds_per_minute"`
	Violations     int          `json:"violations"`
	Failures       []dstFailure `json:"found,omitempty"`
}

// dstFailure reports a seed whose simulation failed a check. It includes the smallest plan (list of buyers and faults)
// found that fails the same check.
type dstFailure struct {
	Seed        uint64        `json:"seed"`
	Violation   dst.Violation `json:"violated"`
	Steps       int           `json:"steps"` // steps in the minimised plan
	Description []string      `json:"story"`
	Plan        dst.Plan      `json:"plan"`
}

// One in every replayEvery seeds is run twice, to check that both runs produce the same trace.
const replayEvery = 16

// minimisedMax is the maximum number of failures that are shrunk to a minimal test case and printed.
const minimisedMax = 5

func dstCommand(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	set := flag.NewFlagSet("jepsen dst", flag.ContinueOnError)
	first := set.Uint64("seed", 1, "the first seed")
	seeds := set.Int("seeds", 1000, "number of seeds; each gives one plan and one trace")
	steps := set.Int("steps", 24, "steps in a plan: buyers and faults")
	span := set.Duration("length", 45*time.Second, "virtual time over which a plan's steps are spread; settling all payments afterwards takes longer")
	file := set.String("plan", "", "play the plan in this file instead of generated ones")
	stop := set.Bool("fail-fast", false, "stop after the first violation")
	trace := set.Bool("trace", false, "print every event of the first play to standard error")
	format := set.String("o", "text", "text or json")
	rest, err := parseFlags(set, args, stderr)
	if err != nil {
		return err
	}
	if len(rest) > 0 || *format != "text" && *format != "json" || *seeds < 1 || *steps < 1 || *steps > 10_000 || *span < time.Second || *span > 24*time.Hour {
		return fmt.Errorf("%w: see jepsen dst -h", errUsage)
	}
	planFor := func(seed uint64) dst.Plan { return dst.NewPlan(seed, *steps, *span) }
	if *file != "" {
		plan, err := readPlan(*file)
		if err != nil {
			return err
		}
		planFor, *seeds, *first = func(uint64) dst.Plan { return plan }, 1, plan.Seed
	}
	out := dstResult{FirstSeed: *first}
	began := time.Now()
	sum := fnv.New64a()
	for seed := *first; out.Seeds < *seeds && ctx.Err() == nil && !(*stop && out.Violations > 0); seed++ {
		plan := planFor(seed)
		o := dst.Play(plan, dst.Options{Trace: *trace && out.Seeds == 0})
		for _, line := range o.Trace {
			fmt.Fprintln(stderr, line)
		}
		out.add(plan, o)
		sum.Write(binary.LittleEndian.AppendUint64(nil, o.Hash))
		if out.Seeds%replayEvery == 0 && o.Violation == nil && dst.Play(plan, dst.Options{}).Hash != o.Hash {
			o.Violation = &dst.Violation{Check: "trace", Detail: "two runs of the same plan have different traces"}
			out.Violations++
		}
		if o.Violation != nil && len(out.Failures) < minimisedMax {
			out.Failures = append(out.Failures, minimiseFailure(seed, plan, *o.Violation))
		}
	}
	out.TraceHash, out.Seconds = fmt.Sprintf("%016x", sum.Sum64()), time.Since(began).Seconds()
	out.SeedsPerMinute = float64(out.Seeds) / out.Seconds * 60
	return printResult(stdout, *format, out, out.print, out.Violations)
}

func readPlan(file string) (plan dst.Plan, err error) {
	b, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(b, &plan)
	}
	return plan, err
}

func (out *dstResult) add(plan dst.Plan, o dst.Result) {
	out.Seeds++
	out.Steps += len(plan.Steps)
	out.VirtualHours += o.Duration.Hours()
	out.Faults += o.Counts.Faults
	out.Entries += o.Counts.Entries
	out.Commands += o.Counts.Commands
	out.ProviderCalls += o.Counts.ProviderCalls
	out.Orders += o.Counts.Orders
	if o.Violation != nil {
		out.Violations++
	}
}

// minimiseFailure shrinks a failing plan to as few steps as possible. If the failure cannot be reproduced, which means
// that the simulation is not deterministic, it reports the original violation.
func minimiseFailure(seed uint64, plan dst.Plan, violated dst.Violation) dstFailure {
	small, o, _ := dst.Minimise(plan, dst.Options{})
	if o.Violation != nil {
		violated = *o.Violation
	}
	return dstFailure{Seed: seed, Violation: violated, Steps: len(small.Steps), Description: strings.Split(strings.TrimSpace(small.Describe()), "\n"), Plan: small}
}

func (out *dstResult) print(to io.Writer) error {
	fmt.Fprintf(to, "%d seeds from %d: %d steps, %d faults, %.1f virtual hours, %d entries with %d commands, %d provider calls, %d orders\n",
		out.Seeds, out.FirstSeed, out.Steps, out.Faults, out.VirtualHours, out.Entries, out.Commands, out.ProviderCalls, out.Orders)
	fmt.Fprintf(to, "%.1f s, %.0f seeds a minute; hash of all traces %s\n%d violations\n", out.Seconds, out.SeedsPerMinute, out.TraceHash, out.Violations)
	for _, f := range out.Failures {
		plan, err := json.Marshal(f.Plan)
		if err != nil {
			return err
		}
		fmt.Fprintf(to, "\nseed %d: %s\n  %s\n  as a file for --plan: %s\n", f.Seed, f.Violation, strings.Join(f.Description, "\n  "), plan)
	}
	return nil
}
