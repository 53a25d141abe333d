package frontend_test

import (
	"html"
	"net/http"
	"net/url"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// basketFile has the seats of its first date at other indexes on its second, where seat 0 is seat 8.
const basketFile = `name: gala
title: Gala
organization: acme
currency: eur
venue: {name: Hall, city: York, time_zone: Europe/London}
checkout: {mode: test, account: acct_sandbox, fees: {per_order: "2.00"}}
dates:
  - {starts: 2091-05-02 20:00, name: first}
  - {starts: 2091-05-03 18:30, name: second, venue: {name: Barn, city: Leeds, time_zone: Europe/London, plan: Barn}}
price_types: [{name: Adult}, {name: Child}]
tiers: [{name: Best, price: "50.00", prices: {Child: "20.00"}}]
sections: [{name: Stalls, tier: Best, rows: "A-C x 20"}]
plans:
  - name: Barn
    sections: [{name: Box, tier: Best, rows: "A x 8"}, {name: Stalls, tier: Best, rows: "A-D x 16"}]
`

const withNames = "personalized: true\n"

func TestABuyerPaysForTwoDatesAtOnce(t *testing.T) {
	s := webtest.NewFullShop(t, basketFile+withNames)
	b := webtest.NewBrowser(t)
	const checkout, dates = "/e/first/checkout", "/e/first/checkout/dates"
	b.API(s.Frontend, "POST", "/api/v1/events/first/holds", webtest.TheSeats(0)).Want(201)
	b.Get(s.Frontend, checkout).Want(200).WantText("Add another date", "€52.00")
	b.Form(s.Frontend, checkout, checkout, url.Values{"action": {"dates"}, "email": {"ada@example.org"}}).WantRedirect(dates)
	b.Get(s.Frontend, dates).Want(200).WantText("Your seats are available", `name="event" value="second"`)
	b.FormAndBack(s.Frontend, dates, url.Values{"event": {"second"}}).WantText("2 dates", "€102.00", "There are no other dates.")
	b.Get(s.Frontend, "/e/second/checkout").WantRedirect(checkout)
	b.Get(s.Frontend, checkout).Want(200).WantText(`value="ada@example.org"`, `data-capture="automatic"`, `name="type-8@second"`, "€102.00")
	page := b.FormAndBack(s.Frontend, checkout, url.Values{"action": {"prices"}, "type-8@second": {"1"}}).WantText("€72.00")

	h := shop.HoldResponse{ID: page.Find(`data-hold="(\w+)"`)}
	request := checkouthttp.CheckoutRequest{Email: "ada@example.org", Name: "Ada", TotalMinor: new(int64(7200)),
		Answers: map[string]string{page.Find(`name="answers\.([^"@]+)"`): "Ada Byron"}}
	b.RequestCheckout(s.Frontend, h, request).WantError(400, "invalid")
	request.Answers[page.Find(`name="answers\.([^"]+@second)"`)] = "Bob Byron"
	secret := b.Checkout(s.Frontend, h, request).ClientSecret
	s.Bank.Pay(secret, "pm_card_visa_chargeDeclined")
	b.Confirm(s.Frontend, h).WantPayment("declined")
	s.Bank.Pay(b.Checkout(s.Frontend, h, request).ClientSecret, "pm_card_visa")
	sold := b.Confirm(s.Frontend, h).WantPayment("sold")
	if again := b.Checkout(s.Frontend, h, request); again.Quote.Total.AmountMinor != 7200 || again.Order != sold.Order {
		t.Errorf("a repeated checkout: %+v", again)
	}

	emails, hooks := s.Settle()
	webtest.WantEmail(t, emails, holdfast.NotificationPaid, "€72.00", "Order fee", "Child")
	if len(emails) != 1 || len(hooks) != 2 {
		t.Errorf("%d emails and %d webhooks, want 1 and 2", len(emails), len(hooks))
	}
	link, _ := url.Parse(sold.URL)
	b.Get(s.Frontend, link.RequestURI()).Want(200).WantText("Ada Byron", "Bob Byron", "€72.00")
	s.Dashboard(sold.Order).WantText("€72.00")
	first := s.Order(sold.Order)
	s.WantReconciled(first.Event)
	s.WantReconciled(holdfast.EventRef{ID: first.Links[0].Event})

	webtest.StaffCall(s, organizer.CancelEvent, organizer.Cancellation{EventAction: organizer.EventAction{Event: "second"}, Confirm: true})
	emails, _ = s.Settle()
	webtest.WantEmail(t, emails, holdfast.NotificationEventCancelled, "€20.00")
	s.WantReconciled(first.Event)
}

func TestSeatsOnASecondDateJoinTheFirst(t *testing.T) {
	s := webtest.NewFullShop(t, basketFile)
	b := webtest.NewBrowser(t)
	b.Form(s.Frontend, "/e/first/seats", "/e/first/hold", url.Values{"count": {"1"}}).WantRedirect("/e/first/checkout")
	b.API(s.Frontend, "POST", "/api/v1/events/second/holds", webtest.TheSeats(8)).Want(201)
	b.Get(s.Frontend, "/e/second/checkout").WantRedirect("/e/second/checkout")
	b.Get(s.Frontend, "/e/second/checkout").WantRedirect("/e/first/checkout")
	b.Get(s.Frontend, "/e/first/checkout").Want(200).WantText("is now in your order", "€102.00")

	b.Form(s.Frontend, "/e/first/checkout", "/e/first/checkout", url.Values{"action": {"remove:first"}}).WantRedirect("/e/second/checkout")
	b.Get(s.Frontend, "/e/second/checkout").Want(200).WantText("is no longer in your order", "€52.00", `data-capture="manual"`)
	b.FormAndBack(s.Frontend, "/e/second/checkout/dates", url.Values{"event": {"first"}}).WantText("2 dates")
	b.Form(s.Frontend, "/e/second/checkout", "/e/second/release", url.Values{"all": {"true"}})
	b.Get(s.Frontend, "/e/first/checkout").WantNoText("data-hold")
}

func TestTheAPIOfABasket(t *testing.T) {
	s := webtest.NewFullShop(t, basketFile)
	b := webtest.NewBrowser(t)
	first := b.API(s.Frontend, "POST", "/api/v1/events/first/holds", webtest.TheSeats(0)).Want(201).Hold()
	path := "/api/v1/holds/" + first.ID
	stranger := webtest.NewBrowser(t)
	foreign := stranger.API(s.Frontend, "POST", "/api/v1/events/second/holds", webtest.TheSeats(8)).Want(201).Hold()
	b.API(s.Frontend, "GET", path+"/other-dates", nil).Want(200).WantText(`{"event":"second","refused":"seat_held"}`)
	b.Get(s.Frontend, "/e/first/checkout/dates").WantText("Your seats are not available", "Choose other seats")
	b.API(s.Frontend, "POST", path+"/basket", shop.BasketRequest{Event: "second"}).WantError(409, "seat_held")
	b.API(s.Frontend, "POST", path+"/basket", shop.BasketRequest{Hold: foreign.ID}).WantError(403, "hold_not_yours")
	b.API(s.Frontend, "POST", path+"/basket", shop.BasketRequest{Event: "unknown"}).WantError(400, "invalid")
	b.API(s.Frontend, "POST", path+"/basket", shop.BasketRequest{}).WantError(400, "invalid")

	second := b.API(s.Frontend, "POST", "/api/v1/events/second/holds", webtest.TheSeats(1)).Want(201).Hold()
	var basket shop.BasketResponse
	b.API(s.Frontend, "POST", path+"/basket", shop.BasketRequest{Hold: second.ID}).Want(200).Into(&basket)
	if basket.Amount.AmountMinor != 10200 || basket.Holds[0].Amount.AmountMinor != 5200 || basket.Holds[1].Amount.AmountMinor != 5000 {
		t.Errorf("the basket: %+v", basket)
	}
	if got := b.API(s.Frontend, "GET", "/api/v1/holds/"+second.ID, nil).Hold(); got.Basket != first.ID {
		t.Errorf("the second hold: %+v", got)
	}
	request := checkouthttp.CheckoutRequest{Email: "ada@example.org", Name: "Ada"}
	b.RequestCheckout(s.Frontend, second, request).WantError(409, "hold_in_basket")
	b.Checkout(s.Frontend, first, request)
	b.API(s.Frontend, "DELETE", "/api/v1/holds/"+second.ID+"/basket", nil).Want(204)
	b.API(s.Frontend, "GET", path, nil).WantError(410, "hold_released")
}

func TestTheBoxOfficeSellsTwoDatesAtOnce(t *testing.T) {
	s := webtest.NewFullShop(t, basketFile+withNames)
	hold := func(event, basket string) organizer.Hold {
		return webtest.StaffCall(s, organizer.HoldAtBoxOffice,
			organizer.BoxOfficeHoldRequest{EventAction: organizer.EventAction{Event: event}, Selection: organizer.Selection{Best: 1}, Basket: basket})
	}
	first := hold("first", "")
	second := hold("second", first.Hold)
	if second.Amount.AmountMinor != 10200 || !slices.Equal(second.Basket, []string{first.Hold, second.Hold}) {
		t.Fatalf("the second hold: %+v", second)
	}
	sale := organizer.SellRequest{EventAction: organizer.EventAction{Event: "first"}, Hold: first.Hold, By: "cash", TotalMinor: new(int64(10200)),
		Name: "Ada", Email: "ada@example.org", Answers: map[string][]string{eventspec.HolderQuestionID: {"Ada Byron", "Bob Byron"}}}
	order := webtest.StaffCall(s, organizer.Sell, sale).Order
	if again := webtest.StaffCall(s, organizer.Sell, sale).Order; again != order {
		t.Errorf("the repeated sale is %s, not %s", again, order)
	}
	s.Dashboard(order).WantText("€102.00", "Bob Byron")
	if emails, _ := s.Settle(); len(emails) != 1 {
		t.Errorf("%d emails", len(emails))
	}
}

func TestTheCashierSellsTwoDatesAtOnce(t *testing.T) {
	s := webtest.NewFullShop(t, basketFile+withNames)
	open := func(path string) (page webtest.Response) {
		webtest.Until(t, "the rate limit allows the page", func() bool {
			page = s.Owner.Get(s.Frontend, html.UnescapeString(path))
			return page.Status != http.StatusTooManyRequests
		})
		return page.Want(200)
	}
	submit := func(page webtest.Response, action string, fields url.Values) webtest.Response {
		fields.Set("csrf", page.Find(`name="csrf" value="([^"]+)"`))
		var answer webtest.Response
		webtest.Until(t, "the rate limit allows the form", func() bool {
			answer = s.Owner.Send(webtest.NewFormRequest(t, s.URL+action, fields))
			return answer.Status != http.StatusTooManyRequests
		})
		return open(answer.Want(303).Header.Get("Location"))
	}
	const first, second = "/dashboard/events/first/sell", "/dashboard/events/second/sell"
	page := submit(open(first), first, url.Values{"do": {"add"}, "option": {"Best seats"}, "count": {"1"}, "key": {"a"}})
	hold := page.Find(`name="hold" value="(\w+)"`)
	page = open(page.Find(`href="([^"#]+)#dates"`))
	page = open(page.Find(`href="([^"]+basket=[^"]+)"`)).WantText("join the sale of another date")
	open(page.Find(`href="([^"]+)">Back to that sale`)).WantText("€52.00")
	page = submit(page, second, url.Values{"do": {"add"}, "option": {"Best seats"}, "count": {"1"}, "key": {"b"}, "basket": {hold}})
	page = open(page.WantText("€102.00").Find(`href="([^"]+)">Take the payment`)).WantText("€102.00", "sell each date on its own")
	sale := url.Values{"hold": {hold}, "total": {"10200"}, "by": {"cash"}, "cash": {"110"},
		page.Find(`name="(answers\.[^"@]+)"`): {"Ada Byron"}, page.Find(`name="(answers\.[^"]+@second)"`): {"Bob Byron"}}
	submit(page, first+"/complete", sale).WantText("Change €8.00", "€102.00 · 2 dates", "purchase=true")
}
