//go:build unix

package main

// This file decides which tests run, and when.

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/internal/testkit/mutate/probe"
)

// A trial runs tests against mutants until all are killed, all tests have run, or the budget is spent.
//
// Each test runs in a process of its own. So the record belongs to one test even if tests are parallel or share a cache,
// and a panic ends no other test.
type trial struct {
	cfg      config
	mutants  []*mutant
	programs []*program
	out      io.Writer
	work     string // a temporary folder
	overlay  string // the value for the go command's flag

	mu      sync.Mutex
	fates   map[*mutant]*fate
	pending []attempt
	ignored []*test // they fail without a mutant
	err     error   // the first error of the trial itself
}

// A test is a top-level test that has run without a mutant.
type test struct {
	program *program
	name    string
	took    time.Duration
}

// An attempt is a test in which a mutant may compute another value.
type attempt struct {
	mutant *mutant
	test   *test
}

// A fate is what the trial has learned about a mutant.
type fate struct {
	killer  *test
	level   probe.Level // the highest so far, without the tests in which it may differ and has not passed
	passed  []*test     // with the mutant switched on, at that level
	ignored []*test     // it may differ in them, but they fail without it
}

// newTrial compiles the mutated packages. The trial keeps its files in work.
func newTrial(cfg config, b *build, programs []*program, work string, out io.Writer) (t *trial, err error) {
	t = &trial{cfg: cfg, programs: programs, work: work, out: out, fates: map[*mutant]*fate{}}
	if t.overlay, err = b.compile(cfg.root, work, out); err != nil {
		return nil, err
	}
	t.mutants = b.mutants
	for _, m := range t.mutants {
		t.fates[m] = &fate{}
	}
	return t, nil
}

func (t *trial) living() []*mutant {
	return slices.DeleteFunc(slices.Clone(t.mutants), func(m *mutant) bool { return t.fates[m].killer != nil })
}

// run alternates between recording a program and running attempts, and gives both about the same time. Otherwise a
// survivor that differs in every test would take the whole budget, or a hundred far programs would.
func (t *trial) run(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, t.cfg.budget)
	defer cancel()
	recording, cancel := context.WithTimeout(ctx, t.cfg.budget*9/10) // a record is useless without time for attempts
	defer cancel()
	waiting := slices.Clone(t.programs)
	for recording.Err() == nil && t.err == nil {
		p := nearest(waiting, t.living())
		if p == nil {
			break
		}
		waiting = slices.DeleteFunc(waiting, func(other *program) bool { return other == p })
		began := time.Now()
		t.record(recording, p)
		t.attemptFor(ctx, max(time.Since(began), t.cfg.budget/50))
	}
	t.attemptFor(ctx, t.cfg.budget)
	return t.err
}

// record builds a program, and runs each of its tests with all mutants switched off.
func (t *trial) record(ctx context.Context, p *program) {
	fmt.Fprintf(t.out, "%s: building, %d alive\n", p.name, len(t.living()))
	began := time.Now()
	names, err := p.build(ctx, t.overlay, filepath.Join(t.work, fmt.Sprintf("%d.test", slices.Index(t.programs, p))))
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		t.err = fmt.Errorf("the tests of %s do not build or start: %w", p.name, err)
		return
	}
	built := time.Now()
	count := len(names)
	t.inParallel(ctx, func() func() {
		if len(names) == 0 {
			return nil
		}
		next := &test{program: p, name: names[0]}
		names = names[1:]
		return func() { t.recordTest(ctx, next) }
	})
	if ctx.Err() == nil {
		p.isRecorded = true
		fmt.Fprintf(t.out, "  built in %s, recorded %s in %s\n",
			seconds(built.Sub(began)), counted(count, "test"), seconds(time.Since(built)))
	}
}

func (t *trial) recordTest(ctx context.Context, test *test) {
	began := time.Now()
	limited, cancel := context.WithTimeout(ctx, t.cfg.budget/2) // a test that hangs must leave time for the others
	defer cancel()
	levels, failure := t.runTest(limited, test, 0)
	test.took = time.Since(began)

	t.mu.Lock()
	defer t.mu.Unlock()
	if failure != nil && ctx.Err() != nil {
		return
	}
	if failure != nil {
		t.ignored = append(t.ignored, test)
		fmt.Fprintf(t.out, "  %s fails without a mutant: %.400q\n", test.name, failure)
	}
	for _, m := range t.living() {
		fate := t.fates[m]
		switch level := levels[m.id]; {
		case level < probe.MayDiffer:
			fate.level = max(fate.level, level)
		case failure == nil:
			t.pending = append(t.pending, attempt{m, test})
		default:
			fate.ignored = append(fate.ignored, test)
		}
	}
}

// attemptFor starts pending attempts for a time, the cheapest first.
func (t *trial) attemptFor(ctx context.Context, duration time.Duration) {
	end := time.Now().Add(duration)
	slices.SortStableFunc(t.pending, func(a, b attempt) int { return cmp.Compare(a.test.took, b.test.took) })
	t.inParallel(ctx, func() func() {
		t.pending = slices.DeleteFunc(t.pending, func(a attempt) bool { return t.fates[a.mutant].killer != nil })
		if len(t.pending) == 0 || time.Now().After(end) {
			return nil
		}
		next := t.pending[0]
		t.pending = t.pending[1:]
		return func() { t.attempt(ctx, next) }
	})
}

// attempt runs a test with a mutant. Only a failure that repeats is a kill, so that a flaky test hides no survivor.
func (t *trial) attempt(ctx context.Context, a attempt) {
	try := func() (map[int]probe.Level, error) {
		ctx, cancel := context.WithTimeout(ctx, t.cfg.patience+5*a.test.took)
		defer cancel()
		return t.runTest(ctx, a.test, a.mutant.id)
	}
	levels, failure := try()
	if failure != nil {
		levels, failure = try()
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	fate := t.fates[a.mutant]
	level := levels[a.mutant.id]
	switch {
	case fate.killer != nil:
	case failure != nil && (ctx.Err() != nil || t.err != nil):
		t.pending = append(t.pending, a)
	case failure != nil:
		fate.killer = a.test
		fmt.Fprintf(t.out, "  killed %s by %s\n", a.mutant.name, a.test)
	case level > fate.level:
		fate.level = level
		fate.passed = []*test{a.test}
	case level == fate.level:
		fate.passed = append(fate.passed, a.test)
	}
}

// runTest runs a test with the mutant of this id, or with none if it is 0. It returns the level of each id.
func (t *trial) runTest(ctx context.Context, test *test, id int) (levels map[int]probe.Level, failure error) {
	dir, err := os.MkdirTemp(t.work, "")
	if t.failed(err) {
		return nil, err
	}
	defer os.RemoveAll(dir)
	record := filepath.Join(dir, "record")
	if err := os.WriteFile(record, nil, 0o600); t.failed(err) {
		return nil, err
	}
	failure = test.program.runTest(ctx, test.name, []string{
		probe.EnvOn + "=" + strconv.Itoa(id),
		probe.EnvRecord + "=" + record,
		"TMPDIR=" + dir, // a test that is stopped cannot clean up

		// Package rapid must generate the same inputs in each run, and not store those that kill a mutant in the tree.
		"RAPID_SEED=1",
		"RAPID_NOFAILFILE=true",
		"RAPID_SHRINKTIME=0s",
	})
	lines, err := os.ReadFile(record)
	if t.failed(err) {
		return nil, err
	}
	levels = map[int]probe.Level{}
	for line := range bytes.Lines(lines) {
		var id int
		var level probe.Level
		if _, err := fmt.Sscan(string(line), &id, &level); err == nil {
			levels[id] = max(levels[id], level)
		}
	}
	return levels, failure
}

// failed ends the trial if err is not nil.
func (t *trial) failed(err error) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.err = cmp.Or(t.err, err)
	return err != nil
}

// inParallel runs the jobs that next returns, until it returns nil. It calls next with t.mu locked. There is one worker
// more than cores, because some tests mostly wait.
func (t *trial) inParallel(ctx context.Context, next func() (job func())) {
	take := func() func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if ctx.Err() != nil || t.err != nil {
			return nil
		}
		return next()
	}
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) + 1 {
		workers.Go(func() {
			for job := take(); job != nil; job = take() {
				job()
			}
		})
	}
	workers.Wait()
}
