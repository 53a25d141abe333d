package directory

import (
	"bytes"
	"encoding/binary"

	"github.com/holdfast-db/holdfast/internal/protocol/codec"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file writes and reads the customers of a snapshot. Their records are streamed, because they may take a gigabyte.

// storedCustomers announces a customerTable, whose records follow snapshotTables.
type storedCustomers struct {
	Organization string `cbor:"1,keyasint,omitzero"`
	Records      uint32 `cbor:"2,keyasint,omitzero"`
	PersonParts  uint32 `cbor:"3,keyasint,omitzero"`
	Wordings     uint32 `cbor:"4,keyasint,omitzero"`
}

func (v *StateView) storedCustomers() (all []storedCustomers) {
	for _, t := range v.customers {
		all = append(all, storedCustomers{
			Organization: t.organization,
			Records:      uint32(t.records.Len()),
			PersonParts:  uint32(t.persons.Len()),
			Wordings:     uint32(len(t.wordings)),
		})
	}
	return all
}

// encoded yields the table in the order of a snapshot: its records, the parts of its persons, and its wordings. Each wording is
// CBOR after its length, which is a uint16.
func (t *customerTable) encoded(yield func([]byte) bool) {
	for _, table := range []*container.Sorted{&t.records, &t.persons} {
		for record := range table.From(nil) {
			if !yield(record) {
				return
			}
		}
	}
	for _, w := range t.wordings {
		content := codec.Append(nil, w)
		if !yield(append(binary.LittleEndian.AppendUint16(nil, uint16(len(content))), content...)) {
			return
		}
	}
}

func (m *Machine) restoreCustomers(in *checksumReader, stored storedCustomers) error {
	t := newCustomerTable(stored.Organization)
	if err := restoreSorted(in, &t.records, stored.Records, addressBytes, customerBytes); err != nil {
		return err
	}
	if err := restoreSorted(in, &t.persons, stored.PersonParts, addressBytes+1, personRecordBytes); err != nil {
		return err
	}
	for i := range stored.Wordings {
		b, err := in.take(2)
		if err == nil {
			b, err = in.take(int(binary.LittleEndian.Uint16(b)))
		}
		if err != nil {
			return err
		}
		var w wording
		if err := codec.DecodeRawText(b, &w); err != nil || t.numberOf(w) != i+1 {
			return damaged("a wording of a consent appears twice, or cannot be decoded: %v", err)
		}
	}
	m.customers = append(m.customers, t)
	m.customersBytes += t.bytes()
	return nil
}

func restoreSorted(in *checksumReader, table *container.Sorted, count uint32, keyBytes, recordBytes int) error {
	var previous []byte
	for range count {
		record, err := in.take(recordBytes)
		if err != nil {
			return err
		}
		if bytes.Compare(previous, record[:keyBytes]) >= 0 {
			return damaged("its customers are out of order")
		}
		previous = append(previous[:0], record[:keyBytes]...)
		copy(table.Put(previous), record[keyBytes:])
	}
	return nil
}
