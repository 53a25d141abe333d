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

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend/settlement"
	"github.com/holdfast-db/holdfast/internal/invariant"
)

// A simulation is the state of one simulated test run.
type simulation struct {
	plan Plan
	bug  Bug
	ctx  context.Context

	now          time.Duration // true time since the start; members' clocks can differ from it
	queue        []event       // earliest first
	lastID       uint64        // a counter that is used for unique ids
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

// Counts are the statistics of one run.
type Counts struct {
	Events        int // simulation events executed
	Entries       int
	Commands      int
	ProviderCalls int
	Faults        int // faults injected
	Orders        int
}

// Violation is a failed check, with the virtual time at which it failed.
type Violation struct {
	Check  string        `json:"check"`
	Detail string        `json:"detail"`
	At     time.Duration `json:"at"`
}

func (v Violation) String() string {
	return fmt.Sprintf("%s after %.3fs: %s", v.Check, v.At.Seconds(), v.Detail)
}

// fail records a failed check, which ends the run. Only the first failure is kept.
func (sim *simulation) fail(check, format string, args ...any) {
	if sim.violation == nil {
		sim.violation = &Violation{Check: check, Detail: fmt.Sprintf(format, args...), At: sim.now}
		sim.trace("VIOLATION", check, 0, 0)
	}
}

// onPanic records a panic from a failed assertion as a violation, and re-raises any other panic.
func (sim *simulation) onPanic(r any) {
	if a, ok := r.(*invariant.Error); ok {
		sim.fail("assertion", "%s", a.Message)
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
func (sim *simulation) after(d time.Duration, do func()) {
	sim.lastID++
	at := sim.now + max(d, 0)
	i := sort.Search(len(sim.queue), func(i int) bool { return sim.queue[i].at > at })
	sim.queue = slices.Insert(sim.queue, i, event{at, do})
}

// run executes the scheduled events in order, up to the given time. It stops early at the first violation.
func (sim *simulation) run(until time.Duration) {
	for sim.violation == nil && len(sim.queue) > 0 && sim.queue[0].at <= until {
		e := sim.queue[0]
		sim.queue = sim.queue[1:]
		sim.now = e.at
		sim.counts.Events++
		e.do()
	}
	if sim.violation == nil {
		sim.now = max(sim.now, until)
	}
}

// close ends all suspended coroutines.
func (sim *simulation) close() {
	for _, co := range sim.coroutines {
		co.kill()
	}
}

// trace records one step of the simulation in the trace and its hash: what happened, to whom, and two numeric details.
func (sim *simulation) trace(what, who string, a, b uint64) {
	line := binary.LittleEndian.AppendUint64(make([]byte, 0, 96), uint64(sim.now))
	line = append(append(line, what...), who...)
	line = binary.LittleEndian.AppendUint64(line, a)
	sim.hash.Write(binary.LittleEndian.AppendUint64(line, b))
	if sim.keepTrace {
		sim.traceLines = append(sim.traceLines, fmt.Sprintf("%10.6f  %-28s %-14s %d %d", sim.now.Seconds(), what, who, a, b))
	}
}

// newRandom returns a source of randomness. Each part of the simulation passes its own stream number, so that the parts
// get independent random numbers from the same seed.
func newRandom(seed, stream uint64) *rand.Rand { return rand.New(rand.NewPCG(seed, stream)) }

// randomPart returns the random bytes of a hold's id. They stay the same when a failing test is minimized by removing
// other steps.
func randomPart(id holdfast.HoldID) uint64 { return binary.LittleEndian.Uint64(id[6:]) }

// randomFor returns a new random source for a subject, such as one payment. The source depends only on the plan's seed,
// the subject, and the number of earlier calls for that subject.
func (sim *simulation) randomFor(subject uint64) *rand.Rand {
	sim.randomUses[subject]++
	return newRandom(sim.plan.Seed+sim.randomUses[subject], subject)
}

// A faultWindow holds the end time and the severity of a temporary fault.
type faultWindow struct {
	until time.Duration
	size  int
}

// faultActive reports whether a fault of kind k is in effect now.
func (sim *simulation) faultActive(k Kind) bool { return sim.now < sim.faults[k].until }

// faultHits decides at random whether a fault of kind k affects a message now. The fault's size is the probability in
// percent.
func (sim *simulation) faultHits(k Kind, r *rand.Rand) bool {
	return sim.faultActive(k) && r.IntN(100) < sim.faults[k].size
}

// networkDelay randomly picks how long a message takes.
func (sim *simulation) networkDelay(r *rand.Rand) time.Duration {
	d := 200*time.Microsecond + time.Duration(r.IntN(1800))*time.Microsecond
	if sim.faultActive(SlowNetwork) {
		d += time.Duration(r.IntN(sim.faults[SlowNetwork].size*1000+1)) * time.Microsecond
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

func (sim *simulation) wallClock() time.Time { return startTime.Add(sim.now) }
