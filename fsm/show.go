package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/accesscode"
)

// This file joins the dates of a show. Each date is an event of its own, and the directory puts them all on one shard.
// They count a buyer's tickets and the uses of codes together. order_exchange.go exchanges tickets between them. All of
// them are in memory, or all are offloaded. See docs/internals/design.md#events-and-shows.

// showMembership relates an event to the other dates of its show.
type showMembership struct {
	// FirstDate is the event with which the show began; 0 if that is this one.
	FirstDate holdfast.EventID `cbor:"1,keyasint,omitzero"`
	// Season is the first of the dates that were on sale together with this one; 0 if that is the show's first. Only they
	// can share a waiting room, so that a revival gets a new draw.
	Season holdfast.EventID `cbor:"2,keyasint,omitzero"`
}

// datesByShow looks at every event of the shard, offloaded ones too.
func (s *state) datesByShow() map[eventspec.ShowKey][]holdfast.EventID {
	shows := make(map[eventspec.ShowKey][]holdfast.EventID, len(s.events)+len(s.coldShows))
	for _, date := range s.coldDates {
		if key := s.coldShows.of(date.show).key; key.Name != "" {
			shows[key] = append(shows[key], date.Event)
		}
	}
	for e := range s.eachEvent {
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
	for _, id := range dates {
		if e := m.event(id); e != nil {
			m.linkDates(e)
		}
	}
}

// linkDates recomputes an event's otherDates.
func (m *Machine) linkDates(e *event) {
	e.otherDates = nil
	for _, id := range m.datesOf(e.spec) {
		if index, inMemory := m.eventByID[id]; inMemory && id != e.id {
			e.otherDates = append(e.otherDates, index)
		}
	}
}

// datesOf returns the ids of all dates of a description's show, in rising order. A deleted draft belongs to no show. The
// slice never changes.
func (m *Machine) datesOf(spec *eventspec.Spec) []holdfast.EventID {
	if spec.Status == eventspec.StatusDeleted {
		return nil
	}
	return m.datesByShow[spec.ShowKey()]
}

// showOf returns the event, and then the other dates of its show.
func (s *state) showOf(e *event) []*event {
	dates := []*event{e}
	for _, index := range e.otherDates {
		dates = append(dates, s.events[index])
	}
	return dates
}

// showByID is showOf in the order of the ids, which is the same for each date.
func (s *state) showByID(e *event) []*event {
	dates := s.showOf(e)
	slices.SortFunc(dates, func(a, b *event) int { return cmp.Compare(a.id, b.id) })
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

// firstDateOf returns the event with which a show began, or 0 if the shard has no date of it. The show must not be
// offloaded.
func (m *Machine) firstDateOf(key eventspec.ShowKey) holdfast.EventID {
	dates := m.datesByShow[key]
	if len(dates) == 0 {
		return 0
	}
	return cmp.Or(m.event(dates[0]).InShow.FirstDate, dates[0])
}

// ticketsOnOtherDates returns how many tickets a buyer holds, is paying for or has bought for the show's other dates. A
// season ticket counts once. For a season it returns 0, because single tickets must not keep a fan from buying it.
func (m *Machine) ticketsOnOtherDates(e *event, buyer holdfast.BuyerID) (tickets uint32) {
	if e.season != nil {
		return 0
	}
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

// showIsFinished reports whether every date of the event's show is finished.
func (s *state) showIsFinished(e *event) bool {
	goesOn := func(index eventIndex) bool { return !s.events[index].isFinished() }
	return e.isFinished() && !slices.ContainsFunc(e.otherDates, goesOn)
}
