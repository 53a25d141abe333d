package command_test

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/testkit/commandtest"
)

func TestEveryRowHasRolesAndItsOwnNameAndStruct(t *testing.T) {
	names := map[string]bool{}
	for _, kind := range command.Kinds() {
		if kind.Roles() == 0 || names[kind.String()] ||
			command.KindOf(command.Encode(kind.New())) != kind {
			t.Errorf("row %d, %s, with roles %b", uint8(kind), kind, kind.Roles())
		}
		names[kind.String()] = true
	}
	if command.Kind(127).String() != "kind_127" || command.Kind(127).MayBeLong() {
		t.Error("an unknown kind must not be long, and must print its number")
	}
}

// ofADescription are the types whose encoding package eventspec tests.
var ofADescription = []reflect.Type{reflect.TypeFor[eventspec.Spec](), reflect.TypeFor[eventspec.Section](), reflect.TypeFor[eventspec.Shape]()}

// The library silently drops two fields with one key, and writes the name of a field that has none. A field that is
// written although it is empty would make a later build's commands unreadable for this one.
func TestEveryFieldHasANumberOfItsOwn(t *testing.T) {
	tag := regexp.MustCompile(`^([1-9]\d*),keyasint(,omitzero|,omitempty)?$`)
	var check func(reflect.Type)
	check = func(typ reflect.Type) {
		if typ.Kind() == reflect.Slice {
			check(typ.Elem())
		}
		if typ.Kind() != reflect.Struct || slices.Contains(ofADescription, typ) {
			return
		}
		used := map[string]bool{}
		for f := range typ.Fields() {
			if f.Type == reflect.TypeFor[command.Header]() && f.Tag.Get("cbor") == "-" {
				continue
			}
			m := tag.FindStringSubmatch(f.Tag.Get("cbor"))
			kind := f.Type.Kind()
			if m == nil || used[m[1]] || kind == reflect.Slice && m[2] != ",omitempty" ||
				kind != reflect.Struct && m[2] == "" {
				t.Errorf("%s.%s has the tag %s", typ, f.Name, f.Tag)
				continue
			}
			used[m[1]] = true
			check(f.Type)
		}
	}
	for _, kind := range command.Kinds() {
		if !kind.IsClaim() {
			check(reflect.TypeOf(kind.New()).Elem())
		}
	}
}

func isDescriptionOfADate(c command.Command, text reflect.Value) (is bool) {
	walk(reflect.ValueOf(c).Elem(), func(v reflect.Value) {
		is = is || v.Type() == reflect.TypeFor[eventspec.Date]() && v.FieldByName("Description").Addr().Equal(text.Addr())
	})
	return is
}

// Validate must limit every text and list, and refuse text that is not UTF-8.
func TestEveryTextAndListIsChecked(t *testing.T) {
	for _, kind := range command.Kinds() {
		isSpec := func(f reflect.StructField) bool { return f.Type == reflect.TypeFor[eventspec.Spec]() }
		if kind.IsClaim() || slices.ContainsFunc(reflect.VisibleFields(reflect.TypeOf(kind.New()).Elem()), isSpec) {
			continue
		}
		for seed := range uint64(4) {
			c := commandtest.Of(kind, seed)
			walk(reflect.ValueOf(c).Elem(), func(v reflect.Value) {
				var bad []reflect.Value
				switch v.Kind() {
				case reflect.String:
					n := 5000
					if kind == command.KindFor[command.PutTranslations]() {
						n = organization.TranslationBytesMax + 1
					}
					if isDescriptionOfADate(c, v) {
						n = eventspec.DescriptionMax + 1
					}
					bad = append(bad, reflect.ValueOf("a\xFF"), reflect.ValueOf(strings.Repeat("a", n)))
				case reflect.Slice:
					n := map[bool]int{false: 5000, true: holdfast.SpecBytesMax}[v.Type().Elem().Size() == 1]
					if kind == command.KindFor[command.Allocate]() {
						n = command.AllocateSeatsMax + 1
					}
					bad = append(bad, reflect.MakeSlice(v.Type(), n, n))
				}
				for _, value := range bad {
					good := reflect.ValueOf(v.Interface())
					v.Set(value.Convert(v.Type()))
					if _, err := command.Check(command.Encode(c)); err == nil || fieldOf(err) == "body" {
						t.Errorf("%s with a bad %s of length %d: %v", kind, v.Type(), v.Len(), err)
					}
					v.Set(good)
				}
			})
		}
	}
}

func TestOnlyTheCanonicalBodyIsAccepted(t *testing.T) {
	head := command.Encode(&command.ReturnOrder{})
	order := strings.Repeat("07", 16)
	for body, ok := range map[string]bool{
		"a1" + "0150" + order:                    true,
		"a1" + "014f" + order[2:]:                false, // the id is too short
		"a1" + "0151" + order + "07":             false, // too long
		"a1" + "0150" + strings.Repeat("00", 16): false, // a zero field is left out
		"a1" + "180150" + order:                  false, // the key in two bytes
		"a2" + "0150" + order + "0150" + order:   false, // twice
		"a2" + "0150" + order + "0201":           false, // an unknown field
		"a1" + "0150" + order + "00":             false, // a byte too many
		"f6":                                     false, // null
		"":                                       false,
	} {
		b, _ := hex.DecodeString(body)
		_, err := command.Check(slices.Concat(head[:len(head)-1], b))
		if ok && err != nil ||
			!ok && fieldOf(err) != "body" {
			t.Errorf("%s: %v", body, err)
		}
	}
}

func TestAuditLogShowsFieldsButNoSecrets(t *testing.T) {
	open := &command.OpenQueue{Secret: holdfast.QueueSecret{1, 2, 3, 4}}
	kept := command.WithoutSecrets(command.Encode(open))
	_, err := command.Check(kept)
	if err != nil || bytes.Contains(kept, open.Secret[:4]) ||
		len(command.AuditValues(open)) > 0 {
		t.Errorf("kept %x: %v", kept, err)
	}
	refund := &command.Refund{Header: command.Header{Event: 1}, ReturnSeats: true, ManualReference: "cash"}
	if got := fmt.Sprint(command.AuditValues(refund)); got != "map[manual:cash return_seats:true]" {
		t.Errorf("a refund is shown as %s, want %q", got, "map[manual:cash return_seats:true]")
	}
	for step, want := range map[command.MigrationStep]bool{command.MigrationExport: false, command.MigrationImport: true} {
		if command.Audited(command.Encode(&command.MigrateEvent{Step: step, MigrationNumber: 1, To: 1})) != want {
			t.Errorf("step %d of a migration: audited is not %t", step, want)
		}
	}
}
