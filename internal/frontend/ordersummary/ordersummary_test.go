package ordersummary_test

import (
	"errors"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend/ordersummary"
	"github.com/holdfast-db/holdfast/internal/testcluster"
)

func TestTicketsValid(t *testing.T) {
	for state := holdfast.OrderState(0); state <= holdfast.OrderCancelled; state++ {
		s := ordersummary.Summary{State: state}
		if got, want := s.TicketsValid(), state == holdfast.OrderPaid; got != want {
			t.Errorf("%s: %v", state, got)
		}
		if s.Disputed = true; s.TicketsValid() {
			t.Errorf("%s and disputed: valid", state)
		}
	}
}

// An OrderReader caches events, but must read an event again for an order that was placed after the event changed.
func TestSummary(t *testing.T) {
	cluster := testcluster.New(t, testcluster.Config{})
	c, ctx := cluster.Client(), t.Context()
	spec := eventspec.Spec{Name: "concert", Title: "Spring Concert", Currency: "eur", Tiers: []eventspec.Tier{{Name: "seat", PriceMinor: 4950}},
		Sections:  []eventspec.Section{{Name: "Stalls", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "A", First: 1, Seats: 3}}}},
		HoldRules: eventspec.HoldRules{SkipCoolDown: true, ManyOpenHolds: true}, PaymentRules: eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "sandbox", AllowInvoices: true, FeePerOrderMinor: 100}}
	event, book := cluster.LoadEvent(spec), ordersummary.NewOrderReader(c)
	buy := func(seats ...holdfast.SeatIndex) holdfast.OrderID {
		t.Helper()
		h, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: holdfast.BuyerID{1}, Selections: []client.Selection{client.SeatIndexes(seats)}})
		if err != nil {
			t.Fatal(err)
		}
		quote, err := c.Quote(ctx, event, h.ID, holdfast.PromoCode{})
		if err == nil {
			_, err = c.Sell(ctx, client.SellRequest{Event: event, Hold: h.ID, SaleKind: holdfast.SoldByInvoice, Amount: quote.Total})
		}
		if err != nil {
			t.Fatal(err)
		}
		return h.ID.Order()
	}
	order := buy(0, 2)
	s, err := book.Summary(ctx, event, order)
	if err != nil {
		t.Fatal(err)
	}
	if s.Title != "Spring Concert" || s.EventName != "concert" || s.State != holdfast.OrderPaid || !s.TicketsValid() || s.Order != order || s.LogIndex == 0 || s.SoldAt.IsZero() ||
		s.Total.AmountMinor != 10_000 || len(s.LineItems) != 2 || s.LineItems[1].Kind != holdfast.LineItemFee || s.LineItems[1].Amount.AmountMinor != 100 {
		t.Errorf("the summary is %+v", s)
	}
	if len(s.Seats) != 2 || s.Seats[1] != (ordersummary.Seat{Unit: 2, Label: "Stalls, row A, seat 3", Live: true, Section: "Stalls", Row: "A", Number: "3"}) {
		t.Errorf("its seats are %+v", s.Seats)
	}
	spec.Sections[0].Rows = append(spec.Sections[0].Rows, eventspec.Row{Label: "B", First: 1, Seats: 3})
	if _, err := c.ApplyEvent(ctx, spec); err != nil {
		t.Fatal(err)
	}
	s, err = book.Summary(ctx, event, buy(4))
	if err != nil || s.Seats[0].Label != "Stalls, row B, seat 2" {
		t.Errorf("a new seat has the label %+v, %v", s.Seats, err)
	}
	if _, err := book.Summary(ctx, event, holdfast.OrderID{9}); !errors.Is(err, holdfast.NotFound) {
		t.Errorf("an unknown order returned %v", err)
	}
}
