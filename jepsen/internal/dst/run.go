package dst

import (
	"context"
	"hash/fnv"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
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

// settleTimeout is the time that holds and payments get to finish after the last fault. It covers the longest hold
// deadline and the longest retry delay.
const settleTimeout = 5 * time.Minute

// Play simulates a plan: a schedule of buyers and faults. The same plan always gives the same result.
func Play(p Plan, o Options) Result {
	sim := &simulation{plan: p, bug: o.Bug, ctx: context.Background(), hash: fnv.New64a(), keepTrace: o.Trace, checker: newChecker(), randomUses: map[uint64]uint64{}}
	defer sim.close()
	sim.play()
	return Result{Hash: sim.hash.Sum64(), Duration: sim.now, Counts: sim.counts, Violation: sim.violation, Trace: sim.traceLines}
}

func (sim *simulation) play() {
	defer func() {
		if r := recover(); r != nil {
			sim.onPanic(r)
		}
	}()
	sim.provider, sim.shard = newPaymentProvider(sim), newShard(sim)
	sim.workers = make([]*worker, 2)
	for index := range sim.workers {
		sim.startWorker(index, 0)
	}
	for _, name := range []string{"front1", "front2"} {
		sim.frontends = append(sim.frontends, sim.newClusterClient(name, 1<<40+uint64(len(sim.frontends))))
	}
	sim.shard.elect(0)
	sim.openSale()
	last := sim.now
	for i, s := range sim.plan.Steps {
		sim.after(s.At, func() {
			if s.Kind == Buyer {
				sim.startVisit(i+1, s)
			} else {
				sim.injectFault(s)
			}
		})
		last = max(last, sim.now+s.At+s.For)
	}
	sim.run(last)
	for end := last + settleTimeout; sim.violation == nil && !sim.allSettled(); {
		if sim.now > end {
			sim.fail(CheckLiveness, "%v after the last fault %d visits are in progress; shard: %+v", settleTimeout, sim.activeVisits, sim.shard.machine.Stats())
		}
		sim.run(sim.now + time.Second)
	}
	if sim.violation == nil {
		sim.checkFinalState()
	}
}

// openSale creates the event and opens its sale, before the first fault.
func (sim *simulation) openSale() {
	p := sim.plan
	ms := func(d time.Duration) uint32 { return uint32(d.Milliseconds()) }
	spec := command.EventSpec{Name: "exact", Currency: currency, Tiers: []command.Tier{{Name: "one", PriceMinor: 5000}},
		Sections: []command.Section{{Name: "row", Rows: []command.Row{{Label: "A", First: 1, Seats: uint16(p.Seats), Tier: holdfast.AnyTier}}},
			{Name: "floor", Capacity: uint32(p.Seats+1) / 2}},
		Rules: command.Rules{HoldTTLMs: ms(p.HoldTTL), PayWindowMs: ms(p.PayWindow), SkipCoolDown: true, ManyOpenHolds: p.ManyHolds,
			SeatsPerBuyer: uint16(p.SeatsPerBuyer)},
		PaymentRules: command.PaymentRules{Mode: holdfast.ModeTest, Account: accountID, FeePerUnitMinor: 150, TaxBps: 1900, TaxIncluded: true, MinimumTotalMinor: 50,
			KeepFees: p.KeepFees, PayAgainMs: ms(p.PayAgainWindow), AutoCaptureWindowMs: ms(p.PayWindow)}}
	done := false
	sim.spawn(newRandom(p.Seed, 6), func(co *coroutine) {
		for _, cmd := range []command.Command{&command.PutEvent{Spec: spec}, &command.SetSale{State: holdfast.SaleOpen}} {
			if r, failure := sim.frontends[0].submit(co, &request{}, cmd); failure != nil || r.Outcome != holdfast.OK {
				sim.fail("setting", "the sale cannot be opened: %v %v", r.Outcome, failure)
			}
		}
		done = true
	})
	for !done && sim.violation == nil {
		sim.run(sim.now + time.Second)
	}
}
