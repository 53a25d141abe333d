package checkouthttp

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file has the fields of the checkout in which a buyer types an amount.

func priceField(seat holdfast.SeatIndex) string { return fmt.Sprint("price-", uint32(seat)) }

// addPriceFields gives a field to each seat of the page whose price the buyer chooses.
func addPriceFields(p *server.PageRequest, seats []page.Seat, h holdfast.Hold) {
	spec := &p.View.Event.Spec
	for _, t := range h.Tickets {
		at := slices.IndexFunc(seats, func(s page.Seat) bool { return s.Index == t.Seat })
		if at < 0 || int(t.Tier) >= len(spec.Tiers) || !spec.RangeOf(t.Tier, t.Type).IsSet() {
			continue
		}
		r := spec.RangeOf(t.Tier, t.Type)
		fullMinor := spec.FullPrice(t.Tier, r.MaxMinor)
		noTaxOnTop := *spec
		noTaxOnTop.PaymentRules.TaxIncluded = true
		seats[at].OwnPrice = &page.PriceField{Field: priceField(t.Seat),
			Value: p.Locale.Amount(present.Money(p, t.Amounts.PriceMinor)), Min: present.Money(p, r.MinMinor),
			Max: present.Money(p, r.MaxMinor), HasSurcharge: fullMinor != r.MaxMinor,
			AddsTax: fullMinor != noTaxOnTop.FullPrice(t.Tier, r.MaxMinor)}
	}
}

// hasTypedAmount reports whether the form has a price or a donation. Call it after dropUntouched.
func hasTypedAmount(p *server.PageRequest, h holdfast.Hold) bool {
	return p.PostForm.Has("donation") || slices.ContainsFunc(h.Seats, func(seat holdfast.SeatIndex) bool { return p.PostForm.Has(priceField(seat)) })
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

// addDonationField gives the page its field for a donation, which is empty until the buyer types one.
func addDonationField(p *server.PageRequest, v *page.CheckoutView, h holdfast.Hold) {
	rules := p.View.Event.Spec.PaymentRules.Donations
	if !rules.AreTaken() && h.DonationMinor == 0 {
		return
	}
	v.Donation = &page.DonationField{Purpose: rules.Purpose}
	if h.DonationMinor > 0 {
		v.Donation.Value = p.Locale.Amount(present.Money(p, h.DonationMinor))
	}
	v.HasAmountFields = true
}

// changeDonation gives the hold the donation in the form, if that is another. An empty field means none.
func (s *Service) changeDonation(p *server.PageRequest, h holdfast.Hold) (_ holdfast.Hold, changed bool, _ error) {
	if !p.PostForm.Has("donation") {
		return h, false, nil
	}
	minor, ok := locale.ParseAmount(cmp.Or(strings.TrimSpace(p.PostFormValue("donation")), "0"), p.View.Event.Spec.Currency)
	switch {
	case !ok:
		return h, false, &holdfast.Refusal{Outcome: holdfast.DonationNotAllowed}
	case minor == h.DonationMinor:
		return h, false, nil
	}
	next, err := s.cfg.Checkout.SetDonation(p.Context(), client.HoldRef{Event: p.Event.Ref, Buyer: h.Buyer, Hold: h.ID}, minor)
	if err != nil {
		return h, false, err
	}
	return next, true, nil
}
