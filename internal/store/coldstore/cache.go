package coldstore

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Cache holds read-only machines of the offloaded shows that were read last. It is safe for concurrent use.
type Cache struct {
	bytesMax int
	// loading is held while a show is loaded. So readers of cold files take at most one core from the sales, and
	// readers of the same show share one load.
	loading chan struct{}

	mu     sync.Mutex
	recent []*cached // the most recently used is last
}

type cached struct {
	hash   Hash
	bytes  int       // what it counts against Cache.bytesMax
	usedAt time.Time // guarded by Cache.mu

	mu      sync.Mutex
	machine *fsm.Machine
}

// machineBytes is about what a machine takes beyond its export, however small its show is.
const machineBytes = 256 << 10

// sharingDates is by how much, at most, the dates of a show divide what it counts. A report across shows goes back and
// forth between the shows of a season, and would otherwise load each of them once for every date.
const sharingDates = 8

// NewCache returns a cache of about bytesMax bytes of exports, or of up to sharingDates times that for shows with
// several dates. The largest show does not count, so that one of any size stays while others are read.
func NewCache(bytesMax int) *Cache {
	return &Cache{bytesMax: bytesMax, loading: make(chan struct{}, 1)}
}

// With calls visit with the machine of an offloaded show, which no other goroutine uses meanwhile. If the cache lacks
// the show, it calls export first.
func (c *Cache) With(ctx context.Context, shard holdfast.ShardID, show *fsm.ColdShow, export func() ([]byte, error),
	visit func(*fsm.Machine)) (err error) {
	entry := c.find(show.Hash)
	if entry == nil {
		if entry, err = c.load(ctx, shard, show, export); err != nil {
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
	entry.usedAt = time.Now()
	c.recent = append(slices.Delete(c.recent, i, i+1), entry)
	return entry
}

func (c *Cache) load(ctx context.Context, shard holdfast.ShardID, show *fsm.ColdShow,
	export func() ([]byte, error)) (*cached, error) {
	select {
	case c.loading <- struct{}{}:
		defer func() { <-c.loading }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if entry := c.find(show.Hash); entry != nil {
		return entry, nil
	}
	data, err := export()
	if err != nil {
		return nil, err
	}
	m, err := show.Open(shard, data)
	if err != nil {
		return nil, err
	}
	return c.add(show, m), nil
}

func (c *Cache) add(show *fsm.ColdShow, m *fsm.Machine) *cached {
	entry := &cached{hash: show.Hash, bytes: show.Bytes/min(show.Dates, sharingDates) + machineBytes, usedAt: time.Now(),
		machine: m}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.recent = append(c.recent, entry)
	for c.countedBytes() > c.bytesMax {
		c.recent = slices.Delete(c.recent, 0, 1)
	}
	return entry
}

func (c *Cache) countedBytes() int {
	total := 0
	largest := 0
	for _, entry := range c.recent {
		total += entry.bytes
		largest = max(largest, entry.bytes)
	}
	return total - largest
}

// DropUnusedSince frees the machines that were last read before a time.
func (c *Cache) DropUnusedSince(since time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.recent = slices.DeleteFunc(c.recent, func(entry *cached) bool { return entry.usedAt.Before(since) })
}
