package eventspec_test

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
	"github.com/holdfast-db/holdfast/internal/testkit/golden"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/spectest"
)

func TestDescriptionsSurviveTheRoundTrip(t *testing.T) {
	soak.Check(t, func(t *rapid.T) {
		want := spectest.Filled(t)
		if err := want.Validate(); err != nil {
			t.Fatalf("the generator drew an invalid description: %v", err)
		}
		packed := want.Append(nil)
		got, err := eventspec.Decode(packed)
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("decoded\n%+v\nfrom\n%+v", got, want)
		}
		if again := got.Append(nil); !bytes.Equal(again, packed) {
			t.Fatalf("encoding it again gives %x, want %x", again, packed)
		}
		cut := rapid.IntRange(0, len(packed)-1).Draw(t, "cut")
		if _, err := eventspec.Decode(packed[:cut]); fieldOf(err) != "body" {
			t.Fatalf("truncated to %d of %d bytes, it was accepted", cut, len(packed))
		}
		if _, err := eventspec.Decode(append(packed, 0)); fieldOf(err) != "body" {
			t.Fatalf("with an extra byte: %v", err)
		}
	})
}

// A field's number and type are part of the stored format. Add lines to the golden file, but change none.
func TestFieldNumbersArePinned(t *testing.T) {
	var out strings.Builder
	seen := map[reflect.Type]bool{}
	var list func(reflect.Type)
	list = func(typ reflect.Type) {
		if typ.Kind() == reflect.Slice && typ != reflect.TypeFor[eventspec.Points]() {
			typ = typ.Elem()
		}
		if typ.Kind() != reflect.Struct || seen[typ] {
			return
		}
		seen[typ] = true
		keys := map[string]bool{}
		for f := range typ.Fields() {
			key, options, _ := strings.Cut(f.Tag.Get("cbor"), ",")
			want := "keyasint,omitzero"
			switch {
			case f.Type.Kind() == reflect.Slice && f.Type != reflect.TypeFor[eventspec.Points]():
				want = "keyasint,omitempty"
			case f.Type.Implements(reflect.TypeFor[interface{ IsZero() bool }]()):
			case f.Type.Kind() == reflect.Struct && !f.Type.Comparable():
				want = "keyasint"
			case f.Type.Kind() == reflect.Map || f.Type.Kind() == reflect.Pointer || !f.IsExported():
				t.Errorf("%s.%s: Clone copies only exported values and slices", typ, f.Name)
			}
			if _, err := strconv.Atoi(key); err != nil || keys[key] || options != want {
				t.Errorf("%s.%s needs a number of its own and the options %s", typ, f.Name, want)
			}
			keys[key] = true
			fmt.Fprintf(&out, "%s %s %s %s\n", typ.Name(), key, f.Name, f.Type)
		}
		for f := range typ.Fields() {
			list(f.Type)
		}
	}
	list(reflect.TypeFor[eventspec.Spec]())
	golden.Compare(t, "testdata/fields.txt", out.String())
}

func TestTheEncodingIsPinned(t *testing.T) {
	row := eventspec.Row{Label: "A", Seats: 3, Points: eventspec.Points{{X: 1, Y: 2}, {X: 4, Y: 2}, {X: 7, Y: 2}}}
	const want = "a3" + "016141" + "0303" + "06" + "46" + "0204" + "0403" + "0000"
	if got := hex.EncodeToString(codec.Append(nil, row)); got != want {
		t.Errorf("a row is\n%s, want\n%s", got, want)
	}
}

// eachSlice calls visit for every slice in v, at any depth, the inner ones first.
func eachSlice(v reflect.Value, visit func(reflect.Value)) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			eachSlice(v.Field(i), visit)
		}
	case reflect.Slice:
		for i := range v.Len() {
			eachSlice(v.Index(i), visit)
		}
		visit(v)
	}
}

func TestNilAndEmptyAreAlike(t *testing.T) {
	soak.Check(t, func(t *rapid.T) {
		s := spectest.Any(t)
		want := s.Append(nil)
		eachSlice(reflect.ValueOf(&s).Elem(), func(list reflect.Value) {
			if list.IsNil() {
				list.Set(reflect.MakeSlice(list.Type(), 0, 0))
			}
		})
		if err := s.Validate(); err != nil || !bytes.Equal(s.Append(nil), want) {
			t.Fatalf("with empty slices it is invalid or has other bytes: %v", err)
		}
	})
}

func TestAClonesSlicesAreItsOwn(t *testing.T) {
	soak.Check(t, func(t *rapid.T) {
		s := spectest.Any(t)
		want := s.Append(nil)
		clone := s.Clone()
		if !reflect.DeepEqual(clone, s) {
			t.Fatalf("the clone differs: got %+v, want %+v", clone, s)
		}
		eachSlice(reflect.ValueOf(&clone).Elem(), reflect.Value.Clear)
		if !bytes.Equal(s.Append(nil), want) || eventspec.Equal(s, clone) {
			t.Fatalf("after clearing the clone the original is %x, want %x, unlike the clone", s.Append(nil), want)
		}
	})
}

func TestOtherEncodingsAreRefused(t *testing.T) {
	s := spectest.Priced()
	b := s.Append(nil)
	with := func(field ...byte) []byte { return slices.Concat([]byte{b[0] + 1}, b[1:], field) }
	code := append([]byte{0x50}, s.PaymentRules.Promos[0].Code[:]...)
	for name, b := range map[string][]byte{
		"an unknown field":     with(0x18, 99, 1),
		"a field twice":        with(1, 0x61, 'a'),
		"a zero, written out":  with(19, 0),
		"a hash that is short": bytes.Replace(b, code, []byte{0x41, code[1]}, 1),
		"2^32-1 missing parts": with(18, 0x9a, 0xff, 0xff, 0xff, 0xff),
	} {
		if _, err := eventspec.Decode(b); fieldOf(err) != "body" {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzDecodeSpec(f *testing.F) {
	general := spectest.Wide(0, 1)
	reserved := spectest.Wide(2, 2)
	general.Sections = append(general.Sections, eventspec.Section{Name: "g", Tier: eventspec.TierOf(0), Capacity: 100})
	f.Add(general.Append(nil))
	f.Add(reserved.Append(nil))
	reserved.Queue = eventspec.QueueRules{
		Enabled:   true,
		OpensMs:   1,
		DrawMs:    2,
		SaleMs:    3,
		WorkBits:  4,
		Challenge: eventspec.ChallengeWork,
		Beacon: holdfast.Beacon{
			Kind:      holdfast.BeaconChain,
			PublicKey: [32]byte{5},
			GenesisMs: 6,
			PeriodMs:  1000,
			Round:     7,
		},
	}
	f.Add(reserved.Append(nil))
	withRules := spectest.Priced()
	f.Add(withRules.Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		s, err := eventspec.Decode(b)
		if err != nil {
			if f := fieldOf(err); f == "" || !errors.Is(err, holdfast.Invalid) {
				t.Fatalf("got %v; got f = %q; want f != %q, err = %v", err, f, "", holdfast.Invalid)
			}
			return
		}
		if err := s.Validate(); err != nil {
			t.Fatalf("accepted, but Validate returns %v", err)
		}
		if again := s.Append(nil); !bytes.Equal(again, b) {
			t.Fatalf("encoded again:\n%x\n%x", again, b)
		}
	})
}

func fieldOf(err error) string {
	var e *holdfast.Error
	if !errors.As(err, &e) || e.Kind != holdfast.Invalid {
		return fmt.Sprintf("(%v is not an invalid field)", err)
	}
	return e.Field
}
