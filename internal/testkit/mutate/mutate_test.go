//go:build unix

package main

import (
	"go/ast"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/testkit/golden"
	"github.com/holdfast-db/holdfast/internal/testkit/mutate/probe"
	"github.com/holdfast-db/holdfast/internal/testkit/overlay"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// shop returns the configuration for all mutants in these folders of the module in testdata.
func shop(files ...string) config {
	return config{root: "testdata/shop", files: files, count: probe.IDMax, seed: 1, budget: time.Hour, patience: time.Hour}
}

func mutate(t *testing.T, cfg config) (survivors int, output string) {
	t.Helper()
	var out strings.Builder
	survivors, err := run(t.Context(), cfg, &out)
	if err != nil {
		t.Fatalf("%v\n%s", err, &out)
	}
	return survivors, out.String()
}

// choose does what run does before it compiles.
func choose(t *testing.T, cfg config) (config, *build, []*program) {
	t.Helper()
	var err error
	cfg.root, err = filepath.Abs(cfg.root)
	must(t, err)
	packages, err := overlay.List(cfg.root, "./...")
	must(t, err)
	lines, err := selectLines(cfg, t.Output())
	must(t, err)
	b, err := chooseMutants(cfg, packages, lines, t.Output())
	must(t, err)
	return cfg, b, findPrograms(cfg.root, packages)
}

func TestOperators(t *testing.T) {
	cfg := shop(".")
	cfg.listOnly = true
	_, output := mutate(t, cfg)
	golden.Compare(t, "testdata/mutants.txt", output)
}

// The test of package order must not be among those that fail without a mutant.
func TestVerdicts(t *testing.T) {
	survivors, output := mutate(t, shop("price", "order"))
	if survivors == 0 {
		t.Error("no survivors")
	}
	progressAndTimes := regexp.MustCompile(`(?m)^(\S+: building|  \w).*\n| It took.*`)
	golden.Compare(t, "testdata/report.txt", progressAndTimes.ReplaceAllString(output, ""))
}

func TestAnEndlessLoopIsKilledAndNoFurtherProgramIsBuilt(t *testing.T) {
	cfg := shop()
	cfg.only = []string{"retry/retry.go:6:3:assignment"}
	cfg.patience = 0
	survivors, output := mutate(t, cfg)
	if survivors != 0 || !strings.Contains(output, "by retry.TestDrain") || strings.Contains(output, "model") {
		t.Errorf("want a kill by TestDrain, and no build of package model; got:\n%s", output)
	}
}

func TestAMutantThatTheCompilerRefusesIsLeftOut(t *testing.T) {
	cfg, b, _ := choose(t, shop("price"))
	want := inSourceOrder(b.mutants)
	broken := want[0] // the only one on its line
	broken.schema = func(int, func(ast.Node) string) string { return "undeclared" }
	b.files[broken.source.Path], _ = broken.source.rewrite(b.mutants, b.probePath)
	_, err := b.compile(cfg.root, t.TempDir(), t.Output())
	if err != nil || !slices.Equal(inSourceOrder(b.mutants), want[1:]) {
		t.Errorf("got %d mutants and %v, want all %d but %s", len(b.mutants), err, len(want), broken.name)
	}
}

func TestTheReportSaysWhatWasNotTried(t *testing.T) {
	cfg := shop("retry")
	cfg.budget = 0
	survivors, output := mutate(t, cfg)
	if survivors != 1 || !strings.Contains(output, "assignment: not tried") ||
		!strings.Contains(output, "the tests of 2 packages, of which retry is next") {
		t.Errorf("want one mutant and two packages that were not tried; got:\n%s", output)
	}
}

func TestFewMutantsAreSpreadOverTheFiles(t *testing.T) {
	cfg := shop(".")
	cfg.listOnly = true
	cfg.count = 4
	_, output := mutate(t, cfg)
	for _, file := range []string{"order.go", "price.go", "retry.go"} {
		if !strings.Contains(output, file) {
			t.Errorf("no mutant in %s:\n%s", file, output)
		}
	}
}

func TestTheDefaultBaseAndItsChangedLines(t *testing.T) {
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	root := t.TempDir()
	do := func(args ...string) {
		_, err := git(root, append([]string{"-c", "user.name=Ada", "-c", "user.email=ada@example.com"}, args...)...)
		must(t, err)
	}
	write := func(name, lines string) {
		must(t, os.WriteFile(filepath.Join(root, name), []byte(strings.ReplaceAll(lines, " ", "\n")+"\n"), 0o600))
	}
	commit := func(name, lines string) {
		write(name, lines)
		do("add", name)
		do("commit", "-m", name)
	}
	expect := func(when string, want lineSet) {
		t.Helper()
		got, err := selectLines(config{root: root}, io.Discard)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v, %v; want %v", when, got, err, want)
		}
	}
	do("init", "--initial-branch=main")
	commit("a.go", "1 2 3 4")
	commit("b.go", "1 2")
	expect("on a clean main", lineSet{"b.go": {{1, 2}}})
	write("a.go", "1 two 3 4")
	expect("on main with an edit", lineSet{"a.go": {{2, 2}}})

	do("switch", "--create", "topic")
	commit("a.go", "1 two 3 4")
	do("switch", "main")
	commit("b.go", "1 two")
	do("switch", "topic")
	write("a.go", "1 two 3 4 5 6")
	write("new.go", "1")
	expect("on a branch", lineSet{"a.go": {{2, 2}, {5, 6}}, "new.go": wholeFile})
}

// With hundreds of mutants of real code switched off, its tests pass, including those that count allocations.
func TestSwitchesChangeNothing(t *testing.T) {
	soak.Only(t)
	t.Setenv("HOLDFAST_SOAK", "") // the short form of their tests
	for _, dir := range []string{"internal/state/seating", "internal/protocol/command", "client/eventfile", "fsm/draw"} {
		cfg, b, programs := choose(t, config{root: "../../..", files: []string{dir}, count: 200, seed: 1, budget: time.Hour})
		trial, err := newTrial(cfg, b, programs, t.TempDir(), t.Output())
		must(t, err)
		trial.record(t.Context(), programs[slices.IndexFunc(programs, func(p *program) bool { return p.name == dir })])
		if trial.err != nil || len(trial.ignored) > 0 || len(trial.pending) == 0 {
			t.Errorf("%s: error %v, %d attempts, failed tests: %s",
				dir, trial.err, len(trial.pending), listTests(trial.ignored, 20))
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
