package fsm

import (
	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/accesscode"
	"github.com/holdfast-db/holdfast/fsm/audit"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/container"
	"github.com/holdfast-db/holdfast/fsm/dedup"
	"github.com/holdfast-db/holdfast/fsm/faultinject"
	"github.com/holdfast-db/holdfast/fsm/invariant"
	"github.com/holdfast-db/holdfast/fsm/moves"
	"github.com/holdfast-db/holdfast/fsm/pictures"
	"github.com/holdfast-db/holdfast/fsm/sales"
	"github.com/holdfast-db/holdfast/fsm/seating"
)

// The table of holds and orders. A hold is in the index by id. Until it is sold it is also in the timing wheel of
// deadlines and in its buyer's list. Only linkHold and unlinkHold change this list.

// findHold returns the slot of a hold or order; 0 if there is none.
func (m *Machine) findHold(id holdfast.HoldID) uint32 {
	return m.byHold.Find(container.HashID(m.seed, id), func(slot uint32) bool { return m.state.holds.At(slot).ID == id })
}

// addHold adds a new hold without units.
func (m *Machine) addHold(h holdRecord) uint32 {
	slot := m.state.holds.Add(h)
	m.byHold.Add(container.HashID(m.seed, h.ID), slot)
	m.linkHold(slot)
	return slot
}

// linkHold adds a hold to the deadlines and to its buyer's list.
func (m *Machine) linkHold(slot uint32) {
	h := m.state.holds.Edit(slot)
	buyer := m.state.buyers.Edit(h.Buyer)
	if h.Older = buyer.NewestHold; h.Older != 0 {
		m.state.holds.Edit(h.Older).Newer = slot
	}
	buyer.NewestHold = slot
	if buyer.EntryState != notInQueue {
		m.stopIdleTimer(h)
	}
	m.deadlines.Add(slot, h.Deadline)
	m.state.events[h.Event].holds++
}

// unlinkHold removes a hold from the deadlines and from its buyer's list, because it ends or is sold.
func (m *Machine) unlinkHold(slot uint32) {
	h := m.state.holds.Edit(slot)
	if h.Older != 0 {
		m.state.holds.Edit(h.Older).Newer = h.Newer
	}
	if h.Newer != 0 {
		m.state.holds.Edit(h.Newer).Older = h.Older
	} else {
		m.state.buyers.Edit(h.Buyer).NewestHold = h.Older
	}
	h.Newer, h.Older = 0, 0
	if m.deadlines.Has(slot) { // a cancelling hold has no deadline
		m.deadlines.Remove(slot)
	}
	m.state.events[h.Event].holds--
}

// endHold frees the hold's units and deletes its record. EndedHolds keeps the reason.
func (m *Machine) endHold(slot uint32, how holdfast.Outcome) {
	h := *m.state.holds.At(slot)
	from, _ := unitState(h.State)

	m.abandonAttempt(&h)
	if h.UsesCode {
		m.state.codes.Return(h.ID)
	}
	m.unlinkHold(slot)
	m.state.buyers.Edit(h.Buyer).Units -= m.state.events[h.Event].tickets(&h)
	m.moveUnits(m.state.events[h.Event], slot, from, holdfast.Free)
	m.byHold.Remove(container.HashID(m.seed, h.ID), slot)
	m.deleteUnneededPerson(h.ID)
	m.state.holds.Remove(slot)
	m.state.endedHolds.Add(h.ID, how)
	if m.rules >= 3 {
		m.state.events[h.Event].activity.DropOuts.Add(how == holdfast.HoldExpired, h.Attempt > 0)
	}
	if m.state.buyers.At(h.Buyer).EntryState != notInQueue {
		m.updateEntryAfterHold(&h, how)
	}
}

// setDeadline changes a hold's deadline.
func (m *Machine) setDeadline(slot uint32, deadline holdfast.Clock) {
	m.deadlines.Remove(slot)
	m.state.holds.Edit(slot).Deadline = deadline
	m.deadlines.Add(slot, deadline)
}

// assignUnits gives the hold exactly these units, in this order. It may own some of them already.
func (m *Machine) assignUnits(e *event, slot uint32, units []holdfast.SeatIndex) {
	for _, unit := range units {
		if e.units.Owner(unit) != slot {
			m.moveUnit(e, unit, holdfast.Free, holdfast.Held, slot)
		}
	}
	e.units.Link(units)
	h := m.state.holds.Edit(slot)
	h.First, h.Count = units[0], uint8(len(units))
}

// moveUnits changes the state of all units of a hold.
func (m *Machine) moveUnits(e *event, slot uint32, from, to holdfast.SeatState) {
	h := m.state.holds.At(slot)
	unit := h.First
	for range h.Count {
		next := e.units.Next(unit)
		m.moveUnit(e, unit, from, to, slot)
		unit = next
	}
	invariant.Require(unit == NoSeat, "a hold has more units than its count")
}

// moveUnit changes the state of one unit and publishes the change.
func (m *Machine) moveUnit(e *event, unit holdfast.SeatIndex, from, to holdfast.SeatState, slot uint32) {
	e.units.Move(unit, from, to, slot)
	e.revision++
	if to == holdfast.Free {
		m.markOffersDue(e)
	}
	m.output.changes = append(m.output.changes, Change{Event: e.id, Revision: e.revision, Seat: unit, State: to, Sale: e.sale})
}

// unitsOf appends the units of a hold, in the order of assignment.
func (e *event) unitsOf(h *holdRecord, to []holdfast.SeatIndex) []holdfast.SeatIndex {
	unit := h.First
	for range h.Count {
		to = append(to, unit)
		unit = e.units.Next(unit)
	}
	return to
}

// findEventHold finds the hold that a command names. slot is 0 unless the outcome is OK.
func (m *Machine) findEventHold(e *event, id holdfast.HoldID) (slot uint32, o holdfast.Outcome) {
	slot = m.findHold(id)
	if slot != 0 && m.state.holds.At(slot).Event == e.index {
		return slot, holdfast.OK
	}
	if how, ok := m.state.endedHolds.Find(id); slot == 0 && ok {
		return 0, how
	}
	return 0, holdfast.HoldUnknown
}

// fillHold adds the current data of a hold or order to the result. If it has ended, only the id is added.
func (m *Machine) fillHold(id holdfast.HoldID) {
	r := &m.output.result
	r.Hold = id
	slot := m.findHold(id)
	if slot == 0 {
		return
	}
	h := m.state.holds.At(slot)
	e := m.state.events[h.Event]
	r.Deadline, r.Attempt = h.Deadline, h.Attempt
	r.Amount = e.money(m.state.amountOf(h, m.currentPayment(h)))
	if h.State == holdfast.HoldSold && e.checkout.Enabled() {
		r.OrderState = m.state.orders.At(h.Order).State
	}
	r.Seats = e.unitsOf(h, r.Seats)
}

// fillVisibleHold calls fillHold unless the outcome says that the hold is unknown or belongs to another buyer.
func (m *Machine) fillVisibleHold(id holdfast.HoldID, o holdfast.Outcome) {
	switch o {
	case holdfast.EventUnknown, holdfast.HoldUnknown, holdfast.HoldNotYours:
	default:
		m.fillHold(id)
	}
}

// expireHolds processes all deadlines up to now, ordered by time and then by id, so that all replicas publish the same
// changes:
//
//   - An open hold expires.
//   - A hold in payment gets a grace period, in which a payment that was authorised in time can still buy the seats.
//   - At the end of the grace period the hold ends.
//   - An order that was not paid again returns its seats.
func (m *Machine) expireHolds() {
	if faultinject.Active(faultinject.IgnoredExpiry) {
		return
	}
	now := m.state.clock
	if faultinject.Active(faultinject.EarlyExpiry) {
		now += leaderTick
	}
	m.expired = m.deadlines.Due(now, m.expired[:0], func(slot uint32) holdfast.HoldID { return m.state.holds.At(slot).ID })
	if faultinject.Active(faultinject.MapOrder) {
		m.expired = shuffledByMap(m.expired)
	}
	for _, slot := range m.expired {
		h := m.state.holds.At(slot)
		switch h.State {
		case holdfast.HoldOpen:
			m.expireHold(slot)
		case holdfast.HoldPaying:
			m.beginGrace(slot)
		case holdfast.HoldClosing:
			m.endGrace(slot)
		case holdfast.HoldSold:
			m.cancelUnpaidOrder(slot)
		default:
			invariant.Fail("hold %s has a deadline, but it is %s", h.ID, h.State)
		}
	}
}

// The grace period is longer than any clock delta, so a hold cannot pass through both deadlines within one entry.
const _ = uint(holdfast.GraceMax - holdfast.ClockDeltaMax - 1)

// beginGrace starts the grace period of a hold in payment and requests the payment's current state from the provider.
// If the attempt is over already, the hold expires at once.
func (m *Machine) beginGrace(slot uint32) {
	h := *m.state.holds.At(slot)
	payment := m.currentPayment(&h)
	if payment != 0 && !m.state.payments.At(payment).isOpen() {
		m.expireHold(slot)
		return
	}
	m.setDeadline(slot, h.Deadline.Add(holdfast.GraceMax))
	m.state.holds.Edit(slot).State = holdfast.HoldClosing
	if payment != 0 && !m.state.payments.At(payment).isFree() {
		m.enqueueEffect(payment, holdfast.EffectSyncPayment, true)
	}
}

// endGrace ends a hold after the grace period: the payment attempt is voided and the seats are free. If the payment
// method captures at once, the seats wait for the provider's answer to the void, because the buyer may have paid.
func (m *Machine) endGrace(slot uint32) {
	payment := m.currentPayment(m.state.holds.At(slot))
	if payment == 0 || m.state.payments.At(payment).Capture != holdfast.CaptureAtOnce || m.state.payments.At(payment).isFree() {
		m.expireHold(slot)
		return
	}
	m.deadlines.Remove(slot)
	h := m.state.holds.Edit(slot)
	h.State, h.Deadline = holdfast.HoldCancelling, 0
	m.dropEffect(m.state.payments.At(payment).Effect)
	m.enqueueEffect(payment, holdfast.EffectVoid, true)
}

// expireHold ends a hold at its deadline and starts the buyer's cool-down, so that buyers cannot keep seats by repeated
// holds.
func (m *Machine) expireHold(slot uint32) {
	h := *m.state.holds.At(slot)
	m.endHold(slot, holdfast.HoldExpired)
	m.expiredHolds++
	if h.Deadline == 0 || h.Deadline > m.state.clock { // the provider's answer ended the hold, not the deadline
		h.Deadline = m.state.clock
	}
	m.coolDown(m.state.events[h.Event], h.Buyer, h.Deadline)
}

// state is everything that a machine must store: the content of a snapshot, of a StateView and of the state hash. All
// other fields of Machine are computed from it.
type state struct {
	index  uint64         // index of the last applied entry; 0: none
	clock  holdfast.Clock // hold clock: the sum of all clock deltas
	wallMs int64          // wall clock: the latest time in an entry, in Unix milliseconds
	rules  uint8          // the highest rules version of an entry; 0 while that is below firstStoredRules

	pictures   pictures.Store
	moves      moves.Table // events that have moved to or from this shard
	events     []*event    // in the order of creation; the field Event of a record is an index into this list
	holds      container.Slab[holdRecord]
	orders     container.Slab[orderRecord]
	totals     container.Slab[orderTotals] // only for orders whose totals differ from the default: see totalsOf
	buyers     container.Slab[buyerRecord]
	waitlist   container.Slab[waitlistEntry]
	sweepBuyer uint32 // the last slot that the sweep has checked: see sweepBuyers

	// Payments and effects of events with Checkout rules.
	restoreEpoch holdfast.RestoreEpoch
	suspended    bool // after a restore: no holds and payments until payments are reconciled with the provider
	payments     container.Slab[paymentRecord]
	effects      container.Slab[effectRecord]
	promos       container.Slab[promoRecord] // promotion codes in use
	codes        accesscode.Table
	persons      container.Slab[personRecord]
	// manualRefunds lists refunds paid outside the provider, oldest first. Staff enter each of them, so there are few.
	manualRefunds []manualRefund
	chunks        container.Slab[chunkRecord] // data of variable length, such as personal data
	lastEffectID  holdfast.EffectID
	sweepPayment  uint32 // the last slot that the sweep has checked: see sweepPayments
	sweepEffect   uint32 // the last slot that sweepEffects has checked

	outcomes   dedup.Table      // outcomes of commands whose ids are still valid
	requests   dedup.Requests   // first outcomes of requests with an idempotency key
	endedHolds dedup.EndedHolds // whether each recently ended hold expired or was released
	audit      audit.Log        // what organizers and operators changed
}

// freeze returns a view of the state. It copies 8 bytes per 256 KiB and one small struct per event, and shares the
// rest.
func (s *state) freeze(l *container.Lease) state {
	c := *s
	c.events = make([]*event, len(s.events))
	for i, e := range s.events {
		frozen := *e
		frozen.units = e.units.Freeze(l)
		frozen.queue = e.queue.freeze(l)
		c.events[i] = &frozen
	}
	c.holds, c.orders, c.totals, c.buyers = s.holds.Freeze(l), s.orders.Freeze(l), s.totals.Freeze(l), s.buyers.Freeze(l)
	c.waitlist = s.waitlist.Freeze(l)
	c.payments, c.effects, c.promos = s.payments.Freeze(l), s.effects.Freeze(l), s.promos.Freeze(l)
	c.persons, c.chunks = s.persons.Freeze(l), s.chunks.Freeze(l)
	c.codes = s.codes.Freeze(l)
	c.manualRefunds = s.manualRefunds[:len(s.manualRefunds):len(s.manualRefunds)]
	c.audit = s.audit.Freeze()
	c.outcomes, c.requests, c.endedHolds = s.outcomes.Freeze(l), s.requests.Freeze(l), s.endedHolds.Freeze(l)
	return c
}

// Records have a fixed size and no pointers, so that they can live in a container.Array. Fields with slots of other
// records are 0 if there is none.

// holdRecord is a hold. It exists until its units are free again; a sold hold stays as part of the order. 64 bytes: one
// cache line.
type holdRecord struct {
	ID holdfast.HoldID
	// Deadline depends on the state. Open: expiry; paying: pay deadline; closing: end of the grace period; unpaid order: end
	// of the time to pay again; otherwise 0.
	Deadline holdfast.Clock
	Amount   int64 // price of its units, in minor units of the event's currency

	Buyer   uint32             // slot in buyers
	First   holdfast.SeatIndex // head of the hold's linked list of units; NoSeat if empty
	Order   uint32             // slot in orders; 0 until the hold is sold
	Newer   uint32             // slot of the buyer's next newer unsold hold
	Older   uint32             // slot of the next older one; buyerRecord.NewestHold starts the list
	Attempt holdfast.Attempt   // the current payment attempt, or the last one of an open hold; 0: none

	Event    uint16 // index in state.events
	Prices   uint16 // index in the event's price lists
	Count    uint8  // number of units, 1 to UnitsPerHoldMax; 0 if an order has returned all
	State    holdfast.HoldState
	Extended bool
	UsesCode bool // the hold uses an access code; derived
}

// orderRecord holds the fields of an order that are not in its holdRecord. Orders are never deleted, and slots are in
// the order of sale. 88 bytes: orders take most of the memory of a long sale, so rarely used fields are in orderTotals.
type orderRecord struct {
	SoldAtMs int64  // wall clock
	Hold     uint32 // slot in holds
	Totals   uint32 // slot in totals; 0: see defaultTotals
	Payment  uint32 // slot in payments; 0: none
	Kind     command.SaleKind
	RefBytes uint8 // used bytes of Ref
	State    holdfast.OrderState
	// CountsPromo is true if the use of the promotion code is attributed to the order. For an order with a payment, it
	// is attributed to the payment instead.
	CountsPromo bool

	Ref [holdfast.PaymentRefBytesMax]byte
}

// orderTotals stores the amounts of an order. These records are never deleted.
type orderTotals struct {
	Quote         command.Quote // as of the sale
	Remaining     int64         // value that is not refunded; for an unpaid order the amount to pay
	Fee           int64         // part of Remaining: fees and their tax
	RefundedUnits uint64        // bit i: the order's i-th unit was refunded, but not put back on sale
	Promo         holdfast.PromoCode
	Contact       holdfast.ContactID
	Serial        uint16 // number of changes of the address
}

// ref returns the payment's reference.
func (o *orderRecord) ref() []byte { return o.Ref[:o.RefBytes] }

// buyerRecord has the state of one buyer in one event. A sweep deletes it when there are no units, holds, orders,
// cool-down or queue entry left. 64 bytes: one cache line.
type buyerRecord struct {
	ID            holdfast.BuyerID
	CoolDownUntil holdfast.Clock // no new hold before this time; 0 or past: no cool-down
	Units         uint32         // held, in payment and sold
	NewestHold    uint32         // slot of the newest hold that is not sold

	// The buyer's queue entry: see session.go.
	SessionEnds holdfast.Clock         // absolute session deadline, extended only by a hold; 0: no session
	IdleEnds    holdfast.Clock         // end of the session if the buyer does nothing
	Number      holdfast.QueueNumber   // number of the queue entry
	Position    holdfast.QueuePosition // current position in the queue
	Waitlist    uint32                 // slot in waitlist; 0: none

	Event       uint16 // index in state.events
	EntryState  uint8  // holdfast.QueueEntryState plus one, or notInQueue
	MissedTurns uint8
}

// event is one event of the shard. spec and prices are replaced but never modified, so that views can share them.
type event struct {
	id           holdfast.EventID
	index        uint16 // index in state.events
	sale         holdfast.SaleState
	version      uint32 // version of the description, from 1
	revision     holdfast.Revision
	spec         *command.EventSpec
	rules        command.Rules      // from spec, with defaults
	checkout     command.Checkout   // from spec, with defaults
	priceTypes   int                // from spec: number of prices that each tier has
	phase        int                // index of the current or next phase; len(Phases) if there is none
	queueSpec    command.QueueRules // from spec: the queue rules of the phase
	audience     command.Audience   // from spec: who may buy in the phase
	needsSession bool               // from spec: Hold requires a session
	queue        *queueRecord       // nil until OpenQueue

	// prices has all price lists of the event, as command.EventSpec.PriceList returns them. Holds and orders keep the
	// list that applied when they were created. currentPrices has the normal prices of the description; price steps
	// have their own lists.
	prices        [][]int64
	currentPrices uint16

	units seating.Inventory // states, owners and counters of all units

	activity sales.Activity // for the dashboard; recorded since rules version 3

	holds, orders uint32 // current counts; derived from the records
	dueEffects    int    // derived from the records

	announcement announcement
	waitlist     []uint32 // slots in state.waitlist, in order; computed. A view may use only its length.
	offersDue    bool     // units are free and the waitlist is not empty
}

// priceListsMax limits the price lists of an event; a further price change is an EventConflict. Lists are never
// deleted. The limit allows one change an hour for five months and uses 2 MiB.
const priceListsMax = 4096
