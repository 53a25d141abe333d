package model

import (
	"slices"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/draw"
)

// This file fills in the results of queue commands.

// modelEntry is the state of a queue entry. It has the fields of fsm.QueueEntryView.
type modelEntry struct {
	Number      holdfast.QueueNumber
	State       holdfast.QueueEntryState
	Drawn       bool
	Position    holdfast.QueuePosition
	CalledUpTo  holdfast.QueuePosition
	Ahead       uint32
	Until       holdfast.Clock
	MissedTurns uint8
	Waitlist    bool
	Rank        uint32
}

// fillQueue fills in the result of a queue command. Which fields are set depends on the command and its outcome.
func (m *model) fillQueue(e *modelEvent, c command.Command, r *command.Result) {
	tellEvent := func() {
		if e != nil {
			r.Event, r.Shard, r.Version = e.id, m.shard, e.version
		}
	}
	tellPlace := func(p *command.Proof) {
		if e != nil && m.proves(e, p) {
			v := m.entryView(e, p)
			r.QueueNumber, r.Position, r.CalledUpTo, r.Session = v.Number, v.Position, v.CalledUpTo, v.Until
		}
	}
	silent := r.Outcome == holdfast.EventUnknown || r.Outcome == holdfast.QueueNotOpen || r.Outcome == holdfast.QueueProofInvalid
	switch c := c.(type) {
	case *command.OpenQueue, *command.SetQueue:
		tellEvent()
	case *command.Draw:
		tellEvent()
		if r.Outcome == holdfast.BeaconPending && e.queue.state == holdfast.QueueFrozen {
			rules := e.queueRules()
			at := rules.Beacon.RoundTimeMs(max(rules.Beacon.Round, rules.Beacon.RoundAfter(e.queue.frozenMs))) + int64(rules.FallbackMs)
			r.RetryAfterMs = uint32(min(max(at-m.wallMs, 0), command.TimeMsMax))
		}
	case *command.JoinBatch:
		if e != nil && r.Outcome == holdfast.QueueNotOpen && e.queueSpec().OpensMs > m.wallMs {
			r.RetryAfterMs = uint32(min(e.queueSpec().OpensMs-m.wallMs, command.TimeMsMax))
		}
		if e != nil && r.Outcome == holdfast.OK && e.queue != nil {
			m.fillJoined(e, c, r)
		}
	case *command.AdvanceQueue:
		if e != nil && e.queue != nil && r.Outcome == holdfast.OK {
			r.CalledUpTo = e.queue.served
		}
	case *command.StartSession:
		if !silent {
			tellPlace(&c.Proof)
		}
	case *command.LeaveQueue:
		if !silent {
			if r.Outcome == holdfast.BuyerHasHold {
				m.addBuyerToResult(e, c.Key.Buyer(), r)
			}
			tellPlace(&c.Proof)
		}
	case *command.JoinWaitlist:
		if !silent && m.proves(e, &c.Proof) {
			m.addBuyerToResult(e, c.Key.Buyer(), r)
			tellPlace(&c.Proof)
		}
	}
}

// fillJoined adds the entries of a JoinBatch that succeeded to its result.
func (m *model) fillJoined(e *modelEvent, c *command.JoinBatch, r *command.Result) {
	r.CalledUpTo = e.queue.served
	for _, h := range e.queue.enters {
		if h.root == c.Root && h.count == uint32(c.Count) {
			r.QueueNumber = holdfast.QueueNumber(h.base)
		}
	}
	for _, leaf := range c.Leaves {
		entry, joined := e.listedEntry(m.keys[leaf])
		if r.Entries = append(r.Entries, entry); !joined { // the command was repeated after a new queue had opened
			r.Entries = nil
			return
		}
	}
}

// entryView returns the expected view of a queue entry.
func (m *model) entryView(e *modelEvent, p *command.Proof) modelEntry {
	l := e.queue
	out := modelEntry{Number: p.Number, CalledUpTo: l.served, Drawn: l.drawn}
	v := l.visitors[p.Key.Buyer()]
	switch {
	case v != nil:
		out.Number, out.State, out.Position, out.MissedTurns, out.Waitlist = v.number, v.state, v.position, uint8(v.deferrals), v.waits != nil
		live := m.liveHolds(e, p.Key.Buyer())
		if v.waits != nil {
			out.Rank = uint32(slices.Index(l.waiting(), p.Key.Buyer()))
		}
		switch {
		case (v.state == holdfast.EntryAdmitted || v.state == holdfast.EntryOffered) && len(live) > 0:
			out.Until = live[len(live)-1].deadline
		case v.state == holdfast.EntryAdmitted:
			out.Until = min(v.ends, v.idle)
		case !l.drawn:
		case v.state == holdfast.EntryWaiting, v.state == holdfast.EntryRequeued, v.state == holdfast.EntrySessionExpired:
			if turn, until := m.turn(e, v.position); turn != holdfast.EntryWaiting {
				out.State, out.Until = turn, until
			}
		}
	case out.Drawn:
		out.Position = draw.Position(l.seed, l.cohort, p.Number, p.Key)
		out.State, out.Until = m.turn(e, out.Position)
	}
	if out.Drawn && out.Position > out.CalledUpTo {
		out.Ahead = uint32(out.Position - out.CalledUpTo)
	}
	return out
}
