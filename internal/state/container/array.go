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
//
// The compiler builds all methods of a generic type again in every package that can see the type, even through a private
// field, and the state machine has 30 kinds of records. So Array and Slab only add types to code that works on bytes, and
// what is seldom used is a function instead of a method.
package container

import (
	"unsafe"

	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// Array is a growable array with copy-on-write snapshots. Freeze returns a read-only view that another goroutine can
// read while the array's owner continues to write. All large tables of the state machine are stored in Arrays.
//
// Items are stored in pages of about 4 KiB, and pages are grouped into leaves of 64. Freeze copies only the pointers to
// the leaves. While a view is in use, the first write to a shared page copies that page (about half a microsecond), and
// its leaf if that is still shared.
//
// The garbage collector does not scan the pages, so Grow panics if T contains a pointer. The zero value is an empty
// array. Only the owner may call Edit, Grow, Freeze and Discard, and not concurrently. Any goroutine may call At and Len
// on a view until the view's Pin is released.
type Array[T any] struct{ pages pagedArray }

// NewArray returns an empty array that takes its pages from pool. Discard gives them back. All arrays of one pool must
// have the same T.
func NewArray[T any](pool *Pool[byte]) Array[T] { return Array[T]{pagedArray{pool: pool}} }

// Len returns the number of items.
func (a *Array[T]) Len() int { return int(a.pages.count) }

// At returns item i for reading, valid until the next Edit or Grow. An index out of range panics. At is called several
// times for every command, so it must stay small enough to be inlined.
func (a *Array[T]) At(i uint32) (item *T) { return (*T)(a.pages.at(i, unsafe.Sizeof(*item))) }

// Edit returns item i for reading and writing, valid until the next Grow or Freeze. It invalidates pointers from At.
func (a *Array[T]) Edit(i uint32) *T { return (*T)(a.pages.edit(i)) }

// Grow extends the array to length n. The new items have the zero value.
func (a *Array[T]) Grow(n int) { a.pages.grow(n, (*T)(nil)) }

// Append adds an item to the end of an array.
func Append[T any](a *Array[T], item T) { *(*T)(a.pages.push((*T)(nil))) = item }

// FreezeArray returns a read-only view of the current items. The view stays valid until pin.Release is called.
func FreezeArray[T any](a *Array[T], pin *Pin) Array[T] { return Array[T]{a.pages.freeze(pin)} }

// Discard empties the array. Its pages go back to the pool, except those that a read-only view still uses.
func (a *Array[T]) Discard() { a.pages.discard() }

// ArrayField is an array as a field of a snapshot.
func ArrayField[T any](c *wire.Codec, n wire.Number, a *Array[T], fields func(*T, *wire.Codec)) {
	c.Repeat(n, a.Len(), func(i int) {
		if !c.Writing() {
			a.Grow(i + 1)
		}
		fields(a.At(uint32(i)), c)
	})
}
