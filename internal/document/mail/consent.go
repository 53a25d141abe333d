package mail

import (
	"context"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/store/customer"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file follows up on the box for marketing that a buyer has ticked, with the email that brings their tickets.

// optInView asks the reader to confirm a consent.
type optInView struct {
	Text string
	Link brand.Link
}

// adoptTimeout is how long an email waits for the record of its reader.
const adoptTimeout = 2 * time.Second

// followUpConsent records the consent of a buyer who was signed in. For any other, and if that fails, it returns the request to
// confirm. It returns nil if there is nothing to ask.
func (r *Receipts) followUpConsent(ctx context.Context, reason holdfast.NotificationReason, data *messageData, to person.Person,
	l *locale.Locale) *optInView {
	isSale := reason == holdfast.NotificationPaid || reason == holdfast.NotificationInvoiced
	if !isSale || r.cfg.SubscribePath == nil {
		return nil
	}
	in, ok := customer.OptInOf(data.Spec, &data.Order, to)
	if !ok || in.Order != data.ID { // only the first order of a purchase has a checkout with the box
		return nil
	}
	if to.Consent.Basis != person.Unconfirmed {
		ctx, cancel := context.WithTimeout(ctx, adoptTimeout)
		defer cancel()
		err := r.cfg.Customers.Adopt(ctx, data.Spec, &data.Order, to)
		if err == nil {
			return nil
		}
		r.cfg.Logger.Warn("a consent to marketing could not be recorded; the buyer is asked to confirm it", "order", data.ID.String(), "error", err)
	}
	path := r.cfg.SubscribePath(holdfast.EventRef{ID: data.Event.ID, Name: data.EventName}, data.ID)
	return &optInView{
		Text: l.Text("This box was ticked with your order: “{wording}”. It counts only if you confirm it.", "wording", in.Wording),
		Link: brand.Link{Text: l.Text("Confirm my subscription"), URL: r.cfg.PublicURL + path},
	}
}
