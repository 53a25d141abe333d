package fsm

import (
	"maps"
	"slices"
	"unsafe"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/accesscode"
	"github.com/holdfast-db/holdfast/fsm/internal/orderindex"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file takes a finished show out of the shard's tables, and leaves the other shows where they are. event_arrival.go has
// the way back.
//
//  1. OffloadEvent removes the events. For the replicated state, the slots of their records are retired from then on.
//  2. A first Job retires them in the tables. Until it is done, lookups and sweeps pass over records that have no event, and
//     whatever cannot do that calls finishRetiring.
//  3. A second Job deletes what no snapshot shows: index cells, the parts of orders, and the records' bytes.
//  4. FinishOffload frees the retired slots, except those of orders.

// leavesInPlace reports whether the next show departs, or else dropEvents copies the others, which closes all gaps.
func (s *state) leavesInPlace() bool {
	hasManyGaps := len(s.vacant) >= vacantEventsMax || container.SlotsOf(&s.orders).Retired() >= retiredOrdersMax
	return s.clusterVersion >= 2 && !s.isSmall(s.limits) && !hasManyGaps
}

// exportBytesBound returns more than the size of a finished show's export, without looking at its records. An encoded
// record is less than twice as large as in memory, and usually less than half.
func (s *state) exportBytesBound(dates []*event) (bytes int) {
	const dateBytes, unitBytes, itemBytes = 1 << 20, 256, 128
	for _, table := range s.showTables() {
		bytes += 2 * table.Bytes()
	}
	bytes += itemBytes * s.requestOutcomes.Len()
	for _, e := range dates {
		bytes += dateBytes + unitBytes*e.units.Len() + 2*int(unsafe.Sizeof(scanRecord{}))*e.scans.Len()
		bytes += 2 * itemBytes * s.accessCodes.Len(e.index)
		if e.queue != nil {
			bytes += itemBytes * int(e.queue.entryCount)
		}
		for _, b := range e.ballots {
			bytes += 4*itemBytes*b.entries.Len() + 2*container.SlotsOf(&b.entries.chunks).Bytes()
		}
		for _, key := range imageKeys(e.spec) {
			bytes += len(s.images.Get(key))
		}
	}
	return bytes
}

// A departure removes one show.
type departure struct {
	*Machine
	before *state // has the show's records until the job ends
	leaves []bool // by event index

	retiring *Job
	isAtWork bool // on that job

	// The retired slots that have cells in indexes.
	holds    []holdSlot
	orders   []orderSlot
	buyers   []buyerSlot
	payments []paymentSlot
	persons  []personSlot
}

// depart takes the dates of a show out of memory. They must have no pending work: see mustStayInMemory.
func (m *Machine) depart(show *ColdShow, dates []*event, x *coldExport) {
	s := &m.state
	d := &departure{Machine: m, before: &x.draft.all, leaves: make([]bool, len(s.events))}
	for _, e := range dates {
		d.leaves[e.index] = true
	}
	s.orderIndex.BeginCodeChange(&orderindex.CodeChange{Events: idsOf(dates), Adds: true, Codes: x.codes})
	m.startJob(d.cleaningJob(show, x)) // first, because it guards the indexes
	d.retireWaitlists(dates)
	d.retireBuyers()
	d.retireReservations(dates)
	d.removeCodes(dates)
	d.removeEvents(dates)

	d.retiring = &Job{show: show.Event, prepare: func() {}}
	for _, e := range dates {
		var payments []paymentSlot
		d.retiring.addEach(len(e.orders), func(i int) { d.retireOrder(e.orders[i]) })
		d.retiring.addOnce(func() { payments = d.before.paymentLists.Slots(e.payments) })
		addSlots(d.retiring, &payments, d.retirePaymentAt)
	}
	m.departing = d
}

// continueRetiring does one step of the first job.
func (d *departure) continueRetiring() {
	d.isAtWork = true
	isDone := d.retiring.advance(d.state.limits.JobItemsMax)
	d.isAtWork = false
	if isDone {
		d.departing = nil
	}
}

// finishRetiring makes the states of all slots what a snapshot must show. It takes up to half a microsecond for each order
// of a show that has left within the last moments.
func (m *Machine) finishRetiring() {
	for m.departing != nil {
		m.departing.continueRetiring()
	}
}

// hasPerson reports whether a slot has personal data of a show in memory. The record names no event, so in case of doubt a
// log entry finishes the retiring. A read does not, and has to check the event of the hold, as it always must.
func (m *Machine) hasPerson(slot personSlot) bool {
	s := &m.state
	if d := m.departing; d != nil && m.isApplying && !d.isAtWork && s.persons.Has(slot) {
		id := s.persons.At(slot).Hold
		hold := m.findHold(id)
		isOfStayingHold := d.before.holds.Has(hold) && d.before.holds.At(hold).ID == id
		if d.before.hasPersonAt(slot, id) && !isOfStayingHold {
			m.finishRetiring()
		}
	}
	return s.persons.Has(slot)
}

// freeRetiredSlots lets sales use the slots of the shows that have left. Orders need rising slots, so only a reload uses theirs.
func (m *Machine) freeRetiredSlots() {
	m.finishRetiring()
	for _, table := range m.state.numberedTables() {
		if table != container.SlotsOf(&m.state.orders) {
			table.FreeRetired()
		}
	}
}

func idsOf(events []*event) (ids []holdfast.EventID) {
	for _, e := range events {
		ids = append(ids, e.id)
	}
	slices.Sort(ids)
	return ids
}

func (d *departure) retireOrder(slot orderSlot) {
	s := d.before
	o := s.orders.At(slot)
	d.retirePersonAt(o.Person, s.holds.At(o.Hold).ID)
	if o.Details != 0 {
		for at := s.orderDetails.At(o.Details).NewestTransfer; at != 0; at = s.transfers.At(at).Older {
			d.retirePersonAt(s.transfers.At(at).Person, s.transfers.At(at).ID.Hold())
		}
	}
	if o.Purchase != 0 && s.purchases.At(o.Purchase).First == slot {
		d.retireChunksOf(s.purchases.At(o.Purchase))
	}
	d.orders = append(d.orders, slot)
	d.holds = append(d.holds, o.Hold)
	container.Retire(&d.state.holds, o.Hold)
	container.Retire(&d.state.orders, slot)
}

func (d *departure) retireChunksOf(p *purchaseRecord) {
	d.retireChunks(p.Metadata.First)
	for note := range d.state.notes.Backward(p.Notes) {
		d.retireChunks(note.First)
	}
}

func (d *departure) retireChunks(first chunkSlot) {
	for at := first; at != 0; at = d.state.chunks.At(at).Next {
		container.Retire(&d.state.chunks, at)
	}
}

func (d *departure) retirePersonAt(slot personSlot, id holdfast.HoldID) {
	if s := &d.state; s.hasPersonAt(slot, id) {
		d.persons = append(d.persons, slot)
		d.retireChunks(s.persons.At(slot).First)
		container.Retire(&s.persons, slot)
	}
}

func (d *departure) retirePersonOf(id holdfast.HoldID) { d.retirePersonAt(d.findPerson(id), id) }

func (d *departure) retirePaymentAt(slot paymentSlot) {
	s := d.before
	p := s.payments.At(slot)
	isOfOrder := p.Order != 0 && s.holds.At(s.orders.At(p.Order).Hold).ID == p.Hold
	if !isOfOrder && !p.Unmatched {
		d.retirePersonOf(p.Hold)
	}
	d.retireChunks(p.Seats)
	d.payments = append(d.payments, slot)
	container.Retire(&d.state.payments, slot)
}

func (d *departure) retireWaitlists(dates []*event) {
	s := &d.state
	for _, e := range dates {
		for slot, entry := range container.Each(&s.waitlist, e.waitlist) {
			if !entry.Offer.IsZero() {
				delete(d.waitlistByOffer, entry.Offer)
				d.retirePersonOf(entry.Offer)
			}
			container.Retire(&s.waitlist, slot)
		}
	}
}

// retireBuyers looks at all buyers of the shard, because an event has no list of them. That takes a few nanoseconds for each.
func (d *departure) retireBuyers() {
	s := &d.state
	d.coolDownsEndAt = 0
	for slot, b := range s.buyers.All() {
		if !d.leaves[b.Event] {
			d.coolDownsEndAt = max(d.coolDownsEndAt, b.CoolDownUntil)
			continue
		}
		if d.sessionTimers.Has(slot) {
			d.sessionTimers.Remove(slot)
		}
		if int(slot) < len(d.orderCounts) {
			d.orderCounts[slot] = 0
		}
		d.buyers = append(d.buyers, slot)
		container.Retire(&s.buyers, slot)
	}
}

// retireReservations handles the only holds of a finished show that have no order. No index has them.
func (d *departure) retireReservations(dates []*event) {
	s := &d.state
	if !slices.ContainsFunc(dates, func(e *event) bool { return e.renewal != nil }) {
		return
	}
	for slot, h := range s.holds.All() {
		if d.leaves[h.Event] {
			container.Retire(&s.holds, slot)
		}
	}
}

// removeCodes removes promotion codes and access codes.
func (d *departure) removeCodes(dates []*event) {
	s := &d.state
	for slot, p := range s.promos.All() {
		if d.leaves[p.Event] {
			d.promoByCode.Remove(d.hashPromo(p.Event, p.Code), slot)
			container.Retire(&s.promos, slot)
		}
	}
	if !s.hasAccessCodes(dates) {
		return
	}
	staying := map[eventIndex]eventIndex{}
	for e := range s.eachEvent {
		if !d.leaves[e.index] {
			staying[e.index] = e.index
		}
	}
	var codes accesscode.Table
	codes.CopyEvents(&s.accessCodes, staying)
	codes.Rebuild(d.hashSeed)
	s.accessCodes = codes
}

func (s *state) hasAccessCodes(dates []*event) bool {
	return slices.ContainsFunc(dates, func(e *event) bool { return s.accessCodes.Len(e.index) > 0 })
}

func (d *departure) removeEvents(dates []*event) {
	s := &d.state
	s.vacant = slices.Clone(s.vacant)
	for _, e := range dates {
		s.events[e.index] = nil
		s.vacant = append(s.vacant, e.index)
		delete(d.eventByID, e.id)
	}
	slices.Sort(s.vacant)
	for _, e := range dates {
		d.removeUnusedImages(e.spec)
	}
	maps.DeleteFunc(d.resales, func(seat resaleSeat, _ orderSlot) bool { return d.leaves[seat.event] })
	d.listBallots()
	d.listRenewals()
	d.updateNextScheduled()
}

func (d *departure) cleaningJob(show *ColdShow, x *coldExport) *Job {
	s := &d.state
	j := &Job{show: show.Event, prepare: func() { show.File() }}
	j.addCodeChange(&s.orderIndex, x.codes)
	addSlots(j, &d.orders, d.deleteOrder)
	addSlots(j, &d.payments, d.deletePayment)
	addSlots(j, &d.holds, func(slot holdSlot) {
		d.holdByID.Remove(container.HashID(d.hashSeed, d.before.holds.At(slot).ID), slot)
	})
	addSlots(j, &d.buyers, func(slot buyerSlot) {
		b := d.before.buyers.At(slot)
		d.buyerByID.Remove(d.hashBuyer(b.Event, b.ID), slot)
	})
	addSlots(j, &d.persons, d.unindexPerson)
	j.addOnce(x.draft.pin.Release)
	for _, table := range s.showTables() {
		const slotsPerItem = 16
		j.add(func() int { return (int(table.Last()) + slotsPerItem - 1) / slotsPerItem },
			func(from, to int) { table.Scrub(uint32(from*slotsPerItem), uint32(to*slotsPerItem)) })
	}
	return j
}

func addSlots[S container.Slot](j *Job, slots *[]S, run func(S)) {
	j.add(func() int { return len(*slots) }, func(from, to int) {
		for _, slot := range (*slots)[from:to] {
			run(slot)
		}
	})
}

// addCodeChange adds the steps of the index's latest change. Changes and jobs are in the same order.
func (j *Job) addCodeChange(index *orderindex.Index, codes func() []orderindex.Code) {
	j.add(func() int { return len(codes()) }, index.ContinueCodeChange)
	j.addOnce(index.EndCodeChange)
}

// deleteOrder deletes an order's cells and parts, and those of its purchase if it is the first.
func (d *departure) deleteOrder(slot orderSlot) {
	s := &d.state
	o := d.before.orders.At(slot)
	d.orderByCode.Remove(d.hashOrderCode(o.Code), slot)
	if o.hasPaymentRef() {
		d.orderByProviderPaymentID.Remove(container.Hash(d.hashSeed, o.ref()), slot)
	}
	for at := o.Tickets; at != 0; at = d.before.tickets.At(at).Next {
		s.tickets.Remove(at)
	}
	s.deleteIssued(o.Issued)
	if o.Details != 0 {
		d.deleteDetails(slot, *d.before.orderDetails.At(o.Details))
		s.orderDetails.Remove(o.Details)
	}
	if o.Purchase == 0 {
		return
	}
	if p := d.before.purchases.At(o.Purchase); p.First == slot {
		container.DeleteChain(&s.cards, p.OtherCards)
		container.DeleteChain(&s.changes, p.Changes)
		container.DeleteChain(&s.credits, p.Credits)
		container.DeleteChain(&s.refunds, p.Refunds)
		container.DeleteChain(&s.notes, p.Notes)
		s.purchases.Remove(o.Purchase)
	}
}

func (d *departure) deleteDetails(order orderSlot, details orderDetails) {
	s := &d.state
	for at := details.NewestEntry; at != 0; at = d.before.entries.At(at).Older {
		s.deleteIssued(d.before.entries.At(at).Issued)
		s.entries.Remove(at)
	}
	for at := details.NewestTransfer; at != 0; at = d.before.transfers.At(at).Older {
		d.orderByTransfer.Remove(container.HashID(d.hashSeed, d.before.transfers.At(at).ID), order)
		s.transfers.Remove(at)
	}
	for at := details.NewestHistory; at != 0; at = d.before.history.At(at).Older {
		s.history.Remove(at)
	}
	container.DeleteChain(&s.orderPayments, details.Payments)
	container.DeleteChain(&s.voucherCharges, details.Charges)
}

func (s *state) deleteIssued(x issuedAmounts) {
	container.DeleteChain(&s.receiptLines, x.Lines)
	container.DeleteChain(&s.tenderShares, x.Shares)
}

func (d *departure) deletePayment(slot paymentSlot) {
	p := d.before.payments.At(slot)
	if !p.Unmatched {
		d.paymentByAttempt.Remove(d.hashAttempt(p.Hold, p.Attempt), slot)
	}
	if p.RefBytes > 0 {
		d.paymentByProviderPaymentID.Remove(container.Hash(d.hashSeed, p.ref()), slot)
	}
	container.DeleteChain(&d.state.refunds, p.Refunds)
}

func (d *departure) unindexPerson(slot personSlot) {
	p := d.before.persons.At(slot)
	d.personByHold.Remove(container.HashID(d.hashSeed, p.Hold), slot)
	if mailbox := p.OfferedTo[holdfast.Mailbox]; !mailbox.IsZero() {
		d.personByOfferedTo.Remove(d.hashMailbox(mailbox), slot)
	}
}
