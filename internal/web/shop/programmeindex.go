package shop

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
)

// This file sorts and groups the coming events once for all requests, so that a page costs only what it shows.

// A programme has published events that are not over. It never changes.
type programme struct {
	events []*holdfast.EventSummary   // ordered by startOf, and then by id
	shows  [][]*holdfast.EventSummary // the dates of each show, in the order of each show's first one
	months []programmeMonth           // in rising order
}

type programmeMonth struct {
	name  string    // such as 2027-03, at each event's venue
	first time.Time // the start of its first event
	shows [][]*holdfast.EventSummary
}

// startOf puts events without a date after all others.
func startOf(e *holdfast.EventSummary) int64 { return cmp.Or(e.StartsMs, math.MaxInt64) }

func newProgramme(sorted []*holdfast.EventSummary) *programme {
	p := &programme{events: sorted, shows: groupByShow(sorted)}
	byMonth := map[string][]*holdfast.EventSummary{}
	for _, e := range sorted {
		if e.StartsMs != 0 {
			month := timezone.In(e.StartsMs, e.TimeZone).Format(holdfast.MonthLayout)
			byMonth[month] = append(byMonth[month], e)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byMonth)) {
		events := byMonth[name]
		first := timezone.In(events[0].StartsMs, events[0].TimeZone)
		p.months = append(p.months, programmeMonth{name: name, first: first, shows: groupByShow(events)})
	}
	return p
}

// showsIn returns the shows with their dates in a month, or with all dates if month is empty.
func (p *programme) showsIn(month string) [][]*holdfast.EventSummary {
	if month == "" {
		return p.shows
	}
	if i := slices.IndexFunc(p.months, func(m programmeMonth) bool { return m.name == month }); i >= 0 {
		return p.months[i].shows
	}
	return nil
}

func groupByShow(events []*holdfast.EventSummary) (shows [][]*holdfast.EventSummary) {
	indexOf := map[string]int{}
	for _, e := range events {
		if _, seen := indexOf[e.Show]; !seen {
			indexOf[e.Show] = len(shows)
			shows = append(shows, nil)
		}
		shows[indexOf[e.Show]] = append(shows[indexOf[e.Show]], e)
	}
	return shows
}

// programmeIndex has all programmes of a site. It never changes.
type programmeIndex struct {
	listing *eventcache.Listing // from which it was made
	untilMs int64               // when the first of its events ends

	site           *programme
	ofOrganization map[string]*programme               // of each that has a published event in the listing
	organizers     []string                            // the sorted names of those that have coming events
	datesOf        map[string][]*holdfast.EventSummary // by the show's name, which the directory keeps unique
	seasonsOf      map[string][]*holdfast.EventSummary // the same for seasons, which are no dates
	voucherShops   []*holdfast.EventSummary            // they are in no programme
}

func newProgrammeIndex(listing *eventcache.Listing, nowMs int64) *programmeIndex {
	x := &programmeIndex{listing: listing, untilMs: math.MaxInt64, ofOrganization: map[string]*programme{},
		datesOf: map[string][]*holdfast.EventSummary{}, seasonsOf: map[string][]*holdfast.EventSummary{}}
	var coming []*holdfast.EventSummary
	byOrganization := map[string][]*holdfast.EventSummary{}
	for i := range listing.Events {
		e := &listing.Events[i]
		if !e.Published {
			continue
		}
		byOrganization[e.Organization] = nil
		if !e.VoucherShop.IsZero() {
			x.voucherShops = append(x.voucherShops, e)
			continue
		}
		if endsMs := cmp.Or(e.EndsMs, math.MaxInt64); endsMs > nowMs {
			coming = append(coming, e)
			x.untilMs = min(x.untilMs, endsMs)
		}
	}
	slices.SortStableFunc(coming, func(a, b *holdfast.EventSummary) int { return cmp.Compare(startOf(a), startOf(b)) })
	for _, e := range coming {
		if e.IsSeason {
			x.seasonsOf[e.Show] = append(x.seasonsOf[e.Show], e)
		} else {
			x.datesOf[e.Show] = append(x.datesOf[e.Show], e)
		}
	}
	// A season is listed by itself only until one of its show's dates is published.
	coming = slices.DeleteFunc(coming, func(e *holdfast.EventSummary) bool { return e.IsSeason && x.datesOf[e.Show] != nil })
	x.site = newProgramme(coming)
	for _, e := range coming {
		byOrganization[e.Organization] = append(byOrganization[e.Organization], e)
	}
	delete(byOrganization, "")
	for _, name := range slices.Sorted(maps.Keys(byOrganization)) {
		x.ofOrganization[name] = newProgramme(byOrganization[name])
		if len(byOrganization[name]) > 0 {
			x.organizers = append(x.organizers, name)
		}
	}
	return x
}

// programmeCache keeps the latest index.
type programmeCache struct {
	mu    sync.Mutex
	index *programmeIndex
}

// programmes returns the current index. It makes a new one only after an event has changed or ended.
func (s *Service) programmes(ctx context.Context) (*programmeIndex, error) {
	listing, err := s.cfg.Events.List(ctx)
	if err != nil {
		return nil, err
	}
	nowMs := s.cfg.Now().UnixMilli()
	c := &s.programmeCache
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.index == nil || c.index.listing != listing || c.index.untilMs <= nowMs {
		c.index = newProgrammeIndex(listing, nowMs)
	}
	return c.index, nil
}
