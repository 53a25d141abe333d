// Package resources compares what a process is configured to use with what the operating system allows it.
package resources

import (
	"cmp"
	"fmt"
	"log/slog"
	"math"
	"os"
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Limits are the operating system's resource limits for a process. A zero field means that the limit is unknown.
type Limits struct {
	Files       int
	MemoryBytes int64 // the cgroup's limit, or else the machine's memory
}

// Read returns the limits of this process.
func Read() Limits {
	memory, _ := memlimit.FromSystem()
	if group, err := memlimit.FromCgroup(); err == nil && group > 0 && group < memory {
		memory = group
	}
	return Limits{Files: filesMax(), MemoryBytes: int64(memory)}
}

// LimitHeap sets the Go runtime's memory limit to 90% of l.MemoryBytes, unless GOMEMLIMIT is set.
func (l Limits) LimitHeap(log *slog.Logger) {
	switch set := debug.SetMemoryLimit(-1); {
	case l.MemoryBytes == 0:
	case os.Getenv("GOMEMLIMIT") == "":
		debug.SetMemoryLimit(l.MemoryBytes / 10 * 9)
	case set > l.MemoryBytes && set != math.MaxInt64:
		log.Warn("GOMEMLIMIT is above the memory of this process, so it has no effect", "memory_bytes", l.MemoryBytes)
	}
}

// ReduceGCFrequency lets the heap grow to five times its live size, unless GOGC is set. A memory limit set by LimitHeap
// still applies. Use it in processes with a small heap, where frequent garbage collection would delay requests.
func ReduceGCFrequency() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(400)
	}
}

// ballastBytesMax is the most that AddBallast adds.
const ballastBytesMax = 128 << 20

// ballast is never read or written, so the operating system gives it no memory.
var ballast []byte

// AddBallast makes garbage collection of a small heap rarer, unless GOGC is set. Unlike ReduceGCFrequency, it costs a large
// heap no more than a small one: at most a sixteenth of l.MemoryBytes. Call it once.
func (l Limits) AddBallast() {
	if os.Getenv("GOGC") == "" {
		ballast = make([]byte, min(l.MemoryBytes/16, ballastBytesMax))
	}
}

// Need describes the peak resource requirements of a process.
type Need struct {
	Files        int   // file descriptors, excluding client connections
	MemoryBytes  int64 // memory, excluding client connections
	Conns        int   // configured connection limit; 0 means as many as fit, up to ConnsDefault
	ConnsDefault int
	ConnBytes    int64 // memory of one connection
}

// connsMin is the lowest connection limit with which a process can do useful work.
const connsMin = 64

// Fit returns the connection limit to use, so that client connections cannot exhaust the process's file descriptors or
// memory. If the default limit is too high, Fit lowers it and logs a warning. It returns an error of kind
// holdfast.Invalid if an explicit limit (n.Conns) is too high, or if fewer than 64 connections fit.
func (l Limits) Fit(n Need, log *slog.Logger) (conns int, err error) {
	want := cmp.Or(n.Conns, n.ConnsDefault)
	conns = want
	field := ""
	advice := ""
	if fit := l.Files - n.Files; l.Files > 0 && fit < conns {
		conns = fit
		field = "open files"
		advice = fmt.Sprintf(
			"%d connections need %d open files, but the limit is %d: raise it (ulimit -n, LimitNOFILE)",
			want, n.Files+want, l.Files)
	}
	if fit := (l.MemoryBytes - n.MemoryBytes) / n.ConnBytes; l.MemoryBytes > 0 && fit < int64(conns) {
		conns = int(fit)
		field = "memory"
		advice = fmt.Sprintf("this configuration with %d connections needs %d MiB, but the limit is %d MiB: raise it",
			want, (n.MemoryBytes+int64(want)*n.ConnBytes)>>20, l.MemoryBytes>>20)
	}
	if conns < cmp.Or(n.Conns, connsMin) {
		return 0, &holdfast.Error{Kind: holdfast.Invalid, Op: "start", Field: field, Message: advice}
	}
	if conns < want {
		log.Warn("fewer connections than usual are accepted: "+advice, "connections", conns)
	}
	return conns, nil
}
