package fsm

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/dedup"
	"github.com/holdfast-db/holdfast/fsm/internal/migrations"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/auditlog"
	"github.com/holdfast-db/holdfast/internal/state/frame"
)

// This file takes finished events out of memory, and brings them back. An offloaded event is a ColdEvent in the state
// and an export, as for a migration, in a file of each node. The machine never reads these files: what it needs of one
// comes through the log. See docs/decisions/0075-finished-events-are-offloaded.md.
//
//	in memory ──OffloadEvent──▶ export in the state ──FinishOffload──▶ export in files ──ReloadEvent──▶ in memory

// shardResidence records when an event came into this shard's memory, unless it was created there.
type shardResidence struct {
	// ReloadedMs is the wall clock at which the event came back from a cold file; 0 if its sale has opened since.
	ReloadedMs int64 `cbor:"1,keyasint,omitzero"`
	// ArrivalChange is the change number at which the event came from another shard, or 0: see indexOf.
	ArrivalChange uint64 `cbor:"2,keyasint,omitzero"`
}

// ColdEvent is what a shard keeps of an offloaded event.
type ColdEvent struct {
	Event holdfast.EventID
	Hash  [32]byte // SHA-256 of the export
	Bytes int      // length of the export
	// Data is as much of the export's beginning as the state has: all of it until the offload is finished, and later
	// the parts that a reload has brought so far. It must not be modified.
	Data []byte

	Listing
	Sold        int   // units
	OffloadedMs int64 // wall clock of the OffloadEvent command
	closedMs    int64 // wall clock since which the sale is known to be closed
	indexed     indexedEvent
	problems    coldProblems
	show        eventspec.ShowKey // zero for a deleted draft
	firstDate   holdfast.EventID  // see showMembership
}

// Export returns the event's export if the state has all of it, and otherwise nil.
func (c *ColdEvent) Export() []byte {
	if len(c.Data) < c.Bytes {
		return nil
	}
	return c.Data
}

// coldEvents is sorted by event id. It is immutable, so it can be shared with concurrent readers.
type coldEvents []*ColdEvent

func (t coldEvents) search(id holdfast.EventID) (int, bool) {
	return slices.BinarySearchFunc(t, id, func(c *ColdEvent, id holdfast.EventID) int {
		return cmp.Compare(c.Event, id)
	})
}

func (t coldEvents) of(id holdfast.EventID) *ColdEvent {
	if i, found := t.search(id); found {
		return t[i]
	}
	return nil
}

func (t coldEvents) without(id holdfast.EventID) coldEvents {
	if i, found := t.search(id); found {
		return slices.Concat(t[:i], t[i+1:])
	}
	return t
}

func (t coldEvents) with(c ColdEvent) coldEvents {
	t = t.without(c.Event)
	i, _ := t.search(c.Event)
	return slices.Concat(t[:i], coldEvents{&c}, t[i:])
}

// Cold returns the record of an offloaded event, or nil if the event is in memory or not on this shard. The record
// never changes.
func (m *Machine) Cold(id holdfast.EventID) *ColdEvent { return m.state.cold.of(id) }

// ColdEvents returns the offloaded events, sorted by id. Neither the slice nor the records ever change.
func (m *Machine) ColdEvents() []*ColdEvent { return m.state.cold }

// ColdFiles lists the files of the offloaded events.
func (m *Machine) ColdFiles() (all []query.ColdFileID) {
	for _, c := range m.state.cold {
		all = append(all, query.ColdFileID{Event: c.Event, Hash: c.Hash, Bytes: uint32(c.Bytes)})
	}
	return all
}

// ColdChanges is what a log entry asks of the program that runs the machine.
type ColdChanges struct {
	Offloaded bool // an event has left memory, and its export should be written to a file
	// Dropped has the events whose export the entry has deleted from the state, with that export. A replica that lacks
	// the file must write it now.
	Dropped []*ColdEvent
	Wanted  []holdfast.EventID // commands were refused until the leader has reloaded these events
}

// ColdChanges returns what the last call to Apply asks for.
func (m *Machine) ColdChanges() ColdChanges { return m.output.cold }

// eventIndexes is how many events a shard's memory can have, because records name their event in 16 bits. Only reloads
// go beyond holdfast.EventsInMemoryMax, so an offloaded event can return to a shard that takes no new ones.
const eventIndexes = math.MaxUint16

// offloadEvent replaces a finished or deleted event by its export. Its records in the audit log stay.
func (m *Machine) offloadEvent(c *command.OffloadEvent) holdfast.Outcome {
	e := m.event(c.Event)
	switch {
	case m.Cold(c.Event) != nil:
		return holdfast.OK
	case e == nil:
		return holdfast.EventUnknown
	case !m.showCanBeOffloaded(e):
		return holdfast.EventNotFinished
	case m.state.pausedAfterRestore:
		return holdfast.PaymentsPaused
	}

	cold := ColdEvent{Event: e.id, Sold: int(e.units.Total()[holdfast.Sold]), OffloadedMs: m.state.wallMs,
		closedMs: m.state.wallMs, show: e.spec.ShowKey(), firstDate: e.InShow.FirstDate}
	if e.Life.Over {
		cold.closedMs = e.endMs()
	}
	if e.spec.Status == eventspec.StatusDeleted {
		cold.show = eventspec.ShowKey{}
	}
	cold.Listing = e.listing()
	cold.Performers = ""
	cold.problems = e.problems.cold()
	cold.indexed = m.state.indexForOffload(e)
	cold.Data = m.extractEvents([]*event{e}, m.shard, auditlog.Log{}, nil)
	cold.Hash = sha256.Sum256(cold.Data)
	cold.Bytes = len(cold.Data)
	m.state.cold = m.state.cold.with(cold)
	m.output.cold.Offloaded = true
	return holdfast.OK
}

// isFinished reports whether the event sells nothing more. An event without a date is finished once its sale is closed,
// and so is the placeholder of a deleted draft.
func (e *event) isFinished() bool {
	return e.saleState == holdfast.SaleClosed &&
		(e.Life.Over || e.endMs() == 0 || e.spec.Status == eventspec.StatusCancelled)
}

// mustStayInMemory reports whether a finished event is too large for an export, or has pending work: a hold, an effect,
// a deadline of an unpaid order, or an open dispute. It takes time in proportion to the event's orders.
func (m *Machine) mustStayInMemory(e *event) bool {
	if e.holdCount > 0 || len(e.orders) > m.state.limits.MigrationRecordsMax ||
		e.orderSweeps.running() || !e.effects.Empty() || m.hasBusyBallot(e) {
		return true
	}
	for _, o := range m.state.ordersOf(e) {
		if m.state.holds.At(o.Hold).Deadline != 0 {
			return true
		}
	}
	for _, p := range m.state.paymentsOf(e) {
		if p.hasUndecidedDispute() {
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

// NextOffload returns an event that OffloadEvent would accept and that ended at least afterMs before the wall clock
// nowMs, or 0 if there is none. An event that was reloaded is due again after an hour, or after afterMs if that is shorter.
// While the shard is crowded, every finished event is due a minute after its end or its reload, the oldest first.
func (m *Machine) NextOffload(nowMs, afterMs int64) holdfast.EventID {
	if m.state.pausedAfterRestore {
		return 0
	}
	var finished []*event
	units := 0
	for _, e := range m.state.events {
		if m.state.showIsFinished(e) { // past dates of a show that goes on must stay, so they cannot make room
			finished = append(finished, e)
			units += e.units.Len()
		}
	}
	crowded := len(finished) > finishedInMemory || units > finishedUnitsInMemory ||
		m.state.images.Len()-m.imagesInUse() > m.state.limits.ImagesMax
	if crowded {
		afterMs = min(afterMs, crowdedStayMs)
	}
	slices.SortStableFunc(finished, func(a, b *event) int {
		return cmp.Compare(max(a.endMs(), a.Residence.ReloadedMs), max(b.endMs(), b.Residence.ReloadedMs))
	})
	for _, e := range finished {
		isOld := crowded // for an event that was cancelled or deleted, or has no date
		if e.Residence.ReloadedMs != 0 {
			isOld = e.Residence.ReloadedMs+min(afterMs, reloadedStayMs) <= nowMs
		} else if e.Life.Over {
			isOld = e.endMs()+afterMs <= nowMs
		}
		if isOld && m.showCanBeOffloaded(e) {
			return e.id
		}
	}
	return 0
}

// finishOffload deletes the export from the state, or the parts that an interrupted reload has left.
func (m *Machine) finishOffload(c *command.FinishOffload) holdfast.Outcome {
	cold := m.Cold(c.Event)
	if cold == nil || cold.Hash != c.Hash {
		return holdfast.EventChanged
	}

	if cold.Export() != nil {
		m.output.cold.Dropped = append(m.output.cold.Dropped, cold)
	}
	next := *cold
	next.Data = nil
	m.state.cold = m.state.cold.with(next)
	return holdfast.OK
}

// reloadEvent appends a part to what the state has of the export. If that is then complete, the event returns to memory.
func (m *Machine) reloadEvent(c *command.ReloadEvent) holdfast.Outcome {
	cold := m.Cold(c.Event)
	if cold == nil || cold.Hash != c.Hash || int(c.Offset) != len(cold.Data) ||
		len(cold.Data)+len(c.Data) > cold.Bytes {
		return holdfast.EventChanged
	}
	next := *cold
	next.Data = append(next.Data, c.Data...)
	if next.Export() == nil {
		m.state.cold = m.state.cold.with(next)
		return holdfast.OK
	}

	from, err := next.Open(m.shard, next.Data)
	if err != nil || m.sharesIDs(from) {
		return holdfast.EventConflict
	}
	if isDue(cold.OffloadedMs+holdfast.IdempotencyKeyLife.Milliseconds(), m.state.wallMs) {
		from.state.requestOutcomes = dedup.NewRequests()
	}
	if !m.state.accessCodes.CanAddAll(&from.state.accessCodes) || len(m.state.events) == eventIndexes {
		return holdfast.EventsFull
	}
	m.state.cold = m.state.cold.without(c.Event)
	m.state.orderIndex.Remove(from.state.indexOf(from.event(c.Event), true))
	from.event(c.Event).Residence.ReloadedMs = m.state.wallMs
	m.adoptEvents(from)
	return holdfast.OK
}

// Open returns a machine that has only this event, and fails if export is not the event's. The machine is for reads:
// call ShareView before each.
func (c *ColdEvent) Open(shard holdfast.ShardID, export []byte) (*Machine, error) {
	if sha256.Sum256(export) != c.Hash {
		return nil, fmt.Errorf("the export of %s has another hash than the shard has recorded", c.Event)
	}
	m, err := Restore(Config{Shard: shard}, bytes.NewReader(export))
	if err != nil {
		return nil, err
	}
	if len(m.state.events) != 1 || m.event(c.Event) == nil {
		return nil, fmt.Errorf("the export is not that of %s", c.Event)
	}
	m.offloaded = true
	return m, nil
}

// SharedView has the parts of a shard's state that reads of an offloaded event show, but that its export lacks.
type SharedView struct {
	limits             *holdfast.ShardLimits
	wallMs             int64
	restoreEpoch       holdfast.RestoreEpoch
	pausedAfterRestore bool
	shows              showTable
	disconnected       []string
}

// SharedView returns a value that later entries do not change.
func (m *Machine) SharedView() SharedView {
	return SharedView{
		m.state.limits,
		m.state.wallMs,
		m.state.restoreEpoch,
		m.state.pausedAfterRestore,
		m.state.shows,
		m.state.disconnected,
	}
}

// ShareView brings a machine from ColdEvent.Open up to date with its shard.
func (m *Machine) ShareView(v SharedView) {
	s := &m.state
	s.limits = v.limits
	s.wallMs = v.wallMs
	s.restoreEpoch = v.restoreEpoch
	s.pausedAfterRestore = v.pausedAfterRestore
	s.shows = v.shows
	s.disconnected = v.disconnected
}

// refuseIfOffloaded refuses a command that needs an offloaded event, and asks for a reload. The outcome is not
// remembered, so the client repeats the command with the same id.
//
// Anonymous visitors must not be able to fill the memory again. So their commands get EventClosed without a reload,
// once no request from the time of the sale can be repeated with its idempotency key.
func (m *Machine) refuseIfOffloaded(cmd []byte) (refused bool) {
	cold := m.Cold(command.EventOf(cmd))
	kind := command.KindOf(cmd)
	var wanted []holdfast.EventID
	switch {
	case kind.IsForOffloaded():
	case cold == nil:
		wanted = m.coldDatesFor(m.event(command.EventOf(cmd)), kind)
	case kind.IsShopping() && isDue(cold.closedMs+holdfast.IdempotencyKeyLife.Milliseconds(), m.state.wallMs):
		m.closedLongAgo = true
	default:
		wanted = []holdfast.EventID{cold.Event}
	}
	for _, id := range wanted {
		m.output.result.Outcome = holdfast.EventOffloaded
		if !slices.Contains(m.output.cold.Wanted, id) {
			m.output.cold.Wanted = append(m.output.cold.Wanted, id)
		}
	}
	return len(wanted) > 0
}

// write writes nothing if no event is offloaded.
func (t coldEvents) write(f *frame.Writer) {
	if len(t) == 0 {
		return
	}
	f.Begin(partCold)
	f.U32(uint32(len(t)))
	for _, c := range t {
		f.Record()
		f.U32(uint32(c.Event))
		f.Bytes(c.Hash[:])
		f.U32(uint32(c.Bytes))
		f.Bool(c.Published)
		f.U32(uint32(c.Sold))
		f.U64(uint64(c.StartsMs))
		f.U64(uint64(c.EndsMs))
		f.U64(uint64(c.OffloadedMs))
		f.U64(uint64(c.closedMs))
		f.U32(uint32(c.firstDate))
		f.U32(uint32(len(c.Title)))
		f.U32(uint32(len(c.Data)))
		f.Long([]byte(c.Title))
		f.Long(c.Data)
		for _, name := range []string{c.show.Organization, c.show.Name, c.TimeZone, c.Venue} {
			f.Record()
			f.U32(uint32(len(name)))
			f.Long([]byte(name))
		}
		c.indexed.write(f)
		f.U32(c.problems.refundsDue)
		f.U32(c.problems.openInvoices)
		f.U64(uint64(c.problems.invoicesDueMs))
	}
}

// readColdEvents reads the part that coldEvents.write has written. The events in memory must have been read.
func (s *state) readColdEvents(f *frame.Reader) {
	for range f.Count("offloaded events", holdfast.EventsMax) {
		c := &ColdEvent{Event: holdfast.EventID(f.U32())}
		f.Bytes(c.Hash[:])
		c.Bytes = f.Count("bytes of an export", migrations.DataBytesMax)
		c.Published = f.Bool()
		c.Sold = int(f.U32())
		c.Finished = true
		c.StartsMs = int64(f.U64())
		c.EndsMs = int64(f.U64())
		c.OffloadedMs = int64(f.U64())
		c.closedMs = int64(f.U64())
		c.firstDate = holdfast.EventID(f.U32())
		title := f.Count("bytes of a title", holdfast.SpecBytesMax)
		data := f.Count("bytes of an export", c.Bytes)
		c.Title = string(f.Long(title))
		c.Data = f.Long(data)
		for _, name := range []*string{&c.show.Organization, &c.show.Name, &c.TimeZone, &c.Venue} {
			*name = string(f.Long(f.Count("bytes of a name", holdfast.SpecBytesMax)))
		}
		c.indexed.read(f)
		c.problems = coldProblems{refundsDue: f.U32(), openInvoices: f.U32(), invoicesDueMs: int64(f.U64())}
		if c.Event == 0 || len(s.cold) > 0 && s.cold[len(s.cold)-1].Event >= c.Event {
			f.Fail("the offloaded %s is invalid or out of order", c.Event)
		}
		if f.Failed() {
			return
		}
		s.cold = append(s.cold, c)
	}
}
