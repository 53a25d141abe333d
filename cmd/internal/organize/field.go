package organize

import (
	"cmp"
	"encoding"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file turns the fields of a request into arguments and flags.

// A field is a field of a request. It is a pflag.Value.
type field struct {
	apiName string // what an error of the API calls it
	name    string // of its flag, or of its argument in lower case
	in      string // path, query or header; empty for the body
	value   reflect.Value

	help     string
	initial  string // the default
	hidden   bool   // it has no flag
	required bool
	commas   bool // one flag gives several items of the list
	isMoney  bool
	signed   bool // the amount may be negative

	text string // the last that was given
}

// commonHelp describes the flags that many requests have.
var commonHelp = map[string]string{
	"key":      "idempotency key: a retry with the same key within 24 hours has no effect",
	cursorName: "the cursor that the last call has printed",
	limitName:  "the number of items: 50 by default, and at most 200",
}

// fieldsOf returns the fields of the request that a pointer leads to.
func fieldsOf(request any) (all []*field) {
	value := reflect.ValueOf(request).Elem()
	for _, declared := range reflect.VisibleFields(value.Type()) {
		if !declared.Anonymous {
			all = append(all, newField(declared.Tag, value.FieldByIndex(declared.Index)))
		}
	}
	return all
}

func newField(tag reflect.StructTag, value reflect.Value) *field {
	f := &field{value: value, initial: tag.Get("default")}
	name := jsonName(tag)
	for _, in := range []string{"path", "query", "header"} {
		if parameter := tag.Get(in); parameter != "" {
			f.in = in
			name = parameter
		}
	}
	f.apiName = strings.ToLower(name)
	if name == "Idempotency-Key" {
		name = "key"
	}
	name, f.isMoney = strings.CutSuffix(name, "_minor")
	options := strings.Split(tag.Get("cli"), ",")
	f.hidden = options[0] == "-"
	if !f.hidden {
		f.name = cmp.Or(options[0], strings.ReplaceAll(name, "_", "-"))
	}
	f.required = slices.Contains(options[1:], "required")
	f.commas = slices.Contains(options[1:], "commas")
	f.signed = slices.Contains(options[1:], "signed")
	f.help = cmp.Or(tag.Get("help"), commonHelp[f.name])
	return f
}

func jsonName(tag reflect.StructTag) string {
	name, _, _ := strings.Cut(tag.Get("json"), ",")
	return name
}

// fieldNamed returns the field that has this name on the command line, or nil.
func fieldNamed(fields []*field, name string) *field {
	for _, f := range fields {
		if f.name == name {
			return f
		}
	}
	return nil
}

func (f *field) addTo(flags *pflag.FlagSet) {
	if f.initial != "" {
		if err := f.Set(f.initial); err != nil {
			panic(fmt.Sprintf("organize: the default of --%s: %v", f.name, err))
		}
	}
	help := f.help
	if f.isList() && !f.commas {
		help += "; can be repeated"
	}
	flag := flags.VarPF(f, f.name, "", help)
	if f.kind() == reflect.Bool {
		flag.NoOptDefVal = "true"
	}
}

// kind returns the kind of the field, or of what it points to.
func (f *field) kind() reflect.Kind {
	if f.value.Kind() == reflect.Pointer {
		return f.value.Type().Elem().Kind()
	}
	return f.value.Kind()
}

func (f *field) isFile() bool { return f.value.Type() == reflect.TypeFor[[]byte]() }

func (f *field) isList() bool {
	return f.kind() == reflect.Map || f.kind() == reflect.Slice && !f.isFile()
}

// target returns the value to set. A pointer gets a new one.
func (f *field) target() reflect.Value {
	if f.value.Kind() != reflect.Pointer {
		return f.value
	}
	f.value.Set(reflect.New(f.value.Type().Elem()))
	return f.value.Elem()
}

// String implements pflag.Value.
func (f *field) String() string { return f.text }

// Type implements pflag.Value. The help shows it after the name of the flag.
func (f *field) Type() string {
	switch {
	case f.isMoney:
		return "amount"
	case f.isFile():
		return "file"
	case f.commas:
		return "a,b"
	case f.kind() == reflect.Map:
		return "name=value"
	case f.kind() == reflect.Bool:
		return "bool"
	case f.kind() >= reflect.Int && f.kind() <= reflect.Uint64:
		return "int"
	}
	return "string"
}

// Set implements pflag.Value. It adds to a list, and leaves amounts and files to command.complete.
func (f *field) Set(text string) error {
	f.text = text
	switch {
	case f.isMoney, f.isFile():
		return nil
	case !f.isList():
		return parse(f.target(), text)
	case !f.commas && f.kind() != reflect.Map, f.value.Type() == reflect.TypeFor[holdfast.Metadata](): // a value may have commas
		return f.add(text)
	}
	for item := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
		if err := f.add(item); err != nil {
			return err
		}
	}
	return nil
}

// add adds an item to a slice, or NAME=VALUE to a map.
func (f *field) add(text string) error {
	item := reflect.New(f.value.Type().Elem()).Elem()
	if f.kind() == reflect.Slice {
		err := parse(item, text)
		f.value.Set(reflect.Append(f.value, item))
		return err
	}
	name, value, ok := strings.Cut(text, "=")
	if !ok {
		return errors.New("write it as NAME=VALUE")
	}
	if f.value.IsNil() {
		f.value.Set(reflect.MakeMap(f.value.Type()))
	}
	err := parse(item, value)
	f.value.SetMapIndex(reflect.ValueOf(name), item)
	return err
}

// parse sets a string, a bool, an integer or an encoding.TextUnmarshaler.
func parse(v reflect.Value, text string) error {
	if own, ok := v.Addr().Interface().(encoding.TextUnmarshaler); ok {
		return own.UnmarshalText([]byte(text))
	}
	var err error
	switch {
	case v.Kind() == reflect.String:
		v.SetString(text)
	case v.Kind() == reflect.Bool:
		var b bool
		b, err = strconv.ParseBool(text)
		v.SetBool(b)
	case v.CanInt():
		var n int64
		n, err = strconv.ParseInt(text, 10, v.Type().Bits())
		v.SetInt(n)
	case v.CanUint():
		var n uint64
		n, err = strconv.ParseUint(text, 10, v.Type().Bits())
		v.SetUint(n)
	default:
		return fmt.Errorf("the command line cannot set a %s", v.Type())
	}
	if err != nil {
		return fmt.Errorf("%q is not a valid %s", text, v.Kind())
	}
	return nil
}
