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

	"github.com/holdfast-db/holdfast/fsm/faultinject"
	"github.com/holdfast-db/holdfast/jepsen/sim"
)

func TestEveryFaultHasACase(t *testing.T) {
	rows := faultCases()
	for i, d := range faultinject.All() {
		if i >= len(rows) || rows[i].fault != d.Fault {
			t.Fatalf("case %d is not for %s", i, d.Fault)
		}
	}
	if len(rows) != len(faultinject.All()) {
		t.Errorf("%d cases for %d faults", len(rows), len(faultinject.All()))
	}
	manual, err := os.ReadFile("../docs/verification.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range rows {
		if !bytes.Contains(manual, []byte("| `"+string(r.fault)+"` |")) {
			t.Errorf("docs/verification.md does not describe %s", r.fault)
		}
		levels := 0
		for _, l := range testLevels() {
			if l.covers(&r) {
				levels++
			}
		}
		if levels == 0 || levels > len(r.tests)/max(len(r.tests), 1) && len(r.checks) == 0 {
			t.Errorf("%s: %d levels, expected checks %v", r.fault, levels, r.checks)
		}
		for _, s := range r.tests {
			for _, name := range s.names {
				if !isTest(t, s.pkg, name) {
					t.Errorf("%s: package %s has no %s", r.fault, s.pkg, name)
				}
			}
		}
		if r.sim != "" {
			if _, err := sim.NewPlan(r.sim, 1, simLength); err != nil {
				t.Errorf("%s: %v", r.fault, err)
			}
		}
		if r.processes != nil {
			for _, name := range r.processes.workloads {
				if !slices.Contains(workloadNames(), name) {
					t.Errorf("%s: there is no workload %s", r.fault, name)
				}
			}
			for _, name := range r.processes.nemeses {
				if !slices.Contains(nemesisNames(), name) {
					t.Errorf("%s: there is no nemesis %s", r.fault, name)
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

// A fault counts as detected only if one of its expected checks reports it. A crash, a violation of another check, or a
// wrong exit code does not count.
func TestOnlyExpectedChecksDetectAFault(t *testing.T) {
	rows := []faultCase{{fault: faultinject.FeedGap, checks: []string{"feed"}}}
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
		s := evaluate(rows, faultinject.FeedGap, c.code, "words", c.found)
		if s.Detected != c.caught || (s.Message != "") != c.says || s.Detected && s.Check != "feed" {
			t.Errorf("%s: %+v", c.what, s)
		}
	}
	if s := evaluate(rows, "", exitViolations, "", []string{"feed: a gap"}); s.Detected || s.Message == "" {
		t.Errorf("control run: %+v", s)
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

// TestLevelOrderAndControlRuns uses fake test levels to check the order in which faultinject runs them, and how it
// handles their fault-free control runs.
func TestLevelOrderAndControlRuns(t *testing.T) {
	aims := func(*faultCase) bool { return true }
	level := func(name string, catches ...faultinject.Fault) testLevel {
		return testLevel{name: name, covers: aims, run: func(_ context.Context, _ *faultInjector, _ []faultCase, f faultinject.Fault) (s attempt, err error) {
			if slices.Contains(catches, f) {
				s = attempt{Detected: f != "", Check: "c", Message: "found"}
			}
			return s, nil
		}}
	}
	play := func(all bool, levels ...testLevel) (*faultInjectResult, error) {
		b := &faultInjector{options: faultInjectOptions{all: all, budget: time.Second, dir: t.TempDir()}, rows: []faultCase{{fault: "a"}, {fault: "b"}, {fault: "c"}},
			log: slog.New(slog.DiscardHandler), controlDone: map[string]bool{}}
		return b.run(t.Context(), levels)
	}
	r, err := play(false, level("x", "a"), level("y", "a", "b"))
	if err != nil || r.Injected != 3 || r.Detected != 2 || !slices.Equal(r.Undetected, []faultinject.Fault{"c"}) || len(r.Controls) != 2 {
		t.Fatalf("%+v, %v", r, err)
	}
	if len(r.Faults[0].Attempts) != 1 || len(r.Faults[1].Attempts) != 2 || len(r.Faults[2].Attempts) != 2 {
		t.Errorf("the first level that detects a fault must be the last to run: %+v", r.Faults)
	}
	if r, err = play(true, level("x", "a"), level("y", "a", "b")); err != nil || len(r.Faults[0].Attempts) != 2 || r.Detected != 2 {
		t.Errorf("with all levels: %+v, %v", r, err)
	}
	var out bytes.Buffer
	if err := r.print(&out); err != nil || !strings.Contains(out.String(), "3 faults injected, 2 detected, not detected: [c]") {
		t.Errorf("%v: %s", err, out.String())
	}
	if _, err = play(false, level("x", "a", "")); !errors.Is(err, errFalsePositive) {
		t.Errorf("level with a false positive: %v", err)
	}
}
