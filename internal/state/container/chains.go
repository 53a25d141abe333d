package container

import (
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/internal/state/frame"
)

// Chain is one singly linked list in a Chains. Its owner stores it. The zero value is an empty list.
type Chain[T any] uint32

// Chains stores many short lists of one kind of record, such as the refunds of each order. Appending takes constant time,
// and all else walks the list. The rules of Slab apply.
type Chains[T any] struct{ nodes Slab[Chain[T], chainNode[T]] }

type chainNode[T any] struct {
	Record T
	Older  Chain[T]
}

// Append adds a record to the end of a list.
func (t *Chains[T]) Append(c *Chain[T], record T) { *c = t.nodes.Add(chainNode[T]{record, *c}) }

// Backward yields the records of a list for reading, the newest first.
func (t *Chains[T]) Backward(c Chain[T]) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for c != 0 {
			node := t.nodes.At(c)
			c = node.Older
			if !yield(&node.Record) {
				return
			}
		}
	}
}

// Values returns copies of the records of a list, the oldest first.
func (t *Chains[T]) Values(c Chain[T]) (all []T) {
	for record := range t.Backward(c) {
		all = append(all, *record)
	}
	slices.Reverse(all)
	return all
}

// Edit returns the newest record of a list that matches, for writing, or nil if there is none.
func (t *Chains[T]) Edit(c Chain[T], matches func(*T) bool) *T {
	for ; c != 0; c = t.nodes.At(c).Older {
		if matches(&t.nodes.At(c).Record) {
			return &t.nodes.Edit(c).Record
		}
	}
	return nil
}

// Replace gives a list other records.
func (t *Chains[T]) Replace(c *Chain[T], records []T) {
	for *c != 0 {
		slot := *c
		*c = t.nodes.At(slot).Older
		t.nodes.Remove(slot)
	}
	for _, record := range records {
		t.Append(c, record)
	}
}

// Add stores a new list.
func (t *Chains[T]) Add(records []T) (c Chain[T]) {
	t.Replace(&c, records)
	return c
}

// Copy stores a copy of a list of another table. change gets each record first.
func (t *Chains[T]) Copy(from *Chains[T], c Chain[T], change func(*T)) Chain[T] {
	records := from.Values(c)
	for i := range records {
		change(&records[i])
	}
	return t.Add(records)
}

// Len returns the number of records in all lists.
func (t *Chains[T]) Len() int { return t.nodes.Len() }

// Freeze returns a read-only view, which stays valid until pin is released.
func (t *Chains[T]) Freeze(pin *Pin) Chains[T] { return Chains[T]{t.nodes.Freeze(pin)} }

// Write writes one list to a snapshot, which then does not show the slots of its records.
func (t *Chains[T]) Write(f *frame.Writer, c Chain[T], write func(*T, *frame.Writer)) {
	records := t.Values(c)
	f.U32(uint32(len(records)))
	for i := range records {
		f.Record()
		write(&records[i], f)
	}
}

// Read reads what Write has written. The noun names the records in an error.
func (t *Chains[T]) Read(f *frame.Reader, noun string, lengthMax int, read func(*T, *frame.Reader)) (c Chain[T]) {
	for range f.Count(noun, lengthMax) {
		var record T
		read(&record, f)
		if f.Failed() {
			break
		}
		t.Append(&c, record)
	}
	return c
}
