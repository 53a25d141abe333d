package container

import (
	"iter"
	"slices"
	"unsafe"

	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// Chain is one singly linked list in a Chains. Its owner stores it. The zero value is an empty list.
type Chain[T any] uint32

// Chains stores many short lists of one kind of record, such as the refunds of each order. Appending takes constant time,
// and all else walks the list. The rules of Slab apply.
//
// Every package that can see a Chains compiles its methods again. So it contains no Slab, and the rarer operations are functions.
type Chains[T any] struct{ nodes slotTable }

type chainNode[T any] struct {
	Record T
	Older  Chain[T]
}

func (t *Chains[T]) at(c Chain[T]) (node *chainNode[T]) {
	return (*chainNode[T])(t.nodes.records.at(uint32(c)-1, unsafe.Sizeof(*node)))
}

// Append adds a record to the end of a list.
func (t *Chains[T]) Append(c *Chain[T], record T) {
	slot, address := t.nodes.add((*chainNode[T])(nil))
	*(*chainNode[T])(address) = chainNode[T]{record, *c}
	*c = Chain[T](slot)
}

// Backward yields the records of a list for reading, the newest first.
func (t *Chains[T]) Backward(c Chain[T]) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for c != 0 {
			node := t.at(c)
			c = node.Older
			if !yield(&node.Record) {
				return
			}
		}
	}
}

// Each calls visit with the records of a list for reading, the oldest first.
func (t *Chains[T]) Each(c Chain[T], visit func(*T)) {
	if c != 0 {
		node := t.at(c)
		t.Each(node.Older, visit)
		visit(&node.Record)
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
	for ; c != 0; c = t.at(c).Older {
		if matches(&t.at(c).Record) {
			return &(*chainNode[T])(t.nodes.records.edit(uint32(c) - 1)).Record
		}
	}
	return nil
}

// Replace gives a list other records.
func (t *Chains[T]) Replace(c *Chain[T], records []T) {
	for *c != 0 {
		slot := *c
		*c = t.at(slot).Older
		t.nodes.remove(uint32(slot))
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

// CopyChain stores a copy of a list of another table. change gets each copy, the oldest first. It may be nil.
func CopyChain[T any](to, from *Chains[T], c Chain[T], change func(*T)) (copied Chain[T]) {
	if c == 0 {
		return 0
	}
	copied = CopyChain(to, from, from.at(c).Older, change)
	to.Append(&copied, from.at(c).Record)
	if change != nil {
		change(&to.at(copied).Record)
	}
	return copied
}

// DeleteChain removes the records of a list.
func DeleteChain[T any](t *Chains[T], c Chain[T]) { t.Replace(&c, nil) }

// Len returns the number of records in all lists.
func (t *Chains[T]) Len() int { return t.nodes.inUse }

// FreezeChains returns a read-only view, which stays valid until pin is released.
func FreezeChains[T any](t *Chains[T], pin *Pin) Chains[T] { return Chains[T]{t.nodes.freeze(pin)} }

// ChainField is a list as a field of a snapshot, which does not show the slots of its records.
func ChainField[T any](c *wire.Codec, n wire.Number, t *Chains[T], list *Chain[T], fields func(*T, *wire.Codec)) {
	t.Each(*list, func(record *T) { c.Element(n, func() { fields(record, c) }) })
	for c.At(n) {
		t.Append(list, *new(T))
		c.Element(n, func() { fields(&t.at(*list).Record, c) })
	}
}
