package sales

import (
	"bytes"
	"errors"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frame"
)

func TestTicketsAddUpToTheirOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		amount, bps := rapid.Int64Range(0, eventspec.PriceMinorMax), rapid.Uint16Max(eventspec.BpsMax)
		o, seats := Order{State: holdfast.OrderPaid}, int64(0)
		for i, price := range rapid.SliceOfN(amount, 1, 12).Draw(t, "prices") {
			o.Seats, o.Prices = append(o.Seats, holdfast.SeatIndex(i)), append(o.Prices, holdfast.SeatPrice{AmountMinor: price})
			if seats += price; i > 0 && rapid.Bool().Draw(t, "refunded") {
				o.Refunded = append(o.Refunded, o.Seats[i])
			}
		}
		rules := eventspec.PaymentRules{FeePerOrderMinor: amount.Draw(t, "fee"), TaxBps: bps.Draw(t, "tax"),
			TaxIncluded: rapid.Bool().Draw(t, "included")}
		q := rules.Quote(seats, len(o.Seats), &eventspec.Promo{Bps: bps.Draw(t, "discount")})
		if o.LineItems, o.RemainingMinor = q.LineItems(), q.TotalMinor; o.Refunded != nil {
			o.RemainingMinor = rapid.Int64Range(0, q.TotalMinor).Draw(t, "remaining")
		}
		rest := []int64{q.SeatsMinor, -q.DiscountMinor, q.FeeMinor, q.TaxMinor, q.TaxIncludedMinor, q.TotalMinor, o.RemainingMinor}
		for i, a := range o.Split(nil) {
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

func TestHistoryIsBoundedAndEven(t *testing.T) {
	const hourMs = 60 * minuteMs
	var a, copied Activity
	var before []Sample
	for ms := int64(250); ms <= hourMs; ms += 250 {
		if a.Record(Sample{AtMs: ms, Tail: uint32(ms)}); ms == hourMs/2 {
			copied, before = a, a.Samples()
		}
	}
	all := a.Samples()
	if len(all) != samplesMax || all[0].AtMs != 750 || all[len(all)-1].Tail != hourMs {
		t.Fatal(all)
	}
	for i, s := range all[1:] {
		if gap := s.AtMs - all[i].AtMs; gap > minuteMs || s.AtMs > hourMs-minuteMs && gap > 1000 {
			t.Errorf("a gap of %d ms before %+v", gap, s)
		}
	}
	if !slices.Equal(copied.Samples(), before) {
		t.Error("a copy has changed with the original")
	}
}

func TestActivitySurvivesASnapshot(t *testing.T) {
	a, read := Activity{DropOuts: DropOuts{1, 2, 3, 4}, Message: "Türen auf"}, Activity{}
	a.Record(Sample{1000, 9, 5, 3})
	a.Record(Sample{2000, 19, 15, 13})
	var snapshot bytes.Buffer
	w := frame.NewWriter(&snapshot)
	w.Begin(1)
	a.Write(w)
	_, err := w.Finish()
	r := frame.NewReader(&snapshot, func(uint8) string { return "activity" })
	r.Begin(1)
	read.Read(r)
	if err := errors.Join(err, r.Finish()); err != nil || !reflect.DeepEqual(a, read) {
		t.Errorf("%+v, %v", read, err)
	}
}
