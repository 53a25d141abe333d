package storage

import (
	"sync"

	"github.com/hashicorp/raft"
)

// logCacheBytes limits the total size of a shard's cached entries. It is enough to serve followers that are a few
// seconds behind. The Raft library's own cache limits the number of entries instead, which does not bound memory well:
// one entry can take half a MiB or more.
const logCacheBytes = 16 << 20

// logCache keeps the newest entries of a log in memory. It keeps the very entries that Raft passed to StoreLogs, not
// copies, so they must not be modified afterwards.
type logCache struct {
	raft.LogStore

	mu    sync.RWMutex
	tail  []*raft.Log // the newest entries, with consecutive indexes
	bytes int         // total data size of the entries in tail
}

func newLogCache(store raft.LogStore) *logCache { return &logCache{LogStore: store} }

func (c *logCache) GetLog(index uint64, out *raft.Log) error {
	c.mu.RLock()
	if len(c.tail) > 0 && index >= c.tail[0].Index && index-c.tail[0].Index < uint64(len(c.tail)) {
		*out = *c.tail[index-c.tail[0].Index]
		c.mu.RUnlock()
		return nil
	}
	c.mu.RUnlock()
	return c.LogStore.GetLog(index, out)
}

func (c *logCache) StoreLog(entry *raft.Log) error { return c.StoreLogs([]*raft.Log{entry}) }

func (c *logCache) StoreLogs(entries []*raft.Log) error {
	if err := c.LogStore.StoreLogs(entries); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range entries {
		if n := len(c.tail); n > 0 && e.Index != c.tail[n-1].Index+1 {
			c.tail = nil
			c.bytes = 0
		}
		c.tail = append(c.tail, e)
		c.bytes = c.bytes + len(e.Data)
	}
	drop := 0
	for ; c.bytes > logCacheBytes; drop++ {
		c.bytes -= len(c.tail[drop].Data)
		c.tail[drop] = nil // let the garbage collector free the evicted entry
	}
	c.tail = c.tail[drop:]
	return nil
}

func (c *logCache) DeleteRange(first, last uint64) error {
	c.mu.Lock()
	// Drop the whole cache if the deleted range overlaps it. This is rare, because Raft mostly deletes old entries and
	// the cache has only the newest.
	if n := len(c.tail); n > 0 && last >= c.tail[0].Index && first <= c.tail[n-1].Index {
		c.tail = nil
		c.bytes = 0
	}
	c.mu.Unlock()
	return c.LogStore.DeleteRange(first, last)
}
