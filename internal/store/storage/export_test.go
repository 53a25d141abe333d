package storage

import "github.com/hashicorp/raft"

// NewLogCache exports newLogCache for tests.
var NewLogCache = newLogCache

// CachedBytes returns the size of the cached entries. Uncached returns the store below the cache.
func (c *logCache) CachedBytes() int        { return c.bytes }
func (c *logCache) Uncached() raft.LogStore { return c.LogStore }
