package catalog

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// indexes are derived from Catalog.events. None of them has a deleted event. Lists are ordered by id, unless they say
// otherwise.
type indexes struct {
	byName         map[string]*Event
	byShow         map[string][]*Event // by showKey
	newlyFinished  []*Event
	ofSite         scope
	ofOrganization map[string]*scope
}

// scope has the events of the site, or of one organization.
type scope struct {
	all       []*Event
	inMemory  []*Event
	offloaded []*Event // ordered byOffload
	dated     []*Event // all, ordered byDate
	long      []*Event // those that last longer than longMs, ordered byDate

	deletedInMemory int
}

// longMs is how far a list by date looks back for events that have begun and not ended. The few that last longer, such as
// a season's exhibition, have an index of their own.
const longMs = 4 * 24 * 60 * 60 * 1000

func showKey(show string) string { return strings.ToLower(show) }

// position is an event's place in a list.
type position struct {
	ms int64
	id holdfast.EventID
}

// An order gives each event its position.
type order func(*Event) position

func byID(e *Event) position { return position{0, e.ID} }

func byOffload(e *Event) position { return position{holdfast.WallMs(e.OffloadedAt), e.ID} }

// byDate puts an event without a date after all others while it goes on, and before them when it is finished.
func byDate(e *Event) position {
	if e.StartsMs == 0 && !e.Finished {
		return position{math.MaxInt64, e.ID}
	}
	return position{e.StartsMs, e.ID}
}

func (by order) compare(e *Event, p position) int {
	own := by(e)
	return cmp.Or(cmp.Compare(own.ms, p.ms), cmp.Compare(own.id, p.id))
}

// search returns the index of the first event that is not before a position.
func (by order) search(list []*Event, p position) int {
	at, _ := slices.BinarySearchFunc(list, p, by.compare)
	return at
}

// sorted sorts a list in place, and returns it without repetitions.
func (by order) sorted(list []*Event) []*Event {
	slices.SortFunc(list, func(a, b *Event) int { return by.compare(a, by(b)) })
	return slices.Compact(list)
}

// edit returns a list with or without an event.
type edit func(list []*Event, e *Event, by order) []*Event

func inserted(list []*Event, e *Event, by order) []*Event {
	return slices.Insert(list, by.search(list, by(e)), e)
}

func removed(list []*Event, e *Event, by order) []*Event {
	at := by.search(list, by(e))
	return slices.Delete(list, at, at+1)
}

func appended(list []*Event, e *Event, _ order) []*Event { return append(list, e) }

// newIndexes indexes events, which must be ordered by id.
func newIndexes(events []*Event) indexes {
	x := indexes{
		byName:         make(map[string]*Event, len(events)),
		byShow:         make(map[string][]*Event, len(events)),
		ofOrganization: map[string]*scope{},
	}
	for _, e := range events {
		x.add(e, appended)
	}
	x.ofSite.sort()
	for _, s := range x.ofOrganization {
		s.sort()
	}
	return x
}

// sort sorts the lists that are not ordered by id.
func (s *scope) sort() {
	s.offloaded = order(byOffload).sorted(s.offloaded)
	s.dated = order(byDate).sorted(s.dated)
	s.long = order(byDate).sorted(s.long)
}

func (x *indexes) insert(e *Event) { x.add(e, inserted) }

func (x *indexes) add(e *Event, change edit) {
	if e.Deleted {
		x.countDeleted(e, 1)
		return
	}
	x.byName[e.Name] = e
	x.editLists(e, change)
}

func (x *indexes) remove(e *Event) {
	if e.Deleted {
		x.countDeleted(e, -1)
		return
	}
	if x.byName[e.Name] == e { // otherwise the name has already passed to a new event
		delete(x.byName, e.Name)
	}
	x.editLists(e, removed)
}

func (x *indexes) countDeleted(e *Event, change int) {
	if e.OffloadedAt.IsZero() {
		for s := range x.scopesOf(e) {
			s.deletedInMemory += change
		}
	}
}

func (x *indexes) editLists(e *Event, change edit) {
	show := showKey(e.Show)
	x.byShow[show] = change(x.byShow[show], e, byID)
	if e.Finished && e.firstSpecBytes > 0 {
		x.newlyFinished = change(x.newlyFinished, e, byID)
	}
	for s := range x.scopesOf(e) {
		s.all = change(s.all, e, byID)
		s.dated = change(s.dated, e, byDate)
		if e.OffloadedAt.IsZero() {
			s.inMemory = change(s.inMemory, e, byID)
		} else {
			s.offloaded = change(s.offloaded, e, byOffload)
		}
		if e.StartsMs != 0 && e.EndsMs-e.StartsMs > longMs {
			s.long = change(s.long, e, byDate)
		}
	}
}

// scopesOf yields the scope of the site, and that of the event's organization.
func (x *indexes) scopesOf(e *Event) iter.Seq[*scope] {
	return func(yield func(*scope) bool) {
		if !yield(&x.ofSite) || e.Organization == "" {
			return
		}
		if x.ofOrganization[e.Organization] == nil {
			x.ofOrganization[e.Organization] = &scope{}
		}
		yield(x.ofOrganization[e.Organization])
	}
}
