package fsm

import (
	"encoding/binary"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file lists the parts of a snapshot, and has the fields of the shard and of its events. Like all field numbers,
// those of the parts are stored on disk: never change them, only add new ones at the end.

// A part is one field of the state.
type part struct {
	name  string // for error messages
	field func(s *state, c *wire.Codec, n wire.Number)
}

// machinePart is the first part. It is not in parts, because it needs the shard's id.
const machinePart = 1

// parts has the other parts by number. A reader may rely on those with lower numbers.
var parts = [...]part{
	2: {"events", (*state).eventsField},
	3: {"shows", (*state).showsField},
	4: {"audit", func(s *state, c *wire.Codec, n wire.Number) { s.audit.Field(c, n) }},
	5: {"holds", func(s *state, c *wire.Codec, n wire.Number) {
		container.SlabField(c, n, &s.holds, (*holdRecord).fields)
	}},
	6: {"images", func(s *state, c *wire.Codec, n wire.Number) { s.images.Field(c, n) }},
	7: {"orders", func(s *state, c *wire.Codec, n wire.Number) { container.SlabField(c, n, &s.orders, s.orderFields) }},
	8: {"purchases", (*state).purchasesField},
	9: {"buyers", func(s *state, c *wire.Codec, n wire.Number) {
		container.SlabField(c, n, &s.buyers, (*buyerRecord).fields)
	}},
	10: {"migrations", func(s *state, c *wire.Codec, n wire.Number) { s.migrations.Field(c, n) }},
	11: {"offloaded events", func(s *state, c *wire.Codec, n wire.Number) { c.Group(n, func() { s.coldFields(c) }) }},
	12: {"outcomes", func(s *state, c *wire.Codec, n wire.Number) { s.commandOutcomes.Field(c, n, s.clock) }},
	13: {"requests", func(s *state, c *wire.Codec, n wire.Number) { s.requestOutcomes.Field(c, n) }},
	14: {"ended holds", func(s *state, c *wire.Codec, n wire.Number) { s.endedHolds.Field(c, n) }},
	15: {"queues", (*state).queuesField},
	16: {"waitlist", (*state).waitlistField},
	17: {"scans", (*state).scansField},
	18: {"codes", func(s *state, c *wire.Codec, n wire.Number) { c.Group(n, func() { s.accessCodes.Fields(c) }) }},
	19: {"outbox", func(s *state, c *wire.Codec, n wire.Number) { c.Group(n, func() { s.outboxFields(c) }) }},
	20: {"payments", func(s *state, c *wire.Codec, n wire.Number) { container.SlabField(c, n, &s.payments, s.paymentFields) }},
	21: {"effects", func(s *state, c *wire.Codec, n wire.Number) { container.SlabField(c, n, &s.effects, s.effectFields) }},
	22: {"promotions", func(s *state, c *wire.Codec, n wire.Number) {
		container.SlabField(c, n, &s.promos, (*promoRecord).fields)
	}},
	23: {"persons", func(s *state, c *wire.Codec, n wire.Number) {
		container.SlabField(c, n, &s.persons, (*personRecord).fields)
	}},
	24: {"chunks", func(s *state, c *wire.Codec, n wire.Number) {
		container.SlabField(c, n, &s.chunks, (*chunkRecord).fields)
	}},
	25: {"ballots", (*state).ballotsField},
	26: {"order index", func(s *state, c *wire.Codec, n wire.Number) { c.Group(n, func() { s.orderIndex.Fields(c) }) }},
	27: {"audit archive", func(s *state, c *wire.Codec, n wire.Number) { c.Group(n, func() { s.auditArchive.Fields(c) }) }},
	28: {"seasons", (*state).seasonsField},
	29: {"baskets", (*state).basketsField},
}

// partName returns the name of the part in which a field lies.
func partName(path []wire.Number) string {
	switch {
	case len(path) == 0:
		return "snapshot"
	case path[0] == machinePart:
		return "machine"
	}
	return parts[path[0]].name
}

func (s *state) fields(c *wire.Codec, shard holdfast.ShardID) {
	stored := shard
	c.Element(machinePart, func() {
		wire.Uint(c, 1, &stored)
		s.machineFields(c)
		if stored != shard {
			c.Fail("the snapshot is of shard %s, and not of %s", stored, shard)
		}
	})
	if c.Reading() {
		s.commandOutcomes.SetSeed(s.restoredSeed())
		s.requestOutcomes.SetSeed(s.restoredSeed())
		s.endedHolds.SetSeed(s.restoredSeed())
	}
	for n := machinePart + 1; n < len(parts); n++ {
		parts[n].field(s, c, wire.Number(n))
	}
}

func (s *state) machineFields(c *wire.Codec) {
	wire.Uint(c, 2, &s.index)
	wire.Uint(c, 3, &s.clock)
	wire.Int(c, 4, &s.wallMs)
	wire.Uint(c, 5, &s.buyerSweepCursor)
	wire.Int(c, 6, &s.commandOutcomes.Capacity)
	wire.Uint(c, 7, &s.clusterVersion)
	wire.Uints(c, 8, &s.vacant)
	c.Group(9, func() { s.reserved.fields(c) })
	if s.clusterVersion > command.ClusterVersion {
		c.Fail("cluster version %d, this build knows %d: upgrade this node", s.clusterVersion, command.ClusterVersion)
	}
}

// restoredSeed returns the seed for the hash indexes of a machine that is restored.
func (s *state) restoredSeed() uint64 {
	b := binary.LittleEndian.AppendUint64(nil, s.index)
	b = binary.LittleEndian.AppendUint64(b, uint64(s.clock))
	return container.SeedFrom(binary.LittleEndian.AppendUint64(b, uint64(s.wallMs)))
}

func (s *state) eventsField(c *wire.Codec, n wire.Number) {
	vacant := s.vacant
	skipVacant := func() {
		for c.Reading() && len(vacant) > 0 && int(vacant[0]) == len(s.events) {
			s.events = append(s.events, nil)
			vacant = vacant[1:]
		}
	}
	skipVacant()
	wire.Records(c, n, slices.Collect(s.eachEvent), (*event).fields, func(e event) {
		s.events = append(s.events, &e)
		skipVacant()
		if len(s.events) > eventIndexes {
			c.Fail("more than %d events", eventIndexes)
		}
	})
	if c.Reading() && len(vacant) > 0 {
		c.Fail("the vacant event index %d is out of order", vacant[0])
	}
}

func (e *event) fields(c *wire.Codec) {
	c.Group(1, func() { e.activity.Fields(c) })
	wire.Uint(c, 2, &e.id)
	wire.Uint(c, 3, &e.saleState)
	wire.Uint(c, 4, &e.version)
	wire.Uint(c, 5, &e.revision)
	c.Element(6, func() { e.seatingFields(c) })
	cborField(c, 7, &e.topicRecords)
	wire.Array(c, 8, e.possibleSweeps(), func(c *wire.Codec, n wire.Number, a *orderSweep) {
		c.Group(n, func() {
			wire.Uint(c, 1, &a.next)
			wire.Uint(c, 2, &a.end)
		})
	})
	e.renewalField(c, 20)
	if c.Reading() && (e.id == 0 || e.spec == nil || e.saleState > holdfast.SaleClosed || !e.areConsistent() || !e.hasValidExpected()) {
		c.Fail("event %d, whose sale is %s, has invalid records", e.id, e.saleState)
	}
}

// seatingFields has an event's description and its seats.
func (e *event) seatingFields(c *wire.Codec) {
	if !c.Writing() {
		e.spec = &eventspec.Spec{}
	}
	cborField(c, 1, e.spec)
	wire.Uint(c, 2, &e.termsVersion)
	e.units.Field(c, 3, e.spec)
}

// cborField is a field with a struct that numbers its own fields: see package codec.
func cborField(c *wire.Codec, n wire.Number, v any) {
	var packed []byte
	if c.Writing() {
		packed = codec.Append(nil, v)
	}
	c.Bytes(n, &packed)
	if !c.Reading() {
		return
	}
	if err := codec.Decode(packed, v); err != nil {
		c.Fail("the field %d is invalid: %v", n, err)
	}
}

// eventOfRecord is the first field of a record that belongs to an event, such as its queue. A writer passes the index of
// that event. A reader gets the event, or nil after an error.
func (s *state) eventOfRecord(c *wire.Codec, index eventIndex) *event {
	wire.Uint(c, 1, &index)
	if !s.hasEvent(index) {
		c.Fail("a record of event %d; there are %d events", index, len(s.events))
	}
	if !c.Writing() && !c.Reading() {
		return nil
	}
	return s.events[index]
}

// perEvent is a list with one record for each event that has one. A reader refuses a second.
func (s *state) perEvent(c *wire.Codec, n wire.Number, has func(*event) bool, fields func(*event)) {
	element := func(index eventIndex) {
		e := s.eventOfRecord(c, index)
		if c.Reading() && has(e) {
			c.Fail("%s has this record twice", e.id)
		}
		if c.Writing() || c.Reading() {
			fields(e)
		}
	}
	for index, e := range s.events {
		if c.Writing() && e != nil && has(e) {
			c.Element(n, func() { element(eventIndex(index)) })
		}
	}
	for c.At(n) {
		c.Element(n, func() { element(0) })
	}
}
