package query

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
	"github.com/holdfast-db/holdfast/internal/testkit/golden"
)

// The keys of requests and answers are the names of their fields, so renaming a field changes the wire format, and
// nodes and clients of different builds would lose its value. Keep the old key with a tag, as in `cbor:"OldName"`.
func TestWireFormatIsPinned(t *testing.T) {
	var reads strings.Builder
	structs := map[string]string{}
	var describe func(reflect.Type) string
	describe = func(typ reflect.Type) string {
		switch {
		case typ == reflect.TypeFor[time.Time]() || typ == reflect.TypeFor[time.Duration]():
			return typ.String()
		case typ == reflect.TypeFor[eventspec.Spec](): // its package pins it
			return typ.String()
		case typ.Kind() == reflect.Pointer:
			return describe(typ.Elem())
		case typ.Kind() == reflect.Slice:
			return "[]" + describe(typ.Elem())
		case typ.Kind() == reflect.Array:
			return fmt.Sprintf("[%d]%s", typ.Len(), describe(typ.Elem()))
		case typ.Kind() != reflect.Struct:
			return typ.Kind().String()
		}
		var lines []string
		for key, field := range keysOf(t, typ) {
			lines = append(lines, fmt.Sprintf("  %s %s\n", key, describe(field)))
		}
		slices.Sort(lines)
		structs[typ.String()] = strings.Join(lines, "")
		return typ.String()
	}
	for _, r := range All() {
		fmt.Fprintf(&reads, "%s: %s -> %s\n", r.Name, describe(r.Request), describe(r.Answer))
	}
	for _, name := range slices.Sorted(maps.Keys(structs)) {
		fmt.Fprintf(&reads, "\n%s\n%s", name, structs[name])
	}
	golden.Compare(t, "testdata/wire.txt", reads.String())
}

// keysOf returns the type of each key of a struct. If two fields had one key, the encoder would silently drop one or
// both.
func keysOf(t *testing.T, typ reflect.Type) map[string]reflect.Type {
	keys := map[string]reflect.Type{}
	for f := range typ.Fields() {
		key, _, _ := strings.Cut(cmp.Or(f.Tag.Get("cbor"), f.Tag.Get("json")), ",")
		own := map[string]reflect.Type{cmp.Or(key, f.Name): f.Type}
		if !f.IsExported() || key == "-" {
			continue
		} else if f.Anonymous && key == "" {
			own = keysOf(t, f.Type)
		}
		for key, field := range own {
			if keys[key] != nil {
				t.Errorf("%s has the key %s twice", typ, key)
			}
			keys[key] = field
		}
	}
	return keys
}

func TestPagesAreFullAndNeverMissing(t *testing.T) {
	for _, c := range []struct {
		items []int
		size  func(int) int
		want  string
	}{
		{nil, nil, "[]"},
		{[]int{1, 2, 3}, nil, "[1 2 3]"},
		{[]int{1, 2, 3, 4}, nil, "[1 2 3][4]"},
		{[]int{5, 1, 2, 1}, func(n int) int { return n }, "[5][1 2][1]"},
	} {
		got := ""
		err := InPages(slices.Values(c.items), 3, c.size, func(page []int) error {
			got += fmt.Sprint(page)
			return nil
		})
		if err != nil || got != c.want {
			t.Errorf("%v gave %s, %v, want %s", c.items, got, err, c.want)
		}
	}
}

func TestTheLargestLeaseRequestFits(t *testing.T) {
	q := LeaseRequest{Worker: strings.Repeat("w", workerBytesMax), Account: strings.Repeat("a", holdfast.NameBytesMax),
		InProgress: slices.Repeat([]holdfast.EffectID{math.MaxUint64}, LeasesMax)}
	if _, err := LeaseEffects.Row.DecodeRequest(codec.Append(nil, q)); err != nil {
		t.Error(err)
	}
}

func TestEveryWallTimeArrives(t *testing.T) {
	for _, ms := range []int64{math.MinInt64, 0, 1, 1_798_000_000_123, 1_798_000_000_999, math.MaxInt64} {
		sent := holdfast.Order{SoldAt: holdfast.WallTime(ms)}
		if got, err := DecodeAnswer(Order, codec.EncodeAnswer(sent), Origin{}); err != nil || got.SoldAt != sent.SoldAt {
			t.Errorf("%v arrived as %v, %v", sent.SoldAt, got.SoldAt, err)
		}
	}
}

func FuzzDecodeRequest(f *testing.F) {
	for _, r := range All() {
		f.Add(codec.Append(nil, reflect.New(r.Request).Interface()))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, r := range All() {
			if _, err := r.DecodeRequest(b); err != nil && holdfast.KindOf(err) != holdfast.Invalid {
				t.Errorf("%s: %v", r.Name, err)
			}
		}
	})
}

// BenchmarkAnswers encodes and decodes the answers on a sale's path.
func BenchmarkAnswers(b *testing.B) {
	eur := holdfast.Money{AmountMinor: 10_300, Currency: "eur"}
	seats := []holdfast.SeatIndex{40_000, 40_001}
	prices := []holdfast.SeatPrice{{AmountMinor: 5000}, {AmountMinor: 5000}}
	items := []holdfast.LineItem{{Kind: holdfast.LineItemSeats, AmountMinor: 10_000},
		{Kind: holdfast.LineItemFee, AmountMinor: 300}}
	quote := holdfast.Quote{LineItems: items, Total: eur, Mode: holdfast.ModeLive, Account: "acct_1"}
	order := holdfast.Order{Seats: seats, Amount: eur, EmailHash: holdfast.EmailHash{1},
		Payment: "pi_3OaBcDeFgHiJkLmN0pQrStUv", SoldAt: holdfast.WallTime(1_798_000_000_123),
		Ledger: holdfast.Ledger{Captured: 10_300, NetSales: 10_300}, RemainingMinor: 10_300}
	for read, answer := range map[*Row]any{
		Hold.Row:    HoldAnswer{Hold: holdfast.Hold{Seats: seats, Prices: prices, Amount: eur, Quote: &quote}},
		Quote.Row:   quote,
		Visitor.Row: holdfast.Visitor{Holds: make([]holdfast.HoldID, 1)},
		Order.Row:   order,
		Orders.Row:  slices.Repeat([]holdfast.Order{order}, 128),
		Seats.Row:   holdfast.SeatMap{States: make([]holdfast.SeatState, 90_000)},
	} {
		b.Run(read.Name, func(b *testing.B) {
			for b.Loop() {
				encoded := codec.EncodeAnswer(answer)
				if err := read.DecodeAnswerInto(reflect.New(read.Answer).Interface(), encoded, Origin{}); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func TestDaysOfARequestAreLimited(t *testing.T) {
	for _, q := range []DaysRequest{{Count: DaysMax}, {Count: DaysByShowMax, ByShow: true}} {
		if err := q.Validate(); err != nil {
			t.Errorf("%+v: %v", q, err)
		}
		q.Count++
		if err := q.Validate(); !errors.Is(err, holdfast.Invalid) {
			t.Errorf("%+v: %v, want %v", q, err, holdfast.Invalid)
		}
	}
}
