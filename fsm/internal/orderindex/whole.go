package orderindex

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file has what works on whole indexes: adding and removing events, comparing, and snapshots.

// table describes the records of one of an index's tables.
type table struct {
	*container.Sorted
	keyBytes  int
	atEvent   int
	eventMask uint32 // the bits of the event's id that are inverted
	names     []nameField
}

// nameField is the place of a name's number in a key.
type nameField struct {
	*names
	at int
}

// tables is in the order of the snapshot: add new ones at the end.
func (x *Index) tables() []table {
	organization := nameField{&x.organizations, 0}
	return []table{
		{Sorted: &x.events, keyBytes: 8, atEvent: 4, eventMask: ^uint32(0), names: []nameField{organization}},
		{Sorted: &x.addresses, keyBytes: 12, atEvent: 4},
		{Sorted: &x.codes, keyBytes: 8, atEvent: 4},
		{Sorted: &x.changes, keyBytes: 20, atEvent: 12, names: []nameField{organization}},
		{Sorted: &x.departed, keyBytes: 20, atEvent: 12, names: []nameField{organization}},
		{Sorted: &x.sums, keyBytes: sumKeyBytes, atEvent: atEvent, names: []nameField{organization, {&x.zones, atZone}}},
	}
}

func (f nameField) nameIn(record []byte) string { return f.list[bigEndian.Uint32(record[f.at:])-1] }

// eachRecordOf calls visit for each record of another index, with the table of x and the key that the record has there.
func (x *Index) eachRecordOf(other *Index, visit func(t *container.Sorted, key, value []byte)) {
	own := x.tables()
	var key []byte
	for i, from := range other.tables() {
		for record := range from.From(nil) {
			key = append(key[:0], record[:from.keyBytes]...)
			for k, field := range from.names {
				bigEndian.PutUint32(key[field.at:], own[i].names[k].add(field.nameIn(record)))
			}
			visit(own[i].Sorted, key, record[from.keyBytes:])
		}
	}
}

// Add adds the records of another index. One that x has already is replaced.
func (x *Index) Add(other *Index) {
	x.eachRecordOf(other, func(t *container.Sorted, key, value []byte) { copy(t.Put(key), value) })
	x.LastChange = max(x.LastChange, other.LastChange)
}

// Remove removes the records that another index has too.
func (x *Index) Remove(other *Index) {
	x.eachRecordOf(other, func(t *container.Sorted, key, _ []byte) { t.Remove(key) })
}

// Digests returns a checksum of the records of each event. It does not depend on the other events, or on the numbers of
// names, so it can be compared between indexes. It leaves out what Depart has kept.
func (x *Index) Digests() map[holdfast.EventID]uint64 {
	digests := map[holdfast.EventID]uint64{}
	var spelled []byte
	for i, t := range x.tables() {
		if t.Sorted == &x.departed {
			continue
		}
		for record := range t.From(nil) {
			spelled = append(spelled[:0], record...)
			for _, field := range t.names {
				clear(spelled[field.at : field.at+4])
				spelled = append(append(spelled, field.nameIn(record)...), 0)
			}
			event := holdfast.EventID(bigEndian.Uint32(record[t.atEvent:]) ^ t.eventMask)
			digests[event] += container.Hash(uint64(i), spelled)
		}
	}
	return digests
}

// Fields stores the index in a snapshot. A reader fills an index from New, and checks that all names exist.
func (x *Index) Fields(c *wire.Codec) {
	wire.Uint(c, 1, &x.LastChange)
	x.organizations.field(c, 2)
	x.zones.field(c, 3)
	wire.Array(c, 4, x.settled().tables(), func(c *wire.Codec, n wire.Number, t *table) {
		t.Field(c, n)
		if c.Reading() && !t.hasKnownNames() {
			c.Fail("a record of the order index has an unknown name")
		}
	})
}

func (n *names) field(c *wire.Codec, number wire.Number) {
	list := n.list
	wire.Texts(c, number, &list)
	for i := 0; i < len(list) && c.Reading(); i++ {
		if n.add(list[i]) != uint32(i+1) {
			c.Fail("a name occurs twice")
		}
	}
}

func (t *table) hasKnownNames() bool {
	for _, field := range t.names {
		for record := range t.From(nil) {
			if bigEndian.Uint32(record[field.at:])-1 >= uint32(len(field.list)) {
				return false
			}
		}
	}
	return true
}
