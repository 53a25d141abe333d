// Package eventcache caches the cluster's events in a frontend, so that visitors' requests need not read from the
// cluster.
//
// Start with Cache, which holds the events that visitors have requested recently. Each Event has the settings, seat
// states and queue state of one event. It stays up to date through one stream of changes from the cluster, called a
// watch. A handler takes a View, a snapshot of an Event, to build its response. EventList has the names and dates of
// the events that are not offloaded.
package eventcache

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/process/cache"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// Config tells a Cache how to reach the cluster and how many events to keep.
type Config struct {
	Client *client.Client   // required
	Now    func() time.Time // required
	// LeaderTimeout is how long the leader of an event's shard may be silent before the event counts as leaderless. The
	// default is 1.2 seconds.
	LeaderTimeout time.Duration
	// Prepare is called for each new Event and must set its Joins field. Prepare is required.
	Prepare func(*Event)
	// EventsMax is the maximum number of cached events (default 512). When the cache is full, it evicts the least
	// recently used event that no browser is streaming.
	EventsMax int
}

const (
	eventsMaxDefault = 512
	// A healthy node sends an update every half second, so this timeout tolerates one missed update.
	leaderTimeoutDefault = 1200 * time.Millisecond
	// idleTimeout is how long an event stays in the cache after the last request for it.
	idleTimeout = 10 * time.Minute
	// refreshInterval is how often an event's settings are reloaded. Prices and rules may change during the sale.
	refreshInterval = 5 * time.Second
	readTimeout     = 5 * time.Second // for one read from the cluster
	// revisitWindow is the time within which a finished event must be requested again to enter the cache.
	revisitWindow = 10 * time.Second
	visitedMax    = 10_000
	// draftReloadPause is the minimum time between two reads that requests for drafts cause.
	draftReloadPause = 50 * time.Millisecond
	draftReadTimeout = time.Second
)

// Cache holds the events that visitors requested recently. It is safe for concurrent use.
type Cache struct {
	*EventList
	cfg Config
	ctx context.Context // cancelled when the server closes
	wg  *sync.WaitGroup

	mu      sync.RWMutex // guards the fields below
	byName  map[string]*Event
	byID    map[holdfast.EventID]*Event
	loading map[string]*pendingLoad

	visited cache.Cache[holdfast.EventID, bool] // the finished events that were requested within revisitWindow

	draftLock        chan struct{} // held by reloadDraft
	draftReadEndedAt time.Time     // guarded by draftLock

	waitingVisitors atomic.Int64 // total of all cached queues, updated once a second; see PollShare
}

// A pendingLoad represents an event that is still being read from the cluster. All requests for that event wait for the
// same read.
type pendingLoad struct {
	done  chan struct{}
	event *Event
	err   error
}

// New returns a Cache. Its watch goroutines are tracked by wg and run until ctx is cancelled.
func New(ctx context.Context, wg *sync.WaitGroup, cfg Config) *Cache {
	cfg.LeaderTimeout = cmp.Or(cfg.LeaderTimeout, leaderTimeoutDefault)
	cfg.EventsMax = cmp.Or(cfg.EventsMax, eventsMaxDefault)
	return &Cache{EventList: newEventList(ctx, cfg.Client, cfg.Now), cfg: cfg, ctx: ctx, wg: wg,
		draftLock: make(chan struct{}, 1), visited: cache.Cache[holdfast.EventID, bool]{Max: visitedMax},
		byName: map[string]*Event{}, byID: map[holdfast.EventID]*Event{}, loading: map[string]*pendingLoad{}}
}

// Get returns an event by its name or its id. Drafts are hidden from visitors, so they are reported as not found.
func (c *Cache) Get(ctx context.Context, name string) (*Event, error) {
	event, err := c.get(ctx, name)
	if err != nil {
		return nil, err
	}
	if !event.published() {
		c.reloadDraft(ctx, event)
		if !event.published() {
			return nil, apierror.NotFound("event")
		}
	}
	return event, c.linkRoom(ctx, event)
}

// DateOfOrder returns the event of an order that the visitor may see. Unlike Get, it also returns a draft.
func (c *Cache) DateOfOrder(ctx context.Context, id holdfast.EventID) (*Event, error) {
	event, err := c.get(ctx, id.String())
	if err != nil {
		return nil, err
	}
	return event, c.linkRoom(ctx, event)
}

// reloadDraft asks the leader for an event that the cache has as a draft, because it may just have been published.
// Requests share a read that starts after they have arrived. The reads of all drafts are sent one by one with pauses, so
// that visitors who know the names of drafts cannot overload the cluster. If the read fails, the event stays a draft.
func (c *Cache) reloadDraft(ctx context.Context, e *Event) {
	reloadsBefore := e.draftReloads.Load()
	select {
	case c.draftLock <- struct{}{}:
		defer func() { <-c.draftLock }()
	case <-ctx.Done():
		return
	}
	if e.draftReloads.Load() > reloadsBefore || e.leaderless(c.cfg.Now()) {
		return
	}
	time.Sleep(time.Until(c.draftReadEndedAt.Add(draftReloadPause)))
	e.draftReloads.Add(1)
	readCtx, cancel := context.WithTimeout(c.ctx, draftReadTimeout)
	defer cancel()
	if event, err := c.cfg.Client.Event(readCtx, e.Ref); err == nil {
		e.updateSettings(event, c.cfg.Now())
	}
	c.draftReadEndedAt = time.Now()
}

func (c *Cache) get(ctx context.Context, name string) (*Event, error) {
	c.mu.RLock()
	event := c.byName[name]
	if event == nil {
		if id, err := holdfast.ParseEventID(name); err == nil {
			event = c.byID[id]
		}
	}
	c.mu.RUnlock()
	if event == nil {
		summary, err := c.Find(ctx, name)
		if err != nil {
			return nil, err
		}
		if event, err = c.load(ctx, summary.EventRef); err != nil {
			return nil, err
		}
	}
	event.lastUsedAt.Store(c.cfg.Now().Unix())
	return event, nil
}

// OpenStream returns the named event for a handler that streams changes to a browser. The event stays in the cache
// until the handler calls done.
func (c *Cache) OpenStream(ctx context.Context, name string) (e *Event, done func(), err error) {
	for {
		if e, err = c.Get(ctx, name); err != nil {
			return nil, nil, err
		}
		e.openStreams.Add(1)
		c.mu.RLock()
		stillCached := c.byName[e.Ref.Name] == e
		c.mu.RUnlock()
		if stillCached {
			return e, func() { e.openStreams.Add(-1) }, nil
		}
		e.openStreams.Add(-1) // e was evicted in the meantime and gets no more changes: get the event again
	}
}

// load fetches an event from the cluster and caches it. Concurrent calls for the same event share one fetch.
func (c *Cache) load(ctx context.Context, ref holdfast.EventRef) (*Event, error) {
	c.mu.Lock()
	if event := c.byName[ref.Name]; event != nil {
		c.mu.Unlock()
		return event, nil
	}
	l := c.loading[ref.Name]
	if l == nil {
		l = &pendingLoad{done: make(chan struct{})}
		c.loading[ref.Name] = l
		c.wg.Go(func() { c.runLoad(l, ref) })
	}
	c.mu.Unlock()
	select {
	case <-l.done:
		return l.event, l.err
	case <-ctx.Done():
		return nil, &holdfast.Error{
			Kind:    holdfast.Unavailable,
			Message: "the event could not be read in time",
			Err:     ctx.Err(),
		}
	}
}

func (c *Cache) runLoad(l *pendingLoad, ref holdfast.EventRef) {
	defer close(l.done)
	ctx, cancel := context.WithTimeout(c.ctx, readTimeout)
	defer cancel()
	event, err := c.cfg.Client.Event(ctx, ref, client.AllowStale())
	var watched *Event
	if err == nil && c.isRarelyVisited(&event) {
		l.event = Snapshot(event, c.cfg.Now())
		c.cfg.Prepare(l.event)
	} else if err == nil {
		watched = c.watch(event)
		watched.awaitSeats(ctx)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.loading, ref.Name)
	l.err = err
	if watched == nil {
		return
	}
	if len(c.byName) >= c.cfg.EventsMax {
		l.err = c.evictOldest()
	}
	if l.err != nil {
		watched.cancel()
		return
	}
	l.event = watched
	c.byName[event.Name] = l.event
	c.byID[event.ID] = l.event
}

// isRarelyVisited notes a visit, and reports whether it is the first in a while to a finished event. Such a visit is
// answered from one read. A crawler would otherwise fill the cache with watches, each of which costs messages or a file.
func (c *Cache) isRarelyVisited(event *view.Event) bool {
	if !event.Offloaded && !event.Over {
		return false
	}
	_, again := c.visited.Get(event.ID)
	c.visited.Set(event.ID, true, revisitWindow)
	return !again
}

// watch creates the cache entry for an event and keeps it up to date in the background.
func (c *Cache) watch(event view.Event) *Event {
	ctx, cancel := context.WithCancel(c.ctx)
	e := newEvent(event, c.cfg.LeaderTimeout, c.cfg.Now())
	e.cancel = cancel
	c.cfg.Prepare(e)
	e.lastUsedAt.Store(c.cfg.Now().Unix())
	c.wg.Go(func() { e.followChanges(ctx, c.cfg.Client, c.cfg.Now) })
	c.wg.Go(func() { e.watchLeader(ctx, c.cfg.Now) })
	c.wg.Go(func() {
		e.refresh(ctx, c.cfg.Client, c.cfg.Now)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.evict(e) // if the event was deleted, a new one may take its name
	})
	return e
}

// evictOldest removes from the cache the least recently used event that has no open streams. The caller must hold c.mu.
func (c *Cache) evictOldest() error {
	var oldest *Event
	for _, e := range c.byName {
		if e.openStreams.Load() == 0 && (oldest == nil || e.lastUsedAt.Load() < oldest.lastUsedAt.Load()) {
			oldest = e
		}
	}
	if oldest == nil {
		return &holdfast.Error{
			Kind:       holdfast.Overloaded,
			RetryAfter: 10 * time.Second,
			Message:    "too many events are open at once",
		}
	}
	c.evict(oldest)
	return nil
}

// evict removes an event from the cache and stops its background updates. The caller must hold c.mu.
func (c *Cache) evict(e *Event) {
	e.cancel()
	if c.byName[e.Ref.Name] == e {
		delete(c.byName, e.Ref.Name)
		delete(c.byID, e.Ref.ID)
	}
}

// EvictIdle evicts events that had no request for idleTimeout. It runs until the server closes.
func (c *Cache) EvictIdle() {
	for range timing.Ticks(c.ctx, time.Minute) {
		before := c.cfg.Now().Add(-idleTimeout).Unix()
		for _, e := range c.Cached() {
			c.mu.Lock()
			if e.lastUsedAt.Load() < before && e.openStreams.Load() == 0 {
				c.evict(e)
			}
			c.mu.Unlock()
		}
	}
}

// IfCached returns the event, or nil if it is not in the cache. It does not count as a use.
func (c *Cache) IfCached(id holdfast.EventID) *Event {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.byID[id]
}

// Cached returns all events that are currently in the cache.
func (c *Cache) Cached() []*Event {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return slices.Collect(maps.Values(c.byName))
}

// WakeStreams wakes the handlers that stream updates to browsers, so that they notice that the server is stopping.
func (c *Cache) WakeStreams() {
	for _, e := range c.Cached() {
		e.mu.Lock()
		e.wake()
		e.mu.Unlock()
	}
}
