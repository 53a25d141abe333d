package frontend_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// The boxes come first, so that best available would begin with them. Their seats are 0 to 3, and 4 to 9.
const boxesFile = `name: first
title: Gala
organization: acme
venue: {name: Hall, time_zone: UTC}
starts: 2091-05-02 20:00
currency: eur
exchanges: {enabled: true}
resale: {enabled: true}
tiers: [{name: Box, price: "75.00"}, {name: Stalls, price: "30.00"}]
sections:
  - {name: Box 1, tier: Box, rows: "A-B x 2", whole: true}
  - {name: Box 2, tier: Box, rows: "A x 6", whole: true}
  - {name: Stalls, tier: Stalls, rows: "A x 4"}
` + webtest.WithoutFees

func TestABoxIsSoldOnlyWhole(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, boxesFile)
	hold := func(request shop.CreateHoldRequest) webtest.Response {
		return webtest.NewBrowser(t).API(s.Frontend, "POST", "/api/v1/events/first/holds", request)
	}
	wantSeats := func(answer webtest.Response, first holdfast.SeatIndex, count int) {
		t.Helper()
		if seats := answer.Want(201).Hold().Seats; len(seats) != count || seats[0].Index != first {
			t.Fatalf("the hold has %+v, want %d seats from %d", seats, count, first)
		}
	}
	hold(shop.CreateHoldRequest{Seats: []holdfast.SeatIndex{0, 1}}).WantError(409, "box_is_whole")
	hold(shop.CreateHoldRequest{Seats: []holdfast.SeatIndex{0, 1, 2, 3, 4}}).WantError(409, "box_is_whole")
	hold(shop.CreateHoldRequest{Best: &shop.BestRequest{Count: 2, Tier: new(0)}}).WantError(409, "box_is_whole")
	hold(shop.CreateHoldRequest{Best: &shop.BestRequest{Count: 4, Section: new(1)}}).WantError(409, "box_is_whole")
	_, err := organizer.Sell.Call(t.Context(), s.Staff, organizer.SellRequest{EventAction: organizer.EventAction{Event: "first"},
		Selection: organizer.Selection{Best: 1, Section: "Box 1"}, By: "cash"})
	if !errors.Is(err, holdfast.BoxIsWhole) {
		t.Errorf("the box office got %v for one seat of a box", err)
	}

	wantSeats(hold(webtest.BestSeats(4)), 10, 4)
	hold(webtest.BestSeats(2)).Want(409)
	wantSeats(hold(shop.CreateHoldRequest{Best: &shop.BestRequest{Count: 6, Tier: new(0)}}), 4, 6)

	buyer := webtest.NewBrowser(t)
	held := buyer.API(s.Frontend, "POST", "/api/v1/events/first/holds", webtest.BestSeats(4)).Want(201).Hold()
	s.Bank.Pay(buyer.Checkout(s.Frontend, held, webtest.AnnsDetails).ClientSecret, "pm_card_visa")
	order := buyer.Confirm(s.Frontend, held).WantPayment("sold").Order
	s.Settle()
	for _, ticket := range s.Order(order).Tickets {
		if ticket.Actions&(holdfast.MayResell|holdfast.MayExchange) != 0 {
			t.Errorf("a seat of a box can be given up alone: %+v", ticket)
		}
	}
	answer, _ := s.Change(buyer, order, checkouthttp.ChangeRequest{Tickets: []int{1}, Tier: "Stalls"}, "")
	answer.Want(409)
}

func TestABlockedSeatIsNoPartOfItsBox(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, boxesFile)
	webtest.StaffCall(s, organizer.BlockSeats,
		organizer.SeatsRequest{EventAction: organizer.EventAction{Event: "first"}, Seats: []string{"Box 2/A/6"}})
	held := webtest.NewBrowser(t).API(s.Frontend, "POST", "/api/v1/events/first/holds", webtest.BestSeats(5)).Want(201).Hold()
	if held.Seats[0].Index != 4 {
		t.Errorf("the hold has %+v, want the second box", held.Seats)
	}
}

func TestABoxIsWholeWithoutTheSeatsThatItsPlanBlocks(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, strings.Replace(boxesFile, `"A x 6"`, `[{row: A, seats: 1-6, blocked: 3-3}]`, 1))
	hold := func(seats ...holdfast.SeatIndex) webtest.Response {
		return webtest.NewBrowser(t).API(s.Frontend, "POST", "/api/v1/events/first/holds", webtest.TheSeats(seats...))
	}
	hold(4, 5).WantError(409, "box_is_whole")
	hold(4, 5, 6, 7, 8, 9).WantError(403, "seat_restricted")
	hold(4, 5, 7, 8, 9).Want(201)
}
