package dst

import (
	"context"
	"hash/fnv"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// Result is the outcome of one simulation run.
type Result struct {
	Hash      uint64        // hash of the trace
	Duration  time.Duration // length of the run in virtual time
	Counts    Counts
	Violation *Violation // nil if all checks passed
	Trace     []string   // set if Options.Trace is true
}

type Options struct {
	Bug   Bug  // the bug to inject
	Trace bool // whether to fill in Result.Trace
}

// settleTimeout is how long after the last fault all holds and payments must be finished. It allows for the longest
// hold deadline and the longest retry delay.
const settleTimeout = 5 * time.Minute

// Play runs a plan. The same plan always gives the same result.
func Play(p Plan, o Options) Result {
	w := &simulation{plan: p, injected: o.Bug, ctx: context.Background(), hash: fnv.New64a(), keepTrace: o.Trace, checker: newChecker(), randomUses: map[uint64]uint64{}}
	defer w.close()
	w.play()
	return Result{Hash: w.hash.Sum64(), Duration: w.now, Counts: w.counts, Violation: w.violation, Trace: w.traceLines}
}

func (w *simulation) play() {
	defer func() {
		if r := recover(); r != nil {
			w.onPanic(r)
		}
	}()
	w.provider, w.shard = newPaymentProvider(w), newShard(w)
	w.workers = make([]*worker, 2)
	for place := range w.workers {
		w.startWorker(place, 0)
	}
	for _, name := range []string{"front1", "front2"} {
		w.frontends = append(w.frontends, w.newCaller(name, 1<<40+uint64(len(w.frontends))))
	}
	w.shard.elect(0)
	w.open()
	last := w.now
	for i, s := range w.plan.Steps {
		w.after(s.At, func() {
			if s.Kind == Buyer {
				w.startVisit(i+1, s)
			} else {
				w.injectFault(s)
			}
		})
		last = max(last, w.now+s.At+s.For)
	}
	w.run(last)
	for end := last + settleTimeout; w.violation == nil && !w.allSettled(); {
		if w.now > end {
			w.fail(CheckLiveness, "%v after the last fault %d visits are in progress; shard: %+v", settleTimeout, w.activeVisits, w.shard.machine.Stats())
		}
		w.run(w.now + time.Second)
	}
	if w.violation == nil {
		w.checkFinalState()
	}
}

// open creates the event and opens its sale, before the first fault.
func (w *simulation) open() {
	p := w.plan
	ms := func(d time.Duration) uint32 { return uint32(d.Milliseconds()) }
	spec := command.EventSpec{Name: "exact", Currency: currency, Tiers: []command.Tier{{Name: "one", PriceMinor: 5000}},
		Sections: []command.Section{{Name: "row", Rows: []command.Row{{Label: "A", First: 1, Seats: uint16(p.Seats), Tier: holdfast.AnyTier}}},
			{Name: "floor", Capacity: uint32(p.Seats+1) / 2}},
		Rules: command.Rules{HoldTTLMs: ms(p.HoldTTL), PayWindowMs: ms(p.PayWindow), SkipCoolDown: true, ManyOpenHolds: p.ManyHolds,
			SeatsPerBuyer: uint16(p.SeatsPerBuyer)},
		PaymentRules: command.PaymentRules{Mode: holdfast.ModeTest, Account: accountID, FeePerUnitMinor: 150, TaxBps: 1900, TaxIncluded: true, LeastMinor: 50,
			KeepFees: p.KeepFees, PayAgainMs: ms(p.PayAgainWindow), AtOnceMs: ms(p.PayWindow)}}
	done := false
	w.spawn(newRandom(p.Seed, 6), func(f *coroutine) {
		for _, cmd := range []command.Command{&command.PutEvent{Spec: spec}, &command.SetSale{State: holdfast.SaleOpen}} {
			if r, failure := w.frontends[0].submit(f, &request{}, cmd); failure != nil || r.Outcome != holdfast.OK {
				w.fail("setting", "the sale cannot be opened: %v %v", r.Outcome, failure)
			}
		}
		done = true
	})
	for !done && w.violation == nil {
		w.run(w.now + time.Second)
	}
}
