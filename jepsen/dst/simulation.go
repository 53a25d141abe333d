package dst

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash"
	"math/rand/v2"
	"slices"
	"sort"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/frontend/settlement"
	"github.com/holdfast-db/holdfast/fsm/invariant"
)

// simulation is one run of a plan.
type simulation struct {
	plan     Plan
	injected Bug
	ctx      context.Context

	now          time.Duration // true time since the start; members' clocks can differ from it
	queue        []event       // earliest first
	serial       uint64        // number of events scheduled so far; a source of unique ids
	coroutines   []*coroutine
	activeVisits int // number of buyers that have not finished

	faults    [LastKind + 1]faultWindow // the latest fault of each kind that lasts for a while
	shard     *shard
	provider  *paymentProvider
	workers   []*worker
	frontends []*clusterClient
	stats     settlement.Stats
	checker   checker

	randomUses map[uint64]uint64 // number of calls of randomFor, by argument

	hash       hash.Hash64 // hash of the trace
	traceLines []string
	keepTrace  bool // whether to record traceLines
	counts     Counts
	violation  *Violation
}

type Counts struct {
	Events   int // simulation events executed
	Entries  int
	Commands int
	Calls    int // calls to the provider
	Faults   int // faults injected
	Orders   int
}

type Violation struct {
	Check  string        `json:"check"`
	Detail string        `json:"detail"`
	At     time.Duration `json:"at"`
}

func (v Violation) String() string {
	return fmt.Sprintf("%s after %.3fs: %s", v.Check, v.At.Seconds(), v.Detail)
}

// fail records the first violation; the run ends with it.
func (w *simulation) fail(check, format string, args ...any) {
	if w.violation == nil {
		w.violation = &Violation{Check: check, Detail: fmt.Sprintf(format, args...), At: w.now}
		w.trace("VIOLATION", check, 0, 0)
	}
}

// onPanic records a panic from a failed assertion as a violation, and re-raises any other panic.
func (w *simulation) onPanic(r any) {
	if a, ok := r.(*invariant.Error); ok {
		w.fail("assertion", "%s", a.Message)
		return
	}
	panic(r)
}

// event is a function that is scheduled to run at a point in virtual time. Events with the same time run in the order
// in which they were scheduled.
type event struct {
	at time.Duration
	do func()
}

// after schedules a function to run when d of virtual time has passed.
func (w *simulation) after(d time.Duration, do func()) {
	w.serial++
	at := w.now + max(d, 0)
	i := sort.Search(len(w.queue), func(i int) bool { return w.queue[i].at > at })
	w.queue = slices.Insert(w.queue, i, event{at, do})
}

// run executes the scheduled events in order, up to the given time. It stops early at the first violation.
func (w *simulation) run(until time.Duration) {
	for w.violation == nil && len(w.queue) > 0 && w.queue[0].at <= until {
		e := w.queue[0]
		w.queue = w.queue[1:]
		w.now = e.at
		w.counts.Events++
		e.do()
	}
	if w.violation == nil {
		w.now = max(w.now, until)
	}
}

// close ends all suspended coroutines.
func (w *simulation) close() {
	for _, f := range w.coroutines {
		f.kill()
	}
}

// trace records one step of the simulation in the trace and its hash: what happened, to whom, and two numeric details.
func (w *simulation) trace(what, who string, a, b uint64) {
	line := binary.LittleEndian.AppendUint64(make([]byte, 0, 96), uint64(w.now))
	line = append(append(line, what...), who...)
	line = binary.LittleEndian.AppendUint64(line, a)
	w.hash.Write(binary.LittleEndian.AppendUint64(line, b))
	if w.keepTrace {
		w.traceLines = append(w.traceLines, fmt.Sprintf("%10.6f  %-28s %-14s %d %d", w.now.Seconds(), what, who, a, b))
	}
}

// newRandom returns an independent source of randomness for each pair of numbers.
func newRandom(seed, a uint64) *rand.Rand { return rand.New(rand.NewPCG(seed, a)) }

// randomPart returns the random part of a hold's id. It does not change when other steps are removed from the plan.
func randomPart(id holdfast.HoldID) uint64 { return binary.LittleEndian.Uint64(id[6:]) }

// randomFor returns a new random source for a subject, such as one payment, which the argument identifies. The source
// depends only on the plan's seed, the subject, and the number of earlier calls for that subject.
func (w *simulation) randomFor(about uint64) *rand.Rand {
	w.randomUses[about]++
	return newRandom(w.plan.Seed+w.randomUses[about], about)
}

// faultWindow describes a temporary fault by its end time (until) and its severity (size).
type faultWindow struct {
	until time.Duration
	size  int
}

// active reports whether a fault of kind k is in effect now.
func (w *simulation) active(k Kind) bool { return w.now < w.faults[k].until }

// hits decides at random whether a fault of kind k affects a message now. Its size is the probability in percent.
func (w *simulation) hits(k Kind, r *rand.Rand) bool {
	return w.active(k) && r.IntN(100) < w.faults[k].size
}

// networkDelay randomly picks how long a message takes.
func (w *simulation) networkDelay(r *rand.Rand) time.Duration {
	d := 200*time.Microsecond + time.Duration(r.IntN(1800))*time.Microsecond
	if w.active(SlowNetwork) {
		d += time.Duration(r.IntN(w.faults[SlowNetwork].size*1000+1)) * time.Microsecond
	}
	return d
}

const (
	shardID     holdfast.ShardID = 1
	eventID     holdfast.EventID = 1
	accountID                    = "acct_exact"
	clusterName                  = "exact"
	currency                     = holdfast.Currency("eur")
)

var startTime = time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)

func (w *simulation) wall() time.Time { return startTime.Add(w.now) }
