//go:build linux

package main

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/faultinject"
	"github.com/holdfast-db/holdfast/jepsen/internal/sim"
)

func TestEveryFaultHasACase(t *testing.T) {
	cases := faultCases()
	for i, d := range faultinject.All() {
		if i >= len(cases) || cases[i].fault != d.Fault {
			t.Fatalf("case %d is not for %s", i, d.Fault)
		}
	}
	if len(cases) != len(faultinject.All()) {
		t.Errorf("%d cases for %d faults", len(cases), len(faultinject.All()))
	}
	manual, err := os.ReadFile("../docs/internals/verification.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, fc := range cases {
		if !bytes.Contains(manual, []byte("| `"+string(fc.fault)+"` |")) {
			t.Errorf("docs/internals/verification.md does not describe %s", fc.fault)
		}
		levels := 0
		for _, level := range testLevels() {
			if level.covers(&fc) {
				levels++
			}
		}
		if levels == 0 || levels > len(fc.tests)/max(len(fc.tests), 1) && len(fc.checks) == 0 {
			t.Errorf("%s: %d levels, expected checks %v", fc.fault, levels, fc.checks)
		}
		for _, s := range fc.tests {
			for _, name := range s.names {
				if !isTest(t, s.pkg, name) {
					t.Errorf("%s: package %s has no %s", fc.fault, s.pkg, name)
				}
			}
		}
		if fc.simPlan != "" {
			if _, err := sim.NewPlan(fc.simPlan, 1, simLength); err != nil {
				t.Errorf("%s: %v", fc.fault, err)
			}
		}
		if fc.processes != nil {
			for _, name := range fc.processes.workloads {
				if !slices.Contains(workloadNames(), name) {
					t.Errorf("%s: there is no workload %s", fc.fault, name)
				}
			}
			for _, name := range fc.processes.nemeses {
				if !slices.Contains(nemesisNames(), name) {
					t.Errorf("%s: there is no nemesis %s", fc.fault, name)
				}
			}
		}
	}
}

func isTest(t *testing.T, pkg, name string) bool {
	files, err := filepath.Glob(filepath.Join("..", filepath.FromSlash(pkg), "*_test.go"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%s: %v", pkg, err)
	}
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if regexp.MustCompile(`(?m)^func ` + name + `\(`).Match(source) {
			return true
		}
	}
	return false
}

// A deliberately injected bug counts as detected only if a check that is meant to find it reports it. A crash, a report
// from another check, or a wrong exit code does not count.
func TestOnlyExpectedChecksDetectAFault(t *testing.T) {
	cases := []faultCase{{fault: faultinject.FeedGap, checks: []string{"feed"}}}
	for _, c := range []struct {
		what   string
		code   int
		found  []string
		caught bool
		says   bool
	}{
		{"nothing", exitOK, nil, false, false},
		{"the check", exitViolations, []string{"watch feed: a gap"}, true, true},
		{"check without a workload", exitViolations, []string{"feed: a gap"}, true, true},
		{"after others", exitViolations, []string{"liveness: slow", "watch feed: a gap"}, true, true},
		{"another check", exitViolations, []string{"watch replay: the feed: a gap"}, false, true},
		{"a crash", exitFailed, nil, false, true},
		{"timeout", -1, nil, false, true},
	} {
		res := evaluate(cases, faultinject.FeedGap, c.code, "words", c.found)
		if res.Detected != c.caught || (res.Message != "") != c.says || res.Detected && res.Check != "feed" {
			t.Errorf("%s: %+v", c.what, res)
		}
	}
	if res := evaluate(cases, "", exitViolations, "", []string{"feed: a gap"}); res.Detected || res.Message == "" {
		t.Errorf("control run: %+v", res)
	}
}

func TestFailureMessage(t *testing.T) {
	const out = "=== RUN x\n--- FAIL: TestX (0.1s)\n    --- FAIL: TestX/a (0.1s)\n        x_test.go:7: got 1\nmore\n"
	if m := failedTest.FindStringSubmatch(out); m == nil || m[1] != "TestX" {
		t.Errorf("failed test: %v", m)
	}
	said := out[strings.Index(out, "--- FAIL: TestX"):]
	if s := failureMessage(said, ""); s != "x_test.go:7: got 1" {
		t.Errorf("message %q", s)
	}
	if s := failureMessage(said, "panic: a seat [recovered]\ngoroutine 1\n"); s != "panic: a seat [recovered]" {
		t.Errorf("message of a panic: %q", s)
	}
}

// The faultinject command tries several test suites ("levels") to detect an injected bug. This test uses fake suites to
// check their order. It also checks the control runs, in which no bug is injected.
func TestLevelOrderAndControlRuns(t *testing.T) {
	aims := func(*faultCase) bool { return true }
	level := func(name string, catches ...faultinject.Fault) testLevel {
		return testLevel{
			name:   name,
			covers: aims,
			run: func(_ context.Context, _ *faultInjector, _ []faultCase, f faultinject.Fault) (res levelResult, err error) {
				if slices.Contains(catches, f) {
					res = levelResult{Detected: f != "", Check: "c", Message: "found"}
				}
				return res, nil
			},
		}
	}
	play := func(all bool, levels ...testLevel) (*faultInjectResult, error) {
		inj := &faultInjector{
			options:     faultInjectOptions{allLevels: all, budget: time.Second, dir: t.TempDir()},
			cases:       []faultCase{{fault: "a"}, {fault: "b"}, {fault: "c"}},
			log:         slog.New(slog.DiscardHandler),
			controlDone: map[string]bool{},
		}
		return inj.run(t.Context(), levels)
	}
	r, err := play(false, level("x", "a"), level("y", "a", "b"))
	if err != nil || r.Injected != 3 || r.Detected != 2 || !slices.Equal(r.Undetected, []faultinject.Fault{"c"}) ||
		len(r.Controls) != 2 {
		t.Fatalf("%+v, %v", r, err)
	}
	if len(r.Faults[0].Levels) != 1 || len(r.Faults[1].Levels) != 2 || len(r.Faults[2].Levels) != 2 {
		t.Errorf("the first level that detects a fault must be the last to run: %+v", r.Faults)
	}
	if r, err = play(
		true,
		level("x", "a"),
		level("y", "a", "b"),
	); err != nil || len(r.Faults[0].Levels) != 2 ||
		r.Detected != 2 {
		t.Errorf("with all levels: %+v, %v", r, err)
	}
	var out bytes.Buffer
	if err := r.print(
		&out,
	); err != nil ||
		!strings.Contains(out.String(), "3 faults injected, 2 detected, not detected: [c]") {
		t.Errorf("%v: %s", err, out.String())
	}
	if _, err = play(false, level("x", "a", "")); !errors.Is(err, errFalsePositive) {
		t.Errorf("level with a false positive: %v", err)
	}
}
