package eventfile

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file converts the fields that have a spec tag, in both directions. To add a field to events:
//
//   - add it to eventspec.Spec or one of its parts, and check its range in Validate;
//   - add it to Event or one of its parts. Its comment becomes its description in the schema and in docs/reference/events.md;
//   - run go test ./fsm/eventspec ./client/eventfile -rewrite, and go test ./cmd/holdfast -run Reference -rewrite.
//
// The tags of a field are:
//
//	yaml        its key in the file
//	spec        the field of eventspec.Spec that it becomes, relative to that of the enclosing struct; "." is that
//	            struct itself. Without this tag, a read… method and a format… function convert the field.
//	enum        the words allowed. A word is stored as its position in the list.
//	max         the constant that limits the number, or the length of the list
//	default     a constant, or a text
//	example     a value for the docs; without it, the default
//	or          the key of another field; exactly one of the two must be set
//	jsonschema  "required", and the other keywords of github.com/invopop/jsonschema

// eachTagged calls visit for each field of the struct `file` that has a spec tag, with its counterpart in `spec`.
func eachTagged(file, spec reflect.Value, visit func(file, spec reflect.Value, tag reflect.StructTag)) {
	for field, value := range file.Fields() {
		path, ok := field.Tag.Lookup("spec")
		if !ok {
			continue
		}
		counterpart := spec
		for name := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '.' }) {
			counterpart = counterpart.FieldByName(name)
		}
		visit(value, counterpart, field.Tag)
	}
}

// readTagged sets the fields of *spec from the tagged fields of *file, whose path in the file is `field`.
func (f *reader) readTagged(file, spec any, field string) {
	f.readValue(reflect.ValueOf(file), reflect.ValueOf(spec).Elem(), "", field)
}

// readValue converts a value that the schema has accepted.
func (f *reader) readValue(file, spec reflect.Value, tag reflect.StructTag, field string) {
	if file.IsZero() {
		return
	}
	switch v := file.Interface().(type) {
	case time.Duration:
		spec.SetUint(uint64(v.Milliseconds()))
	case Time:
		spec.Set(reflect.ValueOf(f.time(v, field)))
	case Price:
		spec.SetInt(f.price(v, field))
	case Percent:
		bps, _ := v.bps()
		if rate, ok := spec.Addr().Interface().(*eventspec.OwnRate); ok {
			*rate = eventspec.OwnRate{Set: true, Bps: uint16(bps)}
		} else {
			spec.SetUint(bps)
		}
	case string:
		switch position := slices.Index(enumWords(tag), v); spec.Kind() {
		case reflect.String:
			spec.SetString(v)
		case reflect.Bool:
			spec.SetBool(position == 1)
		default:
			spec.SetUint(uint64(position))
		}
	default:
		switch file.Kind() {
		case reflect.Pointer:
			f.readValue(file.Elem(), spec, tag, field)
		case reflect.Struct:
			eachTagged(file, spec, func(file, spec reflect.Value, tag reflect.StructTag) {
				key, _, _ := strings.Cut(tag.Get("yaml"), ",")
				f.readValue(file, spec, tag, join(field, key))
			})
		case reflect.Slice:
			spec.Grow(file.Len())
			spec.SetLen(file.Len())
			for i := range file.Len() {
				f.readValue(file.Index(i), spec.Index(i), tag, fmt.Sprintf("%s[%d]", field, i))
			}
		default:
			spec.Set(file)
		}
	}
}

// formatTagged sets the tagged fields of *file from the fields of *spec.
func formatTagged(file, spec any, currency holdfast.Currency) {
	formatValue(reflect.ValueOf(file).Elem(), reflect.ValueOf(spec).Elem(), "", currency)
}

// formatValue is the inverse of readValue.
func formatValue(file, spec reflect.Value, tag reflect.StructTag, currency holdfast.Currency) {
	if spec.IsZero() {
		return
	}
	switch to := file.Addr().Interface().(type) {
	case *time.Duration:
		*to = milliseconds(uint32(spec.Uint()))
	case *Time:
		*to = formatTime(spec.Interface().(eventspec.LocalTime))
	case *Price:
		*to = formatMinor(spec.Int(), currency)
	case *Percent:
		if rate, ok := spec.Interface().(eventspec.OwnRate); ok {
			*to = formatPercent(uint64(rate.Bps))
		} else {
			*to = formatPercent(spec.Uint())
		}
	case *string:
		switch spec.Kind() {
		case reflect.String:
			*to = spec.String()
		case reflect.Bool:
			*to = enumWords(tag)[1]
		default:
			*to = enumWords(tag)[spec.Uint()]
		}
	default:
		switch file.Kind() {
		case reflect.Pointer:
			value := reflect.New(file.Type().Elem())
			if formatValue(value.Elem(), spec, tag, currency); !value.Elem().IsZero() {
				file.Set(value)
			}
		case reflect.Struct:
			eachTagged(file, spec, func(file, spec reflect.Value, tag reflect.StructTag) {
				formatValue(file, spec, tag, currency)
			})
		case reflect.Slice:
			file.Grow(spec.Len())
			file.SetLen(spec.Len())
			for i := range spec.Len() {
				formatValue(file.Index(i), spec.Index(i), tag, currency)
			}
		default:
			file.Set(spec)
		}
	}
}

func enumWords(tag reflect.StructTag) []string { return strings.Fields(tag.Get("enum")) }
