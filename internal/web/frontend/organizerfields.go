package frontend

import (
	"encoding/json"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

// This file makes the errors of the organizers' API name a field as the request spells it.

// requestFields has, for a field that an error of the client or the shard names, the fields of requests that fill it.
var requestFields = map[string][]string{
	"":              {"file", "spec"}, // text that is not YAML
	"allocation":    {"to"},
	"amount":        {"amount_minor"},
	"count":         {"best", "general", "wheelchair"},
	"price_type":    {"price_types"},
	"reference":     {"manual_reference"},
	"seat":          {"seats", "to", "from"},
	"seats":         {"to"},
	"ticket":        {"tickets"},
	"venue.address": {"address"},
	"venue.name":    {"name"},
}

// withRequestField returns err, with a field of the request in if err is about one that the request does not have.
func withRequestField(err error, row *organizer.Row, in reflect.Value) error {
	e, ok := err.(*holdfast.Error)
	if !ok || e.Kind != holdfast.Invalid {
		return err
	}
	values := map[string]reflect.Value{}
	for _, field := range reflect.VisibleFields(row.Request) {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" {
			values[name] = in.FieldByIndex(field.Index)
		}
	}
	if values[e.Field].IsValid() {
		return err
	}
	// A field whose value the message quotes is more likely than one that is only set, and that more than an empty one.
	renamed, best := *e, 0
	for _, name := range requestFields[e.Field] {
		value, score := values[name], 1
		if !value.IsValid() {
			continue
		}
		list, _ := value.Interface().([]string)
		if slices.ContainsFunc(list, func(s string) bool { return strings.Contains(e.Message, strconv.Quote(s)) }) {
			score = 3
		} else if !value.IsZero() {
			score = 2
		}
		if score > best {
			renamed.Field, best = name, score
		}
	}
	return &renamed
}

// unreadableField returns the error for the field of a JSON body that has caused err, or nil if no single field has.
// v is the pointer into which the body was decoded. body may be nil, and then fewer fields are found.
func unreadableField(err error, body []byte, v any) error {
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && wrong.Field != "" {
		path := slices.DeleteFunc(strings.Split(wrong.Field, "."), // it has the Go names of embedded structs
			func(name string) bool { return strings.ContainsFunc(name, unicode.IsUpper) })
		return apierror.Invalid(strings.Join(path, "."), "it cannot be this %s", wrong.Value)
	}
	if name, ok := strings.CutPrefix(err.Error(), "json: unknown field "); ok { // the package has no type for it
		return apierror.Invalid(strings.Trim(name, `"`), "there is no such field")
	}
	// The error of a type's own decoder, such as that of a role or of base64, has no field: try them one by one.
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(body, &fields) // on an error there are none
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		alone, _ := json.Marshal(map[string]json.RawMessage{name: fields[name]}) // cannot fail: it came from JSON
		if err := json.Unmarshal(alone, reflect.New(reflect.TypeOf(v).Elem()).Interface()); err != nil {
			return apierror.Invalid(name, "%v", err)
		}
	}
	return nil
}
