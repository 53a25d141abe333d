package eventcache

import (
	"context"
	"maps"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// This file finds an event by its name. One that is new or offloaded is not in the Listing, and needs a read.

// lookupPause is the minimum time between a lookup in which the leader has denied a name, and the next one. It keeps requests with
// wrong names from overloading the cluster. While a sale is short of CPU time, it follows every lookup: the page of an offloaded
// event costs as much as half an order, and crawlers open one after another.
const lookupPause = 200 * time.Millisecond

// A lookup asks the cluster for the names of all requests that have arrived before it began.
type lookup struct {
	events  map[string]holdfast.EventSummary // by name or id; zero for one that is not found
	missErr error                            // for the names that are not found
	done    chan struct{}
}

// Find returns the event with the given name or id. Only the leader of shard 0, which lists all events, can confirm
// that an event does not exist. While that leader is unreachable, an unknown name therefore yields an error of kind
// holdfast.Unavailable instead of holdfast.NotFound.
func (l *EventList) Find(ctx context.Context, name string) (none holdfast.EventSummary, _ error) {
	if len(name) > holdfast.NameBytesMax || !utf8.ValidString(name) { // either would fail the lookup for all its names
		return none, apierror.NotFound("event")
	}
	listing, err := l.List(ctx)
	if err != nil {
		return none, err
	}
	if i, found := listing.byName[name]; found {
		return listing.Events[i], nil
	}
	shared, err := l.joinLookup(name)
	if err != nil {
		return none, err
	}
	select {
	case l.lookupLock <- struct{}{}:
		l.runLookup(shared)
		<-l.lookupLock
	case <-shared.done:
	case <-ctx.Done():
		return none, errTooLate(ctx)
	}
	if e := shared.events[name]; e.ID != 0 {
		return e, nil
	}
	return none, shared.missErr
}

func errNoLeader(cause error) error {
	return &holdfast.Error{Kind: holdfast.Unavailable, RetryAfter: listMaxAge,
		Message: "the event is not known here, and the cluster's directory does not answer", Err: cause}
}

// joinLookup adds a name to the next lookup. It fails at once if no node has answered the last read of the list.
func (l *EventList) joinLookup(name string) (*lookup, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failure != nil {
		return nil, errNoLeader(l.failure)
	}
	if l.nextLookup == nil {
		l.nextLookup = &lookup{events: map[string]holdfast.EventSummary{}, done: make(chan struct{})}
	}
	l.nextLookup.events[name] = holdfast.EventSummary{}
	return l.nextLookup, nil
}

// runLookup runs a lookup, unless another request has. The caller must hold lookupLock.
func (l *EventList) runLookup(shared *lookup) {
	select {
	case <-shared.done:
		return
	default:
		defer close(shared.done)
	}
	time.Sleep(time.Until(l.nextLookupAt))
	l.mu.Lock()
	l.nextLookup = nil
	l.mu.Unlock()

	names := slices.Collect(maps.Keys(shared.events))
	leaderErr, _ := l.ask(func(ctx context.Context, opts ...client.ReadOption) error {
		for part := range slices.Chunk(names, holdfast.FilterNamesMax) {
			page, err := l.cluster.EventPage(ctx, holdfast.EventFilter{Names: part}, opts...)
			if err != nil {
				return err
			}
			for _, e := range page.Events {
				shared.events[e.Name] = e
				shared.events[e.ID.String()] = e
			}
		}
		return nil
	})
	if leaderErr != nil {
		shared.missErr = errNoLeader(leaderErr)
		return
	}
	shared.missErr = apierror.NotFound("event")
	if l.backlogged.Load() || slices.ContainsFunc(names, func(name string) bool { return shared.events[name].ID == 0 }) {
		l.nextLookupAt = time.Now().Add(lookupPause)
	}
	// Any other name than that of an offloaded event is that of a new event, or may be that of a new show.
	if slices.ContainsFunc(names, func(name string) bool { return shared.events[name].OffloadedAt.IsZero() }) {
		l.readLock <- struct{}{}
		l.update()
		<-l.readLock
	}
}
