package frontend

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

func TestAWishNeedsOneRequestAndNoEarlierTurn(t *testing.T) {
	spec := queuedSpec("evening")
	spec.HoldRules.ManyOpenHolds = true
	s := newTestCluster(t, spec).serve()
	first := newBrowser(t)
	second := newBrowser(t)
	s.draw() // those who join later queue in order of arrival
	first.join(s)
	second.join(s)
	wish := shop.CreateHoldRequest{Wish: &seatwish.Wish{Count: 4, Sections: []int{1}}}
	first.requestHold(s, wish).wantError(http.StatusForbidden, "session_required")

	s.admit(1)
	second.requestHold(s, wish).wantError(http.StatusForbidden, "session_required")
	h := first.hold(s, wish, "Idempotency-Key", "both tabs")
	if len(h.Seats) != 4 || h.Seats[0].Section != "Balcony" {
		t.Errorf("got %+v", h.Seats)
	}
	if again := first.hold(s, wish, "Idempotency-Key", "both tabs"); again.ID != h.ID {
		t.Errorf("the second tab got %s, the first %s", again.ID, h.ID)
	}
	first.get(s, "/e/evening/queue").wantText("Your seats are reserved", `href="/e/evening/checkout"`)
}

func TestARefusedWishOffersChoicesThatCanBeSentBack(t *testing.T) {
	s := newTestCluster(t, hallSpec("evening")).serve()
	var refusal server.ErrorResponse
	wish := seatwish.Wish{Count: 7, Sections: []int{1}}
	newBrowser(t).requestHold(s, shop.CreateHoldRequest{Wish: &wish}).
		wantError(http.StatusConflict, "wish_unmet").
		into(&refusal)
	want := []struct {
		seats   int
		section string
		price   int64
	}{{7, "Parkett", 5000}, {6, "Balcony", 0}}
	if len(refusal.Error.Choices) != len(want) {
		t.Fatalf("got %+v", refusal.Error.Choices)
	}
	for i, c := range refusal.Error.Choices {
		h := newBrowser(t).hold(s, shop.CreateHoldRequest{Wish: &c.Wish})
		if len(h.Seats) != want[i].seats || h.Seats[0].Section != want[i].section ||
			h.Seats[0].PriceMinor != want[i].price || c.PriceMinor != want[i].price {
			t.Errorf("%+v got %+v", c, h.Seats)
		}
	}
	wish.OrAnywhere = true
	newBrowser(t).hold(s, shop.CreateHoldRequest{Wish: &wish})

	for field, bad := range map[string]shop.CreateHoldRequest{
		"wish":                 {Wish: &wish, Seats: []holdfast.SeatIndex{1}},
		"wish.count":           {Wish: &seatwish.Wish{Count: 257}},
		"wish.wheelchairs":     {Wish: &seatwish.Wish{Count: 2, Wheelchairs: 1}},
		"wish.price_max_minor": {Wish: &seatwish.Wish{Count: 2, PriceMaxMinor: -1}},
		"wish.sections":        {Wish: &seatwish.Wish{Count: 2, Sections: make([]int, 8)}},
	} {
		newBrowser(t).requestHold(s, bad).want(http.StatusBadRequest).into(&refusal)
		if refusal.Error.Field != field {
			t.Errorf("got %+v, want an error in %s", refusal.Error, field)
		}
	}
}

func TestWishesWithoutJavaScript(t *testing.T) {
	const (
		room = "/e/evening/queue"
		form = "/e/evening/wish"
	)
	spec := queuedSpec("evening")
	spec.Sections[1].Tier = eventspec.TierOf(0)
	s := newTestCluster(t, spec).serve()
	lucky := newBrowser(t)
	late := newBrowser(t)
	undecided := newBrowser(t)
	for _, b := range []*browser{lucky, late, undecided} {
		b.join(s)
		b.get(s, room).wantText(`href="` + form + `"`)
		b.form(s, form, form, url.Values{"count": {"4"}, "together": {"1"}, "price": {"5000"}, "section": {"1", "", "0"}}).
			wantRedirect(room)
	}
	lucky.get(s, form).wantText(`value="4" checked`, `value="5000" selected`, `selected>Balcony`)
	lucky.get(s, room+"/shared").wantNoText("Change my wish", `value="4" checked`)
	undecided.form(s, form, form, url.Values{"remove": {"1"}}).wantRedirect(room)

	s.admit(3)
	undecided.get(s, room).wantText(`name="count" value="3"`) // so that any number of best seats takes three taps
	undecided.form(s, room, room, url.Values{"count": {"3"}}).wantRedirect("/e/evening/seats?count=3")
	undecided.get(s, "/e/evening/seats?count=3").wantText(`value="3" selected`)
	lucky.get(s, room).wantText("Reserve my seats")
	lucky.form(s, room, room, nil).wantRedirect("/e/evening/checkout")
	lucky.get(s, "/e/evening/checkout").wantText("Balcony", "€200.00")
	lucky.get(s, form).wantNoText("Remove my wish") // a wish is used once

	next := late.form(s, room, room, nil).want(http.StatusSeeOther).header.Get("Location")
	if !strings.HasPrefix(next, "/e/evening/seats?") {
		t.Fatalf("a wish that nothing fits leads to %s", next)
	}
	choices := late.get(s, next).wantText("No available seats match your wish.", "4 seats together", "€50.00 each", "1 seat<")
	late.form(s, next, "/e/evening/hold", url.Values{"wish": {choices.find(`name="wish" value="([^"]+)"`)}}).
		wantRedirect("/e/evening/checkout")
	late.get(s, "/e/evening/checkout").wantText("Parkett", "€200.00")

	undecided.get(s, "/e/evening/seats?choices=2.0.0.1.0.99_2.0.0.1.0.-1_x_2").
		want(http.StatusOK).
		wantNoText(`name="wish"`)
}

func TestAWishOffersNoSectionThatIsOffSale(t *testing.T) {
	presale := eventspec.Phase{Name: "friends", WaitingRoom: true,
		Allocations: []holdfast.AllocationIndex{1}}
	for name, c := range map[string]struct {
		change          func(*eventspec.Spec)
		offered, hidden string
	}{
		"kept for friends":  {func(*eventspec.Spec) {}, ">Floor", ">Balcony"},
		"wheelchair spaces": {func(s *eventspec.Spec) { s.Accessible.Allocation = 1 }, ">Balcony", ""},
		"their presale":     {func(s *eventspec.Spec) { s.Phases = []eventspec.Phase{presale} }, ">Balcony", ">Floor"},
	} {
		t.Run(name, func(t *testing.T) {
			spec := queuedSpec("evening")
			spec.Allocations[0].Spans = append(spec.Allocations[0].Spans, eventspec.Span{Section: 1, Last: 5})
			g := newEmptyCluster(t, testcluster.Config{})
			presale.Opens.UnixMs = g.cluster.Wall().Add(time.Minute).UnixMilli()
			c.change(&spec)
			applied, err := eventplan.Put(t.Context(), g.client, spec)
			must(t, err)
			g.event = applied.EventRef
			must(t, queue.Open(t.Context(), g.client, g.event))
			s := g.serve()
			until(t, "the seats are known", func() bool { return s.cachedEvent().Summary(time.Now()).SeatsKnown })
			page := newBrowser(t).get(s, "/e/evening/wish").wantText(">Parkett", c.offered)
			if c.hidden != "" {
				page.wantNoText(c.hidden)
			}
		})
	}
}
