package refmodel

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file sends one email for each action and person: see docs/developers/notifications.md.

// beginAction marks the start of a command, or of what a sweep does to one purchase.
func (m *model) beginAction() { m.emailsOfAction = nil }

// friend returns the address of the friend who gets an email about an order; zero for the buyer.
func (x *modelEffect) friend() holdfast.EmailHash {
	if t := first(x.order.order.transfers, func(t *holdfast.Transfer) bool { return t.ID == x.transfer }); t != nil {
		return t.EmailHash
	}
	return holdfast.EmailHash{}
}

// goesToSamePerson reports whether both effects are emails to one person about one purchase.
func goesToSamePerson(a, b *modelEffect) bool {
	for _, x := range []*modelEffect{a, b} {
		if !x.emailsBuyer() && x.transfer.IsZero() {
			return false
		}
	}
	return a.order.order.modelPurchase == b.order.order.modelPurchase && a.friend() == b.friend()
}

func (x *modelEffect) topic() holdfast.EmailTopic {
	return holdfast.EmailTopic{Reason: x.reason, Order: x.order.id.Order(), Tickets: x.tickets, AmountMinor: x.amount,
		Refund: x.refund}
}

var minorTopics = []holdfast.NotificationReason{holdfast.NotificationRefunded, holdfast.NotificationRefundFailed,
	holdfast.NotificationRefundRetried, holdfast.NotificationTransferCancelled}

// email tells the buyer of an order, or the friend that the message names.
func (m *model) email(h *modelHold, message modelEffect) {
	message.kind = holdfast.EffectReceipt
	message.order = h
	earlier := first(m.emailsOfAction, func(x *modelEffect) bool { return goesToSamePerson(x, &message) })
	switch {
	case earlier == nil:
		m.emailsOfAction = append(m.emailsOfAction, m.addEffect(h.event, message))
	case message.reason == holdfast.NotificationPaymentLinkCancelled:
		earlier.also = append(earlier.also, message.topic())
	case earlier.reason == holdfast.NotificationPaymentLinkCancelled,
		slices.Contains(minorTopics, earlier.reason) && !slices.Contains(minorTopics, message.reason):
		message.also = slices.Insert(earlier.also, 0, earlier.topic())
		dropEffect(earlier)
		m.emailEnded(earlier)
		m.emailsOfAction = append(without(m.emailsOfAction, earlier), m.addEffect(h.event, message))
	default:
		earlier.also = append(earlier.also, message.topic())
	}
}

// emailBuyer does nothing if h is nil, or has no address.
func (m *model) emailBuyer(h *modelHold, message modelEffect) {
	if h != nil && h.hasAddress() {
		m.email(h, message)
	}
}

func (m *model) emailRefunds(refunds []*modelRefund) {
	for _, r := range refunds {
		m.emailBuyer(r.order, r.message(holdfast.NotificationRefunded))
	}
}

func (r *modelRefund) message(reason holdfast.NotificationReason) modelEffect {
	return modelEffect{reason: reason, amount: r.AmountMinor, tickets: r.Tickets, refund: r.Number}
}

// oldestFirst sorts orders of one show.
func oldestFirst(orders []*modelHold) []*modelHold {
	return slices.SortedFunc(slices.Values(orders), func(a, b *modelHold) int { return a.order.numberInShow - b.order.numberInShow })
}
