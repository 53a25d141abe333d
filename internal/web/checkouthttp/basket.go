package checkouthttp

import (
	"net/url"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// This file shows the dates of a basket on the checkout page of its first hold. The fields of each other date end in "@" and its name.

// removeDateAction begins the action that takes a date out of the basket. The date's name follows.
const removeDateAction = "remove:"

// forwardToCheckoutOf sends the browser to the checkout of a date's hold.
func forwardToCheckoutOf(p *server.PageRequest, date checkout.Date) error {
	p.SetCookie(shop.CookieHold, date.Hold.ID.String(), server.VisitorLife)
	return p.OnDate(date.Event).Forward("/checkout")
}

// mayAddDate reports whether the show has a date that could join the basket of a hold. A turn buys one date of its waiting room.
func mayAddDate(p *server.PageRequest, h holdfast.Hold) bool {
	isOwnChoice := !hasLink(p.Request) && !h.ID.IsEmailedOffer() && !h.HasBankTransfer && !p.Event.Spec().Vouchers.Enabled
	return isOwnChoice && !p.Event.Spec().IsSeason() && len(p.View.Event.Dates) > max(len(p.Event.RoomDates()), len(h.Basket), 1)
}

// settingsOf returns the description of a date in the page's language.
func settingsOf(p *server.PageRequest, date checkout.Date) *view.Event {
	if date.Event == p.Event {
		return p.View.Event
	}
	return p.OnDate(date.Event).View.Event
}

// choicesOf returns the seats and the add-ons of one date with their fields. p must be on that date.
func choicesOf(p *server.PageRequest, h holdfast.Hold, hasOrderFee bool) (seats []page.Seat, addOns []page.AddOn) {
	seats = slices.DeleteFunc(present.Hold(p, h).Seats, func(s page.Seat) bool { return s.AddOn })
	seats = shop.WithPriceTypeChoices(p, h, seats)
	addPriceFields(p, seats, h)
	if hasOrderFee { // the bill has a line for it
		leaveOutOrderFee(p, seats)
	}
	return seats, present.AddOns(p, h.Seats)
}

// addChoices gives the page the fields with which a buyer changes what the checkout costs.
func addChoices(p *server.PageRequest, v *page.CheckoutView, dates []checkout.Date) {
	hasOrderFee := slices.ContainsFunc(dates, func(d checkout.Date) bool { return d.Hold.OrderFee.Total() > 0 })
	v.Hold.Seats, v.AddOns = choicesOf(p, dates[0].Hold, hasOrderFee)
	v.HasAmountFields = slices.ContainsFunc(v.Hold.Seats, func(s page.Seat) bool { return s.OwnPrice != nil })
	for i := range v.OtherDates {
		shown := &v.OtherDates[i]
		shown.Seats, shown.AddOns = choicesOf(p.OnDate(dates[i+1].Event), dates[i+1].Hold, hasOrderFee)
		suffix := checkout.DateSeparator + shown.Event.Name
		for k := range shown.Seats {
			seat := &shown.Seats[k]
			seat.FieldSuffix = suffix
			if seat.OwnPrice != nil {
				seat.OwnPrice.Field += suffix
			}
			v.HasAmountFields = v.HasAmountFields || seat.OwnPrice != nil || len(seat.Choices) > 0
		}
		for k := range shown.AddOns {
			shown.AddOns[k].Field += suffix
			v.HasAmountFields = true
		}
	}
}

// addOtherDates lists the dates of a basket after its first, without fields.
func addOtherDates(p *server.PageRequest, v *page.CheckoutView, dates []checkout.Date) {
	for _, date := range dates[1:] {
		onDate := p.OnDate(date.Event)
		v.OtherDates = append(v.OtherDates,
			page.CheckoutDate{Event: present.EventHeadOfHold(onDate, date.Hold), Seats: present.Hold(onDate, date.Hold).Seats})
	}
}

// billOfDates is present.Bill for a bill whose line items may name the dates of a basket.
func billOfDates(p *server.PageRequest, bill ordersummary.Bill, dates []checkout.Date) page.Bill {
	shown := present.Bill(p, bill)
	for i, item := range bill.LineItems {
		if at := slices.IndexFunc(dates, func(d checkout.Date) bool { return d.Event.Ref.Name == item.Event }); at >= 0 {
			shown.LineItems[i].Date = present.DateName(p, dates[at].Event.Spec())
		}
	}
	return shown
}

// formOfDate returns the request as another date of the basket sees it: with only that date's fields, under their plain names.
func formOfDate(p *server.PageRequest, date checkout.Date) *server.PageRequest {
	own := url.Values{}
	for field, values := range p.PostForm {
		if plain, ok := strings.CutSuffix(field, checkout.DateSeparator+date.Event.Ref.Name); ok {
			own[plain] = values
		}
	}
	onDate := p.OnDate(date.Event)
	onDate.Request.Request = p.WithContext(p.Context())
	onDate.PostForm = own
	return onDate
}

// changeOtherDates applies the form's price types, prices and add-ons to the dates of a basket after its first.
func (s *Service) changeOtherDates(p *server.PageRequest, dates []checkout.Date) (changed bool, _ error) {
	for _, date := range dates[1:] {
		onDate := formOfDate(p, date)
		_, hasNewPrices, err := s.changePriceTypes(onDate, date.Hold)
		addOns := present.ChangedAddOns(onDate, onDate.PostForm, date.Hold.Seats)
		if err == nil && len(addOns) > 0 {
			_, err = s.cfg.Shop.SetAddOns(onDate, date.Hold, addOns)
		}
		changed = changed || hasNewPrices || len(addOns) > 0
		if err != nil {
			return changed, err
		}
	}
	return changed, nil
}

// readAgain returns a hold as it is now or, if that cannot be read, as it was.
func (s *Service) readAgain(p *server.PageRequest, h holdfast.Hold) holdfast.Hold {
	if now, err := s.cfg.Checkout.HoldOfBuyer(p.Context(), p.Event.Ref, h.Buyer, h.ID); err == nil {
		return now
	}
	return h
}

// removeDate takes the named date out of a basket, and shows the checkout of the others.
func (s *Service) removeDate(p *server.PageRequest, dates []checkout.Date, name string, hasVouchers bool) error {
	at := slices.IndexFunc(dates, func(d checkout.Date) bool { return d.Event.Ref.Name == name })
	if at < 0 || len(dates) == 1 { // an old tab
		return p.Redirect("/checkout")
	}
	if err := s.cfg.Shop.RemoveDate(p, dates[at].Hold); err != nil {
		return p.RedirectError(err, "/checkout")
	}
	text := p.Locale.Text("{date} is no longer in your order.", "date", present.DateName(p, dates[at].Event.Spec()))
	if at == 0 && hasVouchers {
		text += " " + p.Locale.Text("Please enter your gift voucher again.")
	}
	p.Frame.Notice = &page.Notice{Kind: page.NoticeInfo, Text: text}
	return forwardToCheckoutOf(p, slices.Delete(dates, at, at+1)[0])
}
