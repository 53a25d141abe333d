package sales

import (
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestTicketsShowWhatWasPaidForThem(t *testing.T) {
	spec := eventspec.Spec{Tiers: []eventspec.Tier{{}}, Sections: []eventspec.Section{{Tier: eventspec.TierOf(0), Capacity: 3}}}
	spec.AddExtra("Parking", 800, 1, 1)
	layout, err := eventspec.NewLayout(&spec, []eventspec.Growth{{Count: 3}, {Section: 1, Count: 1}})
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		now            eventspec.PaymentRules
		fees, discount int64
		want           []int64
	}{
		"fee per ticket":    {eventspec.PaymentRules{FeePerUnitMinor: 100}, 200, 0, []int64{6000, 3000, 0, 800}},
		"fee per order":     {eventspec.PaymentRules{FeePerOrderMinor: 300}, 300, 0, []int64{6050, 3050, 0, 800}},
		"discount":          {eventspec.PaymentRules{}, 0, -4800, []int64{2950, 1450, 0, 400}},
		"fees raised later": {eventspec.PaymentRules{FeeBps: 2000}, 960, 0, []int64{6490, 3190, 0, 880}},
	} {
		o := holdfast.Order{Seats: []holdfast.SeatIndex{0, 1, 2, 3},
			Prices: []holdfast.SeatPrice{{AmountMinor: 5900}, {AmountMinor: 2900}, {}, {AmountMinor: 800}},
			LineItems: []holdfast.LineItem{{Kind: holdfast.LineItemSeats, AmountMinor: 9600},
				{Kind: holdfast.LineItemDiscount, AmountMinor: c.discount}, {Kind: holdfast.LineItemFee, AmountMinor: c.fees}}}
		spec.PaymentRules = c.now
		if got := FullPrices(&o, spec, layout); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
