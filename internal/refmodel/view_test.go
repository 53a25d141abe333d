package refmodel

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/seating"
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
func (e *modelEvent) counts(of func(u holdfast.SeatIndex) bool) (counts seating.Counts) {
	for u := range holdfast.SeatIndex(len(e.units)) {
		if of(u) {
			counts[e.units[u].state]++
		}
	}
	return counts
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
func (m *model) queueView(e *modelEvent) fsm.QueueView {
	rules, q := e.queueRules(), e.queue
	v := fsm.QueueView{Ceiling: rules.Ceiling, Rate: rules.RatePerSecond,
		Units: e.counts(func(u holdfast.SeatIndex) bool { return e.units[u].allocation == holdfast.Public })}
	if q == nil {
		return v
	}
	v.State, v.Paused, v.OpenedMs, v.FrozenMs, v.DrawnMs = q.state, q.paused, q.openedMs, q.frozenMs, q.drawnMs
	v.Commitment, v.DrawnWithoutBeacon, v.Seed = draw.Commitment(e.id, q.secret), q.drawnWithoutBeacon, q.seed
	if q.frozen {
		v.DrawSize, v.Chain = q.cohortSize, q.chain(e.id)
		if rules.Beacon.Kind != holdfast.BeaconNone {
			v.BeaconRound = max(rules.Beacon.Round, rules.Beacon.RoundAfter(q.frozenMs))
			v.FallbackAtMs = rules.Beacon.RoundTimeMs(v.BeaconRound) + int64(rules.FallbackMs)
		}
	}
	v.Issued, v.JoinBatches, v.CalledUpTo, v.Tail = q.issued, uint32(len(q.joinBatches)), q.calledUpTo, q.tail
	v.Sessions, v.Browsing, v.Called, v.Waitlist = q.count(holdfast.EntryAdmitted), m.browsing(e), m.called(e), uint32(len(q.waitlist()))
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
	v.Totals, v.CalledRecently = fsm.QueueTotals(q.totals), m.recentlyCalled(e)
	v.Target, v.BusyPermille, v.ProviderPerMinute = q.lastAdvance.Target, q.lastAdvance.BusyPermille, q.lastAdvance.ProviderPerMinute
	v.LimitedBy = q.lastAdvance.LimitedBy
	v.ShowUpPermille, v.UnitsPerHoldMilli = uint32(q.showRate*1000/65536), uint32(q.unitsPerOrder*1000/65536)
	v.ConversionPermille, v.SessionMeanMs = uint32(q.payRate*1000/65536), uint32(q.sessionMeanMs)
	return v
}
