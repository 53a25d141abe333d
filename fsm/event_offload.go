package fsm

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/dedup"
	"github.com/holdfast-db/holdfast/fsm/internal/images"
	"github.com/holdfast-db/holdfast/fsm/internal/orderindex"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file takes finished shows out of memory, and brings them back. All dates of a show go together, because their
// records refer to each other. An offloaded show is a ColdShow in the state and an export, as for a migration, in a file
// of each node. The machine never reads these files: what it needs of one comes through the log. See
// docs/internals/design.md#migrating-and-offloading. event_reload.go has the last command.
//
//	in memory ──OffloadEvent──▶ export in the state ──FinishOffload──▶ export in files ──ReloadEvent──▶ in memory

func init() {
	handle((*Machine).offloadEvent, nil)
	handle((*Machine).finishOffload, nil)
}

// shardResidence records when an event came into this shard's memory, unless it was created there.
type shardResidence struct {
	// ReloadedMs is the wall clock at which the event came back from a cold file; 0 if its sale has opened since.
	ReloadedMs int64 `cbor:"1,keyasint,omitzero"`
	// ArrivalChange is the change number at which the event came from another shard, or 0: see indexOf.
	ArrivalChange uint64 `cbor:"2,keyasint,omitzero"`
}

// ColdChanges is what a log entry asks of the program that runs the machine.
type ColdChanges struct {
	Offloaded bool // a show has left memory or the audit log has a new file, which should be written
	HasJob    bool // see Machine.NextJob
	// Dropped has the exports that the entry has deleted from the state. A replica that lacks the file must write it now.
	Dropped []DroppedExport
	Wanted  []holdfast.EventID // commands were refused until the leader has reloaded the shows of these events
}

// DroppedExport is an export that has left the state.
type DroppedExport struct {
	*ColdFile
	// FileHash names the file that the state refers to now. It differs from Hash if an earlier release has written that
	// file, with the same show in other bytes.
	FileHash [32]byte
}

// ColdChanges returns what the last call to Apply asks for.
func (m *Machine) ColdChanges() ColdChanges { return m.output.cold }

// eventIndexes is how many events a shard's memory can have, because records name their event in 16 bits. Only reloads
// go beyond holdfast.EventsInMemoryMax, so an offloaded event can return to a shard that takes no new ones.
const eventIndexes = math.MaxUint16

// offloadRecordsMax limits the orders and ballot entries of a show that leaves memory. A reload needs
// memory for all of them twice: see BenchmarkOffloadShow.
const offloadRecordsMax = 500_000

// offloadEvent replaces a finished show or a deleted draft by its export. Its records in the audit log stay.
//
// The entry decides every byte of the export, but ColdShow.File copies, encodes and hashes it while the shard sells.
func (m *Machine) offloadEvent(c *command.OffloadEvent) holdfast.Outcome {
	s := &m.state
	e := m.event(c.Event)
	switch {
	case m.Cold(c.Event) != nil:
		return holdfast.OK
	case e == nil:
		return holdfast.EventUnknown
	case !m.showCanBeOffloaded(e):
		return holdfast.EventNotFinished
	case s.pausedAfterRestore:
		return holdfast.PaymentsPaused
	}
	m.finishRetiring()
	inPlace := s.leavesInPlace()
	dates := s.showByID(e)
	for _, date := range dates {
		s.forgetBuyersOfBankTransfers(date)
	}
	x := newColdExport(m.draftExport(dates))
	fits := inPlace && s.exportBytesBound(dates) <= s.limits.ExportBytesMax || m.surelyFits(x)
	if !fits && x.built().writeExport(io.Discard, m.shard) > s.limits.ExportBytesMax {
		x.draft.pin.Release()
		dates[0].exportWasTooLarge = true
		return holdfast.EventNotFinished
	}

	show := &ColdShow{Event: dates[0].id, Dates: len(dates), OffloadedMs: s.wallMs, leftRequests: inPlace}
	show = show.withExport(m.shard, x.built)
	if e.spec.Status != eventspec.StatusDeleted {
		show.key = e.spec.ShowKey()
	}
	var kept []*coldDate
	for i, date := range dates {
		show.Sold += int(date.units.Total()[holdfast.Sold])
		kept = append(kept, x.newColdDate(i, date, show))
	}
	earlierShows := s.coldShows
	s.coldShows = s.coldShows.with(show)
	s.coldDates = s.coldDates.with(kept...)
	m.announceDeparture(dates)
	m.output.cold.Offloaded = true
	if inPlace {
		m.depart(show, dates, x)
		return holdfast.OK
	}
	for _, earlier := range earlierShows {
		earlier.File() // until then it may keep the old tables of the whole shard, so only one may be waiting
	}
	m.dropEvents(dates...)
	s.orderIndex.Add(indexOfCodes(x.codes()))
	return holdfast.OK
}

// coldExport computes what an offload needs of a show's records. Any goroutine may call its functions, which do their work once.
type coldExport struct {
	draft     *exportDraft
	codes     func() []orderindex.Code
	attendees func() []coldAttendees // of each date
	digests   func() map[holdfast.EventID]uint64
	built     func() *state
}

func newColdExport(d *exportDraft) *coldExport {
	x := &coldExport{draft: d}
	x.codes = sync.OnceValue(func() []orderindex.Code { return d.all.codesOf(d.dates) })
	x.attendees = sync.OnceValue(func() (all []coldAttendees) {
		for _, date := range d.dates {
			all = append(all, d.all.coldAttendeesOf(date))
		}
		return all
	})
	x.digests = sync.OnceValue(func() map[holdfast.EventID]uint64 {
		d.index()
		digests := d.all.orderIndex.Digests()
		for event, digest := range indexOfCodes(x.codes()).Digests() {
			digests[event] += digest // a digest is a sum over records
		}
		return digests
	})
	x.built = sync.OnceValue(func() *state {
		x.codes() // the short ones come first, because a read may wait for them. None can run after build
		x.attendees()
		x.digests()
		return d.build()
	})
	return x
}

// measuresPerCopy is about how many orders can be measured in the time that it takes to copy one.
const measuresPerCopy = 4

// surelyFits reports whether an export is within its limit because the records of all events together are far below
// that. It also returns false if building the export is the faster way to find out.
func (m *Machine) surelyFits(x *coldExport) bool {
	orders := 0
	for _, date := range x.draft.dates {
		orders += len(date.orders)
	}
	if orders*measuresPerCopy <= m.state.orders.Len() {
		return false
	}
	x.digests() // for the index
	all := x.draft.all
	all.events = m.state.events
	return all.writeExport(io.Discard, m.shard) <= m.state.limits.ExportBytesMax/2
}

func newColdFile(exported *state, shard holdfast.ShardID) *ColdFile {
	data := exported.encodeExport(shard, exported.writeExport(io.Discard, shard))
	return &ColdFile{Event: exported.events[0].id, Dates: len(exported.events), Hash: sha256.Sum256(data), Data: data}
}

// newColdDate returns the record of the show's date with this position. It does not keep the show's records in memory.
func (x *coldExport) newColdDate(position int, e *event, show *ColdShow) *coldDate {
	id := e.id
	attendees := x.attendees
	digests := x.digests
	date := &coldDate{Event: e.id, show: show.Event, Listing: e.listing(), closedMs: show.OffloadedMs,
		facts: e.facts(), problems: e.problems.cold()}
	date.attendees = func() coldAttendees { return attendees()[position] }
	date.digest = func() uint64 { return digests()[id] }
	date.Performers = ""
	if e.Life.Over {
		date.closedMs = e.endMs()
	} else if e.isCancelled() {
		date.closedMs = e.Life.CancelledMs
	}
	return date
}

// showCanBeOffloaded reports whether the event's show is finished, is not too large, and has no pending work.
func (m *Machine) showCanBeOffloaded(e *event) bool {
	dates := m.state.showOf(e)
	records := 0
	for _, date := range dates {
		records += len(date.orders)
		for _, b := range date.ballots {
			records += b.entries.Len()
		}
	}
	return m.state.showIsFinished(e) && records <= m.state.limits.OffloadRecordsMax &&
		!slices.ContainsFunc(dates, m.mustStayInMemory)
}

// isFinished reports whether the event sells nothing more. An event without a date is finished once its sale is closed,
// and so is the placeholder of a deleted draft.
func (e *event) isFinished() bool {
	return e.saleState == holdfast.SaleClosed && !e.spec.Vouchers.Enabled &&
		(e.Life.Over || e.endMs() == 0 || e.spec.Status == eventspec.StatusCancelled)
}

// mustStayInMemory reports whether a finished event has pending work: a hold, an effect, a ballot,
// a recent bank transfer, a deadline of an unpaid order, or an open dispute. It takes time in proportion to the event's orders.
func (m *Machine) mustStayInMemory(e *event) bool {
	if e.holdCount > 0 || e.orderSweeps.running() || !e.effects.Empty() || m.hasBusyBallot(e) || e.hasUnfinishedImport() {
		return true
	}
	if e.awaitsLateMoney(m.state.wallMs) || slices.Contains(m.renewals, e.index) {
		return true
	}
	if len(e.problems.disputes) > 0 {
		return true
	}
	if m.holdTimers.Len() == 0 {
		return false
	}
	for _, o := range m.state.ordersOf(e) {
		if m.state.holds.At(o.Hold).Deadline != 0 {
			return true
		}
	}
	return false
}

const (
	// reloadedStayMs is the longest time for which a reloaded event stays in memory, if it has no pending work.
	reloadedStayMs = 60 * 60 * 1000
	// crowdedStayMs takes the place of the usual times while a shard is crowded.
	crowdedStayMs = 60 * 1000

	// A shard is crowded if the finished events in its memory exceed one of these numbers. They count against no limit
	// and no quota, so it is the offload that bounds their memory, and the time of whatever walks over the events.
	finishedInMemory      = 256
	finishedUnitsInMemory = 4 * holdfast.UnitsPerEventMax
)

// NextOffload returns a date of a show that OffloadEvent would accept and whose last date ended at least afterMs before
// the wall clock nowMs, or 0 if there is none. A show that was reloaded is due again after an hour, or after afterMs if
// that is shorter. While the shard is crowded, every finished show is due a minute after its end or its reload. The one
// that has been due the longest comes first.
func (m *Machine) NextOffload(nowMs, afterMs int64) holdfast.EventID {
	s := &m.state
	if s.pausedAfterRestore {
		return 0
	}
	var finished [][]*event // past dates of a show that goes on must stay, so they cannot make room
	for e := range s.eachEvent {
		hasLowestID := len(e.otherDates) == 0 || e.id < s.events[e.otherDates[0]].id
		if hasLowestID && s.showIsFinished(e) {
			finished = append(finished, s.showOf(e))
		}
	}
	crowded := m.isCrowdedBy(slices.Concat(finished...))
	if crowded {
		afterMs = min(afterMs, crowdedStayMs)
	}
	slices.SortStableFunc(finished, func(a, b []*event) int {
		return cmp.Compare(offloadDueMs(a, afterMs), offloadDueMs(b, afterMs))
	})
	for _, dates := range finished {
		dueMs := offloadDueMs(dates, afterMs)
		mayLeave := dueMs <= nowMs && (dueMs != 0 || crowded)
		if mayLeave && !dates[0].exportWasTooLarge && m.showCanBeOffloaded(dates[0]) {
			return dates[0].id
		}
	}
	return 0
}

func (m *Machine) isCrowdedBy(finished []*event) bool {
	units := 0
	for _, e := range finished {
		units += e.units.Len()
	}
	return len(finished) > finishedInMemory || units > finishedUnitsInMemory ||
		m.state.images.Len()-m.imagesInUse() > m.state.limits.ImagesMax
}

// offloadDueMs returns the wall clock from which a finished show may leave memory. It is 0 if no date has ended or was
// reloaded: all are cancelled or deleted, or have no time.
func offloadDueMs(dates []*event, afterMs int64) (dueMs int64) {
	for _, e := range dates {
		if e.Residence.ReloadedMs != 0 {
			dueMs = max(dueMs, e.Residence.ReloadedMs+min(afterMs, reloadedStayMs))
		} else if e.Life.Over {
			dueMs = max(dueMs, e.endMs()+afterMs)
		}
	}
	return dueMs
}

// finishOffload deletes the export from the state, or the parts that an interrupted reload has left.
func (m *Machine) finishOffload(c *command.FinishOffload) holdfast.Outcome {
	if c.Event == 0 {
		return m.finishAuditFile(c.Hash)
	}
	show := m.Cold(c.Event)
	cold := show.File()
	if cold == nil || cold.Hash != c.Hash && !m.trustsLoggedHash(show) {
		return holdfast.EventChanged
	}

	if show.hasExport {
		m.output.cold.Dropped = append(m.output.cold.Dropped, DroppedExport{cold, c.Hash})
	}
	if m.opened != nil && m.opened.show == show {
		m.opened = nil
	}
	m.freeRetiredSlots()
	if m.state.reserved.show == show.Event {
		m.dropEvents()
	}
	m.state.coldShows = m.state.coldShows.with(show.withFile(c.Hash, nil))
	return holdfast.OK
}

// UseRebuiltExport makes an offloaded show refer to the export that a replay has built, in place of a file of an earlier
// release that is not at hand. It is for a restore, after the replay's last entry: the machine then differs from those that
// have applied the same log.
func (m *Machine) UseRebuiltExport(rebuilt DroppedExport) {
	if show := m.Cold(rebuilt.Event); show != nil && show.File().Hash == rebuilt.FileHash && rebuilt.FileHash != rebuilt.Hash {
		m.state.coldShows = m.state.coldShows.with(show.withFile(rebuilt.Hash, nil))
	}
}

// Open returns a machine that has only this show, and fails if export is not the show's. The machine is for reads:
// call ShareView before each.
func (c *ColdFile) Open(shard holdfast.ShardID, export []byte) (*Machine, error) {
	if sha256.Sum256(export) != c.Hash {
		return nil, fmt.Errorf("the export of %s has another hash than the shard has recorded", c.Event)
	}
	m, err := Restore(Config{Shard: shard}, bytes.NewReader(export))
	if err != nil {
		return nil, err
	}
	if len(m.state.events) != c.Dates || m.event(c.Event) == nil {
		return nil, fmt.Errorf("the export is not that of %s", c.Event)
	}
	m.offloaded = true
	return m, nil
}

// PublicPart returns what the event pages of a machine from ColdFile.Open show, and about how much memory that takes. The
// part has no orders, buyers or payments, and gives the same answers to Event, Image, Queue and StateView.Seats. It shares
// memory with m, so only one of the two may be used at a time.
func (m *Machine) PublicPart() (part *Machine, sizeBytes int) {
	const dateBytes, unitBytes, batchBytes = 16 << 10, 32, 64
	part = New(Config{Shard: m.shard})
	part.offloaded = m.offloaded
	part.eventByID = m.eventByID
	part.datesByShow = m.datesByShow
	part.state.clock = m.state.clock
	part.state.images = m.state.images
	counted := map[images.Key]bool{}
	for e := range m.state.eachEvent {
		date := *e
		date.topicRecords = topicRecords{Life: e.Life, InShow: e.InShow}
		date.scans = container.Slab[scanSlot, scanRecord]{}
		date.scanDoors = nil
		date.seasonScans = nil
		date.scanByID = container.Index[scanSlot]{}
		date.ballots = nil
		if e.season != nil {
			date.season = &season{Games: e.season.Games, Open: e.season.Open, seasonDerived: e.season.seasonDerived}
		}
		date.renewal = nil
		date.changes = nil
		date.waitlistByMailbox = nil
		date.purchasesByTrait = traitIndex{}
		date.external = externalIndex{}
		if e.queue != nil {
			date.queue = new(*e.queue)
			date.queue.listedJoins = dedup.Joins{}
			date.queue.networks = networkTable{}
			sizeBytes += batchBytes * e.queue.batches.Len()
		}
		part.state.events = append(part.state.events, &date)

		sizeBytes += dateBytes + unitBytes*e.units.Len() + len(e.spec.Append(nil))
		for _, key := range imageKeys(e.spec) {
			if !counted[key] {
				counted[key] = true
				sizeBytes += len(m.state.images.Get(key))
			}
		}
	}
	return part, sizeBytes
}

// SharedView has the parts of a shard's state that reads of an offloaded event show, but that its export lacks.
type SharedView struct {
	limits             *holdfast.ShardLimits
	wallMs             int64
	restoreEpoch       holdfast.RestoreEpoch
	pausedAfterRestore bool
	disconnected       []string
}

// SharedView returns a value that later entries do not change.
func (m *Machine) SharedView() SharedView {
	return SharedView{
		m.state.limits,
		m.state.wallMs,
		m.state.restoreEpoch,
		m.state.pausedAfterRestore,
		m.state.disconnected,
	}
}

// ShareView brings a machine from ColdFile.Open up to date with its shard.
func (m *Machine) ShareView(v SharedView) {
	s := &m.state
	s.limits = v.limits
	s.wallMs = v.wallMs
	s.restoreEpoch = v.restoreEpoch
	s.pausedAfterRestore = v.pausedAfterRestore
	s.disconnected = v.disconnected
}

// refuseIfOffloaded refuses a command that needs an offloaded show, and asks for a reload. The outcome is not
// remembered, so the client repeats the command with the same id.
//
// Anonymous visitors must not be able to fill the memory again. So their commands get EventClosed without a reload,
// once no request from the time of the sale can be repeated with its idempotency key.
func (m *Machine) refuseIfOffloaded(cmd []byte) (refused bool) {
	id := command.EventOf(cmd)
	kind := command.KindOf(cmd)
	var needed *ColdShow
	switch date := m.state.coldDates.of(id); {
	case kind.IsForOffloaded():
	case date == nil:
		needed = m.showRevivedBy(cmd)
	case kind.IsShopping() && isDue(date.closedMs+holdfast.IdempotencyKeyLife.Milliseconds(), m.state.wallMs):
		m.closedLongAgo = true
	default:
		needed = m.Cold(id)
	}
	if needed != nil {
		m.output.result.Outcome = m.askForReload(needed)
	}
	return needed != nil
}

// showRevivedBy returns the offloaded show to which a command would add a date, or nil.
func (m *Machine) showRevivedBy(cmd []byte) *ColdShow {
	if command.KindOf(cmd) != command.KindFor[command.PutEvent]() || m.event(command.EventOf(cmd)) != nil {
		return nil
	}
	c, err := command.DecodeAs[command.PutEvent](&m.decoder, cmd)
	if err != nil {
		return nil // its handler reports that
	}
	return m.coldShowOf(&c.Spec)
}

// askForReload tells the leader that the current command waits for a show, and returns that command's outcome.
func (m *Machine) askForReload(show *ColdShow) holdfast.Outcome {
	if !slices.Contains(m.output.cold.Wanted, show.Event) {
		m.output.cold.Wanted = append(m.output.cold.Wanted, show.Event)
	}
	return holdfast.EventOffloaded
}
