package query

import (
	"bytes"
	"maps"
	"reflect"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
)

// RequestBytesMax limits an encoded request, unless its read is Long. The largest one is a lease request with 2,048
// effects in progress.
const RequestBytesMax = 32 << 10

// DecodeRequest returns a pointer to the request in b. If b is not a valid request for this read, the error is of kind
// holdfast.Invalid.
func (r *Row) DecodeRequest(b []byte) (any, error) {
	limit := RequestBytesMax
	if r.Is(Long) {
		limit = holdfast.SpecBytesMax + 64
	}
	if len(b) > limit {
		return nil, invalid("request", "%d bytes; the limit is %d", len(b), limit)
	}
	request := reflect.New(r.Request).Interface()
	if err := codec.Decode(b, request); err != nil {
		return nil, invalid("request", "it is not a request for the read %s: %v", r.Name, err)
	}
	// The decoder silently cuts or pads bytes to fit an array, such as an id. Encoding the request again shows that.
	if again := codec.Append(nil, request); !bytes.Equal(again, b) {
		var given, decoded map[string]any
		if codec.Decode(b, &given) != nil || codec.Decode(again, &decoded) != nil {
			return nil, invalid("request", "it is not a map of field names to values")
		}
		for _, field := range slices.Sorted(maps.Keys(given)) {
			if value, ok := decoded[field]; ok && !reflect.DeepEqual(given[field], value) {
				return nil, invalid(field, "has the wrong size or type")
			}
		}
	}
	if v, ok := request.(interface{ Validate() error }); ok {
		return request, v.Validate()
	}
	return request, nil
}

// Origin says where an answer came from.
type Origin struct {
	Event holdfast.EventRef // the event that the read was about, if any
	At    holdfast.LogPosition
}

// DecodeAnswer decodes an answer or a page of a read, and fills in what does not travel inside it:
//
//   - each holdfast.LogPosition;
//   - each holdfast.EventRef that is zero, and the shard of the others;
//   - the Layout of a view.Event.
func DecodeAnswer[Q, A any](r Read[Q, A], b []byte, from Origin) (answer A, err error) {
	if err := r.Row.DecodeAnswerInto(&answer, b, from); err != nil {
		return *new(A), err
	}
	return answer, nil
}

// DecodeAnswerInto is like DecodeAnswer. answer must point to the zero value of the row's answer type.
func (r *Row) DecodeAnswerInto(answer any, b []byte, from Origin) error {
	err := codec.DecodeAnswer(b, answer)
	if err == nil && r.complete != nil {
		err = r.complete(reflect.ValueOf(answer).Elem(), &from)
	}
	if err != nil {
		return &holdfast.Error{Kind: holdfast.Internal, Message: "the answer cannot be decoded", Err: err}
	}
	return nil
}

// A completer fills in the parts of an addressable value that DecodeAnswer lists.
type completer func(v reflect.Value, from *Origin) error

// completerOf returns the completer for a type, or nil if the type has no such parts.
func completerOf(t reflect.Type) completer {
	switch t {
	case reflect.TypeFor[holdfast.LogPosition]():
		return completing(func(at *holdfast.LogPosition, from *Origin) error {
			*at = from.At
			return nil
		})
	case reflect.TypeFor[holdfast.EventRef]():
		return completing(completeRef)
	case reflect.TypeFor[view.Event]():
		return completing(completeEvent)
	case reflect.TypeFor[holdfast.Purchase]():
		return completing(completePurchase)
	}
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice:
		return elementsCompleter(completerOf(t.Elem()))
	case reflect.Struct:
		return fieldsCompleter(t)
	}
	return nil
}

func completing[T any](complete func(*T, *Origin) error) completer {
	return func(v reflect.Value, from *Origin) error { return complete(v.Addr().Interface().(*T), from) }
}

func completeRef(ref *holdfast.EventRef, from *Origin) error {
	if ref.ID == 0 {
		*ref = from.Event
	} else if ref.Shard == holdfast.Directory {
		ref.Shard = from.At.Shard
	}
	return nil
}

// completePurchase gives each order its own date.
func completePurchase(p *holdfast.Purchase, from *Origin) error {
	for i := range p.Orders {
		o := &p.Orders[i]
		o.LogPosition = from.At
		o.Event = from.Event
		if date := o.ID.Event(); len(p.Orders) > 1 && date != from.Event.ID {
			o.Event = holdfast.EventRef{ID: date, Shard: from.At.Shard}
		}
	}
	return nil
}

// completeEvent does not validate the description. The shard has done that, and Call.HideHashes may since have removed
// parts that a valid one needs.
func completeEvent(e *view.Event, from *Origin) (err error) {
	e.Shard = from.At.Shard
	e.LogPosition = from.At
	spec := e.Spec // the layout keeps its own copy, because callers change e.Spec to edit the event
	e.Layout, err = eventspec.NewLayout(&spec, e.GrowthSteps)
	return err
}

func elementsCompleter(element completer) completer {
	if element == nil {
		return nil
	}
	return func(v reflect.Value, from *Origin) (err error) {
		if v.IsNil() {
			return nil
		} else if v.Kind() == reflect.Pointer {
			return element(v.Elem(), from)
		}
		for i := 0; i < v.Len() && err == nil; i++ {
			err = element(v.Index(i), from)
		}
		return err
	}
}

func fieldsCompleter(t reflect.Type) completer {
	var indexes []int
	var completers []completer
	for i := range t.NumField() {
		if !t.Field(i).IsExported() {
			continue
		}
		if c := completerOf(t.Field(i).Type); c != nil {
			indexes = append(indexes, i)
			completers = append(completers, c)
		}
	}
	if len(indexes) == 0 {
		return nil
	}
	return func(v reflect.Value, from *Origin) (err error) {
		for i := 0; i < len(indexes) && err == nil; i++ {
			err = completers[i](v.Field(indexes[i]), from)
		}
		return err
	}
}
