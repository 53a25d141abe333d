package container

import "slices"

// Lists sorts the slots of one Slab into doubly linked lists, such as one list of payments for each event. A slot is in
// at most one list. Unlike an Index, Lists can be frozen. The zero value has no slots. As with Array, only one goroutine
// may write.
type Lists struct{ links Array[link] }

type link struct{ previous, next uint32 }

// List is the head of one list in a Lists. The zero value is empty. A copy stays valid for a view that was frozen at the
// same time.
type List struct{ first uint32 }

// Empty reports whether the list has no slot.
func (l List) Empty() bool { return l.first == 0 }

// Add adds a slot, which must be in no list, in constant time.
func (all *Lists) Add(list *List, slot uint32) {
	if int(slot) >= all.links.Len() {
		all.links.Grow(int(slot) + 1)
	}
	*all.links.Edit(slot) = link{next: list.first}
	if list.first != 0 {
		all.links.Edit(list.first).previous = slot
	}
	list.first = slot
}

// Remove removes a slot, which must be in the list, in constant time.
func (all *Lists) Remove(list *List, slot uint32) {
	removed := *all.links.At(slot)
	if removed.previous == 0 {
		list.first = removed.next
	} else {
		all.links.Edit(removed.previous).next = removed.next
	}
	if removed.next != 0 {
		all.links.Edit(removed.next).previous = removed.previous
	}
}

// Slots returns the slots of a list in rising order, so the result does not depend on when each was added.
func (all *Lists) Slots(list List) (slots []uint32) {
	for slot := list.first; slot != 0; slot = all.links.At(slot).next {
		slots = append(slots, slot)
	}
	slices.Sort(slots)
	return slots
}

// Freeze returns a read-only view of the lists. The view stays valid until pin is released.
func (all *Lists) Freeze(pin *Pin) Lists { return Lists{all.links.Freeze(pin)} }
