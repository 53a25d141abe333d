package fsm

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/accesscode"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file joins the dates of a show. Each date is an event of its own, and the directory puts them all on one shard.
// They count a buyer's tickets and the uses of codes together. order_exchange.go exchanges tickets between them. See
// docs/decisions/0076-dates-of-a-show.md.

// showMembership relates an event to the other dates of its show.
type showMembership struct {
	// FirstDate is the event with which the show began; 0 if that is this one.
	FirstDate holdfast.EventID `cbor:"1,keyasint,omitzero"`
	// Season is the first of the dates that were on sale together with this one; 0 if that is the show's first. Only they
	// can share a waiting room, so that a revival gets a new draw.
	Season holdfast.EventID `cbor:"2,keyasint,omitzero"`
	// LinksToOtherDates is true once one of its orders has a link to an order of another date: see order_links.go.
	LinksToOtherDates bool `cbor:"3,keyasint,omitzero"`
}

// showTable has the ids of the dates of each show that has several, in rising order. It includes offloaded dates, and
// no deleted ones. It is replaced, never changed, so views can share it.
type showTable map[eventspec.ShowKey][]holdfast.EventID

// indexShows computes Machine.datesByShow and state.shows from the events. Call linkDates afterwards.
func (m *Machine) indexShows() {
	m.datesByShow = m.state.datesByShow()
	m.state.showsDerived = showsDerived{shows: showTable{}}
	for key, dates := range m.datesByShow {
		if len(dates) > 1 {
			m.state.shows[key] = dates
		}
	}
}

// datesByShow looks at every event of the shard, offloaded ones too.
func (s *state) datesByShow() map[eventspec.ShowKey][]holdfast.EventID {
	shows := make(map[eventspec.ShowKey][]holdfast.EventID, len(s.events)+len(s.cold))
	for _, cold := range s.cold {
		if cold.show.Name != "" {
			shows[cold.show] = append(shows[cold.show], cold.Event)
		}
	}
	for _, e := range s.events {
		if e.spec.Status != eventspec.StatusDeleted {
			key := e.spec.ShowKey()
			shows[key] = append(shows[key], e.id)
		}
	}
	for _, dates := range shows {
		slices.Sort(dates)
	}
	return shows
}

// addDate adds an event that is new to the shard to its show.
func (m *Machine) addDate(e *event) {
	key := e.spec.ShowKey()
	at, found := slices.BinarySearch(m.datesByShow[key], e.id)
	if !found && e.spec.Status != eventspec.StatusDeleted {
		m.setDates(key, slices.Insert(slices.Clone(m.datesByShow[key]), at, e.id))
	}
}

// removeDate removes an event that is deleted, or leaves for another shard, from its show.
func (m *Machine) removeDate(key eventspec.ShowKey, id holdfast.EventID) {
	isDate := func(date holdfast.EventID) bool { return date == id }
	m.setDates(key, slices.DeleteFunc(slices.Clone(m.datesByShow[key]), isDate))
}

func (m *Machine) setDates(key eventspec.ShowKey, dates []holdfast.EventID) {
	m.datesByShow[key] = dates
	if len(dates) == 0 {
		delete(m.datesByShow, key)
	}
	if len(dates) <= 1 && m.state.shows[key] == nil {
		return
	}
	shows := make(showTable, len(m.state.shows)+1)
	maps.Copy(shows, m.state.shows)
	shows[key] = dates
	if len(dates) <= 1 {
		delete(shows, key)
	}
	m.state.shows = shows
	for _, id := range dates {
		if e := m.event(id); e != nil {
			m.linkDates(e)
		}
	}
}

// linkDates recomputes an event's otherDates and hasColdDates.
func (m *Machine) linkDates(e *event) {
	e.otherDates = nil
	e.hasColdDates = false
	for _, id := range m.state.datesOf(e) {
		if index, inMemory := m.eventByID[id]; !inMemory {
			e.hasColdDates = true
		} else if id != e.id {
			e.otherDates = append(e.otherDates, index)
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

// showOf returns the event, and the other dates of its show that are in memory.
func (s *state) showOf(e *event) []*event {
	dates := []*event{e}
	for _, index := range e.otherDates {
		dates = append(dates, s.events[index])
	}
	return dates
}

// storedInShow returns what a description gets its ids from: the one that it replaces, which may be nil, and the show's
// dates that are in memory.
func (m *Machine) storedInShow(key eventspec.ShowKey, current *eventspec.Spec) eventspec.Stored {
	stored := eventspec.Stored{Current: current}
	for _, id := range m.datesByShow[key] {
		if date := m.event(id); date != nil {
			stored.AddDate(date.spec, date.Life.Over || date.spec.Status == eventspec.StatusCancelled)
		}
	}
	return stored
}

// firstDateOf returns the event with which a show began, or 0 if the shard has no date of it.
func (m *Machine) firstDateOf(key eventspec.ShowKey) holdfast.EventID {
	dates := m.datesByShow[key]
	if len(dates) == 0 {
		return 0
	}
	if e := m.event(dates[0]); e != nil {
		return cmp.Or(e.InShow.FirstDate, e.id)
	}
	return cmp.Or(m.Cold(dates[0]).firstDate, dates[0])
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
func (m *Machine) codeOfShow(e *event, slot accesscode.Slot) accesscode.Code {
	code := m.state.accessCodes.At(slot)
	for _, index := range e.otherDates {
		if other := m.state.accessCodes.Find(index, code.Hash); other != 0 {
			code.Uses += m.state.accessCodes.At(other).Uses
		}
	}
	return code
}

// coldDatesFor returns the offloaded dates that must return to memory before a command of this kind can run for the
// event. A date that may still sell needs their counts, linked orders need each other, and some commands are for all dates.
func (m *Machine) coldDatesFor(e *event, kind command.Kind) []holdfast.EventID {
	if e == nil || !e.hasColdDates {
		return nil
	}
	isForShow := kind == command.KindFor[command.PutShow]() || kind == command.KindFor[command.MigrateEvent]()
	if !isForShow && e.saleState == holdfast.SaleClosed && (kind.IsShopping() || !e.InShow.LinksToOtherDates) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(m.state.datesOf(e)), func(id holdfast.EventID) bool {
		return m.Cold(id) == nil
	})
}

// showIsFinished reports whether every date of the event's show is finished.
func (s *state) showIsFinished(e *event) bool {
	goesOn := func(index eventIndex) bool { return !s.events[index].isFinished() }
	return e.isFinished() && !slices.ContainsFunc(e.otherDates, goesOn)
}

// showCanBeOffloaded reports whether every date of the event's show is finished, and has no pending work.
func (m *Machine) showCanBeOffloaded(e *event) bool {
	return m.state.showIsFinished(e) && !slices.ContainsFunc(m.state.showOf(e), m.mustStayInMemory)
}

// OpenOtherDates tells the view how to reach a date that it lacks, because that date or the view's own is offloaded. open
// returns a view that has the date, which this view releases, or nil if it fails. Without it, such dates are left out.
func (sv *StateView) OpenOtherDates(open func(holdfast.EventID) *StateView) { sv.openDate = open }

// dates yields each of the dates with the state that has it. That state is valid only until the next date.
func (sv *StateView) dates(ids []holdfast.EventID) iter.Seq2[*state, *event] {
	return func(yield func(*state, *event) bool) {
		for _, id := range ids {
			if e := sv.event(id); e != nil {
				if !yield(&sv.state, e) {
					return
				}
				continue
			}
			if sv.openDate == nil {
				continue
			}
			other := sv.openDate(id)
			if other == nil {
				continue
			}
			e := other.event(id)
			more := e == nil || yield(&other.state, e)
			other.Release()
			if !more {
				return
			}
		}
	}
}
