// Package soak is the switch for long test runs. `go test ./...` runs the short form of each test; `make soak` sets
// HOLDFAST_SOAK=1 and gets the long form: more seeds, larger sizes, and the tests that have no short form.
package soak

import (
	"cmp"
	"os"
	"runtime/debug"
	"strconv"
	"testing"
	"time"
)

// The packages with long tests import this one. Their heaps are small, and by default they would spend a seventh of their
// time collecting garbage.
func init() {
	if os.Getenv("GOGC") == "" && !Enabled() { // the long forms have large heaps, and some measure memory
		debug.SetGCPercent(400)
	}
}

// Enabled reports whether this is a long run.
func Enabled() bool { return os.Getenv("HOLDFAST_SOAK") == "1" }

// Pick returns long in a long run, and short otherwise.
func Pick[T any](short, long T) T {
	if Enabled() {
		return long
	}
	return short
}

// Seed returns the number that a test adds to its seeds. It is 0 in a short run, which is therefore always the same. In a
// long run it is HOLDFAST_SOAK_SEED, or else today's date followed by six zeros, so that each night plays new seeds.
// It panics if the variable is not a number.
func Seed() uint64 {
	if !Enabled() {
		return 0
	}
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("HOLDFAST_SOAK_SEED"), seedOfToday), 10, 64)
	if err != nil {
		panic("HOLDFAST_SOAK_SEED: " + err.Error())
	}
	return seed
}

// Night returns the date in Seed, as YYYYMMDD. A test with more cases than one night has time for takes turns by it.
func Night() int { return int(Seed() / 1_000_000) }

// Sample returns how many of its random runs a test makes: all, or a third with -short. The race detector runs with -short.
// It needs each path once, and the same runs have been made without it. Call it from a test, after the flags are parsed.
func Sample[N int | uint64](runs N) N {
	if testing.Short() {
		return (runs + 2) / 3
	}
	return runs
}

// Seeds returns the seeds that a test plays: a Sample of short of them, or of long in a long run, counted from Seed.
func Seeds(short, long uint64) []uint64 {
	var seeds []uint64
	for n := range Sample(Pick(short, long)) {
		seeds = append(seeds, Seed()+n)
	}
	return seeds
}

// seedOfToday is computed at the start, because a test in virtual time has another date.
var seedOfToday = time.Now().UTC().Format("20060102") + "000000"

// Only skips the test unless this is a long run.
func Only(t testing.TB) {
	t.Helper()
	if !Enabled() {
		t.Skip("a long test: set HOLDFAST_SOAK=1, or run `make soak`")
	}
}

// Parallel lets a test that mostly waits run beside others. In a long run it does nothing, because the long form of a
// test needs the whole machine. A package with many such tests raises the flag test.parallel in its TestMain.
func Parallel(t *testing.T) {
	if !Enabled() {
		t.Parallel()
	}
}
