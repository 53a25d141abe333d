package checkouthttp

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file has the fields of the checkout in which a buyer types an amount.

func priceField(seat holdfast.SeatIndex) string { return fmt.Sprint("price-", uint32(seat)) }

// addPriceFields gives a field to each seat of the page whose price the buyer chooses.
func addPriceFields(p *server.PageRequest, v *page.CheckoutView, h holdfast.Hold) {
	spec := &p.View.Event.Spec
	for _, t := range h.Tickets {
		at := slices.IndexFunc(v.Hold.Seats, func(s page.Seat) bool { return s.Index == t.Seat })
		if at < 0 || int(t.Tier) >= len(spec.Tiers) || !spec.RangeOf(t.Tier, t.Type).IsSet() {
			continue
		}
		r := spec.RangeOf(t.Tier, t.Type)
		v.Hold.Seats[at].OwnPrice = &page.PriceField{Field: priceField(t.Seat),
			Value: p.Locale.Amount(present.Money(p, t.Amounts.PriceMinor)), Min: present.Money(p, r.MinMinor),
			Max: present.Money(p, r.MaxMinor), HasSurcharge: spec.FullPrice(t.Tier, r.MaxMinor) != r.MaxMinor}
		v.HasAmountFields = true
	}
}

// typedPrice returns the price that the form has for a ticket, unless the ticket has that already.
func typedPrice(p *server.PageRequest, t holdfast.Ticket) (holdfast.ChosenPrice, error) {
	if !p.PostForm.Has(priceField(t.Seat)) {
		return holdfast.ChosenPrice{}, nil
	}
	minor, ok := locale.ParseAmount(p.PostFormValue(priceField(t.Seat)), p.View.Event.Spec.Currency)
	switch {
	case !ok:
		return holdfast.ChosenPrice{}, &holdfast.Refusal{Outcome: holdfast.PriceOutOfRange}
	case minor == t.Amounts.PriceMinor:
		return holdfast.ChosenPrice{}, nil
	}
	return holdfast.ChoosePrice(&minor), nil
}
