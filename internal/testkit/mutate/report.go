//go:build unix

package main

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-db/holdfast/internal/testkit/mutate/probe"
)

// A verdict says why a mutant is still alive.
type verdict struct{ name, advice string }

var (
	notTried = verdict{"not tried",
		"Its tests had no time, or fail without it. Repeat it alone, with a larger budget, or after a repair."}
	neverExecuted = verdict{"never executed",
		"No test runs this code. Make a fixture or a generator reach it, or delete it."}
	neverDiffers = verdict{"never differs",
		"It computes the same in every test. Make the fixtures less alike, lower a limit, or generate more cases."}
	mayDiffer = verdict{"may differ and passes",
		"Its effect cannot be measured. If it has one in these tests, compare more; if not, improve their fixtures."}
	differs = verdict{"differs and passes",
		"It computes another value, and no test objects. Compare whole outputs, or go on until the state shows."}

	verdictOfLevel = map[probe.Level]verdict{
		probe.NotExecuted: neverExecuted,
		probe.Executed:    neverDiffers,
		probe.MayDiffer:   mayDiffer,
		probe.Differs:     differs,
	}
)

// report prints the survivors, what was left out, and the counts.
func (t *trial) report(took time.Duration) {
	living := inSourceOrder(t.living())
	counts := map[verdict]int{}
	var names []string
	for _, m := range living {
		counts[t.reportSurvivor(m)]++
		names = append(names, m.name)
	}
	if len(t.ignored) > 0 {
		fmt.Fprintf(t.out, "\nThese tests fail without a mutant, and were not used: %s\n", listTests(t.ignored, 20))
	}
	if len(living) > 0 {
		fmt.Fprintf(t.out, "\nTo repeat survivors, give one or more of their names:\n    make mutate ONLY=%s\n",
			strings.Join(names, ","))
	}

	fmt.Fprintf(t.out, "\n%d of %d killed", len(t.mutants)-len(living), len(t.mutants))
	for _, v := range []verdict{neverExecuted, neverDiffers, mayDiffer, differs, notTried} {
		if counts[v] > 0 {
			fmt.Fprintf(t.out, "; %s: %d", v.name, counts[v])
		}
	}
	fmt.Fprintf(t.out, ". It took %s, and %s of CPU time.\n", seconds(took), seconds(cpuTime()))
}

func (t *trial) reportSurvivor(m *mutant) verdict {
	tests := slices.Clone(t.fates[m].ignored)
	for _, a := range t.pending {
		if a.mutant == m {
			tests = append(tests, a.test)
		}
	}
	var recorded, left []*program
	for _, p := range t.programs {
		if p.has(m) && p.isRecorded {
			recorded = append(recorded, p)
		} else if p.has(m) {
			left = append(left, p)
		}
	}
	fate := t.fates[m]
	v := verdictOfLevel[fate.level]
	if fate.level < probe.MayDiffer && (len(tests) > 0 || len(recorded) == 0 && len(left) > 0) {
		v = notTried
	}

	fmt.Fprintf(t.out, "\n%s: %s\n%s    %s\n", m.name, v.name, m.diff(), v.advice)
	if fate.level >= probe.MayDiffer {
		fmt.Fprintf(t.out, "    Passes: %s\n", listTests(fate.passed, 3))
	}
	if len(tests) > 0 {
		fmt.Fprintf(t.out, "    Not tried, though it may differ there: %s\n", listTests(tests, 3))
	}
	if len(left) > 0 {
		fmt.Fprintf(t.out, "    Not tried, or only in part: the tests of %s, of which %s is next.\n",
			counted(len(left), "package"), nearest(left, []*mutant{m}).name)
	}
	return v
}

func (t *test) String() string { return t.program.name + "." + t.name }

func listTests(tests []*test, limit int) string {
	var names []string
	for _, test := range tests[:min(limit, len(tests))] {
		names = append(names, test.String())
	}
	slices.Sort(names)
	if len(tests) > limit {
		return fmt.Sprintf("%s and %d more", strings.Join(names, ", "), len(tests)-limit)
	}
	return strings.Join(names, ", ")
}

func counted(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.0f s", d.Seconds()) }

// cpuTime returns that of this process and of the children that have ended.
func cpuTime() (sum time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var usage syscall.Rusage
		if syscall.Getrusage(who, &usage) == nil {
			sum += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
		}
	}
	return sum
}
