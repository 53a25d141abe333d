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
)

// EventList keeps a copy of the list of the events that are not offloaded. It reads that list once, and then asks only
// for its changes. lookup.go finds the other events by their names. It is safe for concurrent use.
type EventList struct {
	cluster eventLister
	ctx     context.Context // cancelled when the server closes
	now     func() time.Time

	readLock     chan struct{} // held while the copy is updated; take it before mu
	lookupLock   chan struct{} // held while names are looked up; take it before mu
	nextLookupAt time.Time     // see lookupPause; guarded by lookupLock
	backlogged   atomic.Bool   // visitors wait for their turn while the cores are busy

	mu             sync.RWMutex // guards the fields below
	listing        *Listing     // nil until a read succeeds
	version        holdfast.EventListVersion
	loadedAt       time.Time // when a read last succeeded
	expiresAt      time.Time // until then, requests get listing or failure without a read
	failure        error     // of the last read, if it failed at all nodes
	leaderFailedAt time.Time
	leaderFailure  error   // nil if the directory's leader answered the last read
	nextLookup     *lookup // nil if no name waits
}

// eventLister is the part of client.Client that an EventList uses.
type eventLister interface {
	EventPage(context.Context, holdfast.EventFilter, ...client.ReadOption) (holdfast.EventPage, error)
	EventChanges(context.Context, holdfast.EventListVersion, ...client.ReadOption) (holdfast.EventChanges, error)
}

// A Listing has the events that are not offloaded. It never changes, and EventList.List returns the same one until an
// event does.
type Listing struct {
	Events []holdfast.EventSummary // ordered by id
	byName map[string]int          // the index of each name and each id
}

const (
	// listMaxAge is how long the copy is used before the cluster is asked for changes. After a failed read, requests get
	// the old copy for as long, so that they do not each wait for another timeout.
	listMaxAge = 2 * time.Second
	// listTimeout is the time limit for reading the event list. It is short because the /readyz health check waits for
	// that read.
	listTimeout = 2 * time.Second
)

func newEventList(ctx context.Context, cluster eventLister, now func() time.Time) *EventList {
	return &EventList{cluster: cluster, ctx: ctx, now: now, readLock: make(chan struct{}, 1),
		lookupLock: make(chan struct{}, 1)}
}

// List returns the events that are not offloaded. The result is up to listMaxAge old, or older if the cluster is
// unreachable.
func (l *EventList) List(ctx context.Context) (*Listing, error) {
	if listing, fresh, err := l.cached(); fresh {
		return listing, err
	}
	select {
	case l.readLock <- struct{}{}:
		defer func() { <-l.readLock }()
	case <-ctx.Done():
		return nil, errTooLate(ctx)
	}
	if _, fresh, _ := l.cached(); !fresh { // another request may have updated it while this one waited
		l.update()
	}
	listing, _, err := l.cached()
	return listing, err
}

// Unfinished returns the events of List that may still sell.
func (l *EventList) Unfinished(ctx context.Context) ([]holdfast.EventSummary, error) {
	listing, err := l.List(ctx)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(listing.Events), func(e holdfast.EventSummary) bool { return e.Finished }), nil
}

func errTooLate(ctx context.Context) error {
	return &holdfast.Error{Kind: holdfast.Unavailable, Message: "the list of events could not be read in time",
		Err: ctx.Err()}
}

func (l *EventList) cached() (listing *Listing, fresh bool, err error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if l.listing == nil {
		err = l.failure
	}
	return l.listing, l.now().Before(l.expiresAt), err
}

// LoadedAt returns when the list was last read successfully.
func (l *EventList) LoadedAt() time.Time {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.loadedAt
}

// ask calls read for the directory's leader. If that fails, or has failed within listMaxAge, it calls read for any node,
// and returns the leader's error too. It ignores the cancellation of requests, so that an aborted one does not count as
// a cluster failure.
func (l *EventList) ask(read func(context.Context, ...client.ReadOption) error) (leaderErr, err error) {
	ctx, cancel := context.WithTimeout(l.ctx, listTimeout)
	defer cancel()
	l.mu.RLock()
	if l.now().Sub(l.leaderFailedAt) < listMaxAge {
		leaderErr = l.leaderFailure
	}
	l.mu.RUnlock()
	if leaderErr == nil {
		leaderCtx, stop := context.WithTimeout(ctx, listTimeout/2)
		leaderErr = read(leaderCtx)
		stop()
		l.mu.Lock()
		l.leaderFailure = leaderErr
		l.leaderFailedAt = l.now()
		l.mu.Unlock()
	}
	if leaderErr == nil {
		return nil, nil
	}
	return leaderErr, read(ctx, client.AllowStale())
}

// update brings the copy up to date. The caller must hold readLock.
func (l *EventList) update() {
	var changes holdfast.EventChanges
	leaderErr, err := l.ask(func(ctx context.Context, opts ...client.ReadOption) (err error) {
		changes, err = l.readChanges(ctx, opts)
		return err
	})
	listing := l.listing
	switch {
	case err != nil:
	case changes.Complete:
		listing = listing.with(changes)
	case leaderErr == nil:
		listing = (*Listing)(nil).with(changes)
	default:
		// A node that lags may lack the newest events, so keep those. The next update reads the whole list again.
		listing = listing.with(changes)
		changes.Version = holdfast.EventListVersion{}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failure = err
	l.expiresAt = l.now().Add(listMaxAge)
	if err == nil {
		l.listing = listing
		l.version = changes.Version
		l.loadedAt = l.now()
	}
}

// readChanges returns the changes since the copy's version. If the node does not know those, Complete is false and
// Changed has all events that are not offloaded.
func (l *EventList) readChanges(ctx context.Context, opts []client.ReadOption) (all holdfast.EventChanges, _ error) {
	if l.version != (holdfast.EventListVersion{}) {
		if changes, err := l.cluster.EventChanges(ctx, l.version, opts...); err != nil || changes.Complete {
			return changes, err
		}
	}
	filter := holdfast.EventFilter{InMemory: true}
	for more := true; more; more = filter.Cursor != "" {
		page, err := l.cluster.EventPage(ctx, filter, opts...)
		if err != nil {
			return all, err
		}
		all.Version = cmp.Or(all.Version, page.Version) // the first, so that no change between two pages is lost
		all.Changed = append(all.Changed, page.Events...)
		filter.Cursor = page.Next
	}
	return all, nil
}

// with returns the listing after changes. A nil listing is empty. The result is never nil.
func (old *Listing) with(changes holdfast.EventChanges) *Listing {
	if old != nil && len(changes.Changed)+len(changes.Deleted) == 0 {
		return old
	}
	byID := map[holdfast.EventID]holdfast.EventSummary{}
	for _, e := range slices.Concat(cmp.Or(old, &Listing{}).Events, changes.Changed) {
		byID[e.ID] = e
		if !e.OffloadedAt.IsZero() {
			delete(byID, e.ID)
		}
	}
	for _, id := range changes.Deleted {
		delete(byID, id)
	}
	next := &Listing{byName: make(map[string]int, 2*len(byID))}
	for i, id := range slices.Sorted(maps.Keys(byID)) {
		next.Events = append(next.Events, byID[id])
		next.byName[byID[id].Name] = i
		next.byName[id.String()] = i
	}
	return next
}
