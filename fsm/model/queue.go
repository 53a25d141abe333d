package model

import (
	"slices"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/draw"
)

// This file implements the waiting room for the reference model. Unlike the machine, the model knows every visitor's
// key, so it looks up the owner of a queue entry instead of verifying a Merkle proof.

type modelQueue struct {
	state                       holdfast.QueueState
	paused, frozen, drawn       bool
	secret                      holdfast.QueueSecret
	openedMs, frozenMs, drawnMs int64
	cohort                      uint32
	round                       *holdfast.BeaconRound
	fallback                    bool
	seed                        [32]byte
	enters                      []modelJoinBatch
	issued                      uint32
	served, tail                holdfast.QueuePosition
	calls                       []modelCall
	credit                      uint64
	creditAt                    holdfast.Clock
	ceiling, rate               uint32
	stopped                     bool
	stoppedAt                   holdfast.Clock
	closedMs                    int64
	deferred, arrivals          uint32
	offers                      uint64
	visitors                    map[holdfast.BuyerID]*modelVisitor
	// Moving averages, scaled by 65,536. show is the fraction of visitors who use their turn, units is the number of
	// seats per sale, and pays is the fraction of holds that end in a sale.
	show, units, pays int64
	sessionMs         int64
	signals           command.AdvanceQueue
	totals            modelTotals
	touched           bool
}

// modelTotals has the fields of fsm.QueueTotals.
type modelTotals struct{ Arrived, ArrivalMs, Held, Units, Sold uint64 }

type modelJoinBatch struct {
	base   uint32
	count  uint32
	root   [32]byte
	listed []holdfast.QueueKey // empty unless the command listed its visitors
}

// listedEntry returns the entry of a visitor whom a JoinBatch has listed.
func (e *modelEvent) listedEntry(key holdfast.QueueKey) (command.JoinedEntry, bool) {
	for _, b := range e.queue.enters {
		if i := slices.Index(b.listed, key); i >= 0 {
			return command.JoinedEntry{Number: holdfast.QueueNumber(b.base + uint32(i)), Index: uint16(i), Path: pathIn(e.id, b.listed, i)}, true
		}
	}
	return command.JoinedEntry{}, false
}

type modelCall struct {
	from, before holdfast.QueuePosition
	at           holdfast.Clock
	came         uint32
	over         bool
}

// modelVisitor is the queue entry of a visitor who has sent at least one command.
type modelVisitor struct {
	number     holdfast.QueueNumber
	state      holdfast.QueueEntryState
	position   holdfast.QueuePosition
	deferrals  int
	ends, idle holdfast.Clock
	waits      *command.JoinWaitlist // the visitor's waitlist request; nil if not on the waitlist
	waitsAt    holdfast.QueuePosition
	arrival    uint32
}

func (e *modelEvent) queueRules() command.QueueRules { return e.queueSpec().WithDefaults() }

// proves reports whether the visitor who got queue number p.Number joined with the key p.Key.
func (m *model) proves(e *modelEvent, p *command.Proof) bool {
	if e.queue == nil {
		return false
	}
	for _, enter := range e.queue.enters {
		if n := uint32(p.Number) - enter.base; uint32(p.Number) >= enter.base && n < enter.count {
			tree := m.trees[enter.root]
			return int(n) < len(tree) && tree[n] == p.Key && slices.Equal(p.Path, pathIn(e.id, tree, int(n)))
		}
	}
	return false
}

func leavesOf(event holdfast.EventID, keys []holdfast.QueueKey) (leaves []draw.Hash) {
	for _, k := range keys {
		leaves = append(leaves, draw.Leaf(event, k))
	}
	return leaves
}

func pathIn(event holdfast.EventID, keys []holdfast.QueueKey, index int) [][32]byte {
	return draw.Path(leavesOf(event, keys), index)
}

func (m *model) executeQueue(e *modelEvent, c command.Command) holdfast.Outcome {
	switch c := c.(type) {
	case *command.OpenQueue:
		return m.openQueue(e, c)
	case *command.JoinBatch:
		return m.joinBatch(e, c)
	case *command.Draw:
		return m.draw(e, c)
	case *command.StartSession:
		return m.startSession(e, c)
	case *command.AdvanceQueue:
		return m.admit(e, c)
	case *command.SetQueue:
		return m.setQueue(e, c)
	case *command.LeaveQueue:
		return m.leaveQueue(e, c)
	case *command.JoinWaitlist:
		return m.joinWaitlist(e, c)
	case *command.LeaveWaitlist:
		if e.queue == nil {
			return holdfast.QueueNotOpen
		}
		m.removeFromWaitlist(e, e.queue.visitors[c.Buyer])
		return holdfast.OK
	}
	panic("the model does not implement this command")
}

func (m *model) openQueue(e *modelEvent, c *command.OpenQueue) holdfast.Outcome {
	switch {
	case e.sale == holdfast.SaleClosed:
		return holdfast.EventClosed
	case !e.queueSpec().Enabled:
		return holdfast.QueueNotOpen
	case e.queue != nil && e.queue.secret == c.Secret:
		return holdfast.OK
	case e.queue != nil:
		return holdfast.QueueConflict
	}
	e.queue = &modelQueue{secret: c.Secret, openedMs: m.wallMs, visitors: map[holdfast.BuyerID]*modelVisitor{}, creditAt: m.clock,
		show: 65536, units: 2 * 65536, pays: 65536 * 7 / 10, touched: true}
	m.updateTurnClock(e)
	m.onTime(e)
	return holdfast.OK
}

// checkQueueOpen returns OK if the event has a queue that is open, or else the reason for a refusal.
func (e *modelEvent) checkQueueOpen() holdfast.Outcome {
	l := e.queue
	switch {
	case e.sale == holdfast.SaleClosed:
		return holdfast.EventClosed
	case l == nil || l.state == holdfast.QueueClosed:
		return holdfast.QueueNotOpen
	case l.state == holdfast.QueueOver:
		return holdfast.QueueEnded
	}
	return holdfast.OK
}

func (m *model) joinBatch(e *modelEvent, c *command.JoinBatch) holdfast.Outcome {
	l := e.queue
	if o := e.checkQueueOpen(); o != holdfast.OK {
		return o
	}
	b := modelJoinBatch{base: l.issued, count: uint32(c.Count), root: c.Root}
	for _, leaf := range c.Leaves {
		if _, joined := e.listedEntry(m.keys[leaf]); !joined && !slices.Contains(b.listed, m.keys[leaf]) {
			b.listed = append(b.listed, m.keys[leaf])
			b.count, b.root = b.count+1, draw.Root(leavesOf(e.id, b.listed))
			m.trees[b.root] = b.listed
		}
	}
	switch {
	case b.count == 0:
		return holdfast.OK
	case len(l.enters) == holdfast.JoinBatchesMax:
		return holdfast.QueueFull
	}
	l.enters = append(l.enters, b)
	l.issued += b.count
	l.tail = max(l.tail, holdfast.QueuePosition(l.issued))
	l.touched = true
	return holdfast.OK
}

// onTime applies the scheduled changes whose wall clock time has come.
func (m *model) onTime(e *modelEvent) {
	m.changePhase(e)
	rules, l := e.queueSpec(), e.queue
	if l != nil && l.state == holdfast.QueueClosed && rules.OpensMs <= m.wallMs {
		l.state, l.touched = holdfast.QueueOpen, true
	}
	if l != nil && l.state == holdfast.QueueOpen && rules.DrawMs > 0 && rules.DrawMs <= m.wallMs {
		m.freeze(e)
	}
	if rules.Enabled && e.sale == holdfast.SaleDraft && rules.SaleMs > 0 && rules.SaleMs <= m.wallMs {
		m.changeSale(e, holdfast.SaleOpen)
	}
}

func (m *model) freeze(e *modelEvent) {
	e.queue.frozen = true
	e.queue.state, e.queue.frozenMs, e.queue.cohort, e.queue.touched = holdfast.QueueFrozen, m.wallMs, e.queue.issued, true
}

func (m *model) changeSale(e *modelEvent, to holdfast.SaleState) {
	e.sale = to
	if e.queue != nil && to == holdfast.SaleClosed {
		e.queue.closedMs = m.wallMs
	}
	m.updateTurnClock(e)
	e.cameFree = true
	e.revision++
}

func (m *model) updateTurnClock(e *modelEvent) {
	l := e.queue
	if l == nil {
		return
	}
	stop := l.paused || e.sale != holdfast.SaleOpen
	if stop && !l.stopped {
		l.stopped, l.stoppedAt = true, m.clock
	}
	if !stop && l.stopped {
		for i := range l.calls {
			l.calls[i].at += m.clock - l.stoppedAt
		}
		l.stopped = false
	}
}

// chain returns the hash over all join batches that take part in the draw.
func (l *modelQueue) chain(event holdfast.EventID) draw.Hash {
	chain := draw.Start(event)
	for _, h := range l.enters {
		if !l.frozen || h.base < l.cohort {
			chain = draw.Extend(chain, &draw.JoinBatch{Base: holdfast.QueueNumber(h.base), Count: h.count, Root: h.root})
		}
	}
	return chain
}

func (m *model) draw(e *modelEvent, c *command.Draw) holdfast.Outcome {
	l := e.queue
	if o := e.checkQueueOpen(); o != holdfast.OK {
		return o
	}
	rules := e.queueRules()
	alone := rules.Beacon.Kind == holdfast.BeaconNone
	if l.state == holdfast.QueueDrawn {
		if l.round == nil && c.Beacon.IsZero() || l.round != nil && *l.round == c.Beacon {
			return holdfast.OK
		}
		return holdfast.QueueConflict
	}
	if l.state == holdfast.QueueOpen && !(alone && rules.DrawMs == 0) {
		return holdfast.QueueConflict
	}
	var round *holdfast.BeaconRound
	fallback := false
	if alone {
		if !c.Beacon.IsZero() {
			return holdfast.BeaconInvalid
		}
	} else {
		want := max(rules.Beacon.Round, rules.Beacon.RoundAfter(l.frozenMs))
		switch {
		case !c.Beacon.IsZero():
			if c.Beacon.Round != want || !draw.ValidRound(&rules.Beacon, &c.Beacon) {
				return holdfast.BeaconInvalid
			}
			round = new(c.Beacon)
		case m.wallMs < rules.Beacon.RoundTimeMs(want)+int64(rules.FallbackMs):
			return holdfast.BeaconPending
		default:
			fallback = true
		}
	}
	if l.state == holdfast.QueueOpen {
		m.freeze(e)
	}
	l.drawn = true
	l.state, l.drawnMs, l.round, l.fallback, l.touched = holdfast.QueueDrawn, m.wallMs, round, fallback, true
	l.seed = draw.Seed(l.secret, l.chain(e.id), l.cohort, round)
	return holdfast.OK
}

func (m *model) setQueue(e *modelEvent, c *command.SetQueue) holdfast.Outcome {
	l := e.queue
	freeze := c.Change == command.QueueFreeze
	switch {
	case l == nil:
		return holdfast.QueueNotOpen
	case l.state == holdfast.QueueOver && c.Change == command.QueueClose:
		return holdfast.OK
	case l.state == holdfast.QueueOver:
		return holdfast.QueueEnded
	case freeze && l.state == holdfast.QueueClosed:
		return holdfast.QueueNotOpen
	case freeze && (e.queueSpec().DrawMs > 0 || l.state == holdfast.QueueDrawn):
		return holdfast.QueueConflict
	}
	l.touched = true
	switch c.Change {
	case command.QueuePause:
		l.paused = true
	case command.QueueResume:
		l.paused = false
	case command.QueueCeiling:
		l.ceiling = c.Value
	case command.QueueRate:
		l.rate = c.Value
	case command.QueueFreeze:
		if l.state == holdfast.QueueOpen {
			m.freeze(e)
		}
	case command.QueueClose:
		l.state = holdfast.QueueOver
	}
	m.updateTurnClock(e)
	return holdfast.OK
}

// drawnQueue returns OK if the event's queue is usable and its draw has taken place. Otherwise it returns the refusal.
func (e *modelEvent) drawnQueue() holdfast.Outcome {
	switch l := e.queue; {
	case e.sale == holdfast.SaleClosed:
		return holdfast.EventClosed
	case l == nil || l.state == holdfast.QueueClosed:
		return holdfast.QueueNotOpen
	case !l.drawn && l.state == holdfast.QueueOver:
		return holdfast.QueueEnded
	case !l.drawn:
		return holdfast.QueueNotDrawn
	}
	return holdfast.OK
}
