package refmodel

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the rules for migrating a show to another shard: see docs/internals/design.md#migrating-and-offloading.

// modelMigration is the latest migration of an event from or to this shard.
type modelMigration struct {
	number uint16
	to     holdfast.ShardID
	with   holdfast.EventID // the date whose parcel has this event too; 0 if it has its own
	parcel *parcel          // on the source, until the migration is finished
	data   []byte           // on the target, the bytes received, until they are imported
}

func (m modelMigration) keepsData() bool { return m.parcel != nil || m.data != nil }

// A parcel is a show on its way, with what it takes along from the source shard.
type parcel struct {
	event    *modelEvent   // the date that the command has named
	dates    []*modelEvent // all, by id
	holds    []*modelHold
	requests map[modelKey]modelRequest
	carried  map[holdfast.EventID]modelMigration // the migrations of the other dates
	clock    holdfast.Clock
	wallMs   int64
	epoch    holdfast.RestoreEpoch
	data     []byte // the bytes that the real machine has exported; see model.exports
}

func (p *parcel) date(id holdfast.EventID) *modelEvent {
	return p.dates[slices.IndexFunc(p.dates, func(e *modelEvent) bool { return e.id == id })]
}

func (m *model) migrateEvent(e *modelEvent, c *command.MigrateEvent) holdfast.Outcome {
	last := m.migrations[c.Event]
	same := c.MigrationNumber == last.number && c.To == last.to
	if c.MigrationNumber < last.number || same && (c.Step == command.MigrationExport || e != nil) {
		return holdfast.OK // this step is done
	}
	stepOfTarget := c.Step == command.MigrationReceive || c.Step == command.MigrationImport
	if stepOfTarget != (c.To == m.shard) || stepOfTarget && e != nil {
		return holdfast.EventConflict
	}
	switch {
	case c.Step == command.MigrationExport && c.MigrationNumber == last.number+1:
		return m.export(e, c)
	case c.Step == command.MigrationReceive && same:
		return m.receive(last, c)
	case c.Step == command.MigrationReceive && c.MigrationNumber > last.number:
		return m.receive(modelMigration{number: c.MigrationNumber, to: c.To}, c)
	case c.Step == command.MigrationImport && same:
		return m.unpack(m.exports[string(last.data)], c)
	case c.Step == command.MigrationFinish && same:
		m.migrations[c.Event] = modelMigration{number: c.MigrationNumber, to: c.To, with: last.with}
		return holdfast.OK
	}
	return holdfast.EventChanged
}

func (m *model) export(e *modelEvent, c *command.MigrateEvent) holdfast.Outcome {
	mustStay := func(date *modelEvent) bool {
		return date.sale == holdfast.SaleOpen || slices.ContainsFunc(date.effects, isRefund)
	}
	switch {
	case e == nil:
		return holdfast.EventUnknown
	case m.onlyFollows:
	case slices.ContainsFunc(m.datesOf(e), mustStay), len(m.holdsInShow(e)) > m.limits.MigrationRecordsMax:
		return holdfast.EventNotMigratable
	case m.suspended:
		return holdfast.PaymentsPaused
	}
	p := m.pack(e)
	p.carried = map[holdfast.EventID]modelMigration{}
	for _, date := range p.dates {
		date.parcel = p
		if date != e {
			p.carried[date.id] = modelMigration{number: m.migrations[date.id].number + 1, to: c.To, with: e.id}
		}
	}
	maps.Copy(m.migrations, p.carried)
	m.migrations[e.id] = modelMigration{number: c.MigrationNumber, to: c.To, parcel: p}
	return holdfast.OK
}

// pack takes an event's show off the shard.
func (m *model) pack(e *modelEvent) *parcel {
	p := &parcel{event: e, dates: m.datesOf(e), holds: m.holdsInShow(e), requests: map[modelKey]modelRequest{},
		clock: m.clock, wallMs: m.wallMs, epoch: m.epoch}
	slices.SortFunc(p.dates, func(a, b *modelEvent) int { return cmp.Compare(a.id, b.id) })
	for _, h := range p.holds {
		delete(m.holds, h.id)
	}
	for key, request := range m.requests {
		leaves := slices.Contains(p.dates, m.events[key.event])
		if leaves {
			p.requests[key] = request
		}
		isKept := m.cold[key.event] != nil && m.cold[key.event].leftRequests
		if leaves || m.events[key.event] == nil && !isKept { // the shard also forgets that it knew no such event
			delete(m.requests, key)
		}
	}
	for _, date := range p.dates {
		delete(m.events, date.id)
		m.arrived = without(m.arrived, date)
	}
	return p
}

// receive stores a part of the exported bytes. A part that differs from what is there replaces it and all that follows.
func (m *model) receive(migration modelMigration, c *command.MigrateEvent) holdfast.Outcome {
	if int(c.Offset) > len(migration.data) {
		return holdfast.EventChanged
	}
	if !bytes.HasPrefix(migration.data[c.Offset:], c.Data) {
		migration.data = slices.Concat(migration.data[:c.Offset], c.Data)
		m.migrations[c.Event] = migration
	}
	return holdfast.OK
}

// unpack imports a show. p is nil if the received bytes are not an exported show.
func (m *model) unpack(p *parcel, c *command.MigrateEvent) holdfast.Outcome {
	if p == nil || p.event.id != c.Event {
		return holdfast.EventConflict
	}
	for id, carried := range p.carried {
		if m.events[id] != nil || m.cold[id] != nil || m.migrations[id].number >= carried.number {
			return holdfast.EventConflict
		}
	}
	switch {
	case m.sharesIDs(p):
		return holdfast.EventConflict
	case len(m.events)+len(p.dates) > m.limits.EventsInMemoryMax:
		return holdfast.EventsFull
	case m.hasColdShowOf(p.event):
		return holdfast.EventOffloaded
	}
	m.migrations[c.Event] = modelMigration{number: c.MigrationNumber, to: c.To}
	maps.Copy(m.migrations, p.carried)
	m.adopt(p)
	m.dropOverruledDecisions(p.event)
	return holdfast.OK
}

// sharesIDs reports whether the shard has one of the parcel's holds or payments already.
func (m *model) sharesIDs(p *parcel) bool {
	sameHold := func(h *modelHold) bool { return m.holds[h.id] != nil }
	sameRef := func(payment *modelPayment) bool { return m.paymentByRef(payment.ref) != nil }
	sharesPayment := func(e *modelEvent) bool { return slices.ContainsFunc(e.payments, sameRef) }
	return slices.ContainsFunc(p.holds, sameHold) || slices.ContainsFunc(p.dates, sharesPayment)
}

// adopt puts the dates of a parcel on the shard.
func (m *model) adopt(p *parcel) {
	m.advanceWallClock(p.wallMs)
	for _, h := range p.holds {
		m.holds[h.id] = h
	}
	for key, request := range p.requests {
		if _, known := m.requests[key]; !known {
			m.requests[key] = request
		}
	}
	for _, e := range p.dates {
		if p.epoch != m.epoch { // codes may have been used, and effects done, since the backup
			e.setPoolAside()
			for _, x := range e.effects {
				x.dead = true
			}
		}
		m.adoptClock(p, e)
		m.addEvent(e)
	}
	for _, e := range slices.Concat(p.dates, m.arrived) { // the wall clock may have advanced
		m.applySchedule(e)
	}
}

// adoptClock converts the times of an arriving event to this shard's hold clock, so that each is as far away as it was
// at the export.
func (m *model) adoptClock(p *parcel, e *modelEvent) {
	convert := func(times ...*holdfast.Clock) {
		for _, t := range times {
			if *t != 0 {
				*t = holdfast.Clock(max(int64(m.clock)+int64(*t)-int64(p.clock), 1))
			}
		}
	}
	m.earliestDeadline = 0
	for _, h := range p.holds {
		if h.event == e {
			convert(&h.deadline)
		}
	}
	for _, x := range e.effects {
		convert(&x.notBefore)
	}
	for buyer, until := range e.coolDownUntil {
		convert(&until)
		e.coolDownUntil[buyer] = until
	}
}

// migratedTo returns the shard to which a client should turn for an event that has left, or has not arrived yet. During
// the migration, that is this shard.
func (m *model) migratedTo(id holdfast.EventID) (to holdfast.ShardID, migrated bool) {
	switch migration := m.migrations[id]; {
	case migration.number == 0 || m.events[id] != nil || m.cold[id] != nil:
		return 0, false
	case migration.keepsData(), migration.with != 0 && m.migrations[migration.with].keepsData():
		return m.shard, true
	default:
		return migration.to, true
	}
}

// refuseMigrated keeps a command for an event that has ever migrated from running twice. Only the shard for which its id was
// made may run it or redirect it, and never both.
func (m *model) refuseMigrated(c command.Command, contents string) (r command.Result, refused bool) {
	id := c.Head().ID
	event := c.Head().Event
	if _, isStep := c.(*command.MigrateEvent); isStep || m.migrations[event].number == 0 {
		return r, false
	}
	to, gone := m.migratedTo(event)
	before, known := m.dedupTable[id]
	redirected := before.outcome == holdfast.EventMigrated
	switch {
	case id.Shard() != m.shard:
		r.Outcome = holdfast.CommandExpired
	case !gone && !redirected:
		return r, false
	case id.ValidUntil() < m.clock, known && !redirected:
		r.Outcome = holdfast.CommandExpired
	case id.ValidUntil() > m.clock.Add(holdfast.CommandValidityMax):
		r.Outcome = holdfast.CommandIDInFuture
	case !known && len(m.dedupTable) >= m.limits.OutcomesMax:
		r.Outcome = holdfast.DedupTableFull
	default:
		r.Outcome = holdfast.EventMigrated
		r.Shard = to
		if !gone {
			r.Shard = m.shard
		}
		if !known {
			m.dedupTable[id] = modelOutcome{contents, r.Outcome}
		}
	}
	return r, true
}
