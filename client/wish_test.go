package client_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

func TestAWishIsHeldOrAnsweredWithChoices(t *testing.T) {
	cluster := testcluster.New(t, testcluster.Config{})
	event := cluster.LoadEvent(eventspec.Spec{Name: "evening", Currency: "eur",
		Tiers:        []eventspec.Tier{{Name: "front", PriceMinor: 5000}, {Name: "back", PriceMinor: 3000}},
		PaymentRules: eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "main", FeePerUnitMinor: 200},
		Sections: []eventspec.Section{
			{Name: "stalls", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "A", First: 1, Seats: 2}}},
			{Name: "circle", Tier: eventspec.TierOf(1), Rows: []eventspec.Row{{Label: "B", First: 1, Seats: 2}}}},
	})
	c := cluster.Client()

	// The maximum price includes the fee.
	wish := client.Wish{Count: 2, Sections: []string{"Stalls", ""}, PriceMaxMinor: 5000}
	h, err := c.Hold(t.Context(), holdOf(event, 1, wish))
	if err != nil || !slices.Equal(h.Seats, []holdfast.SeatIndex{2, 3}) {
		t.Fatalf("got %v, %v, want %+v", h.Seats, err, []holdfast.SeatIndex{2, 3})
	}
	_, err = c.Hold(t.Context(), holdOf(event, 2, wish))
	no, _ := errors.AsType[*holdfast.Refusal](err)
	if !errors.Is(err, holdfast.WishUnmet) ||
		!slices.Equal(no.Choices, []holdfast.WishChoice{{Count: 2, Adjacent: true, PriceMinor: 5200}}) {
		t.Fatalf("got %#v", err)
	}
	h, err = c.Hold(t.Context(), holdOf(event, 2, client.Choice(no.Choices[0])))
	if err != nil || h.Total().AmountMinor != 2*5200 {
		t.Errorf("got %v for %v, %v, want h.Total().AmountMinor = %v", h.Seats, h.Total(), err, 2*5200)
	}

	_, err = c.Hold(t.Context(), holdOf(event, 3, client.Wish{Count: 1, Wheelchairs: 1}))
	wantInvalid(t, err, "wheelchairs", "no wheelchair spaces")
	_, err = c.Hold(t.Context(), holdOf(event, 3, client.Wish{Count: 1}, client.Best{Count: 1}))
	wantInvalid(t, err, "selections", "only add-ons")
}
