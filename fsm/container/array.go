// Package container has the data structures in which the state machine keeps its records: Array, Slab, Index, Wheel and
// PriorityQueue. They have three properties in common:
//
//   - An Array can be frozen in microseconds and read by another goroutine while its owner writes (copy-on-write pages).
//   - The records have no pointers, so the garbage collector does not scan them, even with millions of seats.
//   - The iteration order depends on the operations alone, so replicas that apply the same log stay identical.
//
// Records refer to each other by slot, a uint32 number; slot 0 means none.
package container

import (
	"github.com/holdfast-db/holdfast/fsm/invariant"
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

	frozen    bool      // true for a read-only view returned by Freeze
	viewCount uint64    // number of Freeze calls so far
	views     []viewRef // views that may still be in use, oldest first
	pool      *Pool[T]  // recycles pages; if nil, pages are allocated normally
}

// leaf groups 64 pages. The generation of a leaf or page is the array's viewCount when it was created. Views with a
// higher number share it, so it must be copied before a write.
type leaf[T any] struct {
	generation uint64
	pages      [leafPages]page[T]
}

type page[T any] struct {
	generation uint64
	items      []T // the items in use; the capacity is a whole page
}

// viewRef tracks a frozen view that may still share pages with the array.
type viewRef struct {
	number uint64 // sequence number of the view, starting at 1
	pin    *Pin
}

// A Pin marks frozen views as in use: until it is released, their arrays copy a shared page before writing to it. One
// pin can cover the views of many arrays. The reader may release it from any goroutine, and each array notices at its
// next write.
type Pin struct{ released atomic.Bool }

// Release removes the pin. It may be called more than once and from any goroutine.
func (l *Pin) Release() { l.released.Store(true) }

// Released reports whether the pin has been released.
func (l *Pin) Released() bool { return l.released.Load() }

const (
	PageBytes = 4 << 10
	leafPages = 64
)

// NewArray returns an empty array that takes its pages from a pool and returns them to it.
func NewArray[T any](pool *Pool[T]) Array[T] { return Array[T]{pool: pool} }

// Len returns the number of items.
func (p *Array[T]) Len() int { return int(p.count) }

// At returns item i for reading, valid until the next Edit or Grow. An index out of range panics. The function is the
// innermost step of every command and must stay small enough to be inlined.
func (p *Array[T]) At(i uint32) *T {
	k := i >> p.shift
	return &p.leaves[k/leafPages].pages[k%leafPages].items[i&(1<<p.shift-1)]
}

// Edit returns item i for reading and writing, valid until the next Grow or Freeze. It invalidates pointers from At.
func (p *Array[T]) Edit(i uint32) *T {
	k := i >> p.shift
	if p.views != nil || p.frozen {
		p.copyShared(k)
	}
	return &p.leaves[k/leafPages].pages[k%leafPages].items[i&(1<<p.shift-1)]
}

// Grow extends the array to length n. The new items have the zero value.
func (p *Array[T]) Grow(n int) {
	if n < int(p.count) || uint64(n) >= 1<<32 {
		invariant.Fail("an array of %d items cannot grow to %d", p.count, n)
	}
	if p.leaves == nil {
		p.shift = pageShift[T]()
	}
	for int(p.count) < n {
		k := p.count >> p.shift
		if k/leafPages == uint32(len(p.leaves)) {
			p.leaves = append(p.leaves, &leaf[T]{generation: p.viewCount})
		}
		p.copyShared(k)
		pg := &p.leaves[k/leafPages].pages[k%leafPages]
		if pg.items == nil {
			*pg = page[T]{generation: p.viewCount, items: p.newPage()}
		}
		pg.items = pg.items[:min(1<<p.shift, n-int(k)<<p.shift)]
		p.count = k<<p.shift + uint32(len(pg.items))
	}
}

// Freeze returns a view of the current items, which may be read until the pin is released.
func (p *Array[T]) Freeze(l *Pin) Array[T] {
	p.dropReleased()
	p.viewCount++
	p.views = append(p.views, viewRef{p.viewCount, l})
	return Array[T]{leaves: slices.Clone(p.leaves), count: p.count, shift: p.shift, frozen: true}
}

// Discard empties the array. Its pages go back to the pool, except those that a frozen view still uses.
func (p *Array[T]) Discard() {
	newest := p.newestView()
	if p.pool != nil {
		for _, l := range p.leaves {
			for k := range l.pages {
				if pg := &l.pages[k]; pg.items != nil && pg.generation >= newest {
					p.pool.Put(pg.items)
				}
			}
		}
	}
	*p = Array[T]{pool: p.pool}
}

// copyShared copies page k and its leaf if a view shares them.
func (p *Array[T]) copyShared(k uint32) {
	if p.frozen {
		invariant.Fail("write to a frozen view")
	}
	newest := p.newestView()
	l := p.leaves[k/leafPages]
	if l.generation < newest {
		copied := *l
		copied.generation = p.viewCount
		l = &copied
		p.leaves[k/leafPages] = l
	}
	if pg := &l.pages[k%leafPages]; pg.items != nil && pg.generation < newest {
		items := p.newPage()[:len(pg.items)]
		copy(items, pg.items)
		*pg = page[T]{generation: p.viewCount, items: items}
	}
}

// newestView returns the number of the newest view that is not released, or 0 if there is none.
func (p *Array[T]) newestView() uint64 {
	if p.views == nil {
		return 0
	}
	if p.views[len(p.views)-1].pin.Released() {
		p.dropReleased()
		if p.views == nil {
			return 0
		}
	}
	return p.views[len(p.views)-1].number
}

// dropReleased removes released views from the list.
func (p *Array[T]) dropReleased() {
	p.views = slices.DeleteFunc(p.views, func(s viewRef) bool { return s.pin.Released() })
	if len(p.views) == 0 {
		p.views = nil
	}
}

// newPage returns an empty slice with one page of zeroed capacity.
func (p *Array[T]) newPage() []T {
	if p.pool != nil {
		return p.pool.Take(1 << p.shift)[:0]
	}
	return make([]T, 0, 1<<p.shift)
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

func (s *Pool[T]) Put(items []T) { s.free = append(s.free, items[:cap(items)]) }

// Len returns the number of spare pages.
func (s *Pool[T]) Len() int { return len(s.free) }

func (s *Pool[T]) Take(n int) []T {
	last := len(s.free) - 1
	if last < 0 {
		return make([]T, n)
	}
	items := s.free[last]
	s.free[last] = nil
	s.free = s.free[:last]
	clear(items)
	return items
}

// Trim keeps at most max pages.
func (s *Pool[T]) Trim(max int) {
	if len(s.free) > max {
		clear(s.free[max:])
		s.free = s.free[:max]
	}
}
