package directory

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file packs the records of one organization's customers. Their rules are in customers.go. Snapshots store the packed
// bytes, so a new field needs a table of its own.

// customerTable has an organization's customers. The garbage collector does not scan them, and a change copies one page at most.
type customerTable struct {
	organization string
	records      container.Sorted // by address; the value is a packedCustomer
	persons      container.Sorted // the parts of each Consent.Person, by address and the part's number
	wordings     []wording        // append-only; many consents share each

	wordingNumbers map[wording]uint32 // derived; the first has the number 1
	wordingBytes   int                // derived
}

type wording struct {
	Text  string `cbor:"1,keyasint,omitzero"`
	Event string `cbor:"2,keyasint,omitzero"`
}

func (w wording) bytes() int { return 64 + len(w.Text) + len(w.Event) }

const (
	addressBytes  = len(holdfast.EmailHash{})
	customerBytes = addressBytes + packedCustomerBytes
	// personPartBytes is the size of an encrypted person whose address and name have up to about 100 bytes together.
	personPartBytes   = 165
	personRecordBytes = addressBytes + 1 + personPartBytes
)

// Compile-time check that one byte can number the parts of a person.
const _ = uint8(holdfast.PersonBytesMax / personPartBytes)

// packedCustomer is six times of 8 bytes, followed by the fields below. Integers are little-endian.
type packedCustomer []byte

const (
	orderOffset         = 6 * 8
	keyOffset           = orderOffset + len(holdfast.OrderID{})
	wordingOffset       = keyOffset + len(holdfast.HoldID{})
	personBytesOffset   = wordingOffset + 4
	packedCustomerBytes = personBytesOffset + 2
)

// packedTimes lists the times of a record in their stored order.
func packedTimes(c *organization.Customer) [6]*int64 {
	return [...]*int64{&c.ConfirmedMs, &c.Consent.GivenMs, &c.Consent.ConfirmedMs, &c.WithdrawnMs, &c.BouncedMs, &c.ComplainedMs}
}

func (p packedCustomer) wordingNumber() uint32 { return binary.LittleEndian.Uint32(p[wordingOffset:]) }

func (p packedCustomer) personBytes() int {
	return int(binary.LittleEndian.Uint16(p[personBytesOffset:]))
}

func personParts(bytes int) int { return (bytes + personPartBytes - 1) / personPartBytes }

func personKey(address holdfast.EmailHash, part int) []byte { return append(address[:], byte(part)) }

func newCustomerTable(name string) *customerTable {
	return &customerTable{
		organization:   name,
		records:        container.NewSorted(addressBytes, packedCustomerBytes),
		persons:        container.NewSorted(addressBytes+1, personPartBytes),
		wordingNumbers: map[wording]uint32{},
	}
}

// bytes returns about what the table takes in a snapshot.
func (t *customerTable) bytes() int {
	return t.records.Len()*customerBytes + t.persons.Len()*personRecordBytes + t.wordingBytes
}

// outline unpacks a record of t.records without the wording, the event and the person of its consent.
func outline(record []byte) organization.Customer {
	c := organization.Customer{Address: holdfast.EmailHash(record)}
	packed := record[addressBytes:]
	for i, ms := range packedTimes(&c) {
		*ms = int64(binary.LittleEndian.Uint64(packed[i*8:]))
	}
	c.Consent.Order = holdfast.OrderID(packed[orderOffset:])
	c.Consent.Key = holdfast.HoldID(packed[keyOffset:])
	return c
}

// unpack returns all of a record of t.records. The result shares no memory that the table changes.
func (t *customerTable) unpack(record []byte) organization.Customer {
	c := outline(record)
	packed := packedCustomer(record[addressBytes:])
	if number := packed.wordingNumber(); number != 0 {
		c.Consent.Wording = t.wordings[number-1].Text
		c.Consent.Event = t.wordings[number-1].Event
	}
	for part := range t.persons.From(c.Address[:]) {
		missing := packed.personBytes() - len(c.Consent.Person)
		if missing == 0 {
			break
		}
		c.Consent.Person = append(c.Consent.Person, part[addressBytes+1:][:min(missing, personPartBytes)]...)
	}
	return c
}

// find returns the stored record of an address, or nil.
func (t *customerTable) find(address holdfast.EmailHash) []byte {
	for record := range t.records.From(address[:]) {
		if bytes.HasPrefix(record, address[:]) {
			return record
		}
		break
	}
	return nil
}

func (t *customerTable) get(address holdfast.EmailHash) organization.Customer {
	if record := t.find(address); record != nil {
		return t.unpack(record)
	}
	return organization.Customer{Address: address}
}

func isEmpty(c *organization.Customer) bool {
	return c.ConfirmedMs == 0 && c.Consent.IsZero() && c.WithdrawnMs == 0 && c.BouncedMs == 0 && c.ComplainedMs == 0
}

// put replaces a record, and deletes one that is empty.
func (t *customerTable) put(c organization.Customer) {
	if old := t.find(c.Address); old != nil {
		for part := range personParts(packedCustomer(old[addressBytes:]).personBytes()) {
			t.persons.Remove(personKey(c.Address, part))
		}
	}
	if isEmpty(&c) {
		t.records.Remove(c.Address[:])
		return
	}
	for part := range personParts(len(c.Consent.Person)) {
		copy(t.persons.Put(personKey(c.Address, part)), c.Consent.Person[part*personPartBytes:])
	}
	packed := t.records.Put(c.Address[:])
	for i, ms := range packedTimes(&c) {
		binary.LittleEndian.PutUint64(packed[i*8:], uint64(*ms))
	}
	copy(packed[orderOffset:], c.Consent.Order[:])
	copy(packed[keyOffset:], c.Consent.Key[:])
	binary.LittleEndian.PutUint32(packed[wordingOffset:], t.numberOf(wording{c.Consent.Wording, c.Consent.Event}))
	binary.LittleEndian.PutUint16(packed[personBytesOffset:], uint16(len(c.Consent.Person)))
}

// numberOf adds a wording that is new. The empty one has the number 0.
func (t *customerTable) numberOf(w wording) uint32 {
	if w != (wording{}) && t.wordingNumbers[w] == 0 {
		t.wordings = append(t.wordings, w)
		t.wordingNumbers[w] = uint32(len(t.wordings))
		t.wordingBytes += w.bytes()
	}
	return t.wordingNumbers[w]
}

// freeze returns a copy for a snapshot, which stays valid until pin is released.
func (t *customerTable) freeze(pin *container.Pin) *customerTable {
	return &customerTable{
		organization: t.organization,
		records:      t.records.Freeze(pin),
		persons:      t.persons.Freeze(pin),
		wordings:     slices.Clip(t.wordings),
	}
}

// isConsistent reports whether each record has its wording and the parts of its person, and no other parts are stored.
func (t *customerTable) isConsistent() bool {
	var owner []byte
	next := 0
	for part := range t.persons.From(nil) {
		if !bytes.Equal(owner, part[:addressBytes]) {
			owner = part[:addressBytes]
			next = 0
		}
		record := t.find(holdfast.EmailHash(owner))
		if record == nil || int(part[addressBytes]) != next || next >= personParts(packedCustomer(record[addressBytes:]).personBytes()) {
			return false
		}
		next++
	}
	parts := 0
	for record := range t.records.From(nil) {
		packed := packedCustomer(record[addressBytes:])
		if int(packed.wordingNumber()) > len(t.wordings) {
			return false
		}
		parts += personParts(packed.personBytes())
	}
	return parts == t.persons.Len()
}
