package container

import "slices"

// Lists sorts the slots of one Slab into doubly linked lists, such as one list of payments for each event. A slot is in
// at most one list. Unlike an Index, Lists can be frozen. The zero value has no slots. As with Array, only one goroutine
// may write.
type Lists[S Slot] struct{ links Array[link[S]] }

type link[S Slot] struct{ previous, next S }

// List is the head of one list in a Lists. The zero value is empty. A copy stays valid for a view that was frozen at the
// same time.
type List[S Slot] struct{ first S }

// Empty reports whether the list has no slot.
func (l List[S]) Empty() bool { return l.first == 0 }

// Add adds a slot, which must be in no list, in constant time.
func (all *Lists[S]) Add(list *List[S], slot S) {
	if int(slot) >= all.links.Len() {
		all.links.Grow(int(slot) + 1)
	}
	*all.links.Edit(uint32(slot)) = link[S]{next: list.first}
	if list.first != 0 {
		all.links.Edit(uint32(list.first)).previous = slot
	}
	list.first = slot
}

// Remove removes a slot, which must be in the list, in constant time.
func (all *Lists[S]) Remove(list *List[S], slot S) {
	removed := *all.links.At(uint32(slot))
	if removed.previous == 0 {
		list.first = removed.next
	} else {
		all.links.Edit(uint32(removed.previous)).next = removed.next
	}
	if removed.next != 0 {
		all.links.Edit(uint32(removed.next)).previous = removed.previous
	}
}

// Slots returns the slots of a list in rising order, so the result does not depend on when each was added.
func (all *Lists[S]) Slots(list List[S]) (slots []S) {
	for slot := list.first; slot != 0; slot = all.links.At(uint32(slot)).next {
		slots = append(slots, slot)
	}
	slices.Sort(slots)
	return slots
}

// Freeze returns a read-only view of the lists. The view stays valid until pin is released.
func (all *Lists[S]) Freeze(pin *Pin) Lists[S] { return Lists[S]{FreezeArray(&all.links, pin)} }
