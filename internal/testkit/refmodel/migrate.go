package refmodel

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/auditlog"
)

// This file has the rules for migrating an event to another shard: see docs/decisions/0056-migrating-events.md.

// modelMigration is the latest migration of an event from or to this shard.
type modelMigration struct {
	number uint16
	to     holdfast.ShardID
	parcel *parcel // on the source, until the migration is finished
	data   []byte  // on the target, the bytes received, until they are imported
}

// A parcel is an event on its way, with what it takes along from the source shard.
type parcel struct {
	event      *modelEvent
	holds      []*modelHold
	requests   map[modelKey]modelRequest
	image      []byte
	audit      []*auditlog.Record // only of a migration
	clock      holdfast.Clock
	wallMs     int64
	epoch      holdfast.RestoreEpoch
	lastEffect holdfast.EffectID
	sendsEmail bool
	data       []byte // the bytes that the real machine has exported; see model.exports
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
		return m.receive(last.data, c)
	case c.Step == command.MigrationReceive && c.MigrationNumber > last.number:
		return m.receive(nil, c)
	case c.Step == command.MigrationImport && same:
		return m.unpack(m.exports[string(last.data)], c)
	case c.Step == command.MigrationFinish && same:
		m.migrations[c.Event] = modelMigration{number: c.MigrationNumber, to: c.To}
		return holdfast.OK
	}
	return holdfast.EventChanged
}

func (m *model) isTooLargeToExport(e *modelEvent) bool {
	isTooLarge := func(b *modelBallot) bool { return len(b.entries()) > m.limits.MigrationRecordsMax }
	return len(m.holdsIn(e)) > m.limits.MigrationRecordsMax || slices.ContainsFunc(e.ballots, isTooLarge)
}

// export does not know shows with several dates, which migrate together. Package fsm tests those.
func (m *model) export(e *modelEvent, c *command.MigrateEvent) holdfast.Outcome {
	switch {
	case e == nil:
		return holdfast.EventUnknown
	case e.sale == holdfast.SaleOpen, slices.ContainsFunc(e.effects, isRefund), e.keepsEntrants(),
		m.isTooLargeToExport(e):
		return holdfast.EventNotMigratable
	case m.suspended:
		return holdfast.PaymentsPaused
	}
	e.parcel = m.pack(e)
	e.parcel.audit = m.audit[e.id]
	delete(m.audit, e.id)
	m.migrations[e.id] = modelMigration{number: c.MigrationNumber, to: c.To, parcel: e.parcel}
	return holdfast.OK
}

// pack takes an event off the shard.
func (m *model) pack(e *modelEvent) *parcel {
	for _, other := range m.arrived {
		other.announceQueue()
	}
	p := &parcel{event: e, holds: m.holdsIn(e), requests: map[modelKey]modelRequest{},
		image: m.images[e.imageName()], clock: m.clock, wallMs: m.wallMs, epoch: m.epoch,
		lastEffect: m.lastEffect, sendsEmail: m.sendsEmail}
	for _, h := range p.holds {
		delete(m.holds, h.id)
	}
	for key, request := range m.requests {
		if key.event == e.id {
			p.requests[key] = request
		}
		if key.event == e.id || m.events[key.event] == nil { // the shard also forgets that it knew no such event
			delete(m.requests, key)
		}
	}
	delete(m.events, e.id)
	m.arrived = without(m.arrived, e)
	m.dropUnusedImages()
	return p
}

// receive stores a part of the exported bytes. A part that differs from what is there replaces it and all that follows.
func (m *model) receive(data []byte, c *command.MigrateEvent) holdfast.Outcome {
	if int(c.Offset) > len(data) {
		return holdfast.EventChanged
	}
	if !bytes.HasPrefix(data[c.Offset:], c.Data) {
		m.migrations[c.Event] = modelMigration{number: c.MigrationNumber, to: c.To, data: slices.Concat(data[:c.Offset], c.Data)}
	}
	return holdfast.OK
}

// unpack imports an event. p is nil if the received bytes are not an exported event.
func (m *model) unpack(p *parcel, c *command.MigrateEvent) holdfast.Outcome {
	if p == nil || p.event.id != c.Event {
		return holdfast.EventConflict
	}
	switch {
	case m.sharesIDs(p):
		return holdfast.EventConflict
	case len(m.events) >= m.limits.EventsInMemoryMax, !m.hasRoomForImage():
		return holdfast.EventsFull
	}
	m.migrations[c.Event] = modelMigration{number: c.MigrationNumber, to: c.To}
	m.audit[c.Event] = append(m.audit[c.Event], p.audit...)
	slices.SortStableFunc(m.audit[c.Event], func(a, b *auditlog.Record) int { return cmp.Compare(a.WallMs, b.WallMs) })
	m.adopt(p)
	return holdfast.OK
}

// sharesIDs reports whether the shard has one of the parcel's holds or payments already.
func (m *model) sharesIDs(p *parcel) bool {
	sameHold := func(h *modelHold) bool { return m.holds[h.id] != nil }
	sameRef := func(payment *modelPayment) bool { return m.paymentByRef(payment.ref) != nil }
	return slices.ContainsFunc(p.holds, sameHold) || slices.ContainsFunc(p.event.payments, sameRef)
}

// adopt puts the event of a parcel on the shard.
func (m *model) adopt(p *parcel) {
	e := p.event
	m.sendsEmail = m.sendsEmail || p.sendsEmail
	m.advanceWallClock(p.wallMs)
	m.lastEffect = max(m.lastEffect, p.lastEffect)
	for _, x := range e.effects {
		if m.effectByID(x.id) != nil {
			m.lastEffect++
			x.id = m.lastEffect
		}
		if p.epoch != m.epoch { // it may have been done since the backup
			if x.payment == nil && !x.dead {
				x.deadlineMs = p.wallMs
				(&model{wallMs: p.wallMs}).rememberEmail(x, holdfast.HistoryEmailFailed) // as of the export
			}
			if x.emailsBuyer() && !x.dead {
				x.order.order.emailFailed = x.order.hasAddress()
			}
			x.dead = true
		}
	}
	slices.SortFunc(e.effects, byEffectID)
	m.adoptClock(p)
	for _, h := range p.holds {
		m.holds[h.id] = h
	}
	for key, request := range p.requests {
		if _, known := m.requests[key]; !known {
			m.requests[key] = request
		}
	}
	if p.image != nil {
		m.images[e.imageName()] = p.image
	}
	m.addEvent(e)
	for _, each := range append([]*modelEvent{e}, m.arrived...) { // the wall clock may have advanced
		m.applySchedule(each)
		each.announceQueue()
	}
	e.watchersReload = true
	e.mayHaveOffers()
}

// adoptClock converts the times of an arriving event to this shard's hold clock, so that each is as far away as it was
// at the export.
func (m *model) adoptClock(p *parcel) {
	convert := func(times ...*holdfast.Clock) {
		for _, t := range times {
			if *t != 0 {
				*t = holdfast.Clock(max(int64(m.clock)+int64(*t)-int64(p.clock), 1))
			}
		}
	}
	e := p.event
	m.earliestDeadline = 0
	for _, h := range p.holds {
		convert(&h.deadline)
	}
	for _, x := range e.effects {
		convert(&x.notBefore)
	}
	for buyer, until := range e.coolDownUntil {
		convert(&until)
		e.coolDownUntil[buyer] = until
	}
	if q := e.queue; q != nil {
		convert(&q.stoppedAt, &q.rateCreditAt)
		for i := range q.calls {
			convert(&q.calls[i].calledAt)
		}
		for _, v := range q.visitors {
			convert(&v.sessionEnd, &v.idleDeadline)
		}
	}
}

// migratedTo returns the shard to which a client should turn for an event that has left, or has not arrived yet. During
// the migration, that is this shard.
func (m *model) migratedTo(id holdfast.EventID) (to holdfast.ShardID, migrated bool) {
	switch migration := m.migrations[id]; {
	case migration.number == 0 || m.events[id] != nil || m.cold[id] != nil:
		return 0, false
	case migration.parcel != nil || migration.data != nil:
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
