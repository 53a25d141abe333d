// Package fsm is the state machine of a shard. Every hold, payment and sale is decided here. It applies the entries of
// the shard's log in order, and the result depends on these entries alone: the package has no clock, no randomness, no
// I/O, no goroutines, and no dependence on map order. So replicas that applied the same entries have the same state,
// and their snapshots are equal byte for byte.
//
// # Terms
//
//   - A unit is one thing that can be sold: a numbered seat, a general-admission place, or an extra such as parking.
//     Types with Seat in their name, such as holdfast.SeatIndex, are used for all three. Units that are not extras
//     count as tickets.
//   - An event is a concert or match. Its spec (command.EventSpec) is what the organizer configures: seats, prices,
//     rules.
//   - A hold reserves units for a buyer until a deadline. When it is sold, it becomes an order with the same
//     id and units.
//   - A queue is an event's waiting room. A visitor whose turn comes gets a session: a limited time to shop.
//   - The waitlist is for sold-out events. When seats become free, the shard holds them for the first visitor on the
//     list who asked for such seats. That hold is called an offer.
//   - An effect, or outbox task, is work outside the cluster, such as a refund or an email. The shard only stores it,
//     in a table called the outbox. A worker in a frontend executes it later, and reports the result with a command.
//
// # Two clocks
//
// Each log entry says how much time has elapsed since the previous one. The hold clock is the sum of these times. It
// stops while there is no leader, so no hold expires because of an outage. It measures deadlines, the expiry of command
// ids, and cool-downs. (A buyer who lets a hold expire must wait for a cool-down before holding seats again.)
//
// The wall clock is the latest time of day that a leader has put into an entry. It decides what is tied to a date: when
// a sale or queue opens, the last moment to enter the draw (see "The queue"), the deadline for capturing a payment, and
// when old records may be deleted.
//
// # One log entry
//
// Apply processes an entry in these steps:
//
//  1. The hold clock advances by the entry's elapsed time. The wall clock advances to the entry's timestamp.
//  2. Holds (holdtable.go) and sessions (session.go) expire, ordered by deadline and then by id. Orders that are still
//     unpaid at their deadline are cancelled.
//  3. Scheduled changes that are due take place: a sale or queue opens, or entry to a draw closes (queue.go).
//  4. Free units are offered to the waitlist (waitlist.go). Effects whose retry delay is over become due (outbox.go).
//  5. The deduplication table, which recognises retried commands, drops expired command ids (package dedup).
//  6. Each command is executed or refused (commands.go). Units that it frees are offered to the waitlist before the
//     next command runs.
//  7. Incremental garbage collection drops a few buyer, payment and effect records that are no longer needed.
//  8. Queues that have changed are added to Machine.Changes, which package node streams to watchers such as frontends.
//
// A command's result has an Outcome, which is OK or the reason for a refusal. The deduplication table keeps the outcome
// while the command's id is valid: a retry gets the same one and changes nothing. The result also has details, such as
// the hold's deadline. The details are read from the current state, so they can differ in a retry.
//
// Every command handler has four steps: look up the records, check the reasons for a refusal (in the order listed in
// holdfast.Outcomes), compute the changes, and apply them. It never returns with only some changes applied.
//
// A condition such as m.rulesVersion >= 3 guards behaviour that was added in that version of the state machine's logic.
// Each entry names its version, so replaying an old log gives the same results as before: see command.RulesVersion.
//
// # States of a unit
//
// A card payment is authorised first, and captured (charged) after the sale. Some payment methods charge the buyer at
// once instead; this is called automatic capture.
//
//	free    → held      Hold, Swap (a hold changes its seats), or an offer to the waitlist
//	held    → free      Release, Swap, or the hold expires
//	held    → paying    BeginPayment
//	held    → sold      Sell, if the order costs nothing or is paid by invoice
//	paying  → held      the buyer cancels the payment before its deadline
//	paying  → sold      Sell, once the card is authorised; or a payment with automatic capture has succeeded
//	paying  → free      the payment fails, or the provider's result does not arrive in time
//	sold    → free      Refund with return of the seats, or the capture fails and the buyer does not pay again
//	free    → sold      a payment that succeeds after its hold has ended still buys the seats, if they are free
//	free    → blocked   Block
//	blocked → free      Unblock
//
// # States of a hold
//
// The columns are the state of the hold, as the command line and the APIs name it, and the state of its units.
//
//	hold        units   meaning
//	held        held    the hold is open: the buyer can change the seats, or begin to pay
//	paying      paying  a payment is in progress, and must finish by the payment deadline
//	closing     paying  the payment deadline has passed, but a late result is still accepted for 15 s (the grace period)
//	cancelling  paying  the grace period is over, and a worker cancels the payment; with automatic capture the buyer
//	                    may already have been charged, so the hold waits for the provider's answer
//	sold        sold    the hold is an order
//
// A buyer has at most one hold that is not sold, unless the event allows more.
//
// # States of an order
//
//	capturing  the card is authorised, and the capture of the money is pending
//	paid       the tickets are valid; an order starts here if it costs nothing or was captured automatically
//	unpaid     the capture has failed for good; the seats stay sold until a deadline, so that the buyer can pay again
//	cancelled  the order was never paid, and its seats are free again
//	refunded   no valid ticket is left
//
// An order by invoice counts as paid from the start, because the organizer collects that money outside holdfast.
//
// # Phases
//
// A sale can have phases, such as a presale, which begin and end by the wall clock (phases.go). A phase decides who may
// buy, how many tickets, and from which allocations. An allocation is a set of seats that are kept back, for sponsors
// for example. A phase or an allocation can require an access code; package accesscode counts how often each code is
// used.
//
// # The queue
//
// If an event has a queue, Hold requires a session. Each visitor has a key (holdfast.QueueKey), a hash that identifies
// them. A waiting visitor needs no record of their own: a frontend reports many new visitors with one command, and the
// shard stores only a count and the root of a Merkle tree of their keys (draw.JoinBatch).
//
// The draw is a lottery among all visitors who join before a cut-off time. Each gets a random position: a hash of their
// key and the draw's public seed, scaled to the number of participants. Every browser can compute its own position.
// Visitors who get the same position have their turn together. Later visitors follow in order of arrival.
//
// To enter the shop, a visitor presents the key with its Merkle proof, and the shard computes the position again to
// check that it is their turn. Read queue.go, session.go, advancequeue.go and waitlist.go in this order; package draw
// defines the hashes.
//
// # Money
//
// An event takes payments if its spec has payment rules (provider account, fees and tax). Each attempt to pay then has
// a paymentRecord, with the amounts captured, refunded and charged back. The shard never calls the payment provider
// itself. It stores each call as an effect: a status check, capture, void or refund. Emails to buyers (receipts) and
// webhooks to organizers (notifications) are effects too. See docs/payments.md, then payment.go, checkout.go,
// outbox.go, settlement.go and order.go in this order.
//
// # State and indexes
//
// The struct state (state.go) has everything that a snapshot stores. Its records are in copy-on-write tables (package
// container), so snapshots and long reads do not block Apply. Records refer to each other by slot: the number of a
// record in its table. Slot 0 means none. Machine's indexes, timers and most counters are derived from the state.
// Machine.Check recomputes them and reports differences.
//
// # Impossible states
//
// A client's mistake gets a refusal, and the leader refuses malformed commands before they enter the log. Any other
// inconsistency means a bug or broken hardware, so Apply panics with an *invariant.Error before replicas can diverge.
// The caller of Apply must then stop this shard on this node; the other shards continue.
//
// # Where to start
//
// Read state.go and commands.go, then hold.go. Package seating picks the seats. The test scripts in testdata show each
// rule as commands with their expected results.
//
// Code behind faultinject.Active is a deliberate bug. A build with the tag faultinject enables it, to see whether the
// tests find it. Normal builds do not contain it.
package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/container"
	"github.com/holdfast-db/holdfast/fsm/seating"
)

// Config has the settings of a machine. They must be the same on every replica of the shard.
type Config struct {
	Shard       holdfast.ShardID // the shard's number, which is reported in command results
	OutcomesMax int              // how many command outcomes the deduplication table keeps; 0: OutcomesMaxDefault
}

// OutcomesMaxDefault is the default size of the deduplication table. The Go client's command ids expire after 30 s, so
// this size allows a sustained 260,000 commands a second, and short peaks above that. While the table is full, the
// shard refuses new commands.
const OutcomesMaxDefault = 8_000_000

// Machine is the state machine of one shard. It is not safe for concurrent use; a StateView of it can be read by
// another goroutine.
type Machine struct {
	shard holdfast.ShardID

	state state // everything that a snapshot stores

	// Indexes, derived from the state. Each container.Index finds the slot of a record. Ref is the provider's id of a
	// payment.
	eventIndex        map[holdfast.EventID]uint16 // maps an event ID to its index in state.events
	holdByID          container.Index
	buyerByID         container.Index // by event and buyer ID
	orderByPaymentRef container.Index // only orders that were paid through the provider
	paymentByRef      container.Index
	paymentByAttempt  container.Index // by hold and attempt number
	effectByID        container.Index
	promoByCode       container.Index // by event and promotion code
	personByHold      container.Index // the personal data of a hold or order

	// Timers and counters, also derived from the state.
	holdTimers      container.Wheel         // expiry timers of holds and unpaid orders, by hold slot
	sessionTimers   container.Wheel         // expiry timers of sessions that have no hold, by buyer slot
	nextScheduledMs int64                   // next scheduled change on the wall clock; 0: none
	lastCoolDownEnd holdfast.Clock          // when the last cool-down of any buyer ends
	dueEffects      container.PriorityQueue // slots of the effects that are due, the most urgent first
	delayedEffects  container.Wheel         // slots of the effects that are due later
	deadLetterCount int                     // number of effects that have failed permanently
	orderCounts     orderCounts             // number of orders of each buyer
	// announcementsPending is true while a cancelled or postponed event may have buyers left to inform or refund.
	announcementsPending bool

	// rulesVersion is the version of the state machine's logic that applies to the current entry: see
	// command.RulesVersion.
	rulesVersion uint8

	// The remaining fields can differ between replicas, or matter only while an entry is applied.

	expiredHoldCount uint64 // number of holds that expired since New or Restore

	hashSeed uint64 // seed of the hash indexes: see container.SeedFrom

	output applyOutput // results of the current entry
	author string      // the organizer or operator who sent the current command; empty for buyers

	// Scratch memory, reused between commands.
	toPrefetch          prefetchList // records to load into the CPU cache for the next commands
	decoder             command.Decoder
	picker              seating.Picker       // chooses seats; Pick leaves its result in picker.Units
	holdUnits           []holdfast.SeatIndex // units of the hold that is being changed
	expiredSlots        []uint32             // slots of the holds or buyers that expire
	changedQueues       []*event             // events whose queue has changed in this entry
	eventsWithOffersDue []*event             // events with free units to offer to their waitlist
	unmetSelections     []unmetSelection     // waitlist requests that the free units could not satisfy
	repeatedCommand     []byte               // a retried request, rewritten with the command id of its first try
	activatedEffects    []uint32             // slots of the effects that became due
}

// applyOutput collects the output of one call to Apply.
type applyOutput struct {
	changes       []Change
	hashRequested bool           // the entry had a HashState command, with which replicas are compared
	wantResults   bool           // true if a client is waiting for this replica's results
	result        command.Result // the current command's result; filled in only if wantResults
}

// Change tells watchers, such as frontends, that a unit or an event has changed.
type Change struct {
	Event    holdfast.EventID
	Revision holdfast.Revision // the event's revision; grows by one with each change
	Seat     holdfast.SeatIndex
	State    holdfast.SeatState // new state of the unit
	Sale     holdfast.SaleState // current state of the event's sale
}

// NoSeat means no unit. It ends a hold's linked list of units. In Change.Seat, it means that the change concerns the
// whole event: its sale state, spec or queue.
const NoSeat holdfast.SeatIndex = 0xFFFF_FFFF

// RulesVersion returns the version of the state machine's logic by which the last log entry was applied. It returns 0
// if that is unknown: after loading a snapshot from before version 3, until the next entry.
func (m *Machine) RulesVersion() uint8 { return m.rulesVersion }

// ExpiredHolds returns how many holds have expired since the machine was created or restored. The count can differ
// between replicas.
func (m *Machine) ExpiredHolds() uint64 { return m.expiredHoldCount }

// clockFromMs converts milliseconds to the hold clock's microseconds.
func clockFromMs(ms uint32) holdfast.Clock { return holdfast.Clock(ms) * 1000 }

// orderCounts holds each buyer's number of orders, including refunded and cancelled ones, indexed by buyer slot. A
// buyer with orders is never deleted. The counts are derived from the orders, and kept outside buyerRecord so that it
// still fits in one cache line.
type orderCounts []uint32

func (c orderCounts) get(buyerSlot uint32) uint32 {
	if int(buyerSlot) >= len(c) {
		return 0
	}
	return c[buyerSlot]
}

func (c *orderCounts) increment(buyerSlot uint32) {
	if n := int(buyerSlot) + 1 - len(*c); n > 0 {
		*c = append(*c, make(orderCounts, n)...)
	}
	(*c)[buyerSlot]++
}

// unmetSelection is a waitlist request that the free units could not satisfy. Requests for as many or more seats in the
// same section and tier would fail too, so offerUnits skips them.
type unmetSelection struct {
	section holdfast.SectionIndex
	tier    holdfast.TierIndex
	count   uint8
}

// prefetchList lists the records that the next commands will need, so that they can be loaded into the CPU cache in
// advance.
type prefetchList struct {
	indexReads []indexRead
	holdHashes []uint64 // hashed IDs of the holds that the commands refer to
	holdSlots  []uint32 // slots of those holds in state.holds
	units      []unitRead
	sink       uint64 // sum of the prefetched values; stops the compiler from optimizing the reads away
}

type indexRead struct {
	index *container.Index
	hash  uint64
}

type unitRead struct {
	event *event
	unit  holdfast.SeatIndex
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
}

// StateView returns a view of the current state. The caller must release it.
func (m *Machine) StateView() *StateView {
	pin := &container.Pin{}
	return &StateView{shard: m.shard, state: m.state.freeze(pin), pin: pin}
}

// Release ends the use of the view. It may be called more than once and from any goroutine.
func (sv *StateView) Release() { sv.pin.Release() }

// Index returns the log index of the view.
func (sv *StateView) Index() uint64 { return sv.state.index }

// Clock returns the hold clock of the view.
func (sv *StateView) Clock() holdfast.Clock { return sv.state.clock }

// The helpers below look up records and notify watchers. Most command handlers use them.

// event returns the event with this id; nil if the shard does not have it.
func (m *Machine) event(id holdfast.EventID) *event {
	if index, ok := m.eventIndex[id]; ok {
		return m.state.events[index]
	}
	return nil
}

// findHold returns the slot of a hold or order; 0 if there is none.
func (m *Machine) findHold(id holdfast.HoldID) uint32 {
	return m.holdByID.Find(container.HashID(m.hashSeed, id), func(slot uint32) bool {
		return m.state.holds.At(slot).ID == id
	})
}

// findCommandHold finds the event and the hold that a command names. Both are valid only if the outcome is OK.
func (m *Machine) findCommandHold(eventID holdfast.EventID, holdID holdfast.HoldID) (*event, uint32, holdfast.Outcome) {
	e := m.event(eventID)
	if e == nil {
		return nil, 0, holdfast.EventUnknown
	}
	slot, outcome := m.findEventHold(e, holdID)
	return e, slot, outcome
}

// findEventHold returns the slot of one of the event's holds. If there is no such hold, the slot is 0 and the outcome
// says why: the hold has expired, was released, or is unknown.
func (m *Machine) findEventHold(e *event, id holdfast.HoldID) (slot uint32, outcome holdfast.Outcome) {
	slot = m.findHold(id)
	if slot != 0 && m.state.holds.At(slot).Event == e.index {
		return slot, holdfast.OK
	}
	if endReason, ok := m.state.endedHolds.Find(id); slot == 0 && ok {
		return 0, endReason
	}
	return 0, holdfast.HoldUnknown
}

// addEventToResult adds the event's id, shard and version to the result.
func (m *Machine) addEventToResult(id holdfast.EventID) {
	if e := m.event(id); e != nil {
		r := &m.output.result
		r.Event, r.Shard, r.Version = e.id, m.shard, e.version
	}
}

// money returns an amount in the event's currency.
func (e *event) money(amountMinor int64) holdfast.Money {
	return holdfast.Money{AmountMinor: amountMinor, Currency: e.spec.Currency}
}

// ticketCount returns the number of tickets in the hold. Extras such as parking are excluded, because they do not count
// towards purchase limits. A hold's units are a linked list, which starts at h.First.
func (e *event) ticketCount(h *holdRecord) uint32 {
	return e.units.TicketsInHold(h.FirstUnit, h.UnitCount)
}

// isAccessible reports whether an allocation is the one for wheelchair spaces and companion seats.
func (e *event) isAccessible(allocation holdfast.AllocationIndex) bool {
	return allocation != holdfast.Public && allocation == e.spec.Accessible.Allocation
}

// phaseOpen reports whether the event's current phase has begun by wallMs. It is always true for an event without
// phases.
func (e *event) phaseOpen(wallMs int64) bool {
	return len(e.spec.Phases) == 0 || e.phaseIndex < len(e.spec.Phases) && e.spec.Phases[e.phaseIndex].Opens.UnixMs <= wallMs
}

// currentPhase returns the phase that is open or opens next; nil if the event has no phases, or the last one has ended.
func (e *event) currentPhase() *command.Phase {
	if e.phaseIndex >= len(e.spec.Phases) {
		return nil
	}
	return &e.spec.Phases[e.phaseIndex]
}

// saleRefusal returns the outcome for a command that needs an open sale. Call it only if the sale is not open.
func (e *event) saleRefusal() holdfast.Outcome {
	switch {
	case e.saleState == holdfast.SalePaused:
		return holdfast.EventPaused
	// SaleDraft means that the sale has not opened yet. It can still open, unless the last phase is over.
	case e.saleState == holdfast.SaleDraft && (len(e.spec.Phases) == 0 || e.currentPhase() != nil):
		return holdfast.EventNotOpen
	}
	return holdfast.EventClosed
}

// publishEventChange tells watchers about a change of the event itself.
func (m *Machine) publishEventChange(e *event) {
	e.revision++
	m.output.changes = append(m.output.changes, Change{Event: e.id, Revision: e.revision, Seat: NoSeat, Sale: e.saleState})
}

// markQueueChanged marks the queue as changed. Watchers are told once, at the end of the log entry.
func (m *Machine) markQueueChanged(e *event) {
	if e.queue != nil && !e.queue.changed {
		e.queue.changed = true
		m.changedQueues = append(m.changedQueues, e)
	}
}

// markOffersDue notes that units of the event may have become free and should be offered to its waitlist.
func (m *Machine) markOffersDue(e *event) {
	if len(e.waitlist) == 0 || e.offersDue {
		return
	}
	e.offersDue = true
	m.eventsWithOffersDue = append(m.eventsWithOffersDue, e)
}

// The functions and constants named fault… implement deliberate bugs that the tests must detect. They are used only in
// builds with the tag faultinject: see package fsm/faultinject.

// faultEarlyExpiry is how many microseconds too early holds expire with the bug faultinject.EarlyExpiry.
const faultEarlyExpiry holdfast.Clock = 250_000

// faultKeepFreeSeats drops unavailable seats from the selections, unless that would drop all of them.
func faultKeepFreeSeats(e *event, selections []command.SeatSelection) []command.SeatSelection {
	selections = slices.Clone(selections)
	for i := range selections {
		var free []holdfast.SeatIndex
		for _, u := range selections[i].Seats {
			if int(u) < e.units.Len() && e.units.State(u) == holdfast.Free {
				free = append(free, u)
			}
		}
		if len(free) > 0 {
			selections[i].Seats, selections[i].Count = free, uint8(len(free))
		}
	}
	return selections
}

// faultShuffle returns the slots in an order that differs between replicas.
func faultShuffle(slots []uint32) (mixed []uint32) {
	all := map[uint32]bool{}
	for _, slot := range slots {
		all[slot] = true
	}
	for slot := range all {
		mixed = append(mixed, slot)
	}
	return mixed
}

// faultSameInterval reports whether the ids of two commands expire in the same 20 s interval of the hold clock.
func faultSameInterval(one, other holdfast.CommandID) bool {
	const intervalMicros = 20_000_000
	return one.ValidUntil()/intervalMicros == other.ValidUntil()/intervalMicros
}
