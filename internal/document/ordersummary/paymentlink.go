package ordersummary

import (
	"context"
	"errors"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// PaymentLink is a payment link with what it changes.
type PaymentLink struct {
	holdfast.PaymentLink
	Change *holdfast.ChangeQuote // nil for a sale, and unless the link is open
	Origin Summary               // the order that Change is about
}

// PaymentLink returns a payment link, and a summary of its event that has the held tickets while the link is open. A link
// that the event no longer keeps has only its Hold.
func (reader *OrderReader) PaymentLink(ctx context.Context, ref holdfast.EventRef, id holdfast.HoldID) (
	s Summary, link PaymentLink, err error,
) {
	// The hold is read first: if the link is open afterwards, the hold existed.
	hold, holdErr := reader.client.GetHold(ctx, ref, id)
	link.PaymentLink, err = reader.client.GetPaymentLink(ctx, ref, id)
	link.Hold = id
	switch {
	case err != nil && !errors.Is(err, holdfast.NotFound):
		return s, link, err
	case link.State != holdfast.PaymentLinkOpen:
		s, err = reader.WithoutOrder(ctx, ref)
		return s, link, err
	case holdErr != nil:
		return s, link, holdErr
	}
	if hold.Change != nil {
		purchase, err := reader.Purchase(ctx, holdfast.EventRef{ID: link.Changes.Event(), Shard: ref.Shard}, link.Changes)
		if err != nil {
			return s, link, err
		}
		link.Change = hold.Change
		link.Origin = *purchase.Summary(link.Changes)
	}
	s, err = reader.unsold(ctx, ref, id, &holdfast.Quote{Tickets: hold.Tickets, OrderFee: hold.OrderFee,
		DonationMinor: hold.DonationMinor, Total: link.Amount})
	return s, link, err
}
