// Package codec encodes commands, reads and event descriptions as deterministic CBOR (RFC 8949, section 4.2.1): equal
// values have equal bytes in every build, which state hashes rely on.
//
// Give each field a number that never changes, as in `cbor:"1,keyasint,omitzero"`. Use omitempty for slices and maps,
// so that empty and nil encode alike, and integers for times.
package codec

import (
	"fmt"

	"github.com/fxamacker/cbor/v2"
)

const (
	// listMax bounds a list or a map that a node receives or stores. The longest are an event's rows and spans.
	listMax = 1 << 16
	// answerListMax bounds a list or a map in an answer, which comes from a node that the client trusts.
	answerListMax = 1 << 24
)

var (
	encoder = must(cbor.CoreDetEncOptions().EncMode())
	answers = must(cbor.EncOptions{Time: cbor.TimeRFC3339Nano}.EncMode())
	strict  = must(decodeOptions(listMax, cbor.ExtraDecErrorUnknownField).DecMode())
	rawText = must(withRawText(decodeOptions(listMax, cbor.ExtraDecErrorUnknownField)).DecMode())
	lenient = must(decodeOptions(answerListMax, cbor.ExtraDecErrorNone).DecMode())
)

func decodeOptions(elementsMax int, extra cbor.ExtraDecErrorCond) cbor.DecOptions {
	return cbor.DecOptions{
		MaxArrayElements:  elementsMax,
		MaxMapPairs:       elementsMax,
		DupMapKey:         cbor.DupMapKeyEnforcedAPF,
		IndefLength:       cbor.IndefLengthForbidden,
		TagsMd:            cbor.TagsForbidden,
		ExtraReturnErrors: extra,
	}
}

func withRawText(o cbor.DecOptions) cbor.DecOptions {
	o.UTF8 = cbor.UTF8DecodeInvalid
	return o
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(fmt.Sprintf("codec: %v", err))
	}
	return v
}

// Append appends the encoding of v to b. It panics if v's type cannot be encoded, which is a bug.
func Append(b []byte, v any) []byte { return append(b, must(encoder.Marshal(v))...) }

// Decode decodes all of b into the value that v points to, which must be a zero value. An unknown field is an error.
// Use it for what a node receives or stores. It also refuses input with too many list elements: see checkElements.
func Decode(b []byte, v any) error { return decode(strict, b, v) }

// DecodeRawText is like Decode, but accepts strings that are not UTF-8, as Append does. The caller checks the strings
// itself, and so can name the field in its error.
func DecodeRawText(b []byte, v any) error { return decode(rawText, b, v) }

func decode(mode cbor.DecMode, b []byte, v any) error {
	if err := checkElements(b); err != nil {
		return err
	}
	return mode.Unmarshal(b, v)
}

// EncodeAnswer returns the encoding of a read's answer. Answers are never stored or hashed, so their bytes need not be
// deterministic, and they may contain a time.Time of the years 1 to 9999. It panics if v's type cannot be encoded.
func EncodeAnswer(v any) []byte { return must(answers.Marshal(v)) }

// DecodeAnswer is like Decode, but skips unknown fields, so that a client can read the answers of a newer node.
func DecodeAnswer(b []byte, v any) error { return lenient.Unmarshal(b, v) }
