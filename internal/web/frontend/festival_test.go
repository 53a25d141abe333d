package frontend

import (
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// The sections of festivalSpec.
const (
	passes = iota
	fridays
	saturdays
)

// festivalSpec has free tickets for two days. Friday has 5 places, and Saturday 3.
func festivalSpec() eventspec.Spec {
	at := func(hours int64) eventspec.LocalTime {
		return eventspec.LocalTime{UnixMs: time.Date(2090, 9, 1, 0, 0, 0, 0, time.UTC).UnixMilli() + hours*time.Hour.Milliseconds()}
	}
	spec := eventspec.Spec{Name: "dunes", Title: "Dunes", Currency: "eur",
		Tiers: []eventspec.Tier{{Name: "Pass"}, {Name: "First day", Days: 0b01}, {Name: "Second day", Days: 0b10}},
		Days: []eventspec.Day{
			{Name: "Friday", Starts: at(14), Ends: at(28), Capacity: 5},
			{Name: "Saturday", Starts: at(36), Ends: at(52), Capacity: 3},
		}}
	spec.TimeZone.Name = "UTC"
	spec.Details.Starts = at(14)
	spec.Details.Ends = at(52)
	for i, tier := range spec.Tiers {
		spec.Sections = append(spec.Sections,
			eventspec.Section{Name: tier.Name, Tier: eventspec.TierOf(holdfast.TierIndex(i)), Capacity: 10})
	}
	return spec
}

func wishFor(kinds ...seatwish.TicketQuantity) shop.CreateHoldRequest {
	return shop.CreateHoldRequest{Wish: &seatwish.Wish{Tickets: kinds}}
}

func TestPassesAndDayTicketsShareTheCapacity(t *testing.T) {
	s := newTestCluster(t, festivalSpec()).serve()
	const list = "/e/dunes/seats"
	b := newBrowser(t)
	b.get(s, list).wantText("Friday, Saturday", `name="tickets-0" min="0" max="3"`, `name="tickets-1" min="0" max="5"`)

	newBrowser(t).hold(s, wishFor(seatwish.TicketQuantity{Section: passes, Count: 1}, seatwish.TicketQuantity{Section: saturdays, Count: 1}))
	tooMany := wishFor(seatwish.TicketQuantity{Section: fridays, Count: 1}, seatwish.TicketQuantity{Section: passes, Count: 2})
	newBrowser(t).requestHold(s, tooMany).want(http.StatusConflict)
	newBrowser(t).hold(s, wishFor(seatwish.TicketQuantity{Section: saturdays, Count: 1}))
	until(t, "only Friday is left", func() bool { return strings.Count(string(b.get(s, list).body), ">Sold out<") == 2 })
	b.get(s, list).wantText(`name="tickets-1" min="0" max="4"`)

	newBrowser(t).hold(s, wishFor(seatwish.TicketQuantity{Section: fridays, Count: 4}))
	until(t, "nothing is left", func() bool { return s.cachedEvent().Summary(time.Now()).Available.Total.Tickets == 0 })

	var refusal server.ErrorResponse
	b.requestHold(s, wishFor(seatwish.TicketQuantity{Section: passes})).want(http.StatusBadRequest).into(&refusal)
	if refusal.Error.Field != "wish.tickets" {
		t.Errorf("%+v", refusal.Error)
	}
}

func TestAWishNamesKindsOfTicket(t *testing.T) {
	spec := festivalSpec()
	spec.Queue.Enabled = true
	s := newTestCluster(t, spec).serve()
	const (
		room = "/e/dunes/queue"
		form = "/e/dunes/wish"
	)
	visitors := []*browser{newBrowser(t), newBrowser(t)}
	for _, b := range visitors {
		b.join(s)
		b.form(s, form, form, url.Values{"tickets-0": {"2"}, "tickets-1": {"1"}, "tickets-2": {"0"}}).wantRedirect(room)
	}
	s.admit(2)
	visitors[0].form(s, room, room, nil).wantRedirect("/e/dunes/checkout")
	visitors[0].get(s, "/e/dunes/checkout").wantText("Pass × 2", "First day × 1")
	visitors[1].form(s, room, room, nil).wantRedirect("/e/dunes/seats?choices")
	visitors[1].get(s, "/e/dunes/seats?choices").wantText("No available seats match your wish.", "Please choose again.")
}

func TestTicketAndCalendarNameTheirDays(t *testing.T) {
	s := newTestCluster(t, festivalSpec()).serve()
	b := newBrowser(t)
	b.form(s, "/e/dunes/seats", "/e/dunes/hold", url.Values{"tickets-2": {"1"}}).wantRedirect("/e/dunes/checkout")
	details := url.Values{"email": {"ann@example.org"}, "name": {"Ann"}}
	order := b.form(s, "/e/dunes/checkout", "/e/dunes/checkout", details).want(http.StatusSeeOther).header.Get("Location")
	tickets := b.get(s, order).wantText("Valid on: Saturday")
	tickets.wantNoText("Friday")
	b.api(s, "GET", "/api/v1/orders/"+strings.TrimPrefix(order, "/o/"), nil).wantText(`"days":["Saturday"]`)

	b.get(s, tickets.find(`href="([^"]+calendar.ics[^"]*)"`)).
		wantText("DTSTART:20900902T120000Z", "DTEND:20900903T040000Z").
		wantNoText("20900901")
	b.get(s, "/e/dunes/calendar.ics").wantText("DTSTART:20900901T140000Z", "DTSTART:20900902T120000Z")
}

func TestTicketsOfAPastDayAreNotSold(t *testing.T) {
	spec := festivalSpec()
	s := newTestCluster(t, spec).serve()
	saturday := time.UnixMilli(spec.Days[0].Ends.UnixMs)
	s.g.clock.advance(time.Until(saturday))
	s.g.cluster.SetWall(saturday)
	b := newBrowser(t)
	b.requestHold(s, wishFor(seatwish.TicketQuantity{Section: fridays, Count: 1})).wantError(http.StatusConflict, "sold_out")
	until(t, "the list has no Friday", func() bool { return b.get(s, "/e/dunes/seats").has(`id="tickets-1">Sold out`) })
	b.hold(s, wishFor(seatwish.TicketQuantity{Section: passes, Count: 1}, seatwish.TicketQuantity{Section: saturdays, Count: 1}))
}

func TestCodesAndStaffCannotOversellADay(t *testing.T) {
	spec := festivalSpec()
	spec.Allocations = []eventspec.Allocation{{Name: "crew", Spans: []eventspec.Span{{Section: passes, Last: 4}}}}
	g := newTestCluster(t, spec)
	g.putCode("CREW-2468", holdfast.CodeTerms{Allocation: 1})
	s := g.serve()
	crew := wishFor(seatwish.TicketQuantity{Section: passes, Count: 2})
	crew.Code = "CREW-2468"
	newBrowser(t).hold(s, crew)
	newBrowser(t).requestHold(s, crew).wantError(http.StatusConflict, "not_enough")

	atTheCounter := func(places ...holdfast.SeatIndex) error {
		_, err := g.client.StaffHold(t.Context(), client.StaffHoldRequest{Event: g.event,
			Selections: []client.Selection{client.SeatIndexes(places)}})
		return err
	}
	const firstSaturday = 20
	if err := atTheCounter(firstSaturday); !errors.Is(err, holdfast.SoldOut) {
		t.Errorf("a public ticket for the place that the crew has left: %v", err)
	}
	if err := atTheCounter(3, 4); !errors.Is(err, holdfast.NotEnough) {
		t.Errorf("two of the crew's passes for the last place: %v", err)
	}
	must(t, atTheCounter(4))
}

func TestEmailsAndPagesOfOneTicketNameItsDays(t *testing.T) {
	spec := festivalSpec()
	spec.PaymentRules = pricedSpec().PaymentRules
	for i := range spec.Tiers {
		spec.Tiers[i].PriceMinor = 50_00
	}
	w := newHandoverShopOf(t, spec, wishFor(seatwish.TicketQuantity{Section: passes, Count: 1}, seatwish.TicketQuantity{Section: saturdays, Count: 1}))
	if m, _ := w.emailTo("ann@example.org", "Your tickets"); !strings.Contains(m.Text, "Valid on: Friday, Saturday") {
		t.Errorf("the buyer's email does not name the days of the pass:\n%s", m.Text)
	}
	w.ann.get(w.s, below(w.link, "/tickets/2")).wantText("2 September").wantNoText("14:00 –")
	w.press(w.link, "2", url.Values{"action": {"transfer"}, "email": {"bob@example.org"}})
	_, accept := w.emailTo("bob@example.org", "is being transferred to you")
	w.ann.get(w.s, accept).wantText("2 September").wantNoText("14:00 –")
	w.ann.form(w.s, accept, accept, url.Values{"name": {"Bob Baum"}}).want(303)
	m, _ := w.emailTo("bob@example.org", "Your ticket for")
	if strings.Contains(m.Text, "1 September") || strings.Contains(string(m.Calendar), "20900901") {
		t.Errorf("the friend's email has a day that their ticket is not for:\n%s\n%s", m.Text, m.Calendar)
	}
}

// The buyer has changed the tickets in a second tab, and pays in the first.
func TestAnOldCheckoutPaysForNothingThatItDoesNotShow(t *testing.T) {
	s := newTestCluster(t, festivalSpec()).serve()
	b := newBrowser(t)
	b.form(s, "/e/dunes/seats", "/e/dunes/hold", url.Values{"tickets-1": {"1"}}).wantRedirect("/e/dunes/checkout")
	old := b.get(s, "/e/dunes/checkout")
	shown := func(page answer) url.Values {
		return url.Values{"email": {"ann@example.org"}, "name": {"Ann"},
			"seats": {page.find(`name="seats" value="([^"]*)"`)}, "total": {page.find(`name="total" value="([^"]*)"`)}}
	}
	b.form(s, "/e/dunes/seats", "/e/dunes/hold", url.Values{"tickets-2": {"1"}}).wantRedirect("/e/dunes/checkout")
	current := b.form(s, "/e/dunes/checkout", "/e/dunes/checkout", shown(old)).want(http.StatusOK).
		wantText("Your order has changed", "Second day", `value="Ann"`)
	b.form(s, "/e/dunes/checkout", "/e/dunes/checkout", shown(current)).want(http.StatusSeeOther)
}

func TestACheckoutOverTheAPIBeginsOnlyForTheExpectedTotal(t *testing.T) {
	g := newTestCluster(t, pricedSpec())
	s := g.serve(newBank(g).payments)
	b := newBrowser(t)
	h := b.hold(s, bestSeats(2))
	path := "/api/v1/holds/" + h.ID + "/checkout"
	b.api(s, "POST", path, map[string]any{"email": "ann@example.org", "name": "Ann", "total_minor": 1}).
		want(http.StatusConflict).wantText(`"hold_changed"`)
	total := b.checkout(s, h, annsDetails).Quote.Total.AmountMinor
	b.api(s, "POST", path, map[string]any{"email": "ann@example.org", "name": "Ann", "total_minor": total}).want(http.StatusOK)
}

func TestSoldOutKindsStayInTheListAndLeadToTheWaitlist(t *testing.T) {
	g := newTestCluster(t, festivalSpec())
	s := g.serve(withPersons)
	first := newBrowser(t)
	first.checkout(s, first.hold(s, wishFor(seatwish.TicketQuantity{Section: saturdays, Count: 3})), annsDetails)
	s = g.serve(withEmail(&mailbox{}), withPersons) // it reads the event as it is now
	b := newBrowser(t)
	b.get(s, "/e/dunes/seats").wantText(`id="tickets-0">Sold out`, `href="/e/dunes/waitlist?count=1&amp;section=0"`)
	b.get(s, "/e/dunes/waitlist?count=1&section=0").wantText(`<option value="0" selected>Pass`)

	// A ticket type is chosen once, and the form begins with one that is sold out.
	b.get(s, "/e/dunes/waitlist").wantText(`<option value="0" selected>Pass`).wantNoText(`name="tier"`, ">Any<")
	mixed := shop.JoinWaitlistRequest{Count: 1, Tier: new(saturdays), Section: new(passes), Email: "bob@example.org"}
	b.api(s, "POST", "/api/v1/events/dunes/waitlist", mixed).want(http.StatusBadRequest)
}

func TestAnAllocationAddsNoCapacityToTheDays(t *testing.T) {
	spec := festivalSpec()
	spec.Allocations = []eventspec.Allocation{{Name: "guests", Spans: []eventspec.Span{{First: 0, Last: 3}}}}
	g := newTestCluster(t, spec)
	e, err := g.client.Event(t.Context(), g.event)
	must(t, err)
	// Saturday has room for 3 of the 4 passes. On Friday they leave 1 ticket.
	if a := e.Available; a.Total.Tickets != 4 || a.Tiers[passes].Tickets != 3 {
		t.Errorf("%+v, want 4 tickets, and 3 passes", a)
	}
}

func TestTheListExplainsSharedCapacity(t *testing.T) {
	spec := festivalSpec()
	spec.Allocations = []eventspec.Allocation{{Name: "sponsor", Spans: []eventspec.Span{{Section: passes}}}}
	s := newTestCluster(t, spec).serve()
	const list = "/e/dunes/seats"
	b := newBrowser(t)
	until(t, "the days are known", func() bool { return b.get(s, list).has("Friday: 4 left in total") })
	b.form(s, list, "/e/dunes/hold", url.Values{"tickets-0": {"2"}, "tickets-2": {"2"}}).want(http.StatusSeeOther)
	b.get(s, list).wantText("Saturday: only 2 left across all ticket types")
	newBrowser(t).hold(s, wishFor(seatwish.TicketQuantity{Section: saturdays, Count: 2}))
	until(t, "the pass names its full day", func() bool { return b.get(s, list).has("Saturday is sold out.") })
}
