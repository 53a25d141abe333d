package frontend_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

// A count and an amount belong together, and the rows add up, also if credit has lowered the amount to pay.
func TestBillAddsUp(t *testing.T) {
	spec := eventspec.Spec{Name: "concert", Currency: "eur", Tiers: []eventspec.Tier{{Name: "A"}, {Name: "B"}},
		Sections:     []eventspec.Section{{Name: "Floor", Tier: eventspec.TierOf(0), Capacity: 9}},
		PaymentRules: eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "sandbox", FeeName: "Service"}}
	ticket := func(tier holdfast.TierIndex, price int64) holdfast.Ticket {
		return holdfast.Ticket{Tier: tier, Amounts: holdfast.Amounts{PriceMinor: price, FeesMinor: 10, TaxMinor: 1}}
	}
	tickets := []holdfast.Ticket{ticket(0, 500), ticket(1, 500), ticket(0, 300), ticket(0, 500)}
	cluster := testcluster.New(t, testcluster.Config{})
	event, err := cluster.Client().Event(t.Context(), cluster.LoadEvent(spec))
	if err != nil {
		t.Fatal(err)
	}
	bill := ordersummary.NewBill(&spec, event.Layout, tickets, holdfast.Amounts{FeesMinor: 70, TaxMinor: 7}, 0,
		holdfast.Money{AmountMinor: 1900})
	const want = "[{A   2 1022} {B   1 511} {A   1 311} {Order fee   0 77} {Credit   0 -21}]"
	if got := fmt.Sprint(bill.LineItems); got != want {
		t.Errorf("the rows are %s, want %s", got, want)
	}
}

// Tickets are listed at their advertised prices, less the order fee, however the amounts were rounded. If the organizer then changes a fee,
// even by little, an old order does not get the new price with the difference as "Rounding".
func TestBillKnowsItsFeesExactly(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	spec := eventspec.Spec{Name: "concert", Currency: "eur", Tiers: []eventspec.Tier{{Name: "A"}},
		Sections: []eventspec.Section{{Name: "Floor", Tier: eventspec.TierOf(0), Capacity: 9}}}
	cluster := testcluster.New(t, testcluster.Config{})
	event, err := cluster.Client().Event(t.Context(), cluster.LoadEvent(spec))
	if err != nil {
		t.Fatal(err)
	}
	for range 2000 {
		spec.PaymentRules = eventspec.PaymentRules{
			FeePerUnitMinor:  random.Int64N(400),
			FeePerOrderMinor: random.Int64N(400),
			FeeBps:           uint16(random.IntN(1500)),
			TaxBps:           uint16(random.IntN(2700)),
			TaxIncluded:      random.IntN(2) == 0,
		}
		price := 1000 + random.Int64N(9000)
		lines := make([]eventspec.Line, 1+random.IntN(8))
		basket := eventspec.Basket{Currency: spec.Currency}
		for i := range lines {
			lines[i].PriceMinor = price
			basket.Add(price, false)
		}
		quote := spec.PaymentRules.Quote(basket, &eventspec.Promo{Bps: uint16(random.IntN(2) * random.IntN(9000))})
		quote.Split(lines, func(int) bool { return false }, spec.Currency)
		fee := quote.AmountsOf(quote.OrderFee())
		charged := quote.DiscountMinor
		var tickets []holdfast.Ticket
		for _, line := range lines {
			tickets = append(tickets, holdfast.Ticket{Amounts: quote.AmountsOf(line)})
			charged += quote.AmountsOf(line).Total()
		}
		check := func(when string, want int64) {
			bill := ordersummary.NewBill(&spec, event.Layout, tickets, fee, 0,
				holdfast.Money{AmountMinor: quote.TotalMinor})
			if bill.LineItems[0].AmountMinor != want {
				t.Fatalf("%s, with %+v: the rows are %v, want %d first", when, spec.PaymentRules, bill.LineItems, want)
			}
		}
		alone := spec.PaymentRules.Quote(eventspec.Basket{PriceMinor: price, PricedTickets: 1, Currency: spec.Currency}, nil)
		check("at the sale", int64(len(lines))*(spec.FullPrice(0, price)-alone.AmountsOf(alone.OrderFee()).Total()))
		spec.PaymentRules.FeePerUnitMinor += 5
		check("after a change of the fee", charged)
	}
}

// An OrderReader caches events, but must read an event again for an order that was placed after the event changed.
func TestSummary(t *testing.T) {
	cluster := testcluster.New(t, testcluster.Config{})
	c := cluster.Client()
	ctx := t.Context()
	spec := eventspec.Spec{
		Name:     "concert",
		Title:    "Spring Concert",
		Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "seat", PriceMinor: 4950}},
		Sections: []eventspec.Section{
			{Name: "Stalls", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "A", First: 1, Seats: 3}}},
		},
		HoldRules: eventspec.HoldRules{
			SkipCoolDown:  true,
			ManyOpenHolds: true,
		},
		PaymentRules: eventspec.PaymentRules{
			Mode:             holdfast.ModeTest,
			Account:          "sandbox",
			AllowInvoices:    true,
			FeePerOrderMinor: 100,
		},
	}
	event := cluster.LoadEvent(spec)
	book := ordersummary.NewOrderReader(c)
	buy := func(seats ...holdfast.SeatIndex) holdfast.OrderID {
		t.Helper()
		h, err := c.Hold(ctx, client.HoldRequest{
			Event:      event,
			Buyer:      holdfast.BuyerID{1},
			Selections: []client.Selection{client.SeatIndexes(seats)},
		})
		if err != nil {
			t.Fatal(err)
		}
		quote, err := c.Quote(ctx, event, h.ID, holdfast.PromoCode{})
		if err == nil {
			_, err = c.Sell(ctx, client.SellRequest{
				Event:    event,
				Hold:     h.ID,
				SaleKind: holdfast.SoldByInvoice,
				Amount:   quote.Total,
			})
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
	purchase, err := book.Purchase(ctx, event, order)
	if err != nil {
		t.Fatal(err)
	}
	if s.Title != "Spring Concert" || s.EventName != "concert" || s.State != holdfast.OrderPaid || !s.TicketsValid() ||
		s.ID != order ||
		s.LogPosition.Index == 0 ||
		s.SoldAt.IsZero() ||
		s.Amount.AmountMinor != 10_000 ||
		fmt.Sprint(purchase.Bill(locale.English).LineItems) != "[{Tickets   2 9900} {Order fee   0 100}]" {
		t.Errorf("the summary is %+v", s)
	}
	if len(s.Tickets) != 2 || s.Tickets[1].Label != "Stalls, row A, seat 3" ||
		s.Tickets[1].Name != s.Code.String()+"-2" {
		t.Errorf("its seats are %+v", s.Tickets)
	}
	spec.Sections[0].Rows = append(spec.Sections[0].Rows, eventspec.Row{Label: "B", First: 1, Seats: 3})
	if _, err := eventplan.Put(ctx, c, spec); err != nil {
		t.Fatal(err)
	}
	s, err = book.Summary(ctx, event, buy(4))
	if err != nil || s.Tickets[0].Label != "Stalls, row B, seat 2" {
		t.Errorf("a new seat has the label %+v, %v, want s.Tickets[0].Label = %q",
			s.Tickets, err, "Stalls, row B, seat 2")
	}
	if _, err := book.Summary(ctx, event, holdfast.OrderID{9}); !errors.Is(err, holdfast.NotFound) {
		t.Errorf("an unknown order returned %v, want %v", err, holdfast.NotFound)
	}
}
