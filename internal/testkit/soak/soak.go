// Package soak is the switch for long test runs. `go test ./...` runs the short form of each test; `make soak` sets
// HOLDFAST_SOAK=1 and gets the long form: more seeds, larger sizes, and the tests that have no short form.
package soak

import (
	"os"
	"runtime/debug"
	"testing"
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
