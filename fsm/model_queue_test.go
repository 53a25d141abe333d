package fsm_test

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/seating"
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
	totals            fsm.QueueTotals
	touched           bool
}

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

func (m *model) joinBatch(e *modelEvent, c *command.JoinBatch) holdfast.Outcome {
	l := e.queue
	switch {
	case e.sale == holdfast.SaleClosed:
		return holdfast.EventClosed
	case l == nil || l.state == holdfast.QueueClosed:
		return holdfast.QueueNotOpen
	case l.state == holdfast.QueueOver:
		return holdfast.QueueEnded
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
	switch {
	case e.sale == holdfast.SaleClosed:
		return holdfast.EventClosed
	case l == nil || l.state == holdfast.QueueClosed:
		return holdfast.QueueNotOpen
	case l.state == holdfast.QueueOver:
		return holdfast.QueueEnded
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

func (m *model) startSession(e *modelEvent, c *command.StartSession) holdfast.Outcome {
	if o := e.drawnQueue(); o != holdfast.OK {
		return o
	}
	l, buyer, proven := e.queue, c.Key.Buyer(), m.proves(e, &c.Proof)
	v := l.visitors[buyer]
	switch {
	case proven && v != nil && v.state == holdfast.EntryAdmitted:
		return holdfast.OK
	case l.state == holdfast.QueueOver:
		return holdfast.QueueEnded
	case !proven:
		return holdfast.QueueProofInvalid
	case v != nil && (v.state == holdfast.EntryFinished || v.state == holdfast.EntryLeft):
		return holdfast.QueueEntryUsed
	}
	position := draw.Position(l.seed, l.cohort, c.Number, c.Key)
	if v != nil {
		position = v.position
	}
	turn, _ := m.turn(e, position)
	switch {
	case turn == holdfast.EntryWaiting:
		return holdfast.TurnPending
	case turn == holdfast.EntryNoShow && (v == nil || v.state != holdfast.EntryOffered):
		m.deferVisitor(e, m.visitor(e, &c.Proof))
		return holdfast.TurnMissed
	case l.paused:
		return holdfast.QueuePaused
	case l.count(holdfast.EntryAdmitted) >= e.ceiling():
		return holdfast.SessionsFull
	case v == nil && len(e.spec.Phases) > 0 && len(m.liveHolds(e, buyer)) > 0:
		return holdfast.BuyerHasHold
	}
	v = m.visitor(e, &c.Proof)
	for i := range l.calls {
		if call := &l.calls[i]; !call.over && call.from <= position && position < call.before {
			call.came++
			l.totals.ArrivalMs += uint64(call.at.Until(m.clock) / time.Millisecond)
		}
	}
	l.totals.Arrived++
	rules := e.queueRules()
	v.state, l.touched = holdfast.EntryAdmitted, true
	v.ends, v.idle = m.clock.Add(ms(rules.SessionMs)), m.clock.Add(ms(rules.IdleMs))
	return holdfast.OK
}

func (e *modelEvent) ceiling() uint32 { return cmp.Or(e.queue.ceiling, e.queueRules().CeilingMax) }
func (e *modelEvent) rate() uint32    { return cmp.Or(e.queue.rate, e.queueRules().RateMax) }

func (l *modelQueue) count(state holdfast.QueueEntryState) (n uint32) {
	for _, v := range l.visitors {
		if v.state == state {
			n++
		}
	}
	return n
}

// browsing counts the visitors who have a session but no hold.
func (m *model) browsing(e *modelEvent) (n uint32) {
	for buyer, v := range e.queue.visitors {
		if v.state == holdfast.EntryAdmitted && len(m.liveHolds(e, buyer)) == 0 {
			n++
		}
	}
	return n
}

// turn reports whether the visitor at queue position p is still waiting, may enter the shop now, or has missed the
// turn. In the second case, it also returns the deadline for entering.
func (m *model) turn(e *modelEvent, p holdfast.QueuePosition) (holdfast.QueueEntryState, holdfast.Clock) {
	l, now := e.queue, m.clock
	if p >= l.served {
		return holdfast.EntryWaiting, 0
	}
	if l.stopped {
		now = l.stoppedAt
	}
	for _, c := range l.calls {
		if until := c.at.Add(ms(e.queueRules().CallMs)); c.from <= p && p < c.before && !c.over && until > now {
			return holdfast.EntryCalled, until
		}
	}
	return holdfast.EntryNoShow, 0
}

func (m *model) visitor(e *modelEvent, p *command.Proof) *modelVisitor {
	l := e.queue
	v := l.visitors[p.Key.Buyer()]
	if v == nil {
		v = &modelVisitor{number: p.Number}
		if l.drawn {
			v.position = draw.Position(l.seed, l.cohort, p.Number, p.Key)
		}
		l.visitors[p.Key.Buyer()], l.touched = v, true
	}
	return v
}

func (l *modelQueue) moveToBack(v *modelVisitor) {
	v.position = max(l.tail, l.served)
	l.tail = v.position + 1
}

func (m *model) deferVisitor(e *modelEvent, v *modelVisitor) {
	l := e.queue
	at := l.served + 10 + holdfast.QueuePosition(l.deferred%64)
	l.deferred++
	if v.deferrals < 2 && at < l.tail {
		v.position = at
	} else {
		l.moveToBack(v)
	}
	v.deferrals = min(v.deferrals+1, 3)
	v.state, l.touched = holdfast.EntryRequeued, true
}

// expireSession ends a session without a purchase. The visitor goes to the end of the queue.
func (m *model) expireSession(e *modelEvent, v *modelVisitor) {
	m.closeSession(e, v)
	e.queue.moveToBack(v)
	v.state, e.queue.touched = holdfast.EntrySessionExpired, true
}

func (m *model) closeSession(e *modelEvent, v *modelVisitor) {
	l := e.queue
	begun := v.ends - min(v.ends, holdfast.Clock(e.queueRules().SessionMs)*1000)
	took := min(begun.Until(m.clock)/time.Millisecond, command.TimeMsMax)
	if l.sessionMs == 0 {
		l.sessionMs = int64(took)
	} else {
		l.sessionMs += (int64(took) - l.sessionMs) / 16
	}
	v.ends, v.idle = 0, 0
}

func follow(average *int64, of, in int64) { *average += (of*65536/in - *average) / 16 }

// holdEnded updates the queue entry of a buyer whose hold ended.
func (m *model) holdEnded(h *modelHold, endReason holdfast.Outcome) {
	e := h.event
	if e.queue == nil || e.queue.visitors[h.buyer] == nil {
		return
	}
	v := e.queue.visitors[h.buyer]
	follow(&e.queue.pays, 0, 1)
	alone := len(m.liveHolds(e, h.buyer)) == 0
	switch {
	case v.state == holdfast.EntryOffered && h.offer:
		e.queue.moveToBack(v)
		v.state, e.queue.touched = holdfast.EntrySessionExpired, true
	case v.state != holdfast.EntryAdmitted:
	case endReason == holdfast.HoldExpired, alone && v.ends <= m.clock:
		m.expireSession(e, v)
	case alone:
		v.idle = m.clock.Add(ms(e.queueRules().IdleMs))
	}
}

// sessionHolds adds a new hold to the queue's statistics, if its buyer has a session and no other hold.
func (m *model) sessionHolds(h *modelHold) {
	l := h.event.queue
	if l == nil || l.visitors[h.buyer] == nil || l.visitors[h.buyer].state != holdfast.EntryAdmitted || len(m.liveHolds(h.event, h.buyer)) > 0 {
		return
	}
	l.totals.Held++
	l.totals.Units += uint64(len(h.event.tickets(h.units)))
}

func (m *model) bought(h *modelHold) {
	e := h.event
	if e.queue == nil || e.queue.visitors[h.buyer] == nil {
		return
	}
	v := e.queue.visitors[h.buyer]
	e.queue.totals.Sold++
	follow(&e.queue.pays, 1, 1)
	follow(&e.queue.units, int64(len(e.tickets(h.units))), 1)
	if v.state == holdfast.EntryAdmitted {
		m.closeSession(e, v)
	}
	m.removeFromWaitlist(e, v)
	v.state, e.queue.touched = holdfast.EntryFinished, true
}

// expireSessions ends the sessions whose time is over.
func (m *model) expireSessions() {
	type ending struct {
		e     *modelEvent
		buyer holdfast.BuyerID
		at    holdfast.Clock
	}
	var ends []ending
	for _, e := range m.events {
		if e.queue == nil {
			continue
		}
		for buyer, v := range e.queue.visitors {
			if v.state != holdfast.EntryAdmitted || len(m.liveHolds(e, buyer)) > 0 || min(v.ends, v.idle) > m.clock {
				continue
			}
			if e.queue.stopped {
				later := m.clock.Add(max(ms(e.queueRules().IdleMs), time.Microsecond))
				v.ends, v.idle = max(v.ends, later), max(v.idle, later)
				continue
			}
			ends = append(ends, ending{e, buyer, min(v.ends, v.idle)})
		}
	}
	slices.SortFunc(ends, func(a, b ending) int { return cmp.Or(cmp.Compare(a.at, b.at), bytes.Compare(a.buyer[:], b.buyer[:])) })
	for _, x := range ends {
		m.expireSession(x.e, x.e.queue.visitors[x.buyer])
	}
}

func (m *model) admit(e *modelEvent, c *command.AdvanceQueue) holdfast.Outcome {
	l := e.queue
	switch {
	case e.sale != holdfast.SaleOpen:
		return e.saleRefusal()
	case l == nil || l.state == holdfast.QueueClosed:
		return holdfast.QueueNotOpen
	case l.state == holdfast.QueueOver:
		return holdfast.QueueEnded
	case l.state != holdfast.QueueDrawn:
		return holdfast.QueueNotDrawn
	case l.paused:
		return holdfast.QueuePaused
	}
	rules := e.queueRules()
	for i := range l.calls {
		if call := &l.calls[i]; !call.over && call.at.Add(ms(rules.CallMs)) <= m.clock {
			call.over = true
			n := int64(call.before - call.from)
			follow(&l.show, min(int64(call.came), n), n)
		}
	}
	second := uint64(min(l.creditAt.Until(m.clock), time.Second) / time.Microsecond)
	l.credit = min(l.credit+second*uint64(e.rate()), 1_000_000*uint64(max(e.rate(), 1)))
	l.creditAt, l.signals = m.clock, *c
	n := m.admissible(e, c.Count)
	if n == 0 {
		return holdfast.OK
	}
	if e.rate() > 0 {
		l.credit -= uint64(n) * 1_000_000
	}
	slot := holdfast.Clock(rules.CallMs)*1000/128 + 1
	at := (m.clock/slot + 1) * slot
	if last := len(l.calls) - 1; last >= 0 && !l.calls[last].over && l.calls[last].at >= at {
		l.calls[last].before += holdfast.QueuePosition(n)
	} else {
		l.calls = append(l.calls, modelCall{from: l.served, before: l.served + holdfast.QueuePosition(n), at: at})
	}
	l.served += holdfast.QueuePosition(n)
	l.touched = true
	return holdfast.OK
}

// called counts the visitors whose turn has started and not expired, but who have not entered the shop yet.
func (m *model) called(e *modelEvent) (n uint32) {
	for _, c := range e.queue.calls {
		if turn, _ := m.turn(e, c.before-1); turn == holdfast.EntryCalled {
			n += uint32(c.before-c.from) - min(c.came, uint32(c.before-c.from))
		}
	}
	return n
}

// fresh counts the visitors who have just been given their turn and have not entered the shop yet. "Just" means within
// the first eighth of the turn's duration, CallMs.
func (m *model) fresh(e *modelEvent) (n uint32) {
	now := m.clock
	if e.queue.stopped {
		now = e.queue.stoppedAt
	}
	for _, c := range e.queue.calls {
		if !c.over && c.at.Add(ms(e.queueRules().CallMs)/8) > now {
			n += uint32(c.before-c.from) - min(c.came, uint32(c.before-c.from))
		}
	}
	return n
}

func (m *model) admissible(e *modelEvent, asked uint32) uint32 {
	l := e.queue
	var public seating.Counts
	all := int64(0)
	for _, u := range e.units {
		if u.allocation == holdfast.Public {
			public[u.state]++
			all++
		}
	}
	free, sessions := int64(public[holdfast.Free]), int64(l.count(holdfast.EntryAdmitted))
	show, units := max(l.show, 65536/16), max(l.units, 65536)
	expected := int64(m.fresh(e)) * show / 65536
	people := free * 65536 / units
	if free*100 > all {
		people = free * 65536 * 12 / 10 / units
	}
	without := int64(m.browsing(e)) + expected
	headroom := max(min(int64(e.ceiling())-sessions-expected, people-without), 0)
	n := min(int64(asked), headroom*65536/show)
	if n == 0 && free > 0 && without == 0 && sessions < int64(e.ceiling()) {
		n = 1
	}
	if e.rate() > 0 {
		n = min(n, int64(l.credit/1_000_000))
	}
	return uint32(min(n, int64(l.tail-l.served)))
}

func (m *model) leaveQueue(e *modelEvent, c *command.LeaveQueue) holdfast.Outcome {
	l := e.queue
	if l == nil || l.state == holdfast.QueueClosed {
		return holdfast.QueueNotOpen
	}
	if !m.proves(e, &c.Proof) {
		return holdfast.QueueProofInvalid
	}
	v := l.visitors[c.Key.Buyer()]
	switch {
	case v != nil && v.state == holdfast.EntryLeft:
		return holdfast.OK
	case v != nil && v.state == holdfast.EntryFinished:
		return holdfast.QueueEntryUsed
	case len(m.liveHolds(e, c.Key.Buyer())) > 0:
		return holdfast.BuyerHasHold
	}
	v = m.visitor(e, &c.Proof)
	if v.state == holdfast.EntryAdmitted {
		m.closeSession(e, v)
	}
	m.removeFromWaitlist(e, v)
	v.state, l.touched = holdfast.EntryLeft, true
	return holdfast.OK
}

func (m *model) removeFromWaitlist(e *modelEvent, v *modelVisitor) {
	if v != nil && v.waits != nil {
		v.waits, e.queue.touched = nil, true
	}
}

// wantOf returns the seat selection of a waitlist request.
func (e *modelEvent) wantOf(c *command.JoinWaitlist) []command.SeatSelection {
	if int(c.Section) < len(e.spec.Sections) && len(e.spec.Sections[c.Section].Rows) == 0 {
		return []command.SeatSelection{{Kind: command.SelectGeneral, Section: c.Section, Count: c.Count}}
	}
	return []command.SeatSelection{{Kind: command.SelectBest, Section: c.Section, Tier: c.Tier, Count: c.Count, Adjacent: true}}
}

func (m *model) joinWaitlist(e *modelEvent, c *command.JoinWaitlist) holdfast.Outcome {
	if e.sale != holdfast.SaleOpen {
		return e.saleRefusal()
	}
	if o := e.drawnQueue(); o != holdfast.OK {
		return o
	}
	l, buyer, rules := e.queue, c.Key.Buyer(), e.rules()
	v := l.visitors[buyer]
	waiting := 0
	for _, other := range l.visitors {
		if other.waits != nil {
			waiting++
		}
	}
	switch {
	case !m.proves(e, &c.Proof):
		return holdfast.QueueProofInvalid
	case v != nil && (v.state == holdfast.EntryFinished || v.state == holdfast.EntryLeft):
		return holdfast.QueueEntryUsed
	case e.audience() != command.ForEveryone:
		return holdfast.CodeRequired
	case !e.has(holdfast.Public, e.wantOf(c)), int(c.Tier) < len(e.spec.Tiers) && e.spec.Tiers[c.Tier].Extra:
		return holdfast.SelectionInvalid
	case c.Count > rules.SeatsPerHold:
		return holdfast.HoldTooLarge
	case len(m.liveHolds(e, buyer)) > 0 && !rules.ManyOpenHolds:
		return holdfast.BuyerHasHold
	case rules.SeatsPerBuyer > 0 && m.unitsOf(e, buyer)+int(c.Count) > int(rules.SeatsPerBuyer):
		return holdfast.BuyerOverLimit
	case e.pick(e.ask(holdfast.Public, e.wantOf(c), nil)).outcome == holdfast.OK:
		return holdfast.WaitlistNotNeeded
	case (v == nil || v.waits == nil) && waiting >= holdfast.WaitlistMax:
		return holdfast.WaitlistFull
	}
	v = m.visitor(e, &c.Proof)
	if v.waits == nil {
		v.waitsAt, v.arrival, l.touched = v.position, l.arrivals, true
		l.arrivals++
	}
	v.waits = new(*c)
	return holdfast.OK
}

// waiting lists the buyers on the waitlist in the order of their queue positions.
func (l *modelQueue) waiting() (buyers []holdfast.BuyerID) {
	for buyer, v := range l.visitors {
		if v.waits != nil {
			buyers = append(buyers, buyer)
		}
	}
	slices.SortFunc(buyers, func(a, b holdfast.BuyerID) int {
		x, y := l.visitors[a], l.visitors[b]
		return cmp.Or(cmp.Compare(x.waitsAt, y.waitsAt), cmp.Compare(x.arrival, y.arrival))
	})
	return buyers
}

// offerWaitlist offers seats that have become free to buyers on the waitlist, by creating holds for them.
func (m *model) offerWaitlist() {
	for _, id := range m.eventIDs() {
		e := m.events[id]
		free := e.cameFree
		e.cameFree = false
		if !free || e.queue == nil || e.sale != holdfast.SaleOpen || e.audience() != command.ForEveryone {
			continue
		}
		rules := e.rules()
		for _, buyer := range e.queue.waiting() {
			v := e.queue.visitors[buyer]
			count := int(v.waits.Count)
			if len(m.liveHolds(e, buyer)) > 0 && !rules.ManyOpenHolds || rules.SeatsPerBuyer > 0 && m.unitsOf(e, buyer)+count > int(rules.SeatsPerBuyer) {
				continue
			}
			pick := e.pick(e.ask(holdfast.Public, e.wantOf(v.waits), nil))
			if pick.outcome != holdfast.OK {
				continue
			}
			v.waits, e.queue.touched = nil, true
			e.queue.offers++
			hold := holdfast.HoldID{0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF}
			binary.BigEndian.PutUint64(hold[8:], uint64(e.phase)<<40|e.queue.offers)
			binary.BigEndian.PutUint32(hold[6:], uint32(e.id))
			m.makeHold(e, hold, buyer, pick.units, m.clock.Add(ms(e.queueRules().OfferMs))).offer = true
			if v.state != holdfast.EntryAdmitted {
				v.state = holdfast.EntryOffered
			}
		}
	}
}

// requireSession reports whether the queue allows a buyer to hold seats. It also resets the session's idle timeout.
func (m *model) requireSession(e *modelEvent, buyer holdfast.BuyerID) bool {
	if !e.queueSpec().Enabled {
		return true
	}
	if e.queue == nil || e.queue.visitors[buyer] == nil || e.queue.visitors[buyer].state != holdfast.EntryAdmitted {
		return false
	}
	v := e.queue.visitors[buyer]
	v.idle = max(v.idle, m.clock.Add(ms(e.queueRules().IdleMs)))
	return true
}

// finish runs at the end of each log entry. It increments the revision of each event whose queue has changed.
func (m *model) finish() {
	for _, e := range m.events {
		if e.queue != nil && e.queue.touched {
			e.queue.touched = false
			e.revision++
		}
	}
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

// entryView returns the expected view of a queue entry.
func (m *model) entryView(e *modelEvent, p *command.Proof) fsm.QueueEntryView {
	l := e.queue
	out := fsm.QueueEntryView{Number: p.Number, CalledUpTo: l.served, Drawn: l.drawn}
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

// queueView returns the expected view of the queue.
func (m *model) queueView(e *modelEvent) fsm.QueueView {
	rules, l := e.queueRules(), e.queue
	v := fsm.QueueView{Ceiling: rules.CeilingMax, Rate: rules.RateMax,
		Units: e.counts(func(u holdfast.SeatIndex) bool { return e.units[u].allocation == holdfast.Public })}
	if l == nil {
		return v
	}
	v.State, v.Paused, v.OpenedMs, v.FrozenMs, v.DrawnMs = l.state, l.paused, l.openedMs, l.frozenMs, l.drawnMs
	v.Commitment, v.Fallback, v.Seed = draw.Commitment(e.id, l.secret), l.fallback, l.seed
	if l.frozen {
		v.Cohort, v.Chain = l.cohort, l.chain(e.id)
		if rules.Beacon.Kind != holdfast.BeaconNone {
			v.Round = max(rules.Beacon.Round, rules.Beacon.RoundAfter(l.frozenMs))
			v.FallbackAt = rules.Beacon.RoundTimeMs(v.Round) + int64(rules.FallbackMs)
		}
	}
	v.Issued, v.JoinBatches, v.CalledUpTo, v.Tail = l.issued, uint32(len(l.enters)), l.served, l.tail
	v.Sessions, v.Browsing, v.Called, v.Waitlist = l.count(holdfast.EntryAdmitted), m.browsing(e), m.called(e), uint32(len(l.waiting()))
	v.Ceiling, v.Rate = e.ceiling(), e.rate()
	for s := range holdfast.QueueEntryState(holdfast.QueueEntryStates) {
		v.Counts[s] = l.count(s)
	}
	left := l.issued - uint32(len(l.visitors))
	called := min(v.Called, left)
	missed := min(max(int(min(uint32(l.served), l.issued))-len(l.visitors)-int(called), 0), int(left-called))
	v.Counts[holdfast.EntryCalled] += called
	v.Counts[holdfast.EntryNoShow] += uint32(missed)
	v.Counts[holdfast.EntryWaiting] += left - called - uint32(missed)
	v.Totals, v.CalledRecently = l.totals, m.fresh(e)
	v.Target, v.BusyPermille, v.ProviderPerMinute = l.signals.Target, l.signals.BusyPermille, l.signals.ProviderPerMinute
	v.LimitedBy = l.signals.LimitedBy
	v.ShowPermille, v.UnitsPerHoldMilli = uint32(l.show*1000/65536), uint32(l.units*1000/65536)
	v.PayPermille, v.SessionMeanMs = uint32(l.pays*1000/65536), uint32(l.sessionMs)
	return v
}
