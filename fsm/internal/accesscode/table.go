// Package accesscode stores a shard's access codes, which buyers enter to take part in a presale. Only the hash of each
// code is stored. Each code has terms, which say what it unlocks and how often it may be used. Each hold and order that
// uses a code is recorded, so that the number of uses is exact. Codes are never deleted, only revoked.
package accesscode

import (
	"encoding/binary"
	"fmt"
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

type (
	// EventIndex is the position of an event among those in a shard's memory.
	EventIndex uint16
	// Slot names a code in a Table; 0 means none.
	Slot uint32

	useSlot    uint32
	termsIndex uint32 // in Table.terms
)

// Table stores the access codes of all events of a shard.
type Table struct {
	codes container.Slab[Slot, record]
	uses  container.Slab[useSlot, use]
	// terms lists what the access codes unlock and how often they may be used. Codes that were created together share
	// one element. The slice is append-only, so read-only copies of the table can share it.
	terms []holdfast.CodeTerms

	tableDerived
}

// tableDerived is not stored in snapshots: see Rebuild.
type tableDerived struct {
	// These find the codes and uses of one event, also in a read-only copy.
	byPosition container.Sorted // see positionKey; the value is a Slot
	byEvent    usesByEvent

	// Read-only copies omit the rest.
	seed   uint64
	byCode container.Index[Slot] // by event and code
	byHold container.Index[useSlot]
	counts []uint32 // number of codes, indexed by event
}

type usesByEvent struct {
	lists container.Lists[useSlot]
	heads container.Array[container.List[useSlot]] // indexed by event
}

// Matches ignores the order within a list, because Lists.Slots sorts it.
func (u *usesByEvent) Matches(rebuilt any) bool {
	other := rebuilt.(*usesByEvent)
	if u.heads.Len() != other.heads.Len() {
		return false
	}
	for event := range uint32(u.heads.Len()) {
		if !slices.Equal(u.lists.Slots(*u.heads.At(event)), other.lists.Slots(*other.heads.At(event))) {
			return false
		}
	}
	return true
}

// A record is the stored form of one access code.
type record struct {
	Code    holdfast.AccessCode
	Uses    uint32 // number of holds and orders that use the code
	Terms   termsIndex
	Event   EventIndex
	Revoked bool
	_       uint8 // padding
}

// A use links an access code to the hold or order that redeemed it.
type use struct {
	Hold holdfast.HoldID
	Code Slot
}

// termsMax limits how many sets of terms (what a code unlocks) a Table stores.
const termsMax = 1 << 20

// unusedTermsMin is how many terms a table may have beyond twice its codes: see dropUnusedTerms.
const unusedTermsMin = 1024

// dropUnusedTerms removes the terms that no code has any more, once they outnumber the codes. Otherwise one organization
// could fill the table, by changing one code again and again.
func (t *Table) dropUnusedTerms() {
	if len(t.terms) <= 2*t.codes.Len()+unusedTermsMin {
		return
	}
	var kept []holdfast.CodeTerms // a new slice, because views still read the old one
	indexes := map[termsIndex]termsIndex{}
	for slot, r := range t.codes.All() {
		index, known := indexes[r.Terms]
		if !known {
			index = termsIndex(len(kept))
			kept = append(kept, t.terms[r.Terms])
			indexes[r.Terms] = index
		}
		t.codes.Edit(slot).Terms = index
	}
	t.terms = kept
}

// Code describes an access code: its hash, what it unlocks, and how often it has been used.
type Code struct {
	Hash holdfast.AccessCode
	holdfast.CodeTerms
	Uses uint32 // number of holds and orders that use the code
}

// UsedUp reports whether the code has reached its maximum number of uses.
func (c *Code) UsedUp() bool { return c.UsesMax != 0 && c.Uses >= c.UsesMax }

// SetSeed sets the seed of the table's hashes. The table must be empty.
func (t *Table) SetSeed(seed uint64) { t.seed = seed }

func (t *Table) hash(event EventIndex, code holdfast.AccessCode) uint64 {
	return container.HashID(t.seed+uint64(event), code)
}

// Find returns the slot of an access code, or 0 if the event has no such code.
func (t *Table) Find(event EventIndex, code holdfast.AccessCode) Slot {
	if t.codes.Len() == 0 {
		return 0
	}
	return t.byCode.Find(t.hash(event, code), func(slot Slot) bool {
		r := t.codes.At(slot)
		return r.Code == code && r.Event == event
	})
}

// At returns the access code in a slot. The caller must not modify the result's Seats.
func (t *Table) At(slot Slot) Code {
	r := t.codes.At(slot)
	c := Code{Hash: r.Code, CodeTerms: t.terms[r.Terms], Uses: r.Uses}
	c.Revoked = r.Revoked
	return c
}

// Len returns the number of codes of an event.
func (t *Table) Len(event EventIndex) int {
	if int(event) >= len(t.counts) {
		return 0
	}
	return int(t.counts[event])
}

// IsEmpty reports whether no event has a code.
func (t *Table) IsEmpty() bool { return t.codes.Len() == 0 }

// Put creates access codes with the given terms of use, or changes the terms of codes that already exist. If the table
// has no room for the terms, Put returns false and changes nothing.
func (t *Table) Put(event EventIndex, terms holdfast.CodeTerms, codes []holdfast.AccessCode) bool {
	reuseTerms := len(t.terms) > 0 && sameTerms(&t.terms[len(t.terms)-1], &terms)
	if !reuseTerms && len(t.terms) == termsMax {
		return false
	}

	if !reuseTerms {
		terms.Seats = slices.Concat(terms.Seats) // copy the slice, because the command decoder reuses its memory
		t.terms = append(t.terms, terms)
	}
	for _, code := range codes {
		slot := t.Find(event, code)
		if slot == 0 {
			slot = t.codes.Add(record{Code: code, Event: event})
			t.addToIndex(slot)
		}
		r := t.codes.Edit(slot)
		r.Terms = termsIndex(len(t.terms) - 1)
		r.Revoked = false
	}
	t.dropUnusedTerms()
	return true
}

// Revoke makes the given access codes invalid. It returns false, and changes nothing, if any of them does not exist.
func (t *Table) Revoke(event EventIndex, codes []holdfast.AccessCode) bool {
	for _, code := range codes {
		if t.Find(event, code) == 0 {
			return false
		}
	}
	for _, code := range codes {
		t.codes.Edit(t.Find(event, code)).Revoked = true
	}
	return true
}

// Renumber updates the terms of an event's access codes, which refer to seats, phases, allocations and price types by
// index. It is needed when an edit of the event changes those indexes. Nothing changes until the caller calls commit.
// If the edit removed something that a code refers to, the code is revoked and its terms are cleared.
//
// Call commit only if HasRoomFor(addedTerms), and the table has not changed since.
func (t *Table) Renumber(
	event EventIndex, renumbering *eventspec.Renumbering,
) (commit func(), lost Lost, addedTerms int) {
	type change struct {
		terms       termsIndex
		revoke      bool
		field, name string
	}
	var added []holdfast.CodeTerms
	changes := map[termsIndex]change{} // keyed by the index of the old terms
	for _, r := range t.codes.All() {
		if r.Event != event {
			continue
		}
		c, known := changes[r.Terms]
		if !known {
			next, missing, name := renumbering.Terms(t.terms[r.Terms])
			c = (change{r.Terms, missing != "", missing, name})
			if !sameTerms(&next, &t.terms[r.Terms]) {
				c.terms = termsIndex(len(t.terms) + len(added))
				added = append(added, next)
			}
			changes[r.Terms] = c
		}
		if c.revoke && !r.Revoked {
			lost = Lost{lost.Codes + 1, c.field, c.name}
		}
	}
	return func() {
		t.terms = append(t.terms, added...)
		for slot, r := range t.codes.All() {
			if c := changes[r.Terms]; r.Event == event && c.terms != r.Terms {
				changed := t.codes.Edit(slot)
				changed.Terms = c.terms
				changed.Revoked = changed.Revoked || c.revoke
			}
		}
		t.dropUnusedTerms()
	}, lost, len(added)
}

// HasRoomFor reports whether the table can store this many more sets of terms.
func (t *Table) HasRoomFor(addedTerms int) bool {
	return addedTerms == 0 || len(t.terms)+addedTerms <= termsMax
}

// Lost counts the valid codes that an update would revoke. Field and Name say what one of them refers to.
type Lost struct {
	Codes       int
	Field, Name string
}

func sameTerms(a, b *holdfast.CodeTerms) bool {
	return a.UsesMax == b.UsesMax && a.Phase == b.Phase && a.Allocation == b.Allocation && a.PriceType == b.PriceType &&
		slices.Equal(a.Seats, b.Seats)
}

// UsedBy returns the slot of the access code that a hold uses, or 0 if it uses none.
func (t *Table) UsedBy(hold holdfast.HoldID) Slot {
	if slot := t.findUse(hold); slot != 0 {
		return t.uses.At(slot).Code
	}
	return 0
}

func (t *Table) findUse(hold holdfast.HoldID) useSlot {
	if t.uses.Len() == 0 {
		return 0
	}
	return t.byHold.Find(container.HashID(t.seed, hold), func(slot useSlot) bool { return t.uses.At(slot).Hold == hold })
}

// Use records that the hold uses the access code at the given position in the table (slot). It releases any code that
// the hold used before.
func (t *Table) Use(slot Slot, hold holdfast.HoldID) {
	t.Release(hold)
	t.codes.Edit(slot).Uses++
	t.indexUse(t.uses.Add(use{Hold: hold, Code: slot}))
}

func (t *Table) indexUse(slot useSlot) {
	u := t.uses.At(slot)
	t.byHold.Add(container.HashID(t.seed, u.Hold), slot)
	t.byEvent.lists.Add(t.byEvent.heads.Edit(uint32(t.codes.At(u.Code).Event)), slot)
}

// usesIn returns the uses of an event's codes.
func (t *Table) usesIn(event EventIndex) iter.Seq2[useSlot, *use] {
	if int(event) >= t.byEvent.heads.Len() {
		return container.Each(&t.uses, nil)
	}
	return container.Each(&t.uses, t.byEvent.lists.Slots(*t.byEvent.heads.At(uint32(event))))
}

// Release undoes Use: the hold no longer counts toward its access code's uses. It does nothing if the hold has no code.
func (t *Table) Release(hold holdfast.HoldID) {
	slot := t.findUse(hold)
	if slot == 0 {
		return
	}
	r := t.codes.Edit(t.uses.At(slot).Code)
	r.Uses--
	t.byEvent.lists.Remove(t.byEvent.heads.Edit(uint32(r.Event)), slot)
	t.byHold.Remove(container.HashID(t.seed, hold), slot)
	t.uses.Remove(slot)
}

// positionKey names a code by its event, and by its position in the order of creation.
func positionKey(event EventIndex, position uint32) (key [6]byte) {
	binary.BigEndian.PutUint16(key[:], uint16(event))
	binary.BigEndian.PutUint32(key[2:], position)
	return key
}

// slotsOf returns the slots of an event's codes in the order of creation, from a position on.
func (t *Table) slotsOf(event EventIndex, from uint32) iter.Seq[Slot] {
	return func(yield func(Slot) bool) {
		key := positionKey(event, from)
		for record := range t.byPosition.From(key[:]) {
			slot := Slot(binary.BigEndian.Uint32(record[len(key):]))
			if EventIndex(binary.BigEndian.Uint16(record)) != event || !yield(slot) {
				return
			}
		}
	}
}

// OfEvent returns the codes of an event in the order of creation, without the first `from` of them.
func (t *Table) OfEvent(event EventIndex, from uint32) iter.Seq[Code] {
	return func(yield func(Code) bool) {
		for slot := range t.slotsOf(event, from) {
			if !yield(t.At(slot)) {
				return
			}
		}
	}
}

// UsesIn adds up the uses of each code in some events. It also works on a copy made by Freeze.
func (t *Table) UsesIn(events []EventIndex) map[holdfast.AccessCode]uint32 {
	uses := map[holdfast.AccessCode]uint32{}
	for _, event := range events {
		for _, u := range t.usesIn(event) {
			uses[t.codes.At(u.Code).Code]++
		}
	}
	return uses
}

// Freeze returns a read-only copy that is unaffected by later changes, and valid until pin is released. It has no
// hash indexes, so methods that need them, such as Find, do not work on it.
func (t *Table) Freeze(pin *container.Pin) Table {
	return Table{
		codes: container.FreezeSlab(&t.codes, pin),
		uses:  container.FreezeSlab(&t.uses, pin),
		terms: t.terms[:len(t.terms):len(t.terms)],
		tableDerived: tableDerived{
			byPosition: t.byPosition.Freeze(pin),
			byEvent:    usesByEvent{t.byEvent.lists.Freeze(pin), container.FreezeArray(&t.byEvent.heads, pin)},
		},
	}
}

// CopyEvents copies the access codes of some events from another table, together with the records of which holds use
// them. For each event to copy, the events map translates its index in the other table to its index in t. The caller
// must call Rebuild afterwards.
func (t *Table) CopyEvents(from *Table, events map[EventIndex]EventIndex) {
	terms := map[termsIndex]termsIndex{} // maps an index in from.terms to its index in t.terms
	slots := container.CopySlab(&t.codes, &from.codes, func(r *record) (copied bool) {
		if r.Event, copied = events[r.Event]; !copied {
			return false
		}
		if _, known := terms[r.Terms]; !known {
			terms[r.Terms] = termsIndex(len(t.terms))
			t.terms = append(t.terms, from.terms[r.Terms])
		}
		r.Terms = terms[r.Terms]
		return true
	})
	container.CopySlab(&t.uses, &from.uses, func(u *use) bool {
		u.Code = slots.Of(u.Code)
		return u.Code != 0
	})
}

// CanAddAll reports whether t has room for all access codes of the other table.
func (t *Table) CanAddAll(other *Table) bool { return len(t.terms)+len(other.terms) <= termsMax }

// Validate checks the references in a table that was read from a snapshot. The units callback returns an event's number
// of seats and standing tickets, or 0 if the event does not exist.
func (t *Table) Validate(units func(event EventIndex) int) error {
	for slot, r := range t.codes.All() {
		size := units(r.Event)
		if size == 0 || int(r.Terms) >= len(t.terms) {
			return fmt.Errorf("the access code in slot %d has the invalid event %d or terms %d", slot, r.Event, r.Terms)
		}
		for _, u := range t.terms[r.Terms].Seats {
			if int(u) >= size {
				return fmt.Errorf("the access code in slot %d is for unit %d of %d", slot, u, size)
			}
		}
	}
	for slot, u := range t.uses.All() {
		if !t.codes.Has(u.Code) {
			return fmt.Errorf("use %d of an access code has the invalid code %d", slot, u.Code)
		}
	}
	return nil
}

// Rebuild recomputes the indexes and counts, which Write does not store.
func (t *Table) Rebuild(seed uint64) {
	t.tableDerived = tableDerived{seed: seed}
	t.byCode = container.NewIndex[Slot](t.codes.Len(), nil)
	t.byHold = container.NewIndex[useSlot](t.uses.Len(), nil)
	for slot := range t.codes.All() {
		t.addToIndex(slot)
	}
	for slot := range t.uses.All() {
		t.indexUse(slot)
	}
}

func (t *Table) addToIndex(slot Slot) {
	r := t.codes.At(slot)
	t.byCode.Add(t.hash(r.Event, r.Code), slot)
	for int(r.Event) >= len(t.counts) {
		t.counts = append(t.counts, 0)
	}
	if int(r.Event) >= t.byEvent.heads.Len() {
		t.byEvent.heads.Grow(int(r.Event) + 1)
	}
	key := positionKey(r.Event, t.counts[r.Event])
	if t.byPosition.Len() == 0 { // so that the zero Table works
		t.byPosition = container.NewSorted(len(key), 4)
	}
	binary.BigEndian.PutUint32(t.byPosition.Put(key[:]), uint32(slot))
	t.counts[r.Event]++
}

// Check recounts the uses of each code and returns a message for each mismatch. The exists callback reports whether a
// hold or order with the given id exists.
func (t *Table) Check(exists func(holdfast.HoldID) bool) (problems []string) {
	uses := make(map[Slot]uint32, t.uses.Len())
	for slot, u := range t.uses.All() {
		uses[u.Code]++
		if !exists(u.Hold) || t.findUse(u.Hold) != slot {
			problems = append(problems, fmt.Sprintf("%s uses a code, but does not exist or is not indexed", u.Hold))
		}
	}
	for slot, r := range t.codes.All() {
		if r.Uses != uses[slot] || t.Find(r.Event, r.Code) != slot {
			problems = append(problems,
				fmt.Sprintf("%s counts %d uses, but there are %d, or it is not indexed", r.Code, r.Uses, uses[slot]))
		}
	}
	return problems
}

// HoldsWith returns an event's holds and orders that use the given access code. It also works on a copy made by Freeze.
func (t *Table) HoldsWith(event EventIndex, code holdfast.AccessCode) map[holdfast.HoldID]bool {
	holds := map[holdfast.HoldID]bool{}
	for _, u := range t.usesIn(event) {
		if t.codes.At(u.Code).Code == code {
			holds[u.Hold] = true
		}
	}
	return holds
}

// Fields stores the table in a snapshot. After reading, the caller must call Rebuild.
func (t *Table) Fields(c *wire.Codec) {
	wire.List(c, 1, &t.terms, func(terms *holdfast.CodeTerms, c *wire.Codec) {
		wire.Uint(c, 1, &terms.UsesMax)
		wire.Uint(c, 2, &terms.Phase)
		wire.Uint(c, 3, &terms.Allocation)
		wire.Uint(c, 4, &terms.PriceType)
		wire.Uints(c, 5, &terms.Seats)
		if len(terms.Seats) > holdfast.UnitsPerHoldMax || terms.PriceType >= eventspec.PriceTypesMax {
			c.Fail("a code has %d seats and price type %d", len(terms.Seats), terms.PriceType)
		}
	})
	container.SlabField(c, 2, &t.codes, func(r *record, c *wire.Codec) {
		c.Fixed(1, r.Code[:])
		wire.Uint(c, 2, &r.Uses)
		wire.Uint(c, 3, &r.Terms)
		wire.Uint(c, 4, &r.Event)
		c.Bool(5, &r.Revoked)
	})
	container.SlabField(c, 3, &t.uses, func(u *use, c *wire.Codec) {
		c.Fixed(1, u.Hold[:])
		wire.Uint(c, 2, &u.Code)
	})
}
