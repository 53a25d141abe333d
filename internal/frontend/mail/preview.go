package mail

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend/locale"
	"github.com/holdfast-db/holdfast/internal/frontend/ordersummary"
)

// Preview returns the mail that an order's buyer would get for a reason, without their name and their tickets' codes.
// link stands in for the order's link.
func Preview(order ordersummary.Summary, reason holdfast.NotificationReason, link string,
	l *locale.Locale) (Message, error) {
	message, _, err := parseTemplates()[l].compose(&messageData{Summary: order, link: link}, reason, "")
	return message, err
}
