package refmodel

import (
	"bytes"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the rules for personal data: see docs/operating/personal-data.md.

func (m *model) putPerson(e *modelEvent, c *command.PutPerson) holdfast.Outcome {
	_, outcome := m.findHold(e, c.Hold)
	if outcome == holdfast.OK && m.firstOrderFor(c.Hold) != nil {
		return holdfast.ChangeNotAllowed
	}
	if outcome == holdfast.OK {
		e.persons[c.Hold] = c.Ciphertext
	}
	return outcome
}

func (m *model) correctPerson(e *modelEvent, c *command.CorrectPerson) holdfast.Outcome {
	if m.findOrder(e, c.Order) == nil {
		return holdfast.OrderUnknown
	}
	orders := m.findOrder(e, c.Order).order.orders
	orders[0].event.persons[orders[0].id] = c.Ciphertext
	for _, h := range orders {
		m.callWebhook(h, modelEffect{reason: holdfast.NotificationDetailsChanged})
	}
	if c.Email {
		m.emailOrder(e, &command.EmailOrder{Header: c.Header, Order: c.Order, EmailHash: c.EmailHash})
	}
	return holdfast.OK
}

func (m *model) erasePerson(e *modelEvent, c *command.ErasePerson) holdfast.Outcome {
	if h := m.findOrder(e, c.Hold.Order()); c.UnlessNeeded && h != nil && m.isNeededElsewhere(h) {
		return holdfast.BuyerStillNeeded
	}
	var offer *modelHold
	if h := m.holds[c.Hold]; h != nil && h.event == e && c.Hold.IsEmailedOffer() {
		offer = h
	}
	if b, x := m.findEntry(c.Hold); x != nil && !b.ended && c.Hold.Event() == e.id {
		offer = m.unpaidOffer(x)
	}
	if offer != nil && offer.state == holdfast.HoldHeld {
		m.endHold(offer, holdfast.HoldReleased)
	}
	if w := first(e.waitlist, func(w *modelWaiter) bool { return w.byEmail() && w.offer == c.Hold }); w != nil {
		m.removeFromWaitlist(e, w.buyer)
	}
	if b, x := m.findEntry(c.Hold); x != nil && c.Hold.Event() == e.id {
		m.eraseDecisions(e, x.traits)
		x.traits = holdfast.Traits{}
		b.withdraw(x)
	}
	if h := m.findOrder(e, c.Hold.Order()); h != nil {
		m.eraseBuyer(h)
		m.cancelLinkUntold(h.order.pending)
	}
	for _, p := range filter(e.payments, func(p *modelPayment) bool { return p.hold == c.Hold }) {
		p.traits = holdfast.Traits{}
	}
	byID := func(a, b *modelHold) int { return bytes.Compare(a.id[:], b.id[:]) }
	for _, h := range slices.SortedFunc(slices.Values(e.orders), byID) {
		for _, x := range h.order.transfers {
			if x.ID.Hold() == c.Hold && x.EmailHash != (holdfast.EmailHash{}) && !x.AcceptedAt.IsZero() {
				m.callWebhook(h, modelEffect{reason: holdfast.NotificationErased, tickets: []holdfast.TicketNumber{x.Ticket}})
			}
		}
	}
	if h := m.holds[c.Hold]; h != nil && h.event == e {
		h.offeredTo = holdfast.Traits{}
		if h.change == nil {
			m.cancelLinkUntold(h)
		}
	}
	delete(e.persons, c.Hold)
	e.eraseFriendsHash(c.Hold)
	return holdfast.OK
}

// isNeededElsewhere reports whether the erasure of everyone of an order's date leaves its buyer to another date.
func (m *model) isNeededElsewhere(named *modelHold) bool {
	isOutstanding := func(r *modelRefund) bool {
		return !slices.Contains([]holdfast.RefundState{holdfast.RefundIsPaid, holdfast.RefundIsOffset, holdfast.RefundIsVoid},
			r.view().State)
	}
	open := filter(named.order.orders, func(h *modelHold) bool {
		return len(h.order.openTickets()) > 0 || slices.ContainsFunc(h.order.refunds, isOutstanding)
	})
	if named.order.pending != nil {
		open = append(open, named.order.pending)
	}
	isKnown := named.hasAddress() || named.buyersData() != nil || len(named.order.notes) > 0
	return isKnown && slices.ContainsFunc(open, func(h *modelHold) bool {
		isComing := h.event != named.event && !h.event.isCancelled() && !m.isOver(h.event)
		return isComing || h.event.spec.Details.Starts.UnixMs > named.event.spec.Details.Starts.UnixMs
	})
}

// eraseBuyer erases all that the purchase of an order knows of its buyer.
func (m *model) eraseBuyer(named *modelHold) {
	purchase := named.order
	if purchase.traits != (holdfast.Traits{}) {
		m.eraseDecisions(named.event, purchase.payers()...)
	}
	for _, date := range m.datesOf(named.event) {
		if q := date.queue; q != nil && q.visitors[named.buyer] != nil {
			q.visitors[named.buyer].network = holdfast.Trait{}
		}
	}
	purchase.traits = holdfast.Traits{}
	purchase.otherCards = nil
	purchase.notes = nil
	if named.hasAddress() || named.buyersData() != nil {
		for _, h := range purchase.orders {
			m.callWebhook(h, modelEffect{reason: holdfast.NotificationErased})
		}
	}
	purchase.setAddress(holdfast.EmailHash{})
	holds := slices.Clone(purchase.orders)
	if purchase.pending != nil {
		holds = append(holds, purchase.pending)
	}
	for _, h := range holds {
		h.offeredTo = holdfast.Traits{}
		h.network = holdfast.Trait{}
		delete(h.event.persons, h.id)
		for _, p := range filter(h.event.payments, func(p *modelPayment) bool { return p.hold == h.id }) {
			p.mail = holdfast.EmailHash{}
			p.traits = holdfast.Traits{}
		}
	}
}

// eraseFriendsHash erases the hash of the address of a transfer.
func (e *modelEvent) eraseFriendsHash(id holdfast.HoldID) {
	for _, h := range e.orders {
		if x := first(h.order.transfers, func(x *holdfast.Transfer) bool { return x.ID.Hold() == id }); x != nil {
			x.EmailHash = holdfast.EmailHash{}
		}
	}
}

func (m *model) addNote(e *modelEvent, c *command.AddNote) holdfast.Outcome {
	h := m.findOrder(e, c.Order)
	switch {
	case h == nil:
		return holdfast.OrderUnknown
	case len(h.order.notes) == holdfast.NotesPerPurchaseMax:
		return holdfast.NotesFull
	}
	h.order.notes = append(h.order.notes,
		query.EncryptedNote{At: holdfast.WallTime(m.wallMs), Author: m.author, KeySalt: c.KeySalt, Ciphertext: c.Ciphertext})
	return holdfast.OK
}

func (m *model) removeNote(e *modelEvent, c *command.RemoveNote) holdfast.Outcome {
	h := m.findOrder(e, c.Order)
	if h == nil {
		return holdfast.OrderUnknown
	}
	for i, note := range h.order.notes {
		if i+1 == int(c.Note) {
			h.order.notes[i] = query.EncryptedNote{KeySalt: note.KeySalt}
			return holdfast.OK
		}
	}
	return holdfast.NoteUnknown
}

// buyersData returns the personal data of an order's purchase, or nil.
func (h *modelHold) buyersData() []byte {
	oldest := h.order.orders[0]
	return oldest.event.persons[oldest.id]
}

// firstOrderFor returns the first order of the purchase for a later order or the hold of a change, and otherwise nil.
func (m *model) firstOrderFor(id holdfast.HoldID) *modelHold {
	if h := m.holds[id]; h != nil && h.order != nil {
		if h == h.order.orders[0] {
			return nil
		}
		return h.order.orders[0]
	}
	for _, e := range m.arrived {
		if oldest := e.changeOf[id]; oldest != nil {
			return oldest
		}
	}
	return nil
}

// person returns the personal data of a hold, an order, or an entry of a waitlist or a ballot, or nil.
func (m *model) person(id holdfast.HoldID) []byte {
	if _, x := m.findEntry(id); x != nil {
		return x.person
	}
	if oldest := m.firstOrderFor(id); oldest != nil {
		return oldest.buyersData()
	}
	for _, e := range m.arrived {
		if data := e.persons[id]; data != nil {
			return data
		}
	}
	return nil
}

// dropUnneededPerson deletes the personal data of a hold that has ended, unless one of its payments can still charge
// the buyer, or has done so and they are yet to be told what has become of it.
func (m *model) dropUnneededPerson(e *modelEvent, id holdfast.HoldID) {
	needsIt := func(p *modelPayment) bool {
		mayCharge := p.capture == holdfast.CaptureAutomatic && p.state == holdfast.PaymentVoidPending
		return p.hold == id && !p.unmatched && (mayCharge || p.hasMoney() && len(p.refunded) == 0)
	}
	tells := func(x *modelEffect) bool { return x.keepsPerson() && x.offer == id }
	waits := func(w *modelWaiter) bool { return w.byEmail() && w.offer == id }
	if m.holds[id] == nil && !slices.ContainsFunc(e.waitlist, waits) && !slices.ContainsFunc(e.payments, needsIt) && !slices.ContainsFunc(e.effects, tells) {
		delete(e.persons, id)
		delete(e.changeOf, id)
	}
}
