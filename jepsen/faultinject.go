//go:build linux

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/internal/faultinject"
)

// faultInjectOptions are the flags of the faultinject command.
type faultInjectOptions struct {
	faults    string
	levels    string
	budget    time.Duration
	allLevels bool
	network   string
	dir       string
	format    string
}

func faultInjectCommand(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	var o faultInjectOptions
	set := flag.NewFlagSet("jepsen faultinject", flag.ContinueOnError)
	set.StringVar(&o.faults, "fault", "all", "all, or a comma-separated list of: "+strings.Join(faultNames(), " "))
	set.StringVar(&o.levels, "level", "all", "all, or a comma-separated list of: "+strings.Join(levelNames(), " "))
	set.DurationVar(
		&o.budget,
		"budget",
		time.Minute,
		"how long a level searches for one fault; starting, recovery and checking take longer",
	)
	set.BoolVar(
		&o.allLevels,
		"all-levels",
		false,
		"run all levels on each fault, also after one has detected it, to fill the table",
	)
	set.StringVar(&o.network, "network", "loopback", "network of real processes: loopback, namespaces or auto")
	set.StringVar(&o.dir, "dir", "", "folder for binaries and results; default: a new temporary folder")
	set.StringVar(&o.format, "o", "text", "text, json, or markdown (the table of docs/internals/verification.md)")
	rest, err := parseFlags(set, args, stderr)
	if err != nil {
		return err
	}
	if len(rest) > 0 || o.format != "text" && o.format != "json" && o.format != "markdown" || o.budget < 5*time.Second {
		return fmt.Errorf("%w: see jepsen faultinject -h", errUsage)
	}
	cases, err := selectByName("fault", o.faults, faultCases(), func(fc faultCase) string { return string(fc.fault) })
	if err != nil {
		return err
	}
	levels, err := selectByName("level", o.levels, testLevels(), func(level testLevel) string { return level.name })
	if err != nil {
		return err
	}
	if o.dir, err = outputDir(o.dir, "faultinject"); err != nil {
		return err
	}
	inj := &faultInjector{
		options:     o,
		cases:       cases,
		log:         slog.New(slog.NewTextHandler(stderr, nil)),
		controlDone: map[string]bool{},
	}
	result, err := inj.run(ctx, levels)
	if err != nil {
		return err
	}
	printText := result.print
	if o.format == "markdown" {
		printText = result.printTable
	}
	return printResult(stdout, o.format, result, printText, len(result.Undetected))
}

func faultNames() (names []string) {
	for _, d := range faultinject.All() {
		names = append(names, string(d.Fault))
	}
	return names
}

func levelNames() (names []string) {
	for _, level := range testLevels() {
		names = append(names, level.name)
	}
	return names
}

// faultInjectResult is the output of the faultinject command.
type faultInjectResult struct {
	Injected   int                 `json:"injected"`
	Detected   int                 `json:"detected"`
	Undetected []faultinject.Fault `json:"undetected"`
	Seconds    float64             `json:"seconds"`
	Controls   []controlRun        `json:"controls"`
	NotRun     []skipped           `json:"not_run"` // test levels that cannot run on this machine
	Faults     []faultResult       `json:"faults"`
}

// controlRun records a run of one test level with no fault injected. Such a run must pass.
type controlRun struct {
	Level   string  `json:"level"`
	Seconds float64 `json:"seconds"`
}

// faultResult records which kinds of tests detected an injected bug.
type faultResult struct {
	Fault     faultinject.Fault `json:"fault"`
	Invariant string            `json:"invariant"`
	What      string            `json:"what"`
	Levels    []levelResult     `json:"attempts"` // one per test level, in the order in which they ran
}

// levelResult is the result of running one kind of test, such as the unit tests, with one bug injected.
type levelResult struct {
	Level    string  `json:"level"`
	Detected bool    `json:"detected"`
	Seconds  float64 `json:"seconds"`
	Check    string  `json:"check,omitempty"` // the check or the test that detected the fault
	// Message is the failure message of the check that detected the fault. If the fault was not detected, Message
	// describes any other failure of the test run.
	Message  string `json:"message,omitempty"`
	noResult bool   // the test run crashed or timed out, so it proves nothing
}

// faultInjector holds the state of one run of the faultinject command, which checks that the tests detect deliberate
// bugs. A "level" is a kind of test, such as unit tests or a simulation: see testLevels.
type faultInjector struct {
	options     faultInjectOptions
	cases       []faultCase
	log         *slog.Logger
	controlDone map[string]bool // names of the test levels that have already been run without a fault
	result      faultInjectResult
}

// run injects the faults one at a time. For each fault it runs the test levels (kinds of tests, such as unit tests and
// simulations), cheapest first. Before a level is first used, it is built and must pass once with no fault injected.
func (inj *faultInjector) run(ctx context.Context, levels []testLevel) (*faultInjectResult, error) {
	began := time.Now()
	inj.result.Undetected, inj.result.Controls, inj.result.Faults = []faultinject.Fault{}, []controlRun{}, []faultResult{}
	inj.result.NotRun = []skipped{}
	levels = slices.DeleteFunc(slices.Clone(levels), func(level testLevel) bool {
		if level.unavailable == nil || level.unavailable() == nil {
			return false
		}
		inj.result.NotRun = append(inj.result.NotRun, skipped{level.name, level.unavailable().Error()})
		return true
	})
	for i := range inj.cases {
		if err := inj.runFault(ctx, &inj.cases[i], levels); err != nil {
			return nil, err
		}
	}
	inj.result.Injected, inj.result.Seconds = len(inj.cases), time.Since(began).Seconds()
	return &inj.result, nil
}

// runFault injects one bug, runs each kind of test that covers it, and records which kinds detect it.
func (inj *faultInjector) runFault(ctx context.Context, fc *faultCase, levels []testLevel) error {
	f, caught := faultResult{Fault: fc.fault, Levels: []levelResult{}}, false
	for _, d := range faultinject.All() {
		if d.Fault == fc.fault {
			f.Invariant, f.What = d.Invariant, d.What
		}
	}
	for _, level := range levels {
		if !level.covers(fc) || caught && !inj.options.allLevels {
			continue
		}
		if err := inj.runControl(ctx, level); err != nil {
			return err
		}
		res, err := inj.runLevel(ctx, level, []faultCase{*fc}, fc.fault)
		if err != nil {
			return fmt.Errorf("level %s with fault %s: %w", level.name, fc.fault, err)
		}
		inj.log.Info(
			"looked",
			"fault",
			fc.fault,
			"level",
			level.name,
			"caught",
			res.Detected,
			"check",
			res.Check,
			"seconds",
			res.Seconds,
			"says",
			res.Message,
		)
		caught = caught || res.Detected
		f.Levels = append(f.Levels, res)
	}
	if caught {
		inj.result.Detected++
	} else {
		inj.result.Undetected = append(inj.result.Undetected, fc.fault)
	}
	inj.result.Faults = append(inj.result.Faults, f)
	return nil
}

var errControlFailed = errors.New("the level fails or times out without any fault")

var errFalsePositive = errors.New("the level reports a violation without any fault, so its detections prove nothing")

// runControl runs one kind of test once with no bug injected, to confirm that it passes.
func (inj *faultInjector) runControl(ctx context.Context, level testLevel) error {
	if inj.controlDone[level.name] {
		return nil
	}
	inj.controlDone[level.name] = true
	var covered []faultCase
	for _, fc := range inj.cases {
		if level.covers(&fc) {
			covered = append(covered, fc)
		}
	}
	err := inj.build(ctx, level)
	if err != nil {
		return err
	}
	res, err := inj.runLevel(ctx, level, covered, "")
	switch {
	case err != nil:
	case res.noResult:
		err = fmt.Errorf("%w: %s", errControlFailed, res.Message)
	case res.Message != "":
		err = fmt.Errorf("%w: %s", errFalsePositive, res.Message)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", level.name, err)
	}
	inj.log.Info("looked", "fault", "none", "level", level.name, "seconds", res.Seconds)
	inj.result.Controls = append(inj.result.Controls, controlRun{Level: level.name, Seconds: res.Seconds})
	return nil
}

// runLevel runs and times one kind of test, such as the unit tests, with bug f injected. An empty f injects nothing.
func (inj *faultInjector) runLevel(
	ctx context.Context,
	level testLevel,
	cases []faultCase,
	f faultinject.Fault,
) (res levelResult, err error) {
	began := time.Now()
	res, err = level.run(ctx, inj, cases, f)
	res.Level, res.Seconds = level.name, float64(time.Since(began).Milliseconds())/1000
	return res, err
}

func (r *faultInjectResult) print(to io.Writer) error {
	for _, c := range r.Controls {
		fmt.Fprintf(to, "%-7s finds nothing without a fault (%.1f s)\n", c.Level, c.Seconds)
	}
	for _, n := range r.NotRun {
		fmt.Fprintf(to, "%-7s not run: %s\n", n.Name, n.Why)
	}
	for _, f := range r.Faults {
		fmt.Fprintf(to, "%-17s %-3s %s\n", f.Fault, f.Invariant, f.What)
		for _, res := range f.Levels {
			if res.Detected {
				fmt.Fprintf(to, "  %-7s %6.1f s  %s: %s\n", res.Level, res.Seconds, res.Check, res.Message)
			} else {
				fmt.Fprintf(to, "  %-7s %6.1f s  not detected: %s\n", res.Level, res.Seconds, res.Message)
			}
		}
	}
	_, err := fmt.Fprintf(
		to,
		"%d faults injected, %d detected, not detected: %v; %.0f s\n",
		r.Injected,
		r.Detected,
		r.Undetected,
		r.Seconds,
	)
	return err
}

// printTable prints a Markdown table that shows which kinds of tests detected each injected bug, and how quickly.
func (r *faultInjectResult) printTable(to io.Writer) error {
	fmt.Fprintf(
		to,
		"| fault | | effect | %s |\n|---|---|---|%s\n",
		strings.Join(levelNames(), " | "),
		strings.Repeat("---:|", len(levelNames())),
	)
	for _, f := range r.Faults {
		fmt.Fprintf(to, "| `%s` | %s | %s |", f.Fault, f.Invariant, f.What)
		for _, level := range levelNames() {
			cell := ""
			for _, res := range f.Levels {
				switch {
				case res.Level != level:
				case res.Detected:
					cell = fmt.Sprintf("%.1f %s", res.Seconds, res.Check)
				default:
					cell = "not detected"
				}
			}
			fmt.Fprintf(to, " %s |", cell)
		}
		fmt.Fprintln(to)
	}
	_, err := fmt.Fprintf(to, "\n%d of %d detected, in %.0f s\n", r.Detected, r.Injected, r.Seconds)
	return err
}
