package fsm

import (
	"cmp"
	"encoding/binary"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file implements the waitlist, which buyers can join only while no seats that they want are available. When seats
// become available again, they are offered to the first waiting buyer whose request they match. This happens within the same
// log entry, so nobody else can take them. An offer is a normal hold; if it expires or is released, the seats go to the
// next buyer.
//
// The waitlist is ordered by each buyer's position in the waiting room, so joining the waitlist early gives no
// advantage, and a buyer gets no offer before everyone ahead in the queue has been called. Buyers who were not in the
// waiting room go to the end, and get their offers by email.

func init() {
	handle((*Machine).joinWaitlist, (*Machine).fillJoinWaitlistResult)
	handle((*Machine).leaveWaitlist, nil)
	handle((*Machine).claimOffer, nil)
}

// joinWaitlist adds a buyer to the waitlist, or changes which seats they are waiting for.
func (m *Machine) joinWaitlist(c *command.JoinWaitlist) holdfast.Outcome {
	if !c.Offer.IsZero() && m.isIDInUse(c.Offer) {
		return holdfast.CommandReused
	}
	e := m.event(c.Event)
	if o := m.waitlistRefusal(e, c); o != holdfast.OK {
		return o
	}
	slot := m.findBuyer(e, c.Key.Buyer())
	if state, hasEntry := m.queueStateOf(slot); hasEntry && isFinal(state) {
		return holdfast.QueueEntryUsed
	}
	// There is no waitlist during a restricted presale. Otherwise buyers could get seats from the waitlist without an
	// access code.
	if m.askAhead(e, pathWaitlistOffer, rulePublicSale, gateRequest{}) != holdfast.OK {
		return holdfast.CodeRequired
	}
	entry := waitlistEntry{Event: e.index, waitlistWish: waitlistWishOf(c), Offer: c.Offer, Traits: entryTraitsOf(&c.Traits)}
	if !entry.isPossible(e) {
		return holdfast.SelectionInvalid
	}
	ofTurn := m.networkOfTurn(e, c.Key.Buyer())
	if !c.WithoutQueueEntry {
		ofTurn = c.Network
	}
	entry.Traits[holdfast.Network] = cmp.Or(ofTurn, entry.Traits[holdfast.Network])
	offer := entry.request(c.Key.Buyer())
	if outcome := m.askAhead(e, pathWaitlistOffer, ruleOneHold|countRules, offer); outcome != holdfast.OK {
		return outcome
	}
	if entry.exceedsTierLimits(e) {
		return holdfast.TierLimit
	}
	var b buyerRecord
	if slot != 0 {
		b = *m.state.buyers.At(slot)
	}
	offer.rules &= planRules
	m.beginPlan(e, offer, 0, entry.allocation(e))
	picked := m.planInShare(e, entry.selections())
	switch {
	case picked == holdfast.OK:
		return holdfast.WaitlistNotNeeded
	case picked == holdfast.SearchDeferred:
		return picked
	case b.WaitlistSlot == 0 && len(e.waitlist) >= m.state.limits.WaitlistMax:
		return holdfast.WaitlistFull
	case picked == holdfast.SearchTooLong: // the entry would end every pass through the waitlist
		return picked
	}
	if outcome := m.askAhead(e, pathWaitlistOffer, ruleBan, offer); outcome != holdfast.OK {
		return outcome
	}
	mailbox := entry.Traits[holdfast.Mailbox]
	if other := e.waitlistByMailbox[mailbox]; other != 0 && other != b.WaitlistSlot || m.hasOpenOffer(e, mailbox) {
		return holdfast.MailboxHasEntry
	}
	switch {
	case !c.WithoutQueueEntry:
		slot = m.ensureQueueEntry(e, &c.Proof)
	case slot == 0:
		slot = m.addBuyer(e, c.Key.Buyer())
	}
	entry.Buyer = slot
	m.putWaitlistEntry(e, entry)
	e.AtLimit.PassedOver = e.AtLimit.PassedOver || picked == holdfast.NetworkAtLimit
	if !c.Offer.IsZero() {
		m.setPerson(c.Offer, c.Person)
	}
	return holdfast.OK
}

// request returns what the offer to an entry asks of the gate.
func (r *waitlistEntry) request(buyer holdfast.BuyerID) gateRequest {
	return gateRequest{rules: rulesOfPath[pathWaitlistOffer], buyer: buyer, traits: *r.Traits.all(), tickets: uint32(r.Count),
		countsFor: r.Traits[holdfast.Network], isOfEntry: true}
}

// isIDInUse reports whether a hold, a payment or personal data has the id that is meant for an offer.
func (m *Machine) isIDInUse(id holdfast.HoldID) bool {
	return m.findPerson(id) != 0 || m.waitlistByOffer[id] != 0 || m.findHold(id) != 0 || m.findAttempt(id, 1) != 0
}

// waitlistRefusal returns OK if the state of the sale and of the queue allows joining the waitlist, or else the reason
// for refusing. e may be nil. While visitors are queueing for unsold seats, only visitors with a queue entry may join.
// Otherwise the waitlist would be a way around the waiting room's bot check. A date that uses another's queue takes no
// proof, but knows the visitors who have had their turn there.
func (m *Machine) waitlistRefusal(e *event, c *command.JoinWaitlist) holdfast.Outcome {
	if e == nil {
		return holdfast.EventUnknown
	}
	switch sale := m.askAhead(e, pathWaitlistOffer, ruleSaleOpen|ruleNoBallot, gateRequest{}); {
	case sale != holdfast.OK:
		return sale
	case c.WithoutQueueEntry && !e.needsSession:
		return holdfast.OK
	}
	room := m.state.roomOf(e)
	if o := m.queueRefusal(room); o != holdfast.OK {
		return o
	}
	state, hasEntry := m.queueStateOf(m.findBuyer(room, c.Key.Buyer()))
	hasTurnInRoom := room != e && hasEntry && state == holdfast.QueueEntryAdmitted
	othersWait := room.queue.state != holdfast.QueueOver && room.queue.calledUpTo < room.queue.tail
	units := e.units.Sellable(e.spec.EndedTiers(m.state.wallMs))
	unsold := units[holdfast.Available] + units[holdfast.Held] + units[holdfast.Paying]
	switch {
	case !c.WithoutQueueEntry && !e.validProof(&c.Proof):
		return holdfast.QueueProofInvalid
	case c.WithoutQueueEntry && unsold > 0 && othersWait && !hasTurnInRoom:
		return holdfast.SessionRequired
	}
	return holdfast.OK
}

// putWaitlistEntry adds an entry, or updates the buyer's existing entry without changing its rank.
func (m *Machine) putWaitlistEntry(e *event, entry waitlistEntry) {
	b := m.state.buyers.At(entry.Buyer)
	if b.WaitlistSlot != 0 {
		existing := m.state.waitlist.Edit(b.WaitlistSlot)
		m.unindexWaitlistEntry(existing)
		existing.waitlistWish = entry.waitlistWish
		if !entry.Offer.IsZero() {
			m.deletePerson(existing.Offer)
			existing.Offer = entry.Offer
			existing.Traits = entry.Traits
		}
		m.indexWaitlistEntry(existing, b.WaitlistSlot)
		return
	}
	entry.waitlistKey = m.nextWaitlistKey(e, b.ID)
	slot := m.state.waitlist.Add(entry)
	m.state.buyers.Edit(entry.Buyer).WaitlistSlot = slot
	e.insertWaitlistEntry(m, slot)
	m.markQueueChanged(e)
}

func (m *Machine) fillJoinWaitlistResult(c *command.JoinWaitlist, o holdfast.Outcome) {
	switch o {
	case holdfast.EventUnknown, holdfast.QueueNotOpen, holdfast.QueueProofInvalid:
		return
	}
	if e := m.event(c.Event); e != nil && e.validProof(&c.Proof) {
		m.addBuyerToResult(e, c.Key.Buyer(), o)
		m.addQueueEntryToResult(e, &c.Proof)
	}
}

// leaveWaitlist removes a buyer from the waitlist.
func (m *Machine) leaveWaitlist(c *command.LeaveWaitlist) holdfast.Outcome {
	e := m.event(c.Event)
	switch {
	case e == nil:
		return holdfast.EventUnknown
	case e.queue == nil && len(e.waitlist) == 0:
		return holdfast.QueueNotOpen
	}

	if slot := m.findBuyer(e, c.Buyer); slot != 0 {
		m.removeFromWaitlist(e, slot)
	}
	return holdfast.OK
}

// makeWaitlistOffers offers available units to the ballots and the waitlist of each event that markOffersDue has flagged.
func (m *Machine) makeWaitlistOffers() {
	m.settleSeasons() // they decide which seats are available
	for _, e := range m.eventsWithOffersDue {
		m.reserveLooseSeats(e)
	}
	for i := 0; i < len(m.eventsWithOffersDue); i++ { // a ballot that ends its pass adds its other dates
		e := m.eventsWithOffersDue[i]
		ballotGoesFirst := e.hasBallotPhase && !m.state.pausedAfterRestore && m.offerToBallots(e)
		e.offersDue = false
		if !ballotGoesFirst {
			m.offerUnits(e)
		}
	}
	m.eventsWithOffersDue = m.eventsWithOffersDue[:0]
}

// These bound the work of one pass through the waitlist. When it stops, the remaining buyers wait until more seats become
// available.
const (
	// unmetWishesMax is how many wishes that could not be met a pass remembers, so that it need not search for them again.
	unmetWishesMax = 64
	// waitlistEntrySteps is the cost of looking at an entry. Those of a full waitlist take half of a pass's steps.
	waitlistEntrySteps = 4
	// The pass stops after seating.StepsMax, but each offer that it makes allows offerSteps more. So a pass costs a
	// constant and a share for each hold, and thousands of released seats still go to the waitlist first.
	offerSteps = seating.StepsMax / holdfast.UnitsPerHoldMax
)

// offerUnits goes through the waitlist once. For each entry, it looks for matching available units and offers them to the
// buyer as a hold. It does nothing unless the sale is open to everyone.
func (m *Machine) offerUnits(e *event) {
	if !m.state.isOpenTo(e, pathWaitlistOffer) {
		return
	}
	clear(m.unmetWishes)
	var passedOver map[holdfast.Trait]bool // networks that are at their limit
	available := e.units.OnSale()[holdfast.Available]
	if e.spec.Accessible.Allocation != holdfast.Public { // wheelchair spaces are not on general sale
		available = e.units.Total()[holdfast.Available]
	}
	room := m.state.roomOf(e)
	withheld := m.searches.withheld(e)
	steps := withheld
	for i := 0; i < len(e.waitlist) && available > 0; {
		summary := &m.waitlistSummaries[e.waitlist[i]]
		if steps > seating.StepsMax || room.othersWaitBefore(summary) {
			break
		}
		steps += waitlistEntrySteps
		network := summary.network
		if uint32(summary.count) > available || passedOver[network] || m.unmetWishes[summary.wish] {
			i++
			continue
		}
		entry := m.state.waitlist.At(e.waitlist[i])
		if !entry.isPossible(e) {
			i++
			continue
		}
		p := m.beginPlan(e, entry.request(m.state.buyers.At(entry.Buyer).ID), 0, entry.allocation(e))
		steps += e.checkSteps(0)
		if m.gate(e, p, buyerRules) != holdfast.OK {
			i++
			continue
		}
		p.steps = steps
		outcome := m.planSelections(e, entry.selections())
		steps = p.steps
		switch {
		case outcome == holdfast.NetworkAtLimit && passedOver == nil:
			passedOver = map[holdfast.Trait]bool{network: true}
		case outcome == holdfast.NetworkAtLimit:
			passedOver[network] = true
		case outcome != holdfast.OK && len(m.unmetWishes) < unmetWishesMax:
			m.unmetWishes[summary.wish] = true
		}
		if outcome != holdfast.OK || m.exceedsTierLimitOfMailbox(e, entry) {
			i++
			continue
		}
		offered := *entry // the entry ends
		m.makeOffer(e, offered.Buyer, offered.Offer)
		m.setOfferedTo(&offered)
		m.removeFromWaitlist(e, offered.Buyer)
		available -= uint32(offered.Count)
		steps = max(steps-offerSteps, withheld)
	}
	e.AtLimit.PassedOver = passedOver != nil
	m.searches.add(e, steps-withheld)
}

// exceedsTierLimitOfMailbox reports whether the checkout would refuse an entry the tickets of m.plan for its earlier orders.
func (m *Machine) exceedsTierLimitOfMailbox(e *event, entry *waitlistEntry) bool {
	r := entry.request(m.state.buyers.At(entry.Buyer).ID)
	r.chosen = m.plan.units
	return e.limitsTiers && m.askAhead(e, pathWaitlistOffer, ruleMailboxLimit, r) != holdfast.OK
}

// othersWaitBefore reports whether an entry's position is from the event's queue, and one before it is still to be
// called.
func (e *event) othersWaitBefore(entry *waitlistSummary) bool {
	return e.isCalling() && entry.queue == e.queueID() && e.queue.calledUpTo < entry.position
}

// makeOffer holds the seats of m.plan for a buyer on the waitlist. If id is not zero, it becomes the hold's ID and the
// buyer is told by email. Otherwise makeOffer generates an ID.
func (m *Machine) makeOffer(e *event, buyer buyerSlot, id holdfast.HoldID) {
	durationMs := e.queueRules().OfferMs
	if id.IsZero() {
		id = m.nextOfferID(e)
	} else {
		durationMs = e.offerMsAt(m.state.wallMs, cmp.Or(e.spec.WaitlistOfferMs, eventspec.WaitlistOfferMsDefault))
		m.addEffect(
			effectRecord{Kind: holdfast.EffectReceipt, Reason: holdfast.NotificationOffered, Subject: aboutOffer(id),
				Event: e.index, BlocksSeats: true, State: holdfast.EffectPending},
		)
	}
	m.addOfferedHold(e, id, buyer, m.state.clock+clockFromMs(durationMs))
}

// addOfferedHold is addPlannedHold for a buyer who has not asked for the seats just now, and may be in the queue.
func (m *Machine) addOfferedHold(e *event, id holdfast.HoldID, buyer buyerSlot, deadline holdfast.Clock) holdSlot {
	slot := m.addPlannedHold(e, id, buyer, deadline)
	if state, queued := m.queueStateOf(buyer); queued && state != holdfast.QueueEntryAdmitted {
		m.setQueueState(e, buyer, holdfast.QueueEntryOffered)
	}
	m.markQueueChanged(e)
	return slot
}

// offerMsAt returns how long a buyer has to accept an offer that is emailed at wallMs. Shortly before the event starts, the
// buyer gets not the usual time but half of that until the start, so that the next buyer also gets a chance.
func (e *event) offerMsAt(wallMs int64, usualMs uint32) uint32 {
	ms := int64(usualMs)
	if starts := e.spec.Details.Starts; starts.IsSet() {
		ms = min(ms, max((starts.UnixMs-wallMs)/2, eventspec.OfferMsDefault))
	}
	return uint32(ms)
}

// offerDeadline returns when an offer ends whose email leaves at a time.
func (m *Machine) offerDeadline(e *event, emailAt holdfast.Clock, usualMs uint32) holdfast.Clock {
	emailAtMs := m.state.wallMs + m.state.clock.Until(emailAt).Milliseconds()
	return emailAt + clockFromMs(e.offerMsAt(emailAtMs, usualMs))
}

// claimOffer gives an emailed waitlist offer to the buyer who opened its link, if that buyer's ticket limits allow
// it. The offer of a ballot needs its entrant. After the first payment attempt the owner can no longer change, so that the link cannot be used to take seats
// that someone else has paid for.
func (m *Machine) claimOffer(c *command.ClaimOffer) holdfast.Outcome {
	e, slot, o := m.findCommandHold(c.Event, c.Hold)
	if o != holdfast.OK {
		return o
	}
	h := *m.state.holds.At(slot)
	buyer := m.findBuyer(e, c.Buyer)
	switch {
	case !h.ID.IsEmailedOffer(), m.isOfferToAnotherEntrant(e, h.ID, c.Entrant):
		return holdfast.HoldNotYours
	case h.State == holdfast.HoldSold:
		return holdfast.HoldAlreadySold
	case h.Buyer == buyer:
		return holdfast.OK
	case h.Attempt != 0:
		return holdfast.HoldInPayment
	}
	count := e.ticketCount(&h)
	request := gateRequest{rules: rulesOfPath[pathClaimedOffer], buyer: c.Buyer, tickets: count, wereSetAside: true}
	if o := m.askGate(e, request); o != holdfast.OK {
		return o
	}

	if buyer == 0 {
		buyer = m.addBuyer(e, c.Buyer)
	}
	m.unlinkHold(slot)
	m.state.buyers.Edit(h.Buyer).Tickets -= count
	m.updateEntriesAfterHold(&h, holdfast.HoldReleased)
	m.state.holds.Edit(slot).Buyer = buyer
	m.state.buyers.Edit(buyer).Tickets += count
	m.linkHold(slot)
	return holdfast.OK
}

// nextOfferID generates the hold ID for a waitlist offer that is not emailed. A restore from a backup can set the serial
// back, so the ID includes the restore epoch: otherwise the link and the tickets of a lost order would be those of
// another buyer.
func (m *Machine) nextOfferID(e *event) holdfast.HoldID {
	for {
		e.Serials.Offer++
		// An order that recoverSale has made can have the next number already.
		id := offerID(e.id, e.Serials.Offer)
		id[6] = byte(m.state.restoreEpoch)
		if m.findHold(id) == 0 {
			return id
		}
	}
}

// offerID returns the hold ID of a waitlist offer. Ordinary hold IDs are command IDs, which begin with an expiry time.
// An offer's ID begins with an impossible expiry time, so the two kinds never collide.
func offerID(event holdfast.EventID, number uint64) (id holdfast.HoldID) {
	copy(id[:6], offerPrefix[:])
	binary.BigEndian.PutUint64(id[8:], number)
	return holdfast.HoldID(holdfast.CommandID(id).ForEvent(event))
}

// markOffersDue notes that units of the event may have become available and should be offered to its ballots and its waitlist.
func (m *Machine) markOffersDue(e *event) {
	if e.hasBallotPhase {
		m.restartBallotOffers(e, NoSeat)
	}
	m.queueOffers(e)
}

// queueOffers lists the event for makeWaitlistOffers, if anyone may be waiting.
func (m *Machine) queueOffers(e *event) {
	if len(e.waitlist) > 0 || e.hasBallotPhase || e.renewal != nil {
		m.listForOffers(e)
	}
}

func (m *Machine) listForOffers(e *event) {
	if !e.offersDue {
		e.offersDue = true
		m.eventsWithOffersDue = append(m.eventsWithOffersDue, e)
	}
}
