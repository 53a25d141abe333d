package eventcache

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/frontend/apierror"
)

// Directory caches the list of the cluster's events. A lookup of an unknown name reloads the list, because the event
// may be new, and concurrent lookups share that reload. Names that still do not exist are cached briefly as not found.
type Directory struct {
	events func(context.Context, ...client.ReadOption) ([]client.EventSummary, error) // reads from the cluster
	ctx    context.Context                                                            // cancelled when the server closes
	now    func() time.Time

	reading    chan struct{}         // a lock for reading the list from the cluster; taken before mu
	lastRead   time.Time             // when the last read finished; guarded by the lock above
	mu         sync.RWMutex          // guards the fields below
	list       []client.EventSummary // ordered by id
	listAt     time.Time             // when list was read
	failedAt   time.Time             // when a read last failed at all members
	failure    error                 // the error at failedAt; nil after a later successful read
	reads      uint64                // number of cluster reads started so far
	leaderRead uint64                // sequence number of the last read answered by the leader
	noLeaderAt time.Time             // when the leader last failed to answer
	noLeader   error                 // the error at noLeaderAt; nil if the leader answered the last read
	absent     map[string]time.Time  // negative cache: unknown names and when each entry expires
}

const (
	// listMaxAge is how long the cached list of events is used before it is reloaded.
	listMaxAge = 2 * time.Second
	// listTimeout is the time limit for reading the event list. It is short because the /readyz health check waits for
	// that read.
	listTimeout = 2 * time.Second
	// missInterval is the minimum time between list reloads caused by unknown event names. It keeps requests with wrong
	// names from overloading the cluster.
	missInterval = 200 * time.Millisecond
	// absentLife is how long a not-found result is cached.
	absentLife = time.Second
	// absentMax is the maximum size of the Directory.absent map. The map is cleared when it is full.
	absentMax = 4096
)

func newDirectory(ctx context.Context, c *client.Client, now func() time.Time) *Directory {
	return &Directory{events: c.Events, ctx: ctx, now: now, reading: make(chan struct{}, 1)}
}

// List returns all events, ordered by id. The list is cached for listMaxAge, or longer if the cluster is unreachable.
func (d *Directory) List(ctx context.Context) ([]client.EventSummary, error) {
	if list, err, ok := d.cached(); ok {
		return list, err
	}
	if err := d.lockReading(ctx); err != nil {
		return nil, err
	}
	defer d.unlockReading()
	if list, err, ok := d.cached(); ok {
		return list, err // another request refreshed the list while this one waited for the lock
	}
	return d.read()
}

func (d *Directory) lockReading(ctx context.Context) error {
	select {
	case d.reading <- struct{}{}:
		return nil
	case <-ctx.Done():
		return &holdfast.Error{Kind: holdfast.Unavailable, Message: "the list of events could not be read in time", Err: ctx.Err()}
	}
}

func (d *Directory) unlockReading() { <-d.reading }

// read loads the event list from the cluster. It ignores the caller's cancellation, so that an aborted request does not
// count as a cluster failure. The caller must have called lockReading.
func (d *Directory) read() ([]client.EventSummary, error) {
	d.mu.Lock()
	d.reads++
	this := d.reads
	d.mu.Unlock()
	ctx, cancel := context.WithTimeout(d.ctx, listTimeout)
	defer cancel()
	strict, stop := context.WithTimeout(ctx, listTimeout/2)
	fresh, noLeader := d.events(strict)
	stop()
	err := noLeader
	// The leader did not answer, so accept a possibly stale list from any member.
	if noLeader != nil {
		fresh, err = d.events(ctx, client.AllowStale())
	}
	d.lastRead = time.Now()
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.noLeader = noLeader; noLeader != nil {
		d.noLeaderAt = d.now()
	}
	if err != nil {
		d.failedAt, d.failure = d.now(), err
		if d.list != nil {
			return d.list, nil
		}
		return nil, err
	}
	if noLeader == nil {
		d.leaderRead = this
	}
	d.list, d.listAt, d.failure = mergeEvents(fresh, d.list), d.now(), nil
	return d.list, nil
}

// mergeEvents returns the freshly read list plus any previously known events that it lacks. Events are never deleted,
// so a missing event only means that the list came from a lagging member.
func mergeEvents(fresh, known []client.EventSummary) []client.EventSummary {
	all := append([]client.EventSummary{}, fresh...)
	for _, e := range known {
		if !slices.ContainsFunc(fresh, func(f client.EventSummary) bool { return f.ID == e.ID }) {
			all = append(all, e)
		}
	}
	slices.SortFunc(all, func(a, b client.EventSummary) int { return cmp.Compare(a.ID, b.ID) })
	return all
}

// cached returns the cached event list, or ok == false if it must be reloaded. After a failed reload, it keeps
// returning the old list (or the error) for listMaxAge, so that requests do not each wait for another timeout.
func (d *Directory) cached() (list []client.EventSummary, err error, ok bool) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	now := d.now()
	switch {
	case d.list != nil && now.Sub(d.listAt) < listMaxAge:
		return d.list, nil, true
	case d.failure == nil || now.Sub(d.failedAt) >= listMaxAge:
		return nil, nil, false
	case d.list != nil:
		return d.list, nil, true
	}
	return nil, d.failure, true
}

// LastRead returns when the list was last read successfully.
func (d *Directory) LastRead() time.Time {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.listAt
}

// Find returns the event with the given name or id. Only the leader of the directory shard can confirm that an event
// does not exist. While that leader is unreachable, an unknown name therefore yields an error of kind
// holdfast.Unavailable instead of holdfast.NotFound.
func (d *Directory) Find(ctx context.Context, name string) (event client.EventSummary, err error) {
	if len(name) > holdfast.NameBytesMax {
		return event, apierror.NotFound("event")
	}
	d.mu.RLock()
	before := d.reads
	d.mu.RUnlock()
	list, err := d.List(ctx)
	if err != nil {
		return event, err
	}
	if event, found := findEvent(list, name); found {
		return event, nil
	}
	d.mu.RLock()
	until := d.absent[name]
	d.mu.RUnlock()
	if d.now().Before(until) {
		return event, apierror.NotFound("event")
	}
	if err := d.lockReading(ctx); err != nil {
		return event, err
	}
	defer d.unlockReading()
	if event, found, err := d.findSince(before, name); found || err != nil {
		return event, err // another request refreshed the list while this one waited for the lock
	}
	time.Sleep(time.Until(d.lastRead.Add(missInterval)))
	if _, err := d.read(); err != nil {
		return event, err
	}
	event, _, err = d.findSince(before, name)
	return event, err
}

// findSince looks up an event in the cached list. The first argument is the value of d.reads when the lookup began. A
// missing event is reported as holdfast.NotFound only if the leader has answered since then. If found is false and err
// is nil, the caller must refresh the list.
func (d *Directory) findSince(reads uint64, name string) (event client.EventSummary, found bool, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	event, found = findEvent(d.list, name)
	switch {
	case found:
		return event, true, nil
	case d.leaderRead > reads:
		if d.absent == nil || len(d.absent) >= absentMax {
			d.absent = map[string]time.Time{}
		}
		d.absent[name] = d.now().Add(absentLife)
		return event, false, apierror.NotFound("event")
	case d.noLeader != nil && d.now().Sub(d.noLeaderAt) < listMaxAge:
		return event, false, &holdfast.Error{Kind: holdfast.Unavailable, RetryAfter: listMaxAge,
			Message: "the event is not known here, and the cluster's directory does not answer", Err: d.noLeader}
	}
	return event, false, nil
}

func findEvent(list []client.EventSummary, name string) (event client.EventSummary, found bool) {
	at := slices.IndexFunc(list, func(e client.EventSummary) bool { return e.Name == name || e.ID.String() == name })
	if at < 0 {
		return event, false
	}
	return list[at], true
}
