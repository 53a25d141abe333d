//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/jepsen/internal/sim"
)

// Each patch applies to the code as it is now, and its head names tests, plans, workloads and faults that exist.
func TestEveryBugCanBePlanted(t *testing.T) {
	root, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	bugs, err := loadBugs(root)
	if err != nil || len(bugs) == 0 {
		t.Fatalf("%d bugs, %v", len(bugs), err)
	}
	for _, b := range bugs {
		t.Run(b.name, func(t *testing.T) {
			if !regexp.MustCompile(`^I([1-9]|1[0-9])$`).MatchString(b.invariant) {
				t.Errorf("there is no invariant %s", b.invariant)
			}
			for _, d := range b.detectors {
				checkDetector(t, d)
				if d.level != "test" && len(b.checks) == 0 {
					t.Errorf("%s needs the line Checks", d)
				}
			}
			overlay, err := b.plant(t.Context(), root, t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			checkOverlayChangesFiles(t, overlay)
		})
	}
}

func checkOverlayChangesFiles(t *testing.T, path string) {
	var overlay struct{ Replace map[string]string }
	content, err := os.ReadFile(path)
	if err := errors.Join(err, json.Unmarshal(content, &overlay)); err != nil || len(overlay.Replace) == 0 {
		t.Fatalf("overlay %s: %v", content, err)
	}
	for original, patched := range overlay.Replace {
		before, _ := os.ReadFile(original) // missing if the patch adds the file
		after, err := os.ReadFile(patched)
		if err != nil || bytes.Equal(before, after) {
			t.Errorf("%s is not changed: %v", original, err)
		}
	}
}

func checkDetector(t *testing.T, d detector) {
	switch d.level {
	case "test":
		for _, name := range d.args[1:] {
			if !isTest(t, d.args[0], name) {
				t.Errorf("package %s has no %s", d.args[0], name)
			}
		}
	case "sim":
		if _, err := sim.NewPlan(d.args[1], 1, simLength); err != nil || d.args[0] != "--plan" {
			t.Errorf("%s names no plan: %v, want d.args[0] = %q", d, err, "--plan")
		}
	case "run":
		known := map[string][]string{"--workload": workloadNames(), "--nemesis": append(nemesisNames(), "none")}
		for flag, names := range known {
			for name := range strings.SplitSeq(d.args[slices.Index(d.args, flag)+1], ",") {
				if !slices.Contains(names, name) {
					t.Errorf("%s: there is no %s %s", d, flag, name)
				}
			}
		}
	default:
		t.Errorf("there is no level %s", d.level)
	}
}

func TestAPatchThatNoLongerAppliesIsAnError(t *testing.T) {
	b := bug{name: "stale", diff: "--- a/main.go\n+++ b/main.go\n@@ -1,3 +1,2 @@\n one\n-two\n three\n"}
	if _, err := b.plant(t.Context(), ".", t.TempDir()); err == nil {
		t.Error("the patch was accepted")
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
		res := evaluate([]string{"feed"}, programOutput{code: c.code, stderr: "words"}, c.found)
		if res.Detected != c.caught || (res.Message != "") != c.says || res.Detected && res.Check != "feed" {
			t.Errorf("%s: %+v", c.what, res)
		}
	}
	res := evaluate(nil, programOutput{code: exitViolations}, []string{"feed: a gap"})
	if res.Detected || res.Message == "" {
		t.Errorf("control run: %+v", res)
	}
}

func TestFailureMessage(t *testing.T) {
	const out = "=== RUN x\n--- FAIL: TestX (0.1s)\n    --- FAIL: TestX/a (0.1s)\n        x_test.go:7: got 1\nmore\n"
	if m := failedTest.FindStringSubmatch(out); m == nil || m[1] != "TestX" {
		t.Errorf("failed test: %v; want m != nil, m[1] = %q", m, "TestX")
	}
	said := out[strings.Index(out, "--- FAIL: TestX"):]
	if s := failureMessage(said, ""); s != "x_test.go:7: got 1" {
		t.Errorf("message %q, want %q", s, "x_test.go:7: got 1")
	}
	if s := failureMessage(said, "panic: a seat [recovered]\ngoroutine 1\n"); s != "panic: a seat [recovered]" {
		t.Errorf("message of a panic: %q, want %q", s, "panic: a seat [recovered]")
	}
}

// Fake detectors show the order in which a bug's detectors run, and that each must first pass without a bug.
func TestDetectorOrderAndControlRuns(t *testing.T) {
	// A fake detector fails on the bugs that its arguments name.
	detect := func(_ context.Context, d detector, b *bug) (attempt, error) {
		name := "control"
		if b != nil {
			name = b.name
		}
		if slices.Contains(d.args, name) {
			return attempt{Detected: true, Check: "c", Message: "found"}, nil
		}
		return attempt{}, nil
	}
	play := func(all bool, detectors ...detector) (*faultInjectResult, error) {
		var bugs []bug
		for _, name := range []string{"a", "b", "c"} {
			bugs = append(bugs, bug{name: name, detectors: detectors})
		}
		search := bugSearch{detect: detect, levels: levels, allDetectors: all, log: slog.New(slog.DiscardHandler)}
		return search.run(t.Context(), bugs)
	}
	first := detector{"test", []string{"a"}}
	second := detector{"sim", []string{"a", "b"}}
	r, err := play(false, first, second)
	if err != nil || r.Injected != 3 || r.Detected != 2 || !slices.Equal(r.Undetected, []string{"c"}) ||
		len(r.Controls) != 2 {
		t.Fatalf("got %+v, %v; want r.Injected = 3, r.Detected = 2, r.Undetected = %q, len(r.Controls) = 2",
			r, err, []string{"c"})
	}
	if len(r.Faults[0].Attempts) != 1 || len(r.Faults[1].Attempts) != 2 || len(r.Faults[2].Attempts) != 2 {
		t.Errorf("the first detector that detects a bug must be the last to run: %+v", r.Faults)
	}
	r, err = play(true, first, second)
	if err != nil || len(r.Faults[0].Attempts) != 2 || r.Detected != 2 {
		t.Errorf("with all detectors: %+v, %v; want len(r.Faults[0].Attempts) = 2, r.Detected = 2", r, err)
	}
	var out bytes.Buffer
	err = r.print(&out)
	if want := "3 faults injected, 2 detected, not detected: [c]"; err != nil || !strings.Contains(out.String(), want) {
		t.Errorf("%v: %s, want it to contain %q", err, out.String(), want)
	}
	if _, err = play(false, detector{"test", []string{"a", "control"}}); !errors.Is(err, errControlFailed) {
		t.Errorf("a detector with a false positive: %v, want %v", err, errControlFailed)
	}
}
