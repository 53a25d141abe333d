package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file declares the derived state, and rebuilds it. Derived state follows from the stored state, so snapshots omit
// it. Commands keep it up to date, and between two log entries it always equals what rebuildDerived would make of it.
// Otherwise a restored replica would decide differently from the others. check_derived.go compares the two.
//
// To add an index, a timer or a counter, add a field to one of these structs, and fill it in addDerived.
//
// A few derived fields are inside records, so that a read finds them without an index: holdRecord.UsesCode, the Person
// of an order and of a transfer, ticketRecord.LastScan, and Previous, OfTicket and OfSeasonTicket of a scan.

// machineDerived has the indexes, timers and counters of the whole shard. A StateView has none of them.
type machineDerived struct {
	eventByID                  map[holdfast.EventID]eventIndex
	datesByShow                map[eventspec.ShowKey][]holdfast.EventID // offloaded ones too: see datesOf
	holdByID                   container.Index[holdSlot]
	buyerByID                  container.Index[buyerSlot] // by event and buyer ID
	orderByCode                container.Index[orderSlot] // by event and order code
	orderByProviderPaymentID   container.Index[orderSlot]
	paymentByProviderPaymentID container.Index[paymentSlot]
	paymentByAttempt           container.Index[paymentSlot] // by hold and attempt number
	emailsByOffer              container.Index[effectSlot]  // the effects that are emails about a hold, by hashOffer
	effectByID                 container.Index[effectSlot]
	promoByCode                container.Index[promoSlot]       // by event and promotion code
	orderByTransfer            container.Index[orderSlot]       // by the id of a transfer
	personByHold               container.Index[personSlot]      // the personal data of a hold or order
	personByOfferedTo          container.Index[personSlot]      // the personal data of a waitlist's offer, by its mailbox
	waitlistByOffer            map[holdfast.HoldID]waitlistSlot // the entries that have an email address
	waitlistSummaries          waitlistSummaries
	pendingChanges             map[holdfast.HoldID]pendingSlot // the change that a hold is for
	basketByHold               map[holdfast.HoldID]basketSlot
	resales                    map[resaleSeat]orderSlot // the order that has returned a seat, and waits for its refund

	holdTimers      container.Wheel[holdSlot]           // the deadlines of holds
	sessionTimers   container.Wheel[buyerSlot]          // expiry timers of sessions and kept turns: see queue_session.go
	nextScheduledMs int64                               // next scheduled change on the wall clock; 0: none
	dueEffects      container.PriorityQueue[effectSlot] // the effects that are due, the most urgent first
	delayedEffects  container.Wheel[effectSlot]         // the effects that are due later
	deadLetterCount int                                 // number of effects that have failed permanently
	orderCounts     orderCounts                         // number of orders of each buyer

	// A buyer who lets a hold expire must wait for a cool-down before holding seats again. coolDownsEndAt is when the
	// last of these waits ends.
	coolDownsEndAt holdfast.Clock
	// orderSweepRunning is true while the shard goes through the orders of a cancelled or postponed event, to refund or
	// inform their buyers.
	orderSweepRunning bool
	// hasUnfinishedImports is true while an event has the draft of an import, or one at work.
	hasUnfinishedImports bool
	// ballots lists those that are not finished, in the order of their events.
	ballots []*ballot
	// renewals lists the events whose renewal has not ended, in their order.
	renewals []eventIndex
}

// recordsDerived has the links of eventDerived.payments and eventDerived.effects. A StateView has them too.
type recordsDerived struct {
	paymentLists container.Lists[paymentSlot]
	effectLists  container.Lists[effectSlot]
}

// eventDerived is what follows from an event's description, the wall clock and the shard's records.
type eventDerived struct {
	index eventIndex

	// The rules that apply now: see setRules.
	phaseIndex     int                    // current or next phase in spec.Phases; len(spec.Phases) if none
	rules          eventspec.HoldRules    // hold time and purchase limits of the current phase, with defaults
	paymentRules   eventspec.PaymentRules // spec.PaymentRules, with defaults
	priceTypeCount int                    // number of price types in spec, such as adult and child
	queueSpec      eventspec.QueueRules   // the current phase's queue rules, without defaults: see queueRules
	audience       eventspec.Audience     // who may buy in the current phase
	needsSession   bool                   // whether buyers must pass the waiting room before they can hold seats
	dayEnds        holdfast.DayEnds       // spec.DayEnds()
	limitsTiers    bool                   // spec.LimitsTiers()
	hasBallotPhase bool                   // some phase of spec is a ballot
	inBallotPhase  bool                   // the current phase is
	// sealedAtMs is set only in a ballot's copy of the event. Its seats have the prices of that time.
	sealedAtMs int64

	otherDates []eventIndex // of its show, in the order of their ids: see linkDates

	seasons     []*gameLink // those of which it is a game, by their index; replaced, never changed
	sharesSeats bool        // it is a season or a game

	// The event's records: see read_byevent.go. A StateView shares the slices, so only append to them.
	orders   []orderSlot   // in the order of sale
	changes  []orderChange // sorted by number: see order_feed.go
	payments container.List[paymentSlot]
	effects  container.List[effectSlot]

	holdCount            uint32 // unsold holds
	unknownScans         int    // scans of tickets that the event does not have
	dueEffectCount       int    // effects that are ready to run
	dueEmailCount        int    // how many of those are emails
	emailedWaitlistCount int    // entries of the waitlist that have an email address
	lostEmailCount       int    // pending emails to entrants without seats

	// The rest is changed in place. A StateView may read only waitlist, of which it has a copy.
	waitlist          []waitlistSlot // in the order in which the entries get offers
	waitlistByMailbox map[holdfast.Trait]waitlistSlot
	seasonScans       []seasonScans // a StateView has a frozen copy
	scanByID          container.Index[scanSlot]
	purchasesByTrait  traitIndex
	networks          networkCounts
	external          externalIndex
	expected          expectedIndex
	problems          openProblems
	emailed           map[holdfast.EmailHash]bool // the addresses in Notices.Emailed
}

// queueDerived is what follows from a queue and from the records of its visitors.
type queueDerived struct {
	commitment     draw.Hash                             // hash of the secret; published first, so that the secret cannot be swapped
	seed           draw.Hash                             // random seed of the queue's order; zero before the draw
	entryCount     uint32                                // number of queue entries issued so far
	entriesByState [holdfast.QueueEntryStateCount]uint32 // counts only entries that have a buyer record
	idleSessions   uint32                                // number of sessions without a hold
	deferredSize   uint32                                // weights.Deferred()
	crowded        string                                // see holdfast.QueueSummary.Crowded

	// The visitors of each network who no longer wait for a turn, and those of them who have a session without a hold. A
	// StateView must not use these.
	servedByNetwork, browsingByNetwork map[holdfast.Trait]uint32
}

// ballotDerived is what follows from a ballot and its place.
type ballotDerived struct {
	host                 holdfast.EventID       // the event that stores it
	sectionByName        map[string]uint16      // positions in ballot.sections; a StateView must not use it
	waitingOutsideCrowds int                    // see countWaiting
	won                  map[crowdOnDate]uint32 // tickets of the first allocation; a StateView must not use it
}

// entriesDerived finds and counts the entries of a ballot. A StateView has none of it.
type entriesDerived struct {
	byBuyer, byID container.Index[ballotEntrySlot]
	byMailbox     container.Index[ballotEntrySlot] // without the entries whose mailbox is not known, or is erased
	byNetwork     map[holdfast.Trait]uint32        // how many entries each has; only while the ballot is open
	byCode        map[holdfast.AccessCode]uint32   // how many entries have each code; only while the ballot is open
}

// rebuildScope says how much rebuildDerived rebuilds.
type rebuildScope uint8

const (
	everything rebuildScope = iota
	// afterRenumbering is enough after events have left memory. It keeps what is large and names no slot of
	// the shard's tables, such as the index of a ballot's million entries, because the shard stands still meanwhile.
	afterRenumbering
)

// rebuildDerived discards the derived state, and computes it from the stored state, whose references must be valid. It
// changes nothing that is stored, and writes to no map or slice that it has not made: Check runs it on a draft.
func (m *Machine) rebuildDerived(scope rebuildScope) {
	s := &m.state
	m.clearDerived()
	if scope == everything {
		m.datesByShow = s.datesByShow()
	}
	s.accessCodes.Rebuild(m.hashSeed)
	m.addDerived(0, &recordSlots{})
	if scope == afterRenumbering {
		return
	}
	for e := range s.eachEvent {
		e.changes = s.sortedChanges(e)
		e.indexEmailed()
		e.indexExternal()
		if e.renewal != nil {
			e.renewal.rebuild()
		}
		if e.queue != nil {
			e.queue.listedJoins.Rebuild()
			e.queue.networks.rebuild()
		}
		for _, b := range e.ballots {
			b.rebuild(e.id)
		}
	}
}

// clearDerived makes the indexes and timers of the shard empty, with room for its records.
func (m *Machine) clearDerived() {
	s := &m.state
	m.machineDerived = machineDerived{datesByShow: m.datesByShow}
	s.recordsDerived = recordsDerived{}
	m.eventByID = make(map[holdfast.EventID]eventIndex, len(s.events))
	m.buyerByID = container.NewIndex[buyerSlot](s.buyers.Len(), nil)
	m.sessionTimers = container.NewWheel[buyerSlot](s.clock)
	m.holdByID = container.NewIndex[holdSlot](s.holds.Len(), nil)
	m.holdTimers = container.NewWheel[holdSlot](s.clock)
	m.orderByProviderPaymentID = container.NewIndex[orderSlot](s.orders.Len(), nil)
	m.orderByCode = container.NewIndex[orderSlot](s.orders.Len(), nil)
	m.waitlistByOffer = map[holdfast.HoldID]waitlistSlot{}
	m.basketByHold = map[holdfast.HoldID]basketSlot{}
	m.pendingChanges = map[holdfast.HoldID]pendingSlot{}
	m.paymentByAttempt = container.NewIndex[paymentSlot](s.payments.Len(), nil)
	m.effectByID = container.NewIndex[effectSlot](s.effects.Len(), nil)
	m.delayedEffects = container.NewWheel[effectSlot](s.clock)
	m.orderByTransfer = container.NewIndex[orderSlot](s.transfers.Len(), nil)
	m.resales = map[resaleSeat]orderSlot{}
	for slot, t := range s.tickets.All() {
		if t.LastScan != 0 {
			s.tickets.Edit(slot).LastScan = 0
		}
	}
}

// addDerived adds the events from an index on, and their records, to the derived state. It visits no order of the others.
// arrival.planIndexes must have the same steps.
func (m *Machine) addDerived(firstEvent int, added *recordSlots) {
	var events []*event
	for i, e := range m.state.events[firstEvent:] {
		if e != nil {
			m.rebuildEvent(e, eventIndex(firstEvent+i))
			m.eventByID[e.id] = e.index
			m.orderSweepRunning = m.orderSweepRunning || e.orderSweeps.running()
			m.hasUnfinishedImports = m.hasUnfinishedImports || e.hasUnfinishedImport()
			events = append(events, e)
		}
	}
	m.linkEvents(events)
	m.rebuildBuyers(added.buyers)
	m.rebuildWaitlists(added.waitlist)
	m.sortWaitlists(events)
	m.rebuildHolds(added.holds)
	m.rebuildBaskets(added.baskets)
	m.rebuildOrders(added.orders)
	m.rebuildPurchases(added.purchases)
	m.rebuildPayments(added.payments)
	m.rebuildPromos(added.promos)
	m.rebuildOutbox(added.effects)
	m.rebuildPersons(added.persons)
	m.linkPersons(added.orders)
	for _, e := range events {
		for slot := range e.scans.All() {
			m.rebuildScan(e, slot)
		}
	}
	m.listBallots()
	m.listRenewals()
	m.updateNextScheduled()
}

// rebuildEvent leaves the lists and counters of an event and its queue empty, for the later steps to fill.
func (m *Machine) rebuildEvent(e *event, index eventIndex) {
	s := &m.state
	e.eventDerived = eventDerived{index: index, changes: e.changes, emailed: e.emailed, external: e.external}
	e.phaseIndex = e.spec.PhaseAt(s.wallMs)
	e.setRules()
	e.indexExpected()
	if soldAs := e.spec.AllocationsAt(s.wallMs); slices.Equal(soldAs, e.units.SoldAs()) {
		e.units.Recompute()
	} else {
		e.units.SetSpec(e.spec, soldAs)
	}
	if e.queue != nil {
		e.queue.rebuild(e.id)
	}
}

// linkEvents links new events to the other dates of their shows, and seasons to their games.
func (m *Machine) linkEvents(events []*event) {
	for e := range m.state.eachEvent {
		m.linkDates(e)
	}
	for _, e := range events {
		if e.season != nil {
			m.linkGames(e)
		}
	}
}

func (q *queueRecord) rebuild(event holdfast.EventID) {
	q.queueDerived = queueDerived{commitment: draw.Commitment(event, q.secret)}
	if n := uint32(q.batches.Len()); n > 0 {
		last := q.batches.At(n - 1)
		q.entryCount = uint32(last.Base) + last.Count
	}
	q.setWeights(q.weights)
	if q.drawn {
		q.seed = draw.Seed(q.secret, q.batchChain, q.drawSize, q.beaconRound())
	}
}

func (m *Machine) rebuildBuyers(added container.NewSlots[buyerSlot]) {
	s := &m.state
	for slot, b := range container.Among(&s.buyers, added) {
		m.buyerByID.Add(m.hashBuyer(b.Event, b.ID), slot)
		m.coolDownsEndAt = max(m.coolDownsEndAt, b.CoolDownUntil)
		state, isQueued := b.queueState()
		if !isQueued {
			continue
		}
		e := s.events[b.Event]
		e.queue.countEntry(b, +1)
		if state == holdfast.QueueEntryAdmitted && b.NewestHold == 0 && !b.isAway() {
			m.startIdleTimer(e, slot)
		}
		if b.hasKeptTurn() {
			m.sessionTimers.Add(slot, b.sessionDeadline())
		}
	}
}

func (m *Machine) rebuildWaitlists(added container.NewSlots[waitlistSlot]) {
	for slot, r := range container.Among(&m.state.waitlist, added) {
		e := m.state.events[r.Event]
		e.waitlist = append(e.waitlist, slot)
		m.indexWaitlistEntry(r, slot)
	}
}

func (m *Machine) sortWaitlists(events []*event) {
	for _, e := range events {
		slices.SortFunc(e.waitlist, m.compareWaitlist)
	}
}

func (m *Machine) rebuildHolds(added container.NewSlots[holdSlot]) {
	s := &m.state
	for slot, h := range container.Among(&s.holds, added) {
		if h.ID.IsReservation() {
			continue
		}
		m.holdByID.Add(container.HashID(m.hashSeed, h.ID), slot)
		if h.State == holdfast.HoldSold {
			m.orderCounts.increment(h.Buyer)
		} else {
			s.events[h.Event].holdCount++
		}
		s.events[h.Event].countHold(h, +1)
		if h.Deadline != 0 {
			m.holdTimers.Add(slot, h.Deadline)
		}
		if usesCode := s.accessCodes.UsedBy(h.ID) != 0; usesCode != h.UsesCode {
			s.holds.Edit(slot).UsesCode = usesCode
		}
	}
}

func (m *Machine) rebuildBaskets(added container.NewSlots[basketSlot]) {
	for slot, r := range container.Among(&m.state.baskets, added) {
		m.basketByHold[r.Hold] = slot
	}
}

func (m *Machine) rebuildOrders(added container.NewSlots[orderSlot]) {
	s := &m.state
	for slot, o := range container.Among(&s.orders, added) {
		e := s.eventOf(o)
		e.orders = append(e.orders, slot)
		s.putOrderInto(&e.problems, slot)
		m.indexOrderCode(slot)
		if o.hasPaymentRef() {
			m.orderByProviderPaymentID.Add(container.Hash(m.hashSeed, o.ref()), slot)
		}
		if o.Details != 0 {
			m.indexTransfers(slot, o)
			m.indexResales(slot, o)
		}
	}
}

func (m *Machine) rebuildPurchases(added container.NewSlots[purchaseSlot]) {
	s := &m.state
	for slot, p := range container.Among(&s.purchases, added) {
		index := s.traitIndexOf(p)
		index.add(slot, &p.Traits)
		for card := range s.cards.Backward(p.OtherCards) {
			index.link(holdfast.Group{Kind: holdfast.Card, Trait: *card}, slot)
		}
		if p.Pending != 0 {
			hold := s.holds.At(s.pending.At(p.Pending).Hold)
			m.pendingChanges[hold.ID] = p.Pending
		}
	}
}

func (m *Machine) rebuildPayments(added container.NewSlots[paymentSlot]) {
	s := &m.state
	for slot, p := range container.Among(&s.payments, added) {
		m.indexPayment(slot)
		s.events[p.Event].problems.disputes.put(slot, p.hasUndecidedDispute())
	}
}

func (m *Machine) rebuildPromos(added container.NewSlots[promoSlot]) {
	for slot, p := range container.Among(&m.state.promos, added) {
		m.promoByCode.Add(m.hashPromo(p.Event, p.Code), slot)
	}
}

func (m *Machine) rebuildOutbox(added container.NewSlots[effectSlot]) {
	s := &m.state
	for slot, x := range container.Among(&s.effects, added) {
		m.effectByID.Add(m.hashEffect(x.ID), slot)
		m.indexEmail(slot)
		s.effectLists.Add(&s.events[x.Event].effects, slot)
		m.scheduleEffect(slot)
	}
}

func (m *Machine) rebuildPersons(added container.NewSlots[personSlot]) {
	s := &m.state
	for slot, p := range container.Among(&s.persons, added) {
		m.personByHold.Add(container.HashID(m.hashSeed, p.Hold), slot)
		m.indexOfferedTo(slot)
	}
}

// linkPersons needs the index of personal data.
func (m *Machine) linkPersons(added container.NewSlots[orderSlot]) {
	s := &m.state
	for slot, o := range container.Among(&s.orders, added) {
		if person := m.findPerson(s.holds.At(o.Hold).ID); person != o.Person {
			s.orders.Edit(slot).Person = person
		}
		if o.Details == 0 {
			continue
		}
		for at := s.orderDetails.At(o.Details).NewestTransfer; at != 0; at = s.transfers.At(at).Older {
			x := s.transfers.Edit(at)
			x.Person = m.findPerson(x.ID.Hold())
		}
	}
}

// rebuildScan needs the index of order codes, and the event's earlier scans.
func (m *Machine) rebuildScan(e *event, slot scanSlot) {
	var g guest
	if x := e.scans.At(slot); x.Known {
		g = m.findGuest(e, x.Ticket)
	}
	m.linkScan(e, slot, &g)
}

func (b *ballot) rebuild(host holdfast.EventID) {
	b.ballotDerived = ballotDerived{host: host, sectionByName: map[string]uint16{}}
	for number, name := range b.sections {
		b.sectionByName[name] = uint16(number)
	}
	for i, seatingPlan := range b.seatingPlans {
		seatingPlan.prepareSeatingPlan(b.sealedDates[i], b)
	}
	t := &b.entries
	t.entriesDerived = entriesDerived{}
	for slot, entry := range t.All() {
		t.index(slot)
		b.countWaiting(slot, +1)
		if b.state == holdfast.BallotOpen {
			t.countCode(t.wish(slot).code, +1)
			countIn(&t.byNetwork, entry.Traits[holdfast.Network], +1)
		}
	}
	for i := range uint32(b.awards.Len()) {
		b.countAward(b.awards.At(i))
	}
}
