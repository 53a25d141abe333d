//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/internal/cluster"
)

const (
	shortestRun = 5 * time.Second  // the shortest duration that "jepsen run" accepts
	startupMax  = 4 * time.Minute  // what "sim" and "run" get for starting and checking, besides the budget
	simLength   = 20 * time.Second // how long the simulated clients of one plan send requests
)

// detectorRunner builds and runs detectors. They are child processes, so a bug cannot affect the evaluation.
type detectorRunner struct {
	root    string // of the module
	dir     string // for patched files, binaries and results
	budget  time.Duration
	network string
}

// detect runs d with the bug b planted. If b is nil, it makes a control run on the product as it is.
func (r *detectorRunner) detect(ctx context.Context, d detector, b *bug) (attempt, error) {
	var buildFlags, checks []string
	name := "control"
	testTimeout := 10 * r.budget // no failure ends the tests of a control run early
	duration := max(r.budget/3, shortestRun)
	if b != nil {
		overlay, err := b.plant(ctx, r.root, filepath.Join(r.dir, b.name+"-source"))
		if err != nil {
			return attempt{}, err
		}
		buildFlags = []string{"-overlay", overlay}
		checks = b.checks
		name = b.name
		testTimeout = r.budget
		duration = r.budget
	}
	binary := filepath.Join(r.dir, d.level+".bin")
	if err := r.build(ctx, d, binary, buildFlags); err != nil {
		return attempt{}, err
	}
	if d.level == "test" {
		return r.runTests(ctx, binary, d.args[0], d.args[1:], testTimeout)
	}
	results, err := os.MkdirTemp(r.dir, name+"-"+d.level+"-")
	if err != nil {
		return attempt{}, err
	}
	flags := append([]string{"--fail-fast", "--duration", duration.String(), "--dir", results, "-o", "json"}, d.args...)
	if d.level == "sim" {
		return r.runSim(ctx, binary, flags, checks)
	}
	return r.runProcesses(ctx, binary, flags, checks)
}

// build compiles the program that contains the product's code for d: a package's tests, the harness or holdfast.
func (r *detectorRunner) build(ctx context.Context, d detector, binary string, flags []string) error {
	var args []string
	switch d.level {
	case "test":
		args = slices.Concat([]string{"test", "-c", "-vet=off", "-tags", "e2e", "-o", binary}, flags)
		args = append(args, "./"+d.args[0])
	case "sim":
		args = slices.Concat([]string{"build", "-o", binary}, flags, []string{"./jepsen"})
	default:
		return cluster.Build(binary, flags...)
	}
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = r.root
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("go %s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return nil
}

// programOutput is what a child process printed, and its exit code: -1 after a timeout.
type programOutput struct {
	stdout, stderr string
	code           int
}

// runProgram runs a program in the folder dir. Neither a timeout nor an exit code other than zero is an error.
func runProgram(ctx context.Context, dir string, timeout time.Duration, args []string) (programOutput, error) {
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(limited, args[0], args[1:]...)
	cmd.Dir = dir
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	// Interrupt the program instead of killing it, so that it can stop its own child processes.
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 10 * time.Second
	err := cmd.Run()
	out := programOutput{stdout: stdout.String(), stderr: stderr.String()}
	var exit *exec.ExitError
	switch {
	case limited.Err() != nil:
		out.code = -1
		return out, ctx.Err()
	case errors.As(err, &exit):
		out.code = exit.ExitCode()
		return out, nil
	}
	return out, err
}

// testFlags are extra flags for a package's tests. To save time, they stop the rapid property-testing library from
// shrinking and saving failures.
var testFlags = map[string][]string{
	"node": {"-rapid.shrinktime=0s", "-rapid.nofailfile"},
}

var failedTest = regexp.MustCompile(`(?m)^\s*--- FAIL: (\w+)`)

// runTests runs the named tests of the package in the folder pkg. The bug counts as detected only if one of them fails.
func (r *detectorRunner) runTests(
	ctx context.Context, binary, pkg string, names []string, timeout time.Duration,
) (attempt, error) {
	args := []string{binary, "-test.failfast", "-test.run", "^(" + strings.Join(names, "|") + ")$"}
	out, err := runProgram(ctx, filepath.Join(r.root, pkg), timeout, append(args, testFlags[pkg]...))
	if err != nil || out.code == 0 {
		return attempt{}, err
	}
	failed := failedTest.FindStringSubmatch(out.stdout)
	if failed == nil || out.code < 0 || !slices.Contains(names, failed[1]) {
		return attempt{Message: fmt.Sprintf("the tests of %s exited with %d: %.300s", pkg, out.code, out.stdout)}, nil
	}
	_, said, _ := strings.Cut(out.stdout, failed[0])
	return attempt{Detected: true, Check: failed[1], Message: failureMessage(said, out.stderr)}, nil
}

// failureMessage returns the first informative line of a failed test's output, or the panic message from stderr.
func failureMessage(out, stderr string) string {
	if _, panicked, ok := strings.Cut(stderr, "panic: "); ok {
		out = "\npanic: " + panicked
	}
	for _, line := range strings.Split(out, "\n")[1:] {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "--- ") {
			return fmt.Sprintf("%.200s", line)
		}
	}
	return "it failed"
}

// runSim runs "jepsen sim" in the given build of the harness, which contains the product's code.
func (r *detectorRunner) runSim(ctx context.Context, harness string, flags, checks []string) (attempt, error) {
	args := []string{harness, "sim", "--length", simLength.String()}
	out, err := runProgram(ctx, r.dir, r.budget+startupMax, append(args, flags...))
	if err != nil {
		return attempt{}, err
	}
	var result simResult
	_ = json.Unmarshal([]byte(out.stdout), &result) // unparsable output counts as no violations
	var violations []string
	for _, failing := range result.Failing {
		violations = append(violations, failing.FirstOfEachCheck...)
	}
	return evaluate(checks, out, violations), nil
}

// runProcesses runs "jepsen run" on a cluster of the given build of holdfast.
func (r *detectorRunner) runProcesses(ctx context.Context, product string, flags, checks []string) (attempt, error) {
	self, err := os.Executable()
	if err != nil {
		return attempt{}, err
	}
	round := min(8*time.Second, r.budget).String()
	args := []string{self, "run", "--binary", product, "--round", round, "--network", r.network, "--intensity", "0.3"}
	out, err := runProgram(ctx, r.dir, 2*r.budget+startupMax, append(args, flags...))
	if err != nil {
		return attempt{}, err
	}
	var result runResult
	_ = json.Unmarshal([]byte(out.stdout), &result) // unparsable output counts as no violations
	return evaluate(checks, out, result.FirstViolations), nil
}

// evaluate decides whether a run of the harness detected the bug: one of the given checks must report a violation.
// A violation has the form "WHERE CHECK: MESSAGE", in which WHERE is optional.
func evaluate(checks []string, out programOutput, violations []string) attempt {
	for _, violation := range violations {
		head, _, _ := strings.Cut(violation, ":")
		check := head[strings.LastIndex(head, " ")+1:]
		if out.code == exitViolations && slices.Contains(checks, check) {
			return attempt{Detected: true, Check: check, Message: fmt.Sprintf("%.200s", violation)}
		}
	}
	switch {
	case len(violations) > 0:
		return attempt{Message: fmt.Sprintf("an unexpected check failed: %.200s", violations[0])}
	case out.code != exitOK:
		return attempt{Message: fmt.Sprintf("exit %d: %s", out.code, out.stderr[max(0, len(out.stderr)-300):])}
	}
	return attempt{}
}
