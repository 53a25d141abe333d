package frontend_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// playoffFile is another show than that of webtest.TwoDatesFile. It has a waiting room, is not on sale for years, and lacks the
// seats above 16.
const playoffFile = `name: playoff
title: Play-off
organization: acme
starts: 2091-06-01 19:00
queue: {opens: 2091-05-30 09:00, draw: 2091-05-30 09:55, sale: 2091-05-30 10:00}
venue: {name: Hall, time_zone: UTC}
currency: eur
tiers: [{name: Good, price: "35.00"}, {name: Best, price: "60.00"}]
sections: [{name: Good, tier: Good, capacity: 10}, {name: Stalls, tier: Best, rows: "A-C x 16"}]
` + webtest.WithoutFees

var playoff = organizer.EventRef{Event: "playoff"}

type renewalShop struct{ *webtest.FullShop }

func newRenewalShop(t *testing.T) renewalShop {
	s := renewalShop{webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)}
	webtest.StaffCall(s.FullShop, organizer.CreateEvent, organizer.EventFile{File: playoffFile})
	webtest.StaffCall(s.FullShop, organizer.PublishEvent, organizer.EventAction{Event: playoff.Event})
	return s
}

// sellSeats sells seats of an event at the box office, and returns the order.
func (s renewalShop) sellSeats(event, name, address string, seats ...string) string {
	action := organizer.EventAction{Event: event}
	request := organizer.BoxOfficeHoldRequest{EventAction: action, Selection: organizer.Selection{Seats: seats}}
	hold := webtest.StaffCall(s.FullShop, organizer.HoldAtBoxOffice, request)
	sale := organizer.SellRequest{EventAction: action, Hold: hold.Hold, By: "cash", Name: name, Email: address}
	return webtest.StaffCall(s.FullShop, organizer.Sell, sale).Order
}

func (s renewalShop) start() organizer.RenewalPlan {
	return webtest.StaffCall(s.FullShop, organizer.StartRenewal,
		organizer.RenewalRequest{EventRef: playoff, From: "first", Deadline: "2091-05-29 23:59"})
}

var renewalLink = regexp.MustCompile(`/e/[a-z0-9-]+/renew\?t=[\w-]+`)

// links waits for some emails about first rights, and returns their links by address.
func (s renewalShop) links(count int) map[string]string {
	s.T.Helper()
	links := map[string]string{}
	got := 0
	webtest.Until(s.T, "the holders have their emails", func() bool {
		emails, _ := s.Settle()
		for _, e := range emails {
			if e.Reason == holdfast.NotificationFirstRight {
				links[e.To.Email.String()] = renewalLink.FindString(e.Message.Text)
				got++
			}
		}
		return got >= count
	})
	if got != count || len(links) != count {
		s.T.Fatalf("%d emails went to %v, want %d", got, links, count)
	}
	return links
}

func (s renewalShop) rights(event organizer.EventRef) (lines string) {
	for _, right := range webtest.StaffCall(s.FullShop, organizer.ListRights, organizer.RightsRequest{EventRef: event}).Items {
		lines += fmt.Sprintf("%s %s: %s\n", right.Name, right.Seat, right.State)
	}
	return lines
}

var offeredTicket = regexp.MustCompile(`name="ticket" value="([^"]+)"`)

func ticketsOn(page webtest.Response) (tickets []string) {
	for _, match := range offeredTicket.FindAllSubmatch(page.Body, -1) {
		tickets = append(tickets, string(match[1]))
	}
	return tickets
}

// answer posts the form of a link.
func (s renewalShop) answer(b *webtest.Browser, link, do string, tickets ...string) webtest.Response {
	s.T.Helper()
	path, token, _ := strings.Cut(link, "?t=")
	return b.Form(s.Frontend, link, path, url.Values{"t": {token}, "do": {do}, "ticket": tickets})
}

// payClaim pays for the hold that a browser has in an event's checkout, and returns the order.
func (s renewalShop) payClaim(b *webtest.Browser, event, address string) string {
	s.T.Helper()
	h := shop.HoldResponse{ID: b.Get(s.Frontend, "/e/"+event+"/checkout").Want(200).Find(`(hold_[0-9a-f]{32})`)}
	h = b.API(s.Frontend, "GET", "/api/v1/holds/"+h.ID, nil).Want(200).Hold()
	c := b.Checkout(s.Frontend, h, checkouthttp.CheckoutRequest{Email: address, Name: "Ann"})
	s.Bank.Pay(c.ClientSecret, "pm_card_visa")
	order := b.Confirm(s.Frontend, h).WantPayment("sold").Order
	b.AwaitOrder(s.Frontend, order, "paid")
	return order
}

func wantRenewalText(t *testing.T, what, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("%s:\n%s\nwant:\n%s", what, got, want)
	}
}

func TestHoldersBuyOrDeclineTheirSeatsBeforeTheSale(t *testing.T) {
	s := newRenewalShop(t)
	s.sellSeats("first", "Ann", "ann@example.org", "Stalls/A/1", "Stalls/A/2")
	s.sellSeats("first", "Bob", "bob@example.org", "Stalls/B/1", "Stalls/B/17")
	s.sellSeats("first", "Cy", "", "Stalls/C/1", "Stalls/C/2")
	s.Buy(webtest.NewBrowser(t), 1, "ann@example.org")
	s.sellSeats("playoff", "Dee", "", "Stalls/C/2")

	preview := webtest.StaffCall(s.FullShop, organizer.PreviewRenewal, organizer.RenewalRequest{EventRef: playoff, From: "first"})
	problems := ""
	for _, p := range preview.Problems {
		problems += fmt.Sprintf("%s %s %s; ", p.Name, p.Seat, p.Problem)
	}
	wantRenewalText(t, "problems", problems, "Bob Stalls, row B, seat 17 missing; Cy Stalls, row C, seat 2 sold; Cy Stalls, row C, seat 1 no_email; ")
	if plan := s.start(); plan.Holders != 3 || plan.Seats != 5 || plan.Seats != preview.Seats {
		t.Errorf("the start: %+v", plan)
	}
	if again := s.start(); again.Seats != 0 || again.Earlier != 5 {
		t.Errorf("the second start: %+v", again)
	}
	links := s.links(2)

	ann := webtest.NewBrowser(t)
	own := ticketsOn(ann.Get(s.Frontend, links["ann@example.org"]).Want(200).WantText("Stalls, row A, seat 2", "€60.00", "€35.00"))
	bob := webtest.NewBrowser(t)
	his := ticketsOn(bob.Get(s.Frontend, links["bob@example.org"]))
	s.answer(bob, links["bob@example.org"], "give-up", own...).WantRedirect(links["bob@example.org"])
	bob.Get(s.Frontend, links["bob@example.org"]).WantText("Please choose at least one of your seats.")
	bob.Get(s.Frontend, links["bob@example.org"]+"x").Want(http.StatusNotFound)
	s.answer(bob, links["bob@example.org"], "decline", his...).Want(200).WantText("Give up these seats?")
	s.answer(bob, links["bob@example.org"], "give-up", his...).WantRedirect(links["bob@example.org"])

	s.answer(ann, links["ann@example.org"], "buy", own...).WantRedirect("/e/playoff/checkout")
	s.answer(ann, links["ann@example.org"], "buy", own[:2]...).WantRedirect("/e/playoff/checkout")
	order := s.payClaim(ann, "playoff", "ann@example.org")
	ann.Get(s.Frontend, s.Link(order)).Want(200).WantText("Good")
	ann.Get(s.Frontend, links["ann@example.org"]).WantText("Bought")
	wantRenewalText(t, "rights", s.rights(playoff), `Ann Stalls, row A, seat 1: claimed
Ann Stalls, row A, seat 2: open
Ann Good: claimed
Bob Stalls, row B, seat 1: declined
Cy Stalls, row C, seat 1: open
`)

	var file bytes.Buffer
	if err := webtest.StaffCall(s.FullShop, organizer.ExportRights, organizer.RightsExport{EventRef: playoff, Format: "csv"}).Write(&file); err != nil {
		t.Fatal(err)
	}
	if text := file.String(); strings.Count(text, "\n") != 8 || !strings.Contains(text, `Bob,bob@example.org,"Stalls, row B, seat 17",none`) {
		t.Errorf("the export:\n%s", text)
	}
	webtest.StaffCall(s.FullShop, organizer.EndRenewal, playoff)
	ann.Get(s.Frontend, links["ann@example.org"]).WantText("The deadline has passed.", "No longer reserved")
}

func TestAFirstRightFollowsTheHolderOfItsTicket(t *testing.T) {
	s := newRenewalShop(t)
	order := s.sellSeats("first", "Ann", "typo@example.org", "Stalls/A/1")
	s.start()
	old := s.links(1)["typo@example.org"]
	b := webtest.NewBrowser(t)

	webtest.StaffCall(s.FullShop, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: s.Action(order), Email: "ann@example.org"})
	link := s.links(1)["ann@example.org"]
	b.Get(s.Frontend, old).Want(200).WantText("No seats are reserved under this link.")
	b.Get(s.Frontend, link).Want(200).WantText("Stalls, row A, seat 1")

	b.Form(s.Frontend, "/find", "/find", url.Values{"email": {"ann@example.org"}}).Want(200)
	var code string
	webtest.Until(t, "the code has come", func() bool {
		emails, _ := s.Settle()
		if len(emails) > 0 {
			code = webtest.CodeIn(emails[0].Message.Text)
		}
		return code != ""
	})
	b.Form(s.Frontend, "/find", "/find", url.Values{"action": {"code"}, "code": {code}}).Want(http.StatusSeeOther)
	b.Get(s.Frontend, "/find").Want(200).WantText("1 seat is reserved for you", `href="/e/playoff/renew"`)
	b.Get(s.Frontend, "/e/playoff/renew").Want(200).WantText("Stalls, row A, seat 1")
	webtest.NewBrowser(t).Get(s.Frontend, "/e/playoff/renew").WantRedirect("/find")

	webtest.StaffCall(s.FullShop, organizer.EraseBuyer, organizer.OrderRef{Event: "first", Order: order})
	b.Get(s.Frontend, link).Want(200).WantText("No seats are reserved under this link.")
	wantRenewalText(t, "rights", s.rights(playoff), " Stalls, row A, seat 1: open\n")
}

func TestStaffRunARenewalInTheDashboard(t *testing.T) {
	s := newRenewalShop(t)
	s.sellSeats("first", "Ann Abel", "ann@example.org", "Stalls/A/1", "Stalls/A/2", "Stalls/A/17")
	s.sellSeats("first", "Cy", "", "Stalls/C/1")
	const base = "/dashboard/events/playoff"
	post := func(path string, fields url.Values) webtest.Response {
		t.Helper()
		return s.Owner.Form(s.Frontend, base+"/renewal", base+path, fields)
	}
	s.Owner.Get(s.Frontend, base+"/renewal").Want(200).WantText(`<option value="first"`)
	form := url.Values{"from": {"first"}, "deadline": {"2091-05-29T23:59"}}
	post("/renewal/start", form).Want(200).WantText("This event has no such seat", "No email address", "Reserve the seats")
	form.Set("do", "start")
	post("/renewal/start", form).Want(200).WantText("Seats reserved: 3.", "Holders to contact yourself")
	s.links(1)

	found := post("/renewal", url.Values{"search": {"abel"}}).Want(200)
	tickets := ticketsOn(found)
	if len(tickets) != 2 {
		t.Fatalf("the search has found %v", tickets)
	}
	post("/renewal/answer", url.Values{"do": {"email"}, "ticket": tickets}).WantRedirect(base + "/renewal")
	s.links(1)
	post("/renewal/answer", url.Values{"do": {"decline"}, "ticket": tickets[1:]}).WantRedirect(base + "/renewal")
	counter := post("/sell/renewal", url.Values{"ticket": tickets[:1], "name": {"Ann Abel"}}).Want(200).WantText(`value="Ann Abel"`)
	post("/sell/complete", url.Values{"hold": {counter.Find(`(hold_[0-9a-f]{32})`)}, "by": {"cash"}, "total": {"6000"}}).Want(http.StatusSeeOther)
	post("/renewal/deadline", url.Values{"deadline": {"2091-05-30T09:00"}}).WantRedirect(base + "/renewal")
	r := webtest.StaffCall(s.FullShop, organizer.GetRenewal, playoff)
	if r.Claimed != 1 || r.Declined != 1 || r.Unanswered != 1 || r.Deadline.Day() != 30 || r.Incomplete {
		t.Errorf("the renewal: %+v", r)
	}
	if open := ticketsOn(s.Owner.Get(s.Frontend, base+"/renewal?state=open").Want(200)); len(open) != 1 || slices.Contains(tickets, open[0]) {
		t.Errorf("the open rights: %v", open)
	}
	post("/renewal/deadline", url.Values{"do": {"end"}}).WantRedirect(base + "/renewal")
	s.Owner.Get(s.Frontend, base+"/renewal").Want(200).WantText("The first rights ended on")
}

func TestSeasonTicketHoldersRenewAndWinABetterPlace(t *testing.T) {
	const club = webtest.ClubFile + "organization: acme\n"
	s := newRenewalShop(t)
	next := organizer.EventRef{Event: "next-season"}
	nextYear := strings.NewReplacer("wolves", "next", "2037", "2038", "'100.00'", "'110.00'")
	for show, file := range map[string]string{"wolves": club, "next": nextYear.Replace(club)} {
		webtest.StaffCall(s.FullShop, organizer.CreateEvent, organizer.EventFile{File: file})
		webtest.StaffCall(s.FullShop, organizer.PublishEvent, organizer.EventAction{Event: show})
	}
	s.sellSeats("wolves-season", "Bob", "bob@example.org", "Stand/A/1", "Stand/A/2")
	s.sellSeats("wolves-1", "Cy", "cy@example.org", "Stand/B/1")
	s.sellSeats("next-2", "Dee", "", "Stand/A/2")
	terrace := organizer.Selection{Section: "Terrace", General: 1}
	webtest.StaffCall(s.FullShop, organizer.Sell,
		organizer.SellRequest{EventAction: organizer.EventAction{Event: "wolves-season"}, Selection: terrace, By: "cash", Name: "Ann", Email: "ann@example.org"})
	plan := webtest.StaffCall(s.FullShop, organizer.StartRenewal,
		organizer.RenewalRequest{EventRef: next, From: "wolves-season", Deadline: "2038-06-30 23:59", Wishes: "site"})
	if plan.Seats != 2 || len(plan.Problems) != 1 {
		t.Errorf("the start: %+v", plan)
	}
	links := s.links(2)
	link := links["ann@example.org"]
	ann := webtest.NewBrowser(t)
	ann.Get(s.Frontend, links["bob@example.org"]).Want(200).WantText("Stand, row A, seat 1", "€110.00")
	own := ticketsOn(ann.Get(s.Frontend, link).Want(200).WantText("Wish for a better place"))
	s.answer(ann, link, "buy", own...).WantRedirect("/e/next-season/checkout")
	s.payClaim(ann, next.Event, "ann@example.org")
	path, token, _ := strings.Cut(link, "?t=")
	stand := ann.Get(s.Frontend, link).WantText("Save my wish").Find(`<option value="(\d+)">Stand<`)
	for place, want := range map[string]string{"x": `class="notice`, "999": `class="notice`, stand: `" selected>Stand<`} {
		ann.Form(s.Frontend, link, path, url.Values{"t": {token}, "do": {"keep"}, "place": {place, "0", "0"}}).WantRedirect(link)
		ann.Get(s.Frontend, link).WantText(want)
	}

	webtest.StaffCall(s.FullShop, organizer.EndRenewal, next)
	webtest.Until(t, "the winner has a payment link", func() bool {
		emails, _ := s.Settle()
		return slices.ContainsFunc(emails, func(e webtest.SentEmail) bool {
			return e.Reason == holdfast.NotificationPaymentLink && strings.Contains(e.Message.Text, "€86.00") &&
				strings.Contains(e.Message.Text, "Your wish for a better place was drawn.")
		})
	})
	var file bytes.Buffer
	var record draw.WishBallot
	if err := webtest.StaffCall(s.FullShop, organizer.GetWishBallot, next).Write(&file); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(file.Bytes(), &record); err != nil || record.Verify() != nil || len(record.Awards) != 1 {
		t.Fatalf("the record %s: %v, %v", &file, err, record.Verify())
	}
	ann.Get(s.Frontend, link).WantText("You have won a better place that costs more.", fmt.Sprint(record.Wishes[0].ID), fmt.Sprintf("%x", record.Digest))
	s.Owner.Get(s.Frontend, "/dashboard/events/next-season/renewal").Want(200).WantText("Winners: 1.", "Offered a better place")
}

func TestARenewalRefusesBadInput(t *testing.T) {
	s := newRenewalShop(t)
	s.sellSeats("first", "Ann", "ann@example.org", "Stalls/A/1")
	for field, requests := range map[string][]organizer.RenewalRequest{
		"from": {{Deadline: "2091-05-29 23:59"}, {From: "nowhere", Deadline: "2091-05-29 23:59"}, {From: "playoff", Deadline: "2091-05-29 23:59"},
			{From: "second", Deadline: "2091-05-29 23:59"}},
		"deadline": {{From: "first"}, {From: "first", Deadline: "soon"}, {From: "first", Deadline: "2020-01-01 10:00"},
			{From: "first", Deadline: "2092-01-01 10:00"}},
	} {
		for _, in := range requests {
			in.EventRef = playoff
			_, err := organizer.StartRenewal.Call(t.Context(), s.Staff, in)
			refusal, isRefused := errors.AsType[*holdfast.Refusal](err)
			invalid, isInvalid := errors.AsType[*holdfast.Error](err)
			namesField := isRefused && refusal.Field == field || isInvalid && invalid.Field == field
			if !namesField {
				t.Errorf("%+v: %v, want an error about %s", in, err, field)
			}
		}
	}
	if _, err := organizer.GetRenewal.Call(t.Context(), s.Staff, playoff); err == nil {
		t.Error("a refused start has left a renewal")
	}
}
