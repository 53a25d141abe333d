package dst

import (
	"container/heap"
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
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
	queue        eventQueue
	serial       uint64
	coroutines   []*coroutine
	activeVisits int // number of buyers that have not finished

	net       network
	shard     *shard
	provider  *paymentProvider
	workers   []*worker
	frontends []*clusterClient
	stats     settlement.Stats
	checker   checker

	randomUses map[uint64]uint64 // number of calls of randomFor, by argument

	hash       uint64 // hash of the trace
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
	at     time.Duration
	serial uint64
	do     func()
}

type eventQueue []event

func (a eventQueue) Len() int { return len(a) }
func (a eventQueue) Less(i, j int) bool {
	return a[i].at < a[j].at || a[i].at == a[j].at && a[i].serial < a[j].serial
}
func (a eventQueue) Swap(i, j int) { a[i], a[j] = a[j], a[i] }
func (a *eventQueue) Push(e any)   { *a = append(*a, e.(event)) }
func (a *eventQueue) Pop() any {
	last := len(*a) - 1
	e := (*a)[last]
	(*a)[last] = event{}
	*a = (*a)[:last]
	return e
}

// after schedules a function to run when d of virtual time has passed.
func (w *simulation) after(d time.Duration, do func()) {
	w.serial++
	heap.Push(&w.queue, event{w.now + max(d, 0), w.serial, do})
}

// run executes the scheduled events in order, up to the given time. It stops early at the first violation.
func (w *simulation) run(until time.Duration) {
	for w.violation == nil && len(w.queue) > 0 && w.queue[0].at <= until {
		e := heap.Pop(&w.queue).(event)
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

// Parameters of the 64-bit FNV-1a hash, which summarises all events of a trace.

const (
	hashBasis = 14695981039346656037
	hashPrime = 1099511628211
)

func (w *simulation) mix(x uint64) {
	for range 8 {
		w.hash = (w.hash ^ x&0xFF) * hashPrime
		x >>= 8
	}
}

func (w *simulation) mixBytes(b []byte) {
	for _, c := range b {
		w.hash = (w.hash ^ uint64(c)) * hashPrime
	}
}

// trace records one step of the simulation in the trace and its hash: what happened, to whom, and two numeric details.
func (w *simulation) trace(what, who string, a, b uint64) {
	w.mix(uint64(w.now))
	for _, s := range [2]string{what, who} {
		for i := range len(s) {
			w.hash = (w.hash ^ uint64(s[i])) * hashPrime
		}
	}
	w.mix(a)
	w.mix(b)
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

// network holds the faults that currently affect messages between clients and members.
type network struct {
	lostAnswers, lostRequests, doubled, slow faultWindow
}

// faultWindow describes a temporary fault by its end time (until) and its severity (size).
type faultWindow struct {
	until time.Duration
	size  int
}

func (v faultWindow) open(now time.Duration) bool { return now < v.until }

// hits decides at random whether the fault affects a message now. size is the probability in percent.
func (v faultWindow) hits(now time.Duration, r *rand.Rand) bool {
	return v.open(now) && r.IntN(100) < v.size
}

// networkDelay randomly picks how long a message takes.
func (w *simulation) networkDelay(r *rand.Rand) time.Duration {
	d := 200*time.Microsecond + time.Duration(r.IntN(1800))*time.Microsecond
	if w.net.slow.open(w.now) {
		d += time.Duration(r.IntN(w.net.slow.size*1000+1)) * time.Microsecond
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

// TraceHash combines the hashes of several traces.
type TraceHash struct{ w simulation }

func NewTraceHash() *TraceHash { return &TraceHash{simulation{hash: hashBasis}} }

func (s *TraceHash) Add(hash uint64) { s.w.mix(hash) }

func (s *TraceHash) String() string { return fmt.Sprintf("%016x", s.w.hash) }
