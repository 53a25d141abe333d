package refmodel

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has what corrections and erasures of personal data do to seats, money and entry: they change the codes of
// tickets, end payment links, and free a person from their limits. The model keeps no personal data.

func (m *model) correctPerson(e *modelEvent, c *command.CorrectPerson) holdfast.Outcome {
	if m.findOrder(e, c.Order) == nil {
		return holdfast.OrderUnknown
	}
	if c.Email {
		m.emailOrder(e, &command.EmailOrder{Header: c.Header, Order: c.Order, EmailHash: c.EmailHash})
	}
	return holdfast.OK
}

func (m *model) erasePerson(e *modelEvent, c *command.ErasePerson) holdfast.Outcome {
	e.paymentLink(c.Hold).forgetBuyer()
	if h := m.findOrder(e, c.Hold.Order()); h != nil {
		m.eraseBuyer(h)
		m.cancelLink(h.order.pending)
	}
	for _, p := range filter(e.payments, func(p *modelPayment) bool { return p.hold == c.Hold }) {
		p.traits = holdfast.Traits{}
	}
	if h := m.holds[c.Hold]; h != nil && h.event == e && h.change == nil {
		m.cancelLink(h)
	}
	e.eraseFriendsHash(c.Hold)
	return holdfast.OK
}

// eraseBuyer erases all that the purchase of an order knows of its buyer.
func (m *model) eraseBuyer(named *modelHold) {
	purchase := named.order
	if purchase.traits != (holdfast.Traits{}) {
		m.eraseDecisions(named.event, purchase.payers()...)
	}
	purchase.traits = holdfast.Traits{}
	purchase.otherCards = nil
	purchase.mail = holdfast.EmailHash{}
	holds := slices.Clone(purchase.orders)
	if purchase.pending != nil {
		holds = append(holds, purchase.pending)
	}
	for _, h := range holds {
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
