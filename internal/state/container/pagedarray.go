package container

import (
	"reflect"
	"slices"
	"unsafe"

	"github.com/holdfast-db/holdfast/internal/process/invariant"
)

const (
	PageBytes    = 4 << 10 // maximum size of one page of an Array
	pagesPerLeaf = 64
)

// pagedArray implements Array for items of any one type without pointers. A page has the size of a whole number of items,
// and more than 2 KiB, so Go's allocator aligns it for every type.
type pagedArray struct {
	leaves    []*leaf
	count     uint32 // number of items
	shift     uint8  // a page has 1<<shift items
	itemBytes uintptr

	sharing
	pool *Pool[byte] // recycles pages; if nil, pages are allocated normally
}

// A leaf is a group of 64 pages. The generation of a leaf or page is the number of views (read-only copies of the
// array) that had been made when it was created. Only views made after that can share it with the array.
type leaf struct {
	generation uint64
	pages      [pagesPerLeaf]page
}

type page struct {
	generation uint64
	items      []byte // the items in use; the capacity is a whole page
}

// at returns the address of item i. Callers pass a.itemBytes as a constant, which saves a load and a multiplication.
func (a *pagedArray) at(i uint32, itemBytes uintptr) unsafe.Pointer {
	pageIndex := i >> a.shift
	items := a.leaves[pageIndex/pagesPerLeaf].pages[pageIndex%pagesPerLeaf].items
	return unsafe.Pointer(&items[uintptr(i&(1<<a.shift-1))*itemBytes])
}

func (a *pagedArray) edit(i uint32) unsafe.Pointer {
	if a.views != nil || a.frozen {
		a.copyShared(i >> a.shift)
	}
	return a.at(i, a.itemBytes)
}

// grow extends the array to n items. itemPointer is a nil pointer to their type.
func (a *pagedArray) grow(n int, itemPointer any) {
	if n == int(a.count)+1 {
		a.push(itemPointer)
	} else {
		a.growPages(n, itemPointer)
	}
}

// push adds one item with the zero value, and returns its address for writing.
func (a *pagedArray) push(itemPointer any) unsafe.Pointer {
	if a.count&(1<<a.shift-1) == 0 || a.views != nil || a.frozen {
		a.growPages(int(a.count)+1, itemPointer)
		return a.edit(a.count - 1)
	}
	// Nearly always the last page has room, and no view shares it.
	pageIndex := a.count >> a.shift
	pg := &a.leaves[pageIndex/pagesPerLeaf].pages[pageIndex%pagesPerLeaf]
	pg.items = pg.items[:uintptr(len(pg.items))+a.itemBytes]
	a.count++
	return unsafe.Pointer(&pg.items[uintptr(len(pg.items))-a.itemBytes])
}

func (a *pagedArray) growPages(n int, itemPointer any) {
	if n < int(a.count) || uint64(n) >= 1<<32 {
		invariant.Fail("an array of %d items cannot grow to %d", a.count, n)
	}
	if a.leaves == nil {
		a.setItemType(reflect.TypeOf(itemPointer).Elem())
	}
	for int(a.count) < n {
		pageIndex := a.count >> a.shift
		if pageIndex/pagesPerLeaf == uint32(len(a.leaves)) {
			a.leaves = append(a.leaves, &leaf{generation: a.viewCount})
		}
		a.copyShared(pageIndex)
		pg := &a.leaves[pageIndex/pagesPerLeaf].pages[pageIndex%pagesPerLeaf]
		if pg.items == nil {
			*pg = page{generation: a.viewCount, items: a.newPage()}
		}
		inPage := min(1<<a.shift, n-int(pageIndex)<<a.shift)
		pg.items = pg.items[:uintptr(inPage)*a.itemBytes]
		a.count = pageIndex<<a.shift + uint32(inPage)
	}
}

func (a *pagedArray) setItemType(item reflect.Type) {
	if item.Size() == 0 || hasPointers(item) {
		invariant.Fail("an array cannot store %s: it is empty, or contains a pointer", item)
	}
	a.itemBytes = item.Size()
	a.shift = pageShift(a.itemBytes)
}

// pageShift returns the largest shift for which 1<<shift items fit into a page.
func pageShift(itemBytes uintptr) (shift uint8) {
	for itemBytes<<(shift+1) <= PageBytes {
		shift++
	}
	return shift
}

func hasPointers(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Struct:
		for i := range t.NumField() {
			if hasPointers(t.Field(i).Type) {
				return true
			}
		}
		return false
	case reflect.Array:
		return hasPointers(t.Elem())
	}
	return t.Kind() > reflect.Complex128 // the kinds up to here are booleans and numbers
}

// Inlined, freeze would be compiled again for every type of record.
//
//go:noinline
func (a *pagedArray) freeze(pin *Pin) pagedArray {
	a.addView(pin)
	view := pagedArray{leaves: slices.Clone(a.leaves), count: a.count, shift: a.shift, itemBytes: a.itemBytes,
		sharing: sharing{frozen: true, viewCount: a.viewCount}} // by which a draft of the view knows that all pages are shared
	if pin.isDraft { // it treats the original as a view of itself
		view.sharing = sharing{viewCount: a.viewCount + 1, views: []viewRef{{a.viewCount + 1, pin}}}
	}
	return view
}

func (a *pagedArray) discard() {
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
	*a = pagedArray{pool: a.pool}
}

// ownPageEntry returns the entry of a page for writing. It copies the leaf if a read-only view still uses it.
func (a *pagedArray) ownPageEntry(pageIndex uint32) *page {
	if a.frozen {
		invariant.Fail("write to a frozen view")
	}
	l := a.leaves[pageIndex/pagesPerLeaf]
	if l.generation < a.newestView() {
		copied := *l
		copied.generation = a.viewCount
		l = &copied
		a.leaves[pageIndex/pagesPerLeaf] = l
	}
	return &l.pages[pageIndex%pagesPerLeaf]
}

// copyShared copies a page, and the group of pages (leaf) that holds it, if a read-only view still uses them.
func (a *pagedArray) copyShared(pageIndex uint32) {
	if pg := a.ownPageEntry(pageIndex); pg.items != nil && pg.generation < a.newestView() {
		items := a.newPage()[:len(pg.items)]
		copy(items, pg.items)
		*pg = page{generation: a.viewCount, items: items}
	}
}

// newPage returns an empty slice whose capacity is one page. The memory is zeroed.
func (a *pagedArray) newPage() []byte {
	size := int(a.itemBytes << a.shift)
	if a.pool != nil {
		return a.pool.Take(size)[:0]
	}
	return make([]byte, 0, size)
}
