package fsm

import (
	"bytes"
	"maps"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file stores the holdfast.Metadata of a purchase. All its orders show the same, so an exchange keeps it.

func init() {
	handle((*Machine).attachMetadata, nil)
	handle((*Machine).updateMetadata, nil)
}

// metadataRecord names chunks that have the keys in order, each followed by its value. A zero byte ends each key and each
// value. No value is empty. The zero record is a purchase without metadata.
type metadataRecord struct {
	First chunkSlot
	Bytes uint16
}

func (m *Machine) attachMetadata(c *command.AttachMetadata) holdfast.Outcome {
	_, hold, outcome := m.findCommandHold(c.Event, c.Hold)
	if outcome != holdfast.OK {
		return outcome
	}
	if m.firstOrderFor(c.Hold) != 0 {
		return holdfast.ChangeNotAllowed
	}
	if order := m.state.holds.At(hold).Order; order != 0 && m.justSold == c.Hold {
		m.justSold = holdfast.HoldID{}
		m.state.setMetadata(order, withPairs(nil, c.Metadata))
	}
	return holdfast.OK
}

func (m *Machine) updateMetadata(c *command.UpdateMetadata) holdfast.Outcome {
	_, hold, outcome := m.findOrder(c.Event, c.Order)
	if outcome != holdfast.OK {
		return outcome
	}
	s := &m.state
	order := s.holds.At(hold).Order
	before := s.metadataIn(s.purchaseOf(s.orders.At(order)).Metadata)
	after := withPairs(before, c.Metadata)
	if !fitsPurchase(after) {
		return holdfast.MetadataFull
	}
	if maps.Equal(before, after) {
		return holdfast.OK
	}

	s.setMetadata(order, after)
	for _, each := range s.ordersOfPurchase(s.orders.At(order)) {
		m.record(each, changeMetadata.of(noTickets, 0))
	}
	return holdfast.OK
}

// fitsPurchase does not call Metadata.Validate, which a later release may make stricter.
func fitsPurchase(metadata holdfast.Metadata) bool {
	size := 0
	for _, p := range command.PairsOf(metadata) {
		size += len(p.Key) + len(p.Value)
	}
	return len(metadata) <= holdfast.MetadataKeysMax && size <= holdfast.MetadataBytesMax
}

// withPairs returns a changed copy of metadata.
func withPairs(metadata holdfast.Metadata, pairs []command.MetadataPair) holdfast.Metadata {
	changed := holdfast.Metadata{}
	maps.Copy(changed, metadata)
	for _, p := range pairs {
		if p.Value == "" {
			delete(changed, p.Key)
		} else {
			changed[p.Key] = p.Value
		}
	}
	return changed
}

// setMetadata replaces the metadata of an order's purchase. The caller announces the change.
func (s *state) setMetadata(order orderSlot, metadata holdfast.Metadata) {
	old := s.purchaseOf(s.orders.At(order)).Metadata
	if old.Bytes == 0 && len(metadata) == 0 {
		return
	}
	var encoded []byte
	for _, p := range command.PairsOf(metadata) {
		encoded = append(encoded, p.Key+"\x00"+p.Value+"\x00"...)
	}
	dropChunks(&s.chunks, old.First)
	record := metadataRecord{First: putChunks(&s.chunks, encoded), Bytes: uint16(len(encoded))}
	s.purchases.Edit(s.storePurchase(order)).Metadata = record
}

// metadataIn returns nil for the zero record.
func (s *state) metadataIn(r metadataRecord) holdfast.Metadata {
	if r.Bytes == 0 {
		return nil
	}
	metadata := holdfast.Metadata{}
	for rest := readChunks(&s.chunks, r.First, int(r.Bytes), nil); len(rest) > 0; {
		var key, value []byte
		key, rest, _ = bytes.Cut(rest, []byte{0})
		value, rest, _ = bytes.Cut(rest, []byte{0})
		metadata[string(key)] = string(value)
	}
	return metadata
}

func (c *eventCopy) copyMetadata(r metadataRecord) metadataRecord {
	r.First = c.copyChunks(r.First, int(r.Bytes))
	return r
}
