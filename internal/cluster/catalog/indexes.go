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
	byDate    []*Event // ordered by position
	longestMs int64    // no event lasts longer
	deleted   int
}

func showKey(show string) string { return strings.ToLower(show) }

// position is an event's place in a list by date.
type position struct {
	startsMs int64
	id       holdfast.EventID
}

// position puts an event without a date after all others while it goes on, and before them when it is finished.
func (e *Event) position() position {
	if e.StartsMs == 0 && !e.Finished {
		return position{math.MaxInt64, e.ID}
	}
	return position{e.StartsMs, e.ID}
}

func comparePosition(e *Event, p position) int {
	own := e.position()
	return cmp.Or(cmp.Compare(own.startsMs, p.startsMs), cmp.Compare(own.id, p.id))
}

func compareID(e *Event, p position) int { return cmp.Compare(e.ID, p.id) }

// order is compareID or comparePosition.
type order func(*Event, position) int

// edit returns a list with or without an event.
type edit func(list []*Event, e *Event, by order) []*Event

func inserted(list []*Event, e *Event, by order) []*Event {
	at, _ := slices.BinarySearchFunc(list, e.position(), by)
	return slices.Insert(list, at, e)
}

func removed(list []*Event, e *Event, by order) []*Event {
	at, _ := slices.BinarySearchFunc(list, e.position(), by)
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
	byDate := func(a, b *Event) int { return comparePosition(a, b.position()) }
	slices.SortFunc(x.ofSite.byDate, byDate)
	for _, s := range x.ofOrganization {
		slices.SortFunc(s.byDate, byDate)
	}
	return x
}

func (x *indexes) insert(e *Event) { x.add(e, inserted) }

func (x *indexes) add(e *Event, change edit) {
	if e.Deleted {
		for s := range x.scopesOf(e) {
			s.deleted++
		}
		return
	}
	x.byName[e.Name] = e
	x.editLists(e, change)
}

func (x *indexes) remove(e *Event) {
	if e.Deleted {
		for s := range x.scopesOf(e) {
			s.deleted--
		}
		return
	}
	if x.byName[e.Name] == e { // otherwise the name has already passed to a new event
		delete(x.byName, e.Name)
	}
	x.editLists(e, removed)
}

func (x *indexes) editLists(e *Event, change edit) {
	show := showKey(e.Show)
	x.byShow[show] = change(x.byShow[show], e, compareID)
	if e.Finished && e.firstSpecBytes > 0 {
		x.newlyFinished = change(x.newlyFinished, e, compareID)
	}
	for s := range x.scopesOf(e) {
		s.all = change(s.all, e, compareID)
		s.byDate = change(s.byDate, e, comparePosition)
		if e.OffloadedAt.IsZero() {
			s.inMemory = change(s.inMemory, e, compareID)
		}
		if e.StartsMs != 0 {
			s.longestMs = max(s.longestMs, e.EndsMs-e.StartsMs)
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
