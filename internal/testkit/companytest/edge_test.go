package companytest

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/simulation/company"
	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// These tests have an edge frontend with its own certificate, so the nodes refuse it what they refuse a real one.

const asksForConsent = "questions: [{name: news, label: Send me news, type: marketing}]"

// openTalk opens the sale of a free event, whose file ends with settings.
func openTalk(s *Site, owner organizer.Caller, name, settings string) {
	_, err := organizer.CreateEvent.Call(s.tb.Context(), owner, organizer.EventFile{File: "name: " + name + `
title: Talk
currency: eur
venue: {name: Foyer, time_zone: Europe/Berlin}
starts: 2099-03-14 20:00
tiers: [{name: Entry, price: "0"}]
sections: [{name: Foyer, tier: Entry, capacity: 9}]
` + settings})
	s.must(err)
	_, err = organizer.OpenSale.Call(s.tb.Context(), owner, organizer.EventAction{Event: name})
	s.must(err)
}

// An edge frontend can read neither an address nor its hash. It may report a withdrawal only if there was one.
func TestBuyersUnsubscribeAtAnEdgeFrontend(t *testing.T) {
	t.Parallel()
	s := New(t, Small)
	site := s.Serve()
	edge := site.Edge()
	owner := site.APIKey(company.Theatre, "test", holdfast.RoleOwner)
	openTalk(s, owner, "talk", asksForConsent)
	openTalk(s, owner, "second-talk", asksForConsent)
	press := func(f *Frontend, link string) webtest.Response {
		path, token, _ := strings.Cut(link, "?t=")
		return webtest.NewBrowser(t).Form(&webtest.Frontend{URL: f.URL}, link, path, url.Values{"t": {token}})
	}
	// subscribe returns the order, and its unsubscribe link.
	subscribe := func(event, address string) (organizer.OrderRef, string) {
		sold, err := visitor.New(visitor.Config{Frontends: []string{edge.URL}, Event: event}).Buy(t.Context(), visitor.Purchase{
			Seats: visitor.SeatSelection{General: &visitor.General{Count: 1}},
			Buyer: visitor.Buyer{Name: "Ada", Email: address, Answers: map[string]string{"news": "yes"}}})
		s.must(err)
		order := webtest.MustOrder(t, sold.Order)
		ref := holdfast.EventRef{ID: order.Hold().Event(), Name: event}
		press(edge, s.Secrets.SubscribePath(ref, order)).WantRedirect("/e/" + event)
		return organizer.OrderRef{Event: event, Order: sold.Order}, s.Secrets.UnsubscribePath(ref, order)
	}
	mailingList := func() string {
		file, err := organizer.ExportMailingList.Call(t.Context(), owner, organizer.MailingListRequest{Format: "csv"})
		s.must(err)
		var list strings.Builder
		s.must(file.Write(&list))
		return list.String()
	}

	_, adasLink := subscribe("talk", "ada@example.org")
	subscribe("second-talk", "ada@example.org")
	bensOrder, bensLink := subscribe("talk", "ben@example.org")
	subscribe("second-talk", "ben@example.org")

	withoutPaymentFrontend := edge.Edge()
	press(withoutPaymentFrontend, adasLink).Want(http.StatusServiceUnavailable)
	press(edge, adasLink).WantRedirect("/e/talk")
	if list := mailingList(); strings.Contains(list, "ada@") || !strings.Contains(list, "ben@") {
		t.Errorf("the mailing list is %s, want only Ben", list)
	}

	subscribe("talk", "cleo@example.org")
	cleosLink := regexp.MustCompile(`cleo@.*(/unsubscribe[^,]+)`).FindStringSubmatch(mailingList())[1]
	press(withoutPaymentFrontend, cleosLink).Want(http.StatusServiceUnavailable)
	press(edge, cleosLink).Want(http.StatusSeeOther)
	if list := mailingList(); strings.Contains(list, "cleo@") {
		t.Errorf("the mailing list is %s, want it without Cleo", list)
	}

	// Nothing leads from an erased order to the consent in the other event.
	_, err := organizer.EraseBuyer.Call(t.Context(), owner, bensOrder)
	s.must(err)
	press(site, bensLink).Want(http.StatusNotFound)
	press(edge, bensLink).Want(http.StatusNotFound)
}

// A tout could otherwise take the name off a personalized ticket.
func TestACorrectionOfTheAddressKeepsTheAnswersAtEveryFrontend(t *testing.T) {
	t.Parallel()
	s := New(t, Small)
	site := s.Serve()
	edge := site.Edge()
	owner := site.APIKey(company.Theatre, "test", holdfast.RoleOwner)
	named := map[string]string{"ticket-holder.INDEX": "Ada Byron"}
	for _, c := range []struct {
		event, settings string
		at              *Frontend
		answers         map[string]string
	}{
		{"plain", "", edge, nil},
		{"named", "personalized: true", edge, named},
		{"asking", asksForConsent, edge, map[string]string{"news": "yes"}},
		{"named-too", "personalized: true", site, named},
	} {
		openTalk(s, owner, c.event, c.settings)
		f := &webtest.Frontend{URL: c.at.URL}
		b := webtest.NewBrowser(t)
		b.Get(f, "/e/"+c.event)
		hold := b.API(f, "POST", "/api/v1/events/"+c.event+"/holds", shop.CreateHoldRequest{General: &shop.GeneralRequest{Count: 1}}).
			Want(http.StatusCreated).Hold()
		answers := map[string]string{}
		for key, answer := range c.answers {
			answers[strings.Replace(key, "INDEX", fmt.Sprint(hold.Seats[0].Index), 1)] = answer
		}
		sold := b.Checkout(f, hold, checkouthttp.CheckoutRequest{Email: "old@example.org", Name: "Ada", Answers: answers})
		orderPage := "/o/" + sold.Order
		shown := b.Get(f, orderPage).Want(http.StatusOK)
		if has := shown.Has("/unsubscribe"); has != (c.settings == asksForConsent) {
			t.Errorf("%s: the order's page has an unsubscribe link: %v", c.event, has)
		}
		hasField := shown.Has(`name="email"`)
		b.Form(f, orderPage, orderPage+"/email", url.Values{"email": {"new@example.org"}}).Want(http.StatusSeeOther)

		o, err := organizer.GetOrder.Call(t.Context(), owner, organizer.OrderRef{Event: c.event, Order: sold.Order})
		s.must(err)
		if o.Email != "new@example.org" || !hasField || len(o.Answers) != len(c.answers) {
			t.Errorf("%s: the address is %s with the answers %v, and its field is shown: %v; want the new one with %v",
				c.event, o.Email, o.Answers, hasField, c.answers)
		}
	}
}
