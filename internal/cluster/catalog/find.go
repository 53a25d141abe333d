package catalog

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file answers the reads of the list of events.

// Find returns one page of the events that a filter selects. It fails with holdfast.Invalid if the filter is.
func (c *Catalog) Find(f holdfast.EventFilter) (holdfast.EventPage, error) {
	if err := f.Validate(); err != nil {
		return holdfast.EventPage{}, err
	}
	after, err := parseCursor(f.Cursor)
	if err != nil {
		return holdfast.EventPage{}, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	page := holdfast.EventPage{Version: c.version()}
	var last *Event
	for _, e := range c.candidates(&f, after) {
		if !matches(&f, e) {
			continue
		}
		if len(page.Events) == cmp.Or(f.Limit, holdfast.EventsPerPageMax) {
			page.Next = last.position().cursor()
			break
		}
		page.Events = append(page.Events, e.EventSummary)
		last = e
	}
	return page, nil
}

// candidates returns a short list that has all events of the filter that come after a position, in the filter's order.
func (c *Catalog) candidates(f *holdfast.EventFilter, after position) []*Event {
	s := &c.ofSite
	if f.Organization != "" {
		s = cmp.Or(c.ofOrganization[f.Organization], &scope{})
	}
	by := compareID
	if f.ByDate {
		by = comparePosition
	}
	sorted := func(events []*Event) []*Event {
		slices.SortFunc(events, func(a, b *Event) int { return by(a, b.position()) })
		return slices.Compact(events)
	}
	var list []*Event
	switch {
	case len(f.Names) > 0:
		list = sorted(c.named(f.Names))
	case f.Show != "":
		list = sorted(slices.Clone(c.byShow[showKey(f.Show)]))
	case f.ByDate && f.FromMs != 0:
		first, _ := slices.BinarySearchFunc(s.byDate, position{startsMs: f.FromMs - s.longestMs}, by)
		list = s.byDate[first:]
	case f.ByDate:
		list = s.byDate
	case f.InMemory:
		list = s.inMemory
	default:
		list = s.all
	}
	if f.Cursor == "" {
		return list
	}
	at, found := slices.BinarySearchFunc(list, after, by)
	if found {
		at++
	}
	return list[at:]
}

// named returns the events that have one of these names or ids.
func (c *Catalog) named(names []string) (events []*Event) {
	for _, name := range names {
		e := c.byName[name]
		if id, err := holdfast.ParseEventID(name); err == nil && e == nil {
			e = c.byID(id)
		}
		if e != nil && !e.Deleted {
			events = append(events, e)
		}
	}
	return events
}

func matches(f *holdfast.EventFilter, e *Event) bool {
	switch {
	case f.Organization != "" && e.Organization != f.Organization:
		return false
	case f.Show != "" && showKey(e.Show) != showKey(f.Show):
		return false
	case f.InMemory && !e.OffloadedAt.IsZero():
		return false
	}
	return f.FromMs == 0 || e.position().startsMs >= f.FromMs || e.StartsMs != 0 && e.EndsMs > f.FromMs
}

func (p position) cursor() string { return fmt.Sprintf("%d_%d", p.startsMs, uint32(p.id)) }

func parseCursor(cursor string) (position, error) {
	if cursor == "" {
		return position{}, nil
	}
	first, second, _ := strings.Cut(cursor, "_")
	startsMs, startErr := strconv.ParseInt(first, 10, 64)
	id, idErr := strconv.ParseUint(second, 10, 32)
	if startErr != nil || idErr != nil {
		return position{}, &holdfast.Error{Kind: holdfast.Invalid, Field: "cursor",
			Message: "this is not a cursor of the list of events: use the one that the page before has returned"}
	}
	return position{startsMs, holdfast.EventID(id)}, nil
}

func (c *Catalog) version() holdfast.EventListVersion {
	return holdfast.EventListVersion{Epoch: c.epoch, Changes: c.changes.Count()}
}

// Changes returns what has changed in the list since it had a version.
func (c *Catalog) Changes(since holdfast.EventListVersion) holdfast.EventChanges {
	c.mu.Lock()
	defer c.mu.Unlock()
	ids, complete := c.changes.Since(since.Changes)
	if !complete || since.Epoch != c.epoch {
		return holdfast.EventChanges{}
	}
	changes := holdfast.EventChanges{Complete: true, Version: c.version()}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if e := c.byID(id); e.Deleted {
			changes.Deleted = append(changes.Deleted, id)
		} else {
			changes.Changed = append(changes.Changed, e.EventSummary)
		}
	}
	return changes
}
