package holdfast

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Metadata is what an organizer's programs keep with a purchase, such as the id of a customer in another system. The shard gives
// it no meaning, and buyers neither see nor set it. It is not encrypted, so it is no place for names or addresses. It is deleted
// when the buyer is erased.
type Metadata map[string]string

// Limits of the Metadata of a purchase. Sizes are in bytes of UTF-8.
const (
	MetadataKeysMax       = 50
	MetadataKeyBytesMax   = 40
	MetadataValueBytesMax = 500
	MetadataBytesMax      = 4096 // of all keys and values together
)

// Validate returns an error of kind Invalid unless m is within the limits. A key is not empty, and has no "=". Keys and values
// are one line of text each. An empty value is valid, and stands for no value.
func (m Metadata) Validate() error {
	invalid := func(format string, args ...any) error {
		return &Error{Kind: Invalid, Field: "metadata", Message: fmt.Sprintf(format, args...)}
	}
	if len(m) > MetadataKeysMax {
		return invalid("%d keys, at most %d", len(m), MetadataKeysMax)
	}
	size := 0
	for _, key := range slices.Sorted(maps.Keys(m)) {
		value := m[key]
		switch {
		case key == "" || len(key) > MetadataKeyBytesMax:
			return invalid("a key has %d bytes, but must have 1 to %d", len(key), MetadataKeyBytesMax)
		case !isOneLine(key) || strings.Contains(key, "="):
			return invalid(`the key %q must be one line of text without "="`, key)
		case len(value) > MetadataValueBytesMax:
			return invalid("the value of %q has %d bytes, at most %d", key, len(value), MetadataValueBytesMax)
		case !isOneLine(value):
			return invalid("the value of %q must be one line of text", key)
		}
		size += len(key) + len(value)
	}
	if size > MetadataBytesMax {
		return invalid("the keys and values have %d bytes together, at most %d", size, MetadataBytesMax)
	}
	return nil
}

func isOneLine(text string) bool {
	return utf8.ValidString(text) && !strings.ContainsFunc(text, unicode.IsControl)
}
