package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file keeps the rule that one action sends one email to each person of a purchase. An action is a command with the
// resales that it completes, or what an order sweep does to one purchase. The first thing that it tells a person adds an
// email to the outbox, and each further one becomes a topic of that email. See docs/internals/design.md#emails-and-order-pages.

// topicRecord is one thing that an email tells: see holdfast.EmailTopic. The main topic is in the effectRecord itself.
type topicRecord struct {
	Order       holdfast.OrderID
	Tickets     ticketSet
	AmountMinor int64
	Game        holdfast.EventID
	Refund      uint16
	Reason      holdfast.NotificationReason
}

// A recipient is one person of a purchase.
type recipient struct {
	purchase orderSlot          // its first order
	friend   holdfast.EmailHash // zero for the buyer
}

// beginAction makes the next email to each person a new one.
func (m *Machine) beginAction() {
	if len(m.emailsOfAction) > 1 { // clearing costs as much as the map has ever held
		m.emailsOfAction = nil
	}
	if len(m.emailsOfAction) > 0 {
		clear(m.emailsOfAction)
	}
}

// emailBuyer tells the buyer of an order of a change, if they have an address. order may be 0.
func (m *Machine) emailBuyer(order orderSlot, c change) {
	if order != 0 && m.hasAddress(m.state.orders.At(order)) {
		m.addEmail(holdfast.EmailHash{}, m.state.messageOf(holdfast.EffectReceipt, order, c))
	}
}

// emailRefunds tells buyers where the money of some refunds is now.
func (m *Machine) emailRefunds(refunds []refundRecord) {
	for i := range refunds {
		m.emailBuyer(refunds[i].Order, changeRefundPaid.ofRefund(&refunds[i]))
	}
}

// addEmail adds an email about an order to the outbox, or to the email that the current action has for the same person.
// friend is zero for the buyer. It returns the slot of a new effect, and otherwise 0.
func (m *Machine) addEmail(friend holdfast.EmailHash, email effectRecord) effectSlot {
	s := &m.state
	to := recipient{s.purchaseOf(s.orders.At(email.Order)).First, friend}
	if id, exists := m.emailsOfAction[to]; exists {
		slot := m.findEffect(id)
		earlier := s.effects.Edit(slot)
		if topicRank(earlier) >= topicRank(&email) {
			s.emailTopics.Append(&earlier.Also, s.topicOf(&email))
			return 0
		}
		// The main topic decides an email's priority and its event, so another one needs a new effect.
		email.Also = s.emailTopics.Add(append([]topicRecord{s.topicOf(earlier)}, s.emailTopics.Values(earlier.Also)...))
		m.dropEffect(slot)
	}
	slot := m.addEffect(email)
	if slot == 0 {
		return 0
	}
	if m.emailsOfAction == nil {
		m.emailsOfAction = map[recipient]holdfast.EffectID{}
	}
	m.emailsOfAction[to] = s.effects.At(slot).ID
	return slot
}

// topicRank decides which topic of an email is the main one: the first with the highest rank. A consequence ranks below its
// cause, as a refund does below a cancellation. An email about a game of a season ticket cannot tell of other tickets.
func topicRank(email *effectRecord) int {
	switch reason := email.Reason; {
	case reason == holdfast.NotificationPaymentLinkCancelled:
		return 0
	case reason.IsAboutRefund(), reason == holdfast.NotificationTransferCancelled:
		return 1
	case email.Game != 0:
		return 2
	}
	return 3
}

func (s *state) topicOf(email *effectRecord) topicRecord {
	return topicRecord{Order: s.orderID(email.Order), Tickets: email.Tickets, AmountMinor: email.Amount, Refund: email.Refund,
		Reason: email.Reason, Game: email.Game}
}

func (s *state) topicViews(email *effectRecord) (views []holdfast.EmailTopic) {
	for _, t := range s.emailTopics.Values(email.Also) {
		views = append(views, holdfast.EmailTopic{Reason: t.Reason, Order: t.Order, Tickets: t.Tickets.numbers(),
			AmountMinor: t.AmountMinor, Refund: t.Refund, Game: s.gameVersion(t.Game)})
	}
	return views
}

func (t *topicRecord) fields(c *wire.Codec) {
	c.Fixed(1, t.Order[:])
	t.Tickets.field(c, 2)
	wire.Int(c, 3, &t.AmountMinor)
	wire.Uint(c, 4, &t.Refund)
	wire.Uint(c, 5, &t.Reason)
	wire.Uint(c, 6, &t.Game)
}
