//go:build linux

package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/internal/faultinject"
	"github.com/holdfast-db/holdfast/internal/testkit/crashfs"
	"github.com/holdfast-db/holdfast/jepsen/internal/cluster"
)

// This file defines the test levels: holdfast's Go tests, the simulation, and real clusters under load. Each level
// runs in a child process, with an environment variable that names the fault to inject. A fault counts as detected only
// if a test or check listed in its faultCase fails.

// testLevel is one kind of test that can detect an injected fault. testLevels lists them, cheapest first.
type testLevel struct {
	name string
	// covers reports whether this kind of test can detect the fault that fc injects.
	covers func(fc *faultCase) bool
	// run runs this kind of test with fault f injected, or with no fault if f is empty. An error means that the tests
	// could not be run.
	run func(ctx context.Context, inj *faultInjector, cases []faultCase, f faultinject.Fault) (levelResult, error)
	// unavailable returns an error if this kind of test cannot run on this machine. If it is nil, the test always can.
	unavailable func() error
}

func testLevels() []testLevel {
	onRun, onCrashfs := func(fc *faultCase) *processTarget { return fc.processes }, func(fc *faultCase) *processTarget { return fc.crashfs }
	return []testLevel{
		{name: "tests", covers: func(fc *faultCase) bool { return len(fc.tests) > 0 }, run: runTests},
		{name: "sim", covers: func(fc *faultCase) bool { return fc.simPlan != "" }, run: runSim},
		{
			name:   "run",
			covers: func(fc *faultCase) bool { return fc.processes != nil },
			run:    runProcesses("auto", onRun),
		},
		{
			name:        "crashfs",
			covers:      func(fc *faultCase) bool { return fc.crashfs != nil },
			run:         runProcesses("crashfs", onCrashfs),
			unavailable: crashfs.CheckSupported,
		},
	}
}

// build compiles the programs that the given kind of test runs, with fault injection enabled. They are separate
// binaries, so the faults cannot affect this process, which evaluates their output.
func (inj *faultInjector) build(ctx context.Context, level testLevel) error {
	root, err := cluster.ModuleRoot()
	if err != nil {
		return err
	}
	tool := func(args ...string) error {
		cmd := exec.CommandContext(ctx, "go", args...)
		cmd.Dir, cmd.Env = root, environmentWithFault("")
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("go %s: %w\n%s", strings.Join(args, " "), err, out)
		}
		return nil
	}
	switch level.name {
	case "tests":
		// One command builds the packages in parallel. Vet would analyze every dependency again because of the tag.
		args := []string{"test", "-c", "-vet=off", "-tags", "faultinject", "-o", inj.options.dir + "/"}
		for pkg := range testsByPackage(inj.cases) {
			args = append(args, "./"+pkg)
		}
		return tool(args...)
	case "sim":
		return tool("build", "-tags", "faultinject", "-o", inj.harnessBinary(), "./jepsen")
	case "run", "crashfs":
		return cluster.Build(inj.productBinary(), "faultinject")
	}
	return nil
}

func (inj *faultInjector) productBinary() string { return filepath.Join(inj.options.dir, "holdfast") }
func (inj *faultInjector) harnessBinary() string { return filepath.Join(inj.options.dir, "jepsen") }

func (inj *faultInjector) testBinary(pkg string) string {
	return filepath.Join(inj.options.dir, filepath.Base(pkg)+".test")
}

// environmentWithFault returns this process's environment, modified to inject fault f.
func environmentWithFault(f faultinject.Fault) []string {
	env := slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, faultinject.EnvVar+"=") })
	return append(env, faultinject.EnvVar+"="+string(f))
}

// runProgram runs a program. A non-zero exit is not an error; after a timeout the code is -1.
func runProgram(
	ctx context.Context,
	dir string,
	f faultinject.Fault,
	timeout time.Duration,
	args ...string,
) (stdout, stderr string, code int, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	var out, log bytes.Buffer
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = dir, environmentWithFault(f), &out, &log
	// Interrupt the program instead of killing it, so that it can stop its own child processes.
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 10 * time.Second
	err = cmd.Run()
	var exit *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return out.String(), log.String(), -1, nil
	case errors.As(err, &exit):
		return out.String(), log.String(), exit.ExitCode(), nil
	}
	return out.String(), log.String(), 0, err
}

func testsByPackage(cases []faultCase) map[string][]string {
	all := map[string][]string{}
	for _, fc := range cases {
		for _, s := range fc.tests {
			all[s.pkg] = union(all[s.pkg], s.names)
		}
	}
	return all
}

var failedTest = regexp.MustCompile(`(?m)^\s*--- FAIL: (\w+)`)

// runTests runs holdfast's Go tests with fault f injected. The fault counts as detected only if a test listed in cases
// fails.
func runTests(
	ctx context.Context,
	inj *faultInjector,
	cases []faultCase,
	f faultinject.Fault,
) (res levelResult, err error) {
	root, err := cluster.ModuleRoot()
	if err != nil {
		return res, err
	}
	all := testsByPackage(cases)
	for _, pkg := range slices.Sorted(maps.Keys(all)) {
		args := []string{
			inj.testBinary(pkg),
			"-test.failfast",
			"-test.run",
			"^(" + strings.Join(all[pkg], "|") + ")$",
			"-test.timeout",
			"30m",
		}
		args = append(args, testFlags[pkg]...)
		timeout := inj.options.budget
		if f == "" {
			// The control run injects no fault, but runs the tests for all faults, so it needs more time.
			timeout *= 10
		}
		out, stderr, code, err := runProgram(ctx, filepath.Join(root, pkg), f, timeout, args...)
		if err != nil || ctx.Err() != nil {
			return res, cmp.Or(err, ctx.Err())
		}
		if m := failedTest.FindStringSubmatch(out); m != nil && code > 0 && slices.Contains(all[pkg], m[1]) {
			return levelResult{
				Detected: f != "",
				Check:    m[1],
				Message:  failureMessage(out[strings.Index(out, m[0])+len(m[0]):], stderr),
			}, nil
		}
		if code != 0 {
			res.Message = fmt.Sprintf("the tests of %s exited with %d: %.300s", pkg, code, out)
		}
	}
	return res, nil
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

// evaluate decides whether a test run detected the injected fault f. The fault counts as detected if the run reported a
// violation of one of the checks listed in cases.
func evaluate(cases []faultCase, f faultinject.Fault, code int, stderr string, found []string) (res levelResult) {
	for _, message := range found {
		for _, fc := range cases {
			if check := fc.detectingCheck(message); code == exitViolations && check != "" {
				return levelResult{Detected: f != "", Check: check, Message: fmt.Sprintf("%.200s", message)}
			}
		}
	}
	switch {
	case len(found) > 0:
		res.Message = fmt.Sprintf("detected by another check than expected: %.200s", found[0])
	case code != exitOK:
		res.Message, res.noResult = fmt.Sprintf("exit %d: %s", code, stderr[max(0, len(stderr)-300):]), true
	}
	return res
}

// detectingCheck extracts the check name from a violation of the form "WHERE CHECK: MESSAGE". It returns that name if
// it is one of fc.checks, and "" otherwise.
func (fc *faultCase) detectingCheck(violation string) string {
	head, _, _ := strings.Cut(violation, ":")
	words := strings.Fields(head)
	if len(words) > 0 && slices.Contains(fc.checks, words[len(words)-1]) {
		return words[len(words)-1]
	}
	return ""
}

// startupMax is the time that a test process gets for starting up, in addition to its time budget.
const startupMax = 4 * time.Minute

// simLength is how long the simulated clients of one plan send requests.
const simLength = 20 * time.Second

func runSim(
	ctx context.Context,
	inj *faultInjector,
	cases []faultCase,
	f faultinject.Fault,
) (res levelResult, err error) {
	var found, plans []string
	// Each fault case names one kind of simulation plan. The control run injects no fault and covers all cases, so it
	// divides a third of the time budget among several kinds.
	for _, fc := range cases {
		plans = union(plans, []string{fc.simPlan})
	}
	for _, plan := range plans {
		duration := inj.options.budget / time.Duration(len(plans))
		if f == "" {
			duration /= 3
		}
		args := []string{
			inj.harnessBinary(),
			"sim",
			"--fail-fast",
			"--duration",
			duration.String(),
			"--length",
			simLength.String(),
			"--plan",
			plan,
			"--dir",
			inj.outputDir(f, "sim"),
			"-o",
			"json",
		}
		out, stderr, code, err := runProgram(ctx, inj.options.dir, f, inj.options.budget+startupMax, args...)
		if err != nil || ctx.Err() != nil {
			return res, cmp.Or(err, ctx.Err())
		}
		var got simResult
		if err := json.Unmarshal([]byte(out), &got); err == nil {
			for _, one := range got.Failing {
				found = append(found, one.FirstOfEachCheck...)
			}
		}
		if res = evaluate(cases, f, code, stderr, found); res.Message != "" {
			return res, nil
		}
	}
	return res, nil
}

// runProcesses returns a function that tests an injected fault on a cluster of real processes, with the given disk
// type.
func runProcesses(
	disk string,
	targetOf func(*faultCase) *processTarget,
) func(context.Context, *faultInjector, []faultCase, faultinject.Fault) (levelResult, error) {
	return func(ctx context.Context, inj *faultInjector, cases []faultCase, f faultinject.Fault) (res levelResult, err error) {
		self, err := os.Executable()
		if err != nil {
			return res, err
		}
		var workloads, nemeses []string
		snapshots := 2000
		for _, fc := range cases {
			if target := targetOf(&fc); target != nil {
				workloads, nemeses = union(workloads, target.workloads), union(nemeses, target.nemeses)
				snapshots = min(snapshots, cmp.Or(target.snapshotEntries, snapshots))
			}
		}
		selected := cmp.Or(strings.Join(nemeses, ","), "none")
		out, stderr, code, err := runProgram(
			ctx,
			inj.options.dir,
			f,
			2*inj.options.budget+startupMax,
			self,
			"run",
			"--binary",
			inj.productBinary(),
			"--fail-fast",
			"--duration",
			inj.options.budget.String(),
			"--round",
			roundLength(inj.options.budget).String(),
			"--workload",
			strings.Join(workloads, ","),
			"--nemesis",
			selected,
			"--snapshot-entries",
			fmt.Sprint(snapshots),
			"--network",
			inj.options.network,
			"--disk",
			disk,
			"--intensity",
			"0.3",
			"--dir",
			inj.outputDir(f, disk),
			"-o",
			"json",
		)
		if err != nil || ctx.Err() != nil {
			return res, cmp.Or(err, ctx.Err())
		}
		var got runResult
		_ = json.Unmarshal([]byte(out), &got) // unparsable output leaves got empty, which counts as no violations
		return evaluate(cases, f, code, stderr, got.FirstViolations), nil
	}
}

func roundLength(budget time.Duration) time.Duration { return min(8*time.Second, budget) }

func union(all, more []string) []string {
	for _, one := range more {
		if !slices.Contains(all, one) {
			all = append(all, one)
		}
	}
	return all
}

// outputDir returns the folder for the results of testing fault f at the given level (unit tests, simulation or real
// processes).
func (inj *faultInjector) outputDir(f faultinject.Fault, level string) string {
	return filepath.Join(inj.options.dir, cmp.Or(string(f), "nothing")+"-"+level)
}
