package ordersearch

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file keeps the index of an organization's orders equal to the shards.
//
// The index is in a frontend's memory, because hashes of names in a shard's log would outlive an erasure, and would cost every
// sale some work. Its price is that each frontend must read the orders once after its start.

// An Index says which orders of an organization may match a search text. It is safe for concurrent use.
//
// It reads an event when a search first comes to it, and follows the order feed from then on. A change removes its order from the
// index at once, and the next search reads that order again. So an erased name is gone as soon as the feed has been followed.
// A search reads each order that it returns, so the index never decides what a caller sees.
type Index struct {
	client       *client.Client
	vault        *person.Vault
	organization string        // empty for all
	size         *atomic.Int64 // the rows of all indexes of the frontend

	following turn                // guards places
	places    []query.OrderChange // how far the feed is followed, for shard 1 first; nil before the first time

	mu         sync.Mutex
	table      table
	events     map[holdfast.EventID]*indexedEvent
	listed     []query.EventWithOrders // replaced, never changed
	sortedAtMs int64                   // the time for which listed is sorted
	lacksEvent bool                    // the feed has named an event that is not listed
}

// indexedEvent is an event's part of an index. Index.mu guards it.
type indexedEvent struct {
	groups   []int // of the table; the order at a position is in groups[position/rowsPerGroup]
	loading  turn
	hasBegun bool   // loading has begun, so changes count
	loaded   uint32 // how many of its first orders were read
	isLoaded bool
	isGone   bool
	// changed has the positions of the orders that must be read again, with the number of their latest change. Their rows are empty.
	changed map[uint32]uint64
}

// A turn is a mutex for which a caller waits only until its context ends.
type turn chan struct{}

func newTurn() turn { return make(turn, 1) }

func (t turn) take(ctx context.Context) error {
	select {
	case t <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (t turn) end() { <-t }

// follow brings the index up to date with all changes that were made before the call. It also reads the list of events again if
// that lacks one, or if relist is set.
func (x *Index) follow(ctx context.Context, relist bool) error {
	if err := x.following.take(ctx); err != nil {
		return err
	}
	defer x.following.end()
	const limit = query.FeedOrdersMax
	for hasMore := true; hasMore; {
		isFirst := x.places == nil
		parts, err := conn.AskEachShard(ctx, x.client, query.OrderChanges, func(shard holdfast.ShardID) query.ChangesRequest {
			request := query.ChangesRequest{Organization: x.organization, Limit: limit, OnlyEnd: isFirst}
			if int(shard) <= len(x.places) {
				request.After = x.places[shard-1]
			}
			return request
		})
		if err != nil {
			return err
		}
		x.places = append(x.places, make([]query.OrderChange, max(len(parts)-len(x.places), 0))...)
		hasMore = false
		for i, changes := range parts {
			if len(changes) > 0 {
				x.places[i] = changes[len(changes)-1]
				x.forget(changes)
			}
			hasMore = hasMore || len(changes) == limit
		}
	}
	x.mu.Lock()
	relist = relist || x.lacksEvent
	x.mu.Unlock()
	if relist {
		return x.listEvents(ctx)
	}
	return nil
}

// forget removes the orders that have changed.
func (x *Index) forget(changes []query.OrderChange) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, change := range changes {
		switch e := x.events[change.Event]; {
		case e == nil: // as for the end of the feed, with which an index begins
			x.lacksEvent = true
		case e.hasBegun:
			e.changed[change.Position] = change.Number
			if int(change.Position) < len(e.groups)*rowsPerGroup {
				x.put(e, change.Position, entry{})
			}
		}
	}
}

// put needs x.mu.
func (x *Index) put(e *indexedEvent, position uint32, next entry) {
	if e.isGone {
		return
	}
	for int(position) >= len(e.groups)*rowsPerGroup {
		e.groups = append(e.groups, x.table.newGroup())
		x.size.Add(rowsPerGroup)
	}
	x.table.set(e.groups[position/rowsPerGroup], int(position%rowsPerGroup), next)
}

func (x *Index) listEvents(ctx context.Context) error {
	request := func(before holdfast.EventID) query.EventsRequest {
		return query.EventsRequest{Organization: x.organization, Before: before}
	}
	var listed []query.EventWithOrders
	for e, err := range conn.EventsWithOrders(ctx, x.client, query.EventsWithOrders, request) {
		if err != nil {
			return err
		}
		listed = append(listed, e)
	}
	x.setEvents(listed)
	return nil
}

// setEvents also removes the orders of the events that are not listed, such as those of a rehearsal that has ended.
func (x *Index) setEvents(listed []query.EventWithOrders) {
	x.mu.Lock()
	defer x.mu.Unlock()
	events := make(map[holdfast.EventID]*indexedEvent, len(listed))
	for _, e := range listed {
		if events[e.ID] = x.events[e.ID]; events[e.ID] == nil {
			events[e.ID] = &indexedEvent{loading: newTurn(), changed: map[uint32]uint64{}}
		}
	}
	for id, e := range x.events {
		if events[id] != nil {
			continue
		}
		for _, group := range e.groups {
			x.table.freeGroup(group)
			x.size.Add(-rowsPerGroup)
		}
		e.groups = nil
		e.isGone = true
	}
	x.events = events
	x.listed = listed
	x.sortedAtMs = 0
	x.lacksEvent = false
}

// Events returns the events that have orders, as SortByDate sorts them. The caller must not change the slice.
func (x *Index) Events(now time.Time) []query.EventWithOrders {
	x.mu.Lock()
	defer x.mu.Unlock()
	if time.UnixMilli(x.sortedAtMs).Sub(now).Abs() > time.Minute {
		x.listed = slices.Clone(x.listed)
		SortByDate(x.listed, now)
		x.sortedAtMs = now.UnixMilli()
	}
	return x.listed
}

// SortByDate sorts events by CompareDates.
func SortByDate(events []query.EventWithOrders, now time.Time) {
	slices.SortFunc(events, func(a, b query.EventWithOrders) int { return CompareDates(a, b, now) })
}

// CompareDates puts first what callers most likely ask about: the coming dates from the next one on, then events without a date,
// and then the past dates from the latest one back.
func CompareDates(a, b query.EventWithOrders, now time.Time) int {
	rank := func(e query.EventWithOrders) int64 {
		switch {
		case e.StartsMs == 0:
			return math.MaxInt64 / 4
		case e.EndsMs <= now.UnixMilli():
			return math.MaxInt64/2 - e.StartsMs
		}
		return e.StartsMs
	}
	return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.ID, a.ID))
}

// indexedOrdersMax limits the orders in all indexes of a frontend. Each takes about 300 bytes. Further events are searched order by
// order. It is a variable so that tests can lower it.
var indexedOrdersMax int64 = 1_000_000

// errNotIndexed says that an event is not in the index, and will not be.
var errNotIndexed = errors.New("the event is not indexed")

// update reads what the index lacks of the finder's event. If it fails, the next call goes on from there.
func (x *Index) update(ctx context.Context, f Finder) (*indexedEvent, error) {
	x.mu.Lock()
	e := x.events[f.Event.ID]
	if e != nil && x.size.Load()+int64(f.Event.Orders) <= indexedOrdersMax {
		e.hasBegun = true
	}
	hasBegun := e != nil && e.hasBegun
	x.mu.Unlock()
	if !hasBegun {
		return nil, errNotIndexed
	}
	if err := x.load(ctx, f, e); err != nil {
		return nil, err
	}
	return e, x.readChanged(ctx, f, e)
}

func (x *Index) load(ctx context.Context, f Finder, e *indexedEvent) error {
	if err := e.loading.take(ctx); err != nil {
		return err
	}
	defer e.loading.end()
	if e.isLoaded { // only the holder of the turn writes it
		return nil
	}
	maker := newEntryMaker(f.Event)
	for o, err := range report.OrdersIn(ctx, x.client, x.vault, f.Event.EventRef, query.Range{From: e.loaded}) {
		if err != nil {
			return err
		}
		next := maker.entryOf(&o)
		x.mu.Lock()
		if e.changed[e.loaded] == 0 {
			x.put(e, e.loaded, next)
		}
		e.loaded++
		x.mu.Unlock()
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	e.isLoaded = true
	return nil
}

// readChanged leaves out an order that changes again meanwhile, because it may have read the earlier state.
func (x *Index) readChanged(ctx context.Context, f Finder, e *indexedEvent) error {
	x.mu.Lock()
	changed := maps.Clone(e.changed)
	x.mu.Unlock()
	maker := newEntryMaker(f.Event)
	for positions := range slices.Chunk(slices.Sorted(maps.Keys(changed)), query.FeedOrdersMax) {
		orders, err := f.ordersAt(ctx, positions)
		if err != nil {
			return err
		}
		entries := make([]entry, len(positions)) // after a restore, the last positions may have no order
		for i := range orders {
			entries[i] = maker.entryOf(&orders[i])
		}
		x.mu.Lock()
		for i, position := range positions {
			if e.changed[position] == changed[position] {
				x.put(e, position, entries[i])
				delete(e.changed, position)
			}
		}
		x.mu.Unlock()
	}
	return nil
}

// ordersAt reads the orders at some positions, at most query.FeedOrdersMax, with their people. It stops at a position that has none.
func (f Finder) ordersAt(ctx context.Context, positions []uint32) ([]report.Order, error) {
	request := query.FeedRequest{Positions: positions, Limit: uint32(len(positions))}
	page, err := conn.Ask(ctx, f.Client, f.Event.EventRef, query.OrderFeed, request)
	if err != nil {
		return nil, err
	}
	for i := range page.Orders {
		page.Orders[i].Event = f.Event.EventRef
	}
	return report.WithPeople(ctx, f.Client, f.Vault, query.OrderPage{Orders: page.Orders, Persons: page.Persons, Holders: page.Holders})
}

// loadAll reads the events that no search has come to yet.
func (x *Index) loadAll(ctx context.Context) error {
	for _, listed := range x.Events(time.Now()) {
		x.mu.Lock()
		e := x.events[listed.ID]
		isWanted := e != nil && !e.isLoaded && (e.hasBegun || x.size.Load()+int64(listed.Orders) <= indexedOrdersMax)
		x.mu.Unlock()
		if !isWanted {
			continue
		}
		event, err := x.client.Event(ctx, listed.Ref())
		if err == nil {
			_, err = x.update(ctx, Finder{Event: &event, Client: x.client, Vault: x.vault})
		}
		if err != nil && !errors.Is(err, errNotIndexed) && !errors.Is(err, holdfast.NotFound) {
			return err
		}
	}
	return nil
}
