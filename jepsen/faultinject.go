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

	"github.com/holdfast-db/holdfast/internal/testkit/crashfs"
	"github.com/holdfast-db/holdfast/jepsen/internal/cluster"
)

// faultInjectCommand builds the product with each planted bug in turn, and fails unless the bug is detected.
func faultInjectCommand(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	var runner detectorRunner
	search := bugSearch{detect: runner.detect, log: slog.New(slog.NewTextHandler(stderr, nil))}
	set := flag.NewFlagSet("jepsen faultinject", flag.ContinueOnError)
	bugNames := set.String("fault", "all", "all, or a comma-separated list of the patches in "+bugsDir)
	levelNames := set.String("level", "all", "all, or a comma-separated list of: "+strings.Join(levels, " "))
	set.BoolVar(&search.allDetectors, "all-levels", false, "go on with a bug after it has been detected")
	set.DurationVar(&runner.budget, "budget", time.Minute,
		"how long one run searches for a bug; building, starting, recovery and checking take longer")
	set.StringVar(&runner.network, "network", "loopback", "network of real processes: loopback, namespaces or auto")
	set.StringVar(&runner.dir, "dir", "", "folder for binaries and results; default: a new temporary folder")
	format := set.String("o", "text", "text or json")
	rest, err := parseFlags(set, args, stderr)
	if err != nil {
		return err
	}
	if len(rest) > 0 || *format != "text" && *format != "json" || runner.budget < shortestRun {
		return fmt.Errorf("%w: see jepsen faultinject -h", errUsage)
	}
	if runner.root, err = cluster.ModuleRoot(); err != nil {
		return err
	}
	bugs, err := loadBugs(runner.root)
	if err != nil {
		return err
	}
	if bugs, err = selectByName("fault", *bugNames, bugs, func(b bug) string { return b.name }); err != nil {
		return err
	}
	search.levels, err = selectByName("level", *levelNames, levels, func(level string) string { return level })
	if err != nil {
		return err
	}
	if runner.dir, err = outputDir(runner.dir, "faultinject"); err != nil {
		return err
	}
	search.noCrashfs = crashfs.CheckSupported()
	result, err := search.run(ctx, bugs)
	if err != nil {
		return err
	}
	return printResult(stdout, *format, result, result.print, len(result.Undetected))
}

// bugSearch decides which detectors run for each bug.
type bugSearch struct {
	// detect runs d with the bug planted, or on the product as it is if b is nil. An error means that it could not run.
	detect       func(ctx context.Context, d detector, b *bug) (attempt, error)
	levels       []string
	allDetectors bool  // whether to run the remaining detectors of a bug that has been detected
	noCrashfs    error // why this machine cannot simulate power failures, if it cannot
	log          *slog.Logger

	result faultInjectResult
}

// faultInjectResult is the output of the faultinject command.
type faultInjectResult struct {
	Injected   int         `json:"injected"`
	Detected   int         `json:"detected"`
	Undetected []string    `json:"undetected"`
	Seconds    float64     `json:"seconds"`
	Controls   []string    `json:"controls"` // the detectors that have passed without a bug
	NotRun     []skipped   `json:"not_run"`  // the detectors that cannot run on this machine
	Faults     []bugResult `json:"faults"`
}

type bugResult struct {
	Fault     string    `json:"fault"`
	Invariant string    `json:"invariant"`
	What      string    `json:"what"`
	Attempts  []attempt `json:"attempts"` // in the order in which they ran
}

// attempt is the result of one run of a detector.
type attempt struct {
	Detector string  `json:"detector"`
	Detected bool    `json:"detected"`
	Seconds  float64 `json:"seconds"`
	Check    string  `json:"check,omitempty"` // the check or the test that detected the bug
	// Message is what Check reported. If the bug was not detected, it describes any other failure of the run.
	Message string `json:"message,omitempty"`
}

func (s *bugSearch) run(ctx context.Context, bugs []bug) (*faultInjectResult, error) {
	began := time.Now()
	for i := range bugs {
		b := &bugs[i]
		attempts, err := s.search(ctx, b)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", b.name, err)
		}
		if slices.ContainsFunc(attempts, func(a attempt) bool { return a.Detected }) {
			s.result.Detected++
		} else {
			s.result.Undetected = append(s.result.Undetected, b.name)
		}
		s.result.Faults = append(s.result.Faults, bugResult{b.name, b.invariant, b.what, attempts})
	}
	s.result.Injected = len(bugs)
	s.result.Seconds = time.Since(began).Seconds()
	return &s.result, nil
}

// search runs the bug's detectors in their order, until one detects it.
func (s *bugSearch) search(ctx context.Context, b *bug) (attempts []attempt, err error) {
	for _, d := range b.detectors {
		if !slices.Contains(s.levels, d.level) {
			continue
		}
		if s.noCrashfs != nil && slices.Contains(d.args, "crashfs") {
			s.result.NotRun = append(s.result.NotRun, skipped{d.String(), s.noCrashfs.Error()})
			continue
		}
		if err := s.control(ctx, d); err != nil {
			return nil, fmt.Errorf("%s: %w", d, err)
		}
		began := time.Now()
		a, err := s.detect(ctx, d, b)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", d, err)
		}
		a.Detector = d.String()
		a.Seconds = time.Since(began).Round(time.Millisecond).Seconds()
		s.log.Info("looked", "fault", b.name, "with", a.Detector, "detected", a.Detected, "says", a.Message)
		attempts = append(attempts, a)
		if a.Detected && !s.allDetectors {
			break
		}
	}
	return attempts, nil
}

var errControlFailed = errors.New("it fails without any bug, so its failures prove nothing")

// control confirms, once for each detector, that it passes on the product as it is.
func (s *bugSearch) control(ctx context.Context, d detector) error {
	if slices.Contains(s.result.Controls, d.String()) {
		return nil
	}
	a, err := s.detect(ctx, d, nil)
	if err != nil {
		return err
	}
	if a.Message != "" {
		return fmt.Errorf("%w: %s", errControlFailed, a.Message)
	}
	s.result.Controls = append(s.result.Controls, d.String())
	return nil
}

func (r *faultInjectResult) print(to io.Writer) error {
	for _, n := range r.NotRun {
		fmt.Fprintf(to, "not run: %s: %s\n", n.Name, n.Why)
	}
	for _, f := range r.Faults {
		fmt.Fprintf(to, "%-17s %-3s %s\n", f.Fault, f.Invariant, f.What)
		for _, a := range f.Attempts {
			if a.Detected {
				fmt.Fprintf(to, "  %6.1f s  %s: %s\n", a.Seconds, a.Check, a.Message)
			} else {
				fmt.Fprintf(to, "  %6.1f s  not detected by %s: %s\n", a.Seconds, a.Detector, a.Message)
			}
		}
	}
	_, err := fmt.Fprintf(to, "%d faults injected, %d detected, not detected: %v; %.0f s\n",
		r.Injected, r.Detected, r.Undetected, r.Seconds)
	return err
}
