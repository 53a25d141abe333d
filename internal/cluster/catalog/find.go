package catalog

import (
	"cmp"
	"fmt"
	"iter"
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
	after := position{id: f.After}
	if f.Cursor != "" {
		var err error
		if after, err = parseCursor(f.Cursor); err != nil {
			return holdfast.EventPage{}, err
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	page := holdfast.EventPage{Version: c.version()}
	by := orderOf(&f)
	words := strings.Fields(strings.ToLower(f.Search))
	var last *Event
	for _, list := range c.candidates(&f) {
		for _, e := range by.behind(list, after, f.NewestFirst || f.EndedByMs != 0) {
			if f.StartsBeforeMs != 0 && by(e).ms >= f.StartsBeforeMs {
				return page, nil
			}
			if !matches(&f, e) || !e.hasWords(words) {
				continue
			}
			if len(page.Events) == cmp.Or(f.Limit, holdfast.EventsPerPageMax) {
				page.Next = by(last).cursor()
				return page, nil
			}
			page.Events = append(page.Events, e.EventSummary)
			last = e
		}
	}
	return page, nil
}

func orderOf(f *holdfast.EventFilter) order {
	switch {
	case f.ByDate:
		return byDate
	case f.OffloadedFromMs != 0:
		return byOffload
	}
	return byID
}

// behind yields the events of a list that come after a position, or all if that is zero.
func (by order) behind(list []*Event, p position, backward bool) iter.Seq2[int, *Event] {
	switch {
	case backward && p.id == 0:
		return slices.Backward(list)
	case backward:
		return slices.Backward(list[:by.search(list, p)])
	case p.id == 0:
		return slices.All(list)
	}
	at, found := slices.BinarySearchFunc(list, p, by.compare)
	if found {
		at++
	}
	return slices.All(list[at:])
}

// candidates returns short lists that have all events of the filter. Joined, they are in the filter's order.
func (c *Catalog) candidates(f *holdfast.EventFilter) [][]*Event {
	s := &c.ofSite
	if f.Organization != "" {
		s = cmp.Or(c.ofOrganization[f.Organization], &scope{})
	}
	by := orderOf(f)
	switch {
	case len(f.Names) > 0:
		return [][]*Event{by.sorted(c.named(f.Names))}
	case f.Show != "":
		return [][]*Event{by.sorted(slices.Clone(c.byShow[showKey(f.Show)]))}
	case f.Drafts:
		return [][]*Event{by.sorted(slices.DeleteFunc(slices.Clone(s.inMemory), func(e *Event) bool { return e.Published }))}
	case f.Status == holdfast.EventDraft, f.Status == holdfast.EventPublished: // only finished events are offloaded
		return [][]*Event{by.sorted(slices.Clone(s.inMemory))}
	case f.EndedByMs != 0:
		return [][]*Event{s.dated[:by.search(s.dated, position{ms: f.EndedByMs})]}
	case f.OffloadedFromMs != 0:
		return [][]*Event{s.offloaded[by.search(s.offloaded, position{ms: f.OffloadedFromMs}):]}
	case f.ByDate && f.FromMs != 0:
		recently := position{ms: f.FromMs - longMs}
		return [][]*Event{s.long[:by.search(s.long, recently)], s.dated[by.search(s.dated, recently):]}
	case f.ByDate:
		return [][]*Event{s.dated}
	case f.InMemory, f.VoucherShops: // a voucher shop is never offloaded
		return [][]*Event{s.inMemory}
	}
	return [][]*Event{s.all}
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
	case f.Status != "" && e.Status() != f.Status, f.StartsBeforeMs != 0 && e.StartsMs == 0:
		return false
	case f.Drafts && e.Published, f.VoucherShops && e.VoucherShop.IsZero():
		return false
	case (f.InMemory || f.Drafts) && !e.OffloadedAt.IsZero():
		return false
	case f.OffloadedFromMs != 0 && byOffload(e).ms < f.OffloadedFromMs:
		return false
	case f.EndedByMs != 0 && !e.hasEnded(f.EndedByMs):
		return false
	}
	return f.FromMs == 0 || !e.hasEnded(f.FromMs)
}

// hasEnded reports whether the event has ended by a Unix time in milliseconds. One without a date has once it is finished.
func (e *Event) hasEnded(atMs int64) bool {
	return byDate(e).ms < atMs && (e.StartsMs == 0 || e.EndsMs <= atMs)
}

// hasWords reports whether a search for these words, in lower case, finds the event.
func (e *Event) hasWords(words []string) bool {
	return !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(e.searchText, word) })
}

func (p position) cursor() string { return fmt.Sprintf("%d_%d", p.ms, uint32(p.id)) }

func parseCursor(cursor string) (position, error) {
	first, second, _ := strings.Cut(cursor, "_")
	ms, msErr := strconv.ParseInt(first, 10, 64)
	id, idErr := strconv.ParseUint(second, 10, 32)
	if msErr != nil || idErr != nil {
		return position{}, &holdfast.Error{Kind: holdfast.Invalid, Field: "cursor",
			Message: "this is not a cursor of the list of events: use the one that the page before has returned"}
	}
	return position{ms, holdfast.EventID(id)}, nil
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
