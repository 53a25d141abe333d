package conn

import (
	"context"
	"maps"
	"sync"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// eventCache maps event names and ids to fully resolved EventRefs. It is safe for concurrent use.
type eventCache struct {
	mu     sync.RWMutex
	byName map[string]holdfast.EventRef
	byID   map[holdfast.EventID]holdfast.EventRef
}

func (n *eventCache) find(event holdfast.EventRef) (found holdfast.EventRef, ok bool) {
	n.mu.RLock()
	defer n.mu.RUnlock()
	if event.ID != 0 {
		found, ok = n.byID[event.ID]
	} else {
		found, ok = n.byName[event.Name]
	}
	return found, ok
}

func (n *eventCache) add(e *holdfast.EventSummary) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.byID == nil {
		n.byID = map[holdfast.EventID]holdfast.EventRef{}
		n.byName = map[string]holdfast.EventRef{}
	}
	n.byID[e.ID] = e.EventRef
	if e.Published {
		n.byName[e.Name] = e.EventRef
	} else if n.byName[e.Name].ID < e.ID {
		delete(n.byName, e.Name) // the name has passed to this draft
	}
}

func (n *eventCache) remove(ref holdfast.EventRef) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.byName, ref.Name)
	delete(n.byID, ref.ID)
}

// Resolve fills in the ID and Shard of an EventRef, from the cache or by asking the cluster.
func (c *Conn) Resolve(ctx context.Context, event holdfast.EventRef) (holdfast.EventRef, error) {
	event, err := c.lookUp(ctx, event)
	if shard, migrated := (*c.migratedEvents.Load())[event.ID]; migrated {
		event.Shard = shard
	}
	return event, err
}

// RecordMigration caches an event's new shard, which then overrides the shard in any EventRef that callers pass.
func (c *Conn) RecordMigration(event holdfast.EventID, to holdfast.ShardID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	migrated := maps.Clone(*c.migratedEvents.Load())
	migrated[event] = to
	c.migratedEvents.Store(&migrated)
}

func (c *Conn) lookUp(ctx context.Context, event holdfast.EventRef) (holdfast.EventRef, error) {
	if event.ID != 0 && event.Shard != holdfast.Directory {
		return event, nil
	}
	if event.ID == 0 && event.Name == "" {
		return event, Invalid("event", "the event's name or number is missing")
	}
	if found, ok := c.events.find(event); ok {
		return found, nil
	}
	return c.FindListed(ctx, event)
}

// FindListed finds an event in the cluster's current list, by its ID or else by its name.
func (c *Conn) FindListed(ctx context.Context, event holdfast.EventRef) (holdfast.EventRef, error) {
	name := event.Name
	if event.ID != 0 {
		name = event.ID.String()
	}
	notFound := &holdfast.Error{Kind: holdfast.NotFound, Field: "event", Message: "the event does not exist: " + name}
	if len(name) > holdfast.NameBytesMax {
		return event, notFound
	}
	page, err := c.EventPage(ctx, holdfast.EventFilter{Names: []string{name}})
	if err != nil {
		return event, err
	}
	for _, e := range page.Events {
		if e.ID == event.ID || event.ID == 0 && e.Name == event.Name {
			return e.EventRef, nil
		}
	}
	return event, notFound
}

// EventPage returns one page of the events that a filter selects. It caches their shards.
func (c *Conn) EventPage(ctx context.Context, filter holdfast.EventFilter, opts ...ReadOption) (holdfast.EventPage, error) {
	page, err := AskDirectory(ctx, c, query.Events, filter, opts...)
	c.CacheEvents(page.Events...)
	return page, err
}

// FindEvents returns the events of all pages that a filter selects.
func (c *Conn) FindEvents(
	ctx context.Context, filter holdfast.EventFilter, opts ...ReadOption,
) (events []holdfast.EventSummary, err error) {
	for {
		page, err := c.EventPage(ctx, filter, opts...)
		if err != nil {
			return nil, err
		}
		events = append(events, page.Events...)
		if page.Next == "" {
			return events, nil
		}
		filter.Cursor = page.Next
	}
}

// CacheEvents adds events to the cache. It does not cache a draft's name: any client may delete the draft and reuse the
// name.
func (c *Conn) CacheEvents(events ...holdfast.EventSummary) {
	for i := range events {
		c.events.add(&events[i])
	}
}

// EvictEvent removes an event from the cache.
func (c *Conn) EvictEvent(ref holdfast.EventRef) { c.events.remove(ref) }

// DeletedError is the error for a request about a draft that was deleted.
func DeletedError(op, name string) error {
	return &holdfast.Error{Kind: holdfast.NotFound, Op: op, Field: "event", Message: "the event was deleted: " + name}
}
