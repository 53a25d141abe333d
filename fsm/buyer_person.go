package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file stores buyers' personal data, which frontends encrypt, and erases it. A purchase has one buyer, who is stored
// under the id of its first order. Its later orders and the holds of its changes resolve to that.

func init() {
	handle((*Machine).putPerson, nil)
	handle((*Machine).correctPerson, nil)
	handle((*Machine).withdrawConsent, nil)
	handle((*Machine).erasePerson, nil)
}

// findPerson returns the slot of the personal data stored for a hold or order, or 0 if there is none.
func (m *Machine) findPerson(hold holdfast.HoldID) personSlot {
	return m.personByHold.Find(container.HashID(m.hashSeed, hold), func(slot personSlot) bool {
		return m.state.persons.At(slot).Hold == hold
	})
}

// firstOrderFor returns the first order of the purchase that a hold changes, has changed or was meant to change. It returns 0
// for any other id, which has personal data of its own.
func (m *Machine) firstOrderFor(id holdfast.HoldID) orderSlot {
	s := &m.state
	if slot := m.findPerson(id); slot != 0 {
		return s.persons.At(slot).BuyerOf
	}
	hold := m.findHold(id)
	if hold == 0 || s.holds.At(hold).Order == 0 {
		return 0
	}
	order := s.holds.At(hold).Order
	if first := s.purchaseOf(s.orders.At(order)).First; first != order {
		return first
	}
	return 0
}

// resolvePerson is findPerson, except that it returns the purchase's buyer for a change and its order.
func (m *Machine) resolvePerson(id holdfast.HoldID) personSlot {
	if first := m.firstOrderFor(id); first != 0 {
		id = m.state.orderID(first).Hold()
	}
	return m.findPerson(id)
}

// referToBuyer makes the hold of a change resolve to the buyer of the order that it changes.
func (m *Machine) referToBuyer(hold holdfast.HoldID, order orderSlot) {
	s := &m.state
	slot := m.setPerson(hold, nil)
	s.persons.Edit(slot).BuyerOf = s.purchaseOf(s.orders.At(order)).First
}

// personForOrder returns orderRecord.Person for a hold that is being sold. It deletes what referToBuyer has stored, because an
// order finds its buyer through its purchase.
func (m *Machine) personForOrder(hold holdfast.HoldID) personSlot {
	slot := m.findPerson(hold)
	if slot != 0 && m.state.persons.At(slot).BuyerOf != 0 {
		m.deletePerson(hold)
		return 0
	}
	return slot
}

// putPerson stores or replaces the buyer's encrypted personal data for a hold or order.
func (m *Machine) putPerson(c *command.PutPerson) holdfast.Outcome {
	if _, _, o := m.findCommandHold(c.Event, c.Hold); o != holdfast.OK {
		return o
	}
	if m.firstOrderFor(c.Hold) != 0 {
		return holdfast.ChangeNotAllowed
	}
	if c.IsAddressee {
		return m.keepAddressee(c)
	}

	m.setPerson(c.Hold, c.Ciphertext)
	// For an order this is a step of the change of its address, which has its own record.
	if slot := m.findHold(c.Hold); slot != 0 && m.state.holds.At(slot).State == holdfast.HoldSold {
		m.purchaseChanged(m.state.holds.At(slot).Order)
	}
	return holdfast.OK
}

// correctPerson replaces the personal data of a purchase's buyer.
func (m *Machine) correctPerson(c *command.CorrectPerson) holdfast.Outcome {
	_, hold, outcome := m.findOrder(c.Event, c.Order)
	if outcome != holdfast.OK {
		return outcome
	}

	s := &m.state
	orders := s.ordersOfPurchase(s.orders.At(s.holds.At(hold).Order))
	m.setPerson(s.orderID(orders[0]).Hold(), c.Ciphertext)
	for _, order := range orders {
		m.record(order, changeDetails.of(noTickets, 0))
	}
	if c.Email { // an order without an address gets none
		m.emailOrder(&command.EmailOrder{Header: c.Header, Order: c.Order, EmailHash: c.EmailHash})
	}
	return holdfast.OK
}

// withdrawConsent keeps the time of the first withdrawal.
func (m *Machine) withdrawConsent(c *command.WithdrawConsent) holdfast.Outcome {
	_, hold, outcome := m.findOrder(c.Event, c.Order)
	if outcome != holdfast.OK {
		return outcome
	}
	order := m.state.holds.At(hold).Order
	if m.state.purchaseOf(m.state.orders.At(order)).ConsentWithdrawnMs == 0 {
		m.editPurchase(order).ConsentWithdrawnMs = m.state.wallMs
		m.purchaseChanged(order)
	}
	return holdfast.OK
}

// setPerson stores or replaces personal data, and returns its slot.
func (m *Machine) setPerson(hold holdfast.HoldID, blob []byte) personSlot {
	p := personRecord{Hold: hold, Bytes: uint16(len(blob))}
	if old := m.findPerson(hold); old != 0 { // another address at the checkout does not change who got the offer
		p.OfferedTo = m.state.persons.At(old).OfferedTo
	}
	m.deletePerson(hold)
	p.First = putChunks(&m.state.chunks, blob)
	slot := m.state.persons.Add(p)
	m.personByHold.Add(container.HashID(m.hashSeed, hold), slot)
	m.indexOfferedTo(slot)
	if held := m.findHold(hold); held != 0 && m.state.holds.At(held).Order != 0 {
		m.state.orders.Edit(m.state.holds.At(held).Order).Person = slot
	}
	return slot
}

// erasePerson deletes personal data. It succeeds even if there is none.
func (m *Machine) erasePerson(c *command.ErasePerson) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	if c.UnlessNeeded && m.isNeededByOtherDate(e, c.Hold) {
		return holdfast.BuyerStillNeeded
	}
	m.releaseOfferTo(e, c.Hold)
	slot, _ := m.findEventHold(e, c.Hold)
	// If the erased data is the email address of a waitlist entry, remove that entry too. Otherwise seats would be
	// reserved for a buyer who can no longer be notified.
	if entry := m.waitlistByOffer[c.Hold]; entry != 0 && m.state.waitlist.At(entry).Event == e.index {
		m.removeFromWaitlist(e, m.state.waitlist.At(entry).Buyer)
	}
	if b, entry := m.findBallotEntry(c.Hold); b != nil && c.Hold.Event() == e.id {
		m.eraseDecisionsOn(e, b.entries.At(entry).Traits.all(), nil)
		m.withdrawEntry(b, entry)
	}
	m.eraseTraitsOfAttempts(e, c.Hold)
	if x := e.findExpected(c.Hold); x != nil && !x.isLink() {
		m.state.updateExpected(e, c.Hold, (*expectedPayment).forgetBuyer)
	}
	switch {
	case slot != 0 && m.state.holds.At(slot).State == holdfast.HoldSold:
		m.eraseBuyer(m.state.holds.At(slot).Order)
	case c.Hold.IsTransfer() && c.Hold.Event() == e.id:
		m.deletePerson(c.Hold)
		m.eraseFriendsHash(holdfast.TransferID(c.Hold))
	case m.firstOrderFor(c.Hold) != 0: // a change only refers to its buyer
	case slot != 0 && e.findExpected(c.Hold) != nil:
		m.deletePerson(c.Hold)
		m.cancelWithoutEmail(e, c.Hold)
	case slot != 0 || m.eventNeedingPerson(c.Hold) == e:
		m.deletePerson(c.Hold)
	}
	return holdfast.OK
}

// isNeededByOtherDate reports whether an id is that of an order of e whose buyer has a ticket, an outstanding refund or a
// pending change on a date that outlasts e.
func (m *Machine) isNeededByOtherDate(e *event, id holdfast.HoldID) bool {
	s := &m.state
	_, hold, outcome := m.findOrder(e.id, id.Order())
	if outcome != holdfast.OK {
		return false
	}
	o := s.orders.At(s.holds.At(hold).Order)
	purchase := s.purchaseOf(o)
	hasData := s.hasBuyer(o) || m.hasAddress(o) || purchase.Notes != 0 || purchase.Metadata.Bytes != 0
	if !hasData { // an interrupted erasure must be able to finish
		return false
	}
	if purchase.Pending != 0 {
		held := s.holds.At(s.pending.At(purchase.Pending).Hold)
		if s.outlasts(s.events[held.Event], e) {
			return true
		}
	}
	return slices.ContainsFunc(s.ordersOfPurchase(o), func(order orderSlot) bool {
		other := s.orders.At(order)
		return s.outlasts(s.eventOf(other), e) && (!s.openTickets(other).isEmpty() || s.orderView(order).Balance.OwedMinor() > 0)
	})
}

// outlasts reports whether another date starts later than e, or is still to come. One that is earlier and past may have been
// erased already, so no buyer can be left to it.
func (s *state) outlasts(date, e *event) bool {
	isPast := date.spec.IsOver(s.wallMs) || date.isCancelled()
	return date != e && (!isPast || date.spec.Details.Starts.UnixMs > e.spec.Details.Starts.UnixMs)
}

// releaseOfferTo ends the offer to a waitlist entrant or a ballot's winner whose data is being erased, unless they are
// paying. They could no longer buy its seats, which would stay held for hours or days.
func (m *Machine) releaseOfferTo(e *event, person holdfast.HoldID) {
	offer := holdSlot(0)
	if person.IsEmailedOffer() {
		offer, _ = m.findEventHold(e, person)
	} else if b, entry := m.findBallotEntry(person); b != nil && !b.ended && person.Event() == e.id {
		offer = m.unpaidOfferOf(b.entries.At(entry))
	}
	if offer != 0 && m.state.holds.At(offer).State == holdfast.HoldHeld {
		m.endHold(offer, holdfast.HoldReleased)
	}
}

// eraseBuyer erases all personal data of an order's purchase. That includes the hash of the address, which is the same in all
// events of the organization, and so would lead to the buyer's other purchases and to their name.
func (m *Machine) eraseBuyer(order orderSlot) {
	s := &m.state
	o := *s.orders.At(order)
	purchase := s.purchaseOf(&o)
	hasAddress := m.hasAddress(&o)
	wasKnown := hasAddress || s.hasBuyer(&o) || purchase.Metadata.Bytes != 0
	for _, each := range s.ordersOfPurchase(&o) {
		m.erasePayer(s.orders.At(each).Hold)
		m.eraseImportedHolder(each, holdfast.TransferID{})
		if wasKnown {
			m.record(each, changeErased.of(noTickets, 0))
		}
	}
	if purchase.Pending != 0 {
		m.erasePayer(s.pending.At(purchase.Pending).Hold)
	}
	m.eraseTraitsOfPurchase(s.orders.At(order))
	m.eraseNetworkOfTurns(s.eventOf(&o), s.buyerIDOf(order))
	m.deletePerson(s.orderID(purchase.First).Hold())
	s.eraseNotes(order)
	s.setMetadata(order, nil) // an id in another system would lead to the buyer
	if hasAddress {
		m.setEmailHash(order, holdfast.EmailHash{})
	}
	if link, date := s.linkOfPurchase(order); link != nil { // its tickets could not reach the buyer
		m.cancelWithoutEmail(date, link.Hold)
	}
}

// erasePayer erases the network of a hold, and the traits and the hash of the address from its payments.
func (m *Machine) erasePayer(slot holdSlot) {
	m.eraseNetworkOfHold(slot)
	h := m.state.holds.At(slot)
	m.eraseTraitsOfAttempts(m.state.events[h.Event], h.ID)
	for attempt := holdfast.Attempt(1); attempt <= h.Attempt; attempt++ {
		if slot := m.findAttempt(h.ID, attempt); slot != 0 {
			m.state.payments.Edit(slot).EmailHash = holdfast.EmailHash{}
		}
	}
}

// eraseFriendsHash erases the hash of the address of a transfer. It announces that, if the friend had accepted.
func (m *Machine) eraseFriendsHash(id holdfast.TransferID) {
	s := &m.state
	transfer, order := m.findTransferByID(id)
	if transfer == 0 || s.transfers.At(transfer).EmailHash == (holdfast.EmailHash{}) {
		return
	}
	s.changeAddresses(order, func() { s.transfers.Edit(transfer).EmailHash = holdfast.EmailHash{} })
	m.eraseImportedHolder(order, id)
	if x := s.transfers.At(transfer); x.Version != 0 {
		m.record(order, changeHolderErased.of(ticketAt(x.Index), 0))
	}
}

func (m *Machine) deletePerson(hold holdfast.HoldID) {
	slot := m.findPerson(hold)
	if slot == 0 {
		return
	}
	dropChunks(&m.state.chunks, m.state.persons.At(slot).First)
	m.personByHold.Remove(container.HashID(m.hashSeed, hold), slot)
	if mailbox := m.state.persons.At(slot).OfferedTo[holdfast.Mailbox]; !mailbox.IsZero() {
		m.personByOfferedTo.Remove(m.hashMailbox(mailbox), slot)
	}
	m.state.persons.Remove(slot)
}

// deletePersonAfter deletes the personal data that was kept only for a payment. An unmatched payment can name any id,
// also that of a waitlist entry or of another event's hold, so it deletes nothing.
func (m *Machine) deletePersonAfter(p *paymentRecord) {
	if !p.Unmatched {
		m.deleteUnneededPerson(p.Hold)
	}
}

// deleteUnneededPerson deletes the personal data of a hold that has ended without an order, unless a payment, an email
// or a waitlist entry needs it.
func (m *Machine) deleteUnneededPerson(hold holdfast.HoldID) {
	if m.personByHold.Len() > 0 && m.findPerson(hold) != 0 && m.findHold(hold) == 0 && m.waitlistByOffer[hold] == 0 &&
		m.eventNeedingPerson(hold) == nil {
		m.deletePerson(hold)
	}
}

// eventNeedingPerson returns the event that may still have to email the buyer of an ended hold about a payment, or nil.
func (m *Machine) eventNeedingPerson(hold holdfast.HoldID) *event {
	for attempt := holdfast.Attempt(1); attempt <= holdfast.AttemptsMax; attempt++ {
		if slot := m.findAttempt(hold, attempt); slot != 0 && m.state.payments.At(slot).isUndecided() {
			return m.state.events[m.state.payments.At(slot).Event]
		}
	}
	slot := m.emailsByOffer.Find(m.hashOffer(hold), func(slot effectSlot) bool {
		x := m.state.effects.At(slot)
		return x.subjectKind() == subjectUnsoldHold && x.Subject.unsoldHold() == hold
	})
	if slot == 0 {
		return nil
	}
	return m.state.events[m.state.effects.At(slot).Event]
}

// isUndecided reports whether the payment of an ended attempt may yet become an order or a refund: it charges at once and its
// cancellation is not confirmed, or captureUnmatched is at work on it.
func (p *paymentRecord) isUndecided() bool {
	if p.State == holdfast.PaymentVoidPending {
		return p.Capture == holdfast.CaptureAutomatic
	}
	return p.State == holdfast.PaymentCaptured && p.Order == 0 && p.Refunds == 0
}

// Person returns the encrypted personal data of a hold, an order or a ballot's entry. For a change and its order, that is the
// purchase's buyer.
func (m *Machine) Person(hold holdfast.HoldID) ([]byte, bool) {
	if blob := m.entrantOf(hold); len(blob) > 0 {
		return blob, true
	}
	slot := m.resolvePerson(hold)
	if slot == 0 {
		return nil, false
	}
	p := m.state.persons.At(slot)
	return readChunks(&m.state.chunks, p.First, int(p.Bytes), nil), true
}

func answerPerson(m *Machine, c *query.Call, q query.HoldRequest) (answer query.EncryptedPerson, _ error) {
	s := &m.state
	if slot := m.findHold(q.Hold); slot != 0 && s.events[s.holds.At(slot).Event].id != c.Event {
		return answer, nil
	}
	if q.Hold.IsTransfer() && q.Hold.Event() != c.Event {
		return answer, nil
	}
	answer.Ciphertext, _ = m.Person(q.Hold)
	answer.Addressee = m.event(c.Event).addresseeOf(q.Hold.Order())
	if first := m.firstOrderFor(q.Hold); first != 0 {
		answer.FirstEvent = s.eventOf(s.orders.At(first)).id
		answer.FirstOrder = s.orderID(first)
		answer.Addressee = s.eventOf(s.orders.At(first)).addresseeOf(answer.FirstOrder)
	} else if link := m.event(c.Event).findExpected(q.Hold); link != nil {
		answer.LinkRecipient = link.Recipient
	}
	return answer, nil
}

// personsOf returns whose personal data in an event has this hash of an address, and whose has no hash. An id may occur
// twice.
func (s *state) personsOf(e *event, mail holdfast.EmailHash) (matches []query.PersonMatch) {
	hashed := func(id holdfast.HoldID, hash holdfast.EmailHash, isStored bool) {
		if hash != (holdfast.EmailHash{}) && hash == mail {
			matches = append(matches, query.PersonMatch{Hold: id, Certain: true})
		} else if hash == (holdfast.EmailHash{}) && isStored {
			matches = append(matches, query.PersonMatch{Hold: id})
		}
	}
	for _, o := range s.ordersOf(e) {
		details := s.detailsOf(o)
		hashed(s.holds.At(o.Hold).ID, s.purchaseOf(o).EmailHash, s.hasBuyer(o))
		for slot := details.NewestTransfer; slot != 0; slot = s.transfers.At(slot).Older {
			x := s.transfers.At(slot)
			hashed(x.ID.Hold(), x.EmailHash, s.hasPersonAt(x.Person, x.ID.Hold()))
		}
	}
	for h := range s.unsoldHoldsOf(e) {
		matches = append(matches, query.PersonMatch{Hold: h.ID})
	}
	for _, x := range e.Expected {
		if !x.isLink() {
			hashed(x.Hold, x.Transfer.EmailHash, len(x.Recipient) > 0)
		}
	}
	for _, p := range s.paymentsOf(e) {
		if p.isUndecided() {
			matches = append(matches, query.PersonMatch{Hold: p.Hold})
		}
	}
	for _, x := range s.effectsOf(e) {
		if x.subjectKind() == subjectUnsoldHold {
			matches = append(matches, query.PersonMatch{Hold: x.Subject.unsoldHold()})
		}
	}
	for _, slot := range e.waitlist {
		if offer := s.waitlist.At(slot).Offer; offer.IsEmailedOffer() {
			matches = append(matches, query.PersonMatch{Hold: offer})
		}
	}
	return append(matches, s.entrantsOf(e, mail)...)
}
