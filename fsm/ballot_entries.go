package fsm

import (
	"encoding/binary"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file stores the entries of a ballot. There can be millions, so an entry takes about 300 bytes, of which the encrypted
// address is 100.

// ballotEntries is the table of a ballot's entries.
type ballotEntries struct {
	container.Slab[ballotEntrySlot, ballotEntry]
	chunks chunkTable

	entriesDerived
	entriesScratch `compare:"-"`
}

type entriesScratch struct {
	hashSeed uint64
	scratch  entryData // a StateView has its own
}

// ballotEntry is one person's entry. No other entry of the ballot has its buyer, its id or its mailbox. After the close
// it is never deleted: only its personal data is erased.
type ballotEntry struct {
	Buyer     holdfast.BuyerID
	ID        holdfast.HoldID
	Email     emailPrefix
	Traits    entryTraits
	Crowd     uint32           // see ballotCrowds; 0 if its network is not crowded
	Data      chunkSlot        // its first chunk. The data is an entryWish, followed by the encrypted address.
	Position  uint32           // in the draw, from 1; 0 until then
	Date      holdfast.EventID // on which it was offered seats; if it waits, that date was cancelled
	DataBytes uint16
	State     entryState
	Excluded  bool // at the close, its buyer could not have held the seats, so the first allocation skips it
	Banned    bool // it is Excluded because staff had banned it
}

func (entry *ballotEntry) hasOffer() bool {
	return entry.State == entryWon || entry.State == entryOffered
}

// emailPrefix is the start of a holdfast.EmailHash: enough to find the few entries whose address must be decrypted.
type emailPrefix [4]byte

type entryState uint8

const (
	entryWaiting   entryState = iota
	entryWon                  // it was offered its seats of the first allocation
	entryOffered              // it was offered others, later
	entryWithdrawn            // after the close
)

// entryWish is a holdfast.BallotWish with the entry's code. Its sections are indexes in ballot.sections.
type entryWish struct {
	count, wheelchairs                uint8
	allowSplit, orAnywhere, orAnyDate bool
	priceMaxMinor                     int64
	sections                          []uint16
	tickets                           []entryTickets
	dates                             []holdfast.EventID

	code holdfast.AccessCode
	// terms says what the code gave at the close, on each of the sealed dates. It is empty for an entry that needed none.
	terms []entryTerms
}

type entryTickets struct {
	section uint16
	count   uint8
}

// entryTerms is what an entry may buy on one date.
type entryTerms struct {
	mayBuy, usesCode bool
	pool, allocation holdfast.AllocationIndex
	priceType        holdfast.PriceTypeIndex
}

// entryData is the decoded data of an entry.
type entryData struct {
	bytes  []byte
	wish   entryWish
	person []byte // part of bytes; empty once it is erased
}

func (w *entryWish) ticketCount() uint32 {
	count := uint32(w.count)
	for _, kind := range w.tickets {
		count += uint32(kind.count)
	}
	return count
}

// newSections counts the sections of a wish that no entry has named yet.
func (b *ballot) newSections(w *holdfast.BallotWish) (count int) {
	names := slices.Clone(w.Sections)
	for _, kind := range w.Tickets {
		names = append(names, kind.Section)
	}
	for _, name := range names {
		if _, known := b.sectionByName[name]; !known {
			count++
		}
	}
	return count
}

// numberSection returns the index of a name in b.sections, and adds it if it is new.
func (b *ballot) numberSection(name string) uint16 {
	number, known := b.sectionByName[name]
	if known {
		return number
	}
	if b.sectionByName == nil {
		b.sectionByName = map[string]uint16{}
	}
	number = uint16(len(b.sections))
	b.sectionByName[name] = number
	b.sections = append(b.sections, name)
	return number
}

// storeWish converts the wish of a command for the event.
func (b *ballot) storeWish(e *event, c *command.EnterBallot) entryWish {
	w := &c.Wish
	stored := entryWish{count: w.Count, wheelchairs: w.Wheelchairs, allowSplit: w.AllowSplit, orAnywhere: w.OrAnywhere,
		orAnyDate: w.OrAnyDate, priceMaxMinor: w.PriceMaxMinor, dates: w.Dates, code: c.Code}
	for _, name := range w.Sections {
		stored.sections = append(stored.sections, b.numberSection(name))
	}
	for _, kind := range w.Tickets {
		stored.tickets = append(stored.tickets, entryTickets{b.numberSection(kind.Section), kind.Count})
	}
	if len(w.Dates) == 0 && !w.OrAnyDate {
		stored.dates = []holdfast.EventID{e.id}
	}
	return stored
}

// publicWish is the inverse of storeWish.
func (b *ballot) publicWish(stored *entryWish) holdfast.BallotWish {
	w := holdfast.BallotWish{Count: stored.count, Wheelchairs: stored.wheelchairs, AllowSplit: stored.allowSplit,
		OrAnywhere: stored.orAnywhere, OrAnyDate: stored.orAnyDate, PriceMaxMinor: stored.priceMaxMinor}
	w.Dates = append(w.Dates, stored.dates...)
	for _, section := range stored.sections {
		w.Sections = append(w.Sections, b.sections[section])
	}
	for _, kind := range stored.tickets {
		w.Tickets = append(w.Tickets, holdfast.BallotTickets{Section: b.sections[kind.section], Count: kind.count})
	}
	return w
}

func (t *ballotEntries) freeze(pin *container.Pin) ballotEntries {
	view := ballotEntries{Slab: container.FreezeSlab(&t.Slab, pin), chunks: container.FreezeSlab(&t.chunks, pin)}
	view.hashSeed = t.hashSeed
	return view
}

// findBuyer returns the slot of a buyer's entry, or 0.
func (t *ballotEntries) findBuyer(buyer holdfast.BuyerID) ballotEntrySlot {
	return t.byBuyer.Find(container.HashID(t.hashSeed, buyer), func(slot ballotEntrySlot) bool { return t.At(slot).Buyer == buyer })
}

// findID returns the slot of the entry with an id, or 0.
func (t *ballotEntries) findID(id holdfast.HoldID) ballotEntrySlot {
	return t.byID.Find(container.HashID(t.hashSeed, id), func(slot ballotEntrySlot) bool { return t.At(slot).ID == id })
}

// findMailbox returns the slot of the entry with a mailbox, or 0.
func (t *ballotEntries) findMailbox(mailbox holdfast.Trait) ballotEntrySlot {
	return t.byMailbox.Find(container.Hash(t.hashSeed, mailbox[:]), func(slot ballotEntrySlot) bool {
		return t.At(slot).Traits[holdfast.Mailbox] == mailbox
	})
}

func (t *ballotEntries) add(entry ballotEntry, wish *entryWish, person []byte) {
	slot := t.Add(entry)
	t.setData(slot, wish, person)
	t.index(slot)
	t.countCode(wish.code, +1)
	countIn(&t.byNetwork, entry.Traits[holdfast.Network], +1)
}

func (t *ballotEntries) index(slot ballotEntrySlot) {
	t.byBuyer.Add(container.HashID(t.hashSeed, t.At(slot).Buyer), slot)
	t.byID.Add(container.HashID(t.hashSeed, t.At(slot).ID), slot)
	if mailbox := t.At(slot).Traits[holdfast.Mailbox]; !mailbox.IsZero() {
		t.byMailbox.Add(container.Hash(t.hashSeed, mailbox[:]), slot)
	}
}

func (t *ballotEntries) eraseTraits(slot ballotEntrySlot) {
	if mailbox := t.At(slot).Traits[holdfast.Mailbox]; !mailbox.IsZero() {
		t.byMailbox.Remove(container.Hash(t.hashSeed, mailbox[:]), slot)
	}
	t.Edit(slot).Traits = entryTraits{}
}

// setWish replaces the wish of an entry in an open ballot.
func (t *ballotEntries) setWish(slot ballotEntrySlot, wish *entryWish) {
	old := t.data(slot)
	t.countCode(old.wish.code, -1)
	t.countCode(wish.code, +1)
	t.setData(slot, wish, old.person)
}

// remove deletes an entry of an open ballot.
func (t *ballotEntries) remove(slot ballotEntrySlot) {
	entry := *t.At(slot)
	t.countCode(t.wish(slot).code, -1)
	countIn(&t.byNetwork, entry.Traits[holdfast.Network], -1)
	t.eraseTraits(slot)
	t.byBuyer.Remove(container.HashID(t.hashSeed, entry.Buyer), slot)
	t.byID.Remove(container.HashID(t.hashSeed, entry.ID), slot)
	dropChunks(&t.chunks, entry.Data)
	t.Remove(slot)
}

func (t *ballotEntries) countCode(code holdfast.AccessCode, change int) {
	countIn(&t.byCode, code, change)
}

// countIn changes the count of a key, unless that is the zero value. The map keeps no counts of 0.
func countIn[K comparable](counts *map[K]uint32, key K, change int) {
	var none K
	if key == none {
		return
	}
	if *counts == nil {
		*counts = map[K]uint32{}
	}
	(*counts)[key] += uint32(change)
	if (*counts)[key] == 0 {
		delete(*counts, key)
	}
}

func (t *ballotEntries) setData(slot ballotEntrySlot, wish *entryWish, person []byte) {
	var buffer [2 * chunkBytes]byte
	data := append(wish.append(buffer[:0]), person...)
	entry := t.Edit(slot)
	dropChunks(&t.chunks, entry.Data)
	entry.Data = putChunks(&t.chunks, data)
	entry.DataBytes = uint16(len(data))
}

// data returns an entry's wish and encrypted address. They are valid until the next call.
func (t *ballotEntries) data(slot ballotEntrySlot) *entryData {
	entry := t.At(slot)
	t.scratch.bytes = readChunks(&t.chunks, entry.Data, int(entry.DataBytes), t.scratch.bytes[:0])
	t.scratch.decode()
	return &t.scratch
}

// wish returns an entry's wish, which is valid until the next call of wish or data.
func (t *ballotEntries) wish(slot ballotEntrySlot) *entryWish { return &t.data(slot).wish }

// append encodes the wish as a series of varints. A library would take longer than the search for the seats.
func (w *entryWish) append(b []byte) []byte {
	put := func(numbers ...uint64) {
		for _, n := range numbers {
			b = binary.AppendUvarint(b, n)
		}
	}
	hasCode := w.code != holdfast.AccessCode{}
	put(packBits(w.allowSplit, w.orAnywhere, w.orAnyDate, hasCode), uint64(w.count), uint64(w.wheelchairs), uint64(w.priceMaxMinor))
	put(uint64(len(w.sections)), uint64(len(w.tickets)), uint64(len(w.dates)), uint64(len(w.terms)))
	for _, section := range w.sections {
		put(uint64(section))
	}
	for _, kind := range w.tickets {
		put(uint64(kind.section), uint64(kind.count))
	}
	for _, date := range w.dates {
		put(uint64(date))
	}
	for _, t := range w.terms {
		put(packBits(t.mayBuy, t.usesCode), uint64(t.pool), uint64(t.allocation), uint64(t.priceType))
	}
	if hasCode {
		b = append(b, w.code[:]...)
	}
	return b
}

// packBits returns a number whose lowest bit is the first flag.
func packBits(flags ...bool) (bits uint64) {
	for i, isSet := range flags {
		if isSet {
			bits |= 1 << i
		}
	}
	return bits
}

// decode is the inverse of entryWish.append. It returns false if d.bytes is too short.
func (d *entryData) decode() (ok bool) {
	rest := d.bytes
	ok = true
	next := func() uint64 {
		number, size := binary.Uvarint(rest)
		ok = ok && size > 0
		rest = rest[max(size, 0):]
		return number
	}
	w := &d.wish
	flags := next()
	*w = entryWish{allowSplit: flags&1 != 0, orAnywhere: flags&2 != 0, orAnyDate: flags&4 != 0,
		sections: w.sections[:0], tickets: w.tickets[:0], dates: w.dates[:0], terms: w.terms[:0]}
	w.count = uint8(next())
	w.wheelchairs = uint8(next())
	w.priceMaxMinor = int64(next())
	sections := uint8(next())
	tickets := uint8(next())
	dates := uint8(next())
	terms := uint8(next())
	for range sections {
		w.sections = append(w.sections, uint16(next()))
	}
	for range tickets {
		w.tickets = append(w.tickets, entryTickets{uint16(next()), uint8(next())})
	}
	for range dates {
		w.dates = append(w.dates, holdfast.EventID(next()))
	}
	for range terms {
		access := next()
		w.terms = append(w.terms, entryTerms{access&1 != 0, access&2 != 0, holdfast.AllocationIndex(next()),
			holdfast.AllocationIndex(next()), holdfast.PriceTypeIndex(next())})
	}
	if flags&8 != 0 {
		ok = ok && len(rest) >= len(w.code)
		rest = rest[copy(w.code[:], rest):]
	}
	d.person = rest
	return ok
}
