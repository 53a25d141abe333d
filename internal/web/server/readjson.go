package server

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/input/jsonsize"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// shortBodyValuesMax limits the values in the JSON of a visitor. The longest honest body names the seats of one hold.
const shortBodyValuesMax = 1024

// ReadJSON is ReadLargeJSON for a body with few values, such as any of a visitor.
func (r *Request) ReadJSON(v any) error { return r.ReadLargeJSON(v, shortBodyValuesMax) }

// ReadLargeJSON decodes the request's body, unless it has more than valuesMax values. It refuses unknown fields, since a
// misspelt one would be ignored silently. An empty body is an empty object.
func (r *Request) ReadLargeJSON(v any, valuesMax int) error {
	if kind := r.Header.Get("Content-Type"); kind != "" {
		if media, _, err := mime.ParseMediaType(kind); err != nil || media != "application/json" {
			return &apierror.Error{
				Status:  http.StatusUnsupportedMediaType,
				Code:    "invalid",
				Subcode: "not_json",
				Message: "the body must be application/json",
				Field:   "content-type",
			}
		}
	}
	text, err := r.ReadJSONText(valuesMax)
	if err != nil {
		return err
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	switch err := d.Decode(v); {
	case errors.Is(err, io.EOF):
		return nil
	case err != nil:
		if !strings.HasPrefix(r.URL.Path, organizer.Path) {
			text = nil // only organizers' bodies have fields with decoders of their own
		}
		if wrong := unreadableField(err, text, v); wrong != nil {
			return wrong
		}
		return apierror.Invalid("body", "the body cannot be read: %v", err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return apierror.Invalid("body", "there is text after the JSON document")
	}
	return nil
}

// ReadJSONText returns the request's body. It answers 413 if that is over its limit of bytes, or has more than valuesMax
// values as package jsonsize counts them. So the caller knows how much memory decoding can take.
func (r *Request) ReadJSONText(valuesMax int) ([]byte, error) {
	tooLarge := func(message string) error {
		return &apierror.Error{Status: http.StatusRequestEntityTooLarge, Code: "invalid", Field: "body", Message: message}
	}
	text, err := io.ReadAll(r.Body)
	if large, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return nil, tooLarge(fmt.Sprintf("the body is longer than %d bytes", large.Limit))
	}
	if err != nil {
		return nil, apierror.Invalid("body", "the body cannot be read: %v", err)
	}
	if jsonsize.Values(text) > valuesMax {
		return nil, tooLarge(fmt.Sprintf("the body has more than %d values", valuesMax))
	}
	return text, nil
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
