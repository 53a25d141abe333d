package fsm

// This file joins the dates of a show. Each date is an event of its own, and the directory puts them all on one shard.
// They count a buyer's tickets and the uses of codes together. movetickets.go moves tickets between them. See
// docs/decisions/0076-dates-of-a-show.md.

import (
	"cmp"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/accesscode"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// showTable has the ids of the dates of each show that has several, in rising order. It includes offloaded dates, and
// no deleted ones. It is replaced, never changed, so views can share it.
type showTable map[eventspec.ShowKey][]holdfast.EventID

// linkDates recomputes state.shows and each event's otherDates.
func (m *Machine) linkDates() {
	shows := showTable{}
	for _, e := range m.state.events {
		key := e.spec.ShowKey()
		if e.spec.Status != eventspec.StatusDeleted {
			shows[key] = append(shows[key], e.id)
		}
	}
	for _, cold := range m.state.cold {
		shows[cold.show] = append(shows[cold.show], cold.Event)
	}
	maps.DeleteFunc(shows, func(_ eventspec.ShowKey, dates []holdfast.EventID) bool {
		slices.Sort(dates)
		return len(dates) == 1
	})
	m.state.shows = shows
	for _, e := range m.state.events {
		e.otherDates = nil
		e.hasColdDates = false
		for _, id := range m.state.datesOf(e) {
			if index, inMemory := m.eventIndex[id]; !inMemory {
				e.hasColdDates = true
			} else if id != e.id {
				e.otherDates = append(e.otherDates, index)
			}
		}
	}
}

// datesOf returns the ids of all dates of the event's show, or nil if the event is the only one.
func (s *state) datesOf(e *event) []holdfast.EventID {
	if e.spec.Status == eventspec.StatusDeleted {
		return nil
	}
	return s.shows[e.spec.ShowKey()]
}

// firstDateOf returns the event with which a show began, or 0 if the shard has no date of it.
func (m *Machine) firstDateOf(key eventspec.ShowKey) holdfast.EventID {
	for _, e := range m.state.events {
		if e.spec.Status != eventspec.StatusDeleted && e.spec.ShowKey() == key {
			return cmp.Or(e.life.FirstDate, e.id)
		}
	}
	for _, cold := range m.state.cold {
		if cold.show == key {
			return cmp.Or(cold.firstDate, cold.Event)
		}
	}
	return 0
}

// ticketsOnOtherDates returns how many tickets a buyer holds, is paying for or has bought for the show's other dates.
func (m *Machine) ticketsOnOtherDates(e *event, buyer holdfast.BuyerID) (tickets uint32) {
	for _, index := range e.otherDates {
		if slot := m.findBuyer(m.state.events[index], buyer); slot != 0 {
			tickets += m.state.buyers.At(slot).Tickets
		}
	}
	return tickets
}

// codeOfShow returns one of the event's access codes, with its uses on all dates.
func (m *Machine) codeOfShow(e *event, slot uint32) accesscode.Code {
	code := m.state.accessCodes.At(slot)
	for _, index := range e.otherDates {
		if other := m.state.accessCodes.Find(index, code.Hash); other != 0 {
			code.Uses += m.state.accessCodes.At(other).Uses
		}
	}
	return code
}

// coldDatesFor returns the offloaded dates that must return to memory before a command of this kind can run for the
// event. A date that may still sell needs their counts, and moved tickets need the orders that paid for them.
func (m *Machine) coldDatesFor(e *event, kind command.Kind) []holdfast.EventID {
	if e == nil || !e.hasColdDates ||
		e.saleState == holdfast.SaleClosed && (kind.IsShopping() || len(e.life.Moves) == 0) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(m.state.datesOf(e)), func(id holdfast.EventID) bool {
		return m.Cold(id) == nil
	})
}

// showIsFinished reports whether every date of the event's show is finished, and has no pending work. pending comes from
// eventsWithPendingWork.
func (m *Machine) showIsFinished(e *event, pending []bool) bool {
	goesOn := func(index uint16) bool { return !m.state.events[index].isFinished() || pending[index] }
	return !goesOn(e.index) && !slices.ContainsFunc(e.otherDates, goesOn)
}
