package sales

import (
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

func TestTicketsShowWhatWasPaidForThem(t *testing.T) {
	spec := command.EventSpec{Tiers: []command.Tier{{}}, Sections: []command.Section{{Capacity: 3}}}
	spec.AddExtra("Parking", 800, 1, 1)
	layout, err := command.NewLayout(&spec, []command.Growth{{Count: 3}, {Section: 1, Count: 1}})
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		now            command.PaymentRules
		fees, discount int64
		want           []int64
	}{
		"fee per ticket":    {command.PaymentRules{FeePerUnitMinor: 100}, 200, 0, []int64{6000, 3000, 0, 800}},
		"fee per order":     {command.PaymentRules{FeePerOrderMinor: 300}, 300, 0, []int64{6050, 3050, 0, 800}},
		"discount":          {command.PaymentRules{}, 0, -4800, []int64{2950, 1450, 0, 400}},
		"fees raised later": {command.PaymentRules{FeeBps: 2000}, 960, 0, []int64{6490, 3190, 0, 880}},
	} {
		o := Order{Seats: []holdfast.SeatIndex{0, 1, 2, 3},
			Prices: []command.SeatPrice{{AmountMinor: 5900}, {AmountMinor: 2900}, {}, {AmountMinor: 800}},
			LineItems: []command.LineItem{{Kind: holdfast.LineItemSeats, AmountMinor: 9600},
				{Kind: holdfast.LineItemDiscount, AmountMinor: c.discount}, {Kind: holdfast.LineItemFee, AmountMinor: c.fees}}}
		spec.PaymentRules = c.now
		if got := o.FullPrices(spec, layout); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
