package model

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/draw"
)

// This file implements what follows the draw: visitors' turns, their sessions, and the admission of more visitors.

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
	var public [holdfast.SeatStates]uint32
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
