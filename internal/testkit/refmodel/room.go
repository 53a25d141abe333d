package refmodel

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the waiting room that the dates of a show share: see docs/reference/rules.md.

// otherDates returns the show's other dates in memory, by id.
func (e *modelEvent) otherDates() []*modelEvent {
	return slices.SortedFunc(slices.Values(without(e.shard.datesOf(e), e)), func(a, b *modelEvent) int {
		return cmp.Compare(a.id, b.id)
	})
}

func (e *modelEvent) mayUseQueueOf(room *modelEvent) bool {
	own := e.queueSpec()
	shared := room.queueSpec()
	return e.queue == nil && room.queue != nil && e.season == room.season && e.audience() == room.audience() &&
		sameDrawRules(&own, &shared)
}

// room returns the date whose queue is the event's.
func (e *modelEvent) room() *modelEvent { return cmp.Or(first(e.otherDates(), e.mayUseQueueOf), e) }

// roomDates returns a room, and the published dates that use its queue.
func (e *modelEvent) roomDates() []*modelEvent {
	return append([]*modelEvent{e}, filter(e.otherDates(), func(date *modelEvent) bool {
		return date.mayUseQueueOf(e) && date.spec.Status != eventspec.StatusDraft
	})...)
}

// sellingDates returns the dates of a room that are open, or else those that are paused, not yet open, or closed.
func (e *modelEvent) sellingDates() (dates []*modelEvent) {
	for _, sale := range []holdfast.SaleState{holdfast.SaleOpen, holdfast.SalePaused, holdfast.SaleDraft, holdfast.SaleClosed} {
		if len(dates) == 0 {
			dates = filter(e.roomDates(), func(date *modelEvent) bool { return date.sale == sale })
		}
	}
	return dates
}

func (e *modelEvent) roomSale() holdfast.SaleState { return e.sellingDates()[0].sale }

// roomStock counts the seats of sellingDates by state.
func (e *modelEvent) roomStock() (counts [holdfast.SeatStateCount]uint32) {
	for _, date := range e.sellingDates() {
		for _, u := range date.sellable() {
			counts[date.units[u].state]++
		}
	}
	return counts
}

// seasonOf returns the season of a new date: that of the latest date that is not closed, or else a new one.
func seasonOf(e *modelEvent) holdfast.EventID {
	if open := filter(e.otherDates(), func(date *modelEvent) bool { return date.sale != holdfast.SaleClosed }); len(open) > 0 {
		return open[len(open)-1].season
	}
	if e.firstDate == 0 {
		return 0
	}
	return e.id
}

func (m *model) updateTurnClocks(e *modelEvent) {
	for _, date := range m.datesOf(e) {
		m.updateTurnClock(date)
	}
}

// holdsElsewhere returns a buyer's unsold holds on the first other date that has any.
func (m *model) holdsElsewhere(e *modelEvent, buyer holdfast.BuyerID) []*modelHold {
	for _, date := range e.otherDates() {
		if holds := m.unsoldHolds(date, buyer); len(holds) > 0 {
			return holds
		}
	}
	return nil
}

// holdsOnAnotherDate reports whether a visitor's session is in use for another date than the event.
func (m *model) holdsOnAnotherDate(e *modelEvent, buyer holdfast.BuyerID) bool {
	room := e.room()
	if room.queue == nil || room.rules().ManyOpenHolds {
		return false
	}
	return room.queue.visitors[buyer].away || room != e && len(m.unsoldHolds(room, buyer)) > 0
}

// roomsAwayWith returns the other dates in which the hold's buyer has a session that is away.
func (h *modelHold) roomsAwayWith() []*modelEvent {
	return filter(h.event.otherDates(), func(room *modelEvent) bool {
		return room.queue != nil && room.queue.visitors[h.buyer] != nil && room.queue.visitors[h.buyer].away
	})
}
