package conn

import (
	"context"
	"maps"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// eventCache maps event names and ids to fully resolved EventRefs. It is immutable: an update replaces it with a copy.
type eventCache struct {
	byName map[string]holdfast.EventRef
	byID   map[holdfast.EventID]holdfast.EventRef
}

func (n *eventCache) find(event holdfast.EventRef) (holdfast.EventRef, bool) {
	found, ok := n.byName[event.Name]
	if event.ID != 0 {
		found, ok = n.byID[event.ID]
	}
	return found, ok
}

// Resolve fills in the ID and Shard of an EventRef, from the cache or by asking the cluster.
func (c *Conn) Resolve(ctx context.Context, event holdfast.EventRef) (holdfast.EventRef, error) {
	event, err := c.lookUp(ctx, event)
	if shard, moved := (*c.movedEvents.Load())[event.ID]; moved {
		event.Shard = shard
	}
	return event, err
}

// RecordMove caches an event's new shard, which then overrides the shard in any EventRef that callers pass.
func (c *Conn) RecordMove(event holdfast.EventID, to holdfast.ShardID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	moved := maps.Clone(*c.movedEvents.Load())
	moved[event] = to
	c.movedEvents.Store(&moved)
}

func (c *Conn) lookUp(ctx context.Context, event holdfast.EventRef) (holdfast.EventRef, error) {
	if event.ID != 0 && event.Shard != holdfast.Directory {
		return event, nil
	}
	if event.ID == 0 && event.Name == "" {
		return event, Invalid("event", "the event's name or number is missing")
	}
	if found, ok := c.events.Load().find(event); ok {
		return found, nil
	}
	return c.FindListed(ctx, event)
}

// FindListed finds an event in the cluster's current list, by its ID or else by its name.
func (c *Conn) FindListed(ctx context.Context, event holdfast.EventRef) (holdfast.EventRef, error) {
	all, err := c.Events(ctx)
	if err != nil {
		return event, err
	}
	for _, e := range all {
		if e.ID == event.ID || event.ID == 0 && e.Name == event.Name {
			return e.EventRef, nil
		}
	}
	name := event.Name
	if event.ID != 0 {
		name = event.ID.String()
	}
	return event, &holdfast.Error{Kind: holdfast.NotFound, Field: "event", Message: "the event does not exist: " + name}
}

// Events returns all events of the cluster, ordered by id. It caches their shards.
func (c *Conn) Events(ctx context.Context, opts ...ReadOption) ([]holdfast.EventSummary, error) {
	events, err := AskDirectory(ctx, c, query.Events, query.None{}, opts...)
	if err == nil {
		c.CacheEvents(events...)
	}
	return events, err
}

// CacheEvents adds events to the cache. It keeps cached events that are not in the list, because the list may come from
// a lagging member. It does not cache a draft's name: any client may delete the draft and reuse the name.
func (c *Conn) CacheEvents(events ...holdfast.EventSummary) {
	c.mu.Lock()
	defer c.mu.Unlock()
	old := c.events.Load()
	known := &eventCache{byName: map[string]holdfast.EventRef{}, byID: map[holdfast.EventID]holdfast.EventRef{}}
	maps.Copy(known.byName, old.byName)
	maps.Copy(known.byID, old.byID)
	for _, e := range events {
		known.byID[e.ID] = e.EventRef
		if e.Published {
			known.byName[e.Name] = e.EventRef
		} else if known.byName[e.Name].ID < e.ID { // the name has passed to this draft
			delete(known.byName, e.Name)
		}
	}
	c.events.Store(known)
}

// EvictEvent removes an event from the cache.
func (c *Conn) EvictEvent(ref holdfast.EventRef) {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := &eventCache{byName: maps.Clone(c.events.Load().byName), byID: maps.Clone(c.events.Load().byID)}
	delete(known.byName, ref.Name)
	delete(known.byID, ref.ID)
	c.events.Store(known)
}

// DeletedError is the error for a request about a draft that was deleted.
func DeletedError(op, name string) error {
	return &holdfast.Error{Kind: holdfast.NotFound, Op: op, Field: "event", Message: "the event was deleted: " + name}
}
