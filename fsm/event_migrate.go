package fsm

import (
	"bytes"
	"io"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/dedup"
	"github.com/holdfast-db/holdfast/fsm/internal/migrations"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/auditlog"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file migrates an event from one shard to another, with all other dates of its show; command.MigrateEvent lists the steps.
// The source shard removes the event before the target imports it, so two shards never sell the same seats.
// The event is sent as an ordinary shard snapshot that contains only these events.

func init() { handle((*Machine).migrateEvent, nil) }

// migrationRecordsMax limits the number of holds and orders of a show that migrates to another shard. A shard cannot execute
// other commands while it copies these records.
const migrationRecordsMax = 250_000

// migrateEvent executes one step of migrating an event between shards. Repeating a step changes nothing.
func (m *Machine) migrateEvent(c *command.MigrateEvent) holdfast.Outcome {
	e := m.event(c.Event)
	lastMigration := m.state.migrations.Of(c.Event)
	sameMigration := c.MigrationNumber == lastMigration.Number && c.To == lastMigration.To
	atTarget := c.Step == command.MigrationReceive || c.Step == command.MigrationImport
	switch {
	case c.MigrationNumber < lastMigration.Number, sameMigration && (c.Step == command.MigrationExport || e != nil):
		return holdfast.OK // a retry of a step that is already done
	case atTarget != (c.To == m.shard), atTarget && e != nil:
		return holdfast.EventConflict
	case c.Step == command.MigrationExport && c.MigrationNumber == lastMigration.Number+1:
		return m.exportEvent(e, migrations.Migration{Event: c.Event, Number: c.MigrationNumber, To: c.To})
	case c.Step == command.MigrationReceive && sameMigration:
		return m.receivePart(lastMigration, c)
	case c.Step == command.MigrationReceive && c.MigrationNumber > lastMigration.Number && len(m.state.migrations) < migrations.Max:
		return m.receivePart(migrations.Migration{Event: c.Event, Number: c.MigrationNumber, To: c.To}, c)
	case c.Step == command.MigrationImport && sameMigration:
		return m.importEvent(lastMigration)
	case c.Step == command.MigrationFinish && sameMigration:
		lastMigration.Data = nil
		m.state.migrations = m.state.migrations.With(lastMigration)
		return holdfast.OK
	}
	return holdfast.EventChanged
}

// exportEvent removes the dates of an event's show and all their records from the shard. It keeps a snapshot of them in
// migration.Data, to be copied to the target shard.
func (m *Machine) exportEvent(e *event, migration migrations.Migration) holdfast.Outcome {
	if e == nil {
		return holdfast.EventUnknown
	}
	dates := m.state.showByID(e)
	records := 0
	for _, date := range dates {
		records += int(date.holdCount) + len(date.orders)
		if date.renewal != nil {
			records += len(date.renewal.bySeat)
		}
		if date.saleState == holdfast.SaleOpen || records > m.state.limits.MigrationRecordsMax ||
			m.hasRefundEffects(date) || m.hasBusyBallot(date) || date.hasUnfinishedImport() {
			return holdfast.EventNotMigratable
		}
	}
	if m.state.pausedAfterRestore {
		return holdfast.PaymentsPaused
	}

	var ofShow, ofOthers auditlog.Log
	for _, r := range m.state.audit.Records() {
		if slices.Contains(dates, m.event(command.EventOf(r.Command))) {
			ofShow.Add(r)
		} else {
			ofOthers.Add(r)
		}
	}
	migration.Organization = e.spec.Organization
	var carried migrations.Table
	for _, date := range dates {
		if date != e {
			carried = carried.With(migrations.Migration{Event: date.id, Number: m.state.migrations.Of(date.id).Number + 1, To: migration.To,
				With: e.id, Organization: migration.Organization})
		}
	}
	draft := m.draftExport(dates)
	draft.index()
	exported := draft.build()
	draft.pin.Release()
	exported.audit = ofShow
	exported.migrations = carried
	size := exported.writeExport(io.Discard, migration.To)
	if size > m.state.limits.ExportBytesMax {
		return holdfast.EventNotMigratable
	}

	migration.Data = exported.encodeExport(migration.To, size)
	m.state.audit = ofOthers
	m.state.orderIndex.Depart(&exported.orderIndex)
	m.announceDeparture(dates)
	m.dropEvents(dates...)
	for _, date := range dates {
		m.removeDate(date.spec.ShowKey(), date.id)
	}
	for _, each := range append(carried, migration) {
		m.state.migrations = m.state.migrations.With(each)
	}
	return holdfast.OK
}

// departureRevisions is by how much an event's revision rises when it leaves memory. The gap makes watchers reload the
// event, and so discover that it has left.
const departureRevisions = 2

// exportDraft has all that the export of one show is built from. Its dates share memory with the machine's, so it is valid
// until those change. Once they have left memory, it is valid in any goroutine until pin is released.
type exportDraft struct {
	all   state    // the records of all events. Once index has run, with the index of the show alone
	dates []*event // drafts, with the revisions that announceDeparture will give them
	pin   *container.Pin
}

// draftExport copies no records, and leaves the show in the machine.
func (m *Machine) draftExport(dates []*event) *exportDraft {
	m.publishQueueChanges() // they raise revisions too
	m.finishRetiring()
	s := &m.state
	d := &exportDraft{all: s.withoutEvents(), pin: &container.Pin{}}
	d.all.eventRecords = s.freezeRecords(d.pin, nil)
	d.all.events = s.freezeRecords(container.DraftPin(), dates).events
	for _, e := range dates {
		draft := d.all.events[e.index]
		draft.revision += departureRevisions
		d.dates = append(d.dates, draft)
	}
	return d
}

// index must be called before build.
func (d *exportDraft) index() { d.all.orderIndex = *d.all.indexOf(d.dates...) }

// build returns a state that has only the show. It may be called once.
func (d *exportDraft) build() *state {
	exported := d.all.withoutEvents()
	exported.orderIndex = d.all.orderIndex
	exported.takeEvents(&d.all, d.dates...)
	exported.requestOutcomes.CopyEvents(&d.all.requestOutcomes, setOf(idsOf(d.dates)), d.all.clock, exported.clock)
	return &exported
}

// writeExport writes the state as a snapshot of a shard, and returns the number of bytes.
func (s *state) writeExport(w io.Writer, shard holdfast.ShardID) int {
	size, err := (&StateView{shard: shard, state: *s, pin: &container.Pin{}}).WriteTo(w)
	invariant.Require(err == nil, "a show cannot be exported: %v", err)
	return int(size)
}

// encodeExport returns what writeExport writes. Measuring its size first takes less time than a growing buffer.
func (s *state) encodeExport(shard holdfast.ShardID, sizeBytes int) []byte {
	buffer := bytes.NewBuffer(make([]byte, 0, sizeBytes))
	s.writeExport(buffer, shard)
	return buffer.Bytes()
}

// announceDeparture tells the watchers of a show's dates that these leave memory.
func (m *Machine) announceDeparture(dates []*event) {
	for _, e := range dates {
		e.revision += departureRevisions - 1
		m.publishEventChange(e)
		m.noteDeparture(e)
	}
}

// dropEvents takes events and their records out of memory. It copies all other records, and rebuilds the indexes. That
// closes all gaps, and cancels a reservation.
func (m *Machine) dropEvents(dropped ...*event) {
	m.finishJobs()
	m.arriving = nil
	old := m.state
	others := slices.DeleteFunc(slices.Collect(old.eachEvent), func(e *event) bool { return slices.Contains(dropped, e) })
	m.state.eventRecords = newEventRecords()
	m.state.takeEvents(&old, others...)
	withRequests := setOf(idsOf(others))
	for _, date := range old.coldDates {
		withRequests[date.Event] = old.coldShows.of(date.show).leftRequests
	}
	m.state.requestOutcomes.SetSeed(m.hashSeed)
	m.state.requestOutcomes.CopyEvents(&old.requestOutcomes, withRequests, old.clock, old.clock)
	m.rebuildDerived(afterRenumbering)
}

func setOf(ids []holdfast.EventID) map[holdfast.EventID]bool {
	set := make(map[holdfast.EventID]bool, len(ids))
	for _, id := range ids {
		set[id] = true
	}
	return set
}

// hasRefundEffects reports whether the outbox contains refunds for the event. If so, the event cannot migrate to another
// shard: a refund might get a new ID there, which would change its idempotency key at the payment provider, so it could
// be paid twice.
func (m *Machine) hasRefundEffects(e *event) bool {
	for _, x := range m.state.effectsOf(e) {
		if x.Kind == holdfast.EffectRefund {
			return true
		}
	}
	return false
}

// receivePart appends one chunk of an exported event to the data that the target shard has received so far.
func (m *Machine) receivePart(migration migrations.Migration, c *command.MigrateEvent) holdfast.Outcome {
	switch at := int(c.Offset); {
	case at > len(migration.Data), at+len(c.Data) > migrations.DataBytesMax:
		return holdfast.EventChanged
	case bytes.HasPrefix(migration.Data[at:], c.Data):
		return holdfast.OK
	case at < len(migration.Data):
		// The stored bytes at this offset differ from the received ones. They are left over from a migration that began
		// before the cluster was restored from a backup, so discard them.
		migration.Data = slices.Clip(migration.Data[:at])
	}
	migration.Data = append(migration.Data, c.Data...)
	m.state.migrations = m.state.migrations.With(migration)
	return holdfast.OK
}

// importEvent checks the received event and adds it to the shard.
func (m *Machine) importEvent(migration migrations.Migration) holdfast.Outcome {
	from, err := Restore(Config{Shard: m.shard, Limits: m.state.limits}, bytes.NewReader(migration.Data))
	switch {
	case err != nil,
		!m.isExportOf(migration, from),
		len(from.Check()) > 0,
		m.sharesIDs(from):
		return holdfast.EventConflict
	case !m.state.accessCodes.CanAddAll(&from.state.accessCodes), !m.canImport(from):
		return holdfast.EventsFull
	}
	if cold := m.coldShowOf(from.Spec(migration.Event)); cold != nil { // a date follows the rest of its show
		return m.askForReload(cold)
	}

	migration.Data = nil
	m.state.migrations = m.state.migrations.With(migration)
	m.state.orderIndex.LastChange = max(m.state.orderIndex.LastChange, from.state.orderIndex.LastChange)
	for _, carried := range from.state.migrations {
		carried.Organization = ""
		m.state.migrations = m.state.migrations.With(carried)
	}
	for _, e := range from.state.events {
		e.Residence.ArrivalChange = m.state.nextChange()
	}
	from.state.orderIndex = *from.state.indexOf(from.state.events...) // without the changes before the arrival
	m.adoptEvents(from)
	m.dropOverruledDecisions(m.event(migration.Event))
	return holdfast.OK
}

// isExportOf reports whether a machine has the event of a migration, and besides only dates that this migration carries here.
func (m *Machine) isExportOf(migration migrations.Migration, from *Machine) bool {
	e := from.event(migration.Event)
	if e == nil || len(from.state.events) != 1+len(from.state.migrations) {
		return false
	}
	return !slices.ContainsFunc(from.state.migrations, func(carried migrations.Migration) bool {
		date := from.event(carried.Event)
		isKnown := m.event(carried.Event) != nil || m.Cold(carried.Event) != nil || m.state.migrations.Of(carried.Event).Number >= carried.Number
		return date == nil || date == e || isKnown || carried.With != e.id || carried.To != m.shard || len(carried.Data) > 0
	})
}

// canImport reports whether the shard has room for the events, images and migrations of an export.
func (m *Machine) canImport(from *Machine) bool {
	return m.CanImportEvent() && m.state.eventCount()+len(from.state.events) <= m.state.limits.EventsInMemoryMax &&
		m.state.images.Len()+from.state.images.Len() <= imagesInMemoryFactor*m.state.limits.ImagesMax &&
		len(m.state.migrations)+len(from.state.migrations) <= migrations.Max
}

// adoptEvents adds the events of a machine that was restored from an export. That machine must not be used afterwards.
func (m *Machine) adoptEvents(from *Machine) {
	m.finishRetiring()
	events := slices.Clone(from.state.events)
	m.state.lastEffectID = max(m.state.lastEffectID, from.state.lastEffectID)
	for _, x := range from.Effects(0, math.MaxInt) {
		slot := from.findEffect(x.ID)
		// If the cluster was restored from a backup since the event was exported, this effect may have run
		// already. Dead-letter the effect, so that it does not run again until an operator has checked it.
		if from.state.restoreEpoch != m.state.restoreEpoch {
			from.deadLetter(slot)
		}
		if m.findEffect(x.ID) != 0 {
			m.state.lastEffectID++
			from.state.effects.Edit(slot).ID = m.state.lastEffectID
		}
	}
	for _, e := range events {
		if from.state.restoreEpoch != m.state.restoreEpoch {
			m.setPoolAside(e)
		}
	}
	if from.state.effects.Len() > 0 {
		from.rebuildDerived(afterRenumbering)
	}
	m.state.hasEmailWorker = m.state.hasEmailWorker || from.state.hasEmailWorker // workers serve all shards
	// Set the wall clocks of both shards to the later of the two, so that the event neither returns to an earlier phase
	// nor misses a change that became due during the migration.
	m.state.wallMs = max(m.state.wallMs, from.state.wallMs)
	// Such a change can add effects, for example if the event has ended. They need this shard's ids and restore epoch.
	from.state.wallMs = m.state.wallMs
	from.state.restoreEpoch = m.state.restoreEpoch
	from.state.subscribers = m.state.subscribers
	from.state.disconnected = m.state.disconnected
	from.state.lastEffectID = m.state.lastEffectID
	from.state.orderIndex.LastChange = m.state.orderIndex.LastChange
	from.changeBeforeEntry = m.state.orderIndex.LastChange
	from.applyDueSchedules()
	from.publishQueueChanges()
	m.state.endedHolds.AddAll(&from.state.endedHolds)                            // only those that have just ended: an export has none
	if from.state.lastEffectID != m.state.lastEffectID && m.output.wantResults { // as addEffect does
		m.output.result.Effect = from.state.lastEffectID
	}
	m.state.lastEffectID = from.state.lastEffectID
	if from.state.countsEveryOrder() && !m.state.countsEveryOrder() {
		from.state.clusterVersion = m.state.clusterVersion
		from.state.recountSums()
	}
	m.state.orderIndex.Add(&from.state.orderIndex)
	for _, e := range events {
		e.offersDue = false // this shard makes the offers, unless it is paused after a restore
	}
	m.changeBeforeEntry = m.state.orderIndex.LastChange // readers may have seen the numbers of the event's orders
	m.applyDueSchedules()
	m.publishQueueChanges()

	firstNew := len(m.state.events)
	arrived := m.state.takeEvents(&from.state, events...)
	m.state.requestOutcomes.CopyEvents(&from.state.requestOutcomes, setOf(idsOf(events)), from.state.clock, m.state.clock)
	for _, r := range from.state.audit.Records() {
		m.addToAudit(r)
	}
	m.indexAccessCodes(&from.state)
	m.addDerived(firstNew, &arrived)
	m.announceArrival(events)
}

// indexAccessCodes indexes the codes that were copied from an export. If it has any, that looks at all codes of the shard.
func (m *Machine) indexAccessCodes(export *state) {
	if !export.accessCodes.IsEmpty() {
		m.state.accessCodes.Rebuild(m.hashSeed)
	}
}

// announceArrival joins events that have come into memory to their shows, and tells their watchers.
func (m *Machine) announceArrival(events []*event) {
	for _, e := range events {
		m.addDate(e)
	}
	for _, e := range events {
		m.state.setRecord(e, m.state.recordOf(e))
		m.changeTerms(e) // a phase may have begun during the migration
		m.markOffersDue(e)
		m.publishEventChange(e)
	}
}

// sharesIDs reports whether two machines have a hold with the same id, or a payment with the same reference.
func (m *Machine) sharesIDs(other *Machine) bool {
	for _, h := range other.state.holds.All() {
		if m.findHold(h.ID) != 0 {
			return true
		}
	}
	for _, p := range other.state.payments.All() {
		if m.findPaymentByRef(p.ref()) != 0 {
			return true
		}
	}
	return false
}

// CanImportEvent reports whether the shard has room for one more event and one more image.
func (m *Machine) CanImportEvent() bool {
	return m.state.eventCount() < m.state.limits.EventsInMemoryMax && m.hasRoomForImage()
}

// Migrations returns the latest migration of each event that has migrated to or from this shard.
func (m *Machine) Migrations() migrations.Table { return m.state.migrations }

// MigratedTo returns the shard to which requests for a migrated event should be redirected. While the migration is in
// progress, it returns this shard's own ID, so that the client retries here later. migrated is false if this shard has the
// event, or never had it.
func (m *Machine) MigratedTo(id holdfast.EventID) (shard holdfast.ShardID, migrated bool) {
	switch migration := m.state.migrations.Of(id); {
	case migration.Number == 0 || m.event(id) != nil || m.Cold(id) != nil:
		return 0, false
	case len(migration.Data) > 0, migration.With != 0 && len(m.state.migrations.Of(migration.With).Data) > 0:
		return m.shard, true
	default:
		return migration.To, true
	}
}

// refuseIfMigrated prevents a command from running on both the old and the new shard of a migrated event. The new shard
// cannot recognize retries, because the deduplication table does not migrate with the event. For an event that has ever
// migrated, a command is refused in three cases: the event is not on this shard, the command's ID names another shard, or
// an earlier try was already redirected with EventMigrated.
func (m *Machine) refuseIfMigrated(cmd []byte) (refused bool) {
	event := command.EventOf(cmd)
	id := command.IDOf(cmd)
	fingerprint := command.Fingerprint(cmd)
	if m.state.migrations.Of(event).Number == 0 || command.KindOf(cmd) == command.KindFor[command.MigrateEvent]() {
		return false
	}
	r := &m.output.result
	to, migrated := m.MigratedTo(event)
	firstOutcome, found, _ := m.state.commandOutcomes.Find(id, fingerprint)
	switch {
	case !migrated && id.Shard() == m.shard && firstOutcome != holdfast.EventMigrated:
		return false
	case id.Shard() != m.shard, id.ValidUntil() < m.state.clock, found && firstOutcome != holdfast.EventMigrated:
		// The command may have run before the event migrated. Sending the client to the new shard could run it twice.
		r.Outcome = holdfast.CommandExpired
	case id.ValidUntil() > m.state.clock.Add(holdfast.CommandValidityMax):
		r.Outcome = holdfast.CommandIDInFuture
	case !found && m.state.commandOutcomes.Full():
		r.Outcome = holdfast.DedupTableFull
	default:
		// Redirect the client to the shard that has the event. If the event has arrived here since the client's first
		// try, redirect to this shard itself.
		r.Outcome = holdfast.EventMigrated
		r.Shard = to
		if !migrated {
			r.Shard = m.shard
		}
		if !found {
			m.state.commandOutcomes.Add(id, fingerprint, r.Outcome)
		}
	}
	return true
}

// withoutEvents returns a new state with only those shard-wide fields of s that an export needs.
func (s *state) withoutEvents() state {
	return state{
		limits:          s.limits,
		index:           s.index,
		clock:           s.clock,
		wallMs:          s.wallMs,
		restoreEpoch:    s.restoreEpoch,
		lastEffectID:    s.lastEffectID,
		hasEmailWorker:  s.hasEmailWorker,
		clusterVersion:  s.clusterVersion,
		commandOutcomes: dedup.NewTable(1),
		endedHolds:      dedup.NewEndedHolds(),
		eventRecords:    newEventRecords(),
	}
}

// eventCopy copies events, with their holds, orders and payments, from one shard state to another.
type eventCopy struct {
	from, to *state
	events   map[eventIndex]eventIndex // maps an event's old index to its new one
	clock    holdfast.Clock            // of the target state, for convertTime
	recordSlots
	chunks container.NewSlots[chunkSlot] // nil unless all chunks are copied beforehand
}

// recordSlots names the records of some shows. Its zero value stands for all records of the shard.
type recordSlots struct {
	holds     container.NewSlots[holdSlot]
	orders    container.NewSlots[orderSlot]
	buyers    container.NewSlots[buyerSlot]
	waitlist  container.NewSlots[waitlistSlot]
	payments  container.NewSlots[paymentSlot]
	effects   container.NewSlots[effectSlot]
	purchases container.NewSlots[purchaseSlot]
	baskets   container.NewSlots[basketSlot]
	promos    container.NewSlots[promoSlot]
	persons   container.NewSlots[personSlot]
}

// takeEvents copies the given events, with all their records, from another state into s. It modifies the event structs,
// so the other state must not use them afterwards. It returns the new records, which have no derived state yet. The caller
// copies requestOutcomes. An arrival does the same in steps, and a departure removes what this copies.
func (s *state) takeEvents(from *state, events ...*event) recordSlots {
	c := eventCopy{from: from, to: s, clock: s.clock, events: map[eventIndex]eventIndex{}}
	for _, e := range events {
		c.events[e.index] = eventIndex(len(s.events))
		s.events = append(s.events, e)
	}
	c.copyRecords()
	c.linkHolds(c.holds)
	c.linkOrders(c.orders)
	c.linkBuyers(c.buyers)
	c.purchases = make(container.NewSlots[purchaseSlot], from.purchases.Last()+1)
	c.copyPurchases(c.orders)
	for x := range container.EditEach(&s.effects, c.effects) {
		x.Also = s.emailTopics.Add(from.emailTopics.Values(x.Also))
	}
	c.linkPayments(c.payments)
	c.copyPersons()
	for _, e := range events {
		e.units.RenumberOwners(c.holds)
	}
	c.copyEventParts(events)
	return c.recordSlots
}

// copyEventParts converts the times and slots in the events themselves, and copies their images and access codes.
func (c *eventCopy) copyEventParts(events []*event) {
	for _, e := range events {
		c.convertQueueTimes(e.queue)
		for i, a := range e.orderSweeps {
			if a.running() {
				e.orderSweeps[i] = orderSweep{c.firstOrderFrom(a.next), c.firstOrderFrom(a.end)}
			}
		}
		e.finishMessage() // its sweep has ended if it had only other events' orders left
		e.Life.Postponements = slices.Clone(e.Life.Postponements)
		for i, p := range e.Life.Postponements {
			e.Life.Postponements[i].OrdersEnd = c.firstOrderFrom(p.OrdersEnd)
		}
		for _, key := range imageKeys(e.spec) {
			if image := c.from.images.Get(key); image != nil {
				c.to.images.Put(e.spec.Organization, image)
			}
		}
	}
	c.to.accessCodes.CopyEvents(&c.from.accessCodes, c.events)
}

// copyChunks returns the first chunk of a copy of some data.
func (c *eventCopy) copyChunks(first chunkSlot, bytes int) chunkSlot {
	if c.chunks != nil {
		return c.chunks.Of(first)
	}
	return putChunks(&c.to.chunks, readChunks(&c.from.chunks, first, bytes, nil))
}

// copyRecords copies the events' records, such as holds and orders, into the target state. The copies still refer to
// each other by their old table indexes; the methods link… correct that later.
func (c *eventCopy) copyRecords() {
	from := c.from
	to := c.to
	renumber := func(event *eventIndex) (copied bool) {
		*event, copied = c.events[*event]
		return copied
	}
	c.holds = container.CopySlab(&to.holds, &from.holds, func(h *holdRecord) bool { return renumber(&h.Event) })
	c.orders = container.CopySlab(&to.orders, &from.orders, func(o *orderRecord) bool { return c.holds.Of(o.Hold) != 0 })
	c.buyers = container.CopySlab(&to.buyers, &from.buyers, func(b *buyerRecord) bool { return renumber(&b.Event) })
	c.waitlist = container.CopySlab(&to.waitlist, &from.waitlist, func(w *waitlistEntry) bool {
		w.Buyer = c.buyers.Of(w.Buyer)
		return renumber(&w.Event)
	})
	c.payments = container.CopySlab(&to.payments, &from.payments, func(p *paymentRecord) bool { return renumber(&p.Event) })
	c.effects = container.CopySlab(&to.effects, &from.effects, func(x *effectRecord) bool {
		x.Payment = c.payments.Of(x.Payment)
		x.Order = c.orders.Of(x.Order)
		x.NotBefore = c.convertTime(x.NotBefore)
		return renumber(&x.Event)
	})
	c.baskets = container.CopySlab(&to.baskets, &from.baskets, func(r *basketRecord) bool { return renumber(&r.Event) })
	c.promos = container.CopySlab(&to.promos, &from.promos, func(p *promoRecord) bool { return renumber(&p.Event) })
}

func (c *eventCopy) linkHolds(slots container.NewSlots[holdSlot]) {
	for h := range container.EditEach(&c.to.holds, slots) {
		h.Buyer = c.buyers.Of(h.Buyer)
		h.Order = c.orders.Of(h.Order)
		h.Newer = c.holds.Of(h.Newer)
		h.Older = c.holds.Of(h.Older)
		h.Deadline = c.convertTime(h.Deadline)
		h.UsualDeadline = c.convertTime(h.UsualDeadline)
	}
}

func (c *eventCopy) linkOrders(slots container.NewSlots[orderSlot]) {
	for o := range container.EditEach(&c.to.orders, slots) {
		o.Hold = c.holds.Of(o.Hold)
		o.Payment = c.payments.Of(o.Payment)
		c.copyOrderParts(o)
	}
}

func (c *eventCopy) linkBuyers(slots container.NewSlots[buyerSlot]) {
	for b := range container.EditEach(&c.to.buyers, slots) {
		b.NewestHold = c.holds.Of(b.NewestHold)
		b.WaitlistSlot = c.waitlist.Of(b.WaitlistSlot)
		b.CoolDownUntil = c.convertTime(b.CoolDownUntil)
		b.SessionEnds = c.convertTime(b.SessionEnds)
		b.IdleEnds = c.convertTime(b.IdleEnds)
	}
}

// copyOrderParts copies the tickets, details and ledger entries of an order whose record is already copied.
func (c *eventCopy) copyOrderParts(o *orderRecord) {
	var tickets ticketList
	for _, t := range c.from.ticketsOf(o) {
		ticket := *t
		ticket.LastScan = 0 // rebuildScan links the scans again
		c.to.appendTicket(&tickets, ticket)
	}
	o.Tickets = tickets.first
	o.Issued = c.copyIssued(o.Issued)
	if o.Details == 0 {
		return
	}
	details := *c.from.orderDetails.At(o.Details)
	entries := c.from.entriesOf(&details)
	details.NewestEntry = 0
	details.EntryCount = 0
	for _, entry := range entries {
		copied := *entry
		copied.Issued = c.copyIssued(entry.Issued)
		c.to.appendEntry(&details, copied)
	}
	transfers := c.from.transfersOf(&details)
	details.NewestTransfer = 0
	for _, x := range transfers {
		c.to.appendTransfer(&details, *x)
	}
	history := c.from.historyOf(&details)
	details.NewestHistory = 0
	details.HistoryCount = 0
	for _, x := range history {
		c.to.appendHistory(&details, *x)
	}
	details.Payments = container.CopyChain(&c.to.orderPayments, &c.from.orderPayments, details.Payments, nil)
	details.Charges = container.CopyChain(&c.to.voucherCharges, &c.from.voucherCharges, details.Charges, nil)
	o.Details = c.to.orderDetails.Add(details)
}

func (c *eventCopy) copyIssued(x issuedAmounts) issuedAmounts {
	return issuedAmounts{
		Lines:  container.CopyChain(&c.to.receiptLines, &c.from.receiptLines, x.Lines, nil),
		Shares: container.CopyChain(&c.to.tenderShares, &c.from.tenderShares, x.Shares, nil),
	}
}

// copyPurchases copies the purchases of the copied orders, with their lists.
func (c *eventCopy) copyPurchases(orders container.NewSlots[orderSlot]) {
	// The slots of purchases differ between replicas, and must not decide which chunks the notes get. So follow the orders.
	for o := range container.EditEach(&c.to.orders, orders) {
		if o.Purchase != 0 && c.purchases[o.Purchase] == 0 {
			c.purchases[o.Purchase] = c.copyPurchase(*c.from.purchases.At(o.Purchase))
		}
		o.Purchase = c.purchases[o.Purchase]
	}
}

func (c *eventCopy) copyPurchase(p purchaseRecord) purchaseSlot {
	c.renumberOrders(&p.First, &p.FeeOrder)
	p.OtherCards = c.to.cards.Add(c.from.cards.Values(p.OtherCards))
	p.Changes = container.CopyChain(&c.to.changes, &c.from.changes, p.Changes, func(x *changeRecord) { c.renumberOrders(&x.Order, &x.Origin) })
	p.Credits = container.CopyChain(&c.to.credits, &c.from.credits, p.Credits, func(x *creditRecord) { c.renumberOrders(&x.Order, &x.Payer) })
	p.Refunds = c.copyRefunds(p.Refunds)
	p.Notes = c.copyNotes(p.Notes)
	p.Metadata = c.copyMetadata(p.Metadata)
	if p.Pending != 0 {
		pending := *c.from.pending.At(p.Pending)
		pending.Hold = c.holds.Of(pending.Hold)
		c.renumberOrders(&pending.Origin)
		p.Pending = c.to.pending.Add(pending)
	}
	return c.to.purchases.Add(p)
}

// renumberOrders gives the orders that a purchase names their new slots.
func (c *eventCopy) renumberOrders(slots ...*orderSlot) {
	for _, slot := range slots {
		invariant.Require(*slot == 0 || c.orders.Of(*slot) != 0, "a purchase is copied without one of its orders")
		*slot = c.orders.Of(*slot)
	}
}

func (c *eventCopy) copyRefunds(list container.Chain[refundRecord]) container.Chain[refundRecord] {
	return container.CopyChain(&c.to.refunds, &c.from.refunds, list, func(r *refundRecord) {
		c.renumberOrders(&r.Order, &r.Payer)
		r.Effect = c.effects.Of(r.Effect)
	})
}

// firstOrderFrom translates an index in the source shard's order table to one in the target's. It returns the new index
// of the first copied order at or after the given index, or one past the end if there is none.
func (c *eventCopy) firstOrderFrom(old orderSlot) orderSlot {
	for _, slot := range c.orders[min(int(old), len(c.orders)):] {
		if slot != 0 {
			return slot
		}
	}
	return c.to.orders.Last() + 1
}

func (c *eventCopy) linkPayments(slots container.NewSlots[paymentSlot]) {
	for p := range container.EditEach(&c.to.payments, slots) {
		p.Order = c.orders.Of(p.Order)
		p.Effect = c.effects.Of(p.Effect)
		p.Refunds = c.copyRefunds(p.Refunds)
		if p.Seats != 0 {
			p.Seats = c.copyChunks(p.Seats, p.seatBytes())
		}
	}
}

// copyPersons copies buyers' personal data. That data can belong to a hold, to an ended hold that still has a payment
// record or an email about one, to a waitlist entry, or to a transfer.
func (c *eventCopy) copyPersons() {
	if c.from.persons.Len() == 0 {
		c.persons = container.NewSlots[personSlot]{} // nil would stand for all
		return
	}
	copied := make(map[holdfast.HoldID]bool, c.from.persons.Len())
	for h := range container.EditEach(&c.to.holds, c.holds) {
		copied[h.ID] = true
	}
	for p := range container.EditEach(&c.to.payments, c.payments) {
		copied[p.Hold] = copied[p.Hold] || !p.Unmatched
	}
	for x := range container.EditEach(&c.to.effects, c.effects) {
		if hold := x.Subject.unsoldHold(); !hold.IsZero() {
			copied[hold] = true
		}
	}
	for w := range container.EditEach(&c.to.waitlist, c.waitlist) {
		copied[w.Offer] = true
	}
	for o := range container.EditEach(&c.to.orders, c.orders) {
		details := c.to.detailsOf(o)
		for _, x := range c.to.transfersOf(&details) {
			copied[x.ID.Hold()] = true
		}
	}
	c.persons = container.CopySlab(&c.to.persons, &c.from.persons, func(p *personRecord) bool {
		if copied[p.Hold] {
			c.linkPerson(p)
		}
		return copied[p.Hold]
	})
}

func (c *eventCopy) linkPerson(p *personRecord) {
	p.BuyerOf = c.orders.Of(p.BuyerOf)
	p.First = c.copyChunks(p.First, int(p.Bytes))
}

func (c *eventCopy) convertQueueTimes(q *queueRecord) {
	if q == nil {
		return
	}
	q.timersPausedAt = c.convertTime(q.timersPausedAt)
	q.admission.rateCreditAt = c.convertTime(q.admission.rateCreditAt)
	q.admission.calledGroups = slices.Clone(q.admission.calledGroups)
	for i := range q.admission.calledGroups {
		q.admission.calledGroups[i].calledAt = c.convertTime(q.admission.calledGroups[i].calledAt)
	}
}

// convertTime converts t from the source shard's hold clock to the target's, keeping the time that remains until t.
// Zero (no deadline) stays zero. A time that would fall before the start of the target's clock becomes 1.
func (c *eventCopy) convertTime(t holdfast.Clock) holdfast.Clock {
	if t == 0 {
		return 0
	}
	return max(t+c.clock, c.from.clock+1) - c.from.clock
}
