package container

import (
	"iter"
	"unsafe"

	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// Slot is the number of a record in its table; 0 means none. Each table declares a type of its own for it, so that using
// a slot in another table does not compile.
type Slot interface{ ~uint32 }

// Slab keeps records of one kind in numbered slots, by which other records refer to them. Add reuses the most recently
// freed slot. Snapshots store the order of the free slots too, so that a restored replica assigns the same slots as the
// others.
//
// Slot 0 is never used: it means none. The zero value is an empty slab. As with Array, T must not contain pointers,
// only one goroutine may write, and the pointers returned by At and Edit are short-lived.
type Slab[S Slot, T any] struct{ table slotTable }

// Add adds a record and returns its slot.
func (s *Slab[S, T]) Add(record T) S {
	slot, address := s.table.add((*T)(nil))
	*(*T)(address) = record
	return S(slot)
}

// At returns the record in a slot for reading. Slot 0 panics.
func (s *Slab[S, T]) At(slot S) (record *T) {
	return (*T)(s.table.records.at(uint32(slot)-1, unsafe.Sizeof(*record)))
}

// Edit returns the record in a slot for reading and writing.
func (s *Slab[S, T]) Edit(slot S) *T { return (*T)(s.table.records.edit(uint32(slot) - 1)) }

// Remove deletes the record in a slot.
func (s *Slab[S, T]) Remove(slot S) { s.table.remove(uint32(slot)) }

// Has reports whether the slot has a record.
func (s *Slab[S, T]) Has(slot S) bool { return s.table.has(uint32(slot)) }

// Len returns the number of records.
func (s *Slab[S, T]) Len() int { return s.table.inUse }

// Last returns the highest slot that was ever used.
func (s *Slab[S, T]) Last() S { return S(s.table.records.count) }

// All yields the records in slot order. The slab may change during the iteration, but records added meanwhile may be
// missed.
func (s *Slab[S, T]) All() iter.Seq2[S, *T] {
	return func(yield func(S, *T) bool) {
		for slot := s.table.after(0); slot != 0; slot = s.table.after(slot) {
			if !yield(S(slot), s.At(S(slot))) {
				return
			}
		}
	}
}

// FreezeSlab returns a read-only view of the slab's current records. The view stays valid until pin is released.
func FreezeSlab[S Slot, T any](s *Slab[S, T], pin *Pin) Slab[S, T] {
	return Slab[S, T]{s.table.freeze(pin)}
}

// Each yields the records of s in the given slots, which must all be in use, for reading.
func Each[S Slot, T any](s *Slab[S, T], slots []S) iter.Seq2[S, *T] {
	return func(yield func(S, *T) bool) {
		for _, slot := range slots {
			if !yield(slot, s.At(slot)) {
				return
			}
		}
	}
}

// EditEach yields the records of s in the given slots for reading and writing. It skips slot 0.
func EditEach[S Slot, T any](s *Slab[S, T], slots []S) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for _, slot := range slots {
			if slot != 0 && !yield(s.Edit(slot)) {
				return
			}
		}
	}
}

// Among yields the records in the given slots, skipping slot 0. If slots is nil, it yields all records.
func Among[S Slot, T any](s *Slab[S, T], slots NewSlots[S]) iter.Seq2[S, *T] {
	if slots == nil {
		return s.All()
	}
	return func(yield func(S, *T) bool) {
		for _, slot := range slots {
			if slot != 0 && !yield(slot, s.At(slot)) {
				return
			}
		}
	}
}

// NewSlots says where CopySlab has put the records of a slab.
type NewSlots[S Slot] []S

// Of returns the new slot of a record, or 0 if it was not copied or old is 0.
func (slots NewSlots[S]) Of(old S) S { return slots[old] }

// CopySlab adds records of one slab to another, in slot order. The keep callback gets a copy of each record, may change
// it, and returns whether to add it.
func CopySlab[S Slot, T any](to, from *Slab[S, T], keep func(*T) bool) (slots NewSlots[S]) {
	slots = make([]S, from.Last()+1)
	var record T
	for slot, old := range from.All() {
		if record = *old; keep(&record) {
			slots[slot] = to.Add(record)
		}
	}
	return slots
}

// SlabField is a slab as a field of a snapshot: slot by slot, its record or else the link to the next free slot. A reader
// checks that all free slots are linked into a single list.
func SlabField[S Slot, T any](c *wire.Codec, n wire.Number, s *Slab[S, T], fields func(*T, *wire.Codec)) {
	c.Group(n, func() { s.table.fields(c, (*T)(nil), func(slot uint32) { fields(s.At(S(slot)), c) }) })
}

// slotTable implements Slab for records of any one type. The parameter recordPointer is a nil pointer to that type.
type slotTable struct {
	records pagedArray // slot n is at index n-1
	// next[slot] is slotInUse, slotReserved or slotRetired. For a free slot, it is the next one in the stack of free
	// slots, or 0 at the bottom.
	next  Array[uint32]
	free  uint32 // top of the stack of free slots
	inUse int

	reserved, retired int  // see slabmoves.go
	showsReserved     bool // see Slots.ShowReserved
}

const (
	slotInUse = ^uint32(0) - iota
	slotReserved
	slotRetired
)

// slotsMax is the maximum number of slots in a Slab. The limit exists because a seat has only 29 bits to store the slot
// number of its hold.
const slotsMax = 1<<29 - 1

// add takes a slot, and returns the address of its record for writing.
func (s *slotTable) add(recordPointer any) (slot uint32, record unsafe.Pointer) {
	if s.free != 0 {
		return s.reuse()
	}
	slot = s.records.count + 1
	if slot > slotsMax {
		invariant.Fail("too many records of one kind")
	}
	Append(&s.next, slotInUse)
	s.inUse++
	return slot, s.records.push(recordPointer)
}

// reuse is add for the slot that was freed last.
func (s *slotTable) reuse() (slot uint32, record unsafe.Pointer) {
	slot = s.free
	next := s.next.Edit(slot - 1)
	s.free = *next
	*next = slotInUse
	s.inUse++
	return slot, s.records.editBlank(slot - 1)
}

func (s *slotTable) remove(slot uint32) {
	if !s.has(slot) {
		invariant.Fail("the slot to remove has no record")
	}
	clear(unsafe.Slice((*byte)(s.records.edit(slot-1)), s.records.itemBytes))
	*s.next.Edit(slot - 1) = s.free
	s.free = slot
	s.inUse--
}

func (s *slotTable) has(slot uint32) bool {
	// Slot 0 needs no special case: slot-1 underflows and fails the range check.
	if slot-1 >= uint32(s.next.Len()) {
		return false
	}
	state := *s.next.At(slot - 1)
	return state == slotInUse || s.showsReserved && state == slotReserved
}

// after returns the first slot in use that is higher than the given one, or 0 if there is none.
func (s *slotTable) after(slot uint32) uint32 {
	for slot++; slot <= uint32(s.next.Len()); slot++ {
		if *s.next.At(slot - 1) == slotInUse {
			return slot
		}
	}
	return 0
}

// Inlined, freeze would be compiled again for every type of record.
//
//go:noinline
func (s *slotTable) freeze(pin *Pin) slotTable {
	return slotTable{records: s.records.freeze(pin), next: FreezeArray(&s.next, pin), free: s.free, inUse: s.inUse,
		reserved: s.reserved, retired: s.retired}
}

// fields lets a reader write through Slab.At, because no view shares a table that is being restored.
func (s *slotTable) fields(c *wire.Codec, recordPointer any, recordFields func(slot uint32)) {
	const inUse, isFree, areReserved, areRetired = 2, 3, 4, 5
	wire.Uint(c, 1, &s.free)
	for slot := uint32(1); slot <= s.records.count || c.At(inUse) || c.At(isFree) || c.At(areReserved) || c.At(areRetired); slot++ {
		switch {
		case c.At(areReserved), c.Writing() && *s.next.At(slot - 1) == slotReserved:
			slot = s.runField(c, areReserved, slot, slotReserved, recordPointer)
			continue
		case c.At(areRetired), c.Writing() && *s.next.At(slot - 1) == slotRetired:
			slot = s.runField(c, areRetired, slot, slotRetired, recordPointer)
			continue
		}
		if !c.Writing() {
			s.addForReading(c, recordPointer, c.At(inUse))
		}
		if s.has(slot) {
			c.Element(inUse, func() { recordFields(slot) })
		} else {
			c.Element(isFree, func() { s.linkField(c, slot) })
		}
	}
	if c.Reading() && !s.hasOneFreeStack() {
		c.Fail("the free slots do not form one stack")
	}
	if c.Reading() && s.inUse < int(s.records.count) {
		Slots{s, recordPointer}.Scrub(0, s.records.count)
	}
}

func (s *slotTable) linkField(c *wire.Codec, slot uint32) {
	link := s.next.At(slot - 1)
	wire.Uint(c, 1, link)
	if *link > slotsMax {
		c.Fail("slot %d has the invalid next slot %d", slot, *link)
	}
}

func (s *slotTable) addForReading(c *wire.Codec, recordPointer any, isInUse bool) {
	slot := s.records.count + 1
	if slot > slotsMax {
		c.Fail("a table has more than %d slots", slotsMax)
	}
	s.records.grow(int(slot), recordPointer)
	s.next.Grow(int(slot))
	if isInUse {
		*s.next.Edit(slot - 1) = slotInUse
		s.inUse++
	}
}

func (s *slotTable) hasOneFreeStack() bool {
	at := s.free
	for range int(s.records.count) - s.inUse - s.reserved - s.retired {
		if at == 0 || at > s.records.count {
			return false
		}
		at = *s.next.At(at - 1)
	}
	return at == 0
}
