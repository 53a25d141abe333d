// Package catalog keeps a node's list of all events, with the indexes that make a page of it cost as much as that page.
//
// No state machine has this list: the directory knows each event's name and shard, and the shard knows its title, its
// dates and whether it is finished. But every node has a replica of each. So a catalog is derived from the node's own
// replicas, and before each use Update copies what their logs of changes name. Nothing of it is stored or replicated.
package catalog

import (
	"math/rand/v2"
	"slices"
	"strings"
	"sync"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/changelog"
	"github.com/holdfast-db/holdfast/internal/state/directory"
)

// Replicas reads a node's state machines. Each function calls read under the machine's lock, or returns an error.
type Replicas struct {
	Directory func(read func(*directory.Machine)) error
	Shard     func(shard holdfast.ShardID, read func(*fsm.Machine)) error
}

// Catalog lists the events of a cluster. It is safe for concurrent use.
type Catalog struct {
	mu        sync.Mutex
	directory changelog.Reader
	shards    []changelog.Reader // shard 1 is at index 0

	events []*Event // indexed by id minus 1
	indexes

	epoch   uint64 // see holdfast.EventListVersion
	changes changelog.Log
}

// Event is what a catalog has of an event. It never changes; the catalog replaces it.
type Event struct {
	holdfast.EventSummary
	Deleted bool
	// Spec is the shard's description, or the directory's until the shard has the event. It is nil for an offloaded
	// event, and must not be modified.
	Spec *eventspec.Spec

	firstSpecBytes int // of the directory's description; 0 once the directory has dropped it
	size           *specSize
	searchText     string // what holdfast.EventFilter.Search looks at, in lower case
}

// specSize is computed when it is first needed, because most descriptions are never measured.
type specSize struct {
	once         sync.Once
	units, bytes int
}

// Size returns the number of the event's units, and the length of its longest encoded description. Spec must not be nil.
func (e *Event) Size() (units, bytes int) {
	e.size.once.Do(func() {
		e.size.units = e.Spec.Units()
		e.size.bytes = len(e.Spec.Append(nil))
	})
	return e.size.units, max(e.size.bytes, e.firstSpecBytes)
}

// New returns an empty catalog.
func New() *Catalog { return &Catalog{indexes: newIndexes(nil), epoch: rand.Uint64() | 1} }

// Update brings the catalog up to the state of the replicas. It fails only if the directory cannot be read. The events of
// a shard that cannot be read stay as they were, and new ones are listed as drafts.
func (c *Catalog) Update(replicas Replicas) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	changed := map[holdfast.EventID]*Event{}
	if err := replicas.Directory(func(m *directory.Machine) { c.readDirectory(m, changed) }); err != nil {
		return err
	}
	for i := range c.shards {
		shard := holdfast.ShardID(i + 1)
		if err := replicas.Shard(shard, func(m *fsm.Machine) { c.readShard(shard, m, changed) }); err != nil {
			c.shards[i] = changelog.Reader{} // read all of it when it is back
		}
	}
	c.replace(changed)
	return nil
}

// readDirectory adds to changed the events whose assignment has changed.
func (c *Catalog) readDirectory(m *directory.Machine, changed map[holdfast.EventID]*Event) {
	c.shards = append(c.shards, make([]changelog.Reader, max(m.Shards()-len(c.shards), 0))...)
	ids, complete := c.directory.Next(m.Changes())
	if !complete {
		for _, a := range m.Assignments() {
			ids = append(ids, a.Event)
		}
	}
	for _, id := range ids {
		a, _ := m.ByID(id)
		e := c.copyOf(id)
		e.EventRef = holdfast.EventRef{Name: a.Name, ID: id, Shard: a.Shard}
		e.Organization = a.Organization
		e.Show = a.Show
		e.Deleted = a.Deleted
		e.firstSpecBytes = a.FirstSpecBytes
		if c.byID(id) == nil && a.FirstSpec != nil {
			e.Title = a.FirstSpec.Title
			e.ShowTitle = a.FirstSpec.Details.ShowTitle
			e.setSpec(a.FirstSpec)
		}
		changed[id] = e
	}
}

// readShard adds to changed the events that the shard has changed, and completes those of its events that are there.
func (c *Catalog) readShard(shard holdfast.ShardID, m *fsm.Machine, changed map[holdfast.EventID]*Event) {
	ids, complete := c.shards[shard-1].Next(m.ListingChanges())
	if !complete {
		for _, e := range c.events {
			ids = append(ids, e.ID)
		}
	}
	for _, id := range ids {
		// An event that the directory has yet to assign to this shard is read when it does.
		if e := c.byID(id); e != nil && e.Shard == shard && changed[id] == nil {
			changed[id] = c.copyOf(id)
		}
	}
	for id, e := range changed {
		if e.Shard != shard {
			continue
		}
		listing, found := m.Listing(id)
		if !found {
			continue // it is being created or migrated
		}
		e.setListing(listing)
		e.setSpec(m.Spec(id))
		e.OffloadedAt = holdfast.WallTime(0)
		if cold := m.Cold(id); cold != nil {
			e.OffloadedAt = holdfast.WallTime(cold.OffloadedMs)
		}
	}
}

func (e *Event) setListing(l fsm.Listing) {
	e.Title = l.Title
	e.ShowTitle = l.ShowTitle
	e.Published = l.Published && e.Organization != eventspec.RehearsalOrganization // no list shows such a copy to visitors
	e.Finished = l.Finished
	e.StartsMs = l.StartsMs
	e.EndsMs = l.EndsMs
	e.DayOnly = l.DayOnly
	e.TimeZone = l.TimeZone
	e.Venue = l.Venue
	e.Performers = l.Performers
	e.IsSeason = l.IsSeason
}

func (e *Event) setSpec(spec *eventspec.Spec) {
	if spec != e.Spec {
		e.Spec = spec
		e.size = &specSize{}
	}
	e.VoucherShop = holdfast.VoucherKind{}
	if spec != nil && spec.Vouchers.Enabled {
		e.VoucherShop = spec.VoucherKind()
	}
}

// byID returns an event, even a deleted one, or nil.
func (c *Catalog) byID(id holdfast.EventID) *Event {
	if id == 0 || int(id) > len(c.events) {
		return nil
	}
	return c.events[id-1]
}

// copyOf returns a copy of an event that the caller may change; an empty one if the catalog does not have it yet.
func (c *Catalog) copyOf(id holdfast.EventID) *Event {
	if e := c.byID(id); e != nil {
		return new(*e)
	}
	return &Event{}
}

// insertionsMax is the number of changes above which sorting the indexes anew is cheaper than inserting into them.
const insertionsMax = 256

// replace puts changed events into the list and its indexes.
func (c *Catalog) replace(changed map[holdfast.EventID]*Event) {
	sortAnew := len(changed) > insertionsMax
	for id, e := range changed {
		if missing := int(id) - len(c.events); missing > 0 {
			c.events = append(c.events, make([]*Event, missing)...) // ids have no gaps, so changed has the others too
		}
		e.searchText = strings.ToLower(eventspec.JoinTitles(e.Title, e.ShowTitle) + " " + e.Name + " " + e.Venue)
		old := c.events[id-1]
		c.events[id-1] = e
		if old == nil || old.EventSummary != e.EventSummary || old.Deleted != e.Deleted {
			c.changes.Add(id)
		}
		if sortAnew {
			continue
		}
		if old != nil {
			c.remove(old)
		}
		c.insert(e)
	}
	if sortAnew {
		c.indexes = newIndexes(c.events)
	}
}

// Lookup returns the event with this id or, if id is 0, with this name. It returns nil if there is none.
func (c *Catalog) Lookup(id holdfast.EventID, name string) *Event {
	c.mu.Lock()
	defer c.mu.Unlock()
	if id != 0 {
		return c.byID(id)
	}
	return c.byName[name]
}

// InMemory returns the events of an organization that are neither offloaded nor deleted, ordered by id, and the number
// of the deleted ones whose placeholders are still in memory.
func (c *Catalog) InMemory(organization string) (events []*Event, deleted int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.ofOrganization[organization]
	if s == nil {
		return nil, 0
	}
	return slices.Clone(s.inMemory), s.deletedInMemory
}

// NewlyFinished returns up to limit events that are finished, and that the directory does not know to be.
func (c *Catalog) NewlyFinished(limit int) (ids []holdfast.EventID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.newlyFinished[:min(limit, len(c.newlyFinished))] {
		ids = append(ids, e.ID)
	}
	return ids
}
