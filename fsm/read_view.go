package fsm

import (
	"cmp"
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the read-only queries of a machine's state. Callers may keep the results, but must not modify
// the Spec or the GrowthSteps of an event, which are shared.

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

// Index returns the log index of the last entry applied.
func (m *Machine) Index() uint64 { return m.state.index }

// Image returns the content of an event's image; nil if none is stored. The caller must not modify it.
func (m *Machine) Image(id holdfast.EventID) []byte { return m.image(id, query.ImageRequest{}) }

func (m *Machine) image(id holdfast.EventID, q query.ImageRequest) []byte {
	e := m.event(id)
	switch {
	case e == nil:
		return nil
	case q.OfShow:
		return m.state.images.Get(imageKey(e.spec, e.spec.Details.Image))
	}
	return m.state.images.Get(imageKey(e.spec, e.spec.Details.Poster()))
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
	return m.holdTimers.Len() > 0 || m.sessionTimers.Len() > 0 || m.delayedEffects.Len() > 0 ||
		m.state.commandOutcomes.Len() > 0 || m.hasUnfinishedImports ||
		m.coolDownsEndAt > m.state.clock || slices.ContainsFunc(m.ballots, m.hasWork) ||
		slices.ContainsFunc(m.renewals, m.renewalHasWork) ||
		m.state.hasEventThat(func(e *event) bool {
			return m.hasOpenTurns(e) || m.orderSweepMayContinue(e)
		})
}

// Stats counts the machine's records.
func (m *Machine) Stats() Stats {
	return Stats{
		Events:          m.state.eventCount(),
		Holds:           m.unsoldHoldCount(),
		Orders:          m.state.orders.Len(),
		Payments:        m.state.payments.Len(),
		Effects:         m.dueEffects.Len() + m.delayedEffects.Len(),
		DeadLettered:    m.deadLetterCount,
		DedupEntries:    m.state.commandOutcomes.Len(),
		DedupEntriesMax: m.state.commandOutcomes.Capacity,
	}
}

func (m *Machine) unsoldHoldCount() int { return m.state.holds.Len() - m.state.orders.Len() }

// Events returns all events ordered by id.
func (m *Machine) Events() []view.Event {
	views := make([]view.Event, 0, len(m.state.events))
	for e := range m.state.eachEvent {
		views = append(views, m.eventView(e))
	}
	slices.SortFunc(views, func(a, b view.Event) int { return cmp.Compare(a.ID, b.ID) })
	return views
}

// Specs returns the unfinished events with only ID, Version and Spec filled in, which is cheaper than Events. The caller must not
// modify the specs.
func (m *Machine) Specs() (all []view.Event) {
	for e := range m.state.eachEvent {
		if !e.isFinished() {
			all = append(all, view.Event{EventRef: e.ref(), Version: e.version, Spec: *e.spec})
		}
	}
	return all
}

// ref returns the event's name and id. A machine does not know its shard.
func (e *event) ref() holdfast.EventRef { return holdfast.EventRef{Name: e.spec.Name, ID: e.id} }

// eventView returns the current state of an event with the prices for new holds.
func (m *Machine) eventView(e *event) view.Event {
	v := view.Event{
		EventRef: e.ref(), Sale: e.saleState, Version: e.version, Revision: e.revision, Spec: *e.spec,
		GrowthSteps: e.units.GrowthSteps(), Prices: e.spec.PriceList(m.state.wallMs, e.units.TakenInTier),
		Holds: int(e.holdCount), Orders: len(e.orders), Waitlisted: len(e.waitlist), Over: e.Life.Over,
		Offloaded: m.offloaded, FirstDate: e.InShow.FirstDate,
		Suspended: m.state.pausedAfterRestore, AccountDisconnected: m.state.lacksAccount(e),
	}
	if len(e.otherDates) > 0 {
		v.Dates = m.datesOf(e.spec)
	}
	if e.sharesSeats {
		m.state.addSeasonsToView(e, &v)
	}
	for i, price := range v.Prices {
		v.FullPrices = append(v.FullPrices, e.spec.FullPrice(holdfast.TierIndex(i/e.spec.PriceTypes()), price))
	}
	v.Total, v.Sections, v.Tiers, v.Allocations = e.units.VisibleCounts(e.spec)
	v.Available, v.AvailableByAllocation = e.units.Availability(e.spec, v.Tiers, v.Allocations, m.state.wallMs)
	if e.saleState != holdfast.SaleClosed {
		v.MoreTicketsAt = holdfast.WallTime(e.spec.MoreTicketsMs(m.state.wallMs, v.Allocations))
	}
	if e.queueSpec.Enabled {
		v.Queue = new(m.state.queueView(m.state.roomOf(e)).QueueSummary)
		for date := range m.state.datesIn(m.state.roomOf(e)) {
			v.QueueDates = append(v.QueueDates, date.id)
		}
		if slices.Equal(v.QueueDates, []holdfast.EventID{e.id}) {
			v.QueueDates = nil
		}
	}
	if e.units.HasDayLimits() {
		v.Stock = e.units.Stock()
	}
	return v
}

// Event returns the current state of an event, or false if the shard does not have it.
func (m *Machine) Event(id holdfast.EventID) (view.Event, bool) {
	if e := m.event(id); e != nil {
		return m.eventView(e), true
	}
	return view.Event{}, false
}

// Hold returns the current state of a hold, even if it is sold. It returns false if the hold is unknown or has ended.
func (m *Machine) Hold(id holdfast.HoldID) (holdfast.Hold, bool) {
	slot := m.findHold(id)
	if slot == 0 {
		return holdfast.Hold{}, false
	}
	h := m.state.holds.At(slot)
	e := m.state.events[h.Event]
	var tickets []holdfast.Ticket
	var orderFee holdfast.Amounts
	var change *holdfast.ChangeQuote
	donationMinor := e.donationOf(h)
	if h.State == holdfast.HoldSold {
		donationMinor = m.state.detailsOf(m.state.orders.At(h.Order)).DonationMinor
	}
	if r, ok := m.pendingChangeOf(id); ok {
		plan, outcome := m.planChangeOfHold(e, h, r)
		change = new(m.changeView(e, &plan, outcome))
		tickets, orderFee = plan.billView(&m.state, e)
	} else {
		tickets, orderFee, _ = m.state.billView(h, m.currentQuote(e, h))
	}
	return holdfast.Hold{
		Tickets:   tickets,
		OrderFee:  orderFee,
		Change:    change,
		ID:        h.ID,
		Event:     e.ref(),
		Buyer:     m.state.buyers.At(h.Buyer).ID,
		State:     h.State,
		Seats:     e.unitsOf(h, nil),
		Prices:    e.seatPrices(h),
		Amount:    e.money(m.state.amountOf(h, m.currentPayment(h))),
		Deadline:  h.Deadline,
		Attempt:   h.Attempt,
		Extended:  h.Extended,
		Remaining: m.state.clock.Until(h.Deadline),

		DonationMinor: donationMinor,
		Extendable:    m.checkExtension(e, h, m.state.buyers.At(h.Buyer).ID) == holdfast.OK,
	}, true
}

// HoldEndReason returns how a hold ended: HoldExpired or HoldReleased. Only recently ended holds are remembered.
func (m *Machine) HoldEndReason(id holdfast.HoldID) (holdfast.Outcome, bool) {
	return m.state.endedHolds.Find(id)
}

// Order returns the current state of an order, or false if there is no such order.
func (m *Machine) Order(id holdfast.OrderID) (holdfast.Order, bool) {
	slot := m.findHold(id.Hold())
	if slot == 0 || m.state.holds.At(slot).State != holdfast.HoldSold {
		return holdfast.Order{}, false
	}
	return m.state.orderView(m.state.holds.At(slot).Order), true
}

// orderView returns the read-only description of the order at the given slot (index) of state.orders.
func (s *state) orderView(slot orderSlot) holdfast.Order {
	o := s.orders.At(slot)
	h := s.holds.At(o.Hold)
	e := s.events[h.Event]
	details := s.detailsOf(o)
	purchase := s.purchaseOf(o)
	v := holdfast.Order{
		ID:                 h.ID.Order(),
		Event:              e.ref(),
		Buyer:              s.buyers.At(h.Buyer).ID,
		Seats:              e.unitsOf(h, nil),
		Amount:             e.money(details.Quote.TotalMinor),
		SaleKind:           o.Kind,
		Cashier:            e.cashier(o.Cashier),
		Payment:            string(o.ref()),
		Attempt:            h.Attempt,
		SoldAt:             holdfast.WallTime(o.SoldAtMs),
		State:              o.State,
		Promo:              details.Promo,
		EmailHash:          purchase.EmailHash,
		Deadline:           h.Deadline,
		RemainingMinor:     details.RemainingMinor,
		EventVersion:       e.version,
		TicketVersion:      purchase.TicketVersion,
		EmailRound:         purchase.EmailRound,
		ConsentWithdrawnAt: holdfast.WallTime(purchase.ConsentWithdrawnMs),
		EmailFailed:        purchase.EmailFailed,
		Metadata:           s.metadataIn(purchase.Metadata),
		Code:               o.Code,
		Tickets:            s.ticketViews(o, &details),
		Entries:            s.entryViews(o, &details),
		Transfers:          s.transferViews(&details),
		ExternalCodes:      s.externalCodeViews(o),
		Disputed:           s.isDisputed(o),
		Links:              s.linkViews(o),
		Payments:           s.paymentViews(o, &details),
		Refunds:            s.refundViews(o),
		DonatedMinor:       details.Quote.DonationMinor,
		Amounts:            details.Quote.Amounts(),
		OrderFee:           details.Quote.AmountsOf(details.Quote.OrderFee()),
	}
	v.Balance = s.balanceOf(o, &details, v.Refunds)
	v.Status = s.statusOf(o, &details, &v.Balance)
	v.InvoiceOpen = s.isInvoiced(&details) && v.Balance.DueMinor > 0
	s.addActionsToView(slot, &details, &v)
	if o.Kind == holdfast.SoldByExchange {
		s.addSeasonTicketToView(o, &v)
	}
	v.ReturnUntil = holdfast.WallTime(s.returnUntilMs(e, slot))
	if o.Payment != 0 {
		v.Ledger = s.ledgerOf(s.payments.At(o.Payment))
	}
	return v
}

// event returns the event with this id, or nil if the shard does not have it.
func (sv *StateView) event(id holdfast.EventID) *event {
	if sv.main != nil && sv.main.id == id {
		return sv.main
	}
	if i := slices.IndexFunc(sv.state.events, func(e *event) bool { return e != nil && e.id == id }); i >= 0 {
		return sv.state.events[i]
	}
	return nil
}

// Seats returns the state of every unit of an event, and the event's revision.
func (sv *StateView) Seats(id holdfast.EventID) (states []holdfast.SeatState, revision holdfast.Revision, ok bool) {
	e := sv.event(id)
	if e == nil {
		return nil, 0, false
	}
	states = make([]holdfast.SeatState, e.units.Len())
	for unit := range states {
		states[unit] = e.units.State(holdfast.SeatIndex(unit))
	}
	return states, e.revision, true
}

// Orders returns the orders of an event in the order of sale.
func (sv *StateView) Orders(id holdfast.EventID) iter.Seq[holdfast.Order] {
	return sv.ordersWhere(id, func(*orderRecord) bool { return true })
}

// QueuedEvent is an event that is configured to have a waiting room.
type QueuedEvent struct {
	Suspended bool // sales wait for an operator after a restore
	ID        holdfast.EventID
	Sale      holdfast.SaleState
	Rules     eventspec.QueueRules // with defaults applied
	Queue     holdfast.Queue
	// NeedsPayments is false if all dates of the waiting room are free, so that the payment provider's limit is irrelevant.
	NeedsPayments bool

	Totals QueueTotals
	// CalledRecently is the part of Queue.Called whose turn began so recently that they are still expected to arrive.
	CalledRecently uint32
	// Vacancies is how many more visitors the seats and the ceiling allow, if all of Queue.Called still come.
	Vacancies          uint32
	VacanciesLimitedBy holdfast.LimitedBy
}

// EventsWithQueue returns the events that are configured to have a waiting room, in order of creation. It leaves out
// drafts, dates that use the queue of another, and events that are over unless others still use theirs.
func (m *Machine) EventsWithQueue() (all []QueuedEvent) {
	for e := range m.state.eachEvent {
		if !e.queueSpec.Enabled || e.spec.Status == eventspec.StatusDraft || m.state.roomOf(e) != e {
			continue
		}
		if leading := m.state.leadingDate(e); !leading.Life.Over {
			all = append(all, QueuedEvent{ID: e.id, Sale: leading.saleState, Suspended: m.state.pausedAfterRestore,
				Rules: e.queueRules(), Queue: m.state.queueView(e)})
			q := e.queue
			last := &all[len(all)-1]
			for date := range m.state.datesIn(e) {
				last.NeedsPayments = last.NeedsPayments || !date.spec.NeedsNoPayment()
			}
			if q != nil {
				last.Totals = q.admission.totals
				last.CalledRecently = q.recentlyCalled(m.state.clock, last.Rules.CallMs)
				last.Vacancies, last.VacanciesLimitedBy = m.vacancies(e, &last.Rules)
			}
		}
	}
	return all
}

// Queue returns an event's queue. Its state is QueueUnopened until it opens. ok is false if the event has no queue.
// If the event uses the queue of another date, that is the one returned.
func (m *Machine) Queue(id holdfast.EventID) (holdfast.Queue, bool) {
	e := m.event(id)
	if e == nil || !e.queueSpec.Enabled {
		return holdfast.Queue{}, false
	}
	return m.state.queueView(m.state.roomOf(e)), true
}

func (s *state) queueView(e *event) holdfast.Queue {
	rules := e.queueRules()
	q := e.queue
	v := holdfast.Queue{Event: e.ref(), Rate: rules.RatePerSecond}
	v.Units = s.stockOfRoom(e).Public()
	v.Ceiling = rules.Ceiling
	if q == nil {
		return v
	}
	v.State = q.state
	v.Paused = q.paused
	v.Message = e.activity.Message
	v.Commitment = q.commitment
	v.HasSiteBeacon = q.hasSiteBeacon
	v.OpenedAt = holdfast.WallTime(q.openedMs)
	v.FrozenAt = holdfast.WallTime(q.cutOffMs)
	v.DrawnAt = holdfast.WallTime(q.drawnMs)
	if q.pastCutOff {
		v.DrawnEntries = q.drawSize
		v.DeferredEntries = q.deferredSize
		v.Crowded = q.crowded
		v.Chain = q.batchChain
		v.BeaconRound = draw.RoundFor(&rules.Beacon, q.cutOffMs)
		if v.BeaconRound != 0 {
			v.FallbackAt = holdfast.WallTime(rules.Beacon.RoundTimeMs(v.BeaconRound) + int64(rules.FallbackMs))
		}
	}
	v.DrawnWithoutBeacon = q.drawnWithoutBeacon
	v.Seed = q.seed
	v.Joined = q.entryCount
	v.JoinBatches = uint32(q.batches.Len())
	v.CalledUpTo = q.calledUpTo
	v.Tail = q.tail
	v.Sessions = q.entriesByState[holdfast.QueueEntryAdmitted]
	v.Browsing = q.idleSessions
	v.Called = q.expectedArrivals(s.clock, rules.CallMs)
	v.Counts = q.countEntries(v.Called)
	v.Called += q.keptTurns()
	v.Ceiling, v.Rate = q.activeLimits(&rules)
	v.Waitlisted = uint32(len(e.waitlist))
	admission := &q.admission
	v.Target = admission.target
	v.HoldP90Ms = admission.holdP90Ms
	v.ProviderPerMinute = admission.providerPerMinute
	v.LimitedBy = admission.limitedBy
	v.Admitted = admission.totals.Arrived
	v.ShowUpPermille = admission.showUpRate.scale(1000)
	v.UnitsPerHoldMilli = admission.ticketsPerOrder.scale(1000)
	v.ConversionPermille = admission.conversionRate.scale(1000)
	v.SessionMean = holdfast.Clock(0).Until(clockFromMs(admission.sessionMeanMs))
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
	counts[holdfast.QueueEntryPurged] += q.purgedCount
	untracked := q.entryCount - tracked
	called = min(called, untracked)
	everCalled := min(uint32(q.calledUpTo), q.entryCount)
	missed := min(everCalled-min(everCalled, tracked+called), untracked-called)
	counts[holdfast.QueueEntryCalled] += called
	counts[holdfast.QueueEntryNoShow] += missed
	counts[holdfast.QueueEntryWaiting] += untracked - called - missed
	return counts
}

// NextScheduledMs returns when the next scheduled change is due, such as the opening of a sale or the cut-off for a
// draw. The leader must write a log entry at that time. The result is in Unix milliseconds, or 0 if nothing is
// scheduled. While a ballot is sealed or drawn, it is long past, so that one entry follows the other.
func (m *Machine) NextScheduledMs() int64 {
	if m.hasUrgentBallot() {
		return 1
	}
	return m.nextScheduledMs
}

// Visitor returns the state of a buyer. It returns false if the shard has no record of the buyer, or if the event has a
// queue and the buyer uses neither the queue nor the waitlist.
func (m *Machine) Visitor(id holdfast.EventID, buyer holdfast.BuyerID) (holdfast.Visitor, bool) {
	e := m.event(id)
	if e == nil {
		return holdfast.Visitor{}, false
	}
	slot := m.findBuyer(e, buyer)
	state, queued := m.queueStateOf(slot)
	if slot == 0 || !queued && e.queue != nil && !m.usesWaitlist(m.state.buyers.At(slot)) {
		return holdfast.Visitor{}, false
	}
	b := m.state.buyers.At(slot)
	v := holdfast.Visitor{Event: e.ref(), Buyer: buyer, Number: b.QueueNumber, Position: b.QueuePosition,
		Units: int(b.Tickets), Waitlisted: b.WaitlistSlot != 0, WaitlistRank: e.waitlistRank(m, b.WaitlistSlot)}
	if queued {
		var until holdfast.Clock
		if v.State, until = m.effectiveState(e, b, state); v.State == holdfast.QueueEntryAdmitted {
			v.Session = until
			v.SessionLimit = b.SessionEnds
			v.SessionRemaining = m.state.clock.Until(until)
			v.SessionLimitRemaining = m.state.clock.Until(b.SessionEnds)
		}
	}
	for hold := b.NewestHold; hold != 0; hold = m.state.holds.At(hold).Older {
		v.Holds = append(v.Holds, m.state.holds.At(hold).ID)
	}
	if b.isAway() {
		v.Holds = append(v.Holds, m.state.holds.At(m.holdOnOtherDate(e, buyer)).ID)
	}
	return v, true
}

// Sales adds up the holds, orders and payments of an event, which must exist. dayOf returns the date of a wall-clock
// time.
func (sv *StateView) Sales(id holdfast.EventID, layout *eventspec.Layout, dayOf func(ms int64) string) *view.Tally {
	s := &sv.state
	e := sv.event(id)
	tally := view.NewTally(e.spec, layout, e.units.AppendStates(nil), s.wallMs)
	tally.DropOuts = e.activity.DropOuts
	tally.QueueHistory = e.activity.Samples()
	for h := range s.unsoldHoldsOf(e) {
		tally.AddHold(e.unitsOf(h, nil), e.seatPrices(h))
		if h.Attempt > 0 {
			tally.HoldsPaying++
		}
	}
	var revenue, fees, tax tenderSums
	var outside int64
	for slot, o := range s.ordersOf(e) {
		order := s.orderView(slot)
		tally.AddOrder(&order, dayOf)
		earned := s.revenueByTender(o)
		revenue.add(earned)
		fees.add(earned.divide(order.Entries, func(a holdfast.Amounts) int64 { return a.FeesMinor }))
		tax.add(earned.divide(order.Entries, holdfast.Amounts.Tax))
		if p := s.providerPaymentOf(o, new(s.detailsOf(o))); p.Method == holdfast.External {
			outside += p.AmountMinor // online, but with the provider of another shop
		}
	}
	revenue.reclassify(s.moneyWithoutOrder(e))
	tally.PartPaymentsMinor = e.partsMinor()
	for tender, minor := range revenue {
		tally.AddToMethod(view.MethodTotal{By: holdfast.Tender(tender).String(), RevenueMinor: minor,
			FeesMinor: fees[tender], TaxMinor: tax[tender]})
	}
	ledger := s.eventLedger(e)
	b := view.Balance{
		KeptMinor:      tally.KeptMinor(),
		PendingMinor:   ledger.Owed,
		OutsideMinor:   outside + revenue.total() - revenue[holdfast.TenderOnline] - revenue[holdfast.TenderExchange],
		CapturingMinor: ledger.Capturing,
		OverdrawnMinor: ledger.ChargebackLoss,
		ProviderMinor:  ledger.Captured - (ledger.Refunded - ledger.ManuallyRefunded) - ledger.ChargedBack,
	}
	b.ExchangedMinor = b.ProviderMinor - (revenue.total() + b.PendingMinor - b.OutsideMinor - b.CapturingMinor - b.OverdrawnMinor)
	tally.Balance = b
	s.countProblems(e, &tally.Problems)
	return tally
}
