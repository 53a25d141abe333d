package node

import (
	"sync"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// Injected faults that need more than one line. Only a build with the tag faultinject calls these functions: see package
// fsm/faultinject.

// wallClock is an injected fault that makes the hold clock follow the wall clock, which can jump.
type wallClock struct{ Clock }

func (c wallClock) Monotonic() time.Duration { return time.Duration(c.Now().UnixNano()) }

// answerEarly reports success for commands that are hardly ever refused, before they are committed. The log position is
// a guess, so it does nothing while another entry is in flight.
func answerEarly(p *proposer, e *entry) {
	p.mu.Lock()
	alone := len(p.inFlight) == 1
	p.mu.Unlock()
	if !alone {
		return
	}
	index, slot, clock := p.raft.LastIndex()+1, uint32(0), holdfast.Clock(e.clockDelta)
	if before, ok := lastAnswerClocks.Load(p); ok {
		clock += before.(holdfast.Clock)
	}
	for i := range e.batches {
		b := &e.batches[i]
		at := holdfast.LogPosition{Shard: p.shard, Term: e.term, Index: index, Slot: slot, Clock: clock}
		if slot += uint32(b.Count); !b.Priority {
			continue
		}
		var results []byte
		for range b.Count {
			results = (&command.Result{Outcome: holdfast.OK}).Append(results)
		}
		b.Done(Reply{LogPosition: at, Results: results})
		b.Done = func(Reply) {}
	}
}

// lastAnswerClocks contains, for each proposer, the hold clock at its last answer.
var lastAnswerClocks sync.Map

// previousViews contains, for each applier, the state view from before the last entry. early and answered are not
// fields, because production builds do not need them.
var previousViews sync.Map

// savePreviousView creates a view before an entry is applied. The caller holds the lock.
func savePreviousView(r *applier) {
	if old, ok := previousViews.Swap(r, r.machine.stateView()); ok {
		old.(stateView).Release()
	}
}

// previousView returns the view from before the last entry instead of the view after it.
func previousView(r *applier, after stateView) stateView {
	before, ok := previousViews.LoadAndDelete(r)
	if !ok {
		return after
	}
	after.Release()
	return before.(stateView)
}
