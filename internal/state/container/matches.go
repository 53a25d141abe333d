package container

import (
	"bytes"
	"slices"
)

// This file compares containers by their content, because their layout depends on their history. Each Matches takes a
// pointer to a container of the same type that was built from the records: see package compare.

func (a *pagedArray) Matches(rebuilt any) bool {
	b := rebuilt.(*pagedArray)
	samePage := func(x, y page) bool { return bytes.Equal(x.items, y.items) }
	return a.count == b.count && slices.EqualFunc(a.leaves, b.leaves, func(x, y *leaf) bool {
		return x == y || slices.EqualFunc(x.pages[:], y.pages[:], samePage)
	})
}

// Matches reports whether both indexes find the same slots under the same hashes.
func (x *Index[S]) Matches(rebuilt any) bool { return x.hasCellsOf(&rebuilt.(*Index[S]).Cells) }

func (x *Cells) hasCellsOf(other *Cells) bool {
	if x.old.size == 0 && other.old.size == 0 && x.current.equals(&other.current) { // the usual case of a small index
		return x.count == other.count
	}
	for _, table := range []*hashTable{&other.current, &other.old} {
		for _, page := range table.pages {
			for _, cell := range page {
				if cell != 0 && other.tableFor(cell) == table && !x.hasCell(cell) {
					return false
				}
			}
		}
	}
	return x.count == other.count
}

func (t *hashTable) equals(other *hashTable) bool {
	return t.size == other.size && slices.EqualFunc(t.pages, other.pages, func(a, b []uint64) bool {
		return a != nil && b != nil && *(*[cellsPerPage]uint64)(a) == *(*[cellsPerPage]uint64)(b)
	})
}

func (x *Cells) hasCell(cell uint64) bool {
	slot, _ := find(x.tableFor(cell), cell, func(slot uint32) bool { return slot == uint32(cell) })
	return slot != 0
}

// Matches reports whether both wheels have the same deadlines for the same slots.
func (w *Wheel[S]) Matches(rebuilt any) bool {
	other := rebuilt.(*Wheel[S])
	return w.IsNoLaterThan(other) && other.IsNoLaterThan(w)
}

// IsNoLaterThan reports whether both wheels have the same slots, and none is due later in w than in the other.
func (w *Wheel[S]) IsNoLaterThan(other *Wheel[S]) bool {
	for slot := range S(other.links.Len()) {
		if other.Has(slot) && (!w.Has(slot) || w.Deadline(slot) > other.Deadline(slot)) {
			return false
		}
	}
	return w.count == other.count
}

// Matches reports whether both queues have the same slots with the same priorities, in the same order.
func (q *PriorityQueue[S]) Matches(rebuilt any) bool {
	other := rebuilt.(*PriorityQueue[S])
	return q.count == other.count && slices.EqualFunc(slices.Collect(q.All), slices.Collect(other.All), func(a, b S) bool {
		return a == b && q.nodes.At(uint32(a)).priority == other.nodes.At(uint32(b)).priority
	})
}

// Matches reports whether both tables have the same records.
func (t *Sorted) Matches(rebuilt any) bool {
	other := rebuilt.(*Sorted)
	return t.count == other.count &&
		slices.EqualFunc(slices.Collect(t.From(nil)), slices.Collect(other.From(nil)), bytes.Equal)
}
