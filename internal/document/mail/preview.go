package mail

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
)

// Preview returns the email that an order's buyer would get for a reason, without their name and their tickets' codes.
// link stands in for the order's link.
func Preview(order ordersummary.Summary, reason holdfast.NotificationReason, words Words, link string,
	b *brand.Brand, l *locale.Locale) (Message, error) {
	data := &messageData{Summary: order.WithTexts(b.Spec(l, order.Spec)), brand: b, link: link, words: words}
	message, _, err := compose(data, reason, "", l)
	return message, err
}
