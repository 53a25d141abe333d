// Package slug turns what a person typed into the last part of a URL.
package slug

import (
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// Make returns at most bytesMax lower-case letters, digits and dashes: "Théâtre d'Été" becomes theatre-d-ete. The result is
// empty for a text without Latin letters or digits.
func Make(typed string, bytesMax int) string {
	plain := strings.Map(func(r rune) rune {
		switch {
		case r >= 'a' && r <= 'z', r >= '0' && r <= '9':
			return r
		case unicode.Is(unicode.Mn, r):
			return -1
		}
		return ' '
	}, norm.NFKD.String(strings.ReplaceAll(strings.ToLower(typed), "ß", "ss")))
	name := strings.Join(strings.Fields(plain), "-")
	return strings.TrimSuffix(name[:min(len(name), bytesMax)], "-")
}
