package webhook

import (
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/orderjson"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// payloadVersion must be increased when a payload field is removed or changes its meaning, but not when one is added.
const payloadVersion = 4

// newPayload returns the body of a webhook. buyer is zero unless the endpoint gets personal data.
func newPayload(id string, n ordersummary.Notification, s ordersummary.Summary,
	buyer person.Person) organizer.WebhookMessage {
	change := organizer.OrderChange{
		Order:   orderjson.Order(&s.Order, buyer, nil, s.Spec, s.Layout),
		Tickets: orderjson.TicketNames(s.Code, n.Tickets),
	}
	switch n.Reason {
	case holdfast.NotificationRefundGranted, holdfast.NotificationRefunded, holdfast.NotificationRefundFailed,
		holdfast.NotificationRefundRetried:
		change.RefundMinor = n.Amount.AmountMinor
	case holdfast.NotificationInvoicePaid, holdfast.NotificationInvoicePartPaid:
		change.PaidMinor = n.Amount.AmountMinor
	}
	if n.Refund != 0 {
		change.Refund = holdfast.RefundID{Order: n.Order, Number: n.Refund}.String()
	}
	return organizer.WebhookMessage{Version: payloadVersion, ID: id, Type: typeOf(n.Reason), Data: change}
}

func typeOf(topic holdfast.NotificationReason) string { return "order." + topic.String() }

// Types returns the values of organizer.WebhookMessage.Type.
func Types() (all []string) {
	for _, topic := range topics {
		all = append(all, typeOf(topic))
	}
	return all
}
