package refmodel

import (
	"bytes"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the rules for personal data: see docs/operating/personal-data.md.

func (m *model) putPerson(e *modelEvent, c *command.PutPerson) holdfast.Outcome {
	_, outcome := m.findHold(e, c.Hold)
	if outcome == holdfast.OK {
		e.persons[c.Hold] = c.Ciphertext
	}
	return outcome
}

func (m *model) correctPerson(e *modelEvent, c *command.CorrectPerson) holdfast.Outcome {
	if m.findOrder(e, c.Order) == nil {
		return holdfast.OrderUnknown
	}
	e.persons[c.Order.Hold()] = c.Ciphertext
	m.callWebhook(m.findOrder(e, c.Order), modelEffect{reason: holdfast.NotificationDetailsChanged})
	for _, h := range m.findOrder(e, c.Order).linked() {
		if at := slices.IndexFunc(c.Linked, func(p command.LinkedPerson) bool { return p.Order == h.id.Order() }); at >= 0 {
			h.event.persons[h.id] = c.Linked[at].Ciphertext
			m.callWebhook(h, modelEffect{reason: holdfast.NotificationDetailsChanged})
		}
	}
	if c.Email {
		m.emailOrder(e, &command.EmailOrder{Header: c.Header, Order: c.Order, EmailHash: c.EmailHash})
	}
	return holdfast.OK
}

func (m *model) erasePerson(e *modelEvent, c *command.ErasePerson) holdfast.Outcome {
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
		m.eraseTraits(e, &x.traits)
		b.withdraw(x)
	}
	if h := m.findOrder(e, c.Hold.Order()); h != nil {
		for _, payer := range h.order.payers() {
			m.eraseTraits(e, &payer)
		}
		h.order.traits = holdfast.Traits{}
		h.order.otherCards = nil
	}
	for _, p := range filter(e.payments, func(p *modelPayment) bool { return p.hold == c.Hold }) {
		p.traits = holdfast.Traits{}
	}
	if h := m.findOrder(e, c.Hold.Order()); h != nil && (h.hasAddress() || e.persons[c.Hold] != nil) {
		m.callWebhook(h, modelEffect{reason: holdfast.NotificationErased})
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
		h.offeredTo = holdfast.Trait{}
	}
	delete(e.persons, c.Hold)
	e.eraseEmailHash(c.Hold)
	return holdfast.OK
}

// eraseEmailHash erases the hash of the address of an order's buyer, or of a transfer's friend.
func (e *modelEvent) eraseEmailHash(id holdfast.HoldID) {
	for _, h := range e.orders {
		if x := first(h.order.transfers, func(x *holdfast.Transfer) bool { return x.ID.Hold() == id }); x != nil {
			x.EmailHash = holdfast.EmailHash{}
		}
		if h.id != id {
			continue
		}
		h.order.setAddress(holdfast.EmailHash{})
		for _, p := range filter(e.payments, func(p *modelPayment) bool { return p.hold == id }) {
			p.mail = holdfast.EmailHash{}
		}
	}
}

// person returns the personal data of a hold, an order, or an entry of a waitlist or a ballot, or nil.
func (m *model) person(id holdfast.HoldID) []byte {
	if _, x := m.findEntry(id); x != nil {
		return x.person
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
	tells := func(x *modelEffect) bool { return x.reason == holdfast.NotificationPaymentReturned && x.offer == id }
	if m.holds[id] == nil && !slices.ContainsFunc(e.payments, needsIt) && !slices.ContainsFunc(e.effects, tells) {
		delete(e.persons, id)
	}
}
