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

	"github.com/holdfast-db/holdfast/fsm/faultinject"
)

// faultInjectOptions are the flags of the faultinject command.
type faultInjectOptions struct {
	faults  string
	levels  string
	budget  time.Duration
	all     bool
	network string
	dir     string
	form    string
}

func faultInjectCommand(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	var o faultInjectOptions
	set := flag.NewFlagSet("jepsen faultinject", flag.ContinueOnError)
	set.StringVar(&o.faults, "fault", "all", "all, or a comma-separated list of: "+strings.Join(faultNames(), " "))
	set.StringVar(&o.levels, "level", "all", "all, or a comma-separated list of: "+strings.Join(levelNames(), " "))
	set.DurationVar(&o.budget, "budget", time.Minute, "how long a level searches for one fault; starting, recovery and checking take longer")
	set.BoolVar(&o.all, "all-levels", false, "run all levels on each fault, also after one has detected it, to fill the table")
	set.StringVar(&o.network, "network", "loopback", "network of real processes: loopback, namespaces or auto")
	set.StringVar(&o.dir, "dir", "", "folder for binaries and results; default: a new temporary folder")
	set.StringVar(&o.form, "o", "text", "text, json, or markdown (the table of docs/verification.md)")
	rest, err := parse(set, args, stderr)
	if err != nil {
		return err
	}
	if len(rest) > 0 || o.form != "text" && o.form != "json" && o.form != "markdown" || o.budget < 5*time.Second {
		return fmt.Errorf("%w: see jepsen faultinject -h", errUsage)
	}
	rows, err := selectByName("fault", o.faults, faultCases(), func(r faultCase) string { return string(r.fault) })
	if err != nil {
		return err
	}
	levels, err := selectByName("level", o.levels, testLevels(), func(l testLevel) string { return l.name })
	if err != nil {
		return err
	}
	if o.dir, err = outputDir(o.dir, "faultinject"); err != nil {
		return err
	}
	b := &faultInjector{options: o, rows: rows, log: slog.New(slog.NewTextHandler(stderr, nil)), controlDone: map[string]bool{}}
	result, err := b.run(ctx, levels)
	if err != nil {
		return err
	}
	printText := result.print
	if o.form == "markdown" {
		printText = result.table
	}
	return report(stdout, o.form, result, printText, len(result.Undetected))
}

func faultNames() (names []string) {
	for _, d := range faultinject.All() {
		names = append(names, string(d.Fault))
	}
	return names
}

func levelNames() (names []string) {
	for _, l := range testLevels() {
		names = append(names, l.name)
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
	NotRun     []notRun            `json:"not_run"` // test levels that cannot run on this machine
	Faults     []faultResult       `json:"faults"`
}

// controlRun records a run of one test level with no fault injected. Such a run must pass.
type controlRun struct {
	Level   string  `json:"level"`
	Seconds float64 `json:"seconds"`
}

// faultResult records which test levels detected an injected fault.
type faultResult struct {
	Fault     faultinject.Fault `json:"fault"`
	Invariant string            `json:"invariant"`
	What      string            `json:"what"`
	Attempts  []attempt         `json:"attempts"` // one per test level, in the order in which they ran
}

// attempt is the result of running one test level with one fault injected.
type attempt struct {
	Level    string  `json:"level"`
	Detected bool    `json:"detected"`
	Seconds  float64 `json:"seconds"`
	Check    string  `json:"check,omitempty"` // the check or the test that detected the fault
	// Message is the failure message of the check that detected the fault. If none did, it describes any other failure
	// of the test run.
	Message  string `json:"message,omitempty"`
	noResult bool   // the test run crashed or timed out, so it proves nothing
}

// faultInjector is one run of the faultinject command. A level is a kind of test, such as unit tests or a simulation:
// see testLevels.
type faultInjector struct {
	options     faultInjectOptions
	rows        []faultCase
	log         *slog.Logger
	controlDone map[string]bool // names of the test levels that have already been run without a fault
	result      faultInjectResult
}

// run injects each fault in turn and runs the test levels (such as unit tests and simulations) against it, cheapest
// first. Before a level is first used, it is built and must pass once with no fault injected.
func (b *faultInjector) run(ctx context.Context, levels []testLevel) (*faultInjectResult, error) {
	began := time.Now()
	b.result.Undetected, b.result.Controls, b.result.Faults = []faultinject.Fault{}, []controlRun{}, []faultResult{}
	b.result.NotRun = []notRun{}
	levels = slices.DeleteFunc(slices.Clone(levels), func(l testLevel) bool {
		if l.unavailable == nil || l.unavailable() == nil {
			return false
		}
		b.result.NotRun = append(b.result.NotRun, notRun{l.name, l.unavailable().Error()})
		return true
	})
	for i := range b.rows {
		if err := b.runFault(ctx, &b.rows[i], levels); err != nil {
			return nil, err
		}
	}
	b.result.Injected, b.result.Seconds = len(b.rows), time.Since(began).Seconds()
	return &b.result, nil
}

// runFault runs the test levels that cover one fault, and records which of them detect it.
func (b *faultInjector) runFault(ctx context.Context, row *faultCase, levels []testLevel) error {
	f, caught := faultResult{Fault: row.fault, Attempts: []attempt{}}, false
	for _, d := range faultinject.All() {
		if d.Fault == row.fault {
			f.Invariant, f.What = d.Invariant, d.What
		}
	}
	for _, l := range levels {
		if !l.covers(row) || caught && !b.options.all {
			continue
		}
		if err := b.runControl(ctx, l); err != nil {
			return err
		}
		s, err := b.runLevel(ctx, l, []faultCase{*row}, row.fault)
		if err != nil {
			return fmt.Errorf("level %s with fault %s: %w", l.name, row.fault, err)
		}
		b.log.Info("looked", "fault", row.fault, "level", l.name, "caught", s.Detected, "check", s.Check, "seconds", s.Seconds, "says", s.Message)
		caught = caught || s.Detected
		f.Attempts = append(f.Attempts, s)
	}
	if caught {
		b.result.Detected++
	} else {
		b.result.Undetected = append(b.result.Undetected, row.fault)
	}
	b.result.Faults = append(b.result.Faults, f)
	return nil
}

var errControlFailed = errors.New("the level fails or times out without any fault")

var errFalsePositive = errors.New("the level reports a violation without any fault, so its detections prove nothing")

// runControl runs all of a level's tests once with no fault injected.
func (b *faultInjector) runControl(ctx context.Context, l testLevel) error {
	if b.controlDone[l.name] {
		return nil
	}
	b.controlDone[l.name] = true
	var aimed []faultCase
	for _, r := range b.rows {
		if l.covers(&r) {
			aimed = append(aimed, r)
		}
	}
	err := b.build(ctx, l)
	if err != nil {
		return err
	}
	s, err := b.runLevel(ctx, l, aimed, "")
	switch {
	case err != nil:
	case s.noResult:
		err = fmt.Errorf("%w: %s", errControlFailed, s.Message)
	case s.Message != "":
		err = fmt.Errorf("%w: %s", errFalsePositive, s.Message)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", l.name, err)
	}
	b.log.Info("looked", "fault", "none", "level", l.name, "seconds", s.Seconds)
	b.result.Controls = append(b.result.Controls, controlRun{Level: l.name, Seconds: s.Seconds})
	return nil
}

// runLevel runs and times a test level for the given cases, with fault f injected. An empty f injects nothing.
func (b *faultInjector) runLevel(ctx context.Context, l testLevel, rows []faultCase, f faultinject.Fault) (s attempt, err error) {
	began := time.Now()
	s, err = l.run(ctx, b, rows, f)
	s.Level, s.Seconds = l.name, float64(time.Since(began).Milliseconds())/1000
	return s, err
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
		for _, s := range f.Attempts {
			if s.Detected {
				fmt.Fprintf(to, "  %-7s %6.1f s  %s: %s\n", s.Level, s.Seconds, s.Check, s.Message)
			} else {
				fmt.Fprintf(to, "  %-7s %6.1f s  not detected: %s\n", s.Level, s.Seconds, s.Message)
			}
		}
	}
	_, err := fmt.Fprintf(to, "%d faults injected, %d detected, not detected: %v; %.0f s\n", r.Injected, r.Detected, r.Undetected, r.Seconds)
	return err
}

// table prints a Markdown table that shows which test level detected each fault, and how many seconds it took.
func (r *faultInjectResult) table(to io.Writer) error {
	fmt.Fprintf(to, "| fault | | effect | %s |\n|---|---|---|%s\n", strings.Join(levelNames(), " | "), strings.Repeat("---:|", len(levelNames())))
	for _, f := range r.Faults {
		fmt.Fprintf(to, "| `%s` | %s | %s |", f.Fault, f.Invariant, f.What)
		for _, level := range levelNames() {
			cell := ""
			for _, s := range f.Attempts {
				switch {
				case s.Level != level:
				case s.Detected:
					cell = fmt.Sprintf("%.1f %s", s.Seconds, s.Check)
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
