package eventcache

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/web/httpcache"
)

// View is a snapshot of an event, used to render a page or JSON document.
type View struct {
	Event      *view.Event // the event's settings and prices; must not be modified
	Sale       holdfast.SaleState
	Revision   holdfast.Revision // version number of the seat states
	Geometry   *Geometry
	Sections   []holdfast.Counts // counts by section; Summary leaves it nil
	Tiers      []holdfast.Counts // counts by tier
	Stock      Stock
	Queue      *holdfast.QueueSummary // nil means not known yet
	Leaderless bool                   // the event's shard has no leader: nothing can be held or sold right now
	SeatsKnown bool                   // false until the seat states have been received from the cluster
}

// Stock counts the seats that are on public sale, by state.
type Stock struct{ Free, Held, Paying, Sold int }

// View returns a snapshot of the event's current state.
func (e *Event) View(now time.Time) View {
	e.mu.RLock()
	defer e.mu.RUnlock()
	v := e.viewSummary(now)
	v.Sections = slices.Clone(e.countsBySection)
	e.accessible.addReleased(v.Sections, nil)
	if len(v.Event.Spec.Days) > 0 {
		for i, section := range v.Event.Spec.Sections {
			if section.General() {
				limitFree(&v.Sections[i], v.Tiers[section.Tier.Index()].Free)
			}
		}
	}
	if !v.SeatsKnown {
		v.Revision = v.Event.Revision
		copy(v.Sections, v.Event.Sections)
	}
	return v
}

// Summary returns the event's current state. It omits the seat counts per section, to be cheap enough for polls.
func (e *Event) Summary(now time.Time) View {
	e.mu.RLock()
	defer e.mu.RUnlock()
	return e.viewSummary(now)
}

func (e *Event) viewSummary(now time.Time) View {
	d := e.settings.Load()
	v := View{
		Event:      &d.Event,
		Geometry:   d.geometry,
		Sale:       e.sale,
		Revision:   e.revision,
		Queue:      e.Queue(),
		SeatsKnown: e.seatStates != nil,
		Leaderless: e.leaderless(now),
		Tiers:      slices.Clone(e.countsByTier),
	}
	if v.SeatsKnown {
		e.accessible.addReleased(nil, v.Tiers)
		ended := d.Spec.EndedTiers(now.UnixMilli())
		for tier := range v.Tiers {
			if ended.Has(holdfast.TierIndex(tier)) {
				limitFree(&v.Tiers[tier], 0)
			}
		}
		v.Stock = e.ticketStock(v.Tiers)
		if d.days.Any() {
			e.limitByDays(d, &v)
		}
	} else {
		v.Sale = d.Sale
		v.Stock = Stock{}.plus(d.Allocations[holdfast.Public])
		copy(v.Tiers, d.Tiers)
	}
	if len(d.Spec.Phases) > 0 && d.phase == len(d.Spec.Phases) && v.Sale == holdfast.SaleDraft {
		v.Sale = holdfast.SaleClosed // the last phase has ended
	}
	return v
}

// limitByDays lowers the free counts to what the days have room for, by the shard's rule. The caller must hold e.mu.
func (e *Event) limitByDays(s *settings, v *View) {
	stock := make([]eventspec.TierStock, len(v.Tiers))
	copy(stock, s.Stock) // only the shard knows of returns
	for tier := range stock {
		stock[tier].Free = v.Tiers[tier].Free
		stock[tier].Taken = e.takenByTier[tier]
	}
	available, blocked := s.days.Available(stock)
	v.Stock.Free -= blocked
	for tier := range stock {
		limitFree(&v.Tiers[tier], available[tier])
	}
}

// limitFree counts the free units beyond a number as blocked.
func limitFree(counts *holdfast.Counts, most int) {
	excess := max(counts.Free-most, 0)
	counts.Free -= excess
	counts.Blocked += excess
}

// ticketStock sums the per-tier counts, leaving out extras such as parking. The caller must hold e.mu.
func (e *Event) ticketStock(byTier []holdfast.Counts) (s Stock) {
	for i, tier := range e.Spec().Tiers {
		if !tier.Extra {
			s = s.plus(byTier[i])
		}
	}
	return s
}

func (s Stock) plus(n holdfast.Counts) Stock {
	return Stock{s.Free + n.Free, s.Held + n.Held, s.Paying + n.Paying, s.Sold + n.Sold}
}

// SaleEnded reports whether the sale or its queue has ended, so that no more visitors will be admitted.
func (v *View) SaleEnded() bool {
	return v.Sale == holdfast.SaleClosed || v.Queue != nil && v.Queue.State == holdfast.QueueOver
}

// HoldClock estimates the shard's hold clock, by which holds and sessions expire. It returns the last known value plus
// the time since then. It adds at most staleMax, because the clock stops while the shard has no leader.
func (e *Event) HoldClock(now time.Time) holdfast.Clock {
	e.mu.RLock()
	defer e.mu.RUnlock()
	if e.clock == 0 {
		return e.settings.Load().LogPosition.Clock
	}
	return e.clock.Add(min(max(now.Sub(e.clockAt), 0), staleMax))
}

// Changes lists the seats changed by one update from the cluster, with their new states as visitors see them.
type Changes struct {
	Revision holdfast.Revision
	Seats    []holdfast.SeatIndex
	States   []holdfast.SeatState
}

// recentChanges is a short history of seat changes, from which a browser can catch up after it reconnects. A browser
// that has missed more than this history must reload all seats.
type recentChanges struct {
	list  []Changes         // sorted by revision
	after holdfast.Revision // the list has every change after this revision
	seats int               // the number of changed seats in list
}

// Size limits for an event's list of recent seat changes.
const (
	recentChangesMax = 2048
	recentSeatsMax   = 1 << 16
)

func (r *recentChanges) add(c Changes) {
	r.list = append(r.list, c)
	r.seats += len(c.Seats)
	drop := 0
	for len(r.list)-drop > recentChangesMax || r.seats > recentSeatsMax && len(r.list)-drop > 1 {
		r.seats -= len(r.list[drop].Seats)
		r.after = r.list[drop].Revision
		drop++
	}
	r.list = slices.Delete(r.list, 0, drop)
}

// ChangesSince returns the seat changes after the given revision, the current revision, and a channel that is closed at
// the next change. ok is false if the history does not reach back that far; the caller must then reload all seats.
func (e *Event) ChangesSince(
	revision holdfast.Revision,
) (changes []Changes, current holdfast.Revision, next <-chan struct{}, ok bool) {
	e.mu.RLock()
	defer e.mu.RUnlock()
	if e.seatStates == nil {
		return nil, 0, e.changed, revision == 0
	}
	if revision < e.recent.after {
		return nil, e.revision, e.changed, false // some changes are missing: the stream must read all seats again
	}
	at, _ := slices.BinarySearchFunc(e.recent.list, revision+1, func(c Changes, r holdfast.Revision) int {
		return cmp.Compare(c.Revision, r)
	})
	// A browser that was connected to another frontend may ask for a revision that this frontend has not reached yet.
	// The browser gets an empty list, and waits for the next change.
	return slices.Clone(e.recent.list[at:]), e.revision, e.changed, true
}

// seatsDocument caches the JSON document with the states of all seats.
type seatsDocument struct {
	revision holdfast.Revision
	at       time.Time
	body     *httpcache.Body
}

// seatsDocumentInterval is the minimum time between rebuilds of the JSON document with all seat states, which is costly
// for a large venue. Browsers learn of more recent changes through their update streams.
const seatsDocumentInterval = 200 * time.Millisecond

// SeatsDocument returns the JSON document that shows visitors the state of every seat, and its revision. The document
// is nil until the seat states have arrived from the cluster.
func (e *Event) SeatsDocument(now time.Time) (*httpcache.Body, holdfast.Revision) {
	isUsable := func() bool {
		return e.seatsDocument.body != nil &&
			(e.seatsDocument.revision == e.revision || now.Sub(e.seatsDocument.at) < seatsDocumentInterval)
	}
	e.mu.RLock()
	doc := e.seatsDocument
	if isUsable() {
		e.mu.RUnlock()
		return doc.body, doc.revision
	}
	e.mu.RUnlock()
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.seatStates == nil {
		return nil, 0
	}
	if !isUsable() {
		body := e.settings.Load().geometry.seatsJSON(e.revision, e.sale, e.seatStates)
		e.seatsDocument = seatsDocument{revision: e.revision, at: now, body: httpcache.NewBody(body)}
	}
	return e.seatsDocument.body, e.seatsDocument.revision
}
