package fsm

import (
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/orderindex"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file brings a large show back into the shard's tables. One log entry reserves slots for its records. A Job copies
// them there and indexes them, while they are hidden and the show counts as offloaded. A second entry shows them all at once.
// A snapshot has only the reservation, so a restored replica starts the job again.

// A slotReservation keeps event indexes and slots for one offloaded show, whose whole export is in the state.
type slotReservation struct {
	show       holdfast.EventID // ColdShow.Event; 0: there is no reservation
	firstEvent eventIndex
	clock      holdfast.Clock // to which the export's times are converted
}

func (r *slotReservation) fields(c *wire.Codec) {
	wire.Uint(c, 1, &r.show)
	wire.Uint(c, 2, &r.firstEvent)
	wire.Uint(c, 3, &r.clock)
}

func (s *state) validateReserved() error {
	r := s.reserved
	isValid := !slices.ContainsFunc(s.numberedTables(), func(t container.Slots) bool { return t.Reserved() > 0 })
	if r.show != 0 {
		show := s.coldShows.of(r.show)
		end := int(r.firstEvent)
		if show != nil {
			end += show.Dates
		}
		isValid = show != nil && show.hasExport && end <= len(s.events) &&
			!slices.ContainsFunc(s.events[r.firstEvent:end], func(e *event) bool { return e != nil })
	}
	if !isValid {
		return errors.New("slots are reserved, but not for an offloaded show")
	}
	return nil
}

// Arriving returns the show whose reload only waits for its last command, or 0. A new leader sends that command.
func (m *Machine) Arriving() holdfast.EventID { return m.state.reserved.show }

// reserveSlots begins the arrival of a show. It does nothing if the last command of the reload is to copy the show by itself.
func (m *Machine) reserveSlots(show *ColdShow) holdfast.Outcome {
	s := &m.state
	if s.reserved.show != 0 || s.clusterVersion < 2 {
		return holdfast.OK
	}
	opened := m.openAhead(show)
	from, err := opened.open()
	if err != nil {
		m.opened = nil
		return holdfast.EventConflict
	}
	if from.state.isSmall(s.limits) || !m.canArriveInSteps(from) || len(s.events)+show.Dates > eventIndexes {
		return holdfast.OK
	}

	m.finishRetiring()
	s.reserved = slotReservation{show: show.Event, firstEvent: eventIndex(len(s.events)), clock: s.clock}
	s.vacant = slices.Clip(s.vacant)
	for range show.Dates {
		s.vacant = append(s.vacant, eventIndex(len(s.events)))
		s.events = append(s.events, nil)
	}
	needed := from.state.numberedTables()
	for i, table := range s.numberedTables() {
		table.Reserve(needed[i].Len())
	}
	m.startArrival()
	return holdfast.OK
}

// canArriveInSteps reports whether an export needs no conversion, and has nothing that time or the outbox would change.
func (m *Machine) canArriveInSteps(from *Machine) bool {
	s := &from.state
	hasGaps := func(t container.Slots) bool { return t.Len() != int(t.Last()) }
	return !s.countsEveryOrder() && !m.hasDueSchedule(from) && from.unsoldHoldCount() == 0 && s.effects.Len() == 0 &&
		from.holdTimers.Len() == 0 && from.sessionTimers.Len() == 0 && !slices.ContainsFunc(s.numberedTables(), hasGaps)
}

func (m *Machine) hasDueSchedule(from *Machine) bool {
	return from.state.wallMs > m.state.wallMs || from.nextScheduledMs != 0 && from.nextScheduledMs <= m.state.wallMs
}

// An arrival fills a reservation.
type arrival struct {
	*Machine
	slotReservation
	open  func() (*Machine, error)
	codes func() []orderindex.Code

	// The first step of the job sets these.
	from      *Machine
	dates     []*event
	copier    eventCopy
	hidden    hiddenDerived
	isShowing bool
	// mayShareIDs is set once the shard has had a hold or a payment of the export.
	mayShareIDs bool
}

// hiddenDerived has the arriving show's part of those fields of machineDerived that guardIndexes does not cover.
type hiddenDerived struct {
	waitlistByOffer map[holdfast.HoldID]waitlistSlot
	resales         map[resaleSeat]orderSlot
	coolDownsEndAt  holdfast.Clock
}

// startArrival starts the job for the state's reservation.
func (m *Machine) startArrival() {
	r := m.state.reserved
	a := &arrival{Machine: m, slotReservation: r, open: m.openAhead(m.state.coldShows.of(r.show)).open}
	m.opened = nil // the job changes its events
	a.codes = sync.OnceValue(func() []orderindex.Code {
		from, err := a.open()
		invariant.Require(err == nil, "an export cannot be opened again: %v", err)
		return from.state.codesOf(from.state.events)
	})
	j := &Job{show: r.show, prepare: func() { a.codes() }}
	j.addOnce(func() { a.plan(j) })
	m.arriving = a
	m.startJob(j)
}

// plan adds the other steps of the job.
func (a *arrival) plan(j *Job) {
	a.from, _ = a.open()
	s := &a.state
	from := &a.from.state
	needed := from.numberedTables()
	for i, table := range s.numberedTables() {
		invariant.Require(table.Reserved() == needed[i].Len(), "the reserved slots do not match the export")
	}
	a.dates = from.events
	a.hidden = hiddenDerived{waitlistByOffer: map[holdfast.HoldID]waitlistSlot{}, resales: map[resaleSeat]orderSlot{}}
	a.copier = eventCopy{from: from, to: s, clock: a.clock, events: map[eventIndex]eventIndex{}}
	for i := range eventIndex(len(a.dates)) {
		a.copier.events[i] = a.firstEvent + i
	}
	a.copier.effects = make(container.NewSlots[effectSlot], from.effects.Last()+1)
	a.copier.purchases = make(container.NewSlots[purchaseSlot], from.purchases.Last()+1)

	a.watchIDs()
	j.addEach(from.holds.Len(), func(i int) {
		a.mayShareIDs = a.mayShareIDs || a.findHold(from.holds.At(holdSlot(i+1)).ID) != 0
	})
	j.addEach(from.payments.Len(), func(i int) {
		a.mayShareIDs = a.mayShareIDs || a.findPaymentByRef(from.payments.At(paymentSlot(i+1)).ref()) != 0
	})
	a.planCopies(j)
	a.planLinks(j)
	a.planIndexes(j)
}

// watchIDs notices the holds and payments that the shard gets during the arrival, and that the export has too.
func (a *arrival) watchIDs() {
	if a.from == nil {
		return
	}
	a.holdByID.OnAdd = func(slot holdSlot) {
		a.mayShareIDs = a.mayShareIDs || !a.isShowing && a.from.findHold(a.state.holds.At(slot).ID) != 0
	}
	a.paymentByProviderPaymentID.OnAdd = func(slot paymentSlot) {
		a.mayShareIDs = a.mayShareIDs || !a.isShowing && a.from.findPaymentByRef(a.state.payments.At(slot).ref()) != 0
	}
}

func (a *arrival) planCopies(j *Job) {
	c := &a.copier
	to := c.to
	from := c.from
	addCopy(j, &to.chunks, &from.chunks, &c.chunks, func(x *chunkRecord) { x.Next = c.chunks.Of(x.Next) })
	addCopy(j, &to.holds, &from.holds, &c.holds, func(h *holdRecord) { h.Event += a.firstEvent })
	addCopy(j, &to.orders, &from.orders, &c.orders, func(*orderRecord) {})
	addCopy(j, &to.buyers, &from.buyers, &c.buyers, func(b *buyerRecord) { b.Event += a.firstEvent })
	addCopy(j, &to.waitlist, &from.waitlist, &c.waitlist, func(w *waitlistEntry) {
		w.Buyer = c.buyers.Of(w.Buyer)
		w.Event += a.firstEvent
	})
	addCopy(j, &to.payments, &from.payments, &c.payments, func(p *paymentRecord) { p.Event += a.firstEvent })
	addCopy(j, &to.promos, &from.promos, &c.promos, func(p *promoRecord) { p.Event += a.firstEvent })
	addCopy(j, &to.persons, &from.persons, &c.persons, c.linkPerson)
}

// addCopy adds the steps that copy a table of the export to the reserved slots, and says in slots which those are.
func addCopy[S container.Slot, T any](j *Job, to, from *container.Slab[S, T], slots *container.NewSlots[S], change func(*T)) {
	j.addOnce(func() { *slots = container.ReservedSlots(to) })
	j.addEach(from.Len(), func(i int) {
		old := S(i + 1)
		change(container.PutReserved(to, slots.Of(old), from.At(old)))
	})
}

// addParts adds a step that calls run with a part of the slots at a time, while the show's records are visible.
func addParts[S container.Slot](j *Job, a *arrival, slots *container.NewSlots[S], run func(container.NewSlots[S])) {
	j.add(func() int { return len(*slots) }, func(from, to int) { a.showing(func() { run((*slots)[from:to]) }) })
}

func (a *arrival) planLinks(j *Job) {
	c := &a.copier
	addParts(j, a, &c.holds, c.linkHolds)
	addParts(j, a, &c.orders, c.linkOrders)
	addParts(j, a, &c.orders, c.copyPurchases)
	addParts(j, a, &c.buyers, c.linkBuyers)
	addParts(j, a, &c.payments, c.linkPayments)
}

// planIndexes does in steps what addDerived does.
func (a *arrival) planIndexes(j *Job) {
	c := &a.copier
	for i, e := range a.dates {
		j.addOnce(func() { e.units.RenumberOwners(c.holds) })
		j.addOnce(func() { a.rebuildEvent(e, a.firstEvent+eventIndex(i)) })
	}
	j.addOnce(func() { a.showing(func() { a.linkEvents(a.dates) }) })
	addParts(j, a, &c.buyers, a.rebuildBuyers)
	addParts(j, a, &c.waitlist, a.rebuildWaitlists)
	j.addOnce(func() { a.showing(func() { a.sortWaitlists(a.dates) }) })
	addParts(j, a, &c.holds, a.rebuildHolds)
	addParts(j, a, &c.orders, a.rebuildOrders)
	addParts(j, a, &c.purchases, a.rebuildPurchases)
	addParts(j, a, &c.payments, a.rebuildPayments)
	addParts(j, a, &c.promos, a.rebuildPromos)
	addParts(j, a, &c.persons, a.rebuildPersons)
	addParts(j, a, &c.orders, a.linkPersons)
	for _, e := range a.dates {
		j.add(e.scans.Len, func(from, to int) {
			a.showing(func() {
				for i := from; i < to; i++ {
					a.rebuildScan(e, scanSlot(i+1))
				}
			})
		})
	}
}

// showing calls run while the machine shows the arriving events and their records.
func (a *arrival) showing(run func()) {
	a.setShowing(true)
	run()
	a.setShowing(false)
}

func (a *arrival) setShowing(isShowing bool) {
	s := &a.state
	a.isShowing = isShowing
	for _, table := range s.numberedTables() {
		table.ShowReserved(isShowing)
	}
	a.showEvents(isShowing)
	swap(&s.accessCodes, &a.from.state.accessCodes) // they are copied at the end
	swap(&a.waitlistByOffer, &a.hidden.waitlistByOffer)
	swap(&a.resales, &a.hidden.resales)
	swap(&a.coolDownsEndAt, &a.hidden.coolDownsEndAt)
}

func swap[T any](a, b *T) { *a, *b = *b, *a }

func (a *arrival) showEvents(isShowing bool) {
	for i, e := range a.dates {
		index := a.firstEvent + eventIndex(i)
		if isShowing {
			a.state.events[index] = e
			a.eventByID[e.id] = index
		} else {
			a.state.events[index] = nil
			delete(a.eventByID, e.id)
		}
	}
}

// finishArrival returns the reserved show to memory. If that cannot be done any more, it returns false, and has
// cancelled the reservation.
func (m *Machine) finishArrival(show *ColdShow) bool {
	s := &m.state
	a := m.arriving
	m.finishJobsOf(show.Event)
	from := a.from
	if m.hasDueSchedule(from) || a.mayShareIDs && m.sharesIDs(from) || !s.accessCodes.CanAddAll(&from.state.accessCodes) {
		m.dropEvents()
		return false
	}

	m.leaveCold(show, from)
	for _, table := range s.numberedTables() {
		table.Occupy()
	}
	a.showEvents(true)
	s.vacant = slices.DeleteFunc(slices.Clone(s.vacant), s.hasEvent)
	s.reserved = slotReservation{}
	m.arriving = nil
	maps.Copy(m.waitlistByOffer, a.hidden.waitlistByOffer)
	maps.Copy(m.resales, a.hidden.resales)
	m.coolDownsEndAt = max(m.coolDownsEndAt, a.hidden.coolDownsEndAt)

	a.copier.copyEventParts(a.dates)
	s.requestOutcomes.CopyEvents(&from.state.requestOutcomes, setOf(idsOf(a.dates)), from.state.clock, s.clock)
	m.indexAccessCodes(&from.state)
	for _, e := range a.dates {
		if from.state.restoreEpoch != s.restoreEpoch {
			m.setPoolAside(e)
		}
	}
	m.listBallots()
	m.listRenewals()
	m.updateNextScheduled()
	m.announceArrival(a.dates)

	s.orderIndex.BeginCodeChange(&orderindex.CodeChange{Events: idsOf(a.dates), Codes: a.codes})
	j := &Job{show: show.Event, prepare: func() {}}
	j.addCodeChange(&s.orderIndex, a.codes)
	m.startJob(j)
	return true
}
