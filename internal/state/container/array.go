// Package container has the data structures in which the state machine keeps its records, such as holds and buyers:
//
//	Array          a growable array with copy-on-write pages; the others build on it or on its Pool
//	Slab           stores records, and gives each a number, its slot; slot 0 means none
//	Index          a hash table from a record's key to its slot
//	Sorted         keeps records in the order of their keys
//	Lists          sorts slots into groups, such as the payments of each event
//	Wheel          finds the slots whose deadline has passed
//	PriorityQueue  keeps slots sorted by priority
//
// They replace Go's maps and slices for three reasons. An Array or Slab can be frozen in microseconds, so that another
// goroutine can write a snapshot while the state machine continues. Records refer to each other by slot and contain no
// pointers, so the garbage collector need not scan them. And iteration order is deterministic, so replicas that apply
// the same log stay identical.
package container

import (
	"github.com/holdfast-db/holdfast/internal/state/invariant"
	"slices"
	"sync/atomic"
	"unsafe"
)

// Array is a growable array with copy-on-write snapshots. Freeze returns a read-only view that another goroutine can
// read while the array's owner continues to write. All large tables of the state machine are stored in Arrays.
//
// Items are stored in pages of about 4 KiB, and pages are grouped into leaves of 64. Freeze copies only the pointers to
// the leaves. While a view is in use, the first write to a shared page copies that page (about half a microsecond), and
// its leaf if that is still shared.
//
// T must not contain pointers, so that the garbage collector does not scan the pages. The zero value is an empty array.
// Only the owner may call Edit, Grow, Freeze and Discard, and not concurrently. Any goroutine may call At and Len on a
// view until the view's Pin is released.
type Array[T any] struct {
	leaves []*leaf[T]
	count  uint32 // number of items
	shift  uint8  // a page has 1<<shift items

	sharing
	pool *Pool[T] // recycles pages; if nil, pages are allocated normally
}

// sharing tracks the read-only views of a copy-on-write container.
type sharing struct {
	frozen    bool      // true for a read-only view returned by Freeze
	viewCount uint64    // number of Freeze calls so far
	views     []viewRef // views that may still be in use, oldest first
}

// A leaf is a group of 64 pages. The generation of a leaf or page is the number of views (read-only copies of the
// array) that had been made when it was created. Only views made after that can share it with the array.
type leaf[T any] struct {
	generation uint64
	pages      [pagesPerLeaf]page[T]
}

type page[T any] struct {
	generation uint64
	items      []T // the items in use; the capacity is a whole page
}

// viewRef tracks a read-only view that may still share pages with the array.
type viewRef struct {
	number uint64 // sequence number of the view, starting at 1
	pin    *Pin
}

// A Pin keeps read-only views (see Array.Freeze) unchanged: until it is released, an array copies a page that such a
// view uses before writing to it. One pin can cover the views of many arrays. Any goroutine may release it.
type Pin struct{ released atomic.Bool }

// Release declares that the frozen views protected by this pin are no longer in use. It may be called more than once
// and from any goroutine.
func (p *Pin) Release() { p.released.Store(true) }

// Released reports whether the pin has been released.
func (p *Pin) Released() bool { return p.released.Load() }

const (
	PageBytes    = 4 << 10 // maximum size of one page of an Array
	pagesPerLeaf = 64
)

// NewArray returns an empty array that takes its pages from pool. Discard gives them back.
func NewArray[T any](pool *Pool[T]) Array[T] { return Array[T]{pool: pool} }

// Len returns the number of items.
func (a *Array[T]) Len() int { return int(a.count) }

// At returns item i for reading, valid until the next Edit or Grow. An index out of range panics. At is called several
// times for every command, so it must stay small enough to be inlined.
func (a *Array[T]) At(i uint32) *T {
	pageIndex := i >> a.shift
	return &a.leaves[pageIndex/pagesPerLeaf].pages[pageIndex%pagesPerLeaf].items[i&(1<<a.shift-1)]
}

// Edit returns item i for reading and writing, valid until the next Grow or Freeze. It invalidates pointers from At.
func (a *Array[T]) Edit(i uint32) *T {
	pageIndex := i >> a.shift
	if a.views != nil || a.frozen {
		a.copyShared(pageIndex)
	}
	return &a.leaves[pageIndex/pagesPerLeaf].pages[pageIndex%pagesPerLeaf].items[i&(1<<a.shift-1)]
}

// Grow extends the array to length n. The new items have the zero value.
func (a *Array[T]) Grow(n int) {
	if n < int(a.count) || uint64(n) >= 1<<32 {
		invariant.Fail("an array of %d items cannot grow to %d", a.count, n)
	}
	if a.leaves == nil {
		a.shift = pageShift[T]()
	}
	for int(a.count) < n {
		pageIndex := a.count >> a.shift
		if pageIndex/pagesPerLeaf == uint32(len(a.leaves)) {
			a.leaves = append(a.leaves, &leaf[T]{generation: a.viewCount})
		}
		a.copyShared(pageIndex)
		pg := &a.leaves[pageIndex/pagesPerLeaf].pages[pageIndex%pagesPerLeaf]
		if pg.items == nil {
			*pg = page[T]{generation: a.viewCount, items: a.newPage()}
		}
		pg.items = pg.items[:min(1<<a.shift, n-int(pageIndex)<<a.shift)]
		a.count = pageIndex<<a.shift + uint32(len(pg.items))
	}
}

// Freeze returns a read-only view of the current items. The view stays valid until pin.Release is called.
func (a *Array[T]) Freeze(pin *Pin) Array[T] {
	a.addView(pin)
	return Array[T]{leaves: slices.Clone(a.leaves), count: a.count, shift: a.shift, sharing: sharing{frozen: true}}
}

// Discard empties the array. Its pages go back to the pool, except those that a read-only view still uses.
func (a *Array[T]) Discard() {
	newest := a.newestView()
	if a.pool != nil {
		for _, l := range a.leaves {
			for k := range l.pages {
				if pg := &l.pages[k]; pg.items != nil && pg.generation >= newest {
					a.pool.Put(pg.items)
				}
			}
		}
	}
	*a = Array[T]{pool: a.pool}
}

// copyShared copies a page, and the group of pages (leaf) that holds it, if a read-only view still uses them.
func (a *Array[T]) copyShared(pageIndex uint32) {
	if a.frozen {
		invariant.Fail("write to a frozen view")
	}
	newest := a.newestView()
	l := a.leaves[pageIndex/pagesPerLeaf]
	if l.generation < newest {
		copied := *l
		copied.generation = a.viewCount
		l = &copied
		a.leaves[pageIndex/pagesPerLeaf] = l
	}
	if pg := &l.pages[pageIndex%pagesPerLeaf]; pg.items != nil && pg.generation < newest {
		items := a.newPage()[:len(pg.items)]
		copy(items, pg.items)
		*pg = page[T]{generation: a.viewCount, items: items}
	}
}

func (a *sharing) addView(pin *Pin) {
	a.dropReleased()
	a.viewCount++
	a.views = append(a.views, viewRef{a.viewCount, pin})
}

// newestView returns the number of the newest view that is not released, or 0 if there is none.
func (a *sharing) newestView() uint64 {
	if a.views == nil {
		return 0
	}
	if a.views[len(a.views)-1].pin.Released() {
		a.dropReleased()
		if a.views == nil {
			return 0
		}
	}
	return a.views[len(a.views)-1].number
}

// dropReleased removes the views that are no longer in use from a.views.
func (a *sharing) dropReleased() {
	a.views = slices.DeleteFunc(a.views, func(s viewRef) bool { return s.pin.Released() })
	if len(a.views) == 0 {
		a.views = nil
	}
}

// newPage returns an empty slice whose capacity is one page. The memory is zeroed.
func (a *Array[T]) newPage() []T {
	if a.pool != nil {
		return a.pool.Take(1 << a.shift)[:0]
	}
	return make([]T, 0, 1<<a.shift)
}

// pageShift returns the largest shift for which 1<<shift items fit into a page.
func pageShift[T any]() (shift uint8) {
	var item T
	for unsafe.Sizeof(item)<<(shift+1) <= PageBytes {
		shift++
	}
	return shift
}

// Pool keeps discarded pages for reuse, so that short-lived arrays cause no work for the garbage collector. The owner
// limits its size with Trim.
type Pool[T any] struct{ free [][]T }

// Put adds a spare memory page to the pool, for reuse.
func (p *Pool[T]) Put(items []T) { p.free = append(p.free, items[:cap(items)]) }

// Len returns the number of spare pages.
func (p *Pool[T]) Len() int { return len(p.free) }

// Take returns a zeroed memory page of n items. All pages of one pool must have the same length.
func (p *Pool[T]) Take(n int) []T {
	last := len(p.free) - 1
	if last < 0 {
		return make([]T, n)
	}
	items := p.free[last]
	p.free[last] = nil
	p.free = p.free[:last]
	clear(items)
	return items
}

// Trim shrinks the pool to at most max free pages.
func (p *Pool[T]) Trim(max int) {
	if len(p.free) > max {
		clear(p.free[max:])
		p.free = p.free[:max]
	}
}
