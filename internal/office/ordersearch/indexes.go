package ordersearch

import (
	"context"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file has the indexes of a frontend, and their background work.

const (
	// followEvery is how long an erased name stays in the index of a frontend at which nobody searches.
	followEvery = time.Minute
	// unusedFor is how long an index is kept without a search.
	unusedFor = 7 * 24 * time.Hour
)

// Indexes has an Index for each organization whose staff have searched. It is safe for concurrent use. The zero value is empty, and
// does no work before the first call of Open.
type Indexes struct {
	size atomic.Int64

	mu             sync.Mutex
	byOrganization map[string]*openIndex
	ctx            context.Context // of the background work
	stop           context.CancelFunc
	isClosed       bool
	running        sync.WaitGroup
	loading        turn // one index at a time is completed in the background
}

type openIndex struct {
	*Index
	usedAt       time.Time
	isCompleting bool
}

// Open returns the index of an organization, or of all if that is empty. It knows of every change that was made before the call.
// All calls must pass the same client and vault; the vault may be nil.
func (all *Indexes) Open(ctx context.Context, c *client.Client, vault *person.Vault, organization string) (*Index, error) {
	all.mu.Lock()
	if all.byOrganization == nil {
		all.byOrganization = map[string]*openIndex{}
		all.loading = newTurn()
		all.ctx, all.stop = context.WithCancel(context.Background())
		if !all.isClosed {
			all.running.Go(all.run)
		}
	}
	open := all.byOrganization[organization]
	if open == nil {
		open = &openIndex{Index: &Index{client: c, vault: vault, organization: organization, size: &all.size, following: newTurn()}}
		all.byOrganization[organization] = open
	}
	open.usedAt = time.Now()
	all.mu.Unlock()
	return open.Index, open.follow(ctx, false)
}

// Follow removes what has changed from an organization's index, if it has one. Call it after an erasure. If it fails, the
// background work does it later.
func (all *Indexes) Follow(ctx context.Context, organization string) {
	all.mu.Lock()
	open := all.byOrganization[organization]
	all.mu.Unlock()
	if open != nil {
		_ = open.follow(ctx, false)
	}
}

// Complete reads the rest of an organization's events in the background. If that fails, the next search reads them.
func (all *Indexes) Complete(organization string) {
	all.mu.Lock()
	defer all.mu.Unlock()
	open := all.byOrganization[organization]
	if open == nil || open.isCompleting || all.isClosed {
		return
	}
	open.isCompleting = true
	all.running.Go(func() {
		if all.loading.take(all.ctx) == nil {
			_ = open.loadAll(all.ctx)
			all.loading.end()
		}
		all.mu.Lock()
		defer all.mu.Unlock()
		open.isCompleting = false
	})
}

func (all *Indexes) run() {
	for range timing.Ticks(all.ctx, followEvery) {
		for _, x := range all.dropUnused() {
			ctx, cancel := context.WithTimeout(all.ctx, followEvery)
			_ = x.follow(ctx, true) // the next tick tries again, and a search reports what is wrong
			cancel()
		}
	}
}

// dropUnused returns the indexes that are left.
func (all *Indexes) dropUnused() (left []*Index) {
	all.mu.Lock()
	defer all.mu.Unlock()
	maps.DeleteFunc(all.byOrganization, func(_ string, open *openIndex) bool {
		if time.Since(open.usedAt) < unusedFor {
			left = append(left, open.Index)
			return false
		}
		open.setEvents(nil)
		return true
	})
	return left
}

// Close ends the background work, and waits for it.
func (all *Indexes) Close() {
	all.mu.Lock()
	all.isClosed = true
	if all.stop != nil {
		all.stop()
	}
	all.mu.Unlock()
	all.running.Wait()
}
