package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/seating"
)

// This file implements AdvanceQueue, which "calls" the next visitors in a waiting room: their turn has come, and each
// may start a shopping session.
//
// The leader proposes how many visitors to call, based on its load and the payment provider's capacity. The state
// machine may call fewer, because of the session limit, the organizer's rate limit, or too few free seats. It calls
// nobody while the queue or the sale is paused. If seats are free and no visitor is active, it calls at least one.

// callsMax limits the length of callHistory.calls, which records when visitors were called from the queue. The list
// covers one turn, the time that a called visitor has to show up. To keep it short, recordCall rounds times up to 1/128
// of a turn and merges records with the same time. Rounding up ensures that no turn is shortened.
const callsMax = 130

const (
	averageUnit   = 1 << 16
	averageWeight = 16 // each new sample has a weight of 1/16 in the moving average
)

// add updates the moving average with one sample: the first argument divided by the second.
func (a *average) add(of, in uint32) {
	next := int64(of) * averageUnit / int64(in)
	*a = average(int64(*a) + (next-int64(*a))/averageWeight)
}

// scale returns the average times n.
func (a average) scale(n uint32) uint32 { return uint32(uint64(a) * uint64(n) / averageUnit) }

// newCallHistory returns an empty history. Its averages start from these guesses: every visitor shows up when their
// turn comes, an order has two tickets, and 70% of buyers pay.
func newCallHistory(clock holdfast.Clock) callHistory {
	return callHistory{rateCreditAt: clock, showRate: averageUnit, unitsPerOrder: 2 * averageUnit, payRate: averageUnit * 7 / 10}
}

// activeLimits returns the maximum number of concurrent sessions, and the maximum number of visitors called per second
// (0 for no limit). Values set by an operator override the event's rules.
func (l *queueRecord) activeLimits(rules *command.QueueRules) (ceiling, rate uint32) {
	return cmp.Or(l.ceiling, rules.CeilingMax), cmp.Or(l.rate, rules.RateMax)
}

// turnClock returns the time to use when checking whether a visitor's turn has expired. While the queue or the sale is
// paused, that is the time at which the pause began.
func (l *queueRecord) turnClock(clock holdfast.Clock) holdfast.Clock {
	if l.stoppedAt != 0 {
		return l.stoppedAt
	}
	return clock
}

// turnState returns whether the visitor at queue position p is still waiting, may enter now, or has missed their turn.
// It also returns when the turn ends.
func (l *queueRecord) turnState(p holdfast.QueuePosition, clock holdfast.Clock, callMs uint32) (holdfast.QueueEntryState, holdfast.Clock) {
	if p >= l.calledUpTo {
		return holdfast.EntryWaiting, 0
	}
	if at := l.history.findCall(p); at >= 0 {
		if until := l.history.calls[at].calledAt + fromMs(callMs); until > l.turnClock(clock) {
			return holdfast.EntryCalled, until
		}
	}
	return holdfast.EntryNoShow, 0
}

// findCall returns the index of the record in p.calls that says when the visitor at this position was called from the
// queue, or -1 if there is none.
func (p *callHistory) findCall(position holdfast.QueuePosition) int {
	if position < p.expiredBefore {
		return -1
	}
	return slices.IndexFunc(p.calls, func(c call) bool { return c.endPosition > position })
}

// recordArrival counts a visitor who showed up after being called from the queue.
func (p *callHistory) recordArrival(position holdfast.QueuePosition, clock holdfast.Clock) {
	p.totals.Arrived++
	if at := p.findCall(position); at >= 0 {
		p.calls = slices.Clone(p.calls)
		p.calls[at].arrived++
		p.totals.ArrivalMs += uint64(clock-min(p.calls[at].calledAt, clock)) / 1000
	}
}

// recordCall records that the turn has come for all queue positions below the given one. It first drops the records of
// expired turns, which updates the average show-up rate.
func (p *callHistory) recordCall(before holdfast.QueuePosition, clock holdfast.Clock, callMs uint32) {
	p.expireCalls(clock, callMs)
	slot := fromMs(callMs)/128 + 1
	at := (clock/slot + 1) * slot
	p.calls = slices.Clone(p.calls)
	if n := len(p.calls); n > 0 && p.calls[n-1].calledAt >= at {
		p.calls[n-1].endPosition = before
		return
	}
	p.calls = append(p.calls, call{endPosition: before, calledAt: at})
	// The history can overflow only after the turn length was changed. Make room by merging the two oldest records.
	if len(p.calls) > callsMax {
		p.calls[1].arrived += p.calls[0].arrived
		p.calls = p.calls[1:]
	}
}

// expireCalls drops the records of visitors whose time to show up has run out, and updates the average show-up rate.
func (p *callHistory) expireCalls(clock holdfast.Clock, callMs uint32) {
	over := 0
	for over < len(p.calls) && p.calls[over].calledAt+fromMs(callMs) <= clock {
		c := &p.calls[over]
		if n := uint32(c.endPosition - p.expiredBefore); n > 0 {
			p.showRate.add(min(c.arrived, n), n)
		}
		p.expiredBefore = c.endPosition
		over++
	}
	p.calls = p.calls[over:]
}

// expectedArrivals counts the visitors who were called from the queue and have not shown up yet, but still have time
// to.
func (l *queueRecord) expectedArrivals(clock holdfast.Clock, callMs uint32) uint32 {
	return l.calledWithin(clock, fromMs(callMs))
}

// RecentCallDivisor says for how long a called visitor is still expected: during the first 1/RecentCallDivisor of their
// turn. Pages near the front of the queue poll every few seconds, so most visitors show up soon or not at all.
const RecentCallDivisor = 8

// recentlyCalled counts the visitors who have not shown up yet, but whose turn began so recently that they probably
// will. RecentCallDivisor defines "recently".
func (l *queueRecord) recentlyCalled(clock holdfast.Clock, callMs uint32) uint32 {
	return l.calledWithin(clock, fromMs(callMs)/RecentCallDivisor)
}

// calledWithin counts the visitors who were called less than span ago and have not shown up.
func (l *queueRecord) calledWithin(clock, span holdfast.Clock) (n uint32) {
	last := l.history.expiredBefore
	for i := range l.history.calls {
		c := &l.history.calls[i]
		if c.calledAt+span > l.turnClock(clock) {
			n += uint32(c.endPosition-last) - min(c.arrived, uint32(c.endPosition-last))
		}
		last = c.endPosition
	}
	return n
}

func (p *callHistory) recordSession(ms uint32) {
	if p.sessionMeanMs == 0 {
		p.sessionMeanMs = ms
		return
	}
	p.sessionMeanMs = uint32(int64(p.sessionMeanMs) + (int64(ms)-int64(p.sessionMeanMs))/averageWeight)
}

// advanceQueue calls the next visitors in the queue, which allows them to start shopping.
func (m *Machine) advanceQueue(c *command.AdvanceQueue) holdfast.Outcome {
	e := m.event(c.Event)
	switch {
	case e == nil:
		return holdfast.EventUnknown
	case e.sale != holdfast.SaleOpen:
		return e.saleRefusal()
	case e.queue == nil || e.queue.state == holdfast.QueueClosed:
		return holdfast.QueueNotOpen
	case e.queue.state == holdfast.QueueOver:
		return holdfast.QueueEnded
	case e.queue.state != holdfast.QueueDrawn:
		return holdfast.QueueNotDrawn
	case e.queue.paused:
		return holdfast.QueuePaused
	}

	l, rules := e.queue, e.queueRules()
	l.history.expireCalls(m.state.clock, rules.CallMs)
	m.refillRateCredit(l, &rules)
	l.history.target, l.history.busyPermille, l.history.providerPerMinute = c.Target, c.BusyPermille, c.ProviderPerMinute
	l.history.limitedBy = c.LimitedBy
	if n := m.countCallable(e, &rules, c.Count); n > 0 {
		if _, rate := l.activeLimits(&rules); rate > 0 {
			l.history.rateCredit -= uint64(n) * 1_000_000
		}
		l.calledUpTo += holdfast.QueuePosition(n)
		l.history.recordCall(l.calledUpTo, m.state.clock, rules.CallMs)
		m.markQueueChanged(e)
	}
	return holdfast.OK
}

func (m *Machine) fillAdvanceQueueResult(c *command.AdvanceQueue, o holdfast.Outcome) {
	if e := m.event(c.Event); e != nil && e.queue != nil && o == holdfast.OK {
		m.output.result.CalledUpTo = e.queue.calledUpTo
	}
}

// refillRateCredit refills the rate limit's token bucket for the time since the last command, capped at one second.
func (m *Machine) refillRateCredit(l *queueRecord, rules *command.QueueRules) {
	_, rate := l.activeLimits(rules)
	passed := min(uint64(m.state.clock-min(l.history.rateCreditAt, m.state.clock)), 1_000_000)
	l.history.rateCredit = min(l.history.rateCredit+passed*uint64(rate), 1_000_000*uint64(max(rate, 1)))
	l.history.rateCreditAt = m.state.clock
}

// countCallable returns how many visitors may be called from the queue now, at most the number that the leader asked
// for. It assumes that they will show up at the recent average rate.
func (m *Machine) countCallable(e *event, rules *command.QueueRules, asked uint32) uint32 {
	l := e.queue
	ceiling, rate := l.activeLimits(rules)
	public := e.units.ByAllocation()[holdfast.Public]
	free, sessions := public[holdfast.Free], l.counts[holdfast.EntryAdmitted]
	show := max(l.history.showRate, averageUnit/16)
	expected := show.scale(l.recentlyCalled(m.state.clock, rules.CallMs))

	headroom := min(ceiling-min(ceiling, sessions+expected), peopleForStock(public, l.history.unitsPerOrder)-min(peopleForStock(public, l.history.unitsPerOrder), l.idleSessions+expected))
	n := min(asked, uint32(min(uint64(headroom)*averageUnit/uint64(show), 1<<31)))
	if n == 0 && free > 0 && l.idleSessions+expected == 0 && sessions < ceiling {
		n = 1
	}
	if rate > 0 {
		n = min(n, uint32(l.history.rateCredit/1_000_000))
	}
	return min(n, uint32(l.tail-min(l.tail, l.calledUpTo)))
}

// peopleForStock estimates how many more buyers the free seats can serve; units is the average number of seats per
// order. It adds 20%, because not all visitors buy. When at most 1% of the seats are free it adds nothing, so that few
// visitors are admitted to a sold-out event.
func peopleForStock(c seating.Counts, units average) uint32 {
	all := uint64(0)
	for _, n := range c {
		all += uint64(n)
	}
	free := uint64(c[holdfast.Free])
	people := free * averageUnit / uint64(max(units, averageUnit))
	if free*100 > all {
		people = free * averageUnit * 12 / 10 / uint64(max(units, averageUnit))
	}
	return uint32(min(people, 1<<31))
}

// updateTurnClock freezes the deadlines of turns and sessions while the queue is paused or the sale is not open. On
// resuming, each continues with the time that it had left.
func (m *Machine) updateTurnClock(e *event) {
	l := e.queue
	if l == nil {
		return
	}
	switch stop := l.paused || e.sale != holdfast.SaleOpen; {
	case stop && l.stoppedAt == 0:
		l.stoppedAt = max(m.state.clock, 1)
	case !stop && l.stoppedAt != 0:
		calls := slices.Clone(l.history.calls)
		for i := range calls {
			calls[i].calledAt += m.state.clock - min(l.stoppedAt, m.state.clock)
		}
		l.history.calls, l.stoppedAt = calls, 0
	}
}
