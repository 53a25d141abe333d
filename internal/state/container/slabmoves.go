package container

import (
	"slices"
	"unsafe"

	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file lets many records enter or leave a Slab at one moment, while their bytes are written or cleared in many
// short steps. At that moment only the states of slots change, which takes a few nanoseconds for each.
//
//	free or retired ──Reserve──▶ reserved ──Occupy──▶ in use ──Retire──▶ retired ──FreeRetired──▶ free
//
// Has, All, Len and snapshots show no record in a reserved or retired slot.

// Slots is the part of a Slab or Chains that does not depend on the type of its records.
type Slots struct {
	table         *slotTable
	recordPointer any
}

// SlotsOf returns a value that is valid as long as the slab stays at its address.
func SlotsOf[S Slot, T any](s *Slab[S, T]) Slots { return Slots{&s.table, (*T)(nil)} }

// SlotsOfChains is SlotsOf for a table of lists.
func SlotsOfChains[T any](t *Chains[T]) Slots { return Slots{&t.nodes, (*chainNode[T])(nil)} }

// Len returns the number of records.
func (s Slots) Len() int { return s.table.inUse }

// Last returns the highest slot that was ever used.
func (s Slots) Last() uint32 { return s.table.records.count }

// Bytes returns the size of the records.
func (s Slots) Bytes() int { return s.table.inUse * int(s.table.records.itemBytes) }

// Reserved returns the number of reserved slots.
func (s Slots) Reserved() int { return s.table.reserved }

// Retired returns the number of retired slots.
func (s Slots) Retired() int { return s.table.retired }

// After returns the first slot in use that is higher than the given one, or 0 if there is none.
func (s Slots) After(slot uint32) uint32 { return s.table.after(slot) }

// Retire removes a record, but leaves its bytes to Scrub. Add does not reuse the slot.
func Retire[S Slot, T any](s *Slab[S, T], slot S) { s.table.retire(uint32(slot)) }

func (s *slotTable) retire(slot uint32) {
	next := s.next.Edit(slot - 1)
	if *next != slotInUse {
		invariant.Fail("the slot to retire has no record")
	}
	*next = slotRetired
	s.inUse--
	s.retired++
}

// FreeRetired lets Add use the retired slots, the lowest first.
func (s Slots) FreeRetired() {
	t := s.table
	for slot := t.records.count; t.retired > 0; slot-- {
		if *t.next.At(slot - 1) == slotRetired {
			*t.next.Edit(slot - 1) = t.free
			t.free = slot
			t.retired--
		}
	}
}

// Reserve keeps slots for n records: first free ones, then retired ones, then new ones.
func (s Slots) Reserve(n int) {
	t := s.table
	t.reserved += n
	for ; n > 0 && t.free != 0; n-- {
		next := t.next.Edit(t.free - 1)
		t.free = *next
		*next = slotReserved
	}
	for i := uint32(0); n > 0 && t.retired > 0; i++ {
		if *t.next.At(i) == slotRetired {
			*t.next.Edit(i) = slotReserved
			t.retired--
			n--
		}
	}
	t.addBlank(n, slotReserved, s.recordPointer)
}

// addBlank appends n slots without records.
func (s *slotTable) addBlank(n int, state uint32, recordPointer any) {
	first := s.records.count
	if int(first)+n > slotsMax {
		invariant.Fail("too many records of one kind")
	}
	s.records.growBlank(int(first)+n, recordPointer)
	s.next.Grow(int(first) + n)
	for i := range uint32(n) {
		*s.next.Edit(first + i) = state
	}
}

// ReservedSlots says where the records of a slab without free slots go: into the reserved slots of s, in rising order.
func ReservedSlots[S Slot, T any](s *Slab[S, T]) NewSlots[S] {
	slots := make(NewSlots[S], 1, 1+s.table.reserved)
	for i := uint32(0); len(slots) <= s.table.reserved; i++ {
		if *s.table.next.At(i) == slotReserved {
			slots = append(slots, S(i+1))
		}
	}
	return slots
}

// PutReserved writes the record of a reserved slot, and returns it for further changes. At and Edit then work on the slot.
func PutReserved[S Slot, T any](s *Slab[S, T], slot S, record *T) *T {
	stored := (*T)(s.table.records.editBlank(uint32(slot) - 1))
	*stored = *record
	return stored
}

// ShowReserved says whether Has counts reserved slots as in use.
func (s Slots) ShowReserved(show bool) { s.table.showsReserved = show }

// Occupy puts all reserved slots in use. PutReserved must have filled them.
func (s Slots) Occupy() {
	t := s.table
	for i := t.records.count; t.reserved > 0; i-- {
		if *t.next.At(i - 1) == slotReserved {
			*t.next.Edit(i - 1) = slotInUse
			t.reserved--
			t.inUse++
		}
	}
}

// Scrub clears the free and retired slots on the pages that begin at the positions from..to-1, and gives back the memory
// of pages that have no others. It changes nothing that a snapshot shows.
func (s Slots) Scrub(from, to uint32) {
	t := s.table
	records := &t.records
	perPage := uint32(1) << records.shift
	hasRecord := func(i uint32) bool { return *t.next.At(i) >= slotReserved }
	for first := (from + perPage - 1) / perPage * perPage; first < min(to, records.count); first += perPage {
		end := min(first+perPage, records.count)
		used := uint32(0)
		for i := first; i < end; i++ {
			if hasRecord(i) {
				used++
			}
		}
		if used == end-first || records.isBlank(first) {
			continue
		}
		if used == 0 && end-first == perPage {
			records.blank(first)
			continue
		}
		for i := first; i < end; i++ {
			record := unsafe.Slice((*byte)(records.at(i, records.itemBytes)), records.itemBytes)
			if !hasRecord(i) && slices.Max(record) != 0 {
				clear(unsafe.Slice((*byte)(records.edit(i)), records.itemBytes))
			}
		}
	}
}

// runSlotsMax limits a run of reserved or retired slots in a snapshot, so that few bytes cannot take much memory.
const runSlotsMax = 256

// runField is a run of slots in one state, from a slot on. It returns the last slot of the run.
func (s *slotTable) runField(c *wire.Codec, n wire.Number, slot, state uint32, recordPointer any) (last uint32) {
	var length uint32
	for c.Writing() && length < runSlotsMax && slot+length <= s.records.count && *s.next.At(slot + length - 1) == state {
		length++
	}
	c.Element(n, func() { wire.Uint(c, 1, &length) })
	switch {
	case c.Writing():
	case length == 0 || length > runSlotsMax || s.records.count+length > slotsMax:
		c.Fail("a run of %d slots after slot %d", length, s.records.count)
		return slot
	case state == slotReserved:
		s.addBlank(int(length), state, recordPointer)
		s.reserved += int(length)
	default:
		s.addBlank(int(length), state, recordPointer)
		s.retired += int(length)
	}
	return slot + length - 1
}

// blankPage stands for every full page that has no record. It is never written.
var blankPage = make([]byte, PageBytes)

func (a *pagedArray) isBlank(i uint32) bool {
	pageIndex := i >> a.shift
	return unsafe.SliceData(a.leaves[pageIndex/pagesPerLeaf].pages[pageIndex%pagesPerLeaf].items) == unsafe.SliceData(blankPage)
}

// blank replaces the page of item i, which must be full, by blankPage. Write to it only with editBlank.
func (a *pagedArray) blank(i uint32) {
	*a.ownPageEntry(i >> a.shift) = page{generation: a.viewCount, items: blankPage[:a.itemBytes<<a.shift]}
}

// editBlank is edit for an item whose page may be blank.
func (a *pagedArray) editBlank(i uint32) unsafe.Pointer {
	if a.isBlank(i) {
		*a.ownPageEntry(i >> a.shift) = page{generation: a.viewCount, items: a.newPage()[:a.itemBytes<<a.shift]}
	}
	return a.edit(i)
}

// growBlank is grow, but takes no memory for full pages.
func (a *pagedArray) growBlank(n int, itemPointer any) {
	if n == int(a.count) {
		return
	}
	a.growPages(int(a.count)+1, itemPointer)
	perPage := 1 << a.shift
	a.growPages(min(n, (int(a.count)+perPage-1)/perPage*perPage), itemPointer)
	for ; int(a.count)+perPage <= n; a.count += uint32(perPage) {
		if a.count>>a.shift/pagesPerLeaf == uint32(len(a.leaves)) {
			a.leaves = append(a.leaves, &leaf{generation: a.viewCount})
		}
		a.blank(a.count)
	}
	a.growPages(n, itemPointer)
}
