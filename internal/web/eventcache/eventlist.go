package eventcache

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

// EventList caches the list of the cluster's events, which it reads from the directory (shard 0). A lookup of an
// unknown name reloads the list, because the event may be new. Concurrent lookups share that reload.
type EventList struct {
	readCluster func(context.Context, ...client.ReadOption) ([]holdfast.EventSummary, error) // Client.Events

	ctx context.Context // cancelled when the server closes
	now func() time.Time

	readLock    chan struct{} // held during a read from the cluster; take it before mu
	readEndedAt time.Time     // when the last read finished; guarded by readLock

	mu             sync.RWMutex            // guards the fields below
	list           []holdfast.EventSummary // ordered by id
	loadedAt       time.Time               // when list was read
	failedAt       time.Time               // when a read last failed at all nodes
	failure        error                   // the error at failedAt; nil after a later successful read
	readsStarted   uint64                  // counts the reads from the cluster, which gives each a sequence number
	lastLeaderRead uint64                  // sequence number of the last read answered by the leader
	leaderFailedAt time.Time               // when the leader last failed to answer
	leaderFailure  error                   // the error at leaderFailedAt; nil if the leader answered the last read
}

const (
	// listMaxAge is how long the cached list of events is used before it is reloaded.
	listMaxAge = 2 * time.Second
	// listTimeout is the time limit for reading the event list. It is short because the /readyz health check waits for
	// that read.
	listTimeout = 2 * time.Second
	// reloadIntervalMin is the minimum time between list reloads caused by unknown event names. It keeps requests with
	// wrong names from overloading the cluster.
	reloadIntervalMin = 200 * time.Millisecond
)

func newEventList(ctx context.Context, c *client.Client, now func() time.Time) *EventList {
	return &EventList{readCluster: c.Events, ctx: ctx, now: now, readLock: make(chan struct{}, 1)}
}

// List returns all events, ordered by id. The list is cached for listMaxAge, or longer if the cluster is unreachable.
func (l *EventList) List(ctx context.Context) ([]holdfast.EventSummary, error) {
	if list, err, ok := l.cached(); ok {
		return list, err
	}
	if err := l.lockReading(ctx); err != nil {
		return nil, err
	}
	defer l.unlockReading()
	if list, err, ok := l.cached(); ok {
		return list, err // another request refreshed the list while this one waited for the lock
	}
	return l.read()
}

func (l *EventList) lockReading(ctx context.Context) error {
	select {
	case l.readLock <- struct{}{}:
		return nil
	case <-ctx.Done():
		return &holdfast.Error{
			Kind:    holdfast.Unavailable,
			Message: "the list of events could not be read in time",
			Err:     ctx.Err(),
		}
	}
}

func (l *EventList) unlockReading() { <-l.readLock }

// read loads the event list from the cluster. It ignores the caller's cancellation, so that an aborted request does not
// count as a cluster failure. The caller must have called lockReading.
func (l *EventList) read() ([]holdfast.EventSummary, error) {
	l.mu.Lock()
	l.readsStarted++
	sequence := l.readsStarted
	l.mu.Unlock()
	ctx, cancel := context.WithTimeout(l.ctx, listTimeout)
	defer cancel()
	leaderCtx, stop := context.WithTimeout(ctx, listTimeout/2)
	fresh, leaderErr := l.readCluster(leaderCtx)
	stop()
	err := leaderErr
	// The leader did not answer, so accept a possibly stale list from any node.
	if leaderErr != nil {
		fresh, err = l.readCluster(ctx, client.AllowStale())
	}
	l.readEndedAt = time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.leaderFailure = leaderErr
	if leaderErr != nil {
		l.leaderFailedAt = l.now()
	}
	if err != nil {
		l.failedAt = l.now()
		l.failure = err
		if l.list != nil {
			return l.list, nil
		}
		return nil, err
	}
	known := l.list
	if leaderErr == nil {
		l.lastLeaderRead = sequence
		known = nil // the leader's list is complete, so an event that it lacks was deleted
	}
	l.list = mergeEvents(fresh, known)
	l.loadedAt = l.now()
	l.failure = nil
	return l.list, nil
}

// mergeEvents returns the freshly read list plus any previously known events that it lacks, because a lagging node may
// not know the newest events. The result is never nil.
func mergeEvents(fresh, known []holdfast.EventSummary) []holdfast.EventSummary {
	all := append([]holdfast.EventSummary{}, fresh...)
	for _, e := range known {
		if !slices.ContainsFunc(fresh, func(f holdfast.EventSummary) bool { return f.ID == e.ID }) {
			all = append(all, e)
		}
	}
	slices.SortFunc(all, func(a, b holdfast.EventSummary) int { return cmp.Compare(a.ID, b.ID) })
	return all
}

// cached returns the cached event list, or ok == false if it must be reloaded. After a failed reload, it keeps
// returning the old list (or the error) for listMaxAge, so that requests do not each wait for another timeout.
func (l *EventList) cached() (list []holdfast.EventSummary, err error, ok bool) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	now := l.now()
	switch {
	case l.list != nil && now.Sub(l.loadedAt) < listMaxAge:
		return l.list, nil, true
	case l.failure == nil || now.Sub(l.failedAt) >= listMaxAge:
		return nil, nil, false
	case l.list != nil:
		return l.list, nil, true
	}
	return nil, l.failure, true
}

// LoadedAt returns when the list was last read successfully.
func (l *EventList) LoadedAt() time.Time {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.loadedAt
}

// Find returns the event with the given name or id. Only the leader of shard 0, which lists all events, can confirm
// that an event does not exist. While that leader is unreachable, an unknown name therefore yields an error of kind
// holdfast.Unavailable instead of holdfast.NotFound.
func (l *EventList) Find(ctx context.Context, name string) (event holdfast.EventSummary, err error) {
	if len(name) > holdfast.NameBytesMax {
		return event, apierror.NotFound("event")
	}
	l.mu.RLock()
	readsBefore := l.readsStarted
	l.mu.RUnlock()
	list, err := l.List(ctx)
	if err != nil {
		return event, err
	}
	if event, found := findEvent(list, name); found {
		return event, nil
	}
	if err := l.lockReading(ctx); err != nil {
		return event, err
	}
	defer l.unlockReading()
	if event, found, err := l.findSince(readsBefore, name); found || err != nil {
		return event, err // another request refreshed the list while this one waited for the lock
	}
	time.Sleep(time.Until(l.readEndedAt.Add(reloadIntervalMin)))
	if _, err := l.read(); err != nil {
		return event, err
	}
	event, _, err = l.findSince(readsBefore, name)
	return event, err
}

// findSince looks up an event in the cached list. readsBefore is the value of l.readsStarted when the visitor's request
// began. A missing event is reported as holdfast.NotFound only if the list came from the leader after the request
// began, because an older list may predate the event. If found is false and err is nil, the caller must reload the
// list.
func (l *EventList) findSince(readsBefore uint64, name string) (event holdfast.EventSummary, found bool, err error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	event, found = findEvent(l.list, name)
	switch {
	case found:
		return event, true, nil
	case l.lastLeaderRead > readsBefore:
		return event, false, apierror.NotFound("event")
	case l.leaderFailure != nil && l.now().Sub(l.leaderFailedAt) < listMaxAge:
		return event, false, &holdfast.Error{Kind: holdfast.Unavailable, RetryAfter: listMaxAge,
			Message: "the event is not known here, and the cluster's directory does not answer", Err: l.leaderFailure}
	}
	return event, false, nil
}

func findEvent(list []holdfast.EventSummary, name string) (event holdfast.EventSummary, found bool) {
	at := slices.IndexFunc(list, func(e holdfast.EventSummary) bool { return e.Name == name || e.ID.String() == name })
	if at < 0 {
		return event, false
	}
	return list[at], true
}
