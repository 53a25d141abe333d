package sales

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestTicketsAddUpToTheirOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		amount, bps := rapid.Int64Range(0, eventspec.PriceMinorMax), rapid.Uint16Max(eventspec.BpsMax)
		o, seats := holdfast.Order{State: holdfast.OrderPaid}, int64(0)
		for i, price := range rapid.SliceOfN(amount, 1, 12).Draw(t, "prices") {
			o.Seats, o.Prices = append(o.Seats, holdfast.SeatIndex(i)), append(o.Prices, holdfast.SeatPrice{AmountMinor: price})
			if seats += price; i > 0 && rapid.Bool().Draw(t, "refunded") {
				o.Refunded = append(o.Refunded, o.Seats[i])
			}
		}
		rules := eventspec.PaymentRules{FeePerOrderMinor: amount.Draw(t, "fee"), TaxBps: bps.Draw(t, "tax"),
			TaxIncluded: rapid.Bool().Draw(t, "included")}
		q := rules.Quote(seats, len(o.Seats), &eventspec.Promo{Bps: bps.Draw(t, "discount")})
		if o.LineItems, o.RemainingMinor = q.Amounts().LineItems(), q.TotalMinor; o.Refunded != nil {
			o.RemainingMinor = rapid.Int64Range(0, q.TotalMinor).Draw(t, "remaining")
		}
		rest := []int64{q.SeatsMinor, -q.DiscountMinor, q.FeeMinor, q.TaxMinor, q.TaxIncludedMinor, q.TotalMinor, o.RemainingMinor}
		for i, a := range Split(&o, nil) {
			for k, part := range []int64{a.Price, a.Discount, a.Fees, a.Tax, a.TaxIncluded, a.Total, a.Revenue} {
				rest[k] -= part
			}
			if a.Price != o.Prices[i].AmountMinor || a.Revenue < 0 || o.Refunded == nil && a.Revenue != a.Total ||
				slices.Contains(o.Refunded, o.Seats[i]) && a.Revenue != 0 {
				t.Fatalf("ticket %d: %+v", i, a)
			}
		}
		if slices.Max(rest) != 0 || slices.Min(rest) != 0 {
			t.Fatalf("left over: %v", rest)
		}
	})
}

func TestSeriesKeepsEachSaleInItsInterval(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		times := rapid.SliceOfN(rapid.Int64Range(0, 1<<35), 1, 50).Draw(t, "times")
		slices.Sort(times)
		var s Series
		for _, ms := range times {
			s.add(ms, 2)
		}
		want := make([]int, len(s.Sold))
		for _, ms := range times {
			want[(ms-s.FromMs)/s.StepMs] += 2
		}
		if len(s.Sold) > intervalsMax || !slices.Equal(s.Sold, want) {
			t.Fatalf("%+v, want %v", s, want)
		}
	})
}
