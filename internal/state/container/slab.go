package container

import (
	"github.com/holdfast-db/holdfast/internal/state/frame"
	"github.com/holdfast-db/holdfast/internal/state/invariant"
	"iter"
)

// Slab keeps records of one kind in numbered slots, by which other records refer to them. Add reuses the most recently
// freed slot. Snapshots store the order of the free slots too, so that a restored replica assigns the same slots as the
// others.
//
// Slot 0 is never used: it means none. The zero value is an empty slab. As with Array, T must not contain pointers,
// only one goroutine may write, and the pointers returned by At and Edit are short-lived.
type Slab[T any] struct {
	records Array[T] // slot n is at index n-1
	// next[slot] is slotInUse if the slot is occupied. Otherwise it is the next slot in the stack of free slots, or 0
	// at the bottom.
	next  Array[uint32]
	free  uint32 // top of the stack of free slots
	inUse int
}

const slotInUse = ^uint32(0)

// slotsMax is the maximum number of slots in a Slab. The limit exists because a seat has only 29 bits to store the slot
// number of its hold.
const slotsMax = 1<<29 - 1

// Add adds a record and returns its slot.
func (s *Slab[T]) Add(record T) uint32 {
	slot := s.free
	if slot != 0 {
		s.free = *s.next.At(slot - 1)
	} else {
		slot = uint32(s.records.Len()) + 1
		if slot > slotsMax {
			invariant.Fail("too many records of one kind")
		}
		s.records.Grow(int(slot))
		s.next.Grow(int(slot))
	}
	*s.next.Edit(slot - 1) = slotInUse
	*s.records.Edit(slot - 1) = record
	s.inUse++
	return slot
}

// At returns the record in a slot for reading. Slot 0 panics.
func (s *Slab[T]) At(slot uint32) *T { return s.records.At(slot - 1) }

// Edit returns the record in a slot for reading and writing.
func (s *Slab[T]) Edit(slot uint32) *T { return s.records.Edit(slot - 1) }

// Remove deletes the record in a slot.
func (s *Slab[T]) Remove(slot uint32) {
	if !s.Has(slot) {
		invariant.Fail("the slot to remove has no record")
	}
	var none T
	*s.records.Edit(slot - 1) = none
	*s.next.Edit(slot - 1) = s.free
	s.free = slot
	s.inUse--
}

// Has reports whether the slot has a record.
func (s *Slab[T]) Has(slot uint32) bool {
	// Slot 0 needs no special case: slot-1 underflows and fails the range check.
	return slot-1 < uint32(s.next.Len()) && *s.next.At(slot - 1) == slotInUse
}

// Len returns the number of records.
func (s *Slab[T]) Len() int { return s.inUse }

// Slots returns the highest slot that was ever used.
func (s *Slab[T]) Slots() int { return s.records.Len() }

// All yields the records in slot order. The slab may change during the iteration, but records added meanwhile may be
// missed.
func (s *Slab[T]) All() iter.Seq2[uint32, *T] {
	return func(yield func(uint32, *T) bool) {
		for slot := uint32(1); slot <= uint32(s.next.Len()); slot++ {
			if *s.next.At(slot - 1) == slotInUse && !yield(slot, s.At(slot)) {
				return
			}
		}
	}
}

// Each yields the records in the given slots, which must all be in use, for reading.
func (s *Slab[T]) Each(slots []uint32) iter.Seq2[uint32, *T] {
	return func(yield func(uint32, *T) bool) {
		for _, slot := range slots {
			if !yield(slot, s.At(slot)) {
				return
			}
		}
	}
}

// CopyFrom copies records from another slab, in slot order. The keep callback gets a copy of each record, may change
// it, and returns whether to add it. The result maps each old slot to its new one, or to 0 if the record was skipped.
func (s *Slab[T]) CopyFrom(from *Slab[T], keep func(*T) bool) (slots []uint32) {
	slots = make([]uint32, from.Slots()+1)
	var record T
	for slot, old := range from.All() {
		if record = *old; keep(&record) {
			slots[slot] = s.Add(record)
		}
	}
	return slots
}

// EditEach yields the records in the given slots for reading and writing. It skips slot 0.
func (s *Slab[T]) EditEach(slots []uint32) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for _, slot := range slots {
			if slot != 0 && !yield(s.Edit(slot)) {
				return
			}
		}
	}
}

// Freeze returns a read-only view of the slab's current records. The view stays valid until pin is released.
func (s *Slab[T]) Freeze(pin *Pin) Slab[T] {
	return Slab[T]{records: s.records.Freeze(pin), next: s.next.Freeze(pin), free: s.free, inUse: s.inUse}
}

// Write writes the slab to a snapshot. For a free slot it writes the link to the next free slot. For an occupied slot
// it writes a marker, followed by the record.
func (s *Slab[T]) Write(f *frame.Writer, write func(*T, *frame.Writer)) {
	f.U32(uint32(s.Slots()))
	f.U32(s.free)
	for slot := uint32(1); slot <= uint32(s.Slots()); slot++ {
		f.Record()
		f.U32(*s.next.At(slot - 1))
		if s.Has(slot) {
			write(s.At(slot), f)
		}
	}
}

// Read decodes the snapshot data produced by Write. It checks that all free slots are linked into a single list.
func (s *Slab[T]) Read(f *frame.Reader, read func(*T, *frame.Reader)) {
	slots := uint32(f.Count("slots", slotsMax))
	s.free = f.U32()
	freeSlots := uint32(0)
	for slot := uint32(1); slot <= slots && !f.Failed(); slot++ {
		s.records.Grow(int(slot))
		s.next.Grow(int(slot))
		next := f.U32()
		*s.next.Edit(slot - 1) = next
		switch {
		case next == slotInUse:
			read(s.Edit(slot), f)
			s.inUse++
		case next <= slots:
			freeSlots++
		default:
			f.Fail("slot %d has the invalid next slot %d", slot, next)
		}
	}
	at := s.free
	onStack := uint32(0)
	for ; at != 0 && !f.Failed(); onStack++ {
		if at > slots || s.Has(at) || onStack == freeSlots {
			f.Fail("the free slots do not form one stack")
			return
		}
		at = *s.next.At(at - 1)
	}
	if onStack != freeSlots {
		f.Fail("of %d slots %d are free, but the stack has %d", slots, freeSlots, onStack)
	}
}
