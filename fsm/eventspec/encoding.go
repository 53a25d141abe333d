package eventspec

import (
	"bytes"
	"encoding/binary"
	"errors"
	"reflect"

	"github.com/holdfast-db/holdfast/internal/protocol/codec"
)

// This file encodes a Spec as deterministic CBOR. A new field needs only a tag with the next free number: omitempty for
// a slice, neither option for a struct that contains a slice and has no IsZero, and omitzero for all else. With these, nil and empty
// slices encode alike. TestFieldNumbersArePinned checks the tags.

// Append appends the spec's binary encoding to b. Equal specs have equal bytes. It does not validate s.
func (s *Spec) Append(b []byte) []byte { return codec.Append(b, s) }

// Decode decodes and validates what Append wrote. The result shares no memory with b. Errors are of the kind
// holdfast.Invalid and name a field.
func Decode(b []byte) (Spec, error) {
	var s Spec
	if err := validSize(len(b)); err != nil {
		return Spec{}, err
	}
	if err := codec.Decode(b, &s); err != nil {
		return Spec{}, invalid("body", "%v", err)
	}
	if err := s.validateValues(); err != nil {
		return Spec{}, err
	}
	if err := s.validateStructure(); err != nil {
		return Spec{}, err
	}
	// The library also accepts other forms of the same value, and cuts or pads a hash of the wrong length.
	if !bytes.Equal(s.Append(nil), b) {
		return Spec{}, invalid("body", "the description is not in its shortest form")
	}
	return s, nil
}

// Equal reports whether two specs, or two parts of specs such as their Details, say the same. A nil slice equals an
// empty one.
func Equal[T any](a, b T) bool { return bytes.Equal(codec.Append(nil, &a), codec.Append(nil, &b)) }

func encodedBytes(v any) int { return len(codec.Append(nil, v)) }

// Clone returns a copy of s that shares no memory with it.
func (s *Spec) Clone() Spec {
	clone := *s
	cloneSlices(reflect.ValueOf(&clone).Elem())
	return clone
}

// cloneSlices replaces every slice in v, at any depth, by a copy.
func cloneSlices(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			cloneSlices(v.Field(i))
		}
	case reflect.Slice:
		if v.IsNil() {
			return
		}
		v.Set(reflect.AppendSlice(reflect.MakeSlice(v.Type(), 0, v.Len()), v))
		if !v.Type().Elem().Comparable() { // comparable elements contain no slices
			for i := range v.Len() {
				cloneSlices(v.Index(i))
			}
		}
	}
}

// Points are the positions of a row's seats, or the corners of a shape.
type Points []Point

// IsZero reports whether there are no points.
func (points Points) IsZero() bool { return len(points) == 0 }

// MarshalBinary encodes points as second differences: it computes the step from each point to the next, and stores how
// that step differs from the previous step. In an evenly spaced row all steps are equal, so most seats take only two
// zero bytes. It never fails.
func (points Points) MarshalBinary() ([]byte, error) {
	b := make([]byte, 0, 2*len(points)+16)
	var last, step Point
	for _, p := range points {
		next := Point{p.X - last.X, p.Y - last.Y}
		b = binary.AppendVarint(b, int64(next.X-step.X))
		b = binary.AppendVarint(b, int64(next.Y-step.Y))
		last = p
		step = next
	}
	return b, nil
}

// UnmarshalBinary decodes what MarshalBinary wrote.
func (points *Points) UnmarshalBinary(b []byte) error {
	all := make(Points, 0, min(len(b)/2, RowSeatsMax))
	var last, step Point
	for len(b) > 0 {
		for _, axis := range [...]*int32{&step.X, &step.Y} {
			v, n := binary.Varint(b)
			if n <= 0 || v != int64(int32(v)) {
				return errors.New("the distance between two points is incomplete or too long")
			}
			*axis = *axis + int32(v)
			b = b[n:]
		}
		last = Point{last.X + step.X, last.Y + step.Y}
		all = append(all, last)
	}
	*points = all
	return nil
}
