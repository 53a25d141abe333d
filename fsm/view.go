package fsm

import (
	"cmp"
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/sales"
	"github.com/holdfast-db/holdfast/internal/seating"
)

// This file has the read-only queries of a machine's state. Callers may keep the results, but must not modify
// EventView.Spec or EventView.GrowthSteps, which are shared.

// Stats counts a machine's records.
type Stats struct {
	Events          int
	Holds           int // holds that are not sold yet
	Orders          int
	Payments        int // payment attempts and unmatched payments
	Effects         int // effects that are ready to run or scheduled for later
	DeadLettered    int // effects that failed permanently and wait for an operator
	DedupEntries    int // outcomes in the deduplication table
	DedupEntriesMax int
}

// EventView is the current state of an event.
type EventView struct {
	ID          holdfast.EventID
	Sale        holdfast.SaleState
	Version     uint32 // version of Spec
	Revision    holdfast.Revision
	Spec        *eventspec.Spec    // shared with the machine; must not be modified
	GrowthSteps []eventspec.Growth // order in which units were added, for eventspec.NewLayout; must not be modified
	Total       seating.Counts     // number of units in each state
	Sections    []seating.Counts   // unit counts per section, indexed like Spec.Sections
	Tiers       []seating.Counts   // unit counts per tier, indexed like Spec.Tiers
	Allocations []seating.Counts   // unit counts per allocation; index 0 is holdfast.Public
	Prices      []int64            // the prices that a new hold would get: see eventspec.Spec.PriceList
	Holds       int                // holds that are not sold
	Orders      int
	Waitlist    int // number of buyers on the waitlist
}

// HoldView is the current state of a hold or order.
type HoldView struct {
	ID       holdfast.HoldID
	Event    holdfast.EventID
	Buyer    holdfast.BuyerID
	State    holdfast.HoldState
	Seats    []holdfast.SeatIndex
	Prices   []holdfast.SeatPrice // one for each seat, in the same order
	Amount   holdfast.Money
	Deadline holdfast.Clock   // 0 if it is sold
	Attempt  holdfast.Attempt // the current payment attempt; 0: none
	Extended bool
}

// OrderView is the current state of an order.
type OrderView struct {
	ID       holdfast.OrderID
	Event    holdfast.EventID
	Buyer    holdfast.BuyerID
	Seats    []holdfast.SeatIndex
	Prices   []holdfast.SeatPrice // one for each seat, in the same order
	Amount   holdfast.Money
	SaleKind command.SaleKind
	Payment  string // the provider's id of the payment, or an invoice's reference
	Attempt  holdfast.Attempt
	SoldAtMs int64 // time of the sale, in Unix milliseconds

	State         holdfast.OrderState
	LineItems     []holdfast.LineItem  // price breakdown at the time of the sale; adds up to Amount
	Refunded      []holdfast.SeatIndex // refunded seats among Seats
	Promo         holdfast.PromoCode
	MailHash      holdfast.MailHash
	Deadline      holdfast.Clock // for an unpaid order: the deadline to pay again
	Disputed      bool           // the ticket is suspended because of an open or lost dispute
	Ledger        Ledger         // ledger of the order's payment; zero if there is none
	Remaining     int64          // the part of Amount that is neither refunded nor charged back
	FailedRefunds []FailedRefundView
	ManualRefunds []ManualRefundView
	EventVersion  uint32 // version of the event's spec
	TicketVersion uint16 // ticket version: increases when the email address is changed, to invalidate old tickets
}

// Valid reports whether the order's tickets are valid for admission.
func (v *OrderView) Valid() bool { return v.State == holdfast.OrderPaid && !v.Disputed }

// Index returns the log index of the last entry applied.
func (m *Machine) Index() uint64 { return m.state.index }

// Picture returns the content of an event's picture; nil if none is stored. The caller must not modify it.
func (m *Machine) Picture(id holdfast.EventID) []byte {
	if e := m.event(id); e != nil {
		return m.state.pictures.Get(e.spec.Details.Picture.Hash)
	}
	return nil
}

// Clock returns the hold clock.
func (m *Machine) Clock() holdfast.Clock { return m.state.clock }

// WallMs returns the shard's wall clock in Unix milliseconds. It never goes back.
func (m *Machine) WallMs() int64 { return m.state.wallMs }

// Changes returns the changes that the last call to Apply made, in order. The slice is valid until the next call to
// Apply.
func (m *Machine) Changes() []Change { return m.output.changes }

// HashRequested reports whether the last log entry contained a HashState command. If so, the caller must compute the
// state hash before it applies the next entry.
func (m *Machine) HashRequested() bool { return m.output.hashRequested }

// HasTimers reports whether anything is waiting for the hold clock to advance, such as a hold's deadline, a delayed
// effect, or the expiry of a remembered command outcome. If so, the leader must write log entries regularly to
// advance the clock. Otherwise the clock may stand still, even while a sale is open.
func (m *Machine) HasTimers() bool {
	return m.holdTimers.Len() > 0 || m.sessionTimers.Len() > 0 || m.delayedEffects.Len() > 0 || m.state.commandOutcomes.Len() > 0 ||
		m.coolDownsEndAt > m.state.clock || slices.ContainsFunc(m.state.events, func(e *event) bool { return m.hasOpenTurns(e) || e.orderSweepMayContinue() })
}

// Stats counts the machine's records.
func (m *Machine) Stats() Stats {
	return Stats{
		Events: len(m.state.events), Holds: m.unsoldHoldCount(), Orders: m.state.orders.Len(),
		Payments: m.state.payments.Len(), Effects: m.dueEffects.Len() + m.delayedEffects.Len(), DeadLettered: m.deadLetterCount,
		DedupEntries: m.state.commandOutcomes.Len(), DedupEntriesMax: m.state.commandOutcomes.Capacity,
	}
}

func (m *Machine) unsoldHoldCount() int { return m.state.holds.Len() - m.state.orders.Len() }

// Events returns all events ordered by id.
func (m *Machine) Events() []EventView {
	views := make([]EventView, 0, len(m.state.events))
	for _, e := range m.state.events {
		views = append(views, m.eventView(e))
	}
	slices.SortFunc(views, func(a, b EventView) int { return cmp.Compare(a.ID, b.ID) })
	return views
}

// Specs returns all events with only ID, Version and Spec filled in, which is cheaper than Events. The caller must not
// modify the specs.
func (m *Machine) Specs() (all []EventView) {
	for _, e := range m.state.events {
		all = append(all, EventView{ID: e.id, Version: e.version, Spec: e.spec})
	}
	return all
}

// eventView returns the current state of an event with the prices for new holds.
func (m *Machine) eventView(e *event) EventView {
	v := e.view()
	v.Prices = e.spec.PriceList(m.state.wallMs, e.units.TakenInTier)
	return v
}

func (e *event) view() EventView {
	return EventView{
		ID: e.id, Sale: e.saleState, Version: e.version, Revision: e.revision, Spec: e.spec, GrowthSteps: e.units.GrowthSteps(),
		Total: e.units.Total(), Sections: e.units.BySection(), Tiers: e.units.ByTier(), Allocations: e.units.BySpecAllocation(),
		Holds: int(e.holdCount), Orders: int(e.orderCount), Waitlist: len(e.waitlist),
	}
}

// Event returns the current state of an event, or false if the shard does not have it.
func (m *Machine) Event(id holdfast.EventID) (EventView, bool) {
	if e := m.event(id); e != nil {
		return m.eventView(e), true
	}
	return EventView{}, false
}

// Hold returns the current state of a hold, even if it is sold. It returns false if the hold is unknown or has ended.
func (m *Machine) Hold(id holdfast.HoldID) (HoldView, bool) {
	slot := m.findHold(id)
	if slot == 0 {
		return HoldView{}, false
	}
	h := m.state.holds.At(slot)
	e := m.state.events[h.Event]
	return HoldView{
		ID: h.ID, Event: e.id, Buyer: m.state.buyers.At(h.Buyer).ID, State: h.State, Seats: e.unitsOf(h, nil), Prices: e.seatPrices(h),
		Amount: e.money(m.state.amountOf(h, m.currentPayment(h))), Deadline: h.Deadline, Attempt: h.Attempt, Extended: h.Extended,
	}, true
}

// HoldEndReason returns how a hold ended: HoldExpired or HoldReleased. Only recently ended holds are remembered.
func (m *Machine) HoldEndReason(id holdfast.HoldID) (holdfast.Outcome, bool) {
	return m.state.endedHolds.Find(id)
}

// Order returns the current state of an order, or false if there is no such order.
func (m *Machine) Order(id holdfast.OrderID) (OrderView, bool) {
	slot := m.findHold(id.Hold())
	if slot == 0 || m.state.holds.At(slot).State != holdfast.HoldSold {
		return OrderView{}, false
	}
	return m.state.orderView(m.state.holds.At(slot).Order), true
}

// orderView returns the read-only description of the order at the given slot (index) of state.orders.
func (s *state) orderView(slot uint32) OrderView {
	o := s.orders.At(slot)
	h := s.holds.At(o.Hold)
	e, details := s.events[h.Event], s.detailsOf(o)
	v := OrderView{
		ID: h.ID.Order(), Event: e.id, Buyer: s.buyers.At(h.Buyer).ID, Seats: e.unitsOf(h, nil), Prices: e.seatPrices(h),
		Amount: e.money(details.Quote.TotalMinor), SaleKind: o.Kind, Payment: string(o.ref()), Attempt: h.Attempt, SoldAtMs: o.SoldAtMs,
		State: o.State, LineItems: details.Quote.LineItems(), Promo: details.Promo, MailHash: details.MailHash, Deadline: h.Deadline, Remaining: details.RemainingMinor,
		EventVersion: e.version, TicketVersion: details.TicketVersion,
	}
	for index, unit := range v.Seats {
		if details.RefundedUnits>>index&1 != 0 {
			v.Refunded = append(v.Refunded, unit)
		}
	}
	if o.Payment != 0 {
		p := s.payments.At(o.Payment)
		v.Disputed = p.Dispute == holdfast.DisputeOpened || p.Dispute == holdfast.DisputeLost
		v.Ledger, v.FailedRefunds = s.ledgerOf(p), s.failedRefundsOf(o.Payment)
	} else {
		v.Ledger = Ledger{Owed: details.ManualRefundDue, Refunded: details.ManuallyRefunded, ManuallyRefunded: details.ManuallyRefunded}
	}
	if v.Ledger.ManuallyRefunded != 0 {
		v.ManualRefunds = s.manualRefundsOf(slot)
	}
	return v
}

// Seats returns the state of every unit of an event, one byte each, and the event's revision.
func (sv *StateView) Seats(id holdfast.EventID) (states []byte, revision holdfast.Revision, ok bool) {
	for _, e := range sv.state.events {
		if e.id == id {
			return e.units.AppendStates(nil), e.revision, true
		}
	}
	return nil, 0, false
}

// Orders returns the orders of an event in the order of sale.
func (sv *StateView) Orders(id holdfast.EventID) iter.Seq[OrderView] {
	return func(yield func(OrderView) bool) {
		for slot, o := range sv.state.orders.All() {
			if e := sv.state.events[sv.state.holds.At(o.Hold).Event]; e.id == id && !yield(sv.state.orderView(slot)) {
				return
			}
		}
	}
}

// WallMs returns the wall clock of the view, in Unix milliseconds.
func (sv *StateView) WallMs() int64 { return sv.state.wallMs }

// RestoreEpoch returns a number that increases with every restore from a backup. It also reports whether holds and
// payments are suspended until the restored shard has been reconciled with the payment provider.
func (sv *StateView) RestoreEpoch() (holdfast.RestoreEpoch, bool) {
	return sv.state.restoreEpoch, sv.state.pausedAfterRestore
}

// Currency returns the currency of an event, if the shard has it.
func (sv *StateView) Currency(id holdfast.EventID) (holdfast.Currency, bool) {
	for _, e := range sv.state.events {
		if e.id == id {
			return e.spec.Currency, true
		}
	}
	return "", false
}

// QueueView is the current state of an event's queue. The numbers of visitors whose turn it is, and of those who missed
// their turn, are estimates, because the shard does not track visitors individually until they try to enter the shop.
type QueueView struct {
	State   holdfast.QueueState
	Paused  bool
	Message string // the organizer's message to waiting visitors

	Commitment         [32]byte // public hash of the draw's secret
	OpenedMs           int64    // wall clock of the OpenQueue command; 0: not yet
	FrozenMs           int64    // wall clock of the cut-off for taking part in the draw; 0: not yet
	DrawnMs            int64    // wall clock of the draw; 0: not yet
	DrawSize           uint32   // number of visitors in the draw; 0 before the cut-off
	Chain              [32]byte // hash chain over the participants: see package draw
	BeaconRound        uint64   // round of the public randomness beacon that the draw uses; 0 if none
	FallbackAtMs       int64    // when the draw may proceed without that round, in Unix milliseconds; 0: never
	DrawnWithoutBeacon bool     // the draw was made without the beacon round, which was late
	Seed               [32]byte // random seed that determines the order; zero before the draw

	Issued      uint32                                // number of queue entries issued so far
	JoinBatches uint32                                // number of accepted JoinBatch commands, at most JoinBatchesMax
	CalledUpTo  holdfast.QueuePosition                // every position below this one has been given a turn
	Tail        holdfast.QueuePosition                // one past the last position
	Counts      [holdfast.QueueEntryStateCount]uint32 // entries by state; the sum is Issued

	Sessions uint32 // number of live sessions
	Browsing uint32 // sessions without a hold
	Called   uint32 // visitors whose turn it is, but who have not started a session yet
	Ceiling  uint32 // maximum number of concurrent sessions
	Rate     uint32 // maximum number of visitors given a turn per second; 0: no limit

	Units    seating.Counts // seat counts, excluding seats reserved for groups such as sponsors
	Waitlist uint32         // entries on the waitlist

	Totals         QueueTotals
	CalledRecently uint32 // the part of Called whose turn began so recently that they are still expected to arrive

	// The remaining fields help the leader decide how many visitors to admit. They hold the state of its admission
	// controller, as last saved with command.AdvanceQueue, and recent averages.
	Target             uint32
	BusyPermille       uint16
	ProviderPerMinute  uint32
	LimitedBy          holdfast.LimitedBy
	ShowUpPermille     uint32 // share of visitors who entered the shop on their turn
	UnitsPerHoldMilli  uint32 // average number of tickets per order, times 1,000
	ConversionPermille uint32 // share of holds that were sold
	SessionMeanMs      uint32 // average length of a session
}

// QueuedEvent is an event that is configured to have a waiting room.
type QueuedEvent struct {
	ID    holdfast.EventID
	Sale  holdfast.SaleState
	Rules eventspec.QueueRules // with defaults applied
	Queue QueueView
}

// EventsWithQueue returns the non-draft events that are configured to have a waiting room, in order of creation.
func (m *Machine) EventsWithQueue() (all []QueuedEvent) {
	for _, e := range m.state.events {
		if e.queueSpec.Enabled && e.spec.Status != eventspec.StatusDraft {
			all = append(all, QueuedEvent{ID: e.id, Sale: e.saleState, Rules: e.queueRules(), Queue: e.queueView(m.state.clock)})
		}
	}
	return all
}

// VisitorView is the current state of a buyer in the queue.
type VisitorView struct {
	Buyer        holdfast.BuyerID
	Number       holdfast.QueueNumber // rank in order of arrival
	State        holdfast.QueueEntryState
	Position     holdfast.QueuePosition // rank in order of admission
	Session      holdfast.Clock         // when the session expires if the buyer does nothing; 0 without a session
	SessionLimit holdfast.Clock         // when the session ends despite any activity, unless the buyer has a hold
	Holds        []holdfast.HoldID      // holds that are not sold, the newest first
	Units        uint32                 // number of tickets that the buyer holds, is paying for, or has bought
	Waitlist     bool                   // whether the buyer is on the waitlist
	Rank         uint32                 // number of waitlist entries ahead
}

// Queue returns an event's queue. Its state is QueueUnopened until it opens. ok is false if the event has no queue.
func (m *Machine) Queue(id holdfast.EventID) (QueueView, bool) {
	e := m.event(id)
	if e == nil || !e.queueSpec.Enabled {
		return QueueView{}, false
	}
	return e.queueView(m.state.clock), true
}

func (e *event) queueView(clock holdfast.Clock) QueueView {
	rules, q := e.queueRules(), e.queue
	v := QueueView{Units: e.units.ByAllocation()[holdfast.Public], Ceiling: rules.Ceiling, Rate: rules.RatePerSecond}
	if q == nil {
		return v
	}
	v.State, v.Paused, v.Message = q.state, q.paused, e.activity.Message
	v.Commitment, v.OpenedMs, v.FrozenMs, v.DrawnMs = q.commitment, q.openedMs, q.cutOffMs, q.drawnMs
	if q.pastCutOff {
		v.DrawSize, v.Chain = q.drawSize, q.batchChain
		if v.BeaconRound = draw.RoundFor(&rules.Beacon, q.cutOffMs); v.BeaconRound != 0 {
			v.FallbackAtMs = rules.Beacon.RoundTimeMs(v.BeaconRound) + int64(rules.FallbackMs)
		}
	}
	v.DrawnWithoutBeacon, v.Seed = q.drawnWithoutBeacon, q.seed
	v.Issued, v.JoinBatches, v.CalledUpTo, v.Tail = q.entryCount, uint32(q.batches.Len()), q.calledUpTo, q.tail
	v.Sessions, v.Browsing, v.Called = q.entriesByState[holdfast.EntryAdmitted], q.idleSessions, q.expectedArrivals(clock, rules.CallMs)
	v.Counts = q.countEntries(v.Called)
	v.Ceiling, v.Rate = q.activeLimits(&rules)
	v.Waitlist = uint32(len(e.waitlist))
	admission := &q.admission
	v.Totals, v.CalledRecently = admission.totals, q.recentlyCalled(clock, rules.CallMs)
	v.Target, v.BusyPermille, v.ProviderPerMinute = admission.target, admission.busyPermille, admission.providerPerMinute
	v.LimitedBy = admission.limitedBy
	v.ShowUpPermille, v.UnitsPerHoldMilli, v.ConversionPermille, v.SessionMeanMs = admission.showUpRate.scale(1000), admission.ticketsPerOrder.scale(1000), admission.conversionRate.scale(1000), admission.sessionMeanMs
	return v
}

// countEntries counts the queue entries in each state. The shard does not track visitors who have only joined the
// queue, so it estimates how many of them are waiting, have their turn now, or have missed it. The sum is exact.
func (q *queueRecord) countEntries(called uint32) (counts [holdfast.QueueEntryStateCount]uint32) {
	counts = q.entriesByState
	tracked := q.purgedCount
	for _, n := range counts {
		tracked += n
	}
	counts[holdfast.EntryPurged] += q.purgedCount
	untracked := q.entryCount - tracked
	called = min(called, untracked)
	everCalled := min(uint32(q.calledUpTo), q.entryCount)
	missed := min(everCalled-min(everCalled, tracked+called), untracked-called)
	counts[holdfast.EntryCalled] += called
	counts[holdfast.EntryNoShow] += missed
	counts[holdfast.EntryWaiting] += untracked - called - missed
	return counts
}

// NextScheduledMs returns when the next scheduled change is due, such as the opening of a sale or the cut-off for a
// draw. The leader must write a log entry at that time. The result is in Unix milliseconds, or 0 if nothing is
// scheduled.
func (m *Machine) NextScheduledMs() int64 { return m.nextScheduledMs }

// Visitor returns the state of a buyer. It returns false if the shard has no record of the buyer, or if the event has a
// queue and the buyer uses neither the queue nor the waitlist.
func (m *Machine) Visitor(id holdfast.EventID, buyer holdfast.BuyerID) (VisitorView, bool) {
	e := m.event(id)
	if e == nil {
		return VisitorView{}, false
	}
	slot := m.findBuyer(e, buyer)
	state, queued := m.queueStateOf(slot)
	if slot == 0 || !queued && e.queue != nil && !m.usesWaitlist(m.state.buyers.At(slot)) {
		return VisitorView{}, false
	}
	b := m.state.buyers.At(slot)
	v := VisitorView{Buyer: buyer, Number: b.QueueNumber, Position: b.QueuePosition, Units: b.Tickets, Waitlist: b.WaitlistSlot != 0,
		Rank: e.waitlistRank(m, b.WaitlistSlot)}
	if queued {
		var until holdfast.Clock
		if v.State, until = m.effectiveState(e, b, state); v.State == holdfast.EntryAdmitted {
			v.Session, v.SessionLimit = until, b.SessionEnds
		}
	}
	for hold := b.NewestHold; hold != 0; hold = m.state.holds.At(hold).Older {
		v.Holds = append(v.Holds, m.state.holds.At(hold).ID)
	}
	return v, true
}

// Sales adds up the holds, orders and payments of an event, which must exist. dayOf returns the date of a wall-clock
// time.
func (sv *StateView) Sales(id holdfast.EventID, layout *eventspec.Layout, dayOf func(ms int64) string) *sales.Tally {
	s := &sv.state
	e := s.events[slices.IndexFunc(s.events, func(e *event) bool { return e.id == id })]
	tally := sales.NewTally(e.spec, layout, e.units.AppendStates(nil), s.wallMs)
	tally.DropOuts, tally.QueueHistory = e.activity.DropOuts, e.activity.Samples()
	for _, h := range s.holds.All() {
		if h.Event == e.index && h.State != holdfast.HoldSold {
			tally.AddHold(e.unitsOf(h, nil), e.seatPrices(h))
			if h.Attempt > 0 {
				tally.HoldsPaying++
			}
		}
	}
	for o := range sv.Orders(id) {
		tally.AddOrder(&sales.Order{ID: o.ID, State: o.State, SoldAtMs: o.SoldAtMs, Seats: o.Seats, Prices: o.Prices,
			Refunded: o.Refunded, LineItems: o.LineItems, RemainingMinor: o.Remaining}, dayOf(o.SoldAtMs))
	}
	ledger := s.eventLedger(id)
	tally.Balance = sales.Balance{KeptMinor: ledger.RetainedFees, PendingMinor: ledger.Owed, ByHandMinor: ledger.ManuallyRefunded,
		OutsideMinor: ledger.PaidElsewhere, CapturingMinor: ledger.Capturing, OverdrawnMinor: ledger.ChargebackLoss,
		ProviderMinor: ledger.Captured - (ledger.Refunded - ledger.ManuallyRefunded) - ledger.ChargedBack}
	s.countProblems(e, &tally.Problems)
	return tally
}
