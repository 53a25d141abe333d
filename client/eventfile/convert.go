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

// This file converts between the fields of a file and those of a spec, in both directions. See docs/internals/extending.md
// for a new field. A field without a link has a read… method and a format… function. The tags of a field are:
//
//	yaml        its key in the file
//	enum        the words allowed. A word is stored as its position in the list.
//	max         the constant that limits the number, or the length of the list
//	default     a constant, or a text
//	example     a value for the docs; without it, the default
//	or          the key of another field; exactly one of the two must be set
//	jsonschema  "required", and the other keywords of github.com/invopop/jsonschema

// A link has pointers to a field of a file, and to the part of a spec that it becomes.
type link struct{ file, spec any }

// linked is a struct of the file. Its method is right below it, and gets a pointer to its counterpart in the spec.
type linked interface{ links(spec any) []link }

// eachLinked calls visit for each linked field of the struct `file`, with its counterpart in `spec`.
func eachLinked(file, spec reflect.Value, visit func(file, spec reflect.Value, tag reflect.StructTag)) {
	links := file.Addr().Interface().(linked).links(spec.Addr().Interface())
	for field, value := range file.Fields() {
		if !field.IsExported() {
			continue
		}
		address := value.Addr().Interface()
		if at := slices.IndexFunc(links, func(l link) bool { return l.file == address }); at >= 0 {
			visit(value, reflect.ValueOf(links[at].spec).Elem(), field.Tag)
		}
	}
}

// readLinked sets the fields of *spec from the linked fields of *file, whose path in the file is `field`.
func (f *reader) readLinked(file, spec any, field string) {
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
		position := slices.Index(enumWords(tag), v)
		switch spec.Kind() {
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
			eachLinked(file, spec, func(file, spec reflect.Value, tag reflect.StructTag) {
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

// formatLinked sets the linked fields of *file from the fields of *spec.
func formatLinked(file, spec any, currency holdfast.Currency) {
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
			formatValue(value.Elem(), spec, tag, currency)
			if !value.Elem().IsZero() {
				file.Set(value)
			}
		case reflect.Struct:
			eachLinked(file, spec, func(file, spec reflect.Value, tag reflect.StructTag) {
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
