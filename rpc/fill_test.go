package rpc_test

import (
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// filler generates test values in which every exported field, including nested ones, has a distinct value. This exposes
// conversions that lose or swap fields. Booleans and enums have too few values to be distinct, so tests run several
// rounds. Each round sets a different boolean to true and varies the enums.
type filler struct {
	round int
	last  uint64 // the last number used
	bools int    // number of booleans so far
}

// roundsMin is how many times a test must at least fill its structs to try every value of the largest enum.
const roundsMin = holdfast.QueueEntryStateCount

// This map has a generator of test values for each type that allows only some values, such as an enum.
var limited map[reflect.Type]func(*filler) any

func init() {
	limited = map[reflect.Type]func(*filler) any{
		reflect.TypeFor[holdfast.Currency](): func(f *filler) any {
			n := f.next()
			return holdfast.Currency([]byte{'a' + byte(n/26%26), 'a' + byte(n%26), 'x'})
		},
		reflect.TypeFor[holdfast.SeatState](): oneOf(holdfast.Available, holdfast.Held, holdfast.Paying, holdfast.Sold,
			holdfast.Blocked),
		reflect.TypeFor[holdfast.CaptureMethod](): oneOf(holdfast.CaptureManual, holdfast.CaptureAutomatic),
		reflect.TypeFor[holdfast.PaymentMode]():   oneOf(holdfast.ModeTest, holdfast.ModeLive),
		reflect.TypeFor[holdfast.EffectKind](): oneOf(holdfast.EffectCheckStatus, holdfast.EffectCapture,
			holdfast.EffectVoid, holdfast.EffectRefund, holdfast.EffectReceipt, holdfast.EffectNotify),
		reflect.TypeFor[holdfast.EffectState](): oneOf(holdfast.EffectPending, holdfast.EffectDeadLettered),
		reflect.TypeFor[holdfast.EffectResult](): oneOf(holdfast.EffectDone, holdfast.EffectFailed,
			holdfast.EffectRetry),
		reflect.TypeFor[holdfast.PaymentMethod](): oneOf(holdfast.InCash, holdfast.ByBankTransfer),
		reflect.TypeFor[command.StaffHold](): func(f *filler) any {
			return command.StaffHold{Types: []holdfast.PriceTypeIndex{1}, SpecVersion: uint32(f.next()),
				Code:       holdfast.AccessCode{1},
				Selections: []command.SeatSelection{{Kind: command.SelectGeneral, Count: 1}},
				Change:     command.OrderChange{Order: filled[holdfast.OrderID](f), Tickets: []holdfast.TicketNumber{2}}}
		},
		reflect.TypeFor[command.PostponeEvent](): func(f *filler) any {
			return command.PostponeEvent{Starts: eventspec.LocalTime{UnixMs: 1e12 + int64(f.next())},
				RefundUntilMs: int64(f.next())}
		},
		reflect.TypeFor[holdfast.RefundReason](): oneOf(holdfast.RefundBuyer, holdfast.RefundOrganizer),
		reflect.TypeFor[holdfast.DisputeState](): oneOf(holdfast.DisputeOpened, holdfast.DisputeWon,
			holdfast.DisputeLost),
		reflect.TypeFor[holdfast.BeaconKind](): oneOf(holdfast.BeaconChain),
		reflect.TypeFor[holdfast.Kind]():       oneOf(holdfast.Kinds()...),
		reflect.TypeFor[error]():               func(f *filler) any { return fmt.Errorf("cause %d", f.next()) },
		// Fields are filled in the order of their declaration, and each Clock is earlier than the one before. So a test
		// case must declare its deadlines before the current time, which puts them in the future.
		reflect.TypeFor[holdfast.Clock]():   func(f *filler) any { return holdfast.Clock(1e12 - 1_234_567*f.next()) },
		reflect.TypeFor[holdfast.ShardID](): func(f *filler) any { return holdfast.ShardID(1 + f.next()%shardsMax) },
		reflect.TypeFor[holdfast.SaleKind](): oneOf(holdfast.SoldByPayment, holdfast.SoldWithoutCharge,
			holdfast.SoldByInvoice),
		reflect.TypeFor[holdfast.QueueChange](): oneOf(holdfast.QueueCeiling, holdfast.QueueRate),
		reflect.TypeFor[time.Duration](): func(f *filler) any {
			return time.Duration(f.next()) * time.Millisecond
		},
		reflect.TypeFor[time.Time](): func(f *filler) any { return time.UnixMilli(1e12 + int64(f.next())) },
		reflect.TypeFor[[]client.Selection](): func(f *filler) any {
			return []client.Selection{filled[client.SeatIndexes](f), filled[client.SeatIndexes](f)}
		},
		// A minimal eventspec.Spec is enough here, because package command tests the encoding of all its fields.
		reflect.TypeFor[*eventspec.Spec](): func(f *filler) any {
			s := filled[eventspec.Spec](f)
			return &s
		},
		reflect.TypeFor[eventspec.Spec](): func(f *filler) any {
			return eventspec.Spec{Name: fmt.Sprint("name-", f.next()), Title: fmt.Sprint("title ", f.next()),
				Currency: "eur",
				Tiers:    []eventspec.Tier{{Name: "one", PriceMinor: int64(f.next())}},
				Sections: []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 10}}}
		},
		reflect.TypeFor[[]eventspec.Growth](): func(f *filler) any {
			first := 1 + uint32(f.next()%9)
			return []eventspec.Growth{{Section: 0, Count: first}, {Section: 0, Count: 10 - first}}
		},
	}
}

func oneOf[T any](values ...T) func(*filler) any {
	return func(f *filler) any { return values[(int(f.next())+f.round)%len(values)] }
}

func filled[T any](f *filler) (v T) {
	f.fill(reflect.ValueOf(&v).Elem())
	return v
}

func (f *filler) next() uint64 {
	f.last++
	return f.last
}

func (f *filler) flag() bool {
	f.bools++
	return f.bools-1 == f.round
}

func (f *filler) fill(v reflect.Value) {
	if q, ok := v.Addr().Interface().(*client.HoldRequest); ok { // a hold's id names its event
		defer func() { q.CommandID = q.CommandID.ForEvent(q.Event.ID) }()
	}
	if d, ok := v.Addr().Interface().(*holdfast.Discount); ok {
		defer func() { *d = withOneKind(*d, f.round) }()
	}
	if make, ok := limited[v.Type()]; ok {
		v.Set(reflect.ValueOf(make(f)))
		return
	}
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(f.flag())
	case reflect.Uint8:
		v.SetUint(1 + (f.next()+uint64(f.round))%255)
	case reflect.Uint16, reflect.Uint32, reflect.Uint64, reflect.Uint:
		v.SetUint(f.next())
	case reflect.Int8:
		v.SetInt(int64(1 + f.next()%127))
	case reflect.Int32, reflect.Int64, reflect.Int:
		v.SetInt(int64(f.next()))
	case reflect.String:
		v.SetString(fmt.Sprint("text-", f.next()))
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		f.fill(v.Elem())
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		f.fill(v.Index(0))
		f.fill(v.Index(1))
	case reflect.Map:
		key := reflect.New(v.Type().Key()).Elem()
		value := reflect.New(v.Type().Elem()).Elem()
		f.fill(key)
		f.fill(value)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, value)
	case reflect.Array:
		for i := range v.Len() {
			f.fill(v.Index(i))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				f.fill(v.Field(i))
			}
		}
	default:
		panic("no value for type " + v.Type().String())
	}
}

// compare reports the fields in which two values differ.
func compare(t *testing.T, at string, got, want reflect.Value) {
	t.Helper()
	switch {
	case open(got.Type()):
		for i := range got.NumField() {
			if f := got.Type().Field(i); f.IsExported() {
				compare(t, at+"."+f.Name, got.Field(i), want.Field(i))
			}
		}
	case got.Kind() == reflect.Pointer && !got.IsNil() && !want.IsNil():
		compare(t, at, got.Elem(), want.Elem())
	case got.Kind() == reflect.Slice && got.Len() == want.Len():
		for i := range got.Len() {
			compare(t, fmt.Sprintf("%s[%d]", at, i), got.Index(i), want.Index(i))
		}
	case !reflect.DeepEqual(got.Interface(), want.Interface()):
		t.Errorf("%s is %v, want %v", at, got, want)
	}
}

// open reports whether a type is a struct with exported fields.
func open(typ reflect.Type) bool {
	return typ.Kind() == reflect.Struct && slices.ContainsFunc(reflect.VisibleFields(typ),
		reflect.StructField.IsExported)
}

// coverage records which fields of which structs the conversions under test have used.
type coverage map[reflect.Type]map[int]bool

func (c coverage) add(typ reflect.Type, field int, had bool) {
	if c[typ] == nil {
		c[typ] = map[int]bool{}
	}
	c[typ][field] = c[typ][field] || had
}

// The note method records which fields of v are set, including nested fields.
func (c coverage) note(v reflect.Value) {
	switch v.Kind() {
	case reflect.Invalid:
	case reflect.Pointer, reflect.Interface:
		if !v.IsNil() {
			c.note(v.Elem())
		}
	case reflect.Slice:
		for i := range v.Len() {
			c.note(v.Index(i))
		}
	case reflect.Struct:
		for i := 0; limited[v.Type()] == nil && i < v.NumField(); i++ {
			if v.Type().Field(i).IsExported() {
				c.add(v.Type(), i, !v.Field(i).IsZero())
				c.note(v.Field(i))
			}
		}
	}
}

// trace finds the fields of v that a conversion ignores. It changes one field at a time, calls runConversion, and
// records whether the output changed.
func (c coverage) trace(f *filler, v reflect.Value, runConversion func() any) {
	v = inner(v)
	before := runConversion()
	for i := range v.NumField() {
		field := inner(v.Field(i))
		_, message := field.Addr().Interface().(proto.Message)
		switch {
		// Skip protobuf messages and event references, because they are not inputs of the conversion under test.
		case message || field.Type() == reflect.TypeFor[holdfast.EventRef]():
		case open(field.Type()) && limited[field.Type()] == nil:
			c.trace(f, field, runConversion)
		default:
			old := reflect.ValueOf(field.Interface())
			if field.Kind() == reflect.Bool {
				field.SetBool(!field.Bool())
			}
			for try := 0; try < roundsMin && reflect.DeepEqual(field.Interface(), old.Interface()); try++ {
				f.fill(field)
			}
			c.add(v.Type(), i, !reflect.DeepEqual(runConversion(), before))
			field.Set(old)
		}
	}
}

// inner unwraps v: it follows pointers and takes the first element of slices to reach the struct inside. Other values
// are returned unchanged.
func inner(v reflect.Value) reflect.Value {
	for limited[v.Type()] == nil {
		switch {
		case v.Kind() == reflect.Pointer && !v.IsNil():
			v = v.Elem()
		case v.Kind() == reflect.Slice && v.Len() > 0 && (open(v.Type().Elem()) ||
			v.Type().Elem().Kind() == reflect.Pointer):
			v = v.Index(0)
		default:
			return v
		}
	}
	return v
}

// exempt identifies a struct field that conversions need not copy.
type exempt struct {
	in     reflect.Type
	offset uintptr // the field's byte offset in the struct
}

// The field function excludes one field of T from the check that every field is converted. The callback selects the
// field by returning its address. The string argument only documents the reason.
func field[T any](of func(*T) any, why string) exempt {
	v := new(T)
	return exempt{reflect.TypeFor[T](), reflect.ValueOf(of(v)).Pointer() - reflect.ValueOf(v).Pointer()}
}

// check fails the test for each field of typ that no conversion has used, unless except lists it. It also fails if a
// field in except was used.
func (c coverage) check(t *testing.T, typ reflect.Type, except []exempt) {
	t.Helper()
	for i := range typ.NumField() {
		f := typ.Field(i)
		exempted := false
		for _, e := range except {
			exempted = exempted || e.in == typ && e.offset == f.Offset
		}
		had, looked := c[typ][i]
		if f.IsExported() && (looked || c[typ] == nil) && had == exempted {
			t.Errorf("%s.%s: converted: %v, exempted: %v", typ, f.Name, had, exempted)
		}
	}
}

// messageTypes returns the Go types of all messages in a .proto file.
func messageTypes(t *testing.T, file protoreflect.FileDescriptor) (all []reflect.Type) {
	t.Helper()
	for i := range file.Messages().Len() {
		m, err := protoregistry.GlobalTypes.FindMessageByName(file.Messages().Get(i).FullName())
		must(t, err)
		all = append(all, reflect.TypeOf(m.Zero().Interface()).Elem())
	}
	return all
}

// withOneKind keeps one of a discount's percentage, amount and code, which exclude each other. They take turns.
func withOneKind(d holdfast.Discount, turn int) holdfast.Discount {
	kinds := []holdfast.Discount{{Bps: d.Bps}, {AmountMinor: d.AmountMinor}, {Promo: d.Promo}}
	kept := kinds[turn%len(kinds)]
	kept.WithoutFees = d.WithoutFees
	return kept
}
