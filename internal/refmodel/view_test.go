package refmodel

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

// This file uses the reference model to compute what the real state machine's queries must return.

// modelFor returns the model of an empty machine with the given configuration.
func modelFor(cfg fsm.Config) *model {
	return newModel(cfg.Shard, cmp.Or(cfg.OutcomesMax, fsm.OutcomesMaxDefault))
}

// hasTimers reports whether any timer is running on the hold clock, such as the expiry of a hold.
func (m *model) hasTimers() bool {
	for _, h := range m.holds {
		if h.state != holdfast.HoldSold {
			return true
		}
	}
	for _, e := range m.events {
		for _, until := range e.coolDownUntil {
			if until > m.clock {
				return true
			}
		}
		if e.queue == nil {
			continue
		}
		running := func(c modelCall) bool { return !c.expired && c.calledAt.Add(ms(e.queueRules().CallMs)) > m.clock }
		if m.browsing(e) > 0 || !e.queue.turnClockStopped && slices.ContainsFunc(e.queue.calls, running) {
			return true
		}
	}
	return len(m.dedupTable) > 0
}

// orders returns the event's orders, in the order of sale.
func (m *model) orders(e *modelEvent) (orders []*modelHold) {
	for _, h := range m.holds {
		if h.event == e && h.state == holdfast.HoldSold {
			orders = append(orders, h)
		}
	}
	slices.SortFunc(orders, func(a, b *modelHold) int { return cmp.Compare(a.saleNumber, b.saleNumber) })
	return orders
}

// counts returns the number of seats in each state, among the seats that pass the given filter.
func (e *modelEvent) counts(of func(u holdfast.SeatIndex) bool) holdfast.Counts {
	var n [holdfast.SeatStateCount]int
	for u := range holdfast.SeatIndex(len(e.units)) {
		if of(u) {
			n[e.units[u].state]++
		}
	}
	return holdfast.Counts{Free: n[holdfast.Free], Held: n[holdfast.Held], Paying: n[holdfast.Paying],
		Sold: n[holdfast.Sold], Blocked: n[holdfast.Blocked]}
}

func (e *modelEvent) ref() holdfast.EventRef { return holdfast.EventRef{Name: e.spec.Name, ID: e.id} }

// queueEntryView returns what the real state machine should report about a queue entry.
func (m *model) queueEntryView(e *modelEvent, p *command.Proof) holdfast.QueueEntry {
	v := m.entryView(e, p)
	return holdfast.QueueEntry{Event: e.ref(), Number: v.Number, State: v.State, Drawn: v.Drawn, Position: v.Position,
		CalledUpTo: v.CalledUpTo, Ahead: v.Ahead, Until: v.Until, Remaining: m.clock.Until(v.Until),
		Requeues: int(v.MissedTurns), Waitlisted: v.Waitlist, WaitlistRank: v.Rank}
}

func (h *modelHold) seatPrices() (all []holdfast.SeatPrice) {
	for _, u := range h.units {
		all = append(all, holdfast.SeatPrice{Type: h.priceTypes[u], AmountMinor: h.priceOf(u)})
	}
	return all
}

// The called method counts the visitors whose turn has started and not expired, and who have not entered the shop yet.
func (m *model) called(e *modelEvent) (n uint32) {
	for _, c := range e.queue.calls {
		if turn, _ := m.turnState(e, c.end-1); turn == holdfast.EntryCalled {
			n += uint32(c.end-c.from) - min(c.arrived, uint32(c.end-c.from))
		}
	}
	return n
}

// queueView returns what the real state machine should report about the event's queue.
func (m *model) queueView(e *modelEvent) holdfast.Queue {
	rules, q := e.queueRules(), e.queue
	v := holdfast.Queue{Event: e.ref(), Rate: rules.RatePerSecond}
	v.Ceiling = rules.Ceiling
	v.Units = e.counts(func(u holdfast.SeatIndex) bool { return e.units[u].allocation == holdfast.Public })
	if q == nil {
		return v
	}
	v.State, v.Paused, v.OpenedAt = q.state, q.paused, holdfast.WallTime(q.openedMs)
	v.FrozenAt, v.DrawnAt = holdfast.WallTime(q.frozenMs), holdfast.WallTime(q.drawnMs)
	v.Commitment, v.DrawnWithoutBeacon, v.Seed = draw.Commitment(e.id, q.secret), q.drawnWithoutBeacon, q.seed
	if q.frozen {
		v.DrawnEntries, v.Chain = q.cohortSize, q.chain(e.id)
		if rules.Beacon.Kind != holdfast.BeaconNone {
			v.BeaconRound = max(rules.Beacon.Round, rules.Beacon.RoundAfter(q.frozenMs))
			v.FallbackAt = holdfast.WallTime(rules.Beacon.RoundTimeMs(v.BeaconRound) + int64(rules.FallbackMs))
		}
	}
	v.Joined, v.JoinBatches, v.CalledUpTo, v.Tail = q.issued, uint32(len(q.joinBatches)), q.calledUpTo, q.tail
	v.Sessions, v.Browsing, v.Called, v.Waitlisted = q.count(holdfast.EntryAdmitted), m.browsing(e), m.called(e), uint32(len(q.waitlist()))
	v.Ceiling, v.Rate = e.ceiling(), e.rate()
	for s := range holdfast.QueueEntryState(holdfast.QueueEntryStateCount) {
		v.Counts[s] = q.count(s)
	}
	left := q.issued - uint32(len(q.visitors))
	called := min(v.Called, left)
	missed := min(max(int(min(uint32(q.calledUpTo), q.issued))-len(q.visitors)-int(called), 0), int(left-called))
	v.Counts[holdfast.EntryCalled] += called
	v.Counts[holdfast.EntryNoShow] += uint32(missed)
	v.Counts[holdfast.EntryWaiting] += left - called - uint32(missed)
	v.Admitted = q.totals.Arrived
	v.Target, v.BusyPermille, v.ProviderPerMinute = q.lastAdvance.Target, q.lastAdvance.BusyPermille, q.lastAdvance.ProviderPerMinute
	v.LimitedBy = q.lastAdvance.LimitedBy
	v.ShowUpPermille, v.UnitsPerHoldMilli = uint32(q.showRate*1000/65536), uint32(q.unitsPerOrder*1000/65536)
	v.ConversionPermille, v.SessionMean = uint32(q.payRate*1000/65536), ms(uint32(q.sessionMeanMs))
	return v
}
