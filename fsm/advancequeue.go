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

// calledGroupsMax limits the length of admissionState.calls, which records when visitors were called from the queue. The list
// covers one turn, the time that a called visitor has to show up. To keep it short, recordCall rounds times up to 1/128
// of a turn and merges records with the same time. Rounding up ensures that no turn is shortened.
const calledGroupsMax = 130

const (
	averageUnit   = 1 << 16
	averageWeight = 16 // each new sample has a weight of 1/16 in the moving average
)

// add updates the moving average with one sample: the first argument divided by the second.
func (a *movingAverage) add(of, in uint32) {
	next := int64(of) * averageUnit / int64(in)
	*a = movingAverage(int64(*a) + (next-int64(*a))/averageWeight)
}

// scale returns the average times n.
func (a movingAverage) scale(n uint32) uint32 { return uint32(uint64(a) * uint64(n) / averageUnit) }

// newAdmissionState returns an empty history. Its averages start from these guesses: every visitor shows up when their
// turn comes, an order has two tickets, and 70% of buyers pay.
func newAdmissionState(clock holdfast.Clock) admissionState {
	return admissionState{rateCreditAt: clock, showUpRate: averageUnit, ticketsPerOrder: 2 * averageUnit, conversionRate: averageUnit * 7 / 10}
}

// activeLimits returns the maximum number of concurrent sessions, and the maximum number of visitors called per second
// (0 for no limit). Values set by an operator override the event's rules.
func (l *queueRecord) activeLimits(rules *command.QueueRules) (ceiling, rate uint32) {
	return cmp.Or(l.ceilingOverride, rules.Ceiling), cmp.Or(l.rateOverride, rules.RatePerSecond)
}

// turnClock returns the time to use when checking whether a visitor's turn has expired. While the queue or the sale is
// paused, that is the time at which the pause began.
func (l *queueRecord) turnClock(clock holdfast.Clock) holdfast.Clock {
	if l.timersPausedAt != 0 {
		return l.timersPausedAt
	}
	return clock
}

// turnState returns whether the visitor at queue position p is still waiting, may enter now, or has missed their turn.
// It also returns when the turn ends.
func (l *queueRecord) turnState(p holdfast.QueuePosition, clock holdfast.Clock, callMs uint32) (holdfast.QueueEntryState, holdfast.Clock) {
	if p >= l.calledUpTo {
		return holdfast.EntryWaiting, 0
	}
	if at := l.admission.findCalledGroup(p); at >= 0 {
		if until := l.admission.calledGroups[at].calledAt + clockFromMs(callMs); until > l.turnClock(clock) {
			return holdfast.EntryCalled, until
		}
	}
	return holdfast.EntryNoShow, 0
}

// findCalledGroup returns the index of the record in p.calls that says when the visitor at this position was called from the
// queue, or -1 if there is none.
func (p *admissionState) findCalledGroup(position holdfast.QueuePosition) int {
	if position < p.expiredBefore {
		return -1
	}
	return slices.IndexFunc(p.calledGroups, func(c calledGroup) bool { return c.endPosition > position })
}

// recordArrival counts a visitor who showed up after being called from the queue.
func (p *admissionState) recordArrival(position holdfast.QueuePosition, clock holdfast.Clock) {
	p.totals.Arrived++
	if at := p.findCalledGroup(position); at >= 0 {
		p.calledGroups = slices.Clone(p.calledGroups)
		p.calledGroups[at].arrived++
		p.totals.ArrivalMs += uint64(clock-min(p.calledGroups[at].calledAt, clock)) / 1000
	}
}

// recordCall records that the turn has come for all queue positions below the given one. It first drops the records of
// expired turns, which updates the average show-up rate.
func (p *admissionState) recordCall(before holdfast.QueuePosition, clock holdfast.Clock, callMs uint32) {
	p.expireTurns(clock, callMs)
	slot := clockFromMs(callMs)/128 + 1
	at := (clock/slot + 1) * slot
	p.calledGroups = slices.Clone(p.calledGroups)
	if n := len(p.calledGroups); n > 0 && p.calledGroups[n-1].calledAt >= at {
		p.calledGroups[n-1].endPosition = before
		return
	}
	p.calledGroups = append(p.calledGroups, calledGroup{endPosition: before, calledAt: at})
	// The history can overflow only after the turn length was changed. Make room by merging the two oldest records.
	if len(p.calledGroups) > calledGroupsMax {
		p.calledGroups[1].arrived += p.calledGroups[0].arrived
		p.calledGroups = p.calledGroups[1:]
	}
}

// expireTurns drops the records of visitors whose time to show up has run out, and updates the average show-up rate.
func (p *admissionState) expireTurns(clock holdfast.Clock, callMs uint32) {
	over := 0
	for over < len(p.calledGroups) && p.calledGroups[over].calledAt+clockFromMs(callMs) <= clock {
		c := &p.calledGroups[over]
		if n := uint32(c.endPosition - p.expiredBefore); n > 0 {
			p.showUpRate.add(min(c.arrived, n), n)
		}
		p.expiredBefore = c.endPosition
		over++
	}
	p.calledGroups = p.calledGroups[over:]
}

// expectedArrivals counts the visitors who were called from the queue and have not shown up yet, but still have time
// to.
func (l *queueRecord) expectedArrivals(clock holdfast.Clock, callMs uint32) uint32 {
	return l.calledWithin(clock, clockFromMs(callMs))
}

// RecentCallDivisor says for how long a called visitor is still expected: during the first 1/RecentCallDivisor of their
// turn. Pages near the front of the queue poll every few seconds, so most visitors show up soon or not at all.
const RecentCallDivisor = 8

// recentlyCalled counts the visitors who have not shown up yet, but whose turn began so recently that they probably
// will. RecentCallDivisor defines "recently".
func (l *queueRecord) recentlyCalled(clock holdfast.Clock, callMs uint32) uint32 {
	return l.calledWithin(clock, clockFromMs(callMs)/RecentCallDivisor)
}

// calledWithin counts the visitors who were called less than span ago and have not shown up.
func (l *queueRecord) calledWithin(clock, span holdfast.Clock) (n uint32) {
	last := l.admission.expiredBefore
	for i := range l.admission.calledGroups {
		c := &l.admission.calledGroups[i]
		if c.calledAt+span > l.turnClock(clock) {
			n += uint32(c.endPosition-last) - min(c.arrived, uint32(c.endPosition-last))
		}
		last = c.endPosition
	}
	return n
}

func (p *admissionState) recordSession(ms uint32) {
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
	case e.saleState != holdfast.SaleOpen:
		return e.saleRefusal()
	case e.queue == nil || e.queue.state == holdfast.QueueUnopened:
		return holdfast.QueueNotOpen
	case e.queue.state == holdfast.QueueOver:
		return holdfast.QueueEnded
	case e.queue.state != holdfast.QueueDrawn:
		return holdfast.QueueNotDrawn
	case e.queue.paused:
		return holdfast.QueuePaused
	}

	l, rules := e.queue, e.queueRules()
	l.admission.expireTurns(m.state.clock, rules.CallMs)
	m.refillRateCredit(l, &rules)
	l.admission.target, l.admission.busyPermille, l.admission.providerPerMinute = c.Target, c.BusyPermille, c.ProviderPerMinute
	l.admission.limitedBy = c.LimitedBy
	if n := m.countCallable(e, &rules, c.Count); n > 0 {
		if _, rate := l.activeLimits(&rules); rate > 0 {
			l.admission.rateCredit -= uint64(n) * 1_000_000
		}
		l.calledUpTo += holdfast.QueuePosition(n)
		l.admission.recordCall(l.calledUpTo, m.state.clock, rules.CallMs)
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
	passed := min(uint64(m.state.clock-min(l.admission.rateCreditAt, m.state.clock)), 1_000_000)
	l.admission.rateCredit = min(l.admission.rateCredit+passed*uint64(rate), 1_000_000*uint64(max(rate, 1)))
	l.admission.rateCreditAt = m.state.clock
}

// countCallable returns how many visitors may be called from the queue now, at most the number that the leader asked
// for. It assumes that they will show up at the recent average rate.
func (m *Machine) countCallable(e *event, rules *command.QueueRules, asked uint32) uint32 {
	l := e.queue
	ceiling, rate := l.activeLimits(rules)
	public := e.units.ByAllocation()[holdfast.Public]
	free, sessions := public[holdfast.Free], l.entriesByState[holdfast.EntryAdmitted]
	show := max(l.admission.showUpRate, averageUnit/16)
	expected := show.scale(l.recentlyCalled(m.state.clock, rules.CallMs))

	headroom := min(ceiling-min(ceiling, sessions+expected), buyersForFreeSeats(public, l.admission.ticketsPerOrder)-min(buyersForFreeSeats(public, l.admission.ticketsPerOrder), l.idleSessions+expected))
	n := min(asked, uint32(min(uint64(headroom)*averageUnit/uint64(show), 1<<31)))
	if n == 0 && free > 0 && l.idleSessions+expected == 0 && sessions < ceiling {
		n = 1
	}
	if rate > 0 {
		n = min(n, uint32(l.admission.rateCredit/1_000_000))
	}
	return min(n, uint32(l.tail-min(l.tail, l.calledUpTo)))
}

// buyersForFreeSeats estimates how many more buyers the free seats can serve; units is the average number of seats per
// order. It adds 20%, because not all visitors buy. When at most 1% of the seats are free it adds nothing, so that few
// visitors are admitted to a sold-out event.
func buyersForFreeSeats(c seating.Counts, units movingAverage) uint32 {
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
	switch stop := l.paused || e.saleState != holdfast.SaleOpen; {
	case stop && l.timersPausedAt == 0:
		l.timersPausedAt = max(m.state.clock, 1)
	case !stop && l.timersPausedAt != 0:
		calls := slices.Clone(l.admission.calledGroups)
		for i := range calls {
			calls[i].calledAt += m.state.clock - min(l.timersPausedAt, m.state.clock)
		}
		l.admission.calledGroups, l.timersPausedAt = calls, 0
	}
}
