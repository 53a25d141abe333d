package fsm

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/dedup"
	"github.com/holdfast-db/holdfast/fsm/internal/moves"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/auditlog"
	"github.com/holdfast-db/holdfast/internal/state/frame"
)

// This file takes finished events out of memory, and brings them back. An offloaded event is a ColdEvent in the state
// and an export, as for a move, in a file of each member. The machine never reads these files: what it needs of one
// comes through the log. See docs/decisions/0075-finished-events-are-offloaded.md.
//
//	in memory ──OffloadEvent──▶ export in the state ──FinishOffload──▶ export in files ──ReloadEvent──▶ in memory

// ColdEvent is what a shard keeps of an offloaded event.
type ColdEvent struct {
	Event holdfast.EventID
	Hash  [32]byte // SHA-256 of the export
	Bytes int      // length of the export
	// Data is as much of the export's beginning as the state has: all of it until the offload is finished, and later
	// the parts that a reload has brought so far. It must not be modified.
	Data []byte

	Title     string
	Published bool
	Sold      int // units
	// Units, AccessCodes and SpecBytes still count against the organization's quotas, because the event can return.
	Units, AccessCodes, SpecBytes int
	OffloadedMs                   int64 // wall clock of the OffloadEvent command
	closedMs                      int64 // wall clock since which the sale is known to be closed
	indexed                       indexedEvent
	show                          eventspec.ShowKey
	firstDate                     holdfast.EventID // see eventLife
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

// eventCount counts offloaded events too, so that there is always room to reload one.
func (m *Machine) eventCount() int { return len(m.state.events) + len(m.state.cold) }

// offloadEvent replaces a finished event by its export. Its records in the audit log stay.
func (m *Machine) offloadEvent(c *command.OffloadEvent) holdfast.Outcome {
	e := m.liveEvent(c.Event)
	switch {
	case m.Cold(c.Event) != nil:
		return holdfast.OK
	case e == nil:
		return holdfast.EventUnknown
	case !m.showIsFinished(e, m.eventsWithPendingWork()):
		return holdfast.EventNotFinished
	case m.state.pausedAfterRestore:
		return holdfast.PaymentsPaused
	}

	cold := ColdEvent{Event: e.id, Sold: int(e.units.Total()[holdfast.Sold]), OffloadedMs: m.state.wallMs,
		closedMs: m.state.wallMs, show: e.spec.ShowKey(), firstDate: e.life.FirstDate}
	if e.life.Over {
		cold.closedMs = e.endMs()
	}
	cold.Title, cold.Published = m.Listing(e.id)
	cold.Units = e.spec.Units()
	cold.AccessCodes = m.CodeCount(e.id)
	cold.SpecBytes = len(e.spec.Append(nil))
	cold.indexed = m.state.indexForOffload(e)
	cold.Data = m.extractEvent(e, m.shard, auditlog.Log{})
	cold.Hash = sha256.Sum256(cold.Data)
	cold.Bytes = len(cold.Data)
	m.state.cold = m.state.cold.with(cold)
	m.output.cold.Offloaded = true
	m.linkDates()
	return holdfast.OK
}

// isFinished reports whether the event sells nothing more, and is small enough for an export. An event without a date
// is finished once its sale is closed.
func (e *event) isFinished() bool {
	return e.saleState == holdfast.SaleClosed && e.spec.Status != eventspec.StatusDeleted &&
		(e.life.Over || e.endMs() == 0 || e.spec.Status == eventspec.StatusCancelled) &&
		e.holdCount == 0 && len(e.orders) <= moveRecordsMax && !e.orderSweeps.running()
}

// eventsWithPendingWork tells, for each index in state.events, whether the event has an effect, a deadline of an unpaid
// order, or an open dispute. It takes time in proportion to the shard's orders.
func (m *Machine) eventsWithPendingWork() []bool {
	pending := make([]bool, len(m.state.events))
	for _, x := range m.state.effects.All() {
		pending[x.Event] = true
	}
	for _, h := range m.state.holds.All() {
		pending[h.Event] = pending[h.Event] || h.Deadline != 0
	}
	for _, p := range m.state.payments.All() {
		pending[p.Event] = pending[p.Event] || p.Dispute == holdfast.DisputeOpened
	}
	return pending
}

// reloadedStayMs is the longest time for which a reloaded event stays in memory, if it has no pending work.
const reloadedStayMs = 60 * 60 * 1000

// DueForOffload returns the events that OffloadEvent would accept and that ended at least afterMs before the wall
// clock nowMs. An event that was reloaded is due again after an hour, or after afterMs if that is shorter.
func (m *Machine) DueForOffload(nowMs, afterMs int64) (due []holdfast.EventID) {
	var pending []bool
	for _, e := range m.state.events {
		isOld := e.life.Over && e.endMs()+afterMs <= nowMs
		if e.life.ReloadedMs != 0 {
			isOld = e.life.ReloadedMs+min(afterMs, reloadedStayMs) <= nowMs
		}
		if !isOld || !e.isFinished() || m.state.pausedAfterRestore {
			continue
		}
		if pending == nil {
			pending = m.eventsWithPendingWork()
		}
		if m.showIsFinished(e, pending) {
			due = append(due, e.id)
		}
	}
	return due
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
	if !m.state.accessCodes.CanAddAll(&from.state.accessCodes) {
		return holdfast.EventsFull
	}
	m.state.cold = m.state.cold.without(c.Event)
	m.state.orderIndex.Remove(from.state.indexOf(from.event(c.Event), true))
	from.event(c.Event).life.ReloadedMs = m.state.wallMs
	m.adoptEvent(from, c.Event)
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
	wallMs             int64
	restoreEpoch       holdfast.RestoreEpoch
	pausedAfterRestore bool
	audit              auditlog.Log
	shows              showTable
}

// SharedView returns a value that later entries do not change.
func (m *Machine) SharedView() SharedView {
	return SharedView{
		m.state.wallMs,
		m.state.restoreEpoch,
		m.state.pausedAfterRestore,
		m.state.audit.Freeze(),
		m.state.shows,
	}
}

// ShareView brings a machine from ColdEvent.Open up to date with its shard.
func (m *Machine) ShareView(v SharedView) {
	s := &m.state
	s.wallMs = v.wallMs
	s.restoreEpoch = v.restoreEpoch
	s.pausedAfterRestore = v.pausedAfterRestore
	s.audit = v.audit
	s.shows = v.shows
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
		for _, n := range []int{c.Sold, c.Units, c.AccessCodes, c.SpecBytes} {
			f.U32(uint32(n))
		}
		f.U64(uint64(c.OffloadedMs))
		f.U64(uint64(c.closedMs))
		f.U32(uint32(c.firstDate))
		f.U32(uint32(len(c.Title)))
		f.U32(uint32(len(c.Data)))
		f.Long([]byte(c.Title))
		f.Long(c.Data)
		for _, name := range []string{c.show.Organization, c.show.Name} {
			f.Record()
			f.U32(uint32(len(name)))
			f.Long([]byte(name))
		}
		c.indexed.write(f)
	}
}

// readColdEvents reads the part that coldEvents.write has written. The events in memory must have been read.
func (s *state) readColdEvents(f *frame.Reader) {
	for range f.Count("offloaded events", holdfast.EventsPerShardMax-len(s.events)) {
		c := &ColdEvent{Event: holdfast.EventID(f.U32())}
		f.Bytes(c.Hash[:])
		c.Bytes = f.Count("bytes of an export", moves.DataBytesMax)
		c.Published = f.Bool()
		c.Sold = int(f.U32())
		c.Units = int(f.U32())
		c.AccessCodes = int(f.U32())
		c.SpecBytes = int(f.U32())
		c.OffloadedMs = int64(f.U64())
		c.closedMs = int64(f.U64())
		c.firstDate = holdfast.EventID(f.U32())
		title := f.Count("bytes of a title", holdfast.SpecBytesMax)
		data := f.Count("bytes of an export", c.Bytes)
		c.Title = string(f.Long(title))
		c.Data = f.Long(data)
		for _, name := range []*string{&c.show.Organization, &c.show.Name} {
			*name = string(f.Long(f.Count("bytes of a name", eventspec.DetailBytesMax)))
		}
		c.indexed.read(f)
		if c.Event == 0 || len(s.cold) > 0 && s.cold[len(s.cold)-1].Event >= c.Event {
			f.Fail("the offloaded %s is invalid or out of order", c.Event)
		}
		if f.Failed() {
			return
		}
		s.cold = append(s.cold, c)
	}
}
