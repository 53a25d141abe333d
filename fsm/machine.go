package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/changelog"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// Config has the settings of a machine. They must be the same on every replica of the shard.
type Config struct {
	Shard holdfast.ShardID // the shard's number, which is reported in command results
	// Limits is nil, except in tests. They lower some of DefaultLimits, and do not change them afterwards.
	Limits *holdfast.ShardLimits
}

// OutcomesMaxDefault is the default size of the deduplication table. The Go client's command ids expire after 30 s, so
// this size allows a sustained 260,000 commands a second, and short peaks above that. While the table is full, the
// shard refuses new commands.
const OutcomesMaxDefault = 8_000_000

// Machine is the state machine of one shard: it applies log entries, and answers reads. It is not safe for concurrent
// use; a StateView of it can be read by another goroutine.
//
// Between two entries, Check finds no violation, and a machine restored from its snapshot decides every later entry as
// it does. For that, each of its fields is stored, derived or scratch: see machine_derived.go.
type Machine struct {
	shard holdfast.ShardID

	state state
	machineDerived
	machineScratch
}

// machineScratch has what can differ between replicas, or matters only while one log entry is applied. No result of a
// later entry depends on it.
type machineScratch struct {
	offloaded        bool   // the machine has only an offloaded show: see ColdFile.Open
	expiredHoldCount uint64 // number of holds that expired since New or Restore

	jobs       []*Job     // see machine_jobs.go
	departing  *departure // nil unless it has slots to retire
	isApplying bool
	arriving   *arrival    // nil unless the state has a reservation
	opened     *openedShow // nil unless a reload has brought a whole export
	received   receivedHash

	listingChanges  *changelog.Log                      // see read_listing.go
	listingVersions map[holdfast.EventID]listingVersion // of each event's last entry there

	hashSeed uint64 // seed of the lookup tables; it affects their layout, but no result

	output        applyOutput // results of the current entry
	author        string      // the organizer or operator who sent the current command; empty for buyers
	auditedAuthor string      // author while an audited command is executed, and otherwise empty
	closedLongAgo bool        // the current command is refused without its handler: see refuseIfOffloaded

	emailsOfAction map[recipient]holdfast.EffectID // see order_emailtopics.go

	changeBeforeEntry uint64 // the highest change number of an order before the current entry
	wallMsBeforeEntry int64
	// justSold is the hold of the entry's latest Sell, if that has begun a purchase: see command.AttachMetadata.
	justSold holdfast.HoldID

	searches, explanations searchShares // of the current entry

	// Scratch memory, reused between commands.
	toPrefetch          prefetchList // records to load into the CPU cache for the next commands
	decoder             command.Decoder
	picker              seating.Picker       // chooses the seats for a hold
	plan                ticketPlan           // the tickets that the current command gives to a hold
	holdSeats           []holdfast.SeatIndex // seats of the hold that is being changed
	ticketLines         []eventspec.Line     // the bill of the hold that is being sold
	dueHolds            []holdSlot           // returned by holdTimers
	dueSessions         []buyerSlot          // returned by sessionTimers
	changedQueues       []*event             // events whose queue has changed in this entry
	eventsWithOffersDue []*event             // events with available units to offer to their waitlist
	unmetWishes         wishSet              // waitlist wishes that the available units could not satisfy
	activatedEffects    []effectSlot         // returned by delayedEffects
	seasonsDue          []*event             // see noteSeasons
	resalesDue          []resaleSeat         // returned seats that the current command may have sold
}

// applyOutput collects the output of one call to Apply.
type applyOutput struct {
	changes       []Change
	cold          ColdChanges
	hashRequested bool           // the entry had a HashState command, with which replicas are compared
	wantResults   bool           // true if a client is waiting for this replica's results
	result        command.Result // the current command's result; filled in only if wantResults
}

// Change tells watchers, such as frontends, that a seat or an event has changed.
type Change struct {
	Event    holdfast.EventID
	Revision holdfast.Revision  // numbers the event's Changes, without gaps
	Seat     holdfast.SeatIndex // NoSeat if the event itself has changed
	State    holdfast.SeatState // new state of the seat
	Sale     holdfast.SaleState // current state of the event's sale
}

// NoSeat is a SeatIndex that refers to no seat.
const NoSeat holdfast.SeatIndex = 0xFFFF_FFFF

// ClusterVersion returns the highest cluster version of any entry so far, or 0 before the first. See docs/operating/upgrades.md.
func (m *Machine) ClusterVersion() uint8 { return m.state.clusterVersion }

// ExpiredHolds returns how many holds have expired since this process created or restored the machine.
func (m *Machine) ExpiredHolds() uint64 { return m.expiredHoldCount }

// clockFromMs converts milliseconds to the hold clock's microseconds.
func clockFromMs(ms uint32) holdfast.Clock { return holdfast.Clock(ms) * 1000 }

// orderCounts holds each buyer's number of orders, including refunded and cancelled ones, at the same index as the
// buyer's record. The counts are kept outside buyerRecord, which must fit in one cache line.
type orderCounts []uint32

func (c orderCounts) get(buyer buyerSlot) uint32 {
	if int(buyer) >= len(c) {
		return 0
	}
	return c[buyer]
}

func (c *orderCounts) increment(buyer buyerSlot) {
	if n := int(buyer) + 1 - len(*c); n > 0 {
		*c = append(*c, make(orderCounts, n)...)
	}
	(*c)[buyer]++
}

func (c orderCounts) decrement(buyer buyerSlot) { c[buyer]-- }

// Matches ignores zeros at the end, which decrement can leave.
func (c *orderCounts) Matches(rebuilt any) bool {
	other := *rebuilt.(*orderCounts)
	for buyer := range buyerSlot(max(len(*c), len(other))) {
		if c.get(buyer) != other.get(buyer) {
			return false
		}
	}
	return true
}

// StateView is a read-only view of a machine's state at one log index. It is created in microseconds, because it shares
// the machine's memory: the machine copies a page of memory before it first writes to it. One goroutine at a time may
// read the view, without a lock, until Release.
//
// An unreleased view costs memory for every page that the machine changes.
type StateView struct {
	shard holdfast.ShardID
	state state
	pin   *container.Pin
	// main is the event that the view was made for, or nil if it has the whole shard. See StateViewOf.
	main *event
}

// StateView returns a view of the current state. The caller must release it.
func (m *Machine) StateView() *StateView {
	m.finishRetiring()
	pin := &container.Pin{}
	return &StateView{shard: m.shard, state: m.state.freeze(pin, m.state.events), pin: pin}
}

// StateViewOf returns a view for reads of one event. It has all dates of that event's show, and so every order of a
// purchase. Its cost does not depend on the shard's other shows, and it cannot be written as a snapshot. For the id 0, or
// for an event that is not in memory, it is the same as StateView.
func (m *Machine) StateViewOf(id holdfast.EventID) *StateView {
	e := m.event(id)
	if e == nil {
		return m.StateView()
	}
	pin := &container.Pin{}
	state := m.state.freeze(pin, m.state.showOf(e))
	return &StateView{shard: m.shard, state: state, pin: pin, main: state.events[e.index]}
}

// Release ends the use of the view. It may be called more than once and from any goroutine.
func (sv *StateView) Release() { sv.pin.Release() }

// Index returns the index of the last log entry that the view includes.
func (sv *StateView) Index() uint64 { return sv.state.index }

// Clock returns the hold clock of the view.
func (sv *StateView) Clock() holdfast.Clock { return sv.state.clock }

// The helpers below look up records and notify watchers. Most command handlers use them.

// event returns the event with this id; nil if the shard does not have it.
func (m *Machine) event(id holdfast.EventID) *event {
	if index, ok := m.eventByID[id]; ok {
		return m.state.events[index]
	}
	return nil
}

// findHold returns the slot of a hold or order; 0 if there is none.
func (m *Machine) findHold(id holdfast.HoldID) holdSlot {
	return m.holdByID.Find(container.HashID(m.hashSeed, id), func(slot holdSlot) bool {
		return m.state.holds.At(slot).ID == id
	})
}

// findCommandHold looks up the event and the hold that a command refers to. Both results
// are valid only if the outcome is OK.
func (m *Machine) findCommandHold(
	eventID holdfast.EventID, holdID holdfast.HoldID,
) (*event, holdSlot, holdfast.Outcome) {
	e := m.event(eventID)
	if e == nil {
		return nil, 0, holdfast.EventUnknown
	}
	slot, outcome := m.findEventHold(e, holdID)
	return e, slot, outcome
}

// findEventHold returns the slot of one of the event's holds. If there is no such hold, the slot is 0
// and the outcome says why: the hold has expired, was released, or is unknown.
func (m *Machine) findEventHold(e *event, id holdfast.HoldID) (slot holdSlot, outcome holdfast.Outcome) {
	slot = m.findHold(id)
	if slot != 0 && m.state.holds.At(slot).Event == e.index {
		return slot, holdfast.OK
	}
	if endReason, ok := m.state.endedHolds.Find(id); slot == 0 && ok {
		return 0, endReason
	}
	return 0, holdfast.HoldUnknown
}

// money returns an amount in the event's currency.
func (e *event) money(amountMinor int64) holdfast.Money {
	return holdfast.Money{AmountMinor: amountMinor, Currency: e.spec.Currency}
}

// ticketCount returns the number of tickets in the hold. Add-ons such as parking are excluded, because they do not count
// towards purchase limits. A hold's units are a linked list, which starts at h.FirstUnit.
func (e *event) ticketCount(h *holdRecord) uint32 {
	return e.units.TicketsInHold(h.FirstUnit, h.UnitCount)
}

// isAccessible reports whether an allocation (a pool of seats) holds the wheelchair spaces and companion seats.
func (e *event) isAccessible(allocation holdfast.AllocationIndex) bool {
	return allocation != holdfast.Public && allocation == e.spec.Accessible.Allocation
}

// publishEventChange tells watchers, such as frontends, about a change to the event as a whole, not to one seat.
func (m *Machine) publishEventChange(e *event) {
	e.revision++
	m.noteListing(e)
	m.output.changes = append(m.output.changes, Change{
		Event:    e.id,
		Revision: e.revision,
		Seat:     NoSeat,
		Sale:     e.saleState,
	})
}

// markQueueChanged marks the queue as changed. Watchers are told once, at the end of the log entry.
func (m *Machine) markQueueChanged(e *event) {
	if e.queue != nil && !e.queue.changed {
		e.queue.changed = true
		m.changedQueues = append(m.changedQueues, e)
	}
}

// WallMs returns the shard's wall clock in Unix milliseconds. No later ledger entry has an earlier time.
func (sv *StateView) WallMs() int64 { return sv.state.wallMs }
