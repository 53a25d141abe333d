package holdfast

import (
	"fmt"
	"strings"
	"unicode"
)

// OrderCode is a short name of an order that a caller can read aloud, such as K7M3QXA. It is unique in its event. It
// proves nothing: use it to find an order, never to grant access to one. The zero value means no code.
type OrderCode uint32

const (
	// CodeAlphabet has no two characters that look alike: it lacks 0 1 2 5 8 B G I L O S U V Z.
	CodeAlphabet    = "34679ACDEFHJKMNPQRTWXY"
	orderCodeLength = 7

	// OrderCodeMax is the largest OrderCode, and the number of codes: 22 to the power of 7.
	OrderCodeMax = 2_494_357_888
)

// String returns the code's seven characters, or "" if c is not a code.
func (c OrderCode) String() string {
	if c == 0 || c > OrderCodeMax {
		return ""
	}
	var text [orderCodeLength]byte
	for i, rest := len(text)-1, uint32(c-1); i >= 0; i, rest = i-1, rest/uint32(len(CodeAlphabet)) {
		text[i] = CodeAlphabet[rest%uint32(len(CodeAlphabet))]
	}
	return string(text[:])
}

// PlainCode returns a code that a person has typed in upper case, and without spaces and dashes of any kind.
func PlainCode(typed string) string {
	return strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.White_Space, unicode.Pd, unicode.Cf) {
			return -1
		}
		return unicode.ToUpper(r)
	}, typed)
}

// ParseOrderCode is the inverse of OrderCode.String. It ignores case, and spaces and dashes of any kind.
func ParseOrderCode(s string) (OrderCode, error) {
	text := PlainCode(s)
	if len(text) != orderCodeLength || strings.Trim(text, CodeAlphabet) != "" {
		return 0, fmt.Errorf("%q is not an order code: %d of the characters %s", s, orderCodeLength, CodeAlphabet)
	}
	code := 0
	for _, r := range text {
		code = code*len(CodeAlphabet) + strings.IndexRune(CodeAlphabet, r)
	}
	return OrderCode(code + 1), nil
}
