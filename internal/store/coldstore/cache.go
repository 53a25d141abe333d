package coldstore

import (
	"context"
	"slices"
	"sync"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Cache holds read-only machines of the offloaded events that were read last. It is safe for concurrent use.
type Cache struct {
	bytesMax int
	// loading is held while an event is loaded. So readers of cold files take at most one core from the sales, and
	// readers of the same event share one load.
	loading chan struct{}

	mu     sync.Mutex
	recent []*cached // the most recently used is last
	bytes  int
}

type cached struct {
	hash  Hash
	bytes int

	mu      sync.Mutex
	machine *fsm.Machine
}

// machineBytes is about what a machine takes beyond its export, however small its event is.
const machineBytes = 256 << 10

// NewCache returns a cache of about bytesMax bytes of exports. It always keeps the last event, even a larger one.
func NewCache(bytesMax int) *Cache {
	return &Cache{bytesMax: bytesMax, loading: make(chan struct{}, 1)}
}

// With calls visit with the machine of an offloaded event, which no other goroutine uses meanwhile. If the cache lacks
// the event, it calls export first.
func (c *Cache) With(ctx context.Context, shard holdfast.ShardID, event *fsm.ColdEvent, export func() ([]byte, error),
	visit func(*fsm.Machine)) (err error) {
	entry := c.find(event.Hash)
	if entry == nil {
		if entry, err = c.load(ctx, shard, event, export); err != nil {
			return err
		}
	}
	entry.mu.Lock()
	defer entry.mu.Unlock()
	visit(entry.machine)
	return nil
}

func (c *Cache) find(hash Hash) *cached {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.IndexFunc(c.recent, func(e *cached) bool { return e.hash == hash })
	if i < 0 {
		return nil
	}
	entry := c.recent[i]
	c.recent = append(slices.Delete(c.recent, i, i+1), entry)
	return entry
}

func (c *Cache) load(ctx context.Context, shard holdfast.ShardID, event *fsm.ColdEvent,
	export func() ([]byte, error)) (*cached, error) {
	select {
	case c.loading <- struct{}{}:
		defer func() { <-c.loading }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if entry := c.find(event.Hash); entry != nil {
		return entry, nil
	}
	data, err := export()
	if err != nil {
		return nil, err
	}
	m, err := event.Open(shard, data)
	if err != nil {
		return nil, err
	}
	entry := &cached{hash: event.Hash, bytes: event.Bytes + machineBytes, machine: m}
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.bytes += entry.bytes; c.bytes > c.bytesMax && len(c.recent) > 0; c.recent = slices.Delete(c.recent, 0, 1) {
		c.bytes -= c.recent[0].bytes
	}
	c.recent = append(c.recent, entry)
	return entry, nil
}
