package catalog

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

const hourMs = 3_600_000

// randomEvent returns a new state of an event. Its name, organization and show follow from its id.
func randomEvent(r *rand.Rand, id holdfast.EventID) *Event {
	e := &Event{Deleted: r.IntN(20) == 0}
	e.EventRef = holdfast.EventRef{ID: id, Name: fmt.Sprint("event-", uint32(id)), Shard: 1}
	e.Organization = []string{"", "acme", "other"}[id%3]
	e.Show = fmt.Sprint("Show-", uint32(id%7))
	e.Finished = r.IntN(2) == 0
	e.Published = r.IntN(4) > 0
	e.Title = []string{"Hamlet", "Othello"}[r.IntN(2)]
	e.Venue = []string{"Great Hall", "Studio"}[r.IntN(2)]
	if e.Finished && r.IntN(2) == 0 {
		e.OffloadedAt = holdfast.WallTime(1 + r.Int64N(20))
	}
	if r.IntN(5) > 0 {
		e.StartsMs = (1 + r.Int64N(50)) * 10 * hourMs
		e.EndsMs = e.StartsMs + hourMs<<r.IntN(10) // some are longer than longMs
	}
	return e
}

// scan is the model of Find: it looks at every event.
func scan(events []*Event, f holdfast.EventFilter) (found []holdfast.EventSummary) {
	startOf := func(e holdfast.EventSummary) int64 {
		if e.StartsMs == 0 && !e.Finished {
			return 1000 * hourMs
		}
		return e.StartsMs
	}
	for _, e := range events {
		switch {
		case e.Deleted:
		case f.Organization != "" && e.Organization != f.Organization:
		case f.Show != "" && e.Show != "Show-3":
		case f.InMemory && !e.OffloadedAt.IsZero():
		case f.Names != nil && e.ID != 4 && e.ID != 5:
		case f.FromMs != 0 && max(startOf(e.EventSummary), e.EndsMs) <= f.FromMs:
		case f.EndedByMs != 0 && max(startOf(e.EventSummary), e.EndsMs) > f.EndedByMs:
		case f.Drafts && (e.Published || !e.OffloadedAt.IsZero()):
		case f.Search != "" && (e.Title != "Hamlet" || e.Venue != "Great Hall"):
		case f.OffloadedFromMs > holdfast.WallMs(e.OffloadedAt):
		case f.After != 0 && (e.ID == f.After || e.ID > f.After == f.NewestFirst):
		default:
			found = append(found, e.EventSummary)
		}
	}
	if f.ByDate {
		slices.SortStableFunc(found, func(a, b holdfast.EventSummary) int { return cmp.Compare(startOf(a), startOf(b)) })
	}
	if f.OffloadedFromMs != 0 {
		slices.SortStableFunc(found, func(a, b holdfast.EventSummary) int { return a.OffloadedAt.Compare(b.OffloadedAt) })
	}
	if f.NewestFirst || f.EndedByMs != 0 {
		slices.Reverse(found)
	}
	return found
}

func TestPagesAndChangesEqualAScan(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	c := New()
	copied := map[holdfast.EventID]holdfast.EventSummary{}
	for round := range 30 {
		version := c.version()
		changed := map[holdfast.EventID]*Event{}
		added := 3
		if round == 20 {
			added = insertionsMax + 1
		}
		for i := range added {
			id := holdfast.EventID(len(c.events) + 1 + i)
			changed[id] = randomEvent(r, id)
		}
		for _, e := range c.events {
			if !e.Deleted && r.IntN(4) == 0 {
				changed[e.ID] = randomEvent(r, e.ID)
			}
		}
		c.replace(changed)

		for _, f := range []holdfast.EventFilter{
			{}, {InMemory: true}, {Organization: "acme"}, {Organization: "nobody"}, {Show: "show-3", ByDate: true},
			{Names: []string{"event-5", holdfast.EventID(4).String(), "event-4", "none"}}, {ByDate: true},
			{Organization: "other", ByDate: true, FromMs: 250*hourMs + 1}, {OffloadedFromMs: 10},
			{NewestFirst: true}, {NewestFirst: true, After: 40, Organization: "acme"}, {After: 40},
			{Organization: "other", ByDate: true, EndedByMs: 250*hourMs + 1}, {ByDate: true, Drafts: true},
			{ByDate: true, EndedByMs: 400*hourMs + 1, Search: " hall  HAM"},
		} {
			want := scan(c.events, f)
			var got []holdfast.EventSummary
			f.Limit = 7
			for more := true; more; more = f.Cursor != "" {
				page, err := c.Find(f)
				if err != nil || len(page.Events) > f.Limit {
					t.Fatalf("%+v: %d events, %v", f, len(page.Events), err)
				}
				got = append(got, page.Events...)
				f.Cursor = page.Next
			}
			if !reflect.DeepEqual(got, want) {
				t.Fatalf("round %d, %+v:\n got %v\nwant %v", round, f, got, want)
			}
		}

		changes := c.Changes(version)
		for _, e := range changes.Changed {
			copied[e.ID] = e
		}
		for _, id := range changes.Deleted {
			delete(copied, id)
		}
		all := scan(c.events, holdfast.EventFilter{})
		differs := func(e holdfast.EventSummary) bool { return copied[e.ID] != e }
		if !changes.Complete || len(copied) != len(all) || slices.ContainsFunc(all, differs) {
			t.Fatalf("round %d: the changes do not lead to the list", round)
		}
	}
	if New().Changes(c.version()).Complete || c.Changes(holdfast.EventListVersion{Epoch: c.epoch}).Complete {
		t.Error("a catalog claims to know the changes since a version of another, or one that it has forgotten")
	}
}

func TestBadFiltersAreRefused(t *testing.T) {
	for _, f := range []holdfast.EventFilter{
		{Cursor: "7"}, {Limit: -1}, {FromMs: 1}, {EndedByMs: 1}, {ByDate: true, NewestFirst: true},
		{Names: make([]string, holdfast.FilterNamesMax+1)},
	} {
		if _, err := New().Find(f); !errors.Is(err, holdfast.Invalid) {
			t.Errorf("%+v: %v, want %v", f, err, holdfast.Invalid)
		}
	}
}
